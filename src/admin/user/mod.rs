//! Users: add, look up, edit, block, bypass, delete; their PINs.

pub(crate) mod calling_code;
pub(crate) mod device;
pub(crate) mod import;
pub(crate) mod import_diff;
pub(crate) mod invitation;
pub(crate) mod name;
pub(crate) mod otpauth_uri;
pub(crate) mod personal_data;
pub(crate) mod token_export;
pub(crate) mod token_stock;

use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use device::device_view;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_api::{
    BlockSpec, BypassSpec, PAGE_MAX, PinSpec, PinView, UserEdit, UserSpec, UserState, UserView,
};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::Reach;
use watchword_core::command::{
    AddUser, BlockUser, ChangeUser, DeleteUser, GrantBypass, NewDevice, NewPassword, UnblockUser,
    UserChange,
};
use watchword_core::factor::PASSWORD_BYTES;
use watchword_core::factor::digits;
use watchword_core::id::UserId;
use watchword_core::language::Language;
use watchword_core::limits::PIN_DIGITS;
use watchword_core::login::lockout::Lockout;
use watchword_core::normalize::{composed, plain};
use watchword_core::state::State;
use watchword_core::user::device::Device;
use watchword_core::user::name::UserName;
use watchword_core::user::{Method, Profile, User, UserEntry};
use watchword_core::{Command, Refusal};
use zeroize::Zeroizing;

use super::user::name::{NewNames, first_after, new_names, shown_name};
use super::{Admin, AdminError, rfc3339};
use watchword_auth::{PinError, check_hash, hash_password};
use watchword_base::clock;
use watchword_delivery::is_mail_address;
use watchword_keys::Owner;
use watchword_radius::mschap::NtHash;

/// One page of users.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UsersPage {
    /// The users, by name.
    pub users: Vec<UserView>,
    /// The beginning of the next page, if there is one.
    pub next: Option<String>,
    /// The number of all users whom the caller may see.
    pub total: usize,
}

impl Admin {
    /// Adds a user and returns it.
    ///
    /// # Errors
    /// When the name is taken, or a value is refused.
    pub async fn add_user(&self, spec: UserSpec) -> Result<UserView, AdminError> {
        let state = self.see(Permission::EditUsers).await?;
        let (id, command) = self.addition(&state, spec, Vec::new(), false).await?;
        self.propose(command).await?;
        self.user_by_id(id).await
    }

    /// The command that adds the user of `spec` with `devices`, and the id of that user.
    pub(super) async fn addition(
        &self,
        state: &State,
        mut spec: UserSpec,
        devices: Vec<NewDevice>,
        is_shared: bool,
    ) -> Result<(UserId, Command), AdminError> {
        let aliases = std::mem::take(&mut spec.aliases);
        let NewNames { shown, others } = new_names(state, &spec.username, &aliases, is_shared)?;
        let user = AddUser { name: shown, aliases: others, devices, ..self.new_user(spec).await? };
        let (id, command) = (user.id, user.into());
        state.check_level(&command)?;
        Ok((id, command))
    }

    /// The user for `spec`: with a new id, and the password hashed and sealed.
    async fn new_user(&self, spec: UserSpec) -> Result<AddUser, AdminError> {
        let id = UserId(self.draw()?);
        let password = match (spec.password, spec.password_hash) {
            (Some(_), Some(_)) => {
                let reason = "give a password or its hash, not both";
                return Err(AdminError::Invalid(reason.to_owned()));
            }
            (Some(password), None) => Some(self.sealed_password(id, password, spec.mschap).await?),
            (None, _) if spec.mschap => return Err(no_password_for_mschap()),
            (None, Some(hash)) => {
                check_hash(&hash)?;
                let nt_hash = spec.nt_hash.as_deref().map(parse_nt_hash).transpose()?;
                Some(self.sealed_hashes(id, hash.as_bytes(), nt_hash.as_ref())?)
            }
            (None, None) => None,
        };
        Ok(AddUser {
            id,
            aliases: Vec::new(),
            name: UserName::canonical(&spec.username)?,
            profile: Profile {
                full_name: spec.full_name.trim().into(),
                mail: checked_mail(&spec.mail)?,
                groups: groups(&spec.groups),
                language: spec.language.as_deref().map(parse_language).transpose()?.flatten(),
            },
            password,
            enabled: !spec.disabled,
            devices: Vec::new(),
        })
    }

