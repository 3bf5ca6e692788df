//! Why the archive cannot do something, in words for the operator who must mend it.

use std::io;
use std::path::PathBuf;

use crate::record::RECORD_BYTES_MAX;

/// Why the archive cannot do something.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// It was closed.
    #[error("the archive is closed")]
    Closed,
    /// The file system failed. If the disk is full, the kind of `source` says so.
    #[error("cannot {action} archive path {}", path.display())]
    Io {
        /// The operation, as a verb.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The error.
        source: io::Error,
    },
    /// A file does not hold what was written to it, or is missing.
    #[error(
        "the archive is damaged: {}: {detail}; stop this node, delete this file and all \
         higher-numbered files in its folder, then start the node to restore the records from \
         the other nodes", path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The problem.
        detail: String,
    },
    /// Another process, or another part of this one, has the archive open.
    #[error(
        "the archive in {} is in use by another process; stop the node or command that is using \
         it", .0.display()
    )]
    InUse(PathBuf),
    /// The folder has lost its label since the archive was opened.
    #[error("the archive in {} was replaced while the node was running; restart the node", .0.display())]
    Replaced(PathBuf),
    /// The caller lacks the key for the tombstones of records in format 2.
    #[error(
        "this node cannot decrypt the cluster CA key, which is required for erased records; \
         restart the node, and replace it if the problem persists"
    )]
    NoKey,
    /// The caller has passed a record that is too long.
    #[error("record {number} is too large: {bytes} bytes (maximum {RECORD_BYTES_MAX})")]
    TooLong {
        /// The number of the record.
        number: u64,
        /// Its length.
        bytes: usize,
    },
}

impl Error {
    /// Whether a file is missing.
    pub(crate) fn is_missing(&self) -> bool {
        matches!(self, Self::Io { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }
}
