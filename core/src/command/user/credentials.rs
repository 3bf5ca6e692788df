//! Passwords and PINs that commands set.

use crate::command::{Moment, Refusal};
use crate::limits::{PIN_DIGITS, PINS_REMEMBERED};
use crate::sealed::Sealed;
use crate::user::{Password, Pin, User};

/// A local password to set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPassword {
    /// Its argon2id hash, sealed for the user's id.
    pub hash: Sealed,
    /// Its NT hash, sealed for the user's id, if the user may log in by MS-CHAPv2. An administrator
    /// who sets another password must ask for this again.
    pub nt_hash: Option<Sealed>,
    /// Whether the user must choose another at the next sign-in.
    pub is_temporary: bool,
}

impl NewPassword {
    /// A password that does not work for MS-CHAPv2.
    pub fn new(hash: Sealed) -> Self {
        Self { hash, nt_hash: None, is_temporary: false }
    }

    /// Its sealed hashes.
    pub(super) fn seals(&self) -> impl Iterator<Item = &Sealed> {
        std::iter::once(&self.hash).chain(&self.nt_hash)
    }

    /// The record of this password when it is set at `at`.
    pub(super) fn set(&self, at: Moment) -> Box<Password> {
        let Self { hash, nt_hash, is_temporary } = self.clone();
        Box::new(Password { hash, nt_hash, revision: at.index, is_temporary })
    }
}

/// Gives `user` a `new` password, or none. Attempts before `next_attempt` relied on the earlier one.
pub(super) fn set_password(
    user: &mut User,
    new: Option<&NewPassword>,
    at: Moment,
    next_attempt: u64,
) {
    user.password = new.map(|password| password.set(at));
    user.password_lockout.clear();
    if let Some(pin) = &mut user.pin {
        pin.renewable_from = next_attempt;
    }
}

/// A PIN to set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPin {
    /// Its argon2id hash, sealed for the user's id.
    pub hash: Sealed,
    /// How many digits it has.
    pub digits: u8,
    /// Whether the user must choose another at the next login.
    pub is_temporary: bool,
}

/// The new PIN, together with the hashes of earlier ones.
pub(super) fn next_pin(user: &User, new: &NewPin, at: Moment) -> Result<Box<Pin>, Refusal> {
    let NewPin { hash, digits, is_temporary } = new.clone();
    if !PIN_DIGITS.contains(&digits) {
        return Err(Refusal::PinMalformed);
    }
    let before = user.pin.iter().flat_map(|pin| pin.hashes().cloned());
    let earlier = before.take(PINS_REMEMBERED).collect();
    let (revision, set) = (at.index, at.now);
    let renewable_from = user.pin.as_ref().map_or(0, |pin| pin.renewable_from);
    Ok(Box::new(Pin { hash, digits, revision, set, is_temporary, renewable_from, earlier }))
}
