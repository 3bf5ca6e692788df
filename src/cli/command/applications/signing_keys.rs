//! `signing-key …`: the keys with which the nodes sign what they tell web applications.

use clap::{Args, Subcommand};
use watchword_api::{
    ActivateSigningKey, AddSigningKey, ListSigningKeys, RemoveSigningKey, SigningKeySpec,
    SigningKeyView, SigningPurpose,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{
    FormatArgs, Listing, print_exactly, print_line, print_note, properties, table,
};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum SigningKeyCommand {
    /// List signing keys
    #[command(after_help = "Example:\n  watchword signing-key list")]
    List(ListArgs),
    /// Print a signing key's certificate in PEM format
    #[command(
        after_help = "Example:\n  watchword signing-key certificate 0123456789abcdef0123456789abcdef"
    )]
    Certificate(CertificateArgs),
    /// Generate and publish a new signing key. Token signing keys become active after two days;
    /// SAML keys must be activated manually
    #[command(after_help = "Example:\n  watchword signing-key add tokens")]
    Add(AddArgs),
    /// Activate a signing key now
    #[command(
        after_help = "Example:\n  watchword signing-key activate 0123456789abcdef0123456789abcdef"
    )]
    Activate(ChangeArgs),
    /// Remove an inactive signing key
    #[command(
        after_help = "Example:\n  watchword signing-key remove 0123456789abcdef0123456789abcdef"
    )]
    Remove(ChangeArgs),
}

#[derive(Args)]
pub struct CertificateArgs {
    /// Signing key ID, as shown by `signing-key list`
    key: String,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
pub struct AddArgs {
    /// Key purpose: OpenID Connect and Entra tokens, or SAML responses
    #[arg(value_parser = words::<SigningPurpose>(&["tokens", "saml"]))]
    purpose: SigningPurpose,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct ChangeArgs {
    /// Signing key ID, as shown by `signing-key list`
    key: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: SigningKeyCommand) -> Done {
    match command {
        SigningKeyCommand::List(args) => {
            args.format.print(&args.node.call(ListSigningKeys {})?, |keys| listing(keys))
        }
        SigningKeyCommand::Certificate(args) => {
            print_exactly(find(&Connection::open(&args.node)?, &args.key)?.certificate.trim_end())
        }
        SigningKeyCommand::Add(args) => {
            let body = SigningKeySpec { purpose: args.purpose };
            let key = args.node.call(AddSigningKey { body })?;
            args.format.print(&key, show)?;
            if key.signs_from.is_none() {
                print_note(&format!(
                    "upload the certificate to each SAML application: watchword signing-key \
                     certificate {}",
                    key.id
                ));
                print_note(&format!(
                    "then activate the key: watchword signing-key activate {}",
                    key.id
                ));
            }
            Ok(())
        }
        SigningKeyCommand::Activate(args) => {
            let node = Connection::open(&args.node)?;
            if let Some(warning) = find(&node, &args.key)?.activation_warning {
                print_note(&format!("watchword: warning: {warning}"));
                args.yes.confirm_reversible("Activate the key now?")?;
            }
            let key = node.call(ActivateSigningKey { id: args.key })?;
            print_line(&format!("signing key {} activated", key.id))
        }
        SigningKeyCommand::Remove(args) => {
            args.yes.confirm(|| {
                Ok(format!(
                    "Remove signing key {}? Applications will reject anything signed with it.",
                    args.key
                ))
            })?;
            args.node.call(RemoveSigningKey { id: args.key.clone() })?;
            print_line(&format!("signing key {} removed", args.key))
        }
    }
}

fn find(node: &Connection, id: &str) -> Result<SigningKeyView, Failure> {
    let found = node.call(ListSigningKeys {})?.into_iter().find(|key| key.id == id);
    found.ok_or_else(|| Failure::new(format!("signing key {id:?} not found")))
}

fn signs_from(key: &SigningKeyView) -> String {
    key.signs_from.clone().unwrap_or_else(|| "manual activation".to_owned())
}

fn show(key: &SigningKeyView) -> Listing {
    properties([
        ("key", key.id.clone()),
        ("purpose", key.purpose.to_string()),
        ("status", key.state.to_string()),
        ("active from", signs_from(key)),
        ("SHA-256", key.fingerprint.clone()),
        ("SHA-1", key.sha1_fingerprint.clone()),
    ])
}

fn listing(keys: &[SigningKeyView]) -> Listing {
    let mut table =
        table(&["KEY", "PURPOSE", "STATUS", "ACTIVE FROM", "SHA-256"]).sparing(&["SHA-256"]);
    for key in keys {
        table.add_row([
            key.id.clone(),
            key.purpose.to_string(),
            key.state.to_string(),
            signs_from(key),
            key.fingerprint.clone(),
        ]);
    }
    table
}
