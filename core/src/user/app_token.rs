//! Passcodes that apps show, for a phone without a connection.
//!
//! An app that shows passcodes is a token as well as an app. Its token is a record of its own with the
//! id of the app, so that everything that counts for tokens counts for it: how far its clock may be
//! off, and that no passcode is accepted twice. Clients that do not take the passcodes of tokens do not
//! take these either.

use std::sync::Arc;

use crate::command::{Moment, Refusal};
use crate::factor::{Algorithm, DIGITS_MIN};
use crate::id::DeviceId;
use crate::limits::SEALED_BYTES_MAX;
use crate::login::attempt::{Acceptance, Asker};
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::User;
use crate::user::device::{Device, Kind};

/// How long an app shows a passcode, in seconds.
pub const APP_PERIOD_SECONDS: u32 = 30;

impl State {
    /// The token inside the app `id`, if it shows passcodes.
    pub fn app_token(&self, id: DeviceId) -> Option<&Arc<Device>> {
        self.app_tokens.get(&id)
    }

    /// The tokens inside the apps by which `user` may answer a request of `asker`.
    pub fn app_tokens_for<'a>(
        &'a self,
        asker: Asker,
        user: &'a User,
    ) -> impl Iterator<Item = (DeviceId, &'a Arc<Device>)> {
        self.devices_for(asker, user).filter_map(|(id, _)| Some((id, self.app_token(id)?)))
    }

    /// The device that makes the passcodes of `id`: the token inside an app, or the device itself.
    pub(crate) fn token_for(&self, asker: Asker, id: DeviceId) -> Option<&Arc<Device>> {
        let device = self.device_for(asker, id)?;
        Some(self.app_token(id).unwrap_or(device))
    }

    /// The same for a change.
    pub(crate) fn token_mut(&mut self, id: DeviceId) -> Option<&mut Device> {
        match self.app_tokens.contains_key(&id) {
            true => self.app_tokens.get_mut(&id).map(Arc::make_mut),
            false => self.device_mut(id),
        }
    }

    /// The device by which a login was accepted. An app's passcode is its token's, and no approval.
    pub(crate) fn shown_by(&self, accepted: Acceptance) -> Option<&Arc<Device>> {
        self.app_token_of(accepted).or_else(|| self.device(accepted.device()?))
    }

    /// The token inside an app, if a login was accepted by its passcode.
    pub(crate) fn app_token_of(&self, accepted: Acceptance) -> Option<&Arc<Device>> {
        if let Acceptance::Passcode(id) = accepted { self.app_token(id) } else { None }
    }

    /// All devices, and the tokens inside apps.
    pub(crate) fn devices_and_tokens(&self) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> {
        self.devices().chain(self.app_tokens.iter().map(|(&id, token)| (id, token)))
    }
}

/// Stores the key by which an app makes passcodes. The first one stays: the app keeps it as long as it
/// keeps its own key.
pub(crate) fn give(
    state: &mut State,
    at: Moment,
    id: DeviceId,
    key: &Sealed,
) -> Result<(), Refusal> {
    if key.as_bytes().len() > SEALED_BYTES_MAX {
        return Err(Refusal::KeyMalformed);
    }
    let app = state.device(id).filter(|device| matches!(device.kind, Kind::App { .. }));
    let app = app.ok_or(Refusal::DeviceUnknown)?;
    if state.app_token(id).is_none() {
        let kind = Kind::totp(key.clone(), Algorithm::Sha1, DIGITS_MIN, APP_PERIOD_SECONDS);
        let token = Device { kind, created: at.now, ..Device::clone(app) };
        state.app_tokens.insert(id, Arc::new(token));
    }
    Ok(())
}
