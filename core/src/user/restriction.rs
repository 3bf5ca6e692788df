//! What was taken from a user, and what no import gives back.
//!
//! A file outlives the decisions that follow it, and may be imported every night. So the state remembers those
//! decisions, whether an administrator, the user or a source has made them. An import's own changes are not among
//! them, because the next file may revise these.

use std::ops::Bound::Included;
use std::sync::Arc;

use smol_str::SmolStr;

use super::User;
use super::device::{Device, Kind};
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
    pub(crate) users: OrdMap<UserId, Arc<UserRestrictions>>,
    /// The names that users have lost, each with its domain. They outlast the users' records.
    pub(crate) former_names: OrdMap<(NameDigest, SmolStr), ()>,
}

/// The latest decisions about one user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UserRestrictions {
    pub(crate) removed_from: Vec<GroupId>,
    pub(crate) added_to: Vec<GroupId>,
    /// The end date, once it has been brought forward.
    pub(crate) ends_by: Option<Timestamp>,
    /// The digests of revoked phone numbers and of replaced email addresses.
    pub(crate) former_contacts: Vec<NameDigest>,
}

impl State {
    /// Checks that an import may give `name` to a user.
    ///
    /// # Errors
    /// When a user has lost it.
    pub fn check_imported_name(&self, name: &FullName) -> Result<(), Refusal> {
        let first = (digest(name.user.as_str()), SmolStr::default());
        for ((user, domain), ()) in self.restrictions.former_names.range_from(Included(&first)) {
            if *user != first.0 {
                break;
            }
            if name.may_be(&FullName { user: name.user.clone(), domain: domain.clone() }) {
                return restricted(&format!("reuse the deleted or changed name {name}"));
            }
        }
        Ok(())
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
            return restricted("extend an end date that was brought forward");
        }
        Ok(())
    }

    /// Checks that an import may give a user this phone number or email address.
    ///
    /// # Errors
    /// When the user has lost it.
    pub fn check_imported_contact(&self, user: UserId, contact: &str) -> Result<(), Refusal> {
        if self.has_lost_contact(user, contact) {
            return restricted(&format!("give back {contact}, which was removed"));
        }
        Ok(())
    }

    /// Whether `device` is a phone whose number was revoked for `user`.
    pub fn is_revoked_phone(&self, user: UserId, device: &Kind) -> bool {
        matches!(device, Kind::Phone(phone) if self.has_lost_contact(user, &phone.number))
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
                self.check_imported_contact(*user, &phone.number)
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
            self.check_imported_contact(*user, mail)?;
        }
        change.valid_until.map_or(Ok(()), |end| self.check_imported_end(*user, end))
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
        let end = new.profile.valid_until;
        if end != old.profile.valid_until {
            self.restrict(edit.user, |known| {
                if known.ends_by.is_some() || is_earlier(end, old.profile.valid_until) {
                    known.ends_by = end;
                }
            });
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

    /// Remembers the names of `old` that no longer mean the user `id`, who may be gone.
    pub(crate) fn remember_lost_names(&mut self, id: UserId, old: &User) {
        let new = self.user(id);
        let is_same = new.is_some_and(|new| new.name == old.name && new.names == old.names);
        if is_same || !self.remembers_restrictions() {
            return;
        }
        let kept = new.map(|new| self.usernames(new)).unwrap_or_default();
        for name in self.usernames(old) {
            if !kept.iter().any(|other| other.may_be(&name)) {
                let key = (digest(name.user.as_str()), name.domain);
                self.restrictions.former_names.insert(key, ());
            }
        }
    }

    /// The names by which a file may mean `user`.
    fn usernames(&self, user: &User) -> Vec<FullName> {
        let mail = self.mail_name_of(user);
        let mut names = user.names.to_vec();
        names.retain(|name| Some(name) != mail.as_ref());
        if names.iter().all(|name| name.user != user.name) {
            names.extend(FullName::canonical(user.name.as_str()));
        }
        names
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

    fn remembers_restrictions(&self) -> bool {
        self.rules().remembers_restrictions && !Mutant::ImportAgain.is_active()
    }

    fn restrictions_in(&self, user: UserId, group: &str) -> Option<(&UserRestrictions, GroupId)> {
        Some((self.restrictions.users.get(&user)?, self.group_by_name(group)?.0))
    }
}

fn contact_digest(contact: &str) -> NameDigest {
    digest(&contact.to_lowercase())
}

/// `None` is no end at all.
fn is_earlier(end: Option<Timestamp>, other: Option<Timestamp>) -> bool {
    end.is_some_and(|end| other.is_none_or(|other| end < other))
}

fn restricted(what: &str) -> Result<(), Refusal> {
    Err(Refusal::ImportRestricted(what.into()))
}
