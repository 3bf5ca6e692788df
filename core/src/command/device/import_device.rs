//! Adds a device from a file.

use std::sync::Arc;

use super::new_device::{check_distinct, check_fields, enrolled};
use super::ownership::hand_over;
use crate::access::actor::Actor;
use crate::access::permission::Permission;
use crate::command::audit::{Audited, Subject, Target};
use crate::command::{Apply, Moment, NewDevice, Refusal};
use crate::id::UserId;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::Pin;
use crate::user::device::{Device, Oath};
use crate::user::import::{Fingerprint, ImportMark, UsedUp};

/// Enrols a device from a file, or puts a token from a file in stock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImportDevice {
    /// The owner. `None`: the token goes into stock.
    pub user: Option<UserId>,
    /// The device.
    pub device: NewDevice,
    /// What later imports recognise it by.
    pub mark: ImportMark,
    /// The hash of its PIN, sealed for the owner's id. It is in this entry so that the device never
    /// works without it. An owner who has a PIN keeps that one.
    pub pin: Option<Sealed>,
    /// Whether it comes although it is [barred](State::barred_import) or revoked. Scratch codes never do.
    pub revives: bool,
}

impl ImportDevice {
    /// The permission that it needs.
    pub const PERMISSION: Permission = Permission::EditUsers;
}

impl Apply for ImportDevice {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { user, device: ref new, mark, .. } = *self;
        check_fields(state, new)?;
        state.check_token_key(&new.kind, self.revives)?;
        match user.and_then(|user| state.user(user)) {
            Some(owner) => check_distinct(state, owner, &new.kind, &[])?,
            None if user.is_none() && new.serial.is_empty() => return Err(Refusal::SerialMissing),
            None => {}
        }
        let mark = ImportMark { awaits_owner: user.is_none(), ..mark };
        let mut device = Device { imported: Some(Arc::new(mark)), ..enrolled(new, user, at) };
        let barred = state.barred_import(mark.fingerprint);
        if barred.is_some() && (!self.revives || device.codes().is_some()) {
            return Err(Refusal::ImportBarred);
        }
        if !self.revives && user.is_some_and(|user| state.is_barred_phone(user, &new.kind)) {
            return Err(Refusal::ImportBarred);
        }
        if let Some(oath) = device.oath_mut() {
            barred.into_iter().for_each(|used| oath.use_up(used));
            // No export has the logins after it, and some have no last step at all.
            if let Oath::Totp(token) = oath
                && mark.was_in_use
            {
                token.use_up_until(at.stamped);
            }
        }
        let further_codes = device.codes().and(user).map(Fingerprint::of_further_codes);
        if further_codes.is_some_and(|further| state.barred_import(further).is_some()) {
            return Err(Refusal::ImportBarred);
        }
        hand_over(state, new.id, device)?;
        further_codes.into_iter().for_each(|it| state.bar_import(it, UsedUp::default()));
        if let Some(hash) = &self.pin
            && let Some(owner) = user.and_then(|user| state.user_mut(user))
            && owner.pin.is_none()
        {
            owner.pin = Some(Box::new(Pin::imported(hash.clone(), at.index, at.now)));
        }
        Ok(())
    }

    fn secrets(&self, _: &State) -> Vec<&Sealed> {
        self.device.kind.seals().chain(&self.pin).collect()
    }
}

impl Audited for ImportDevice {
    fn authorize(&self, state: &State, actor: &Actor) -> Result<(), Refusal> {
        state.check_permission(actor, Self::PERMISSION, self.user)
    }

    fn action(&self) -> &'static str {
        "device.add"
    }

    fn subject(&self, state: &State) -> Subject {
        let id = self.device.id;
        match self.user {
            Some(user) => {
                Subject { target: Target::DeviceAndPin(id, user), ..Subject::user(state, user) }
            }
            None => Subject::new(&self.device.serial, Target::Devices(vec![id])),
        }
    }
}
