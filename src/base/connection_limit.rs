//! Limits the connections of strangers, so that none of them can block a port for the others.
//!
//! When all slots are taken, an idle connection makes room for a new one: the one that has been
//! idle longest, of the subscriber that has most connections. So a stranger who opens many
//! connections and says nothing only loses his own. A connection on which a request is being served
//! stays.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

/// The connections under way, by subscriber.
#[derive(Debug)]
pub struct ConnectionLimit {
    connections: Mutex<Connections>,
    total_max: usize,
    per_source_max: usize,
}

/// In a storm, each new connection evicts another, so finding that one takes no scan.
#[derive(Debug, Default)]
struct Connections {
    by_source: BTreeMap<IpAddr, Subscriber>,
    /// The subscribers that have an idle connection. The last one loses it first.
    ranking: BTreeSet<(Rank, IpAddr)>,
    count: usize,
    /// Counts arrivals, and the times when a connection becomes idle.
    time: u64,
}

/// The connections of one subscriber.
#[derive(Debug, Default)]
struct Subscriber {
    slots: BTreeMap<u64, SlotState>,
    /// The numbers of the idle slots, by [`SlotState::since`].
    idle: BTreeMap<u64, u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    connections: usize,
    idle_since: Reverse<u64>,
}

#[derive(Debug)]
struct SlotState {
    /// How many of its requests are being served.
    requests: usize,
    /// Since when it is idle, if no request is being served.
    since: u64,
    eviction: Arc<Notify>,
}

/// The slot of one connection, until this is dropped.
#[derive(Debug)]
pub struct ConnectionSlot {
    limit: Arc<ConnectionLimit>,
    source: IpAddr,
    number: u64,
    eviction: Arc<Notify>,
}

/// Keeps a connection from being evicted, until this is dropped.
#[derive(Debug)]
pub struct BusyGuard(Arc<ConnectionSlot>);

impl ConnectionLimit {
    /// Has slots for `total_max` connections.
    pub fn new(total_max: usize) -> Self {
        Self { connections: Mutex::default(), total_max, per_source_max: total_max }
    }

    /// Returns the same limits, but with at most `per_source_max` connections for one subscriber.
    pub fn per_source(self, per_source_max: usize) -> Self {
        Self { per_source_max, ..self }
    }

    /// Takes a slot for a connection from `source`. If there is none, an idle connection must end;
    /// `None` if nobody is idle.
    pub fn admit(self: &Arc<Self>, source: IpAddr) -> Option<ConnectionSlot> {
        let source = subscriber(source);
        let mut connections = self.connections();
        let of_source = connections.by_source.get(&source).map_or(0, |own| own.slots.len());
        if of_source >= self.per_source_max {
            connections.evict(source)?;
        } else if connections.count >= self.total_max {
            let (_, crowd) = *connections.ranking.last()?;
            connections.evict(crowd)?;
        }
        let (number, eviction) = (connections.tick(), Arc::new(Notify::new()));
        let slot = SlotState { requests: 0, since: number, eviction: eviction.clone() };
        connections.change(source, |own| own.insert(number, slot));
        drop(connections);
        Some(ConnectionSlot { limit: self.clone(), source, number, eviction })
    }

    fn connections(&self) -> MutexGuard<'_, Connections> {
        self.connections.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Connections {
    fn tick(&mut self) -> u64 {
        self.time += 1;
        self.time
    }

    /// Ends the connection from `source` that has been idle longest.
    fn evict(&mut self, source: IpAddr) -> Option<()> {
        let (_, &number) = self.by_source.get(&source)?.idle.first_key_value()?;
        self.change(source, |own| own.remove(number))?.eviction.notify_one();
        Some(())
    }

    /// Changes the connections of `source`, and keeps the count and the ranking true.
    fn change<T>(&mut self, source: IpAddr, change: impl FnOnce(&mut Subscriber) -> T) -> T {
        let own = self.by_source.entry(source).or_default();
        if let Some(rank) = own.rank() {
            self.ranking.remove(&(rank, source));
        }
        self.count -= own.slots.len();
        let result = change(own);
        self.count += own.slots.len();
        self.ranking.extend(own.rank().map(|rank| (rank, source)));
        if own.slots.is_empty() {
            self.by_source.remove(&source);
        }
        result
    }
}

impl Subscriber {
    fn insert(&mut self, number: u64, slot: SlotState) {
        if slot.requests == 0 {
            self.idle.insert(slot.since, number);
        }
        self.slots.insert(number, slot);
    }

