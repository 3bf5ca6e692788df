//! The account of an accepted bind, and how long its connection keeps its rights.

use std::sync::Arc;

use watchword_base::clock;
use watchword_core::client::LookupAccount;
use watchword_core::id::{ClientId, UserId};
use watchword_core::login::access::evidence::Evidence;
use watchword_core::state::State;

use super::lookup::is_service_account;
use crate::Binds;

/// The account of an accepted bind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bound {
    /// Its distinguished name.
    pub dn: String,
    /// Its user. `None` for an unknown user, and for a lookup account in a directory.
    pub user: Option<UserId>,
    pub(super) basis: BindBasis,
}

/// Why a bind was accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum BindBasis {
    SignIn(Arc<Evidence>),
    ServiceAccount(LookupAccount),
}

impl Bound {
    /// Whether it is a lookup account.
    pub fn is_lookup_account(&self) -> bool {
        matches!(self.basis, BindBasis::ServiceAccount(_))
    }
}

impl Binds {
    /// Checks one more request of a connection to `client`. Returns whether the reason for its bind still holds.
    pub fn use_bind(&self, client: ClientId, bound: &Bound) -> bool {
        let is_upheld = self.upholds_bind(client, bound);
        if is_upheld
            && !bound.is_lookup_account()
            && let Some(user) = bound.user
        {
            self.observations.note_activity(user, clock::now());
        }
        is_upheld
    }

    /// The same for an idle connection, which is no activity of its user.
    pub fn upholds_bind(&self, client: ClientId, bound: &Bound) -> bool {
        let now = clock::now();
        let is_upheld = self.decider.look(|state| match &bound.basis {
            BindBasis::SignIn(evidence) => state.upholds_sign_in(bound.user, evidence, now),
            BindBasis::ServiceAccount(account) => {
                let is_listed = |client| is_service_account(state, client, account);
                state.client(client).is_some_and(is_listed)
                    && state.check_service_account(account, now).is_ok()
            }
        });
        let Some(user) = bound.user.filter(|_| is_upheld) else { return is_upheld };
        // Only the fork knows of a fraud that was reported there. In all else it may be behind.
        let is_reported = |fork: &State| {
            fork.user(user).is_some_and(|user| user.block_at(now).is_some())
                || matches!(&bound.basis, BindBasis::SignIn(it) if fork.is_revoked(user, it.attempt))
        };
        !self.decider.alone().is_some_and(|alone| alone.look(is_reported))
    }
}
