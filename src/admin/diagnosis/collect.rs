//! Asks all full nodes at once what they have seen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use watchword_admin_kit::Caller;
use watchword_admin_kit::caller::peer::NodeTask;
use watchword_api::{AlertCode, StatusView};
use watchword_auth::{Condition, DirectoryHealth, TrafficReport};
use watchword_base::{clock, compiled_here};
use watchword_core::client::{CONSOLE, PORTAL, Source};
use watchword_core::id::{DirectoryId, ProviderId};
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// How long a node waits for the probes of its directories.
const PROBE_TIMEOUT: Duration = Duration::from_millis(250);
/// How long it may take for its whole record, besides the round trips.
const RECORD_TIMEOUT: Duration = Duration::from_millis(700);

/// What one node has seen lately, besides its status.
#[derive(Serialize, Deserialize)]
pub(crate) struct NodeRecord {
    traffic: TrafficReport,
    dependencies: NodeDependencies,
}

/// What one node knows of the servers that it needs.
#[derive(Serialize, Deserialize)]
pub(super) struct NodeDependencies {
    pub(super) directories: Vec<DirectoryHealth>,
    pub(super) deliveries: Vec<Delivery>,
}

/// The latest message that a node has given to a provider.
#[derive(Serialize, Deserialize)]
pub(super) struct Delivery {
    pub(super) provider: ProviderId,
    pub(super) age: Duration,
    pub(super) failure: Option<String>,
}

impl NodeRecord {
    /// The record of this node.
    #[compiled_here]
    pub(crate) async fn own(caller: &Caller) -> Self {
        let state = caller.cluster.state();
        let directories = probe_directories(caller, &state).await;
        let deliveries = &caller.reach.deliveries;
        let deliveries = state.providers().into_iter().filter_map(|provider| {
            let age = deliveries.idle_time_of(provider.0)?;
            Some(Delivery { provider: provider.0, age, failure: deliveries.failure_of(&provider) })
        });
        Self {
            traffic: caller.logins.observations.gateways.traffic.report(),
            dependencies: NodeDependencies { directories, deliveries: deliveries.collect() },
        }
    }

    /// `None`: the node is down, is too slow, or runs a release that knows no such request.
    async fn of(caller: &Caller, node: NodeId) -> Option<Self> {
        if node == caller.node() {
            return Some(Self::own(caller).await);
        }
        caller.query_packed(node, NodeTask::Diagnosis, RECORD_TIMEOUT).await
    }
}

/// The directories that sign-ins need.
pub(super) fn directories_in_use(state: &State) -> BTreeSet<DirectoryId> {
    let built_in = [CONSOLE, PORTAL].into_iter().filter_map(|id| state.client(id));
    let mut used = BTreeSet::new();
    for client in state.clients().map(|(_, client)| client).chain(built_in) {
        used.extend(client.policy.old_server.map(|old| old.directory));
        for source in client.policy.first_factor.sources() {
            if let Source::Directory(id) = source {
                used.insert(*id);
            }
        }
    }
    used
}

/// An idle node learns of an outage only by a probe.
async fn probe_directories(caller: &Caller, state: &State) -> Vec<DirectoryHealth> {
    let access = &caller.logins.directories;
    let probe = async |id: DirectoryId| {
        // It runs to its end, so that the next diagnosis has its result.
        let probing = tokio::spawn(access.clone().probed_report(id));
        tokio::time::timeout(PROBE_TIMEOUT, probing).await.is_err().then_some(id)
    };
    let mut probes = Vec::new();
    for id in directories_in_use(state) {
        probes.push(probe(id));
    }
    let unanswered = join_all(probes).await;
    let mut directories = access.report().directories;
    for health in &mut directories {
        // That it has answered earlier says nothing any more.
        if health.condition == Condition::Reachable && unanswered.contains(&Some(health.directory))
        {
            health.condition = Condition::Unknown;
        }
    }
    directories
}

/// What the nodes have reported.
pub(super) struct ClusterReport {
    /// The node that has asked.
    pub(super) own: NodeId,
    pub(super) statuses: Vec<StatusView>,
    pub(super) traffic: Vec<TrafficReport>,
    pub(super) dependencies: BTreeMap<NodeId, NodeDependencies>,
    /// The full nodes without a record.
    pub(super) silent: Vec<NodeId>,
    /// The members that do not answer at all, including witnesses.
    pub(super) down: BTreeSet<NodeId>,
}

impl ClusterReport {
    #[compiled_here]
    pub(super) async fn collect(caller: &Caller, state: &State) -> Self {
        let nodes: Vec<_> = state.nodes().full().map(|(id, _)| id).collect();
        let mut asked = Vec::new();
        for node in &nodes {
            asked.push(NodeRecord::of(caller, *node));
        }
        let (statuses, answers) = tokio::join!(caller.statuses(state), join_all(asked));
        let mut report = Self {
            own: caller.node(),
            statuses,
            traffic: Vec::new(),
            dependencies: BTreeMap::new(),
            silent: Vec::new(),
            down: caller.cluster.status().down(),
        };
        for (node, answer) in nodes.into_iter().zip(answers) {
            if let Some(record) = answer {
                report.traffic.push(record.traffic);
                report.dependencies.insert(node, record.dependencies);
            } else {
                report.silent.push(node);
            }
        }
        report
    }

    pub(super) fn status(&self, node: NodeId) -> Option<&StatusView> {
        self.statuses.iter().find(|status| status.node == node)
    }

    fn has_wrong_clock(&self, node: NodeId) -> bool {
        self.status(node).is_some_and(|it| it.not_ready_code == Some(AlertCode::ClockOutOfSync))
    }

    /// The present time. This node's own clock may be the fault.
    pub(super) fn time(&self) -> Timestamp {
        if !self.has_wrong_clock(self.own) {
            return clock::now();
        }
        let sound = self.traffic.iter().find(|it| !self.has_wrong_clock(it.node));
        sound.map_or_else(clock::now, |it| it.now)
    }
}
