//! A run in which all nodes are lost during faults, the cluster is restored, and the old nodes return.
//!
//! * `setup`: creates the cluster, and starts its clients
//! * `folder`: the faults of a backup folder, and how far its journal may be from its node
//! * `disaster`: the loss, the restore, and what follows

mod disaster;
mod folder;
mod setup;

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, ensure};
use fastrand::Rng;
use watchword_keys::RecoveryKey;

use crate::backup::{LiveStates, scratch_directory};
use crate::driver::Driver;
use crate::environment::entropy;
use crate::fault::Nemesis;
use crate::panics;
use crate::scenario::{Fault, Scenario, pick};
use crate::seeds::Outcome;
use crate::workload::nas::RunFlags;
use folder::WatchedFolder;

/// Length of a tick.
const TICK: Duration = Duration::from_millis(10);
/// Ticks between two looks at the journals.
const LOOK_TICKS: u64 = 10;
/// Mean number of ticks between two faults of one folder.
const FOLDER_FAULT_TICKS: u64 = 200;
/// How long anything may take that a run waits for.
const DEADLINE: Duration = Duration::from_secs(30);
/// Longer than a journal may lag.
const CALM: Duration = Duration::from_secs(3);
/// The faults of nodes and links.
const FAULTS: [Fault; 9] = [
    Fault::Crash,
    Fault::CrashAll,
    Fault::Partition,
    Fault::OneWay,
    Fault::IsolateLeader,
    Fault::Hold,
    Fault::Slow,
    Fault::Loss,
    Fault::Transfer,
];

/// What must have happened in a run of many seeds.
pub(crate) const COVERAGE: [&str; 7] =
    ["Stall", "Fill", "Tear", "lost-folders", "lost-entries", "short-gaps", "kept-shutouts"];

/// A run under way.
struct Run {
    driver: Driver<'static>,
    nemesis: Nemesis,
    flags: Rc<RunFlags>,
    /// The folder of each old node, by host.
    folders: Vec<WatchedFolder>,
    key: RecoveryKey,
    live: LiveStates,
    /// For each index: the number of events before the tick in which a node has first shown it.
    events_before: BTreeMap<u64, usize>,
    random: Rng,
    counts: BTreeMap<String, u64>,
}

/// Draws the run of `seed`. The spare host gets the restored node.
pub(crate) fn scenario(seed: u64) -> Scenario {
    let random = &mut Rng::with_seed(seed ^ 0x72_6573_746f_7265);
    let mut faults: Vec<_> = FAULTS.into_iter().filter(|_| random.bool()).collect();
    if faults.is_empty() {
        faults.push(Fault::Crash);
    }
    Scenario {
        seed,
        ticks: 600,
        nodes: pick(random, &[1, 3, 3]),
        spares: 1,
        latency: Duration::from_millis(pick(random, &[1, 5, 20])),
        routes: Vec::new(),
        sync: Duration::from_millis(pick(random, &[1, 5, 50])),
        snapshot_after: pick(random, &[20, 50, 400_000]),
        failures_max: 0,
        pause: Duration::from_millis(pick(random, &[1_200, 2_500])),
        faults,
    }
}

/// Runs `scenario` from beginning to end.
///
/// # Errors
/// When an invariant does not hold, or the cluster does not go on.
pub(crate) fn run(scenario: &Scenario, trace: Option<&Path>) -> anyhow::Result<Outcome> {
    panics::watch();
    // This comes before the simulation: the name of the directory depends on other processes.
    let dir = scratch_directory()?;
    entropy::simulate(scenario.seed);
    let mut run = Run::set_up(scenario, Driver::new(scenario, TICK, trace, dir)?)?;
    run.cause_faults(scenario.ticks)?;
    run.heal().context("after the faults")?;
    let ticks = run.random.u64(0..scenario.ticks);
    run.cause_faults(ticks)?;
    let summary = run.lose_and_restore()?;
    let summary = format!("{summary}, {:?}, trace {}", run.driver.now, run.driver.trace_digest());
    Ok(Outcome { counts: run.counts.into_iter().collect(), summary })
}

