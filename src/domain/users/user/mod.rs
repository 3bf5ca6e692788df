//! Users: add, show, change and delete them.

mod access;
mod annotation;
mod attribute;
mod deleted;
pub mod device;
pub mod entra_link;
mod exemption;
pub mod former_user;
mod guesses;
pub(crate) mod help_desk;
pub(crate) mod import;
pub(crate) mod import_diff;
pub(crate) mod import_row;
pub(crate) mod invitation;
pub(crate) mod method_strength;
pub(crate) mod name;
pub mod otpauth_uri;
pub(crate) mod profile_edit;
mod restriction;
mod token_export;
mod token_import;
mod token_search;
mod token_stock;

use std::collections::BTreeSet;
use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use watchword_admin_kit::caller::record_version::versioned;
use watchword_admin_kit::search::user_flag::is_unreachable;
use watchword_admin_kit::source::user_source_view;
use watchword_admin_kit::user::end_date::{last_day, parse_end_date};
use watchword_admin_kit::user::parse_language;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, AttributeValues, UserEdit, UserSpec, UserState, UserView, Versioned,
};
use watchword_auth::{PasswordOwner, check_hash};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{
    AddUser, ChangeUser, DeleteUser, NewDevice, NewPassword, RecordVersion, UnlinkUser, UserChange,
};
use watchword_core::factor::PASSWORD_BYTES;
use watchword_core::id::UserId;
use watchword_core::normalize::plain;
use watchword_core::state::State;
use watchword_core::user::attribute::Attributes;
use watchword_core::user::device::Device;
use watchword_core::user::name::UserName;
use watchword_core::user::{Method, Profile, User};
use watchword_core::{Command, Refusal};
use watchword_delivery::is_mail_address;
use watchword_keys::Owner;
use watchword_radius::mschap::NtHash;
use zeroize::Zeroizing;

use self::device::device_view;
use self::former_user::erase_person;
use self::name::{NewNames, new_names, shown_name};
use crate::Users;
use crate::campaign::view::campaigns_of;
use crate::recovery::pass_view;
use crate::self_service::password::field_error;

#[compiled_here]
impl Handler<api::AddUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::AddUser) -> Result<UserView> {
        let state = caller.state_for(api::AddUser::NEEDS).await?;
        check_first_password(caller, &op.body).await?;
        let (id, command) = addition(caller, &state, op.body, Vec::new(), false).await?;
        caller.propose(command).await?;
        user_by_id(caller, id).await
    }
}

#[compiled_here]
impl Handler<api::ShowUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::ShowUser) -> Result<Versioned<UserView>> {
        let state = caller.state().await?;
        let (id, user) = caller.find_visible(&state, api::ShowUser::NEEDS, &op.user)?;
        let is_permitted = caller.is_permitted(&state, api::ListAttempts::NEEDS, Some(id));
        let last = state.totals().last_sign_in(id).filter(|_| is_permitted);
        let mut view = UserView { last_sign_in: last.map(rfc3339), ..view(&state, id, user) };
        view.protected = !state.grants(id).is_empty()
            && !caller.is_permitted(&state, api::AddAdministrator::NEEDS, None);
        if caller.is_permitted(&state, api::ListUserExemptions::NEEDS, None) {
            view.exemptions = exemption::views_of(&state, id);
        }
        if caller.is_permitted(&state, api::ListAdministrators::NEEDS, None) {
            let roles: BTreeSet<_> =
                state.grants(id).iter().map(|it| it.role.to_string()).collect();
            view.roles = roles.into_iter().collect();
        }
        Ok(versioned(&RecordVersion::user(&state, id), view))
    }
}

