//! Pieces of the sentences and commands that nodes, pages and the command line write alike.

use std::fmt::Display;

/// The most items that a sentence spells out.
const LISTED_MAX: usize = 7;

/// The items in a sentence, with `last` before the last one: "a, b or c". Of a long list it gives the
/// beginning, and counts the rest.
pub fn listed(items: impl IntoIterator<Item = impl Display>, last: &str) -> String {
    let mut items: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    if items.len() > LISTED_MAX {
        let rest = items.split_off(LISTED_MAX - 1).len();
        items.push(format!("{rest} more"));
    }
    match items.split_last() {
        Some((end, before)) if !before.is_empty() => format!("{} {last} {end}", before.join(", ")),
        _ => items.concat(),
    }
}

/// Formats a count: `1 user`, `2 users`.
pub fn counted<N: Display + PartialEq + From<u8>>(number: N, noun: &str) -> String {
    let ending = if number == N::from(1) { "" } else { "s" };
    format!("{number} {noun}{ending}")
}

/// The word, quoted for a shell if it needs that.
pub fn quoted(word: &str) -> String {
    let is_plain = |letter: char| letter.is_alphanumeric() || "/._-+".contains(letter);
    match word.chars().all(is_plain) {
        true => word.to_owned(),
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_thing_is_not_many() {
        let said = [0_usize, 1, 2].map(|number| counted(number, "user"));
        assert_eq!(said, ["0 users", "1 user", "2 users"]);
    }

    #[test]
    fn a_list_reads_as_a_sentence_however_long_it_is() {
        let lists = [0, 1, 2, 3, 50].map(|count| listed(1..=count, "and"));
        assert_eq!(lists, ["", "1", "1 and 2", "1, 2 and 3", "1, 2, 3, 4, 5, 6 and 44 more"]);
    }
}
