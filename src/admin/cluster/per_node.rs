//! Operations that concern one node, whichever node is asked.
//!
//! The node that is asked checks what the caller may do, and passes the request on. Full nodes trust
//! each other: each has the data key. A witness neither sends nor takes such requests.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use watchword_api::{self as api, DrainView, LeaderView, MemberEdit, StatusView};
use watchword_auth::NodeSpeed;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::ManagementError;
use watchword_core::node::NodeId;
use watchword_core::state::State;

use crate::client::requests::Sighting;
use crate::gateway::{LatestRequest, latest_requests};
use crate::job::JobRequest;
use crate::{ActorContext, Admin, AdminError, Handler, Repetition};

/// How long another node may take to say how it is, besides the round trips.
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);
/// How long it may take for a fresh read, besides the round trips.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
/// How long it may take to measure its speed, besides the round trips.
const SPEED_TIMEOUT: Duration = Duration::from_secs(5);

/// What a node is asked to do.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum NodeTask {
    Status,
    CatchUp,
    Sightings {
        client: String,
    },
    Drain {
        drained: bool,
    },
    Transfer {
        to: Option<NodeId>,
    },
    Jobs(JobRequest),
    Speed,
    Gateways,
    /// Edit the record of the node that asks.
    EditCaller(MemberEdit),
}

impl NodeTask {
    /// Says what to do instead, if `node` is a witness.
    fn refusal_of_witness(&self, node: NodeId) -> AdminError {
        let instead = match self {
            Self::Status => "check the node list, or run on the witness host: watchword status",
            Self::Sightings { .. } | Self::Gateways => {
                "it does not receive requests from applications"
            }
            Self::CatchUp | Self::Speed => "it does not process sign-ins",
            Self::Jobs(_) => "it does not run jobs",
            Self::EditCaller(_) => "it cannot make changes",
            Self::Drain { .. } => "it does not process sign-ins, so it does not need to be drained",
            Self::Transfer { .. } => {
                "leadership is transferred automatically, so try again in a moment"
            }
        };
        AdminError::Conflict(format!(
            "node {node} is a witness and does not accept requests from other nodes; {instead}"
        ))
    }
}

/// A task, and the name of the administrator who wants it done.
#[derive(Serialize, Deserialize)]
struct NodeRequest {
    /// Released nodes know it by this name.
    #[serde(rename = "wish")]
    task: NodeTask,
    by: String,
}

/// The node's answer.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum NodeReply {
    Done(Value),
    Refused(String),
}

#[compiled_here]
impl Handler<api::ShowNode> for Admin {
    async fn handle(&self, op: api::ShowNode) -> Result<StatusView, AdminError> {
        let node = op.id;
        if node == self.node() {
            return Ok(self.status());
        }
        let Some(statuses) = self.page().and_then(|page| page.statuses.get()) else {
            return self.ask(node, NodeTask::Status).await;
        };
        // The page has waited for this node once already.
        let status = statuses.iter().find(|status| status.node == node).cloned();
        status.ok_or_else(|| AdminError::Conflict(format!("node {node} did not report its status")))
    }
}

#[compiled_here]
impl Handler<api::DrainMember> for Admin {
    async fn handle(&self, op: api::DrainMember) -> Result<DrainView, AdminError> {
        let (node, drained) = (op.id, op.body);
        if node == self.node() {
            return self.call(api::DrainThisNode { body: drained }).await;
        }
        self.ask(node, NodeTask::Drain { drained }).await
    }

    fn repetition(_: &api::DrainMember) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::TransferLeadership> for Admin {
    async fn handle(&self, op: api::TransferLeadership) -> Result<LeaderView, AdminError> {
        let to = op.body.leader;
        match self.cluster.status().leader {
            Some(leader) if leader != self.node() => {
                self.ask(leader, NodeTask::Transfer { to }).await
            }
            Some(_) | None => {
                self.call(api::TransferOwnLeadership { body: LeaderView { leader: to } }).await
            }
        }
    }

    fn repetition(_: &api::TransferLeadership) -> Repetition {
        Repetition::Anew
    }
}

impl Admin {
    /// The status of each full node that answers. A page asks the nodes once.
    pub(crate) async fn statuses(&self, state: &State) -> Vec<StatusView> {
        let nobody = BTreeSet::new();
        match self.page() {
            Some(page) => {
                page.statuses.get_or_init(|| self.ask_statuses(state, &nobody)).await.clone()
            }
            None => self.ask_statuses(state, &nobody).await,
        }
    }