#[compiled_here]
impl Handler<api::EditUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::EditUser) -> Result<Versioned<UserView>> {
        let name = op.user.as_str();
        let state = caller.state().await?;
        let (id, record) = caller.find_visible(&state, api::EditUser::NEEDS, name)?;
        let UserEdit {
            username,
            full_name,
            mail,
            attributes,
            groups: new_groups,
            valid_until,
            language,
            enabled,
            password,
            password_temporary,
            mschap,
            method,
        } = op.body;
        if password.is_none() && mschap == Some(true) {
            return Err(no_password_for_mschap());
        }
        let is_temporary = password_temporary.unwrap_or_default();
        if password.is_none() && is_temporary {
            return Err(no_temporary_password());
        }
        let method = method.as_deref().map(parse_method).transpose()?;
        if let Some(Some(method)) = method {
            check_method(&state, record, method)?;
        }
        if let Some(password) = &password {
            let owner = PasswordOwner {
                username: username.as_deref().unwrap_or(record.name.as_str()),
                full_name: full_name.as_deref().unwrap_or(&record.profile.full_name),
                mail: mail.as_deref().unwrap_or(&record.profile.mail),
            };
            check_chosen_password(caller, password, owner).await?;
        }
        let renamed = username.as_deref().map(|name| shown_name(&state, id, name));
        let old_end = record.profile.valid_until;
        let end = valid_until.map(|date| parse_end_date(&state, "valid_until", &date, old_end));
        let change = UserChange {
            confirmed_group: None,
            name: renamed.transpose()?,
            full_name: full_name.map(|text| text.trim().into()),
            mail: mail.as_deref().map(checked_mail).transpose()?,
            groups: new_groups.map(|names| groups(&names)),
            language: language.as_deref().map(parse_language).transpose()?,
            enabled,
            password: match password {
                Some(password) => {
                    let mschap = mschap.unwrap_or_default();
                    let sealed = sealed_password(caller, id, password, mschap).await?;
                    Some(Some(NewPassword { is_temporary, ..sealed }))
                }
                None => None,
            },
            forget_nt_hash: mschap == Some(false),
            pin: None,
            method,
            valid_until: end.transpose()?,
            attributes: None,
        };
        let attributes = attributes.unwrap_or_default();
        let keeps_groups = change.groups.is_some() && local_groups(record).is_some();
        if keeps_groups || !attributes.is_empty() {
            // A sync may change the source's groups meanwhile, or somebody another attribute.
            let merge = |state: &State| keeping_the_rest(state, id, &change, &attributes);
            caller.change(merge).await.map_err(beside_end_date)?;
        } else if change != UserChange::default() {
            caller
                .propose(ChangeUser { user: id, change }.into())
                .await
                .map_err(beside_end_date)?;
        }
        let state = caller.state().await?;
        let user = state.user(id).ok_or(Refusal::UserUnknown)?;
        Ok(versioned(&RecordVersion::user(&state, id), view(&state, id, user)))
    }

    async fn recall(&self, caller: &Caller, op: api::EditUser) -> Result<Versioned<UserView>> {
        caller.call(self, api::ShowUser { user: op.body.username.unwrap_or(op.user) }).await
    }
}

#[compiled_here]
impl Handler<api::DeleteUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::DeleteUser) -> Result<()> {
        if op.query.erase {
            return erase_person(caller, &op.user).await;
        }
        let (user, _) =
            caller.find_visible(&caller.state().await?, api::DeleteUser::NEEDS, &op.user)?;
        caller.propose(DeleteUser { user }.into()).await
    }
}

/// Its body has blank values for the fields that the caller has left out.
#[compiled_here]
impl Handler<api::ReplaceUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::ReplaceUser) -> Result<Versioned<UserView>> {
        self.handle(caller, api::EditUser { user: op.user, body: op.body }).await
    }

    async fn recall(&self, caller: &Caller, op: api::ReplaceUser) -> Result<Versioned<UserView>> {
        self.recall(caller, api::EditUser { user: op.user, body: op.body }).await
    }
}

/// The command that adds the user of `spec` with `devices`, and the id of that user.
pub async fn addition(
    caller: &Caller,
    state: &State,
    mut spec: UserSpec,
    devices: Vec<NewDevice>,
    is_shared: bool,
) -> Result<(UserId, Command)> {
    let aliases = std::mem::take(&mut spec.aliases);
    let NewNames { shown, others } = new_names(state, &spec.username, &aliases, is_shared)?;
    let user = new_user(caller, state, spec).await?;
    let user = AddUser { name: shown, aliases: others, devices, ..user };
    let (id, command) = (user.id, user.into());
    state.check_level(&command)?;
    Ok((id, command))
}

