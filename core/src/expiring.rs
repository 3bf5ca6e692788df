//! A table that drops its records in the order of their times.
//!
//! Every node must drop the same records. So records with equal times go in the order of their keys,
//! and the order follows from the records alone: a table that was loaded from a snapshot behaves like
//! the one that was saved.

use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// A record of an [`ExpiringTable`]. The table clones it, so a large one belongs in an `Arc`.
pub trait Expiring: Clone {
    /// What identifies a record.
    type Key: Ord + Clone;
    /// A [`Timestamp`], or a log index.
    type Time: Ord + Copy;

    /// Its time and its key. The record with the earliest time is dropped first.
    fn time_and_key(&self) -> (Self::Time, Self::Key);

    /// Its key.
    fn key(&self) -> Self::Key {
        self.time_and_key().1
    }
}

/// What else a table derives from its records. The table reports each record that comes or goes.
pub trait Index<R>: Default {
    /// Adds `record`. The one that it replaces has been removed before.
    fn insert(&mut self, record: &R);

    /// Removes `record`.
    fn remove(&mut self, record: &R);
}

impl<R> Index<R> for () {
    fn insert(&mut self, _: &R) {}

    fn remove(&mut self, _: &R) {}
}

/// Records by their keys and by their times, and in a further index `I`. Nothing expires by itself:
/// the owner says when, because that is a part of what an entry does.
#[derive(Clone)]
pub struct ExpiringTable<R: Expiring, I = ()> {
    by_key: OrdMap<R::Key, R>,
    by_time: OrdMap<(R::Time, R::Key), ()>,
    index: I,
}

impl<R: Expiring, I: Index<R>> ExpiringTable<R, I> {
    /// All records, by key. Some may have expired.
    pub fn iter(&self) -> impl Iterator<Item = &R> {
        self.by_key.values()
    }

    /// The records from the key `first` on.
    pub(crate) fn iter_from(&self, first: R::Key) -> impl Iterator<Item = &R> {
        self.by_key.range(first..).map(|(_, record)| record)
    }

    /// The time and the key of each record, the earliest first.
    pub(crate) fn by_time(&self) -> impl Iterator<Item = &(R::Time, R::Key)> {
        self.by_time.keys()
    }

    /// The time and the key of the record that is dropped first.
    pub(crate) fn earliest(&self) -> Option<&(R::Time, R::Key)> {
        self.by_time.get_min().map(|(entry, ())| entry)
    }

    pub(crate) fn by_key(&self) -> &OrdMap<R::Key, R> {
        &self.by_key
    }

    pub(crate) fn index(&self) -> &I {
        &self.index
    }

    pub(crate) fn count(&self) -> usize {
        self.by_key.len()
    }

    pub(crate) fn record(&self, key: &R::Key) -> Option<&R> {
        self.by_key.get(key)
    }

    /// For a change that leaves the record's key, its time and all that the index reads alone.
    pub(crate) fn record_mut(&mut self, key: &R::Key) -> Option<&mut R> {
        self.by_key.get_mut(key)
    }

    /// Adds `record`, in place of the one with the same key.
    pub(crate) fn insert(&mut self, record: R) {
        if let Some(old) = self.by_key.insert(record.key(), record.clone()) {
            self.unindex(&old);
        }
        self.by_time.insert(record.time_and_key(), ());
        self.index.insert(&record);
    }

    pub(crate) fn remove(&mut self, key: &R::Key) -> Option<R> {
        let record = self.by_key.remove(key)?;
        self.unindex(&record);
        Some(record)
    }

    pub(crate) fn remove_all(&mut self, keys: Vec<R::Key>) {
        for key in keys {
            self.remove(&key);
        }
    }

    /// Removes the records for which `stays` is false.
    pub(crate) fn retain(&mut self, stays: impl Fn(&R) -> bool) {
        let gone = self.iter().filter(|record| !stays(record));
        self.remove_all(gone.map(R::key).collect());
    }

    /// Puts what `change` makes of each record in its place.
    pub(crate) fn rewrite(&mut self, change: impl Fn(&R) -> R) {
        *self = self.iter().map(change).collect();
    }

    /// Drops the earliest record for as long as `must_go` says so of the table and that record's time.
    pub(crate) fn evict_while(&mut self, must_go: impl Fn(&Self, R::Time) -> bool) {
        while let Some(((time, key), ())) = self.by_time.get_min()
            && must_go(self, *time)
        {
            self.remove(&key.clone());
        }
    }

    /// Drops the earliest records until at most `capacity` are left.
    pub(crate) fn shrink_to(&mut self, capacity: usize) {
        if self.by_key.len() > capacity {
            self.evict_while(|table, _| table.count() > capacity);
        }
    }

    fn unindex(&mut self, record: &R) {
        self.by_time.remove(&record.time_and_key());
        self.index.remove(record);
    }
}

impl<R: Expiring<Time = Timestamp>, I: Index<R>> ExpiringTable<R, I> {
    /// Drops the records whose time has come at `now`. If more than `capacity` are left, it drops the
    /// earliest of those, too.
    pub(crate) fn expire(&mut self, now: Timestamp, capacity: usize) {
        self.evict_while(|table, time| time <= now || table.count() > capacity);
    }
}

