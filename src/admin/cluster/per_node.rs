//! Operations that concern one node, whichever node is asked.
//!
//! The node that is asked checks what the caller may do, and passes the request on. Members trust each
//! other: each has the data key.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use watchword_api::{DrainView, LeaderView, StatusView};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::ManagementError;
use watchword_core::access::permission::Permission;
use watchword_core::node::NodeId;

use crate::{Admin, AdminError, By};

/// What a node is asked to do.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Wish {
    Status,
    Drain { drained: bool },
    Transfer { to: Option<NodeId> },
}

/// A wish, and the name of the administrator who has it.
#[derive(Serialize, Deserialize)]
struct Asked {
    wish: Wish,
    by: String,
}

/// What the node says.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Outcome {
    Done(Value),
    Refused(String),
}

impl Admin {
    /// The condition of a node, as it says itself.
    ///
    /// # Errors
    /// When there is no such node, or it does not answer.
    pub async fn status_of(&self, node: NodeId) -> Result<StatusView, AdminError> {
        self.allow(Permission::SeeNodes)?;
        if node == self.node() {
            return Ok(self.status());
        }
        self.ask(node, Wish::Status).await
    }

    /// Takes a node out of service, or puts it back; see [`Admin::drain`].
    ///
    /// # Errors
    /// When there is no such node, it does not answer, or nobody takes over the leadership.
    pub async fn drain_node(&self, node: NodeId, drained: bool) -> Result<DrainView, AdminError> {
        self.allow(Permission::EditNodes)?;
        if node == self.node() {
            return self.drain(drained).await;
        }
        self.ask(node, Wish::Drain { drained }).await
    }

    /// Has the leader hand the leadership over; see [`Admin::transfer`].
    ///
    /// # Errors
    /// When no leader is known, or the other node does not take over.
    #[compiled_here]
    pub async fn transfer_from_leader(&self, to: Option<NodeId>) -> Result<LeaderView, AdminError> {
        self.allow(Permission::EditNodes)?;
        match self.cluster.status().leader {
            Some(leader) if leader != self.node() => self.ask(leader, Wish::Transfer { to }).await,
            Some(_) | None => self.transfer(to).await,
        }
    }

    async fn ask<T: DeserializeOwned>(&self, node: NodeId, wish: Wish) -> Result<T, AdminError> {
        let by = self.cluster.look(|state| self.shown_as(state)).to_string();
        let request = serde_json::to_vec(&Asked { wish, by });
        let request = request.map_err(|_| AdminError::UnexpectedResult)?;
        let answer = self.cluster.ask_member(node, request).await;
        let answer = answer.map_err(|error| match error {
            ManagementError::Unknown(node) => {
                AdminError::NotFound { what: "node", name: node.to_string() }
            }
            ManagementError::Silent { .. } | ManagementError::Old(_) => {
                AdminError::Conflict(error.to_string())
            }
        })?;
        match serde_json::from_slice(&answer).map_err(|_| AdminError::UnexpectedResult)? {
            Outcome::Done(value) => {
                serde_json::from_value(value).map_err(|_| AdminError::UnexpectedResult)
            }
            Outcome::Refused(reason) => Err(AdminError::Conflict(reason)),
        }
    }

    /// Whether this node belongs to the cluster.
    pub fn is_member(&self, node: NodeId) -> bool {
        self.cluster
            .look(|state| state.nodes().get(node).is_some_and(|node| node.removed.is_none()))
    }

    /// Does what the member `caller` asks for. Returns the answer for it.
    #[compiled_here]
    pub async fn carry_out(&self, caller: NodeId, request: &[u8]) -> Vec<u8> {
        let said = match serde_json::from_slice::<Asked>(request) {
            Ok(asked) => self.by(By::node(caller)).grant(caller, asked).await,
            Err(_) => {
                Outcome::Refused("it runs another release; ask it on its own host".to_owned())
            }
        };
        serde_json::to_vec(&said).unwrap_or_default()
    }

    async fn grant(&self, caller: NodeId, Asked { wish, by }: Asked) -> Outcome {
        let told = |what: &str| tracing::info!(by, caller, what, "another node has asked for this");
        let done = match wish {
            Wish::Status => Ok(serde_json::to_value(self.status())),
            Wish::Drain { drained } => {
                told(if drained { "drain" } else { "end of a drain" });
                self.drain(drained).await.map(serde_json::to_value)
            }
            Wish::Transfer { to } => {
                told("transfer");
                self.transfer(to).await.map(serde_json::to_value)
            }
        };
        match done {
            Ok(Ok(value)) => Outcome::Done(value),
            Ok(Err(error)) => Outcome::Refused(error.to_string()),
            Err(error) => Outcome::Refused(chain(&error)),
        }
    }
}