    /// Asks each full node for its status, except the `skipped` ones. One that says nothing now
    /// counts as down in a moment.
    pub(crate) async fn ask_statuses(
        &self,
        state: &State,
        skipped: &BTreeSet<NodeId>,
    ) -> Vec<StatusView> {
        let (down, node) = (self.cluster.status().down(), self.as_node());
        let timeout = self.cluster.timeout(STATUS_TIMEOUT, 4);
        let up: Vec<_> = state
            .nodes()
            .full()
            .map(|(id, _)| id)
            .filter(|id| !down.contains(id) && !skipped.contains(id))
            .collect();
        let asked =
            up.iter().map(|id| tokio::time::timeout(timeout, node.call(api::ShowNode { id: *id })));
        join_all(asked).await.into_iter().flatten().flatten().collect()
    }

    /// What `node` has lately seen of the client called `name`. `None`: it does not say.
    pub(crate) async fn sightings_at(&self, node: NodeId, name: &str) -> Option<Vec<Sighting>> {
        if node == self.node() {
            return Some(self.own_sightings(name));
        }
        if self.cluster.status().down().contains(&node) {
            return None;
        }
        let asked = self.ask(node, NodeTask::Sightings { client: name.to_owned() });
        tokio::time::timeout(self.cluster.timeout(STATUS_TIMEOUT, 4), asked).await.ok()?.ok()
    }

    /// When gateways have last sent requests to `node`. `None`: it does not say.
    pub(crate) async fn latest_requests_at(&self, node: NodeId) -> Option<Vec<LatestRequest>> {
        if node == self.node() {
            return Some(latest_requests(&self.logins));
        }
        if self.cluster.status().down().contains(&node) {
            return None;
        }
        let asked = self.ask(node, NodeTask::Gateways);
        tokio::time::timeout(self.cluster.timeout(STATUS_TIMEOUT, 4), asked).await.ok()?.ok()
    }

    /// How fast `node` is. `None`: it takes no logins now, or does not say, or this node is cut off.
    pub(super) async fn speed_of(&self, node: NodeId) -> Option<NodeSpeed> {
        if self.cluster.cut_off_since().is_some() {
            return None;
        }
        if node == self.node() {
            return self.own_speed().await;
        }
        if self.cluster.status().down().contains(&node) {
            return None;
        }
        let asked = self.ask::<Option<NodeSpeed>>(node, NodeTask::Speed);
        tokio::time::timeout(self.cluster.timeout(SPEED_TIMEOUT, 4), asked).await.ok()?.ok()?
    }

    /// Whether `node` confirms that it has every change that this node has made so far.
    pub(crate) async fn has_caught_up(&self, node: NodeId) -> bool {
        if node == self.node() {
            return true;
        }
        if !self.is_full_member(node) || self.cluster.status().down().contains(&node) {
            return false;
        }
        let asked = self.ask::<()>(node, NodeTask::CatchUp);
        let timeout = self.cluster.timeout(CATCH_UP_TIMEOUT, 6);
        matches!(tokio::time::timeout(timeout, asked).await, Ok(Ok(())))
    }

    /// Has `node` edit the record of this one.
    pub(super) async fn ask_to_edit_this_node(
        &self,
        node: NodeId,
        edit: MemberEdit,
    ) -> Result<(), AdminError> {
        self.ask(node, NodeTask::EditCaller(edit)).await
    }

