//! A node without data finds out whether to found a cluster, to join one, or to wait.
//!
//! Silence never counts as an empty disk: the silent node may be the last one with the data.

use std::collections::BTreeMap;
use std::future::{pending, ready};
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use futures::future::join_all;
use rustls::server::Acceptor;
use tokio::task::JoinSet;
use tokio_rustls::LazyConfigAcceptor;
use watchword_base::accept_loop::{IncomingConnection, Listener, accept_loop};
use watchword_base::connect::Stream;
use watchword_base::connection_limit::ConnectionLimit;
use watchword_base::random::{self, RandomError};
use watchword_core::mutant::Mutant;

use crate::message::{Answer, Invitation, Phase, PhaseId, Question, Status};
use crate::peer::{JOIN_TIMEOUT, Peer, STATUS_TIMEOUT, within};

const CONNECTIONS_MAX: usize = 64;

/// A node without data.
pub struct Applicant {
    peer: Peer,
    phase: Mutex<Phase>,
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
        Ok(Arc::new(Self { peer, phase: Mutex::new(Phase::Empty(PhaseId(random::bytes()?))) }))
    }

    /// Answers the other nodes, until the future is dropped. It must run until the node has its data.
    pub async fn serve(self: Arc<Self>, listener: impl Listener<Stream: Stream + 'static>) {
        let mut tasks = JoinSet::new();
        let serve = move |IncomingConnection { stream, source, slot }| {
            while tasks.try_join_next().is_some() {}
            let this = self.clone();
            tasks.spawn(async move {
                // That is usual: the members keep calling the node that was here before.
                if let Some(Err(error)) = slot.until_evicted(this.answer(stream)).await {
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
        let members: Vec<&str> = survey
            .iter()
            .filter(|(_, status)| status.as_ref().is_ok_and(|it| it.phase == Phase::Member))
            .map(|(address, _)| *address)
            .collect();
        if !members.is_empty() {
            return self.apply_to(&members).await;
        }
        if let Some(reason) = self.reason_not_to_found(&survey) {
            return Ok(Step::Wait(reason));
        }
        // The answers are from different moments. One node may have joined after its answer, through
        // another that lost its disk before its own. Equal answers show a moment when all were empty.
        if self.survey().await != survey {
            return Ok(Step::Wait("a peer has changed its state".to_owned()));
        }
        self.begin(Phase::Busy)?;
        Ok(Step::Found)
    }

    async fn answer(&self, stream: impl Stream) -> io::Result<()> {
        let hello = LazyConfigAcceptor::new(Acceptor::default(), stream);
        let connection = within(STATUS_TIMEOUT, hello).await?;
        let refuse = |_| ready(Err("it is not a member of a cluster".to_owned()));
        self.peer.answer(connection, || self.phase(), refuse).await
    }

    async fn survey(&self) -> Survey<'_> {
        let mut asking = Vec::new();
        for address in &self.peer.peers {
            asking.push(async move { (address.as_str(), self.peer.status_of(address).await) });
        }
        join_all(asking).await.into_iter().collect()
    }

    async fn apply_to(&self, members: &[&str]) -> Result<Step, RandomError> {
        let mut reasons = Vec::new();
        for member in members {
            // A new phase, so that a member that is late with an earlier request removes nobody.
            let phase = self.begin(Phase::Busy)?;
            let question = Question::Join { address: self.peer.address.clone(), phase };
            let reason = match self.peer.ask(member, &question, JOIN_TIMEOUT).await {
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
            Ok(Status { phase: Phase::Empty(_), .. }) => None,
            Ok(_) => Some(format!("{address} is creating or joining a cluster")),
        };
        let obstacles: Vec<String> = survey.iter().filter_map(obstacle).collect();
        if !obstacles.is_empty() {
            return Some(obstacles.join("; "));
        }
        let founder = peers.first().filter(|first| *first != own)?;
        Some(format!("{founder} will create the cluster"))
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
