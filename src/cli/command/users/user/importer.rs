//! What all imports share: the file, batches of rows, the progress bar and the counts.

use std::fs::Metadata;
use std::io::Read;
use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::thread;

use indicatif::ProgressBar;
use watchword_api::{
    BATCH_ROWS_MAX, CompareUsers, Comparison, DryRun, ImportQuery, ImportRow, ImportTokens,
    ImportUsers, Operation, RowOutcome, TokenRow,
};
use watchword_base::output::escaped;
use watchword_base::size_limit::{Limited, MIB};
use watchword_import::{RowError, Rows};

use crate::client::batch::send_batch;
use crate::client::connection::Connection;
use crate::terminal::input::{note_code_page, warn_of_exposed};
use crate::terminal::output::{print_line, print_note, progress_bar};
use crate::{Done, Failure, NodeArgs};

/// The largest table. It has room for a million users with password hashes and tokens.
const TABLE_BYTES_MAX: u64 = 256 * MIB;
/// How many bad rows are shown.
const SHOWN_MAX: usize = 100;
/// What stands behind the progress bar.
const BEHIND_BAR: &str = "{msg}  {elapsed}, {eta} left";

/// A kind of row that can be imported.
pub(crate) trait Importable: Clone {
    type Import: Operation<Answer = Vec<RowOutcome>>;

    /// The operation that adds these rows.
    fn import(query: ImportQuery, body: Vec<Self>) -> Self::Import;

    /// The operation that compares rows with the records that exist, if the import skips those
    /// without comparing.
    fn comparison(_columns: &[String], _rows: Vec<Self>) -> Option<CompareUsers> {
        None
    }
}

impl Importable for ImportRow {
    type Import = ImportUsers;

    fn import(query: ImportQuery, body: Vec<Self>) -> ImportUsers {
        ImportUsers { query, body }
    }

    fn comparison(columns: &[String], rows: Vec<Self>) -> Option<CompareUsers> {
        Some(CompareUsers { body: Comparison { columns: columns.to_vec(), rows } })
    }
}

impl Importable for TokenRow {
    type Import = ImportTokens;

    fn import(query: ImportQuery, body: Vec<Self>) -> ImportTokens {
        ImportTokens { query: DryRun { dry_run: query.dry_run }, body }
    }
}

/// The import of one file. `-` is standard input.
pub(crate) struct Importer {
    path: PathBuf,
    metadata: Option<Metadata>,
    dry_run: bool,
    /// Whether deleted users are added again.
    pub(crate) overwrite: bool,
    bar: ProgressBar,
    /// The columns of a table, while rows are compared with the records that exist.
    columns: Option<Vec<String>>,
    counts: ImportCounts,
}

#[derive(Clone, Copy, Default)]
struct ImportCounts {
    added: usize,
    existing: usize,
    /// How many of the existing records differ from their row.
    differing: usize,
    bad: usize,
}

/// The next rows of a file, each with its place.
struct Batch<T> {
    good: Vec<(String, T)>,
    /// Why the others cannot be read.
    bad: Vec<(String, String)>,
}

impl<T> Batch<T> {
    /// `None` at the end of the file.
    fn read(rows: &mut impl Iterator<Item = (String, Result<T, String>)>) -> Option<Self> {
        let (mut good, mut bad) = (Vec::new(), Vec::new());
        while good.len().max(bad.len()) < BATCH_ROWS_MAX
            && let Some((place, row)) = rows.next()
        {
            match row {
                Ok(row) => good.push((place, row)),
                Err(reason) => bad.push((place, reason)),
            }
        }
        (good.len() + bad.len() > 0).then_some(Self { good, bad })
    }
}

impl Importer {
    /// Returns the import, and the content of the file. Reading it moves the progress bar.
    pub(crate) fn open(path: &Path, dry_run: bool) -> Result<(Self, impl Read + use<>), Failure> {
        let (input, metadata): (Box<dyn Read>, _) = if path.as_os_str() == "-" {
            (Box::new(Limited::new(std::io::stdin().lock(), TABLE_BYTES_MAX)), None)
        } else {
            let named = |error| Failure::new(format!("{}: {error}", path.display()));
            let file = Limited::open(path, TABLE_BYTES_MAX).map_err(named)?;
            let metadata = file.file().metadata().map_err(named)?;
            (Box::new(file), Some(metadata))
        };
        let size = metadata.as_ref().map_or(0, Metadata::len);
        let bar = progress_bar(size, BEHIND_BAR);
        let (path, input, counts) =
            (path.to_owned(), bar.wrap_read(input), ImportCounts::default());
        Ok((Self { path, metadata, dry_run, overwrite: false, bar, columns: None, counts }, input))
    }

    /// Sends the rows of a file that was read already, like [`Self::send`].
    pub(crate) fn send_all<T: Importable>(
        path: &Path,
        dry_run: bool,
        rows: impl ExactSizeIterator<Item = (String, Result<T, String>)>,
        node: &NodeArgs,
    ) -> Done {
        let bar = progress_bar(rows.len() as u64, BEHIND_BAR);
        let rows = bar.wrap_iter(rows);
        let (path, counts) = (path.to_owned(), ImportCounts::default());
        let mut importer =
            Self { path, metadata: None, dry_run, overwrite: false, bar, columns: None, counts };
        importer.send(rows, |_| false, node)?;
        importer.summarise()
    }

