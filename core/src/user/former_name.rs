//! The names that users have lost, by a rename or a deletion.
//!
//! Old files still use such a name. So no import adds it again, and if somebody else gets it, the phones of
//! the former owner do not come with it.

use std::ops::Bound::Included;
use std::sync::Arc;

use smol_str::SmolStr;

use super::User;
use super::name::UserName;
use super::name_index::FullName;
use super::naming::application::{NameDigest, digest};
use super::restriction::contact_digest;
use crate::id::UserId;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// Who has had each name, by the name and its domain. It outlasts the users' records.
pub(crate) type FormerNames = OrdMap<(NameDigest, SmolStr), Arc<[FormerOwner]>>;

/// A user at the time of losing a name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FormerOwner {
    /// `None`: the user was erased, and so were the contacts.
    pub(crate) user: Option<UserId>,
    /// The digests of the phone numbers in use.
    pub(crate) phones: Vec<NameDigest>,
    /// The digests of the contacts that had been taken away.
    pub(crate) former_contacts: Vec<NameDigest>,
}

impl FormerOwner {
    pub(super) fn may_have_had(&self, number: &NameDigest) -> bool {
        self.user.is_none() || self.phones.contains(number) || self.former_contacts.contains(number)
    }
}

impl State {
    /// The users who have lost a name that may be `name`.
    pub(super) fn former_owners(&self, name: &FullName) -> Vec<&FormerOwner> {
        let first = (digest(name.user.as_str()), SmolStr::default());
        let mut found = Vec::new();
        for ((user, domain), owners) in self.restrictions.former_names.range_from(Included(&first))
        {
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
    pub(super) fn predecessors(
        &self,
        id: Option<UserId>,
        name: &UserName,
        names: &[FullName],
    ) -> Vec<&FormerOwner> {
        let names = with_name(names.to_vec(), name);
        let owners = names.iter().flat_map(|name| self.former_owners(name));
        owners.filter(|owner| owner.user.is_none() || owner.user != id).collect()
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
        self.remember_names(id, old, lost);
    }

    /// Remembers the names of a user who is about to be deleted.
    pub(crate) fn remember_all_names(&mut self, id: UserId, user: &User) {
        self.remember_names(id, user, self.usernames(user));
    }

    /// Keeps only that somebody has had the names of an erased user.
    pub(super) fn forget_former_owner(&mut self, id: UserId) {
        let names = &mut self.restrictions.former_names;
        for (name, owners) in names.clone().iter() {
            if owners.iter().any(|owner| owner.user == Some(id)) {
                let others = owners.iter().filter(|owner| owner.user != Some(id)).cloned();
                names.insert(name.clone(), others.chain([FormerOwner::default()]).collect());
            }
        }
    }

    /// The names by which a file may mean `user`.
    fn usernames(&self, user: &User) -> Vec<FullName> {
        let mail = self.mail_name_of(user);
        let mut names = user.names.to_vec();
        names.retain(|name| Some(name) != mail.as_ref());
        with_name(names, &user.name)
    }

    fn remember_names(&mut self, id: UserId, user: &User, names: Vec<FullName>) {
        if !self.remembers_restrictions() {
            return;
        }
        let phones = self.devices_of(user).filter_map(|(_, device)| device.phone());
        let restrictions = self.restrictions.users.get(&id);
        let owner = FormerOwner {
            user: Some(id),
            phones: phones.map(|phone| contact_digest(&phone.number)).collect(),
            former_contacts: restrictions.map_or_default(|it| it.former_contacts.clone()),
        };
        for name in names {
            let key = (digest(name.user.as_str()), name.domain);
            let names = &mut self.restrictions.former_names;
            let mut owners = names.get(&key).map_or_default(|owners| owners.to_vec());
            owners.retain(|other| other.user != owner.user);
            owners.push(owner.clone());
            names.insert(key, owners.into());
        }
    }
}

/// `names`, and `name` if none of them is that with a domain.
fn with_name(mut names: Vec<FullName>, name: &UserName) -> Vec<FullName> {
    if names.iter().all(|other| other.user != *name) {
        names.extend(FullName::canonical(name.as_str()));
    }
    names
}
