//! A list of names in one cell of a table: the one writer, and the one reader.
//!
//! Semicolons separate the names. A name that could be misread stands in quotation marks, and
//! doubles its own.

/// One name in a list.
#[derive(Debug, PartialEq, Eq)]
pub struct Item {
    /// The name.
    pub text: String,
    /// Whether it was in quotation marks. Then it is one name, whatever it contains.
    pub is_quoted: bool,
}

/// Writes `names` as [`read`] reads them.
pub fn write(names: &[String]) -> String {
    let written = names.iter().map(|name| {
        // A cell with only NULL or #N/A counts as empty or damaged.
        let is_plain = name.starts_with(char::is_alphanumeric)
            && !name.ends_with(char::is_whitespace)
            && !name.contains([';', ',', '|', '\n'])
            && name != "NULL";
        if is_plain { name.clone() } else { format!("\"{}\"", name.replace('"', "\"\"")) }
    });
    written.collect::<Vec<_>>().join(";")
}

/// The names in `cell`. A line end separates them, too, and empty ones are left out.
pub fn read(cell: &str) -> impl Iterator<Item = Item> {
    let mut rest = cell;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches(|letter: char| letter == ';' || letter.is_whitespace());
        if let Some((text, behind)) = quoted(rest) {
            rest = behind;
            return Some(Item { text, is_quoted: true });
        }
        let (text, behind) = rest.split_at(rest.find([';', '\n']).unwrap_or(rest.len()));
        rest = behind;
        (!text.is_empty()).then(|| Item { text: text.trim_end().to_owned(), is_quoted: false })
    })
}

/// The name at the start of `text`, and the rest. `None`: quotation marks do not enclose a whole name.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut rest = text.strip_prefix('"')?;
    let mut name = String::new();
    loop {
        let (part, behind) = rest.split_once('"')?;
        name.push_str(part);
        let Some(behind) = behind.strip_prefix('"') else {
            let next = behind.trim_start_matches([' ', '\r']).chars().next();
            let is_whole = matches!(next, None | Some(';' | '\n')) && !name.is_empty();
            return is_whole.then_some((name, behind));
        };
        name.push('"');
        rest = behind;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn list_is_read_as_written(names in prop::collection::vec("[a-cä;,|\"' =#]{1,6}", 0..5)) {
            let read: Vec<_> = read(&write(&names)).map(|item| item.text).collect();
            prop_assert_eq!(read, names);
        }
    }
}
