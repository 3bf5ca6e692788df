//! Keeps a lesser role from supplying all factors of a greater one.
//!
//! Somebody who may change directories and providers can make a directory accept any password, and can
//! receive anybody's SMS and calls. So a session in which nothing else was shown gets no permission that
//! such a supplier lacks. Every other factor is the user's *own*: for a user with a role, only somebody
//! who may change administrators can set it.

use std::sync::Arc;

use crate::access::permission::Permission;
use crate::access::revocation::Issuer;
use crate::access::role::OWNER_ONLY;
use crate::client::{CONSOLE, Source};
use crate::id::{AccessId, UserId};
use crate::login::access::{Origin, Situation};
use crate::login::attempt::{Acceptance, Attempt, Verdict};
use crate::state::State;
use crate::user::User;
use crate::user::device::Device;

impl State {
    /// Whether `session` lacks a permission of its user's roles. It then changes none of the user's
    /// methods either: a new one would lift the limit.
    pub fn is_limited(&self, session: AccessId) -> bool {
        let Some(access) = self.accesses.get(session) else { return false };
        access.person().is_some_and(|user| access.withheld.iter().any(|&one| self.holds(user, one)))
    }

    /// The administrators who have no factor of their own, and so cannot use all of their roles.
    pub fn administrators_without_own_factor(&self) -> impl Iterator<Item = UserId> {
        let withheld = self.needing_own_factor();
        let has_own_factor = |id: UserId, user: &User| {
            let console = Situation::at(self, CONSOLE, Some(id), Origin::signed(""), self.time);
            self.asks_local_password(user)
                || console.is_some_and(|it| it.usable_methods().any(Device::is_own_factor))
        };
        // Somebody who has no method yet will be invited, and can choose one then.
        let is_limited = move |&id: &UserId| {
            self.user(id).is_some_and(|user| !user.devices.is_empty() && !has_own_factor(id, user))
                && withheld.iter().any(|&one| self.holds(id, one))
        };
        self.administrators().map(|(id, _)| id).filter(is_limited)
    }

    /// Whether somebody with a lesser role could read an invitation that is mailed to `user`, and then
    /// sign in with it.
    pub fn outranks_a_supplier(&self, user: UserId) -> bool {
        !self.grants(user).is_empty() && self.beyond_suppliers().any(|one| self.holds(user, one))
    }

    /// What is withheld from a session of the console or the portal that `attempt` opens.
    pub(crate) fn withheld_after(&self, attempt: &Attempt) -> Arc<[Permission]> {
        // A first role ends the sessions of the portal, so those of other users never get a permission.
        let may_get_role = attempt.asker.client() == Some(CONSOLE)
            || attempt.user.is_some_and(|user| !self.grants(user).is_empty());
        if self.rules().needs_own_factor && may_get_role && !self.shows_own_factor(attempt) {
            self.needing_own_factor()
        } else {
            Arc::default()
        }
    }

    /// Whether `attempt` was accepted with a factor that no directory or provider can supply.
    pub(crate) fn shows_own_factor(&self, attempt: &Attempt) -> bool {
        let Verdict::Accepted(by) = attempt.verdict else { return false };
        attempt.has_local_password
            // See `outranks_a_supplier`.
            || by == Acceptance::Invited
            || by == Acceptance::AccessPass
            || self.shown_by(by).is_some_and(|device| device.is_own_factor())
    }

    /// Whether the console checks the local password of `user` before it asks any directory.
    pub(crate) fn asks_local_password(&self, user: &User) -> bool {
        let first = self
            .client(CONSOLE)
            .and_then(|it| it.policy.first_factor.sources_for(self, user).first());
        first == Some(&Source::Local) && user.password.is_some()
    }

    /// An owner's permissions are always among them: what a supplier has set up outlasts the role.
    fn needing_own_factor(&self) -> Arc<[Permission]> {
        let mut all: Vec<_> = self.beyond_suppliers().chain(OWNER_ONLY).collect();
        all.sort_unstable();
        all.dedup();
        all.into()
    }

    /// The permissions that some supplier lacks.
    fn beyond_suppliers(&self) -> impl Iterator<Item = Permission> {
        let people = self.administrators().map(|(id, _)| Issuer::Administrator(id));
        let keys = self.accesses.iter().filter(|(_, access)| access.person().is_none());
        let all = people.chain(keys.map(|(id, _)| Issuer::Key(id)));
        let suppliers: Vec<_> = all.filter(|&one| self.is_supplier(one)).collect();
        let is_lacked = move |&permission: &Permission| {
            suppliers.iter().any(|&supplier| !self.permits(supplier, permission, None))
        };
        Permission::of_administrators().filter(is_lacked)
    }

    fn is_supplier(&self, issuer: Issuer) -> bool {
        let may = |permission| self.permits(issuer, permission, None);
        let may_change_portal = may(Permission::EditClients) && may(Permission::EditUsers);
        may(Permission::EditProviders) && (may(Permission::EditDirectories) || may_change_portal)
    }
}

impl Device {
    /// Whether no provider takes part in showing it. A push only wakes an app, which signs by itself.
    pub(crate) fn is_own_factor(&self) -> bool {
        self.phone().is_none()
    }
}
