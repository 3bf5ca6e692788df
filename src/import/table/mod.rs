//! Tables as people have them: CSV files from spreadsheets, directories, staff departments and
//! makers of tokens.
//!
//! There is one reader for all of them. It finds the line that names the columns, and skips lines
//! that do not belong to the table. If it does not understand a row, it names the line and
//! continues. It refuses what may mean several things: nobody looks at each of a thousand rows
//! afterwards.

mod access;
mod attribute;
mod cell;
mod columns;
mod end_date;
mod error;
mod heading;
pub(crate) mod headless;
#[cfg(test)]
mod limit_tests;
pub(crate) mod list;
mod password;
mod person;
mod record;
mod row;
mod token;
mod user;

use std::collections::BTreeSet;
use std::io::Read;

use watchword_api::Country;
use watchword_base::text::{CodePages, Lines};

use access::Access;
use cell::narrow;
use columns::{Columns, LineKind, Titles};
use heading::{ACCESS, Column, Heading};
use password::Passwords;
use record::{QuoteError, RawRecord, RecordReader};
use row::{Row, bad};

pub use attribute::ATTRIBUTE_PREFIX;
pub use error::RowError;
pub(crate) use row::check_cell;
pub use token::read_tokens;
pub(crate) use token::{AppRow, read_app_tokens, token_columns};
pub use user::read_rows;

/// Possible separators of columns. Spreadsheets use that of the country.
const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];
/// The most rows of a table. The name or serial number of each is kept, to find duplicates.
const ROWS_MAX: usize = 1_200_000;

/// The facts about a file that the administrator knows, but the file does not contain.
#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The encodings that it may have.
    pub pages: CodePages,
    /// The country of phone numbers that do not name theirs.
    pub country: Option<Country>,
}

/// A row with its line.
type Numbered<T> = (u64, Result<T, RowError>);
/// Makes something of a row, or says why that is not possible. If there is an error already, it
/// returns that one, but first notes whom the row is about: no other row may take that place.
type Parse<T> = Box<dyn FnMut(u64, &Row<'_>, Option<RowError>) -> Result<T, RowError>>;
/// The columns that a kind of table may have. The first one must be there.
type Known = &'static [&'static [Column]];

/// The rows of a table, with the lines where they begin.
pub struct Rows<R, T> {
    records: RecordReader<R>,
    known: Known,
    columns: Columns,
    /// Lines with text above the names of the columns.
    titles: u64,
    parse: Parse<T>,
    has_failed: bool,
    /// How many rows were read.
    row_count: usize,
    /// Whether each row has a separator behind its last field, as the heading has none there.
    has_surplus: Option<bool>,
    /// Where a quote opens that has swallowed rows, and the line behind them.
    quoted: Option<(u64, u64)>,
    passwords: Passwords,
    has_ambiguous_end: bool,
    /// The places of the columns that have said whether a user is disabled, in some row so far.
    stating: BTreeSet<usize>,
    /// Whether the latest row has said so.
    has_state: bool,
}

impl<R: Read, T> Rows<R, T> {
    /// Finds the names of the columns in `file`. The first of the `known` ones must be there.
    fn open(file: R, pages: CodePages, known: Known, parse: Parse<T>) -> Result<Self, RowError> {
        let mut records = RecordReader::new(Lines::new(file, pages));
        let mut titles = Titles::default();
        let columns = Columns::find(&mut records, &mut titles, known)?;
        attribute::check_heading(&columns.heading)?;
        columns.check_unused(&mut records)?;
        Ok(Self {
            records,
            known,
            columns,
            titles: titles.count(),
            parse,
            has_failed: false,
            row_count: 0,
            has_surplus: None,
            quoted: None,
            passwords: Passwords::default(),
            has_ambiguous_end: false,
            stating: BTreeSet::new(),
            has_state: false,
        })
    }

