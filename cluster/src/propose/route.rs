//! Takes waiting proposals to the leader, batch by batch, and passes the answers on.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tonic::{Code, Status};
use watchword_core::mutant::Mutant;
use watchword_core::time::Timestamp;

use super::{
    BatchResult, ForwardedProposal, ProposeError, Proposed, QueuedProposal, checked, outcome,
    stop_reason,
};
use crate::log::encoded_command::EncodedCommand;
use crate::log::medium::Medium;
use crate::member::health_poll::HealthPoll;
use crate::member::leader_contact::LeaderContact;
use crate::member::leader_quorum;
use crate::member::leader_transfer::ProposalGate;
use crate::peer::client::{self, Network};
use crate::raft_types::{Instant, NodeId, Raft, TypeConfig};
use crate::state_machine::AppliedState;
use crate::status;
use crate::timeouts::transmission;

/// The next batch is sent while fewer proposals than this are under way. With few callers, nobody
/// waits for two rounds. With many, a batch gathers while the one before is under way. For three
/// nodes together, a batch costs as much as some dozens of proposals.
const FEW: usize = 16;
/// How long a batch gathers at most. Otherwise, between distant nodes, it would wait for the round
/// trips of the batch before.
const GATHER_MAX: Duration = Duration::from_millis(20);
/// How often all other tasks get a turn before a batch is sent, as long as that brings more
/// proposals. Callers come in crowds, because the answers to one batch let all of its callers go on
/// at once.
const TURNS_MAX: usize = 8;
/// Proposals in one batch, in number and weight.
pub(super) const BATCH_MAX: usize = 1024;
const BATCH_WEIGHT_MAX: usize = 2 * 1024 * 1024;

/// How long a batch waits for its outcomes, and then for this node's own state to reach them. Each
/// hop between nodes adds the time for the bytes, and round trips: its own, and two for a loss.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(2_500);
const HOP_TRIPS: u32 = 3;
/// Pause before a batch is routed again.
const RETRY: Duration = Duration::from_millis(20);
/// If a proposal was stamped longer ago than this, it gets a new stamp, in milliseconds. It has
/// waited for something, and meanwhile the clock may have been corrected.
const STAMP_AGE_MS_MAX: u64 = 100;

/// The data of the task that takes proposals from the queue.
#[derive(Clone)]
pub(crate) struct Route {
    pub(crate) raft: Raft,
    pub(crate) medium: Medium,
    pub(crate) network: Network,
    pub(crate) view: Arc<AppliedState>,
    pub(crate) contact: Arc<LeaderContact>,
    pub(crate) survey: Arc<HealthPoll>,
    pub(crate) halt: ProposalGate,
    pub(crate) node_id: NodeId,
}

/// The leader for a batch.
enum Leader {
    Me,
    Other(NodeId, String),
}

impl Route {
    /// Takes what waits, batch by batch.
    pub(super) async fn hand_over(
        self,
        queue: mpsc::WeakUnboundedSender<QueuedProposal>,
        mut waiting: mpsc::UnboundedReceiver<QueuedProposal>,
    ) {
        let permits = Arc::new(Semaphore::new(FEW));
        let size = |one: &QueuedProposal| (1, one.ticket.weight);
        while let Some((proposals, permit)) = next_batch(&mut waiting, &permits, size).await {
            let batch = ProposalBatch { proposals, permit, queue: queue.clone() };
            let Some(batch) = batch.drop_expired(TypeConfig::now()) else { continue };
            let leader = self.leader_until(batch.deadline()).await;
            let stamped = leader.and_then(|(leader, now)| Ok((leader, batch.stamped(now)?)));
            match stamped {
                Ok((Leader::Me, entries)) => self.write(batch, entries).await,
                Ok((Leader::Other(leader, address), entries)) => {
                    let forwarded = self.clone().forward(batch, entries, leader, address);
                    drop(TypeConfig::spawn(forwarded));
                }
                // Others in the batch may have come later, and have time left.
                Err(error) => drop(TypeConfig::spawn(batch.put_back(error))),
            }
        }
    }

