//! What each RADIUS gateway has sent in the last minutes, and what that says about it.
//!
//! ```text
//!   each node: TrafficLog ── TrafficReport ── ClusterTraffic ── judge_gateways ── alerts, `diagnose`
//!                                                   └── learnt_levels ── habits in the state ──┘
//! ```
//!
//! Only this file reads a clock. `docs/develop/decisions/gateways.md` has the reasons for the rules.

mod drops;
mod judge;
mod known;
mod rejection;
mod report;
mod silence;
mod table;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::output::escaped;
use watchword_cluster::Cluster;
use watchword_core::gateway::{GatewayIdentity, RadiusGateway};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

pub use self::drops::{DropRun, DroppedCaller, DroppedRequest, Misconfiguration, SecretProof};
pub use self::judge::{GatewayJudge, GatewayVerdict, Judgement, judge_gateways};
pub use self::known::{KnownGateway, learnt_levels};
pub use self::report::{
    ClusterTraffic, GatewayTraffic, MinuteCounts, TRAFFIC_MINUTES, TrafficReport,
};
pub use self::table::{TrafficEvent, TrafficTable};

const TICK: Duration = Duration::from_secs(5);
/// A node that was without a leader, or stood still, for longer may have been given up by its gateways.
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// A wall clock that leaps further was set, or the machine was suspended.
const LEAP_MS_MAX: u64 = 15 * 60_000;
/// A wall clock that goes back further has left counts in the future.
const SETBACK_MS_MAX: u64 = 60_000;

/// The record of this node.
pub struct TrafficLog {
    cluster: Cluster,
    record: Mutex<Record>,
}

struct Record {
    table: TrafficTable,
    /// Since when this node has served without a break.
    since: Timestamp,
    /// When that was last confirmed, by the wall clock.
    confirmed: Timestamp,
    /// The same by the timers' clock.
    confirmed_steady: tokio::time::Instant,
    erasure_count: u64,
}

impl TrafficLog {
    pub(super) fn new(cluster: Cluster) -> Self {
        let now = clock::now();
        let record = Record {
            table: TrafficTable::new(now),
            since: now,
            confirmed: now,
            confirmed_steady: tokio::time::Instant::now(),
            erasure_count: cluster.look(State::erasure_count),
        };
        Self { cluster, record: Mutex::new(record) }
    }

    /// Counts an Access-Request of `gateway`, or its result.
    pub fn note(&self, gateway: RadiusGateway, event: TrafficEvent) {
        // Anybody can send such a request, from any address of a subnet.
        if event == TrafficEvent::Unproven
            && !self.cluster.look(|state| state.gateways().coverage.has(gateway))
        {
            return;
        }
        let now = clock::now();
        self.record().table.note(gateway, event, now);
    }

    /// Counts a packet without a reply. `username` is what it says, or empty.
    pub fn note_drop(&self, request: DroppedRequest, username: &str) {
        let name = GatewayIdentity::stored_name(&escaped(username));
        let (user, erasure_count) = self
            .cluster
            .look(|state| (state.named(username).map(|(id, _)| id), state.erasure_count()));
        let now = clock::now();
        let mut record = self.record();
        record.follow_erasures(erasure_count);
        record.table.note_drop(request, name, user, now);
    }

    /// The last minutes at this node.
    pub fn report(&self) -> TrafficReport {
        let now = clock::now();
        let mut record = self.updated(now);
        let since = record.since;
        record.table.report(self.cluster.node_id(), since, now)
    }

    /// Notices breaks in this node's service, and forgets what is old. It never returns.
    pub(super) async fn maintain(&self) {
        loop {
            sleep(TICK).await;
            let now = clock::now();
            self.updated(now).table.prune(now);
        }
    }

    fn updated(&self, now: Timestamp) -> MutexGuard<'_, Record> {
        let erasure_count = self.cluster.look(State::erasure_count);
        let is_in_contact = self.cluster.status().in_contact;
        let steady = tokio::time::Instant::now();
        let mut record = self.record();
        record.follow_erasures(erasure_count);
        let is_set_back = record.confirmed.ms_since(now) > SETBACK_MS_MAX;
        if is_set_back {
            record.table = TrafficTable::new(now);
        }
        if is_set_back
            || now.ms_since(record.confirmed) > LEAP_MS_MAX
            || steady.saturating_duration_since(record.confirmed_steady) > PAUSE_MAX
        {
            record.since = now;
        }
        record.confirmed = now;
        if is_in_contact {
            record.confirmed_steady = steady;
        }
        record
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Record {
    /// A name that found no user may be the erased user's too, so all names go.
    fn follow_erasures(&mut self, erasure_count: u64) {
        if self.erasure_count != erasure_count {
            self.erasure_count = erasure_count;
            self.table.forget_callers();
        }
    }
}
