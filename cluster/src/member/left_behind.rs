//! Keeps a node readable after the cluster has gone on without it, and finds what is lost.
//!
//! `recover` may have been a mistake: the silent nodes were a working majority, and gave way when
//! the link healed. What they have decided meanwhile exists only here, and somebody must be able to
//! make these changes again. The same holds for a node whose log has diverged (`divergence.rs`).
//!
//! Both sides have the same history up to some record. This node finds
//! that record by bisection: it sends digests of its own history, and a node that has gone on says
//! yes or no. So a removed node learns nothing of what the cluster has done since.

use std::io;
use std::sync::OnceLock;
use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use tokio::sync::OnceCell;
use watchword_base::compiled_here;
use watchword_core::State;
use watchword_core::history::Digest;

use crate::Cluster;
use crate::blocking::off_thread;
use crate::member::split_brain::AnsweringNode;
use crate::peer::client::{self, PeerHandle};
use crate::raft_types::{NodeId, TypeConfig};

/// How long the other node may read its archive for one answer.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Why the data of a node that was left behind cannot be shown.
#[derive(Debug, thiserror::Error)]
pub enum LeftBehindError {
    /// The node belongs to its cluster.
    #[error("this node has no lost changes because it was not superseded by a recovered node")]
    Member,
    /// The node still belongs to its cluster, but cannot say that nothing is lost.
    #[error(
        "cannot determine the lost changes: the data of the nodes is inconsistent as of entry {0}; \
         compare the output of `watchword audit` on each node"
    )]
    Inconsistent(u64),
    /// The cluster is at the first feature level.
    #[error("cannot determine the lost changes: this cluster has no audit log yet")]
    NoHistory,
    /// There is nobody to compare with.
    #[error(
        "cannot determine the lost changes: no node that continued without this one is \
         responding; start such a node, or review recent changes with: watchword audit"
    )]
    NoSuccessor,
    /// The comparison has failed.
    #[error(
        "cannot compare this node's audit log with node {node}: {reason}; try again, or review \
         recent changes with: watchword audit"
    )]
    Comparison {
        /// The node that has gone on.
        node: NodeId,
        /// The reason.
        reason: String,
    },
    /// The end of the log cannot be applied.
    #[error("cannot read the end of this node's log: {0}")]
    Log(io::Error),
}

/// What a node that was left behind has found out. Neither changes any more.
#[derive(Default)]
pub(crate) struct LeftBehind {
    is_complete: OnceCell<()>,
    first_lost: OnceLock<u64>,
}

impl Cluster {
    /// Whether the cluster has gone on without this node, whose data can still be read.
    pub fn is_left_behind(&self) -> bool {
        self.inner.network.is_left_behind()
    }

    /// The last state of a node that was left behind. It is for people to read: nothing may be
    /// decided by it.
    ///
    /// # Errors
    /// When this node was not left behind, or its log cannot be read.
    #[compiled_here]
    pub async fn last_state(&self) -> Result<State, LeftBehindError> {
        if !self.is_left_behind() {
            let differs_at = self.inner.survey.differs_at();
            return Err(differs_at.map_or(LeftBehindError::Member, LeftBehindError::Inconsistent));
        }
        let completed = self.inner.left_behind.is_complete.get_or_try_init(|| self.apply_rest());
        completed.await.map_err(LeftBehindError::Log)?;
        Ok(self.state())
    }

    /// Applies the end of the log. No leader will say any more which of it was committed, and a
    /// change that is listed needlessly does less harm than one that is overlooked.
    async fn apply_rest(&self) -> io::Result<()> {
        self.wait_for_state_machine().await;
        let (view, end) = (&self.inner.view, self.inner.medium.progress().written());
        while view.applied() + 1 < end {
            let entries = self.inner.medium.read(view.applied() + 1, end).await?;
            if entries.is_empty() {
                break;
            }
            view.apply_unconfirmed(&self.inner.archive, &entries)?;
        }
        Ok(())
    }

