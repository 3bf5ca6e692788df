//! A node without data finds out whether to found a cluster, to join one, or to wait.
//!
//! Silence never counts as an empty disk: the silent node may be the last one with the data.

use std::collections::BTreeMap;
use std::future::{pending, ready};
use std::io;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::join_all;
use rustls::server::Acceptor;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tokio_rustls::LazyConfigAcceptor;
use watchword_base::accept_loop::{IncomingConnection, Listener, accept_loop};
use watchword_base::connect::Stream;
use watchword_base::connection_limit::ConnectionLimit;
use watchword_base::random::{self, RandomError};
use watchword_core::id::ClusterId;
use watchword_core::mutant::Mutant;

use crate::message::{Answer, Invitation, Phase, PhaseId, Question, Status};
use crate::peer::{JOIN_TIMEOUT, Peer, Role, STATUS_TIMEOUT, within};

const CONNECTIONS_MAX: usize = 64;
/// How long a founder first listens for the members of an earlier cluster. They call every second.
const LISTENING: Duration = Duration::from_secs(3);
/// How long after such a call its cluster counts as running.
const CALL_MEMORY: Duration = Duration::from_secs(30);

/// A node without data.
pub struct Applicant {
    peer: Peer,
    phase: Mutex<Phase>,
    started: Instant,
    latest_call: Mutex<Option<MemberCall>>,
}

/// A member has called the node that was at this address. The peer list may not have that member.
#[derive(Clone, Copy)]
struct MemberCall {
    cluster: ClusterId,
    source: IpAddr,
    time: Instant,
}

/// What an applicant does next.
pub enum Step {
    /// It founds the cluster: no node has any data.
    Found,
    /// It joins.
    Join {
        /// The address of the member that has invited it.
        via: String,
        /// What it needs for that.
        invitation: Invitation,
    },
    /// It asks again later. The text says why.
    Wait(String),
}

/// What each peer has answered, or why it has not.
type Survey<'a> = BTreeMap<&'a str, Result<Status, String>>;

impl Applicant {
    /// The caller must have made sure that the node has no data.
    ///
    /// # Errors
    /// Without random numbers.
    pub fn new(peer: Peer) -> Result<Arc<Self>, RandomError> {
        let phase = Mutex::new(Phase::Empty(PhaseId(random::bytes()?)));
        Ok(Arc::new(Self {
            peer,
            phase,
            started: tokio::time::Instant::now(),
            latest_call: Mutex::default(),
        }))
    }

    /// Answers the other nodes, until the future is dropped. It must run until the node has its data.
    pub async fn serve(self: Arc<Self>, listener: impl Listener<Stream: Stream + 'static>) {
        let mut tasks = JoinSet::new();
        let serve = move |IncomingConnection { stream, source, slot }| {
            while tasks.try_join_next().is_some() {}
            let this = self.clone();
            tasks.spawn(async move {
                // That is usual: the members keep calling the node that was here before.
                if let Some(Err(error)) = slot.until_evicted(this.answer(stream, source.ip())).await
                {
                    tracing::debug!(%source, %error, "connection refused at the peer port");
                }
            });
        };
        let report = |error| tracing::debug!(%error, "cannot accept a connection from a peer");
        let limit = ConnectionLimit::new(CONNECTIONS_MAX);
        accept_loop(listener, limit, pending(), serve, report).await;
    }

    /// Asks all peers. Calling it again says that the last step has left no data behind.
    ///
    /// # Errors
    /// Without random numbers.
    pub async fn next_step(&self) -> Result<Step, RandomError> {
        if !matches!(self.phase(), Phase::Empty(_)) {
            self.begin(Phase::Empty)?;
        }
        let survey = self.survey().await;
        let members: Vec<(&str, &Status)> = survey
            .iter()
            .filter_map(|(address, status)| Some((*address, status.as_ref().ok()?)))
            .filter(|(_, status)| status.phase == Phase::Member)
            .collect();
        if !members.is_empty() {
            return self.apply_to(&members).await;
        }
        if let Some(reason) = self.reason_not_to_found(&survey) {
            return Ok(Step::Wait(reason));
        }
        sleep_until(self.started + LISTENING).await;
        if let Some(reason) = self.running_cluster() {
            return Ok(Step::Wait(reason));
        }
        // Before the second round, so that of two founders at least one sees the other.
        self.begin(Phase::Busy)?;
        // The answers are from different moments. One node may have joined after its answer, through
        // another that lost its disk before its own. Equal answers show a moment when all were empty.
        let has_changed = |(address, status): (&&str, &Result<Status, String>)| {
            **address != self.peer.address && survey.get(address) != Some(status)
        };
        if self.survey().await.iter().any(has_changed) {
            self.begin(Phase::Empty)?;
            return Ok(Step::Wait("a peer has changed its state".to_owned()));
        }
        Ok(Step::Found)
    }

