//! `user alias …`: the further names of users.

use clap::{Args, Subcommand};
use watchword_api::{EditNames, NamesEdit, ShowUser};

use crate::cli::terminal::output::{FormatArgs, print_line, table};
use crate::cli::{Done, NodeArgs};

#[derive(Subcommand)]
pub(crate) enum AliasCommand {
    /// Add aliases: more names to log in with
    Add(AddAliasArgs),
    /// Remove aliases
    Remove(RemoveAliasArgs),
    /// List the names of a user
    List(ListAliasArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias add ann ann@corp.example a.smith\n\n\
                  Two users may have the same name in two domains. Then both must log in with the domain.")]
pub(crate) struct AddAliasArgs {
    /// The user, by any name
    user: String,
    /// The new names, with a domain or without
    #[arg(required = true)]
    names: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias remove ann a.smith")]
pub(crate) struct RemoveAliasArgs {
    /// The user, by any name
    user: String,
    /// The aliases to remove
    #[arg(required = true)]
    names: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias list ann")]
pub(crate) struct ListAliasArgs {
    /// The user, by any name
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub(crate) fn run(command: AliasCommand) -> Done {
    match command {
        AliasCommand::Add(AddAliasArgs { user, names, node }) => {
            edit(&node, user, NamesEdit { add: names, remove: Vec::new() })
        }
        AliasCommand::Remove(RemoveAliasArgs { user, names, node }) => {
            edit(&node, user, NamesEdit { add: Vec::new(), remove: names })
        }
        AliasCommand::List(ListAliasArgs { user, node, format }) => {
            let user = node.call(ShowUser { user })?.record;
            let names = [vec![user.username], user.aliases].concat();
            format.print(&names, |names| {
                let mut table = table(&["NAME"]);
                for name in names {
                    table.add_row([name]);
                }
                table
            })
        }
    }
}

fn edit(node: &NodeArgs, user: String, body: NamesEdit) -> Done {
    let user = node.call(EditNames { user, body })?;
    let aliases = match user.aliases.is_empty() {
        true => "no further name".to_owned(),
        false => format!("the further names {}", user.aliases.join(", ")),
    };
    print_line(&format!("{} has {aliases}", user.username))
}
