//! The records of a CSV file (RFC 4180), each with the line where it begins.
//!
//! The `csv` crate is not enough here. If a quote is never closed, it reads the rest of the file as
//! one field, and so silently loses all later rows. It also gives wrong line numbers after blank
//! lines.

use std::collections::VecDeque;
use std::io::{self, Read};

use watchword_base::text::Lines;

/// A field with more lines than this has lost its closing quote.
const FIELD_LINES_MAX: usize = 100;
/// The longest line, and the longest record of several lines. A field takes up to thirty times the
/// memory of its text. Exports of directories have photos in some rows.
pub(super) const RECORD_BYTES_MAX: usize = 1024 * 1024;
/// How many rows are looked at in advance, where one row does not tell enough.
const SAMPLE_LINES: usize = 1_000;
/// Where lines are long, fewer are looked at.
const SAMPLE_BYTES: usize = 4 * 1024 * 1024;

/// A quote is in the wrong place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum QuoteError {
    /// It opens a field and nothing closes it.
    Open,
    /// It closes a field that continues.
    Within,
    /// It opens a field that ends some lines later. One of them looks like a row.
    Around,
}

/// A record that the caller has looked at, and can now take.
pub(super) struct RawRecord {
    /// The number of its lines.
    pub(super) lines: usize,
    /// The fields, up to the first quote in a wrong place. Those without quotes have lost the
    /// blanks around them.
    pub(super) fields: Vec<String>,
    /// The places of the fields that have lost blanks.
    pub(super) padded: Vec<usize>,
    /// What is wrong with its quotes.
    pub(super) flaw: Option<QuoteError>,
}

/// Lets the caller look at a record before taking it, because the caller must first find the
/// separator.
pub(super) struct RecordReader<R> {
    lines: Lines<R>,
    ahead: VecDeque<String>,
    /// The number of the next line.
    number: u64,
}

impl<R: Read> RecordReader<R> {
    pub(super) fn new(lines: Lines<R>) -> Self {
        Self { lines: lines.with_line_limit(RECORD_BYTES_MAX), ahead: VecDeque::new(), number: 1 }
    }

    /// The line where the next record begins, as an editor counts.
    pub(super) fn number(&self) -> u64 {
        self.number
    }

    pub(super) fn code_page(&self) -> Option<&'static str> {
        self.lines.code_page()
    }

    /// Whether the last line has no end. It is known when all lines are read.
    pub(super) fn is_cut(&self) -> bool {
        self.lines.is_cut()
    }

    /// The line that is `at` lines ahead.
    pub(super) fn line(&mut self, at: usize) -> io::Result<Option<&str>> {
        while self.ahead.len() <= at {
            match self.lines.next_line()? {
                Some(line) => self.ahead.push_back(line),
                None => return Ok(None),
            }
        }
        Ok(self.ahead.get(at).map(String::as_str))
    }

    /// Reads some lines in advance, and returns how many there are.
    pub(super) fn sample(&mut self) -> io::Result<usize> {
        let (mut lines, mut bytes) = (0, 0);
        while lines < SAMPLE_LINES && bytes < SAMPLE_BYTES {
            let Some(line) = self.line(lines)? else { break };
            bytes += line.len();
            lines += 1;
        }
        Ok(lines)
    }

    /// Skips `lines` lines.
    pub(super) fn take(&mut self, lines: usize) {
        self.number += self.ahead.drain(..lines.min(self.ahead.len())).count() as u64;
    }

    /// The fields of the line that is `at` lines ahead, as if it were a record of its own.
    pub(super) fn peek(&mut self, at: usize, separator: char) -> io::Result<Option<Vec<String>>> {
        Ok(self.line(at)?.map(|line| split(line, separator).fields))
    }

    /// The next record, if `separator` stands between fields. If its quotes are wrong, it is one
    /// line, and the lines after it are records of their own.
    ///
    /// A quote that somebody has forgotten may be closed by the next one, many rows later. So a
    /// field must not contain a line that looks like a row with as many fields as there are
    /// `columns`.
    pub(super) fn look(
        &mut self,
        separator: char,
        columns: Option<usize>,
    ) -> io::Result<Option<RawRecord>> {
        let Some(first) = self.line(0)? else { return Ok(None) };
        let begun = split(first, separator);
        if begun.flaw != Some(QuoteError::Open) {
            return Ok(Some(begun));
        }
        let mut text = first.to_owned();
        // The field that goes on in the next line.
        let mut place = begun.fields.len();
        let mut is_around = false;
        for lines in 2..=FIELD_LINES_MAX {
            let Some(line) = self.line(lines - 1)? else { break };
            if text.len() + line.len() > RECORD_BYTES_MAX {
                break;
            }
            let alone = split(line, separator);
            let is_row = alone.flaw.is_none() && Some(alone.fields.len()) == columns;
            text.push('\n');
            text += line;
            // The line begins within quotes, so the lines before it need not be split again.
            let continued = split(&format!("\"{line}"), separator);
            match continued.flaw {
                Some(QuoteError::Open) => {
                    is_around |= is_row;
                    place += continued.fields.len();
                }
                None => {
                    // If the first field ends in the last line, that line has as many as a row.
                    is_around |= is_row && (place > 0 || columns == Some(1));
                    let flaw = is_around.then_some(QuoteError::Around);
                    return Ok(Some(RawRecord { lines, flaw, ..split(&text, separator) }));
                }
                // The quote belongs to a later field.
                Some(QuoteError::Within | QuoteError::Around) => break,
            }
        }
        Ok(Some(begun))
    }
}

