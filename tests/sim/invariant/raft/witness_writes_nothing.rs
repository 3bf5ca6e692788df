//! A witness leads only to hand over: under its ballot there is no command, and the voters stay the
//! same.
//!
//! With log matching it follows that no full node applies a command that no full node has written.

use std::collections::{BTreeMap, BTreeSet};

use watchword_cluster::{NodeId, Role};

use crate::invariant::{Invariant, Moment};
use crate::observe::Ballot;

#[derive(Default)]
pub(crate) struct WitnessWritesNothing {
    witnesses: BTreeSet<NodeId>,
    /// The sets of voters with which a witness began to lead.
    voters: BTreeMap<Ballot, Vec<BTreeSet<NodeId>>>,
}

impl Invariant for WitnessWritesNothing {
    fn name(&self) -> &'static str {
        "a witness leads only to hand over"
    }

    fn check(&mut self, moment: &Moment<'_>) -> Result<(), String> {
        self.witnesses.extend(moment.witnesses.iter().map(|seen| seen.node));
        for seen in moment.witnesses.iter().filter(|seen| seen.role == Role::Leader) {
            let first =
                self.voters.entry(seen.ballot).or_insert_with(|| seen.configurations.clone());
            if *first != seen.configurations {
                let now = &seen.configurations;
                return Err(format!("node {} changed the voters {first:?} to {now:?}", seen.node));
            }
        }
        for seen in moment.nodes {
            let mut commands = seen.changed.iter().flatten().filter(|entry| entry.is_command);
            if let Some(entry) = commands.find(|entry| self.witnesses.contains(&entry.leader.1)) {
                return Err(format!(
                    "node {} holds a command at index {} of the witness's ballot {:?}",
                    seen.node, entry.index, entry.leader
                ));
            }
        }
        Ok(())
    }
}
