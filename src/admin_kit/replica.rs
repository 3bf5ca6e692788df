//! Reads and proposes in the name of this node. Callers and background tasks share it.
//!
//! It knows nothing of a request: it checks no permission, signs no change, and shares no read with a
//! page.

use std::sync::Arc;

use watchword_auth::Logins;
use watchword_cluster::{Cluster, ProposeError, ReadError};
use watchword_core::Command;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_keys::Keyring;

use crate::error::done;
use crate::{AdminError, Result};

/// How often a change is proposed whose fate is unknown.
const PROPOSALS_MAX: usize = 4;

/// This node's replica, with the keys that open its secrets. Clones share everything.
#[derive(Clone)]
pub struct Replica {
    pub cluster: Cluster,
    pub keys: Arc<Keyring>,
    /// They know whether this node is a deputy that has lost the cluster.
    pub logins: Logins,
}

impl Replica {
    /// This node.
    pub fn node(&self) -> NodeId {
        self.cluster.node_id()
    }

    /// Whether this node does what only one must do.
    pub fn leads(&self) -> bool {
        let status = self.cluster.status();
        status.leader == Some(status.node_id)
    }

    /// A state that has everything that was committed before this call.
    pub async fn state(&self) -> Result<State> {
        let caught_up = if self.logins.decider.lacks_cluster() {
            Err(ReadError::NoQuorum)
        } else {
            self.cluster.catch_up().await
        };
        caught_up.map_err(|error| self.unless_removed(error))?;
        self.with_data_key(self.cluster.state())
    }

    /// Makes sure that this node seals with the current key. For functions that need no state.
    pub async fn follow_data_key(&self) -> Result<()> {
        self.state().await.map(drop)
    }

    /// Returns `state`, after it has made this node seal with the current key of that state.
    pub fn with_data_key(&self, state: State) -> Result<State> {
        // The state machine would refuse a secret that is sealed under an earlier key.
        self.keys.follow(state.data_keys())?;
        Ok(state)
    }

    /// Makes a change that nobody asks for, or whose permission needs no check.
    pub async fn propose_alone(&self, command: Command) -> Result<()> {
        done(self.until_known(false, || self.cluster.propose(command.clone())).await?)
    }

    /// The same for a change that another leader or an administrator may have made needless.
    pub async fn propose_unless_overtaken(&self, command: Command) -> Result<()> {
        match self.propose_alone(command).await {
            Err(AdminError::Refused(watchword_core::Refusal::NoChange)) => Ok(()),
            proposed => proposed,
        }
    }

    /// Proposes, and proposes again while the outcome is unknown. That is safe only for signed
    /// changes, which the state makes once.
    pub async fn until_known<T, F: Future<Output = Result<T, ProposeError>>>(
        &self,
        is_signed: bool,
        propose: impl Fn() -> F,
    ) -> Result<T> {
        if self.logins.decider.lacks_cluster() {
            return Err(ProposeError::NoLeader.into());
        }
        let mut proposals = 0;
        loop {
            proposals += 1;
            match propose().await {
                Err(ProposeError::OutcomeUnknown) if is_signed && proposals < PROPOSALS_MAX => {}
                proposed => return proposed.map_err(|error| self.unless_removed(error)),
            }
        }
    }

    /// Returns why something has failed. If this node was removed, that is the reason: nothing that
    /// the other nodes do could help.
    pub(crate) fn unless_removed(&self, error: impl Into<AdminError>) -> AdminError {
        if self.cluster.is_removed() { self.removed() } else { error.into() }
    }
}
