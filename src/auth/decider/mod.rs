//! What decides the logins of one [`Logins`](crate::Logins): the cluster, or a deputy's fork.

pub(crate) mod peer_request;
pub(crate) mod recent_times;

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;
use watchword_cluster::{Cluster, ProposeError, ReadError};
use watchword_core::state::State;
use watchword_core::{Applied, Command};

use crate::alone::fork::Fork;

/// Has the methods of [`Cluster`] that logins need, with the same meaning.
#[derive(Clone)]
pub(crate) struct Decider {
    replica: Cluster,
    fork: Option<Arc<Fork>>,
    /// Kept, so that a login need not subscribe to read one number.
    applied: watch::Receiver<u64>,
}

impl Decider {
    /// The cluster, through this node's replica.
    pub(crate) fn cluster(replica: Cluster) -> Self {
        Self { applied: replica.changes(), replica, fork: None }
    }

    /// A fork of that replica.
    pub(crate) fn on(&self, fork: Arc<Fork>) -> Self {
        Self { applied: fork.changes(), replica: self.replica.clone(), fork: Some(fork) }
    }

    /// This node's replica, for what concerns the node and not its state.
    pub(crate) fn replica(&self) -> &Cluster {
        &self.replica
    }

    pub(crate) fn is_fork(&self) -> bool {
        self.fork.is_some()
    }

    pub(crate) fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        match &self.fork {
            None => self.replica.look(look),
            Some(fork) => fork.look(look),
        }
    }

    pub(crate) fn state(&self) -> State {
        self.look(State::clone)
    }

    /// Index of the last entry that [`Decider::look`] shows.
    pub(crate) fn applied(&self) -> u64 {
        *self.applied.borrow()
    }

    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.fork.as_ref().map_or_else(|| self.replica.changes(), |fork| fork.changes())
    }

    pub(crate) async fn catch_up(&self) -> Result<(), ReadError> {
        match &self.fork {
            None => self.replica.catch_up().await,
            // A fork is always current. But callers also rely on this to show that failures count.
            Some(fork) => {
                fork.obstacle().map_or(Ok(()), |reason| Err(ReadError::Stopped { reason }))
            }
        }
    }

    pub(crate) async fn cannot_examine(&self) -> Option<String> {
        match &self.fork {
            None => self.replica.cannot_examine().await,
            Some(fork) => fork.obstacle().or_else(|| self.replica.offline_time().err()),
        }
    }

    pub(crate) async fn propose(&self, command: Command) -> Result<Applied, ProposeError> {
        match &self.fork {
            None => self.replica.propose(command).await,
            Some(fork) => fork.propose(command).await,
        }
    }

    pub(crate) async fn propose_many(
        &self,
        commands: Vec<Command>,
    ) -> Result<Vec<Applied>, ProposeError> {
        let Some(fork) = &self.fork else { return self.replica.propose_many(commands).await };
        join_all(commands.into_iter().map(|one| fork.propose(one))).await.into_iter().collect()
    }

    /// Whether decisions can be made now.
    pub(crate) fn is_ready(&self) -> bool {
        let status = self.replica.status();
        match &self.fork {
            None => status.is_ready(),
            Some(fork) => {
                !status.drained && self.replica.offline_time().is_ok() && fork.obstacle().is_none()
            }
        }
    }

    /// Whether this node does what only one node should do.
    pub(crate) fn leads(&self) -> bool {
        self.is_fork() || self.replica.status().leader == Some(self.replica.node_id())
    }

    pub(crate) fn timeout(&self, work: Duration, trips: u32) -> Duration {
        if self.is_fork() { work } else { self.replica.timeout(work, trips) }
    }
}
