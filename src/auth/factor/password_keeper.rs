//! Keeps the [stored passwords](watchword_core::outage) in line with what directories answer.
//!
//! No sign-in waits for this. Once a node has compared a user's password with the stored hash, it recognises
//! that password by a keyed digest in its memory, so most sign-ins cause no work at all.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Semaphore;
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_core::Applied;
use watchword_core::command::{ForgetPasswords, StorePassword};
use watchword_core::id::{DirectoryId, UserId};
use watchword_core::outage::StoredPassword;
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_keys::{Keyring, Owner};
use zeroize::Zeroizing;

use crate::factor::password::{has_hash, hash_password};
use crate::limit::idle_pool::IdlePool;
use crate::{Decider, Error};

/// How many accepted passwords may wait.
const ACCEPTED_MAX: usize = 4_096;
/// The same for rejected ones. Anybody can cause those, so they have places of their own.
const REJECTED_MAX: usize = 256;
/// How many users' passwords a node recognises.
const DIGESTS_MAX: usize = 100_000;
/// How often a check is tried, and the pause between two tries. An old password stays if all fail.
const TRIES: u32 = 5;
const PAUSE: Duration = Duration::from_secs(2);

type Digest = [u8; 16];

/// What a directory has said about a password.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PasswordAnswer {
    /// It is right. The state had this generation before the directory was asked.
    Accepted {
        generation: u64,
    },
    Rejected,
}

/// A password that a directory has checked.
struct Check {
    user: UserId,
    directory: DirectoryId,
    password: Zeroizing<Vec<u8>>,
    digest: Digest,
    answer: PasswordAnswer,
}

/// What the state has for a user at a directory.
struct Record {
    stored: Option<StoredPassword>,
    /// Whether a right password would be stored.
    takes_new: bool,
    /// Whether it should be, even if it is the same.
    is_due: bool,
}

/// Stores and deletes the hashes, one at a time.
pub(crate) struct PasswordKeeper {
    decider: Decider,
    keys: Arc<Keyring>,
    /// Its own, so that it takes no place from a sign-in.
    pool: IdlePool,
    accepted: Arc<Semaphore>,
    rejected: Arc<Semaphore>,
    turn: tokio::sync::Mutex<()>,
    /// The serial of each user's stored password, and the digest of the password behind it.
    digests: Mutex<HashMap<UserId, (u32, Digest)>>,
}

impl Record {
    fn of(state: &State, user: UserId, directory: DirectoryId) -> Option<Self> {
        let plan = state.outage_plan(directory)?;
        let stored = state.stored_password(user);
        // Two directories must not replace each other's hash at each sign-in.
        if stored.is_some_and(|stored| stored.directory != directory) {
            return None;
        }
        let now = clock::now().max(state.time());
        let takes_new = state.may_store_password(directory, user, now);
        let renewal_ms = DAY_MS.min(u64::from(plan.password_days) * DAY_MS / 2);
        let is_old = stored.is_none_or(|stored| now.ms_since(stored.verified) >= renewal_ms);
        (takes_new || stored.is_some()).then(|| Self {
            stored: stored.cloned(),
            takes_new,
            is_due: takes_new && is_old,
        })
    }
}

impl PasswordKeeper {
    pub(crate) fn new(decider: &Decider, keys: &Arc<Keyring>) -> Self {
        Self {
            decider: decider.clone(),
            keys: keys.clone(),
            pool: IdlePool::new(1),
            accepted: Arc::new(Semaphore::new(ACCEPTED_MAX)),
            rejected: Arc::new(Semaphore::new(REJECTED_MAX)),
            turn: tokio::sync::Mutex::default(),
            digests: Mutex::default(),
        }
    }

    /// Takes note of what `directory` has said about a `password` of `user`.
    pub(crate) fn note(
        self: &Arc<Self>,
        user: UserId,
        directory: DirectoryId,
        password: &Zeroizing<Vec<u8>>,
        answer: PasswordAnswer,
    ) -> Result<(), Error> {
        let Some(record) = self.record(user, directory) else { return Ok(()) };
        let digest = self.keys.short_digest("stored password", &[&user.0, password]);
        let digest = digest.map_err(Error::Challenge)?;
        let is_stored = match &record.stored {
            Some(stored) => self.recognise(user, stored, digest),
            None => Some(false),
        };
        let is_accepted = answer != PasswordAnswer::Rejected;
        if is_stored == Some(is_accepted) && !(is_accepted && record.is_due) {
            return Ok(());
        }
        let queue = if is_accepted { &self.accepted } else { &self.rejected };
        let Ok(place) = queue.clone().try_acquire_owned() else {
            // It is safer to have no stored password than one that may be old. A stranger must not cause that.
            let may_be_old =
                if is_accepted { is_stored != Some(true) } else { is_stored.is_some() };
            if may_be_old {
                self.note_unusable(user, directory);
            }
            return Ok(());
        };
        let check = Check { user, directory, password: password.clone(), digest, answer };
        let keeper = self.clone();
        tokio::spawn(async move {
            let _place = place;
            let _turn = keeper.turn.lock().await;
            persist(|| keeper.follow(&check)).await;
        });
        Ok(())
    }

