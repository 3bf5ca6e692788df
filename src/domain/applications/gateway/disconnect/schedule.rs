//! Decides when this node sends which Disconnect-Request. It does no I/O.
//!
//! The node that has answered the sign-in goes first, and each further node follows a second later. A gateway
//! that is silent holds up no other.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::time::Duration;

use watchword_core::command::DisconnectResult;
use watchword_core::gateway::{DisconnectOutcome, GatewaySession, SessionKey, SessionValue};
use watchword_core::id::ClientId;
use watchword_core::limits::DISCONNECT_RETRY_MS;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// How much later than the node before it a node sends its first request.
const STAGGER: Duration = Duration::from_secs(1);
/// The longest pause between two tries.
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// Tries before a node gives up, however old the disconnect seems: a clock may have jumped.
const TRIES_MIN: u32 = 10;
/// Requests under way to one gateway, and to all.
const GATEWAY_REQUESTS_MAX: usize = 16;
const REQUESTS_MAX: usize = 256;
/// Outcomes in one entry.
const BATCH_MAX: usize = 512;

/// The content of a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Request {
    pub(super) client: ClientId,
    pub(super) destination: SocketAddr,
    pub(super) values: Vec<SessionValue>,
}

/// One try of a request. It stands for all sessions that the gateway cannot tell apart.
pub(super) struct Job {
    pub(super) request: Request,
    /// How often it was tried before.
    pub(super) tries: u32,
    /// Whether accounting says that one of the sessions is connected.
    pub(super) is_confirmed: bool,
    /// Whether it has all attributes that the application's gateways need.
    pub(super) is_complete: bool,
    sessions: Vec<Queued>,
}

/// A session in the queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Queued {
    key: SessionKey,
    since: Timestamp,
}

/// What this node has tried. Its times are on the clock that never jumps.
pub(super) struct Schedule {
    node: NodeId,
    progress: BTreeMap<Queued, Progress>,
    /// The requests under way to each gateway.
    sending: BTreeMap<SocketAddr, usize>,
}

#[derive(Clone, Copy)]
struct Progress {
    tries: u32,
    stage: Stage,
}

#[derive(Clone, Copy)]
enum Stage {
    /// This node has first seen it at that time.
    New(Duration),
    Sending,
    RetryAt(Duration),
    /// The log does not have this outcome yet.
    Done(DisconnectOutcome),
}

impl Queued {
    fn of(session: &GatewaySession) -> Self {
        Self { key: session.key, since: session.updated }
    }
}

