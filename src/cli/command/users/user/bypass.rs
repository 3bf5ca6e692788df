//! `user bypass`: lets a user sign in once without a second factor.

use clap::Args;
use watchword_api::{BypassSpec, BypassUser, WithdrawBypass};

use crate::terminal::output::print_line;
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword user bypass jo --reason 'left the token at home'\n  \
                        watchword user bypass jo --withdraw"
)]
pub struct BypassArgs {
    /// Username or alias
    user: String,
    /// Reason to record in the audit log
    #[arg(long, required_unless_present = "withdraw")]
    reason: Option<String>,
    /// Revoke an unused bypass
    #[arg(long, conflicts_with_all = ["reason", "seconds"])]
    withdraw: bool,
    /// Seconds until an unused bypass expires [default: the bypass.seconds setting]
    #[arg(long)]
    seconds: Option<u64>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(super) fn run(args: BypassArgs) -> Done {
    let BypassArgs { user, reason, seconds, node, .. } = args;
    let Some(reason) = reason else {
        let user = node.call(WithdrawBypass { user })?;
        return print_line(&format!("one-time bypass revoked for {}", user.username));
    };
    let user = node.call(BypassUser { user, body: BypassSpec { reason, seconds } })?;
    let until = user.bypass_until.unwrap_or_default();
    print_line(&format!("one-time bypass granted to {}, valid until {until}", user.username))
}
