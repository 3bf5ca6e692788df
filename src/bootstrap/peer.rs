//! This node among its peers: how it asks them, and how it answers.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use rustls::pki_types::ServerName;
use tokio_rustls::{StartHandshake, TlsConnector};
use watchword_base::connect::{Dial, Stream};
use watchword_core::id::ClusterId;

use crate::message::{self, Answer, Invitation, Phase, PhaseId, Question, Status};
use crate::secret::Secret;

/// For a lookup, a handshake and an answer that takes no work.
pub(crate) const STATUS_TIMEOUT: Duration = Duration::from_secs(5);
/// A member may have to remove the former node first.
pub(crate) const JOIN_TIMEOUT: Duration = Duration::from_secs(60);
/// The TLS server name by which a witness asks for its own secret. Otherwise only the key counts.
const WITNESS_NAME: &str = "witness";

/// What each node is configured with.
#[derive(Clone)]
pub struct Peer {
    /// Where the others reach this node, as `HOST:PORT`.
    pub address: String,
    /// The addresses of all full nodes.
    pub peers: BTreeSet<String>,
    /// What they all know. A witness has its own secret here.
    pub secret: Secret,
    /// Connects to them.
    pub dial: Dial,
    /// What this node may do when it has no data.
    pub role: Role,
    /// The cluster that it belongs to, if that is known.
    pub cluster: Option<ClusterId>,
    /// The witness that may join through it.
    pub witness: Option<WitnessPeer>,
}

/// What a node without data may do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// It creates the cluster, if there is none.
    MayCreate,
    /// It only joins. The text says why.
    JoinOnly(String),
    /// It only joins, as a witness.
    Witness,
}

/// A witness as the full nodes know it. Their own secret is worth the data key, so it has another.
#[derive(Clone)]
pub struct WitnessPeer {
    /// The only address for which its secret counts.
    pub address: String,
    /// Its secret.
    pub secret: Secret,
}

/// A node that knows the secret wants to join.
pub struct JoinRequest {
    /// The address that it claims. [`Peer::confirm`] checks that.
    pub address: String,
    /// Whether it knows only the witness's secret.
    pub is_witness: bool,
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
        let JoinRequest { address, is_witness, phase } = request;
        let secret = match self.witness.as_ref().filter(|_| *is_witness) {
            Some(witness) if witness.address == *address => &witness.secret,
            Some(witness) => {
                let expected = &witness.address;
                return Err(format!("[bootstrap] witness is {expected} there, not {address}"));
            }
            None => &self.secret,
        };
        match self.status_of(address, secret).await {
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
        let is_from_witness = connection.client_hello().server_name() == Some(WITNESS_NAME);
        let witness = self.witness.as_ref().filter(|_| is_from_witness);
        let secret = witness.map_or(&self.secret, |witness| &witness.secret);
        let (mut stream, question) = within(STATUS_TIMEOUT, async {
            let mut stream = connection.into_stream(secret.server.clone()).await?;
            let question: Question = message::read(&mut stream).await?;
            Ok((stream, question))
        })
        .await?;
        within(JOIN_TIMEOUT, async {
            let answer = match question {
                Question::Status => Answer::Status(Status {
                    address: self.address.clone(),
                    peers: self.peers.clone(),
                    phase: phase(),
                    cluster: self.cluster.map(|id| id.to_string()),
                    is_join_only: self.role != Role::MayCreate,
                }),
                Question::Join { address, phase } => {
                    let is_witness = witness.is_some();
                    let invited = invite(JoinRequest { address, is_witness, phase }).await;
                    invited.map_or_else(Answer::Refused, Answer::Invited)
                }
            };
            message::write(&mut stream, &answer).await
        })
        .await
    }

    /// The status of the node at `address`. An error is the reason why it is unknown.
    pub(crate) async fn status_of(&self, address: &str, secret: &Secret) -> Result<Status, String> {
        match self.ask(address, secret, &Question::Status, STATUS_TIMEOUT).await? {
            Answer::Status(status) if status.address == address => Ok(status),
            // Two names of one host must not count as two empty nodes.
            Answer::Status(other) => Err(format!("the node there is {}", other.address)),
            Answer::Invited(_) | Answer::Refused(_) => Err("unexpected response".to_owned()),
        }
    }

    pub(crate) async fn ask(
        &self,
        address: &str,
        secret: &Secret,
        question: &Question,
        timeout: Duration,
    ) -> Result<Answer, String> {
        let asking = within(timeout, async {
            let (host, port) = address.rsplit_once(':').ok_or(io::ErrorKind::InvalidInput)?;
            let port = port.parse::<u16>().map_err(io::Error::other)?;
            let wire = (self.dial)(host.trim_matches(['[', ']']).into(), port).await?;
            let name = if self.role == Role::Witness { WITNESS_NAME } else { "node" };
            let name = ServerName::try_from(name).map_err(io::Error::other)?;
            let connector = TlsConnector::from(secret.client.clone());
            let mut stream = connector.connect(name, wire).await?;
            message::write(&mut stream, question).await?;
            message::read(&mut stream).await
        });
        asking.await.map_err(|error| {
            if !error.get_ref().is_some_and(|cause| cause.is::<rustls::Error>()) {
                error.to_string()
            } else if self.role == Role::Witness {
                "its witness secret is different, or it has no [bootstrap] witness".to_owned()
            } else {
                "its bootstrap secret is different, or it has no [bootstrap] section".to_owned()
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
