//! Every prefix of a journal replays to the state that the nodes had at that entry.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;
use std::rc::Rc;

use anyhow::ensure;
use watchword_backup::ReplayLimit;
use watchword_backup::backup_file::Backup;
use watchword_core::State;
use watchword_keys::RecoveryKey;

use super::{BackupFolder, unlock};

/// The digests of the states that running nodes had, by log index. Clones share them.
#[derive(Clone, Default)]
pub struct LiveStates(Rc<RefCell<BTreeMap<u64, [u8; 32]>>>);

impl LiveStates {
    /// Notes that a node has `state` after the entry `index`.
    ///
    /// # Errors
    /// When it cannot be encoded.
    pub fn note(&self, index: u64, state: &State) -> anyhow::Result<()> {
        if let Entry::Vacant(unknown) = self.0.borrow_mut().entry(index) {
            unknown.insert(state.digest()?);
        }
        Ok(())
    }

    /// Replays `folders` up to each of these states that they have. Returns the indexes that were compared.
    ///
    /// # Errors
    /// When a replay differs, or ends although a journal goes on.
    pub fn compare(&self, folders: &[BackupFolder], key: &RecoveryKey) -> anyhow::Result<Vec<u64>> {
        let backups = unlock(folders, key)?;
        let mut covered: Vec<Range<u64>> = Vec::new();
        for folder in folders {
            let spans = folder.journals(key)?.into_iter();
            covered.extend(spans.map(|(_, it)| it.start.position.index..it.end.position.index));
        }
        let live = self.0.borrow();
        let mut compared: Vec<u64> = Vec::new();
        // Only after a hole does a later base take over.
        for base in backups.inventory.bases.iter().rev() {
            if base.header.epoch.is_none() || compared.last() >= Some(&base.header.index) {
                continue;
            }
            let mut reached = backups.open(base)?;
            for (&index, digest) in live.range(base.header.index..) {
                let mut header = reached.header.clone();
                let data_keys = reached.data_keys.clone();
                let limit = ReplayLimit::Index(index);
                let replayed = backups.replay_from(base, reached, limit, &mut |_| Ok(()))?;
                if replayed.index < index {
                    ensure!(
                        !covered.iter().any(|range| range.contains(&replayed.index)),
                        "the journal does not replay to the live state after entry {}",
                        replayed.index
                    );
                    break;
                }
                ensure!(
                    replayed.state.digest()? == *digest && replayed.doubts.is_empty(),
                    "the journal does not replay to the live state at entry {index}: {:?}",
                    replayed.doubts
                );
                compared.push(index);
                header.index = index;
                reached = Backup { header, data_keys, state: replayed.state };
            }
        }
        Ok(compared)
    }
}
