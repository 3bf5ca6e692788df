//! The archive's folder in the data directory. Sets aside what belongs to another history.
//!
//! Administrators save the folder and put it back, often after a restore. The archive would take
//! those files for expired, or for the remains of a crash, and delete them. A normal start only
//! compares a label and file names. If they do not fit, only what the snapshot's digests verify
//! stays, and the log recreates all later records.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use watchword_archive::{Archive, Files, Label, Record};
use watchword_base::random;
use watchword_core::history::History;

use crate::history;

const FOLDER: &str = "archive";
/// Outside the folder, so that no copy of the folder replaces it.
const OWNER: &str = "archive-owner";

/// Opens the archive in `data_dir`, whose store the caller has locked. `snapshot` is the history as
/// of the store's snapshot. Blocks.
pub(crate) fn open(data_dir: &Path, snapshot: &History) -> io::Result<Archive> {
    let folder = data_dir.join(FOLDER);
    fs::create_dir_all(&folder)?;
    let files = Files::Folder(folder);
    let stored = Owner::read(data_dir)?;
    let mut owner = match stored {
        Some(owner) => owner,
        None => Owner::generate()?,
    };
    // The log may recreate records that have expired since the snapshot.
    owner.oldest = owner.oldest.min(snapshot.first());
    let (segments, end) = snapshot.marks();
    let marks = (segments.as_slice(), end);
    let is_labelled = files.label().map_err(io::Error::other)? == owner.label;
    // Earlier releases wrote neither an owner nor a label.
    let is_replaced = stored.is_some() && !is_labelled;
    if is_replaced || files.has_unexpected(owner.oldest, marks).map_err(io::Error::other)? {
        let disowned = files.disown_unverified(marks, &snapshot.thinning());
        set_files_aside(data_dir, &disowned.map_err(io::Error::other)?)?;
    }
    if !is_labelled {
        files.set_label(owner.label).map_err(io::Error::other)?;
    }
    if stored != Some(owner) {
        owner.write(data_dir)?;
    }
    history::open(files).map_err(io::Error::other)
}

/// Moves an archive out of the way that an earlier node has left in `data_dir`: a new store begins
/// a history of its own.
pub(crate) fn set_aside(data_dir: &Path) -> io::Result<()> {
    let folder = data_dir.join(FOLDER);
    if folder.try_exists()? {
        let aside = unused_folder(data_dir)?;
        fs::rename(&folder, &aside)?;
        tracing::warn!(
            to = %aside.display(),
            "moved the existing archive aside, because a new node starts its own; its records are \
             not part of the audit log and never expire"
        );
    }
    Owner::generate()?.write(data_dir)
}

/// The records of one segment of the history.
pub struct SavedSegment {
    /// The number of the first.
    pub first: u64,
    /// The records, encoded.
    pub records: Vec<Vec<u8>>,
}

/// The segments that a new store begins with, oldest first.
pub type SavedSegments<'a> = dyn Iterator<Item = io::Result<SavedSegment>> + Send + 'a;

/// Makes the archive of a new store, whose state has `history`. Blocks.
pub(crate) fn create(
    data_dir: &Path,
    history: &History,
    segments: &mut SavedSegments<'_>,
) -> io::Result<()> {
    set_aside(data_dir)?;
    if history.first() == history.next() {
        return Ok(());
    }
    fill(&open(data_dir, history)?, history, segments)
}

/// Puts the `segments` of `history` into an empty `archive`, and closes it. Blocks.
pub(crate) fn fill(
    archive: &Archive,
    history: &History,
    segments: &mut SavedSegments<'_>,
) -> io::Result<()> {
    archive.skip_to(history.first()).map_err(io::Error::other)?;
    for segment in segments {
        let SavedSegment { first, records } = segment?;
        if first < history.first() {
            // It has expired since the backup.
            continue;
        }
        let record = |(place, bytes)| Record { begins_segment: place == 0, bytes };
        let records = records.into_iter().enumerate().map(record);
        archive.append(first, records).map_err(io::Error::other)?;
    }
    archive.close().map_err(io::Error::other)
}

