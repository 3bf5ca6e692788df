//! A hash of what a node has. Two nodes that have applied the same entries must have the same hash.
//!
//! The product itself also compares the states of its nodes, and reports the result. This is the
//! same comparison from outside: it hashes the lists of the command line. It is useful only when
//! no client writes any more. Reading a long list adds a record to the audit log, so the nodes'
//! positions must be compared before their lists are read.

use anyhow::{Context, Result};
use serde_json::Value;
use sha1::{Digest as _, Sha1};

use super::Db;

/// All lists, except those that change with time alone, or by being read.
const LISTINGS: [&[&str]; 5] = [
    &["user", "list"],
    &["application", "list"],
    &["settings", "show"],
    &["sign-ins", "--limit", "1000"],
    &["token", "list"],
];

/// How far a node has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// Index of the last entry applied.
    pub index: u64,
    /// The latest checkpoint at which the product itself found all states equal.
    pub equal_at: Option<u64>,
    /// The first checkpoint at which the product itself found a difference.
    pub differs_at: Option<u64>,
}

impl Db {
    /// Returns the position of each node. It reads all at once, so that an entry has little time to
    /// come between them.
    pub fn positions(&self) -> Vec<Result<Position>> {
        self.read_all(Self::position)
    }

    /// Returns the hash of each node's lists.
    pub fn digests(&self) -> Vec<Result<String>> {
        self.read_all(Self::digest)
    }

    fn read_all<T: Send>(&self, read: fn(&Self, usize) -> Result<T>) -> Vec<Result<T>> {
        let hosts: Vec<usize> = (0..self.size()).collect();
        let answers = self.ask_each(&hosts, |host| read(self, host));
        answers.into_iter().map(|(_, answer)| answer).collect()
    }

    fn position(&self, host: usize) -> Result<Position> {
        let status = self.status(host)?;
        let at = |field: &str| status.get(field).and_then(Value::as_u64);
        Ok(Position {
            index: at("applied").context("the status has no index")?,
            equal_at: at("states_equal_at"),
            differs_at: at("states_differ_at"),
        })
    }

    fn digest(&self, host: usize) -> Result<String> {
        let admin = self.admin(host)?.without_timeout();
        let mut hash = Sha1::new();
        for listing in LISTINGS {
            hash.update(admin.json(listing)?.to_string());
        }
        Ok(hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect())
    }
}
