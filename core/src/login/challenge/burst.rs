//! Bursts: several binds of one user from one address of an LDAP client, which one answer of the user decides.
//!
//! Many applications bind more than once for a login. A bind that comes while the user is being
//! asked follows the open challenge. If the client has a window, a bind within it finds the answer
//! here. Each has shown the password itself, and is checked and recorded by itself. A bind with a
//! typed passcode never takes part: if its client allows, it is [a retry](crate::login::memory::recent_accepts).

use smol_str::SmolStr;

use crate::command::{Finding, FirstProof, LoginClaim};
use crate::id::{ClientId, UserId};
use crate::limits::BURST_MS_MAX;
use crate::persistent_map::OrdMap;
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
#[derive(Clone, Default)]
pub(crate) struct BurstAnswers {
    by_user: OrdMap<(UserId, ClientId), BurstAnswer>,
    by_time: OrdMap<(Timestamp, UserId, ClientId), ()>,
}

impl BurstAnswers {
    pub(crate) fn get(&self, user: UserId, client: ClientId) -> Option<&BurstAnswer> {
        self.by_user.get(&(user, client))
    }

    /// Notes `answer` in place of an earlier one of the same user at the same client.
    pub(crate) fn note(&mut self, answer: BurstAnswer) {
        let now = answer.since;
        self.insert(answer);
        self.forget_old(now);
    }

    /// Drops the answers that no client's window reaches at `now`.
    pub(crate) fn forget_old(&mut self, now: Timestamp) {
        while let Some(&(since, user, client)) = self.by_time.get_min().map(|(key, ())| key)
            && now.ms_since(since) >= BURST_MS_MAX
        {
            self.forget(user, client);
        }
    }

    /// Forgets all answers of `user`.
    pub(crate) fn forget_user(&mut self, user: UserId) {
        let first = (user, ClientId([0; 16]));
        let keys = self.by_user.range(first..).map(|(key, _)| *key);
        let theirs: Vec<_> = keys.take_while(|(whose, _)| *whose == user).collect();
        theirs.into_iter().for_each(|(user, client)| self.forget(user, client));
    }

    fn insert(&mut self, answer: BurstAnswer) {
        let BurstAnswer { user, client, since, .. } = answer;
        self.forget(user, client);
        self.by_time.insert((since, user, client), ());
        self.by_user.insert((user, client), answer);
    }

    fn forget(&mut self, user: UserId, client: ClientId) {
        if let Some(answer) = self.by_user.remove(&(user, client)) {
            self.by_time.remove(&(answer.since, user, client));
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &BurstAnswer> {
        self.by_user.iter().map(|(_, answer)| answer)
    }

    pub(crate) fn from_records(records: Vec<BurstAnswer>) -> Self {
        let mut answers = Self::default();
        records.into_iter().for_each(|answer| answers.insert(answer));
        answers
    }
}
