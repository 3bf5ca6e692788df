//! Finds the backups of one cluster in some folders, by their content. Everything here blocks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use watchword_base::clock::parse_rfc3339;
use watchword_base::size_limit::{self, MIB};
use watchword_core::node::NodeId;
use watchword_core::time::Timestamp;
use watchword_keys::config::KeySource;
use watchword_keys::{Keyring, Owner, RecoveryKey};
use zeroize::Zeroizing;

use crate::backup_file::{self, Backup, BackupError, Header};
use crate::journal::{self, JournalError, JournalHeader, JournalKey, JournalSpan, Reader};
use crate::{FileKind, FileName, RestoreError};

/// What some folders hold of one cluster. No key is needed for it, so none of it is authentic.
#[derive(Debug, Default)]
pub struct Inventory {
    /// The id of the cluster.
    pub cluster: String,
    /// The folders.
    pub folders: Vec<PathBuf>,
    /// The base that was named instead of a folder.
    pub named: Option<FoundBase>,
    /// All bases, the latest first.
    pub bases: Vec<FoundBase>,
    pub(crate) journals: Vec<FoundJournal>,
    wrapped_keys: Vec<PathBuf>,
    /// Files with a node's name for them, but without the header that fits it.
    unrecognised: Vec<(PathBuf, FileName)>,
}

/// A base.
#[derive(Clone, Debug)]
pub struct FoundBase {
    /// Its file.
    pub path: PathBuf,
    /// Its header.
    pub header: Header,
}

#[derive(Clone, Debug)]
pub(crate) struct FoundJournal {
    pub(crate) path: PathBuf,
    pub(crate) header: JournalHeader,
}

/// The backups that some recovery keys open.
pub struct Backups {
    /// Where they are.
    pub inventory: Inventory,
    pub(crate) keys: Vec<RecoveryKey>,
    pub(crate) journals: Vec<OpenJournal>,
    pub(crate) unusable: Vec<UnusableFile>,
    /// The data keys in all journals.
    pub(crate) data_keys: Vec<Zeroizing<Vec<u8>>>,
}

pub(crate) struct OpenJournal {
    pub(crate) file: FoundJournal,
    pub(crate) key: JournalKey,
    pub(crate) span: JournalSpan,
}

pub(crate) struct UnusableFile {
    pub(crate) path: PathBuf,
    /// The name that its node has given it.
    pub(crate) name: FileName,
    pub(crate) error: JournalError,
}

impl FoundBase {
    /// When it was written.
    pub fn created(&self) -> Timestamp {
        parse_rfc3339(&self.header.created).unwrap_or_default()
    }

    /// Opens it with one of `keys`, and checks all of it.
    ///
    /// # Errors
    /// When it is damaged, or none opens it.
    pub fn open(&self, keys: &[RecoveryKey]) -> Result<Backup, RestoreError> {
        let bytes = fs::read(&self.path).map_err(unreadable(&self.path))?;
        let mut opened = Err(BackupError::Passphrase);
        for key in keys {
            opened = backup_file::read(&bytes, key.as_bytes());
            if !matches!(opened, Err(BackupError::Passphrase)) {
                break;
            }
        }
        opened.map_err(|error| RestoreError::Base { path: self.path.clone(), error })
    }

    /// Later bases have higher ranks. Those of release 1.1 do not say whether a recovery lies between them.
    fn rank(&self) -> (Option<(u64, u64)>, Timestamp, u64) {
        let Header { epoch, index, .. } = self.header;
        (epoch.map(|epoch| (epoch, index)), self.created(), index)
    }
}

