//! What several domains say about gateways and failover drills.

use watchword_api::{self as api, DrillView, GatewayName, StrandedGateways};
use watchword_base::clock::{self, rfc3339};
use watchword_cluster::Cluster;
use watchword_core::gateway::{Drill, DrillEnding, DrillTotals, RadiusGateway};
use watchword_core::id::ClientId;
use watchword_core::node::NodeId;
use watchword_core::state::State;

pub fn drill_summary(state: &State, drill: &Drill) -> DrillView {
    let totals = DrillTotals::of(&state.drill_results(drill));
    let end = drill.end.as_ref();
    let (ending, ending_node) = end
        .map(|end| match end.ending {
            DrillEnding::Completed => (api::DrillEnding::Completed, None),
            DrillEnding::Stopped => (api::DrillEnding::Stopped, None),
            DrillEnding::NodeFailed(node) => (api::DrillEnding::NodeFailed, Some(node)),
            DrillEnding::NodeRestarted(node) => (api::DrillEnding::NodeRestarted, Some(node)),
        })
        .unzip();
    let last = end.map_or_else(|| clock::now().min(drill.until), |end| end.time);
    DrillView {
        id: drill.number,
        silenced: drill.target.to_string(),
        nodes: drill.silenced.to_vec(),
        started: rfc3339(drill.since),
        until: rfc3339(drill.until),
        seconds: rounded_seconds(last.ms_since(drill.since)),
        ended: end.map(|end| rfc3339(end.time)),
        ending,
        ending_node: ending_node.flatten(),
        passed: totals.passed,
        failed: totals.failed,
        not_tested: totals.not_tested,
        delayed_sign_ins: totals.delayed_sign_ins,
        failed_sign_ins: totals.failed_sign_ins,
        interrupted_sign_ins: totals.interrupted_sign_ins,
        gateways: Vec::new(),
    }
}

pub fn rounded_seconds(ms: u64) -> u64 {
    (ms + 500) / 1000
}

/// The stranded gateways that an answer names.
const NAMED_MAX: usize = 100;

/// The gateways that have no server without `node`, given the nodes that are down or drained now.
pub fn stranded_without(cluster: &Cluster, node: NodeId) -> StrandedGateways {
    let state = cluster.state();
    let status = cluster.status();
    let unavailable: Vec<_> =
        state.nodes().full().map(|(id, _)| id).filter(|&id| !status.serves(id)).collect();
    named(&state, state.stranded_gateways(&[node], &unavailable, clock::now().max(state.time())))
}

/// The name of an application. What the state has about gateways ends with their application.
pub fn application_name(state: &State, id: ClientId) -> String {
    state.client(id).map_or_else(|| id.to_string(), |client| client.name.to_string())
}

pub fn named(state: &State, mut stranded: impl Iterator<Item = RadiusGateway>) -> StrandedGateways {
    let name = |it: RadiusGateway| GatewayName {
        application: application_name(state, it.client),
        address: it.address.to_string(),
    };
    let mut gateways: Vec<_> = stranded.by_ref().take(NAMED_MAX).map(name).collect();
    gateways.sort_by(|one, other| one.application.cmp(&other.application));
    StrandedGateways { count: gateways.len() + stranded.count(), gateways }
}
