//! What an entry of the log holds.

use std::fmt;

use openraft::entry::RaftPayload;
use serde::{Deserialize, Serialize};
use watchword_core::sealed::KeyId;

use crate::log::encoded_command::EncodedCommand;
use crate::raft_types::Membership;

/// The content of an entry. Its encoding is released: `tests/golden/messages.txt` pins it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Payload {
    /// Nothing. A leader begins its term with such an entry.
    Blank,
    /// A command.
    Normal(EncodedCommand),
    /// The members of the cluster.
    Membership(Membership),
    /// One of the others, as a witness has it. The log of a full node never holds this.
    Sealed(SealedPayload),
}

/// A payload that only full nodes can read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SealedPayload {
    /// The payload, encoded and sealed.
    pub(crate) bytes: Vec<u8>,
    /// A readable copy if it is a membership, because a witness must know the voters. A full node
    /// ignores the copy.
    pub(crate) membership: Option<Membership>,
}

impl Payload {
    /// Its length, about. A membership is rare and counts as nothing.
    pub(crate) fn length(&self) -> usize {
        match self {
            Self::Normal(command) => command.bytes().len(),
            Self::Sealed(sealed) => sealed.bytes.len(),
            Self::Blank | Self::Membership(_) => 0,
        }
    }

    /// The data key under which it is sealed, if it is.
    pub(crate) fn sealed_under(&self) -> Option<KeyId> {
        match self {
            Self::Sealed(sealed) => KeyId::split(&sealed.bytes).map(|(key, _)| key),
            Self::Blank | Self::Normal(_) | Self::Membership(_) => None,
        }
    }
}

impl RaftPayload for Payload {
    type D = EncodedCommand;
    type Membership = Membership;

    fn blank() -> Self {
        Self::Blank
    }

    fn with_normal(self, command: EncodedCommand) -> Self {
        Self::Normal(command)
    }

    fn with_membership(self, membership: Membership) -> Self {
        Self::Membership(membership)
    }

    fn get_membership(&self) -> Option<Membership> {
        match self {
            Self::Membership(membership) => Some(membership.clone()),
            Self::Sealed(sealed) => sealed.membership.clone(),
            Self::Blank | Self::Normal(_) => None,
        }
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Blank => f.write_str("blank"),
            Self::Normal(command) => write!(f, "{command}"),
            Self::Membership(membership) => write!(f, "membership {membership}"),
            Self::Sealed(sealed) => write!(f, "seal of {} bytes", sealed.bytes.len()),
        }
    }
}
