//! A new store: built under another name, made durable, then renamed.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use openraft::entry::RaftEntry as _;

use super::database::Database;
use super::drive::Drive;
use super::folder::Folder;
use super::records::Records;
use super::trees::Trees;
use super::{DATABASE, OpenError, STORE, StoreOwner, lock};
use crate::log::block::BlockWriter;
use crate::log::catch_panic::catch_panic;
use crate::log::sidecar::{Marks, Sidecar};
use crate::raft_types::{NodeId, RaftEntry};

const UNFINISHED: &str = "raft.new";
const ASIDE: &str = "raft.restore";

/// Makes a store that holds `first` as its only entry, or none, for a node that is to join.
///
/// It is built under another name and renamed when it is complete and durable.
pub(crate) fn create(
    data_dir: &Path,
    node_id: NodeId,
    first: Option<&RaftEntry>,
) -> Result<(), OpenError> {
    let (store, unfinished) = (data_dir.join(STORE), data_dir.join(UNFINISHED));
    let failed = |source| OpenError::Io { dir: store.clone(), source };
    fs::create_dir_all(data_dir).map_err(failed)?;
    let _lock = lock(data_dir)?;
    if store.try_exists().map_err(failed)? {
        return Err(OpenError::Exists(store));
    }
    if unfinished.try_exists().map_err(failed)? {
        fs::remove_dir_all(&unfinished).map_err(failed)?;
    }
    // The secrets in it are sealed, but other users must not see who belongs to the cluster.
    fs::DirBuilder::new().mode(0o700).create(&unfinished).map_err(failed)?;
    catch_panic(|| fill(&unfinished, node_id, first))
        .unwrap_or_else(|panic| Err(io::Error::other(panic)))
        .map_err(failed)?;
    fs::rename(&unfinished, &store).map_err(failed)?;
    sync_dir(data_dir).map_err(failed)?;
    // The entry of `data_dir` itself may be as new as the store.
    data_dir.parent().map_or(Ok(()), sync_dir).map_err(failed)
}

/// An empty directory beside the store, for a store that is filled before it is moved to its place.
pub(crate) fn staging_directory(data_dir: &Path) -> Result<PathBuf, OpenError> {
    let (store, aside) = (data_dir.join(STORE), data_dir.join(ASIDE));
    let failed = |source| OpenError::Io { dir: store.clone(), source };
    if store.try_exists().map_err(failed)? {
        return Err(OpenError::Exists(store));
    }
    if aside.try_exists().map_err(failed)? {
        fs::remove_dir_all(&aside).map_err(failed)?;
    }
    fs::DirBuilder::new().mode(0o700).create(&aside).map_err(failed)?;
    Ok(aside)
}

/// Moves the store that was filled there to its place, durably.
pub(crate) fn place(data_dir: &Path) -> io::Result<()> {
    let aside = data_dir.join(ASIDE);
    fs::rename(aside.join(STORE), data_dir.join(STORE))?;
    sync_dir(data_dir)?;
    data_dir.parent().map_or(Ok(()), sync_dir)?;
    fs::remove_dir_all(aside)
}

fn fill(dir: &Path, node_id: NodeId, first: Option<&RaftEntry>) -> io::Result<()> {
    let path = dir.join(DATABASE);
    let trees = Trees::Database(Database::create(&path)?);
    begin(&Records::new(trees, Folder::Disk(dir.to_owned())), node_id, first)?;
    sync_database(&path)?;
    sync_dir(dir)
}

/// Makes the files of a new database durable.
pub(super) fn sync_database(path: &Path) -> io::Result<()> {
    for entry in fs::read_dir(path)? {
        File::open(entry?.path())?.sync_all()?;
    }
    sync_dir(path)
}

/// Makes a store on a simulation's empty drive.
pub(crate) fn create_on(
    drive: &Drive,
    node_id: NodeId,
    first: Option<&RaftEntry>,
) -> io::Result<()> {
    let records = Records::new(Trees::Drive(drive.clone()), Folder::Drive(drive.clone()));
    begin(&records, node_id, first)?;
    drive.sync()
}

/// Writes what every store holds from its beginning.
fn begin(records: &Records, node_id: NodeId, first: Option<&RaftEntry>) -> io::Result<()> {
    records.put_record("identity", &StoreOwner { node_id })?;
    if let Some(first) = first {
        let (index, block) = BlockWriter::start(first).map_err(io::Error::other)?.finish();
        records.put_block(index, block)?;
    }
    records.flush()?;
    let marks = Marks { vote: None, last: first.map(|first| first.log_id()) };
    Sidecar::create(records.folder(), node_id, marks)
}

/// Makes the names in a directory durable.
pub(super) fn sync_dir(dir: &Path) -> io::Result<()> {
    let dir = if dir.as_os_str().is_empty() { Path::new(".") } else { dir };
    File::open(dir)?.sync_all()
}