    /// Hashes a password on a blocking thread and seals the hash for its user; the NT hash too, if
    /// it is for MS-CHAPv2.
    async fn sealed_password(
        &self,
        id: UserId,
        password: String,
        mschap: bool,
    ) -> Result<NewPassword, AdminError> {
        let password = Zeroizing::new(password);
        let meant = Zeroizing::new(plain(&password));
        if ![&meant, &password].iter().all(|form| PASSWORD_BYTES.contains(&form.len())) {
            let reason = format!(
                "a password has {} to {} bytes, so that a passcode fits behind it",
                PASSWORD_BYTES.start(),
                PASSWORD_BYTES.end()
            );
            return Err(AdminError::Invalid(reason));
        }
        // Devices make their responses from the password as the user types it.
        let nt_hash = mschap.then(|| NtHash::of(&Zeroizing::new(composed(&password))));
        let hash = watchword_cluster::off_thread(move || hash_password(meant.as_bytes()))
            .await
            .map_err(|_| AdminError::UnexpectedResult)??;
        self.sealed_hashes(id, hash.as_bytes(), nt_hash.as_ref())
    }

    fn sealed_hashes(
        &self,
        id: UserId,
        hash: &[u8],
        nt_hash: Option<&NtHash>,
    ) -> Result<NewPassword, AdminError> {
        let seal_nt = |hash: &NtHash| self.keys.seal(Owner::UserNtHash(id), hash.as_bytes());
        Ok(NewPassword {
            hash: self.keys.seal(Owner::UserPassword(id), hash)?,
            nt_hash: nt_hash.map(seal_nt).transpose()?,
        })
    }

