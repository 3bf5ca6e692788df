//! When each gateway has last sent a request to this node, and what that has shown. The log learns of it once a
//! day, and when the gateway changes its secret.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use smol_str::SmolStr;
use tokio::time::sleep;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_cluster::Cluster;
use watchword_core::Command;
use watchword_core::command::{NoteGateways, ReportGateways};
use watchword_core::gateway::{GatewayReport, RadiusGateway};
use watchword_core::limits::GATEWAYS_MAX;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

/// The pause between two reports. The gateways of a whole subnet share a few entries.
const INTERVAL: Duration = Duration::from_secs(2);
/// Gateways in one entry.
const BATCH_MAX: usize = 1_000;
/// Load balancers and virtual addresses of one node.
const ROUTES_MAX: usize = 64;

/// The latest request of each gateway.
pub struct LatestRequests {
    cluster: Cluster,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    latest: BTreeMap<RadiusGateway, Latest>,
    /// The requests since the last report, by gateway and by whether they are accounting.
    unreported: BTreeMap<(RadiusGateway, bool), GatewayReport>,
    routes: BTreeSet<IpAddr>,
    pruned: Duration,
}

#[derive(Default)]
struct Latest {
    time: Timestamp,
    /// The daily report may follow a request without a name, such as Status-Server.
    name: SmolStr,
}

impl LatestRequests {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { cluster, table: Mutex::default() }
    }

    /// Notes a request that has proved that its gateway knows the shared secret.
    pub fn note(&self, mut report: GatewayReport) {
        let time = clock::now();
        let table = &mut *self.table();
        if !report.is_accounting {
            let has_room = table.latest.len() < GATEWAYS_MAX;
            let latest = match table.latest.entry(report.gateway) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) if has_room => new.insert(Latest::default()),
                Entry::Vacant(_) => return,
            };
            latest.time = time;
            if !report.name.is_empty() {
                latest.name = take(&mut report.name);
            }
        }
        table.queue(report);
    }

    /// Notes that this node can take the virtual IP `address`, or that the load balancer there checks its health.
    pub fn note_route(&self, address: IpAddr) {
        let routes = &mut self.table().routes;
        if routes.len() < ROUTES_MAX {
            routes.insert(address.to_canonical());
        }
    }

    /// The gateways that have sent requests recently, with the time of the latest.
    pub fn all(&self) -> Vec<(RadiusGateway, Timestamp)> {
        self.table().latest.iter().map(|(&gateway, latest)| (gateway, latest.time)).collect()
    }

    /// Reports what the log does not know. It never returns.
    pub(super) async fn record(&self) {
        loop {
            sleep(INTERVAL).await;
            let has_new_routes = self.cluster.look(|state| self.has_new_routes(state));
            let has_requests = !self.table().unreported.is_empty();
            if !(has_new_routes || has_requests) || !self.cluster.status().is_ready() {
                continue;
            }
            let state = self.cluster.state();
            let news = self.take_news(&state);
            if news.is_empty() && has_new_routes {
                self.propose(&state, &[]).await;
            }
            for batch in news.chunks(BATCH_MAX) {
                self.propose(&state, batch).await;
            }
        }
    }

    fn has_new_routes(&self, state: &State) -> bool {
        let known = state.gateways().coverage.routes_to(self.cluster.node_id());
        state.rules().describes_gateways && !self.table().routes.iter().eq(known)
    }

    fn take_news(&self, state: &State) -> Vec<GatewayReport> {
        let node = self.cluster.node_id();
        let now = clock::now().max(state.time());
        let mut reports = self.table().take_unreported();
        if state.rules().describes_gateways {
            reports.retain(|report| state.is_gateway_news(report, node, now));
        } else {
            let coverage = &state.gateways().coverage;
            reports.retain(|it| !it.is_accounting && coverage.is_news(it.gateway, node, now));
        }
        reports
    }

    async fn propose(&self, state: &State, reports: &[GatewayReport]) {
        let node = self.cluster.node_id();
        let command: Command = if state.rules().describes_gateways {
            let routes: Arc<[IpAddr]> = self.table().routes.iter().copied().collect();
            ReportGateways { node, reports: reports.to_vec(), routes }.into()
        } else {
            NoteGateways { node, gateways: reports.iter().map(|it| it.gateway).collect() }.into()
        };
        if let Err(error) = self.cluster.propose(command).await {
            tracing::debug!(error = chain(&error), "cannot record gateways; will retry");
            // A failover may bring a gateway here only once. A later request knows better.
            let unreported = &mut self.table().unreported;
            for report in reports {
                unreported.entry(key(report)).or_insert_with(|| report.clone());
            }
        }
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Table {
    fn queue(&mut self, report: GatewayReport) {
        let has_room = self.unreported.len() < 2 * GATEWAYS_MAX;
        match self.unreported.entry(key(&report)) {
            Entry::Vacant(new) if has_room => {
                new.insert(report);
            }
            Entry::Vacant(_) => {}
            Entry::Occupied(queued) => {
                let queued = queued.into_mut();
                queued.via = report.via.or(queued.via);
                queued.secret = report.secret.or(queued.secret);
            }
        }
    }

    fn take_unreported(&mut self) -> Vec<GatewayReport> {
        let mut reports: Vec<_> = take(&mut self.unreported).into_values().collect();
        for report in &mut reports {
            if let Some(latest) = self.latest.get(&report.gateway) {
                report.name = latest.name.clone();
            }
        }
        // For older requests, the log is exact enough.
        if clock::monotonic().saturating_sub(self.pruned) >= Duration::from_millis(DAY_MS) {
            let now = clock::now();
            self.latest.retain(|_, latest| now.ms_since(latest.time) < 7 * DAY_MS);
            self.pruned = clock::monotonic();
        }
        reports
    }
}

fn key(report: &GatewayReport) -> (RadiusGateway, bool) {
    (report.gateway, report.is_accounting)
}
