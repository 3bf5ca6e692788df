//! `verify`: checks backups without changing anything. The hidden command beside it does so for a node.

use std::io;
use std::path::PathBuf;

use clap::Args;
use rustix::process::Signal;
use watchword_backup::proof::Proof;
use watchword_base::clock::rfc3339;
use watchword_cli::terminal::output::{print_line, print_note};
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_cli::{Done, Failure, NodeArgs};

use super::backup::describe;
use super::backup_source::{self, Opened, contents};
use super::saved_logs;

#[derive(Args)]
#[command(after_help = "Example:\n  watchword verify /var/backups/watchword")]
pub(crate) struct VerifyArgs {
    /// Backup file, or backup folders, whose journals are replayed
    #[arg(required = true, value_name = "PATH")]
    paths: Vec<PathBuf>,
    /// Do not verify the audit and sign-in logs
    #[arg(long)]
    without_logs: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn verify(args: &VerifyArgs) -> Done {
    let (replayed, mut logs) =
        match backup_source::open(&args.paths, &args.passphrase, &args.node.config)? {
            Opened::Replay { replayed, logs } => (replayed, logs),
            Opened::File(backup) => {
                print_line(&format!("backup verified: {}", describe(&backup)))?;
                return match args.paths.first() {
                    Some(file) if !args.without_logs => saved_logs::verify(file, &backup),
                    Some(_) | None => Ok(()),
                };
            }
        };
    for note in &replayed.notes {
        print_note(&format!("watchword: warning: {note}"));
    }
    let until = rfc3339(replayed.complete_until);
    let mut problems = replayed.doubts.clone();
    problems.extend(
        replayed.poisoned.map(|time| format!("the entry of {} cannot be applied", rfc3339(time))),
    );
    if !problems.is_empty() {
        return Err(Failure::new(format!(
            "a restore would reach {until}, but {}",
            problems.join("; ")
        )));
    }
    print_line(&format!(
        "backups verified up to {until} (log entry {}): {} from cluster {}",
        replayed.index,
        contents(&logs.state),
        replayed.base.header.cluster
    ))?;
    if args.without_logs { Ok(()) } else { saved_logs::verify_all(&mut logs) }
}

/// Runs the proof that a node sends. If memory or processors are scarce, the node comes first.
pub(crate) fn prove() -> Done {
    rustix::process::set_parent_process_death_signal(Some(Signal::KILL))?;
    rustix::process::nice(10)?;
    // A container may forbid this, which is no reason to do without the proof.
    drop(std::fs::write("/proc/self/oom_score_adj", "1000"));
    let proof: Proof = serde_json::from_reader(io::stdin().lock())?;
    proof.run().map_err(Failure::new)
}
