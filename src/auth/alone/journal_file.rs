//! Where a deputy keeps its journal and its lease file: on disk, or in memory for a simulation.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use watchword_base::file_identity::file_identity;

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

    /// Returns the lease file. It is empty if there is none.
    ///
    /// # Errors
    /// When it cannot be read.
    fn read_lease(&self) -> io::Result<StoredLease>;

    /// Replaces the lease file, and returns when that is durable.
    ///
    /// # Errors
    /// When it cannot be written. Then the earlier or the new one stands.
    fn replace_lease(&self, bytes: &[u8]) -> io::Result<()>;
}

/// A lease file as it was found.
#[derive(Default)]
pub struct StoredLease {
    pub(super) bytes: Vec<u8>,
    /// Whether it is a copy of the file that was written.
    pub(super) is_copy: bool,
}

/// The files `journal` and `lease` in a node's data directory. They are made when they are first needed.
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
        read_or_empty(&self.path())
    }

    fn read_lease(&self) -> io::Result<StoredLease> {
        let path = self.data_dir.join("lease");
        let content = read_or_empty(&path)?;
        let Some((written_as, bytes)) = content.split_first_chunk() else {
            return Ok(StoredLease::default());
        };
        Ok(StoredLease {
            bytes: bytes.to_vec(),
            is_copy: *written_as != file_identity(&fs::metadata(&path)?),
        })
    }

    /// Each version is a new file that begins with its own identity, which no copy has.
    fn replace_lease(&self, bytes: &[u8]) -> io::Result<()> {
        let new = self.data_dir.join("lease.new");
        let mut options = OpenOptions::new();
        let mut file = options.write(true).create(true).truncate(true).mode(0o600).open(&new)?;
        file.write_all(&[&file_identity(&file.metadata()?)[..], bytes].concat())?;
        file.sync_all()?;
        fs::rename(&new, self.data_dir.join("lease"))?;
        File::open(&self.data_dir)?.sync_all()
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

fn read_or_empty(path: &Path) -> io::Result<Vec<u8>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        read => read,
    }
}

/// A journal in memory, whose disk a test can fill or put back.
#[derive(Default)]
pub struct MemoryJournal(Mutex<MemoryContent>);

#[derive(Default)]
struct MemoryContent {
    bytes: Vec<u8>,
    is_full: bool,
    lease: Vec<u8>,
}

impl MemoryJournal {
    /// Lets writes fail as on a full disk, or succeed again.
    pub fn set_full(&self, is_full: bool) {
        self.content().is_full = is_full;
    }

    /// Loses the journal, as if the disk were an old copy.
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

    fn read_lease(&self) -> io::Result<StoredLease> {
        Ok(StoredLease { bytes: self.content().lease.clone(), is_copy: false })
    }

    fn replace_lease(&self, bytes: &[u8]) -> io::Result<()> {
        self.content().lease = bytes.to_vec();
        Ok(())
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

    #[test]
    fn a_lease_file_that_was_copied_back_is_noticed() {
        let directory = tempfile::tempdir().expect("a directory");
        let (file, path) = (JournalFile::in_dir(directory.path()), directory.path().join("lease"));
        let read = || file.read_lease().map(|it| (it.bytes, it.is_copy)).expect("read");
        file.replace_lease(b"old").expect("written");
        assert_eq!(read(), (b"old".to_vec(), false));
        let copy = fs::read(&path).expect("read");
        // File times are only as exact as the kernel's tick.
        while fs::read(&path).expect("read")[..16] == copy[..16] {
            file.replace_lease(b"new").expect("written");
        }
        fs::write(&path, copy).expect("written");
        assert_eq!(read(), (b"old".to_vec(), true));
    }
}
