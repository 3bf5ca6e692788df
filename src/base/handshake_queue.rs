//! Keeps a storm of TLS handshakes from starving the connections that are already established.
//!
//! A handshake costs more than a sign-in, and clients open more connections when answers are slow. So all
//! handshakes of a port together get the share of one task on each thread. An idle node runs them at once.
//!
//! Addresses take turns, so that an administrator gets through a storm from other hosts. The newest
//! handshake of an address goes first, because its client is the most likely to be still waiting.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::connection_limit::subscriber;

/// The handshakes of one port.
#[derive(Debug, Default)]
pub struct HandshakeQueue(Mutex<Queue>);

#[derive(Debug, Default)]
struct Queue {
    waiting: BTreeMap<Position, oneshot::Sender<()>>,
    running: usize,
    arrivals: u64,
    /// The source that had the latest turn.
    latest: Option<IpAddr>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    source: IpAddr,
    /// Counts from 1.
    arrival: Reverse<u64>,
}

/// A handshake that waits or runs, until this is dropped.
struct Ticket<'a> {
    queue: &'a HandshakeQueue,
    position: Position,
}

impl HandshakeQueue {
    /// Calls `compute`, the expensive step of a handshake with `source`, when its turn has come. The
    /// caller limits how many wait, and for how long.
    pub async fn run<T>(&self, source: IpAddr, compute: impl FnOnce() -> T) -> T {
        let (start, turn) = oneshot::channel();
        let position = self.queue().add(subscriber(source), start, threads());
        let _ticket = Ticket { queue: self, position };
        // The sender is dropped only after it has sent.
        let _started = turn.await;
        // Every other task that is ready runs first.
        tokio::task::yield_now().await;
        compute()
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Queue {
    fn add(&mut self, source: IpAddr, start: oneshot::Sender<()>, running_max: usize) -> Position {
        self.arrivals += 1;
        let position = Position { source, arrival: Reverse(self.arrivals) };
        self.waiting.insert(position, start);
        if self.running < running_max {
            self.start_next();
        }
        position
    }

    fn start_next(&mut self) {
        let after_latest = self.latest.and_then(|source| {
            let end = Position { source, arrival: Reverse(0) };
            self.waiting.range((Excluded(end), Unbounded)).next()
        });
        let next = after_latest.or(self.waiting.first_key_value()).map(|(position, _)| *position);
        if let Some((position, start)) = next.and_then(|next| self.waiting.remove_entry(&next)) {
            self.latest = Some(position.source);
            self.running += 1;
            // If its task is ending just now, its ticket passes the turn on.
            let _sent = start.send(());
        }
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        let mut queue = self.queue.queue();
        if queue.waiting.remove(&self.position).is_none() {
            queue.running -= 1;
            queue.start_next();
        }
    }
}

fn threads() -> usize {
    Handle::current().metrics().num_workers()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures::future::join_all;
    use futures::{FutureExt, poll};

    use super::*;

    fn host(number: u8) -> IpAddr {
        [192, 0, 2, number].into()
    }

    #[tokio::test]
    async fn addresses_take_turns_and_the_newest_handshake_of_each_goes_first() {
        let queue = HandshakeQueue::default();
        let order = Mutex::new(String::new());
        let arrivals = [(1, 'a'), (1, 'b'), (1, 'c'), (1, 'd'), (2, 'x'), (2, 'y')];
        join_all(arrivals.map(|(source, name)| {
            let order = &order;
            queue.run(host(source), move || order.lock().expect("sound").push(name))
        }))
        .await;
        assert_eq!(*order.lock().expect("sound"), "aydxcb");
    }

    #[tokio::test]
    async fn cancelled_handshakes_leave_nothing_behind() {
        let queue = HandshakeQueue::default();
        let mut handshakes = [0; 3].map(|_| queue.run(host(1), || ()).boxed());
        for handshake in &mut handshakes {
            assert!(poll!(handshake).is_pending());
        }
        let [running, waiting, next] = handshakes;
        drop((waiting, running, next));
        let queue = queue.queue();
        assert_eq!((queue.running, queue.waiting.len()), (0, 0));
    }

    #[tokio::test]
    async fn busy_task_is_not_starved_by_many_handshakes() {
        let queue = Arc::new(HandshakeQueue::default());
        let handshakes = [0; 100].map(|_| {
            let queue = queue.clone();
            tokio::spawn(async move { queue.run(host(1), || ()).await })
        });
        for _ in 0..10 {
            tokio::task::yield_now().await;
        }
        let done = handshakes.iter().filter(|handshake| handshake.is_finished()).count();
        assert!((1..=10).contains(&done), "{done}");
    }
}
