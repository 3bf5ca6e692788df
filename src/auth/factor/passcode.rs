//! Passcodes and recovery codes: finds the device that the typed text belongs to.
//!
//! The state that this reads may be old, so a match decides nothing: `apply` checks it.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_base::clock;
use watchword_core::client::PasscodeInput;
use watchword_core::command::Proof;
use watchword_core::factor::recovery::{RecoveryCode, scratch_digest};
use watchword_core::factor::{DIGITS_MAX, DIGITS_MIN, Generator, Passcode, hotp, totp};
use watchword_core::id::DeviceId;
use watchword_core::limits::PIN_DIGITS;
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_core::user::recovery::AccessPass;
use watchword_keys::{KeyError, Keyring, Owner};
use zeroize::Zeroizing;

use crate::Error;
use crate::factor::credential_split;
use crate::factor::credential_split::AppendedPasscode;
use crate::factor::imported_pin;
use crate::request::login_context::LoginContext;
use crate::retry::session_retry::{repeated_code, repeated_passcode};

/// The result of comparing a passcode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PasscodeMatch {
    /// The right one for this device at this time step or counter.
    Fresh {
        /// The device.
        device: DeviceId,
        /// Time step or counter.
        moving_factor: u64,
    },
    /// It was right once, but it was used, or a later one was.
    Used,
    /// It belongs to none of the user's devices.
    Wrong,
    /// It was denied before, and was not compared again.
    Repeated,
}

/// A PIN as it was typed.
pub(crate) type TypedPin = Option<Zeroizing<Vec<u8>>>;

