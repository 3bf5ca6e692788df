//! The faults of a backup folder, and how far its journal may be from its node.

use std::collections::VecDeque;
use std::fs::File;
use std::time::Duration;

use anyhow::ensure;
use fastrand::Rng;
use watchword_keys::RecoveryKey;

use crate::backup::BackupFolder;
use crate::observe::NodeObservation;
use crate::scenario::pick;

/// How far a journal that works may be behind its node.
const LAG_MAX: Duration = Duration::from_secs(2);
/// How many bytes a tear takes at most.
const TORN_BYTES_MAX: u64 = 300;
/// A shorter journal is not torn, because its beginning is written whole or not at all.
const TEARABLE_BYTES_MIN: u64 = 2_000;

/// A fault of a folder.
#[derive(Clone, Copy, Debug)]
pub(super) enum FolderFault {
    /// No call returns.
    Stall,
    /// It has no free space.
    Fill,
    /// The latest journal loses its end.
    Tear,
}

/// The folder of one node.
pub(super) struct WatchedFolder {
    pub(super) files: BackupFolder,
    /// When its stall ends, or its lack of space.
    faulty_until: Option<Duration>,
    /// The last entry in its journals at the last look.
    end: u64,
    /// How often its node had started at the last look.
    start: u64,
    /// What the node had applied at the latest looks. Empty until the journal grows after a fault or a start.
    applied: VecDeque<(Duration, u64)>,
}

impl WatchedFolder {
    pub(super) fn new(files: BackupFolder) -> Self {
        Self { files, faulty_until: None, end: 0, start: 0, applied: VecDeque::new() }
    }

    /// Begins a fault, if one fits.
    pub(super) fn begin_fault(
        &mut self,
        now: Duration,
        is_node_down: bool,
        key: &RecoveryKey,
        random: &mut Rng,
    ) -> anyhow::Result<Option<FolderFault>> {
        let fault = pick(random, &[FolderFault::Stall, FolderFault::Fill, FolderFault::Tear]);
        match fault {
            FolderFault::Tear => return self.tear(is_node_down, key, random),
            FolderFault::Stall => self.files.set_stalled(true),
            FolderFault::Fill => self.files.set_full(true),
        }
        self.faulty_until = Some(now + Duration::from_millis(random.u64(500..4_000)));
        Ok(Some(fault))
    }

    /// Ends the faults that are over at `now`.
    pub(super) fn end_fault_by(&mut self, now: Duration) {
        if self.faulty_until.take_if(|until| *until <= now).is_some() {
            self.files.set_stalled(false);
            self.files.set_full(false);
        }
    }

    fn tear(
        &mut self,
        is_node_down: bool,
        key: &RecoveryKey,
        random: &mut Rng,
    ) -> anyhow::Result<Option<FolderFault>> {
        let Some((latest, _)) = self.files.journals(key)?.pop() else { return Ok(None) };
        let file = File::options().write(true).open(self.files.path().join(latest.to_string()))?;
        let length = file.metadata()?.len();
        if length < TEARABLE_BYTES_MIN {
            return Ok(None);
        }
        file.set_len(length - random.u64(1..=TORN_BYTES_MAX))?;
        // After a power cut, a file may be longer than what has reached the disk.
        if is_node_down && random.bool() {
            file.set_len(length)?;
        }
        self.end = self.files.journal_end(key)?;
        self.applied.clear();
        Ok(Some(FolderFault::Tear))
    }

    /// Compares the journal with its node, if that runs, and with the last entry that is `committed`.
    pub(super) fn check(
        &mut self,
        now: Duration,
        node: Option<&NodeObservation>,
        committed: u64,
        key: &RecoveryKey,
    ) -> anyhow::Result<()> {
        let end = self.files.journal_end(key)?;
        ensure!(end <= committed, "the journal has entry {end}, which is not committed");
        let has_grown = end > std::mem::replace(&mut self.end, end);
        let start = node.map_or(0, |node| node.start);
        let has_restarted = start != std::mem::replace(&mut self.start, start);
        if has_restarted || self.faulty_until.is_some() {
            self.applied.clear();
            return Ok(());
        }
        if let Some(node) = node
            && (has_grown || !self.applied.is_empty())
        {
            self.applied.push_back((now, node.applied));
        }
        while let Some((_, due)) = self.applied.pop_front_if(|(time, _)| now - *time >= LAG_MAX) {
            ensure!(end >= due, "the journal still lacks entry {due} after {LAG_MAX:?}");
        }
        Ok(())
    }
}
