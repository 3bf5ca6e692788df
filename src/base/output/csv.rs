//! The one writer of CSV files. The caller says what each value is; nothing here guesses a type.

use std::borrow::Cow;

use ::csv::{Terminator, WriterBuilder};

use super::plain;

/// The names of the months in English, German, French and Spanish.
const MONTHS: &str = "january february march april may june july august september october \
    november december januar jänner februar märz mrz mai juni juli oktober dezember janvier \
    février mars avril juin juillet août septembre octobre novembre décembre enero febrero marzo \
    abril mayo junio julio agosto septiembre octubre noviembre diciembre";
/// The words that Excel reads as truth values in those languages.
const TRUTHS: [&str; 8] = ["true", "false", "wahr", "falsch", "vrai", "faux", "verdadero", "falso"];
/// The longest text that Excel accepts inside a formula, in characters.
const FORMULA_TEXT_MAX: usize = 255;

/// Who reads a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// Programs: UTF-8, commas and line feeds.
    Plain,
    /// Excel: UTF-16 with a byte order mark, tabs and CR LF.
    ///
    /// Excel splits a UTF-8 file at the list separator of the reader's region, which is a semicolon
    /// in Germany and France, and which we cannot know. A first line `sep=,` overrides that, but
    /// makes Excel ignore the byte order mark. It splits UTF-16 at tabs in every region.
    Excel,
}

/// One value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Cell {
    /// Text. A spreadsheet must not run it, or read it as a number or a date.
    Text(String),
    /// A whole number.
    Number(u64),
    /// A share in percent.
    Percent(u64),
    /// `true` or `false`.
    Bool(bool),
    /// A time or a day in UTC, as RFC 3339 writes it. Empty if there is none.
    Time(String),
}

/// Writes the beginning of a file: the headings, and `rows` under them.
///
/// # Errors
/// When the rows differ in length.
pub fn write(
    dialect: Dialect,
    headings: &[impl AsRef<str>],
    rows: &[Vec<Cell>],
) -> std::io::Result<Vec<u8>> {
    let heading = |(column, heading): (usize, &str)| {
        let first = rows.first().and_then(|row| row.get(column));
        Cell::Text(match (dialect, first) {
            // Excel has no time zones, so the cells cannot say it.
            (Dialect::Excel, Some(Cell::Time(_))) => format!("{heading} (UTC)"),
            _ => heading.to_owned(),
        })
    };
    let headings = headings.iter().map(AsRef::as_ref).enumerate().map(heading).collect();
    let mark = match dialect {
        Dialect::Plain => Vec::new(),
        Dialect::Excel => vec![0xff, 0xfe],
    };
    Ok([mark, write_more(dialect, &[headings])?, write_more(dialect, rows)?].concat())
}

/// Writes further rows of a file.
///
/// # Errors
/// When the rows differ in length.
pub fn write_more(dialect: Dialect, rows: &[Vec<Cell>]) -> std::io::Result<Vec<u8>> {
    let mut builder = WriterBuilder::new();
    if dialect == Dialect::Excel {
        builder.delimiter(b'\t').terminator(Terminator::CRLF);
    }
    let mut file = builder.from_writer(Vec::new());
    for row in rows {
        file.write_record(row.iter().map(|cell| cell.field(dialect)))?;
    }
    let utf8 = file.into_inner().map_err(|error| error.into_error())?;
    Ok(match dialect {
        Dialect::Plain => utf8,
        Dialect::Excel => {
            String::from_utf8_lossy(&utf8).encode_utf16().flat_map(u16::to_le_bytes).collect()
        }
    })
}

impl Cell {
    fn field(&self, dialect: Dialect) -> String {
        match (self, dialect) {
            (Self::Number(number), _) => number.to_string(),
            (Self::Percent(share), _) => format!("{share}%"),
            (Self::Bool(is_so), _) => is_so.to_string(),
            (Self::Time(time), Dialect::Plain) => as_text(plain(time), dialect),
            // In this form Excel reads a time in every region.
            (Self::Time(time), Dialect::Excel) => {
                as_text(plain(time.replace('T', " ").trim_end_matches('Z')), Dialect::Plain)
            }
            (Self::Text(text), _) => as_text(plain(text), dialect),
        }
    }
}