    /// Takes what peers have forwarded, batch by batch, and proposes it here or not at all.
    pub(super) async fn take_in(self, mut forwarded: mpsc::UnboundedReceiver<ForwardedProposal>) {
        let permits = Arc::new(Semaphore::new(FEW));
        let size = |one: &ForwardedProposal| (one.entries.len(), one.ticket.weight);
        while let Some((mut batch, permit)) = next_batch(&mut forwarded, &permits, size).await {
            let has_quorum = self.wait_for_first_quorum().await;
            // Peers that do not wait any more ask again, if they still need it.
            batch.retain(|one| !one.answer.is_closed());
            let timeout = self.answer_timeout(batch.iter().flat_map(|one| &one.entries), 1);
            let entries = batch.iter().flat_map(|one| &one.entries);
            let now = self.survey.time().ok().filter(|_| has_quorum && !self.halt.is_on());
            let stamped = now.and_then(|now| stamped(entries, now).ok());
            let written = match stamped {
                Some(entries) => self.raft.client_write_many(entries).await.ok(),
                None => None,
            };
            match written {
                Some(results) => {
                    drop(TypeConfig::spawn(answer_peers(batch, results, timeout, permit)))
                }
                // This node must decide nothing, has no quorum or hands over, or openraft has
                // stopped, which other code notices. The peers look for another leader.
                None => batch.into_iter().for_each(|one| {
                    let outcomes = vec![Err(ProposeError::NoLeader); one.entries.len()];
                    drop(one.answer.send(outcomes));
                }),
            }
        }
    }

    /// Whether this node leads, and a quorum has recently answered it.
    fn has_quorum(&self) -> bool {
        let timeout = self.network.timeouts().quorum_silence();
        leader_quorum::is_heard(&self.raft.metrics().borrow_watched(), timeout)
    }

    /// The same, but if this node has just been elected, it waits for the first answers. Followers
    /// forward as soon as they hear of it, and a refusal would cost them another round trip.
    async fn wait_for_first_quorum(&self) -> bool {
        if self.has_quorum() {
            return true;
        }
        let wait = self.raft.wait(Some(self.network.timeouts().quorum_silence()));
        let me = Some(self.node_id);
        let answered = wait.metrics(
            |metrics| metrics.current_leader != me || metrics.last_quorum_acked.is_some(),
            "the first answers of a quorum",
        );
        answered.await.is_ok() && self.has_quorum()
    }

    /// How long `entries` may take over `hops` links, one after the other.
    fn answer_timeout<'a>(
        &self,
        entries: impl IntoIterator<Item = &'a EncodedCommand>,
        hops: u32,
    ) -> Duration {
        let bytes = entries.into_iter().map(|entry| entry.bytes().len()).sum();
        let work = ANSWER_TIMEOUT + transmission(bytes) * hops;
        self.network.timeouts().for_any(work, HOP_TRIPS * hops)
    }

    /// The leader and the time, as soon as this node knows both.
    async fn leader_until(&self, deadline: Instant) -> Result<(Leader, Timestamp), ProposeError> {
        let mut metrics = self.raft.server_metrics();
        loop {
            let known = status::leader(&metrics.borrow_watched());
            let leader = match known {
                Some((leader, _)) if leader == self.node_id => {
                    (self.has_quorum() && !self.halt.is_on()).then_some(Leader::Me)
                }
                Some((leader, address)) if self.contact.hears(leader) => {
                    Some(Leader::Other(leader, address))
                }
                Some(_) | None => None,
            };
            let why_not = match (leader, self.survey.time()) {
                (Some(leader), Ok(now)) => return Ok((leader, now)),
                (_, Err(reason)) => ProposeError::Unfit { reason },
                (None, Ok(_)) => ProposeError::NoLeader,
            };
            if TypeConfig::now() >= deadline {
                return Err(why_not);
            }
            // A new leader is known a moment before its first message.
            match TypeConfig::timeout(RETRY, metrics.changed()).await {
                Ok(Ok(())) | Err(_) => {}
                Ok(Err(_)) => {
                    let reason = self.medium.progress().fault().unwrap_or("it was shut down");
                    return Err(ProposeError::Stopped { reason: reason.to_owned() });
                }
            }
        }
    }

    /// Proposes a batch here, as `entries`.
    async fn write(&self, batch: ProposalBatch, entries: Vec<EncodedCommand>) {
        let timeout = self.answer_timeout(&entries, 1);
        match self.raft.client_write_many(entries).await {
            Ok(results) => drop(TypeConfig::spawn(async move {
                let outcomes = outcomes(results, batch.proposals.len(), timeout).await;
                batch.answer(outcomes).await;
            })),
            Err(fatal) => {
                batch.fail(&ProposeError::Stopped { reason: stop_reason(&self.medium, &fatal) });
            }
        }
    }

    /// Asks the leader to propose a batch, as `entries`.
    async fn forward(
        self,
        batch: ProposalBatch,
        entries: Vec<EncodedCommand>,
        leader: NodeId,
        address: String,
    ) {
        let mut outcomes = match self.ask(&entries, leader, &address).await {
            Ok(outcomes) => outcomes,
            Err(ForwardError::Unsent) => vec![Err(ProposeError::NoLeader); batch.proposals.len()],
            Err(ForwardError::Unknown) => {
                // Callers try again at once, but only a few times. A dead leader must not get all
                // of those tries in the moment before it counts as silent.
                self.contact.heard_again_or_lost(leader).await;
                Vec::new()
            }
        };
        let reached = outcomes.iter().flatten().map(|proposed| proposed.index).max();
        let mut changes = self.view.changes();
        let caught_up = changes.wait_for(|applied| Some(*applied) >= reached);
        let timeout = self.answer_timeout(&entries, 1);
        if !matches!(TypeConfig::timeout(timeout, caught_up).await, Ok(Ok(_))) {
            // The outcome is known, but this node's own state does not show it yet.
            for outcome in outcomes.iter_mut().filter(|outcome| outcome.is_ok()) {
                *outcome = Err(ProposeError::OutcomeUnknown);
            }
        }
        batch.answer(outcomes).await;
    }

    async fn ask(
        &self,
        entries: &[EncodedCommand],
        leader: NodeId,
        address: &str,
    ) -> Result<Vec<Result<Proposed, ProposeError>>, ForwardError> {
        let mut peer = self.network.peer(leader, address).ok_or(ForwardError::Unsent)?;
        let request = client::frame(&entries).map_err(|_| ForwardError::Unsent)?;
        self.contact.note_upload(transmission(request.data.len()));
        let answer = TypeConfig::timeout(self.answer_timeout(entries, 2), peer.propose(request));
        let answer = tokio::select! {
            biased;
            answer = answer => answer.map_err(|_| ForwardError::Unknown)?,
            () = self.contact.gone(leader) => return Err(ForwardError::Unknown),
        };
        let answer = answer.map_err(|status| unanswered(&status))?;
        client::open(&answer.into_inner()).map_err(|_| ForwardError::Unknown)
    }
}

