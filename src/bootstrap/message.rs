//! What nodes say to each other: one question and one answer on each connection, each a line of JSON.

use std::collections::BTreeSet;
use std::io;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};

const LINE_BYTES_MAX: u64 = 64 * 1024;

#[derive(Serialize, Deserialize)]
pub(crate) enum Question {
    Status,
    Join { address: String, phase: PhaseId },
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Answer {
    Status(Status),
    Invited(Invitation),
    Refused(String),
}

/// What a node says about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Status {
    pub(crate) address: String,
    pub(crate) peers: BTreeSet<String>,
    pub(crate) phase: Phase,
    /// The cluster that its data belongs to, or that its file names. Release 1.0 does not say.
    #[serde(default)]
    pub(crate) cluster: Option<String>,
    /// Whether it never creates a cluster.
    #[serde(default)]
    pub(crate) is_join_only: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Phase {
    /// It has no data, and is not getting any.
    Empty(PhaseId),
    /// It is founding or joining a cluster.
    Busy(PhaseId),
    /// It has a cluster's data, with or without a quorum.
    Member,
}

/// Drawn for each phase. So a node that gives the same answer twice has done nothing in between.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PhaseId(pub(crate) [u8; 16]);

/// What a node needs to join, and what it inherits from the node that was at its address.
#[derive(Serialize, Deserialize)]
pub struct Invitation {
    /// A join token for one node.
    pub token: String,
    /// The former node's name.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
    /// Whether it never voted.
    pub is_learner: bool,
}

pub(crate) async fn write(
    stream: &mut (impl AsyncWrite + Unpin),
    message: &impl Serialize,
) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    stream.write_all(&line).await?;
    stream.flush().await
}

pub(crate) async fn read<T: DeserializeOwned>(
    stream: &mut (impl AsyncRead + Unpin),
) -> io::Result<T> {
    let mut line = Vec::new();
    BufReader::new(stream.take(LINE_BYTES_MAX)).read_until(b'\n', &mut line).await?;
    Ok(serde_json::from_slice(&line)?)
}
