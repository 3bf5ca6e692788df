//! Executes runs one after the other, or some at the same time. Each is a process of its own in a
//! laboratory of its own.
//!
//! The runner writes the options into the directory of a run before it starts, and reads the
//! verdict there at the end. A run without a verdict is *unknown*, whatever the reason.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};

use crate::checker::{Finding, Validity};
use crate::nemesis::schedule::ROUNDS_MAX;
use crate::report::{self, RESULTS, Results};
use crate::rng::Rng;
use crate::run::{self, Options};
use crate::suite::{Run, Suite};
use crate::wait;

/// The subcommand with which this program executes one run.
pub const PERFORM: &str = "perform";
/// The output of the harness, in the directory of a run.
const SAID: &str = "harness.log";
/// Greatest time for a run besides its planned length: for setup, healing, reads and checks.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(1_200);

/// Greatest time for one round of a drill.
const RESTORE_TIMEOUT: Duration = Duration::from_secs(180);

/// A run to execute, with its directory.
pub struct Job {
    /// Its options.
    pub options: Options,
    /// The directory of the run.
    pub dir: PathBuf,
}

/// The options that all runs of one command have in common.
pub struct Circumstances<'a> {
    /// The program under test.
    pub watchword: &'a Path,
    /// The directory for stored runs.
    pub store: &'a Path,
    /// Number of runs at the same time.
    pub at_once: usize,
}

