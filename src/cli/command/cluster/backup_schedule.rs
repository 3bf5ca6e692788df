//! `backup-schedule …`: backups that the nodes write by themselves.

use clap::{Args, Subcommand};
use watchword_api::{
    BackupScheduleSpec, BackupsView, NodeBackupView, ScheduleBackups, ShowBackups, StopBackups,
};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::output::{FormatArgs, Listing, counted, print_line, print_note, table};
use crate::terminal::passphrase::PassphraseArgs;
use crate::{Done, NodeArgs};

const HOURS_DEFAULT: u32 = 24;
const KEEP_DEFAULT: u32 = 14;

#[derive(Subcommand)]
pub enum BackupScheduleCommand {
    /// Schedule backups on every node; a new or changed schedule starts with a backup
    Set(SetScheduleArgs),
    /// Show the schedule and each node's latest backup
    Show(ShowScheduleArgs),
    /// Stop scheduled backups; existing files are kept
    Stop(StopScheduleArgs),
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword backup-schedule set --hours 6 --keep 28 --passphrase-file \
                        /root/backup.passphrase\n\n\
                        Store a copy of the passphrase outside the cluster. Backups cannot be \
                        restored without it.")]
pub struct SetScheduleArgs {
    /// Backup interval in hours [default: unchanged, or 24]
    #[arg(long)]
    hours: Option<u32>,
    /// Number of backups to keep on each node [default: unchanged, or 14]
    #[arg(long, value_name = "COUNT")]
    keep: Option<u32>,
    /// Prompt for a new passphrase instead of keeping the current one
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
    }
}

fn set(args: &SetScheduleArgs) -> Done {
    let node = Connection::open(&args.node)?;
    let old = node.call(ShowBackups {})?.schedule;
    let every_hours = args.hours.or(old.as_ref().map(|it| it.every_hours)).unwrap_or(HOURS_DEFAULT);
    let keep = args.keep.or(old.as_ref().map(|it| it.keep)).unwrap_or(KEEP_DEFAULT);
    let is_new = old.is_none() || args.new_passphrase || args.passphrase.passphrase_file.is_some();
    let passphrase = is_new.then(|| args.passphrase.read(true)).transpose()?;
    node.call(ScheduleBackups { body: BackupScheduleSpec { every_hours, keep, passphrase } })?;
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

fn listing(backups: &BackupsView) -> Listing {
    print_note(&match &backups.schedule {
        Some(it) => format!("backup schedule for each node: {}", describe(it.every_hours, it.keep)),
        None => "no backups are scheduled; run: watchword backup-schedule set".to_owned(),
    });
    let row = |one: &NodeBackupView| {
        let problem = one.failure.clone().or(one.is_overdue.then(|| "overdue".to_owned()));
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
