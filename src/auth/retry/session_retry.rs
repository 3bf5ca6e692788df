//! Clients that did not get the reply to an accepted login, and send the same login in a new
//! request.
//!
//! A node recognises a copy of a request by its id, and a new request of the same login by its
//! session. If the client describes each session differently, and has signed the request, the login
//! may show its passcode again. This node only finds that out. `apply` decides whether the passcode
//! counts, and checks everything else as for any login.

use std::sync::Arc;

use watchword_core::command::{LoginClaim, Proof};
use watchword_core::factor::Passcode;
use watchword_core::factor::recovery::RecoveryCode;
use watchword_core::id::{DeviceId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::login::challenge::open_challenge::LoginMark;
use watchword_core::mutant::Mutant;
use watchword_core::user::device::Device;
use watchword_keys::{KeyError, Keyring};

use crate::factor::passcode::PasscodeMatch;
use crate::retry::Retries;
use crate::{Error, Request, generator};

impl Retries {
    /// The mark of the login that an attempt belongs to, if the client may send that login again.
    pub(crate) fn session_of(
        &self,
        request: &Request,
        attempt: &LoginClaim,
    ) -> Result<Option<LoginMark>, Error> {
        let user = attempt.user.filter(|_| attempt.finding.typed().is_some());
        user.map_or(Ok(None), |user| self.session_mark(request, user))
    }

    /// The second factor that was typed for the login of `request`, if that login was accepted a
    /// moment ago.
    pub(crate) fn previous_proof(
        &self,
        request: &Request,
        user: UserId,
    ) -> Result<Option<Proof>, Error> {
        let Some(mark) = self.session_mark(request, user)? else { return Ok(None) };
        Ok(self.decider.look(|state| {
            // `apply` decides whether that was too long ago.
            state.accepted_logins().get(&mark, state.time()).map(|login| login.second)
        }))
    }

    /// The mark that requests of the same login share. `None`: the client describes several
    /// sessions alike, or the description is not protected.
    fn session_mark(&self, request: &Request, user: UserId) -> Result<Option<LoginMark>, Error> {
        if request.bind.is_some() {
            return self.burst_mark(request, user);
        }
        let session = request.session.as_ref().filter(|session| session.is_unique);
        let (Asker::Client(client), Some(session)) = (request.asker, session) else {
            return Ok(None);
        };
        let digest: &[u8] = if Mutant::RepeatForOthers.is_active() { &[] } else { &session.digest };
        let mark = self.keys.short_digest("session", &[&client.0, &user.0, digest]);
        mark.map(Some).map_err(Error::Challenge)
    }

    /// The mark that a user's binds from one address share, if their client may repeat a passcode. Each
    /// bind must show the password itself, so nothing derived from it gets into the log.
    fn burst_mark(&self, request: &Request, user: UserId) -> Result<Option<LoginMark>, Error> {
        let Asker::Client(client) = request.asker else { return Ok(None) };
        let window_ms =
            self.decider.look(|state| Some(state.client(client)?.ldap()?.passcode_window_ms()));
        if window_ms.is_none_or(|ms| ms == 0) || request.remote.is_empty() {
            return Ok(None);
        }
        let parts = [&client.0, &user.0, request.remote.as_bytes()];
        self.keys.short_digest("burst", &parts).map(Some).map_err(Error::Challenge)
    }
}

/// Whether the user has typed `passcode` `before`, and one of `devices` makes it.
pub(crate) fn repeated_passcode(
    before: Option<Proof>,
    devices: &[(DeviceId, Arc<Device>)],
    keys: &Keyring,
    passcode: &Passcode,
) -> Result<Option<PasscodeMatch>, KeyError> {
    let Some(Proof::Passcode { device, moving_factor }) = before else { return Ok(None) };
    let token = devices.iter().find(|(id, _)| *id == device).map(|(_, token)| token);
    let Some((key, oath)) = token.and_then(|token| token.key().zip(token.oath())) else {
        return Ok(None);
    };
    let is_same = generator(keys, device, key, oath)?.matches(passcode, moving_factor);
    Ok(is_same.then_some(PasscodeMatch::Fresh { device, moving_factor }))
}

/// Whether the user has typed `code` `before`. A used code is on no sheet any more.
pub(crate) fn repeated_code(before: Option<Proof>, code: &RecoveryCode) -> Option<Proof> {
    before.filter(|before| match *before {
        Proof::Recovery { device, code: digest } => code.digest(device) == digest,
        _ => false,
    })
}
