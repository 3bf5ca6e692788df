//! Passcodes that apps show, for a phone without a connection.
//!
//! An app that shows passcodes is a token as well as an app. Its token is a record of its own with the
//! id of the app, so that everything that counts for tokens counts for it: how far its clock may be
//! off, and that no passcode is accepted twice. Clients that do not take the passcodes of tokens do not
//! take these either.

use std::sync::Arc;

use crate::id::DeviceId;
use crate::login::attempt::{Acceptance, Asker};
use crate::state::State;
use crate::user::User;
use crate::user::device::Device;

/// How long an app shows a passcode, in seconds.
pub const APP_PERIOD_SECONDS: u32 = 30;

impl State {
    /// The token inside the app `id`, if it shows passcodes.
    pub fn app_token(&self, id: DeviceId) -> Option<&Arc<Device>> {
        self.device(id)?.token.as_ref()
    }

    /// The tokens inside the apps by which `user` may answer a request of `asker`.
    pub fn app_tokens_for<'a>(
        &'a self,
        asker: Asker,
        user: &'a User,
    ) -> impl Iterator<Item = (DeviceId, &'a Arc<Device>)> {
        self.devices_for(asker, user)
            .filter_map(move |(id, device)| Some((id, self.token_inside(asker, id, device)?)))
    }

    /// The device that makes the passcodes of `id`: the token inside an app, or the device itself.
    pub(crate) fn token_for(&self, asker: Asker, id: DeviceId) -> Option<&Arc<Device>> {
        let device = self.device_for(asker, id)?;
        Some(self.token_inside(asker, id, device).unwrap_or(device))
    }

    /// [`State::app_token`] of a `device` that was found for `asker`.
    fn token_inside<'a>(
        &'a self,
        asker: Asker,
        id: DeviceId,
        device: &'a Device,
    ) -> Option<&'a Arc<Device>> {
        // The device of a trial is a copy.
        if let Asker::Trial(_) = asker { self.app_token(id) } else { device.token.as_ref() }
    }

    /// The same for a change.
    pub(crate) fn token_mut(&mut self, id: DeviceId) -> Option<&mut Device> {
        self.device_mut(id).map(Device::token_mut)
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
        self.devices().chain(self.app_tokens())
    }

    /// The tokens inside apps, by the ids of these apps.
    pub(crate) fn app_tokens(&self) -> impl Iterator<Item = (DeviceId, &Arc<Device>)> {
        self.devices().filter_map(|(id, app)| Some((id, app.token.as_ref()?)))
    }
}