impl Run {
    /// One tick before the loss.
    fn tick(&mut self) -> anyhow::Result<()> {
        let events = self.driver.history.borrow().events.len();
        self.driver.tick()?;
        for seen in self.driver.nodes.iter().filter(|seen| seen.has_applied) {
            self.live.note(seen.applied, &seen.state)?;
            self.events_before.entry(seen.applied).or_insert(events);
        }
        if !self.driver.ticks.is_multiple_of(LOOK_TICKS) {
            return Ok(());
        }
        let committed = self.committed();
        for (host, folder) in self.folders.iter_mut().enumerate() {
            let seen = self.driver.nodes.iter().find(|seen| seen.host == host);
            let checked = folder.check(self.driver.now, seen, committed, &self.key);
            checked.with_context(|| format!("the folder of host {host}"))?;
        }
        Ok(())
    }

    /// The last entry that any old node has applied.
    fn committed(&self) -> u64 {
        self.events_before.last_key_value().map_or(0, |(index, _)| *index)
    }

    fn pass(&mut self, time: Duration) -> anyhow::Result<()> {
        let end = self.driver.now + time;
        while self.driver.now < end {
            self.tick()?;
        }
        Ok(())
    }

    fn cause_faults(&mut self, ticks: u64) -> anyhow::Result<()> {
        for _ in 0..ticks {
            self.nemesis.act(&mut self.driver.sim, self.driver.now);
            for what in self.nemesis.news.drain(..) {
                self.driver.record(&what)?;
            }
            for host in 0..self.folders.len() {
                self.disturb_folder(host)?;
            }
            self.tick()?;
        }
        Ok(())
    }

    fn disturb_folder(&mut self, host: usize) -> anyhow::Result<()> {
        let now = self.driver.now;
        let folder = &mut self.folders[host];
        folder.end_fault_by(now);
        if self.random.u64(0..FOLDER_FAULT_TICKS) != 0 {
            return Ok(());
        }
        let is_down = self.driver.hosts[host].cluster().is_none();
        if let Some(fault) = folder.begin_fault(now, is_down, &self.key, &mut self.random)? {
            self.driver.tell(&format!("{fault:?} of folder {host}"))?;
            self.count(&format!("{fault:?}"), 1);
        }
        Ok(())
    }

    /// Ends all faults. Each folder alone must again be enough for a restore, and then keep up.
    fn heal(&mut self) -> anyhow::Result<()> {
        self.nemesis.heal(&mut self.driver.sim);
        self.folders.iter_mut().for_each(|folder| folder.end_fault_by(Duration::MAX));
        let committed = self.committed();
        let deadline = self.driver.now + DEADLINE;
        for host in 0..self.folders.len() {
            while !self.folders[host].files.restores(committed, &self.key)? {
                ensure!(
                    self.driver.now < deadline,
                    "the folder of host {host} does not heal; {}",
                    self.driver.describe()
                );
                self.pass(Duration::from_secs(2))?;
            }
        }
        self.pass(CALM)
    }

    fn count(&mut self, name: &str, count: u64) {
        if count > 0 {
            *self.counts.entry(name.to_owned()).or_default() += count;
        }
    }
}

/// Ticks until `is_so` returns `true`. `what` says in a sentence what that means.
fn until(
    driver: &mut Driver<'_>,
    what: &str,
    is_so: impl Fn(&Driver<'_>) -> bool,
) -> anyhow::Result<()> {
    let begun = driver.now;
    while !is_so(driver) {
        let is_in_time = driver.now - begun < DEADLINE;
        ensure!(is_in_time, "not true after {DEADLINE:?}: {what}; {}", driver.describe());
        driver.tick()?;
    }
    driver.tell(&format!("{what}, after {:?}", driver.now - begun))
}
