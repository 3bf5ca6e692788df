//! One run: a laboratory, a cluster in it, clients, a nemesis, and the verdict on what happened.
//!
//! ```text
//!   set up ─ safety phase ─────────────── heal ─ liveness phase ─ end ─ final reads ─ check
//!             clients ask, faults overlap         clients ask      all quiet
//! ```
//!
//! Whatever the cluster does, it is never an error here: it goes into the history, and the checkers
//! judge it. An error means that the harness or the machine has failed. Then the run proves
//! nothing, and its verdict says so.

mod liveness;
mod options;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use serde_json::json;

pub use options::Options;

use crate::checker::{self, Check, Checker, Excuse, Finding, Plan, Validity};
use crate::db::{Db, Timing};
use crate::drill::{Drill, Setting};
use crate::generator::Phase;
use crate::history::{self, Event, HISTORY, Kind, NEMESIS, Recorder};
use crate::lab::Lab;
use crate::nemesis::schedule::{Faults, Pace, Report};
use crate::nemesis::{Action, Field, Outcome, Schedule};
use crate::report::{self, RunSummary};
use crate::rng::Rng;
use crate::site::{self, Site};
use crate::workload::{self, COLUMNS, Stage, Workload};

/// The fault at the end of a run, after the clients have stopped, if a workload wants it. The
/// second name is the one in the history.
const ENDING: (&str, &str) = ("power-all", "power-ending");
/// The directory for the files and logs of the nodes, in the directory of a run.
const NODES: &str = "nodes";
/// Parts of the messages of nodes, and of their libraries, when a disk fails.
const DISK_ERRORS: [&str; 13] = [
    "Input/output error",
    "No space left",
    "StorageError",
    "the store failed",
    "the node cannot go on",
    "the node cannot continue",
    "the disk with the node's data is full",
    "could not be closed",
    "cannot close the Raft log",
    "cannot write marker file",
    "cannot write the backup journal",
    "a scheduled backup has failed",
    "cannot renew the node's certificate",
];
/// The faults that cause these messages. A slow disk causes no failure, and a node without power
/// writes nothing.
const DISK_FAILURES: [&str; 3] = ["disk-full", "disk-sync-error", "disk-write-error"];
/// Parts of the messages of nodes, and of their databases, when a store is damaged.
const DAMAGE_ERRORS: [&str; 3] = ["damaged", "corruption", "corrupted"];
/// The faults that cause these messages.
const DAMAGES: [&str; 2] = ["damage-flip", "damage-truncate"];
/// Parts of the messages of nodes with clocks that show another day.
const WRONG_DAY_ERRORS: [&str; 1] = ["sign-ins are suspended on this node: the system time is"];
/// The faults that cause these messages.
const WRONG_DAYS: [&str; 2] = ["day-one", "day-all"];
/// How long a login may wait while a majority is connected: this, and so many of the longest round
/// trip.
const FAILOVER_MS: u64 = 1_200;
const FAILOVER_TRIPS: u64 = 10;
/// How long logins may stop when a site fails. The other site may just have been cut off itself: then
/// its connections must recover first, and the witness must ship a snapshot.
const SITE_FAILOVER_MS: u64 = 25_000;
/// How often the run reports its progress.
const PROGRESS: Duration = Duration::from_secs(1);

