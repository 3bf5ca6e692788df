//! How fast this node does the parts of a login, for the estimate of the cluster's headroom.
//!
//! Waits are timed in real logins. Work for the processor is not: on an idle node, most of its time
//! goes into waking up and into cold caches, which a busy node does not pay. So that work is rehearsed
//! when somebody asks.

mod rehearsal;

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::id::DirectoryId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::decider::recent_times::RecentTimes;
use crate::{Observations, RECENT};
use rehearsal::RehearsalError;

/// How long the result of a rehearsal is kept. So reloading a page does not load the node.
const KEPT: Duration = Duration::from_secs(60);
/// A directory is slow if most of this many password checks in a row take this long. That is half of the
/// default timeout, so the alert comes before sign-ins fail.
const SLOW_CHECKS: usize = 5;
const SLOW_CHECK: Duration = Duration::from_secs(1);

/// What one node has measured. Nodes send it to each other as JSON.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NodeSpeed {
    /// When it has rehearsed, in milliseconds since 1970.
    pub measured_ms: u64,
    /// The cores that it may use.
    pub cores: u64,
    /// The time of one core to check a passcode and apply the decision.
    pub decision: Duration,
    /// The time of one core to compare a password with its hash.
    pub comparison: Duration,
    /// The usual time from proposing a login until it is applied here. `None`: there was no login.
    pub commit: Option<Duration>,
    /// The usual time that each directory takes to check a password.
    pub directories: Vec<(DirectoryId, Duration)>,
}

/// The measurements of this node.
#[derive(Default)]
pub(crate) struct Speedometer {
    pub(crate) directories: RecentTimes<DirectoryId>,
    /// The last rehearsal, and when it ended. `None` inside: it has failed.
    rehearsed: Mutex<Option<(Duration, Option<NodeSpeed>)>>,
}

impl Observations {
    /// How fast this node is. Proposes nothing. Blocks, once a minute for about a tenth of a second.
    /// `None`: the rehearsal has failed, and the node's log says why.
    pub fn speed(&self) -> Option<NodeSpeed> {
        let Speedometer { directories, rehearsed } = &self.speedometer;
        let mut rehearsed = rehearsed.lock().unwrap_or_else(PoisonError::into_inner);
        if rehearsed.as_ref().is_none_or(|(ended, _)| *ended + KEPT <= clock::monotonic()) {
            let speed = self.rehearse().inspect_err(|error| {
                tracing::warn!(error = chain(error), "cannot measure the speed of this node");
            });
            *rehearsed = Some((clock::monotonic(), speed.ok()));
        }
        Some(NodeSpeed {
            commit: self.decider.usual_commit_time(),
            directories: directories.medians(),
            ..rehearsed.as_ref()?.1.clone()?
        })
    }

    /// The directories that have lately been slow to check passwords, each with its usual time.
    pub fn slow_directories(&self) -> Vec<(DirectoryId, Duration)> {
        let mut slow = self.speedometer.directories.latest_medians(SLOW_CHECKS, RECENT);
        slow.retain(|(_, time)| *time >= SLOW_CHECK);
        slow.sort_unstable();
        slow
    }

    fn rehearse(&self) -> Result<NodeSpeed, RehearsalError> {
        let Timestamp(measured_ms) = clock::now();
        Ok(NodeSpeed {
            measured_ms,
            cores: std::thread::available_parallelism().map_or(1, usize::from) as u64,
            decision: rehearsal::decision(&self.keys, self.decider.look(State::feature_level))?,
            comparison: rehearsal::comparison(&self.passwords)?,
            ..NodeSpeed::default()
        })
    }
}
