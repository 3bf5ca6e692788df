//! Opens a store, and checks that it is complete.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use super::create::sync_dir;
use super::database::{self, Database};
use super::drive::Drive;
use super::error::damaged;
use super::folder::{Folder, settle};
use super::records::Records;
use super::trees::Trees;
use super::wal::{self, Wal};
use super::{
    DATABASE, OpenError, STORE, Storage, StoreOwner, check, diverged_marker, lock, outdated_marker,
    removed_marker, rewrite, snapshot_file,
};
use crate::log::block;
use crate::log::catch_panic::catch_panic;
use crate::log::medium::RecoveredStore;
use crate::log::sidecar::{Marks, Sidecar, SidecarError};
use crate::log::write_hook::WriteHook;
use crate::raft_types::NodeId;

/// Opens the store of a member.
#[cfg(test)]
pub(crate) fn open(
    data_dir: &Path,
    node_id: Option<NodeId>,
) -> Result<(Storage, RecoveredStore), OpenError> {
    open_as(data_dir, node_id, false)
}

/// Opens the store and checks every record in it. `is_removed`: whether the node must know that it
/// was removed, or must not.
pub(crate) fn open_as(
    data_dir: &Path,
    node_id: Option<NodeId>,
    is_removed: bool,
) -> Result<(Storage, RecoveredStore), OpenError> {
    let dir = data_dir.join(STORE);
    let failed = |source| OpenError::Io { dir: dir.clone(), source };
    if !dir.try_exists().map_err(failed)? {
        return Err(OpenError::Missing(dir));
    }
    let lock = lock(data_dir)?;
    if removed_marker(data_dir).try_exists().map_err(failed)? != is_removed {
        if is_removed {
            return Err(OpenError::NotRemoved);
        }
        let has_diverged = diverged_marker(data_dir).try_exists().map_err(failed)?;
        return Err(if has_diverged { OpenError::Diverged } else { OpenError::Removed });
    }
    match fs::read_to_string(outdated_marker(data_dir)) {
        Ok(forgotten) => return Err(OpenError::Outdated(forgotten)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(failed(error)),
    }
    rewrite::recover(&dir).map_err(failed)?;
    // sled would quietly make a new database where it finds none.
    let file = dir.join(DATABASE).join(database::FILE);
    if !file.try_exists().map_err(failed)? {
        return Err(damaged("the database", "file not found"));
    }
    let checked = catch_panic(|| {
        let records =
            Records::new(Trees::Database(open_database(&dir)?), Folder::Disk(dir.clone()));
        check_all(&dir, records, node_id, Some(lock), WriteHook::Nothing)
    });
    checked.unwrap_or_else(|panic| Err(damaged("the database", panic)))
}

/// Opens the store on a simulation's drive and checks it in the same way. Each step of a write
/// takes the time that `probe` says.
pub(crate) fn open_on(
    drive: &Drive,
    node_id: NodeId,
    probe: WriteHook,
) -> Result<(Storage, RecoveredStore), OpenError> {
    let records = Records::new(Trees::Drive(drive.clone()), Folder::Drive(drive.clone()));
    check_all(Path::new("memory"), records, Some(node_id), None, probe)
}

fn open_database(dir: &Path) -> Result<Database, OpenError> {
    let failed = |source| OpenError::Io { dir: dir.to_owned(), source };
    let path = dir.join(DATABASE);
    // `raft.lock` keeps other processes away. If sled's own lock is still held, then by a worker of
    // a database that this process has just closed. The worker releases it in a moment.
    let file = File::open(path.join(database::FILE)).map_err(failed)?;
    file.lock().map_err(failed)?;
    file.unlock().map_err(failed)?;
    settle(&file).map_err(failed)?;
    let database = Database::open(&path, file, failed)?;
    // When sled opened, it replaced its note of where the log ends by renaming a file. The older
    // note refers to data that may soon be overwritten. So the new name must be durable before
    // anything is written.
    sync_dir(&path).map_err(failed)?;
    Ok(database)
}

/// Checks every record, and compares the store with what this node has promised.
fn check_all(
    dir: &Path,
    records: Records,
    node_id: Option<NodeId>,
    lock: Option<File>,
    probe: WriteHook,
) -> Result<(Storage, RecoveredStore), OpenError> {
    let failed = |source| OpenError::Io { dir: dir.to_owned(), source };
    let identity: StoreOwner = records
        .read_record("identity")?
        .ok_or_else(|| damaged("record \"identity\"", "missing"))?;
    let expected = node_id.unwrap_or(identity.node_id);
    if identity.node_id != expected {
        return Err(OpenError::WrongNode { found: identity.node_id, expected });
    }
    let (sidecar, promised) =
        Sidecar::open(records.folder(), expected).map_err(|error| match error {
            SidecarError::Io(source) => failed(source),
            other => damaged("the sidecar", other),
        })?;
    let round = records.read_record(wal::NAME)?.unwrap_or(0);
    let (wal, ahead) = Wal::open(records.folder(), round, failed)?;
    // The database may have some of these blocks already. They are durable either way.
    for block in ahead.blocks {
        let first = block::first_index(&block);
        let first = first.map_err(|error| damaged("the write-ahead log", error))?;
        records.put_block(first, block).map_err(failed)?;
    }
    let committed = records.read_record("committed")?;
    let mut recovered = RecoveredStore {
        vote: records.read_record("vote")?,
        purged: records.read_record("purged")?,
        committed: ahead.committed.max(committed),
        snapshot: records.read_record("snapshot")?,
        promises: records.read_record("promises")?.unwrap_or_default(),
        rewritten: records.read_record(rewrite::MARK)?.unwrap_or(0),
        ..RecoveredStore::default()
    };
    check::scan_log(&records, &mut recovered)?;
    check::scan_snapshot(&records, &recovered)?;
    let storage = Storage {
        records,
        wal,
        sidecar,
        marks: Marks { vote: recovered.vote, last: recovered.last },
        purged: recovered.purged,
        covered: recovered.covered(),
        committed,
        known_committed: recovered.committed,
        filling: None,
        overwrites: 0,
        probe,
        _lock: lock,
    };
    check::check_age(storage.promises(), promised)?;
    let current = recovered.snapshot.as_ref().map(|snapshot| snapshot.generation);
    snapshot_file::remove_others(storage.records.folder(), current).map_err(failed)?;
    Ok((storage, recovered))
}