    /// The number of the first record of this node's history that the cluster does not have.
    ///
    /// # Errors
    /// When this node was not left behind, or cannot compare its history with the cluster's.
    #[compiled_here]
    pub async fn first_lost_record(&self) -> Result<u64, LeftBehindError> {
        let first_lost = &self.inner.left_behind.first_lost;
        if let Some(known) = first_lost.get() {
            return Ok(*known);
        }
        let state = self.last_state().await?;
        if state.history().next() == 0 {
            return Err(LeftBehindError::NoHistory);
        }
        let mut others = self.answering_nodes(&state).await;
        let successor = others.iter_mut().find(|other| self.is_successor(&state, other));
        if let Some(successor) = successor {
            let fork = self.find_fork(&state, successor).await?;
            return Ok(*first_lost.get_or_init(|| fork));
        }
        if !self.inner.network.has_diverged() {
            return Err(LeftBehindError::NoSuccessor);
        }
        // Without this node and the reverted one, the others may lack a quorum. Some may have
        // diverged too, so the earliest fork counts, and only for this answer.
        let end = state.history().next();
        let mut earliest = end;
        for other in &mut others {
            earliest = earliest.min(self.find_fork(&state, other).await?);
        }
        if earliest < end { Ok(earliest) } else { Err(LeftBehindError::NoSuccessor) }
    }

    /// Whether `other` decides logins, and has gone on without this node, whose last state is
    /// `state`. In the same epoch, that is a node that this one's own `recover` has removed, or any
    /// node if this one has diverged.
    fn is_successor(&self, state: &State, other: &AnsweringNode) -> bool {
        let network = &self.inner.network;
        let is_rival = other.status.epoch == network.epoch()
            && (network.has_diverged() || state.nodes().is_removed(other.node));
        other.status.decides && (is_rival || other.status.epoch > network.epoch())
    }

    /// The number of the first record in the history of `state` that `other` does not have.
    async fn find_fork(
        &self,
        state: &State,
        other: &mut AnsweringNode,
    ) -> Result<u64, LeftBehindError> {
        let node = other.node;
        let mut shared = state.history().first_whole();
        let mut most = state.history().next();
        while shared < most {
            let records = shared + (most - shared).div_ceil(2);
            match self.is_shared(&mut other.peer, records).await {
                Ok(true) => shared = records,
                Ok(false) => most = records - 1,
                Err(reason) => return Err(LeftBehindError::Comparison { node, reason }),
            }
        }
        Ok(shared)
    }

    /// Whether `peer` has the same first `records` as this node.
    async fn is_shared(&self, peer: &mut PeerHandle, records: u64) -> Result<bool, String> {
        let digest = self.digest_off_thread(records).await;
        let digest = digest.ok_or("this node's archive is incomplete")?;
        ask_shares_history(peer, records, digest, TIMEOUT).await
    }

    /// Whether this node's history begins with `records` that have this digest. `None` if its
    /// archive cannot tell.
    pub(crate) async fn shares_history(&self, records: u64, digest: Digest) -> Option<bool> {
        if records > self.look(|state| state.history().next()) {
            return Some(false);
        }
        Some(self.digest_off_thread(records).await? == digest)
    }

    async fn digest_off_thread(&self, records: u64) -> Option<Digest> {
        let cluster = self.clone();
        off_thread(move || cluster.digest_of_history(records)).await.ok()?
    }
}

/// Asks whether the history of `peer` begins with `records` that have this `digest`.
///
/// # Errors
/// Why it cannot tell.
pub(super) async fn ask_shares_history(
    peer: &mut PeerHandle,
    records: u64,
    digest: Digest,
    timeout: Duration,
) -> Result<bool, String> {
    let request = client::frame(&(records, digest)).map_err(|status| status.to_string())?;
    let answer = TypeConfig::timeout(timeout, peer.shares_history(request)).await;
    let answer = answer.map_err(|_| "the node is not responding")?;
    match answer.and_then(|answer| client::open::<Option<bool>>(answer.get_ref())) {
        Ok(Some(is_shared)) => Ok(is_shared),
        Ok(None) => Err("the other node's archive is incomplete".to_owned()),
        Err(status) => Err(status.message().to_owned()),
    }
}
