//! Keeps a folder of saved logs up to date. Everything here blocks.

use std::fs::{self, DirBuilder, File};
use std::io::{ErrorKind, Read};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use watchword_core::history::History;
use watchword_core::node::NodeId;
use watchword_keys::replace_private;

use super::segment::Bounds;
use super::{LogError, failed};

/// The folder that one writer keeps for one cluster.
pub struct LogFolder(PathBuf);

impl LogFolder {
    /// The folder for backups of `cluster` that administrators write to `backup`.
    pub fn beside(backup: &Path, cluster: &str) -> Self {
        let cluster: String = cluster.chars().take(8).collect();
        Self(backup.with_file_name(format!("watchword-logs-{cluster}")))
    }

    /// The same in a node's backup `folder`. Nodes that share a disk must not wait for each other.
    pub fn in_folder(folder: &Path, cluster: &str, node: NodeId) -> Self {
        let mut path = Self::beside(&folder.join("backup"), cluster).0.into_os_string();
        path.push(format!("-node{node}"));
        Self(path.into())
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Makes the folder hold the records of `history`, and none that have expired or were erased. `fetch`
    /// returns the file of the segment that begins with a record. Returns how many files were written.
    ///
    /// # Errors
    /// The first segment that cannot be saved. The others are saved nevertheless.
    pub fn update(
        &self,
        history: &History,
        mut fetch: impl FnMut(u64) -> Result<Vec<u8>, String>,
    ) -> Result<usize, LogError> {
        if !self.0.is_dir() {
            DirBuilder::new().mode(0o700).create(&self.0).map_err(failed("create", &self.0))?;
        }
        self.remove_expired(history)?;
        let (mut written, mut failure) = (0, None);
        for bounds in Bounds::all(history) {
            let (file, first) = (self.0.join(bounds.file_name()), bounds.start.number);
            if starts_with(&file, &bounds.header(history)) {
                continue;
            }
            let bytes = fetch(first).map_err(|reason| LogError::Unavailable { first, reason });
            match bytes.and_then(|bytes| Ok(replace_private(&file, &bytes)?)) {
                Ok(()) => written += 1,
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        failure.map_or(Ok(written), Err)
    }

    /// Deletes the folder, if it exists.
    pub fn remove(&self) -> Result<(), LogError> {
        match fs::remove_dir_all(&self.0) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(failed("delete", &self.0)),
        }
    }

    fn remove_expired(&self, history: &History) -> Result<(), LogError> {
        let (segments, end) = history.marks();
        for (first, file) in segment_files(&self.0)? {
            // A later segment is that of a backup which has overtaken this one.
            let is_kept = segments.binary_search_by_key(&first, |it| it.number).is_ok();
            if first < end.number && !is_kept {
                fs::remove_file(&file).map_err(failed("delete", &file))?;
            }
        }
        Ok(())
    }
}

/// The files of the segments in `folder`, in order, each with the number of its first record.
pub(super) fn segment_files(folder: &Path) -> Result<Vec<(u64, PathBuf)>, LogError> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed("list", folder))? {
        let file = entry.map_err(failed("list", folder))?.path();
        let name = file.file_name().and_then(|name| name.to_str()?.strip_suffix(".log"));
        if let Some(first) = name.and_then(|name| name.parse().ok()) {
            files.push((first, file));
        }
    }
    files.sort();
    Ok(files)
}

/// A file that cannot be read is written again.
fn starts_with(file: &Path, header: &str) -> bool {
    let mut start = vec![0; header.len()];
    let read = File::open(file).and_then(|mut file| file.read_exact(&mut start));
    read.is_ok() && start == header.as_bytes()
}
