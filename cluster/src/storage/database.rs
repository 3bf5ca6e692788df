//! sled's trees on a disk. This is the only file that names sled.
//!
//! It knows nothing of what is in them. Nothing is durable before it is flushed and the file is
//! synced.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;

use super::OpenError;
use super::error::damaged;
use super::trees::{Batch, Pair, Tree};

/// sled keeps up to 17 values in a leaf (20 after a merge) and rewrites the leaf as one item. An
/// item longer than a quarter of a segment goes into a file of its own, without a sync. A segment
/// of 8 MiB leaves room for 20 entries of the longest kind.
const SEGMENT_BYTES: usize = 8 * 1024 * 1024;
/// sled's page cache. The recent log is cached decoded elsewhere, so this only has to hold the
/// pages that are being written.
const CACHE_BYTES: u64 = 4 * 1024 * 1024;

/// The file in the database's directory that holds everything.
pub(super) const FILE: &str = "db";

/// A key or a value. A clone is a counter.
pub(super) type Blob = sled::IVec;

/// The open database. Clones share it; it is closed when the last one goes.
#[derive(Clone)]
pub(super) struct Database {
    db: sled::Db,
    log: sled::Tree,
    meta: sled::Tree,
    snapshots: sled::Tree,
    /// Our own descriptor of sled's file, for the sync that sled leaves out.
    file: Arc<File>,
}

impl Database {
    /// Makes an empty one.
    pub(super) fn create(path: &Path) -> io::Result<Self> {
        let db = open_database(path).map_err(io_error)?;
        let file = File::open(path.join(FILE))?;
        Self::of(db, file)
    }

    /// Opens an existing database, even if an earlier opening was interrupted. `file` is the one
    /// that holds everything; `failed` says where the file system failed.
    pub(super) fn open(
        path: &Path,
        file: File,
        failed: impl Fn(io::Error) -> OpenError,
    ) -> Result<Self, OpenError> {
        remove_partial_files(path).map_err(&failed)?;
        let db = open_database(path).map_err(|error| match error {
            sled::Error::Io(source) => failed(source),
            other => damaged("the database", other),
        })?;
        let names = db.tree_names();
        let is_there = |tree: &Tree| names.iter().any(|name| *name == tree.name());
        if let Some(missing) = Tree::ALL.iter().find(|tree| !is_there(tree)) {
            return Err(damaged(&format!("tree {:?}", missing.name()), "not found"));
        }
        Self::of(db, file).map_err(failed)
    }

    fn of(db: sled::Db, file: File) -> io::Result<Self> {
        let tree = |tree: Tree| db.open_tree(tree.name()).map_err(io_error);
        let (log, meta, snapshots) = (tree(Tree::Log)?, tree(Tree::Meta)?, tree(Tree::Snapshots)?);
        Ok(Self { db, log, meta, snapshots, file: Arc::new(file) })
    }

    fn tree(&self, tree: Tree) -> &sled::Tree {
        match tree {
            Tree::Log => &self.log,
            Tree::Meta => &self.meta,
            Tree::Snapshots => &self.snapshots,
        }
    }

    /// The value of `key`.
    pub(super) fn get(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Blob>> {
        self.tree(tree).get(key).map_err(io_error)
    }

    /// Replaces the value of `key`.
    pub(super) fn put(&self, tree: Tree, key: &[u8], value: Vec<u8>) -> io::Result<()> {
        self.tree(tree).insert(key, value).map(drop).map_err(io_error)
    }

    /// Makes all changes of `batch`, or none.
    pub(super) fn apply(&self, tree: Tree, batch: Batch) -> io::Result<()> {
        let mut changes = sled::Batch::default();
        for (key, value) in batch {
            match value {
                Some(value) => changes.insert(key, value),
                None => changes.remove(key),
            }
        }
        self.tree(tree).apply_batch(changes).map_err(io_error)
    }

    /// The last pair up to `key`, included.
    pub(super) fn last_until(&self, tree: Tree, key: &[u8]) -> io::Result<Option<Pair>> {
        self.tree(tree).range(..=key).next_back().transpose().map_err(io_error)
    }

    /// All pairs from `key` on, in order.
    pub(super) fn pairs_from(
        &self,
        tree: Tree,
        key: &[u8],
    ) -> impl Iterator<Item = io::Result<Pair>> + use<> {
        self.tree(tree).range(key..).map(|pair| pair.map_err(io_error))
    }

    /// Hands everything that was written to the operating system.
    pub(super) fn flush(&self) -> io::Result<()> {
        self.db.flush().map(drop).map_err(io_error)
    }

    /// Makes everything durable that was flushed.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }
}

/// Removes notes that an interrupted opening has begun to write.
///
/// When sled opens, it notes where its log ends. It writes `snap.N.generating`, syncs it, renames
/// it to `snap.N`, and only then removes the earlier `snap.M`. A full disk or a power cut can leave
/// an unfinished note. sled would take it for the newest one, and report damage at every later
/// opening. Nothing depends on the unfinished note: the earlier one is there until the rename, and
/// without any note sled reads the whole log.
fn remove_partial_files(path: &Path) -> io::Result<()> {
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn open_database(path: &Path) -> sled::Result<sled::Db> {
    sled::Config::new()
        .path(path)
        .segment_size(SEGMENT_BYTES)
        .cache_capacity(CACHE_BYTES)
        .mode(sled::Mode::HighThroughput)
        .flush_every_ms(None)
        .open()
}

fn io_error(error: sled::Error) -> io::Error {
    match error {
        sled::Error::Io(error) => error,
        other => io::Error::other(other.to_string()),
    }
}
