//! The files in a backup folder: how they are written, found and replayed.
//!
//! A *base* ([`backup_file`]) holds one state. A [`journal`] holds the log entries that follow. A restore
//! takes an [`Inventory`] of some folders, unlocks it, and [replays](Backups::replay) it. This crate knows no
//! running cluster: `src/domain/operations/backup` decides what is written when.

pub mod backup_file;
mod error;
mod file_name;
mod folder;
mod folder_thread;
mod inventory;
pub mod journal;
mod mirrored_file;
mod monitor;
pub mod proof;
mod replay;
pub mod retention;
#[cfg(test)]
mod tests;

pub use error::RestoreError;
pub use file_name::{FileKind, FileName};
pub use folder::{Folder, FolderError, ListedFile, SimulatedShare};
pub use folder_thread::FolderThread;
pub use inventory::{Backups, FoundBase, Highest, Inventory};
pub use mirrored_file::{MirroredFile, MirroredKind, content_version};
pub use monitor::{BackupMonitor, BackupStatus};
pub use replay::{RecordSink, ReplayLimit, Replayed};
