//! Examines the logins of one user one after the other.
//!
//! A wrong guess must count before the node examines the next one. Otherwise an attacker could have
//! many guesses compared at once, before the lockout limit stops them, and a right one would
//! overtake the others. Also, so many guesses at once would lock the user's account in the
//! directory.

use std::hash::{BuildHasher, Hash, RandomState};

use tokio::sync::{Mutex, MutexGuard};
use tokio::time::{Instant, timeout_at};
use watchword_core::user::name::UserName;

use crate::{Credential, Error, Request};

/// How many queues there are. Two users may share one, and then sometimes wait a moment for each
/// other.
const QUEUES: usize = 4_096;

/// The queues for users' logins, and for answers to challenges.
pub(crate) struct UserLocks {
    queues: Vec<Mutex<()>>,
    /// Its key is random, so outsiders cannot find out who shares a queue.
    hasher: RandomState,
}

impl Default for UserLocks {
    fn default() -> Self {
        let queues = std::iter::repeat_with(Mutex::default).take(QUEUES).collect();
        Self { queues, hasher: RandomState::new() }
    }
}

impl UserLocks {
    /// Waits until no other login with this name is being examined. Returns at once if the user
    /// shows nothing.
    ///
    /// # Errors
    /// [`Error::Timeout`] at `until`.
    pub(crate) async fn take(
        &self,
        request: &Request,
        until: Instant,
    ) -> Result<Option<MutexGuard<'_, ()>>, Error> {
        let Some(queue) = self.queue_for(request) else { return Ok(None) };
        // Most logins find their queue empty, and need no timer.
        if let Ok(turn) = queue.try_lock() {
            return Ok(Some(turn));
        }
        timeout_at(until, queue.lock()).await.map(Some).map_err(|_| Error::Timeout)
    }

    /// Waits until nobody else holds the queue of `whom`.
    pub(crate) async fn of(&self, whom: &impl Hash) -> Option<MutexGuard<'_, ()>> {
        Some(self.queue_of(whom)?.lock().await)
    }

    fn queue_for(&self, request: &Request) -> Option<&Mutex<()>> {
        let shows_nothing = match &request.credential {
            Credential::Typed(typed) => typed.is_empty(),
            Credential::Response { .. } | Credential::Passkey(_) => false,
            Credential::Nothing => true,
        };
        if shows_nothing {
            return None;
        }
        self.queue_of(&UserName::canonical(&request.username).ok()?)
    }

    fn queue_of(&self, whom: &impl Hash) -> Option<&Mutex<()>> {
        self.queues.get(usize::try_from(self.hasher.hash_one(whom)).unwrap_or(0) % QUEUES)
    }
}
