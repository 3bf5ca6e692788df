//! `user exempt`, `user unexempt` and `user exemptions`: single users who need no second factor.

use clap::Args;
use watchword_api::{
    ExemptUser, ExemptionTarget, ListUserExemptions, NO_END_DATE, UnexemptUser, UserExemptionQuery,
    UserExemptionSpec,
};

use crate::terminal::output::{FormatArgs, print_line, print_note, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[group(required = true, multiple = false)]
struct TargetArgs {
    /// Application that the exemption applies to
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    /// Shared policy whose applications the exemption applies to
    #[arg(long, value_name = "NAME")]
    policy: Option<String>,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
    watchword user exempt scanner --application vpn --until 2027-01-31 --reason 'ticket 4711'\n  \
    watchword user exempt backup --policy gateways --until never --reason 'service account'\n\n\
    The user still needs the password, and must be in a group that the application allows.")]
pub struct ExemptArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    target: TargetArgs,
    /// Last day of the exemption, as YYYY-MM-DD in the time zone of the user.time_zone setting; a duration,
    /// such as 2h; or `never`
    #[arg(long, value_name = "DATE")]
    until: String,
    /// Reason to record with the exemption and in the audit log
    #[arg(long)]
    reason: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user unexempt scanner --application vpn")]
pub struct UnexemptArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user exemptions")]
pub struct ListExemptionArgs {
    /// Username or alias [default: all users]
    user: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn add(args: ExemptArgs) -> Done {
    let ExemptArgs { user, target: TargetArgs { application, policy }, until, reason, node } = args;
    let body = UserExemptionSpec { application, policy, until, reason };
    let added = node.call(ExemptUser { user, body })?;
    let end = match &added.until {
        Some(time) if time.contains('T') => format!("until {time}"),
        Some(day) => format!("until the end of {day}"),
        None => "with no end date".to_owned(),
    };
    print_line(&format!("{} exempted from MFA for {} {end}", added.username, added.target_text()))?;
    if let Some(warning) = added.warning() {
        print_note(&warning);
    }
    Ok(())
}

pub(super) fn remove(args: UnexemptArgs) -> Done {
    let UnexemptArgs { user, target: TargetArgs { application, policy }, node } = args;
    node.call(UnexemptUser { user: user.clone(), query: ExemptionTarget { application, policy } })?;
    print_line(&format!("exemption removed for {user}"))
}

pub(super) fn list(args: ListExemptionArgs) -> Done {
    let ListExemptionArgs { user, node, format } = args;
    format.print(&node.call(ListUserExemptions { query: UserExemptionQuery { user } })?, |all| {
        let mut table = table(&["USER", "APPLIES TO", "EXPIRES", "GRANTED BY", "REASON"]);
        for one in all {
            table.add_row([
                one.username.clone(),
                one.target_text(),
                one.until.clone().unwrap_or_else(|| NO_END_DATE.to_owned()),
                one.granted_by.clone(),
                one.reason.clone(),
            ]);
        }
        table
    })
}
