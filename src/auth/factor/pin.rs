//! PINs: which ones a user may choose, and whether a typed one is right.

use watchword_core::command::NewPin;
use watchword_core::factor::digits;
use watchword_core::factor::pin::is_weak;
use watchword_core::id::{ChallengeId, UserId};
use watchword_core::limits::PIN_DIGITS;
use watchword_core::user::Pin;
use watchword_keys::Owner;
use zeroize::Zeroizing;

use crate::factor::passcode::TypedPin;
use crate::{Error, Factors, hash_password};

/// Why digits cannot be a user's next PIN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PinError {
    /// They are too few or too many.
    #[error("the PIN must be {min} to {max} digits")]
    Length {
        /// Fewest.
        min: u64,
        /// Most.
        max: u8,
    },
    /// An attacker would guess them first.
    #[error(
        "the PIN cannot contain 3 sequential or repeated digits, or 4 consecutive digits of the \
         phone number"
    )]
    Weak,
    /// They are the present PIN, or an earlier one.
    #[error("this PIN was used before")]
    Used,
}

impl Factors {
    /// Whether the settings allow `pin` as the user's next PIN.
    ///
    /// # Errors
    /// When `pin` cannot be compared with earlier PINs.
    pub async fn try_pin(&self, user: UserId, pin: &str) -> Result<Result<(), PinError>, Error> {
        let state = self.decider.state();
        let Some(record) = state.user(user) else { return Ok(Ok(())) };
        let settings = state.settings();
        let (min, max) = (settings.pin_digits_min(), *PIN_DIGITS.end());
        if !(min..=u64::from(max)).contains(&(pin.len() as u64)) {
            return Ok(Err(PinError::Length { min, max }));
        }
        let phones = state.devices_of(record).filter_map(|(_, device)| device.phone());
        if settings.pin_weak() == 0 && is_weak(pin, phones.map(|phone| &*phone.number)) {
            return Ok(Err(PinError::Weak));
        }
        // The present PIN is never allowed, whatever the settings say.
        let known = usize::try_from(settings.pin_history()).unwrap_or(usize::MAX).saturating_add(1);
        for hash in record.pin.iter().flat_map(|pin| pin.hashes()).take(known) {
            let hash = self.keys.open(Owner::UserPin(user), hash).map_err(Error::Challenge)?;
            let typed = Zeroizing::new(pin.as_bytes().to_vec());
            if self.passwords.verify(typed, Some(hash)).await? {
                return Ok(Err(PinError::Used));
            }
        }
        Ok(Ok(()))
    }

    /// Hashes and seals a PIN for the log.
    ///
    /// # Errors
    /// When it cannot be hashed or sealed.
    pub async fn hashed_pin(
        &self,
        user: UserId,
        pin: &Zeroizing<String>,
        is_temporary: bool,
    ) -> Result<NewPin, Error> {
        let clear = pin.clone();
        let hash = watchword_cluster::off_thread(move || hash_password(clear.as_bytes())).await;
        let hash = hash.ok().and_then(Result::ok).ok_or(Error::Password)?;
        let hash = self.keys.seal(Owner::UserPin(user), hash.as_bytes());
        let digits = u8::try_from(pin.len()).unwrap_or(u8::MAX);
        Ok(NewPin { hash: hash.map_err(Error::Challenge)?, digits, is_temporary })
    }

    /// The digest of a new PIN. It is kept until the user types the PIN again.
    pub(crate) fn new_pin_digest(&self, id: ChallengeId, pin: &str) -> Result<[u8; 16], Error> {
        self.keys.short_digest("new PIN", &[&id.0, pin.as_bytes()]).map_err(Error::Challenge)
    }

    /// Whether `typed` is the user's PIN.
    pub(crate) async fn is_pin(
        &self,
        user: UserId,
        pin: &Pin,
        typed: TypedPin,
    ) -> Result<bool, Error> {
        let Some(typed) = typed else { return Ok(false) };
        // Other text is no PIN, but comparing it takes the same time.
        let pin_typed = std::str::from_utf8(&typed).ok().and_then(digits);
        // In an imported PIN, a hyphen or a blank may count.
        let pin_typed = pin_typed.filter(|_| !pin.is_imported());
        let typed = pin_typed.map_or(typed, |digits| Zeroizing::new(digits.into_bytes()));
        let hash = self.keys.open(Owner::UserPin(user), &pin.hash);
        let hash = hash.map_err(Error::Challenge)?;
        self.passwords.verify(typed, Some(hash)).await
    }
}
