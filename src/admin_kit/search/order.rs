//! Sorts users by something else than their user names, or backwards.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use watchword_api::UserOrder;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use watchword_core::user::name::UserName;

use super::inventory::Inventory;
use super::term::searchable;

/// How a list is sorted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Order {
    /// `None`: by user name.
    pub by: Option<UserOrder>,
    pub is_descending: bool,
}

/// The place of a user in an [`Order`]. What the order does not look at is empty.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SortKey<'a> {
    pub number: u64,
    pub text: Cow<'a, str>,
    pub name: Cow<'a, str>,
}

impl<'a> SortKey<'a> {
    /// The place of a name in the order of user names.
    pub fn of_name(name: &'a UserName) -> Self {
        Self { number: 0, text: Cow::default(), name: name.as_str().into() }
    }
}

impl Order {
    /// The first `count` of `users` behind `after`. It keeps no more than these in memory.
    pub fn first<'a>(
        self,
        users: impl Iterator<Item = (SortKey<'a>, UserEntry<'a>)>,
        after: Option<&SortKey<'a>>,
        count: usize,
    ) -> Vec<UserEntry<'a>> {
        let mut first = BTreeMap::new();
        for (key, (id, user)) in users {
            if after
                .is_none_or(|after| if self.is_descending { key < *after } else { key > *after })
            {
                first.insert(key, (id, user));
            }
            if first.len() > count {
                drop(if self.is_descending { first.pop_first() } else { first.pop_last() });
            }
        }
        match self.is_descending {
            true => first.into_values().rev().collect(),
            false => first.into_values().collect(),
        }
    }
}

/// The [`SortKey::number`] of a user who was `added` at that time.
pub(super) fn sort_number(by: UserOrder, added: Timestamp, inventory: &Inventory) -> u64 {
    match by {
        UserOrder::Added => added.0,
        UserOrder::LastSignIn => inventory.last_sign_in.into(),
        UserOrder::LastUse => inventory.least_use().into(),
        UserOrder::Method => inventory.strength() as u64,
        UserOrder::Name | UserOrder::Groups | UserOrder::Source | UserOrder::Campaign => 0,
    }
}

/// A user's groups, as they are sorted.
pub(super) fn group_names(groups: &[Arc<str>]) -> String {
    searchable(&groups.join(", "))
}
