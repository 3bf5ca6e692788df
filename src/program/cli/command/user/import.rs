//! `user import`: adds users from a CSV file. Other imports use the same code for their rows.

use std::fs::{File, Metadata};
use std::io::Read;
use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::ProgressBar;
use serde::Serialize;

use crate::cli::client::connection::Connection;
use crate::cli::terminal::input::{EncodingArgs, note_code_page, warn_of_exposed};
use crate::cli::terminal::output::{print_line, progress_bar};
use crate::cli::{Done, Failure, NodeArgs};
use watchword_admin::{BATCH_ROWS_MAX, Country, ImportRow, RowOutcome};
use watchword_import::{Reading, RowError, Rows, read_rows};

/// How many bad rows are shown.
const SHOWN_MAX: usize = 100;

#[derive(Args)]
#[command(after_help = "Example:\n  watchword user import users.csv\n\n\
    The first line names the columns, with commas, semicolons or tabs between them: username, and any of\n\
    full_name, mail, groups (a;b), language (two letters), password, password_hash (argon2id), mschap (yes|no), nt_hash (32 hexadecimal\n\
    digits, beside password_hash), disabled (yes|no), phone, phone_by (text|reply|call), totp_key or hotp_key (base32 or\n\
    hexadecimal), serial, algorithm, digits, period_seconds, counter, label. The usual names that other programs give these columns\n\
    are known, too. The command names other columns and ignores them.\n\n\
    Users who exist already are not changed. So run an interrupted import again to finish it.\n\
    The command names those who differ from their row.\n\
    The command reports a bad row with its line and goes on; the exit status is then 1.")]
pub(crate) struct ImportArgs {
    /// CSV file, or - for standard input
    file: PathBuf,
    /// Check every row and change nothing
    #[arg(long)]
    dry_run: bool,
    /// Country of phone numbers that do not name theirs, in two letters
    #[arg(long)]
    country: Option<Country>,
    #[command(flatten)]
    encoding: EncodingArgs,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Default)]
struct Tally {
    added: u64,
    existing: u64,
    /// How many of those that were there already differ from their row.
    differing: usize,
    bad: usize,
    /// The columns of the table, if rows are compared with what is there already.
    columns: Option<Vec<String>>,
}

/// Asks how the users of `rows` differ from them: [`watchword_admin::Comparison`] as it is sent.
#[derive(Serialize)]
struct Question<'a, T> {
    columns: &'a [String],
    rows: Vec<&'a T>,
}

pub(crate) fn run(args: &ImportArgs) -> Done {
    let mut source = Source::open(&args.file)?;
    let reading = Reading { pages: args.encoding.pages(), country: args.country };
    let rows = read_rows(source.read(), &reading);
    let rows = rows.map_err(|error| Failure::new(format!("{}: {error}", args.file.display())))?;
    source.columns = Some(rows.columns());
    source.send_table(rows, ImportRow::is_secret, "/v1/import", args.dry_run, &args.node)
}

/// A file to import, with a progress bar. `-` is standard input.
pub(crate) struct Source {
    path: PathBuf,
    metadata: Option<Metadata>,
    input: Option<Box<dyn Read>>,
    bar: ProgressBar,
    /// The columns of a table of users, who are compared with their rows if they are there already.
    columns: Option<Vec<String>>,
}

impl Source {
    pub(crate) fn open(path: &Path) -> Result<Self, Failure> {
        let (input, metadata): (Box<dyn Read>, _) = if path.as_os_str() == "-" {
            (Box::new(std::io::stdin().lock()), None)
        } else {
            let named = |error| Failure::new(format!("{}: {error}", path.display()));
            let file = File::open(path).map_err(named)?;
            let metadata = file.metadata().map_err(named)?;
            (Box::new(file), Some(metadata))
        };
        let size = metadata.as_ref().map_or(0, Metadata::len);
        let bar = progress_bar(size, "{msg}  {elapsed}, {eta} left");
        Ok(Self { path: path.to_owned(), metadata, input: Some(input), bar, columns: None })
    }

    /// Returns the content. This works only once.
    pub(crate) fn read(&mut self) -> impl Read + use<> {
        self.bar.wrap_read(self.input.take().unwrap_or_else(|| Box::new(std::io::empty())))
    }

    /// Sends the rows of a table like [`Self::send`], and lists the columns that were not used.
    pub(crate) fn send_table<T: Serialize>(
        &self,
        mut rows: Rows<impl Read, T>,
        is_secret: impl Fn(&T) -> bool,
        target: &str,
        dry_run: bool,
        node: &NodeArgs,
    ) -> Done {
        for note in rows.notes() {
            eprintln!("watchword: {note}");
        }
        let named = |(line, row): (u64, Result<T, RowError>)| {
            (format!("line {line}"), row.map_err(|error| error.to_string()))
        };
        let done = self.send(rows.by_ref().map(named), is_secret, target, dry_run, node);
        for doubt in rows.doubts() {
            eprintln!("watchword: {doubt}");
        }
        note_code_page(&self.path, rows.code_page());
        done
    }

