//! Recovers from the loss of a majority.

use std::sync::Arc;

use crate::command::{Apply, Moment, Refusal};
use crate::history::record::{Event, FieldChange, Record};
use crate::node::{NodeId, VotePolicy};
use crate::state::State;

/// Continues with one node alone after a majority was lost: all others are removed, and a new
/// epoch begins. Never proposed, only written by `recover` into the store of that node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recover {
    /// The node that stays.
    pub node: NodeId,
}

impl Apply for Recover {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { node: id } = *self;
        if state.rules().audits_cluster_recovery {
            let record = self.record(state, at);
            state.add_record(record);
        }
        let others: Vec<_> = state.nodes.iter().map(|(other, _)| other).collect();
        for other in others.into_iter().filter(|&other| other != id) {
            if let Some(node) = state.nodes.nodes.get_mut(&other).map(Arc::make_mut) {
                node.removed.get_or_insert(at.now);
            }
        }
        // The node may have been only a follower, or may have been removed. No other node is left.
        if let Some(node) = state.nodes.nodes.get_mut(&id).map(Arc::make_mut) {
            if node.vote == VotePolicy::Never {
                node.vote = VotePolicy::Automatic;
            }
            node.removed = None;
        }
        state.nodes.epoch += 1;
        let spread_ms = state.clock_spread_ms();
        state.leases.lose_all_but(Some(id), spread_ms);
        if state.rules().revokes_early {
            state.revoke_all();
            // That has stopped them, and the fronts must read these clients again.
            if !state.rules().reviews_gaps && state.old_servers().next().is_some() {
                state.clients_revision = at.index;
            }
        }
        Ok(())
    }
}

impl Recover {
    /// Its time is that of the last entry that survived, because no quorum confirms a later one.
    fn record(&self, state: &State, at: Moment) -> Record {
        let members: Vec<_> = state.nodes.present().map(|(id, _)| id.to_string()).collect();
        Record::Event(Box::new(Event {
            changes: vec![FieldChange {
                field: "nodes".into(),
                before: Some(members.join(", ").into()),
                after: Some(self.node.to_string().into()),
            }],
            ..Event::by_node(self.node, "cluster.recover", at.now)
        }))
    }
}
