//! `recovery-key …`: the key that decrypts the scheduled backups.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use watchword_api::{ConfirmRecoveryKey, RecoveryKeyText, ReplaceRecoveryKey, ShowRecoveryKey};
use watchword_keys::SecretFile;
use zeroize::Zeroizing;

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::ask;
use crate::terminal::output::{print_exactly, print_line, print_note};
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum RecoveryKeyCommand {
    /// Print the recovery key; the audit log records this
    #[command(after_help = "Example:\n  watchword recovery-key show")]
    Show(NodeArgs),
    /// Confirm that the recovery key is saved, by entering it
    Confirm(ConfirmKeyArgs),
    /// Generate a new recovery key; the old one still opens earlier backups
    Replace(ReplaceKeyArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recovery-key confirm")]
pub struct ConfirmKeyArgs {
    /// File containing the recovery key, readable only by its owner [default: prompt]
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword recovery-key replace")]
pub struct ReplaceKeyArgs {
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: RecoveryKeyCommand) -> Done {
    match command {
        RecoveryKeyCommand::Show(node) => {
            print_exactly(&node.call(ShowRecoveryKey {})?.key)?;
            print_note(
                "store this key outside the cluster, then run: watchword recovery-key confirm",
            );
            Ok(())
        }
        RecoveryKeyCommand::Confirm(args) => {
            let node = Connection::open(&args.node)?;
            let key = match &args.key_file {
                Some(file) => SecretFile::read(file)?.passphrase()?,
                None => Zeroizing::new(ask("Recovery key: ")?.unwrap_or_default()),
            };
            node.call(ConfirmRecoveryKey { body: RecoveryKeyText { key } })?;
            print_line("recovery key confirmed")
        }
        RecoveryKeyCommand::Replace(args) => {
            let node = Connection::open(&args.node)?;
            let question = "Replace the recovery key? Existing backups still need the old key.";
            args.yes.confirm(|| Ok(question.to_owned()))?;
            node.call(ReplaceRecoveryKey {})?;
            print_line(
                "recovery key replaced; to save the new key, run: watchword recovery-key show",
            )
        }
    }
}
