//! The only place that proposes, and the only one that forwards.
//!
//! The caller's own task stamps a proposal with this node's time, encodes it and puts it into a
//! queue. One task takes everything that waits there as one batch. If this node leads, it hands the
//! batch to openraft. Otherwise it sends it to the leader, which stamps it again and puts it into its
//! own queue. A proposal that had to wait is stamped again first, so that the time of an entry comes
//! from a clock that was right just then. `batching` decides when a batch is taken.
//!
//! The weight of all proposals in flight is limited. Beyond the limit the newest proposal is refused
//! at once, so that a flood delays nobody for long.
//!
//! ```text
//!                        ┌─ this node leads ──► openraft ─── applied here ───┐
//!   propose ──► queue ───┤                                                   ├──► answer
//!                  ▲     ├─ another leads ────► its queue ── applied here ───┘
//!                  │     └─ nobody leads: wait for one, for a while
//!                  └─ nothing was proposed (no longer the leader, not reached): once more
//! ```
//!
//! A forwarded proposal that was sent and not answered may take effect: its outcome is unknown.

mod batch;
mod batching;
mod route;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::TryFutureExt;
use openraft::errors::{ClientWriteError, Fatal, ForwardToLeader};
use openraft::raft::WriteResult;
use openraft::type_config::TypeConfigExt;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use watchword_core::format::codec::EncodeError;
use watchword_core::limits::ENTRY_BYTES_MAX;
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, Entry, State};

use batching::BATCH_MAX;
pub(crate) use route::Route;

use crate::Cluster;
use crate::log::encoded_command::EncodedCommand;
use crate::log::medium::Medium;
use crate::raft_types::{Instant, TypeConfig};
use crate::witness::HAS_NO_STATE;

/// Greatest size of all proposals under way, in bytes: some 27,000 logins.
const IN_FLIGHT_MAX: usize = 32 * 1024 * 1024;
/// Memory for a proposal besides its bytes.
const PROPOSAL_OVERHEAD: usize = 1024;
/// How long a proposal waits for a leader at least: a few elections.
const LEADER_TIMEOUT: Duration = Duration::from_secs(5);

/// Why a proposal was not answered by `apply`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ProposeError {
    /// Nothing was proposed: no leader was found, or it could not be reached.
    #[error("the cluster leader is unreachable")]
    NoLeader,
    /// The command may take effect, now or later, or not at all. Unknown is not no: ask again under
    /// the same request id.
    #[error("the request was not confirmed and may or may not have been applied")]
    OutcomeUnknown,
    /// Nothing was proposed: too much is in flight.
    #[error("too many proposals are in flight")]
    Overloaded,
    /// Nothing was proposed: the command is too long.
    #[error("the change is too large: {bytes} bytes (maximum {ENTRY_BYTES_MAX})")]
    TooLong {
        /// Its encoded length.
        bytes: usize,
    },
    /// Nothing was proposed: the command cannot be encoded.
    #[error("cannot encode the change: {reason}")]
    Malformed {
        /// The reason.
        reason: String,
    },
    /// Nothing was proposed: this node must not stamp anything now.
    #[error("this node cannot process sign-ins right now: {reason}")]
    Unfit {
        /// The reason.
        reason: String,
    },
    /// Nothing was proposed: this node has stopped.
    #[error("replication has stopped: {reason}")]
    Stopped {
        /// The reason.
        reason: String,
    },
}

/// The result of a proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposed {
    /// Index of its entry. The state of a node that has applied entries up to here shows what it
    /// did.
    pub index: u64,
    /// The result of `apply`.
    pub applied: Applied,
}

/// The queue in front of the log.
pub(crate) struct Proposer {
    queue: mpsc::UnboundedSender<Queued>,
    in_flight: Arc<AtomicUsize>,
    route: Arc<Route>,
}

/// What waits in the queue.
enum Queued {
    Own(QueuedProposal),
    Forwarded(ForwardedProposals),
}

impl Queued {
    /// The number of its proposals, and their weight.
    fn size(&self) -> (usize, usize) {
        match self {
            Self::Own(own) => (1, own.ticket.weight),
            Self::Forwarded(forwarded) => (forwarded.entries.len(), forwarded.ticket.weight),
        }
    }
}

/// The proposals that a peer has forwarded in one call.
struct ForwardedProposals {
    entries: Vec<EncodedCommand>,
    answer: oneshot::Sender<Vec<Result<Proposed, ProposeError>>>,
    ticket: InFlightGuard,
}

/// A proposal of this node.
struct QueuedProposal {
    logged: EncodedCommand,
    /// The time at which it fails if it was not proposed until then.
    deadline: Instant,
    answer: oneshot::Sender<Result<Proposed, ProposeError>>,
    ticket: InFlightGuard,
}

