//! Reads LDIF (RFC 2849) as `ldapsearch` prints it, with or without `-L`.

use data_encoding::BASE64;
use zeroize::Zeroizing;

use super::input::cut_short;
use super::value::shown;
use super::{TokenFileError, unusable};

/// The first line of output that ends with the search's result.
const EXTENDED: &str = "# extended LDIF";

/// An entry of the directory.
pub(super) struct Record {
    pub(super) line: u64,
    /// Its lines, unfolded and without comments.
    text: Zeroizing<String>,
}

/// The name of an attribute, and one of its values.
pub(super) type Attribute<'a> = (&'a str, Zeroizing<Vec<u8>>);

impl Record {
    pub(super) fn attributes(&self) -> impl Iterator<Item = Result<Attribute<'_>, TokenFileError>> {
        self.text.lines().map(|line| {
            let damaged = || unusable(format!("the entry on line {} is malformed", self.line));
            let (name, value) = line.split_once(':').ok_or_else(damaged)?;
            let value = match value.strip_prefix(':') {
                Some(text) => BASE64.decode(text.trim().as_bytes()).map_err(|_| damaged())?,
                None if value.starts_with('<') => {
                    return Err(unusable(
                        "the values are stored in separate files; run the search without “-t”",
                    ));
                }
                None => value.trim_start_matches(' ').as_bytes().to_vec(),
            };
            Ok((name.strip_suffix(";binary").unwrap_or(name), Zeroizing::new(value)))
        })
    }
}

/// Calls `visit` with each entry. Fails if the text or the search that made it is incomplete.
pub(super) fn for_each(
    text: &str,
    mut visit: impl FnMut(&Record) -> Result<(), TokenFileError>,
) -> Result<(), TokenFileError> {
    let mut record = Record { line: 0, text: Zeroizing::default() };
    let (mut is_comment, mut has_result) = (false, false);
    for (number, line) in (1..).zip(text.lines()) {
        if let Some(rest) = line.strip_prefix(' ') {
            record.text.push_str(if is_comment { "" } else { rest });
            continue;
        }
        is_comment = line.starts_with('#');
        if let Some(result) = line.strip_prefix("result: ") {
            if !result.starts_with("0 ") {
                let result = shown(result);
                return Err(unusable(format!("the search failed with error {result:?}")));
            }
            has_result = true;
        }
        if line.is_empty() && !record.text.is_empty() {
            visit(&record)?;
            record.text.clear();
        } else if !line.is_empty() && !is_comment {
            match record.text.is_empty() {
                true => record.line = number,
                false => record.text.push('\n'),
            }
            record.text.push_str(line);
            // A paged search has a result for each page.
            has_result &= !line.starts_with("dn:");
        }
    }
    // The missing rest of an entry might have said that it is disabled.
    match (text.starts_with(EXTENDED), has_result) {
        (true, false) => Err(cut_short()),
        (_, false) if !record.text.is_empty() => Err(unusable(
            "the file appears to be truncated (no blank line after the last entry); copy it \
             again, or add a blank line if the entry is complete",
        )),
        _ => Ok(()),
    }
}