/// Why the leader gave no answer.
enum ForwardError {
    /// It was not asked.
    Unsent,
    /// It may have been.
    Unknown,
}

fn unanswered(status: &Status) -> ForwardError {
    // If the leader refuses a call, it proposes nothing of it.
    let refused = matches!(
        status.code(),
        Code::PermissionDenied | Code::InvalidArgument | Code::FailedPrecondition
    );
    if refused || client::is_unsent(status) { ForwardError::Unsent } else { ForwardError::Unknown }
}

/// Proposals that travel together. They hold the permit until they are answered.
struct ProposalBatch {
    /// Never empty.
    proposals: Vec<QueuedProposal>,
    permit: OwnedSemaphorePermit,
    queue: mpsc::WeakUnboundedSender<QueuedProposal>,
}

impl ProposalBatch {
    /// Returns the earliest deadline: that of the proposal that has waited longest.
    fn deadline(&self) -> Instant {
        self.proposals.iter().map(|one| one.deadline).min().unwrap_or_else(TypeConfig::now)
    }

    /// Refuses proposals whose time is over, and drops those whose callers do not wait any more.
    /// None of them was proposed. Returns `None` if no others are left.
    fn drop_expired(mut self, now: Instant) -> Option<Self> {
        let wanted = self.proposals.into_iter().filter(|one| !one.answer.is_closed());
        let (in_time, late): (Vec<_>, Vec<_>) = wanted.partition(|one| one.deadline > now);
        late.into_iter().for_each(|one| tell(one, Err(ProposeError::NoLeader)));
        self.proposals = in_time;
        (!self.proposals.is_empty()).then_some(self)
    }

    /// Returns the commands with the time stamp `now`.
    fn stamped(&self, now: Timestamp) -> Result<Vec<EncodedCommand>, ProposeError> {
        stamped(self.proposals.iter().map(|one| &one.logged), now)
    }

    fn fail(self, error: &ProposeError) {
        self.proposals.into_iter().for_each(|one| tell(one, Err(error.clone())));
    }

    /// Answers each with its outcome, by position; those without one may yet take effect. What was
    /// not proposed goes back into the queue.
    async fn answer(mut self, outcomes: Vec<Result<Proposed, ProposeError>>) {
        let mut outcomes = outcomes.into_iter();
        let mut unsent = Vec::new();
        for one in std::mem::take(&mut self.proposals) {
            match outcomes.next() {
                Some(Err(ProposeError::NoLeader)) => unsent.push(one),
                Some(outcome) => tell(one, outcome),
                None => tell(one, Err(ProposeError::OutcomeUnknown)),
            }
        }
        self.proposals = unsent;
        self.put_back(ProposeError::NoLeader).await;
    }

    /// After a moment, puts proposals back into the queue that were not proposed. Those whose time
    /// is over get `error`.
    async fn put_back(self, error: ProposeError) {
        drop(self.permit);
        if self.proposals.is_empty() {
            return;
        }
        TypeConfig::sleep(RETRY).await;
        for one in self.proposals {
            match self.queue.upgrade() {
                Some(queue) if TypeConfig::now() < one.deadline => drop(queue.send(one)),
                _ => tell(one, Err(error.clone())),
            }
        }
    }
}

