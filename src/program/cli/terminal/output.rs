//! Prints results: tables for users, JSON for programs.

use std::fmt::Display;
use std::io::IsTerminal;

use clap::{Args, ValueEnum};
use comfy_table::Row;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde::Serialize;

use crate::cli::Failure;
use crate::cli::terminal::local_time::localised;
pub(crate) use crate::cli::terminal::table::{Listing, properties, table};

/// Chooses the form of a listing.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct FormatArgs {
    /// How to print the answer
    #[arg(long, value_enum, default_value_t = Format::Table)]
    pub(crate) format: Format,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// For people
    Table,
    /// For programs
    Json,
}

impl FormatArgs {
    /// Prints `value` as JSON, or as the table that `table` makes.
    pub(crate) fn print<T: Serialize>(
        self,
        value: &T,
        table: impl FnOnce(&T) -> Listing,
    ) -> Result<(), Failure> {
        match self.format {
            Format::Json => print_exactly(&serde_json::to_string_pretty(value)?),
            Format::Table => print_exactly(&with_local_times(table(value)).to_string()),
        }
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
                let text = serde_json::to_string_pretty(page)?;
                let rows = text.trim_start_matches('[').trim_end_matches("\n]");
                write_out(&format!("{}{rows}", if is_first { "[" } else { "," }))
            }
            Format::Table => {
                let text = with_local_times((self.table)(page)).to_string();
                // On a terminal, the headings come again with each page; programs expect them once.
                let rows = match text.split_once('\n') {
                    Some((_, rows)) if !is_first && !std::io::stdout().is_terminal() => rows,
                    _ => &text,
                };
                write_out(&format!("{}\n", rows.trim_end()))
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

/// Converts the times, before the widths of the columns are measured.
fn with_local_times(mut table: Listing) -> Listing {
    for row in table.row_iter_mut() {
        let cells = row.cell_iter().map(|cell| localised(&cell.content()));
        *row = Row::from(cells.collect::<Vec<_>>());
    }
    table
}

/// Prints text for users, with times in their time zone.
pub(crate) fn print_line(text: &str) -> Result<(), Failure> {
    print_exactly(&localised(text))
}

/// Prints text that programs may read to standard output.
pub(crate) fn print_exactly(text: &str) -> Result<(), Failure> {
    write_out(&format!("{}\n", text.trim_end())).map(drop)
}

/// Writes to standard output. It is no failure if the reader has ended, as with `| head`; then this
/// says `false`.
fn write_out(text: &str) -> Result<bool, Failure> {
    use std::io::{ErrorKind, Write};
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() == ErrorKind::BrokenPipe => Ok(false),
        written => Ok(written.map(|()| true)?),
    }
}

/// Prints rows for a spreadsheet, with the names of the columns first.
pub(crate) fn print_csv<T: Serialize>(rows: impl IntoIterator<Item = T>) -> Result<(), Failure> {
    let mut lines = csv::Writer::from_writer(Vec::new());
    rows.into_iter().try_for_each(|row| lines.serialize(row))?;
    print_exactly(&String::from_utf8_lossy(&lines.into_inner()?))
}

/// Formats a count: `1 user`, `2 users`.
pub(crate) fn counted<N: Display + PartialEq + From<u8>>(number: N, noun: &str) -> String {
    let ending = if number == N::from(1) { "" } else { "s" };
    format!("{number} {noun}{ending}")
}

/// Changes a text that a spreadsheet would run as a formula: outsiders may have written it.
pub(crate) fn inert(text: String) -> String {
    if text.starts_with(['=', '+', '-', '@']) { format!("'{text}") } else { text }
}

/// Creates a progress bar up to `length`. `behind` is the text after it, as a template of
/// indicatif. Without a terminal, nothing is drawn.
pub(crate) fn progress_bar(length: u64, behind: &str) -> ProgressBar {
    let bar = ProgressBar::new(length);
    if !std::io::stderr().is_terminal() {
        bar.set_draw_target(ProgressDrawTarget::hidden());
    }
    if let Ok(style) =
        ProgressStyle::with_template(&format!("{{bar:30}} {{percent:>3}} %  {behind}"))
    {
        bar.set_style(style);
    }
    bar
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_thing_is_not_many() {
        let said = [0_usize, 1, 2].map(|number| counted(number, "user"));
        assert_eq!(said, ["0 users", "1 user", "2 users"]);
    }
}
