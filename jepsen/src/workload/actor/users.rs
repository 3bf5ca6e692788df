//! Users with tokens whose keys the harness knows. Each workload has its own users.

use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result};

use crate::client::oath::Key;
use crate::rng::Rng;

/// The columns of `Pool::rows`.
pub const COLUMNS: &str = "username,hotp_key,digits\n";

/// A user with a token.
pub(crate) struct User {
    /// The place in the pool.
    pub(crate) place: usize,
    /// The name in Watchword.
    pub(crate) name: String,
    /// The key of the token.
    pub(crate) key: Key,
}

/// A pool of users. Each user goes to one client only.
pub(crate) struct Pool {
    users: Vec<User>,
    next: AtomicUsize,
}

impl Pool {
    /// Makes `count` users whose names begin with the name of the workload.
    pub(crate) fn new(workload: &str, count: usize, rng: &Rng) -> Self {
        let mut rng = rng.fork("keys");
        let user = |number| {
            let key: Vec<u8> = (0..3).flat_map(|_| rng.next_u64().to_be_bytes()).take(20).collect();
            let name = format!("{workload}-{number}");
            User { place: number, name, key: Key::new(key) }
        };
        Self { users: (0..count).map(user).collect(), next: AtomicUsize::new(0) }
    }

    /// Returns the users as rows of a CSV file.
    pub(crate) fn rows(&self) -> String {
        self.users.iter().map(|user| format!("{},{},8\n", user.name, user.key.base32())).collect()
    }

    /// Returns the names of the users.
    pub(crate) fn names(&self) -> Vec<&str> {
        self.users.iter().map(|user| user.name.as_str()).collect()
    }

    /// Returns the next user.
    ///
    /// # Errors
    /// When there is none left: the run was longer than the pool was made for.
    pub(crate) fn take(&self) -> Result<&User> {
        self.at(self.next.fetch_add(1, Ordering::Relaxed))
    }

    /// Returns the user at a place, for clients that share users.
    ///
    /// # Errors
    /// When the pool has no such place.
    pub(crate) fn at(&self, place: usize) -> Result<&User> {
        self.users.get(place).with_context(|| format!("all {} users are spent", self.users.len()))
    }
}
