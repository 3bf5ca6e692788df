//! Backup folders. They are real directories, and the product's writer fills them.
//!
//! * `live_states`: compares their replay with the states that the nodes had
//! * `restore`: makes a node from them

mod live_states;
mod restore;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use live_states::LiveStates;
pub use restore::RestoreReport;
use tempfile::TempDir;
use watchword_admin::backup::writer::{Prover, WriterSetup};
use watchword_backup::journal::{self, JournalKey, JournalSpan};
use watchword_backup::{Backups, FileName, Folder, Inventory, ReplayLimit, SimulatedShare};
use watchword_keys::RecoveryKey;

use crate::cluster_setup::ClusterSetup;
use crate::environment::host::CLUSTER;

const MEMORY_DISK: &str = "/dev/shm";
/// With less, a writer takes its disk for nearly full.
const FREE_BYTES_MIN: usize = 2 << 30;

/// A backup folder with its faults. Clones share both.
#[derive(Clone)]
pub struct BackupFolder {
    folder: Folder,
    share: Arc<SimulatedShare>,
}

impl BackupFolder {
    /// One that no node has used yet.
    ///
    /// # Errors
    /// When it cannot be created.
    pub fn create(setup: &ClusterSetup) -> io::Result<Self> {
        let mut number = 1;
        while setup.dir.join(format!("backups-{number}")).try_exists()? {
            number += 1;
        }
        let path = setup.dir.join(format!("backups-{number}"));
        std::fs::create_dir(&path)?;
        let share = Arc::<SimulatedShare>::default();
        Ok(Self { folder: Folder::simulated(path, share.clone()), share })
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Makes each call of the writer hang, or lets them go on.
    pub fn set_stalled(&self, is_stalled: bool) {
        self.share.is_stalled.store(is_stalled, Ordering::Relaxed);
    }

    /// Takes all free space away, or gives it back.
    pub fn set_full(&self, is_full: bool) {
        self.share.is_full.store(is_full, Ordering::Relaxed);
    }

    /// The journals that `key` opens, the latest last.
    ///
    /// # Errors
    /// When the folder cannot be read.
    pub fn journals(&self, key: &RecoveryKey) -> anyhow::Result<Vec<(FileName, JournalSpan)>> {
        let key = JournalKey::derive(key, &CLUSTER.to_string())?;
        Ok(journal::spans(&self.folder, &self.folder.list()?, &key)?)
    }

    /// The index of the last entry in those journals, or 0.
    ///
    /// # Errors
    /// When the folder cannot be read.
    pub fn journal_end(&self, key: &RecoveryKey) -> anyhow::Result<u64> {
        let ends = self.journals(key)?.into_iter().map(|(_, span)| span.end.position.index);
        Ok(ends.max().unwrap_or(0))
    }

    /// Whether this folder alone leads to the entry `index` or beyond, without a doubt.
    ///
    /// # Errors
    /// When it has no base.
    pub fn restores(&self, index: u64, key: &RecoveryKey) -> anyhow::Result<bool> {
        let backups = unlock(std::slice::from_ref(self), key)?;
        let replayed = backups.replay(ReplayLimit::End, &mut |_| Ok(()))?;
        Ok(replayed.index >= index && replayed.doubts.is_empty())
    }

    pub(crate) fn writer_setup(&self, data_dir: PathBuf) -> WriterSetup {
        WriterSetup {
            folder: self.folder.clone(),
            base_hook: None,
            journal_hook: None,
            prover: Prover::InProcess,
            data_dir: Some(data_dir),
        }
    }
}

/// A temporary directory for the files of a cluster. It is in memory if there is room, because syncs are slow.
///
/// # Errors
/// When it cannot be created.
pub fn scratch_directory() -> io::Result<TempDir> {
    if Folder::at(MEMORY_DISK.into()).check_space(FREE_BYTES_MIN).is_ok()
        && let Ok(directory) = tempfile::tempdir_in(MEMORY_DISK)
    {
        return Ok(directory);
    }
    tempfile::tempdir()
}

fn unlock(folders: &[BackupFolder], key: &RecoveryKey) -> anyhow::Result<Backups> {
    let paths: Vec<_> = folders.iter().map(|folder| folder.path().to_owned()).collect();
    Ok(Inventory::find(&paths, None)?.unlock(vec![key.clone()]))
}
