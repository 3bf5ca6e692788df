//! Bursts: several binds of one user from one address of an LDAP client, which one answer of the user decides.
//!
//! Many applications bind more than once for a login. A bind that comes while the user is being
//! asked follows the open challenge. If the client has a window, a bind within it finds the answer
//! here. Each has shown the password itself, and is checked and recorded by itself. A bind with a
//! typed passcode never takes part: if its client allows, it is [a retry](crate::login::memory::recent_accepts).

use smol_str::SmolStr;

use crate::command::{Finding, FirstProof, LoginClaim};
use crate::expiring::{Expiring, ExpiringTable};
use crate::id::{ClientId, UserId};
use crate::limits::BURST_MS_MAX;
use crate::time::Timestamp;

/// A bind that waits for the answer to another bind's challenge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Follower {
    /// Its conclusion if nobody answers in time.
    pub unanswered: LoginClaim,
    /// How it has shown the first factor.
    pub first: FirstProof,
}

/// The latest answer of a user to a bind at one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BurstAnswer {
    pub(crate) user: UserId,
    pub(crate) client: ClientId,
    /// The client's revision at that bind.
    pub(crate) client_revision: u64,
    /// The approval, or the reason for the refusal.
    pub(crate) finding: Finding,
    /// When the answer came. Binds that share it do not move this time.
    pub(crate) since: Timestamp,
    /// The address of that bind. Empty before the rule `ties_bursts_to_addresses`.
    pub(crate) remote: SmolStr,
}

/// The answers of the last [`BURST_MS_MAX`].
pub(crate) type BurstAnswers = ExpiringTable<BurstAnswer>;

impl Expiring for BurstAnswer {
    type Key = (UserId, ClientId);
    type Time = Timestamp;

    fn time_and_key(&self) -> (Timestamp, Self::Key) {
        (self.since, (self.user, self.client))
    }
}

impl BurstAnswers {
    pub(crate) fn get(&self, user: UserId, client: ClientId) -> Option<&BurstAnswer> {
        self.record(&(user, client))
    }

    /// Notes `answer` in place of an earlier one of the same user at the same client.
    pub(crate) fn note(&mut self, answer: BurstAnswer) {
        let now = answer.since;
        self.insert(answer);
        self.forget_old(now);
    }

    /// Drops the answers that no client's window reaches at `now`.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        self.evict_while(|_, since| now.ms_since(since) >= BURST_MS_MAX);
    }

    /// Forgets all answers of `user`.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        let answers = self.iter_from((user, ClientId([0; 16])));
        let theirs = answers.take_while(|answer| answer.user == user);
        self.remove_all(theirs.map(Expiring::key).collect());
    }
}
