//! Moves the records that are still needed into a new database, while the store is in use.
//!
//! sled keeps what was removed in its file until it reuses the room, which may be never. The copy is made in
//! steps between the groups. New blocks lie ahead of it, and the small records are copied last. Any other change
//! of what may be copied already ends the attempt.
//!
//! The old database counts until the new one is durable and has its name. Both continue the same round of the
//! write-ahead log, so that file and the sidecar fit either.

use std::fs;
use std::io;
use std::path::Path;

use super::create::{sync_database, sync_dir};
use super::database::Database;
use super::drive::Drive;
use super::folder::Folder;
use super::records::{Records, chunk_key};
use super::store::shortened;
use super::trees::{Pair, Tree, Trees};
use super::{DATABASE, Storage, snapshot_file};
use crate::log::block;
use crate::log::medium::SnapshotRecord;
use crate::log::write_hook::WriteStep;

/// The name of the record with the mark of the last rewrite.
pub(super) const MARK: &str = "rewritten";
const NEW: &str = "sled.new";
const OLD: &str = "sled.old";
/// Records copied in one step. A login may have to wait for one step.
const COPIED_PER_STEP: usize = 64;

/// A rewrite that is under way.
pub(crate) struct Rewrite {
    copy: Records,
    mark: u64,
    /// The tree that is being copied, and the least key that is left of it.
    tree: Tree,
    next: Vec<u8>,
    /// The snapshot, if its pieces are in the database.
    snapshot: Option<SnapshotRecord>,
    /// [`Storage::overwrites`] at the beginning.
    overwrites: u64,
}

/// How far a rewrite has come.
pub(crate) enum RewriteProgress {
    /// It needs another step.
    Copying,
    /// After an error, the store goes on with the old database.
    Ended(io::Result<()>),
}

impl Rewrite {
    /// Makes the empty database. That takes a while, so the writing thread must not do it. Blocks.
    pub(super) fn prepare(folder: &Folder, mark: u64) -> io::Result<Self> {
        remove_unused(folder)?;
        let trees = match folder {
            Folder::Disk(dir) => {
                let database = Database::create(&dir.join(NEW))?;
                sync_database(&dir.join(NEW))?;
                Trees::Database(database)
            }
            Folder::Drive(_) => Trees::Drive(Drive::default()),
        };
        let copy = Records::new(trees, folder.clone());
        Ok(Self {
            copy,
            mark,
            tree: Tree::Snapshots,
            next: Vec::new(),
            snapshot: None,
            overwrites: 0,
        })
    }

    /// Empties the write-ahead log, whose slots keep the blocks of earlier rounds. An error is final.
    pub(crate) async fn begin(&mut self, storage: &mut Storage) -> io::Result<()> {
        storage.wal.bypass();
        storage.commit().await?;
        storage.wal.clear()?;
        self.overwrites = storage.overwrites;
        self.snapshot = storage.records.read_record("snapshot").map_err(io::Error::other)?;
        if let Some(snapshot) = &self.snapshot {
            self.next = chunk_key(snapshot.generation, 0);
            if snapshot_file::open(storage.records.folder(), snapshot.generation)?.is_some() {
                self.turn_to_log();
            }
        }
        storage.reached(WriteStep::Cleared).await
    }

    /// Copies some records. After the last ones, it swaps the databases. An error is final.
    pub(crate) async fn step(&mut self, storage: &mut Storage) -> io::Result<RewriteProgress> {
        let is_complete = match self.copy_some(storage) {
            Ok(is_complete) => is_complete,
            Err(error) => return Ok(RewriteProgress::Ended(Err(error))),
        };
        storage.reached(WriteStep::Copied).await?;
        if is_complete { self.swap(storage).await } else { Ok(RewriteProgress::Copying) }
    }

