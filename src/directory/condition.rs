//! What an error says about a directory as a whole, and the probe that finds it out without a password.

use std::io;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use serde::{Deserialize, Serialize};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::directory::{Directory, DirectoryKind, Probe};
use watchword_core::id::DirectoryId;

use crate::{Directories, DirectoryClient, DirectoryError, ServerError};

/// The time between the probes of two servers. If the first one is well, the others are left alone.
const HEAD_START: Duration = Duration::from_millis(100);

/// What a node has seen of a directory. Nodes send it to each other, so new variants are appended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    /// Nothing lately.
    Unknown,
    /// It answers.
    Reachable,
    /// It is up, but too slow, or answers that it is busy.
    Busy,
    /// It rejects the service account, or this kind of request.
    Rejected,
    /// None of its servers answers.
    Unreachable,
    /// A server answers with a certificate that this node does not trust.
    CertificateError,
    /// Its settings do not work on this node.
    Misconfigured,
}

impl Condition {
    /// Whether another node may do better. A directory that is busy would only get more load, and one
    /// that rejects the service account would lock it sooner.
    pub fn needs_help(self) -> bool {
        matches!(self, Self::Unreachable | Self::CertificateError | Self::Misconfigured)
    }

    /// The condition behind a failed connection. TLS reports a refused handshake as invalid data.
    pub(crate) fn of_connection(error: &io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::InvalidData => Self::Misconfigured,
            _ => Self::Unreachable,
        }
    }
}

/// A condition, with the error behind it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnosis {
    /// The condition.
    pub condition: Condition,
    /// The error. It is empty if there is none.
    pub reason: String,
    /// Whether a server has taken the connection of a probe, and then not answered in time. It may only be slow.
    pub is_stalled: bool,
}

impl Diagnosis {
    /// The directory answers.
    pub const REACHABLE: Self = Self::new(Condition::Reachable, String::new());

    /// This `condition`, for this `reason`.
    pub const fn new(condition: Condition, reason: String) -> Self {
        Self { condition, reason, is_stalled: false }
    }

    pub(crate) fn of_server(error: impl Into<ServerError>) -> Option<Self> {
        let error = error.into();
        let condition = error.condition()?;
        Some(Self::new(condition, chain(&error)))
    }
}

impl ServerError {
    fn condition(&self) -> Option<Condition> {
        match self {
            Self::Ldap(error) => error.condition(),
            Self::Radius(error) => error.condition(),
            Self::Winbind(error) => error.condition(),
        }
    }
}

impl DirectoryError {
    /// Whether another node may do better; see [`Condition::needs_help`].
    pub fn needs_help(&self) -> bool {
        matches!(self, Self::Unavailable { .. })
            || self.diagnosis().is_some_and(|diagnosis| diagnosis.condition.needs_help())
    }

    /// What it says about the directory. `None`: it may concern only this request.
    pub fn diagnosis(&self) -> Option<Diagnosis> {
        let condition = match self {
            Self::Unreachable { source, .. } => {
                return Some(Diagnosis::new(source.condition()?, chain(&**source)));
            }
            Self::Overloaded(_) => Condition::Busy,
            Self::Trust { .. } => Condition::CertificateError,
            Self::Key { .. } | Self::Secret { .. } => Condition::Misconfigured,
            Self::NoServer(_)
            | Self::NotLdap(_)
            | Self::NoAccounting(_)
            | Self::Unavailable { .. } => return None,
        };
        Some(Diagnosis::new(condition, chain(self)))
    }
}

impl Directories {
    /// Finds out whether any server of `directory` answers, without a password and without the service
    /// account. `None`: only a sign-in can tell, as with winbind.
    #[compiled_here]
    pub async fn probe(&self, id: DirectoryId, directory: &Directory) -> Option<Diagnosis> {
        if matches!(&directory.kind, DirectoryKind::Radius(target) if target.probe == Probe::Login)
        {
            return None;
        }
        match self.client(id, directory) {
            Ok(DirectoryClient::Ldap(client)) => client.probe().await,
            Ok(DirectoryClient::Radius(client)) => client.probe().await,
            Ok(DirectoryClient::Winbind(_)) => None,
            Err(error) => error.diagnosis(),
        }
    }
}

/// Sums up the probes of all servers, which run together. The directory is unreachable only if each
/// server is: one with a bad certificate shows that the way there is open.
pub(crate) async fn of_servers<F>(probes: Vec<F>) -> Option<Diagnosis>
where
    F: Future<Output = Option<Diagnosis>>,
{
    let mut running = FuturesUnordered::new();
    for (place, probe) in (0..).zip(probes) {
        running.push(after(HEAD_START * place, probe));
    }
    let mut results = Vec::new();
    while let Some(result) = running.next().await {
        if result == Some(Diagnosis::REACHABLE) {
            return result;
        }
        results.push(result);
    }
    let failures: Option<Vec<Diagnosis>> = results.into_iter().collect();
    failures?.into_iter().min_by_key(|failure| match failure.condition {
        Condition::CertificateError => 0,
        Condition::Unreachable if failure.is_stalled => 2,
        Condition::Unreachable => 3,
        _ => 1,
    })
}

async fn after<F: Future>(delay: Duration, probe: F) -> F::Output {
    tokio::time::sleep(delay).await;
    probe.await
}