/// Takes what waits as one batch, as soon as fewer than [`FEW`] proposals are under way, or after
/// [`GATHER_MAX`]. The permit is for all proposals of the batch, or for as many as are free. `size`
/// gives the number of proposals in one item, and their weight. `None` when nobody can propose any
/// more.
async fn next_batch<T>(
    queue: &mut mpsc::UnboundedReceiver<T>,
    permits: &Arc<Semaphore>,
    size: impl Fn(&T) -> (usize, usize),
) -> Option<(Vec<T>, OwnedSemaphorePermit)> {
    let first = queue.recv().await?;
    // The semaphore is never closed.
    let mut permit = match TypeConfig::timeout(GATHER_MAX, permits.clone().acquire_owned()).await {
        Ok(permit) => permit.ok()?,
        Err(_) => permits.clone().try_acquire_many_owned(0).ok()?,
    };
    let mut waiting = queue.len();
    for _ in 0..TURNS_MAX {
        tokio::task::yield_now().await;
        if queue.len() == waiting {
            break;
        }
        waiting = queue.len();
    }
    let (mut count, mut weight) = size(&first);
    let mut batch = vec![first];
    while count < BATCH_MAX && weight < BATCH_WEIGHT_MAX {
        let Ok(next) = queue.try_recv() else { break };
        let (more, heavier) = size(&next);
        count += more;
        weight += heavier;
        batch.push(next);
    }
    // No other task takes permits, so the free ones stay free.
    let more = permits.available_permits().min(count.saturating_sub(1));
    if let Ok(more) = permits.clone().try_acquire_many_owned(u32::try_from(more).unwrap_or(0)) {
        permit.merge(more);
    }
    Some((batch, permit))
}

/// Returns the commands with the time stamp `now`.
fn stamped<'a>(
    entries: impl Iterator<Item = &'a EncodedCommand>,
    now: Timestamp,
) -> Result<Vec<EncodedCommand>, ProposeError> {
    let stamped = |logged: &EncodedCommand| {
        let time = logged.entry().time;
        let is_fresh = time.ms_since(now).max(now.ms_since(time)) <= STAMP_AGE_MS_MAX;
        if is_fresh || Mutant::StampAtArrival.is_active() {
            return Ok(logged.clone());
        }
        checked(logged.clone().restamped(now))
    };
    entries.map(stamped).collect()
}

/// Returns the outcomes of a batch of `count` that come in time, in its order. openraft does not
/// report on entries that a cut-off leader has appended until there is a message from another
/// leader. In a partition that may take hours.
async fn outcomes(
    results: impl futures::Stream<Item = BatchResult> + Unpin + Send,
    count: usize,
    timeout: Duration,
) -> Vec<Result<Proposed, ProposeError>> {
    // When openraft stops, its answers end early, and must not be read again after that.
    let mut results = results.fuse();
    let mut outcomes = Vec::with_capacity(count);
    let all = async {
        while outcomes.len() < count {
            outcomes.push(outcome(results.next().await));
        }
    };
    // Results that have not come by then are missing at the end.
    drop(TypeConfig::timeout(timeout, all).await);
    outcomes
}

/// Passes the results of a batch on to each peer.
async fn answer_peers(
    batch: Vec<ForwardedProposal>,
    results: impl futures::Stream<Item = BatchResult> + Unpin + Send,
    timeout: Duration,
    permit: OwnedSemaphorePermit,
) {
    let count = batch.iter().map(|one| one.entries.len()).sum();
    let mut outcomes = outcomes(results, count, timeout).await.into_iter();
    drop(permit);
    for one in batch {
        // The peer may not wait any more.
        drop(one.answer.send(outcomes.by_ref().take(one.entries.len()).collect()));
    }
}

/// Answers. The caller may not wait any more, but the entry is still in the log.
fn tell(one: QueuedProposal, result: Result<Proposed, ProposeError>) {
    drop(one.answer.send(result));
}

#[cfg(test)]
mod tests {
    use openraft::errors::Fatal;

    use super::*;

    #[tokio::test]
    async fn of_a_batch_that_openraft_drops_when_it_stops_nothing_is_known() {
        // Like openraft's own stream, this one panics when it is asked for more after its end.
        let results = futures::stream::unfold(Some(()), |left| async move {
            left.map(|()| (Err(Fatal::Stopped), None))
        });
        let outcomes = outcomes(Box::pin(results), 3, ANSWER_TIMEOUT).await;
        assert_eq!(outcomes.len(), 3);
        let is_unknown = |one: &_| matches!(one, Err(ProposeError::OutcomeUnknown));
        assert!(outcomes.iter().all(is_unknown));
    }
}
