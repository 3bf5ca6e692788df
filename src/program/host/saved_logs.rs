//! The logs of backups: saves them, reports on them, and shows them (`audit read`).

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use watchword_admin::saved_logs::{LogEntries, LogFilter, LogFolder, LogReport, SavedLogs};
use watchword_api::DownloadLogSegment;
use watchword_backup::backup_file::Backup;
use watchword_base::error_chain::chain;
use watchword_cli::client::connection::Connection;
use watchword_cli::command::monitoring::{attempts, audit};
use watchword_cli::terminal::output::{CsvArgs, FormatArgs, counted, print_line, print_note};
use watchword_cli::terminal::passphrase::PassphraseArgs;
use watchword_cli::{Done, Failure};
use watchword_core::time::Timestamp;
use watchword_node::restore::SavedCluster;

use super::backup_source::{self, Opened};

const NO_LOGS: &str = "no watchword-logs folder of this cluster is beside the backup file";

#[derive(Args)]
pub(crate) struct ReadArgs {
    /// Backup folder, or a backup file with its watchword-logs folder beside it
    #[arg(value_name = "PATH")]
    backup: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Show the sign-in log instead of the audit log
    #[arg(long)]
    sign_ins: bool,
    /// Filter by user
    #[arg(long)]
    user: Option<String>,
    /// Filter sign-ins by gateway name, IP address or network
    #[arg(long, value_name = "TEXT", requires = "sign_ins")]
    gateway: Option<String>,
    /// Show only entries in this period, such as 7d
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    since: Option<Duration>,
    #[command(flatten)]
    file: CsvArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// Updates the folder beside `file`, which holds `backup`.
pub(super) fn save(node: &Connection, file: &Path, backup: &Backup) -> Done {
    let history = backup.state.history();
    if history.first() == history.next() {
        return Ok(());
    }
    let folder = LogFolder::beside(file, &backup.header.cluster);
    let fetch = |first| node.call(DownloadLogSegment { first }).map_err(|Failure(reason)| reason);
    let written = folder.update(history, fetch).map_err(|error| {
        Failure::new(format!(
            "the backup file is complete, but its audit and sign-in logs are incomplete: {}",
            chain(&error)
        ))
    })?;
    print_note(&format!(
        "the audit and sign-in logs are in {} ({} updated); keep that folder beside the backup",
        folder.path().display(),
        counted(written, "file"),
    ));
    Ok(())
}

pub(super) fn verify(file: &Path, backup: &Backup) -> Done {
    let Some(mut logs) = SavedLogs::find(file, backup)? else {
        let history = backup.state.history();
        // Releases before 1.0 saved no logs.
        if history.first() == history.next() || backup.header.release.starts_with("0.") {
            print_note("this backup has no audit or sign-in logs");
            return Ok(());
        }
        return Err(Failure::new(format!(
            "the audit and sign-in logs are missing: {NO_LOGS}; if the backup was made without \
             them, add --without-logs"
        )));
    };
    verify_all(&mut logs)
}

pub(super) fn verify_all(logs: &mut SavedLogs) -> Done {
    let report = logs.verify();
    check(&report)?;
    print_line(&format!("audit and sign-in logs verified: {}", describe(&report)))
}

/// What to say about the logs of a restore. Users wait for it, so no problem of the logs stops it.
pub(super) fn describe_restored(saved: &SavedCluster) -> Vec<String> {
    let report = &saved.log_report;
    let mut lines = vec![format!("Audit and sign-in logs restored: {}.", describe(report))];
    match check(report) {
        Ok(()) => {}
        Err(Failure(problems)) if saved.has_saved_logs() => lines.push(format!(
            "WARNING: earlier records were not restored: {problems}. To see the intact files, run: \
             watchword audit read"
        )),
        Err(_) => lines.push(format!("WARNING: earlier records were not restored: {NO_LOGS}.")),
    }
    lines
}

pub(crate) fn read(args: &ReadArgs, config: &Path) -> Done {
    let paths = std::slice::from_ref(&args.backup);
    let mut logs = match backup_source::open(paths, &args.passphrase, config)? {
        Opened::Replay { logs, .. } => *logs,
        Opened::File(backup) => {
            SavedLogs::find(&args.backup, &backup)?.ok_or_else(|| Failure::new(NO_LOGS))?
        }
    };
    let since = Timestamp(args.since.map_or(0, audit::ms_ago));
    let filter = LogFilter { user: args.user.clone(), gateway: args.gateway.clone(), since };
    if args.sign_ins {
        let LogEntries { items, report } = logs.sign_ins(&filter)?;
        note_if_empty(&items, &report);
        match args.file.dialect() {
            Some(dialect) => attempts::print_file(dialect, items)?,
            None => args.format.print(&items, |items| attempts::listing(items))?,
        }
        return check(&report);
    }
    let LogEntries { items, report } = logs.changes(&filter)?;
    note_if_empty(&items, &report);
    audit::print(&items, args.file, args.format)?;
    check(&report)
}

fn note_if_empty<T>(items: &[T], report: &LogReport) {
    if items.is_empty() && report.problems.is_empty() {
        print_note("no entries match; check the username and the period");
    }
}

fn check(report: &LogReport) -> Done {
    let Some(last) = report.problems.last() else { return Ok(()) };
    Err(Failure::new(match report.problems.len() - 1 {
        0 => chain(last),
        others => {
            format!("{}; {} also cannot be used", chain(last), counted(others, "earlier file"))
        }
    }))
}

fn describe(report: &LogReport) -> String {
    let intact = counted(report.intact, "record");
    match report.expired {
        0 => intact,
        expired => format!("{intact}; {expired} earlier ones have expired since the backup"),
    }
}