/// Splits a record that has one line, or is put together to one. Blanks around fields do not count,
/// unless they are in quotes.
pub(super) fn split(text: &str, separator: char) -> RawRecord {
    let mut found = RawRecord { lines: 1, fields: Vec::new(), padded: Vec::new(), flaw: None };
    let mut rest = text;
    loop {
        let Some(quoted) = rest.trim_start_matches(' ').strip_prefix('"') else {
            let (field, behind) = rest.split_once(separator).unzip();
            let field = field.unwrap_or(rest);
            if field.trim() != field {
                found.padded.push(found.fields.len());
            }
            found.fields.push(field.trim().to_owned());
            match behind {
                Some(behind) => rest = behind,
                None => return found,
            }
            continue;
        };
        let Some((field, behind)) = unquote(quoted) else {
            return RawRecord { flaw: Some(QuoteError::Open), ..found };
        };
        found.fields.push(field);
        let behind = behind.trim_start_matches(' ');
        match behind.strip_prefix(separator) {
            Some(behind) => rest = behind,
            None if behind.is_empty() => return found,
            None => return RawRecord { flaw: Some(QuoteError::Within), ..found },
        }
    }
}

/// The text of a field after its opening quote, and what follows its closing quote. Two quotes
/// within the field mean one.
fn unquote(text: &str) -> Option<(String, &str)> {
    let (mut field, mut rest) = (String::new(), text);
    loop {
        let (part, behind) = rest.split_once('"')?;
        field += part;
        match behind.strip_prefix('"') {
            Some(behind) => {
                field.push('"');
                rest = behind;
            }
            None => return Some((field, behind)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use watchword_base::text::CodePages;

    fn records(text: &str) -> Vec<(u64, Result<Vec<String>, QuoteError>)> {
        let mut records = RecordReader::new(Lines::new(text.as_bytes(), CodePages::default()));
        let next = || {
            let found = records.look(';', Some(3)).expect("reads")?;
            let line = records.number();
            records.take(found.lines);
            Some((line, found.flaw.map_or(Ok(found.fields), Err)))
        };
        std::iter::from_fn(next).collect()
    }

    fn fields(fields: &[&str]) -> Result<Vec<String>, QuoteError> {
        Ok(fields.iter().map(|field| (*field).to_owned()).collect())
    }

    #[test]
    fn fields_are_read_as_spreadsheets_write_them() {
        let text = "a; b ;\"c;\"\"d\"\"\"; \"e\" \n5\" disk;x\n\"two\r\nlines\";y;\n\nz\n";
        let expected = [
            (1, fields(&["a", "b", "c;\"d\"", "e"])),
            (2, fields(&["5\" disk", "x"])),
            (3, fields(&["two\nlines", "y", ""])),
            (5, fields(&[""])),
            (6, fields(&["z"])),
        ];
        assert_eq!(records(text), expected);
    }

    #[test]
    fn a_quote_that_nobody_closes_costs_its_own_line_alone() {
        for text in ["a;\"b\nc;d\n", "a;\"b\nc;d\ne;\"f\"\n"] {
            let records = records(text);
            assert_eq!(records[..2], [(1, Err(QuoteError::Open)), (2, fields(&["c", "d"]))]);
        }
        assert_eq!(records("\"a\"b;c\nd\n"), [(1, Err(QuoteError::Within)), (2, fields(&["d"]))]);
    }

    #[test]
    fn a_quote_that_the_next_one_closes_swallows_no_rows() {
        let around = (1, Err(QuoteError::Around));
        for text in ["a;b;\"c\nd;e;\nf;g;5\"\nx;y;z\n", "a;b;\"c\nf;g;5\"\nx;y;z\n"] {
            let records = records(text);
            assert_eq!(records.first(), Some(&around), "{text}");
            assert_eq!(records.last().map(|(_, last)| last), Some(&fields(&["x", "y", "z"])));
        }
        for text in ["\"a\nb\";c;d\n", "a;\"one; two\nthree\";d\n", "a;b;\"c\n\nd; e\"\n"] {
            assert!(records(text)[0].1.is_ok(), "{text}");
        }
    }

    #[test]
    fn a_sample_of_long_lines_has_few() {
        let text = format!("{}\n", "x".repeat(RECORD_BYTES_MAX)).repeat(6);
        let mut records = RecordReader::new(Lines::new(text.as_bytes(), CodePages::default()));
        assert_eq!(records.sample().expect("reads"), 4);
    }

    #[test]
    fn blanks_belong_to_a_field_in_quotes_alone() {
        let mut records =
            RecordReader::new(Lines::new(&b" a ;\" b \";c"[..], CodePages::default()));
        let found = records.look(';', None).expect("reads").expect("a record");
        assert_eq!((Ok(found.fields), found.padded), (fields(&["a", " b ", "c"]), vec![0]));
    }
}
