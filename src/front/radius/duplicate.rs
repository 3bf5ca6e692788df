//! The duplicate cache, RFC 5080 section 2.2.2: a retransmission gets the first answer or waits.
//!
//! A client that gets no reply sends the same bytes again. While the node processes the first
//! copy, it drops the others. When it has answered the first one, it repeats the same reply for a
//! while. A packet with the same source and identifier but another Request Authenticator is a new
//! request. The client has given up the old one, so the new entry replaces the old one at once.
//! That keeps the cache as small as the number of identifiers in use, however many requests per
//! second arrive.
//!
//! ```text
//!              begin                    answer                  keep_ms later, a new
//!   (nothing) ───────► in flight ──────────────────► answered ─────────────────────► (nothing)
//!       ▲                  │ dropped without answer             authenticator, no room
//!       └──────────────────┘
//! ```
//!
//! The caller must verify the Message-Authenticator first: a forged packet must not touch the
//! cache. The cache reads no clock and sends nothing. It knows only the requests at this process.
//! If a copy reaches another node, the replicated state recognises it.

use std::collections::{HashMap, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, Hasher, RandomState};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_core::id::ClientId;
use watchword_radius::packet::{Authenticator, Code, Packet};

#[cfg(test)]
mod model_test;

/// The most shards. Each has its own lock, so that worker threads seldom wait for each other.
const SHARDS_MAX: usize = 16;
/// A cache smaller than this is not worth dividing.
const SHARD_ENTRIES_MIN: usize = 1024;
/// How many expired answers each call looks at. More than one, so that the queue shrinks, but few,
/// so that no call has to remove a whole burst.
const SWEEP_COUNT: usize = 4;
/// The queue is cleaned up when it has this many more outdated places than current ones.
const OUTDATED_MAX: usize = 64;

/// How much the cache may hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CacheLimits {
    /// Requests in flight and answers kept, together.
    pub entries_max: usize,
    /// Octets of all answers kept.
    pub bytes_max: usize,
    /// How long an answer is repeated, in milliseconds; RFC 5080 wants 5 to 30 seconds.
    pub keep_ms: u64,
}

impl Default for CacheLimits {
    fn default() -> Self {
        Self { entries_max: 262_144, bytes_max: 64 * 1024 * 1024, keep_ms: 30_000 }
    }
}

/// What makes two packets copies of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestKey {
    slot: RequestSlot,
    authenticator: Authenticator,
}

impl RequestKey {
    /// The key of a request that arrived from `source` on the socket that the caller calls
    /// `listener`, and that `gateway` has sent. A load balancer may pass on the requests of several
    /// gateways from one port, and each gateway has its own identifiers.
    pub fn new(
        (listener, source): (u16, SocketAddr),
        gateway: (ClientId, SocketAddr),
        request: &Packet<'_>,
    ) -> Self {
        let Packet { code, identifier, authenticator, .. } = *request;
        Self { slot: RequestSlot { listener, source, gateway, code, identifier }, authenticator }
    }
}

/// Where a client can have one request outstanding at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct RequestSlot {
    listener: u16,
    source: SocketAddr,
    gateway: (ClientId, SocketAddr),
    code: Code,
    identifier: u8,
}

/// A [`RequestSlot`], hashed once with the cache's random key. This keeps the cache small and fast.
/// Two slots with the same hash would only replace each other's entries, because the authenticator
/// of a copy must match, too.
type SlotHash = u64;

/// Lets a map use a [`SlotHash`] as it is.
#[derive(Default)]
struct Hashed(u64);

