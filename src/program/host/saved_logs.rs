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
use watchword_node::RestoredLogs;

use super::backup::open;

const NO_LOGS: &str = "no watchword-logs folder of this cluster is beside the backup file";

#[derive(Args)]
pub(crate) struct ReadArgs {
    /// Backup file; its watchword-logs folder must be beside it
    #[arg(value_name = "FILE")]
    backup: PathBuf,
    #[command(flatten)]
    passphrase: PassphraseArgs,
    /// Show the sign-in log instead of the audit log
    #[arg(long)]
    sign_ins: bool,
    /// Filter by user
    #[arg(long)]
    user: Option<String>,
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
    let report = logs.verify();
    check(&report)?;
    print_line(&format!("audit and sign-in logs verified: {}", describe(&report)))
}

/// The logs to restore with `backup`, and what to say about them. Users wait for a restore, so no
/// problem of the logs stops it.
pub(super) fn for_restore(file: &Path, backup: &Backup) -> (Option<RestoredLogs>, String) {
    let not_restored =
        |why: &str| format!("WARNING: the audit and sign-in logs were not restored: {why}.\n");
    let mut saved = match SavedLogs::find(file, backup) {
        Ok(Some(saved)) => saved,
        Ok(None) => return (None, not_restored(NO_LOGS)),
        Err(error) => return (None, not_restored(&chain(&error))),
    };
    let report = saved.verify();
    let mut said = format!("Audit and sign-in logs restored: {}.\n", describe(&report));
    if let Err(Failure(problems)) = check(&report) {
        said += &format!(
            "WARNING: earlier records were not restored: {problems}. To see the intact files, run: \
             watchword audit read\n"
        );
    }
    let erased = saved.erased_users();
    if !erased.is_empty() {
        let names = erased.join(", ");
        said += &format!(
            "WARNING: these users were erased after the backup; erase them again: {names}\n"
        );
    }
    (Some(RestoredLogs { saved, first: report.first }), said)
}

pub(crate) fn read(args: &ReadArgs) -> Done {
    let backup = open(&args.backup, &args.passphrase)?;
    let mut logs = SavedLogs::find(&args.backup, &backup)?.ok_or_else(|| Failure::new(NO_LOGS))?;
    let since = Timestamp(args.since.map_or(0, audit::ms_ago));
    let filter = LogFilter { user: args.user.clone(), since };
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
