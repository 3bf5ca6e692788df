//! `recovery …`: a second administrator approves the recovery of a caller who has lost every method.

use clap::{Args, Subcommand};
use watchword_api::{
    ApproveRecovery, EndRecovery, ListRecoveries, RecoveryApprovalSpec, RecoveryRequestSpec,
    RequestRecovery,
};

use crate::terminal::output::{print_line, table};
use crate::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum RecoveryCommand {
    /// List pending and approved recovery requests
    #[command(after_help = "Example:\n  watchword recovery list")]
    List(ListArgs),
    /// Request approval to recover a caller who cannot be verified
    Request(RequestArgs),
    /// Approve another administrator's request
    Approve(ApproveArgs),
    /// Reject a request, or revoke an approval or a verification
    Reject(RejectArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
    watchword recovery request jo --reason 'called back on the number on file' --as ann\n\n\
    A request needs a named administrator: sign in with `watchword login`, or add --as on a node.")]
pub struct RequestArgs {
    /// Username or alias
    user: String,
    /// How you identified the caller
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recovery approve jo --id 1798745000000")]
pub struct ApproveArgs {
    /// Username or alias
    user: String,
    /// ID of the request that you reviewed in `recovery list` [default: the pending request]
    #[arg(long)]
    id: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recovery reject jo")]
pub struct RejectArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: RecoveryCommand) -> Done {
    match command {
        RecoveryCommand::List(args) => list(&args),
        RecoveryCommand::Request(RequestArgs { user, reason, node }) => {
            let body = RecoveryRequestSpec { reason };
            let request = node.call(RequestRecovery { user, body })?;
            print_line(&format!(
                "approval requested; before {}, another administrator must run: watchword \
                 recovery approve {} --id {}",
                request.expires,
                watchword_api::quoted(&request.username),
                request.id
            ))
        }
        RecoveryCommand::Approve(ApproveArgs { user, id, node }) => {
            node.call(ApproveRecovery { user: user.clone(), body: RecoveryApprovalSpec { id } })?;
            print_line(&format!("recovery approved for {user}"))
        }
        RecoveryCommand::Reject(RejectArgs { user, node }) => {
            node.call(EndRecovery { user: user.clone() })?;
            print_line(&format!("recovery rejected for {user}"))
        }
    }
}

fn list(args: &ListArgs) -> Done {
    args.format.print(&args.node.call(ListRecoveries {})?, |requests| {
        let mut table = table(&["USER", "ID", "REQUESTED BY", "STATUS", "EXPIRES", "REASON"]);
        for one in requests {
            let status = if one.cleared.is_some() { "approved" } else { "pending" };
            table.add_row([
                one.username.as_str(),
                one.id.as_str(),
                one.helper.as_str(),
                status,
                one.expires.as_str(),
                one.reason.as_deref().unwrap_or_default(),
            ]);
        }
        table
    })
}
