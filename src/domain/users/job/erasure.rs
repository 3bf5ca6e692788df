//! Takes erased users out of the jobs of this node, and out of their files.

use std::time::Duration;

use watchword_api::JobOutcome;
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::State;

use super::Jobs;
use super::store::{Item, Job};

/// Pause between two looks. Pages do not wait for it.
const LOOK: Duration = Duration::from_secs(10);
const ERASED: &str = "the user was erased";
const UNREADABLE: &str = "the row is invalid; the details were removed when a user was erased";

impl Jobs {
    /// Follows the erasures and the keys, also while nobody asks for jobs. Never returns.
    #[compiled_here]
    pub async fn follow_erasures(&self) {
        loop {
            tokio::time::sleep(LOOK).await;
            self.store.restore().await;
            for job in self.store.all() {
                job.lock().forget_erased(&self.replica.cluster.state());
                if let Err(error) = self.store.save_if_outdated(&job).await {
                    tracing::warn!(
                        error = chain(&error),
                        "cannot update the file of a job; will retry"
                    );
                }
            }
        }
    }
}

impl Job {
    /// Empties the rows of the users whom `state` has erased.
    pub(super) fn forget_erased(&mut self, state: &State) {
        if self.erasure_count >= state.erasure_count() {
            return;
        }
        if state.history().erased().any(|(_, record)| record >= self.first_record) {
            if let Some(ticket) = &mut self.ticket {
                let shown = state.ticket_without_erased_names(ticket, self.first_record);
                self.has_erased_rows |= *shown != **ticket;
                *ticket = shown.to_string();
            }
            for item in &mut self.items {
                if item.is_unreadable() {
                    item.row.reason = Some(UNREADABLE.to_owned());
                    self.has_erased_rows = true;
                } else if item.is_erased(state, self.first_record) {
                    item.erase();
                    self.has_erased_rows = true;
                }
            }
        }
        // A task may still add a row, or put one back.
        if !self.is_active() {
            self.erasure_count = state.erasure_count();
        }
    }
}

impl Item {
    /// Such a row names no user, but its reason may quote a cell about anybody.
    fn is_unreadable(&self) -> bool {
        self.user.is_none()
            && self.row.username.is_empty()
            && self.row.reason.as_deref().is_some_and(|reason| reason != ERASED)
    }

    /// A row without a user counts by its name, unless its job was prepared after the erasure.
    fn is_erased(&self, state: &State, first_record: u64) -> bool {
        match self.user {
            Some(user) if state.is_erased(user) => true,
            Some(user) if state.user(user).is_some() || state.restorable_user(user).is_some() => {
                false
            }
            Some(_) | None => state.erasure_of_name(&self.row.username) >= Some(first_record),
        }
    }

    fn erase(&mut self) {
        let outcome = if self.steps.is_empty() { self.row.outcome } else { JobOutcome::Refused };
        let mut erased = Self::refused(String::new(), ERASED.to_owned());
        erased.row.line = self.row.line;
        erased.row.outcome = outcome;
        *self = erased;
    }
}
