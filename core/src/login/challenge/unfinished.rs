//! Logins that were refused but may go on with another request, which answers a challenge.
//!
//! ```text
//!   refused, the PIN must be changed ──► a new PIN ─────► decided by the factors shown before
//!   refused, the password has expired ─► a new password ► decided by the factors shown before
//!   refused, the user was not reached ─► a passcode ────► decided by that
//!   declined in the app ───────────────► Enter is typed ► refused for the same reason
//! ```
//!
//! The record then has one final attempt for the login; the earlier ones are steps to it.

use crate::command::{FirstProof, Proof};
use crate::expiring::{Expiring, ExpiringTable};
use crate::id::{ChallengeId, DeviceId, UserId};
use crate::limits::CHALLENGES_MAX;
use crate::login::attempt::{Acceptance, Attempts, Reason};
use crate::login::challenge::open_challenge::SmsDigest;
use crate::time::Timestamp;

/// A login that may go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnfinishedLogin {
    /// The challenge that its next request answers.
    pub challenge: ChallengeId,
    /// Number of the attempt so far.
    pub attempt: u64,
    /// The result of that attempt.
    pub progress: LoginProgress,
    /// The time after which it can no longer go on.
    pub expires: Timestamp,
}

/// The result of the attempt so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginProgress {
    /// Both factors were right, but the PIN must be changed.
    Shown {
        /// How the first factor was shown.
        first: FirstProof,
        /// The basis on which the login would have been accepted.
        second: Acceptance,
    },
    /// The user was not reached, and may log in with another factor.
    Unasked,
    /// The login is over: a request that goes on with it is refused for the same reason.
    Over(Reason),
    /// The user was texted again, and either text may be the one that arrives.
    Texted(EarlierSms),
    /// Everything was right, but the password must be changed.
    PasswordDue(PasswordDue),
}

/// What a login has shown that waits for a new password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PasswordDue {
    /// The password that must be changed.
    pub first: FirstProof,
    /// The second factor, or its replacement.
    pub second: Proof,
    /// Revision of the PIN that was shown with it.
    pub pin: Option<u64>,
    /// The basis on which the login would have been accepted.
    pub by: Acceptance,
}

/// Under which id the texts are kept that were sent before the one of the login `id`. The login has an
/// entry of its own when it is over.
pub(crate) fn texts_of(id: ChallengeId) -> ChallengeId {
    ChallengeId(id.0.map(|byte| !byte))
}

/// A text that nobody has typed or answered before the next one was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EarlierSms {
    /// The challenge that it was sent for. The digest of its passcode depends on it.
    pub challenge: ChallengeId,
    /// The phone that it was sent to.
    pub phone: DeviceId,
    /// The digest of its passcode.
    pub passcode: SmsDigest,
}

/// All logins that may go on.
pub type UnfinishedLogins = ExpiringTable<UnfinishedLogin>;

impl Expiring for UnfinishedLogin {
    type Key = ChallengeId;
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.expires, self.challenge)
    }
}

impl UnfinishedLogins {
    /// The login that goes on with an answer to `challenge`.
    pub fn get(&self, challenge: ChallengeId) -> Option<&UnfinishedLogin> {
        self.record(&challenge)
    }

    /// Keeps `login`. Drops logins that have expired at `now`; if there are still too many, also
    /// those that expire first.
    pub(crate) fn keep(&mut self, login: UnfinishedLogin, now: Timestamp) {
        self.insert(login);
        self.expire(now, CHALLENGES_MAX);
    }

    /// Ends the logins in which `user` has shown both factors, and must still choose a PIN or password.
    pub(crate) fn forget_factors(&mut self, user: UserId, attempts: &Attempts) {
        let is_theirs = |login: &&UnfinishedLogin| {
            matches!(login.progress, LoginProgress::Shown { .. } | LoginProgress::PasswordDue(_))
                && attempts.get(login.attempt).is_some_and(|attempt| attempt.user == Some(user))
        };
        let theirs: Vec<_> = self.iter().filter(is_theirs).copied().collect();
        for login in theirs {
            let progress = LoginProgress::Over(Reason::ChallengeExpired);
            self.insert(UnfinishedLogin { progress, ..login });
        }
    }
}
