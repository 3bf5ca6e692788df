//! Reads the saved logs of a backup and proves them, without a cluster. Everything here blocks.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use watchword_base::clock;
use watchword_cluster::SavedSegment;
use watchword_core::history::proof::{Erasures, Mark, SegmentProof};
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_keys::{KeyError, Keyring, Owner};

use super::folder::LogFolder;
use super::segment::{Bounds, Content, LogKeys, is_thinned};
use super::{LogError, failed};
use watchword_backup::backup_file::Backup;

/// The logs of one backup.
pub struct SavedLogs {
    /// All folders of its cluster that are beside it. Any of them may supply a segment.
    folders: Vec<PathBuf>,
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
        let common = LogFolder::beside(&file, &backup.header.cluster);
        let (common, parent) = (common.path().as_os_str(), file.with_file_name(""));
        let mut folders = Vec::new();
        for entry in fs::read_dir(&parent).map_err(failed("list", &parent))? {
            let path = entry.map_err(failed("list", &parent))?.path();
            let is_of_cluster =
                path.as_os_str().as_encoded_bytes().starts_with(common.as_encoded_bytes());
            if is_of_cluster && path.is_dir() {
                folders.push(path);
            }
        }
        folders.sort();
        let authority = backup.state.nodes().authority().filter(|_| !folders.is_empty());
        let Some(authority) = authority else { return Ok(None) };
        let owner = Owner::AuthorityKey(authority.cluster);
        let key = Keyring::open_with_exported(&backup.data_keys, owner, &authority.key)?;
        Ok(Some(Self { folders, keys: LogKeys::derive(&key)?, state: backup.state.clone() }))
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

    /// The users of the backup whose erasure the files that were read know of, by name.
    pub fn erased_users(&self) -> Vec<String> {
        let people = self.state.history().erased().map(|(person, _)| person);
        let users = people.filter(|person| self.state.user(*person).is_some());
        users.map(|user| self.state.own_name(user).to_string()).collect()
    }

    /// Makes `restored` continue these logs from record `first` on, and returns the segments for its
    /// archive. `keyring` is that of the new cluster.
    ///
    /// # Errors
    /// When the key of the new cluster's CA does not open.
    pub fn restore(
        mut self,
        first: u64,
        restored: &mut State,
        keyring: &Keyring,
    ) -> Result<impl Iterator<Item = io::Result<SavedSegment>> + Send + use<>, KeyError> {
        restored.keep_history_from(first);
        let erasures = erasures(restored, &LogKeys::of(restored, keyring)?)?;
        Ok(Bounds::all(restored.history()).into_iter().map(move |bounds| {
            let mut segment = self.read(bounds).map_err(io::Error::other)?;
            let mut at = bounds.start;
            for record in &mut segment.records {
                if let Some(resealed) = erasures.resealed(at, record) {
                    *record = resealed;
                }
                at = Mark { number: at.number + 1, digest: at.digest.after(record) };
            }
            Ok(segment)
        }))
    }

    /// Reads a segment from the first folder that has it intact.
    fn read(&mut self, bounds: Bounds) -> Result<SavedSegment, LogError> {
        let files: Vec<_> = self.folders.iter().map(|it| it.join(bounds.file_name())).collect();
        let mut failure = None;
        for file in &files {
            match self.read_file(file, bounds) {
                Ok(segment) => return Ok(segment),
                Err(LogError::Access { source, .. }) if source.kind() == ErrorKind::NotFound => {}
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        Err(failure.unwrap_or_else(|| LogError::Missing(files.into_iter().take(1).collect())))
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

fn erasures(state: &State, keys: &LogKeys) -> Result<Erasures, KeyError> {
    state.erasures(|_| Some(keys.tombstones.clone())).ok_or(KeyError::DoesNotOpen)
}
