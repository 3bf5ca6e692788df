//! A backup folder. Everything here blocks, on a share perhaps for ever: see [`crate::FolderThread`].
//!
//! The folder may hold other files, too: those of other nodes and clusters, and copies.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use watchword_keys::{KeyError, create_private, replace_private};

use crate::FileName;

/// Tells the folder from the empty mount point of a share.
const MARKER: &str = "watchword-backup-folder";
const MARKER_TEXT: &str = "Watchword writes backups here only while this file exists.\n";
/// Bytes that stay free. The Raft log may be on the same disk, and sign-ins need that.
const RESERVE_BYTES: u64 = 512 * 1024 * 1024;
/// The magic numbers of NFS, SMB, CIFS, SMB2 and CephFS.
const NETWORK_FILE_SYSTEMS: [u32; 5] = [0x6969, 0x517B, 0xFF53_4D42, 0xFE53_4D42, 0x00C3_6400];

/// A backup folder.
#[derive(Clone, Debug)]
pub struct Folder {
    path: PathBuf,
    simulation: Option<Arc<SimulatedShare>>,
}

/// The faults of a folder in a simulation.
#[derive(Debug, Default)]
pub struct SimulatedShare {
    /// No call begins while this is set.
    pub is_stalled: AtomicBool,
    /// Nothing can be written while this is set.
    pub is_full: AtomicBool,
}

/// A file that a node has written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedFile {
    /// Its name.
    pub name: FileName,
    /// Its length.
    pub bytes: u64,
}

/// Why a folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// A call has failed.
    #[error("cannot {action} {path}")]
    Access {
        /// What was tried.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// The disk is nearly full.
    #[error("not enough disk space for {path}: only {} MB free", .free / 1_000_000)]
    Full {
        /// The folder.
        path: PathBuf,
        /// The free bytes.
        free: u64,
    },
    /// The marker is gone.
    #[error(
        "{0} is not the folder that this node has been using; mount its share, or to start a new \
         folder there, run: mkdir -p {0} && touch {0}/{MARKER}"
    )]
    Unmounted(PathBuf),
    /// A file cannot be written.
    #[error(transparent)]
    Write(#[from] KeyError),
}

impl Folder {
    /// The folder at `path`.
    pub fn at(path: PathBuf) -> Self {
        Self { path, simulation: None }
    }

    /// The same with the faults of a simulation, and without syncs of the journal.
    pub fn simulated(path: PathBuf, share: Arc<SimulatedShare>) -> Self {
        Self { path, simulation: Some(share) }
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Where the file `name` is.
    pub fn path_of(&self, name: &FileName) -> PathBuf {
        self.path.join(name.to_string())
    }

    pub(crate) fn is_stalled(&self) -> bool {
        self.simulation.as_ref().is_some_and(|share| share.is_stalled.load(Ordering::Relaxed))
    }

    /// Creates the folder and its marker, but not the folders above: they may be on a share that is not
    /// mounted.
    ///
    /// # Errors
    /// When one cannot be created.
    pub fn prepare(&self) -> Result<(), FolderError> {
        match DirBuilder::new().mode(0o700).create(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            created => created.map_err(failed("create", &self.path))?,
        }
        Ok(replace_private(&self.path.join(MARKER), MARKER_TEXT.as_bytes())?)
    }

    /// Checks that the folder has its marker.
    ///
    /// # Errors
    /// [`FolderError::Unmounted`], or when that cannot be found out.
    pub fn check_mounted(&self) -> Result<(), FolderError> {
        if self.path.join(MARKER).try_exists().map_err(failed("read", &self.path))? {
            return Ok(());
        }
        Err(FolderError::Unmounted(self.path.clone()))
    }

    /// Whether it is on another host, as far as its file system says so.
    pub fn is_remote(&self) -> bool {
        let disk = rustix::fs::statfs(&self.path);
        disk.is_ok_and(|disk| NETWORK_FILE_SYSTEMS.contains(&(disk.f_type as u32)))
    }

    /// The plain files that have a node's name for them, oldest first.
    ///
    /// # Errors
    /// When the folder cannot be read.
    pub fn list(&self) -> Result<Vec<ListedFile>, FolderError> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(failed("list", &self.path))? {
            let entry = entry.map_err(failed("list", &self.path))?;
            let Some(name) = entry.file_name().to_str().and_then(FileName::parse) else { continue };
            match entry.metadata() {
                Ok(found) if found.is_file() => files.push(ListedFile { name, bytes: found.len() }),
                Ok(_) => {}
                // Another node on the same share has just deleted it.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(failed("read", &entry.path())(error)),
            }
        }
        files.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(files)
    }

