//! Tells a person's earlier records from those of namesakes, so that an erasure reaches only the former.
//!
//! A username alone proves nothing, because it passes to other people. An earlier record has one of the
//! person's usernames, and:
//!
//! * if it was deleted: shares an email address or a phone number, and has no other full name;
//! * if an import has added it and was undone: shares any of those three, or has none of them. An import is
//!   often undone because a column was wrong.
//!
//! A user who still exists is never an earlier record.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::command::{Command, DeleteUser};
use crate::id::UserId;
use crate::state::State;
use crate::user::User;
use crate::user::former_name::{NameKey, name_key};
use crate::user::naming::application::NameDigest;
use crate::user::restriction::contact_digest;

/// What tells one person from another, as digests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) names: Vec<NameKey>,
    pub(crate) full_name: Option<NameDigest>,
    /// Email addresses and phone numbers.
    pub(crate) contacts: Vec<NameDigest>,
}

/// A user whom the undoing of an import has deleted. The audit log names that user long after the deleted
/// record is gone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UndoneImport {
    pub(crate) identity: Identity,
    /// No audit record from this number on is about the user.
    pub(crate) until: u64,
}

impl Identity {
    fn matches_deleted(&self, deleted: &Self) -> bool {
        let full_names = self.full_name.zip(deleted.full_name);
        self.shares_name(deleted)
            && self.shares_contact(deleted)
            && full_names.is_none_or(|(own, other)| own == other)
    }

    fn matches_undone(&self, undone: &Self) -> bool {
        let is_blank = undone.full_name.is_none() && undone.contacts.is_empty();
        let shares_full_name = undone.full_name.is_some() && undone.full_name == self.full_name;
        self.shares_name(undone) && (is_blank || shares_full_name || self.shares_contact(undone))
    }

    fn shares_name(&self, other: &Self) -> bool {
        self.names.iter().any(|(name, domain)| {
            other.names.iter().any(|(other_name, other_domain)| {
                name == other_name
                    && (domain == other_domain || domain.is_empty() || other_domain.is_empty())
            })
        })
    }

    fn shares_contact(&self, other: &Self) -> bool {
        self.contacts.iter().any(|contact| other.contacts.contains(contact))
    }
}

impl State {
    /// The earlier records of the person who is or was the user `id`.
    pub(crate) fn earlier_records(&self, id: UserId) -> BTreeSet<UserId> {
        let mut found = BTreeSet::new();
        if !self.rules().erases_everywhere {
            return found;
        }
        let mut person = self.whole_identity(id);
        let mut others: Vec<_> = self
            .deleted_users()
            .map(|(other, deleted)| (other, self.identity_of(&deleted.user)))
            .collect();
        // An earlier record may have had further names and contacts, which lead to a still earlier one.
        while let Some(place) =
            others.iter().position(|(_, deleted)| person.matches_deleted(deleted))
        {
            let (other, _) = others.swap_remove(place);
            let earlier = self.whole_identity(other);
            person.names.extend(earlier.names);
            person.contacts.extend(earlier.contacts);
            found.insert(other);
        }
        for (other, undone) in &self.erasure.undone_imports {
            if self.user(*other).is_none() && person.matches_undone(&undone.identity) {
                found.insert(*other);
            }
        }
        found.remove(&id);
        found
    }

    /// Notes the user whom an import's `command` has just deleted, if it has.
    pub(crate) fn note_undone_import(&mut self, command: &Command) {
        match command {
            Command::IfUnchanged(guarded) => self.note_undone_import(&guarded.command),
            Command::DeleteUser(DeleteUser { user }) if self.rules().erases_everywhere => {
                let Some(deleted) = self.deleted.users.get(user) else { return };
                let identity = self.identity_of(&deleted.user);
                let undone = UndoneImport { identity, until: self.history.next };
                self.erasure.undone_imports.insert(*user, Arc::new(undone));
            }
            _ => {}
        }
    }

    /// Forgets the undone imports of which nothing is left to erase.
    pub(crate) fn forget_old_undone_imports(&mut self) {
        let first = self.history.first();
        for (id, undone) in self.erasure.undone_imports.clone() {
            if undone.until <= first && !self.deleted.users.contains_key(&id) {
                self.erasure.undone_imports.remove(&id);
            }
        }
    }

    /// The identity of the present or former user `id`, with the names and contacts that the user has lost.
    pub(super) fn whole_identity(&self, id: UserId) -> Identity {
        let mut identity = match (self.stored_user(id), self.erasure.undone_imports.get(&id)) {
            (Some(user), _) => self.identity_of(user),
            (None, Some(undone)) => undone.identity.clone(),
            (None, None) => Identity::default(),
        };
        for (name, owners) in &self.restrictions.former_names {
            if owners.contains(&Some(id)) {
                identity.names.push(name.clone());
            }
        }
        if let Some(known) = self.restrictions.users.get(&id) {
            identity.contacts.extend(known.former_contacts.iter().chain(&known.last_phones));
        }
        identity
    }

    fn identity_of(&self, user: &User) -> Identity {
        let devices = user.devices.iter().filter_map(|device| self.stored_device(*device));
        let phones = devices.filter_map(|device| device.phone()).map(|phone| &phone.number);
        Identity {
            names: self.usernames(user).into_iter().map(name_key).collect(),
            full_name: digest_unless_empty(&user.profile.full_name),
            contacts: phones
                .chain([&user.profile.mail])
                .filter_map(|contact| digest_unless_empty(contact))
                .collect(),
        }
    }
}

fn digest_unless_empty(text: &str) -> Option<NameDigest> {
    if text.is_empty() { None } else { Some(contact_digest(text)) }
}
