//! Keeps this node's backup folder: its bases, its journal, and the alerts about both.
//!
//! The folder may be a share that hangs. So each part has its own task and thread, and no sign-in, start or
//! shutdown waits for one.

mod base;
mod guard;
mod journal;
mod own_files;
mod prover;
mod pruning;
mod report;

use std::fs;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

pub use guard::{check_not_reverted, read_journals};
pub use prover::Prover;
use tokio::sync::{mpsc, watch};
use watchword_admin_kit::hook::Hook;
use watchword_admin_kit::{AdminError, Caller, Result};
use watchword_backup::backup_file::BackupError;
use watchword_backup::{BackupMonitor, Folder, FolderError};
use watchword_base::compiled_here;
use watchword_core::command::StartBackups;
use watchword_keys::{KeyError, Owner, RecoveryKey, replace_private};

/// The file in the data directory that names the folder which this node has prepared.
const PREPARED: &str = "backup-folder";

/// Where and how a node writes its backups.
pub struct WriterSetup {
    pub folder: Folder,
    /// Runs after each base.
    pub base_hook: Option<Hook>,
    /// Runs after each journal that is closed. A hook for bases may copy each file over the one before.
    pub journal_hook: Option<Hook>,
    pub prover: Prover,
    /// The node's data directory. A simulation has none.
    pub data_dir: Option<PathBuf>,
}

/// What the parts share.
#[derive(Clone)]
struct Writer {
    caller: Caller,
    setup: Arc<WriterSetup>,
    monitor: BackupMonitor,
    /// How far the journal reaches, while it is open.
    coverage: watch::Sender<Option<Coverage>>,
    /// The log index of the latest base in the folder that a journal can continue.
    base_index: watch::Sender<Option<u64>>,
}

/// The entries that this node's journals have without a hole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Coverage {
    /// Counts how often the journal was opened. Each time, the folder may have been replaced.
    opening: u64,
    /// They have all entries after this one,
    after: u64,
    /// up to this one.
    until: u64,
}

/// Why something was not written.
#[derive(Debug, thiserror::Error)]
enum WriteError {
    #[error(transparent)]
    Folder(#[from] FolderError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Admin(#[from] AdminError),
    #[error("cannot read the Raft log")]
    Log(#[from] io::Error),
    #[error("{0}")]
    Other(String),
}

/// Writes this node's backups until it stops, and shows their status in `monitor`.
#[compiled_here]
pub async fn write_backups(caller: Caller, monitor: BackupMonitor, setup: WriterSetup) {
    monitor.update(|status| {
        status.folder = Some(setup.folder.clone());
        status.has_hook = setup.base_hook.is_some();
    });
    let writer = Writer {
        caller,
        setup: Arc::new(setup),
        monitor,
        coverage: watch::Sender::new(None),
        base_index: watch::Sender::new(None),
    };
    let (closed, to_copy) = mpsc::unbounded_channel();
    let others = futures::future::join3(
        base::write_when_due(&writer),
        guard::watch_for_restores(&writer),
        report::report_failures(&writer, to_copy),
    );
    // The journal sees the stop itself, and first writes its last entries.
    futures::join!(journal::keep(&writer, closed), writer.caller.stop.run_until_cancelled(others));
}

/// Turns backups on with a new recovery key, unless they are on or were stopped.
///
/// # Errors
/// When the cluster cannot be changed.
#[compiled_here]
pub async fn start_default_backups(caller: &Caller) -> Result<()> {
    if !caller.state().await?.awaits_default_backups() {
        return Ok(());
    }
    let key = RecoveryKey::generate()?;
    let recovery_key = caller.keys.seal(Owner::BackupPassphrase, key.as_bytes())?;
    caller.replica.propose_alone(StartBackups { recovery_key }.into()).await
}

impl WriterSetup {
    /// Prepares a folder that this node has never used. One that it has used must still have its marker,
    /// because a share that is not mounted looks like a new folder. Blocks.
    fn enter_folder(&self) -> Result<(), FolderError> {
        let Some(data_dir) = &self.data_dir else { return self.folder.prepare() };
        let prepared = data_dir.join(PREPARED);
        let path = self.folder.path().as_os_str().as_encoded_bytes();
        if fs::read(&prepared).is_ok_and(|named| named == path) {
            return self.folder.check_mounted();
        }
        self.folder.prepare()?;
        Ok(replace_private(&prepared, path)?)
    }
}
