//! Edits a user.

use std::sync::Arc;

use super::credentials::{next_pin, set_password};
use super::validation::{check_name, checked_profile};
use crate::access::actor::Actor;
use crate::access::owner::is_owner;
use crate::access::permission::Permission;
use crate::access::revocation::AccountEvent;
use crate::client::WebProtocol;
use crate::command::audit::{Audited, Reset, Subject};
use crate::command::{Apply, Moment, NewPassword, NewPin, RecordDigest, RecordVersion, Refusal};
use crate::id::{AccessId, UserId};
use crate::language::Language;
use crate::sealed::Sealed;
use crate::state::State;
use crate::time::Timestamp;
use crate::user::attribute::Attributes;
use crate::user::name::UserName;
use crate::user::notice::NoticeKind;
use crate::user::self_service::{Offer, SelfService};
use crate::user::{Method, User};

/// Changes what an administrator may edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeUser {
    /// The user.
    pub user: UserId,
    /// The change.
    pub change: UserChange,
}

impl ChangeUser {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;

    /// Whether it gives a mail address or an attribute that web applications can learn. Many take that for
    /// the name of an account, so the user might get into somebody else's.
    fn renames_at_applications(&self, state: &State) -> bool {
        let Some(old) = state.user(self.user).map(|user| &user.profile) else { return false };
        let UserChange { mail, attributes, .. } = &self.change;
        let has_new_mail = mail.as_ref().is_some_and(|mail| !mail.is_empty() && *mail != old.mail);
        let has_new_attributes = attributes.as_ref().is_some_and(|new| *new != *old.attributes);
        let mut applications = state.clients().filter_map(|(_, client)| client.web());
        has_new_attributes
            || has_new_mail
                && applications.any(|web| !matches!(web.protocol, WebProtocol::Entra(_)))
    }
}

impl Apply for ChangeUser {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user: id, ref change } = *self;
        let user = state.user(id).ok_or(Refusal::UserUnknown)?.clone();
        let mut next = User::clone(&user);
        if let Some(name) = &change.name {
            check_name(state, id, name)?;
            next.name = name.clone();
        }
        if let Some(full_name) = &change.full_name {
            next.profile.full_name = full_name.clone();
        }
        if let Some(mail) = &change.mail {
            next.has_unvouched_mail &= *mail == user.profile.mail;
            next.profile.mail = mail.clone();
        }
        if let Some(groups) = &change.groups {
            next.profile.groups = groups.clone();
        }
        if let Some(attributes) = &change.attributes {
            next.profile.attributes = attributes.clone().into();
        }
        next.profile.language = change.language.unwrap_or(next.profile.language);
        next.profile.valid_until = change.valid_until.unwrap_or(next.profile.valid_until);
        next.profile = checked_profile(state, &next.profile)?.into();
        state.check_joining(Some(&user), &next)?;
        check_source_agrees(state, id, &user, &next, change.enabled)?;
        let local_groups = local_groups(state, id, &user, &next)?;
        if next.end_date() != user.end_date()
            && next.end_date().is_some()
            && is_owner(state.grants(id))
        {
            return Err(Refusal::OwnerEnds);
        }
        if change.enabled == Some(false) {
            state.check_owner_stays(id)?;
        }
        next.enabled = change.enabled.unwrap_or(next.enabled);
        match (&change.password, &mut next.password) {
            (Some(password), _) => {
                set_password(&mut next, password.as_ref(), at, state.attempts.next());
            }
            (None, Some(password)) if change.forget_nt_hash && password.nt_hash.is_some() => {
                password.nt_hash = None;
                password.revision = at.index;
            }
            (None, _) => {}
        }
        if let Some(pin) = &change.pin {
            next.pin = pin.as_ref().map(|pin| next_pin(&next, pin, at)).transpose()?;
            next.passcode_lockout.clear();
        }
        next.method = change.method.unwrap_or(next.method);
        let (old_name, name) = (user.name.clone(), next.name.clone());
        // Sessions from before an end date must not come back with a later one.
        let is_shut_out = user.enabled && !next.enabled || user.has_ended(at.now);
        state.users.insert(id, Arc::new(next));
        if let Some(Some(_)) = change.password {
            state.guesses.remove(&id);
        }
        if let Some(local_groups) = local_groups {
            state.change_link(id, |link| link.local_groups = local_groups);
        }
        // The source has already disabled this user, and must not undo an administrator's decision.
        if change.enabled == Some(false) && user.is_leaver() && state.rules().narrows_at_once {
            state.change_link(id, |link| link.stays_disabled = true);
        }
        if is_shut_out {
            state.revoke(id, AccountEvent::ShutOut);
        }
        if name != old_name {
            state.remove_name(&old_name);
            state.insert_name(&name, id);
        }
        state.follow_edit(id, Some(&user));
        state.remember_edit(self, &user);
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        let pin = self.change.pin.iter().flatten().map(|pin| &pin.hash);
        self.change.password.iter().flatten().flat_map(NewPassword::seals).chain(pin).collect()
    }
}

