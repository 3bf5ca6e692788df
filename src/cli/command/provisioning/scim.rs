//! `scim …`: connects identity providers that send their users and groups. `sync …` does the rest.

use clap::{Args, Subcommand};
use watchword_api::{AddScimSource, RenewScimToken, SCIM_PATH, ScimConnection, ScimSourceSpec};

use super::sync::limits::LimitArgs;
use crate::terminal::output::{
    Format, FormatArgs, print_exactly, print_json, print_line, print_note,
};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum ScimCommand {
    /// Add a SCIM source, such as Entra ID or Okta, and print its URL and token
    #[command(after_help = "Examples:\n  \
                            watchword scim add entra\n  \
                            watchword scim add partner --allow-domains partner.example \
                            --allow-groups none\n\n\
                            The token is shown only once. Use `watchword sync` to view or edit \
                            the source (see docs/users/scim.md).")]
    Add {
        #[command(flatten)]
        source: ScimSourceArgs,
        #[command(flatten)]
        limits: LimitArgs,
    },
    /// Generate a new token for a SCIM source and revoke the old one
    #[command(after_help = "Example:\n  watchword scim token entra")]
    Token(ScimSourceArgs),
}

#[derive(Args)]
pub struct ScimSourceArgs {
    /// SCIM source name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: ScimCommand) -> Done {
    match command {
        ScimCommand::Add { source: ScimSourceArgs { name, node, format }, limits } => {
            let body = ScimSourceSpec { name, limits: limits.replacing(None) };
            print(&node.call(AddScimSource { body })?, &format)
        }
        ScimCommand::Token(ScimSourceArgs { name, node, format }) => {
            print(&node.call(RenewScimToken { name })?, &format)
        }
    }
}

fn print(connection: &ScimConnection, format: &FormatArgs) -> Done {
    if matches!(format.format, Format::Json) {
        return print_json(connection);
    }
    print_line(&format!("URL    {}", connection.url))?;
    print_exactly(&format!("Token  {}", connection.token))?;
    print_note(
        "Enter the URL and token in your identity provider. The token will not be shown again.",
    );
    if connection.url == SCIM_PATH {
        print_note(
            "The public URL (app.url) is not set. Prefix the path above with the nodes' HTTPS URL.",
        );
    }
    Ok(())
}
