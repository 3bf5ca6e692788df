//! Whether an owner remains who can sign in. This is the one place that decides it.
//!
//! [`Change`](crate::command::Change) compares the states before and after each change, so no
//! command has to know that it could shut the owners out. The state cannot tell whether a directory
//! knows an owner: the node that proposes a change asks it.

use super::owner_level_four;
use crate::access::role::{Grant, OWNER};
use crate::client::CONSOLE;
use crate::command::Refusal;
use crate::id::UserId;
use crate::login::access::outlook::Outlook;
use crate::login::access::password_source::Accounts;
use crate::login::access::{Origin, Situation};
use crate::login::lockout::admission::Entrance;
use crate::state::State;
use crate::user::device::Device;

impl State {
    /// The owners whose [outlook](Situation::outlook) at the console is open, lockouts apart. `before` is the
    /// state before a change: passkeys count only if `app.url` has the same host there.
    pub fn owners_who_can_sign_in(&self, before: &Self) -> Vec<UserId> {
        // Before that level a lockout is part of each outlook, and nothing exists that 1.0 misses.
        if !self.rules().has_smart_lockout {
            return self.owners_in_log(before);
        }
        self.admitted_owners().filter(|&owner| self.reaches_console(owner, before)).collect()
    }

    /// The same for `apply`.
    pub(crate) fn owners_in_log(&self, before: &Self) -> Vec<UserId> {
        if self.rules().keeps_evidence {
            self.owners_who_can_sign_in(before)
        } else {
            owner_level_four::able_to_sign_in(self, before, self.admitted_owners())
        }
    }

    /// Whether a block of this user would leave no owner, or none who can sign in.
    pub fn is_last_owner(&self, id: UserId) -> bool {
        self.check_owner_stays(id).is_err() || self.owners_in_log(self) == [id]
    }

    /// Whether an owner could sign in to the state `before`, and none can now.
    pub(crate) fn has_shut_owners_out(&self, before: &Self) -> bool {
        self.owners_in_log(before).is_empty() && !before.owners_in_log(before).is_empty()
    }

    /// Refuses to take away the last owner, also one who only acts at a node's socket.
    pub(crate) fn check_owner_stays(&self, id: UserId) -> Result<(), Refusal> {
        match is_owner(self.grants(id)) && self.admitted_owners().all(|owner| owner == id) {
            true => Err(Refusal::LastOwner),
            false => Ok(()),
        }
    }

    pub(crate) fn admitted_owners(&self) -> impl Iterator<Item = UserId> {
        let owners = self.administrators().filter(|(_, grants)| is_owner(grants));
        owners
            .map(|(id, _)| id)
            .filter(|id| self.is_admitted(*id) && !self.has_suspended_roles(*id))
    }

    fn reaches_console(&self, owner: UserId, before: &Self) -> bool {
        let Some(address) = self.console_address(owner, before) else { return false };
        let address = address.to_string();
        let origin = Origin { entrance: Entrance::Proven, ..Origin::signed(&address) };
        let situation = Situation::at(self, CONSOLE, Some(owner), origin, self.time);
        let Some((situation, user)) = situation.zip(self.user(owner)) else { return false };
        let keeps_passkeys = self.passkey_domain() == before.passkey_domain();
        // An owner who cannot act as one could not repair that.
        let needs_own = self.rules().needs_own_factor && !self.asks_local_password(user);
        let counts = |method: &Device| {
            (keeps_passkeys || method.passkey().is_none()) && (method.is_own_factor() || !needs_own)
        };
        matches!(situation.outlook(&Accounts::new()), Outlook::SecondFactor(_))
            && situation.usable_methods().any(counts)
    }
}

/// Whether these roles make an owner.
pub(crate) fn is_owner(grants: &[Grant]) -> bool {
    grants.iter().any(|grant| &*grant.role == OWNER)
}
