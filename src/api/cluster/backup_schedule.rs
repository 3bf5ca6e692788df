//! Backups that the nodes write by themselves.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
pub use watchword_core::limits::{
    BACKUP_HOURS, BACKUP_HOURS_DEFAULT, BACKUPS_KEPT, BACKUPS_KEPT_DEFAULT, PASSPHRASE_BYTES_MIN,
};
use watchword_core::node::NodeId;
use zeroize::Zeroizing;

use crate::operation::operations;
use crate::wire::{Json, NoContent};

operations! {
    tag: "Nodes";
    service: Backups;

    /// Show the schedule of backups, and the latest backup of each node.
    ShowBackups: GET "/backup/schedule" {
        audience: Needs(BackUp),
        answer: Json<BackupsView>,
    }

    /// Have each node write a backup now, and then at an interval. An unchanged schedule does nothing.
    ScheduleBackups: POST "/backup/schedule" {
        audience: Needs(BackUp),
        influence: Secrets,
        body: Json<BackupScheduleSpec>,
        answer: NoContent,
    }

    /// Stop the scheduled backups.
    StopBackups: DELETE "/backup/schedule" {
        audience: Needs(BackUp),
        influence: Nobody,
        answer: NoContent,
    }
}

/// A new or changed schedule.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupScheduleSpec {
    /// Hours from one backup to the next.
    #[schemars(range(min = *BACKUP_HOURS.start(), max = *BACKUP_HOURS.end()))]
    pub every_hours: u32,
    /// For how many intervals each node keeps a backup.
    #[schemars(range(min = *BACKUPS_KEPT.start(), max = *BACKUPS_KEPT.end()))]
    pub keep: u32,
    /// The passphrase that encrypts them: at least 8 characters, and hard to guess. Absent: the present one
    /// stays, and a new schedule gets a generated recovery key.
    #[serde(default)]
    #[schemars(with = "Option<String>")]
    pub passphrase: Option<Zeroizing<String>>,
}

/// The scheduled backups.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct BackupsView {
    /// The schedule, if there is one.
    pub schedule: Option<BackupScheduleView>,
    /// The nodes that follow it.
    pub nodes: Vec<NodeBackupView>,
    /// How much a restore would lose right now.
    #[serde(default, skip_serializing_if = "crate::RecoveryPointView::is_empty")]
    pub recovery_point: crate::RecoveryPointView,
}

/// A schedule, without its passphrase.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct BackupScheduleView {
    /// Hours from one backup to the next.
    pub every_hours: u32,
    /// For how many intervals each node keeps a backup.
    pub keep: u32,
    /// When it was last changed.
    pub since: String,
}

/// The scheduled backups of one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct NodeBackupView {
    /// The node's id.
    pub node: NodeId,
    /// Its name, if it has one.
    pub name: Option<String>,
    /// When it has written its latest backup.
    pub written: Option<String>,
    /// The path of that file on its host.
    pub file: Option<String>,
    /// The length of that file.
    pub bytes: Option<u64>,
    /// When the next backup is due.
    pub due: String,
    /// Whether that time has come.
    pub is_due: bool,
    /// Whether that was more than an hour ago.
    pub is_overdue: bool,
    /// Why its latest try has failed, if it has.
    pub failure: Option<String>,
    /// Why its journal is more than a minute behind, if it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub journal_failure: Option<String>,
    /// When a test restore has last verified one of its backups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified: Option<String>,
}
