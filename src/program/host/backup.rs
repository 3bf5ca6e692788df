//! `backup`, `verify`, `restore`: the whole state in one encrypted file, and the logs beside it.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use watchword_admin::restore_alerts;
use watchword_api::{AlertCode, BackupSpec, ShowStatus, TakeBackup};
use watchword_backup::backup_file::{self, Backup, BackupError};
use watchword_base::clock::{self, rfc3339};
use watchword_cli::client::connection::Connection;
use watchword_cli::terminal::output::{
    counted, output_reaches_terminal, print_binary, print_line, print_lines, print_note,
};
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_cli::{Done, Failure, NodeArgs};
use watchword_keys::create_private;
use watchword_node::config::Config;
use watchword_node::logging;

use super::saved_logs;
use crate::host::init::not_made;
use crate::host::naming::NamingArgs;
use crate::host::node_runtime;
use crate::host::service::how_to_run;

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

#[derive(Args)]
#[command(after_help = "Example:\n  watchword verify /var/backups/watchword-monday")]
pub(crate) struct VerifyArgs {
    /// Backup file
    file: PathBuf,
    /// Do not verify the audit and sign-in logs
    #[arg(long)]
    without_logs: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                  watchword restore /var/backups/watchword-monday --site Frankfurt --config \
                  /etc/watchword/watchword.toml\n\n\
                  Creates the first node of a new cluster, like `init`. Stop the old cluster \
                  first, and join the other nodes afterwards. To prevent reuse of credentials \
                  used since the backup, one-time bypasses, temporary access passes, recovery \
                  codes and invitations are revoked, TOTP passcodes are rejected for a few \
                  minutes, and HOTP counters are advanced.")]
pub(crate) struct RestoreArgs {
    /// Backup file
    file: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Confirm that this host's clock is correct even though the backup contains later timestamps
    #[arg(long)]
    accept_clock: bool,
    #[command(flatten)]
    naming: NamingArgs,
    #[command(flatten)]
    pub(crate) node: NodeArgs,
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

pub(crate) fn verify(args: &VerifyArgs) -> Done {
    let opened = open(&args.file, &args.passphrase)?;
    print_line(&format!("backup verified: {}", describe(&opened)))?;
    if args.without_logs { Ok(()) } else { saved_logs::verify(&args.file, &opened) }
}

pub(crate) fn restore(args: &RestoreArgs) -> Done {
    let config = Config::read(&args.node.config)?;
    logging::start(&config.log)?;
    let mut opened = open(&args.file, &args.passphrase)?;
    let (now, saved) = (clock::now(), opened.state.time());
    if args.accept_clock {
        opened.state.correct_time(now);
    } else if now < saved {
        // With an earlier clock, passcodes that were already used would be valid again.
        return Err(Failure::new(format!(
            "this host's clock shows {}, but the backup contains timestamps up to {}; fix the \
             clock, or add --accept-clock if it is correct",
            rfc3339(now),
            rfc3339(saved)
        )));
    }
    let described = describe(&opened);
    let revived = revived_warning(&opened);
    let has_witness = opened.state.nodes().present().any(|(_, node)| node.is_witness);
    let (logs, about_logs) = saved_logs::for_restore(&args.file, &opened);
    let restored = node_runtime()?.block_on(watchword_node::restore(
        &config,
        opened,
        logs,
        &args.naming.naming(&config),
    ));
    let (restored, still_running) = restored.map_err(|error| not_made(error, &args.node.config))?;
    let warning = match still_running.is_empty() {
        true => String::new(),
        false => format!(
            "WARNING: nodes of the old cluster are still running: {}. Stop them; otherwise, \
             passcodes used on those nodes can be reused in the new cluster.\n",
            still_running.join(", ")
        ),
    };
    let (file, run) = (args.node.config.display(), how_to_run(&args.node.config));
    let totp = restored.totp_accepted_from().map_or_else(String::new, |from| {
        format!("TOTP passcodes are rejected until {}.\n", rfc3339(from))
    });
    let leavers =
        restore_alerts(&restored).into_iter().map(|alert| alert.text_with_command() + "\n");
    let leavers: String = leavers.collect();
    let stopped = restored.old_servers().map(|(client, _)| {
        format!(
            "Forwarding to the legacy MFA server is disabled because users may have migrated \
             since the backup. To resume it, run: watchword application edit {} \
             --old-server-until DATE\n",
            watchword_api::quoted(&client.name)
        )
    });
    let stopped: String = stopped.collect();
    let leases = restored.leases().lost_until(clock::now());
    let leases =
        leases.map(|until| format!("{}\n", watchword_api::lost_leases_note(&rfc3339(until))));
    let leases = leases.unwrap_or_default();
    let witness = match has_witness {
        true => {
            "\n\
             The witness must also rejoin with an empty data directory; add --witness to create \
             its join token."
        }
        false => "",
    };
    let pin = config.node.cluster.map_or_else(String::new, |_| {
        let id = restored.nodes().cluster();
        format!("The cluster has a new ID. On all nodes, set [node] cluster = \"{id}\".\n")
    });
    print_lines(&format!(
        "restored: {described}\n\
         {about_logs}{warning}{pin}{revived}{leavers}{stopped}{leases}{totp}HOTP counters were advanced by {}; to resync \
         a token that is further ahead, run: watchword method resync\n\
         Start the node: {run}\n\
         Then create a join token for the other nodes: watchword token create --config \
         {file}{witness}",
        counted(restored.settings().hotp_look_ahead(), "passcode")
    ))
}

/// Nothing knows what was revoked after a backup, so only the administrator can repeat it.
fn revived_warning(backup: &Backup) -> String {
    format!(
        "WARNING: users, methods, roles and API keys that were removed after {} are back, and \
         later blocks and password changes are undone. Before users sign in, start the node and \
         repeat those changes. Check administrators and owners (watchword admin list), API keys, \
         users who have left, and lost phones and tokens. An exported audit log or your syslog \
         server lists the changes.\n",
        backup.header.created
    )
}

pub(super) fn open(file: &Path, passphrase: &PassphraseArgs) -> Result<Backup, Failure> {
    let name = file.display();
    let unreadable = |error: io::Error| Failure::new(format!("cannot read {name}: {error}"));
    let mut input = File::open(file).map_err(unreadable)?;
    let start = backup_file::read_start(&mut input);
    let (mut bytes, _) = start.map_err(|error| Failure::new(format!("{name}: {error}")))?;
    input.read_to_end(&mut bytes).map_err(unreadable)?;
    let mut opened = Err(BackupError::Passphrase);
    for candidate in passphrase.candidates()? {
        opened = backup_file::read(&bytes, candidate.as_bytes());
        if !matches!(opened, Err(BackupError::Passphrase)) {
            break;
        }
    }
    opened.map_err(|error| Failure::new(format!("{name}: {error}")))
}

fn describe(backup: &Backup) -> String {
    let Backup { header, state, .. } = backup;
    format!(
        "{}, {}, {} from cluster {} at log entry {}, {}, release {}",
        counted(state.user_count(), "user"),
        counted(state.device_count(), "method"),
        counted(state.clients().count(), "application"),
        header.cluster,
        header.index,
        header.created,
        header.release,
    )
}
