//! The handshakes that a node holds, in bounded memory.
//!
//! Anybody near an access point can begin handshakes. So a full table never refuses a new one. It
//! drops the one that has been silent longest, of the client that has the most.

use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

use watchword_core::id::ClientId;

/// The most handshakes that wait for a round, and the most that have ended.
const HANDSHAKES_MAX: usize = 8_192;
/// How long a handshake waits for its next round. A device may ask its user something meanwhile.
const OPEN_TIME: Duration = Duration::from_secs(120);
/// How long the last reply is kept for copies of the last round.
const ENDED_TIME: Duration = Duration::from_secs(30);

/// The random name of a handshake.
pub(super) type Token = [u8; 16];

/// A handshake, and the only client that can continue it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Key {
    client: ClientId,
    token: Token,
}

impl Key {
    pub(super) fn new(client: ClientId, token: Token) -> Self {
        Self { client, token }
    }
}

/// How far a handshake is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// It waits for the device.
    Open,
    /// It waits for the decision, and perhaps for the user. It is never dropped: the limits on logins
    /// bound these.
    Deciding,
    /// It has only its last reply.
    Ended,
}

pub(super) struct Table<T> {
    entries: HashMap<Key, Entry<T>>,
    /// The open handshakes of each client that has some.
    open: BTreeMap<ClientId, Queue>,
    open_count: usize,
    ended: Queue,
    turns: u64,
}

/// Handshakes by the turn in which they were last put, each with the time of that.
type Queue = BTreeMap<u64, (Key, Duration)>;

struct Entry<T> {
    handshake: T,
    stage: Stage,
    turn: u64,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        let (entries, open, ended) = Default::default();
        Self { entries, open, open_count: 0, ended, turns: 0 }
    }
}

impl<T: Clone> Table<T> {
    pub(super) fn get(&self, key: &Key) -> Option<T> {
        self.entries.get(key).map(|entry| entry.handshake.clone())
    }

    /// How many handshakes have not ended.
    pub(super) fn open(&self) -> usize {
        self.entries.len() - self.ended.len()
    }

    /// Adds a handshake, or notes its progress. Returns the open one that had to make room.
    pub(super) fn put(&mut self, key: Key, handshake: T, stage: Stage, now: Duration) -> Option<T> {
        // Copies of the last round must not keep its keys for ever.
        if self.entries.get(&key).is_some_and(|entry| entry.stage == Stage::Ended) {
            return None;
        }
        self.remove(&key);
        self.turns += 1;
        self.entries.insert(key, Entry { handshake, stage, turn: self.turns });
        match stage {
            Stage::Deciding => None,
            Stage::Open => {
                self.open.entry(key.client).or_default().insert(self.turns, (key, now));
                self.open_count += 1;
                if self.open_count <= HANDSHAKES_MAX {
                    return None;
                }
                let longest = self.open.values().max_by_key(|queue| queue.len())?;
                let (oldest, _) = *longest.values().next()?;
                self.remove(&oldest)
            }
            Stage::Ended => {
                self.ended.insert(self.turns, (key, now));
                if self.ended.len() > HANDSHAKES_MAX {
                    let (oldest, _) = *self.ended.values().next()?;
                    self.remove(&oldest);
                }
                None
            }
        }
    }

    /// Drops the handshakes whose time is over, and returns those that had not ended.
    pub(super) fn expire(&mut self, now: Duration) -> Vec<T> {
        let older = |queue: &Queue, time: Duration| -> Vec<Key> {
            let old = queue.values().take_while(|(_, since)| now.saturating_sub(*since) >= time);
            old.map(|(key, _)| *key).collect()
        };
        for key in older(&self.ended, ENDED_TIME) {
            self.remove(&key);
        }
        let silent: Vec<_> = self.open.values().flat_map(|queue| older(queue, OPEN_TIME)).collect();
        silent.iter().filter_map(|key| self.remove(key)).collect()
    }

    fn remove(&mut self, key: &Key) -> Option<T> {
        let Entry { handshake, stage, turn } = self.entries.remove(key)?;
        match stage {
            Stage::Deciding => {}
            Stage::Open => {
                self.open_count -= 1;
                let queue = self.open.get_mut(&key.client)?;
                queue.remove(&turn);
                if queue.is_empty() {
                    self.open.remove(&key.client);
                }
            }
            Stage::Ended => {
                self.ended.remove(&turn);
            }
        }
        Some(handshake)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(client: u8, number: usize) -> Key {
        Key::new(ClientId([client; 16]), (number as u128).to_be_bytes())
    }

    #[test]
    fn a_flood_displaces_only_the_oldest_handshakes_of_its_own_client() {
        let mut table = Table::default();
        table.put(key(1, 0), 0, Stage::Open, Duration::ZERO);
        table.put(key(2, 0), 0, Stage::Deciding, Duration::ZERO);
        let flood =
            (1..=10_000).filter_map(|n| table.put(key(2, n), n, Stage::Open, Duration::ZERO));
        assert_eq!(flood.collect::<Vec<_>>(), Vec::from_iter(1..=10_001 - HANDSHAKES_MAX));
        assert!(table.get(&key(1, 0)).is_some() && table.get(&key(2, 0)).is_some());
        assert_eq!(table.open(), HANDSHAKES_MAX + 1);
    }

    #[test]
    fn ended_handshakes_are_bounded_and_displace_no_open_one() {
        let mut table = Table::default();
        table.put(key(1, 0), 0, Stage::Open, Duration::ZERO);
        for number in 1..=10_000 {
            assert_eq!(table.put(key(1, number), number, Stage::Ended, Duration::ZERO), None);
        }
        assert_eq!((table.open(), table.entries.len()), (1, HANDSHAKES_MAX + 1));
    }

    #[test]
    fn each_round_gives_a_handshake_more_time_but_a_copy_of_the_last_does_not() {
        let mut table = Table::default();
        for (number, stage) in [(1, Stage::Open), (2, Stage::Deciding), (3, Stage::Ended)] {
            table.put(key(1, number), number, stage, Duration::ZERO);
            table.put(key(1, number), number, stage, ENDED_TIME);
        }
        assert!(table.expire(ENDED_TIME).is_empty() && table.get(&key(1, 3)).is_none());
        assert!(table.expire(OPEN_TIME).is_empty());
        assert_eq!(table.expire(OPEN_TIME + ENDED_TIME), [1]);
        assert!(table.open.is_empty() && table.get(&key(1, 2)).is_some());
    }
}
