//! Requests and replies in the form in which one node sends them to another.
//!
//! They travel in [`watchword_core::format::codec`], so a released type must not change.

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use watchword_core::id::ClusterId;
use watchword_core::login::attempt::Reason;
use watchword_core::sync::DirectoryPreset;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use crate::{AccountQuestion, Continuation, EntryRef, PasswordReplacement, Question, Relayed};

/// A [`Question`] that owns its parts.
#[derive(Serialize, Deserialize)]
pub struct RemoteQuestion {
    name: SmolStr,
    entry: Option<EntryRef>,
    password: Option<Zeroizing<Vec<u8>>>,
    relayed: Relayed,
    continuation: Option<Continuation>,
    is_stranger: bool,
    cluster: ClusterId,
}

impl RemoteQuestion {
    /// Copies `question`.
    pub fn of(question: &Question<'_>) -> Self {
        Self {
            name: question.name.into(),
            entry: question.entry,
            password: question.password.map(|password| Zeroizing::new(password.to_vec())),
            relayed: question.relayed.clone(),
            continuation: question.continuation.cloned(),
            is_stranger: question.is_stranger,
            cluster: question.cluster,
        }
    }

    /// The original.
    pub fn question(&self) -> Question<'_> {
        Question {
            name: &self.name,
            entry: self.entry,
            password: self.password.as_ref().map(|password| password.as_slice()),
            relayed: &self.relayed,
            continuation: self.continuation.as_ref(),
            is_stranger: self.is_stranger,
            cluster: self.cluster,
        }
    }
}

/// An [`AccountQuestion`] that owns its parts.
#[derive(Serialize, Deserialize)]
pub struct RemoteAccountQuestion {
    name: SmolStr,
    entry: Option<EntryRef>,
    known_at: Timestamp,
    now: Timestamp,
}

impl RemoteAccountQuestion {
    /// Copies `question`.
    pub fn of(question: &AccountQuestion<'_>) -> Self {
        let AccountQuestion { name, entry, known_at, now } = *question;
        Self { name: name.into(), entry, known_at, now }
    }

    /// The original.
    pub fn question(&self) -> AccountQuestion<'_> {
        let Self { entry, known_at, now, .. } = *self;
        AccountQuestion { name: &self.name, entry, known_at, now }
    }
}

/// A [`PasswordReplacement`] that owns its parts.
#[derive(Serialize, Deserialize)]
pub struct RemoteReplacement {
    name: SmolStr,
    entry: Option<EntryRef>,
    old: Zeroizing<String>,
    new: Zeroizing<String>,
}

impl RemoteReplacement {
    /// Copies `change`.
    pub fn of(change: &PasswordReplacement<'_>) -> Self {
        Self {
            name: change.name.into(),
            entry: change.entry,
            old: Zeroizing::new(change.old.to_owned()),
            new: Zeroizing::new(change.new.to_owned()),
        }
    }

    /// The original.
    pub fn change(&self) -> PasswordReplacement<'_> {
        PasswordReplacement { name: &self.name, entry: self.entry, old: &self.old, new: &self.new }
    }
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "DirectoryPreset")]
pub(crate) enum RemotePreset {
    ActiveDirectory,
    OpenLdap,
    FreeIpa,
}

/// The reasons for which a directory refuses a user. Each travels as its place, so new ones are appended.
/// The first stands for any other.
const REFUSALS: [Reason; 6] = [
    Reason::DirectoryRestricted,
    Reason::DirectoryDisabled,
    Reason::DirectoryExpired,
    Reason::DirectoryLocked,
    Reason::PasswordExpired,
    Reason::PasswordMustChange,
];

pub(crate) mod refusal {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{REFUSALS, Reason};

    pub(crate) fn serialize<S: Serializer>(reason: &Reason, to: S) -> Result<S::Ok, S::Error> {
        REFUSALS.iter().position(|known| known == reason).unwrap_or(0).serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Reason, D::Error> {
        let known = REFUSALS.get(usize::deserialize(from)?);
        Ok(known.copied().unwrap_or(Reason::DirectoryRestricted))
    }
}
