//! Lines of tables that have no header row. Their readers know the columns by their places.

use super::SEPARATORS;
use super::cell::{bare, is_null, narrow, whole};
use super::columns::{is_text, told_separator};
use super::record::{RECORD_BYTES_MAX, split};

/// Whether `line` may be a row, and is no empty row or hint that a spreadsheet has left.
pub(crate) fn is_content(line: &str) -> bool {
    // A line that was trimmed has lost the tab behind `sep=`.
    is_text(line) && told_separator(line).is_none() && !line.eq_ignore_ascii_case("sep=")
}

/// The line without the empty cells at its end. A spreadsheet that expects another separator takes a
/// whole line for one cell and quotes it; these quotes are removed, too.
pub(crate) fn unwrapped(line: &str) -> &str {
    let line = line.trim_end_matches(SEPARATORS);
    let inner = line.strip_prefix('"').and_then(|line| line.strip_suffix('"'));
    inner.filter(|inner| !inner.contains('"')).unwrap_or(line)
}

/// The cells of `line` by the first separator with which they are a row, without the empty ones at
/// the end.
pub(crate) fn cells(line: &str, is_row: impl Fn(&[String]) -> bool) -> Option<Vec<String>> {
    let line = Some(unwrapped(line)).filter(|line| line.len() <= RECORD_BYTES_MAX)?;
    let records = SEPARATORS.into_iter().map(|separator| split(line, separator));
    records.filter(|record| record.flaw.is_none()).find_map(|record| {
        let mut cells: Vec<_> = record.fields.iter().map(|field| value(field)).collect();
        cells.truncate(cells.iter().rposition(|cell| !cell.is_empty())? + 1);
        is_row(&cells).then_some(cells)
    })
}

fn value(field: &str) -> String {
    let field = narrow(field);
    let text = whole(bare(&field));
    if is_null(text) { String::new() } else { text.to_owned() }
}
