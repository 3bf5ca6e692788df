//! Tells the log that a user uses a token, a cookie or a bind, so that inactivity does not disable the user.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_core::command::NoteActivity;
use watchword_core::id::UserId;
use watchword_core::time::Timestamp;

use crate::Observations;

/// The users whose activity this node is proposing. A page load checks its cookie many times at once.
#[derive(Default)]
pub(crate) struct PendingActivity(Mutex<HashSet<UserId>>);

impl PendingActivity {
    fn lock(&self) -> MutexGuard<'_, HashSet<UserId>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Observations {
    /// Records that `user` is active at `now`, if that is due. The request does not wait for it.
    pub(crate) fn note_activity(self: &Arc<Self>, user: UserId, now: Timestamp) {
        let is_due = self.decider.look(|state| state.is_activity_due(user, now));
        if !is_due || !self.pending_activity.lock().insert(user) {
            return;
        }
        let observations = self.clone();
        tokio::spawn(async move {
            // The next use tries again.
            if let Err(error) = observations.decider.propose(NoteActivity { user }.into()).await {
                tracing::debug!(%error, "cannot record a user's activity");
            }
            observations.pending_activity.lock().remove(&user);
        });
    }
}
