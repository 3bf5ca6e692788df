//! Adds or replaces a recording.

use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject};
use crate::command::refusal::check_count;
use crate::command::{Apply, Countable, Moment, Refusal};
use crate::limits::{RECORDING_BYTES_MAX, RECORDINGS_MAX};
use crate::recording::{PromptKey, Recording};
use crate::state::State;

/// Adds or replaces a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PutRecording {
    /// The prompt and its language.
    pub spoken: PromptKey,
    /// The sound.
    pub sound: Recording,
}

impl PutRecording {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditProviders;
}

impl Apply for PutRecording {
    fn apply(&self, state: &mut State, _: Moment) -> Result<(), Refusal> {
        let Self { spoken, ref sound } = *self;
        if !(1..=RECORDING_BYTES_MAX).contains(&sound.as_ref().len()) {
            return Err(Refusal::RecordingLength);
        }
        let is_new = !state.recordings.contains_key(&spoken);
        check_count(
            state.recordings.len() + usize::from(is_new),
            RECORDINGS_MAX,
            Countable::Recordings,
        )?;
        state.recordings.insert(spoken, sound.clone());
        Ok(())
    }
}

impl Audited for PutRecording {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, None)
    }

    fn action(&self) -> &'static str {
        "recording.add"
    }

    fn subject(&self, _: &State) -> Subject {
        Subject::recording(self.spoken)
    }
}
