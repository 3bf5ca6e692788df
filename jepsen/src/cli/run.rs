//! `jepsen run`, `soak`, `replay` and `prove`: the commands that make runs.

use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;

use crate::checker::Validity;
use crate::lab;
use crate::report::{Results, Sums};
use crate::rng::Rng;
use crate::run::{self, Options};
use crate::runner::{Circumstances, Job};
use crate::suite::Suite;
use crate::workload;

/// The options of every command that makes runs.
#[derive(Debug, Args)]
struct Common {
    /// The program under test. The default is right if you start `jepsen` in its own folder.
    #[arg(long, value_name = "PATH", default_value = "../target/release/watchword")]
    watchword: PathBuf,
    /// The directory for stored runs.
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,
    /// Number of runs at the same time.
    #[arg(long, value_name = "N", default_value_t = 1)]
    jobs: usize,
}

impl Common {
    fn circumstances(&self) -> Circumstances<'_> {
        Circumstances { watchword: &self.watchword, store: &self.store, at_once: self.jobs }
    }
}

/// Makes the runs of a suite.
///
/// Exits with 0 if all runs are valid, 1 if one is invalid, 3 if one is unknown.
#[derive(Debug, Args)]
#[command(after_help = "Example: jepsen run smoke --jobs 2")]
pub struct RunArgs {
    /// A shipped suite (see `jepsen list`), or the path of a suite.
    suite: String,
    /// The seed for everything random. Without it, `jepsen` draws one and prints it.
    #[arg(long)]
    seed: Option<u64>,
    /// Only the run of this name.
    #[arg(long, value_name = "NAME")]
    only: Option<String>,
    /// The seed of the one run that `--only` names, as its report shows it.
    #[arg(long, value_name = "SEED", requires = "only", conflicts_with = "seed")]
    exactly: Option<u64>,
    /// How often the run `power-loss` restores the cluster. Without this, as the suite says.
    #[arg(long, value_name = "N")]
    rounds: Option<u32>,
    #[command(flatten)]
    common: Common,
}

/// Makes one run after another from the seed, until the number is reached or a run is invalid.
#[derive(Debug, Args)]
#[command(after_help = "Example: jepsen soak --runs 200 --jobs 2")]
pub struct SoakArgs {
    /// Number of runs.
    #[arg(long, default_value_t = 10)]
    runs: usize,
    /// The seed for everything random. Without it, `jepsen` draws one and prints it.
    #[arg(long)]
    seed: Option<u64>,
    /// The suite from which the runs are drawn.
    #[arg(long, default_value = "soak")]
    suite: String,
    /// Continue after an invalid run.
    #[arg(long)]
    keep_going: bool,
    #[command(flatten)]
    common: Common,
}

/// Repeats a stored run with the same options and the same seed.
#[derive(Debug, Args)]
#[command(after_help = "Example: jepsen replay store/smoke/20260214T101500-7")]
pub struct ReplayArgs {
    /// The directory of the run.
    dir: PathBuf,
    /// Another program under test.
    #[arg(long, value_name = "PATH")]
    watchword: Option<PathBuf>,
    /// The directory for stored runs.
    #[arg(long, value_name = "DIR", default_value = "store")]
    store: PathBuf,
}

/// Shows on this machine that the guarantees hold during faults.
#[derive(Debug, Args)]
#[command(after_help = "Example: jepsen prove --watchword /usr/bin/watchword")]
pub struct ProveArgs {
    #[command(flatten)]
    common: Common,
}

/// Executes one stored run inside the laboratory.
#[derive(Debug, Args)]
pub struct PerformArgs {
    /// The directory of the run.
    dir: PathBuf,
}

/// `jepsen run`.
///
/// # Errors
/// When there is no such suite, or a run cannot start.
pub fn run(args: &RunArgs) -> Result<u8> {
    let mut suite = Suite::find(&args.suite)?;
    for run in suite.runs.iter_mut().filter(|run| run.rounds > 0) {
        run.rounds = args.rounds.unwrap_or(run.rounds);
    }
    if let Some(only) = &args.only {
        let names: Vec<&str> = suite.runs.iter().map(|run| run.name.as_str()).collect();
        let known = names.contains(&only.as_str());
        ensure!(known, "suite {} has no run {only:?}; it has {}", args.suite, names.join(", "));
    }
    let circumstances = args.common.circumstances();
    let jobs = match (args.exactly, &args.only) {
        (Some(seed), Some(only)) => {
            let chosen = suite.runs.iter().filter(|run| run.name == *only);
            chosen.map(|run| circumstances.job(&args.suite, run, seed)).collect::<Result<_>>()?
        }
        _ => {
            let seed = announced(args.seed);
            circumstances.jobs(&args.suite, &suite, seed, args.only.as_deref())?
        }
    };
    Ok(exit_status(&circumstances.make(jobs)?))
}

