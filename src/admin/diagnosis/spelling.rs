//! Finds the usernames that somebody may have meant.

use std::collections::BTreeSet;

use watchword_core::state::State;
use watchword_core::user::name_index::FullName;

/// The characters that are tried in place of a wrong or missing one.
const ALPHABET: &str = "abcdefghijklmnopqrstuvwxyz0123456789._-";
/// A shorter name is one typo away from too many others, and a longer one costs too many lookups.
const LENGTHS: std::ops::RangeInclusive<usize> = 3..=40;

/// The users who have `typed` with another domain, or else differ from it by one typo.
pub(super) fn near_misses(state: &State, typed: &str) -> BTreeSet<String> {
    let Ok(name) = FullName::canonical(typed) else { return BTreeSet::new() };
    let mut found = state.called_alike(&name);
    if found.is_empty() {
        let variants = one_typo_away(name.bare().as_str());
        let names = variants.iter().filter_map(|variant| FullName::canonical(variant).ok());
        found.extend(names.flat_map(|name| state.called_alike(&name)));
    }
    found.iter().map(ToString::to_string).collect()
}

/// Whether `typed` is `name` with one typo, or with a domain before a slash in place of a backslash.
pub(super) fn is_mistyped(name: &str, typed: &str) -> bool {
    let Ok(typed) = FullName::canonical(typed) else { return false };
    let bare = typed.bare().as_str();
    let length = name.chars().count();
    // Anybody can fill the log with long names, whose distance would be costly.
    let is_comparable = LENGTHS.contains(&length) && bare.chars().count().abs_diff(length) <= 1;
    (is_comparable && strsim::osa_distance(name, bare) <= 1)
        || bare.rsplit_once('/').is_some_and(|(_, rest)| rest == name)
}

/// Each text with one character removed, replaced or inserted, or with two neighbours swapped.
fn one_typo_away(name: &str) -> Vec<String> {
    let mut variants = Vec::new();
    if !LENGTHS.contains(&name.chars().count()) {
        return variants;
    }
    for (place, letter) in name.char_indices() {
        let (head, tail) = name.split_at(place);
        let mut following = tail.chars();
        following.next();
        let rest = following.as_str();
        variants.push(format!("{head}{rest}"));
        for other in ALPHABET.chars() {
            variants.push(format!("{head}{other}{rest}"));
            variants.push(format!("{head}{other}{tail}"));
        }
        if let Some(next) = following.next() {
            variants.push(format!("{head}{next}{letter}{}", following.as_str()));
        }
    }
    variants.extend(ALPHABET.chars().map(|other| format!("{name}{other}")));
    variants
}
