//! Asks other nodes.
//!
//! The node that is asked checks what the caller may do, and passes the request on. Full nodes trust
//! each other: each has the data key. A witness neither sends nor takes such requests.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use watchword_api::{MemberEdit, StatusView};
use watchword_cluster::ManagementError;
use watchword_core::node::NodeId;
use watchword_core::state::State;

use crate::{AdminError, Caller, Result};

/// How long another node may take to say how it is, besides the round trips.
pub const STATUS_TIMEOUT: Duration = Duration::from_millis(500);

/// What a node is asked to do.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeTask {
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
    /// Only the domain of users knows what this request holds.
    Jobs(Value),
    Speed,
    Gateways,
    Traffic,
    Diagnosis,
    /// Edit the record of the node that asks.
    EditCaller(MemberEdit),
}

impl NodeTask {
    /// Says what to do instead, if `node` is a witness.
    fn refusal_of_witness(&self, node: NodeId) -> AdminError {
        let instead = match self {
            Self::Status => "check the node list, or run on the witness host: watchword status",
            Self::Sightings { .. } | Self::Gateways | Self::Traffic => {
                "it does not receive requests from applications"
            }
            Self::CatchUp | Self::Speed | Self::Diagnosis => "it does not process sign-ins",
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
pub struct NodeRequest {
    /// Released nodes know it by this name.
    #[serde(rename = "wish")]
    pub task: NodeTask,
    pub by: String,
}

/// The node's answer.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeReply {
    Done(Value),
    Refused(String),
}

/// Puts the status of this node together. It needs most domains, and several of them ask for it.
pub trait StatusSource: Send + Sync {
    fn status(&self, caller: &Caller) -> StatusView;
}

impl Caller {
    /// The status of this node or another.
    pub async fn status_of(&self, node: NodeId) -> Result<StatusView> {
        if node == self.node() {
            return Ok(self.status.status(self));
        }
        let Some(statuses) = self.page().and_then(|page| page.statuses.get()) else {
            return self.query(node, NodeTask::Status).await;
        };
        // The page has waited for this node once already.
        let status = statuses.iter().find(|status| status.node == node).cloned();
        status.ok_or_else(|| AdminError::Conflict(format!("node {node} did not report its status")))
    }

    /// The status of each full node that answers. A page asks the nodes once.
    pub async fn statuses(&self, state: &State) -> Vec<StatusView> {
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
    pub async fn ask_statuses(&self, state: &State, skipped: &BTreeSet<NodeId>) -> Vec<StatusView> {
        let (down, node) = (self.cluster.status().down(), self.as_node());
        let timeout = self.cluster.timeout(STATUS_TIMEOUT, 4);
        let up: Vec<_> = state
            .nodes()
            .full()
            .map(|(id, _)| id)
            .filter(|id| !down.contains(id) && !skipped.contains(id))
            .collect();
        let asked = up.iter().map(|id| tokio::time::timeout(timeout, node.status_of(*id)));
        join_all(asked).await.into_iter().flatten().flatten().collect()
    }

    /// Has another node do `task`, once at most.
    pub async fn ask<T: DeserializeOwned>(&self, node: NodeId, task: NodeTask) -> Result<T> {
        let request = self.encode_request(node, task)?;
        decode_reply(self.cluster.ask_member(node, request).await)
    }

    /// The same for a task that only reads, and so may arrive twice.
    pub async fn query<T: DeserializeOwned>(&self, node: NodeId, task: NodeTask) -> Result<T> {
        let request = self.encode_request(node, task)?;
        decode_reply(self.cluster.query_member(node, request).await)
    }

    /// The same without waiting for a node that is down. `None`: it has not answered within `timeout`
    /// and the round trips.
    pub async fn query_if_up<T: DeserializeOwned>(
        &self,
        node: NodeId,
        task: NodeTask,
        timeout: Duration,
    ) -> Option<T> {
        if self.cluster.status().down().contains(&node) {
            return None;
        }
        let timeout = self.cluster.timeout(timeout, 4);
        tokio::time::timeout(timeout, self.query(node, task)).await.ok()?.ok()
    }

    fn encode_request(&self, node: NodeId, task: NodeTask) -> Result<Vec<u8>> {
        if self
            .cluster
            .look(|state| state.nodes().is_witness(node) && !state.nodes().is_removed(node))
        {
            return Err(task.refusal_of_witness(node));
        }
        let by = self.cluster.look(|state| self.caller_name(state)).to_string();
        serde_json::to_vec(&NodeRequest { task, by }).map_err(|_| AdminError::UnexpectedResult)
    }

    /// Whether `node` is a full node of the cluster.
    pub fn is_full_member(&self, node: NodeId) -> bool {
        self.cluster.look(|state| state.nodes().full().any(|(id, _)| id == node))
    }
}

fn decode_reply<T: DeserializeOwned>(reply: Result<Vec<u8>, ManagementError>) -> Result<T> {
    let reply = reply.map_err(|error| match error {
        ManagementError::Unknown(node) => {
            AdminError::NotFound { what: "node", name: node.to_string() }
        }
        ManagementError::Silent { .. } => AdminError::Conflict(error.to_string()),
    })?;
    match serde_json::from_slice(&reply).map_err(|_| AdminError::UnexpectedResult)? {
        NodeReply::Done(value) => {
            serde_json::from_value(value).map_err(|_| AdminError::UnexpectedResult)
        }
        NodeReply::Refused(reason) => Err(AdminError::Conflict(reason)),
    }
}
