//! Finds the line that names the columns of a table, and what the names leave open.

use std::io::Read;

use super::cell::{bare, has_word, shown};
use super::heading::{Column, Heading};
use super::record::{RawRecord, RecordReader};
use super::token::unnamed;
use super::{Known, RowError, SEPARATORS};

/// How many lines may stand above the names of the columns.
pub(super) const TITLE_LINES_MAX: usize = 20;
/// The same with the blank ones.
const LINES_ABOVE_MAX: u64 = 1_000;
/// Columns that have a name. Spreadsheets may add thousands of empty ones.
const COLUMNS_MAX: usize = 1_000;
/// Names of columns that may as well be names of users: accounts for tests are called so.
const ACCOUNTS: &str = "user login account uid benutzer kennung usuario utente identifiant";

/// How the rows are built.
pub(super) struct Columns {
    pub(super) separator: char,
    /// The lines in which the columns are named.
    lines: usize,
    /// The table's names of its columns.
    pub(super) names: Vec<String>,
    /// Whether there are blanks around the names.
    pub(super) is_padded: bool,
    pub(super) heading: Heading,
}

/// A line below the names of the columns.
pub(super) enum LineKind {
    /// It may hold a record.
    Row,
    /// It is empty, or a line that some programs draw below the names. After somebody has joined two
    /// lists, the names may also be there once more.
    Nothing,
    /// It names other columns, or the same in another order.
    OtherHeading,
}

/// The lines with text above the names of the columns.
#[derive(Default)]
pub(super) struct Titles(Vec<String>);

impl Titles {
    pub(super) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    fn add(&mut self, line: String) {
        if is_text(&line) {
            self.0.push(line);
        }
    }
}

impl Columns {
    /// Takes the lines down to the names of the columns.
    pub(super) fn find<R: Read>(
        records: &mut RecordReader<R>,
        titles: &mut Titles,
        known: Known,
    ) -> Result<Self, RowError> {
        let first = known.iter().copied().flatten().next().map_or("", |Column(name, _)| *name);
        let mut told = None;
        while let Some(line) = records.line(0)?.map(str::to_owned) {
            if titles.0.len() >= TITLE_LINES_MAX || records.number() > LINES_ABOVE_MAX {
                break;
            }
            if let Some(separator) = told_separator(&line) {
                told = Some(separator);
                records.take(1);
                continue;
            }
            let separators = told.as_ref().map_or(&SEPARATORS[..], std::slice::from_ref);
            let Some(columns) = Self::look(records, separators, known)? else {
                titles.add(line);
                records.take(1);
                continue;
            };
            let number = records.number();
            records.take(columns.lines);
            if columns.is_title(records, separators, known)? {
                titles.add(line);
                continue;
            }
            if let Some(cell) = columns.may_be_row(&titles.0, first) {
                return Err(RowError::LateHeading { line: number, cell, first });
            }
            return Ok(columns);
        }
        Err(RowError::NoFirstColumn(first))
    }

    /// Reads the next record as the names of columns, if it is that, with the separator that finds
    /// most of the `known` ones.
    fn look<R: Read>(
        records: &mut RecordReader<R>,
        separators: &[char],
        known: Known,
    ) -> Result<Option<Self>, RowError> {
        let mut best: Option<Self> = None;
        for &separator in separators {
            let Some(RawRecord { lines, fields: names, padded, flaw: None }) =
                records.look(separator, None)?
            else {
                continue;
            };
            let names: Vec<String> = names.iter().map(|name| name.trim().to_owned()).collect();
            let named = names.iter().filter(|name| !name.is_empty()).count();
            if named == 0 {
                continue;
            }
            let Some(heading) = Heading::read(&names, known) else { continue };
            if named > COLUMNS_MAX {
                return Err(RowError::TooWide(COLUMNS_MAX));
            }
            let heading = heading.map_err(RowError::ColumnTwice)?;
            if best.as_ref().is_none_or(|best| heading.count() > best.heading.count()) {
                let is_padded = !padded.is_empty();
                best = Some(Self { separator, lines, names, is_padded, heading });
            }
        }
        Ok(best)
    }

    /// Whether these are no names of columns, but a title, or names for groups of columns. The next
    /// line tells: it names more columns, or has text where this one has none.
    fn is_title<R: Read>(
        &self,
        records: &mut RecordReader<R>,
        separators: &[char],
        known: Known,
    ) -> Result<bool, RowError> {
        while records.line(0)?.is_some_and(|line| !is_text(line)) {
            records.take(1);
        }
        let named = self.names.iter().filter(|name| !name.is_empty()).count();
        let below = records.peek(0, self.separator)?.unwrap_or_default();
        let filled = below.iter().filter(|field| !field.is_empty()).count();
        if named == 1 && self.names.len() > 1 && filled > 1 {
            return Ok(true);
        }
        // A row may have the same word twice.
        let below = Self::look(records, separators, known).ok().flatten();
        Ok(below.is_some_and(|below| below.heading.count() > self.heading.count()))
    }

