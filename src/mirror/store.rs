//! The mirror's directory. Everything here blocks.
//!
//! Nothing here shortens or replaces a copy, and only `expiry.rs` calls [`Store::remove`]. Every path comes
//! from a [`MirroredFile`], which cannot name anything outside the directory.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, UNIX_EPOCH};

use watchword_backup::{MirroredFile, content_version};
use watchword_base::clock;
use watchword_core::time::Timestamp;

use crate::{MirrorError, Result};

/// A node's folder has a few thousand files at most.
const FILES_MAX: u64 = 100_000;
/// What the mirror leaves free for other programs.
const FREE_BYTES_MIN: u64 = 1024 * 1024 * 1024;
/// Marks the directory as a mirror's, and is locked while one runs.
const MARKER: &str = "mirror.lock";
const PARTIAL_PREFIX: &str = ".partial-";
/// The folders of replaced files count down from this, because `restore` tries them in the order of their
/// names, and must find the newest version first.
const GENERATION_MAX: u32 = 999_999;
/// A copy that the node still lists is renewed this often, in milliseconds.
const RENEWAL_MS: u64 = 60 * 60 * 1000;

/// The directory of a running mirror.
pub struct Store {
    path: PathBuf,
    _lock: File,
    bytes_max: u64,
    /// What the last scan has found, and what was added since.
    bytes: AtomicU64,
    files: AtomicU64,
    downloads: AtomicU64,
}

/// What the directory holds.
#[derive(Default)]
pub(crate) struct Contents {
    pub(crate) copies: Vec<StoredCopy>,
    /// The position of each file's newest copy, by the file's name at the node.
    newest: BTreeMap<String, usize>,
}

/// One version of a node's file.
#[derive(Clone)]
pub(crate) struct StoredCopy {
    pub(crate) file: MirroredFile,
    /// How many versions came before it.
    pub(crate) generation: u32,
    /// When it last grew, or was last seen to be current.
    pub(crate) arrived: Timestamp,
    path: PathBuf,
    bytes: u64,
}

/// A download that is no copy yet. Dropping it deletes its file.
pub(crate) struct Partial {
    path: PathBuf,
    file: File,
}

impl Store {
    /// Opens or creates the directory. Its copies may take `bytes_max`, or else half of its disk.
    ///
    /// # Errors
    /// When it cannot be written, is in use, or has backups of somebody else.
    pub fn open(path: &Path, bytes_max: Option<u64>) -> Result<Self> {
        create_folder(path)?;
        let marker = path.join(MARKER);
        if !marker.exists() && names_in(path)?.iter().any(|it| MirroredFile::parse(it).is_some()) {
            return Err(MirrorError::NotAMirror(path.to_owned()));
        }
        let lock = appending().create(true).open(&marker).map_err(failed("create", &marker))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(MirrorError::InUse(path.to_owned())),
            Err(TryLockError::Error(error)) => return Err(failed("lock", &marker)(error)),
        }
        for name in names_in(path)?.iter().filter(|name| name.starts_with(PARTIAL_PREFIX)) {
            let leftover = path.join(name);
            fs::remove_file(&leftover).map_err(failed("delete", &leftover))?;
        }
        let disk = disk(path)?;
        let store = Self {
            path: path.to_owned(),
            _lock: lock,
            bytes_max: bytes_max.unwrap_or(disk.f_blocks.saturating_mul(disk.f_frsize) / 2),
            bytes: AtomicU64::new(0),
            files: AtomicU64::new(0),
            downloads: AtomicU64::new(0),
        };
        store.scan()?;
        Ok(store)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Lists the copies, and counts them anew for the quota.
    pub(crate) fn scan(&self) -> Result<Contents> {
        let mut contents = Contents::default();
        for name in names_in(&self.path)? {
            let path = self.path.join(&name);
            let Some((folder, generation)) = parse_version_folder(&name) else {
                contents.add(&name, 0, path)?;
                continue;
            };
            for inner in names_in(&path)? {
                contents.add(&format!("{folder}/{inner}"), generation, path.join(&inner))?;
            }
        }
        self.bytes.store(contents.copies.iter().map(|copy| copy.bytes).sum(), Relaxed);
        self.files.store(contents.copies.len() as u64, Relaxed);
        Ok(contents)
    }