    /// Passes a request on to the node that has the jobs.
    pub(crate) async fn ask_about_jobs(
        &self,
        node: NodeId,
        request: JobRequest,
    ) -> Result<Vec<api::JobView>, AdminError> {
        self.ask(node, NodeTask::Jobs(request)).await
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        node: NodeId,
        task: NodeTask,
    ) -> Result<T, AdminError> {
        if self
            .cluster
            .look(|state| state.nodes().is_witness(node) && !state.nodes().is_removed(node))
        {
            return Err(task.refusal_of_witness(node));
        }
        let by = self.cluster.look(|state| self.caller_name(state)).to_string();
        let only_reads = matches!(
            task,
            NodeTask::Status
                | NodeTask::CatchUp
                | NodeTask::Sightings { .. }
                | NodeTask::Speed
                | NodeTask::Gateways
        ) || matches!(&task, NodeTask::Jobs(request) if request.only_reads());
        let request = serde_json::to_vec(&NodeRequest { task, by });
        let request = request.map_err(|_| AdminError::UnexpectedResult)?;
        let answer = match only_reads {
            true => self.cluster.query_member(node, request).await,
            false => self.cluster.ask_member(node, request).await,
        };
        let answer = answer.map_err(|error| match error {
            ManagementError::Unknown(node) => {
                AdminError::NotFound { what: "node", name: node.to_string() }
            }
            ManagementError::Silent { .. } => AdminError::Conflict(error.to_string()),
        })?;
        match serde_json::from_slice(&answer).map_err(|_| AdminError::UnexpectedResult)? {
            NodeReply::Done(value) => {
                serde_json::from_value(value).map_err(|_| AdminError::UnexpectedResult)
            }
            NodeReply::Refused(reason) => Err(AdminError::Conflict(reason)),
        }
    }

    /// Whether `node` is a full node of the cluster.
    pub(crate) fn is_full_member(&self, node: NodeId) -> bool {
        self.cluster.look(|state| state.nodes().full().any(|(id, _)| id == node))
    }

    /// Does what the member `caller` asks for. Returns the answer for it.
    #[compiled_here]
    pub async fn serve_peer(&self, caller: NodeId, request: &[u8]) -> Vec<u8> {
        let reply = match serde_json::from_slice::<NodeRequest>(request) {
            Ok(request) => {
                self.with_context(ActorContext::node(caller)).run_task(caller, request).await
            }
            Err(_) => NodeReply::Refused(
                "the node runs a different version; run the command on that node".to_owned(),
            ),
        };
        serde_json::to_vec(&reply).unwrap_or_default()
    }

    async fn run_task(&self, caller: NodeId, NodeRequest { task, by }: NodeRequest) -> NodeReply {
        let log = |what: &str| tracing::info!(by, caller, what, "request from another node");
        let done = match task {
            NodeTask::Status => Ok(serde_json::to_value(self.status())),
            NodeTask::CatchUp => {
                self.cluster.catch_up().await.map(|()| Ok(Value::Null)).map_err(AdminError::from)
            }
            NodeTask::Sightings { client } => Ok(serde_json::to_value(self.own_sightings(&client))),
            NodeTask::Speed => Ok(serde_json::to_value(self.own_speed().await)),
            NodeTask::Gateways => Ok(serde_json::to_value(latest_requests(&self.logins))),
            NodeTask::Jobs(request) => {
                self.jobs.serve(self, request).await.map(serde_json::to_value)
            }
            NodeTask::EditCaller(edit) => {
                self.edit_member(caller, edit).await.map(serde_json::to_value)
            }
            NodeTask::Drain { drained } => {
                log(if drained { "drain" } else { "end of a drain" });
                self.call(api::DrainThisNode { body: drained }).await.map(serde_json::to_value)
            }
            NodeTask::Transfer { to } => {
                log("transfer");
                self.call(api::TransferOwnLeadership { body: LeaderView { leader: to } })
                    .await
                    .map(serde_json::to_value)
            }
        };
        match done {
            Ok(Ok(value)) => NodeReply::Done(value),
            Ok(Err(error)) => NodeReply::Refused(error.to_string()),
            Err(error) => NodeReply::Refused(chain(&error)),
        }
    }
}
