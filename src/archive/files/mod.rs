//! Where the archive keeps its files: in a folder on a disk, or in memory for a simulation.
//!
//! Nothing is durable before the file is synced, and no name before the names are. Every error
//! names its file.

use std::fs::{self, TryLockError};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, FileExt as _};
use std::path::{Path, PathBuf};

use rustix::fs::{Advice, fadvise};

use crate::Error;

mod memory;

pub use memory::Memory;

pub(crate) const LOCK: &str = "lock";

/// Where the archive keeps its files.
#[derive(Clone, Debug)]
pub enum Files {
    /// In this folder. It is made if it is not there. Only the archive may write there.
    Folder(PathBuf),
    /// In memory, for simulations and tests.
    Memory(Memory),
}

/// Keeps every other process away from the folder, as long as it is there.
pub(crate) struct Lock(#[expect(dead_code, reason = "it is held")] Option<fs::File>);

impl Files {
    /// Makes the folder if it is not there, and locks it.
    pub(crate) fn lock(&self) -> Result<Lock, Error> {
        let Self::Folder(folder) = self else { return Ok(Lock(None)) };
        let failed = |source| Error::Io { action: "open", path: folder.clone(), source };
        if !folder.try_exists().map_err(failed)? {
            // Other users must not see who logs in.
            fs::DirBuilder::new().recursive(true).mode(0o700).create(folder).map_err(failed)?;
            folder.parent().map_or(Ok(()), sync_folder).map_err(failed)?;
        }
        let lock = folder.join(LOCK);
        let lock = fs::File::options().write(true).create(true).truncate(false).open(lock);
        let lock = lock.map_err(failed)?;
        match lock.try_lock() {
            Ok(()) => Ok(Lock(Some(lock))),
            Err(TryLockError::WouldBlock) => Err(Error::InUse(folder.clone())),
            Err(TryLockError::Error(source)) => Err(failed(source)),
        }
    }

    /// The names of all files, in no order.
    pub(crate) fn names(&self) -> Result<Vec<String>, Error> {
        let names = match self {
            Self::Folder(folder) => fs::read_dir(folder).and_then(|entries| {
                let names = entries.map(|entry| Ok(entry?.file_name().into_string().ok()));
                names.filter_map(Result::transpose).collect()
            }),
            Self::Memory(memory) => memory.names(),
        };
        names.map_err(self.failed("read", ""))
    }

    /// Makes an empty file. If there is one, it is replaced.
    pub(crate) fn create(&self, name: &str) -> Result<File, Error> {
        let place = match self {
            Self::Folder(folder) => {
                let mut options = fs::File::options();
                options.read(true).write(true).create(true).truncate(true);
                options.open(folder.join(name)).map(Backing::Disk)
            }
            Self::Memory(memory) => memory.create(name).map(Backing::Memory),
        };
        Ok(File { place: place.map_err(self.failed("create", name))?, path: self.path(name) })
    }

    /// Opens a file that is there.
    pub(crate) fn open(&self, name: &str) -> Result<File, Error> {
        let place = match self {
            Self::Folder(folder) => {
                let file = fs::File::options().read(true).write(true).open(folder.join(name));
                file.map(Backing::Disk)
            }
            Self::Memory(memory) => memory.open(name).map(Backing::Memory),
        };
        Ok(File { place: place.map_err(self.failed("open", name))?, path: self.path(name) })
    }

    /// Removes a file, if it is there.
    pub(crate) fn remove(&self, name: &str) -> Result<(), Error> {
        let removed = match self {
            Self::Folder(folder) => fs::remove_file(folder.join(name)),
            Self::Memory(memory) => memory.rename(name, None),
        };
        match removed {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(self.failed("remove", name)),
        }
    }

    /// Gives a file another name.
    pub(crate) fn rename(&self, from: &str, to: &str) -> Result<(), Error> {
        let renamed = match self {
            Self::Folder(folder) => fs::rename(folder.join(from), folder.join(to)),
            Self::Memory(memory) => memory.rename(from, Some(to)),
        };
        renamed.map_err(self.failed("rename", from))
    }

    /// Makes all names durable.
    pub(crate) fn sync_names(&self) -> Result<(), Error> {
        let synced = match self {
            Self::Folder(folder) => sync_folder(folder),
            Self::Memory(memory) => memory.sync_names(),
        };
        synced.map_err(self.failed("sync", ""))
    }

    /// The path of a file, for messages.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        match self {
            Self::Folder(folder) => folder.join(name),
            Self::Memory(_) => Path::new("memory").join(name),
        }
    }

    fn failed(&self, action: &'static str, name: &str) -> impl FnOnce(io::Error) -> Error {
        move |source| Error::Io { action, path: self.path(name), source }
    }
}