/// Counts a proposal until it is over, also when its caller has given up.
struct InFlightGuard {
    in_flight: Arc<AtomicUsize>,
    weight: usize,
}

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.in_flight.fetch_sub(self.weight, Ordering::Relaxed);
    }
}

impl Proposer {
    /// Starts the task that takes from the queue. It ends when the proposer is gone.
    pub(crate) fn start(route: Route) -> Self {
        let route = Arc::new(route);
        let (queue, waiting) = mpsc::unbounded_channel();
        drop(TypeConfig::spawn(route.clone().hand_over(queue.downgrade(), waiting)));
        Self { queue, in_flight: Arc::default(), route }
    }

    fn enter(&self, weight: usize) -> Result<InFlightGuard, ProposeError> {
        let ticket = InFlightGuard { in_flight: self.in_flight.clone(), weight };
        let before = self.in_flight.fetch_add(weight, Ordering::Relaxed);
        if before + weight > IN_FLIGHT_MAX { Err(ProposeError::Overloaded) } else { Ok(ticket) }
    }

    /// Queues a proposal; the receiver gets its outcome.
    fn submit(
        &self,
        logged: EncodedCommand,
    ) -> Result<oneshot::Receiver<Result<Proposed, ProposeError>>, ProposeError> {
        let ticket = self.enter(weight(&logged))?;
        let (answer, outcome) = oneshot::channel();
        let deadline =
            TypeConfig::now() + self.route.network.timeouts().for_failover(LEADER_TIMEOUT);
        let waiting = QueuedProposal { logged, deadline, answer, ticket };
        let stopped = || ProposeError::Stopped { reason: "the node was shut down".to_owned() };
        self.queue.send(Queued::Own(waiting)).map_err(|_| stopped())?;
        Ok(outcome)
    }
}

impl Cluster {
    /// Proposes `command` and waits until it is applied here.
    ///
    /// # Errors
    /// [`ProposeError::OutcomeUnknown`] when it may have been applied nevertheless; after every
    /// other error it was not and will not be.
    pub fn propose(&self, command: Command) -> impl Future<Output = Result<Applied, ProposeError>> {
        // The future of an `async fn` would have room for a second copy of the command.
        self.propose_indexed(command).map_ok(|proposed| proposed.applied)
    }

    /// Like [`Cluster::propose`], with the index of the entry.
    ///
    /// # Errors
    /// As [`Cluster::propose`].
    pub async fn propose_indexed(&self, command: Command) -> Result<Proposed, ProposeError> {
        self.check_running()?;
        let outcome = self.inner.proposer.submit(self.stamp(command)?)?;
        // The task answers everything that it has taken, unless the runtime itself is going down.
        outcome.await.map_err(|_| ProposeError::OutcomeUnknown)?
    }

    /// Proposes all `commands`, in as few appends as possible, and answers in order. While nothing
    /// fails they are applied in order.
    ///
    /// # Errors
    /// As [`Cluster::propose`]; [`ProposeError::OutcomeUnknown`] also when some were applied and
    /// the others were not.
    pub async fn propose_many(&self, commands: Vec<Command>) -> Result<Vec<Applied>, ProposeError> {
        self.check_running()?;
        let mut all = Vec::with_capacity(commands.len());
        let mut commands = commands.into_iter().peekable();
        while commands.peek().is_some() {
            let begun = !all.is_empty();
            let mut batch = Vec::new();
            for command in commands.by_ref().take(BATCH_MAX) {
                let submitted =
                    self.stamp(command).and_then(|logged| self.inner.proposer.submit(logged));
                batch.push(submitted.map_err(|error| partly(error, begun || !batch.is_empty()))?);
            }
            for outcome in batch {
                let outcome = outcome.await.unwrap_or(Err(ProposeError::OutcomeUnknown));
                let outcome = outcome.map_err(|error| partly(error, !all.is_empty()))?;
                all.push(outcome.applied);
            }
        }
        Ok(all)
    }

