//! Limits the connections of strangers, so that none of them can block a port for the others.
//!
//! When all places are taken, an idle connection makes room for a new one: the one that has been
//! idle longest, of the subscriber that has most connections. So a stranger who opens many
//! connections and says nothing only loses his own. A connection on which a request is being served
//! stays.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;
use watchword_core::mutant::Mutant;

/// The connections under way, by subscriber.
#[derive(Debug)]
pub struct Visitors {
    guests: Mutex<Guests>,
    most: usize,
    most_of_one: usize,
}

#[derive(Debug, Default)]
struct Guests {
    by_source: BTreeMap<IpAddr, BTreeMap<u64, Guest>>,
    count: usize,
    /// Counts arrivals, and the times when a connection becomes idle.
    time: u64,
}

#[derive(Debug)]
struct Guest {
    /// How many of its requests are being served.
    served: usize,
    /// Since when it is idle, if no request is being served.
    since: u64,
    leave: Arc<Notify>,
}

impl Guest {
    fn idle_since(&self) -> Option<u64> {
        (self.served == 0).then_some(self.since)
    }
}

/// The place of one connection, until this is dropped.
#[derive(Debug)]
pub struct Visit {
    visitors: Arc<Visitors>,
    source: IpAddr,
    number: u64,
    leave: Arc<Notify>,
}

/// A request that is being served, until this is dropped.
#[derive(Debug)]
pub struct Served(Arc<Visit>);

impl Visitors {
    /// Has places for `most` connections.
    pub fn at_most(most: usize) -> Self {
        Self { guests: Mutex::default(), most, most_of_one: most }
    }

    /// Returns the same limits, but with at most `most_of_one` connections for one subscriber.
    pub fn of_one(self, most_of_one: usize) -> Self {
        Self { most_of_one, ..self }
    }

    /// Takes a place for a connection from `source`. If there is none, an idle connection must end;
    /// `None` if nobody is idle.
    pub fn enter(self: &Arc<Self>, source: IpAddr) -> Option<Visit> {
        let source = subscriber(source);
        let mut guests = self.guests();
        let of_one = guests.by_source.get(&source).map_or(0, BTreeMap::len);
        if of_one >= self.most_of_one {
            guests.show_out(source)?;
        } else if guests.count >= self.most {
            let crowd = guests.crowd()?;
            guests.show_out(crowd)?;
        }
        let (number, leave) = (guests.tick(), Arc::new(Notify::new()));
        let guest = Guest { served: 0, since: number, leave: leave.clone() };
        guests.by_source.entry(source).or_default().insert(number, guest);
        guests.count += 1;
        drop(guests);
        Some(Visit { visitors: self.clone(), source, number, leave })
    }

    fn guests(&self) -> MutexGuard<'_, Guests> {
        self.guests.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Guests {
    fn tick(&mut self) -> u64 {
        self.time += 1;
        self.time
    }

    /// Returns the subscriber with the most connections, among those with an idle one. If two have
    /// the same number, it is the one that has been idle longer.
    fn crowd(&self) -> Option<IpAddr> {
        let idle = self.by_source.iter().filter_map(|(source, guests)| {
            let idle_since = guests.values().filter_map(Guest::idle_since).min()?;
            Some((guests.len(), std::cmp::Reverse(idle_since), *source))
        });
        idle.max().map(|(.., source)| source)
    }

    /// Ends the connection from `source` that has been idle longest.
    fn show_out(&mut self, source: IpAddr) -> Option<()> {
        let guests = self.by_source.get(&source).filter(|_| !Mutant::TurnAwayLatest.is_active())?;
        let idle = guests.iter().filter_map(|(number, guest)| Some((guest.idle_since()?, *number)));
        let (_, number) = idle.min()?;
        self.remove(source, number)?.leave.notify_one();
        Some(())
    }

    fn remove(&mut self, source: IpAddr, number: u64) -> Option<Guest> {
        let guests = self.by_source.get_mut(&source)?;
        let guest = guests.remove(&number)?;
        self.count -= 1;
        if guests.is_empty() {
            self.by_source.remove(&source);
        }
        Some(guest)
    }
}

impl Visit {
    /// Waits until another needs the place: then the connection must end.
    pub async fn shown_out(&self) {
        self.leave.notified().await;
    }

    /// Keeps the place while a request is being served. `None`: another connection has it already.
    pub fn serve(self: &Arc<Self>) -> Option<Served> {
        self.note(|guest, _| guest.served += 1).then(|| Served(self.clone()))
    }

    /// Notes something about the connection. Returns whether it still has its place.
    fn note(&self, note: impl FnOnce(&mut Guest, u64)) -> bool {
        let mut guests = self.visitors.guests();
        let now = guests.tick();
        let own = guests.by_source.get_mut(&self.source);
        let guest = own.and_then(|guests| guests.get_mut(&self.number));
        guest.map(|guest| note(guest, now)).is_some()
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        self.0.note(|guest, now| {
            guest.served -= 1;
            guest.since = now;
        });
    }
}

impl Drop for Visit {
    fn drop(&mut self) {
        self.visitors.guests().remove(self.source, self.number);
    }
}

/// Returns the subscriber of an address: an IPv4 address, or the IPv6 network of 64 bits in which
/// it can take any address.
fn subscriber(address: IpAddr) -> IpAddr {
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

    fn enter(visitors: &Arc<Visitors>, source: &str) -> Arc<Visit> {
        Arc::new(visitors.enter(address(source)).expect("there is room"))
    }

    fn must_leave(visit: &Visit) -> bool {
        visit.shown_out().now_or_never().is_some()
    }

    #[test]
    fn who_has_most_makes_room_for_others() {
        let visitors = Arc::new(Visitors::at_most(4));
        let honest = enter(&visitors, "10.0.0.2");
        let crowd = [1, 2, 3].map(|_| enter(&visitors, "2001:db8::1"));
        let same = enter(&visitors, "2001:db8::ffff:1:2");
        assert_eq!(crowd.each_ref().map(|visit| must_leave(visit)), [true, false, false]);
        let other = enter(&visitors, "::ffff:10.0.0.3");
        assert_eq!(crowd.each_ref().map(|visit| must_leave(visit)), [false, true, false]);
        assert!(![&honest, &same, &other].into_iter().any(|visit| must_leave(visit)));
        drop((honest, crowd, same, other));
        let guests = visitors.guests();
        assert!(guests.by_source.is_empty() && guests.count == 0, "nobody is left");
    }

    #[test]
    fn a_connection_that_is_being_served_stays() {
        let visitors = Arc::new(Visitors::at_most(8).of_one(2));
        let (first, second) = (enter(&visitors, "10.0.0.1"), enter(&visitors, "10.0.0.1"));
        let served = first.serve().expect("it has a place");
        let third = enter(&visitors, "10.0.0.1");
        assert!(!must_leave(&first) && must_leave(&second));
        assert!(second.serve().is_none(), "it has none any more");
        let also = third.serve().expect("it has a place");
        assert!(visitors.enter(address("10.0.0.1")).is_none(), "nobody is idle");
        enter(&visitors, "10.0.0.2");
        // This one became idle later than the other one.
        drop(also);
        drop(served);
        enter(&visitors, "10.0.0.1");
        assert!(must_leave(&third) && !must_leave(&first));
    }
}
