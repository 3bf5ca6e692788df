//! Ordered trees of keys and values: a [`Database`] on a disk, or a [`Drive`] in a simulation.
//!
//! The code above them is the same, so a simulation tests the very code that a node runs. Both make
//! writes durable in their order, and a batch as a whole or not at all.

use std::io;

use super::database::{Blob, Database};
use super::drive::Drive;

/// A key and its value.
pub(super) type Pair = (Blob, Blob);
/// New values by their keys, and keys that go.
pub(super) type Batch = Vec<(Vec<u8>, Option<Vec<u8>>)>;

/// One tree of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tree {
    /// First index (big endian) of a block of the log → the block, see `block`.
    Log,
    /// Name → record: "identity", "vote", "purged", "committed", "snapshot", "promises", "wal",
    /// "rewritten".
    Meta,
    /// Generation and number (both big endian) → record with a piece of a snapshot.
    Snapshots,
}

impl Tree {
    /// All trees.
    pub(super) const ALL: [Self; 3] = [Self::Log, Self::Meta, Self::Snapshots];

    /// Returns its name in the database.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Meta => "meta",
            Self::Snapshots => "snapshots",
        }
    }
}

/// The trees of one store. Clones share them.
#[derive(Clone)]
pub(super) enum Trees {
    /// On a disk.
    Database(Database),
    /// In a simulation.
    Drive(Drive),
}

impl Trees {
    /// The value of `key`.
    pub(super) fn get(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Blob>> {
        match self {
            Self::Database(database) => database.get(tree, key),
            Self::Drive(drive) => drive.get(tree, key),
        }
    }

    /// Replaces the value of `key`.
    pub(super) fn put(&self, tree: Tree, key: &[u8], value: Vec<u8>) -> io::Result<()> {
        match self {
            Self::Database(database) => database.put(tree, key, value),
            Self::Drive(drive) => drive.apply(tree, vec![(key.to_vec(), Some(value))]),
        }
    }

    /// Makes all changes of `batch`, or none.
    pub(super) fn apply(&self, tree: Tree, batch: Batch) -> io::Result<()> {
        match self {
            Self::Database(database) => database.apply(tree, batch),
            Self::Drive(drive) => drive.apply(tree, batch),
        }
    }

    /// The last pair up to `key`, included.
    pub(super) fn last_until(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Pair>> {
        match self {
            Self::Database(database) => database.last_until(tree, key),
            Self::Drive(drive) => drive.last_until(tree, key),
        }
    }

    /// All pairs from `key` on, in order.
    pub(super) fn pairs_from(
        &self,
        tree: Tree,
        key: &[u8],
    ) -> Box<dyn Iterator<Item = io::Result<Pair>>> {
        match self {
            Self::Database(database) => Box::new(database.pairs_from(tree, key)),
            Self::Drive(drive) => Box::new(drive.pairs_from(tree, key)),
        }
    }

    /// Hands everything that was written to the operating system.
    pub(super) fn flush(&self) -> io::Result<()> {
        match self {
            Self::Database(database) => database.flush(),
            Self::Drive(_) => Ok(()),
        }
    }

    /// Makes everything durable that was flushed.
    pub(super) fn sync(&self) -> io::Result<()> {
        match self {
            Self::Database(database) => database.sync(),
            Self::Drive(drive) => drive.sync(),
        }
    }
}
