//! Hashes and compares local passwords.
//!
//! A comparison by argon2id takes 19 MiB, and a core for tens of milliseconds. So comparisons run
//! when the processor is idle, and no more at once than there are cores. This keeps the latency of
//! everything else low. A password that was right a moment ago is recognised without argon2id.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use argon2::password_hash::phc::PasswordHash;
use argon2::{Algorithm, Argon2, Params, PasswordHasher, PasswordVerifier, Version, password_hash};
use metrics::counter;
use tokio::sync::Semaphore;
use zeroize::Zeroizing;

use crate::Error;
use crate::factor::password_cache::PasswordCache;
use crate::limit::idle_pool::IdlePool;
use crate::observe::metrics::COMPARISONS;
use watchword_base::clock;
use watchword_base::random::{self, RandomError};

/// The most memory, in KiB, passes and lanes that an imported hash may need. A comparison must not
/// exhaust the node.
const MEMORY_KIB_MAX: u32 = 256 * 1024;
const PASSES_MAX: u32 = 10;
const LANES_MAX: u32 = 8;

/// How long a comparison may wait for its turn. Clients wait longer for their answers.
const QUEUE_TIMEOUT: Duration = Duration::from_secs(2);

/// There is no usable argon2id hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HashError {
    /// Not a PHC string of argon2id.
    #[error("the password hash is not an argon2id hash in PHC format ($argon2id$v=19$...)")]
    Malformed,
    /// It was made with a secret key as well.
    #[error("the password hash requires a secret key (keyid) that is not included")]
    Keyed,
    /// Its parameters ask for too much.
    #[error(
        "the password hash exceeds the limit of {} MiB, {PASSES_MAX} passes or {LANES_MAX} lanes",
        MEMORY_KIB_MAX / 1024
    )]
    TooExpensive,
    /// No salt could be drawn.
    #[error(transparent)]
    Random(#[from] RandomError),
    /// There was no memory to hash in.
    #[error("cannot hash the password")]
    Failed,
}

/// Compares passwords with hashes, a bounded number at a time.
#[derive(Clone)]
pub struct PasswordVerifierPool {
    permits: Arc<Semaphore>,
    idle_pool: IdlePool,
    /// `None` if no random key could be drawn for it.
    cache: Option<Arc<PasswordCache>>,
    /// The hash to compare with if a user has none. A match does not count.
    dummy_hash: Arc<str>,
}

impl Default for PasswordVerifierPool {
    fn default() -> Self {
        Self::new(&DUMMY_HASH)
    }
}

