//! A row whose columns have no names. Its first cell names the user.

use super::entry::{CellKind, Clues, ListCell, Unplaced};
use super::{is_content, recipient};
use crate::table::record::{RawRecord, split};

/// The order in which separators are tried. A name may contain a comma.
const PREFERENCE: [char; 4] = ['\t', ';', '|', ','];
/// Further cells of a row are not looked up.
const CELLS_MAX: usize = 50;

/// What the rest of a list says about a line.
pub(super) struct Context<'a> {
    pub(super) is_username: &'a dyn Fn(&str) -> bool,
    /// Whether the list is one line, perhaps wrapped behind separators, and so is no table.
    pub(super) is_one_paragraph: bool,
}

impl<'a> Context<'a> {
    pub(super) fn of(lines: &[String], is_username: &'a dyn Fn(&str) -> bool) -> Self {
        let content: Vec<_> = lines.iter().filter(|line| is_content(line)).collect();
        let is_open = |line: &String| line.ends_with([',', ';']);
        // Rows whose last cell is empty end with a separator, too, but have no blank behind one.
        let is_wrapped =
            |line: &&String| is_open(line) && (line.contains(", ") || line.contains("; "));
        let is_one_paragraph = content.iter().rev().skip(1).all(is_wrapped);
        Self { is_username, is_one_paragraph }
    }
}

pub(super) fn separator(line: &str) -> char {
    let separates = |separator: &char| split(line, *separator).fields.len() > 1;
    PREFERENCE.into_iter().find(separates).unwrap_or(',')
}

pub(super) fn fields(line: &str) -> Vec<String> {
    split(line, separator(line)).fields
}

/// All that could name a user in a line that is taken for a title or a header.
pub(super) fn possible_names(fields: &[String]) -> Vec<ListCell> {
    let cells = fields.iter().filter_map(|field| ListCell::new(CellKind::Any, field));
    let mut cells: Vec<_> = cells.take(CELLS_MAX).collect();
    if let [first, second, ..] = cells.as_slice() {
        cells.extend(joined_names(first, second));
    }
    cells
}

/// `kind` is that of the first cell.
pub(super) fn read(
    record: &RawRecord,
    separator: char,
    kind: CellKind,
    context: &Context<'_>,
) -> Result<Clues, Unplaced> {
    let (first, others) = record.fields.split_first().ok_or(Unplaced::Empty)?;
    let first = ListCell::new(kind, first).ok_or(Unplaced::Empty)?;
    let others = others.iter().filter_map(|field| ListCell::new(CellKind::Any, field));
    let others: Vec<_> = others.take(CELLS_MAX).collect();
    let mut clues = Clues::default();
    if let Some(second) = others.first() {
        let is_written = context.is_one_paragraph || !record.padded.is_empty();
        let may_be_enumeration = separator != '\t' && is_written;
        clues.needs_confirmation = may_be_enumeration || is_like_name(&first.text);
        if separator == ',' && !are_usernames(&first, second, context) {
            clues.whole = ListCell::new(CellKind::FullName, &record.fields.join(", "));
        }
        clues.joined_names = joined_names(&first, second);
    }
    recipient::add_identifier(&mut clues, first);
    for cell in others {
        if cell.is_address() {
            recipient::add_identifier(&mut clues, cell);
        } else {
            clues.remarks.push(cell);
        }
    }
    Ok(clues)
}

/// The full names that two cells form in either order.
fn joined_names(first: &ListCell, second: &ListCell) -> Vec<ListCell> {
    let names = [", ", " "].map(|between| format!("{}{between}{}", first.text, second.text));
    names.iter().filter_map(|name| ListCell::new(CellKind::FullName, name)).collect()
}

/// Whether two cells are rather two users than the parts of a name: `martin, paul`.
fn are_usernames(first: &ListCell, second: &ListCell, context: &Context<'_>) -> bool {
    let is_username = |text: &str| !is_like_name(text) && (context.is_username)(text);
    is_username(&first.text) && is_username(&second.text)
}

/// Whether `text` is one word that is written like a surname or a first name: `Martin`, `O'Neil`, `MARTIN`.
fn is_like_name(text: &str) -> bool {
    let is_of_name = |letter: char| letter.is_alphabetic() || matches!(letter, '-' | '\'' | '’');
    text.starts_with(char::is_uppercase) && text.chars().all(is_of_name)
}
