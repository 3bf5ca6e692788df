//! How every component reads the state and proposes: at the cluster, or at a deputy's fork.
//!
//! This is the one thing that all components share. It knows none of them.

pub(crate) mod peer_request;
pub(crate) mod recent_times;

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;
use watchword_base::clock;
use watchword_cluster::{Cluster, ProposeError, ReadError};
use watchword_core::id::{ChallengeId, RequestId};
use watchword_core::login::challenge::open_challenge::OpenChallenge;
use watchword_core::node::NodeId;
use watchword_core::state::State;
use watchword_core::{Applied, Command};

use crate::alone::fork::Fork;
use crate::decider::recent_times::RecentTimes;
use crate::{Admission, PeerRequest};

/// How often a command is proposed while its fate is unknown. The request id stays the same.
const PROPOSALS_MAX: usize = 3;
/// The round trips that a question to another node may take, with a new connection.
const TRIPS: u32 = 4;

/// What decides logins. Methods that [`Cluster`] also has mean the same. Clones share everything.
#[derive(Clone)]
pub struct Decider {
    replica: Cluster,
    /// There if this is the fork's decider.
    fork: Option<Arc<Fork>>,
    /// The fork's decider, if this is the cluster's and the node decides alone.
    alone: Arc<RwLock<Option<Decider>>>,
    /// Kept, so that a login need not subscribe to read one number.
    applied: watch::Receiver<u64>,
    commits: Arc<RecentTimes<()>>,
    /// How many sign-ins this side admits. That follows from how long its proposals take.
    pub admission: Arc<Admission>,
}

impl Decider {
    /// Decides on `fork`, or else with the cluster, through this node's `replica`.
    pub(crate) fn new(replica: Cluster, fork: Option<Arc<Fork>>) -> Self {
        let applied = match &fork {
            Some(fork) => fork.changes(),
            None => replica.changes(),
        };
        Self {
            replica,
            fork,
            alone: Arc::default(),
            applied,
            commits: Arc::default(),
            admission: Arc::default(),
        }
    }

    /// Notes that the node now decides alone by `fork`, or no longer.
    pub(crate) fn show_fork(&self, fork: Option<Self>) {
        *self.alone.write().unwrap_or_else(PoisonError::into_inner) = fork;
    }

    /// The fork's decider, while this node decides alone.
    pub(crate) fn alone(&self) -> Option<Self> {
        self.alone.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Whether [`Self::alone`] has one.
    pub(crate) fn has_fork(&self) -> bool {
        self.alone.read().unwrap_or_else(PoisonError::into_inner).is_some()
    }

    /// This node's replica, for what concerns the node and not its state.
    pub(crate) fn replica(&self) -> &Cluster {
        &self.replica
    }

    pub(crate) fn is_fork(&self) -> bool {
        self.fork.is_some()
    }

    /// Looks at this side's state; see [`Cluster::look`].
    pub fn look<T>(&self, look: impl FnOnce(&State) -> T) -> T {
        match &self.fork {
            None => self.replica.look(look),
            Some(fork) => fork.look(look),
        }
    }

    /// A copy of this side's state, for work that takes longer.
    pub fn state(&self) -> State {
        self.look(State::clone)
    }

    /// Index of the last entry that [`Decider::look`] shows.
    pub(crate) fn applied(&self) -> u64 {
        *self.applied.borrow()
    }

    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.fork.as_ref().map_or_else(|| self.replica.changes(), |fork| fork.changes())
    }

    /// Waits until this side's state has everything that was decided before.
    pub(crate) async fn catch_up(&self) -> Result<(), ReadError> {
        if self.lacks_cluster() {
            return Err(ReadError::NoQuorum);
        }
        match &self.fork {
            None => self.replica.catch_up().await,
            // A fork is always current. But callers also rely on this to show that failures count.
            Some(fork) => {
                fork.obstacle().map_or(Ok(()), |reason| Err(ReadError::Stopped { reason }))
            }
        }
    }

    pub(crate) async fn cannot_examine(&self) -> Option<String> {
        match &self.fork {
            None => self.replica.cannot_examine().await,
            Some(fork) => fork.obstacle().or_else(|| self.replica.offline_time().err()),
        }
    }

