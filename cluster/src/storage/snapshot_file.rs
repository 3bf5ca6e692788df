//! A snapshot in a file of its own: its pieces one after the other, each with its checksum.
//!
//! The database would write each piece several times, and keep the room of earlier snapshots. It
//! only has the record that says which file counts.

use std::io;
use std::ops::Range;

use super::CHUNK_BYTES;
use super::folder::{Folder, PlainFile};
use crate::log::checksum;
use crate::log::medium::SnapshotRecord;
use crate::raft_types::SnapshotMeta;

const PREFIX: &str = "snapshot.";
/// A piece with its checksum.
const STORED_BYTES: usize = 4 + CHUNK_BYTES;
/// So much is written and synced at once. A sync of the log may have to wait for that.
const STEP_BYTES: usize = 2 * 1024 * 1024;

fn name(generation: u64) -> String {
    format!("{PREFIX}{generation}")
}

/// Writes the file of one snapshot.
pub(crate) struct SnapshotWriter {
    file: PlainFile,
    /// What was pushed and is not written yet.
    waiting: Vec<u8>,
    crc: crc32fast::Hasher,
    record: SnapshotRecord,
}

impl SnapshotWriter {
    /// Writes what `fill` pushes. The file is durable when this returns its record.
    pub(super) fn write(
        folder: &Folder,
        generation: u64,
        meta: SnapshotMeta,
        fill: impl FnOnce(&mut Self) -> io::Result<()>,
    ) -> io::Result<SnapshotRecord> {
        let mut writer = Self {
            file: folder.create(&name(generation))?,
            waiting: Vec::new(),
            crc: crc32fast::Hasher::new(),
            record: SnapshotRecord { generation, meta, bytes: 0, chunks: 0, crc: 0 },
        };
        fill(&mut writer)?;
        writer.step()?;
        folder.sync_names()?;
        Ok(SnapshotRecord { crc: writer.crc.finalize(), ..writer.record })
    }

    /// Adds the next bytes of the encoded state.
    pub(crate) fn push(&mut self, mut bytes: &[u8]) -> io::Result<()> {
        while let Some((fits, rest)) = bytes.split_at_checked(STEP_BYTES - self.waiting.len()) {
            self.waiting.extend_from_slice(fits);
            self.step()?;
            bytes = rest;
        }
        self.waiting.extend_from_slice(bytes);
        Ok(())
    }

    fn step(&mut self) -> io::Result<()> {
        let at = u64::from(self.record.chunks) * STORED_BYTES as u64;
        let stored: Vec<_> = self.waiting.chunks(CHUNK_BYTES).map(checksum::seal).collect();
        self.file.write(&stored.concat(), at)?;
        self.record.chunks += u32::try_from(stored.len()).map_err(io::Error::other)?;
        self.record.bytes += self.waiting.len() as u64;
        self.crc.update(&self.waiting);
        self.waiting.clear();
        self.file.sync()
    }
}

/// Opens the file of a snapshot, if it has one.
pub(super) fn open(folder: &Folder, generation: u64) -> io::Result<Option<PlainFile>> {
    folder.open(&name(generation))
}

/// Reads pieces with their checksums. There are fewer if the file ends before.
pub(super) fn read(file: &PlainFile, numbers: Range<u32>) -> io::Result<Vec<Vec<u8>>> {
    let at = u64::from(numbers.start) * STORED_BYTES as u64;
    let bytes = file.read(at, numbers.len() * STORED_BYTES)?;
    Ok(bytes.chunks(STORED_BYTES).map(<[u8]>::to_vec).collect())
}

/// Removes the files of all snapshots but the `current` one.
pub(super) fn remove_others(folder: &Folder, current: Option<u64>) -> io::Result<()> {
    let current = current.map(name);
    folder.remove(|name| name.starts_with(PREFIX) && Some(name) != current.as_deref())?;
    // A file that came back after a power cut could hide a later snapshot of its generation.
    folder.sync_names()
}
