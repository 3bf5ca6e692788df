//! Removes a recording.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::{Apply, Moment, Refusal};
use crate::recording::PromptKey;
use crate::state::State;

/// Removes a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveRecording {
    /// The prompt and its language.
    pub spoken: PromptKey,
}

impl RemoveRecording {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditProviders;
}

impl Apply for RemoveRecording {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        state.recordings.remove(&self.spoken).map(drop).ok_or(Refusal::RecordingUnknown)
    }
}

impl Audited for RemoveRecording {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "recording.remove"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::recording(self.spoken)
    }
}
