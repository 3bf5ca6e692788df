//! The ordered map of the state: a clone is one pointer, and a change copies one path of a B+ tree.
//!
//! Values are cloned along with their node: keep them small, or behind an `Arc`.

pub(crate) use imbl::OrdMap;
use imbl::ordmap::DiffItem;

/// A key whose value differs between two versions of a map.
pub(crate) struct Change<'a, K, V> {
    pub(crate) key: &'a K,
    /// `None`: the key was added.
    pub(crate) before: Option<&'a V>,
    /// `None`: the key was removed.
    pub(crate) after: Option<&'a V>,
}

/// What differs between two versions of a map, by key. Nodes that both share are not read.
pub(crate) fn changes<'a, K: Ord, V: PartialEq>(
    earlier: &'a OrdMap<K, V>,
    later: &'a OrdMap<K, V>,
) -> impl Iterator<Item = Change<'a, K, V>> {
    earlier.diff(later).map(|item| match item {
        DiffItem::Add(key, after) => Change { key, before: None, after: Some(after) },
        DiffItem::Remove(key, before) => Change { key, before: Some(before), after: None },
        DiffItem::Update { old: (key, before), new: (_, after) } => {
            Change { key, before: Some(before), after: Some(after) }
        }
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Keys, each with its new value or with none.
    fn edits(most: usize) -> impl Strategy<Value = Vec<(u16, Option<u8>)>> {
        prop::collection::vec((0..900_u16, prop::option::weighted(0.6, 0..3_u8)), 0..most)
    }

    fn edited(mut map: OrdMap<u16, u8>, edits: Vec<(u16, Option<u8>)>) -> OrdMap<u16, u8> {
        for (key, value) in edits {
            match value {
                Some(value) => map.insert(key, value),
                None => map.remove(&key),
            };
        }
        map
    }

    proptest! {
        /// Revocations reach sessions and reports through this, so a skipped key would be a leak.
        #[test]
        fn every_change_between_two_versions_is_found(first in edits(1_000), then in edits(40)) {
            let earlier = edited(OrdMap::new(), first);
            let later = edited(earlier.clone(), then);
            let found = changes(&earlier, &later).map(|it| (*it.key, it.before, it.after));
            let all = (0..900).map(|key| (key, earlier.get(&key), later.get(&key)));
            let expected = all.filter(|(_, before, after)| before != after);
            prop_assert_eq!(found.collect::<Vec<_>>(), expected.collect::<Vec<_>>());
        }
    }
}
