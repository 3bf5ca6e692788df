//! This node among its peers: how it asks them, and how it answers.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use rustls::pki_types::ServerName;
use tokio_rustls::{StartHandshake, TlsConnector};
use watchword_base::connect::{Dial, Stream};

use crate::message::{self, Answer, Invitation, Phase, PhaseId, Question, Status};
use crate::secret::Secret;

/// For a lookup, a handshake and an answer that takes no work.
pub(crate) const STATUS_TIMEOUT: Duration = Duration::from_secs(5);
/// A member may have to remove the former node first.
pub(crate) const JOIN_TIMEOUT: Duration = Duration::from_secs(60);

/// What each node is configured with.
#[derive(Clone)]
pub struct Peer {
    /// Where the others reach this node, as `HOST:PORT`.
    pub address: String,
    /// The addresses of all nodes, including this one.
    pub peers: BTreeSet<String>,
    /// What they all know.
    pub secret: Secret,
    /// Connects to them.
    pub dial: Dial,
}

/// A node that knows the secret wants to join.
pub struct JoinRequest {
    /// The address that it claims. [`Peer::confirm`] checks that.
    pub address: String,
    phase: PhaseId,
}

impl Peer {
    /// Answers one connection for a node that has data. The text of an error of `invite` goes to the
    /// applicant.
    ///
    /// # Errors
    /// When the other end does not know the secret, or the connection fails.
    pub async fn answer_as_member<F: Future<Output = Result<Invitation, String>>>(
        &self,
        connection: StartHandshake<impl Stream>,
        invite: impl FnOnce(JoinRequest) -> F,
    ) -> io::Result<()> {
        self.answer(connection, || Phase::Member, invite).await
    }

    /// Checks that the sender of `request` is at its address, and still waits for this very answer.
    /// Then no node that was recorded there before this call can run there again.
    ///
    /// # Errors
    /// Says what was found there instead.
    pub async fn confirm(&self, request: &JoinRequest) -> Result<(), String> {
        let JoinRequest { address, phase } = request;
        match self.status_of(address).await {
            Ok(status) if status.phase == Phase::Busy(*phase) => Ok(()),
            Ok(_) => Err(format!("another node answers at {address}; check [peers] advertise")),
            Err(reason) => Err(format!("cannot connect back to {address}: {reason}")),
        }
    }

    pub(crate) async fn answer<F: Future<Output = Result<Invitation, String>>>(
        &self,
        connection: StartHandshake<impl Stream>,
        phase: impl FnOnce() -> Phase,
        invite: impl FnOnce(JoinRequest) -> F,
    ) -> io::Result<()> {
        let (mut stream, question) = within(STATUS_TIMEOUT, async {
            let mut stream = connection.into_stream(self.secret.server.clone()).await?;
            let question: Question = message::read(&mut stream).await?;
            Ok((stream, question))
        })
        .await?;
        within(JOIN_TIMEOUT, async {
            let answer = match question {
                Question::Status => {
                    let (address, peers) = (self.address.clone(), self.peers.clone());
                    Answer::Status(Status { address, peers, phase: phase() })
                }
                Question::Join { address, phase } => {
                    let invited = invite(JoinRequest { address, phase }).await;
                    invited.map_or_else(Answer::Refused, Answer::Invited)
                }
            };
            message::write(&mut stream, &answer).await
        })
        .await
    }

    /// The status of the node at `address`. An error is the reason why it is unknown.
    pub(crate) async fn status_of(&self, address: &str) -> Result<Status, String> {
        match self.ask(address, &Question::Status, STATUS_TIMEOUT).await? {
            Answer::Status(status) if status.address == address => Ok(status),
            // Two names of one host must not count as two empty nodes.
            Answer::Status(other) => Err(format!("the node there is {}", other.address)),
            Answer::Invited(_) | Answer::Refused(_) => Err("unexpected response".to_owned()),
        }
    }

    pub(crate) async fn ask(
        &self,
        address: &str,
        question: &Question,
        timeout: Duration,
    ) -> Result<Answer, String> {
        let asking = within(timeout, async {
            let (host, port) = address.rsplit_once(':').ok_or(io::ErrorKind::InvalidInput)?;
            let port = port.parse::<u16>().map_err(io::Error::other)?;
            let wire = (self.dial)(host.trim_matches(['[', ']']).into(), port).await?;
            // TLS needs a name, but only the key counts.
            let name = ServerName::try_from("node").map_err(io::Error::other)?;
            let connector = TlsConnector::from(self.secret.client.clone());
            let mut stream = connector.connect(name, wire).await?;
            message::write(&mut stream, question).await?;
            message::read(&mut stream).await
        });
        asking.await.map_err(|error| {
            if error.get_ref().is_some_and(|cause| cause.is::<rustls::Error>()) {
                "its bootstrap secret is different, or it has no [bootstrap] section".to_owned()
            } else {
                error.to_string()
            }
        })
    }
}

pub(crate) async fn within<T>(
    timeout: Duration,
    work: impl Future<Output = io::Result<T>>,
) -> io::Result<T> {
    let done = tokio::time::timeout(timeout, work).await;
    done.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}
