//! Backups, upgrades, and the replacement of the data key.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::node::NodeId;
use zeroize::Zeroizing;

use crate::UpgradeEffect;
use crate::operation::operations;
use crate::wire::{Download, Json};

operations! {
    tag: "Nodes";
    service: Nodes;

    /// Take a backup.
    TakeBackup: POST "/backup" {
        service: Backups,
        audience: Needs(BackUp),
        influence: Secrets,
        body: Json<BackupSpec>,
        answer: Download,
    }

    /// Download the part of the audit and sign-in logs that begins with a record, encrypted for backups.
    DownloadLogSegment: GET "/backup/logs/{first}" {
        service: Backups,
        audience: Needs(BackUp),
        path: { first: u64 },
        answer: Download,
    }

    /// Show which release each node runs.
    ShowUpgrade: GET "/upgrade" {
        audience: Needs(SeeNodes),
        answer: Json<UpgradeView>,
    }

    /// List the users who lose access when the upgrade is finished. This reads the directories.
    PreviewUpgrade: GET "/upgrade/preview" {
        audience: Needs(SeeNodes),
        also: SeeUsers,
        slow: true,
        answer: Json<UpgradePreview>,
    }

    /// Enable the features that all nodes know.
    FinishUpgrade: POST "/upgrade" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<UpgradeEnd>,
        answer: Json<UpgradeView>,
    }

    /// Postpone the automatic end of an upgrade, to keep the way back open.
    PostponeUpgrade: POST "/upgrade/postponement" {
        audience: Needs(EditAdministrators),
        also: SeeNodes,
        influence: Everybody,
        body: Json<Postponement>,
        answer: Json<UpgradeView>,
    }

    /// Rotate the data encryption key, step by step.
    ReplaceDataKey: POST "/rekey" {
        audience: Needs(EditNodes),
        influence: Everybody,
        body: Json<RekeySpec>,
        answer: Json<RekeyView>,
    }
}

/// The administrator's input for a backup.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupSpec {
    /// The passphrase under which the backup is encrypted: at least 8 characters.
    #[schemars(with = "String")]
    pub passphrase: Zeroizing<String>,
}

impl std::fmt::Debug for BackupSpec {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("BackupSpec(..)")
    }
}

/// How far an upgrade is.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UpgradeView {
    /// The current feature level.
    pub feature_level: u32,
    /// The highest that the asked node understands.
    pub newest: u32,
    /// The release of each node.
    pub nodes: Vec<NodeRelease>,
    /// When the upgrade finishes automatically. Absent until all nodes run the new release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finishes_at: Option<String>,
    /// The owner who has chosen that time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postponed_by: Option<String>,
    /// Always empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub realms: Vec<RealmInUse>,
    /// The administrators who have only a directory password and a phone. They
    /// cannot use all permissions of their roles.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub limited_administrators: Vec<String>,
}

/// The longest postponement of an upgrade, in days. It can be repeated.
pub const POSTPONEMENT_DAYS_MAX: u16 = 90;

/// The request to finish an upgrade later.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Postponement {
    /// The upgrade finishes no sooner than this many days from now.
    #[schemars(range(min = 1, max = POSTPONEMENT_DAYS_MAX))]
    pub days: u16,
}

/// What finishing the upgrade takes away.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct UpgradePreview {
    /// The defaults that change, each with whom it affects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub effects: Vec<UpgradeEffect>,
    /// Always empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losing_access: Vec<AccessLoss>,
    /// Always empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unchecked_sources: Vec<UncheckedSource>,
}

/// A user whose groups change, or who is no longer synced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AccessLoss {
    /// The user.
    pub username: String,
    /// The user's sync source.
    pub source: String,
    /// Whether no sync rule matches any more, so that the user is disabled.
    pub deprovisioned: bool,
    /// The groups that the user leaves.
    pub groups: Vec<String>,
    /// The groups that the user joins, because a later sync rule matches instead.
    pub gained_groups: Vec<String>,
}

/// A sync source that could not be read.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct UncheckedSource {
    /// Its name.
    pub name: String,
    /// The error.
    pub reason: String,
}

/// A domain name under which users of another domain have recently signed in.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RealmInUse {
    /// The name and the users' domain, as the setting `user.realms` takes them: `contoso=example.org`.
    pub realm: String,
    /// The number of sign-ins.
    pub sign_ins: u64,
}

/// The request to finish an upgrade.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct UpgradeEnd {
    /// Domain names to add to the setting `user.realms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_realms: Option<Vec<String>>,
}

/// The release of a node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct NodeRelease {
    /// Its id.
    pub node: NodeId,
    /// The release, once it has answered.
    pub version: Option<String>,
    /// The highest feature level that it understands, once it has answered.
    pub feature_level: Option<u32>,
}

/// The options of a step.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RekeySpec {
    /// Whether to begin if nothing is unfinished.
    pub begin: bool,
    /// Whether a rotation that this step begins also replaces the recovery key with a generated one. Without
    /// this, the old recovery key opens later backups, and with them the new data encryption key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub new_recovery_key: bool,
}

impl RekeySpec {
    /// A step that keeps the recovery key.
    pub fn step(begin: bool) -> Self {
        Self { begin, new_recovery_key: false }
    }
}

/// How far a replacement of the data key is after a step.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RekeyView {
    /// Id of the current key.
    pub key: String,
    /// Whether this step has begun it.
    pub begun: bool,
    /// Secrets that the state holds.
    pub secrets: u64,
    /// The number of secrets that are still sealed under an earlier key.
    pub left: u64,
    /// Whether the earlier keys are dropped.
    pub is_finished: bool,
    /// Why the earlier keys stay although no secret needs them: a witness may still hold data under
    /// them. Ask again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
}
