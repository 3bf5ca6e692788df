//! Tells a deputy whether it is cut off.
//!
//! It asks for a fresh read, because that needs both directions of the link and a majority behind the
//! leader. A wrong answer costs only service: the turns keep passcodes safe whatever the deputy believes.

use std::convert::Infallible;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use watchword_cluster::Cluster;

/// Pause between two reads.
const PAUSE: Duration = Duration::from_secs(1);
/// How long reads must fail. An election takes less, also between distant sites.
const LOST_AFTER: Duration = Duration::from_secs(7);
/// How many reads must succeed afterwards, without another such gap. Each change of sides ends the
/// logins that wait for their users, so a link that flaps counts as cut.
const BACK_AFTER: u32 = 10;

/// What a deputy knows of its link.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Contact {
    #[default]
    Good,
    /// No read has succeeded for [`LOST_AFTER`] from `since` on, and too few have done so afterwards.
    Lost { since: Instant },
}

/// Keeps `contact` current.
pub(super) async fn watch(cluster: &Cluster, contact: watch::Sender<Contact>) -> Infallible {
    let read = || async {
        while cluster.catch_up().await.is_err() {
            sleep(PAUSE / 4).await;
        }
    };
    let mut missing = 0;
    loop {
        let since = tokio::time::Instant::now();
        if timeout(LOST_AFTER, read()).await.is_err() {
            contact.send_replace(Contact::Lost { since });
            missing = BACK_AFTER;
            continue;
        }
        sleep(PAUSE).await;
        if missing == 1 {
            contact.send_replace(Contact::Good);
        }
        missing = missing.saturating_sub(1);
    }
}
