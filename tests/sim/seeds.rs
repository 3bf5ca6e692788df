//! Runs many seeds, each in a process of its own, so that nothing of one run changes the next.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Output, Stdio, exit};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow, bail, ensure};
use watchword_base::proc_stat::ProcStat;

use crate::scenario::{Fault, Scenario};
use crate::{alone, bootstrap, restore, sites, world};

/// The most processor time for a seed. Real time would fail good seeds on a busy machine.
const PROCESSOR_TIME_MAX: Duration = Duration::from_secs(900);
/// A seed that gets less than [`PROGRESS_MIN`] of processor time within this time is blocked.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
const PROGRESS_MIN: Duration = Duration::from_millis(200);
/// The beginning of the line with the counts that can be added up.
const COUNTS: &str = "counts ";
/// In a run of at least this many seeds, each fault must occur.
const SEEDS_OF_ALL_FAULTS: u64 = 40;

/// The kind of a run.
#[derive(Clone, Copy, Debug)]
pub enum RunKind {
    /// Any faults hit a cluster without sites, for this many ticks.
    Faults(u64),
    /// Two sites and a witness fail in turn.
    Sites,
    /// A site is cut off, and goes on alone.
    Alone,
    /// Nodes without data form a cluster.
    Bootstrap,
    /// All nodes are lost, and the cluster is restored from its backup folders.
    Restore,
}

impl RunKind {
    /// The arguments of `sim seed` for it.
    fn arguments(self) -> Vec<String> {
        match self {
            Self::Faults(ticks) => vec!["--ticks".to_owned(), ticks.to_string()],
            Self::Sites => vec!["--sites".to_owned()],
            Self::Alone => vec!["--alone".to_owned()],
            Self::Bootstrap => vec!["--bootstrap".to_owned()],
            Self::Restore => vec!["--restore".to_owned()],
        }
    }

    /// The names of the counts that must be above zero after many seeds.
    fn coverage(self) -> Vec<String> {
        match self {
            Self::Faults(_) => Fault::ALL.map(|fault| format!("{fault:?}")).into(),
            Self::Sites => sites::COVERAGE.map(str::to_owned).into(),
            Self::Alone => alone::COVERAGE.map(str::to_owned).into(),
            Self::Bootstrap => bootstrap::COVERAGE.map(str::to_owned).into(),
            Self::Restore => restore::COVERAGE.map(str::to_owned).into(),
        }
    }

    fn run(self, seed: u64, trace: Option<&Path>) -> anyhow::Result<Outcome> {
        match self {
            Self::Faults(ticks) => {
                let scenario = Scenario::new(seed, ticks);
                println!("{scenario}");
                let report = world::run(&scenario, trace)?;
                Ok(Outcome { counts: report.counts().collect(), summary: report.to_string() })
            }
            Self::Sites => {
                let plan = sites::Plan::new(seed);
                println!("{plan}");
                sites::run(&plan, trace)
            }
            Self::Alone => {
                let plan = alone::Plan::new(seed);
                println!("{plan}");
                alone::run(&plan, trace)
            }
            Self::Bootstrap => {
                ensure!(trace.is_none(), "a run with --bootstrap has no trace");
                bootstrap::run(seed)
            }
            Self::Restore => {
                let scenario = restore::scenario(seed);
                println!("{scenario}");
                restore::run(&scenario, trace)
            }
        }
    }
}

/// The result of a run that has passed.
pub(crate) struct Outcome {
    /// The counts that can be added up over many runs, with their names.
    pub(crate) counts: Vec<(String, u64)>,
    /// One line, which ends with the digest of the trace.
    pub(crate) summary: String,
}

/// Runs one seed as the only job of this process.
///
/// # Errors
/// The failure, with the command that repeats it.
pub fn one(seed: u64, kind: RunKind, log: &str, trace: Option<&Path>) -> anyhow::Result<()> {
    let filter = tracing_subscriber::EnvFilter::try_new(log).context("--log")?;
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(io::stderr).init();
    let (_running, ended) = mpsc::channel::<()>();
    thread::spawn(move || {
        if let Err(error) = watch(&ended) {
            eprintln!(
                "sim: seed {seed} does not end: {error}; to see it again: {}",
                again(seed, kind)
            );
            exit(1);
        }
    });
    in_this_process(seed, kind, trace)
}

/// Waits until the run has `ended`. A run that never ends is a defect, too.
fn watch(ended: &Receiver<()>) -> anyhow::Result<()> {
    let mut before = Duration::ZERO;
    while ended.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        let used = ProcStat::read(Path::new("/proc/self"))?.processor_time;
        ensure!(used <= PROCESSOR_TIME_MAX, "it has computed for {used:?}");
        ensure!(used >= before + PROGRESS_MIN, "it is blocked");
        before = used;
    }
    Ok(())
}

/// Runs one seed, without a log and without a time limit.
///
/// # Errors
/// The failure, with the command that repeats it.
pub fn in_this_process(seed: u64, kind: RunKind, trace: Option<&Path>) -> anyhow::Result<()> {
    // A new thread: this one has drawn the keys of its hash maps already.
    let ran = thread::scope(|scope| scope.spawn(|| kind.run(seed, trace)).join());
    let ran = ran.unwrap_or_else(|_| Err(anyhow!("the simulation panicked")));
    let Outcome { counts, summary } =
        ran.with_context(|| format!("seed {seed} failed; to see it again: {}", again(seed, kind)))?;
    let counts: Vec<_> = counts.iter().map(|(name, count)| format!("{name}={count}")).collect();
    println!("{COUNTS}{}", counts.join(" "));
    println!("seed {seed}: {summary}");
    Ok(())
}

