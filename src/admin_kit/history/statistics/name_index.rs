//! Under which names there were attempts.
//!
//! The archive finds records by the id of a user. For a name that no user has, a search reads all of it,
//! and most such names are only misspelt. This is a Bloom filter: its size is fixed, however many names an
//! attacker tries, and it may err only by saying that a name was there.

use std::hash::{BuildHasher, RandomState};

use watchword_core::user::name::UserName;

/// 4 MiB. After a million names, it errs for one in 5,000.
const BITS: u64 = 1 << 25;
const BITS_OF_NAME: u64 = 4;

#[derive(Default)]
pub(crate) struct NameFilter {
    /// Empty until the first name comes.
    words: Vec<u64>,
    hasher: RandomState,
}

impl NameFilter {
    /// Adds a name as it was presented.
    pub(crate) fn add(&mut self, presented: &str) {
        // No search can ask for what is no name.
        let Ok(name) = UserName::canonical(presented) else { return };
        if self.words.is_empty() {
            self.words = vec![0; (BITS / 64) as usize];
        }
        for (word, bit) in self.bits_of(&name) {
            self.words.get_mut(word).into_iter().for_each(|word| *word |= bit);
        }
    }

    /// Whether this name may have been added, with any domain.
    pub(crate) fn may_have(&self, name: &UserName) -> bool {
        self.bits_of(name)
            .all(|(word, bit)| self.words.get(word).is_some_and(|word| word & bit != 0))
    }

    fn bits_of(&self, name: &UserName) -> impl Iterator<Item = (usize, u64)> + use<> {
        let hash = self.hasher.hash_one(name.as_str());
        let (first, step) = (hash % BITS, (hash >> 32) | 1);
        let places = (0..BITS_OF_NAME).map(move |nth| (first + nth * step) % BITS);
        places.map(|place| ((place / 64) as usize, 1 << (place % 64)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_known_in_any_spelling_and_another_is_not() {
        let mut names = NameFilter::default();
        let [jo, mo] = ["jo", "mo"].map(|name| UserName::canonical(name).expect("a name"));
        assert!(!names.may_have(&jo));
        names.add("CORP\\Jo");
        assert!(names.may_have(&jo) && !names.may_have(&mo));
    }
}
