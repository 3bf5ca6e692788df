//! `user access`: what a sign-in of a user would need.

use clap::Args;
use watchword_api::{ShowUserAccess, UserAccessQuery};

use crate::terminal::output::{FormatArgs, table};
use crate::{Done, NodeArgs};

#[derive(Args)]
#[command(after_help = "Examples:\n  watchword user access jo\n  \
    watchword user access jo --application vpn --from 192.0.2.7\n\n\
    This assumes a correct password. It sends nothing to the user.")]
pub struct AccessArgs {
    /// Username or alias
    user: String,
    /// Application to check [default: all]
    #[arg(long, value_name = "NAME")]
    application: Option<String>,
    /// IP address from which the user would sign in [default: outside all trusted and denied networks]
    #[arg(long, value_name = "ADDRESS")]
    from: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(super) fn run(args: AccessArgs) -> Done {
    let AccessArgs { user, application, from, node, format } = args;
    let all = node.call(ShowUserAccess { user, query: UserAccessQuery { application, from } })?;
    format.print(&all, |all| {
        let mut table = table(&["APPLICATION", "ACCESS", "METHODS", "RULE"]);
        for one in all {
            table.add_row([
                one.application.clone(),
                one.access.verdict.label().to_owned(),
                one.access.methods_text(),
                one.access.rule_text(),
            ]);
        }
        table
    })
}
