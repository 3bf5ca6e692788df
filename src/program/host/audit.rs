//! The subcommands of `audit`. They meet here, because `audit read` opens a backup on this host.

use clap::{Args, Subcommand};
use watchword_cli::command::monitoring::audit::{FilterArgs, show, verify};
use watchword_cli::command::monitoring::review;
use watchword_cli::{Done, NodeArgs};

use crate::host::saved_logs;

#[derive(Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  watchword audit --since 7d --action client\n  \
                  watchword audit --user jo --excel > changes.csv\n  watchword audit verify"
)]
pub(crate) struct AuditArgs {
    #[command(subcommand)]
    command: Option<AuditCommand>,
    #[command(flatten)]
    filter: FilterArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Subcommand)]
enum AuditCommand {
    /// Verify that the sign-in and audit logs on this node have not been tampered with
    #[command(after_help = "Example:\n  watchword audit verify")]
    Verify,
    /// Review what an administrator or API key changed, and revert it
    Review(review::ReviewArgs),
    /// Verify and show the logs saved with a backup, without a cluster
    #[command(
        after_help = "Example:\n  watchword audit read /var/backups/watchword-monday --user jo"
    )]
    Read(saved_logs::ReadArgs),
}

pub(crate) fn run(args: &AuditArgs) -> Done {
    match &args.command {
        Some(AuditCommand::Read(read)) => saved_logs::read(read, &args.node.config),
        Some(AuditCommand::Verify) => verify(&args.node),
        Some(AuditCommand::Review(review)) => review::run(review, &args.node),
        None => show(&args.filter, &args.node),
    }
}