    /// Returns notes about unused parts of the file, in whole sentences.
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.titles > 0 {
            let lines = if self.titles == 1 { "line" } else { "lines" };
            let titles = self.titles;
            notes.push(format!("skipped {titles} {lines} above the header row"));
        }
        let Columns { heading, names, .. } = &self.columns;
        // Only the rows tell what such a column holds; see `doubts`.
        let is_open = |place: usize| self.regions().any(|(other, _)| other == place);
        let unused = heading.unused.iter().filter(|(place, _)| !is_open(*place));
        let mut unused: Vec<&str> = unused.map(|(_, name)| name.as_str()).collect();
        // A serial number alone enrols nothing.
        let serial = heading.place("serial").filter(|_| !heading.has_keys());
        unused.extend(serial.and_then(|place| names.get(place)).map(String::as_str));
        if !unused.is_empty() {
            notes.push(format!("ignored columns: {}", unused.join(", ")));
        }
        notes
    }

    /// Returns what looks odd about the rows that were read, in whole sentences. It is known when
    /// all rows are read.
    pub fn doubts(&self) -> Vec<String> {
        let cut = "the last line has no line break, so the file may be truncated; check that all rows are \
         present and complete";
        let flaw = match self.row_count {
            0 => Some("the file has a header row but no data rows"),
            _ => self.records.is_cut().then_some(cut),
        };
        let unused = self.regions().filter(|(place, _)| !self.stating.contains(place));
        let unused = unused.map(|(_, name)| {
            format!(
                "column {name} was ignored: it does not indicate whether users are enabled or \
             disabled"
            )
        });
        let mut doubts = Vec::from_iter(flaw.map(str::to_owned));
        doubts.extend(self.passwords.doubt());
        if self.has_ambiguous_end {
            doubts.push(end_date::AMBIGUITY.to_owned());
        }
        doubts.extend(unused);
        doubts
    }

    /// The columns such as `State`, which hold either the user's state or a part of a country.
    fn regions(&self) -> impl Iterator<Item = (usize, &str)> {
        let all = self.columns.heading.access.iter();
        all.filter(|(access, ..)| *access == Access::Region)
            .map(|(_, at, name)| (*at, name.as_str()))
    }

    /// Whether the latest row says if its user is enabled. If not, a new user is, and one who exists
    /// must stay as before.
    pub fn has_state(&self) -> bool {
        self.has_state
    }

    /// Our names of the columns that the table has.
    pub fn columns(&self) -> Vec<String> {
        let Heading { columns, access, .. } = &self.columns.heading;
        let access = (!access.is_empty()).then_some(ACCESS);
        columns.iter().map(|(name, _)| *name).chain(access).map(str::to_owned).collect()
    }

    /// Ignores a column.
    #[must_use]
    pub fn without(mut self, column: &str) -> Self {
        self.columns.heading.columns.retain(|(name, _)| *name != column);
        self
    }

    /// The code page of the file, if it is not Unicode. It is known when all rows are read.
    pub fn code_page(&self) -> Option<&'static str> {
        self.records.code_page()
    }

    fn next_row(&mut self) -> Result<Option<Numbered<T>>, RowError> {
        if let Some(line) = self.next_quoted()? {
            return Ok(Some(line));
        }
        let (separator, width) = (self.columns.separator, self.columns.names.len());
        while let Some(found) = self.records.look(separator, Some(width))? {
            let line = self.records.number();
            match found.flaw.is_none().then(|| self.columns.kind_of(&found.fields, self.known)) {
                Some(LineKind::Nothing) => {
                    self.records.take(found.lines);
                    continue;
                }
                Some(LineKind::OtherHeading) => return Err(RowError::HeadingAgain),
                Some(LineKind::Row) | None => {}
            }
            if self.row_count == ROWS_MAX {
                return Err(RowError::TooLong(ROWS_MAX));
            }
            self.row_count += 1;
            let end = line + found.lines as u64;
            let flaw = match found.flaw {
                None => self.check_length(&found)?,
                Some(QuoteError::Open) => Some(RowError::QuoteOpen),
                Some(QuoteError::Around) => Some(RowError::QuoteAround(end - 1)),
                Some(QuoteError::Within) => Some(RowError::QuoteWithin),
            };
            let row = self.read(line, &found.fields, &found.padded, flaw);
            if found.flaw == Some(QuoteError::Around) {
                self.quoted = Some((line, end));
                self.records.take(1);
            } else {
                self.records.take(found.lines);
            }
            return Ok(Some((line, row)));
        }
        Ok(None)
    }

    /// The next line with text that a quote has swallowed. It may be a row, so it must be named.
    fn next_quoted(&mut self) -> Result<Option<Numbered<T>>, RowError> {
        let Some((opened, end)) = self.quoted else { return Ok(None) };
        while self.records.number() < end {
            let line = self.records.number();
            let fields = self.records.peek(0, self.columns.separator)?.unwrap_or_default();
            self.records.take(1);
            if fields.iter().any(|field| !field.is_empty()) {
                let row = self.read(line, &fields, &[], Some(RowError::Quoted(opened)));
                return Ok(Some((line, row)));
            }
        }
        self.quoted = None;
        Ok(None)
    }

    /// Makes something of the fields of a row, unless a `flaw` was found already.
    fn read(
        &mut self,
        line: u64,
        fields: &[String],
        padded: &[usize],
        flaw: Option<RowError>,
    ) -> Result<T, RowError> {
        let heading = &self.columns.heading;
        let password = heading.place("password");
        let fields: Vec<String> = (0..)
            .zip(fields)
            .map(|(place, field)| match Some(place) == password {
                true => field.clone(),
                false => narrow(field),
            })
            .collect();
        // Where the names have blanks around them, too, these only make the file easier to read.
        let padded: &[usize] = if self.columns.is_padded { &[] } else { padded };
        let row = Row { heading, fields: &fields, padded };
        let flaw = flaw.or_else(|| row.check().err());
        self.passwords.note(row.secret("password").filter(|_| flaw.is_none()));
        self.has_ambiguous_end |= end_date::is_ambiguous(&row);
        let stating = access::stating(&row);
        self.has_state = !stating.is_empty();
        self.stating.extend(stating);
        (self.parse)(line, &row, flaw)
    }

    /// Returns why the fields of a row may stand in the wrong columns.
    fn check_length(&mut self, found: &RawRecord) -> Result<Option<RowError>, RowError> {
        let (length, width) = (found.fields.len(), self.columns.names.len());
        let Heading { columns, attributes, .. } = &self.columns.heading;
        let places = columns.iter().map(|(_, place)| place + 1);
        let needed = places.chain(attributes.iter().map(|(_, place)| place + 1)).max();
        let has_more = found.fields.iter().skip(width).any(|field| !field.is_empty());
        if has_more || needed.is_some_and(|needed| length < needed) {
            return Ok(Some(RowError::Fields(length, width)));
        }
        // Some programs write a separator behind the last field, but not in the heading. If only
        // some rows have one more, a field contains the separator.
        if length <= width {
            self.has_surplus.get_or_insert(false);
            return Ok(None);
        }
        let has_surplus = match self.has_surplus {
            Some(has_surplus) => has_surplus,
            None => self.columns.is_short_of(&mut self.records)?,
        };
        self.has_surplus = Some(has_surplus);
        // People write a blank behind a comma, and programs do not.
        let is_written = !self.columns.is_padded && !found.padded.is_empty();
        let is_shifted = !has_surplus || is_written;
        Ok(is_shifted.then_some(RowError::Shifted(length, width, self.columns.separator)))
    }
}

impl<R: Read, T> Iterator for Rows<R, T> {
    type Item = (u64, Result<T, RowError>);

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        self.next_row().unwrap_or_else(|error| {
            self.has_failed = true;
            Some((self.records.number(), Err(error)))
        })
    }
}
