//! Stops a failover drill early.

use crate::access::actor::Actor;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal, StartDrill};
use crate::gateway::DrillEnding;
use crate::state::State;

/// Stops the running drill, and keeps its results so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StopDrill {
    /// Its number.
    pub drill: u64,
}

impl Apply for StopDrill {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if state.gateways.drills.running().is_none_or(|running| running.number != self.drill) {
            return Err(Refusal::DrillNotRunning);
        }
        state.end_drill(DrillEnding::Stopped, at.now);
        Ok(())
    }
}

impl Audited for StopDrill {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, StartDrill::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "drill.stop"
    }

    fn subject(&self, state: &State) -> Subject {
        let target = state.gateways.drills.get(self.drill).map_or("", |drill| &drill.target);
        Subject::new(target, Target::Drill(self.drill))
    }
}