/// Writes `text` so that it stays text. `user import` reads both disguises.
fn as_text(text: Cow<'_, str>, dialect: Dialect) -> String {
    if looks_like_formula(&text) {
        format!("'{text}")
    } else if dialect == Dialect::Excel && excel_converts(&text) {
        format!("=\"{text}\"")
    } else {
        text.into_owned()
    }
}

/// Whether `text` gets an apostrophe in front. Apostrophes that it has already count for nothing, so that
/// a reader can take exactly one away.
pub fn looks_like_formula(text: &str) -> bool {
    text.trim_start_matches('\'').trim_start().starts_with(['=', '+', '-', '@'])
}

/// Whether Excel, in some region, would turn `text` into a number, a date or a truth value. Such a
/// text has no quotation mark.
fn excel_converts(text: &str) -> bool {
    let text = text.trim().to_lowercase();
    if TRUTHS.contains(&text.as_str()) {
        return true;
    }
    let is_sign = |letter: char| letter.is_ascii_digit() || " .,:/-+%()$€£".contains(letter);
    let is_month =
        |word: &str| word.len() >= 3 && MONTHS.split(' ').any(|month| month.starts_with(word));
    let is_unit = |word: &str| ["", "e", "am", "pm"].contains(&word) || is_month(word);
    // Where the point separates thousands, 10.100.200.123 is a number. Other addresses are not.
    let is_address = text.parse::<std::net::Ipv4Addr>().is_ok()
        && text.split('.').skip(1).any(|group| group.len() < 3);
    text.contains(|letter: char| letter.is_ascii_digit())
        && text.split(is_sign).all(is_unit)
        && text.len() <= FORMULA_TEXT_MAX
        && !is_address
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(text: &str) -> Cell {
        Cell::Text(text.to_owned())
    }

    fn rows() -> [Vec<Cell>; 1] {
        let time = Cell::Time("2026-12-22T01:36:00Z".to_owned());
        [vec![time, text("Zoë, \"Z\""), text("007"), Cell::Number(1_234), Cell::Bool(true)]]
    }

    const HEADINGS: [&str; 5] = ["time", "name", "user", "count", "accepted"];

    #[test]
    fn programs_get_utf8_with_commas() {
        let file = write(Dialect::Plain, &HEADINGS, &rows()).expect("a file");
        assert_eq!(
            String::from_utf8(file).expect("UTF-8"),
            "time,name,user,count,accepted\n2026-12-22T01:36:00Z,\"Zoë, \"\"Z\"\"\",007,1234,true\n"
        );
    }

    #[test]
    fn excel_gets_utf16_with_tabs_and_times_that_it_reads() {
        let mut file = write(Dialect::Excel, &HEADINGS, &rows()).expect("a file");
        file.extend(write_more(Dialect::Excel, &rows()).expect("a row"));
        let (read, encoding, _) = encoding_rs::UTF_8.decode(&file);
        assert_eq!(encoding, encoding_rs::UTF_16LE);
        let row = "2026-12-22 01:36:00\t\"Zoë, \"\"Z\"\"\"\t\"=\"\"007\"\"\"\t1234\ttrue\r\n";
        assert_eq!(read, format!("time (UTC)\tname\tuser\tcount\taccepted\r\n{row}{row}"));
    }

    #[test]
    fn no_text_is_a_formula_or_begins_a_row() {
        for dialect in [Dialect::Plain, Dialect::Excel] {
            for (typed, written) in [
                ("=evil", "'=evil"),
                ("@1700000000000", "'@1700000000000"),
                ("+49", "'+49"),
                ("\t-1", "' -1"),
                ("\u{202e}=1", "'=1"),
                ("a\r\n=1", "a  =1"),
            ] {
                assert_eq!(text(typed).field(dialect), written);
            }
        }
    }

    #[test]
    fn text_that_looks_like_a_number_or_a_date_stays_text_in_excel() {
        let converted =
            ["007", "1-2", "12e34", "10.100.200.123", "Mar1", "1. Mai", "WAHR", "(1)", "12:30"];
        for typed in converted {
            assert_eq!(text(typed).field(Dialect::Excel), format!("=\"{typed}\""));
        }
        for typed in ["", "jo", "may", "jo1", "marc1x", "203.0.113.9", "1\"&A1&\"", "3 days off"] {
            assert_eq!(text(typed).field(Dialect::Excel), typed);
        }
    }
}