impl PasswordVerifierPool {
    /// A pool that compares with the argon2id hash `dummy_hash` if a user has none. That comparison
    /// takes as long as the parameters of `dummy_hash` say.
    pub fn new(dummy_hash: &str) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Self {
            permits: Arc::new(Semaphore::new(cores)),
            idle_pool: IdlePool::new(cores),
            cache: PasswordCache::new().ok().map(Arc::new),
            dummy_hash: dummy_hash.into(),
        }
    }

    /// Does the work of one comparison on this thread. Returns whether that was possible.
    pub(crate) fn compare_with_dummy(&self) -> bool {
        has_hash(b"rehearsal", &self.dummy_hash).is_some()
    }

    /// Whether `password` has the argon2id hash `phc`. If a comparison has shown that less than
    /// `cache_lifetime` ago, the answer comes at once. Otherwise the password is compared, and
    /// `compared` goes up by one.
    pub(crate) async fn verify_cached(
        &self,
        password: Zeroizing<Vec<u8>>,
        phc: Zeroizing<Vec<u8>>,
        cache_lifetime: Duration,
        compared: &AtomicUsize,
    ) -> Result<bool, Error> {
        let cache = self.cache.as_ref().filter(|_| !cache_lifetime.is_zero());
        let known = cache.and_then(|one| one.lookup(&password, &phc, clock::monotonic()));
        if known == Some(true) {
            return Ok(true);
        }
        // A login that has compared one password must get a decision, so that a wrong one counts.
        // So its next comparison waits without a limit, unless the right password is known.
        let has_begun = compared.fetch_add(1, Ordering::Relaxed) > 0;
        let timeout = if has_begun && known.is_none() { Duration::MAX } else { QUEUE_TIMEOUT };
        let is_right = match self.verify_within(timeout, password.clone(), Some(phc.clone())).await
        {
            // The right password is known, and this is another.
            Err(_) if known == Some(false) => false,
            compared => compared?,
        };
        if is_right && let Some(cache) = cache {
            let now = clock::monotonic();
            cache.insert(&password, &phc, now, now + cache_lifetime);
        }
        Ok(is_right)
    }

    /// Whether `password` has the argon2id hash `phc`. Without a hash the answer is no, after the
    /// time that a comparison takes. So the time does not tell whether the user exists.
    pub(crate) async fn verify(
        &self,
        password: Zeroizing<Vec<u8>>,
        phc: Option<Zeroizing<Vec<u8>>>,
    ) -> Result<bool, Error> {
        // A client gives up on a login that has waited longer. If the node still compared its
        // password, other logins would have to wait for that.
        self.verify_within(QUEUE_TIMEOUT, password, phc).await
    }

    /// The same, if its turn comes within `timeout`.
    async fn verify_within(
        &self,
        timeout: Duration,
        password: Zeroizing<Vec<u8>>,
        phc: Option<Zeroizing<Vec<u8>>>,
    ) -> Result<bool, Error> {
        let permit = self.permits.clone().acquire_owned();
        let permit = tokio::time::timeout(timeout, permit).await.map_err(|_| Error::Overloaded)?;
        let permit = permit.map_err(|_| Error::Password)?;
        counter!(COMPARISONS).increment(1);
        let (idle_pool, dummy_hash, secrets) =
            (self.idle_pool.clone(), self.dummy_hash.clone(), Arc::new((password, phc)));
        let compare = move || {
            let (password, phc) = &*secrets;
            let known = phc.as_deref().and_then(|phc| std::str::from_utf8(phc).ok());
            Some(has_hash(password, known.unwrap_or(&dummy_hash))? && known.is_some())
        };
        // If the caller gives up, the comparison goes on, and keeps its permit until it ends.
        let compared = tokio::spawn(async move {
            let _permit = permit;
            idle_pool.run(compare).await
        });
        compared.await.ok().flatten().ok_or(Error::Password)
    }
}

/// A hash of the usual cost.
static DUMMY_HASH: LazyLock<String> = LazyLock::new(|| {
    Argon2::default()
        .hash_password_with_salt(b"nobody", b"no user, no salt")
        .map(|hash| hash.to_string())
        .unwrap_or_default()
});

/// Hashes a password with argon2id, 19 MiB, two passes, one lane (RFC 9106; about 30 ms).
///
/// # Errors
/// When no salt can be drawn, or there is no memory to hash in.
pub fn hash_password(password: &[u8]) -> Result<Zeroizing<String>, HashError> {
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, Params::DEFAULT);
    let salt = random::bytes::<16>()?;
    argon2
        .hash_password_with_salt(password, &salt)
        .map(|hash| Zeroizing::new(hash.to_string()))
        .map_err(|_| HashError::Failed)
}

/// Checks an imported hash.
///
/// # Errors
/// When it is not argon2id, or too expensive to compare with.
pub fn check_hash(phc: &str) -> Result<(), HashError> {
    let hash = PasswordHash::new(phc).map_err(|_| HashError::Malformed)?;
    if hash.algorithm.as_str() != "argon2id" || hash.hash.is_none() || hash.salt.is_none() {
        return Err(HashError::Malformed);
    }
    let params = Params::try_from(&hash).map_err(|_| HashError::Malformed)?;
    if !params.keyid().is_empty() {
        return Err(HashError::Keyed);
    }
    let affordable = params.m_cost() <= MEMORY_KIB_MAX
        && params.t_cost() <= PASSES_MAX
        && params.p_cost() <= LANES_MAX;
    if affordable { Ok(()) } else { Err(HashError::TooExpensive) }
}

