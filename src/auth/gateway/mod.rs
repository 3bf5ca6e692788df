//! What this node observes of RADIUS gateways, and reports to the log in the background.
//!
//! No request waits for these reports. The rules that they feed are in [`watchword_core::gateway`].

mod accounting;
pub(crate) mod clients;
mod coverage;
mod drill;
mod feed;
mod participation;
pub(crate) mod traffic;

use std::sync::Arc;

use tokio_util::sync::CancellationToken;
use watchword_base::compiled_here;
use watchword_cluster::Cluster;
use watchword_core::gateway::{SessionAttribute, SessionDescription};
use watchword_core::id::UserId;
use watchword_core::state::State;

pub use self::accounting::{AccountingQueue, QueueFull, ReceivedReport};
pub use self::coverage::LatestRequests;
pub use self::drill::DrillWatch;
pub use self::feed::{AccountingFeed, AccountingRecord, AccountingUsage, FeedBatch};
pub use self::participation::FirstRequest;
use self::traffic::TrafficLog;

/// This node's view of its gateways.
pub struct GatewayMonitor {
    /// When each gateway has last sent a request.
    pub requests: LatestRequests,
    /// What each gateway has sent in the last minutes, and what was dropped.
    pub traffic: TrafficLog,
    /// This node's part in failover drills.
    pub drill: DrillWatch,
    /// Accounting reports that the log does not have yet.
    pub accounting: AccountingQueue,
    /// Accounting records that the syslog server does not have yet.
    pub feed: AccountingFeed,
}

impl GatewayMonitor {
    pub(crate) fn new(cluster: &Cluster) -> Self {
        Self {
            requests: LatestRequests::new(cluster.clone()),
            traffic: TrafficLog::new(cluster.clone()),
            drill: DrillWatch::new(cluster.clone()),
            accounting: AccountingQueue::new(cluster.clone()),
            feed: AccountingFeed::new(cluster.clone()),
        }
    }

    /// Until `stop`, records coverage and accounting, and takes part in drills.
    #[compiled_here]
    pub async fn run(self: Arc<Self>, stop: CancellationToken) {
        let work = async {
            tokio::join!(
                self.requests.record(),
                self.traffic.maintain(),
                self.drill.run(),
                self.accounting.record()
            )
        };
        stop.run_until_cancelled(work).await;
    }
}

/// `description` without an outer EAP identity that does not name `user`. A device chooses that freely, and a
/// Disconnect-Request with it would end the sessions of other users.
pub(crate) fn with_proven_names(
    state: &State,
    description: &Arc<SessionDescription>,
    user: UserId,
) -> Arc<SessionDescription> {
    let name = description.get(SessionAttribute::UserName);
    let Some(identity) =
        description.get(SessionAttribute::EapIdentity).filter(|&it| name != Some(it))
    else {
        return description.clone();
    };
    let mut proven = SessionDescription::clone(description);
    let named = state.named(&watchword_base::text::sent(identity)).map(|(id, _)| id);
    if named != Some(user) {
        proven.set(SessionAttribute::EapIdentity, &[]);
    } else if name.is_none() {
        proven.set(SessionAttribute::UserName, identity);
    }
    Arc::new(proven)
}
