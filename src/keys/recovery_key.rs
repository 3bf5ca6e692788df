//! The secret that encrypts backups: a generated key, or a passphrase that an administrator has chosen.

use std::fmt;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::BASE32_NOPAD_VISUAL;
use watchword_base::random;
use watchword_core::sealed::Sealed;
use zeroize::Zeroizing;

use crate::{DataKey, KeyError, Owner, PassphraseKey};

/// Tells a generated key from a passphrase.
const PREFIX: &str = "WWRK";
const RANDOM_BYTES: usize = 20;
const GROUP_CHARS: usize = 4;

/// A recovery key. A generated one is the same key in any case, and with any spaces or dashes.
#[derive(Clone)]
pub struct RecoveryKey {
    text: Zeroizing<Vec<u8>>,
    is_generated: bool,
}

impl RecoveryKey {
    /// A new key with 160 random bits.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn generate() -> Result<Self, KeyError> {
        Ok(Self::of_random(&*Zeroizing::new(random::bytes::<RANDOM_BYTES>()?)))
    }

    /// The key that somebody has typed, or that the state holds.
    pub fn from_passphrase(passphrase: &[u8]) -> Self {
        match random_part(passphrase) {
            Some(random) => Self::of_random(&random),
            None => Self { text: Zeroizing::new(passphrase.to_vec()), is_generated: false },
        }
    }

    fn of_random(random: &[u8]) -> Self {
        let digits = Zeroizing::new(BASE32_NOPAD_VISUAL.encode(random));
        let mut text = Zeroizing::new(PREFIX.as_bytes().to_vec());
        for group in digits.as_bytes().chunks(GROUP_CHARS) {
            text.push(b'-');
            text.extend_from_slice(group);
        }
        Self { text, is_generated: true }
    }

    /// The key as it is shown and stored.
    pub fn as_bytes(&self) -> &[u8] {
        &self.text
    }

    /// Whether it was generated.
    pub fn is_generated(&self) -> bool {
        self.is_generated
    }

    /// Seals it for the state, under the next data key.
    ///
    /// # Errors
    /// When no random bytes can be drawn.
    pub fn seal_under(&self, next: &DataKey) -> Result<Sealed, KeyError> {
        next.sealing.seal(Owner::BackupPassphrase, &self.text)
    }

    /// Whether `typed` is this key.
    pub fn matches(&self, typed: &[u8]) -> bool {
        verify_slices_are_equal(&self.text, &Self::from_passphrase(typed).text).is_ok()
    }

    /// The key for the files with this `salt`. Only a passphrase can be guessed, and takes argon2's time.
    ///
    /// # Errors
    /// When the salt is too short.
    pub fn derive(&self, salt: &[u8]) -> Result<PassphraseKey, KeyError> {
        if !self.is_generated {
            return PassphraseKey::derive(&self.text, salt);
        }
        let secret = Zeroizing::new([&self.text, salt].concat());
        PassphraseKey::of_random_secret("watchword recovery key", &secret)
    }
}

impl fmt::Debug for RecoveryKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RecoveryKey(..)")
    }
}

/// The random bytes of a generated key. Word processors put other dashes and spaces into a text.
fn random_part(typed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
    let letters = typed.iter().filter(|byte| byte.is_ascii_alphanumeric());
    let letters = Zeroizing::new(letters.map(u8::to_ascii_uppercase).collect::<Vec<u8>>());
    let random = BASE32_NOPAD_VISUAL.decode(letters.strip_prefix(PREFIX.as_bytes())?).ok()?;
    Some(Zeroizing::new(random)).filter(|random| random.len() == RANDOM_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_key_matches_as_users_copy_it() {
        let key = RecoveryKey::generate().expect("a key");
        let shown = String::from_utf8(key.as_bytes().to_vec()).expect("text");
        for typed in [
            shown.to_lowercase(),
            shown.replace('-', ""),
            shown.replace('-', " \u{2013} "),
            shown.replace('O', "0").replace('I', "1"),
            format!("\u{feff}{shown}\r\n"),
        ] {
            assert!(key.matches(typed.as_bytes()), "{typed}");
        }
        assert!(!key.matches(RecoveryKey::generate().expect("a key").as_bytes()));
        assert!(!key.matches(&key.as_bytes()[..shown.len() - 1]));
    }

    #[test]
    fn passphrase_matches_only_exactly() {
        let key = RecoveryKey::from_passphrase(b"correct horse");
        assert!(key.matches(b"correct horse") && !key.is_generated());
        assert!(!key.matches(b"Correct horse") && !key.matches(b"correcthorse"));
    }
}