fn sync_folder(folder: &Path) -> io::Result<()> {
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    fs::File::open(folder)?.sync_all()
}

/// An open file.
pub(crate) struct File {
    place: Backing,
    path: PathBuf,
}

enum Backing {
    Disk(fs::File),
    Memory(memory::OpenFile),
}

impl File {
    /// Reads from `at` on until `bytes` is full or the file ends. Returns how much that was.
    pub(crate) fn read(&self, bytes: &mut [u8], at: u64) -> Result<usize, Error> {
        let mut filled = 0;
        while let Some(rest) = bytes.get_mut(filled..).filter(|rest| !rest.is_empty()) {
            let from = at.saturating_add(filled as u64);
            let read = match &self.place {
                Backing::Disk(file) => file.read_at(rest, from),
                Backing::Memory(open) => open.read(rest, from),
            };
            match read {
                Ok(0) => break,
                Ok(read) => filled += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(self.failed("read", error)),
            }
        }
        Ok(filled)
    }

    /// Writes all of `bytes` at this place. If that fails, a part may be there.
    pub(crate) fn write(&self, bytes: &[u8], at: u64) -> Result<(), Error> {
        let written = match &self.place {
            Backing::Disk(file) => file.write_all_at(bytes, at),
            Backing::Memory(open) => open.write(bytes, at),
        };
        written.map_err(|error| self.failed("write", error))
    }

    /// Removes what is behind the first `length` bytes.
    pub(crate) fn cut(&self, length: u64) -> Result<(), Error> {
        let cut = match &self.place {
            Backing::Disk(file) => file.set_len(length),
            Backing::Memory(open) => open.cut(length),
        };
        cut.map_err(|error| self.failed("shorten", error))
    }

    /// How many bytes it has.
    pub(crate) fn length(&self) -> Result<u64, Error> {
        let length = match &self.place {
            Backing::Disk(file) => file.metadata().map(|metadata| metadata.len()),
            Backing::Memory(open) => open.length(),
        };
        length.map_err(|error| self.failed("read", error))
    }

    /// Makes the content durable.
    pub(crate) fn sync(&self) -> Result<(), Error> {
        let synced = match &self.place {
            Backing::Disk(file) => file.sync_data(),
            Backing::Memory(open) => open.sync(),
        };
        synced.map_err(|error| self.failed("sync", error))
    }

    /// Makes the content durable, and has it read from the disk again.
    ///
    /// A killed process may have left data that only the kernel holds. After a failed sync, the
    /// kernel may still show data that the disk does not have.
    pub(crate) fn settle(&self) -> Result<(), Error> {
        self.sync()?;
        match &self.place {
            Backing::Disk(file) => fadvise(file, 0, None, Advice::DontNeed)
                .map_err(|error| self.failed("read", error.into())),
            Backing::Memory(_) => Ok(()),
        }
    }

    /// The error for a file that does not hold what was written.
    pub(crate) fn damaged(&self, detail: impl Into<String>) -> Error {
        Error::Damaged { path: self.path.clone(), detail: detail.into() }
    }

    fn failed(&self, action: &'static str, source: io::Error) -> Error {
        Error::Io { action, path: self.path.clone(), source }
    }
}
