//! Records that a failover drill has ended by itself.

use crate::command::audit::{Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::DrillEnding;
use crate::history::record::{Event, Record};
use crate::node::NodeId;
use crate::state::State;
use crate::time::Timestamp;

/// Ends a drill, unless another node was first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndDrill {
    /// Its number.
    pub drill: u64,
    /// The node that reports the end.
    pub node: NodeId,
    /// Why it has ended.
    pub ending: DrillEnding,
    /// How long before this entry it has ended. Without a quorum, the entry comes late.
    pub age_ms: u64,
}

impl Apply for EndDrill {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.gateways.drills.running().is_some_and(|running| running.number == self.drill) {
            record_end(
                state,
                self.node,
                self.ending,
                Timestamp(at.now.0.saturating_sub(self.age_ms)),
            );
        }
        Ok(())
    }
}

/// Ends the running drill, if there is one, and adds its totals to the audit log in the name of `node`.
pub(super) fn record_end(state: &mut State, node: NodeId, ending: DrillEnding, time: Timestamp) {
    let Some(drill) = state.gateways.drills.running() else { return };
    let subject = Subject::new(&drill.target, Target::Drill(drill.number));
    let before = subject.fields(state);
    state.end_drill(ending, time);
    let changes = before.changes(&subject.fields(state));
    let event =
        Event { about: subject.name, changes, ..Event::by_node(node, "drill.end", state.time) };
    state.add_record(Record::Event(Box::new(event)));
}
