//! Reads the history of logins and changes: searches, reports and exports.

pub mod attempt;
pub mod audit;
pub mod gap;
pub mod refusal_advice;
pub mod statistics;
pub mod user_records;

use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;
use watchword_api::WAIT_SECONDS_MAX;

use self::statistics::SharedStatistics;
use crate::Replica;

/// Searches this node's archive, and counts what it says. Clones share everything.
#[derive(Clone)]
pub struct NodeHistory {
    pub replica: Replica,
    stop: CancellationToken,
    /// What the archive says, in numbers.
    pub shared_statistics: Arc<SharedStatistics>,
}

impl NodeHistory {
    /// Its background work ends when `stop` does.
    pub(crate) fn new(replica: Replica, stop: CancellationToken) -> Self {
        Self { replica, stop, shared_statistics: Arc::default() }
    }
}

/// How long to wait for a user.
pub fn wait_time(seconds: u64) -> Duration {
    Duration::from_secs(seconds.min(WAIT_SECONDS_MAX))
}
