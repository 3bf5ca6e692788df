//! `backup-schedule …`: backups that the nodes write by themselves.

use clap::{Args, Subcommand};
use watchword_api::{
    AddMirror, BACKUP_HOURS_DEFAULT, BACKUPS_KEPT_DEFAULT, BackupCopyView, BackupScheduleSpec,
    BackupsView, MirrorSpec, NodeBackupView, RecoveryPointView, ScheduleBackups, ShowBackups,
    StopBackups,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::local_time::localised;
use crate::terminal::output::{
    Format, FormatArgs, Listing, counted, print_exactly, print_json, print_line, print_note, table,
};
use crate::terminal::passphrase::PassphraseArgs;
use crate::{Done, NodeArgs};

#[derive(Subcommand)]
pub enum BackupScheduleCommand {
    /// Schedule backups on every node; a new or changed schedule starts with a backup
    Set(SetScheduleArgs),
    /// Show the schedule, each node's latest backup, and how much a restore would lose
    Show(ShowScheduleArgs),
    /// Stop scheduled backups; existing files are kept
    Stop(StopScheduleArgs),
    /// Create the API key for `watchword mirror`; the key is shown only once
    AddMirror(AddMirrorArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword backup-schedule set --hours 6 --keep 28\n\n\
                        Without --new-passphrase or --passphrase-file, the recovery key stays the \
                        same; if backups were off, one is generated. Store it outside the cluster.")]
pub struct SetScheduleArgs {
    /// Backup interval in hours [default: unchanged, or 6]
    #[arg(long)]
    hours: Option<u32>,
    /// Number of intervals for which each backup is kept [default: unchanged, or 28]
    #[arg(long, value_name = "COUNT")]
    keep: Option<u32>,
    /// Prompt for a passphrase to use as the recovery key
    #[arg(long, conflicts_with = "passphrase_file")]
    new_passphrase: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword backup-schedule show")]
pub struct ShowScheduleArgs {
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword backup-schedule stop")]
pub struct StopScheduleArgs {
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword backup-schedule add-mirror vault\n\n\
                        The API key allows only copying the encrypted backup files. To revoke it, \
                        run: watchword key remove ID")]
pub struct AddMirrorArgs {
    /// Name of the mirror, such as its host name
    name: String,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

pub fn run(command: BackupScheduleCommand) -> Done {
    match command {
        BackupScheduleCommand::Set(args) => set(&args),
        BackupScheduleCommand::Show(args) => {
            args.format.print(&args.node.call(ShowBackups {})?, listing)
        }
        BackupScheduleCommand::Stop(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm_reversible("Stop scheduled backups?")?;
            node.call(StopBackups {})?;
            print_line("scheduled backups stopped; existing files were kept")
        }
        BackupScheduleCommand::AddMirror(args) => add_mirror(args),
    }
}

fn add_mirror(args: AddMirrorArgs) -> Done {
    let mirror = args.node.call(AddMirror { body: MirrorSpec { name: args.name } })?;
    if matches!(args.format.format, Format::Json) {
        return print_json(&mirror);
    }
    print_exactly(&mirror.key)?;
    print_note(&format!(
        "on the mirror's host, save this API key as mirror.key with mode 0600, then run: {}",
        mirror.command
    ));
    Ok(())
}

fn set(args: &SetScheduleArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let old = node.call(ShowBackups {})?.schedule;
    let every_hours =
        args.hours.or(old.as_ref().map(|it| it.every_hours)).unwrap_or(BACKUP_HOURS_DEFAULT);
    let keep = args.keep.or(old.as_ref().map(|it| it.keep)).unwrap_or(BACKUPS_KEPT_DEFAULT);
    let is_new = args.new_passphrase || args.passphrase.passphrase_file.is_some();
    let passphrase = is_new.then(|| args.passphrase.read(true)).transpose()?;
    node.call(ScheduleBackups { body: BackupScheduleSpec { every_hours, keep, passphrase } })?;
    if old.is_none() && !is_new {
        print_note("a recovery key was generated; to save it, run: watchword recovery-key show");
    }
    print_line(&format!(
        "backups scheduled on each node: {}; to list the backups, run: watchword \
         backup-schedule show",
        describe(every_hours, keep)
    ))
}

fn describe(every_hours: u32, keep: u32) -> String {
    let every = if every_hours == 1 { "hour".to_owned() } else { counted(every_hours, "hour") };
    format!("every {every}, keeping the last {keep}")
}

/// How much a restore would lose, in a few lines.
pub(super) fn recovery_point(point: &RecoveryPointView) -> Vec<String> {
    if !point.is_enabled {
        return vec!["OFF; run: watchword backup-schedule set".to_owned()];
    }
    let best = point.best().map_or_else(|| "unknown".to_owned(), BackupCopyView::loss);
    let elsewhere = match point.best_on_another_host() {
        Some(copy) => format!("{} ({})", copy.loss(), copy.place()),
        None => "EVERYTHING; no copy is on another host".to_owned(),
    };
    let mut lines = vec![
        format!("data loss if a copy survives: {best}"),
        format!("data loss without this host: {elsewhere}"),
        format!("last test restore: {}", point.verified.as_deref().unwrap_or("none yet")),
    ];
    if point.is_key_unsaved {
        lines.push("recovery key NOT SAVED; run: watchword recovery-key show".to_owned());
    }
    lines
}

fn listing(backups: &BackupsView) -> Listing {
    print_note(&match &backups.schedule {
        Some(it) => format!("backup schedule for each node: {}", describe(it.every_hours, it.keep)),
        None => "no backups are scheduled; run: watchword backup-schedule set".to_owned(),
    });
    if backups.schedule.is_some() {
        for line in recovery_point(&backups.recovery_point) {
            print_note(&localised(&line));
        }
        for copy in &backups.recovery_point.copies {
            print_note(&format!("data loss in the {}: {}", copy.place(), copy.loss()));
        }
    }
    let row = |one: &NodeBackupView| {
        let problem = one
            .failure
            .clone()
            .or(one.journal_failure.clone())
            .or(one.is_overdue.then(|| "overdue".to_owned()));
        [
            one.node.to_string(),
            one.written.clone().unwrap_or_default(),
            one.file.clone().unwrap_or_default(),
            one.due.clone(),
            problem.unwrap_or_default(),
        ]
    };
    let mut listing = table(&["NODE", "LAST BACKUP", "FILE", "NEXT BACKUP", "PROBLEM"]);
    listing.add_rows(backups.nodes.iter().map(row));
    listing
}
