//! The passcodes of a hardware token: HOTP, RFC 4226.
//!
//! The harness has the keys of the tokens that it has enrolled. So it knows which passcode is
//! right, which one was used, and which counter an accepted passcode belongs to.

use hmac::{Hmac, KeyInit, Mac};
use sha1::Sha1;

use super::encoding;

/// Digits of every passcode. With eight digits, two counters of one look-ahead window almost never
/// have the same passcode. That would look like a passcode that was accepted twice.
const DIGITS: u32 = 8;

/// The key of one token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Key(Vec<u8>);

impl Key {
    /// Makes a key from these bytes.
    pub fn new(bytes: impl Into<Vec<u8>>) -> Self {
        Self(bytes.into())
    }

    /// The passcode for `counter`.
    pub fn passcode(&self, counter: u64) -> String {
        let number = self.truncated(counter) % 10_u32.pow(DIGITS);
        format!("{number:0width$}", width = DIGITS as usize)
    }

    /// Returns the key in base32, as the command line takes it.
    pub fn base32(&self) -> String {
        encoding::base32(&self.0)
    }

    /// Dynamic truncation, RFC 4226 section 5.3: 31 bits from where the last four bits point to.
    fn truncated(&self, counter: u64) -> u32 {
        let mut mac = match Hmac::<Sha1>::new_from_slice(&self.0) {
            Ok(mac) => mac,
            // HMAC takes a key of any length.
            Err(_) => return 0,
        };
        mac.update(&counter.to_be_bytes());
        let hash = mac.finalize().into_bytes();
        let offset = usize::from(hash.last().copied().unwrap_or(0) & 0xf);
        let taken = hash.iter().skip(offset).take(4);
        taken.fold(0_u32, |value, &byte| value << 8 | u32::from(byte)) & 0x7fff_ffff
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_values_of_rfc_4226_appendix_d_come_out() {
        let key = Key::new(*b"12345678901234567890");
        let truncated = [
            1_284_755_224,
            1_094_287_082,
            137_359_152,
            1_726_969_429,
            1_640_338_314,
            868_254_676,
            1_918_287_922,
            82_162_583,
            673_399_871,
            645_520_489,
        ];
        for (counter, value) in (0..).zip(truncated) {
            assert_eq!(key.truncated(counter), value);
        }
        assert_eq!(key.passcode(0), "84755224");
        assert_eq!(key.passcode(7), "82162583");
    }
}