    pub(crate) fn journal_length(&self, journal: &MirroredFile) -> Result<u64> {
        let path = self.path.join(journal.name());
        match fs::metadata(&path) {
            Ok(metadata) => Ok(metadata.len()),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(0),
            Err(error) => Err(failed("read", &path)(error)),
        }
    }

    /// Appends what the copy of `journal` lacks of `chunk`, which starts at `offset`, and syncs it. Returns
    /// the copy's length.
    pub(crate) fn append(&self, journal: &MirroredFile, offset: u64, chunk: &[u8]) -> Result<u64> {
        let path = self.path.join(journal.name());
        let is_new = offset == 0;
        self.reserve(chunk.len() as u64, is_new.into())?;
        let append = || {
            let mut file = appending().create(true).open(&path)?;
            // Both connections may be copying this journal.
            file.lock()?;
            let known = file.metadata()?.len().checked_sub(offset);
            let known = known.and_then(|known| usize::try_from(known).ok());
            file.write_all(known.and_then(|known| chunk.get(known..)).unwrap_or_default())?;
            file.sync_data()?;
            Ok(file.metadata()?.len())
        };
        let length = append().map_err(failed("write", &path))?;
        if is_new {
            sync_folder(&self.path)?;
        }
        Ok(length)
    }

    /// Begins a download of `bytes`.
    pub(crate) fn begin(&self, bytes: u64) -> Result<Partial> {
        self.reserve(bytes, 1)?;
        let number = self.downloads.fetch_add(1, Relaxed);
        let path = self.path.join(format!("{PARTIAL_PREFIX}{number}"));
        let file = appending().create_new(true).open(&path).map_err(failed("create", &path))?;
        Ok(Partial { path, file })
    }

    pub(crate) fn extend(&self, mut partial: Partial, chunk: &[u8]) -> Result<Partial> {
        self.check_disk(chunk.len() as u64)?;
        // One large sync at the end would delay the journal's.
        let written = partial.file.write_all(chunk).and_then(|()| partial.file.sync_data());
        written.map_err(failed("write", &partial.path))?;
        Ok(partial)
    }

    /// Makes a finished download a copy of `file`. Fails if that copy exists.
    pub(crate) fn publish(
        &self,
        partial: &Partial,
        file: &MirroredFile,
        generation: u32,
    ) -> Result<()> {
        let path = self.path.join(stored_name(file, generation)?);
        let folder = path.parent().unwrap_or(&self.path);
        create_folder(folder)?;
        // Unlike a rename, a link never replaces a file.
        fs::hard_link(&partial.path, &path).map_err(failed("create", &path))?;
        sync_folder(folder)?;
        sync_folder(&self.path)
    }

    pub(crate) fn remove(&self, copy: &StoredCopy) -> Result<()> {
        fs::remove_file(&copy.path).map_err(failed("delete", &copy.path))?;
        match copy.path.parent() {
            Some(folder) if names_in(folder)?.is_empty() => {
                fs::remove_dir(folder).map_err(failed("delete", folder))
            }
            _ => Ok(()),
        }
    }

    fn reserve(&self, bytes: u64, files: u64) -> Result<()> {
        if self.bytes.load(Relaxed).saturating_add(bytes) > self.bytes_max
            || self.files.load(Relaxed) + files > FILES_MAX
        {
            return Err(MirrorError::Quota {
                megabytes: self.bytes_max / 1_000_000,
                files: FILES_MAX,
            });
        }
        self.check_disk(bytes)?;
        self.bytes.fetch_add(bytes, Relaxed);
        self.files.fetch_add(files, Relaxed);
        Ok(())
    }

