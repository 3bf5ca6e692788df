//! `user alias …`: the further names of users.

use clap::{Args, Subcommand};
use watchword_api::{EditNames, NamesEdit, ShowUser};

use crate::terminal::output::{FormatArgs, print_line, table};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum AliasCommand {
    /// Add aliases (alternate sign-in names)
    Add(AddAliasArgs),
    /// Remove aliases
    Remove(RemoveAliasArgs),
    /// List a user's username and aliases
    List(ListAliasArgs),
    /// Choose which of a user's names applications receive
    Use(UseAliasArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias add ann ann@corp.example a.smith\n\n\
                  Users in different domains can have the same name. Both must then include the domain when signing in.")]
pub struct AddAliasArgs {
    /// Username or alias
    user: String,
    /// Aliases to add, with or without a domain
    #[arg(required = true)]
    names: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias remove ann a.smith")]
pub struct RemoveAliasArgs {
    /// Username or alias
    user: String,
    /// Aliases to remove
    #[arg(required = true)]
    names: Vec<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias list ann")]
pub struct ListAliasArgs {
    /// Username or alias
    user: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user alias use max@partner.example max\n\n\
                  The user takes over any application accounts that have this name.")]
pub struct UseAliasArgs {
    /// Username or alias
    user: String,
    /// The username without its domain, or one of the user's aliases
    name: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: AliasCommand) -> Done {
    match command {
        AliasCommand::Add(AddAliasArgs { user, names, node }) => {
            edit(&node, user, NamesEdit { add: names, ..NamesEdit::default() })
        }
        AliasCommand::Remove(RemoveAliasArgs { user, names, node }) => {
            edit(&node, user, NamesEdit { remove: names, ..NamesEdit::default() })
        }
        AliasCommand::Use(UseAliasArgs { user, name, node }) => {
            let body = NamesEdit { application_name: Some(name), ..NamesEdit::default() };
            let user = node.call(EditNames { user, body })?;
            let name = user.application_name.as_ref().unwrap_or(&user.username);
            print_line(&format!("applications now receive the name {name} for {}", user.username))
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
        true => "no aliases".to_owned(),
        false => format!("the following aliases: {}", user.aliases.join(", ")),
    };
    print_line(&format!("{} has {aliases}", user.username))
}