impl Inventory {
    /// Looks into `paths`. A file among them chooses the cluster, and stands for its folder, too. `also`
    /// is a folder that is used only if it has backups of that cluster.
    ///
    /// # Errors
    /// When a path cannot be read, or there is not exactly one cluster.
    pub fn find(paths: &[PathBuf], also: Option<&Path>) -> Result<Self, RestoreError> {
        let mut found = Self::default();
        for path in paths {
            if path.is_dir() {
                found.add_folder(path).map_err(unreadable(path))?;
                continue;
            }
            found.add_named(path)?;
            let folder = std::path::absolute(path).map_err(unreadable(path))?.with_file_name("");
            match found.add_folder(&folder) {
                // The file itself may still be readable, as in another user's home.
                Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {}
                added => added.map_err(unreadable(&folder))?,
            }
        }
        found.bases.sort_by_key(|base| std::cmp::Reverse(base.rank()));
        if found.cluster.is_empty() {
            found.cluster = found.only_cluster(paths)?;
        }
        if let Some(folder) = also.filter(|folder| folder.is_dir()) {
            found.add_folder(folder).map_err(unreadable(folder))?;
            found.bases.sort_by_key(|base| std::cmp::Reverse(base.rank()));
        }
        let cluster = found.cluster.clone();
        found.bases.retain(|base| base.header.cluster == cluster);
        for other in found.journals.extract_if(.., |journal| journal.header.cluster != cluster) {
            // A name has only the beginning of the id.
            found.unrecognised.extend(name_of(&other.path).map(|name| (other.path, name)));
        }
        found.unrecognised.retain(|(_, name)| name.is_of(&cluster));
        if found.bases.is_empty() {
            return Err(RestoreError::Empty(listed(paths)));
        }
        Ok(found)
    }

    /// The latest base.
    pub fn latest(&self) -> Option<&FoundBase> {
        self.bases.first()
    }

    /// The files of the journals.
    pub fn journal_paths(&self) -> impl Iterator<Item = &Path> {
        self.journals.iter().map(|journal| journal.path.as_path())
    }

    /// The recovery keys of this cluster that nodes have wrapped with `source`.
    pub fn unwrap_keys(&self, source: &KeySource) -> Vec<RecoveryKey> {
        let mut keys = Vec::new();
        for path in &self.wrapped_keys {
            let is_ours = name_of(path).is_some_and(|name| name.is_of(&self.cluster));
            if is_ours && let Ok(file) = size_limit::read_file(path, MIB) {
                keys.extend(Keyring::unwrap_recovery_key(source, &file));
            }
        }
        keys
    }

    /// The recovery key in the base that was named, if `keys` open that. A file that somebody has made by hand
    /// has a passphrase of its own, and the journals continue it nevertheless.
    pub fn key_in_named(&self, keys: &[RecoveryKey]) -> Option<RecoveryKey> {
        if self.journals.is_empty() {
            return None;
        }
        let backup = self.named.as_ref()?.open(keys).ok()?;
        let sealed = &backup.state.backup_schedule()?.passphrase;
        let key = Keyring::open_with_exported(&backup.data_keys, Owner::BackupPassphrase, sealed);
        Some(RecoveryKey::from_passphrase(&key.ok()?))
    }

    /// Opens the journals with `keys`, and with the earlier keys that those hold.
    pub fn unlock(self, mut keys: Vec<RecoveryKey>) -> Backups {
        let mut journals = Vec::new();
        let mut data_keys = Vec::new();
        let mut unusable = Vec::new();
        let mut locked = self.journals.clone();
        let mut tried = 0;
        while !locked.is_empty()
            && let Some(key) = keys.get(tried)
        {
            tried += 1;
            let Ok(key) = JournalKey::derive(key, &self.cluster) else { continue };
            for file in std::mem::take(&mut locked) {
                let opened = Reader::open(&file.path, &key);
                match opened.and_then(|(reader, held)| Ok((reader.span()?, held))) {
                    Ok((span, held)) => {
                        let is_new =
                            |new: &RecoveryKey| !keys.iter().any(|it| it.matches(new.as_bytes()));
                        let earlier = held.earlier.filter(is_new);
                        keys.extend(earlier);
                        data_keys.push(held.data_keys);
                        journals.push(OpenJournal { file, key: key.clone(), span });
                    }
                    Err(JournalError::OtherKey) => locked.push(file),
                    Err(error) => unusable.push(file.unusable(error)),
                }
            }
        }
        unusable.extend(locked.into_iter().map(|file| file.unusable(JournalError::OtherKey)));
        unusable.extend(self.unrecognised.iter().map(|(path, name)| UnusableFile {
            path: path.clone(),
            name: name.clone(),
            error: JournalError::Damaged(0),
        }));
        Backups { inventory: self, keys, journals, unusable, data_keys }
    }