    async fn answer(&self, stream: impl Stream, source: IpAddr) -> io::Result<()> {
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream);
        let connection = within(STATUS_TIMEOUT, hello).await?;
        // A member asks for `node-N.CLUSTER.watchword`. Nothing proves it, but it can only make us wait.
        let hello = connection.client_hello();
        let called = hello.server_name().and_then(|name| name.split('.').nth(1)?.parse().ok());
        if let Some(cluster) = called {
            let call = MemberCall { cluster, source, time: tokio::time::Instant::now() };
            *self.latest_call.lock().unwrap_or_else(PoisonError::into_inner) = Some(call);
        }
        let refuse = |_| ready(Err("it is not a member of a cluster".to_owned()));
        self.peer.answer(connection, || self.phase(), refuse).await
    }

    async fn survey(&self) -> Survey<'_> {
        let mut asking = Vec::new();
        for address in &self.peer.peers {
            let status = self.peer.status_of(address, &self.peer.secret);
            asking.push(async move { (address.as_str(), status.await) });
        }
        join_all(asking).await.into_iter().collect()
    }

    async fn apply_to(&self, members: &[(&str, &Status)]) -> Result<Step, RandomError> {
        let mut reasons = Vec::new();
        for (member, status) in members {
            if let (Some(pinned), Some(theirs)) = (self.peer.cluster, &status.cluster)
                && pinned.to_string() != *theirs
            {
                reasons.push(format!(
                    "{member} belongs to cluster {theirs}, but [node] cluster is {pinned}"
                ));
                continue;
            }
            // A new phase, so that a member that is late with an earlier request removes nobody.
            let phase = self.begin(Phase::Busy)?;
            let question = Question::Join { address: self.peer.address.clone(), phase };
            let reason =
                match self.peer.ask(member, &self.peer.secret, &question, JOIN_TIMEOUT).await {
                    Ok(Answer::Invited(invitation)) => {
                        return Ok(Step::Join { via: (*member).to_owned(), invitation });
                    }
                    Ok(Answer::Refused(reason)) | Err(reason) => reason,
                    Ok(Answer::Status(_)) => "unexpected response".to_owned(),
                };
            reasons.push(format!("cannot join through {member}: {reason}"));
        }
        Ok(Step::Wait(reasons.join("; ")))
    }

    fn reason_not_to_found(&self, survey: &Survey<'_>) -> Option<String> {
        let Peer { address: own, peers, .. } = &self.peer;
        let obstacle = |(address, answer): (&&str, &Result<Status, String>)| match answer {
            Err(_) if Mutant::FoundBesideSilent.is_active() => None,
            Err(reason) => Some(format!("no answer from {address}: {reason}")),
            Ok(status) if status.peers != *peers => {
                let theirs = Vec::from_iter(status.peers.iter().map(String::as_str)).join(", ");
                Some(format!("{address} has a different list of peers: {theirs}"))
            }
            Ok(status) if address == own && status.phase != self.phase() => {
                Some(format!("another node answers at this node's address {own}"))
            }
            Ok(Status { cluster: Some(id), .. }) if address != own => {
                Some(format!("{address} waits for cluster {id}"))
            }
            Ok(Status { phase: Phase::Empty(_), .. }) => None,
            Ok(_) => Some(format!("{address} is creating or joining a cluster")),
        };
        let own_reason = match &self.peer.role {
            Role::MayCreate => None,
            Role::JoinOnly(why) => Some(format!(
                "this node has no data, and does not create a cluster because {why}; if it had \
                 data, check that its volume is mounted"
            )),
            Role::Witness => Some("no full node with data answers".to_owned()),
        };
        let obstacles =
            Vec::from_iter(own_reason.into_iter().chain(survey.iter().filter_map(obstacle)));
        if !obstacles.is_empty() {
            return Some(obstacles.join("; "));
        }
        let may_create =
            |status: &Result<Status, _>| !status.as_ref().is_ok_and(|it| it.is_join_only);
        let (founder, _) = survey.iter().find(|(_, status)| may_create(status))?;
        (founder != own).then(|| format!("{founder} will create the cluster"))
    }

    fn running_cluster(&self) -> Option<String> {
        let call = *self.latest_call.lock().unwrap_or_else(PoisonError::into_inner);
        let MemberCall { cluster, source, .. } =
            call.filter(|it| it.time.elapsed() < CALL_MEMORY)?;
        Some(format!(
            "a node of cluster {cluster} at {source} still connects to this address; list all of \
             its full nodes in [bootstrap] peers, or stop them and the witness"
        ))
    }

    fn phase(&self) -> Phase {
        *self.phase.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn begin(&self, phase: fn(PhaseId) -> Phase) -> Result<PhaseId, RandomError> {
        let id = PhaseId(random::bytes()?);
        *self.phase.lock().unwrap_or_else(PoisonError::into_inner) = phase(id);
        Ok(id)
    }
}
