//! The files in a backup folder: how they are written, found and replayed.
//!
//! A *base* ([`backup_file`]) holds one state. A *journal* holds the log entries that follow. This crate
//! knows no running cluster: `src/domain/operations/backup` decides what is written when.

pub mod backup_file;
mod file_name;
mod folder;
mod folder_thread;
mod mirrored_file;
mod monitor;

pub use file_name::{FileKind, FileName};
pub use folder::{Folder, FolderError, ListedFile, SimulatedShare};
pub use folder_thread::FolderThread;
pub use mirrored_file::{MirroredFile, MirroredKind, content_version};
pub use monitor::{BackupMonitor, BackupStatus};
