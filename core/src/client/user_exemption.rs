//! Single users who need no second factor, such as service accounts.

use std::sync::Arc;

use super::{ClientPolicy, built_in};
use crate::id::{ClientId, PolicyId, UserId};
use crate::state::State;
use crate::time::Timestamp;

/// Where a user is exempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExemptionScope {
    /// At one client.
    Client(ClientId),
    /// At each client that uses this shared policy.
    Policy(PolicyId),
}

/// The exemption of one user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserExemption {
    /// When it ends. `None`: when an administrator removes it.
    pub until: Option<Timestamp>,
    /// The reason.
    pub reason: Arc<str>,
    /// The administrator who has granted it.
    pub by: Arc<str>,
}

impl UserExemption {
    /// Whether it counts at `now`.
    pub fn lasts(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| until > now)
    }
}

impl State {
    /// The exemptions of all users. Some may have ended.
    pub fn user_exemptions(
        &self,
    ) -> impl Iterator<Item = (UserId, ExemptionScope, &UserExemption)> {
        self.user_exemptions.iter().map(|(&(user, scope), it)| (user, scope, it.as_ref()))
    }

    /// The exemptions of one user. Some may have ended.
    pub fn exemptions_of(
        &self,
        user: UserId,
    ) -> impl Iterator<Item = (ExemptionScope, &UserExemption)> {
        let first = (user, ExemptionScope::Client(ClientId([0; 16])));
        let all = self.user_exemptions.range(first..);
        all.take_while(move |((whose, _), _)| *whose == user)
            .map(|(&(_, scope), it)| (scope, &**it))
    }

    /// The exemption by which `user` needs no second factor at `client`, whose policy is `policy`. There is none
    /// at the portal, where the password alone would then be enough to see a user's methods.
    pub fn exemption_at(
        &self,
        user: UserId,
        (client, policy): (ClientId, &ClientPolicy),
        now: Timestamp,
    ) -> Option<(ExemptionScope, &UserExemption)> {
        let covers = |scope: ExemptionScope| match scope {
            ExemptionScope::Client(id) => id == client,
            ExemptionScope::Policy(id) => policy.shared == Some(id) && built_in(client).is_none(),
        };
        self.exemptions_of(user).find(|(scope, exemption)| covers(*scope) && exemption.lasts(now))
    }

    /// Removes the exemptions that `is_meant` picks.
    pub(crate) fn end_exemptions(&mut self, is_meant: impl Fn(UserId, ExemptionScope) -> bool) {
        for (key @ &(user, scope), _) in self.user_exemptions.clone().iter() {
            if is_meant(user, scope) {
                self.user_exemptions.remove(key);
            }
        }
    }

    pub(crate) fn forget_expired_exemptions(&mut self) {
        for (key, exemption) in self.user_exemptions.clone().iter() {
            if !exemption.lasts(self.time) {
                self.user_exemptions.remove(key);
            }
        }
    }
}