    /// Proposes what another node has forwarded, here or not at all.
    pub(crate) async fn propose_forwarded(
        &self,
        entries: Vec<EncodedCommand>,
    ) -> Vec<Result<Proposed, ProposeError>> {
        let count = entries.len();
        let refuse_all = |error: ProposeError| vec![Err(error); count];
        // The senders keep what was not proposed until another leads.
        let time = match self.inner.survey.time() {
            Ok(time) if self.fault().is_none() => time,
            Ok(_) | Err(_) => return refuse_all(ProposeError::NoLeader),
        };
        if !entries.iter().all(|logged| self.agrees(logged.entry().time, time)) {
            return refuse_all(ProposeError::NoLeader);
        }
        // The sender's clock decides nothing.
        let stamped = entries.into_iter().map(|logged| checked(logged.restamped(time)));
        let stamped: Vec<_> = match stamped.collect() {
            Ok(stamped) => stamped,
            Err(error) => return refuse_all(error),
        };
        let ticket = match self.inner.proposer.enter(stamped.iter().map(weight).sum()) {
            Ok(ticket) => ticket,
            Err(error) => return refuse_all(error),
        };
        let (answer, outcomes) = oneshot::channel();
        let forwarded = Queued::Forwarded(ForwardedProposals { entries: stamped, answer, ticket });
        // Without a leader the queue stands still, and the sender must not wait in it.
        let Proposer { queue, route, .. } = &self.inner.proposer;
        if !route.takes_forwarded().await || queue.send(forwarded).is_err() {
            return refuse_all(ProposeError::NoLeader);
        }
        // The task answers everything that it has taken, unless the runtime itself is going down.
        outcomes.await.unwrap_or_else(|_| refuse_all(ProposeError::OutcomeUnknown))
    }

    fn stamp(&self, command: Command) -> Result<EncodedCommand, ProposeError> {
        checked(EncodedCommand::new(
            Entry { time: (self.inner.clock)(), command },
            self.look(State::format),
        ))
    }

    /// Whether the sender's time agrees with this node's: no further away than clocks may be apart,
    /// plus the time for which the proposal may have waited. If it is further away, one of the two
    /// clocks is wrong, and the health poll finds out which.
    fn agrees(&self, sent: Timestamp, now: Timestamp) -> bool {
        let limit = u64::try_from(self.inner.survey.time.limit_ms()).unwrap_or(u64::MAX);
        let waited = LEADER_TIMEOUT.as_millis() as u64;
        sent.ms_since(now) <= limit && now.ms_since(sent) <= limit.saturating_add(waited)
    }

    fn check_running(&self) -> Result<(), ProposeError> {
        if let Some(fault) = self.fault() {
            return Err(ProposeError::Stopped { reason: fault.to_owned() });
        }
        if self.runs_as_witness() {
            return Err(ProposeError::Unfit { reason: HAS_NO_STATE.to_owned() });
        }
        match self.inner.survey.time() {
            // A node that has just started waits until it knows the time.
            Err(reason) if self.inner.survey.time.has_agreed_time() => {
                Err(ProposeError::Unfit { reason })
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }

    /// Why openraft has stopped.
    pub(crate) fn stop_reason(&self, fatal: &Fatal<TypeConfig>) -> String {
        stop_reason(&self.inner.medium, fatal)
    }
}

/// Why openraft has stopped. If the store has failed, its own message is better than openraft's.
fn stop_reason(medium: &Medium, fatal: &Fatal<TypeConfig>) -> String {
    medium.progress().fault().map_or_else(|| fatal.to_string(), str::to_owned)
}

/// Returns the encoded command, or an error if the log cannot take it.
fn checked(encoded: Result<EncodedCommand, EncodeError>) -> Result<EncodedCommand, ProposeError> {
    let malformed = |error: EncodeError| ProposeError::Malformed { reason: error.to_string() };
    let logged = encoded.map_err(malformed)?;
    let bytes = logged.bytes().len();
    if bytes > ENTRY_BYTES_MAX { Err(ProposeError::TooLong { bytes }) } else { Ok(logged) }
}

fn weight(logged: &EncodedCommand) -> usize {
    logged.bytes().len() + PROPOSAL_OVERHEAD
}

/// The error of several commands, if some of them may have been applied.
fn partly(error: ProposeError, begun: bool) -> ProposeError {
    if begun { ProposeError::OutcomeUnknown } else { error }
}

type BatchResult = Result<WriteResult<TypeConfig>, Fatal<TypeConfig>>;

/// Translates openraft's answer.
fn outcome(result: Option<BatchResult>) -> Result<Proposed, ProposeError> {
    match result {
        Some(Ok(Ok(written))) => {
            Ok(Proposed { index: written.log_id.index, applied: written.response })
        }
        Some(Ok(Err(error))) => Err(refused(error)),
        // When openraft stops, it drops proposals that it has accepted. They may be in the log
        // already.
        Some(Err(_)) | None => Err(ProposeError::OutcomeUnknown),
    }
}

fn refused(error: ClientWriteError<TypeConfig>) -> ProposeError {
    match error {
        ClientWriteError::ForwardToLeader(ForwardToLeader { .. }) => ProposeError::NoLeader,
        // It was in the log of a leader that lost its place; another may have committed it.
        ClientWriteError::LogEntryDiscarded(_) => ProposeError::OutcomeUnknown,
        // Neither concerns a command; both say that nothing was appended.
        error @ (ClientWriteError::ChangeMembershipError(_)
        | ClientWriteError::PreconditionFailed(_)) => {
            ProposeError::Malformed { reason: error.to_string() }
        }
    }
}
