//! `user pass`: issues, shows and revokes a temporary access pass.

use std::time::Duration;

use clap::Args;
use watchword_api::{AccessPassSpec, IssueAccessPass, RevokeAccessPass, ShowRecovery, Wait};

use crate::terminal::output::{FormatArgs, print_line, print_note, properties};
use crate::{Done, Failure, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  \
    watchword user pass jo --reason 'phone lost'\n  \
    watchword user pass jo --reason 'ticket 4711' --for 1h --uses 1\n  \
    watchword user pass jo\n  \
    watchword user pass jo --revoke\n\n\
    The user enters the pass in place of a passcode, and still needs the password. It is shown only once.\n\
    Without --reason or --revoke, the status of the current pass is shown.")]
pub struct PassArgs {
    /// Username or alias
    user: String,
    /// Issue a pass, and record this reason in the audit log
    #[arg(long)]
    reason: Option<String>,
    /// Validity period, from 10m to 7d [default: 8h]
    #[arg(long = "for", value_name = "TIME", requires = "reason", value_parser = humantime::parse_duration)]
    lasts: Option<Duration>,
    /// Number of sign-ins, from 1 to 100 [default: 5]
    #[arg(long, value_name = "N", requires = "reason")]
    uses: Option<u32>,
    /// Revoke the pass, and sign the user out
    #[arg(long, conflicts_with_all = ["lasts", "uses", "reason"])]
    revoke: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn run(args: &PassArgs) -> Done {
    if args.revoke {
        args.node.call(RevokeAccessPass { user: args.user.clone() })?;
        return print_line(&format!("temporary access pass revoked for {}", args.user));
    }
    match &args.reason {
        Some(reason) => issue(args, reason),
        None => show(args),
    }
}

fn issue(args: &PassArgs, reason: &str) -> Done {
    let seconds = args.lasts.map(|time| time.as_secs());
    let body = AccessPassSpec { reason: reason.to_owned(), seconds, uses: args.uses };
    let issued = args.node.call(IssueAccessPass { user: args.user.clone(), body })?;
    args.format.print(&issued, |issued| {
        let rows = [
            ("pass", issued.pass.clone()),
            ("expires", issued.expires.clone()),
            ("sign-ins left", issued.uses.to_string()),
        ];
        properties(rows.into_iter().chain(issued.portal_url.clone().map(|url| ("portal", url))))
    })?;
    if let Some(why) = &issued.portal_obstacle {
        print_note(&format!(
            "warning: the user cannot add a method with this pass: {why}; to send an invitation, \
             run: watchword method invite"
        ));
    }
    Ok(())
}

fn show(args: &PassArgs) -> Done {
    let user = &args.user;
    let recovery = args.node.call(ShowRecovery { user: user.clone(), query: Wait::default() })?;
    let pass = recovery.access_pass.or(recovery.used_access_pass).ok_or_else(|| {
        Failure::new(format!("{user} has no temporary access pass; to issue one, add --reason"))
    })?;
    args.format.print(&pass, |pass| {
        properties([
            ("expires", pass.expires.clone()),
            ("sign-ins left", pass.uses_left.to_string()),
            ("issued by", pass.issued_by.clone()),
            ("reason", pass.reason.clone()),
        ])
    })
}