/// Refuses to change what the user's source owns. A form may send such fields back unchanged.
fn check_source_agrees(
    state: &State,
    id: UserId,
    old: &User,
    new: &User,
    enabled: Option<bool>,
) -> Result<(), Refusal> {
    // A user who was disabled before being linked can still be enabled.
    let switches = enabled.is_some_and(|it| it != old.enabled && (old.enabled || old.is_leaver()));
    let owned = [
        (new.name != old.name, "this user's username"),
        (new.profile.full_name != old.profile.full_name, "this user's full name"),
        (new.profile.mail != old.profile.mail, "this user's email address"),
        (
            new.profile.groups != old.profile.groups && !state.rules().has_groups,
            "this user's groups",
        ),
        (new.profile.valid_until != old.profile.valid_until, "this user's end date"),
        (new.profile.attributes != old.profile.attributes, "this user's attributes"),
        (switches, "this user's enabled status (you can still block the user)"),
    ];
    let changed = owned.into_iter().find(|(is_changed, _)| *is_changed);
    changed.map_or(Ok(()), |(_, what)| state.check_unlinked(id, what))
}

/// The groups that administrators have given to a user of a source, if they change. They can take the user
/// out of no other group.
fn local_groups(
    state: &State,
    id: UserId,
    old: &User,
    new: &User,
) -> Result<Option<Arc<[Arc<str>]>>, Refusal> {
    let Some(link) = old.link.as_ref().filter(|_| old.profile.groups != new.profile.groups) else {
        return Ok(None);
    };
    let is_synced = |group: &Arc<str>| old.is_in(group) && !link.local_groups.contains(group);
    if let Some(group) = old.profile.groups.iter().find(|it| !new.is_in(it) && is_synced(it)) {
        state.check_unlinked(id, &format!("this user's membership in {group:?}"))?;
    }
    Ok(Some(new.profile.groups.iter().filter(|group| !is_synced(group)).cloned().collect()))
}

impl Audited for ChangeUser {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, Some(self.user))?;
        let is_new = |group: &&Arc<str>| state.user(self.user).is_none_or(|it| !it.is_in(group));
        let groups = self.change.groups.iter().flat_map(|groups| groups.iter());
        state.authorize_joining(actor, groups.filter(is_new))?;
        // A role for some groups must not put users into other groups, or out of its own. Nor must it
        // give names: a bare name no longer counts for anybody once two people have it.
        let renames = self.change.name.is_some() || self.renames_at_applications(state);
        let regroups = self.change.groups.is_some() || self.change.confirmed_group.is_some();
        match regroups || renames {
            true => state.check_permission(actor, Self::PERMISSION, None),
            false => Ok(()),
        }
    }

    fn action(&self) -> &'static str {
        if self.change.pin.is_some() { "user.pin" } else { "user.edit" }
    }

    fn subject(&self, state: &State) -> Subject {
        Subject::user(state, self.user)
    }

    fn expecting(&self, version: RecordDigest) -> Option<RecordVersion> {
        Some(RecordVersion::User(self.user, Some(version)))
    }

    fn self_service(&self, _: &State, user: UserId, _: AccessId) -> Option<SelfService> {
        if self.user != user {
            return None;
        }
        let (own, rest) = match self.change.clone() {
            rest @ UserChange { pin: Some(Some(_)), .. } => (
                SelfService::of(Offer::Pin).announcing(NoticeKind::Pin),
                UserChange { pin: None, ..rest },
            ),
            rest @ UserChange { method: Some(_), .. } => {
                (SelfService::of(Offer::Method), UserChange { method: None, ..rest })
            }
            rest @ UserChange { language: Some(_), .. } => (
                SelfService::harmless(Some(Offer::Language)),
                UserChange { language: None, ..rest },
            ),
            _ => return None,
        };
        (rest == UserChange::default()).then_some(own)
    }

    fn resets(&self, _: &State) -> Option<Reset> {
        self.change.password.is_some().then(|| Reset::password(self.user))
    }
}

/// A change to a user. Fields that are `None` stay as they are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserChange {
    /// A new name.
    pub name: Option<UserName>,
    /// A new full name.
    pub full_name: Option<Arc<str>>,
    /// A new mail address.
    pub mail: Option<Arc<str>>,
    /// New groups.
    pub groups: Option<Arc<[Arc<str>]>>,
    /// The language for the user; `Some(None)` leaves it to the settings.
    pub language: Option<Option<Language>>,
    /// The end date; `Some(None)` takes it away.
    pub valid_until: Option<Option<Timestamp>>,
    /// New attributes, in place of all earlier ones.
    pub attributes: Option<Attributes>,
    /// Enables or disables.
    pub enabled: Option<bool>,
    /// A new password; `Some(None)` takes the password away.
    pub password: Option<Option<NewPassword>>,
    /// Removes the NT hash but keeps the password. Logins under way no longer count.
    pub forget_nt_hash: bool,
    /// A new PIN; `Some(None)` takes the PIN away.
    pub pin: Option<Option<NewPin>>,
    /// How the user wants to be asked; `Some(None)` leaves that open.
    pub method: Option<Option<Method>>,
    /// A group that the user is to stay in, or to stay out of. It changes nothing, but no undo or revert of
    /// an earlier change overrides it.
    pub confirmed_group: Option<Arc<str>>,
}

impl UserChange {
    /// The field of an audit record that names the [confirmed group](Self::confirmed_group).
    pub const CONFIRMED_GROUP_FIELD: &str = "confirmed_group";
}
