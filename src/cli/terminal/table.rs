//! Fits tables to the terminal.
//!
//! People copy names, addresses and keys from tables. So a table is never broken within a word: if
//! there is no room for all columns, the least important ones are left out. Where no terminal is,
//! as in a pipe, everything is shown.

use std::fmt;

use comfy_table::{Column, ColumnConstraint, Row, Table, Width, presets};
use watchword_base::output::{escaped, escaped_lines};

use crate::terminal::local_time::localised;

/// Lines of up to this many characters are not broken at all, such as `not ready` or `12 ms ago`.
const WHOLE: usize = 12;

/// A table for people. It escapes control characters before it measures its columns.
#[derive(Debug)]
pub struct Listing {
    table: Table,
    /// Headings of the columns that may be left out, the least important first.
    spare: &'static [&'static str],
}

/// Creates a table with these column headings.
pub fn table(heads: &[&str]) -> Listing {
    let mut table = Table::new();
    table.load_style(presets::NOTHING).set_header(heads);
    Listing { table, spare: &[] }
}

/// Creates a table with two columns: names and values. A value may have several lines.
pub(crate) fn properties<'a>(rows: impl IntoIterator<Item = (&'a str, String)>) -> Listing {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    let mut listing = Listing { table, spare: &[] };
    for (name, value) in rows {
        listing.add_tall_row([name, value.as_str()]);
    }
    listing
}

impl Listing {
    /// Names the columns that may be left out, the least important first.
    pub fn sparing(mut self, spare: &'static [&'static str]) -> Self {
        self.spare = spare;
        self
    }

    /// Adds a row. A line feed in a cell is escaped, so no value can pose as a row.
    pub fn add_row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        self.table.add_row(cells.into_iter().map(|cell| escaped(cell.as_ref()).into_owned()));
    }

    /// Adds several such rows.
    pub(crate) fn add_rows<const N: usize>(&mut self, rows: impl IntoIterator<Item = [String; N]>) {
        rows.into_iter().for_each(|row| self.add_row(row));
    }

    /// Adds a row whose cells may have several lines.
    pub(crate) fn add_tall_row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        self.table.add_row(cells.into_iter().map(|cell| escaped_lines(cell.as_ref()).into_owned()));
    }

    pub(crate) fn has_rows(&self) -> bool {
        self.table.row_count() > 0
    }

    /// Converts the times, before the widths of the columns are measured.
    pub(crate) fn with_local_times(mut self) -> Self {
        for row in self.table.row_iter_mut() {
            let cells = row.cell_iter().map(|cell| localised(&cell.content()));
            *row = Row::from(cells.collect::<Vec<_>>());
        }
        self
    }
}

impl fmt::Display for Listing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Some terminals say that they have no width.
        let Some(room) = self.table.width().filter(|room| *room > 0) else {
            return write!(f, "{}", self.table);
        };
        let (widths, left_out) = fit(&self.table, room, self.spare);
        let mut table = self.table.clone();
        table.set_constraints(widths.into_iter().map(|width| match width {
            Some(width) => ColumnConstraint::Absolute(Width::Fixed(width)),
            None => ColumnConstraint::Hidden,
        }));
        f.write_str(&table.trim_fmt())?;
        match left_out {
            [] => Ok(()),
            left_out => {
                let left_out = left_out.join(", ");
                write!(f, "\n\nhidden columns: {left_out}; use --format json to see all")
            }
        }
    }
}

/// How wide a column must be at least, and how wide its text is. Both include the space around it.
#[derive(Clone, Copy)]
struct Span {
    least: u16,
    most: u16,
}

