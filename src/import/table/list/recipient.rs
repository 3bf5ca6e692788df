//! The recipients of an email, as mail programs copy them: `Doe, Jo <jo@example.org>; ann@example.org`.
//!
//! This is not RFC 5322: Outlook separates with semicolons, and leaves commas in names unquoted.

use super::entry::{CellKind, Clues, ListCell};

/// Reads a line as recipients, each with its text. `None`: it is none, or may be a row with a user
/// and a manager.
pub(super) fn read(line: &str, is_whole_list: bool) -> Option<Vec<(&str, Clues)>> {
    let labelled = line.split_once(':').filter(|(label, _)| is_label(label));
    let line = labelled.map_or(line, |(_, rest)| rest).trim_start();
    if line.contains('\t') || !line.contains('@') {
        return None;
    }
    let has_semicolons = parts(line, ';').len() > 1;
    let separator = if has_semicolons { ';' } else { ',' };
    let texts = parts(line, separator);
    let texts: Vec<_> = texts.into_iter().map(str::trim).filter(|it| !it.is_empty()).collect();
    let has_names = texts.iter().any(|text| named_address(text).is_some());
    let is_list = is_whole_list || labelled.is_some();
    if !has_names {
        let are_addresses = texts.iter().all(|text| text.contains('@') && !text.contains(' '));
        return (is_list && are_addresses).then(|| texts.into_iter().map(recipient).collect());
    }
    let is_row =
        line.contains(&format!(">{separator}")) && !line.contains(&format!(">{separator} "));
    if is_row && !is_list && texts.len() > 1 {
        return None;
    }
    if has_semicolons {
        return Some(texts.into_iter().map(recipient).collect());
    }
    Some(between_addresses(line).into_iter().map(comma_recipient).collect())
}

/// Adds a cell that is about the user. In `Jo Doe <jo@example.org>`, the address decides.
pub(super) fn add_identifier(clues: &mut Clues, cell: ListCell) {
    let Some((name, address)) = named_address(&cell.text) else {
        clues.identifiers.push(cell);
        return;
    };
    clues.identifiers.extend(ListCell::new(CellKind::Mail, address));
    clues.remarks.extend(display_name(name));
}

fn recipient(text: &str) -> (&str, Clues) {
    let mut clues = Clues::default();
    let unquoted = if text.ends_with('>') { text } else { text.trim_matches(['"', '\'']) };
    if let Some(cell) = ListCell::new(CellKind::Any, unquoted) {
        add_identifier(&mut clues, cell);
    }
    (text, clues)
}

/// In `Koch, Jo Doe <jo@example.org>`, the text before the comma may be another recipient. So the
/// name must be that of the address.
fn comma_recipient(text: &str) -> (&str, Clues) {
    let (text, mut clues) = recipient(text);
    clues.needs_confirmation = parts(text, ',').len() > 1;
    (text, clues)
}

/// Splits `line` at the commas that follow an address.
fn between_addresses(line: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut start = 0;
    let mut end = 0;
    for part in parts(line, ',') {
        end += part.len();
        if part.contains('@') {
            found.extend(line.get(start..end));
            start = end + 1;
        }
        end += 1;
    }
    found.extend(line.get(start..));
    found
        .into_iter()
        .map(|text| text.trim_matches([' ', ',']))
        .filter(|it| !it.is_empty())
        .collect()
}

/// Splits `line` at each `separator` outside of quotation marks.
fn parts(line: &str, separator: char) -> Vec<&str> {
    let mut is_quoted = false;
    let separates = |letter: char| {
        is_quoted ^= letter == '"';
        letter == separator && !is_quoted
    };
    line.split(separates).collect()
}

/// The name and the address in `Jo Doe <jo@example.org>`. `None` also if the name has a further address.
fn named_address(text: &str) -> Option<(&str, &str)> {
    let (name, address) = text.strip_suffix('>')?.split_once('<')?;
    // Outlook repeats the address as a link, or as the name.
    let (address, link) = address.split_once("<mailto:").unwrap_or((address, ""));
    let is_repeated =
        |text: &str| text.trim_matches(['"', '\'', ' ', '>']).eq_ignore_ascii_case(address);
    let has_other =
        name.contains('@') && !is_repeated(name) || !link.is_empty() && !is_repeated(link);
    (address.contains('@') && !has_other).then_some((name, address))
}

/// The name without what a directory appends: `Doe, Jo (Sales)`.
fn display_name(name: &str) -> Option<ListCell> {
    let name = name.trim();
    let unquoted = |mark: char| name.strip_prefix(mark)?.strip_suffix(mark);
    let name = unquoted('"').or_else(|| unquoted('\'')).unwrap_or(name).replace("\\\"", "\"");
    ListCell::new(CellKind::FullName, name.split_once(" (").map_or(name.as_str(), |(name, _)| name))
}

fn is_label(text: &str) -> bool {
    ["to", "cc", "bcc"].iter().any(|label| text.trim().eq_ignore_ascii_case(label))
}