    /// Proposes a command, and proposes it again if its fate is unknown. That is safe: both entries
    /// have the same request id, so the second repeats the decision of the first.
    pub(crate) async fn propose(&self, command: Command) -> Result<Applied, ProposeError> {
        if self.lacks_cluster() {
            return Err(ProposeError::NoLeader);
        }
        let sign_ins = if let Command::ConcludeAll(all) = &command { all.0.len() } else { 1 };
        let pending = self.admission.begin(sign_ins);
        let mut proposals = 0;
        loop {
            proposals += 1;
            let begun = clock::monotonic();
            match self.propose_once(command.clone()).await {
                Err(ProposeError::OutcomeUnknown) if proposals < PROPOSALS_MAX => {}
                Err(error) => return Err(error),
                Ok(applied) => {
                    let delay = clock::monotonic().saturating_sub(begun);
                    self.commits.note((), begun);
                    pending.applied(delay, || self.replica.unloaded_commit_time());
                    return Ok(applied);
                }
            }
        }
    }

    /// The usual time from proposing a login until it is applied here. `None`: there was no login.
    pub(crate) fn usual_commit_time(&self) -> Option<Duration> {
        self.commits.medians().pop().map(|((), time)| time)
    }

    /// Proposes a command without a second try, and without counting it as a sign-in.
    pub(crate) async fn propose_once(&self, command: Command) -> Result<Applied, ProposeError> {
        match &self.fork {
            None => self.replica.propose(command).await,
            Some(fork) => fork.propose(command).await,
        }
    }

    pub(crate) async fn propose_many(
        &self,
        commands: Vec<Command>,
    ) -> Result<Vec<Applied>, ProposeError> {
        let Some(fork) = &self.fork else { return self.replica.propose_many(commands).await };
        join_all(commands.into_iter().map(|one| fork.propose(one))).await.into_iter().collect()
    }

    /// Whether this side can commit decisions now. [`Self::serves`] asks both.
    pub fn is_ready(&self) -> bool {
        let status = self.replica.status();
        let can_commit = match &self.fork {
            None => status.is_ready(),
            Some(fork) => {
                !status.drained && self.replica.offline_time().is_ok() && fork.obstacle().is_none()
            }
        };
        can_commit && !self.look(State::is_outdated)
    }

    /// Whether this node does what only one node should do.
    pub(crate) fn leads(&self) -> bool {
        self.is_fork() || self.replica.status().leader == Some(self.replica.node_id())
    }

    pub(crate) fn timeout(&self, work: Duration, trips: u32) -> Duration {
        if self.is_fork() { work } else { self.replica.timeout(work, trips) }
    }

    /// Whether this node can decide logins now: with the cluster, or alone as a deputy.
    pub fn serves(&self) -> bool {
        self.is_ready() || self.alone().is_some_and(|alone| alone.is_ready())
    }

    /// Whether this node decides alone, and hears no leader. What needs the cluster then fails at once,
    /// so that its caller has time to ask another node.
    pub fn lacks_cluster(&self) -> bool {
        self.has_fork() && !self.replica.status().in_contact
    }

    /// Returns what `find` finds. If it finds nothing, it looks again on a fresh state, because
    /// another node may have recorded it a moment ago.
    pub(crate) async fn find<T>(
        &self,
        find: impl Fn(&State) -> Option<T>,
    ) -> Result<Option<T>, ReadError> {
        if let Some(found) = self.look(&find) {
            return Ok(Some(found));
        }
        self.catch_up().await?;
        Ok(self.look(find))
    }

    /// This node.
    pub fn node(&self) -> NodeId {
        self.replica.node_id()
    }

    /// Whether a handshake that begins here can be expected to end in a decision on this side. A node
    /// that was drained still decides the logins that reach it.
    pub fn can_decide(&self) -> bool {
        self.is_ready() || self.replica.status().drained
    }

    /// Sends `question` to the full node `holder`, which needs at most the time `work` for its answer.
    /// The question may arrive twice.
    ///
    /// # Errors
    /// Why the node has not answered.
    pub async fn ask_holder(
        &self,
        holder: NodeId,
        question: PeerRequest<'_>,
        work: Duration,
    ) -> Result<Vec<u8>, String> {
        let asked = self.replica.query_member(holder, question.to_bytes());
        match tokio::time::timeout(self.timeout(work, TRIPS), asked).await {
            Ok(answer) => answer.map_err(|error| error.to_string()),
            Err(_) => Err(format!("node {holder} is not responding")),
        }
    }

    /// Whether an earlier copy of this request has opened a challenge that is still open.
    pub fn awaits_user(&self, request: RequestId) -> bool {
        self.look(|state| state.open_challenges().of_request(request).is_some())
    }

    pub(crate) fn open_challenge(&self, id: ChallengeId) -> Option<Arc<OpenChallenge>> {
        self.look(|state| state.open_challenges().get(id).cloned())
    }
}
