//! `backup`: the whole state in one encrypted file, and the logs beside it.

use std::path::{Path, PathBuf};

use clap::Args;
use watchword_api::{AlertCode, BackupSpec, ShowStatus, TakeBackup};
use watchword_backup::backup_file::{self, Backup};
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::{
    output_reaches_terminal, print_binary, print_line, print_note,
};
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_keys::create_private;
use watchword_node::config::Config;

use super::backup_source::contents;
use super::saved_logs;

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword backup /var/backups/watchword-monday --passphrase-file \
                        /root/backup.passphrase\n\n\
                        Run this command on any full node; sign-ins are not interrupted. The \
                        backup contains all data, including the data encryption key, and is \
                        encrypted with the passphrase. It cannot be restored without the \
                        passphrase. The audit and sign-in logs are saved in a folder beside the \
                        file, which later backups update.")]
pub(crate) struct BackupArgs {
    /// Backup file to create, which must not exist; `-` writes to standard output, without the logs
    file: PathBuf,
    /// Do not save the audit and sign-in logs
    #[arg(long)]
    without_logs: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn backup(args: &BackupArgs) -> Done {
    let is_to_stdout = args.file == Path::new("-");
    if is_to_stdout && output_reaches_terminal() {
        return Err(Failure::new(
            "a backup is binary; redirect standard output, or specify a file",
        ));
    }
    if !is_to_stdout && args.file.try_exists()? {
        return Err(Failure::new(format!("{} already exists", args.file.display())));
    }
    // Nobody should type a passphrase for nothing.
    let folder = args.file.parent().filter(|folder| !folder.as_os_str().is_empty());
    if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
        return Err(Failure::new(format!("directory {} not found", folder.display())));
    }
    Config::read(&args.node.config)
        .map_or(Ok(()), |config| watchword_node::refuse_witness(&config))?;
    let passphrase = args.passphrase.read(true)?;
    let spec = BackupSpec { passphrase: passphrase.clone() };
    let node = Connection::open(&args.node)?;
    let bytes = node.call(TakeBackup { body: spec })?;
    if node
        .call(ShowStatus {})
        .is_ok_and(|it| it.not_ready_code == Some(AlertCode::NodeDisconnected))
    {
        print_note(
            "watchword: warning: this node reaches no quorum, so the backup may lack the cluster's \
             latest changes",
        );
    }
    // Make sure that the backup can be opened again before it is saved.
    let opened = backup_file::read(&bytes, passphrase.as_bytes())?;
    let done =
        format!("backup created and verified ({} bytes): {}", bytes.len(), describe(&opened));
    if is_to_stdout {
        print_binary(&bytes)?;
        print_note(&format!("{done}; it does not include the audit and sign-in logs"));
        return Ok(());
    }
    create_private(&args.file, &bytes)?;
    print_line(&done)?;
    if args.without_logs { Ok(()) } else { saved_logs::save(&node, &args.file, &opened) }
}

pub(super) fn describe(backup: &Backup) -> String {
    let Backup { header, state, .. } = backup;
    format!(
        "{} from cluster {} at log entry {}, {}, release {}",
        contents(state),
        header.cluster,
        header.index,
        header.created,
        header.release,
    )
}
