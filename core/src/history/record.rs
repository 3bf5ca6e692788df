//! The lines of the history: logins, and everything that was changed.
//!
//! They lie in an archive on each node's disk; see [`crate::history`]. A released variant or struct
//! is never edited. No record contains a secret.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

use crate::access::actor::Actor;
use crate::client::PORTAL;
use crate::history::Digest;
use crate::id::{ClientId, RequestId, UserId};
use crate::login::attempt::Attempt;
use crate::node::NodeId;
use crate::time::Timestamp;

/// One line of the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
    Signed(Box<Signed>),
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

/// What can be seen of a login at a glance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Glance<'a> {
    /// Its number among the logins.
    pub number: u64,
    /// When it was decided.
    pub time: Timestamp,
    /// The client, if it was one.
    pub client: Option<ClientId>,
    /// The user, if the name was known.
    pub user: Option<UserId>,
    /// The name as it was presented.
    pub username: &'a [u8],
    /// Whether the user got in.
    pub is_accepted: bool,
}

impl<'a> Glance<'a> {
    /// Looks at an encoded record. `None`: it is no login. Nodes look for a few logins among
    /// millions, and reading all of each takes fifty times as long.
    pub fn at(bytes: &'a [u8]) -> Option<Self> {
        let mut rest = Encoded(bytes);
        // The format, and the first variant.
        if (rest.byte()?, rest.number()?) != (1, 0) {
            return None;
        }
        let number = rest.number()?;
        let time = Timestamp(rest.number()?);
        let _request = rest.id()?;
        let client = match rest.number()? {
            1 => None,
            4 => rest.id().map(|_enrolment| PORTAL),
            _ => Some(ClientId(rest.id()?)),
        };
        let username = rest.text()?;
        let user = match rest.byte()? {
            0 => None,
            _ => Some(UserId(rest.id()?)),
        };
        let _remote = rest.text()?;
        Some(Self { number, time, client, user, username, is_accepted: rest.number()? == 0 })
    }
}

/// Octets of an encoded record that were not read yet.
struct Encoded<'a>(&'a [u8]);

impl<'a> Encoded<'a> {
    fn text(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(self.number()?).ok()?;
        let (text, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(text)
    }

    fn byte(&mut self) -> Option<u8> {
        let (first, rest) = self.0.split_first()?;
        self.0 = rest;
        Some(*first)
    }

    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (bytes, rest) = self.0.split_first_chunk()?;
        self.0 = rest;
        Some(*bytes)
    }

    fn id(&mut self) -> Option<[u8; 16]> {
        self.bytes()
    }

    /// A whole number: its byte, or a mark and two, four or eight bytes.
    fn number(&mut self) -> Option<u64> {
        Some(match self.byte()? {
            251 => u16::from_le_bytes(self.bytes()?).into(),
            252 => u32::from_le_bytes(self.bytes()?).into(),
            253 => u64::from_le_bytes(self.bytes()?),
            254.. => return None,
            small => small.into(),
        })
    }
}

/// What several nodes have signed: that the first records of the history have this digest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signed {
    /// How many records there were.
    pub records: u64,
    /// Their digest.
    pub digest: Digest,
    /// The nodes, each with its Ed25519 signature.
    pub signatures: Vec<(NodeId, Arc<[u8]>)>,
}

/// Something that was changed, or that somebody has done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
    pub changes: Vec<Change>,
}

/// A field that has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// Its name.
    pub field: SmolStr,
    /// The value before; `None` if there was none.
    pub before: Option<Arc<str>>,
    /// The value after; `None` if there is none.
    pub after: Option<Arc<str>>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::codec;
    use crate::id::EnrolmentId;
    use crate::login::attempt::{Acceptance, Asker, Reason, Verdict};

    #[test]
    fn a_glance_sees_what_the_whole_record_says() {
        let (user, client) = (UserId([7; 16]), ClientId([8; 16]));
        for (asker, user) in [
            (Asker::Client(client), Some(user)),
            (Asker::Client(client), None),
            (Asker::Event(client), Some(user)),
            (Asker::Again(client), Some(user)),
            (Asker::Trial(EnrolmentId([6; 16])), Some(user)),
            (Asker::Console, Some(user)),
        ] {
            for (time, username) in
                [(0, "jo"), (70_000, ""), (1_797_899_795_000, "a name of 30 letters or so....")]
            {
                let attempt = Attempt {
                    time: Timestamp(time),
                    request: RequestId([9; 16]),
                    asker,
                    username: username.into(),
                    user,
                    remote: "192.0.2.1".into(),
                    verdict: match time {
                        0 => Verdict::Accepted(Acceptance::Bypass),
                        _ => Verdict::Refused(Reason::PasscodeWrong),
                    },
                    has_reply: false,
                };
                let bytes = codec::encode(&Record::Attempt { number: time, attempt });
                let (client, username) = (asker.client(), username.as_bytes());
                let seen = Glance {
                    number: time,
                    time: Timestamp(time),
                    client,
                    user,
                    username,
                    is_accepted: time == 0,
                };
                assert_eq!(Glance::at(&bytes.expect("encoded")), Some(seen));
            }
        }
        let went_on = codec::encode(&Record::WentOn { attempt: 7, user: Some(user) });
        assert_eq!(Glance::at(&went_on.expect("encoded")), None);
        assert_eq!(Glance::at(&[1, 0, 253]), None);
    }
}
