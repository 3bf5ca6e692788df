//! The passcodes of a token. Another test compares this arithmetic with oathtool's.

use data_encoding::BASE32_NOPAD;
use watchword_core::factor::{Algorithm, Generator};
use watchword_core::sha256::sha256_of;

/// The key of an event-based token that the tests enrol, in base32.
pub struct HotpKey(pub &'static str);

impl HotpKey {
    /// Returns a key for `user`, because no two tokens can have the same. Alice has this one.
    pub fn of(&self, user: &str) -> Self {
        if user == "alice" {
            return Self(self.0);
        }
        let digest = sha256_of(&[self.0.as_bytes(), user.as_bytes()]);
        Self(BASE32_NOPAD.encode(&digest[..20]).leak())
    }

    /// Returns the passcode for `counter`.
    pub fn passcode(&self, counter: u64) -> String {
        let key = BASE32_NOPAD.decode(self.0.trim_end_matches('=').as_bytes()).expect("base32");
        Generator::new(&key, Algorithm::Sha1, 6).passcode(counter)
    }

    /// Returns a passcode that is wrong for every counter up to far beyond `counter`.
    pub fn wrong_passcode(&self, counter: u64) -> String {
        let right: Vec<String> = self.passcodes(0, counter + 200);
        let wrong = (0..1_000_000).map(|number| format!("{number:06}"));
        wrong.into_iter().find(|passcode| !right.contains(passcode)).expect("most are wrong")
    }

    /// Returns the passcodes of `count` counters, beginning with `first`.
    pub fn passcodes(&self, first: u64, count: u64) -> Vec<String> {
        (first..first + count).map(|counter| self.passcode(counter)).collect()
    }
}
