//! Reads the saved logs of a backup and proves them, without a cluster. Everything here blocks.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use watchword_base::clock;
use watchword_cluster::SavedSegment;
use watchword_core::history::proof::{Erasures, Mark, SegmentProof};
use watchword_core::history::record::Record;
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_keys::{KeyError, Keyring, Owner};

use super::folder::{LogFolder, segment_files};
use super::segment::{Bounds, Content, LogKeys, is_thinned};
use super::{LogError, RecordSpool, failed};
use watchword_backup::backup_file::Backup;
use watchword_backup::{Inventory, Replayed};
use watchword_core::history::saved::SavedEnd;

/// The logs of one backup.
pub struct SavedLogs {
    /// All folders of its cluster that are beside it. Any of them may supply a segment.
    folders: Vec<PathBuf>,
    /// Where their records end.
    saved_end: SavedEnd,
    /// The later records, if a journal was replayed.
    spool: Option<RecordSpool>,
    keys: LogKeys,
    /// The backup's state, with the erasures of all files that were read.
    pub state: State,
}

/// What the saved logs have.
#[derive(Debug, Default)]
pub struct LogReport {
    /// The first record from which on all are intact.
    pub first: u64,
    /// How many those are.
    pub intact: u64,
    /// How many records before them have expired since the backup, and were deleted.
    pub expired: u64,
    /// Why other records cannot be read.
    pub problems: Vec<LogError>,
}

impl SavedLogs {
    /// Finds the logs of `backup`, which was read from `file`. `None`: no folder is beside it.
    ///
    /// # Errors
    /// When the folder of `file` cannot be listed, or the backup's keys do not open.
    pub fn find(file: &Path, backup: &Backup) -> Result<Option<Self>, LogError> {
        let file = std::path::absolute(file).map_err(failed("find", file))?;
        let folders = log_folders(&[file.with_file_name("")], &backup.header.cluster)?;
        if folders.is_empty() {
            return Ok(None);
        }
        let state = backup.state.clone();
        let keys = log_keys(&state, &backup.data_keys)?;
        Ok(Some(Self { folders, saved_end: state.saved_end(), spool: None, keys, state }))
    }

    /// The logs of a state that was `replayed` from the backups in `inventory`. They take that state over.
    /// `spool` has the records of the replay.
    ///
    /// # Errors
    /// As [`SavedLogs::find`].
    pub fn of_replay(
        inventory: &Inventory,
        replayed: &mut Replayed,
        spool: RecordSpool,
    ) -> Result<Self, LogError> {
        let folders = log_folders(&inventory.folders, &inventory.cluster)?;
        let mut state = std::mem::take(&mut replayed.state);
        state.split_history(&replayed.saved_end);
        let keys =
            log_keys(&state, &Keyring::export_from(&replayed.data_keys, state.data_keys())?)?;
        Ok(Self { folders, saved_end: replayed.saved_end, spool: Some(spool), keys, state })
    }

    /// Whether any folder with logs was found.
    pub fn has_folders(&self) -> bool {
        !self.folders.is_empty()
    }

    /// How many changes the folders record beyond the state. Call it before a restore adds its own records.
    ///
    /// # Errors
    /// When a folder cannot be read.
    pub fn later_changes(&self) -> Result<usize, LogError> {
        let next = self.state.history().next();
        let mut changes = BTreeSet::new();
        for folder in &self.folders {
            for (first, file) in segment_files(folder)?.into_iter().rev() {
                let bytes = fs::read(&file).map_err(failed("read", &file))?;
                let records = self.keys.open(&bytes).into_iter().flat_map(|it| it.records);
                let later = (first..).zip(records).filter(|(number, _)| *number >= next);
                changes.extend(later.filter(|(_, it)| is_change(it)).map(|(number, _)| number));
                if first <= next {
                    break;
                }
            }
        }
        Ok(changes.len())
    }

    /// Takes the records that a restore has added to [`SavedLogs::state`].
    ///
    /// # Errors
    /// When they cannot be kept.
    pub fn add_new_records(&mut self) -> Result<(), LogError> {
        let records = self.state.take_records();
        self.state.split_history(&self.saved_end);
        self.spool.as_mut().map_or(Ok(()), |spool| spool.add(records)).map_err(LogError::Spool)
    }

    /// Reads and proves all records.
    pub fn verify(&mut self) -> LogReport {
        self.visit(|_, _| {})
    }

    /// Proves each segment, and calls `see` with those that are intact.
    pub(super) fn visit(&mut self, mut see: impl FnMut(&State, SavedSegment)) -> LogReport {
        let history = self.state.history().clone();
        let kept_ms = self.state.configured_retention().audit_days.saturating_mul(DAY_MS);
        let mut report = LogReport { first: history.first(), ..LogReport::default() };
        for (bounds, (_, segment)) in Bounds::all(&history).into_iter().zip(history.segments()) {
            match self.read(bounds) {
                Ok(saved) => {
                    see(&self.state, saved);
                    continue;
                }
                Err(LogError::Missing(_)) if clock::now().ms_since(segment.since) > kept_ms => {
                    report.expired += bounds.end.number - bounds.start.number;
                }
                Err(error) => report.problems.push(error),
            }
            report.first = bounds.end.number;
        }
        LogReport { intact: history.next() - report.first, ..report }
    }