    /// The user called `name`.
    ///
    /// # Errors
    /// When there is none.
    pub async fn user(&self, name: &str) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (id, user) = self.find_visible(&state, Permission::SeeUsers, name)?;
        Ok(view(&state, id, user))
    }

    /// The user with this id, who may have another name by now.
    pub(super) async fn user_by_id(&self, id: UserId) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let user = state.user(id).ok_or(Refusal::UserUnknown)?;
        Ok(view(&state, id, user))
    }

    /// Up to `limit` users by name, after the one called `after`.
    ///
    /// # Errors
    /// When no fresh state can be read.
    pub async fn users(&self, after: Option<&str>, limit: usize) -> Result<UsersPage, AdminError> {
        let state = self.see(Permission::SeeUsers).await?;
        let reach = state.reach(&self.by.actor, Permission::SeeUsers)?;
        let after = after.map(|name| first_after(&state, &reach, name)).transpose()?;
        let limit = limit.clamp(1, PAGE_MAX);
        let is_visible = |(_, user): &UserEntry<'_>| reach.covers(Some(user));
        let mut rest = state.users_after(after.as_ref()).filter(is_visible).peekable();
        let users: Vec<UserView> =
            rest.by_ref().take(limit).map(|(id, user)| view(&state, id, user)).collect();
        let next = rest.peek().and(users.last()).map(|last| last.username.clone());
        let total = match reach {
            Reach::Everybody => state.user_count(),
            Reach::Groups(_) => state.users_after(None).filter(is_visible).count(),
        };
        Ok(UsersPage { users, next, total })
    }

    /// Changes a user and returns it.
    ///
    /// # Errors
    /// When there is no such user, or a value is refused.
    pub async fn edit_user(&self, name: &str, edit: UserEdit) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (id, record) = self.find_visible(&state, Permission::EditUsers, name)?;
        let UserEdit {
            username,
            full_name,
            mail,
            groups: new_groups,
            language,
            enabled,
            password,
            mschap,
            method,
        } = edit;
        if password.is_none() && mschap == Some(true) {
            return Err(no_password_for_mschap());
        }
        let method = method.as_deref().map(parse_method).transpose()?;
        if let Some(Some(method)) = method {
            check_method(&state, record, method)?;
        }
        let renamed = username.as_deref().map(|name| shown_name(&state, id, name));
        let change = UserChange {
            name: renamed.transpose()?,
            full_name: full_name.map(|text| text.trim().into()),
            mail: mail.as_deref().map(checked_mail).transpose()?,
            groups: new_groups.map(|names| groups(&names)),
            language: language.as_deref().map(parse_language).transpose()?,
            enabled,
            password: match password {
                Some(password) => {
                    let mschap = mschap.unwrap_or_default();
                    Some(Some(self.sealed_password(id, password, mschap).await?))
                }
                None => None,
            },
            forget_nt_hash: mschap == Some(false),
            pin: None,
            method,
        };
        if change != UserChange::default() {
            self.propose(ChangeUser { user: id, change }.into()).await?;
        }
        self.user_by_id(id).await
    }

    /// Sets the PIN that a user must show along with each second factor, and returns it.
    ///
    /// # Errors
    /// When there is no such user, or the PIN breaks a rule of the settings.
    pub async fn set_pin(&self, name: &str, spec: PinSpec) -> Result<PinView, AdminError> {
        let state = self.state().await?;
        let (id, _) = self.find_visible(&state, Permission::EditUsers, name)?;
        let pin = match spec.pin {
            Some(typed) => {
                let malformed = || AdminError::Invalid("a PIN is made of digits".to_owned());
                let pin = Zeroizing::new(digits(&typed).ok_or_else(malformed)?);
                if let Err(unfit) = self.logins.try_pin(id, &pin).await?
                    && !(unfit == PinError::Used && self.by.is_repeated(&state))
                {
                    return Err(AdminError::Invalid(unfit.to_string()));
                }
                pin
            }
            None => self.draw_pin(&state, id).await?,
        };
        let new = self.logins.hashed_pin(id, &pin, spec.temporary).await?;
        let change = UserChange { pin: Some(Some(new)), ..UserChange::default() };
        self.propose(ChangeUser { user: id, change }.into()).await?;
        Ok(PinView { pin: pin.as_str().to_owned() })
    }

    /// Removes a user's PIN.
    ///
    /// # Errors
    /// When there is no such user.
    pub async fn remove_pin(&self, name: &str) -> Result<UserView, AdminError> {
        let (user, _) = self.find_visible(&self.state().await?, Permission::EditUsers, name)?;
        let change = UserChange { pin: Some(None), ..UserChange::default() };
        self.propose(ChangeUser { user, change }.into()).await?;
        self.user_by_id(user).await
    }

    async fn draw_pin(&self, state: &State, id: UserId) -> Result<Zeroizing<String>, AdminError> {
        let length = usize::try_from(state.settings().pin_digits_min()).unwrap_or_default();
        loop {
            let bytes = self.draw::<{ *PIN_DIGITS.end() as usize }>()?;
            // 250 is the highest multiple of ten that a byte holds.
            let digits = bytes.iter().filter(|byte| **byte < 250).take(length);
            let pin: String = digits.map(|byte| char::from(b'0' + byte % 10)).collect();
            let pin = Zeroizing::new(pin);
            match self.logins.try_pin(id, &pin).await? {
                Ok(()) => return Ok(pin),
                // This very request has set it.
                Err(PinError::Used) if self.by.is_repeated(state) => return Ok(pin),
                Err(_) => {}
            }
        }
    }

    /// Removes a user and all devices.
    ///
    /// # Errors
    /// When there is no such user.
    pub async fn delete_user(&self, name: &str) -> Result<(), AdminError> {
        let (user, _) = self.find_visible(&self.state().await?, Permission::EditUsers, name)?;
        self.propose(DeleteUser { user }.into()).await
    }

    /// Refuses every attempt of a user from now on.
    ///
    /// # Errors
    /// When there is no such user, or no reason.
    pub async fn block_user(&self, name: &str, spec: BlockSpec) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, Permission::HelpUsers, name)?;
        let seconds = spec.seconds.unwrap_or(state.settings().block_days() * 86_400);
        let (reason, by) = (spec.reason.into(), self.shown_as(&state));
        let for_ms = Some(seconds.saturating_mul(1000));
        self.propose(BlockUser { user, reason, by, for_ms }.into()).await?;
        self.user_by_id(user).await
    }

    /// Lifts a block and any lock.
    ///
    /// # Errors
    /// When there is no such user.
    pub async fn unblock_user(&self, name: &str, reason: &str) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, held) = self.find_visible(&state, Permission::HelpUsers, name)?;
        let (reason, by) = (reason.into(), self.shown_as(&state));
        let command = UnblockUser { user, reason, by }.into();
        self.check(&state, &command)?;
        let open = Lockout::default();
        // The history tells what was changed, and nothing else.
        if held.block.is_some() || [held.password_lockout, held.passcode_lockout] != [open; 2] {
            self.propose(command).await?;
        }
        self.user_by_id(user).await
    }

    /// Lets a user in once without second factor.
    ///
    /// # Errors
    /// When there is no such user, or no reason.
    pub async fn bypass_user(&self, name: &str, spec: BypassSpec) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, _) = self.find_visible(&state, Permission::HelpUsers, name)?;
        let seconds = spec.seconds.unwrap_or(state.settings().bypass_seconds());
        if !(10..=86_400).contains(&seconds) {
            let reason = "a bypass lasts between 10 and 86400 seconds";
            return Err(AdminError::Invalid(reason.to_owned()));
        }
        let (reason, by) = (spec.reason.into(), self.shown_as(&state));
        let for_ms = seconds * 1000;
        self.propose(GrantBypass { user, reason, by, for_ms }.into()).await?;
        self.user_by_id(user).await
    }

    /// Takes back a bypass that was not used.
    ///
    /// # Errors
    /// When there is no such user.
    pub async fn withdraw_bypass(&self, name: &str) -> Result<UserView, AdminError> {
        let state = self.state().await?;
        let (user, held) = self.find_visible(&state, Permission::HelpUsers, name)?;
        // A bypass that ends at once replaces it.
        let (reason, by) = ("withdrawn".into(), self.shown_as(&state));
        let command = GrantBypass { user, reason, by, for_ms: 0 }.into();
        self.check(&state, &command)?;
        if held.bypass.is_some() {
            self.propose(command).await?;
        }
        self.user_by_id(user).await
    }
}

