//! Tries operations on a private copy of the state, so that a series of them can be checked as a whole.
//!
//! Handlers do not know of this: for them, the draft is the state, and it takes their proposals. So only
//! an operation whose every effect is a proposal may be tried.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_base::clock;
use watchword_core::state::State;
use watchword_core::{Command, Entry};

use crate::access::owner::Transition;
use crate::{Admin, AdminError, done, entry_size};

/// The copy. One request works on it, one operation at a time.
pub(crate) struct Draft(Mutex<Progress>);

struct Progress {
    state: State,
    /// Stands for the log index of its last entry.
    index: u64,
}

impl Draft {
    pub(crate) fn state(&self) -> State {
        self.progress().state.clone()
    }

    /// Undoes all changes since `earlier`.
    pub(crate) fn reset(&self, earlier: State) {
        self.progress().state = earlier;
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Admin {
    /// The same caller, whose changes go to a new draft of `state`.
    pub(crate) fn with_draft(&self, state: State) -> (Self, Arc<Draft>) {
        let index = *self.cluster.changes().borrow();
        let draft = Arc::new(Draft(Mutex::new(Progress { state, index })));
        let mut admin = Self { draft: Some(draft.clone()), ..self.clone() };
        // Sign-ins must not get the connections of a directory that is only a draft.
        let directories = Arc::new(self.reach.directories.for_draft());
        Arc::make_mut(&mut admin.parts).reach.directories = directories;
        (admin, draft)
    }

    /// Makes the checks of a proposal, and applies it to `draft`.
    pub(crate) async fn propose_to_draft(
        &self,
        draft: &Draft,
        command: Command,
    ) -> Result<(), AdminError> {
        let (before, index) = (draft.state(), draft.progress().index);
        let command =
            self.context.sign_for(&before, index, entry_size::fitting(&before, command)?)?;
        let (mut after, entry) = (before.clone(), Entry { time: clock::now(), command });
        done(after.apply(index + 1, &entry))?;
        drop(after.take_records());
        let change = Transition { before, after };
        self.check_owner_remains(&entry.command, &change).await?;
        *draft.progress() = Progress { state: change.after, index: index + 1 };
        Ok(())
    }
}
