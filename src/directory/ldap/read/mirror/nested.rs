//! What a cursor remembers about the groups inside picked groups.
//!
//! When such a group is deleted, the server reports only its id, and the group above it does not
//! change. The same goes for a rename, where members are listed by name. A hash of each id and name is
//! enough to notice both, and a collision only costs a roll call.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use watchword_core::id::ObjectId;

use crate::ldap::read::group::key;
use crate::ldap::read::member_graph::dn_key;

/// As many as fit into a cursor.
const GROUPS_MAX: usize = 3_000;

/// For the hash of each group's id, the hash of its distinguished name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::ldap::read) struct NestedGroups(BTreeMap<u32, u16>);

impl NestedGroups {
    /// Adds groups by id and distinguished name.
    pub(super) fn add<'a>(&mut self, groups: impl IntoIterator<Item = (ObjectId, &'a str)>) {
        self.0.extend(groups.into_iter().map(|(id, dn)| (id_hash(id), dn_hash(dn))));
        self.trim();
    }

    pub(super) fn merged(mut self, newer: &Self) -> Self {
        self.0.extend(&newer.0);
        self.trim();
        self
    }

    /// Whether the entry `id` may be one of them.
    pub(super) fn may_contain(&self, id: ObjectId) -> bool {
        self.is_full() || self.0.contains_key(&id_hash(id))
    }

    /// Whether the entry `id` is one of them, and had another name than `dn`.
    pub(super) fn is_renamed(&self, id: ObjectId, dn: &str) -> bool {
        self.0.get(&id_hash(id)).is_some_and(|known| *known != dn_hash(dn))
    }

    /// Whether one of them may be missing from `present`.
    pub(super) fn may_exceed(&self, present: &Self) -> bool {
        self.is_full() || self.0.keys().any(|id| !present.0.contains_key(id))
    }

    fn is_full(&self) -> bool {
        self.0.len() >= GROUPS_MAX
    }

    fn trim(&mut self) {
        while self.0.len() > GROUPS_MAX {
            self.0.pop_last();
        }
    }
}

fn id_hash(id: ObjectId) -> u32 {
    key([id.to_string().as_str()]) as u32
}

fn dn_hash(dn: &str) -> u16 {
    dn_key(dn) as u16
}

#[cfg(test)]
mod tests {
    use watchword_core::format::codec;
    use watchword_core::limits::CURSOR_BYTES_MAX;

    use super::*;

    fn id(number: u128) -> ObjectId {
        ObjectId(number.to_be_bytes())
    }

    #[test]
    fn a_rename_and_a_loss_are_noticed() {
        let mut nested = NestedGroups::default();
        nested.add([(id(1), "cn=a,dc=lab")]);
        assert!(nested.may_contain(id(1)) && !nested.may_contain(id(2)));
        assert!(
            nested.is_renamed(id(1), "cn=b,dc=lab") && !nested.is_renamed(id(1), "CN=A,dc=lab")
        );
        assert!(nested.may_exceed(&NestedGroups::default()) && !nested.may_exceed(&nested));
    }

    #[test]
    fn too_many_groups_fit_into_a_cursor_and_make_every_deletion_count() {
        let mut nested = NestedGroups::default();
        nested.add((0..10_000).map(|number| (id(number), "cn=a,dc=lab")));
        assert!(codec::encode(&nested).expect("encoded").len() < CURSOR_BYTES_MAX - 4_096);
        assert!((0..10_000).all(|number| nested.may_contain(id(number))));
    }
}