impl LoginContext<'_> {
    /// Compares the typed passcode with the user's tokens that the client allows. Also returns the
    /// PIN that was typed after it.
    pub(crate) fn match_passcode(
        &self,
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<(PasscodeMatch, TypedPin), Error> {
        self.match_passcode_of(&self.tokens(), keys, typed)
    }

    /// The same with `devices`.
    pub(crate) fn match_passcode_of(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<(PasscodeMatch, TypedPin), Error> {
        if self.earlier_denial(keys, typed)?.is_some() {
            return Ok((PasscodeMatch::Repeated, None));
        }
        if self.is_budget_spent {
            return self.match_two_passcodes(devices, keys, typed);
        }
        let readings = self.readings(devices, typed);
        for (passcode, pin) in &readings {
            let repeated = repeated_passcode(self.previous_proof, devices, keys, passcode);
            if let Some(found) = repeated.map_err(|source| self.key_error(source))? {
                return Ok((found, pin.clone()));
            }
        }
        // No reading is compared with the present passcodes: a repetition that does not count as a
        // failure must have no chance to be right.
        for (passcode, _) in &readings {
            if self.is_stored(devices, keys, passcode).map_err(|source| self.key_error(source))? {
                return Ok((PasscodeMatch::Used, None));
            }
        }
        let mut best = PasscodeMatch::Wrong;
        for (passcode, pin) in readings {
            let found = match_devices(self, keys, devices, &passcode, clock::now());
            match found.map_err(|source| self.key_error(source))? {
                PasscodeMatch::Wrong | PasscodeMatch::Repeated => {}
                PasscodeMatch::Used => best = PasscodeMatch::Used,
                fresh @ PasscodeMatch::Fresh { .. } => return Ok((fresh, pin)),
            }
        }
        Ok((best, None))
    }

    /// Whether `passcode` is one that the client has accepted, and may have stored with the password.
    fn is_stored(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        keys: &Keyring,
        passcode: &Passcode,
    ) -> Result<bool, KeyError> {
        for (id, device) in devices {
            let mut stored =
                self.stored_passcodes.iter().filter(|(token, _)| token == id).peekable();
            if let (Kind::Oath { key, oath }, Some(_)) = (&device.kind, stored.peek()) {
                let generator = generator(keys, *id, key, oath)?;
                if stored.any(|&(_, moving_factor)| generator.matches(passcode, moving_factor)) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// The ways to read `typed` as a passcode of one of `devices`, with the user's PIN.
    pub(crate) fn readings(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        typed: &[u8],
    ) -> Vec<(Passcode, TypedPin)> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Vec::new() };
        match &self.user.pin {
            None => Passcode::parse(typed).map(|passcode| (passcode, None)).into_iter().collect(),
            Some(pin) if pin.is_imported() => {
                let splits = |length| imported_pin::splits(typed, length);
                lengths(devices).into_iter().flat_map(splits).collect()
            }
            Some(_) => {
                lengths(devices).into_iter().filter_map(|length| with_pin(typed, length)).collect()
            }
        }
    }

    /// Whether `typed` has the form of one of the user's passcodes or recovery codes, so that
    /// comparing it tests a guess.
    pub(crate) fn could_be_code(&self, typed: &[u8]) -> bool {
        let (devices, text) = (self.tokens(), String::from_utf8_lossy(typed));
        devices.iter().any(|(_, device)| match device.kind {
            Kind::Oath { .. } if self.is_budget_spent => self.has_two_passcodes(typed),
            Kind::Oath { .. } => !self.readings(&devices, typed).is_empty(),
            Kind::ScratchCodes { .. } => Passcode::parse(&text).is_some(),
            _ => device.codes().is_some() && RecoveryCode::parse(&text).is_some(),
        })
    }

    /// Whether `typed` is the last passcode that a TOTP token has used, or an earlier one from `since` on.
    pub(crate) fn is_spent(
        &self,
        keys: &Keyring,
        typed: &[u8],
        since: Timestamp,
    ) -> Result<bool, Error> {
        let tokens = self.tokens();
        let readings = self.readings(&tokens, typed);
        for (id, device) in tokens.iter() {
            let Kind::Oath { key, oath: oath @ Oath::Totp(token) } = &device.kind else { continue };
            let Some(last) = token.last_step else { continue };
            let generator =
                generator(keys, *id, key, oath).map_err(|source| self.key_error(source))?;
            let valid_then = self.drift_rule.valid_steps(token, since, 0);
            let first = valid_then.fold(last, |first, steps| first.min(*steps.start()));
            if (first..=last)
                .any(|step| readings.iter().any(|(code, _)| generator.matches(code, step)))
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The devices and the tokens inside apps.
    pub(crate) fn tokens(&self) -> Cow<'_, [(DeviceId, Arc<Device>)]> {
        match self.app_tokens.is_empty() {
            true => Cow::Borrowed(self.devices.as_slice()),
            false => Cow::Owned([&self.devices[..], &self.app_tokens[..]].concat()),
        }
    }

    /// Whether the user has a token that the client allows. One inside an app does not count: its
    /// user is asked in the app, and rarely types a passcode.
    pub(crate) fn has_token(&self) -> bool {
        self.devices.iter().any(|(_, device)| device.oath().is_some())
    }

    /// The typed text, read as a texted passcode and the PIN after it. `None` if it is something
    /// else.
    pub(crate) fn texted(&self, typed: &[u8]) -> Option<(Passcode, TypedPin)> {
        let typed = std::str::from_utf8(typed).ok()?;
        match &self.user.pin {
            None => Passcode::parse(typed).map(|passcode| (passcode, None)),
            Some(pin) if pin.is_imported() => imported_pin::pin_last(typed, DIGITS_MIN),
            Some(_) => with_pin(typed, DIGITS_MIN),
        }
    }

    /// The typed recovery code or scratch code, if it is on one of the user's sheets, or the user's pass.
    pub(crate) fn recovery(&self, keys: &Keyring, typed: &[u8]) -> Result<Option<Proof>, Error> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Ok(None) };
        let Some(code) = RecoveryCode::parse(typed) else { return self.scratch_code(keys, typed) };
        let digest = AccessPass::digest_of(&code, self.id);
        let pass = Proof::AccessPass { digest };
        if self.access_pass == Some(digest) || self.previous_proof == Some(pass) {
            return Ok(Some(pass));
        }
        let found = self.devices.iter().find_map(|&(device, ref sheet)| {
            let code = code.digest(device);
            sheet.codes()?.contains(&code).then_some(Proof::Recovery { device, code })
        });
        Ok(found.or_else(|| repeated_code(self.previous_proof, &code)))
    }

    fn scratch_code(&self, keys: &Keyring, typed: &str) -> Result<Option<Proof>, Error> {
        if self.earlier_denial(keys, typed.as_bytes())?.is_some() {
            return Ok(None);
        }
        let Some(typed) = Passcode::parse(typed) else { return Ok(None) };
        for &(device, ref sheet) in &self.devices {
            let Kind::ScratchCodes { key, codes } = &sheet.kind else { continue };
            let key = keys.open(Owner::DeviceKey(device), key);
            let code = scratch_digest(&key.map_err(|source| self.key_error(source))?, &typed);
            let proof = Proof::Recovery { device, code };
            if codes.contains(&code) || self.previous_proof == Some(proof) {
                return Ok(Some(proof));
            }
        }
        Ok(None)
    }

    /// Finds the passcode at the end of the typed text. The user's passcodes may have several
    /// lengths; a right one is preferred.
    pub(crate) fn appended_passcode(
        &self,
        keys: &Keyring,
    ) -> Result<Option<AppendedPasscode>, Error> {
        let input = self.request.policy.passcode_input;
        if !matches!(input, PasscodeInput::Appended | PasscodeInput::Auto) {
            return Ok(None);
        }
        let typed = self.request.credential.typed();
        let pins = match &self.user.pin {
            None => 0..=0,
            // Its length is not known.
            Some(pin) if pin.is_imported() => PIN_DIGITS,
            Some(pin) => pin.digits..=pin.digits,
        };
        // A user without a token that the client allows may type a passcode all the same.
        let shortest = credential_split::appended(typed, usize::from(DIGITS_MIN));
        let mut missed = Vec::new();
        let count = 1 + u8::from(self.is_budget_spent);
        let passcodes = lengths(&self.tokens()).into_iter().rev().map(|length| count * length);
        for length in passcodes.flat_map(|length| pins.clone().map(move |pin| length + pin)) {
            let length = usize::from(length);
            let Some(at) = credential_split::appended(typed, length) else { continue };
            if !self.compares_blindly {
                // The password is checked first, without the digits, whether they are right or not.
                return Ok(Some(AppendedPasscode { at, is_right: self.has_token() }));
            }
            let digits = typed.get(at..).unwrap_or_default();
            let (found, _) = self.match_passcode(keys, digits)?;
            if found != PasscodeMatch::Wrong {
                return Ok(Some(AppendedPasscode { at, is_right: true }));
            }
            missed.push(at);
        }
        let candidate = missed.first().copied().or(shortest);
        let has_scratch_codes =
            self.devices.iter().any(|(_, device)| matches!(device.kind, Kind::ScratchCodes { .. }));
        for length in
            (DIGITS_MIN..=DIGITS_MAX).filter(|_| has_scratch_codes && self.compares_blindly)
        {
            let Some(at) = credential_split::appended(typed, usize::from(length)) else { continue };
            if self.recovery(keys, typed.get(at..).unwrap_or_default())?.is_some() {
                return Ok(Some(AppendedPasscode { at, is_right: true }));
            }
            missed.push(at);
        }
        // The password is checked with one split only. A guess of another length looks like a wrong password.
        if missed.iter().any(|at| Some(*at) != candidate) {
            self.note_missed_code();
        }
        Ok(candidate.map(|at| AppendedPasscode { at, is_right: false }))
    }
}

/// Looks for `passcode` on all of a user's `devices` at `now`. A fresh match on any device wins
/// over a used one on another.
pub(super) fn match_devices(
    context: &LoginContext<'_>,
    keys: &Keyring,
    devices: &[(DeviceId, Arc<Device>)],
    passcode: &Passcode,
    now: Timestamp,
) -> Result<PasscodeMatch, KeyError> {
    let mut best = PasscodeMatch::Wrong;
    for &(id, ref device) in devices {
        let Kind::Oath { key, oath } = &device.kind else { continue };
        let generator = generator(keys, id, key, oath)?;
        match match_device(context, id, oath, &generator, passcode, now) {
            PasscodeMatch::Wrong | PasscodeMatch::Repeated => {}
            PasscodeMatch::Used => best = PasscodeMatch::Used,
            fresh @ PasscodeMatch::Fresh { .. } => return Ok(fresh),
        }
    }
    Ok(best)
}

fn match_device(
    context: &LoginContext<'_>,
    device: DeviceId,
    oath: &Oath,
    generator: &Generator,
    passcode: &Passcode,
    now: Timestamp,
) -> PasscodeMatch {
    match oath {
        Oath::Totp(token) => {
            let mut best = PasscodeMatch::Wrong;
            for steps in context.drift_rule.valid_steps(token, now, 0) {
                match totp::find(generator, passcode, steps, token.last_step) {
                    Some(totp::Match::New(step)) => {
                        return PasscodeMatch::Fresh { device, moving_factor: step };
                    }
                    Some(totp::Match::Used) => best = PasscodeMatch::Used,
                    None => {}
                }
            }
            best
        }
        Oath::Hotp(token) => {
            let unsynced = context.unsynced_tokens.iter().find(|(id, _)| *id == device);
            let window = unsynced.map_or_else(|| context.settings.hotp_look_ahead(), |it| it.1);
            match hotp::find(generator, passcode, token.next_counter, window) {
                Some(counter) => PasscodeMatch::Fresh { device, moving_factor: counter },
                None if hotp::is_used(generator, passcode, token.next_counter, window) => {
                    PasscodeMatch::Used
                }
                None => PasscodeMatch::Wrong,
            }
        }
    }
}

/// The generator of a device's passcodes.
pub fn generator(
    keys: &Keyring,
    id: DeviceId,
    key: &Sealed,
    oath: &Oath,
) -> Result<Generator, KeyError> {
    let key = keys.open(Owner::DeviceKey(id), key)?;
    Ok(Generator::new(&key, oath.algorithm(), oath.digits()))
}

/// How many digits the tokens' passcodes have.
pub(super) fn lengths(devices: &[(DeviceId, Arc<Device>)]) -> BTreeSet<u8> {
    devices.iter().filter_map(|(_, device)| Some(device.oath()?.digits())).collect()
}

/// Reads a passcode of `length` digits, and the PIN after it.
fn with_pin(typed: &str, length: u8) -> Option<(Passcode, TypedPin)> {
    let (passcode, pin) = Passcode::parse_with_pin(typed, length)?;
    Some((passcode, Some(Zeroizing::new(pin.into_bytes()))))
}
