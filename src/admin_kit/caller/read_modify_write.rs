//! Changes that depend on the content of a record. Two administrators may make such changes at the
//! same moment.

use watchword_core::Command;
use watchword_core::command::{IfUnchanged, RecordVersion, Refusal};
use watchword_core::state::State;

use crate::{AdminError, Caller, Result};

/// How often a change is made again after somebody else was faster.
pub(crate) const TRIES_MAX: usize = 8;

impl Caller {
    /// Makes a change that depends on a fresh state. If somebody else changes the record first,
    /// this asks `make` again, with the new state. So both changes take effect.
    pub async fn change(
        &self,
        make: impl Fn(&State) -> Result<(RecordVersion, Command)>,
    ) -> Result<()> {
        for _ in 0..TRIES_MAX {
            let state = self.state().await?;
            let (seen, command) = make(&state)?;
            match self.propose(guarded(seen, command)).await {
                Err(AdminError::Refused(Refusal::ChangedMeanwhile)) => {}
                made => return made,
            }
        }
        Err(Refusal::ChangedMeanwhile.into())
    }
}

/// A command that is carried out only if the record is still as it was `seen`.
pub fn guarded(seen: RecordVersion, command: Command) -> Command {
    IfUnchanged { seen, command: Box::new(command) }.into()
}
