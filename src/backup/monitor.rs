//! How far this node's backup has come, for status pages and the mirror. Reading it never touches the folder.

use tokio::sync::watch;
use watchword_core::time::Timestamp;

use crate::{Folder, ListedFile};

/// The backup of one node, right now.
#[derive(Clone, Debug, Default)]
pub struct BackupStatus {
    /// Its folder. `None` until its writer has started.
    pub folder: Option<Folder>,
    /// Whether that is on another host.
    pub is_remote: bool,
    /// Whether a hook copies each base.
    pub has_hook: bool,
    /// A restore from the folder has everything up to this time. `None`: it has no base that the journal
    /// continues.
    pub complete_until: Option<Timestamp>,
    /// Since when the journal lacks something that this node has applied. `None`: it lacks nothing.
    pub behind_since: Option<Timestamp>,
    /// Why the last write to the journal has failed, if it has.
    pub failure: Option<String>,
    /// The journal that grows, with its durable length.
    pub journal: Option<ListedFile>,
}

/// Holds the [`BackupStatus`]. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct BackupMonitor(watch::Sender<BackupStatus>);

impl BackupMonitor {
    /// The status now.
    pub fn status(&self) -> BackupStatus {
        self.0.borrow().clone()
    }

    /// Shows each change.
    pub fn changes(&self) -> watch::Receiver<BackupStatus> {
        self.0.subscribe()
    }

    /// Changes the status. Only the writer does.
    pub fn update(&self, change: impl FnOnce(&mut BackupStatus)) {
        self.0.send_modify(change);
    }
}
