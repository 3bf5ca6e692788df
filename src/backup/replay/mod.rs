//! Restores a state: the latest base, and then the entries of any node's journal. Everything here blocks.
//!
//! A journal cannot prove that it is complete. But other files may show that it is not: each such sign is a
//! *doubt*, which makes the gap long.

mod doubts;
mod follower;

use std::io;
use std::path::PathBuf;

use watchword_base::clock::rfc3339;
use watchword_core::State;
use watchword_core::history::EncodedRecord;
use watchword_core::history::saved::SavedEnd;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use crate::backup_file::Backup;
use crate::inventory::OpenJournal;
use crate::{Backups, FoundBase, RestoreError};
use follower::Follower;

/// Takes the audit and sign-in records that a replay makes, in order.
pub type RecordSink<'a> = dyn FnMut(Vec<EncodedRecord>) -> io::Result<()> + 'a;

/// Where a replay ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplayLimit {
    /// With the last entry that any file has.
    End,
    /// Before the first entry that is later than this.
    Time(Timestamp),
    /// With the entry that has this index.
    Index(u64),
}

/// The result of a replay.
pub struct Replayed {
    /// The state.
    pub state: State,
    /// The index of its last entry.
    pub index: u64,
    /// The base that it began with.
    pub base: FoundBase,
    /// Where the records of that base end.
    pub saved_end: SavedEnd,
    /// The data keys in that base and in all journals.
    pub data_keys: Vec<Zeroizing<Vec<u8>>>,
    /// Up to this time, the state has everything.
    pub complete_until: Timestamp,
    /// Whether the journals have entries beyond the limit.
    pub is_at_limit: bool,
    /// The file that had the last entry.
    pub source: PathBuf,
    /// Signs that entries are missing or wrong.
    pub doubts: Vec<String>,
    /// Damage that has cost nothing, as far as the files can tell.
    pub notes: Vec<String>,
    /// The time of the first entry that has made `apply` panic. Then the state is good only for comparing.
    pub poisoned: Option<Timestamp>,
    /// A later file that needs another recovery key.
    pub locked: Option<PathBuf>,
}

impl Backups {
    /// Replays up to `limit`, and gives the records after those of the base to `sink`.
    ///
    /// # Errors
    /// When no base opens, or `sink` fails.
    pub fn replay(
        &self,
        limit: ReplayLimit,
        sink: &mut RecordSink<'_>,
    ) -> Result<Replayed, RestoreError> {
        let bases = &self.inventory.bases;
        let mut failures = Vec::new();
        for base in bases.iter().filter(|base| limit.admits(base)) {
            match self.open(base) {
                Ok(backup) => {
                    let mut replayed = self.replay_from(base, backup, limit, sink)?;
                    if limit == ReplayLimit::End {
                        doubts::add(self, &failures, &mut replayed);
                    }
                    return Ok(replayed);
                }
                Err(error) => failures.push((base, error)),
            }
        }
        let until = match limit {
            ReplayLimit::Time(time) => rfc3339(time),
            ReplayLimit::End | ReplayLimit::Index(_) => "that".to_owned(),
        };
        let oldest = bases.last().map(|base| base.header.created.clone()).unwrap_or_default();
        let first_failure = failures.into_iter().next().map(|(_, error)| error);
        Err(first_failure.unwrap_or(RestoreError::TooEarly { until, oldest }))
    }

    /// Opens one base, and checks all of it.
    ///
    /// # Errors
    /// When it is damaged, or no key opens it.
    pub fn open(&self, base: &FoundBase) -> Result<Backup, RestoreError> {
        base.open(&self.keys)
    }

    /// Replays from `base`, which holds `backup`.
    ///
    /// # Errors
    /// When `sink` fails.
    pub fn replay_from(
        &self,
        base: &FoundBase,
        backup: Backup,
        limit: ReplayLimit,
        sink: &mut RecordSink<'_>,
    ) -> Result<Replayed, RestoreError> {
        let Backup { header, data_keys, state } = backup;
        let replayed = Replayed {
            index: header.index,
            base: base.clone(),
            saved_end: state.saved_end(),
            data_keys: [data_keys].into_iter().chain(self.data_keys.iter().cloned()).collect(),
            complete_until: state.time(),
            state,
            source: base.path.clone(),
            doubts: Vec::new(),
            notes: Vec::new(),
            is_at_limit: false,
            poisoned: None,
            locked: None,
        };
        if header.epoch.is_none() {
            return Ok(replayed);
        }
        let mut untried: Vec<&OpenJournal> = self.journals.iter().collect();
        let mut follower = Follower::new(replayed, limit, &self.journals, sink);
        while let Some(next) = self.best_continuation(&untried, follower.index()) {
            if follower.follow(untried.swap_remove(next))?.is_break() {
                break;
            }
        }
        Ok(follower.finish())
    }

    /// Of the journals that have the entry after `index`, the one that leads furthest. Nodes that a recovery
    /// has left behind may have entries that it has dropped, so those of the latest epoch come first.
    fn best_continuation(&self, journals: &[&OpenJournal], index: u64) -> Option<usize> {
        let continuing = journals.iter().enumerate().filter(|(_, journal)| {
            (journal.span.start.position.index..journal.span.end.position.index).contains(&index)
        });
        let best = continuing.max_by_key(|(_, journal)| {
            (self.last_epoch_of_writer(journal), journal.span.end.position.index)
        });
        best.map(|(place, _)| place)
    }

    fn last_epoch_of_writer(&self, journal: &OpenJournal) -> Option<u64> {
        let own = self.journals.iter().filter(|it| it.file.header.node == journal.file.header.node);
        own.map(|it| it.span.end.position.epoch).max()
    }
}

impl ReplayLimit {
    fn admits(self, base: &FoundBase) -> bool {
        match self {
            Self::End => true,
            // The time of a base is rounded down to the second.
            Self::Time(time) => base.created().plus_ms(1000) <= time,
            Self::Index(index) => base.header.index <= index,
        }
    }
}
