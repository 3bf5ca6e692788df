//! `token …`: manages the tokens with which nodes join.

use std::collections::BTreeSet;
use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{
    AddJoinToken, ListJoinTokens, ListMembers, MemberQuery, MemberView, NewNode, RemoveJoinToken,
    TokenSpec, TokenView, listed,
};

use crate::terminal::output::{
    Format, FormatArgs, notes_reach_terminal, print_json, print_line, print_lines, print_note,
    table,
};
use crate::{Done, ListArgs, NodeArgs};

#[derive(Subcommand)]
#[command(after_help = "Example:\n  watchword token create --uses 2 --for 2h")]
pub enum TokenCommand {
    /// Create a join token; the token is shown only once
    Create(CreateArgs),
    /// List active join tokens
    #[command(after_help = "Example:\n  watchword token list")]
    List(ListArgs),
    /// Revoke a join token
    Revoke(RevokeArgs),
}

#[derive(Args)]
#[command(
    after_help = "Examples:\n  watchword token create --uses 2 --for 2h\n  watchword token create --witness"
)]
pub struct CreateArgs {
    /// Number of nodes that can join with the token
    #[arg(long, default_value_t = 1)]
    uses: u32,
    /// Validity period
    #[arg(long = "for", value_name = "TIME", default_value = "1h", value_parser = humantime::parse_duration)]
    time: Duration,
    /// Allow only a witness to join; the token gives no access to the data encryption key
    #[arg(long)]
    witness: bool,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword token revoke 0f1e2d3c4b5a69788796a5b4c3d2e1f0")]
pub struct RevokeArgs {
    /// Join token ID, as shown by `token list`
    id: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: TokenCommand) -> Done {
    match command {
        TokenCommand::Create(args) => {
            let spec =
                TokenSpec { seconds: args.time.as_secs(), uses: args.uses, witness: args.witness };
            let token = args.node.call(AddJoinToken { body: spec })?;
            match args.format.format {
                Format::Json => print_json(&token),
                // A table would break the token into several lines.
                Format::Table => {
                    print_lines(&format!(
                        "{}\n\nid {}, valid until {}",
                        token.token, token.id, token.expires
                    ))?;
                    // Only for people. A role that may not list the nodes does without.
                    let list = ListMembers { query: MemberQuery { known: true } };
                    if notes_reach_terminal()
                        && let Ok(members) = args.node.call(list)
                    {
                        next_step(&members, args.witness).lines().for_each(print_note);
                    }
                    Ok(())
                }
            }
        }
        TokenCommand::List(args) => {
            let tokens = args.node.call(ListJoinTokens {})?;
            args.format.print(&tokens, |tokens| {
                let row = |token: &TokenView| {
                    let admits = if token.witness { "witnesses" } else { "any node" }.to_owned();
                    [token.id.clone(), token.uses_left.to_string(), token.expires.clone(), admits]
                };
                let mut table = table(&["ID", "USES LEFT", "EXPIRES", "VALID FOR"]);
                table.add_rows(tokens.iter().map(row));
                table
            })
        }
        TokenCommand::Revoke(args) => {
            args.node.call(RemoveJoinToken { id: args.id })?;
            print_line("join token revoked")
        }
    }
}

/// Says how to use a new token. It names the sites, because `join` cannot tell a misspelt site from a
/// new one, and the cluster would count on one more building.
fn next_step(members: &[MemberView], is_witness: bool) -> String {
    let command = NewNode { is_witness, ..NewNode::default() }.join_command(members, "TOKEN");
    let sites: BTreeSet<_> = members.iter().filter_map(|member| member.site.as_deref()).collect();
    let (site, known) = match sites.is_empty() {
        true => ("", String::new()),
        false => (
            " --site SITE",
            format!(
                "\n\nExisting sites: {}. Specifying a different name creates a new site.",
                listed(&sites, "and")
            ),
        ),
    };
    format!("\nOn the new host, run:\n\n  {command}{site}{known}")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_new_token_comes_with_its_command_and_the_sites_so_far() {
        let member = |site: Option<&str>| -> MemberView {
            let fields = json!({
                "node": 1, "address": "node1:7400", "role": "leader", "state": "ready",
                "priority": 100, "admitted": "", "site": site,
            });
            serde_json::from_value(fields).expect("a member")
        };
        let said = next_step(&[member(Some("Frankfurt")), member(Some("Dublin"))], true);
        assert!(said.contains("join node1:7400 --token TOKEN --witness --site SITE"), "{said}");
        assert!(said.contains("Existing sites: Dublin and Frankfurt."), "{said}");
        assert!(!next_step(&[member(None)], false).contains("site"));
    }
}