    fn add_named(&mut self, path: &Path) -> Result<(), RestoreError> {
        let cluster = match journal::read_header(File::open(path).map_err(unreadable(path))?) {
            Ok(header) => header.cluster,
            Err(_) => {
                let base = read_base(path)?;
                self.named.get_or_insert_with(|| base.clone());
                self.bases.push(base.clone());
                base.header.cluster
            }
        };
        if !self.cluster.is_empty() && self.cluster != cluster {
            return Err(RestoreError::SeveralClusters(self.latest_of_each_cluster()));
        }
        self.cluster = cluster;
        Ok(())
    }

    fn add_folder(&mut self, folder: &Path) -> io::Result<()> {
        let folder = folder.canonicalize()?;
        if self.folders.contains(&folder) {
            return Ok(());
        }
        let mut paths = Vec::new();
        for entry in fs::read_dir(&folder)? {
            paths.push(entry?.path());
        }
        paths.sort();
        for path in paths.into_iter().filter(|path| path.is_file()) {
            self.add_file(path);
        }
        self.folders.push(folder);
        Ok(())
    }

    fn add_file(&mut self, path: PathBuf) {
        if let Ok(base) = read_base(&path) {
            return self.bases.push(base);
        }
        if let Ok(header) =
            File::open(&path).map_err(JournalError::Io).and_then(journal::read_header)
            && name_of(&path).is_none_or(|name| name == header.file_name())
        {
            return self.journals.push(FoundJournal { path, header });
        }
        match name_of(&path) {
            Some(name) if name.kind == FileKind::WrappedKey => self.wrapped_keys.push(path),
            Some(name) => self.unrecognised.push((path, name)),
            None => {}
        }
    }

    fn only_cluster(&self, paths: &[PathBuf]) -> Result<String, RestoreError> {
        let latest = self.latest().ok_or_else(|| RestoreError::Empty(listed(paths)))?;
        if self.bases.iter().any(|base| base.header.cluster != latest.header.cluster) {
            return Err(RestoreError::SeveralClusters(self.latest_of_each_cluster()));
        }
        Ok(latest.header.cluster.clone())
    }

    fn latest_of_each_cluster(&self) -> String {
        let mut latest = BTreeMap::new();
        for base in &self.bases {
            latest.entry(&base.header.cluster).or_insert(base);
        }
        let described = latest.into_iter().map(|(cluster, base)| {
            format!("{} (cluster {cluster}, {})", base.path.display(), base.header.created)
        });
        described.collect::<Vec<_>>().join(", ")
    }
}

impl FoundJournal {
    fn unusable(self, error: JournalError) -> UnusableFile {
        UnusableFile { path: self.path, name: self.header.file_name(), error }
    }
}

impl Backups {
    /// The highest epoch, log index and node id that any journal shows. A restore leaps beyond them.
    pub fn highest(&self) -> Highest {
        let mut highest = Highest::default();
        for journal in &self.journals {
            highest.epoch = highest.epoch.max(journal.span.end.position.epoch);
            highest.index = highest.index.max(journal.span.end.position.index);
            highest.node = highest.node.max(journal.file.header.node);
        }
        highest
    }
}

/// See [`Backups::highest`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Highest {
    /// The epoch.
    pub epoch: u64,
    /// The log index.
    pub index: u64,
    /// The node id.
    pub node: NodeId,
}

fn read_base(path: &Path) -> Result<FoundBase, RestoreError> {
    let start = backup_file::read_start(File::open(path).map_err(unreadable(path))?);
    let header = backup_file::header(&start.map_err(unreadable(path))?);
    let header = header.map_err(|error| RestoreError::Base { path: path.to_owned(), error })?;
    Ok(FoundBase { path: path.to_owned(), header })
}

fn name_of(path: &Path) -> Option<FileName> {
    FileName::parse(path.file_name()?.to_str()?)
}

fn listed(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
}

fn unreadable(path: &Path) -> impl FnOnce(io::Error) -> RestoreError + use<> {
    let path = path.to_owned();
    move |source| RestoreError::Read { path, source }
}
