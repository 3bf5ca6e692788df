//! What the state remembers of imports.
//!
//! A file outlives its import, and still describes each token as it was. So the state recognises what
//! has come from a file, also after it was deleted, and knows how much of it is used up.

use sha1::{Digest, Sha1};

use crate::factor::{Algorithm, totp};
use crate::id::UserId;
use crate::sha256::{Sha256, sha256};
use crate::state::State;
use crate::time::Timestamp;
use crate::user::device::{Device, Oath, Totp};

/// Identifies a token, a phone or a set of scratch codes in all files that hold it.
///
/// No data key goes into it, so it survives a new one. It says no more about a key than a few
/// passcodes do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fingerprint(pub [u8; 32]);

impl Fingerprint {
    /// That of a token. Only the key counts, because some formats lack the owner or the hash function.
    pub fn of_token(key: &[u8]) -> Self {
        // HMAC fills a key up with zeros, so these make no other token.
        let zeros = key.iter().rev().take_while(|byte| **byte == 0).count();
        Self::of("token", &[key.get(..key.len() - zeros).unwrap_or_default()])
    }

    /// The same for a key whose hash function is known. HMAC replaces a key that is longer than a block by
    /// its hash, so these two are one token.
    pub fn of_token_with(key: &[u8], algorithm: Algorithm) -> Self {
        // SHA-512 has blocks of 128 bytes, and no key is longer.
        const BLOCK_BYTES: usize = 64;
        match algorithm {
            Algorithm::Sha1 if key.len() > BLOCK_BYTES => Self::of_token(&Sha1::digest(key)),
            Algorithm::Sha256 if key.len() > BLOCK_BYTES => Self::of_token(&sha256(key)),
            Algorithm::Sha1 | Algorithm::Sha256 | Algorithm::Sha512 => Self::of_token(key),
        }
    }

    /// That of a phone with this serial number in its source. The number stays out: it must not
    /// outlast the erasure of its user.
    pub fn of_phone(user: UserId, serial: &str) -> Self {
        Self::of("phone", &[&user.0, serial.as_bytes()])
    }

    /// That of the scratch codes that belong to a token. The codes stay out: they are short, and each
    /// export has fewer of them.
    pub fn of_codes(token: Self) -> Self {
        Self::of("codes of a token", &[&token.0])
    }

    /// That of any scratch codes of a user. It is barred once the user has got some, because a source
    /// may keep the same codes for a new token.
    pub fn of_further_codes(user: UserId) -> Self {
        Self::of("codes of a user", &[&user.0])
    }

    fn of(what: &str, parts: &[&[u8]]) -> Self {
        let start = Sha256::new().chain_update("watchword import of ").chain_update(what);
        Self(parts.iter().fold(start, |digest, part| digest.chain_update(part)).finalize())
    }
}

/// Marks a device that has come from a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ImportMark {
    /// Identifies it in later files.
    pub fingerprint: Fingerprint,
    /// Whether it is a token whose key has fewer than 128 bits.
    pub has_short_key: bool,
    /// Whether another server may have accepted its passcodes until the import.
    pub was_in_use: bool,
    /// Whether it has lain in stock since the import. A better export may then say whose it is.
    pub awaits_owner: bool,
}

impl ImportMark {
    /// The mark of something that a user has at another server.
    pub fn in_use(fingerprint: Fingerprint) -> Self {
        Self { fingerprint, has_short_key: false, was_in_use: true, awaits_owner: false }
    }
}

impl Totp {
    /// Uses up each passcode that the token has shown until `now`.
    pub fn use_up_until(&mut self, now: Timestamp) {
        // Servers learn a drift from one passcode. If that was typed late, the clock seems to be behind.
        let drift = if self.drift < 0 { self.drift + 1 } else { self.drift };
        let shown = totp::step(now, self.period_seconds).saturating_add_signed(drift.into());
        self.last_step = self.last_step.max(Some(shown));
    }
}

/// The passcodes of a key that must not count again. It suits each kind of token and each period,
/// because files may disagree about these.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UsedUp {
    /// All counters below this one.
    pub counter: u64,
    /// All time steps that begin before this second since 1970.
    pub second: u64,
}

impl UsedUp {
    /// What either has used up.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self { counter: self.counter.max(other.counter), second: self.second.max(other.second) }
    }
}

impl Oath {
    /// Its passcodes that are used up.
    pub fn used_up(&self) -> UsedUp {
        match self {
            Self::Hotp(hotp) => UsedUp { counter: hotp.next_counter, second: 0 },
            Self::Totp(totp) => {
                let steps = totp.last_step.map_or(0, |last| last.saturating_add(1));
                UsedUp { counter: 0, second: steps.saturating_mul(totp.period_seconds.into()) }
            }
        }
    }

    /// Uses these passcodes up, too. It never moves back.
    pub(crate) fn use_up(&mut self, used: UsedUp) {
        let used = used.and(self.used_up());
        match self {
            Self::Hotp(hotp) => hotp.next_counter = used.counter,
            Self::Totp(totp) => {
                let steps = used.second.div_ceil(totp.period_seconds.max(1).into());
                totp.last_step = steps.checked_sub(1);
            }
        }
    }
}

impl State {
    /// What is used up of something that no import brings in unasked: it was deleted here, or a file
    /// has said that it is switched off. `None`: nothing bars it.
    pub fn barred_import(&self, fingerprint: Fingerprint) -> Option<UsedUp> {
        self.barred_imports.get(&fingerprint).copied()
    }

    pub(crate) fn bar_import(&mut self, fingerprint: Fingerprint, used: UsedUp) {
        let earlier = self.barred_import(fingerprint).unwrap_or_default();
        self.barred_imports.insert(fingerprint, used.and(earlier));
    }

    /// Remembers a device that was removed, if it has come from a file.
    pub(crate) fn bar_removed(&mut self, device: &Device) {
        if let Some(mark) = &device.imported {
            self.bar_import(mark.fingerprint, device.oath().map(Oath::used_up).unwrap_or_default());
        }
    }
}