/// `jepsen soak`.
///
/// # Errors
/// As [`run()`].
pub fn soak(args: &SoakArgs) -> Result<u8> {
    let suite = Suite::find(&args.suite)?;
    let circumstances = args.common.circumstances();
    let mut seeds = Rng::new(announced(args.seed)).fork("soak");
    let mut made = Vec::new();
    while made.len() < args.runs {
        let count = args.common.jobs.max(1).min(args.runs - made.len());
        let drawn =
            (made.len()..made.len() + count).zip(suite.runs.iter().cycle().skip(made.len()));
        let jobs =
            drawn.map(|(_, run)| circumstances.job(&args.suite, run, seeds.next_u64() >> 32));
        made.extend(circumstances.make(jobs.collect::<Result<_>>()?)?);
        if !args.keep_going && exit_status(&made) == Validity::Invalid.exit_status() {
            break;
        }
    }
    let mut sums = Sums::default();
    made.iter().for_each(|(_, results)| sums.add(results));
    print!("\n{sums}");
    Ok(exit_status(&made))
}

/// `jepsen replay`.
///
/// # Errors
/// When there is no such run.
pub fn replay(args: &ReplayArgs) -> Result<u8> {
    let mut options = Options::read(&args.dir)?;
    if let Some(watchword) = &args.watchword {
        options.watchword = std::fs::canonicalize(watchword)?;
    }
    let watchword = options.watchword.clone();
    let circumstances = Circumstances { watchword: &watchword, store: &args.store, at_once: 1 };
    let job = circumstances.again(options);
    Ok(exit_status(&circumstances.make(vec![job])?))
}

/// `jepsen prove`.
///
/// # Errors
/// As [`run()`].
pub fn prove(args: &ProveArgs) -> Result<u8> {
    let suite = Suite::find("smoke")?;
    let circumstances = args.common.circumstances();
    let jobs = circumstances.jobs("smoke", &suite, announced(None), None)?;
    let made = circumstances.make(jobs)?;
    println!();
    let is_used =
        |name: &&str| suite.runs.iter().flat_map(|run| &run.workloads).any(|used| used == name);
    for name in workload::NAMES.into_iter().filter(is_used) {
        let Some(workload) = workload::by_name(name, &Rng::new(0)) else { continue };
        let prefix = format!(" {name}/");
        let holds = guarantee(&made, |checker| checker.contains(&prefix));
        println!("{:8} {}", word(holds), workload.about());
    }
    let healed = word(guarantee(&made, |checker| checker == "healed"));
    println!("{healed:8} the cluster is whole again by itself when nothing is broken any more");
    Ok(exit_status(&made))
}

/// Decides whether a guarantee holds, from the findings about it. If another finding of the run is
/// unknown, the guarantee is unknown, too: the faults may have had no effect.
fn guarantee(made: &[(Job, Results)], is_about: impl Fn(&str) -> bool) -> Validity {
    let of_run = |results: &Results| {
        let own = results.findings.iter().filter(|finding| is_about(&finding.checker));
        let worst = own.map(|finding| finding.validity).max()?;
        Some(if worst == Validity::Valid { results.verdict.min(Validity::Unknown) } else { worst })
    };
    made.iter().filter_map(|(_, results)| of_run(results)).max().unwrap_or(Validity::Unknown)
}

/// The word for a guarantee in the output.
const fn word(validity: Validity) -> &'static str {
    match validity {
        Validity::Valid => "pass",
        Validity::Invalid => "FAIL",
        Validity::Unknown => "unknown",
    }
}

/// The work of a run's own process.
///
/// # Errors
/// When it is not inside a laboratory, or cannot store its verdict.
pub fn perform(args: &PerformArgs) -> Result<u8> {
    lab::enter()?;
    let validity = run::perform(&args.dir, &|line| println!("{line}"))?;
    Ok(validity.exit_status())
}

fn exit_status(made: &[(Job, Results)]) -> u8 {
    let worst = made.iter().map(|(_, results)| results.verdict).max();
    worst.unwrap_or(Validity::Unknown).exit_status()
}

/// Returns the seed and prints it, so that anybody can repeat a failure.
fn announced(seed: Option<u64>) -> u64 {
    let drawn = || std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 0_u8) >> 32;
    let seed = seed.unwrap_or_else(drawn);
    println!("seed {seed}");
    seed
}
