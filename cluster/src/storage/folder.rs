//! The store's plain files: in its directory on a disk, or on a [`Drive`] in a simulation.
//!
//! Nothing is durable before its file is synced, and no name before the names are.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use rustix::fs::{Advice, fadvise};

use super::create::sync_dir;
use super::drive::Drive;

/// The place of the files.
#[derive(Clone)]
pub(crate) enum Folder {
    /// This directory.
    Disk(PathBuf),
    /// A simulation's drive.
    Drive(Drive),
}

/// An open file.
pub(crate) enum PlainFile {
    /// On a disk.
    Disk(File),
    /// The one of this name on a simulation's drive.
    Drive(Drive, String),
}

impl Folder {
    /// Makes an empty file. If there is one, it is replaced.
    pub(crate) fn create(&self, name: &str) -> io::Result<PlainFile> {
        match self {
            Self::Disk(dir) => {
                let mut options = File::options();
                options.read(true).write(true).create(true).truncate(true);
                options.open(dir.join(name)).map(PlainFile::Disk)
            }
            Self::Drive(drive) => {
                drive.with_files(|files| drop(files.insert(name.to_owned(), Vec::new())))?;
                Ok(PlainFile::Drive(drive.clone(), name.to_owned()))
            }
        }
    }

    /// Opens a file, if it is there.
    pub(crate) fn open(&self, name: &str) -> io::Result<Option<PlainFile>> {
        match self {
            Self::Disk(dir) => match File::options().read(true).write(true).open(dir.join(name)) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
                opened => opened.map(|file| Some(PlainFile::Disk(file))),
            },
            Self::Drive(drive) => {
                let is_there = drive.with_files(|files| files.contains_key(name))?;
                Ok(is_there.then(|| PlainFile::Drive(drive.clone(), name.to_owned())))
            }
        }
    }

    /// Removes the files whose names `goes` picks.
    pub(crate) fn remove(&self, goes: impl Fn(&str) -> bool) -> io::Result<()> {
        match self {
            Self::Disk(dir) => fs::read_dir(dir)?.try_for_each(|entry| {
                let entry = entry?;
                let is_picked = entry.file_name().to_str().is_some_and(&goes);
                if is_picked { fs::remove_file(entry.path()) } else { Ok(()) }
            }),
            Self::Drive(drive) => drive.with_files(|files| files.retain(|name, _| !goes(name))),
        }
    }

    /// Makes all names durable.
    pub(crate) fn sync_names(&self) -> io::Result<()> {
        match self {
            Self::Disk(dir) => sync_dir(dir),
            Self::Drive(_) => Ok(()),
        }
    }
}

impl PlainFile {
    /// Reads `length` bytes at this offset, or fewer if the file ends before.
    pub(crate) fn read(&self, at: u64, length: usize) -> io::Result<Vec<u8>> {
        let left = usize::try_from(self.length()?.saturating_sub(at)).unwrap_or(usize::MAX);
        let length = length.min(left);
        match self {
            Self::Disk(file) => {
                let mut bytes = vec![0; length];
                file.read_exact_at(&mut bytes, at).map(|()| bytes)
            }
            Self::Drive(drive, name) => {
                let at = usize::try_from(at).map_err(io::Error::other)?;
                drive.with_file(name, |file| file.get(at..at + length).unwrap_or_default().to_vec())
            }
        }
    }

    /// Writes `bytes` at this offset.
    pub(crate) fn write(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        match self {
            Self::Disk(file) => file.write_all_at(bytes, at),
            Self::Drive(drive, name) => {
                let at = usize::try_from(at).map_err(io::Error::other)?;
                drive.with_file(name, |file| {
                    file.resize(file.len().max(at + bytes.len()), 0);
                    if let Some(place) = file.get_mut(at..at + bytes.len()) {
                        place.copy_from_slice(bytes);
                    }
                })
            }
        }
    }

    /// How many bytes it has.
    pub(crate) fn length(&self) -> io::Result<u64> {
        match self {
            Self::Disk(file) => file.metadata().map(|metadata| metadata.len()),
            Self::Drive(drive, name) => drive.with_file(name, |file| file.len() as u64),
        }
    }

    /// Makes its content durable.
    pub(crate) fn sync(&self) -> io::Result<()> {
        match self {
            Self::Disk(file) => file.sync_data(),
            Self::Drive(..) => Ok(()),
        }
    }

    /// Prepares a file that an earlier process has written for reading; see [`settle`].
    pub(crate) fn settle(&self) -> io::Result<()> {
        match self {
            Self::Disk(file) => settle(file),
            Self::Drive(..) => Ok(()),
        }
    }
}

/// Makes sure that what is read from `file` is on the disk.
pub(super) fn settle(file: &File) -> io::Result<()> {
    // A killed process may have left data that only the kernel holds. From here on it counts as
    // durable: the node answers for it.
    file.sync_all()?;
    // Data that a failed sync has lost may still be in the kernel's cache. It would be read as if
    // it were on the disk.
    Ok(fadvise(file, 0, None, Advice::DontNeed)?)
}