/// Returns the command that repeats a seed.
fn again(seed: u64, kind: RunKind) -> String {
    let program = std::env::args().next().unwrap_or_else(|| "sim".to_owned());
    format!("{program} seed {seed} {}", kind.arguments().join(" "))
}

fn spawn(seed: u64, kind: RunKind) -> io::Result<Output> {
    let program = std::env::current_exe()?;
    let mut command = Command::new(program);
    command.args(["seed", &seed.to_string()]).args(kind.arguments()).stdin(Stdio::null()).output()
}

/// Returns the last line of a run, which is its result.
fn outcome(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stdout);
    text.lines().last().unwrap_or_default().to_owned()
}

/// The seeds to run, and how.
pub struct SeedSelection {
    /// The first seed.
    pub from: u64,
    /// How many.
    pub count: u64,
    /// Whether to run a seed that is drawn at random, too.
    pub random: bool,
    /// Whether to stop at the first seed that fails.
    pub fail_fast: bool,
    /// Number of processes at the same time. Default: one for each core.
    pub jobs: Option<usize>,
    /// The kind of the runs.
    pub kind: RunKind,
}

/// Runs many seeds, each in a process of its own.
///
/// # Errors
/// When a seed fails.
pub fn many(wanted: &SeedSelection) -> anyhow::Result<()> {
    let mut seeds: Vec<_> = (wanted.from..wanted.from.saturating_add(wanted.count)).collect();
    if wanted.random {
        let seed = u64::from(u32::from_le_bytes(watchword_base::random::bytes()?));
        println!("the random seed is {seed}");
        seeds.push(seed);
    }
    let jobs =
        wanted.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
    let (begun, next) = (Instant::now(), AtomicU64::new(0));
    let failed = Mutex::new(Vec::new());
    let sums = Mutex::new(BTreeMap::new());
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| {
                loop {
                    let turn = usize::try_from(next.fetch_add(1, Ordering::Relaxed)).ok();
                    let Some(&seed) = turn.and_then(|turn| seeds.get(turn)) else { return };
                    let said = match spawn(seed, wanted.kind) {
                        Ok(output) if output.status.success() => {
                            println!("{}", outcome(&output));
                            add(&mut lock(&sums), &output);
                            continue;
                        }
                        Ok(output) => {
                            let scenario = String::from_utf8_lossy(&output.stdout).into_owned();
                            format!("{scenario}{}", String::from_utf8_lossy(&output.stderr))
                        }
                        Err(error) => error.to_string(),
                    };
                    drop(writeln!(io::stderr(), "{said}"));
                    lock(&failed).push(seed);
                    if wanted.fail_fast {
                        next.store(u64::MAX / 2, Ordering::Relaxed);
                    }
                }
            });
        }
    });
    let failed = std::mem::take(&mut *lock(&failed));
    let sums = std::mem::take(&mut *lock(&sums));
    let (all, seconds) = (seeds.len(), begun.elapsed().as_secs());
    if failed.is_empty() || !wanted.fail_fast {
        let text: Vec<_> = sums.iter().map(|(name, sum)| format!("{name} {sum}")).collect();
        println!("in all: {}", text.join(", "));
        println!("{} of {all} seeds passed in {seconds} s", all - failed.len());
    }
    ensure!(failed.is_empty(), "these seeds failed: {failed:?}");
    let mut missing = wanted.kind.coverage();
    missing.retain(|name| !sums.contains_key(name));
    ensure!(
        missing.is_empty() || wanted.count < SEEDS_OF_ALL_FAULTS,
        "this has never happened: {missing:?}"
    );
    Ok(())
}

/// Adds the counts of a run.
fn add(sums: &mut BTreeMap<String, u64>, output: &Output) {
    let text = String::from_utf8_lossy(&output.stdout);
    let counts = text.lines().find_map(|line| line.strip_prefix(COUNTS)).unwrap_or_default();
    for (name, count) in counts.split(' ').filter_map(|count| count.split_once('=')) {
        *sums.entry(name.to_owned()).or_default() += count.parse::<u64>().unwrap_or(0);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs a seed twice.
///
/// # Errors
/// When a run fails, or the two runs differ.
pub fn twice(seed: u64, kind: RunKind) -> anyhow::Result<()> {
    // At the same time, to show that other processes do not matter.
    let [first, second] = thread::scope(|scope| {
        [(); 2].map(|()| scope.spawn(|| spawn(seed, kind))).map(|run| run.join())
    })
    .map(|run| run.unwrap_or_else(|_| Err(io::Error::other("a thread panicked"))));
    let [first, second] = [first?, second?];
    for output in [&first, &second] {
        if !output.status.success() {
            bail!("{}", String::from_utf8_lossy(&output.stderr));
        }
    }
    let [first, second] = [outcome(&first), outcome(&second)];
    ensure!(first == second, "the same seed gave two runs:\n  {first}\n  {second}");
    println!("{first}\nthe same twice");
    Ok(())
}
