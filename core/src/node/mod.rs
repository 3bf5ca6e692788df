//! The nodes of the cluster: who was admitted, by which token, and who certifies them.
//!
//! Raft's own membership says who votes now. This record adds what Raft does not know: no id is
//! given out twice, a removed node stays recognisable, and a token admits only as many nodes as it
//! was made for.

mod name;

pub use name::{check_node_name, is_same_site, site_name};

use std::sync::Arc;

use crate::access::revocation::Issuer;
use crate::id::{ClusterId, TokenId};
use crate::persistent_map::OrdMap;
use crate::sealed::Sealed;
use crate::time::Timestamp;
use crate::time_correction::Shift;

/// Identifies a node of the cluster, for ever: a node that is replaced gets a new one.
pub type NodeId = u64;

/// The id of the node that founds a cluster.
pub const FOUNDER: NodeId = 1;

/// The priority of a node for which none was set.
pub const PRIORITY_DEFAULT: u8 = 100;

/// The authority that certifies the cluster's nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authority {
    /// The cluster that it belongs to.
    pub cluster: ClusterId,
    /// Its own certificate, DER.
    pub certificate: Arc<[u8]>,
    /// Its private key (PKCS#8, DER), sealed for the cluster's id.
    pub key: Sealed,
}

/// Permission to join, made by an administrator. Somebody who knows the token has its private key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinToken {
    /// The token's public key: a DER SubjectPublicKeyInfo.
    pub public_key: Arc<[u8]>,
    /// When it expires.
    pub expires: Timestamp,
    /// Nodes that it may still admit.
    pub uses_left: u32,
    /// Whose right it depends on.
    pub issuer: Option<Issuer>,
    /// Whether it admits only witnesses. Then its holder cannot get the data keys.
    pub for_witness: bool,
}

impl JoinToken {
    /// Whether it still admits a node at `now`.
    pub fn is_open(&self, now: Timestamp) -> bool {
        self.uses_left > 0 && self.expires > now
    }
}

/// Whether a node votes, as an administrator has decided it. Raft's membership says who votes now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum VotePolicy {
    /// The leader gives it a vote if the cluster survives more with it.
    #[default]
    Automatic,
    /// It votes, and keeps its vote while it is down.
    Always,
    /// It only follows.
    Never,
}

/// One node that was admitted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    /// Its address for its peers: host and port.
    pub address: Arc<str>,
    /// The key that its first certificate was made for, a DER SubjectPublicKeyInfo: a node that
    /// asks twice, because the first answer was lost, is the same node.
    pub public_key: Arc<[u8]>,
    /// The token that admitted it; none for the founder. Only a node that shows this token again
    /// gets the answer again, because the answer contains the data keys, which open every secret.
    pub admitted_by: Option<TokenId>,
    /// Its name for people. No other node of the cluster has it.
    pub name: Option<Arc<str>>,
    /// The place whose nodes are lost together. All of them spell it alike.
    pub site: Option<Arc<str>>,
    /// Whether it only stores and votes, and can read nothing. That never changes.
    pub is_witness: bool,
    /// Whether it votes.
    pub vote: VotePolicy,
    /// If several nodes can lead, the one with the highest priority does.
    pub priority: u8,
    /// When it was admitted.
    pub admitted: Timestamp,
    /// The time at which it was removed. After that it must never decide anything.
    pub removed: Option<Timestamp>,
}

impl Node {
    /// A new full node: without a token, a name and a site, and with the usual vote and priority.
    pub(crate) fn new(address: Arc<str>, public_key: Arc<[u8]>, admitted: Timestamp) -> Self {
        Self {
            address,
            public_key,
            admitted_by: None,
            name: None,
            site: None,
            is_witness: false,
            vote: VotePolicy::Automatic,
            priority: PRIORITY_DEFAULT,
            admitted,
            removed: None,
        }
    }

    /// Whether it is a full node of the cluster that may vote. A cluster needs one such node.
    pub fn may_lead(&self) -> bool {
        self.removed.is_none() && !self.is_witness && self.vote != VotePolicy::Never
    }
}

/// The nodes, the tokens, and the authority.
#[derive(Clone, Default)]
pub struct Nodes {
    pub(crate) epoch: u64,
    pub(crate) authority: Option<Arc<Authority>>,
    pub(crate) nodes: OrdMap<NodeId, Arc<Node>>,
    pub(crate) tokens: OrdMap<TokenId, JoinToken>,
}

impl Nodes {
    /// How often the cluster has continued after it had lost a majority. A node of an earlier epoch
    /// must not decide anything.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// The authority, once the cluster is founded.
    pub fn authority(&self) -> Option<&Arc<Authority>> {
        self.authority.as_ref()
    }

    /// The cluster's id; zero until it is founded.
    pub fn cluster(&self) -> ClusterId {
        self.authority.as_ref().map_or(ClusterId([0; 16]), |authority| authority.cluster)
    }

    /// The node with this id, also when it was removed.
    pub fn get(&self, id: NodeId) -> Option<&Node> {
        self.nodes.get(&id).map(Arc::as_ref)
    }

    /// All nodes that were ever admitted, by id.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &Node)> {
        self.nodes.iter().map(|(&id, node)| (id, node.as_ref()))
    }

    /// The nodes that belong to the cluster, by id.
    pub fn present(&self) -> impl Iterator<Item = (NodeId, &Node)> {
        self.iter().filter(|(_, node)| node.removed.is_none())
    }

    /// Those of them that are no witnesses: they have the state and the keys, and serve clients.
    pub fn full(&self) -> impl Iterator<Item = (NodeId, &Node)> {
        self.present().filter(|(_, node)| !node.is_witness)
    }

    /// Whether `id` is or was a witness.
    pub fn is_witness(&self, id: NodeId) -> bool {
        self.get(id).is_some_and(|node| node.is_witness)
    }

    /// Whether `id` is the only node that may lead.
    pub(crate) fn is_last_voter(&self, id: NodeId) -> bool {
        self.iter().filter(|(_, node)| node.may_lead()).map(|(id, _)| id).eq([id])
    }

    /// Whether `id` was a node and was removed.
    pub fn is_removed(&self, id: NodeId) -> bool {
        self.get(id).is_some_and(|node| node.removed.is_some())
    }

    /// The token with this id, also when it is used up.
    pub fn token(&self, id: TokenId) -> Option<&JoinToken> {
        self.tokens.get(&id)
    }

    /// Returns the token with this public key.
    pub fn token_of(&self, public_key: &[u8]) -> Option<(TokenId, &JoinToken)> {
        let found = self.tokens.iter().find(|(_, token)| *token.public_key == *public_key);
        found.map(|(&id, token)| (id, token))
    }

    /// All tokens, by id.
    pub fn tokens(&self) -> impl Iterator<Item = (TokenId, &JoinToken)> {
        self.tokens.iter().map(|(&id, token)| (id, token))
    }

    /// Corrects the times that lie ahead. A token ends no later than it would have; one that was
    /// made before the clock ran ahead may end earlier.
    pub(crate) fn correct_time(&mut self, shift: Shift) {
        let moved = |node: &Node| Node {
            admitted: shift.moment(node.admitted),
            removed: node.removed.map(|removed| shift.moment(removed)),
            ..node.clone()
        };
        self.nodes = self.nodes.iter().map(|(&id, node)| (id, Arc::new(moved(node)))).collect();
        let moved =
            |token: &JoinToken| JoinToken { expires: shift.moment(token.expires), ..token.clone() };
        self.tokens = self.tokens.iter().map(|(&id, token)| (id, moved(token))).collect();
    }
}
