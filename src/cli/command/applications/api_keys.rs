//! `key …`: keys by which programs call the API.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use watchword_api::{AddKey, KeySpec, KeyView, ListKeys, PRIVACYIDEA_PATH, RemoveKey, TakeOverKey};
use watchword_core::id::AccessId;

use crate::terminal::input::read_certificates;
use crate::terminal::local_time::localised;
use crate::terminal::output::{
    Format, FormatArgs, Listing, print_exactly, print_json, print_line, print_note, table,
};
use crate::{Done, Failure, ListArgs, NodeArgs};

/// The length of a day in a time, such as 2026-12-31.
const DAY: usize = "2026-12-31".len();

#[derive(Subcommand)]
pub enum KeyCommand {
    /// Create an API key; the key is shown only once
    Add(AddKeyArgs),
    /// List API keys (secrets are not shown)
    #[command(after_help = "Example:\n  watchword key list")]
    List(ListArgs),
    /// Become the owner of an API key, which ends its hold
    #[command(
        after_help = "Example:\n  watchword key take-over 0123456789abcdef0123456789abcdef\n\n\
        The secret does not change. If the former owner may have a copy, replace the key instead."
    )]
    TakeOver(KeyIdArgs),
    /// Remove an API key and revoke it on all nodes
    #[command(after_help = "Example:\n  watchword key remove 0123456789abcdef0123456789abcdef")]
    Remove(KeyIdArgs),
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword key add shop\n  \
                        watchword key add intranet --permission users.edit --group staff \
                        --expires 365d\n\n\
                        The application sends the API key as a bearer token or as the HTTP \
                        Basic authentication password (see docs/api/rest-api.md).")]
pub struct AddKeyArgs {
    /// Name of an application added with `application add sdk` or `application add privacyidea`
    #[arg(value_name = "APPLICATION")]
    client: String,
    /// Label for the API key, such as the host that uses it
    #[arg(long, default_value = "")]
    label: String,
    /// Permission to grant, as shown by `role list`; may be repeated [default: logins.decide, which
    /// allows authenticating users]
    #[arg(long = "permission", value_name = "PERMISSION")]
    permissions: Option<Vec<String>>,
    /// Restrict the API key to members of this group, and to user-related permissions; may be
    /// repeated [default: all users]
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// Validity period, such as 365d [default: never expires]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    expires: Option<Duration>,
    /// Client certificate to use instead of a secret; accepted only on a node's `sdk_listen`
    /// address
    #[arg(long, value_name = "FILE")]
    certificate_file: Option<PathBuf>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct KeyIdArgs {
    /// API key ID, as shown by `key list`
    key: String,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: KeyCommand) -> Done {
    match command {
        KeyCommand::Add(args) => {
            let AddKeyArgs { client, label, permissions, groups, expires, node, format, .. } = args;
            let seconds = expires.map(|time| time.as_secs());
            let certificate =
                args.certificate_file.as_deref().map(read_certificates).transpose()?;
            let spec = KeySpec { label, permissions, groups, seconds, certificate, secret: None };
            let made = node.call(AddKey { name: client.clone(), body: spec })?;
            match (format.format, &made.secret) {
                (Format::Json, _) => print_json(&made),
                (Format::Table, Some(secret)) => {
                    print_exactly(secret)?;
                    if made.path.is_some() {
                        print_note(&format!(
                            "the plug-in path is {PRIVACYIDEA_PATH}/ followed by this API key"
                        ));
                    }
                    Ok(())
                }
                (Format::Table, None) => {
                    print_line(&format!("client certificate added to {client}"))
                }
            }
        }
        KeyCommand::List(args) => {
            let keys = args.node.call(ListKeys {})?;
            args.format.print(&keys, |keys| listing(keys))
        }
        KeyCommand::TakeOver(args) => {
            check_id(&args.key)?;
            let key = args.node.call(TakeOverKey { id: args.key.clone() })?;
            print_line(&format!("API key {} of {} taken over", key.id, key.client))
        }
        KeyCommand::Remove(args) => {
            check_id(&args.key)?;
            args.node.call(RemoveKey { id: args.key.clone() })?;
            crate::command::monitoring::review::offer(&format!("--key {}", args.key));
            print_line(&format!("API key {} removed", args.key))
        }
    }
}

fn check_id(id: &str) -> Done {
    let advice = "invalid API key ID; to list the IDs, run: watchword key list";
    id.parse::<AccessId>().map(drop).map_err(|_| Failure::new(advice))
}

fn listing(keys: &[KeyView]) -> Listing {
    let mut table = table(&[
        "ID",
        "APPLICATION",
        "LABEL",
        "PERMISSIONS",
        "GROUPS",
        "EXPIRES",
        "LAST USED",
        "OWNER",
    ])
    .sparing(&["LABEL", "EXPIRES", "LAST USED", "OWNER"]);
    // Whole times would leave no room for the groups in a narrow terminal.
    let day = |time: &Option<String>| match time {
        Some(time) => localised(time).chars().take(DAY).collect::<String>(),
        None => "never".to_owned(),
    };
    for key in keys {
        table.add_row([
            key.id.clone(),
            key.client.clone(),
            key.label.clone(),
            key.permissions.join(", ") + if key.held { " (on hold)" } else { "" },
            if key.groups.is_empty() { "all".to_owned() } else { key.groups.join(", ") },
            day(&key.expires),
            day(&key.used),
            key.owner.clone().unwrap_or_default(),
        ]);
    }
    table
}
