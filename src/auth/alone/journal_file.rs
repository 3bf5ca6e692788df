//! Where a deputy keeps its journal: in a file, or in memory for a simulation.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Bytes that survive a power cut. The calls may block.
pub trait JournalStorage: Send + Sync {
    /// Returns all bytes.
    ///
    /// # Errors
    /// When they cannot be read.
    fn read(&self) -> io::Result<Vec<u8>>;

    /// Replaces everything from `offset` on by `bytes`, and returns when that is durable.
    ///
    /// # Errors
    /// When it cannot be written. Then anything may stand behind `offset`.
    fn replace_from(&self, offset: usize, bytes: &[u8]) -> io::Result<()>;
}

/// The file `journal` in a node's data directory. It is made when it is first needed.
pub struct JournalFile {
    data_dir: PathBuf,
}

impl JournalFile {
    /// The journal of the node in `data_dir`.
    pub fn in_dir(data_dir: &Path) -> Self {
        Self { data_dir: data_dir.to_owned() }
    }

    fn path(&self) -> PathBuf {
        self.data_dir.join("journal")
    }
}

impl JournalStorage for JournalFile {
    fn read(&self) -> io::Result<Vec<u8>> {
        match fs::read(self.path()) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            read => read,
        }
    }

    fn replace_from(&self, offset: usize, bytes: &[u8]) -> io::Result<()> {
        let mut options = OpenOptions::new();
        let file =
            options.write(true).create(true).truncate(false).mode(0o600).open(self.path())?;
        file.write_all_at(bytes, offset as u64)?;
        file.set_len((offset + bytes.len()) as u64)?;
        file.sync_data()?;
        // The file may be new.
        if offset == 0 { File::open(&self.data_dir)?.sync_all() } else { Ok(()) }
    }
}

/// A journal in memory, whose disk a test can fill or put back.
#[derive(Default)]
pub struct MemoryJournal(Mutex<MemoryContent>);

#[derive(Default)]
struct MemoryContent {
    bytes: Vec<u8>,
    is_full: bool,
}

impl MemoryJournal {
    /// Lets writes fail as on a full disk, or succeed again.
    pub fn set_full(&self, is_full: bool) {
        self.content().is_full = is_full;
    }

    /// Loses everything, as if the disk were an old copy.
    pub fn lose(&self) {
        self.content().bytes.clear();
    }

    fn content(&self) -> MutexGuard<'_, MemoryContent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl JournalStorage for MemoryJournal {
    fn read(&self) -> io::Result<Vec<u8>> {
        Ok(self.content().bytes.clone())
    }

    fn replace_from(&self, offset: usize, bytes: &[u8]) -> io::Result<()> {
        let mut content = self.content();
        if content.is_full && !bytes.is_empty() {
            return Err(ErrorKind::StorageFull.into());
        }
        content.bytes.resize(offset, 0);
        content.bytes.extend_from_slice(bytes);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_made_when_needed_and_replaces_its_torn_end() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = JournalFile::in_dir(dir.path());
        assert_eq!(file.read().expect("read"), b"");
        file.replace_from(0, b"whole torn end").expect("written");
        file.replace_from(6, b"new").expect("written");
        assert_eq!(file.read().expect("read"), b"whole new");
        file.replace_from(0, b"").expect("written");
        assert_eq!(file.read().expect("read"), b"");
    }
}