    fn check_disk(&self, bytes: u64) -> Result<()> {
        let disk = disk(&self.path)?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        let size = disk.f_blocks.saturating_mul(disk.f_frsize);
        if free < FREE_BYTES_MIN.min(size / 10).saturating_add(bytes) {
            return Err(MirrorError::DiskFull(free / 1_000_000));
        }
        Ok(())
    }
}

impl Contents {
    /// The newest copy of `file`.
    pub(crate) fn newest(&self, file: &MirroredFile) -> Option<&StoredCopy> {
        self.copies.get(*self.newest.get(file.name())?)
    }

    /// Ignores anything that the mirror has not written.
    fn add(&mut self, name: &str, generation: u32, path: PathBuf) -> Result<()> {
        let Some(file) = MirroredFile::parse(name) else { return Ok(()) };
        let metadata = fs::symlink_metadata(&path).map_err(failed("read", &path))?;
        let modified = metadata.modified().map_err(failed("read", &path))?;
        let arrived = Timestamp(modified.duration_since(UNIX_EPOCH).map_or(0, clock::in_ms));
        if self.newest(&file).is_none_or(|other| other.generation < generation) {
            self.newest.insert(name.to_owned(), self.copies.len());
        }
        self.copies.push(StoredCopy { file, generation, arrived, path, bytes: metadata.len() });
        Ok(())
    }
}

impl StoredCopy {
    /// Returns whether this is the `version` that the node lists, if it lists one. If so, it does not expire yet.
    pub(crate) fn renew_if_current(&self, version: Option<&str>) -> Result<bool> {
        let renew = || {
            let file = File::open(&self.path)?;
            if let Some(version) = version
                && version != content_version(&file)?
            {
                return Ok(false);
            }
            let now = clock::now();
            if now.ms_since(self.arrived) > RENEWAL_MS {
                file.set_modified(UNIX_EPOCH + Duration::from_millis(now.0))?;
            }
            Ok(true)
        };
        renew().map_err(failed("read", &self.path))
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(&self.path) {
            tracing::warn!(%error, file = %self.path.display(), "cannot delete a partial download");
        }
    }
}

/// Where a version of `file` is kept within the directory.
fn stored_name(file: &MirroredFile, generation: u32) -> Result<String> {
    let name = file.name();
    let number = GENERATION_MAX.checked_sub(generation);
    let number =
        number.ok_or_else(|| MirrorError::Unexpected(format!("too many versions of {name}")))?;
    Ok(match name.split_once('/') {
        Some((folder, inner)) => format!("{folder}-v{number:06}/{inner}"),
        None => name.to_owned(),
    })
}

/// The reverse for a folder: its name at the node, and the generation of its files.
fn parse_version_folder(name: &str) -> Option<(&str, u32)> {
    let (folder, number) = name.rsplit_once("-v")?;
    let generation = GENERATION_MAX.checked_sub(number.parse().ok()?)?;
    if folder.starts_with("watchword-logs-") { Some((folder, generation)) } else { None }
}

fn names_in(folder: &Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed("list", folder))? {
        names.extend(entry.map_err(failed("list", folder))?.file_name().into_string());
    }
    Ok(names)
}

fn appending() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.append(true).mode(0o600);
    options
}

fn create_folder(path: &Path) -> Result<()> {
    if path.is_dir() {
        return Ok(());
    }
    DirBuilder::new().mode(0o700).create(path).map_err(failed("create", path))
}

fn sync_folder(path: &Path) -> Result<()> {
    File::open(path).and_then(|folder| folder.sync_all()).map_err(failed("sync", path))
}

fn disk(path: &Path) -> Result<rustix::fs::StatVfs> {
    let disk = rustix::fs::statvfs(path).map_err(io::Error::from);
    disk.map_err(failed("check the free space in", path))
}

pub(crate) fn failed(
    action: &'static str,
    path: &Path,
) -> impl FnOnce(io::Error) -> MirrorError + use<> {
    let path = path.to_owned();
    move |source| MirrorError::Access { action, path, source }
}
