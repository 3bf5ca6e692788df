//! Logins that were accepted a moment ago, for clients that did not get the answer.
//!
//! A client that gets no answer asks another node, and some clients send a new request for this. By
//! then the passcode is used up. So the entry that uses it up also notes the session. The same
//! passcode for the same session is the same login. For any other session it is a used passcode.
//!
//! An LDAP client can choose the same for the binds from one address within its burst window.

use crate::command::Proof;
use crate::expiring::{Expiring, ExpiringTable};
use crate::limits::{ACCEPTED_LOGINS_MAX, DECISION_MS};
use crate::login::challenge::open_challenge::LoginMark;
use crate::mutant::Mutant;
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
pub type AcceptedLogins = ExpiringTable<AcceptedLogin>;

impl Expiring for AcceptedLogin {
    type Key = LoginMark;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.since, self.mark)
    }
}

impl AcceptedLogins {
    /// Returns the login with this mark, if it was accepted recently.
    pub fn get(&self, mark: &LoginMark, now: Timestamp) -> Option<&AcceptedLogin> {
        self.record(mark).filter(|login| now.ms_since(login.since) < DECISION_MS)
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
        self.evict_while(|logins, since| {
            now.ms_since(since) >= DECISION_MS || logins.count() > ACCEPTED_LOGINS_MAX
        });
    }
}