/// Returns the checks of a run with these workloads and nemeses.
///
/// # Errors
/// When a name has no workload, or no nemesis.
pub fn plan(options: &Options) -> Result<Plan> {
    let mut checks = options.drill.map(Drill::checks).unwrap_or_default();
    for workload in cast(options)? {
        checks.extend(workload.checks(options.full_nodes()));
    }
    for check in &mut checks {
        if let Checker::Race { racing_min } = &mut check.checker {
            *racing_min = options.racing_min.max(*racing_min);
        }
    }
    let mut required: Vec<String> = options.nemeses.clone();
    if has_ending(options) {
        required.push(ENDING.1.to_owned());
    }
    let bound_ms = Some(options.heal_seconds * 1_000);
    let paths = vec![PathBuf::from(NODES)];
    if options.nemeses.iter().any(|name| DAMAGES.contains(&name.as_str())) {
        checks.push(Check::new("", Checker::Refusal));
    }
    let excuses = vec![
        Excuse::new(&DISK_FAILURES, &DISK_ERRORS),
        Excuse::new(&DAMAGES, &DAMAGE_ERRORS),
        Excuse::new(&WRONG_DAYS, &WRONG_DAY_ERRORS),
    ];
    if options.nemeses.iter().any(|name| name == site::IN_TURN) {
        checks.push(Check::new("", Checker::Sites { bound_ms: SITE_FAILOVER_MS }));
    } else if let Some(longest) = options.routes.iter().map(|route| route.round_trip_ms).max()
        && options.workloads.iter().any(|name| name == "steady")
    {
        let bound_ms = FAILOVER_MS + FAILOVER_TRIPS * longest;
        checks.push(Check::new("steady/", Checker::Progress { bound_ms }));
    }
    if options.drill.is_none() {
        checks.push(Check::new("", Checker::Digest));
        checks.push(Check::new("", Checker::Availability { bound_ms }));
    }
    checks.push(Check::new("", Checker::Logs { paths, excuses }));
    if !required.is_empty() {
        checks.push(Check::new("", Checker::Coverage { required: required.into_iter().collect() }));
    }
    Ok(Plan { checks })
}

/// Executes the run that is stored in `dir`, inside the laboratory's namespaces, and stores its
/// verdict there. `progress` gets a line from time to time.
///
/// # Errors
/// When it cannot even store the verdict *unknown*.
pub fn perform(dir: &Path, progress: &(dyn Fn(&str) + Sync)) -> Result<Validity> {
    let options = Options::read(dir)?;
    let history = dir.join(HISTORY);
    let mut own = Vec::new();
    let events = match act(&options, dir, &history, progress, &mut own) {
        Ok(events) => events,
        Err(error) => {
            let summary = format!("the run broke: {error:#}");
            own.push(Finding::harness("run", Validity::Unknown, summary));
            if history.exists() { history::read(&history)? } else { Vec::new() }
        }
    };
    progress("checking");
    // Check the history even if the run broke off: a defect of the product may be the reason.
    let mut findings = checker::check_all(&events, &options.plan.clone().within(dir));
    findings.extend(own);
    report::write(dir, &summary(&options), &events, &findings)?;
    Ok(checker::verdict(&findings))
}

/// Executes the run, and returns its history. Findings of the run itself go to `own`, even if the
/// run breaks off.
fn act(
    options: &Options,
    dir: &Path,
    history: &Path,
    progress: &(dyn Fn(&str) + Sync),
    own: &mut Vec<Finding>,
) -> Result<Vec<Event>> {
    progress("making the laboratory");
    let work = WorkDir::make()?;
    let rng = Rng::new(options.seed);
    let hosts = options.nodes + options.drill.map_or(0, Drill::spare_hosts);
    let lab = Arc::new(Lab::build(hosts, options.seed, &work.0)?);
    options.routes.iter().for_each(|route| lab.switch().lay(*route));
    let is_hurried = options.hurried || (options.routes.is_empty() && options.drill.is_none());
    let timing = if is_hurried { Timing::Hurried } else { Timing::Default };
    let sites = match options.workloads.iter().any(|name| name == workload::ALONE) {
        true => Site::with_branch(options.nodes),
        false => Site::all(&options.sites),
    };
    let files = dir.join(NODES);
    let db = Db::new(Arc::clone(&lab), options.nodes, &options.watchword, &files, timing, sites)?;
    let recorder = Recorder::create(history)?;
    let done = if let Some(drill) = options.drill {
        let phase = Phase::new();
        // Outside its load, a drill's commands may take their time.
        phase.end();
        let setting = Setting {
            stage: Stage { db: &db, recorder: &recorder, phase: &phase, rng },
            lab: &lab,
            work: &work.0,
            duration: Duration::from_secs(options.seconds),
            rounds: options.rounds,
            progress,
        };
        drill.perform(&setting, own)
    } else {
        go_through(options, &lab, &db, &recorder, &rng, progress, own)
    };
    own.push(liveness::undisturbed(&db));
    done?;
    Ok(recorder.finish()?)
}