    /// Sends the rows of a table like [`Self::send`], and lists the columns that were not used.
    pub(crate) fn send_table<T: Importable>(
        &mut self,
        mut rows: Rows<impl Read, T>,
        is_secret: impl Fn(&T) -> bool,
        node: &NodeArgs,
    ) -> Done {
        for note in rows.notes() {
            print_note(&format!("watchword: {note}"));
        }
        self.columns = Some(rows.columns());
        let named = |(line, row): (u64, Result<T, RowError>)| {
            (format!("line {line}"), row.map_err(|error| error.to_string()))
        };
        // The doubts are about the whole file, so they hold only if all of it was read.
        self.send(rows.by_ref().map(named), is_secret, node)?;
        let done = self.summarise();
        for doubt in rows.doubts() {
            print_note(&format!("watchword: {doubt}"));
        }
        note_code_page(&self.path, rows.code_page());
        done
    }

    /// Sends `rows` in batches, and counts how many were added, or would be. Each row comes with
    /// its place in the file. If a row `is_secret`, warns if other users may read the file.
    fn send<T: Importable>(
        &mut self,
        rows: impl Iterator<Item = (String, Result<T, String>)>,
        is_secret: impl Fn(&T) -> bool,
        node: &NodeArgs,
    ) -> Done {
        let node = Connection::open(node)?;
        let mut holds_secret = false;
        let mut rows = rows.fuse();
        let mut next = Batch::read(&mut rows);
        while let Some(Batch { good, bad }) = next {
            holds_secret |= good.iter().any(|(_, row)| is_secret(row));
            for (place, reason) in &bad {
                self.note_bad(place, reason);
            }
            next = self.import(&node, good, || Batch::read(&mut rows))?;
        }
        self.bar.finish_and_clear();
        if let Some(metadata) = self.metadata.as_ref().filter(|_| holds_secret) {
            warn_of_exposed(&self.path, metadata);
        }
        Ok(())
    }

    /// Imports one batch, and counts the outcomes. Returns what it has done `meanwhile`, so that the
    /// node need not wait while the next batch is read.
    fn import<T: Importable, U>(
        &mut self,
        node: &Connection,
        batch: Vec<(String, T)>,
        meanwhile: impl FnOnce() -> U,
    ) -> Result<U, Failure> {
        if batch.is_empty() {
            return Ok(meanwhile());
        }
        let rows = batch.iter().map(|(_, row)| row.clone()).collect();
        let import =
            T::import(ImportQuery { dry_run: self.dry_run, overwrite: self.overwrite }, rows);
        // Only a terminal shows this: scripts expect one line that says why a command has failed.
        let warn =
            |reason: &str| self.bar.println(format!("watchword: {}; retrying", escaped(reason)));
        let (outcomes, done) = thread::scope(|scope| {
            let sending = scope.spawn(|| send_batch(node, &import, warn));
            let done = meanwhile();
            (sending.join().unwrap_or_else(|panic| resume_unwind(panic)), done)
        });
        let mut existing = Vec::new();
        for ((place, row), outcome) in batch.into_iter().zip(outcomes?) {
            match outcome {
                RowOutcome::Added => self.counts.added += 1,
                RowOutcome::Exists => existing.push((place, row)),
                RowOutcome::Refused(reason) => self.note_bad(&place, &reason),
            }
        }
        self.counts.existing += existing.len();
        self.compare(node, existing);
        self.bar.set_message(format!("{} added", self.counts.added));
        Ok(done)
    }

    /// Names the users who are there already, and differ from their row.
    fn compare<T: Importable>(&mut self, node: &Connection, existing: Vec<(String, T)>) {
        let Some(columns) = self.columns.as_ref().filter(|_| !existing.is_empty()) else { return };
        let (places, rows): (Vec<String>, Vec<T>) = existing.into_iter().unzip();
        let Some(comparison) = T::comparison(columns, rows) else { return };
        let compared = match node.call(comparison) {
            Ok(compared) => compared,
            // The import itself is done.
            Err(Failure(reason)) => {
                self.columns = None;
                return self.warn(&format!(
                    "watchword: cannot compare existing users with the file: {reason}"
                ));
            }
        };
        for (place, found) in places.iter().zip(compared).filter(|(_, found)| !found.is_empty()) {
            self.counts.differing += 1;
            self.warn_of_row(
                self.counts.differing,
                &format!("{place}: user already exists with different data: {}", found.join("; ")),
                "additional users with different data are counted but not listed",
            );
        }
    }

    fn summarise(&self) -> Done {
        let ImportCounts { added, existing, differing, bad } = self.counts;
        let verb = if self.dry_run { "would be added" } else { "added" };
        let others = match differing {
            0 => String::new(),
            number => format!(" ({number} with different data)"),
        };
        print_line(&format!("{added} {verb}, {existing} already present{others}, {bad} rejected"))?;
        match bad {
            0 => Ok(()),
            1 => Err(Failure::new("1 row was rejected")),
            _ => Err(Failure::new(format!("{bad} rows were rejected"))),
        }
    }

    fn note_bad(&mut self, place: &str, reason: &str) {
        self.counts.bad += 1;
        let line = format!("{place}: {reason}");
        self.warn_of_row(
            self.counts.bad,
            &line,
            "additional rejected rows are counted but not listed",
        );
    }

    /// Prints a message about a row, if it is one of the first; then once that there are more.
    fn warn_of_row(&self, number: usize, line: &str, more: &str) {
        match number {
            ..=SHOWN_MAX => self.warn(line),
            number if number == SHOWN_MAX + 1 => self.warn(more),
            _ => {}
        }
    }

    fn warn(&self, line: &str) {
        self.bar.suspend(|| print_note(line));
    }
}