    /// Returns whether the copy is complete and durable.
    fn copy_some(&mut self, storage: &Storage) -> io::Result<bool> {
        if storage.overwrites != self.overwrites {
            return Err(io::Error::other("the log was truncated, or a snapshot arrived"));
        }
        let old = storage.records.trees();
        let mut count = 0;
        for pair in old.pairs_from(self.tree, &self.next).take(COPIED_PER_STEP) {
            let pair = pair?;
            self.next = [&pair.0[..], &[0]].concat();
            count += 1;
            if self.tree == Tree::Log {
                self.copy_block(&pair, storage.purged.map_or(0, |purged| purged.index + 1))?;
            } else {
                self.copy_chunk(&pair)?;
            }
        }
        let is_complete = count < COPIED_PER_STEP && self.tree == Tree::Log;
        if is_complete {
            for pair in old.pairs_from(Tree::Meta, &[]) {
                let (name, record) = pair?;
                self.copy.trees().put(Tree::Meta, &name, record.to_vec())?;
            }
            self.copy.put_record(MARK, &self.mark)?;
        } else if count < COPIED_PER_STEP {
            self.turn_to_log();
        }
        // At each step, so that the last one has little to sync.
        self.copy.flush()?;
        self.copy.sync()?;
        Ok(is_complete)
    }

    fn turn_to_log(&mut self) {
        self.tree = Tree::Log;
        self.next.clear();
    }

    /// Copies the entries of a block from `start` on.
    fn copy_block(&self, (key, block): &Pair, start: u64) -> io::Result<()> {
        let first = block::first_index(block).map_err(io::Error::other)?;
        if first >= start {
            return self.copy.trees().put(Tree::Log, key, block.to_vec());
        }
        let Some(rest) = shortened(block, start..)? else { return Ok(()) };
        let (first, rest) = rest.finish();
        self.copy.put_block(first, rest)
    }

    /// Copies a piece of the snapshot, or of a later one that is arriving. One that never arrived fully may have
    /// left pieces behind the end of the snapshot.
    fn copy_chunk(&self, (key, chunk): &Pair) -> io::Result<()> {
        let is_left_over = self.snapshot.as_ref().is_some_and(|snapshot| {
            let end = chunk_key(snapshot.generation, snapshot.chunks);
            (end..chunk_key(snapshot.generation + 1, 0)).contains(&key.to_vec())
        });
        if is_left_over {
            return Ok(());
        }
        self.copy.trees().put(Tree::Snapshots, key, chunk.to_vec())
    }

    async fn swap(&self, storage: &mut Storage) -> io::Result<RewriteProgress> {
        match (self.copy.folder(), self.copy.trees()) {
            (Folder::Disk(dir), _) => {
                if let Err(error) = fs::rename(dir.join(DATABASE), dir.join(OLD)) {
                    return Ok(RewriteProgress::Ended(Err(error)));
                }
                storage.reached(WriteStep::MovedAside).await?;
                // An open database uses its path only for long values, and we have none.
                fs::rename(dir.join(NEW), dir.join(DATABASE))?;
                sync_dir(dir)?;
                storage.records = self.copy.clone();
            }
            (Folder::Drive(drive), Trees::Drive(copy)) => drive.replace_trees(copy)?,
            (Folder::Drive(_), Trees::Database(_)) => {
                return Err(io::Error::other("a simulated drive cannot take a database"));
            }
        }
        storage.reached(WriteStep::Swapped).await?;
        Ok(RewriteProgress::Ended(Ok(())))
    }
}

/// Takes back a swap that a crash has interrupted, and removes what a rewrite has left in the store `dir`.
pub(super) fn recover(dir: &Path) -> io::Result<()> {
    if !dir.join(DATABASE).try_exists()? && dir.join(OLD).try_exists()? {
        fs::rename(dir.join(OLD), dir.join(DATABASE))?;
    }
    remove_unused(&Folder::Disk(dir.to_owned()))
}

/// Removes the old database after a rewrite, or the new one after a failure. Blocks.
pub(super) fn remove_unused(folder: &Folder) -> io::Result<()> {
    let Folder::Disk(dir) = folder else { return Ok(()) };
    // Half a swap has failed. The next start needs the old database.
    if !dir.join(DATABASE).try_exists()? {
        return Ok(());
    }
    for unused in [dir.join(NEW), dir.join(OLD)] {
        if unused.try_exists()? {
            // No power cut may undo a rename once the other database is gone.
            sync_dir(dir)?;
            fs::remove_dir_all(unused)?;
            sync_dir(dir)?;
        }
    }
    Ok(())
}
