//! The folder in which a node keeps its scheduled backups. Everything here blocks.
//!
//! The folder may hold other files, too: backups of other nodes and clusters, and copies. A file is
//! a node's own only if it has exactly the name that the node gives a backup with that header.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use watchword_core::node::NodeId;
use watchword_keys::{KeyError, create_private};

use crate::cluster::status::DISK_BYTES_MIN;
use watchword_backup::backup_file::{self, BackupError, Header};

/// The folder of one node.
pub(super) struct BackupFolder {
    pub(super) path: PathBuf,
    pub(super) node: NodeId,
}

/// Why a backup cannot be kept.
#[derive(Debug, thiserror::Error)]
pub(super) enum FolderError {
    #[error("cannot {action} {path}")]
    Access { action: &'static str, path: PathBuf, source: io::Error },
    #[error("not enough disk space for {path}: only {} MB free", .free / 1_000_000)]
    Full { path: PathBuf, free: u64 },
    #[error(transparent)]
    Write(#[from] KeyError),
    #[error(transparent)]
    Backup(#[from] BackupError),
}

impl BackupFolder {
    /// Writes a backup, whole or not at all, and returns its path.
    pub(super) fn add(&self, backup: &[u8]) -> Result<PathBuf, FolderError> {
        // The folders above are not made: they may be on a share that is not mounted.
        if !self.path.is_dir() {
            DirBuilder::new()
                .mode(0o700)
                .create(&self.path)
                .map_err(failed("create", &self.path))?;
        }
        self.check_space(backup.len())?;
        let file = self.file_for(&backup_file::header(backup)?, self.node);
        create_private(&file, backup)?;
        Ok(file)
    }

    /// Refuses `bytes` more if they would fill the disk. The log may be on it, and logins need that.
    pub(super) fn check_space(&self, bytes: usize) -> Result<(), FolderError> {
        let disk = rustix::fs::statvfs(&self.path).map_err(io::Error::from);
        let disk = disk.map_err(failed("check the free space in", &self.path))?;
        let free = disk.f_bavail.saturating_mul(disk.f_frsize);
        if free < DISK_BYTES_MIN.saturating_add(bytes as u64) {
            return Err(FolderError::Full { path: self.path.clone(), free });
        }
        Ok(())
    }

    /// Deletes the oldest backups of this node and the `removed` ones, so that `keep` remain. `latest` is
    /// always one of them. Returns the nodes that still have older backups.
    pub(super) fn prune(
        &self,
        latest: &Path,
        keep: usize,
        removed: &[NodeId],
    ) -> Result<Vec<NodeId>, FolderError> {
        let cluster = header_of(latest).map(|header| header.cluster);
        let mut older = Vec::new();
        for entry in fs::read_dir(&self.path).map_err(failed("list", &self.path))? {
            let file = entry.map_err(failed("list", &self.path))?.path();
            let Some(header) = header_of(&file).filter(|_| file != latest) else { continue };
            let mut nodes = removed.iter().copied().chain([self.node]);
            let writer = nodes.find(|node| self.file_for(&header, *node) == file);
            if let Some(writer) = writer.filter(|_| Some(&header.cluster) == cluster.as_ref()) {
                older.push((header.created, file, writer));
            }
        }
        older.sort_unstable();
        let kept = older.split_off(older.len().saturating_sub(keep.saturating_sub(1)));
        for (_, file, _) in &older {
            match fs::remove_file(file) {
                // Another node on the same share also deletes the backups of removed nodes.
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                deleted => deleted.map_err(failed("delete", file))?,
            }
        }
        Ok(kept.into_iter().map(|(.., writer)| writer).collect())
    }

    fn file_for(&self, header: &Header, node: NodeId) -> PathBuf {
        // Windows shares take no colon.
        let time = header.created.replace(':', "");
        let cluster: String = header.cluster.chars().take(8).collect();
        self.path.join(format!("watchword-{time}-{cluster}-node{node}.backup"))
    }
}

/// `None` for anything but a plain file with a backup that this node can read.
fn header_of(file: &Path) -> Option<Header> {
    fs::symlink_metadata(file).ok().filter(fs::Metadata::is_file)?;
    backup_file::read_start(File::open(file).ok()?).ok().map(|(_, header)| header)
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> FolderError + use<> {
    let path = path.to_owned();
    move |source| FolderError::Access { action, path, source }
}
