//! The names that users have lost, by a rename or a deletion.
//!
//! Old files still use such a name. So no import adds it again, and if somebody else gets it, the phones of
//! the former owner do not come with it.

use std::sync::Arc;

use smol_str::SmolStr;

use super::User;
use super::name::UserName;
use super::name_index::FullName;
use super::naming::application::{NameDigest, digest};
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// The digest of a name without its domain, and the domain.
pub(crate) type NameKey = (NameDigest, SmolStr);

/// Who has had each name. It outlasts the users' records. `None` is an erased user.
pub(crate) type FormerNames = OrdMap<NameKey, Arc<[Option<UserId>]>>;

impl State {
    /// The users who have lost a name that may be `name`.
    pub(super) fn former_owners(&self, name: &FullName) -> Vec<Option<UserId>> {
        let first = (digest(name.user.as_str()), SmolStr::default());
        let mut found = Vec::new();
        for ((user, domain), owners) in self.restrictions.former_names.range(first.clone()..) {
            if *user != first.0 {
                break;
            }
            if name.may_be(&FullName { user: name.user.clone(), domain: domain.clone() }) {
                found.extend(owners.iter());
            }
        }
        found
    }

    /// The other users who have had the `name` or one of the further `names` of the user `id`. A new user has no
    /// ID yet.
    pub(crate) fn predecessors(
        &self,
        id: Option<UserId>,
        name: &UserName,
        names: &[FullName],
    ) -> Vec<Option<UserId>> {
        let names = with_name(names.to_vec(), name);
        let owners = names.iter().flat_map(|name| self.former_owners(name));
        owners.filter(|owner| owner.is_none() || *owner != id).collect()
    }

    /// Remembers the names of `old` that no longer mean the user `id`.
    pub(crate) fn remember_lost_names(&mut self, id: UserId, old: &User) {
        let Some(new) = self.user(id) else { return };
        if new.name == old.name && new.names == old.names {
            return;
        }
        let kept = self.usernames(new);
        let mut lost = self.usernames(old);
        lost.retain(|name| !kept.iter().any(|other| other.may_be(name)));
        self.remember_names(id, lost);
    }

    /// Remembers the names of a user who is about to be deleted.
    pub(crate) fn remember_all_names(&mut self, id: UserId, user: &User) {
        self.remember_names(id, self.usernames(user));
        self.remember_last_phones(id, user);
    }

    /// Keeps only that somebody has had the names of an erased user.
    pub(crate) fn forget_former_owner(&mut self, id: UserId) {
        self.restrictions.users.remove(&id);
        let names = &mut self.restrictions.former_names;
        for (name, owners) in names.clone().iter() {
            if owners.contains(&Some(id)) {
                let owners = owners.iter().map(|owner| owner.filter(|other| *other != id));
                names.insert(name.clone(), owners.collect());
            }
        }
    }

    /// The names by which a file may mean `user`.
    pub(super) fn usernames(&self, user: &User) -> Vec<FullName> {
        let mail = self.mail_name_of(user);
        let mut names = user.names.to_vec();
        names.retain(|name| Some(name) != mail.as_ref());
        with_name(names, &user.name)
    }

    fn remember_names(&mut self, id: UserId, names: Vec<FullName>) {
        for name in names {
            self.remember_name(id, name_key(name));
        }
    }

    pub(super) fn remember_name(&mut self, id: UserId, key: NameKey) {
        if !self.remembers_restrictions() {
            return;
        }
        let names = &mut self.restrictions.former_names;
        let mut owners = names.get(&key).map_or_default(|owners| owners.to_vec());
        if !owners.contains(&Some(id)) {
            owners.push(Some(id));
            names.insert(key, owners.into());
        }
    }
}

pub(super) fn name_key(name: FullName) -> NameKey {
    (digest(name.user.as_str()), name.domain)
}

/// `names`, and `name` if none of them is that with a domain.
fn with_name(mut names: Vec<FullName>, name: &UserName) -> Vec<FullName> {
    if names.iter().all(|other| other.user != *name) {
        names.extend(FullName::canonical(name.as_str()));
    }
    names
}