    /// The segments for the archive of a restored node, without the records that were erased. `keyring` is
    /// that of the node, whose cluster may have a new CA.
    ///
    /// # Errors
    /// When the key of that CA does not open.
    pub fn into_segments(
        mut self,
        keyring: &Keyring,
    ) -> Result<impl Iterator<Item = io::Result<SavedSegment>> + Send + use<>, KeyError> {
        let erasures = erasures(&self.state, &LogKeys::of(&self.state, keyring)?)?;
        Ok(Bounds::all(self.state.history()).into_iter().map(move |bounds| {
            let mut segment = self.read(bounds).map_err(io::Error::other)?;
            let mut at = bounds.start;
            for record in &mut segment.records {
                let next = Mark { number: at.number + 1, digest: at.digest.after(record) };
                let tombstone = erasures.resealed(at, record);
                if let Some(tombstone) = tombstone.or_else(|| erasures.tombstone(at, record)) {
                    *record = tombstone;
                }
                at = next;
            }
            Ok(segment)
        }))
    }

    /// Reads a segment from the first folder that has it intact.
    fn read(&mut self, bounds: Bounds) -> Result<SavedSegment, LogError> {
        let first = bounds.start.number;
        if let Some(spool) = self.spool.as_mut().filter(|spool| spool.has(first)) {
            let records = spool.read(first, bounds.end.number).map_err(LogError::Spool)?;
            return Ok(SavedSegment { first, records });
        }
        let files: Vec<_> = self.folders.iter().map(|it| it.join(bounds.file_name())).collect();
        let mut failure = None;
        for file in &files {
            match self.read_file(file, bounds) {
                Ok(segment) => return Ok(segment),
                Err(LogError::Access { source, .. }) if source.kind() == ErrorKind::NotFound => {}
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        Err(failure.unwrap_or_else(|| {
            LogError::Missing(files.into_iter().next().unwrap_or(bounds.file_name().into()))
        }))
    }

    fn read_file(&mut self, file: &Path, bounds: Bounds) -> Result<SavedSegment, LogError> {
        let bytes = fs::read(file).map_err(failed("read", file))?;
        let Content { erasures: known, mut records } =
            self.keys.open(&bytes).ok_or_else(|| LogError::Damaged(file.to_owned()))?;
        if is_thinned(&bytes) {
            self.state.note_saved_thinning(bounds.end.number);
        }
        for (person, until) in known {
            self.state.note_saved_erasure(person, until);
        }
        // A later backup may have added to the segment.
        let Bounds { start, end } = bounds;
        records.truncate(usize::try_from(end.number - start.number).unwrap_or(usize::MAX));
        let erasures = erasures(&self.state, &self.keys)?;
        let mut proof = SegmentProof::new(start, &erasures);
        records.iter().for_each(|record| proof.add(record));
        proof.finish(end, &|_| false).ok_or_else(|| LogError::Unproved(file.to_owned()))?;
        Ok(SavedSegment { first: start.number, records })
    }
}

/// The logs of a backup that was made by hand already have the record of that backup.
fn is_change(record: &[u8]) -> bool {
    matches!(Record::decode(record), Ok(Record::Event(event)) if event.action != "backup.download")
}

/// The folders with logs of `cluster` in these `parents`.
fn log_folders(parents: &[PathBuf], cluster: &str) -> Result<Vec<PathBuf>, LogError> {
    let mut folders = Vec::new();
    for parent in parents {
        let common = LogFolder::beside(&parent.join("backup"), cluster);
        let common = common.path().as_os_str().as_encoded_bytes();
        for entry in fs::read_dir(parent).map_err(failed("list", parent))? {
            let path = entry.map_err(failed("list", parent))?.path();
            if path.as_os_str().as_encoded_bytes().starts_with(common) && path.is_dir() {
                folders.push(path);
            }
        }
    }
    folders.sort();
    Ok(folders)
}

fn log_keys(state: &State, data_keys: &[u8]) -> Result<LogKeys, KeyError> {
    let authority = state.nodes().authority().ok_or(KeyError::DoesNotOpen)?;
    let owner = Owner::AuthorityKey(authority.cluster);
    LogKeys::derive(&Keyring::open_with_exported(data_keys, owner, &authority.key)?)
}

fn erasures(state: &State, keys: &LogKeys) -> Result<Erasures, KeyError> {
    state.erasures(|_| Some(keys.tombstones.clone())).ok_or(KeyError::DoesNotOpen)
}
