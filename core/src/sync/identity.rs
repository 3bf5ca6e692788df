//! Whether an existing account is that of a source's person. This is the one place that decides it.
//!
//! Methods, password, groups and roles pass to a person
//!
//! * by a permanent ID,
//! * by the same whole username, if the account has no role and never was a leaver's, or
//! * because an administrator has [confirmed](super::candidate) that pair.
//!
//! An email address never counts, nor does an alias or a name without its domain.

use super::{Linking, Presence, ScimRecord, SourceLink, SourcePerson, Standing, SyncSource};
use crate::id::{SourceId, UserId};
use crate::mutant::Mutant;
use crate::state::State;
use crate::time::DAY_MS;
use crate::user::name_index::FullName;
use crate::user::{User, UserEntry};

/// Nobody types or reuses a hexadecimal ID of this length. A UUID has 32 digits.
const RANDOM_ID_DIGITS_MIN: usize = 20;

impl State {
    /// Whether the rules above hold.
    pub(super) fn links_by_identity(&self) -> bool {
        self.rules().links_by_identity && !Mutant::LinkByName.is_active()
    }

    /// The user without a source whom `person` takes over.
    pub(super) fn proven_local_user(
        &self,
        id: SourceId,
        source: &SyncSource,
        person: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        self.local_namesakes(source, person).into_iter().find(|&entry @ (user, _)| {
            self.is_confirmed(id, user, person)
                || (self.is_open_to_linking(id, source, entry)
                    && !self.is_separate(id, user, person)
                    && self.is_same_account(id, entry, person))
        })
    }

    /// Below feature level 6: whether `apply` would link `user` to `person` without proof, or take groups
    /// from the user. A node must not propose that.
    pub fn is_unsafe_link(&self, source: SourceId, user: UserId, person: &SourcePerson) -> bool {
        let Some(entry @ (_, record)) = self.entry(user) else { return false };
        if self.rules().links_by_identity || record.link.is_some() {
            return false;
        }
        let keeps_groups =
            record.profile.groups.iter().all(|it| person.profile.groups.contains(it));
        !(keeps_groups && self.is_same_account(source, entry, person))
    }

    /// Whether the username alone shows that a local user is `person`.
    fn is_same_account(
        &self,
        id: SourceId,
        (user, record): UserEntry<'_>,
        person: &SourcePerson,
    ) -> bool {
        // Earlier releases left no other trace of an unlinked leaver.
        let was_leaver = record.was_leaver || (!record.enabled && record.block.is_some());
        let is_whole = |name: &&FullName| {
            let has_whole_form =
                person.names.iter().any(|it| it.has_domain() && it.user == name.user);
            name.has_domain() || !has_whole_form || self.is_only_directory(id)
        };
        // An alias may be a shared address, such as sales@example.org.
        let is_username =
            |name: &FullName| name.user == record.name && self.has_username(record, name);
        self.grants(user).is_empty()
            && !was_leaver
            && person.names.iter().filter(is_whole).any(is_username)
    }

    /// Whether no other directory has users. The account name of a local user can then only be in this one.
    fn is_only_directory(&self, id: SourceId) -> bool {
        self.sources().all(|(other, source)| {
            other == id || source.directory().is_none() || self.linked_count(other) == 0
        })
    }

    /// The leaver whom a `newcomer` with a new id may be. The leaver keeps the name until somebody decides.
    pub(super) fn former_account(
        &self,
        id: SourceId,
        newcomer: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        if newcomer.presence != Presence::Active {
            return None;
        }
        let entry @ (user, record) = self.account_holder(id, newcomer)?;
        let link = record.link.as_deref()?;
        let since = match link.standing {
            Standing::Present => return None,
            Standing::Waiting { .. } => return Some(entry),
            Standing::Left { since, .. } => since,
        };
        let has_other_id =
            link.scim.as_ref().zip(newcomer.scim.as_ref()).is_some_and(|(old, new)| {
                !old.external_id.is_empty()
                    && !new.external_id.is_empty()
                    && old.external_id != new.external_id
            });
        let full_name = &record.profile.full_name;
        let has_same_name = !full_name.is_empty()
            && full_name.to_lowercase() == newcomer.profile.full_name.to_lowercase();
        let is_recreated = !link.dn.is_empty()
            && link.dn.eq_ignore_ascii_case(&newcomer.dn)
            && self.time.ms_since(since) < DAY_MS;
        let is_alike =
            has_same_name || is_recreated || self.candidate(id, user, newcomer).is_some();
        let is_open = !has_other_id && !self.is_separate(id, user, newcomer);
        (is_alike && is_open && self.has_legacy(user)).then_some(entry)
    }