/// The user for `spec`: with a new id, and the password hashed and sealed.
async fn new_user(caller: &Caller, state: &State, spec: UserSpec) -> Result<AddUser> {
    let end = spec.valid_until.map(|date| parse_end_date(state, "valid_until", &date, None));
    let valid_until = end.transpose()?.flatten();
    let attributes = spec.attributes.unwrap_or_default();
    let attributes = attribute::replaced(&Attributes::default(), &attributes)?;
    let id = UserId(caller.context.record_id(caller.draw()?));
    let password = match (spec.password, spec.password_hash) {
        (Some(_), Some(_)) => {
            let reason = "specify either a password or a password hash, not both";
            return Err(AdminError::invalid(reason));
        }
        (Some(password), None) => Some(sealed_password(caller, id, password, spec.mschap).await?),
        (None, _) if spec.mschap => return Err(no_password_for_mschap()),
        (None, Some(hash)) => {
            check_hash(&hash)?;
            let nt_hash = spec.nt_hash.as_deref().map(parse_nt_hash).transpose()?;
            Some(sealed_hashes(caller, id, hash.as_bytes(), nt_hash.as_ref())?)
        }
        (None, None) if spec.password_temporary => return Err(no_temporary_password()),
        (None, None) => None,
    };
    let is_temporary = spec.password_temporary;
    let password = password.map(|sealed| NewPassword { is_temporary, ..sealed });
    Ok(AddUser {
        id,
        aliases: Vec::new(),
        name: UserName::canonical(&spec.username)?,
        profile: Profile {
            full_name: spec.full_name.trim().into(),
            mail: checked_mail(&spec.mail)?,
            groups: groups(&spec.groups),
            language: spec.language.as_deref().map(parse_language).transpose()?.flatten(),
            valid_until,
            attributes: attributes.into(),
        },
        password,
        enabled: !spec.disabled,
        devices: Vec::new(),
    })
}

/// Checks the password that somebody has chosen for a new user. Imports keep the passwords that users have.
pub async fn check_first_password(caller: &Caller, spec: &UserSpec) -> Result<()> {
    let UserSpec { username, full_name, mail, password: Some(password), .. } = spec else {
        return Ok(());
    };
    check_chosen_password(caller, password, PasswordOwner { username, full_name, mail }).await
}

async fn check_chosen_password(
    caller: &Caller,
    password: &str,
    owner: PasswordOwner<'_>,
) -> Result<()> {
    check_password_length(password)?;
    caller.logins.factors.check_password_strength(password, owner).await?.map_err(field_error)
}

/// Hashes a password on a blocking thread and seals the hash for its user; the NT hash too, if
/// it is for MS-CHAPv2.
async fn sealed_password(
    caller: &Caller,
    id: UserId,
    password: String,
    mschap: bool,
) -> Result<NewPassword> {
    let password = Zeroizing::new(password);
    check_password_length(&password)?;
    Ok(caller.logins.factors.hashed_password(id, &password, mschap).await?)
}

fn sealed_hashes(
    caller: &Caller,
    id: UserId,
    hash: &[u8],
    nt_hash: Option<&NtHash>,
) -> Result<NewPassword> {
    let seal_nt = |hash: &NtHash| caller.keys.seal(Owner::UserNtHash(id), hash.as_bytes());
    Ok(NewPassword {
        hash: caller.keys.seal(Owner::UserPassword(id), hash)?,
        nt_hash: nt_hash.map(seal_nt).transpose()?,
        is_temporary: false,
    })
}

/// The user with this id, who may have another name by now.
pub(crate) async fn user_by_id(caller: &Caller, id: UserId) -> Result<UserView> {
    let state = caller.state().await?;
    let user = state.user(id).ok_or(Refusal::UserUnknown)?;
    caller.context.note_subject(id);
    Ok(view(&state, id, user))
}

/// Refuses a password that is too short or too long.
pub(crate) fn check_password_length(password: &str) -> Result<()> {
    let meant = Zeroizing::new(plain(password));
    if ![meant.as_str(), password].iter().all(|form| PASSWORD_BYTES.contains(&form.len())) {
        let reason = format!(
            "the password must be {} to {} bytes long, to leave room for an appended passcode",
            PASSWORD_BYTES.start(),
            PASSWORD_BYTES.end()
        );
        return Err(AdminError::field("password", reason));
    }
    Ok(())
}