impl Circumstances<'_> {
    /// Returns the jobs of a suite for a seed. If `only` is given, returns only the run of this
    /// name.
    ///
    /// # Errors
    /// When there is no such run, or the program under test is not there.
    pub fn jobs(
        &self,
        suite_name: &str,
        suite: &Suite,
        seed: u64,
        only: Option<&str>,
    ) -> Result<Vec<Job>> {
        let chosen = |run: &&Run| only.is_none_or(|only| run.name == only);
        let runs: Vec<&Run> = suite.runs.iter().filter(chosen).collect();
        ensure!(!runs.is_empty(), "suite {suite_name} has no run called {only:?}");
        let seed_of = |run: &Run| Rng::new(seed).fork(&run.name).next_u64() >> 32;
        runs.into_iter().map(|run| self.job(suite_name, run, seed_of(run))).collect()
    }

    /// Makes a job for one run with its own seed.
    ///
    /// # Errors
    /// When the program under test is not there.
    pub fn job(&self, suite_name: &str, run: &Run, seed: u64) -> Result<Job> {
        let (workloads, nemeses) = run.drawn(seed);
        let watchword = fs::canonicalize(self.watchword)
            .with_context(|| format!("the program under test: {}", self.watchword.display()))?;
        let suite =
            Path::new(suite_name).file_stem().map_or("suite".into(), |s| s.to_string_lossy());
        let mut options = Options {
            suite: suite.into_owned(),
            name: run.name.clone(),
            seed,
            begun: now(),
            watchword,
            nodes: run.nodes,
            sites: run.sites.clone(),
            seconds: run.seconds,
            drill: run.drill,
            rounds: run.rounds,
            workloads,
            nemeses,
            pace: run.pace,
            heal_seconds: run.heal_seconds,
            routes: run.routes(seed),
            hurried: run.hurried,
            racing_min: run.racing_min,
            plan: Default::default(),
        };
        options.plan = run::plan(&options)?;
        Ok(self.stored(options))
    }

    /// Makes a job that repeats a stored run: the same options, another time.
    pub fn again(&self, options: Options) -> Job {
        self.stored(Options { begun: now(), ..options })
    }

    fn stored(&self, options: Options) -> Job {
        let name = format!("{}-{}", options.begun, options.seed);
        Job { dir: self.store.join(&options.suite).join(name), options }
    }

    /// Executes all jobs, prints their progress, and returns them with their results.
    ///
    /// # Errors
    /// When a run cannot start.
    pub fn make(&self, jobs: Vec<Job>) -> Result<Vec<(Job, Results)>> {
        let (waiting, done) = (Mutex::new(VecDeque::from(jobs)), Mutex::new(Vec::new()));
        let display = Display::new();
        thread::scope(|scope| {
            let workers: Vec<_> = (0..self.at_once.max(1))
                .map(|_| {
                    scope.spawn(|| -> Result<()> {
                        loop {
                            let Some(job) = lock(&waiting).pop_front() else { return Ok(()) };
                            let results = make(&job, &display)?;
                            display.ended(&job, &results);
                            lock(&done).push((job, results));
                        }
                    })
                })
                .collect();
            workers.into_iter().try_for_each(|worker| {
                worker.join().unwrap_or_else(|_| Err(anyhow::anyhow!("a worker panicked")))
            })
        })?;
        Ok(done.into_inner().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Executes one run.
fn make(job: &Job, display: &Display) -> Result<Results> {
    job.options.write(&job.dir)?;
    let dir = fs::canonicalize(&job.dir)?;
    let mut child = Command::new(std::env::current_exe()?)
        .arg(PERFORM)
        .arg(&dir)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(File::create(dir.join(SAID))?)
        .spawn()
        .context("starting the run")?;
    let lines = child.stdout.take();
    let with_faults = Duration::from_secs(job.options.seconds) * ROUNDS_MAX;
    let restores = RESTORE_TIMEOUT * job.options.rounds;
    let limit = with_faults + restores + Duration::from_secs(job.options.heal_seconds) + TIMEOUT;
    let ended = thread::scope(|scope| {
        if let Some(lines) = lines {
            scope.spawn(|| {
                for line in BufReader::new(lines).lines().map_while(Result::ok) {
                    display.says(job, &line);
                }
            });
        }
        end(&mut child, limit)
    })?;
    match fs::read(dir.join(RESULTS)) {
        Ok(text) if ended => Ok(serde_json::from_slice(&text)?),
        _ => {
            let said = fs::read_to_string(dir.join(SAID)).unwrap_or_default();
            let why = if ended { "it left no verdict" } else { "it did not end" };
            let summary = format!("{why}; it said: {}", said.trim());
            let findings = [Finding::harness("run", Validity::Unknown, summary)];
            report::write(&dir, &run::summary(&job.options), &[], &findings)?;
            Ok(serde_json::from_slice(&fs::read(dir.join(RESULTS))?)?)
        }
    }
}

/// Whether it ended by itself. When its process ends, everything inside its namespaces ends, too.
fn end(child: &mut Child, limit: Duration) -> io::Result<bool> {
    let ended = wait::for_exit(child, limit)?;
    if !ended {
        child.kill()?;
    }
    child.wait()?;
    Ok(ended)
}

/// Shows the progress of the runs. On a terminal it is one line that changes; otherwise it is a
/// line at the end of each run.
struct Display {
    lines: Mutex<BTreeMap<String, String>>,
    is_terminal: bool,
}

impl Display {
    fn new() -> Self {
        Self { lines: Mutex::default(), is_terminal: io::stderr().is_terminal() }
    }

    fn says(&self, job: &Job, line: &str) {
        let mut lines = lock(&self.lines);
        lines.insert(label(job), line.to_owned());
        if self.is_terminal {
            let all: Vec<String> =
                lines.iter().map(|(name, line)| format!("{name}: {line}")).collect();
            eprint!("\r\x1b[K{}", all.join("   "));
            // A lost progress line does not matter.
            let _flushed = io::stderr().flush();
        }
    }

    fn ended(&self, job: &Job, results: &Results) {
        lock(&self.lines).remove(&label(job));
        if self.is_terminal {
            eprint!("\r\x1b[K");
        }
        let word = results.verdict.word();
        println!("{word:8} {:28} {}", label(job), job.dir.display());
        // These figures are the result of a run over distance, sites or a branch, or of a drill, also
        // if it is valid.
        let has_figures = |one: &Finding| {
            job.options.drill.is_some()
                || one.checker.starts_with("progress")
                || one.checker == "sites"
                || one.checker.ends_with(" alone/")
        };
        let is_shown = |one: &&Finding| one.validity != Validity::Valid || has_figures(one);
        for finding in results.findings.iter().filter(is_shown) {
            println!(
                "         {:8} {}: {}",
                finding.validity.word(),
                finding.checker,
                finding.summary
            );
            for anomaly in finding.anomalies.iter().take(3) {
                println!("                  - {anomaly}");
            }
        }
    }
}

fn label(job: &Job) -> String {
    format!("{}/{} {}", job.options.suite, job.options.name, job.options.seed)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the current time, such as `20260131T235959`, in UTC.
#[expect(clippy::disallowed_methods, reason = "people look for runs by the time of day")]
fn now() -> String {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    as_text(since.as_secs())
}

fn as_text(seconds: u64) -> String {
    let (days, of_day) = (seconds / 86_400, seconds % 86_400);
    // If a year begins in March, its leap day comes last, which makes the months regular.
    let shifted = days + 719_468;
    let (era, of_era) = (shifted / 146_097, shifted % 146_097);
    let year_of_era = (of_era - of_era / 1_460 + of_era / 36_524 - of_era / 146_096) / 365;
    let of_year = of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * of_year + 2) / 153;
    let day = of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 { shifted_month + 3 } else { shifted_month - 9 };
    let year = 400 * era + year_of_era + u64::from(month <= 2);
    let (hour, minute, second) = (of_day / 3_600, of_day / 60 % 60, of_day % 60);
    format!("{year:04}{month:02}{day:02}T{hour:02}{minute:02}{second:02}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_as_calendars_have_them() {
        assert_eq!(as_text(0), "19700101T000000");
        assert_eq!(as_text(951_782_399), "20000228T235959");
        assert_eq!(as_text(951_782_400), "20000229T000000");
        assert_eq!(as_text(1_767_225_599), "20251231T235959");
    }
}
