//! Running the cluster: its nodes, backups, certificate, providers and settings.

#![expect(missing_docs, reason = "only the crates of `admin` use this one")]

pub mod backup;
pub mod cluster;
pub mod https;
pub mod provider;
mod public_url;
mod recording;
pub mod restore_review;
pub mod saved_logs;
pub mod setting;

pub use https::Certificates;

/// Members, sites, upgrades and the data key.
pub struct Nodes;

/// Backups and saved logs.
#[derive(Default)]
pub struct Backups {
    pub monitor: watchword_backup::BackupMonitor,
    mirrors: backup::mirror::MirrorProgress,
    reader: backup::mirror_files::FolderReader,
}

/// Providers of SMS, calls and email, and the recordings for calls.
pub struct Providers;

/// The review after a restore.
pub struct RestoreReviews;

/// The replicated settings.
pub struct ClusterSettings;
