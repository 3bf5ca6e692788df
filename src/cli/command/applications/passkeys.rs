//! `passkey …`: manages attestation roots, and lists the models that they have attested.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use data_encoding::BASE64;
use watchword_api::{
    AddPasskeyRoots, ListPasskeyModels, ListPasskeyRoots, PasskeyModelView, PasskeyRootUpload,
    PasskeyRootView, RemovePasskeyRoot,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::read_file;
use crate::terminal::output::{FormatArgs, Listing, print_line, table};
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum PasskeyCommand {
    /// Manage the root certificates of trusted security key makers
    #[command(subcommand)]
    Root(RootCommand),
    /// List the models (AAGUIDs) of attested passkeys
    #[command(after_help = "Example:\n  watchword passkey models")]
    Models(ListArgs),
}

#[derive(Subcommand)]
pub enum RootCommand {
    /// List attestation roots
    #[command(after_help = "Example:\n  watchword passkey root list")]
    List(ListArgs),
    /// Add attestation roots; they attest passkeys that are registered afterwards
    #[command(after_help = "Example:\n  watchword passkey root add maker-root.pem")]
    Add(AddRootArgs),
    /// Remove an attestation root; its passkeys no longer count as attested
    #[command(after_help = "Example:\n  watchword passkey root remove FINGERPRINT")]
    Remove(RemoveRootArgs),
}

#[derive(Args)]
pub struct AddRootArgs {
    /// PEM or DER file with one or more CA certificates
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
pub struct RemoveRootArgs {
    /// SHA-256 fingerprint of the root certificate
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    fingerprint: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: PasskeyCommand) -> Done {
    match command {
        PasskeyCommand::Root(RootCommand::List(args)) => {
            args.format.print(&args.node.call(ListPasskeyRoots {})?, |all| roots(all))
        }
        PasskeyCommand::Root(RootCommand::Add(args)) => add(&args),
        PasskeyCommand::Root(RootCommand::Remove(args)) => remove(&args),
        PasskeyCommand::Models(args) => {
            args.format.print(&args.node.call(ListPasskeyModels {})?, |all| models(all))
        }
    }
}

fn add(args: &AddRootArgs) -> Done {
    let file = read_file(&args.file)
        .map_err(|error| Failure::new(format!("cannot read {}: {error}", args.file.display())))?;
    let body = PasskeyRootUpload { certificate: BASE64.encode(&file) };
    args.format.print(&args.node.call(AddPasskeyRoots { body })?, |all| roots(all))
}

fn remove(RemoveRootArgs { fingerprint, yes, node }: &RemoveRootArgs) -> Done {
    let node = Connection::open(node)?;
    yes.confirm(|| {
        Ok(format!(
            "Remove attestation root {fingerprint}? Its passkeys will no longer count as attested."
        ))
    })?;
    node.call(RemovePasskeyRoot { fingerprint: fingerprint.clone() })?;
    print_line(&format!("attestation root {fingerprint} removed"))
}

fn roots(roots: &[PasskeyRootView]) -> Listing {
    let mut table = table(&["SUBJECT", "FINGERPRINT", "EXPIRES", "PASSKEYS"]).sparing(&["EXPIRES"]);
    for root in roots {
        table.add_row([
            &root.subject,
            &root.fingerprint,
            &root.expires,
            &root.passkeys.to_string(),
        ]);
    }
    table
}

fn models(models: &[PasskeyModelView]) -> Listing {
    let mut table = table(&["AAGUID", "ATTESTED BY", "PASSKEYS"]);
    for model in models {
        table.add_row([&model.model, &model.attested_by.join("; "), &model.passkeys.to_string()]);
    }
    table
}