/// An NT hash as Samba and FreeRADIUS write it.
fn parse_nt_hash(text: &str) -> Result<NtHash> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).map(Zeroizing::new);
    bytes
        .ok()
        .and_then(|bytes| NtHash::parse(&bytes))
        .ok_or_else(|| AdminError::invalid("the NT hash must be 32 hexadecimal digits"))
}

/// A mail address, or nothing.
fn checked_mail(text: &str) -> Result<Arc<str>> {
    match text.trim() {
        mail if mail.is_empty() || is_mail_address(mail) => Ok(mail.into()),
        other => Err(AdminError::field("mail", format!("{other:?} is not a valid email address"))),
    }
}

/// The NT hash is made from the password, which nobody knows afterwards.
fn no_password_for_mschap() -> AdminError {
    AdminError::invalid("enabling MS-CHAPv2 requires the plaintext password")
}

fn no_temporary_password() -> AdminError {
    let reason = "only a new password can be marked as temporary; specify a password".to_owned();
    AdminError::field("password", reason)
}

/// How a user wants to be asked; `None` for `any`.
pub(crate) fn parse_method(text: &str) -> Result<Option<Method>> {
    if text == "any" {
        return Ok(None);
    }
    Method::parse(text).map(Some).ok_or_else(|| {
        let known = Method::ALL.map(Method::name).join(", ");
        AdminError::invalid(format!("unknown method {text:?}; valid values: {known}, any"))
    })
}

/// A user can only choose a method for which the user has a device.
pub(crate) fn check_method(state: &State, user: &User, method: Method) -> Result<()> {
    let asks = |device: &Device| Method::of(device.factor()) == Some(method);
    match state.devices_of(user).any(|(_, device)| asks(device)) {
        true => Ok(()),
        false => {
            let (name, method) = (&user.name, method.name());
            Err(AdminError::invalid(format!("{name} is not enrolled for method {method}")))
        }
    }
}

fn groups(names: &[String]) -> Arc<[Arc<str>]> {
    names.iter().map(|name| name.trim().into()).collect()
}

/// The groups that the source gives to `user`, and that an edit of the groups therefore leaves alone.
fn synced_groups(user: &User) -> Vec<&Arc<str>> {
    let Some(local) = local_groups(user) else { return Vec::new() };
    user.profile.groups.iter().filter(|group| !local.contains(group)).collect()
}

/// The groups that administrators have added to a synced user. `None`: the user is local.
fn local_groups(user: &User) -> Option<&[Arc<str>]> {
    user.link.as_ref().map(|link| &*link.local_groups)
}

/// The command for `change`, with the groups that the source gives added to those that it names, and with
/// `attributes` merged into those of the user.
fn keeping_the_rest(
    state: &State,
    id: UserId,
    change: &UserChange,
    attributes: &AttributeValues,
) -> Result<(RecordVersion, Command)> {
    let user = state.user(id).ok_or(Refusal::UserUnknown)?;
    let mut change = change.clone();
    if let Some(named) = &mut change.groups {
        let all: BTreeSet<_> = named.iter().chain(synced_groups(user)).cloned().collect();
        *named = all.into_iter().collect();
    }
    if !attributes.is_empty() {
        change.attributes = Some(attribute::replaced(&user.profile.attributes, attributes)?);
    }
    Ok((RecordVersion::user(state, id), ChangeUser { user: id, change }.into()))
}

/// Names the field, so that a form shows this refusal beside it.
fn beside_end_date(error: AdminError) -> AdminError {
    match error {
        AdminError::Refused(Refusal::OwnerEnds) => {
            AdminError::field("valid_until", Refusal::OwnerEnds.to_string())
        }
        other => other,
    }
}

