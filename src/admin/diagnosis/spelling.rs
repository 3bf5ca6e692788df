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

/// The ways to mistype one username.
pub(super) struct Typos<'a> {
    name: &'a str,
    variants: BTreeSet<String>,
}

impl<'a> Typos<'a> {
    pub(super) fn of(name: &'a str) -> Self {
        Self { name, variants: one_typo_away(name).into_iter().collect() }
    }

    /// Whether `typed` has one typo, or a domain before a slash in place of a backslash.
    pub(super) fn contains(&self, typed: &str) -> bool {
        FullName::canonical(typed).is_ok_and(|typed| {
            let bare = typed.bare().as_str();
            self.variants.contains(bare)
                || bare.rsplit_once('/').is_some_and(|(_, name)| name == self.name)
        })
    }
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