impl Hasher for Hashed {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = bytes.iter().fold(self.0, |hash, byte| hash.rotate_left(8) ^ u64::from(*byte));
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// What the caller must do with a request.
#[derive(Debug)]
pub enum CacheLookup {
    /// It is new: process it, then call [`InFlight::answer`].
    New(InFlight),
    /// Its first copy is being processed: drop this one.
    Join,
    /// It has been answered: send these bytes again.
    Answered(Arc<[u8]>),
    /// There is no room: drop it. The client will try again, here or at another node.
    Full,
}

/// Requests in flight and answers, shared by all worker threads. See the module.
#[derive(Debug)]
pub struct DuplicateCache {
    shards: Box<[Arc<Mutex<Shard>>]>,
    hasher: RandomState,
}

impl DuplicateCache {
    /// An empty cache. A large cache is divided into shards, and each shard gets its part of the
    /// limits. So one shard can be full before the whole cache is.
    pub fn new(limits: CacheLimits) -> Self {
        let count = (limits.entries_max / SHARD_ENTRIES_MIN).clamp(1, SHARDS_MAX);
        let limits = CacheLimits {
            entries_max: limits.entries_max / count,
            bytes_max: limits.bytes_max / count,
            keep_ms: limits.keep_ms,
        };
        let shards = (0..count).map(|_| Arc::new(Mutex::new(Shard::new(limits)))).collect();
        Self { shards, hasher: RandomState::new() }
    }

    /// Looks a request up. If it is new, the cache records that it is in flight. `now_ms` is any
    /// clock that does not run backwards.
    pub fn begin(&self, key: &RequestKey, now_ms: u64) -> CacheLookup {
        let slot = self.hasher.hash_one(key.slot);
        // A shard's map depends on the lowest and the highest bits.
        let index = (slot >> 32) % self.shards.len() as u64;
        let Some(shard) = self.shards.get(index as usize) else {
            // Not reached: there is at least one shard, and the index is below their number.
            return CacheLookup::Full;
        };
        match lock(shard).begin(slot, key.authenticator, now_ms) {
            ShardLookup::New(generation) => {
                CacheLookup::New(InFlight { shard: Some(Arc::clone(shard)), slot, generation })
            }
            ShardLookup::Join => CacheLookup::Join,
            ShardLookup::Answered(reply) => CacheLookup::Answered(reply),
            ShardLookup::Full => CacheLookup::Full,
        }
    }

    /// What the cache holds, for metrics.
    pub fn usage(&self) -> CacheUsage {
        self.shards.iter().map(|shard| lock(shard).usage).fold(
            CacheUsage::default(),
            |sum, part| CacheUsage {
                in_flight: sum.in_flight + part.in_flight,
                answers: sum.answers + part.answers,
                bytes: sum.bytes + part.bytes,
            },
        )
    }
}

/// What a cache holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CacheUsage {
    /// Requests that are being processed.
    pub in_flight: usize,
    /// Answers kept, including a few that have expired but were not looked at since.
    pub answers: usize,
    /// Octets of these answers.
    pub bytes: usize,
}

/// The right and the duty to answer one request. Dropping it without an answer forgets the request,
/// so that a retransmission gets another try.
#[derive(Debug)]
#[must_use = "dropping it at once forgets the request"]
pub struct InFlight {
    /// `None` once answered.
    shard: Option<Arc<Mutex<Shard>>>,
    slot: SlotHash,
    generation: u64,
}

impl InFlight {
    /// Keeps `reply` for retransmissions. False when the client has meanwhile reused the identifier
    /// and no longer waits for it; then nothing is kept.
    pub fn answer(mut self, reply: Arc<[u8]>, now_ms: u64) -> bool {
        self.shard
            .take()
            .is_some_and(|shard| lock(&shard).answer(self.slot, self.generation, reply, now_ms))
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        if let Some(shard) = self.shard.take() {
            lock(&shard).forget(self.slot, self.generation);
        }
    }
}

/// Locks a shard, even if a thread has panicked while it held the lock. At worst there is one entry
/// too few or too many, and a request is processed again.
fn lock(shard: &Mutex<Shard>) -> MutexGuard<'_, Shard> {
    shard.lock().unwrap_or_else(PoisonError::into_inner)
}

enum ShardLookup {
    New(u64),
    Join,
    Answered(Arc<[u8]>),
    Full,
}

#[derive(Debug)]
struct Shard {
    limits: CacheLimits,
    entries: HashMap<SlotHash, CacheEntry, BuildHasherDefault<Hashed>>,
    /// One place for each answer, the oldest first. When an entry is removed, its place stays, and
    /// its generation shows that it is outdated. Such places are skipped, and removed when they
    /// outnumber the others.
    queue: VecDeque<Expiry>,
    usage: CacheUsage,
    generation: u64,
    now_ms: u64,
}

