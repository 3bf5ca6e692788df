//! The program that simulates seeds. The simulation itself is in the library.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use watchword_sim::seeds::{self, RunKind};

/// Simulates clusters of Watchword, breaks them, and checks what must never happen.
#[derive(Parser)]
#[command(
    name = "sim",
    after_help = "Examples:
  sim seed 7                     one seed
  sim seed 7 --log info          the same, with the nodes' logs
  sim run --from 1 --count 40    forty seeds
  sim run --sites                forty seeds with two sites and a witness
  sim run --alone                forty seeds with a site that goes on alone
  sim twice 7                    the same seed twice: is the trace the same?"
)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Runs one seed
    Seed {
        /// The seed
        seed: u64,
        #[command(flatten)]
        kind: Kind,
        /// Which logs of the nodes are shown, such as `warn` or `watchword_cluster=debug`
        #[arg(long, default_value = "off")]
        log: String,
        /// Writes down everything that happens
        #[arg(long, value_name = "FILE")]
        trace: Option<PathBuf>,
    },
    /// Runs many seeds, each in a process of its own
    Run {
        /// The first seed
        #[arg(long, default_value_t = 1)]
        from: u64,
        /// How many
        #[arg(long, default_value_t = 40)]
        count: u64,
        /// Also runs a seed that is drawn at random
        #[arg(long)]
        random: bool,
        /// Ends with the first seed that fails
        #[arg(long)]
        fail_fast: bool,
        /// Processes at once [default: one for each core]
        #[arg(long)]
        jobs: Option<usize>,
        #[command(flatten)]
        kind: Kind,
    },
    /// Runs one seed twice and compares the traces
    Twice {
        /// The seed
        seed: u64,
        #[command(flatten)]
        kind: Kind,
    },
}

#[derive(clap::Args, Clone, Copy)]
struct Kind {
    /// Ticks of two milliseconds with faults; the healing takes more ticks. At most 20,000, because
    /// a locked user must stay locked for the whole run
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=20_000))]
    ticks: u64,
    /// Simulates two sites and a witness, which fail in turn
    #[arg(long, conflicts_with = "ticks")]
    sites: bool,
    /// Simulates a site that is cut off and goes on alone
    #[arg(long, conflicts_with_all = ["ticks", "sites"])]
    alone: bool,
    /// Simulates nodes without data that start, are cut off and lose their disks
    #[arg(long, conflicts_with_all = ["ticks", "sites", "alone"])]
    bootstrap: bool,
    /// Simulates the loss of all nodes, and a restore from their backup folders
    #[arg(long, conflicts_with_all = ["ticks", "sites", "alone", "bootstrap"])]
    restore: bool,
}

impl From<Kind> for RunKind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind { sites: true, .. } => Self::Sites,
            Kind { alone: true, .. } => Self::Alone,
            Kind { bootstrap: true, .. } => Self::Bootstrap,
            Kind { restore: true, .. } => Self::Restore,
            Kind { ticks, .. } => Self::Faults(ticks),
        }
    }
}

fn main() -> ExitCode {
    let done = match Arguments::parse().command {
        Command::Seed { seed, kind, log, trace } => {
            seeds::one(seed, kind.into(), &log, trace.as_deref())
        }
        Command::Run { from, count, random, fail_fast, jobs, kind } => {
            seeds::many(&seeds::SeedSelection {
                from,
                count,
                random,
                fail_fast,
                jobs,
                kind: kind.into(),
            })
        }
        Command::Twice { seed, kind } => seeds::twice(seed, kind.into()),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("sim: {error:#}");
            ExitCode::FAILURE
        }
    }
}
