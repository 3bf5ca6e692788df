//! All output of the command line: tables for users, JSON and CSV for programs, notes on standard
//! error.
//!
//! Each function escapes control characters ([`watchword_base::output`]), so no command has to think
//! of that. Nothing else may print: clippy and `tests/tidy` check it.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::os::fd::AsFd;

use clap::{Args, ValueEnum};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use qrcode::QrCode;
use qrcode::render::unicode::Dense1x2;
use serde::Serialize;
use serde_json::Value;
pub use watchword_api::counted;
use watchword_base::output::csv::{self, Cell, Dialect};
use watchword_base::output::{escaped, escaped_lines, json};

use crate::Failure;
use crate::client::last_state;
use crate::terminal::local_time::localised;
pub(crate) use crate::terminal::table::properties;
pub use crate::terminal::table::{Listing, table};

/// Chooses the form of a listing.
#[derive(Args, Clone, Copy, Debug)]
pub struct FormatArgs {
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Table)]
    pub format: Format,
}

/// The forms of a listing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable table
    Table,
    /// Machine-readable JSON
    Json,
}

impl FormatArgs {
    /// Prints `value` as JSON, or as the table that `table` makes.
    pub fn print<T: Serialize>(
        self,
        value: &T,
        table: impl FnOnce(&T) -> Listing,
    ) -> Result<(), Failure> {
        match self.format {
            Format::Json => print_json(value),
            Format::Table => print_exactly(&table(value).with_local_times().to_string()),
        }
    }
}

/// Asks for a listing as a file for another program.
#[derive(Args, Clone, Copy, Debug)]
pub struct CsvArgs {
    /// Output as CSV (UTF-8)
    #[arg(long, conflicts_with = "format")]
    csv: bool,
    /// Output as CSV that opens correctly in Excel in any locale
    #[arg(long, conflicts_with = "format")]
    excel: bool,
}

impl CsvArgs {
    /// The kind of file, if one was asked for.
    pub fn dialect(self) -> Option<Dialect> {
        self.excel.then_some(Dialect::Excel).or(self.csv.then_some(Dialect::Plain))
    }
}

/// Prints a list that arrives page by page, so that a long one takes no more memory than a page.
pub(crate) struct Pages<T> {
    format: Format,
    table: fn(&[T]) -> Listing,
    /// How many rows were printed.
    rows: usize,
}

impl<T: Serialize> Pages<T> {
    pub(crate) fn new(args: FormatArgs, table: fn(&[T]) -> Listing) -> Self {
        Self { format: args.format, table, rows: 0 }
    }

    pub(crate) fn rows(&self) -> usize {
        self.rows
    }

    /// Prints a page. Says `false` if nobody reads on, as behind `| head`.
    pub(crate) fn add(&mut self, page: &[T]) -> Result<bool, Failure> {
        let is_first = self.rows == 0;
        self.rows += page.len();
        if page.is_empty() {
            return Ok(true);
        }
        match self.format {
            Format::Json => {
                let text = serde_json::to_string_pretty(&Dated::of(page)?)?;
                let rows = text.trim_start_matches('[').trim_end_matches("\n]");
                write_out(format!("{}{}", if is_first { "[" } else { "," }, json(rows)))
            }
            Format::Table => {
                let text = (self.table)(page).with_local_times().to_string();
                // On a terminal, the headings come again with each page; programs expect them once.
                let rows = match text.split_once('\n') {
                    Some((_, rows)) if !is_first && !io::stdout().is_terminal() => rows,
                    _ => &text,
                };
                write_out(format!("{}\n", rows.trim_end()))
            }
        }
    }

    /// Ends the list.
    pub(crate) fn end(self) -> Result<(), Failure> {
        match (self.format, self.rows) {
            (Format::Json, 0) => print_exactly("[]"),
            (Format::Json, _) => write_out("\n]\n").map(drop),
            (Format::Table, 0) => print_exactly(&(self.table)(&[]).to_string()),
            (Format::Table, _) => Ok(()),
        }
    }
}

/// A value for JSON. If it is from the last state of a node that is cut off, it says how old that
/// is. A list stays a list, so each of its items says it.
#[derive(Serialize)]
#[serde(untagged)]
enum Dated<T> {
    Fresh(T),
    Old(Value),
}

impl<T: Serialize> Dated<T> {
    fn of(value: T) -> serde_json::Result<Self> {
        let Some(age) = last_state::age() else { return Ok(Self::Fresh(value)) };
        let mut value = serde_json::to_value(value)?;
        let records = match &mut value {
            Value::Array(items) => items.as_mut_slice(),
            record => std::slice::from_mut(record),
        };
        for fields in records.iter_mut().filter_map(Value::as_object_mut) {
            fields.insert("state_age_seconds".to_owned(), age.as_secs().into());
        }
        Ok(Self::Old(value))
    }
}

/// Prints one line for users, with times in their time zone. A line feed in it is escaped, too.
pub fn print_line(line: &str) -> Result<(), Failure> {
    print_lines(&escaped(line.trim_end()))
}

