//! The form of a user, with all that belongs to the account.

use std::sync::Arc;

use smol_str::SmolStr;

use super::{grants_by_id, grants_by_name, groups_by_id, groups_by_name};
use crate::access::role::Grant;
use crate::client::{ExemptionScope, UserExemption};
use crate::command::{
    AssignApplicationName, AssignDevice, BlockUser, ChangeNames, ChangeUser, ExemptUser,
    ForgetBrowsers, GrantBypass, GrantRoles, HoldUser, Refusal, RevokeAccessPass, RevokeDevice,
    SetEntraLink, UnblockUser, UserChange, WithdrawInvitation,
};
use crate::id::{BrowserId, DeviceId, UserId};
use crate::revert::NextStep;
use crate::revert::slots::Slots;
use crate::revert::undo::{REASON, Undo};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::activation::Activation;
use crate::user::name::UserName;
use crate::user::name_index::FullName;
use crate::user::{Block, Method, Profile, User};
use crate::web::EntraAccount;

/// The form has so many of the latest resends of an invitation.
const RESENDS_MAX: u32 = 64;

/// The fields that a review looks at.
pub(in crate::revert) mod field {
    pub(in crate::revert) const GROUPS: &str = "groups";
    pub(in crate::revert) const ENABLED: &str = "enabled";
    pub(in crate::revert) const END_DATE: &str = "valid_until";
    pub(in crate::revert) const BLOCK: &str = "block";
    pub(in crate::revert) const PASSWORD: &str = "password";
    pub(in crate::revert) const PIN: &str = "pin";
    pub(in crate::revert) const METHODS: &str = "methods";
    pub(in crate::revert) const EXEMPTIONS: &str = "exemptions";
    pub(in crate::revert) const BYPASS: &str = "bypass";
    pub(in crate::revert) const PASS: &str = "access_pass";
    pub(in crate::revert) const INVITATION: &str = "invitation";
    pub(in crate::revert) const RESENDS: &str = "invitation_resends";
    pub(in crate::revert) const HOLD: &str = "hold";
    /// No revert grants these again.
    pub(in crate::revert) const TEMPORARY: [&str; 4] = [BYPASS, PASS, INVITATION, RESENDS];
}

/// Of a password, PIN, bypass, pass or invitation it has only what tells one from the next.
#[derive(Clone, PartialEq, Eq)]
pub(in crate::revert) struct UserForm {
    id: UserId,
    name: UserName,
    application_name: SmolStr,
    aliases: Arc<[FullName]>,
    profile: Profile,
    enabled: bool,
    method: Option<Method>,
    block: Option<Block>,
    password: Option<u64>,
    pin: Option<u64>,
    devices: Arc<[DeviceId]>,
    grants: Arc<[Grant]>,
    exemptions: Vec<(ExemptionScope, UserExemption)>,
    entra_accounts: Arc<[EntraAccount]>,
    browsers: Arc<[BrowserId]>,
    bypass: Option<u64>,
    pass: Option<Timestamp>,
    invitation: Option<Timestamp>,
    /// One item for each time that the invitation was issued again, so that a later one hides no earlier one.
    resends: Arc<[(Timestamp, u32)]>,
    hold: Option<Arc<str>>,
}

impl UserForm {
    pub(super) fn of(state: &State, id: UserId) -> Option<Self> {
        let user = state.user(id)?;
        let User {
            name,
            profile,
            enabled,
            method,
            password,
            pin,
            devices,
            // The form reads these through accessors.
            names: _,
            block: _,
            bypass: _,
            // No revert changes these.
            has_enrolled: _,
            has_unvouched_mail: _,
            was_leaver: _,
            password_lockout: _,
            passcode_lockout: _,
            created: _,
            link: _,
        } = &**user;
        let now = state.time;
        let groups = groups_by_id(state, &profile.groups);
        let exemptions = state.exemptions_of(id).filter(|(_, exemption)| exemption.lasts(now));
        let invitation = state.activations.of_user(id, now);
        Some(Self {
            id,
            name: name.clone(),
            application_name: state.application_name(id),
            aliases: user.aliases().cloned().collect(),
            profile: Profile { groups, ..Profile::clone(profile) },
            enabled: *enabled,
            method: *method,
            block: user.block_at(now).cloned(),
            password: password.as_ref().map(|password| password.revision),
            pin: pin.as_ref().map(|pin| pin.revision),
            devices: devices.iter().copied().collect(),
            grants: grants_by_id(state, state.grants(id)),
            exemptions: exemptions.map(|(scope, exemption)| (scope, exemption.clone())).collect(),
            entra_accounts: state.entra_links.of(id).map(|link| link.account.clone()).collect(),
            browsers: state.browsers.of(id).map(|browser| browser.id).collect(),
            bypass: user.unexpired_bypass(now).map(|bypass| bypass.revision),
            pass: state.unexpired_pass(id, now).map(|pass| pass.until),
            invitation: invitation.map(nominal_expiry),
            resends: invitation.into_iter().flat_map(resends).collect(),
            hold: state.deletion_hold(id).map(|hold| hold.text.clone()),
        })
    }

