//! Logins that were accepted a moment ago, for clients that did not get the answer.
//!
//! A client that gets no answer asks another node, and some clients send a new request for this. By
//! then the passcode is used up. So the entry that uses it up also notes the session. The same
//! passcode for the same session is the same login. For any other session it is a used passcode.
//!
//! An LDAP client can choose the same for the binds from one address within its burst window.

use crate::command::Proof;
use crate::limits::{ACCEPTED_LOGINS_MAX, DECISION_MS};
use crate::login::challenge::open_challenge::LoginMark;
use crate::mutant::Mutant;
use crate::persistent_map::OrdMap;
use crate::time::Timestamp;

/// A login that was accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AcceptedLogin {
    /// A keyed hash of the client, the user and everything that the client says about the session.
    pub mark: LoginMark,
    /// The passcode or code that the user typed as the second factor.
    pub second: Proof,
    /// When it was accepted for the first time.
    pub since: Timestamp,
    /// Number of its latest attempt.
    pub attempt: u64,
}

/// The accepted logins of the last [`DECISION_MS`].
#[derive(Clone, Default)]
pub struct AcceptedLogins {
    by_mark: OrdMap<LoginMark, AcceptedLogin>,
    by_time: OrdMap<(Timestamp, LoginMark), ()>,
}

impl AcceptedLogins {
    /// Returns the login with this mark, if it was accepted recently.
    pub fn get(&self, mark: &LoginMark, now: Timestamp) -> Option<&AcceptedLogin> {
        self.by_mark.get(mark).filter(|login| now.ms_since(login.since) < DECISION_MS)
    }

    /// Returns the login with this mark, if it was accepted recently with `second`.
    pub(crate) fn find(
        &self,
        mark: &LoginMark,
        second: Proof,
        now: Timestamp,
    ) -> Option<AcceptedLogin> {
        if Mutant::RepeatForOthers.is_active() {
            return self.iter().find(|login| login.second == second).copied();
        }
        self.get(mark, now).filter(|login| login.second == second).copied()
    }

    /// Notes `login` in place of an earlier one with the same mark. Drops logins that are too old
    /// at `now`; if there are still too many, also the oldest others.
    pub(crate) fn note(&mut self, login: AcceptedLogin, now: Timestamp) {
        self.insert(login);
        while let Some(&(since, mark)) = self.by_time.get_min().map(|(key, ())| key) {
            if now.ms_since(since) < DECISION_MS && self.by_time.len() <= ACCEPTED_LOGINS_MAX {
                break;
            }
            self.by_time.remove(&(since, mark));
            self.by_mark.remove(&mark);
        }
    }

    fn insert(&mut self, login: AcceptedLogin) {
        if let Some(before) = self.by_mark.insert(login.mark, login) {
            self.by_time.remove(&(before.since, before.mark));
        }
        self.by_time.insert((login.since, login.mark), ());
    }

    /// Returns all logins, by mark.
    pub fn iter(&self) -> impl Iterator<Item = &AcceptedLogin> {
        self.by_mark.iter().map(|(_, login)| login)
    }

    pub(crate) fn from_records(records: impl IntoIterator<Item = AcceptedLogin>) -> Self {
        let mut logins = Self::default();
        records.into_iter().for_each(|login| logins.insert(login));
        logins
    }
}
