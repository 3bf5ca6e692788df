//! Changes that are made only if the records on which they rest are still the same.
//!
//! An edit writes the whole record. Before a token is enrolled, its key is compared with those of
//! the user's devices. Two administrators may do this at the same moment. Then the later one must
//! look again. Otherwise one edit could undo the other, or one key could become two devices.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{Applied, Command, Moment, Refusal};
use crate::format::codec;
use crate::id::{ClientId, DeviceId, DirectoryId, ProviderId, UserId};
use crate::mutant::Mutant;
use crate::state::State;
use crate::user::User;

/// A change, and what it rests on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Guarded {
    /// The record as it was read.
    pub seen: Seen,
    /// The command to apply if the record is still the same.
    pub command: Command,
}

/// A record as it was read. `None`: there was none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Seen {
    /// A client.
    Client(ClientId, Option<RecordDigest>),
    /// A directory.
    Directory(DirectoryId, Option<RecordDigest>),
    /// A provider.
    Provider(ProviderId, Option<RecordDigest>),
    /// The devices of a user.
    Devices(UserId, Option<Arc<[DeviceId]>>),
    /// A user, without what wrong passwords and passcodes change.
    User(UserId, Option<RecordDigest>),
}

/// A digest of a record.
pub type RecordDigest = [u8; 16];

impl Seen {
    /// The client as `state` has it.
    pub fn client(state: &State, id: ClientId) -> Self {
        Self::Client(id, state.client(id).map(digest))
    }

    /// The directory as `state` has it.
    pub fn directory(state: &State, id: DirectoryId) -> Self {
        Self::Directory(id, state.directory(id).map(digest))
    }

    /// The provider as `state` has it.
    pub fn provider(state: &State, id: ProviderId) -> Self {
        Self::Provider(id, state.provider(id).map(digest))
    }

    /// The devices of the user as `state` has them.
    pub fn devices(state: &State, id: UserId) -> Self {
        Self::Devices(id, state.user(id).map(|user| user.devices.iter().copied().collect()))
    }

    /// The user as `state` has it.
    pub fn user(state: &State, id: UserId) -> Self {
        let digest = state.user(id).map(|user| {
            let (password_lockout, passcode_lockout) = Default::default();
            let user = User { password_lockout, passcode_lockout, ..User::clone(user) };
            let names: Vec<_> = state.other_names(id).collect();
            digest(&(user, names, state.grants(id)))
        });
        Self::User(id, digest)
    }

    /// The digest of the record: its version, as programs name it.
    pub fn digest(&self) -> Option<RecordDigest> {
        match self {
            Self::Client(_, digest)
            | Self::Directory(_, digest)
            | Self::Provider(_, digest)
            | Self::User(_, digest) => *digest,
            Self::Devices(..) => None,
        }
    }

    /// Returns the same record as it is in `state` now.
    fn anew(&self, state: &State) -> Self {
        match *self {
            Self::Client(id, _) => Self::client(state, id),
            Self::Directory(id, _) => Self::directory(state, id),
            Self::Provider(id, _) => Self::provider(state, id),
            Self::Devices(id, _) => Self::devices(state, id),
            Self::User(id, _) => Self::user(state, id),
        }
    }
}

fn digest<T: Serialize>(record: &T) -> RecordDigest {
    // Records of the state can be encoded: each snapshot has them.
    let bytes = codec::encode(record).unwrap_or_default();
    let digest = Sha256::digest(&bytes);
    std::array::from_fn(|at| digest.get(at).copied().unwrap_or_default())
}

pub(super) fn apply(state: &mut State, at: Moment, guarded: &Guarded) -> Applied {
    let is_so = guarded.seen == guarded.seen.anew(state);
    if !is_so && !Mutant::OverwriteOthers.is_active() {
        return Applied::Refused(Refusal::ChangedMeanwhile);
    }
    // One inside another would let an entry nest without end.
    match guarded.command {
        Command::IfUnchanged(_) => Applied::Refused(Refusal::ChangedMeanwhile),
        ref command => command.apply(state, at),
    }
}