/// The folders in `data_dir` that hold archive files which were set aside, sorted. Blocks.
///
/// # Errors
/// When a folder cannot be read.
pub fn set_aside_archives(data_dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut folders = Vec::new();
    for entry in fs::read_dir(data_dir)? {
        let path = entry?.path();
        let number = path.extension().and_then(|number| number.to_str()?.parse::<u32>().ok());
        let is_aside = number.is_some() && path.file_stem().is_some_and(|stem| stem == FOLDER);
        if is_aside && path.is_dir() && fs::read_dir(&path)?.next().is_some() {
            folders.push(path);
        }
    }
    folders.sort();
    Ok(folders)
}

/// Erases the people whom `history` has erased from the archives that were set aside. Blocks.
pub(crate) fn erase_in_set_aside(data_dir: &Path, history: &History) -> io::Result<()> {
    let mut result = Ok(());
    for folder in set_aside_archives(data_dir)? {
        result = result.and(Files::Folder(folder).erase_foreign(history));
    }
    result.map_err(io::Error::other)
}

/// Notes that this node has deleted all its files before record `oldest`. Blocks.
pub(crate) fn note_oldest(data_dir: &Path, oldest: u64) -> io::Result<()> {
    let Some(owner) = Owner::read(data_dir)?.filter(|owner| owner.oldest < oldest) else {
        return Ok(());
    };
    // A deleted file that returned after a crash would be set aside, and never expire.
    File::open(data_dir.join(FOLDER))?.sync_all()?;
    Owner { oldest, ..owner }.write(data_dir)
}

fn set_files_aside(data_dir: &Path, names: &[String]) -> io::Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    let (folder, aside) = (data_dir.join(FOLDER), unused_folder(data_dir)?);
    tracing::warn!(
        files = names.len(),
        to = %aside.display(),
        "moving archive files that this node cannot verify as its own; they are not part of the \
         audit log and never expire, so delete them when you no longer need them"
    );
    fs::DirBuilder::new().mode(0o700).create(&aside)?;
    File::open(data_dir)?.sync_all()?;
    // The oldest goes last: after a crash it may be the only sign that files are left to move.
    for name in names.iter().rev() {
        fs::rename(folder.join(name), aside.join(name))?;
    }
    File::open(aside)?.sync_all()?;
    File::open(folder)?.sync_all()
}

fn unused_folder(data_dir: &Path) -> io::Result<PathBuf> {
    let mut number = 1;
    while data_dir.join(format!("{FOLDER}.{number}")).try_exists()? {
        number += 1;
    }
    Ok(data_dir.join(format!("{FOLDER}.{number}")))
}

/// What a node recognises its folder by. It stays true while an earlier release runs.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Owner {
    label: Label,
    /// None of the node's own files begins before this record, not even an expired one.
    oldest: u64,
}

impl Owner {
    fn generate() -> io::Result<Self> {
        Ok(Self { label: random::bytes().map_err(io::Error::other)?, oldest: u64::MAX })
    }

    fn read(data_dir: &Path) -> io::Result<Option<Self>> {
        match fs::read(data_dir.join(OWNER)) {
            Ok(bytes) => Ok(Self::decode(&bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes in place, which needs no free space.
    fn write(&self, data_dir: &Path) -> io::Result<()> {
        let path = data_dir.join(OWNER);
        let mut file =
            File::options().write(true).create(true).truncate(false).mode(0o600).open(path)?;
        file.write_all(&self.encode())?;
        file.sync_all()?;
        File::open(data_dir)?.sync_all()
    }

    /// `None` if a crash has interrupted the write.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let (label, rest) = bytes.split_first_chunk::<16>()?;
        let owner = Self { label: *label, oldest: u64::from_le_bytes(*rest.first_chunk::<8>()?) };
        bytes.starts_with(&owner.encode()).then_some(owner)
    }

    fn encode(&self) -> Vec<u8> {
        let mut bytes = self.label.to_vec();
        bytes.extend_from_slice(&self.oldest.to_le_bytes());
        let checksum = crc32fast::hash(&bytes);
        bytes.extend_from_slice(&checksum.to_le_bytes());
        bytes
    }
}