/// All phases of the run.
fn go_through(
    options: &Options,
    lab: &Lab,
    db: &Db,
    recorder: &Recorder,
    rng: &Rng,
    progress: &(dyn Fn(&str) + Sync),
    own: &mut Vec<Finding>,
) -> Result<()> {
    progress("making the cluster");
    db.setup().context("the cluster cannot be set up")?;
    let workloads = cast(options)?;
    let users: String = workloads.iter().map(|workload| workload.users()).collect();
    progress("adding users");
    db.import(&format!("{COLUMNS}{users}"))?;
    let entries: Vec<&str> = workloads.iter().flat_map(|one| one.directory_users()).collect();
    let _directory = (!entries.is_empty()).then(|| db.add_directory(&entries)).transpose()?;
    let phase = Phase::new();
    let stage = Stage { db, recorder, phase: &phase, rng: rng.fork("clients") };
    workloads.iter().try_for_each(|workload| workload.prepare(&stage))?;
    let needs_more = || {
        let raced: usize = workloads.iter().map(|one| one.tries_raced()).sum();
        raced < options.racing_min || checker::needs_more(&recorder.events(), &options.plan)
    };
    let mut field = Field::new(lab, db);
    field.needs_more = &needs_more;
    let broken = Mutex::new(None);
    // A failed step is in the history. Whether it matters shows when everything is repaired.
    let report = |name: &str, action: Action, outcome: &Result<Outcome>| {
        recorder.record(nemesis_event(name, action, outcome));
    };
    let (broke, healed) = thread::scope(|scope| {
        for workload in &workloads {
            for number in 0..workload.clients() {
                let (stage, broken) = (&stage, &broken);
                scope.spawn(move || {
                    if let Err(error) = workload.client(stage, number) {
                        let error = error.context(format!("{} client {number}", workload.name()));
                        broken.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(error);
                        stage.phase.end();
                    }
                });
            }
        }
        scope.spawn(|| tell_progress(&stage, options, progress));
        let broke = break_things(options, &field, &report, rng);
        // Here the repair begins. Its time counts, too.
        let begun = liveness::begin_healing(&stage);
        let undone = broke.and_then(|faults| faults.undo());
        let timeout = Duration::from_secs(options.heal_seconds);
        let healed = liveness::heal(&stage, &field, begun, timeout);
        phase.end();
        (undone, healed)
    });
    own.push(healed);
    broke?;
    if let Some(error) = broken.into_inner().unwrap_or_else(PoisonError::into_inner) {
        return Err(error);
    }
    if has_ending(options) {
        progress("cutting the power of all nodes");
        end(&field, recorder, rng)?;
        let timeout = Duration::from_secs(options.heal_seconds);
        own.push(liveness::come_back(&stage, &field, timeout));
    }
    progress("reading everything once more");
    own.push(liveness::compare(&stage, Duration::from_secs(options.heal_seconds)));
    if own.iter().all(|finding| finding.validity == Validity::Valid) {
        for workload in &workloads {
            let read = workload.final_reads(&stage);
            read.with_context(|| format!("the final reads of {}", workload.name()))?;
        }
    }
    Ok(())
}

/// Returns the workloads of a run.
fn cast(options: &Options) -> Result<Vec<Box<dyn Workload>>> {
    let rng = Rng::new(options.seed);
    let find = |name: &String| {
        workload::by_name(name, &rng).with_context(|| format!("there is no workload {name:?}"))
    };
    options.workloads.iter().map(find).collect()
}

