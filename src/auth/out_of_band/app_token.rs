//! Apps that show passcodes, for a phone without a connection.
//!
//! The app makes the key and hands it over once, signed like everything that it says. No node ever
//! sends such a key to anybody.

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::BASE64;
use watchword_base::compiled_here;
use watchword_core::Applied;
use watchword_core::command::GiveAppKey;
use watchword_core::id::DeviceId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_keys::{KeyError, Owner};

use crate::out_of_band::app::check_time;
use crate::{AppError, Prompts};

/// Octets of such a key, as RFC 4226 section 4 advises for HMAC-SHA-1.
const KEY_BYTES: usize = 20;

/// What an app signs when it hands over the key of its passcodes.
pub fn app_key_text(device: DeviceId, time: Timestamp, key: &[u8]) -> String {
    format!("watchword app 1\npasscodes\n{device}\n{}\n{}", time.0, BASE64.encode(key))
}

impl Prompts {
    /// Takes the key by which an app makes passcodes.
    ///
    /// # Errors
    /// When the app is unknown, has not signed this, or has another key already.
    #[compiled_here]
    pub async fn take_app_key(
        &self,
        device: DeviceId,
        time: Timestamp,
        key: &[u8],
        signature: &[u8],
    ) -> Result<(), AppError> {
        check_time(time)?;
        if key.len() != KEY_BYTES {
            return Err(AppError::Malformed("the passcode key must be 20 bytes"));
        }
        self.verify_app_signature(device, signature, &app_key_text(device, time, key)).await?;
        if self.is_app_key(device, key)?.is_none() {
            let counts = |state: &State| state.device(device).is_some();
            if !self.decider.look(counts) {
                return Err(AppError::Malformed("passcodes are not enabled for this app yet"));
            }
            let key = self.keys.seal(Owner::DeviceKey(device), key)?;
            match self.decider.propose(GiveAppKey { device, key }.into()).await? {
                Applied::Done => {}
                Applied::Refused(refusal) => return Err(AppError::Refused(refusal)),
                _ => return Err(AppError::UnexpectedResult),
            }
        }
        // The app may have got no answer before, and asks again with the same key. The first key
        // counts, whoever was the fastest.
        match self.is_app_key(device, key)? {
            Some(true) => Ok(()),
            _ => Err(AppError::Malformed("this app already has a different passcode key")),
        }
    }

    /// Whether the passcodes of an app are made by `key`. `None`: it shows none.
    fn is_app_key(&self, device: DeviceId, key: &[u8]) -> Result<Option<bool>, KeyError> {
        let held = self.decider.look(|state| state.app_token(device)?.key().cloned());
        let open = |held| self.keys.open(Owner::DeviceKey(device), &held);
        let held = held.map(open).transpose()?;
        Ok(held.map(|held| verify_slices_are_equal(&held, key).is_ok()))
    }
}