    fn remove(&mut self, number: u64) -> Option<SlotState> {
        let slot = self.slots.remove(&number)?;
        self.idle.remove(&slot.since);
        Some(slot)
    }

    /// `None` if no connection is idle.
    fn rank(&self) -> Option<Rank> {
        let (&since, _) = self.idle.first_key_value()?;
        Some(Rank { connections: self.slots.len(), idle_since: Reverse(since) })
    }
}

impl ConnectionSlot {
    /// Runs `work` until it ends, or until another connection needs the slot. Then this returns
    /// `None`, and the connection must be closed.
    pub async fn until_evicted<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            done = work => Some(done),
            () = self.eviction.notified() => None,
        }
    }

    /// Keeps the slot while a request is being served. `None`: another connection has it already.
    pub fn mark_busy(self: &Arc<Self>) -> Option<BusyGuard> {
        self.update(|slot, _| slot.requests += 1).then(|| BusyGuard(self.clone()))
    }

    /// Updates the state of the connection. Returns whether it still has its slot.
    fn update(&self, update: impl FnOnce(&mut SlotState, u64)) -> bool {
        let mut connections = self.limit.connections();
        let now = connections.tick();
        connections.change(self.source, |own| {
            let Some(mut slot) = own.remove(self.number) else { return false };
            update(&mut slot, now);
            own.insert(self.number, slot);
            true
        })
    }
}

impl Drop for BusyGuard {
    fn drop(&mut self) {
        self.0.update(|slot, now| {
            slot.requests -= 1;
            slot.since = now;
        });
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.limit.connections().change(self.source, |own| own.remove(self.number));
    }
}

/// Returns the subscriber of an address: an IPv4 address, or the IPv6 network of 64 bits in which
/// it can take any address.
pub(crate) fn subscriber(address: IpAddr) -> IpAddr {
    const NETWORK: u128 = !0 << 64;
    match address.to_canonical() {
        IpAddr::V4(address) => address.into(),
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & NETWORK).into(),
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    fn address(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    fn enter(limit: &Arc<ConnectionLimit>, source: &str) -> Arc<ConnectionSlot> {
        Arc::new(limit.admit(address(source)).expect("there is room"))
    }

    fn is_evicted(slot: &ConnectionSlot) -> bool {
        slot.until_evicted(std::future::pending::<()>()).now_or_never().is_some()
    }

    #[test]
    fn who_has_most_makes_room_for_others() {
        let limit = Arc::new(ConnectionLimit::new(4));
        let honest = enter(&limit, "10.0.0.2");
        let crowd = [1, 2, 3].map(|_| enter(&limit, "2001:db8::1"));
        let same = enter(&limit, "2001:db8::ffff:1:2");
        assert_eq!(crowd.each_ref().map(|slot| is_evicted(slot)), [true, false, false]);
        let other = enter(&limit, "::ffff:10.0.0.3");
        assert_eq!(crowd.each_ref().map(|slot| is_evicted(slot)), [false, true, false]);
        assert!(![&honest, &same, &other].into_iter().any(|slot| is_evicted(slot)));
        drop((honest, crowd, same, other));
        let connections = limit.connections();
        assert!(connections.by_source.is_empty() && connections.count == 0, "nobody is left");
        assert!(connections.ranking.is_empty());
    }

    #[test]
    fn a_connection_that_is_being_served_stays() {
        let limit = Arc::new(ConnectionLimit::new(8).per_source(2));
        let (first, second) = (enter(&limit, "10.0.0.1"), enter(&limit, "10.0.0.1"));
        let busy = first.mark_busy().expect("it has a place");
        let third = enter(&limit, "10.0.0.1");
        assert!(!is_evicted(&first) && is_evicted(&second));
        assert!(second.mark_busy().is_none(), "it has none any more");
        let also = third.mark_busy().expect("it has a place");
        assert!(limit.admit(address("10.0.0.1")).is_none(), "nobody is idle");
        enter(&limit, "10.0.0.2");
        // This one became idle later than the other one.
        drop(also);
        drop(busy);
        enter(&limit, "10.0.0.1");
        assert!(is_evicted(&third) && !is_evicted(&first));
    }
}
