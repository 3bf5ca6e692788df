//! Splits a text of the pages into its words and its values, so that one translation serves all values.

/// Stands for a part in a shape.
const MARK: char = '\u{1}';

/// A text whose parts are taken out: its numbers, its placeholders, and what it has in quotes.
pub(super) struct Pattern<'a> {
    /// The text with a mark in place of each part.
    pub(super) shape: String,
    pub(super) parts: Vec<&'a str>,
}

impl<'a> Pattern<'a> {
    pub(super) fn of(text: &'a str) -> Self {
        let (mut shape, mut parts) = (String::new(), Vec::new());
        let mut rest = text;
        while let Some(first) = rest.chars().next() {
            let length = part_length(first, rest);
            let (taken, behind) = rest.split_at(length.unwrap_or(first.len_utf8()));
            if length.is_some() {
                shape.push(MARK);
                parts.push(taken);
            } else {
                shape.push(first);
            }
            rest = behind;
        }
        Self { shape, parts }
    }

    /// The text with these parts in place of its own, in their order.
    pub(super) fn with_parts(&self, parts: &[&str]) -> String {
        let (mut text, mut parts) = (String::new(), parts.iter().copied());
        for letter in self.shape.chars() {
            if letter == MARK {
                text.push_str(parts.next().unwrap_or_default());
            } else {
                text.push(letter);
            }
        }
        text
    }
}

/// The bytes of the part at the start of `text`, whose first letter is `first`. `None`: there is none.
fn part_length(first: char, text: &str) -> Option<usize> {
    match first {
        '"' => text.split('"').nth(1).map(|quoted| text.len().min(quoted.len() + 2)),
        '{' => text.find('}').map(|end| end + 1),
        '0'..='9' => Some(text.find(|one: char| !one.is_ascii_digit()).unwrap_or(text.len())),
        _ => None,
    }
}
