//! Takes waiting proposals to the leader, batch by batch, and passes the answers on.
//!
//! Callers repeat a proposal whose outcome is unknown. To give up on one that is only slow would thus add
//! load where there is too much. So a batch waits for as long as nothing suggests that it was lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::{Stream, StreamExt};
use openraft::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::WriteOption;
use openraft::type_config::TypeConfigExt;
use tokio::sync::mpsc;
use tonic::{Code, Status};
use watchword_core::mutant::Mutant;
use watchword_core::time::Timestamp;

use super::batch::{ProposalBatch, RETRY};
use super::batching::{Batching, UnderWay};
use super::{BatchResult, ProposeError, Proposed, Queued, outcome, stop_reason};
use crate::log::encoded_command::EncodedCommand;
use crate::log::medium::Medium;
use crate::member::health_poll::HealthPoll;
use crate::member::leader_contact::LeaderContact;
use crate::member::leader_quorum;
use crate::member::leader_transfer::ProposalGate;
use crate::peer::client::{self, Network};
use crate::raft_types::{NodeId, Raft, TypeConfig};
use crate::state_machine::AppliedState;
use crate::status;
use crate::timeouts::transmission;

/// How long a batch waits at least for its outcomes, and then for this node's own state to reach them. Each
/// hop between nodes adds the time for the bytes, and round trips: its own, and two for a loss.
const ANSWER_TIMEOUT: Duration = Duration::from_millis(2_500);
const HOP_TRIPS: u32 = 3;
/// How much longer it waits while the nodes are in contact. Then the disks of a quorum hang.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause between two checks of that contact.
const CONTACT_CHECK: Duration = Duration::from_millis(100);

/// The data of the task that takes proposals from the queue.
pub(crate) struct Route {
    pub(crate) raft: Raft,
    pub(crate) medium: Medium,
    pub(crate) network: Network,
    pub(crate) view: Arc<AppliedState>,
    pub(crate) contact: Arc<LeaderContact>,
    pub(crate) survey: Arc<HealthPoll>,
    pub(crate) halt: ProposalGate,
    pub(crate) node_id: NodeId,
    /// Batches in this node's log that are neither applied nor discarded, although their callers have given up.
    pub(crate) overdue: AtomicUsize,
}

/// The leader for a batch.
enum Leader {
    Me,
    Other(NodeId, String),
}

impl Route {
    /// Takes what waits, batch by batch.
    pub(super) async fn hand_over(
        self: Arc<Self>,
        queue: mpsc::WeakUnboundedSender<Queued>,
        mut waiting: mpsc::UnboundedReceiver<Queued>,
    ) {
        let mut batching = Batching::default();
        while let Some(all) = batching.next(&mut waiting, Queued::size, || self.votes_alone()).await
        {
            let mut batch = ProposalBatch::of(all, queue.clone());
            if batch.count() == 0 {
                continue;
            }
            let leader = self.leader_for(&mut batch).await;
            let stamped = leader.and_then(|(leader, now)| Ok((leader, batch.stamped(now)?)));
            match stamped {
                Ok((Leader::Me, entries)) => {
                    let under_way = batching.writes(entries.len());
                    self.write(batch, entries, under_way).await;
                }
                Ok((Leader::Other(leader, address), entries)) => {
                    let under_way = batching.forwards(entries.len());
                    let route = self.clone();
                    drop(TypeConfig::spawn(async move {
                        let outcomes = route.forward(&entries, leader, &address).await;
                        batch.answer(outcomes, under_way).await;
                    }));
                }
                Err(error) => {
                    batch.refuse_forwarded();
                    // Others in the batch may have come later, and have time left.
                    drop(TypeConfig::spawn(batch.put_back(error)));
                }
            }
        }
    }

    /// Whether this node may propose what its peers forward. If it has just been elected, it waits
    /// for the first answers of a quorum. Followers forward as soon as they hear of it, and a
    /// refusal would cost them another round trip.
    pub(super) async fn takes_forwarded(&self) -> bool {
        if self.has_quorum() {
            return self.may_write();
        }
        let wait = self.raft.wait(Some(self.network.timeouts().quorum_silence()));
        let me = Some(self.node_id);
        let answered = wait.metrics(
            |metrics| metrics.current_leader != me || metrics.last_quorum_acked.is_some(),
            "the first answers of a quorum",
        );
        answered.await.is_ok() && self.may_write()
    }

    /// Whether this node has a quorum, and is not handing over. It must have no overdue batch either, so that
    /// repeated proposals do not pile up behind the first.
    fn may_write(&self) -> bool {
        self.has_quorum() && !self.halt.is_on() && self.overdue.load(Ordering::Relaxed) == 0
    }

    /// Whether this node leads, and a quorum has recently answered it.
    fn has_quorum(&self) -> bool {
        let timeout = self.network.timeouts().quorum_silence();
        leader_quorum::is_heard(&self.raft.metrics().borrow_watched(), timeout)
    }

    fn votes_alone(&self) -> bool {
        let members = self.raft.server_metrics().borrow_watched().membership_config.clone();
        status::is_sole_voter(members.membership(), self.node_id)
    }

    /// How long `entries` may take over `hops` links, one after the other.
    fn answer_timeout(&self, entries: &[EncodedCommand], hops: u32) -> Duration {
        let bytes = entries.iter().map(|entry| entry.bytes().len()).sum();
        let work = ANSWER_TIMEOUT + transmission(bytes) * hops;
        self.network.timeouts().for_any(work, HOP_TRIPS * hops)
    }

