//! What was taken from a user, and what no import gives back.
//!
//! A file outlives the decisions that follow it, and may be imported every night. So the state remembers those
//! decisions, whether an administrator, the user or a source has made them. An import's own changes are not among
//! them, because the next file may revise these.

use std::sync::Arc;

use super::User;
use super::device::{Device, Kind};
use super::former_name::FormerNames;
use super::name_index::FullName;
use super::naming::application::{NameDigest, digest};
use crate::command::{AddDevice, ChangeUser, Command, Refusal};
use crate::id::{GroupId, UserId};
use crate::mutant::Mutant;
use crate::persistent_map::OrdMap;
use crate::state::State;
use crate::time::Timestamp;

/// The restrictions of all users.
#[derive(Clone, Default)]
pub(crate) struct Restrictions {
    /// Those of a deleted user stay until an erasure, if they have contacts.
    pub(crate) users: OrdMap<UserId, Arc<UserRestrictions>>,
    pub(crate) former_names: FormerNames,
    /// The end that a user had before it was brought forward, also by an import, until the user has it again.
    pub(crate) former_ends: OrdMap<UserId, Option<Timestamp>>,
}

/// The latest decisions about one user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UserRestrictions {
    pub(crate) removed_from: Vec<GroupId>,
    pub(crate) added_to: Vec<GroupId>,
    /// An end date that was set by hand, and is earlier than a former one.
    pub(crate) ends_by: Option<Timestamp>,
    /// The digests of revoked phone numbers and of replaced email addresses.
    pub(crate) former_contacts: Vec<NameDigest>,
    /// The digests of the phone numbers that the user had when deleted.
    pub(crate) last_phones: Vec<NameDigest>,
}

impl State {
    /// Checks that an import may give `name` to a user.
    ///
    /// # Errors
    /// When a user has lost it.
    pub fn check_imported_name(&self, name: &FullName) -> Result<(), Refusal> {
        if self.former_owners(name).is_empty() {
            return Ok(());
        }
        Err(Refusal::ImportRestricted(
            format!("reuse the deleted or changed name {name}; restore that user, or add a new one by hand")
                .into(),
        ))
    }

    /// Checks that an import may add a user to `group`.
    ///
    /// # Errors
    /// When the user was removed from it, and it may give access.
    pub fn check_imported_join(&self, user: UserId, group: &str) -> Result<(), Refusal> {
        let Some((known, id)) = self.restrictions_in(user, group) else { return Ok(()) };
        if known.removed_from.contains(&id) && !self.joining_only_restricts(group) {
            return restricted(&format!("undo the user's removal from group {group:?}"));
        }
        Ok(())
    }

    /// Checks that an import may remove a user from `group`.
    ///
    /// # Errors
    /// When an administrator has added the user to it, and leaving it would only relax a policy.
    pub fn check_imported_leave(&self, user: UserId, group: &str) -> Result<(), Refusal> {
        let Some((known, id)) = self.restrictions_in(user, group) else { return Ok(()) };
        if known.added_to.contains(&id) && self.leaving_only_relaxes(user, group) {
            return restricted(&format!("remove the user from the stricter group {group:?}"));
        }
        Ok(())
    }

    /// Checks that an import may give a user this `end`.
    ///
    /// # Errors
    /// When the user was given an earlier one.
    pub fn check_imported_end(&self, user: UserId, end: Option<Timestamp>) -> Result<(), Refusal> {
        let ends_by = self.restrictions.users.get(&user).and_then(|known| known.ends_by);
        if is_earlier(ends_by, end) {
            return restricted("extend an end date that an administrator has set");
        }
        Ok(())
    }

    /// Checks that an import may give a user this email address.
    ///
    /// # Errors
    /// When the user has lost it.
    pub fn check_imported_mail(&self, user: UserId, mail: &str) -> Result<(), Refusal> {
        self.check_not_lost(user, mail)
    }

