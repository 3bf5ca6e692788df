//! Reads only the beginning of a login's record.
//!
//! Nodes look for a few logins among millions. A preview takes no memory and checks no text.

use std::borrow::Cow;

use super::bytes::{Malformed, Reader};
use crate::id::{RequestId, UserId};
use crate::login::attempt::{Asker, Verdict};
use crate::time::Timestamp;

/// The tag of `Record::Attempt`.
const ATTEMPT: u8 = 0;

/// The fields by which a login is searched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoginPreview<'a> {
    /// Its number among the logins.
    pub number: u64,
    /// When it was decided.
    pub time: Timestamp,
    /// Who has sent the request.
    pub asker: Asker,
    /// The user, if the name was known.
    pub user: Option<UserId>,
    /// The name as it was presented.
    pub username: Cow<'a, [u8]>,
    /// The user's address, as the client said.
    pub remote: Cow<'a, [u8]>,
    /// The decision.
    pub verdict: Verdict,
}

impl<'a> LoginPreview<'a> {
    /// Looks at an encoded record. `None`: it is no login.
    pub fn of(record: &'a [u8]) -> Option<Self> {
        let mut input = Reader::new(record).ok()?;
        input.skip(ATTEMPT).then(|| Self::read(&mut input).ok())?
    }

    /// Whether the user got in.
    pub fn is_accepted(&self) -> bool {
        matches!(self.verdict, Verdict::Accepted(_))
    }

    /// Added fields come last, so this works in all formats.
    fn read(input: &mut Reader<'a>) -> Result<Self, Malformed> {
        let (number, time) = input.read()?;
        let (_, asker): (RequestId, Asker) = input.read()?;
        let (username, user, remote) = (input.bytes()?, input.read()?, input.bytes()?);
        Ok(Self { number, time, asker, user, username, remote, verdict: input.read()? })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::Format;
    use crate::history::record::Record;
    use crate::id::{ClientId, EnrolmentId};
    use crate::login::attempt::{Acceptance, Attempt, Reason};

    #[test]
    fn a_preview_sees_what_the_whole_record_says() {
        let (user, client) = (UserId([7; 16]), ClientId([8; 16]));
        for (asker, user) in [
            (Asker::Client(client), Some(user)),
            (Asker::Client(client), None),
            (Asker::Event(client), Some(user)),
            (Asker::StepUp(client), Some(user)),
            (Asker::Trial(EnrolmentId([6; 16])), Some(user)),
            (Asker::AdminTest, Some(user)),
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
                    browser: Default::default(),
                    verdict: match time {
                        0 => Verdict::Accepted(Acceptance::Bypass),
                        _ => Verdict::Refused(Reason::PasscodeWrong),
                    },
                    has_reply: false,
                    is_of_session: false,
                    has_local_password: false,
                    is_emergency: false,
                    gateway: None,
                    alone: None,
                    delay_ms: 0,
                    node: None,
                };
                let (verdict, username) = (attempt.verdict, username.as_bytes().into());
                let record = Record::Attempt { number: time, attempt };
                let seen = LoginPreview {
                    number: time,
                    time: Timestamp(time),
                    asker,
                    user,
                    username,
                    remote: b"192.0.2.1".as_slice().into(),
                    verdict,
                };
                for format in Format::all() {
                    assert_eq!(LoginPreview::of(&record.encode(format)).as_ref(), Some(&seen));
                }
            }
        }
        let went_on = Record::WentOn { attempt: 7, user: Some(user) }.encode(Format::NEWEST);
        assert_eq!(LoginPreview::of(&went_on), None);
        assert_eq!(LoginPreview::of(&[1, 0, 253]), None);
    }
}