    /// Up to `length` bytes of a file, from `offset` on.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn read(&self, name: &FileName, offset: u64, length: u64) -> Result<Vec<u8>, FolderError> {
        let path = self.path_of(name);
        let mut file = File::open(&path).map_err(failed("read", &path))?;
        file.seek(SeekFrom::Start(offset)).map_err(failed("read", &path))?;
        let mut bytes = Vec::new();
        file.take(length).read_to_end(&mut bytes).map_err(failed("read", &path))?;
        Ok(bytes)
    }

    /// Writes a new file durably, whole or not at all.
    ///
    /// # Errors
    /// When there is no room for it, or it exists.
    pub fn create(&self, name: &FileName, bytes: &[u8]) -> Result<(), FolderError> {
        self.check_space(bytes.len())?;
        Ok(create_private(&self.path_of(name), bytes)?)
    }

    /// Adds to a file that has the length `offset`, durably. This opens the file each time, and so notices
    /// that it was deleted, unmounted or changed.
    ///
    /// # Errors
    /// Then the file may end with a part of `bytes`.
    pub fn append(&self, name: &FileName, offset: u64, bytes: &[u8]) -> Result<(), FolderError> {
        self.check_space(bytes.len())?;
        let path = self.path_of(name);
        let no_links = rustix::fs::OFlags::NOFOLLOW.bits().cast_signed();
        let opened = File::options().append(true).custom_flags(no_links).open(&path);
        let mut file = opened.map_err(failed("write", &path))?;
        if file.metadata().map_err(failed("write", &path))?.len() != offset {
            return Err(failed("write", &path)(io::Error::other("something else has changed it")));
        }
        file.write_all(bytes).map_err(failed("write", &path))?;
        if self.simulation.is_some() {
            return Ok(());
        }
        file.sync_data().map_err(failed("write", &path))
    }

    /// Deletes a file, if it is still there.
    ///
    /// # Errors
    /// When it cannot be deleted.
    pub fn remove(&self, name: &FileName) -> Result<(), FolderError> {
        let path = self.path_of(name);
        match fs::remove_file(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(failed("delete", &path)),
        }
    }

    /// Refuses `bytes` more if they would fill the disk.
    ///
    /// # Errors
    /// [`FolderError::Full`], or when the disk cannot be asked.
    pub fn check_space(&self, bytes: usize) -> Result<(), FolderError> {
        let free = self.space()?.free;
        if free < RESERVE_BYTES.saturating_add(bytes as u64) {
            return Err(FolderError::Full { path: self.path.clone(), free });
        }
        Ok(())
    }

    /// How many bytes of old backups must go, if all backups take `used` bytes. They may take a quarter of
    /// the disk, and leave twice the reserve free.
    ///
    /// # Errors
    /// When the disk cannot be asked.
    pub fn excess(&self, used: u64) -> Result<u64, FolderError> {
        let Space { free, total } = self.space()?;
        Ok(used.saturating_sub(total / 4).max((2 * RESERVE_BYTES).saturating_sub(free)))
    }

    fn space(&self) -> Result<Space, FolderError> {
        let disk = rustix::fs::statvfs(&self.path).map_err(io::Error::from);
        let disk = disk.map_err(failed("check the free space in", &self.path))?;
        let total = disk.f_blocks.saturating_mul(disk.f_frsize);
        if self.simulation.as_ref().is_some_and(|share| share.is_full.load(Ordering::Relaxed)) {
            return Ok(Space { free: 0, total });
        }
        Ok(Space { free: disk.f_bavail.saturating_mul(disk.f_frsize), total })
    }
}

struct Space {
    free: u64,
    total: u64,
}

pub(crate) fn failed(
    action: &'static str,
    path: &Path,
) -> impl FnOnce(io::Error) -> FolderError + use<> {
    let path = path.to_owned();
    move |source| FolderError::Access { action, path, source }
}
