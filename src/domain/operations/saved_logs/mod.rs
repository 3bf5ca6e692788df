//! The audit and sign-in logs of backups: a folder beside the backup files, with one file for each
//! segment of the history.
//!
//! All backups of a cluster share these files. A new backup writes only the segments that have grown, or
//! that an erasure has changed. The state in each backup has the digests that prove its records.

pub mod folder;
pub mod reader;
pub(crate) mod segment;
mod spool;
pub mod view;

use std::io;
use std::path::PathBuf;

use watchword_keys::KeyError;

pub use folder::LogFolder;
pub use reader::{LogReport, SavedLogs};
pub use spool::RecordSpool;
pub use view::{LogEntries, LogFilter};

/// Why logs cannot be saved or read.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// A file or folder cannot be used.
    #[error("cannot {action} {path}")]
    Access {
        /// What was tried.
        action: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// No folder has the segment.
    #[error("{0} is missing")]
    Missing(PathBuf),
    /// The file does not open.
    #[error("{0} is corrupt, or belongs to another cluster")]
    Damaged(PathBuf),
    /// The file opens, but does not lead to the backup's digests.
    #[error("{0} does not have the records of this backup")]
    Unproved(PathBuf),
    /// The node cannot supply a segment.
    #[error("cannot save the logs from record {first}: {reason}")]
    Unavailable {
        /// The number of its first record.
        first: u64,
        /// The reason.
        reason: String,
    },
    /// The records of a replay cannot be kept or read again.
    #[error("cannot use the temporary file with the records of the journal")]
    Spool(#[source] io::Error),
    /// A key cannot be used, or a file cannot be written.
    #[error(transparent)]
    Key(#[from] KeyError),
}

fn failed(
    action: &'static str,
    path: &std::path::Path,
) -> impl FnOnce(io::Error) -> LogError + use<> {
    let path = path.to_owned();
    move |source| LogError::Access { action, path, source }
}
