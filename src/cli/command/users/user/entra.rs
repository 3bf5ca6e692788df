//! `user entra …`: the accounts in Microsoft Entra for which a user shows the second factor.

use clap::{Args, Subcommand};
use watchword_api::{EntraAccountSpec, LinkEntraAccount, ListEntraAccounts, UnlinkEntraAccount};

use crate::terminal::output::{FormatArgs, print_line, table};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum EntraCommand {
    /// List a user's linked Entra accounts
    List(ListEntraArgs),
    /// Link an Entra account to a user for MFA
    Link(LinkEntraArgs),
    /// Unlink an Entra account from a user
    Unlink(UnlinkEntraArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user entra list ann")]
pub struct ListEntraArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user entra link ann \
                        --tenant aaaabbbb-0000-cccc-1111-dddd2222eeee \\\n    \
                        --object aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb")]
pub struct LinkEntraArgs {
    /// Username or alias
    user: String,
    /// Tenant ID of the Entra account
    #[arg(long, value_name = "GUID")]
    tenant: String,
    /// Object ID of the account, as shown on the user's page in the Entra admin center
    #[arg(long, value_name = "GUID")]
    object: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(
    after_help = "Example:\n  watchword user entra unlink ann aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb"
)]
pub struct UnlinkEntraArgs {
    /// Username or alias
    user: String,
    /// Object ID of the account, from `user entra list`
    object: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: EntraCommand) -> Done {
    match command {
        EntraCommand::List(ListEntraArgs { user, node, format }) => {
            format.print(&node.call(ListEntraAccounts { user })?, |accounts| {
                let mut table = table(&["OBJECT ID", "TENANT ID", "ORIGIN"]);
                for one in accounts {
                    let tenant = one.tenant.clone().unwrap_or_default();
                    table.add_row([one.object.clone(), tenant, one.origin.in_words().to_owned()]);
                }
                table
            })
        }
        EntraCommand::Link(LinkEntraArgs { user, tenant, object, node }) => {
            let body = EntraAccountSpec { tenant, object };
            node.call(LinkEntraAccount { user: user.clone(), body })?;
            print_line(&format!("Entra account linked to {user}"))
        }
        EntraCommand::Unlink(UnlinkEntraArgs { user, object, node }) => {
            node.call(UnlinkEntraAccount { user: user.clone(), object })?;
            print_line(&format!("Entra account unlinked from {user}"))
        }
    }
}
