//! Who answers for each API key.
//!
//! A key's creator may have kept a copy. So when that administrator could no longer create it, the key is
//! *held*: it only signs users in and provisions them, until another administrator takes it over. A key from a
//! node's socket has no owner.

use crate::access::Holder;
use crate::access::permission::Permission;
use crate::access::revocation::Issuer;
use crate::id::{AccessId, UserId};
use crate::state::State;

/// The administrator who has made a key, or has taken it over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyOwner {
    /// The key is from an earlier release, and the leader has not looked it up in the audit log yet.
    Pending,
    /// This user.
    Present(UserId),
    /// This user, who has lost the right to it. That stays so if the user gets the right back.
    Former(UserId),
}

impl KeyOwner {
    /// The user, if known.
    pub fn user(self) -> Option<UserId> {
        match self {
            Self::Pending => None,
            Self::Present(user) | Self::Former(user) => Some(user),
        }
    }
}

impl Permission {
    /// Whether a held key keeps it. Without these, nobody could sign in, leavers would keep their access,
    /// and the backups would have no safe copy.
    pub fn outlasts_hold(self) -> bool {
        matches!(self, Self::LogUsersIn | Self::Provision | Self::MirrorBackups)
    }
}

impl State {
    /// The owner of a key, if it has one.
    pub fn key_owner(&self, key: AccessId) -> Option<KeyOwner> {
        self.accesses.owners.get(&key).copied()
    }

    /// Whether a key is held.
    pub fn is_key_held(&self, key: AccessId) -> bool {
        match self.key_owner(key) {
            None | Some(KeyOwner::Pending) => false,
            // An end date or inactivity takes a right away without any entry.
            Some(KeyOwner::Present(user)) => !self.could_make_key(user, key),
            Some(KeyOwner::Former(_)) => true,
        }
    }

    /// The held keys.
    pub fn held_keys(&self) -> impl Iterator<Item = AccessId> {
        self.accesses.owners.iter().map(|(&key, _)| key).filter(|&key| self.is_key_held(key))
    }

    /// The keys whose owners are [pending](KeyOwner::Pending).
    pub fn keys_with_pending_owner(&self) -> impl Iterator<Item = AccessId> {
        let owners = self.accesses.owners.iter();
        owners.filter(|(_, owner)| **owner == KeyOwner::Pending).map(|(&key, _)| key)
    }

    /// The owner of the keys that `issuer` makes or takes over. A key passes on its own.
    pub(crate) fn key_owner_for(&self, issuer: Option<Issuer>) -> Option<KeyOwner> {
        match issuer? {
            Issuer::Administrator(user) => Some(KeyOwner::Present(user)),
            Issuer::Key(key) => self.key_owner(key),
            Issuer::Host | Issuer::User => None,
        }
    }

    pub(crate) fn set_key_owner(&mut self, key: AccessId, owner: Option<KeyOwner>) {
        match owner {
            Some(owner) => _ = self.accesses.owners.insert(key, owner),
            None => _ = self.accesses.owners.remove(&key),
        }
    }

    /// Whether the held SCIM token `key` has given `user` a role since `earlier`, or has enabled an administrator
    /// or its own former owner. That owner could otherwise come back with a copy.
    pub(crate) fn exceeds_hold(&self, earlier: &Self, key: AccessId, user: UserId) -> bool {
        let is_enabled = |state: &Self| state.user(user).is_some_and(|it| it.enabled);
        let is_owner = self.key_owner(key).and_then(KeyOwner::user) == Some(user);
        let grants = self.grants(user);
        if is_enabled(self) && !is_enabled(earlier) {
            return is_owner || !grants.is_empty();
        }
        grants.iter().any(|grant| !earlier.grants(user).contains(grant))
    }

    /// Makes the hold of these keys last.
    pub(crate) fn keep_holding(&mut self, keys: Vec<AccessId>) {
        for key in keys {
            if let Some(KeyOwner::Present(user)) = self.key_owner(key) {
                self.set_key_owner(key, Some(KeyOwner::Former(user)));
            }
        }
    }

    /// A transaction changes a key by replacing it. Its owner `before` still knows the secret, so the new key
    /// has the same owner, and the same hold.
    pub(crate) fn keep_owners_of_replaced_keys(&mut self, before: &Self) {
        for (&key, &owner) in before.accesses.owners.iter() {
            let Some(old) = before.accesses.get(key) else { continue };
            if self.accesses.get(key) == Some(old) {
                continue;
            }
            let Some((new, _)) = self.accesses.iter().find(|(_, it)| it.digest == old.digest)
            else {
                continue;
            };
            self.set_key_owner(new, Some(owner));
            if before.is_key_held(key) {
                self.keep_holding(vec![new]);
            }
        }
    }

    /// Has the owners of all keys looked up. Earlier releases named them only in the audit log.
    pub(crate) fn begin_key_owners(&mut self) {
        let keys = self.accesses.iter().filter(|(_, access)| access.person().is_none());
        for key in keys.map(|(key, _)| key).collect::<Vec<_>>() {
            self.set_key_owner(key, Some(KeyOwner::Pending));
        }
    }

    fn could_make_key(&self, user: UserId, key: AccessId) -> bool {
        let holder = self.accesses.get(key).map(|access| &access.holder);
        let Some(Holder::Application { permissions, .. }) = holder else { return false };
        let has = |permission: &Permission| {
            self.permits(Issuer::Administrator(user), permission.granted_by(), None)
        };
        if **permissions == [Permission::Provision] {
            return has(&Permission::EditDirectories) && has(&Permission::EditUsers);
        }
        if **permissions == [Permission::MirrorBackups] {
            return has(&Permission::MirrorBackups);
        }
        has(&Permission::EditClients) && permissions.iter().all(has)
    }
}
