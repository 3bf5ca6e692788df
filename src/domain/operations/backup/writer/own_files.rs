//! Finds this node's journals in its folder, and keeps its wrapped recovery key there.

use std::sync::Arc;

use watchword_backup::journal::{self, JournalKey, JournalSpan};
use watchword_backup::{FileKind, FileName, Folder, ListedFile};
use watchword_base::clock;
use watchword_core::node::NodeId;
use watchword_keys::{Keyring, RecoveryKey};

use super::WriteError;

const WRAPPED_KEY_BYTES_MAX: u64 = 64 * 1024;

/// This node's files in a folder. Everything here blocks.
pub(super) struct OwnFiles {
    pub(super) cluster: String,
    pub(super) node: NodeId,
    pub(super) key: RecoveryKey,
    pub(super) keyring: Arc<Keyring>,
}

impl OwnFiles {
    fn list(&self, folder: &Folder) -> Result<Vec<ListedFile>, WriteError> {
        let mut files = folder.list()?;
        files.retain(|file| file.name.is_of(&self.cluster) && file.name.node == self.node);
        Ok(files)
    }

    pub(super) fn spans(
        &self,
        folder: &Folder,
    ) -> Result<Vec<(FileName, JournalSpan)>, WriteError> {
        let key = JournalKey::derive(&self.key, &self.cluster)?;
        Ok(journal::spans(folder, &self.list(folder)?, &key)?)
    }

    /// Keeps the recovery key in the folder under this node's own key, so that its host restores without
    /// typing. A copy under an earlier key goes: that key may have been stolen.
    pub(super) fn keep_wrapped_key(&self, folder: &Folder) -> Result<(), WriteError> {
        let source = self.keyring.source();
        let mut is_there = false;
        for file in self.list(folder)?.iter().filter(|it| it.name.kind == FileKind::WrappedKey) {
            let wrapped = folder.read(&file.name, 0, WRAPPED_KEY_BYTES_MAX)?;
            let held = Keyring::unwrap_recovery_key(&source, &wrapped);
            if held.is_some_and(|held| held.matches(self.key.as_bytes())) {
                is_there = true;
            } else {
                folder.remove(&file.name)?;
            }
        }
        if !is_there && let Some(wrapped) = self.keyring.wrap_recovery_key(&self.key)? {
            let name = FileName::new(FileKind::WrappedKey, &self.cluster, self.node, clock::now());
            folder.create(&name, &wrapped)?;
        }
        Ok(())
    }
}