/// Prints several lines for users. Make sure that outsiders cannot put a line feed into `text`.
pub fn print_lines(text: &str) -> Result<(), Failure> {
    print_exactly(&localised(text))
}

/// Prints lines that programs may read: times stay in UTC.
pub fn print_exactly(text: &str) -> Result<(), Failure> {
    write_out(format!("{}\n", escaped_lines(text.replace("\r\n", "\n").trim_end()))).map(drop)
}

/// Prints `value` as indented JSON.
pub(crate) fn print_json(value: &impl Serialize) -> Result<(), Failure> {
    write_out(format!("{}\n", json(&serde_json::to_string_pretty(&Dated::of(value)?)?))).map(drop)
}

/// Prints `value` as JSON on one line.
pub fn print_json_line(value: &impl Serialize) -> Result<(), Failure> {
    write_out(format!("{}\n", json(&serde_json::to_string(&Dated::of(value)?)?))).map(drop)
}

/// Prints a CSV file.
pub(crate) fn print_csv<const N: usize>(
    dialect: Dialect,
    headings: [&str; N],
    rows: impl IntoIterator<Item = [Cell; N]>,
) -> Result<(), Failure> {
    if dialect == Dialect::Excel && io::stdout().is_terminal() {
        return Err(Failure::new(
            "cannot write Excel output to a terminal; redirect it to a file: > FILE.csv",
        ));
    }
    let rows: Vec<_> = rows.into_iter().map(Vec::from).collect();
    write_out(csv::write(dialect, &headings, &rows)?).map(drop)
}

/// As [`print_csv`], for records of the history. If there is none, `--csv` prints an empty line and
/// no headings: scripts rely on that.
pub(crate) fn print_records<const N: usize>(
    dialect: Dialect,
    headings: [&str; N],
    rows: impl ExactSizeIterator<Item = [Cell; N]>,
) -> Result<(), Failure> {
    match (dialect, rows.len()) {
        (Dialect::Plain, 0) => print_exactly(""),
        _ => print_csv(dialect, headings, rows),
    }
}

/// Prints `uri` as a QR code, always dark on light, because many cameras cannot read the inverse.
pub(crate) fn print_qr_code(uri: &str) -> Result<(), Failure> {
    let code = match QrCode::new(uri.as_bytes()) {
        Ok(code) => code.render::<Dense1x2>().build(),
        Err(error) => return print_line(&format!("(no QR code: {error})")),
    };
    let (on, off) = if io::stdout().is_terminal() { ("\x1b[30;107m", "\x1b[0m") } else { ("", "") };
    let lines: Vec<_> = code.lines().map(|line| format!("{on}{line}{off}\n")).collect();
    write_out(lines.concat()).map(drop)
}

/// Prints one line to standard error: a warning, a hint, or why a command has failed.
pub fn print_note(line: &str) {
    write_error(&format!("{}\n", escaped(line.trim_end())));
}

/// Prints a question to standard error. The user answers on the same line.
pub(super) fn print_prompt(prompt: &str) {
    write_error(&escaped(prompt));
}

/// Prints a binary file. Unlike text, it is useless unless the reader gets all of it.
pub fn print_binary(bytes: &[u8]) -> Result<(), Failure> {
    if write_out(bytes)? { Ok(()) } else { Err(Failure::new("standard output was closed")) }
}

/// Whether a person reads standard output.
pub fn output_reaches_terminal() -> bool {
    io::stdout().is_terminal()
}

/// Whether standard output is redirected to a file.
pub(crate) fn output_reaches_file() -> bool {
    let output = io::stdout().as_fd().try_clone_to_owned().map(File::from);
    output.and_then(|output| output.metadata()).is_ok_and(|metadata| metadata.is_file())
}

/// Whether a person reads standard error.
pub(crate) fn notes_reach_terminal() -> bool {
    io::stderr().is_terminal()
}

/// Writes to standard output. It is no failure if the reader has ended, as with `| head`; then this
/// says `false`.
fn write_out(bytes: impl AsRef<[u8]>) -> Result<bool, Failure> {
    let mut out = io::stdout().lock();
    match out.write_all(bytes.as_ref()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        written => Ok(written.map(|()| true)?),
    }
}

fn write_error(text: &str) {
    // There is no other place to report that standard error is closed.
    drop(io::stderr().write_all(text.as_bytes()));
}

/// Creates a progress bar up to `length`. `behind` is the text after it, as a template of
/// indicatif. Without a terminal, nothing is drawn.
pub fn progress_bar(length: u64, behind: &str) -> ProgressBar {
    let bar = ProgressBar::new(length);
    if !notes_reach_terminal() {
        bar.set_draw_target(ProgressDrawTarget::hidden());
    }
    if let Ok(style) =
        ProgressStyle::with_template(&format!("{{bar:30}} {{percent:>3}} %  {behind}"))
    {
        bar.set_style(style);
    }
    bar
}
