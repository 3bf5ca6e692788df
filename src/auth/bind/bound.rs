//! The account of an accepted bind, and how long its connection keeps its rights.

use watchword_base::clock;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::attempt::Reason;
use watchword_core::login::policy;
use watchword_core::state::State;

use crate::Logins;

/// The account of an accepted bind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bound {
    /// Its distinguished name.
    pub dn: String,
    /// Its user. `None` for an unknown user, and for a lookup account in a directory.
    pub user: Option<UserId>,
    /// Whether it is a lookup account.
    pub is_lookup_account: bool,
    /// The number of the accepted attempt. A lookup account has none.
    pub attempt: Option<u64>,
}

impl Logins {
    /// Whether the user of `bound` is blocked, disabled, deleted or no longer in an allowed group, or
    /// the bind at `client` was revoked. A lock does not count, because anybody can cause one with
    /// wrong passwords.
    pub fn is_shut_out(&self, client: ClientId, bound: &Bound) -> bool {
        let Some(id) = bound.user else {
            // An unknown user is in no group.
            let is_limited = |state: &State| {
                state.client(client).is_some_and(|it| !it.allowed_groups().is_empty())
            };
            return !bound.is_lookup_account && self.look(is_limited);
        };
        let is_shut_out = |state: &State| {
            let Some(user) = state.user(id) else { return true };
            let exempts_disabled = !bound.is_lookup_account
                && state.client(client).is_some_and(|it| it.policy.exemptions.disabled);
            let admitted = policy::admit(user, clock::now().max(state.time()), exempts_disabled);
            let is_outsider = state.client(client).is_some_and(|it| !it.is_open_to(user));
            matches!(
                admitted,
                Err(Reason::UserDisabled | Reason::UserBlocked | Reason::AccountEnded)
            ) || (is_outsider && !bound.is_lookup_account)
                || bound.attempt.is_some_and(|attempt| state.is_revoked(id, attempt))
        };
        // Only the fork knows of a fraud that was reported there. It does not know newer users.
        let on_fork = |state: &State| state.user(id).is_some() && is_shut_out(state);
        self.look(is_shut_out) || self.alone().is_some_and(|alone| alone.look(on_fork))
    }
}
