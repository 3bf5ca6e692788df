//! The lines of the history: logins, and everything that was changed.
//!
//! They lie in an archive on each node's disk; see [`crate::history`]. No record contains a
//! secret.

use std::sync::Arc;

use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::format::LoginPreview;
use crate::history::{Digest, typed_name};
use crate::id::{RequestId, UserId};
use crate::login::attempt::Attempt;
use crate::node::NodeId;
use crate::revert::Trace;
use crate::time::Timestamp;

/// One line of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// A login was decided.
    Attempt {
        /// Its number among the logins.
        number: u64,
        /// The decision.
        attempt: Attempt,
    },
    /// The login of an earlier attempt went on with another request.
    WentOn {
        /// The number of that attempt.
        attempt: u64,
        /// Its user, if the name was known.
        user: Option<UserId>,
    },
    /// Something was changed.
    Event(Box<Event>),
    /// Nodes have signed the history so far.
    Signed(Box<SignedDigest>),
    /// What a program has told the user of an earlier attempt.
    Explained {
        /// The number of that attempt.
        attempt: u64,
        /// Its user.
        user: Option<UserId>,
        /// Its request.
        request: RequestId,
        /// The text.
        text: Arc<str>,
    },
}

impl Record {
    /// The person whom it names. It is erased with that person.
    pub fn person(&self) -> Option<UserId> {
        match self {
            Self::Attempt { attempt, .. } => attempt.user,
            Self::Event(event) => event.user,
            Self::Explained { user, .. } => *user,
            Self::WentOn { .. } | Self::Signed(_) => None,
        }
    }

    /// The [ID of its name](typed_name), if it is a sign-in that has found no user.
    pub(super) fn typed_name(&self) -> Option<UserId> {
        let Self::Attempt { attempt, .. } = self else { return None };
        typed_name::of_attempt(attempt)
    }

    /// When the login was decided, or the change made.
    pub fn time(&self) -> Option<Timestamp> {
        match self {
            Self::Attempt { attempt, .. } => Some(attempt.time),
            Self::Event(event) => Some(event.time),
            Self::WentOn { .. } | Self::Signed(_) | Self::Explained { .. } => None,
        }
    }
}

/// The ID with which an encoded record is erased: its [`Record::person`], or else that of its typed name.
pub fn person_in(record: &[u8]) -> Option<UserId> {
    let user = match LoginPreview::of(record) {
        Some(login) => login.user,
        None => match Record::decode(record).ok()? {
            Record::Attempt { attempt, .. } => attempt.user,
            other => return other.person(),
        },
    };
    user.or_else(|| Record::typed_name_in(record))
}

/// Ends a record about a person, so that its hash says nothing once it is erased.
pub(crate) type Salt = [u8; 16];

/// What several nodes have signed: that the first records of the history have this digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedDigest {
    /// How many records there were.
    pub records: u64,
    /// Their digest.
    pub digest: Digest,
    /// The nodes, each with its Ed25519 signature.
    pub signatures: Vec<(NodeId, Arc<[u8]>)>,
}

/// Something that was changed, or that somebody has done.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// When.
    pub time: Timestamp,
    /// Who has done it.
    pub actor: Actor,
    /// The name of the actor at that time. Empty for a node.
    pub by: SmolStr,
    /// From where: an address, or empty for a node's own host.
    pub from: SmolStr,
    /// The request, if somebody has asked for it.
    pub request: Option<RequestId>,
    /// What was done, such as `user.block`.
    pub action: SmolStr,
    /// The name of the record that it is about, at that time.
    pub about: SmolStr,
    /// The user whom it concerns, if it is about one.
    pub user: Option<UserId>,
    /// The fields that have changed.
    pub changes: Vec<FieldChange>,
    /// What it takes to revert it. Only changes that somebody has asked for have that, from format 5 on.
    pub trace: Option<Arc<Trace>>,
}

impl Event {
    /// An action that a node took without a request.
    pub(crate) fn by_node(node: NodeId, action: &str, time: Timestamp) -> Self {
        Self {
            time,
            actor: Actor::Node(node),
            by: SmolStr::default(),
            from: SmolStr::default(),
            request: None,
            action: action.into(),
            about: SmolStr::default(),
            user: None,
            changes: Vec::new(),
            trace: None,
        }
    }

    /// Whether it was done under `name`, or by the user who has that name now and may have had another.
    pub fn is_by(&self, name: &str, holder: Option<UserId>) -> bool {
        self.by == name || holder.is_some() && self.actor.user() == holder
    }
}

/// A field that has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldChange {
    /// Its name.
    pub field: SmolStr,
    /// The value before; `None` if there was none.
    pub before: Option<Arc<str>>,
    /// The value after; `None` if there is none.
    pub after: Option<Arc<str>>,
}

impl FieldChange {
    /// The time that `value`, one of its two values, stands for. `None` if the field is no time.
    pub fn time(&self, value: &str) -> Option<Timestamp> {
        let ms = value.strip_prefix('@').filter(|_| Self::is_time(&self.field))?;
        ms.parse().ok().map(Timestamp)
    }

    /// Whether the field with this name is a time. A record writes a time as `@` and milliseconds,
    /// and so can anybody who types a reason. Only the field's name tells the two apart.
    fn is_time(field: &str) -> bool {
        const LAST_WORDS: [&str; 13] = [
            "admitted", "at", "created", "ended", "expires", "failure", "removed", "set", "shown",
            "since", "time", "until", "used",
        ];
        // Administrators choose the names of roles.
        !field.starts_with("roles.")
            && field.rsplit(['.', '_']).next().is_some_and(|word| LAST_WORDS.contains(&word))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_field_that_is_a_time_is_read_as_one() {
        let time = |field: &str| {
            FieldChange { field: field.into(), before: None, after: None }.time("@1700000000000")
        };
        for field in ["created", "block.until", "policy.unenrolled_until", "1001.at"] {
            assert_eq!(time(field), Some(Timestamp(1_700_000_000_000)), "{field}");
        }
        for field in ["reason", "block.reason", "profile.full_name", "label", "roles.until"] {
            assert_eq!(time(field), None, "{field}");
        }
    }
}