impl<R: Expiring, I: Default> Default for ExpiringTable<R, I> {
    fn default() -> Self {
        Self { by_key: OrdMap::new(), by_time: OrdMap::new(), index: I::default() }
    }
}

impl<R: Expiring, I: Index<R>> FromIterator<R> for ExpiringTable<R, I> {
    fn from_iter<T: IntoIterator<Item = R>>(records: T) -> Self {
        let mut table = Self::default();
        for record in records {
            table.insert(record);
        }
        table
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    struct Ticket {
        id: u8,
        until: u64,
        owner: u8,
    }

    impl Expiring for Ticket {
        type Key = u8;
        type Time = Timestamp;

        fn time_and_key(&self) -> (Timestamp, Self::Key) {
            (Timestamp(self.until), self.id)
        }
    }

    type Owners = BTreeSet<(u8, u8)>;
    type Tickets = ExpiringTable<Ticket, Owners>;

    impl Index<Ticket> for Owners {
        fn insert(&mut self, ticket: &Ticket) {
            assert!(self.insert((ticket.owner, ticket.id)), "{ticket:?} came twice");
        }

        fn remove(&mut self, ticket: &Ticket) {
            assert!(self.remove(&(ticket.owner, ticket.id)), "{ticket:?} never came");
        }
    }

    #[derive(Clone, Copy, Debug)]
    enum Step {
        Insert(Ticket),
        Remove { id: u8 },
        RemoveOwner { owner: u8 },
        Expire { now: u64, capacity: usize },
        Shrink { capacity: usize },
        Rewrite { earlier_by: u64 },
    }

    /// Keys and times are few, so that records often replace each other and have equal times.
    fn step() -> impl Strategy<Value = Step> {
        let ticket = (0..16_u8, 0..8_u64, 0..4_u8);
        prop_oneof![
            12 => ticket.prop_map(|(id, until, owner)| Step::Insert(Ticket { id, until, owner })),
            2 => (0..16_u8).prop_map(|id| Step::Remove { id }),
            1 => (0..4_u8).prop_map(|owner| Step::RemoveOwner { owner }),
            2 => (0..8_u64, 0..12_usize).prop_map(|(now, capacity)| Step::Expire { now, capacity }),
            1 => (0..12_usize).prop_map(|capacity| Step::Shrink { capacity }),
            1 => (0..3_u64).prop_map(|earlier_by| Step::Rewrite { earlier_by }),
        ]
    }

    fn moved(ticket: &Ticket, earlier_by: u64) -> Ticket {
        Ticket { until: ticket.until.saturating_sub(earlier_by), ..*ticket }
    }

    fn apply(table: &mut Tickets, step: Step) {
        match step {
            Step::Insert(ticket) => table.insert(ticket),
            Step::Remove { id } => assert_eq!(table.record(&id).copied(), table.remove(&id)),
            Step::RemoveOwner { owner } => table.retain(|ticket| ticket.owner != owner),
            Step::Expire { now, capacity } => table.expire(Timestamp(now), capacity),
            Step::Shrink { capacity } => table.shrink_to(capacity),
            Step::Rewrite { earlier_by } => table.rewrite(|ticket| moved(ticket, earlier_by)),
        }
    }

    /// The model is a list in which the ticket that goes first comes last.
    fn apply_to_model(model: &mut Vec<Ticket>, step: Step) {
        match step {
            Step::Insert(new) => {
                model.retain(|ticket| ticket.id != new.id);
                model.push(new);
            }
            Step::Remove { id } => model.retain(|ticket| ticket.id != id),
            Step::RemoveOwner { owner } => model.retain(|ticket| ticket.owner != owner),
            Step::Expire { now, capacity } => {
                model.retain(|ticket| ticket.until > now);
                model.truncate(capacity);
            }
            Step::Shrink { capacity } => model.truncate(capacity),
            Step::Rewrite { earlier_by } => {
                *model = model.iter().map(|ticket| moved(ticket, earlier_by)).collect();
            }
        }
        model.sort_by_key(|ticket| std::cmp::Reverse((ticket.until, ticket.id)));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn table_keeps_what_a_sorted_list_keeps(steps in prop::collection::vec(step(), 0..80)) {
            let mut table = Tickets::default();
            let mut model = Vec::new();
            for step in steps {
                apply(&mut table, step);
                apply_to_model(&mut model, step);
                let by_key = BTreeSet::from_iter(&model);
                let by_time = model.iter().rev().map(Ticket::time_and_key);
                let owners = model.iter().map(|ticket| (ticket.owner, ticket.id));
                prop_assert!(table.iter().eq(by_key.iter().copied()));
                prop_assert!(table.iter_from(8).eq(by_key.into_iter().filter(|it| it.id >= 8)));
                prop_assert_eq!(table.earliest().copied(), by_time.clone().next());
                prop_assert!(table.by_time().copied().eq(by_time));
                prop_assert_eq!(table.index(), &Owners::from_iter(owners));
            }
        }
    }
}
