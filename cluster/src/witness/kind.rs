//! Which members are witnesses.
//!
//! A node's certificate says it, and so does the record of nodes. But a node's record may be old,
//! and a witness has none. So whatever keeps data from a witness, or limits the trust in it, goes
//! by the certificate alone.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::Cluster;
use crate::raft_types::NodeId;

/// The kind of a node. It never changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeKind {
    /// It has the state and the data key.
    Full,
    /// It has neither.
    Witness,
}

/// The kinds that other nodes have proved with their certificates. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct ProvedKinds(Arc<Mutex<BTreeMap<NodeId, NodeKind>>>);

impl ProvedKinds {
    /// Notes that `node` has shown a certificate of this kind.
    ///
    /// # Errors
    /// When it has shown one of the other kind before. Then the connection must not be used: what
    /// was meant for a full node may already wait to be sent on it.
    pub(crate) fn note(&self, node: NodeId, kind: NodeKind) -> io::Result<()> {
        if *self.all().entry(node).or_insert(kind) == kind {
            return Ok(());
        }
        Err(io::Error::other(format!("both a full node and a witness claim to be node {node}")))
    }

    /// The kind of `node`. It is known as soon as there is a connection to it, or a call from it.
    pub(crate) fn of(&self, node: NodeId) -> Option<NodeKind> {
        self.all().get(&node).copied()
    }

    /// Whether `node` has proved to be a witness.
    pub(crate) fn is_witness(&self, node: NodeId) -> bool {
        self.of(node) == Some(NodeKind::Witness)
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<NodeId, NodeKind>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Cluster {
    /// Whether `node` is a witness, by its certificate or by the record. `node` may be this node.
    pub fn is_witness(&self, node: NodeId) -> bool {
        if node == self.inner.node_id {
            return self.runs_as_witness();
        }
        self.inner.network.kinds().is_witness(node)
            || self.inner.view.facts().nodes.is_witness(node)
    }

    /// Whether this node is a witness.
    pub fn runs_as_witness(&self) -> bool {
        self.inner.network.own_kind() == NodeKind::Witness
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_keeps_the_kind_that_it_has_proved_first() {
        let kinds = ProvedKinds::default();
        assert_eq!(kinds.of(2), None);
        assert!(kinds.note(2, NodeKind::Full).is_ok() && kinds.note(2, NodeKind::Full).is_ok());
        assert!(kinds.note(2, NodeKind::Witness).is_err());
        assert_eq!(kinds.of(2), Some(NodeKind::Full));
    }
}