impl Schedule {
    pub(super) fn new(node: NodeId) -> Self {
        Self { node, progress: BTreeMap::new(), sending: BTreeMap::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.progress.is_empty()
    }

    /// Takes over the queue of `state`. A request under way stays: its answer may correct another node's.
    pub(super) fn follow(&mut self, state: &State, now: Duration) {
        let queue: BTreeSet<_> = state.gateways().sessions.pending().map(Queued::of).collect();
        self.progress
            .retain(|queued, it| queue.contains(queued) || matches!(it.stage, Stage::Sending));
        for queued in queue {
            self.progress.entry(queued).or_insert(Progress { tries: 0, stage: Stage::New(now) });
        }
    }

    /// The outcomes that the log does not have yet. The state forgets a deleted user's session with its
    /// outcome, so a failure waits for a day. Meanwhile it raises the alert, and accounting can repair it.
    pub(super) fn outcomes(&self, state: &State, time: Timestamp) -> Vec<DisconnectResult> {
        let done = self.progress.iter().filter_map(|(queued, progress)| match progress.stage {
            Stage::Done(outcome) => {
                Some(DisconnectResult { session: queued.key, queued: queued.since, outcome })
            }
            Stage::New(_) | Stage::Sending | Stage::RetryAt(_) => None,
        });
        let due = done.filter(|result| {
            result.outcome.has_ended()
                || state.user(result.session.user).is_some()
                || time.ms_since(result.queued) >= DISCONNECT_RETRY_MS
        });
        due.take(BATCH_MAX).collect()
    }

    /// Whether it is this node's turn for some session, while the nodes `up` answer.
    pub(super) fn has_due(&self, state: &State, up: &BTreeSet<NodeId>, now: Duration) -> bool {
        self.due(state, up, now).next().is_some()
    }

    /// The requests to send now. `time` is the wall clock at the moment `now`.
    pub(super) fn take_due(
        &mut self,
        state: &State,
        up: &BTreeSet<NodeId>,
        now: Duration,
        time: Timestamp,
    ) -> Vec<Job> {
        let mut due: Vec<_> = self.due(state, up, now).collect();
        // A new block overtakes both the retries and a backlog.
        due.sort_by_key(|(session, tries)| (*tries, Reverse(session.updated)));
        let mut jobs = BTreeMap::<Request, Job>::new();
        for (session, tries) in due {
            let queued = Queued::of(session);
            let stage = match request_for(state, session) {
                None => Stage::Done(DisconnectOutcome::Unidentified),
                Some(_)
                    if tries >= TRIES_MIN && time.ms_since(queued.since) >= DISCONNECT_RETRY_MS =>
                {
                    Stage::Done(DisconnectOutcome::NoAnswer)
                }
                Some(request)
                    if jobs.contains_key(&request) || self.take_slot(request.destination) =>
                {
                    let rule = state.disconnect_rule(request.client);
                    let new = Job {
                        request: request.clone(),
                        tries,
                        is_confirmed: false,
                        is_complete: rule.is_some_and(|it| it.is_complete(&session.description)),
                        sessions: Vec::new(),
                    };
                    let job = jobs.entry(request).or_insert(new);
                    job.is_confirmed |= session.is_accounted();
                    job.sessions.push(queued);
                    Stage::Sending
                }
                Some(_) => continue,
            };
            self.progress.insert(queued, Progress { tries, stage });
        }
        jobs.into_values().collect()
    }

    /// Notes how `job` has ended. `None`: without a valid answer.
    pub(super) fn note(&mut self, job: &Job, outcome: Option<DisconnectOutcome>, now: Duration) {
        self.sending.entry(job.request.destination).and_modify(|count| *count -= 1);
        self.sending.retain(|_, count| *count > 0);
        let pause = Duration::from_secs(2_u64.saturating_pow(job.tries)).min(PAUSE_MAX);
        let stage = outcome.map_or(Stage::RetryAt(now + pause), Stage::Done);
        for &queued in &job.sessions {
            self.progress.insert(queued, Progress { tries: job.tries + 1, stage });
        }
    }

    /// The sessions whose turn it is, each with its tries so far.
    fn due<'a>(
        &self,
        state: &'a State,
        up: &BTreeSet<NodeId>,
        now: Duration,
    ) -> impl Iterator<Item = (&'a GatewaySession, u32)> {
        let senders: Vec<_> =
            state.nodes().full().map(|(id, _)| id).filter(|id| up.contains(id)).collect();
        state.gateways().sessions.pending().filter_map(move |session| {
            let Progress { tries, stage } = *self.progress.get(&Queued::of(session))?;
            let rank = |node: NodeId| (Some(node) != session.node, node);
            let at = match stage {
                Stage::New(seen) => senders
                    .iter()
                    .filter(|&&it| rank(it) < rank(self.node))
                    .fold(seen, |at, _| at + STAGGER),
                Stage::RetryAt(at) => at,
                Stage::Sending | Stage::Done(_) => return None,
            };
            (at <= now).then_some((session, tries))
        })
    }

    fn take_slot(&mut self, gateway: SocketAddr) -> bool {
        let has_room = self.sending.get(&gateway).is_none_or(|&count| count < GATEWAY_REQUESTS_MAX)
            && self.sending.values().sum::<usize>() < REQUESTS_MAX;
        if has_room {
            *self.sending.entry(gateway).or_default() += 1;
        }
        has_room
    }
}

/// `None`: the gateway has not reported what a request needs.
fn request_for(state: &State, session: &GatewaySession) -> Option<Request> {
    let rule = state.disconnect_rule(session.client())?;
    Some(Request {
        client: session.client(),
        destination: rule.destination(&session.description)?,
        values: rule.values(&session.description)?,
    })
}