    /// The same, if an administrator has confirmed it, or has asked this run to relink.
    pub(super) fn proven_former_account(
        &self,
        id: SourceId,
        source: &SyncSource,
        newcomer: &SourcePerson,
    ) -> Option<UserEntry<'_>> {
        if source.relinking == Linking::Off && !self.has_candidates(id) {
            return None;
        }
        self.former_account(id, newcomer).filter(|&(user, _)| {
            source.relinking.covers(self, user) || self.is_confirmed(id, user, newcomer)
        })
    }

    /// Whether a SCIM client activates a leaver without showing that it is the same person. Clients find users
    /// by name, so the id that we have given proves nothing.
    pub(super) fn is_unproven_return(
        &self,
        user: UserId,
        link: &SourceLink,
        person: &SourcePerson,
    ) -> bool {
        let Some(sent) = &person.scim else { return false };
        self.links_by_identity()
            && link.left().is_some()
            && (link.needs_confirmation || link.has_other_id_than(sent))
            && self.has_legacy(user)
            && !self.is_confirmed(link.source, user, person)
    }

    /// Whether a leaver's return will need a confirmation, after this report about `user`.
    pub(super) fn doubts_return(
        &self,
        user: &User,
        link: &SourceLink,
        person: &SourcePerson,
    ) -> bool {
        let Some((known, sent)) = link.scim.as_ref().zip(person.scim.as_ref()) else {
            return false;
        };
        let is_deactivated = person.presence == Presence::Disabled || sent.is_deleted;
        self.links_by_identity()
            && (link.needs_confirmation
                || (is_deactivated && !known.has_permanent_id(user))
                || (link.left().is_some() && link.has_other_id_than(sent)))
    }

    /// Whether somebody who got this account would get more than an empty one.
    pub fn has_legacy(&self, id: UserId) -> bool {
        self.user(id).is_some_and(|user| {
            user.has_enrolled
                || !user.devices.is_empty()
                || user.password.is_some()
                || user.pin.is_some()
                || user.link.as_ref().is_some_and(|link| !link.local_groups.is_empty())
                || !self.grants(id).is_empty()
                || self.exemptions_of(id).next().is_some()
                || self.entra_links.of(id).next().is_some()
        })
    }

    /// The users of a SCIM source who could not return after a deactivation without a confirmation.
    pub fn users_without_permanent_id(
        &self,
        source: SourceId,
    ) -> impl Iterator<Item = UserEntry<'_>> {
        self.linked_users(source).filter(|(_, user)| {
            let record = user.link.as_ref().and_then(|link| link.scim.as_ref());
            record.is_some_and(|record| !record.has_permanent_id(user))
        })
    }
}

impl SourceLink {
    fn has_other_id_than(&self, sent: &ScimRecord) -> bool {
        self.scim.as_ref().is_some_and(|known| known.external_id != sent.external_id)
    }
}

impl ScimRecord {
    /// Whether the `externalId` can tell `user` from a later person of the same name. It must look generated,
    /// like a UUID or an employee number. By default, Entra ID sends the mail nickname.
    pub fn has_permanent_id(&self, user: &User) -> bool {
        let id = self.external_id.to_lowercase();
        let mail = user.profile.mail.to_lowercase();
        let mut names = user.names.iter().map(|name| &name.user).chain([&user.name]);
        let is_name = id.contains('@')
            || names.any(|name| name.as_str() == id)
            || mail.split('@').next() == Some(id.as_str());
        !is_name && (self.has_random_id() || is_employee_number(&id))
    }

    /// Whether the `externalId` alone proves an identity. An employee number may be a placeholder, or be
    /// given out again, so it counts only together with the full name.
    pub fn has_random_id(&self) -> bool {
        let id = &self.external_id;
        let is_hexadecimal = id.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-');
        // Okta's ids begin with "00u", and a GUID in Base64 ends in "==".
        is_hexadecimal && id.len() >= RANDOM_ID_DIGITS_MIN
            || id.starts_with("00u")
            || id.ends_with("==")
    }
}

/// Such as `4711` or `e-4711`. With more letters, it may be made of initials and a year.
fn is_employee_number(id: &str) -> bool {
    let letters = id.chars().filter(|it| it.is_alphabetic()).count();
    letters <= 1 && id.bytes().any(|it| it.is_ascii_digit())
}
