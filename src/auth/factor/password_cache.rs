//! Caches passwords that were right a moment ago. So a client that logs in again and again does
//! not cost an argon2 comparison each time.
//!
//! It keeps only a digest of the password and of the hash that the password matched. The key of the
//! digest never leaves this process. A lookup needs the user's present hash, so a password that was
//! changed is not found any more.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use aws_lc_rs::hmac;
use aws_lc_rs::hmac::HMAC_SHA256;
use subtle::ConstantTimeEq;
use watchword_base::random;
use watchword_base::random::RandomError;

/// How many passwords are remembered at most.
const ENTRIES_MAX: usize = 65_536;
const DIGEST_BYTES: usize = 32;

type KeyedDigest = [u8; DIGEST_BYTES];

/// Passwords that were right.
pub(crate) struct PasswordCache {
    key: hmac::Key,
    /// The key is the digest of the hash. The value is the digest of hash and password, and its
    /// expiry on the clock that never jumps.
    entries: Mutex<HashMap<KeyedDigest, (KeyedDigest, Duration)>>,
}

impl PasswordCache {
    /// Remembers no password yet.
    ///
    /// # Errors
    /// When no key can be drawn.
    pub(crate) fn new() -> Result<Self, RandomError> {
        let key = random::bytes::<DIGEST_BYTES>()?;
        Ok(Self { key: hmac::Key::new(HMAC_SHA256, &key), entries: Mutex::default() })
    }

    /// Whether `password` has the hash `phc`. `None`: at `now`, no password is remembered for this
    /// hash.
    pub(crate) fn lookup(&self, password: &[u8], phc: &[u8], now: Duration) -> Option<bool> {
        let &(digest, until) = self.entries().get(&self.digest(&[phc]))?;
        (now < until).then(|| digest.ct_eq(&self.digest(&[phc, password])).into())
    }

    /// Remembers that `password` has the hash `phc` until the time `until`.
    pub(crate) fn insert(&self, password: &[u8], phc: &[u8], now: Duration, until: Duration) {
        let (by, digest) = (self.digest(&[phc]), self.digest(&[phc, password]));
        let mut entries = self.entries();
        if entries.len() >= ENTRIES_MAX {
            entries.retain(|_, (_, until)| now < *until);
        }
        if entries.len() < ENTRIES_MAX {
            entries.insert(by, (digest, until));
        }
    }

    /// The digest of the parts, each with its length before it.
    fn digest(&self, parts: &[&[u8]]) -> KeyedDigest {
        let mut context = hmac::Context::with_key(&self.key);
        for part in parts {
            context.update(&(part.len() as u64).to_be_bytes());
            context.update(part);
        }
        let tag = context.sign();
        std::array::from_fn(|at| tag.as_ref().get(at).copied().unwrap_or_default())
    }

    fn entries(&self) -> MutexGuard<'_, HashMap<KeyedDigest, (KeyedDigest, Duration)>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn a_right_password_is_known_for_a_while_and_with_its_hash_alone() {
        let cache = PasswordCache::new().expect("random numbers");
        assert_eq!(cache.lookup(b"swordfish", b"hash", at(0)), None);
        cache.insert(b"swordfish", b"hash", at(0), at(60));
        assert_eq!(cache.lookup(b"swordfish", b"hash", at(59)), Some(true));
        assert_eq!(cache.lookup(b"swordfish", b"hash", at(60)), None, "it has lapsed");
        assert_eq!(cache.lookup(b"swordfisi", b"hash", at(1)), Some(false));
        assert_eq!(cache.lookup(b"swordfish", b"another hash", at(1)), None, "it was changed");
        assert_eq!(cache.lookup(b"hswordfish", b"has", at(1)), None, "no part is read as another");
        let other = PasswordCache::new().expect("random numbers");
        assert_ne!(other.digest(&[b"hash"]), cache.digest(&[b"hash"]), "a key of its own");
    }

    #[test]
    fn what_has_lapsed_gives_way() {
        let cache = PasswordCache::new().expect("random numbers");
        for number in 0..ENTRIES_MAX {
            cache.insert(b"x", &number.to_be_bytes(), at(0), at(60));
        }
        cache.insert(b"late", b"hash", at(59), at(90));
        assert_eq!(cache.lookup(b"late", b"hash", at(59)), None, "there is no room");
        cache.insert(b"late", b"hash", at(60), at(90));
        assert_eq!(cache.lookup(b"late", b"hash", at(60)), Some(true));
        assert_eq!(cache.entries().len(), 1);
    }
}
