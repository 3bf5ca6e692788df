//! Reads the history of logins and changes: searches, reports and exports.

pub(crate) mod attempt;
pub(crate) mod audit;
pub(crate) mod event;
mod impact;
mod move_report;
mod review;
pub(crate) mod security;
pub(crate) mod statistics;
pub(crate) mod syslog;
pub(crate) mod usage_report;
pub(crate) mod user_records;
mod verification;

use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_delivery::Deliveries;

use crate::replica::Replica;
use impact::Scans;
use statistics::SharedStatistics;
use syslog::Syslog;

/// Searches this node's archive, counts what it says, and sends it to syslog. Clones share everything.
#[derive(Clone)]
pub(crate) struct NodeHistory {
    replica: Replica,
    /// They make the connections to the syslog server.
    deliveries: Arc<Deliveries>,
    stop: CancellationToken,
    /// What the archive says, in numbers.
    shared_statistics: Arc<SharedStatistics>,
    syslog: Arc<Syslog>,
    /// What the previews of changes read.
    scans: Arc<Scans>,
}

impl NodeHistory {
    /// Its background work ends when `stop` does.
    pub(crate) fn new(
        replica: Replica,
        deliveries: Arc<Deliveries>,
        stop: CancellationToken,
    ) -> Self {
        let (shared_statistics, syslog, scans) = Default::default();
        Self { replica, deliveries, stop, shared_statistics, syslog, scans }
    }
}
