//! When each gateway has last sent a request to this node. The log learns of it at most once a day.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::mem::take;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::Cluster;
use watchword_core::command::NoteGateways;
use watchword_core::gateway::RadiusGateway;
use watchword_core::limits::GATEWAYS_MAX;
use watchword_core::time::{DAY_MS, Timestamp};

/// The pause between two reports. The gateways of a whole subnet share a few entries.
const INTERVAL: Duration = Duration::from_secs(2);
/// Gateways in one entry.
const BATCH_MAX: usize = 1_000;

/// The latest request of each gateway.
pub struct LatestRequests {
    cluster: Cluster,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    latest: BTreeMap<RadiusGateway, Latest>,
    /// The gateways that have sent a request since the last report.
    unreported: Vec<RadiusGateway>,
    pruned: Duration,
}

struct Latest {
    time: Timestamp,
    is_reported: bool,
}

impl LatestRequests {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { cluster, table: Mutex::default() }
    }

    /// Notes a request that has proved that `gateway` knows the shared secret.
    pub fn note(&self, gateway: RadiusGateway) {
        let time = clock::now();
        let table = &mut *self.table();
        let has_room = table.latest.len() < GATEWAYS_MAX;
        let latest = match table.latest.entry(gateway) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) if has_room => new.insert(Latest { time, is_reported: true }),
            Entry::Vacant(_) => return,
        };
        latest.time = time;
        if take(&mut latest.is_reported) {
            table.unreported.push(gateway);
        }
    }

    /// The gateways that have sent requests recently, with the time of the latest.
    pub fn all(&self) -> Vec<(RadiusGateway, Timestamp)> {
        self.table().latest.iter().map(|(&gateway, latest)| (gateway, latest.time)).collect()
    }

    /// Reports what the log does not know. It never returns.
    pub(super) async fn record(&self) {
        let node = self.cluster.node_id();
        loop {
            sleep(INTERVAL).await;
            if self.table().unreported.is_empty() || !self.cluster.status().is_ready() {
                continue;
            }
            let mut gateways = self.table().take_unreported();
            let state = self.cluster.state();
            let now = clock::now().max(state.time());
            gateways.retain(|&gateway| state.gateways().coverage.is_news(gateway, node, now));
            for batch in gateways.chunks(BATCH_MAX) {
                let proposed =
                    self.cluster.propose(NoteGateways { node, gateways: batch.to_vec() }.into());
                if let Err(error) = proposed.await {
                    tracing::debug!(error = chain(&error), "cannot record gateways; will retry");
                    // A failover may bring a gateway here only once.
                    batch.iter().for_each(|&gateway| self.note(gateway));
                }
            }
        }
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Table {
    fn take_unreported(&mut self) -> Vec<RadiusGateway> {
        let gateways = take(&mut self.unreported);
        for gateway in &gateways {
            self.latest.entry(*gateway).and_modify(|latest| latest.is_reported = true);
        }
        // For older requests, the log is exact enough.
        if clock::monotonic().saturating_sub(self.pruned) >= Duration::from_millis(DAY_MS) {
            let now = clock::now();
            self.latest.retain(|_, latest| now.ms_since(latest.time) < 7 * DAY_MS);
            self.pruned = clock::monotonic();
        }
        gateways
    }
}