/// Returns the width of each column, or `None` if it is left out, and the headings of these.
fn fit<'s>(table: &Table, room: u16, spare: &'s [&'s str]) -> (Vec<Option<u16>>, &'s [&'s str]) {
    let heads: Vec<_> = table.header().into_iter().flat_map(Row::cell_iter).collect();
    let is_in = |column: usize, left_out: &[&str]| {
        heads.get(column).is_none_or(|head| !left_out.contains(&head.content().as_str()))
    };
    let mut found = (Vec::new(), spare);
    for whole in [WHOLE, 0] {
        let spans = spans(table, whole);
        for count in 0..=spare.len() {
            let left_out = spare.get(..count).unwrap_or_default();
            let spans = spans.iter().enumerate();
            let shown = spans.map(|(column, span)| is_in(column, left_out).then_some(*span));
            found = (divided(&shown.collect::<Vec<_>>(), room), left_out);
            let needed: usize = found.0.iter().flatten().map(|width| usize::from(*width)).sum();
            if needed <= usize::from(room) {
                return found;
            }
        }
    }
    // A word is wider than the terminal, which then breaks the lines itself, but copies them whole.
    found
}

/// Measures the columns. Lines of up to `whole` characters stay whole, and so does the first column.
fn spans(table: &Table, whole: usize) -> Vec<Span> {
    let broken = |line: &str| match line.chars().count() <= whole {
        true => line.to_owned(),
        false => line.replace(' ', "\n"),
    };
    let mut words = Table::new();
    for row in table.header().into_iter().chain(table.row_iter()) {
        let cells = row.cell_iter().enumerate().map(|(column, cell)| match column {
            0 => cell.content(),
            _ => cell.content().lines().map(broken).collect::<Vec<_>>().join("\n"),
        });
        words.add_row(cells.collect::<Vec<_>>());
    }
    let widths =
        words.column_max_content_widths().into_iter().zip(table.column_max_content_widths());
    let columns = table.column_iter().map(Column::padding_width).zip(widths);
    columns
        .map(|(padding, (least, most))| Span {
            least: least.saturating_add(padding),
            most: most.saturating_add(padding),
        })
        .collect()
}

/// Divides `room`: each column gets what it needs, and the narrowest ones grow first.
fn divided(columns: &[Option<Span>], room: u16) -> Vec<Option<u16>> {
    let mut widths: Vec<_> = columns.iter().map(|span| span.map(|span| span.least)).collect();
    let needed = widths.iter().flatten().fold(0_u16, |sum, width| sum.saturating_add(*width));
    for _ in needed..room {
        let growing = widths.iter_mut().zip(columns).filter_map(|(width, span)| {
            let (width, span) = (width.as_mut()?, span.as_ref()?);
            (*width < span.most).then_some(width)
        });
        match growing.min() {
            Some(narrowest) => *narrowest += 1,
            None => break,
        }
    }
    widths
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members() -> Listing {
        let heads = ["NODE", "STATE", "ADDRESS", "LAST CONTACT", "ADMITTED", "PROBLEM"];
        let mut table = table(&heads).sparing(&["ADMITTED", "LAST CONTACT"]);
        let admitted = "2026-12-22T20:00:00+01:00";
        let problem = "Connection refused at node2.example.org:7400";
        table.add_row(["1", "ready", "node1.example.org:7400", "0 ms ago", admitted, ""]);
        table.add_row(["2", "not ready", "node2.example.org:7400", "never", admitted, problem]);
        table
    }

    fn shown(mut listing: Listing, width: u16) -> String {
        listing.table.set_width(width);
        listing.to_string()
    }

    #[test]
    fn no_word_is_broken_and_the_least_important_columns_go_first() {
        for (width, left_out) in [
            (200, ""),
            (100, "hidden columns: ADMITTED"),
            (80, "hidden columns: ADMITTED"),
            (70, "hidden columns: ADMITTED, LAST CONTACT"),
        ] {
            let text = shown(members(), width);
            for word in ["not ready", "node1.example.org:7400", "node2.example.org:7400"] {
                assert!(text.contains(word), "{width}: {text}");
            }
            assert!(text.lines().all(|line| line.chars().count() <= usize::from(width)), "{text}");
            let told = text.lines().last().and_then(|line| line.split_once(';'));
            assert_eq!(told.map_or("", |(told, _)| told), left_out, "{text}");
        }
    }

    #[test]
    fn a_word_that_is_wider_than_the_terminal_stays_whole() {
        let key = "a1".repeat(50);
        let text = shown(properties([("key", key.clone()), ("until", "tomorrow".to_owned())]), 80);
        assert!(text.contains(&key) && text.lines().count() == 2, "{text}");
    }

    #[test]
    fn long_texts_are_broken_at_spaces() {
        let mut settings = table(&["SETTING", "MEANING"]);
        settings.add_row(["lockout.password_failures", &"how many wrong words ".repeat(9)]);
        let text = shown(settings, 60);
        assert!(text.contains("lockout.password_failures"), "{text}");
        assert!(text.split_whitespace().all(|word| !word.starts_with("ords")), "{text}");
        assert!(text.lines().all(|line| line.chars().count() <= 60), "{text}");
    }

    #[test]
    fn a_value_moves_no_cursor_and_begins_no_row() {
        let mut logins = table(&["FROM"]);
        logins.add_row(["\x1b[2J\r\n\u{202e}"]);
        let text = shown(logins, 80);
        assert_eq!(text.lines().nth(1).map(str::trim), Some(r"\u{1b}[2J\r\n\u{202e}"), "{text}");
    }

    #[test]
    fn without_a_terminal_everything_is_there() {
        let text = members().to_string();
        assert!(
            text.contains("ADMITTED") && text.contains("Connection refused at node2"),
            "{text}"
        );
    }
}