/// An NT hash as Samba and FreeRADIUS write it.
fn parse_nt_hash(text: &str) -> Result<NtHash, AdminError> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).map(Zeroizing::new);
    bytes
        .ok()
        .and_then(|bytes| NtHash::parse(&bytes))
        .ok_or_else(|| AdminError::Invalid("an NT hash has 32 hexadecimal digits".to_owned()))
}

/// A mail address, or nothing.
fn checked_mail(text: &str) -> Result<Arc<str>, AdminError> {
    match text.trim() {
        mail if mail.is_empty() || is_mail_address(mail) => Ok(mail.into()),
        other => Err(AdminError::Invalid(format!("{other:?} is no mail address"))),
    }
}

/// The NT hash is made from the password, which nobody knows afterwards.
fn no_password_for_mschap() -> AdminError {
    AdminError::Invalid("MS-CHAPv2 is allowed along with a password in the clear".to_owned())
}

/// How a user wants to be asked; `None` for `any`.
pub(super) fn parse_method(text: &str) -> Result<Option<Method>, AdminError> {
    if text == "any" {
        return Ok(None);
    }
    Method::parse(text).map(Some).ok_or_else(|| {
        let known = Method::ALL.map(Method::name).join(", ");
        AdminError::Invalid(format!("{text:?} is none of {known} and any"))
    })
}

/// A user can only choose a method for which the user has a device.
pub(super) fn check_method(state: &State, user: &User, method: Method) -> Result<(), AdminError> {
    let asks = |device: &Device| Method::of(device.factor()) == Some(method);
    match state.devices_of(user).any(|(_, device)| asks(device)) {
        true => Ok(()),
        false => {
            let (name, method) = (&user.name, method.name());
            Err(AdminError::Invalid(format!("{name} holds nothing to be asked by {method}")))
        }
    }
}

/// The language for a user; `None` for `any`.
pub(super) fn parse_language(text: &str) -> Result<Option<Language>, AdminError> {
    match text {
        "any" => Ok(None),
        text => text.parse().map(Some).map_err(|error| AdminError::Invalid(format!("{error}"))),
    }
}

fn groups(names: &[String]) -> Arc<[Arc<str>]> {
    names.iter().map(|name| name.trim().into()).collect()
}

/// A user as shown.
pub(super) fn view(state: &State, id: UserId, user: &User) -> UserView {
    let now = clock::now().max(state.time());
    let settings = state.settings();
    let locked_until = [&user.password_lockout, &user.passcode_lockout]
        .into_iter()
        .filter_map(|lockout| lockout.locked_until(now))
        .max();
    let (status, detail) = if !user.enabled {
        (UserState::Disabled, None)
    } else if let Some(block) = user.block_at(now) {
        let until = block.until.map_or("unblocked".to_owned(), rfc3339);
        (UserState::Blocked, Some(format!("until {until} by {}: {}", block.by, block.reason)))
    } else if let Some(until) = locked_until {
        (UserState::Locked, Some(format!("until {}", rfc3339(until))))
    } else {
        (UserState::Enabled, None)
    };
    let username = state.own_name(id).to_string();
    let aliases = user.aliases().map(ToString::to_string);
    UserView {
        id: id.to_string(),
        aliases: aliases.filter(|name| *name != username).collect(),
        username,
        full_name: user.profile.full_name.to_string(),
        mail: user.profile.mail.to_string(),
        groups: user.profile.groups.iter().map(ToString::to_string).collect(),
        language: user.profile.language.map(|language| language.to_string()),
        state: status,
        state_detail: detail,
        has_password: user.password.is_some(),
        mschap: user.password.as_ref().is_some_and(|password| password.nt_hash.is_some()),
        has_pin: user.pin.is_some(),
        pin_expired: user.pin.as_ref().is_some_and(|pin| pin.has_expired(now, settings)),
        method: user.method,
        bypass_until: user.bypass_at(now).map(|bypass| rfc3339(bypass.until)),
        bypass_detail: user.bypass_at(now).map(|by| format!("{}, by {}", by.reason, by.by)),
        invited_until: state.activations().of_user(id, now).map(|code| rfc3339(code.expires)),
        password_failures: user.password_lockout.failures(now, settings.password_limits()),
        passcode_failures: user.passcode_lockout.failures(now, settings.passcode_limits()),
        created: rfc3339(user.created),
        devices: state.devices_of(user).map(|(id, device)| device_view(id, device)).collect(),
    }
}
