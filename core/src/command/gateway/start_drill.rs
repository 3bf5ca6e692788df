//! Starts a failover drill.

use std::sync::Arc;

use super::end_drill::record_end;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::gateway::{Drill, DrillEnding};
use crate::limits::DRILL_MS;
use crate::node::{FOUNDER, NodeId};
use crate::state::State;

/// Has some nodes ignore RADIUS sign-ins for a set time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartDrill {
    /// See [`Drill::target`].
    pub target: Arc<str>,
    /// See [`Drill::silenced`].
    pub silenced: Arc<[NodeId]>,
    /// See [`Drill::watched`].
    pub watched: Arc<[NodeId]>,
    /// Its duration.
    pub for_ms: u64,
}

impl StartDrill {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for StartDrill {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        if !DRILL_MS.contains(&self.for_ms) {
            return Err(Refusal::DrillDuration);
        }
        if let Some(running) = state.gateways.drills.running().filter(|it| it.until > at.now) {
            return Err(Refusal::DrillRunning(running.number));
        }
        let is_full = |id: &NodeId| state.nodes.full().any(|(full, _)| full == *id);
        if let Some(&unknown) = self.silenced.iter().find(|id| !is_full(id)) {
            return Err(Refusal::NodeUnknown(unknown));
        }
        if !self.watched.iter().any(|id| is_full(id) && !self.silenced.contains(id)) {
            return Err(Refusal::DrillLeavesNoNode);
        }
        record_end(state, FOUNDER, DrillEnding::Completed, at.now);
        let drills = &mut state.gateways.drills;
        drills.put(Drill {
            number: drills.next_number(),
            target: self.target.clone(),
            silenced: self.silenced.clone(),
            watched: self.watched.clone(),
            since: at.now,
            until: at.now.plus_ms(self.for_ms),
            end: None,
        });
        Ok(())
    }
}

impl Audited for StartDrill {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "drill.start"
    }

    fn subject(&self, state: &State) -> Subject {
        let number = state.gateways.drills.next_number();
        Subject::new(&self.target, Target::Drill(number))
    }
}
