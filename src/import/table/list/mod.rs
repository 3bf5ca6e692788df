//! Lists of existing users, as people paste them from spreadsheets, emails and terminals.
//!
//! A list selects exactly the users whom it means, or names each line that it cannot place. Unlike
//! an import, it needs no header. This module knows no users: it says which cells to look up, and
//! judges the answers.

mod entry;
mod header;
mod line;
mod recipient;

use std::io;

use watchword_base::text::{CodePages, Lines};

use super::columns::told_separator;
use super::record::{QuoteError, RecordReader};
use header::Header;
use line::Context;

pub use entry::{Candidate, CellKind, ListCell, ListEntry, Placement, Unplaced};

/// Reads `lines`, and returns an entry for each row, recipient, title and header. `is_username`
/// tells a header from a user who is called like one.
///
/// # Errors
/// When a line is too long, or is no text.
pub fn read_list(
    lines: &[String],
    is_username: &dyn Fn(&str) -> bool,
) -> io::Result<Vec<ListEntry>> {
    let lines: Vec<String> = lines.iter().map(|line| cleaned(line)).collect();
    let text = lines.join("\n");
    let mut reader = ListReader {
        records: RecordReader::new(Lines::new(text.as_bytes(), CodePages::default())),
        context: Context::of(&lines, is_username),
        lines: &lines,
        first_header: header::find(&lines, is_username),
        header: None,
        entries: Vec::new(),
    };
    while reader.records.line(0)?.is_some() {
        let taken = reader.read_record()?;
        reader.records.take(taken);
    }
    Ok(reader.entries)
}

struct ListReader<'a> {
    records: RecordReader<&'a [u8]>,
    context: Context<'a>,
    lines: &'a [String],
    /// The index of the line with the first header.
    first_header: Option<usize>,
    /// The header above the next line. Joined lists and paged output have several.
    header: Option<Header>,
    entries: Vec<ListEntry>,
}

impl ListReader<'_> {
    /// Adds the entries of the next record, and returns the number of its lines.
    fn read_record(&mut self) -> io::Result<usize> {
        let number = self.records.number();
        let index = number as usize - 1;
        let Some(text) = self.lines.get(index).filter(|text| is_content(text)) else {
            return Ok(1);
        };
        if self.first_header.is_some_and(|first| index < first) {
            let cells = line::possible_names(&line::fields(text));
            self.entries.push(ListEntry::title(number, text, cells));
            return Ok(1);
        }
        let is_first = self.first_header == Some(index);
        if let Some(header) = Header::at(self.lines, index).filter(|it| is_first || it.is_certain())
        {
            let cells = header.doubtful_cells(self.context.is_username);
            self.entries.push(ListEntry::header(number, text, cells));
            self.header = Some(header);
            return Ok(1);
        }
        let table = self.header.as_ref().filter(|header| header.width() > 1);
        if let Some(header) = table.filter(|header| header.separator().is_none()) {
            self.entries.push(ListEntry::row(number, text, header.aligned_row(text)));
            return Ok(1);
        }
        if table.is_none()
            && self.header.as_ref().is_none_or(Header::has_users)
            && let Some(recipients) = recipient::read(text, self.context.is_one_paragraph)
        {
            let entry = |(text, clues)| ListEntry::row(number, text, Ok(clues));
            self.entries.extend(recipients.into_iter().map(entry));
            return Ok(1);
        }

        let separator = table.and_then(Header::separator).unwrap_or_else(|| line::separator(text));
        let Some(record) = self.records.look(separator, table.map(Header::width))? else {
            return Ok(1);
        };
        // Without a header, nothing tells a cell of several lines from a forgotten quotation mark.
        let flaw =
            record.flaw.or((table.is_none() && record.lines > 1).then_some(QuoteError::Open));
        if flaw.is_some() {
            let swallowed = (number..).zip(self.lines.iter().skip(index).take(record.lines));
            for (number, text) in swallowed.filter(|(_, text)| is_content(text)) {
                self.entries.push(ListEntry::row(number, text, Err(Unplaced::Quote)));
            }
            return Ok(record.lines);
        }
        let clues = match (table, &self.header) {
            (Some(table), _) => table.separated_row(&record),
            (None, Some(header)) => header
                .only_kind(text)
                .and_then(|kind| line::read(&record, separator, kind, &self.context)),
            (None, None) => line::read(&record, separator, CellKind::Any, &self.context),
        };
        self.entries.push(ListEntry::row(number, text, clues));
        Ok(record.lines)
    }
}

/// The line without byte order marks, and without what would end it early.
fn cleaned(line: &str) -> String {
    let is_break = |letter: char| {
        letter.is_control() && letter != '\t' || matches!(letter, '\u{2028}' | '\u{2029}')
    };
    line.replace('\u{feff}', "").replace(is_break, " ").trim_end().to_owned()
}

/// Whether a line is more than an empty row, a rule, or a hint for the program that opens the file.
fn is_content(line: &str) -> bool {
    let is_drawn = |letter: char| letter.is_whitespace() || "-=+|:,;\"".contains(letter);
    // A trimmed line has lost the tab behind `sep=`.
    let is_hint = line.trim_matches('"').len() <= "sep=;".len()
        && (told_separator(line).is_some() || line.eq_ignore_ascii_case("sep="));
    !line.chars().all(is_drawn) && !is_hint && !line.starts_with("#TYPE ")
}