    /// Takes note that no earlier password of `user` works at `directory`.
    pub(crate) fn note_unusable(self: &Arc<Self>, user: UserId, directory: DirectoryId) {
        if self.record(user, directory).is_some_and(|record| record.stored.is_some()) {
            let keeper = self.clone();
            tokio::spawn(async move { persist(|| keeper.forget(user)).await });
        }
    }

    /// Makes the state agree with `check`.
    async fn follow(&self, check: &Check) -> Result<(), Error> {
        self.decider.catch_up().await?;
        if let PasswordAnswer::Accepted { generation } = check.answer
            && let Some(record) = self.record(check.user, check.directory)
            && record.takes_new
        {
            let is_current = match record.stored.as_ref().filter(|_| !record.is_due) {
                Some(stored) => self.is_stored(check, stored).await?,
                None => false,
            };
            if is_current || self.store(check, generation).await? {
                return Ok(());
            }
        }
        // Another node may have stored an older password a moment ago.
        let record = self.record(check.user, check.directory);
        let Some(stored) = record.and_then(|record| record.stored) else { return Ok(()) };
        let is_accepted = check.answer != PasswordAnswer::Rejected;
        if self.is_stored(check, &stored).await? != is_accepted {
            self.forget(check.user).await?;
        }
        Ok(())
    }

    /// Returns whether the state has taken the hash.
    async fn store(&self, check: &Check, generation: u64) -> Result<bool, Error> {
        let Check { user, directory, .. } = *check;
        let password = Arc::new(check.password.clone());
        let hash = self.pool.run(move || hash_password(&password).ok()).await;
        let hash = hash.ok_or(Error::Password)?;
        let hash = self.keys.seal(Owner::StoredPassword(user), hash.as_bytes());
        let hash = hash.map_err(Error::Challenge)?;
        let command = StorePassword { user, directory, generation, hash: hash.clone() };
        let applied = self.decider.propose(command.into()).await?;
        let stored = self.record(user, directory).and_then(|record| record.stored);
        if let Some(stored) = stored.filter(|stored| stored.hash == hash) {
            self.remember(check, &stored);
        }
        Ok(applied == Applied::Done)
    }

    async fn forget(&self, user: UserId) -> Result<(), Error> {
        self.decider.propose(ForgetPasswords { users: vec![user] }.into()).await?;
        Ok(())
    }

    /// Whether `stored` is the hash of the password of `check`.
    async fn is_stored(&self, check: &Check, stored: &StoredPassword) -> Result<bool, Error> {
        if let Some(is_stored) = self.recognise(check.user, stored, check.digest) {
            return Ok(is_stored);
        }
        let hash = self.keys.open(Owner::StoredPassword(check.user), &stored.hash);
        let hash = Arc::new(hash.map_err(Error::Challenge)?);
        let password = Arc::new(check.password.clone());
        let compare = move || has_hash(&password, std::str::from_utf8(&hash).ok()?);
        let is_stored = self.pool.run(compare).await.ok_or(Error::Password)?;
        if is_stored {
            self.remember(check, stored);
        }
        Ok(is_stored)
    }

    /// The same for the password with this `digest`, if that is known without argon2id.
    fn recognise(&self, user: UserId, stored: &StoredPassword, digest: Digest) -> Option<bool> {
        let (serial, known) = *self.digests().get(&user)?;
        (serial == stored.serial).then_some(known == digest)
    }

    fn remember(&self, check: &Check, stored: &StoredPassword) {
        let mut digests = self.digests();
        if digests.len() >= DIGESTS_MAX {
            digests.clear();
        }
        digests.insert(check.user, (stored.serial, check.digest));
    }

    fn record(&self, user: UserId, directory: DirectoryId) -> Option<Record> {
        self.decider.look(|state| Record::of(state, user, directory))
    }

    fn digests(&self) -> MutexGuard<'_, HashMap<UserId, (u32, Digest)>> {
        self.digests.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Tries `work` until it succeeds, or too often.
async fn persist<F: Future<Output = Result<(), Error>>>(work: impl Fn() -> F) {
    for tries_left in (0..TRIES).rev() {
        match work().await {
            Ok(()) => return,
            Err(error) if tries_left == 0 => {
                tracing::warn!(error = chain(&error), "cannot update a stored password");
            }
            Err(_) => tokio::time::sleep(PAUSE).await,
        }
    }
}