/// Whether an imported hash is that of the empty text. It takes as long as any comparison.
///
/// # Errors
/// When there is no memory to hash in.
pub fn is_hash_of_nothing(phc: &str) -> Result<bool, HashError> {
    has_hash(b"", phc).ok_or(HashError::Failed)
}

/// Compares on this thread. `None`: that was impossible, for example without memory, which is not the
/// user's failure.
pub(crate) fn has_hash(password: &[u8], phc: &str) -> Option<bool> {
    match Argon2::default().verify_password(password, phc) {
        Ok(()) => Some(true),
        Err(password_hash::Error::PasswordInvalid) => Some(false),
        Err(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn verify(password: &str, phc: Option<&str>) -> Option<bool> {
        let bytes = |text: &str| Zeroizing::new(text.as_bytes().to_vec());
        let pool = PasswordVerifierPool::default();
        pool.verify(bytes(password), phc.map(bytes)).await.ok()
    }

    #[tokio::test]
    async fn only_the_right_password_matches() {
        let hash = hash_password(b"correct horse").expect("hashes");
        assert_eq!(verify("correct horse", Some(&hash)).await, Some(true));
        assert_eq!(verify("correct horsf", Some(&hash)).await, Some(false));
        assert_eq!(verify("", Some(&hash)).await, Some(false));
    }

    #[tokio::test]
    async fn a_password_is_compared_once_in_a_while() {
        let bytes = |text: &str| Zeroizing::new(text.as_bytes().to_vec());
        let pool = PasswordVerifierPool::default();
        let hash = hash_password(b"correct horse").expect("hashes");
        let verify_cached = async |password: &str, seconds| {
            let cache_lifetime = Duration::from_secs(seconds);
            pool.verify_cached(bytes(password), bytes(&hash), cache_lifetime, &AtomicUsize::new(0))
                .await
        };
        assert_eq!(verify_cached("correct horse", 60).await.ok(), Some(true));
        // From here on, no password can be compared.
        pool.permits.close();
        assert_eq!(verify_cached("correct horse", 60).await.ok(), Some(true), "it is remembered");
        assert!(verify_cached("correct horse", 0).await.is_err(), "not where it shall not be");
        assert_eq!(verify_cached("correct horsf", 60).await.ok(), Some(false), "it is another");
        assert!(verify_cached("correct horsf", 0).await.is_err(), "which is not known then");
    }

    #[tokio::test]
    async fn nothing_matches_without_a_hash() {
        assert_eq!(verify("nobody", None).await, Some(false));
        // A malformed hash is an error, not a wrong password.
        assert_eq!(verify("nobody", Some("")).await, None);
        assert_eq!(verify("nobody", Some("$argon2id$v=19$m=19456,t=2,p=1$")).await, None);
    }

    #[test]
    fn imported_hashes_are_checked() {
        assert_eq!(check_hash(&hash_password(b"x").expect("hashes")), Ok(()));
        for text in ["", "x", "$2b$12$abcdefghijklmnopqrstuv", "$argon2id$v=19$m=19456,t=2,p=1"] {
            assert_eq!(check_hash(text), Err(HashError::Malformed), "{text}");
        }
        let greedy = "$argon2id$v=19$m=4194304,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg\
                      $AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
        assert_eq!(check_hash(greedy), Err(HashError::TooExpensive));
        let keyed = "$argon2id$v=19$m=19456,t=2,p=1,keyid=Zm9v$MDEyMzQ1Njc4OWFiY2RlZg\
                     $AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";
        assert_eq!(check_hash(keyed), Err(HashError::Keyed));
    }
}
