//! The node's part of the [guess budget](watchword_core::login::lockout::guess_budget): it tells typing errors from
//! guesses, and reads two consecutive passcodes when the budget is used up.

use std::sync::Arc;

use watchword_base::clock;
use watchword_core::command::Typed;
use watchword_core::factor::Passcode;
use watchword_core::id::DeviceId;
use watchword_core::user::device::{Device, Kind, Oath};
use watchword_keys::Keyring;

use super::passcode::{PasscodeMatch, TypedPin, generator, lengths, match_devices};
use crate::Error;
use crate::request::login_context::LoginContext;
use crate::retry::session_retry::repeated_passcode;

/// A passcode so many steps from the valid ones is a slow user's, or comes from a clock that is off by up to
/// an hour, or from a button that was pressed too often.
const STALE_STEPS: u32 = 125;

/// One way to read a text as two passcodes, and the PIN after them.
struct TwoPasscodes {
    first: Passcode,
    second: Passcode,
    pin: TypedPin,
}

impl LoginContext<'_> {
    /// Whether `typed` is nearly a valid passcode of one of the user's tokens, or was one a moment ago.
    pub(crate) fn is_typo(&self, keys: &Keyring, typed: &[u8]) -> Result<bool, Error> {
        let tokens = self.tokens();
        let mut is_typo = false;
        for (passcode, _) in self.readings(&tokens, typed) {
            let meant: Vec<_> = passcode.neighbours().collect();
            for (id, device) in tokens.iter() {
                let Kind::Oath { key, oath } = &device.kind else { continue };
                let generator =
                    generator(keys, *id, key, oath).map_err(|source| self.key_error(source))?;
                let mut valid = self.steps(oath, 0).map(|step| generator.passcode(step));
                is_typo |= valid.any(|valid| meant.iter().any(|it| it.as_str() == valid));
                is_typo |= self.steps(oath, STALE_STEPS).any(|it| generator.matches(&passcode, it));
            }
        }
        Ok(is_typo)
    }

    /// The valid time steps or counters of a token, and so many `more` around them.
    fn steps(&self, oath: &Oath, more: u32) -> impl Iterator<Item = u64> {
        let ranges: Vec<_> = match oath {
            Oath::Totp(token) => self.drift_rule.valid_steps(token, self.now, more).collect(),
            Oath::Hotp(token) => {
                let first = token.next_counter.saturating_sub(more.into());
                let ahead = self.settings.hotp_look_ahead() - 1 + u64::from(more);
                std::iter::once(first..=token.next_counter.saturating_add(ahead)).collect()
            }
        };
        ranges.into_iter().flatten()
    }

    /// Whether `typed` has the form of two of the user's passcodes.
    pub(crate) fn has_two_passcodes(&self, typed: &[u8]) -> bool {
        !self.two_passcodes(&self.tokens(), typed).is_empty()
    }

    /// Compares `typed` with two consecutive passcodes of one of `devices`. A match is that of the second.
    pub(super) fn match_two_passcodes(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        keys: &Keyring,
        typed: &[u8],
    ) -> Result<(PasscodeMatch, TypedPin), Error> {
        let key_error = |source| self.key_error(source);
        for TwoPasscodes { first, second, pin } in self.two_passcodes(devices, typed) {
            let repeated = repeated_passcode(self.previous_proof, devices, keys, &second);
            let repeated = repeated.map_err(key_error)?;
            let found = match repeated {
                Some(found) => found,
                None => {
                    match_devices(self, keys, devices, &second, clock::now()).map_err(key_error)?
                }
            };
            let PasscodeMatch::Fresh { device, moving_factor } = found else { continue };
            let token = devices.iter().find(|(id, _)| *id == device).map(|(_, token)| &token.kind);
            let (Some(Kind::Oath { key, oath }), Some(before)) =
                (token, moving_factor.checked_sub(1))
            else {
                continue;
            };
            let is_unused = match oath {
                Oath::Totp(token) => token.last_step < Some(before),
                Oath::Hotp(token) => token.next_counter <= before,
            };
            let is_first =
                generator(keys, device, key, oath).map_err(key_error)?.matches(&first, before);
            if is_first && (is_unused || repeated.is_some()) {
                self.note_typed(Typed::TwoPasscodes);
                return Ok((found, pin));
            }
        }
        Ok((PasscodeMatch::Wrong, None))
    }

    fn two_passcodes(
        &self,
        devices: &[(DeviceId, Arc<Device>)],
        typed: &[u8],
    ) -> Vec<TwoPasscodes> {
        let Ok(typed) = std::str::from_utf8(typed) else { return Vec::new() };
        let firsts = lengths(devices).into_iter().filter_map(|it| Passcode::split_first(typed, it));
        let both = firsts.flat_map(|(first, rest)| {
            let seconds = self.readings(devices, rest.as_bytes()).into_iter();
            seconds.map(move |(second, pin)| TwoPasscodes { first: first.clone(), second, pin })
        });
        both.collect()
    }
}