    /// Checks that an import may give a user a phone with this `number`.
    ///
    /// # Errors
    /// When the user has lost it, or the file may mean an earlier user with the same name.
    pub fn check_imported_phone(&self, user: UserId, number: &str) -> Result<(), Refusal> {
        self.check_not_lost(user, number)?;
        let Some(record) = self.user(user) else { return Ok(()) };
        let predecessors = self.predecessors(Some(user), &record.name, &record.names);
        if predecessors
            .into_iter()
            .any(|owner| owner.is_none_or(|id| self.has_had_phone(id, number)))
        {
            return restricted(&format!(
                "add {number}, which may belong to an earlier user with this name"
            ));
        }
        Ok(())
    }

    /// Whether `device` is a phone that no import may give to `user`.
    pub fn is_barred_phone(&self, user: UserId, device: &Kind) -> bool {
        let Kind::Phone(phone) = device else { return false };
        self.check_imported_phone(user, &phone.number).is_err()
    }

    fn has_had_phone(&self, user: UserId, number: &str) -> bool {
        let digest = contact_digest(number);
        let known = self.restrictions.users.get(&user);
        self.has_lost_contact(user, number)
            || known.is_some_and(|known| known.last_phones.contains(&digest))
            || self.user(user).is_some_and(|user| self.phone_digests(user).contains(&digest))
    }

    fn phone_digests(&self, user: &User) -> Vec<NameDigest> {
        let phones = self.devices_of(user).filter_map(|(_, device)| device.phone());
        phones.map(|phone| contact_digest(&phone.number)).collect()
    }

    fn check_not_lost(&self, user: UserId, contact: &str) -> Result<(), Refusal> {
        if self.has_lost_contact(user, contact) {
            return restricted(&format!("give back {contact}, which was removed"));
        }
        Ok(())
    }

    pub(crate) fn has_lost_contact(&self, user: UserId, contact: &str) -> bool {
        let known = self.restrictions.users.get(&user);
        known.is_some_and(|known| known.former_contacts.contains(&contact_digest(contact)))
    }

    /// Refuses an import's `command` if it would undo a restriction.
    pub(crate) fn check_imported(&self, command: &Command) -> Result<(), Refusal> {
        match command {
            Command::IfUnchanged(guarded) => self.check_imported(&guarded.command),
            Command::ChangeUser(edit) => self.check_imported_edit(edit),
            Command::ChangeNames(names) => {
                names.add.iter().try_for_each(|name| self.check_imported_name(name))
            }
            Command::AddDevice(AddDevice { user: Some(user), device })
                if let Kind::Phone(phone) = &device.kind =>
            {
                self.check_imported_phone(*user, &phone.number)
            }
            _ => Ok(()),
        }
    }

    fn check_imported_edit(&self, ChangeUser { user, change }: &ChangeUser) -> Result<(), Refusal> {
        let old = self.user(*user).ok_or(Refusal::UserUnknown)?;
        let groups = change.groups.as_ref().unwrap_or(&old.profile.groups);
        for group in groups.iter().filter(|group| !old.is_in(group)) {
            self.check_imported_join(*user, group)?;
        }
        for group in old.profile.groups.iter().filter(|group| !groups.contains(group)) {
            self.check_imported_leave(*user, group)?;
        }
        if let Some(mail) = &change.mail {
            self.check_imported_mail(*user, mail)?;
        }
        match change.valid_until {
            Some(end) if end != old.profile.valid_until => self.check_imported_end(*user, end),
            _ => Ok(()),
        }
    }

    /// Remembers what only an administrator decides, in an `edit` of the user who was `old`.
    pub(crate) fn remember_edit(&mut self, edit: &ChangeUser, old: &User) {
        let Some(new) = self.user(edit.user).cloned() else { return };
        for group in new.groups_beyond(Some(old)).chain(&edit.change.confirmed_group) {
            self.remember_membership(edit.user, group);
        }
        let old_mail = &old.profile.mail;
        if !old_mail.is_empty() && contact_digest(old_mail) != contact_digest(&new.profile.mail) {
            self.remember_contact(edit.user, old_mail);
        }
        if let Some(end) = edit.change.valid_until {
            self.remember_end(edit.user, old.profile.valid_until, end);
        }
    }