/// A user as shown.
pub(crate) fn view(state: &State, id: UserId, user: &User) -> UserView {
    let now = clock::now().max(state.time());
    let settings = state.settings();
    let locked_until = [&user.password_lockout, &user.passcode_lockout]
        .into_iter()
        .filter_map(|lockout| lockout.locked_until(now))
        .max();
    let block_detail = user.block_at(now).map(|block| {
        let until = block.until.map_or("unblocked".to_owned(), rfc3339);
        format!("until {until} by {}: {}", block.by, block.reason)
    });
    let (status, detail) = if !user.enabled {
        (UserState::Disabled, None)
    } else if block_detail.is_some() {
        (UserState::Blocked, block_detail.clone())
    } else if let Some(until) = locked_until {
        (UserState::Locked, Some(format!("until {}", rfc3339(until))))
    } else {
        (UserState::Enabled, None)
    };
    let closed_until = user.password_lockout.closed_until(now, settings.password_limits());
    let is_inactive = state.is_inactive((id, user), now);
    let username = state.own_name(id).to_string();
    let aliases = user.aliases().map(ToString::to_string);
    UserView {
        last_sign_in: None,
        notes: state.notes(id).iter().map(annotation::view).collect(),
        hold: state.deletion_hold(id).map(annotation::view),
        campaigns: campaigns_of(state, id),
        protected: false,
        id: id.to_string(),
        aliases: aliases.filter(|name| *name != username).collect(),
        application_name: Some(state.application_name(id).into()).filter(|it| *it != username),
        username,
        full_name: user.profile.full_name.to_string(),
        mail: user.profile.mail.to_string(),
        attributes: attribute::view(&user.profile.attributes),
        groups: user.profile.groups.iter().map(ToString::to_string).collect(),
        local_groups: local_groups(user)
            .map(|groups| groups.iter().map(ToString::to_string).collect()),
        valid_until: user.profile.valid_until.map(|end| last_day(state, end)),
        expired: user.has_ended(now),
        language: user.profile.language.map(|language| language.to_string()),
        state: status,
        state_detail: detail,
        block_detail,
        access_pass: state.unexpired_pass(id, now).map(pass_view),
        exemptions: Vec::new(),
        roles: Vec::new(),
        unreachable: is_unreachable(state, user),
        has_password: user.password.is_some(),
        password_temporary: user.password.as_ref().is_some_and(|password| password.is_temporary),
        mschap: user.password.as_ref().is_some_and(|password| password.nt_hash.is_some()),
        has_pin: user.pin.is_some(),
        pin_expired: user.pin.as_ref().is_some_and(|pin| pin.has_expired(now, settings)),
        method: user.method,
        bypass_until: user.bypass_at(now).map(|bypass| rfc3339(bypass.until)),
        bypass_detail: user.bypass_at(now).map(|by| format!("{}, by {}", by.reason, by.by)),
        invited_until: state.activations().of_user(id, now).map(|code| rfc3339(code.expires)),
        invitation_unsent: invitation::EmailProgress::of(state, id).unsent,
        invitation_needs_edit: state.awaits_password(id)
            && state.invitation_seed(id, now).is_none(),
        next_reminder: state.next_reminder(id, now).map(|due| rfc3339(due.max(now))),
        password_failures: user.password_lockout.failures(now, settings.password_limits()),
        passcode_failures: user.passcode_lockout.failures(now, settings.passcode_limits()),
        unfamiliar_denied_until: closed_until.filter(|_| locked_until.is_none()).map(rfc3339),
        familiar_locations: state.habits(id).map_or(0, |habits| habits.origins.len()),
        guesses: guesses::view(state, id, now),
        inactive_since: is_inactive.then(|| rfc3339(state.idle_since((id, user)))),
        restrictions: state.restrictions(id, now).into_iter().map(restriction::view).collect(),
        password_checked_twice: !state.compares_blindly(id),
        created: rfc3339(user.created),
        devices: state.devices_of(user).map(|(id, one)| device_view(state, id, one)).collect(),
        source: user.link.as_deref().and_then(|link| user_source_view(state, link)),
    }
}

#[compiled_here]
impl Handler<api::UnlinkUser> for Users {
    async fn handle(&self, caller: &Caller, op: api::UnlinkUser) -> Result<UserView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::EditUser::NEEDS, &op.user)?;
        caller.propose(UnlinkUser { user }.into()).await?;
        user_by_id(caller, user).await
    }
}
