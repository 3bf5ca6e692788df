//! Admits a node.

use std::sync::Arc;

use super::edit_node::check_vote;
use super::found::check_key;
use crate::command::refusal::{check_count, check_text};
use crate::command::{Applied, Apply, Countable, Moment, Refusal, Text};
use crate::history::record::{Event, Record};
use crate::id::TokenId;
use crate::limits::NODES_MAX;
use crate::node::{FOUNDER, JoinToken, Node, NodeId, VotePolicy};
use crate::state::State;

/// Admits a node that has shown a token. A node that did not get the first answer asks again, with the
/// same key and token. It gets the same id, even if the token is used up by then.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdmitNode {
    /// The token that it has shown.
    pub token: TokenId,
    /// The node's address for its peers.
    pub address: Arc<str>,
    /// The key for its certificate, a DER SubjectPublicKeyInfo.
    pub public_key: Arc<[u8]>,
    /// Whether it votes.
    pub vote: VotePolicy,
    /// The name that an administrator has given it.
    pub name: Option<Arc<str>>,
    /// The name of its host. It is named after that, if it was given no name.
    pub host_name: Option<Arc<str>>,
    /// Its site.
    pub site: Option<Arc<str>>,
    /// Whether it is a witness.
    pub is_witness: bool,
}

impl AdmitNode {
    /// Admits a full node without a name and a site, which votes if it is needed.
    pub fn new(token: TokenId, address: Arc<str>, public_key: Arc<[u8]>) -> Self {
        Self {
            token,
            address,
            public_key,
            vote: VotePolicy::Automatic,
            name: None,
            host_name: None,
            site: None,
            is_witness: false,
        }
    }

    /// The record of the new node `id`.
    fn node(&self, state: &State, id: NodeId, at: Moment) -> Result<Node, Refusal> {
        let nodes = &state.nodes;
        self.name.iter().try_for_each(|name| nodes.check_name(name, id))?;
        check_vote(nodes, id, self.vote)?;
        let default_name = || nodes.default_name(self.host_name.as_deref()?, id);
        Ok(Node {
            admitted_by: Some(self.token),
            name: self.name.clone().or_else(default_name),
            site: self.site.as_deref().map(|site| nodes.spelled(site)).transpose()?,
            is_witness: self.is_witness,
            vote: self.vote,
            ..Node::new(self.address.clone(), self.public_key.clone(), at.now)
        })
    }
}

impl Apply<Applied> for AdmitNode {
    fn apply(&self, state: &mut State, at: Moment) -> Result<Applied, Refusal> {
        let token = state.nodes.tokens.get(&self.token).ok_or(Refusal::TokenUnknown)?.clone();
        check_key(&self.public_key)?;
        if token.expires <= at.now {
            return Err(Refusal::TokenExpired);
        }
        if token.for_witness && !self.is_witness {
            let reason = "this join token is only for a witness; add --witness, or create a token for a full \
             node with: watchword token create";
            return Err(Refusal::NodeInvalid(reason.into()));
        }
        let known = state.nodes.iter().find(|(_, node)| node.public_key == self.public_key);
        if let Some((id, node)) = known {
            return match node.removed {
                Some(_) => Err(Refusal::NodeRemoved(id)),
                // A node's key is no secret: every certificate shows it.
                None if node.admitted_by != Some(self.token) => {
                    Err(Refusal::NodeAdmittedOtherwise(id))
                }
                None if node.is_witness != self.is_witness => Err(other_role(id, node)),
                None => Ok(Applied::Admitted(id)),
            };
        }
        check_address(state, None, &self.address)?;
        if token.uses_left == 0 {
            return Err(Refusal::TokenUsed);
        }
        check_count(state.nodes.present().count() + 1, NODES_MAX as usize, Countable::Nodes)?;
        let id = state.nodes.iter().last().map_or(FOUNDER, |(last, _)| last + 1);
        let node = self.node(state, id, at)?;
        state.nodes.nodes.insert(id, Arc::new(node));
        state.add_record(Record::Event(Box::new(Event {
            from: (&*self.address).into(),
            about: id.to_string().into(),
            ..Event::by_node(id, "node.join", at.now)
        })));
        // A token for full nodes is worth the data keys, and now the host of a witness knows it.
        let is_exposed = self.is_witness && !token.for_witness;
        let uses_left = if is_exposed { 0 } else { token.uses_left - 1 };
        state.nodes.tokens.insert(self.token, JoinToken { uses_left, ..token });
        Ok(Applied::Admitted(id))
    }
}

/// Refuses a node that asks again, but for another role than it got.
fn other_role(id: NodeId, node: &Node) -> Refusal {
    let (role, flag) =
        if node.is_witness { ("a witness", "with") } else { ("a full node", "without") };
    let reason = format!(
        "node {id} joined as {role}; complete the join {flag} --witness, or remove the node, \
         empty its data directory and join again"
    );
    Refusal::NodeInvalid(reason.into())
}

/// Checks that no other node is at `address`.
pub(super) fn check_address(
    state: &State,
    me: Option<NodeId>,
    address: &Arc<str>,
) -> Result<(), Refusal> {
    check_text(address, true, Text::Address)?;
    let is_there = |(id, node): &(NodeId, &Node)| Some(*id) != me && node.address == *address;
    match state.nodes.present().find(is_there) {
        None => Ok(()),
        Some((node, _)) => Err(Refusal::NodeAddressTaken { address: address.clone(), node }),
    }
}
