//! The durable store: log, vote and snapshot in sled, and some plain files beside it.
//!
//! It does one thing at a time and knows no threads or futures; [`crate::log::group_commit`] decides what is
//! written together. DESIGN.md says what we rely on sled for, and what not. The rules kept here
//! are:
//!
//! * a change counts as made after [`Storage::commit`]. That syncs the write-ahead log, or else flushes
//!   sled and syncs its file through a descriptor of our own (sled's flush does not). Then it writes
//!   the sidecar;
//! * every record carries our checksum, and opening reads every one of them;
//! * no value is so long that sled would move it into a file of its own, which it never syncs.
//!
//! The modules in reading order:
//!
//! * `create`: a new store
//! * `open`: from the files to a store that is known to be whole
//! * `check`: what opening demands of every record
//! * `store`: the open store: what is written and made durable; `reader`: what is read meanwhile
//! * `rewrite`: moves what is still needed into a new database
//! * `wal`: makes new entries durable before the database does
//! * `records`: what is filed under which key; `snapshot_file`: a snapshot outside the database
//! * `trees`: keys and values: on a disk in a `database`, the only file that names sled; in a
//!   simulation on a `drive`
//! * `folder`: the plain files, on a disk or on a `drive`
//! * `error`: why a store cannot be created or opened
//!
//! ```text
//! data_dir/raft.lock          held while the store is open
//! data_dir/raft.new/          a store that is being created
//! data_dir/raft.restore/      one that is being filled before it takes its place
//! data_dir/raft/sled/         the database, see `database`
//! data_dir/raft/sled.new/     the next one, and `sled.old` the last one; see `rewrite`
//! data_dir/raft/wal           see `wal`
//! data_dir/raft/snapshot.N    see `snapshot_file`
//! data_dir/raft/sidecar       see `sidecar`
//! data_dir/raft/removed       there once a member has said that this node was removed
//! data_dir/raft/outdated      there once a member has remembered more than the store holds
//! ```

use std::fs::{File, TryLockError};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use crate::raft_types::{NodeId, Vote};

mod check;
mod create;
mod database;
mod drive;
mod error;
mod folder;
mod open;
mod reader;
mod records;
mod rewrite;
mod snapshot_file;
mod store;
mod trees;
mod wal;

pub(crate) use create::{create, create_on, place, staging_directory};
pub(crate) use drive::Drive;
pub use error::OpenError;
pub(crate) use folder::{Folder, PlainFile};
#[cfg(test)]
pub(crate) use open::open;
pub(crate) use open::{open_as, open_on};
pub(crate) use reader::Reader;
pub(crate) use rewrite::{Rewrite, RewriteProgress};
pub(crate) use snapshot_file::SnapshotWriter;
pub(crate) use store::Storage;

/// Length of the pieces of a snapshot; small for the same reason as blocks are.
pub(crate) const CHUNK_BYTES: usize = 4096;

const STORE: &str = "raft";
const LOCK: &str = "raft.lock";
const DATABASE: &str = "sled";
const REMOVED: &str = "removed";
const DIVERGED: &str = "diverged";
const OUTDATED: &str = "outdated";

/// The file that says that this node was removed from its cluster.
pub(crate) fn removed_marker(data_dir: &Path) -> PathBuf {
    data_dir.join(STORE).join(REMOVED)
}

/// The file that says that this node has removed itself, because its log has diverged.
pub(crate) fn diverged_marker(data_dir: &Path) -> PathBuf {
    data_dir.join(STORE).join(DIVERGED)
}

/// The file that says what the store has forgotten.
pub(crate) fn outdated_marker(data_dir: &Path) -> PathBuf {
    data_dir.join(STORE).join(OUTDATED)
}

/// Writes a marker durably.
pub(crate) fn mark(marker: &Path, text: &str) -> io::Result<()> {
    let mut file = File::create(marker)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    marker.parent().map_or(Ok(()), create::sync_dir)
}

/// The votes that have become durable on a simulation's drive since the last call.
pub(crate) fn take_votes(drive: &Drive) -> Vec<Vote> {
    let votes = drive.take_votes();
    votes.iter().filter_map(|vote| records::read_record("vote", vote).ok()).collect()
}

/// The node that the store belongs to.
#[derive(Serialize, Deserialize)]
struct StoreOwner {
    node_id: NodeId,
}

/// Whether there is a store in `data_dir`. One that was not finished does not count.
pub(crate) fn exists(data_dir: &Path) -> io::Result<bool> {
    data_dir.join(STORE).try_exists()
}

/// Keeps every other process away from the store, for as long as the file is open.
pub(crate) fn lock(data_dir: &Path) -> Result<File, OpenError> {
    let failed = |source| OpenError::Io { dir: data_dir.join(STORE), source };
    let path = data_dir.join(LOCK);
    let file = File::options().write(true).create(true).truncate(false).open(path);
    let file = file.map_err(failed)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(OpenError::InUse(data_dir.join(STORE))),
        Err(TryLockError::Error(source)) => Err(failed(source)),
    }
}
