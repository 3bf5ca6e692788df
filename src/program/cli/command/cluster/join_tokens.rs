//! `token …`: manages the tokens with which nodes join.

use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{AddJoinToken, ListJoinTokens, RemoveJoinToken, TokenSpec, TokenView};

use crate::cli::terminal::output::{
    Format, FormatArgs, print_json, print_line, print_lines, table,
};
use crate::cli::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
#[command(after_help = "Example:\n  watchword token create --uses 2 --for 2h")]
pub(crate) enum TokenCommand {
    /// Make a token that lets nodes join; it is shown once
    Create(CreateArgs),
    /// List the tokens that still let nodes join
    #[command(after_help = "Example:\n  watchword token list")]
    List(ListArgs),
    /// Revoke a token
    Revoke(RevokeArgs),
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword token create --uses 2 --for 2h\n  watchword token create --witness"
)]
pub(crate) struct CreateArgs {
    /// How many nodes may join with it
    #[arg(long, default_value_t = 1)]
    uses: u32,
    /// How long it is valid
    #[arg(long = "for", value_name = "TIME", default_value = "1h", value_parser = humantime::parse_duration)]
    time: Duration,
    /// Admit only a witness: nobody can get the data key with this token
    #[arg(long)]
    witness: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword token revoke 0f1e2d3c4b5a69788796a5b4c3d2e1f0")]
pub(crate) struct RevokeArgs {
    /// Its id, as `token list` shows it
    id: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(command: TokenCommand) -> Done {
    match command {
        TokenCommand::Create(args) => {
            let spec =
                TokenSpec { seconds: args.time.as_secs(), uses: args.uses, witness: args.witness };
            let token = args.node.call(AddJoinToken { body: spec })?;
            match args.format.format {
                Format::Json => print_json(&token),
                // A table would break the token into several lines.
                Format::Table => print_lines(&format!(
                    "{}\n\nid {}, valid until {}",
                    token.token, token.id, token.expires
                )),
            }
        }
        TokenCommand::List(args) => {
            let tokens = args.node.call(ListJoinTokens {})?;
            args.format.print(&tokens, |tokens| {
                let row = |token: &TokenView| {
                    let admits = if token.witness { "witnesses" } else { "any node" }.to_owned();
                    [token.id.clone(), token.uses_left.to_string(), token.expires.clone(), admits]
                };
                let mut table = table(&["ID", "USES LEFT", "EXPIRES", "ADMITS"]);
                table.add_rows(tokens.iter().map(row));
                table
            })
        }
        TokenCommand::Revoke(args) => {
            args.node.call(RemoveJoinToken { id: args.id })?;
            print_line("the token is revoked")
        }
    }
}
