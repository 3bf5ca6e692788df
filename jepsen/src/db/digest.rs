//! A hash of what a node has. Two nodes that have applied the same entries must have the same hash.
//!
//! The product itself also compares the states of its nodes, and reports the result. This is the
//! same comparison from outside: it hashes the lists of the command line, and checks that the
//! applied index is the same before and after. It is useful only when no client writes any more.

use anyhow::{Result, bail};
use serde_json::Value;
use sha1::{Digest as _, Sha1};

use super::Db;

/// All lists, except those that change with time alone.
const LISTINGS: [&[&str]; 5] = [
    &["user", "list"],
    &["application", "list"],
    &["settings", "show"],
    &["sign-ins", "--limit", "1000"],
    &["token", "list"],
];

/// The state of a node at an index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Digest {
    /// Index of the last entry applied.
    pub index: u64,
    /// Hash of all listings.
    pub hash: String,
    /// The latest checkpoint at which the product itself found all states equal.
    pub equal_at: Option<u64>,
    /// The first checkpoint at which the product itself found a difference.
    pub differs_at: Option<u64>,
}

impl Db {
    /// Returns the digest of each node. It reads all at once, so that an entry has little time to
    /// come between them. A digest is an error if it cannot be read, or if its node has applied an
    /// entry meanwhile.
    pub fn digests(&self) -> Vec<Result<Digest>> {
        let hosts: Vec<usize> = (0..self.size()).collect();
        let digests = self.ask_each(&hosts, |host| self.digest(host));
        digests.into_iter().map(|(_, digest)| digest).collect()
    }

    fn digest(&self, host: usize) -> Result<Digest> {
        let before = self.status(host)?;
        let admin = self.admin(host)?.without_timeout();
        let mut hash = Sha1::new();
        for listing in LISTINGS {
            hash.update(admin.json(listing)?.to_string());
        }
        let after = self.status(host)?;
        let applied = |status: &Value| status.get("applied").and_then(Value::as_u64);
        let (Some(index), true) = (applied(&before), applied(&before) == applied(&after)) else {
            bail!("{} is still applying entries", self.name(host));
        };
        let at = |field: &str| after.get(field).and_then(Value::as_u64);
        let (equal_at, differs_at) = (at("states_equal_at"), at("states_differ_at"));
        let hash = hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect();
        Ok(Digest { index, hash, equal_at, differs_at })
    }
}