    pub(super) fn visit(&mut self, slots: &mut Slots<'_>) {
        let Profile { full_name, mail, groups, language, valid_until, attributes } =
            &mut self.profile;
        slots.value("name", &mut self.name);
        slots.value("application_name", &mut self.application_name);
        slots.set("aliases", &mut self.aliases);
        slots.value("full_name", full_name);
        slots.value("mail", mail);
        slots.set(field::GROUPS, groups);
        slots.value("language", language);
        slots.value(field::END_DATE, valid_until);
        slots.compound("attributes", attributes);
        slots.value(field::ENABLED, &mut self.enabled);
        slots.value("method", &mut self.method);
        slots.value(field::BLOCK, &mut self.block);
        slots.value(field::PASSWORD, &mut self.password);
        slots.value(field::PIN, &mut self.pin);
        slots.set(field::METHODS, &mut self.devices);
        slots.set("roles", &mut self.grants);
        slots.map(field::EXEMPTIONS, &mut self.exemptions);
        slots.set("entra_accounts", &mut self.entra_accounts);
        slots.set("browsers", &mut self.browsers);
        slots.value(field::BYPASS, &mut self.bypass);
        slots.value(field::PASS, &mut self.pass);
        slots.value(field::INVITATION, &mut self.invitation);
        slots.set(field::RESENDS, &mut self.resends);
        slots.value(field::HOLD, &mut self.hold);
    }

    pub(super) fn exemption_ends(&mut self) -> Vec<&mut Timestamp> {
        self.exemptions.iter_mut().filter_map(|(_, it)| it.until.as_mut()).collect()
    }

    /// Adds to `undo` what turns this form into `wanted`. What lets somebody in goes first, because later
    /// commands may end it as a side effect, and then could not be repeated.
    pub(super) fn change_into(
        &self,
        wanted: &Self,
        state: &State,
        by: &Arc<str>,
        undo: &mut Undo,
    ) -> Result<(), Refusal> {
        let user = self.id;
        self.end_temporary_access(wanted, by, undo);
        self.change_devices(wanted, state, undo);
        self.change_exemptions(wanted, state, undo);
        let change = self.account_change(wanted, state, undo)?;
        if change != UserChange::default() {
            undo.push(ChangeUser { user, change });
        }
        if self.grants != wanted.grants {
            undo.push(GrantRoles { user, grants: grants_by_name(state, &wanted.grants)? });
        }
        if self.aliases != wanted.aliases {
            let add = beyond(&wanted.aliases, &self.aliases).cloned().collect();
            let remove = beyond(&self.aliases, &wanted.aliases).cloned().collect();
            undo.push(ChangeNames { user, add, remove });
        }
        // After a rename it follows by itself.
        if self.application_name != wanted.application_name && self.name == wanted.name {
            undo.push(AssignApplicationName { user, name: wanted.application_name.clone() });
        }
        for account in beyond(&self.entra_accounts, &wanted.entra_accounts) {
            undo.push(SetEntraLink { user, account: account.clone(), is_linked: false });
        }
        for account in beyond(&wanted.entra_accounts, &self.entra_accounts) {
            undo.push(SetEntraLink { user, account: account.clone(), is_linked: true });
        }
        if self.hold != wanted.hold {
            undo.push(HoldUser { user, reason: wanted.hold.clone(), by: by.clone() });
        }
        self.change_block(wanted, state, by, undo);
        Ok(())
    }

    /// One that was withdrawn is not granted again.
    fn end_temporary_access(&self, wanted: &Self, by: &Arc<str>, undo: &mut Undo) {
        let user = self.id;
        for browser in beyond(&self.browsers, &wanted.browsers) {
            undo.push(ForgetBrowsers { user, browser: Some(*browser) });
        }
        if self.bypass.is_some() && self.bypass != wanted.bypass {
            undo.push(GrantBypass { user, reason: REASON.into(), by: by.clone(), for_ms: 0 });
        }
        if self.pass.is_some() && self.pass != wanted.pass {
            undo.push(RevokeAccessPass { user });
        }
        let was_resent = beyond(&self.resends, &wanted.resends).next().is_some();
        if self.invitation.is_some() && (self.invitation != wanted.invitation || was_resent) {
            undo.push(WithdrawInvitation { user });
        }
    }

