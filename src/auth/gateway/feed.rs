//! Keeps accounting records in memory until this node has sent them to the syslog server.
//!
//! They never enter the log, and no reply waits for them. So a full queue drops records, and counts them.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_cluster::Cluster;
use watchword_core::gateway::GatewayIdentity;
use watchword_core::time::Timestamp;

/// Records that may wait. Each has at most 2 KB, and most have a tenth of that.
const QUEUE_MAX: usize = 50_000;

/// The records that wait for the syslog server.
pub struct AccountingFeed {
    cluster: Cluster,
    waiting: Mutex<Waiting>,
}

#[derive(Default)]
struct Waiting {
    records: VecDeque<Arc<AccountingRecord>>,
    dropped: u64,
}

/// What an authentic Accounting-Request says. Its texts are as the gateway has sent them.
pub struct AccountingRecord {
    /// The same for each copy of the packet.
    pub digest: [u8; 32],
    /// When it happened. A gateway may repeat a report for minutes.
    pub occurred: Timestamp,
    /// `start`, `stop`, `interim`, `on`, `off`, `other` or `none`.
    pub status: &'static str,
    /// The name of its application.
    pub application: String,
    /// Who has sent it.
    pub gateway: GatewayIdentity,
    /// User-Name.
    pub username: Option<String>,
    /// Acct-Session-Id.
    pub session: Option<String>,
    /// Where the user connects from.
    pub remote: Option<String>,
    /// The IPv4 address that the gateway has assigned to the user.
    pub framed_address: Option<IpAddr>,
    /// The same for IPv6: an address, or a prefix with its length.
    pub framed_ipv6: Option<String>,
    /// How much the session has used.
    pub usage: AccountingUsage,
    /// Acct-Terminate-Cause.
    pub terminate_cause: Option<u32>,
}

/// The totals of a session so far.
pub struct AccountingUsage {
    /// Its duration.
    pub seconds: Option<u32>,
    /// What the user has sent.
    pub bytes_in: Option<u64>,
    /// What the user has received.
    pub bytes_out: Option<u64>,
}

/// The oldest records that wait.
pub struct FeedBatch {
    /// In their order.
    pub records: Vec<Arc<AccountingRecord>>,
    /// How many were dropped, and have not been reported.
    pub dropped: u64,
}

impl AccountingFeed {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { cluster, waiting: Mutex::default() }
    }

    /// Whether accounting goes to syslog.
    pub fn is_enabled(&self) -> bool {
        self.cluster.look(|state| {
            let settings = state.settings();
            settings.syslog_accounting() != 0 && !settings.syslog_server().is_empty()
        })
    }

    /// Takes a record, or counts it as dropped.
    pub fn push(&self, record: AccountingRecord) {
        let mut waiting = self.waiting();
        if waiting.records.len() < QUEUE_MAX {
            waiting.records.push_back(Arc::new(record));
        } else {
            waiting.dropped += 1;
        }
    }

    /// The oldest records. They stay until they are [confirmed](Self::confirm).
    pub fn peek(&self, at_most: usize) -> FeedBatch {
        let waiting = self.waiting();
        let records = waiting.records.iter().take(at_most).cloned().collect();
        FeedBatch { records, dropped: waiting.dropped }
    }

    /// Forgets the batch that was last [peeked](Self::peek) at.
    pub fn confirm(&self, batch: &FeedBatch) {
        let mut waiting = self.waiting();
        let sent = batch.records.len().min(waiting.records.len());
        waiting.records.drain(..sent);
        waiting.dropped = waiting.dropped.saturating_sub(batch.dropped);
    }

    /// Forgets everything. Returns how many records the server has neither got nor been told of.
    pub fn clear(&self) -> u64 {
        let Waiting { records, dropped } = std::mem::take(&mut *self.waiting());
        records.len() as u64 + dropped
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
