//! Why backups cannot be restored.

use std::io;
use std::path::PathBuf;

use crate::backup_file::BackupError;

/// Why backups cannot be restored.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// A file or folder that was named cannot be read.
    #[error("cannot read {path}")]
    Read {
        /// The file or folder.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// A base does not open.
    #[error("{path}: {error}")]
    Base {
        /// Its file.
        path: PathBuf,
        /// The reason.
        error: BackupError,
    },
    /// There is no base.
    #[error("no backup file found in {0}; if that is a share, check that it is mounted")]
    Empty(String),
    /// The folders do not belong together.
    #[error(
        "found backups of several clusters; to choose one, add one of these files to the command: {0}"
    )]
    SeveralClusters(String),
    /// No base is old enough.
    #[error("no backup from before {until} is left; the oldest is from {oldest}")]
    TooEarly {
        /// The time that was asked for.
        until: String,
        /// That of the oldest base.
        oldest: String,
    },
    /// The recovery key was replaced.
    #[error(
        "{0} is newer than everything that this recovery key opens; use the current key, or move \
         the newer files out of the folder to restore without them"
    )]
    NewerKey(PathBuf),
    /// An entry makes this release fail.
    #[error(
        "the log entry of {0} cannot be applied; to restore the state before it, add --until with an \
         earlier time"
    )]
    Poisoned(String),
    /// The records of a replay cannot be kept.
    #[error("cannot store the audit and sign-in records")]
    Records(#[source] io::Error),
}
