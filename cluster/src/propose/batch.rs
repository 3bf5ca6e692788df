//! Proposals that travel together, and how each of them gets its answer.

use std::mem;
use std::time::Duration;

use openraft::type_config::TypeConfigExt;
use tokio::sync::mpsc;
use watchword_core::time::Timestamp;

use super::batching::UnderWay;
use super::{ForwardedProposals, ProposeError, Proposed, Queued, QueuedProposal, checked};
use crate::log::encoded_command::EncodedCommand;
use crate::raft_types::{Instant, TypeConfig};

/// Pause before a batch is routed again.
pub(super) const RETRY: Duration = Duration::from_millis(20);
/// If a proposal was stamped longer ago than this, it gets a new stamp, in milliseconds. It has
/// waited for something, and meanwhile the clock may have been corrected.
const STAMP_AGE_MS_MAX: u64 = 100;

/// Proposals in the order of their entries: first those of peers, then this node's own.
pub(super) struct ProposalBatch {
    forwarded: Vec<ForwardedProposals>,
    own: Vec<QueuedProposal>,
    queue: mpsc::WeakUnboundedSender<Queued>,
}

impl ProposalBatch {
    /// Makes a batch of what was taken from `queue`. It refuses proposals whose time is over, and
    /// drops those whose callers do not wait any more.
    pub(super) fn of(taken: Vec<Queued>, queue: mpsc::WeakUnboundedSender<Queued>) -> Self {
        let (mut forwarded, mut own) = (Vec::new(), Vec::with_capacity(taken.len()));
        let now = TypeConfig::now();
        for queued in taken {
            match queued {
                Queued::Forwarded(peer) if peer.answer.is_closed() => {}
                Queued::Forwarded(peer) => forwarded.push(peer),
                Queued::Own(one) if one.answer.is_closed() => {}
                Queued::Own(one) if one.deadline <= now => tell(one, Err(ProposeError::NoLeader)),
                Queued::Own(one) => own.push(one),
            }
        }
        Self { forwarded, own, queue }
    }

    /// The number of its proposals.
    pub(super) fn count(&self) -> usize {
        self.forwarded.iter().map(|peer| peer.entries.len()).sum::<usize>() + self.own.len()
    }

    /// The earliest deadline of this node's own proposals, if it has any.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.own.iter().map(|one| one.deadline).min()
    }

    /// Returns the commands with the time stamp `now`.
    pub(super) fn stamped(&self, now: Timestamp) -> Result<Vec<EncodedCommand>, ProposeError> {
        let stamped = |logged: &EncodedCommand| {
            let time = logged.entry().time;
            let is_fresh = time.ms_since(now).max(now.ms_since(time)) <= STAMP_AGE_MS_MAX;
            if is_fresh {
                return Ok(logged.clone());
            }
            checked(logged.clone().restamped(now))
        };
        let forwarded = self.forwarded.iter().flat_map(|peer| &peer.entries);
        forwarded.chain(self.own.iter().map(|one| &one.logged)).map(stamped).collect()
    }

    /// Tells the peers that nothing of theirs was proposed. They look for another leader.
    pub(super) fn refuse_forwarded(&mut self) {
        for peer in self.forwarded.drain(..) {
            drop(peer.answer.send(vec![Err(ProposeError::NoLeader); peer.entries.len()]));
        }
    }

    /// Refuses all proposals: this node's own with `error`.
    pub(super) fn fail(mut self, error: &ProposeError) {
        self.refuse_forwarded();
        self.own.into_iter().for_each(|one| tell(one, Err(error.clone())));
    }

    /// Answers each with its outcome, by position; those without one may yet take effect. What was
    /// not proposed goes back into the queue.
    pub(super) async fn answer(
        mut self,
        outcomes: Vec<Result<Proposed, ProposeError>>,
        under_way: UnderWay,
    ) {
        // First, so that the next batch is on its way while these callers go on.
        drop(under_way);
        let mut outcomes = outcomes.into_iter();
        for peer in self.forwarded.drain(..) {
            // The peer may not wait any more.
            drop(peer.answer.send(outcomes.by_ref().take(peer.entries.len()).collect()));
        }
        for one in mem::take(&mut self.own) {
            match outcomes.next() {
                Some(Err(ProposeError::NoLeader)) => self.own.push(one),
                Some(outcome) => tell(one, outcome),
                None => tell(one, Err(ProposeError::OutcomeUnknown)),
            }
        }
        self.put_back(ProposeError::NoLeader).await;
    }

    /// After a moment, puts this node's own proposals back into the queue. Those whose time is over
    /// get `error`.
    pub(super) async fn put_back(self, error: ProposeError) {
        if self.own.is_empty() {
            return;
        }
        TypeConfig::sleep(RETRY).await;
        for one in self.own {
            match self.queue.upgrade() {
                Some(queue) if TypeConfig::now() < one.deadline => {
                    drop(queue.send(Queued::Own(one)));
                }
                _ => tell(one, Err(error.clone())),
            }
        }
    }
}

/// Answers. The caller may not wait any more, but the entry is still in the log.
fn tell(one: QueuedProposal, result: Result<Proposed, ProposeError>) {
    drop(one.answer.send(result));
}
