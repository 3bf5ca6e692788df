//! Recovery codes: a sheet of paper for when everything else is lost. Each code works once.
//!
//! A code has 74 random bits, so its plain digest gives nothing away, and stays valid when the data
//! key is replaced. The scratch codes of other servers are short, so their digests have a key.

use super::Passcode;
use crate::id::DeviceId;
use crate::normalize::plain;
use crate::sha256::Sha256;

/// The digest of a code.
pub type RecoveryDigest = [u8; 32];

/// Letters and digits of a code, in base32 (RFC 4648 section 6).
pub const CODE_LETTERS: usize = 16;

/// What new codes are made of: base32 without the letters that look like digits on paper. Every
/// release takes such codes, and codes with the other letters still work.
const LEGIBLE: &[u8] = b"ACDEFHJKLMNPRTUVWXY234567";

/// The letters of a new code, from random bytes.
pub fn new_code(random: [u8; 16]) -> String {
    let base = LEGIBLE.len() as u128;
    let rests = std::iter::successors(Some(u128::from_be_bytes(random)), |rest| Some(rest / base));
    let letters = rests.filter_map(|rest| LEGIBLE.get(usize::try_from(rest % base).ok()?));
    letters.take(CODE_LETTERS).map(|letter| char::from(*letter)).collect()
}

/// The digest of a scratch code, under the secret `key` of its sheet.
pub fn scratch_digest(key: &[u8], code: &Passcode) -> RecoveryDigest {
    Sha256::new().chain_update(code.as_str()).chain_update(key).finalize()
}

/// A code that a user has typed, without its spaces and hyphens, and in one case.
#[derive(Clone, PartialEq, Eq)]
pub struct RecoveryCode(String);

impl RecoveryCode {
    /// The code in `typed`, whatever its case, spaces and hyphens. `None` if it is no code.
    pub fn parse(typed: &str) -> Option<Self> {
        if typed.len() > 128 {
            return None;
        }
        let typed = plain(typed);
        let letters = typed.chars().filter(|c| !c.is_whitespace() && *c != '-');
        let code: String = letters.map(|letter| letter.to_ascii_uppercase()).collect();
        let is_code = code.len() == CODE_LETTERS
            && code.bytes().all(|letter| matches!(letter, b'A'..=b'Z' | b'2'..=b'7'));
        is_code.then_some(Self(code))
    }

    /// Its digest on the sheet `device`.
    pub fn digest(&self, device: DeviceId) -> RecoveryDigest {
        Sha256::new().chain_update(device.0).chain_update(&self.0).finalize()
    }
}

impl std::fmt::Debug for RecoveryCode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryCode(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_code_has_no_letter_that_looks_like_a_digit() {
        let codes: Vec<_> = (0..=u8::MAX).map(|byte| new_code([byte; 16])).collect();
        assert!(codes.iter().all(|code| RecoveryCode::parse(code).is_some()));
        let letters: std::collections::BTreeSet<_> = codes.concat().chars().collect();
        assert_eq!(letters.len(), LEGIBLE.len());
        assert!("BGIOQSZ018".chars().all(|letter| !letters.contains(&letter)));
    }

    #[test]
    fn spelling_of_a_code_does_not_matter() {
        let code = RecoveryCode::parse("ABCD-EFGH-IJKL-2345").expect("a code");
        for typed in [" abcd efgh ijkl2345 ", "\u{200e}ABCD-EFGH-IJKL-٢٣٤٥"] {
            assert_eq!(RecoveryCode::parse(typed), Some(code.clone()));
        }
        for typed in
            ["", "ABCD-EFGH-IJKL-234", "ABCD-EFGH-IJKL-2341", "ABCD-EFGH-IJKL-23456", "123456"]
        {
            assert_eq!(RecoveryCode::parse(typed), None, "{typed:?}");
        }
        assert_ne!(code.digest(DeviceId([1; 16])), code.digest(DeviceId([2; 16])));
        assert_eq!(format!("{code:?}"), "RecoveryCode(..)");
    }
}