    /// Returns the only name that we know if it may be a user's, and lines above look like rows.
    fn may_be_row(&self, titles: &[String], first: &str) -> Option<String> {
        let cell = self.names.get(self.heading.place(first)?)?;
        let filled = |fields: &[&str]| fields.iter().filter(|one| !one.trim().is_empty()).count();
        let names: Vec<&str> = self.names.iter().map(String::as_str).collect();
        let own = filled(&names);
        let is_like = |line: &String| {
            let fields: Vec<&str> = line.split(self.separator).collect();
            // A title has several words.
            filled(&fields) == own && (own > 1 || !line.trim().contains(' '))
        };
        let is_account = has_word(ACCOUNTS, &cell.to_lowercase()) && self.heading.count() == 1;
        (is_account && titles.iter().any(is_like)).then(|| shown(cell))
    }

    /// Refuses a table of tokens in which a column of unknown name says how passcodes are made.
    pub(super) fn check_unused<R: Read>(
        &self,
        records: &mut RecordReader<R>,
    ) -> Result<(), RowError> {
        if !self.heading.has_keys() || self.heading.unused.is_empty() {
            return Ok(());
        }
        let mut values = vec![Vec::new(); self.heading.unused.len()];
        for at in 0..records.sample()? {
            let Some(fields) = records.peek(at, self.separator)? else { break };
            for ((place, _), values) in self.heading.unused.iter().zip(&mut values) {
                let value = fields.get(*place).map_or("", |field| bare(field));
                values.extend(Some(value.to_owned()).filter(|value| !value.is_empty()));
            }
        }
        for ((_, column), values) in self.heading.unused.iter().zip(&values) {
            if let Some(meaning) = unnamed(&self.heading, values) {
                return Err(RowError::Unnamed { column: column.clone(), meaning });
            }
        }
        Ok(())
    }

    /// Whether all of the next rows have more fields than there are names.
    pub(super) fn is_short_of<R: Read>(
        &self,
        records: &mut RecordReader<R>,
    ) -> Result<bool, RowError> {
        for at in 0..records.sample()? {
            if records.line(at)?.is_some_and(|line| !is_text(line)) {
                continue;
            }
            let Some(fields) = records.peek(at, self.separator)? else { break };
            if fields.len() == self.names.len() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// What a line below the names of the columns is.
    pub(super) fn kind_of(&self, fields: &[String], known: Known) -> LineKind {
        let is_drawn =
            |field: &String| field.chars().all(|letter| matches!(letter, '-' | '=' | '+' | ' '));
        if fields.iter().all(is_drawn) || *fields == *self.names {
            return LineKind::Nothing;
        }
        match self.named_by(fields, known) {
            // The second list may have a byte order mark.
            Some(true) if fields.len() == self.names.len() => LineKind::Nothing,
            Some(false) => LineKind::OtherHeading,
            Some(true) | None => LineKind::Row,
        }
    }

    /// Whether a row names columns, and if so, whether these are the same ones. A single name may be
    /// that of a user, unless it has a byte order mark.
    fn named_by(&self, fields: &[String], known: Known) -> Option<bool> {
        let Column(_, aliases) = known.iter().copied().flatten().next()?;
        // Nearly all rows end here.
        if !Heading::may_be(fields, aliases) {
            return None;
        }
        let heading = Heading::read(fields, known)?.ok()?;
        let is_marked = fields.first().is_some_and(|field| field.starts_with('\u{feff}'));
        let is_same = self.heading.columns.iter().all(|column| heading.columns.contains(column))
            && self.heading.attributes.iter().all(|column| heading.attributes.contains(column));
        (heading.count() > 1 || is_marked).then_some(is_same)
    }
}

/// The separator in a first line such as `sep=;`, which Excel understands.
pub(super) fn told_separator(line: &str) -> Option<char> {
    let line = line.trim_matches('"');
    let (name, value) = line.split_at_checked(4)?;
    name.eq_ignore_ascii_case("sep=").then(|| value.chars().next())?
}

/// Whether a line is more than separators. PowerShell names the type of what it exports, which
/// nobody needs.
pub(super) fn is_text(line: &str) -> bool {
    !line.trim_matches(['"', ' ', ',', ';', '\t']).is_empty() && !line.starts_with("#TYPE")
}
