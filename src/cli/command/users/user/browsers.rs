//! `user browser …`: the browsers in which a user needs no second factor.

use clap::{Args, Subcommand};
use watchword_api::{ForgetBrowser, ForgetBrowsers, ListBrowsers};

use crate::terminal::output::{FormatArgs, print_line, table};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum BrowserCommand {
    /// List a user's remembered browsers
    List(ListBrowserArgs),
    /// Revoke one or all remembered browsers to require MFA again
    Forget(ForgetBrowserArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user browser list ann")]
pub struct ListBrowserArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user browser forget ann")]
pub struct ForgetBrowserArgs {
    /// Username or alias
    user: String,
    /// Browser ID, from `user browser list` [default: all browsers]
    id: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: BrowserCommand) -> Done {
    match command {
        BrowserCommand::List(ListBrowserArgs { user, node, format }) => {
            format.print(&node.call(ListBrowsers { user })?, |browsers| {
                let mut table = table(&[
                    "ID",
                    "BROWSER",
                    "APPLICATION",
                    "IP ADDRESS",
                    "CREATED",
                    "LAST USED",
                    "EXPIRES",
                ]);
                for one in browsers {
                    table.add_row([
                        one.id.clone(),
                        one.browser.as_ref().map(ToString::to_string).unwrap_or_default(),
                        one.application.clone(),
                        one.from.clone(),
                        one.since.clone(),
                        one.used.clone().unwrap_or_default(),
                        one.expires.clone(),
                    ]);
                }
                table
            })
        }
        BrowserCommand::Forget(ForgetBrowserArgs { user, id: Some(id), node }) => {
            node.call(ForgetBrowser { user: user.clone(), id })?;
            print_line(&format!("remembered browser revoked for {user}"))
        }
        BrowserCommand::Forget(ForgetBrowserArgs { user, id: None, node }) => {
            node.call(ForgetBrowsers { user: user.clone() })?;
            print_line(&format!("all remembered browsers revoked for {user}"))
        }
    }
}