    fn change_devices(&self, wanted: &Self, state: &State, undo: &mut Undo) {
        // A grace period does not come back.
        if wanted.devices.is_empty() && !self.devices.is_empty() {
            undo.steps.push(NextStep::Reenrol);
        }
        for &device in beyond(&self.devices, &wanted.devices) {
            if state.device(device).is_some_and(|it| it.serial.is_empty()) {
                undo.push(RevokeDevice { device });
            } else {
                undo.push(AssignDevice { device, user: None });
            }
        }
        for &device in beyond(&wanted.devices, &self.devices) {
            if state.device(device).is_some_and(|token| token.user.is_none()) {
                undo.push(AssignDevice { device, user: Some(self.id) });
            } else {
                undo.steps.push(NextStep::Reenrol);
            }
        }
    }

    fn change_exemptions(&self, wanted: &Self, state: &State, undo: &mut Undo) {
        let user = self.id;
        let lasting = wanted.exemptions.iter().filter(|(_, it)| it.lasts(state.time));
        for &(scope, _) in &self.exemptions {
            if lasting.clone().all(|(other, _)| *other != scope) {
                undo.push(ExemptUser { user, scope, exemption: None });
            }
        }
        for (scope, exemption) in lasting.filter(|it| !self.exemptions.contains(it)) {
            undo.push(ExemptUser { user, scope: *scope, exemption: Some(exemption.clone()) });
        }
    }

    /// An earlier password or PIN is not kept, so the present one is removed.
    fn account_change(
        &self,
        wanted: &Self,
        state: &State,
        undo: &mut Undo,
    ) -> Result<UserChange, Refusal> {
        let old = &self.profile;
        let new = &wanted.profile;
        let has_other_password = self.password != wanted.password;
        let has_other_pin = self.pin != wanted.pin;
        undo.steps.extend(
            wanted.password.filter(|_| has_other_password).map(|_| NextStep::ResetPassword),
        );
        undo.steps.extend(wanted.pin.filter(|_| has_other_pin).map(|_| NextStep::ResetPin));
        let groups = if_other(&old.groups, &new.groups);
        Ok(UserChange {
            confirmed_group: None,
            name: if_other(&self.name, &wanted.name),
            full_name: if_other(&old.full_name, &new.full_name),
            mail: if_other(&old.mail, &new.mail),
            groups: groups.map(|ids| groups_by_name(state, &ids)).transpose()?,
            language: if_other(&old.language, &new.language),
            valid_until: if_other(&old.valid_until, &new.valid_until),
            attributes: if_other(&*old.attributes, &*new.attributes),
            enabled: if_other(&self.enabled, &wanted.enabled),
            password: (has_other_password && self.password.is_some()).then_some(None),
            forget_nt_hash: false,
            // Without any PIN, the token alone would be enough. So it stays until it is reset.
            pin: (has_other_pin && wanted.pin.is_none()).then_some(None),
            method: if_other(&self.method, &wanted.method),
        })
    }

    fn change_block(&self, wanted: &Self, state: &State, by: &Arc<str>, undo: &mut Undo) {
        let user = self.id;
        let now = state.time;
        let lasting = wanted.block.as_ref().filter(|it| it.until.is_none_or(|until| until > now));
        match lasting {
            _ if lasting == self.block.as_ref() => {}
            Some(Block { reason, by, since: _, until }) => {
                let for_ms = until.map(|until| until.ms_since(now));
                undo.push(BlockUser { user, reason: reason.clone(), by: by.clone(), for_ms });
            }
            None => undo.push(UnblockUser { user, reason: REASON.into(), by: by.clone() }),
        }
    }
}

fn nominal_expiry(invitation: &Activation) -> Timestamp {
    invitation.nominal_expiry.unwrap_or(invitation.expires)
}

fn resends(invitation: &Activation) -> impl Iterator<Item = (Timestamp, u32)> {
    (invitation.repeats.saturating_sub(RESENDS_MAX)..invitation.repeats)
        .map(|number| (nominal_expiry(invitation), number))
}

/// The items of `all` that `others` lack.
fn beyond<'a, T: PartialEq>(all: &'a [T], others: &'a [T]) -> impl Iterator<Item = &'a T> {
    all.iter().filter(|item| !others.contains(item))
}

fn if_other<T: PartialEq + Clone>(present: &T, wanted: &T) -> Option<T> {
    (present != wanted).then(|| wanted.clone())
}