    /// Sends `rows` in batches to `target`, and prints how many were added, or would be. Each row
    /// comes with a name for messages about it. If a row `is_secret`, warns if other users may read
    /// the file.
    pub(crate) fn send<T: Serialize>(
        &self,
        rows: impl Iterator<Item = (String, Result<T, String>)>,
        is_secret: impl Fn(&T) -> bool,
        target: &str,
        dry_run: bool,
        node: &NodeArgs,
    ) -> Done {
        let bar = &self.bar;
        let mut node = Connection::open(node)?;
        let target = if dry_run { format!("{target}?dry_run=true") } else { target.to_owned() };
        let mut tally = Tally { columns: self.columns.clone(), ..Tally::default() };
        let mut holds_secret = false;
        let mut batch = Vec::with_capacity(BATCH_ROWS_MAX);
        for (place, row) in rows {
            match row {
                Ok(row) => {
                    holds_secret |= is_secret(&row);
                    batch.push((place, row));
                }
                Err(reason) => tally.bad(bar, &place, &reason),
            }
            if batch.len() == BATCH_ROWS_MAX {
                send(&mut node, &target, &mut batch, &mut tally, bar)?;
            }
        }
        send(&mut node, &target, &mut batch, &mut tally, bar)?;
        bar.finish_and_clear();
        if let Some(metadata) = self.metadata.as_ref().filter(|_| holds_secret) {
            warn_of_exposed(&self.path, metadata);
        }
        let Tally { added, existing, differing, bad, .. } = tally;
        let verb = if dry_run { "would be added" } else { "added" };
        let others = match differing {
            0 => String::new(),
            number => format!(", {number} of them with other data"),
        };
        print_line(&format!("{added} {verb}, {existing} there already{others}, {bad} bad"))?;
        match bad {
            0 => Ok(()),
            1 => Err(Failure::new("1 row was refused")),
            _ => Err(Failure::new(format!("{bad} rows were refused"))),
        }
    }
}

/// Sends one batch, and counts the results.
fn send<T: Serialize>(
    node: &mut Connection,
    target: &str,
    batch: &mut Vec<(String, T)>,
    tally: &mut Tally,
    bar: &ProgressBar,
) -> Done {
    let (places, rows): (Vec<String>, Vec<T>) = batch.drain(..).unzip();
    if rows.is_empty() {
        return Ok(());
    }
    let outcomes: Vec<RowOutcome> = node.post(target, &rows)?;
    let mut existing = Vec::new();
    for ((place, row), outcome) in places.iter().zip(&rows).zip(outcomes) {
        match outcome {
            RowOutcome::Added => tally.added += 1,
            RowOutcome::Exists => existing.push((place.as_str(), row)),
            RowOutcome::Refused(reason) => tally.bad(bar, place, &reason),
        }
    }
    tally.existing += existing.len() as u64;
    tally.compare(node, bar, &existing);
    bar.set_message(format!("{} added", tally.added));
    Ok(())
}

impl Tally {
    fn bad(&mut self, bar: &ProgressBar, place: &str, reason: &str) {
        self.bad += 1;
        let line = format!("{place}: {reason}");
        tell(bar, self.bad, &line, "further bad rows are only counted");
    }

    /// Names the users who are there already, and differ from their row.
    fn compare<T: Serialize>(
        &mut self,
        node: &mut Connection,
        bar: &ProgressBar,
        existing: &[(&str, &T)],
    ) {
        let Some(columns) = self.columns.as_ref().filter(|_| !existing.is_empty()) else { return };
        let rows = existing.iter().map(|(_, row)| *row).collect();
        let compared: Result<Vec<Vec<String>>, Failure> =
            node.post("/v1/import/differences", &Question { columns, rows });
        match compared {
            Ok(compared) => {
                let places = existing.iter().map(|(place, _)| place);
                for (place, found) in places.zip(compared).filter(|(_, found)| !found.is_empty()) {
                    self.differing += 1;
                    let found = found.join("; ");
                    let line =
                        format!("{place}: this user is there already, with other data: {found}");
                    tell(
                        bar,
                        self.differing,
                        &line,
                        "further users with other data are only counted",
                    );
                }
            }
            // The import itself is done. An older node cannot compare.
            Err(Failure(reason)) => {
                self.columns = None;
                bar.suspend(|| {
                    eprintln!("watchword: users who are there already were not compared: {reason}");
                });
            }
        }
    }
}

/// Prints a message about a row, if it is one of the first; then once that there are more.
fn tell(bar: &ProgressBar, number: usize, line: &str, more: &str) {
    match number {
        ..=SHOWN_MAX => bar.suspend(|| eprintln!("{line}")),
        number if number == SHOWN_MAX + 1 => bar.suspend(|| eprintln!("{more}")),
        _ => {}
    }
}
