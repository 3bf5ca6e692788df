//! Finds the prompts of the side that has asked a user, while this node decides alone.

use std::sync::Arc;

use watchword_core::id::ChallengeId;
use watchword_core::state::State;

use crate::Prompts;

impl Prompts {
    /// Lets answers reach `fork`, or no longer.
    pub(crate) fn show_fork(&self, fork: Option<Arc<Self>>) {
        self.fork.send_replace(fork);
    }

    /// The prompts on the fork, while this node decides alone.
    pub(super) fn alone(&self) -> Option<Arc<Self>> {
        self.fork.borrow().clone()
    }

    /// How many requests only wait for their users' answers, on both sides.
    pub fn waiting(&self) -> usize {
        self.waiting.count() + self.alone().map_or(0, |alone| alone.waiting.count())
    }

    /// The side that has made `challenge`.
    pub(super) fn for_challenge(self: &Arc<Self>, challenge: ChallengeId) -> Arc<Self> {
        let has_it = |state: &State| state.open_challenges().get(challenge).is_some();
        self.alone().filter(|fork| fork.decider.look(has_it)).unwrap_or_else(|| self.clone())
    }

    /// Runs `wait` on the side that decides, and begins again when that changes.
    pub(super) async fn wait_on_either_side<T, F>(
        self: &Arc<Self>,
        wait: impl Fn(Arc<Self>) -> F,
    ) -> T
    where
        F: Future<Output = T>,
    {
        let mut fork = self.fork.subscribe();
        loop {
            let side = fork.borrow_and_update().clone().unwrap_or_else(|| self.clone());
            tokio::select! {
                biased;
                found = wait(side) => return found,
                _ = fork.changed() => {}
            }
        }
    }
}
