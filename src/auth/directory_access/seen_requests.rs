//! The requests with a password that other nodes have sent lately. After a broken connection, one may
//! arrive again, and must not reach the directory again.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use watchword_base::clock;

/// How long an id is kept at least. Its sender has given up by then.
const KEPT: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(super) struct SeenRequests(Mutex<Generations>);

#[derive(Default)]
struct Generations {
    newer: BTreeSet<[u8; 16]>,
    older: BTreeSet<[u8; 16]>,
    /// When `newer` was begun, by the monotonic clock.
    begun: Duration,
}

impl SeenRequests {
    /// Notes `id`, and returns whether it is new.
    pub(super) fn insert(&self, id: [u8; 16]) -> bool {
        let now = clock::monotonic();
        let mut seen = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if now.saturating_sub(seen.begun) >= KEPT {
            seen.older = std::mem::take(&mut seen.newer);
            seen.begun = now;
        }
        !seen.older.contains(&id) && seen.newer.insert(id)
    }
}