#[derive(Debug)]
struct CacheEntry {
    authenticator: Authenticator,
    /// Tells this entry from earlier and later ones in the same slot.
    generation: u64,
    /// `None` while in flight.
    reply: Option<Arc<[u8]>>,
    /// Only meaningful with a reply.
    expires_ms: u64,
}

#[derive(Debug)]
struct Expiry {
    slot: SlotHash,
    generation: u64,
    expires_ms: u64,
}

impl Shard {
    fn new(limits: CacheLimits) -> Self {
        Self {
            limits,
            entries: HashMap::default(),
            queue: VecDeque::new(),
            usage: CacheUsage::default(),
            generation: 0,
            now_ms: 0,
        }
    }

    fn begin(&mut self, slot: SlotHash, authenticator: Authenticator, now_ms: u64) -> ShardLookup {
        self.sweep(now_ms);
        if let Some(entry) = self.entries.get(&slot) {
            let is_copy = entry.authenticator == authenticator;
            match &entry.reply {
                None if is_copy => return ShardLookup::Join,
                Some(reply) if is_copy && entry.expires_ms > self.now_ms => {
                    return ShardLookup::Answered(Arc::clone(reply));
                }
                _ => self.remove(slot),
            }
        }
        // A request whose entry was replaced still counts while it is being processed. Otherwise a
        // client could start any number of requests by changing the authenticator.
        while self.usage.in_flight + self.usage.answers >= self.limits.entries_max {
            if !self.evict_oldest() {
                return ShardLookup::Full;
            }
        }
        self.generation += 1;
        let generation = self.generation;
        let entry = CacheEntry { authenticator, generation, reply: None, expires_ms: 0 };
        self.entries.insert(slot, entry);
        self.usage.in_flight += 1;
        ShardLookup::New(generation)
    }

    fn answer(&mut self, slot: SlotHash, generation: u64, reply: Arc<[u8]>, now_ms: u64) -> bool {
        self.usage.in_flight -= 1;
        self.sweep(now_ms);
        let expires_ms = self.now_ms.saturating_add(self.limits.keep_ms);
        let Some(entry) = self.entries.get_mut(&slot).filter(|e| e.generation == generation) else {
            return false;
        };
        self.usage.answers += 1;
        self.usage.bytes += reply.len();
        entry.reply = Some(reply);
        entry.expires_ms = expires_ms;
        self.queue.push_back(Expiry { slot, generation, expires_ms });
        while self.usage.bytes > self.limits.bytes_max && self.evict_oldest() {}
        self.tidy();
        true
    }

    fn forget(&mut self, slot: SlotHash, generation: u64) {
        self.usage.in_flight -= 1;
        if self.is_current(slot, generation) {
            self.remove(slot);
        }
    }

    fn is_current(&self, slot: SlotHash, generation: u64) -> bool {
        self.entries.get(&slot).is_some_and(|entry| entry.generation == generation)
    }

    /// Removes an entry; its place in the queue stays and is outdated.
    fn remove(&mut self, slot: SlotHash) {
        if let Some(CacheEntry { reply: Some(reply), .. }) = self.entries.remove(&slot) {
            self.usage.answers -= 1;
            self.usage.bytes -= reply.len();
        }
    }

    /// Removes the oldest answer; false when there is none.
    fn evict_oldest(&mut self) -> bool {
        while let Some(place) = self.queue.pop_front() {
            if self.is_current(place.slot, place.generation) {
                self.remove(place.slot);
                return true;
            }
        }
        false
    }

    /// Advances the time and removes a few of the answers that have expired by then.
    fn sweep(&mut self, now_ms: u64) {
        self.now_ms = self.now_ms.max(now_ms);
        for _ in 0..SWEEP_COUNT {
            let Some(place) = self.queue.pop_front_if(|place| place.expires_ms <= self.now_ms)
            else {
                return;
            };
            if self.is_current(place.slot, place.generation) {
                self.remove(place.slot);
            }
        }
    }

    /// Clears outdated places away once they outnumber the current ones, which costs each call a
    /// constant amount on average.
    fn tidy(&mut self) {
        if self.queue.len() > 2 * self.usage.answers + OUTDATED_MAX {
            let entries = &self.entries;
            self.queue.retain(|place| {
                entries.get(&place.slot).is_some_and(|entry| entry.generation == place.generation)
            });
        }
    }
}
