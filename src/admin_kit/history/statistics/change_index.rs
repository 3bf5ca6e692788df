//! Where the changes are among the records of the archive, by action, by who has made them, and by
//! whom they are about.
//!
//! Names are kept as short hashes, so each change costs 24 bytes. A search may therefore find a change
//! too many, and its caller must look at each one.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash, RandomState};
use std::ops::Range;

use smol_str::SmolStr;
use watchword_cluster::Order;
use watchword_core::history::record::Event;
use watchword_core::id::UserId;
use watchword_core::user::name::UserName;

#[derive(Default)]
pub(crate) struct ChangeIndex {
    /// The oldest first.
    by_action: BTreeMap<SmolStr, Vec<IndexedChange>>,
    hasher: RandomState,
}

struct IndexedChange {
    number: u64,
    by: u32,
    by_user: u32,
    about: u32,
}

/// The changes that somebody looks for.
#[derive(Clone, Copy, Default)]
pub struct ChangeFilter<'a> {
    /// How their action begins.
    pub action: &'a str,
    /// Who has made them.
    pub by: Option<&'a str>,
    /// The user who has that name now, and may have had others.
    pub by_user: Option<UserId>,
    /// The user whom they are about, with any domain.
    pub about: Option<&'a UserName>,
}

impl ChangeIndex {
    /// Adds the record with this number, which follows all that were added.
    pub(crate) fn add(&mut self, number: u64, event: &Event) {
        let about = UserName::canonical(&event.about).map_or(0, |name| self.hash(name.as_str()));
        let by_user = self.hash(event.actor.user());
        let noted = IndexedChange { number, by: self.hash(event.by.as_str()), by_user, about };
        self.by_action.entry(event.action.clone()).or_default().push(noted);
    }

    /// The numbers of the first `limit` changes among `records`, in this order, that may be sought.
    pub(crate) fn find(
        &self,
        sought: ChangeFilter<'_>,
        records: &Range<u64>,
        order: Order,
        limit: usize,
    ) -> Vec<u64> {
        let by = sought.by.map(|name| self.hash(name));
        let about = sought.about.map(|name| self.hash(name.as_str()));
        let by_user = sought.by_user.map(|user| self.hash(Some(user)));
        let fits = |one: &&IndexedChange| {
            by.is_none_or(|by| by == one.by || by_user == Some(one.by_user))
                && about.is_none_or(|about| about == one.about)
        };
        let mut found = Vec::new();
        for (_, all) in self.by_action.iter().filter(|(one, _)| one.starts_with(sought.action)) {
            let [from, to] =
                [records.start, records.end].map(|end| all.partition_point(|one| one.number < end));
            let within = all.get(from..to).unwrap_or_default();
            let numbers = within.iter().filter(fits).map(|one| one.number);
            match order {
                Order::OldestFirst => found.extend(numbers.take(limit)),
                Order::NewestFirst => found.extend(numbers.rev().take(limit)),
            }
        }
        found.sort_unstable();
        if order == Order::NewestFirst {
            found.reverse();
        }
        found.truncate(limit);
        found
    }

    fn hash(&self, value: impl Hash) -> u32 {
        self.hasher.hash_one(value) as u32
    }
}

#[cfg(test)]
mod tests {
    use watchword_core::access::actor::Actor;
    use watchword_core::time::Timestamp;

    use super::*;

    fn event(action: &str, by: &str, about: &str) -> Event {
        let user = UserId([1; 16]);
        Event {
            time: Timestamp(0),
            actor: Actor::User(user),
            by: by.into(),
            from: "".into(),
            request: None,
            action: action.into(),
            about: about.into(),
            user: Some(user),
            changes: Vec::new(),
            trace: None,
        }
    }

    #[test]
    fn changes_are_found_by_action_by_actor_and_by_user_with_any_domain() {
        let mut changes = ChangeIndex::default();
        let events = [
            event("user.block", "desk", "jo"),
            event("user.edit", "owner", "jo@a.example"),
            event("device.add", "desk", "ann"),
            event("user.block", "desk", "ann"),
        ];
        (0..).zip(&events).for_each(|(number, event)| changes.add(number, event));
        let find = |sought| changes.find(sought, &(0..9), Order::OldestFirst, 9);
        let (all, jo) = (ChangeFilter::default(), UserName::canonical("JO").expect("a name"));
        assert_eq!(find(ChangeFilter { action: "user", ..all }), [0, 1, 3]);
        assert_eq!(find(ChangeFilter { by: Some("desk"), ..all }), [0, 2, 3]);
        assert_eq!(find(ChangeFilter { about: Some(&jo), ..all }), [0, 1]);
        assert_eq!(find(ChangeFilter { action: "device", by: Some("owner"), ..all }), [0; 0]);
        assert_eq!(changes.find(all, &(0..3), Order::NewestFirst, 2), [2, 1]);
    }
}
