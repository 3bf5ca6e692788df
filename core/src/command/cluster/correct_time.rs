//! Corrects the state's time.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, Refusal};
use crate::state::State;

/// Puts the state's time back to the time of this entry, because clocks that ran ahead stamped
/// earlier entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CorrectTime;

impl CorrectTime {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditNodes;
}

impl Apply for CorrectTime {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        state.correct_time(at.stamped);
        Ok(())
    }
}

impl Audited for CorrectTime {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "clock.correct"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::new("", Target::Cluster)
    }
}
