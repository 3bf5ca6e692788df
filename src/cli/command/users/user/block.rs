//! `user block` and `unblock`: denies a user all sign-ins, and allows them again.

use clap::Args;
use watchword_api::{BlockSpec, BlockUser, UnblockReason, UnblockUser};

use super::guesses;
use crate::terminal::output::print_line;
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user block jo --reason 'lost phone' --seconds 86400")]
pub struct BlockArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long)]
    reason: String,
    /// Block duration in seconds [default: until unblocked, or the block.days setting]
    #[arg(long)]
    seconds: Option<u64>,
    /// Keep the block until an administrator unblocks the user, even if block.days is set
    #[arg(long, conflicts_with = "seconds")]
    until_unblocked: bool,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user unblock jo --reason 'phone found'")]
pub struct UnblockArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long, default_value = "")]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn add(args: BlockArgs) -> Done {
    let BlockArgs { user, reason, seconds, until_unblocked, node } = args;
    let user =
        node.call(BlockUser { user, body: BlockSpec { reason, seconds, until_unblocked } })?;
    print_line(&format!("{} blocked {}", user.username, user.block_detail.unwrap_or_default()))
}

pub(super) fn remove(UnblockArgs { user, reason, node }: UnblockArgs) -> Done {
    let user = node.call(UnblockUser { user, query: UnblockReason { reason } })?;
    print_line(&format!("{} unblocked", user.username))?;
    guesses::print_remaining(&user.restrictions)
}
