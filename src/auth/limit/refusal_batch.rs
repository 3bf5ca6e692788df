//! Batches refusals into shared entries of the log.
//!
//! An attacker who tries one password after the other must not fill the log or keep the disks busy.
//! So a node collects refusals, and proposes them together ten times a second, in one entry or a
//! few. Each refusal is counted and recorded like any other, in order.
//!
//! An accepted login does not wait for this, unless that would give an attacker more guesses. A
//! right guess would overtake the wrong ones that other nodes are examining. If those could lock
//! the user, the right guess waits like a refusal. So the order in the log does not depend on which
//! guess is right, and an attacker has only as many guesses as the lockout limit allows, however
//! many nodes are asked. A node that lags, or needs longer for a comparison, may add the one guess
//! that it is examining.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::oneshot;
use watchword_base::clock;
use watchword_cluster::ProposeError;
use watchword_core::Applied;
use watchword_core::command::{ConcludeAll, LoginClaim};
use watchword_core::id::UserId;
use watchword_core::state::State;

use crate::Limits;

/// Time between two proposals of refusals.
const INTERVAL: Duration = Duration::from_millis(100);
/// Most refusals in one entry. Each takes about 600 bytes at most, and an entry has room for a
/// hundred.
const ENTRY_REFUSALS_MAX: usize = 64;

/// Refusals that wait for the next proposal.
#[derive(Default)]
pub(crate) struct RefusalBatch(Mutex<Vec<QueuedRefusal>>);

struct QueuedRefusal {
    conclude: LoginClaim,
    applied: oneshot::Sender<Result<Applied, ProposeError>>,
}

/// Waits until the next time at which refusals are proposed.
pub(super) async fn next_batch() {
    let since_last = clock::monotonic().as_nanos() % INTERVAL.as_nanos();
    let since_last = Duration::from_nanos(u64::try_from(since_last).unwrap_or(0));
    tokio::time::sleep(INTERVAL.saturating_sub(since_last)).await;
}

impl Limits {
    /// Waits as long as a refusal, if guesses that other nodes are examining may lock `user`.
    pub(crate) async fn wait_for_guesses(&self, user: Option<UserId>) {
        let may_lock = |state: &State| {
            // Each other node examines one guess at a time.
            let elsewhere = state.nodes().full().count().saturating_sub(1);
            let user = user.and_then(|id| Some((id, &**state.user(id)?)));
            user.is_some_and(|user| state.may_lock(user, elsewhere, clock::now().max(state.time())))
        };
        if self.decider.look(may_lock) {
            next_batch().await;
            // The refusals of a distant node are still on their way to the leader.
            tokio::time::sleep(self.decider.timeout(Duration::ZERO, 1) / 2).await;
        }
    }

    /// Proposes a refusal together with the others of this moment.
    pub(crate) async fn propose_refusal(
        self: &Arc<Self>,
        conclude: LoginClaim,
    ) -> Result<Applied, ProposeError> {
        let (applied, answer) = oneshot::channel();
        let is_first = {
            let mut refusals = self.refusals.0.lock().unwrap_or_else(PoisonError::into_inner);
            refusals.push(QueuedRefusal { conclude, applied });
            refusals.len() == 1
        };
        if is_first {
            tokio::spawn(self.clone().conclude_refusals());
        }
        answer.await.unwrap_or(Err(ProposeError::OutcomeUnknown))
    }

    async fn conclude_refusals(self: Arc<Self>) {
        next_batch().await;
        let mut refusals = {
            let mut refusals = self.refusals.0.lock().unwrap_or_else(PoisonError::into_inner);
            std::mem::take(&mut *refusals)
        };
        let mut entries = Vec::new();
        while !refusals.is_empty() {
            let rest = refusals.split_off(refusals.len().min(ENTRY_REFUSALS_MAX));
            entries.push(std::mem::replace(&mut refusals, rest));
        }
        join_all(entries.into_iter().map(|entry| self.conclude_entry(entry))).await;
    }

    async fn conclude_entry(&self, refusals: Vec<QueuedRefusal>) {
        let all = refusals.iter().map(|refusal| refusal.conclude.clone()).collect();
        let applied = self.decider.propose(ConcludeAll(all).into()).await;
        for (number, refusal) in refusals.into_iter().enumerate() {
            let result = match &applied {
                Ok(Applied::ConcludedAll(decided)) => {
                    let decision = decided.get(number).copied().flatten();
                    Ok(decision.map_or(Applied::Stale, Applied::Concluded))
                }
                other => other.clone(),
            };
            // The request may have given up.
            drop(refusal.applied.send(result));
        }
    }
}
