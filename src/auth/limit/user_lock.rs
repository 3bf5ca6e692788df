//! Examines the logins of one user one after the other.
//!
//! A wrong guess must count before the node examines the next one. Otherwise an attacker could have
//! many guesses compared at once, before the lockout limit stops them, and a right one would
//! overtake the others. Also, so many guesses at once would lock the user's account in the
//! directory.

use std::hash::{BuildHasher, Hash, RandomState};

use tokio::sync::{Mutex, MutexGuard};
use watchword_core::mutant::Mutant;
use watchword_core::user::name::UserName;

use crate::{Credential, Request};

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
    pub(crate) async fn take(&self, request: &Request) -> Option<MutexGuard<'_, ()>> {
        let shows_nothing = match &request.credential {
            Credential::Typed(typed) => typed.is_empty(),
            Credential::Response { .. } | Credential::Passkey(_) => false,
            Credential::Nothing => true,
        };
        if shows_nothing || Mutant::CrowdDirectory.is_active() {
            return None;
        }
        let name = UserName::canonical(&request.username).ok()?;
        self.of(&name).await
    }

    /// Waits until nobody else holds the queue of `whom`.
    pub(crate) async fn of(&self, whom: &impl Hash) -> Option<MutexGuard<'_, ()>> {
        let queue = usize::try_from(self.hasher.hash_one(whom)).unwrap_or(0) % QUEUES;
        Some(self.queues.get(queue)?.lock().await)
    }
}