    fn remember_end(&mut self, user: UserId, old: Option<Timestamp>, new: Option<Timestamp>) {
        if !self.remembers_restrictions() {
            return;
        }
        // To set a date again is to refuse any later one.
        let refused = if new == old { old.map(|end| end.plus_ms(1)) } else { old };
        let former_ends = &mut self.restrictions.former_ends;
        let former = former_ends.remove(&user).filter(|former| is_earlier(refused, *former));
        let former = former.unwrap_or(refused);
        let ends_by = if is_earlier(new, former) { new } else { None };
        if ends_by.is_some() {
            former_ends.insert(user, former);
        }
        if ends_by.is_some() || self.restrictions.users.contains_key(&user) {
            self.restrict(user, |known| known.ends_by = ends_by);
        }
    }

    /// Remembers that a user is now in the group `name`, or is not.
    pub(crate) fn remember_membership(&mut self, user: UserId, name: &str) {
        let Some((group, _)) = self.group_by_name(name) else { return };
        let Some(is_member) = self.user(user).map(|user| user.is_in(name)) else { return };
        self.restrict(user, |known| {
            known.added_to.retain(|other| *other != group);
            known.removed_from.retain(|other| *other != group);
            if is_member {
                known.added_to.push(group);
            } else {
                known.removed_from.push(group);
            }
        });
    }

    /// Remembers a revoked `device`, if it is a phone. A token's key has its fingerprint.
    pub(crate) fn remember_revoked(&mut self, device: &Device) {
        if let Some((user, phone)) = device.user.zip(device.phone()) {
            self.remember_contact(user, &phone.number);
        }
    }

    pub(super) fn remember_last_phones(&mut self, id: UserId, user: &User) {
        let phones = self.phone_digests(user);
        if !phones.is_empty() {
            self.restrict(id, |known| known.last_phones = phones);
        }
    }

    /// Drops what cannot concern a namesake, once a deleted user can no longer be restored.
    pub(crate) fn retire_restrictions(&mut self, user: UserId) {
        self.unconfirmed.remove(&user);
        self.restrictions.former_ends.remove(&user);
        let Some(known) = self.restrictions.users.remove(&user) else { return };
        let UserRestrictions { former_contacts, last_phones, .. } = Arc::unwrap_or_clone(known);
        let kept = UserRestrictions { former_contacts, last_phones, ..Default::default() };
        if kept != UserRestrictions::default() {
            self.restrictions.users.insert(user, Arc::new(kept));
        }
    }

    fn remember_contact(&mut self, user: UserId, contact: &str) {
        if !self.has_lost_contact(user, contact) {
            self.restrict(user, |known| known.former_contacts.push(contact_digest(contact)));
        }
    }

    fn restrict(&mut self, user: UserId, change: impl FnOnce(&mut UserRestrictions)) {
        if !self.remembers_restrictions() {
            return;
        }
        let mut known = self.restrictions.users.get(&user).cloned().unwrap_or_default();
        change(Arc::make_mut(&mut known));
        self.restrictions.users.insert(user, known);
    }

    pub(super) fn remembers_restrictions(&self) -> bool {
        self.rules().remembers_restrictions && !Mutant::ImportAgain.is_active()
    }

    fn restrictions_in(&self, user: UserId, group: &str) -> Option<(&UserRestrictions, GroupId)> {
        Some((self.restrictions.users.get(&user)?, self.group_by_name(group)?.0))
    }
}

pub(super) fn contact_digest(contact: &str) -> NameDigest {
    digest(&contact.to_lowercase())
}

/// `None` is no end at all.
pub(super) fn is_earlier(end: Option<Timestamp>, other: Option<Timestamp>) -> bool {
    end.is_some_and(|end| other.is_none_or(|other| end < other))
}

fn restricted(what: &str) -> Result<(), Refusal> {
    Err(Refusal::ImportRestricted(format!("{what}; if you intend that, do it by hand").into()))
}