fn has_ending(options: &Options) -> bool {
    options.workloads.iter().any(|name| name == "durability")
}

/// The phase with faults: the nemeses follow their schedule, and record what they do. Returns the
/// faults that are left.
fn break_things<'a>(
    options: &Options,
    field: &'a Field<'a>,
    report: Report<'a>,
    rng: &Rng,
) -> Result<Faults<'a>> {
    let names: Vec<&str> = options.nemeses.iter().map(String::as_str).collect();
    let (min, max) = options.pace;
    let pace = Pace { min: Duration::from_secs_f64(min), max: Duration::from_secs_f64(max) };
    let length = Duration::from_secs(options.seconds);
    let schedule = Schedule::new(&names, length, pace, &rng.fork("schedule"));
    schedule.run(field, &rng.fork("nemesis"), report)
}

/// The last fault, when no client asks any more.
fn end(field: &Field<'_>, recorder: &Recorder, rng: &Rng) -> Result<()> {
    let mut nemesis = crate::nemesis::by_name(ENDING.0).context("the last fault is unknown")?;
    for action in [Action::Start, Action::Stop] {
        let outcome = match action {
            Action::Start => nemesis.start(field, &mut rng.fork("ending")),
            Action::Stop => nemesis.stop(field),
        };
        recorder.record(nemesis_event(ENDING.1, action, &outcome));
    }
    Ok(())
}

fn nemesis_event(name: &str, action: Action, outcome: &Result<Outcome>) -> Event {
    let stage = match action {
        Action::Start => "start",
        Action::Stop => "stop",
    };
    let mut event = Event::new(NEMESIS, Kind::Info, name);
    event.value = json!({ "stage": stage });
    match outcome {
        Ok(Outcome::Acted { evidence } | Outcome::Done { evidence }) => {
            event.evidence = evidence.clone()
        }
        Ok(Outcome::Skipped { why }) => event.error = Some(format!("skipped: {why}")),
        Ok(Outcome::Indeterminate { why }) => event.error = Some(format!("indeterminate: {why}")),
        Err(error) => event.error = Some(format!("failed: {error:#}")),
    }
    event
}

fn tell_progress(stage: &Stage<'_>, options: &Options, progress: &(dyn Fn(&str) + Sync)) {
    let mut before = 0;
    let mut seconds = 0;
    while stage.phase.wait(PROGRESS) {
        seconds += 1;
        let events = stage.recorder.len();
        let rate = (events - before) / 2;
        before = events;
        let of = options.seconds;
        progress(&format!("{seconds}/{of} s, {} operations, {rate}/s", events / 2));
    }
}

/// Returns the facts about the run for its report.
pub fn summary(options: &Options) -> RunSummary {
    let version = Command::new(&options.watchword).arg("--version").output();
    let version = version.map(|said| String::from_utf8_lossy(&said.stdout).trim().to_owned());
    RunSummary {
        suite: options.suite.clone(),
        name: options.name.clone(),
        seed: options.seed,
        reproduce: options.reproduce(),
        begun: options.begun.clone(),
        version: version.unwrap_or_else(|error| error.to_string()),
    }
}

/// A directory with a short name, because the path of a Unix socket in it must be short. It is
/// removed with the run.
struct WorkDir(PathBuf);

impl WorkDir {
    fn make() -> Result<Self> {
        for number in 0..1_000 {
            let path = std::env::temp_dir().join(format!("watchword-jepsen-{number}"));
            match fs::create_dir(&path) {
                Ok(()) => return Ok(Self(path)),
                Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(anyhow!(error).context(path.display().to_string())),
            }
        }
        bail!(
            "there are a thousand runs at once, or what they have left: {}/watchword-jepsen-*",
            std::env::temp_dir().display()
        )
    }
}

impl Drop for WorkDir {
    fn drop(&mut self) {
        // If this fails, an empty directory tree is left.
        let _removed = fs::remove_dir_all(&self.0);
    }
}
