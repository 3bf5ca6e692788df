//! Tells a deputy whether it is cut off.
//!
//! It asks for a fresh read, because that needs both directions of the link and a majority behind the
//! leader. A wrong answer costs only service: the turns keep passcodes safe whatever the deputy believes.

use std::convert::Infallible;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use watchword_cluster::Cluster;

/// Pause between two reads.
const PAUSE: Duration = Duration::from_secs(1);
/// How long reads must fail. An election takes less, also between distant sites.
const LOST_AFTER: Duration = Duration::from_secs(7);
/// How many reads in a row must succeed afterwards. Each change of sides ends the logins that wait for
/// their users, so a link that flaps counts as cut.
const BACK_AFTER: u32 = 10;

/// Keeps `is_cut_off` current.
pub(super) async fn watch(cluster: &Cluster, is_cut_off: watch::Sender<bool>) -> Infallible {
    let read = || async {
        while cluster.catch_up().await.is_err() {
            sleep(PAUSE / 4).await;
        }
    };
    loop {
        while timeout(LOST_AFTER, read()).await.is_ok() {
            sleep(PAUSE).await;
        }
        is_cut_off.send_replace(true);
        let mut answered = 0;
        while answered < BACK_AFTER {
            sleep(PAUSE).await;
            answered = if cluster.catch_up().await.is_ok() { answered + 1 } else { 0 };
        }
        is_cut_off.send_replace(false);
    }
}