    /// The leader for `batch` and the time, as soon as this node knows both. What peers have
    /// forwarded is proposed here and now, or refused.
    async fn leader_for(
        &self,
        batch: &mut ProposalBatch,
    ) -> Result<(Leader, Timestamp), ProposeError> {
        let mut metrics = self.raft.server_metrics();
        loop {
            let known = status::leader(&metrics.borrow_watched());
            let leader = match known {
                Some((leader, _)) if leader == self.node_id => {
                    self.may_write().then_some(Leader::Me)
                }
                Some((leader, address)) if self.contact.hears(leader) => {
                    Some(Leader::Other(leader, address))
                }
                Some(_) | None => None,
            };
            let time = self.survey.time();
            if !matches!(leader, Some(Leader::Me)) || time.is_err() {
                batch.refuse_forwarded();
            }
            let why_not = match (leader, time) {
                (Some(leader), Ok(now)) if batch.count() > 0 => return Ok((leader, now)),
                (_, Err(reason)) => ProposeError::Unfit { reason },
                (_, Ok(_)) => ProposeError::NoLeader,
            };
            if batch.deadline().is_none_or(|deadline| TypeConfig::now() >= deadline) {
                return Err(why_not);
            }
            // A new leader is known a moment before its first message.
            match TypeConfig::timeout(RETRY, metrics.changed()).await {
                Ok(Ok(())) | Err(_) => {}
                Ok(Err(_)) => {
                    let reason = self.medium.progress().fault().unwrap_or("the node was shut down");
                    return Err(ProposeError::Stopped { reason: reason.to_owned() });
                }
            }
        }
    }

    /// Proposes a batch here, as `entries`.
    async fn write(
        self: &Arc<Self>,
        batch: ProposalBatch,
        entries: Vec<EncodedCommand>,
        under_way: UnderWay,
    ) {
        let (count, timeout) = (entries.len(), self.answer_timeout(&entries, 1));
        match self.raft.client_write_many(entries, WriteOption::default()).await {
            Ok(results) => {
                let route = self.clone();
                drop(TypeConfig::spawn(async move {
                    // When openraft stops, its answers end early, and must not be read again after that.
                    let mut results = results.fuse();
                    let in_doubt = in_doubt(timeout, || route.has_quorum());
                    let outcomes = outcomes(&mut results, count, in_doubt).await;
                    if outcomes.len() == count {
                        return batch.answer(outcomes, under_way).await;
                    }
                    route.overdue.fetch_add(1, Ordering::Relaxed);
                    tokio::join!(biased; batch.answer(outcomes, under_way), results.count());
                    route.overdue.fetch_sub(1, Ordering::Relaxed);
                }));
            }
            Err(fatal) => {
                batch.fail(&ProposeError::Stopped { reason: stop_reason(&self.medium, &fatal) });
            }
        }
    }

    /// Asks the leader to propose `entries`. Returns their outcomes when this node's state shows them.
    async fn forward(
        &self,
        entries: &[EncodedCommand],
        leader: NodeId,
        address: &str,
    ) -> Vec<Result<Proposed, ProposeError>> {
        let mut outcomes = match self.ask(entries, leader, address).await {
            Ok(outcomes) => outcomes,
            Err(ForwardError::Unsent) => vec![Err(ProposeError::NoLeader); entries.len()],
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
        let has_caught_up = tokio::select! {
            biased;
            caught_up = caught_up => caught_up.is_ok(),
            () = in_doubt(self.answer_timeout(entries, 1), || self.contact.hears(leader)) => false,
        };
        if !has_caught_up {
            // The outcome is known, but this node's own state does not show it yet.
            for outcome in outcomes.iter_mut().filter(|outcome| outcome.is_ok()) {
                *outcome = Err(ProposeError::OutcomeUnknown);
            }
        }
        outcomes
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
        // The health poll uses the same connection, so its answers show that this call has arrived.
        let in_doubt = in_doubt(self.answer_timeout(entries, 2), || self.survey.hears(leader));
        let answer = tokio::select! {
            biased;
            answer = peer.propose(request) => answer,
            () = in_doubt => return Err(ForwardError::Unknown),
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

/// Waits until a batch may have been lost: at least for `timeout`, and then while the nodes are in contact.
async fn in_doubt(timeout: Duration, is_in_contact: impl Fn() -> bool) {
    TypeConfig::sleep(timeout).await;
    let since = TypeConfig::now();
    while is_in_contact() && since.elapsed() < STALL_TIMEOUT && !Mutant::SlowIsDead.is_active() {
        TypeConfig::sleep(CONTACT_CHECK).await;
    }
}

/// Returns the outcomes of a batch of `count` that come before it is `in_doubt`, in its order. openraft does
/// not report on entries that a cut-off leader has appended until there is a message from another
/// leader. In a partition that may take hours.
async fn outcomes(
    results: &mut (impl Stream<Item = BatchResult> + Unpin + Send),
    count: usize,
    in_doubt: impl Future<Output = ()>,
) -> Vec<Result<Proposed, ProposeError>> {
    let mut outcomes = Vec::with_capacity(count);
    let all = async {
        while outcomes.len() < count {
            outcomes.push(outcome(results.next().await));
        }
    };
    tokio::select! {
        biased;
        () = all => {}
        // Results that have not come by then are missing at the end.
        () = in_doubt => {}
    }
    outcomes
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
        let outcomes = outcomes(&mut Box::pin(results).fuse(), 3, std::future::pending()).await;
        assert_eq!(outcomes.len(), 3);
        let is_unknown = |one: &_| matches!(one, Err(ProposeError::OutcomeUnknown));
        assert!(outcomes.iter().all(is_unknown));
    }
}
