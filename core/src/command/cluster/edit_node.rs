//! Edits a node.

use std::sync::Arc;

use super::admit_node::check_address;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::limits::VOTERS_MAX;
use crate::node::{Node, NodeId, Nodes, VotePolicy, is_same_site, site_name};
use crate::state::State;

/// Changes what an administrator may edit of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EditNode {
    /// The node.
    pub node: NodeId,
    /// The change.
    pub change: NodeChange,
}

impl EditNode {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;

    /// The record `known` after the change. This checks all but the address.
    fn edited(&self, nodes: &Nodes, known: &Node) -> Result<Node, Refusal> {
        let Self { node: id, ref change } = *self;
        let mut node = known.clone();
        node.address = change.address.clone().unwrap_or(node.address);
        node.priority = change.priority.unwrap_or(node.priority);
        if node.is_witness && node.priority != known.priority {
            let reason =
                format!("node {id} is a witness and cannot be the leader, so it has no priority");
            return Err(Refusal::NodeInvalid(reason.into()));
        }
        if let Some(vote) = change.vote {
            check_vote(nodes, id, vote)?;
            node.vote = vote;
        }
        if let Some(name) = &change.name {
            node.name = Some(name.clone()).filter(|name| !name.is_empty());
            node.name.iter().try_for_each(|name| nodes.check_name(name, id))?;
        }
        match change.site.as_deref() {
            None => {}
            Some("") => node.site = None,
            // The node stays where it is, so the administrator corrects the spelling.
            Some(site) if known.site.as_deref().is_some_and(|own| is_same_site(own, site)) => {
                node.site = Some(site_name(site)?);
            }
            Some(site) => node.site = Some(nodes.spelled(site)?),
        }
        Ok(node)
    }
}

impl Apply for EditNode {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { node: id, ref change } = *self;
        let known = state.nodes.nodes.get(&id).ok_or(Refusal::NodeUnknown(id))?;
        if known.removed.is_some() {
            return Err(Refusal::NodeRemoved(id));
        }
        let edited = self.edited(&state.nodes, known)?;
        let (before, site_before) = (known.address.clone(), known.site.clone());
        if let Some(address) = &change.address {
            match check_address(state, Some(id), address) {
                // The node was reached at this address, so the other one is not there. Perhaps they
                // have swapped addresses.
                Err(Refusal::NodeAddressTaken { node, .. })
                    if state.rules().swaps_node_addresses =>
                {
                    if let Some(other) = state.nodes.nodes.get_mut(&node).map(Arc::make_mut) {
                        other.address = before;
                    }
                }
                checked => checked?,
            }
        }
        if let (Some(old), Some(new)) = (&site_before, &edited.site)
            && old != new
            && is_same_site(old, new)
        {
            respell(&mut state.nodes, old, new);
        }
        state.nodes.nodes.insert(id, Arc::new(edited));
        Ok(())
    }
}

/// Checks that the node `id` may get `vote`.
pub(super) fn check_vote(nodes: &Nodes, id: NodeId, vote: VotePolicy) -> Result<(), Refusal> {
    let others = nodes.present().filter(|(other, _)| *other != id);
    let fixed = others.filter(|(_, node)| node.vote == VotePolicy::Always).count();
    let reason = match vote {
        VotePolicy::Never if nodes.is_last_voter(id) => format!(
            "node {id} is the only full node that can vote; add another node first, or set its \
             vote to automatic"
        ),
        VotePolicy::Always if fixed >= VOTERS_MAX => format!(
            "at most {VOTERS_MAX} nodes can be set to always vote; set another node to \
             automatic first"
        ),
        VotePolicy::Automatic | VotePolicy::Always | VotePolicy::Never => return Ok(()),
    };
    Err(Refusal::NodeInvalid(reason.into()))
}

/// Gives all nodes of the site `old` the spelling `new`.
fn respell(nodes: &mut Nodes, old: &Arc<str>, new: &Arc<str>) {
    let there = nodes.iter().filter(|(_, node)| node.site.as_ref() == Some(old));
    for id in there.map(|(id, _)| id).collect::<Vec<_>>() {
        if let Some(node) = nodes.nodes.get_mut(&id).map(Arc::make_mut) {
            node.site = Some(new.clone());
        }
    }
}

impl Audited for EditNode {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "node.edit"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new(&self.node.to_string(), Target::Node(self.node))
    }
}

/// Changes to a node. A field that is `None` stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeChange {
    /// The node's address for its peers.
    pub address: Option<Arc<str>>,
    /// If several nodes can lead, the one with the highest priority does.
    pub priority: Option<u8>,
    /// Its name. An empty one removes the name.
    pub name: Option<Arc<str>>,
    /// Its site. An empty one removes the site.
    pub site: Option<Arc<str>>,
    /// Whether it votes.
    pub vote: Option<VotePolicy>,
}
