//! How much a disaster would lose right now.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::clock::in_words;

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

operations! {
    tag: "Nodes";
    service: Backups;

    /// Show how much a restore would lose right now, and where the copies of the backups are.
    ShowRecoveryPoint: GET "/backup/status" {
        audience: Needs(SeeNodes),
        answer: Json<RecoveryPointView>,
    }
}

/// What a restore would bring back right now.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RecoveryPointView {
    /// Whether backups are on.
    pub is_enabled: bool,
    /// Whether nobody has confirmed yet that the generated recovery key is saved.
    pub is_key_unsaved: bool,
    /// When the latest backup was written that a test restore has verified.
    pub verified: Option<String>,
    /// The backup folder of each full node, each backup hook, and each mirror.
    pub copies: Vec<BackupCopyView>,
}

/// One place that has the backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupCopyView {
    /// `folder`, `share`, `hook` or `mirror`.
    pub kind: BackupCopyKind,
    /// The ID of its node, or of the mirror's API key.
    pub id: String,
    /// The name of that node or mirror.
    pub name: String,
    /// The path of a folder or share, if its node answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Whether it survives the loss of the answering node's host.
    pub is_on_another_host: bool,
    /// A restore from it would lose the changes of at most this many seconds. Absent: unknown.
    pub loss_seconds: Option<u64>,
}

/// What a node knows of its own backups right now.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct NodeBackupStatus {
    /// Its backup folder.
    pub folder: String,
    /// Whether that is on a network share.
    pub is_remote: bool,
    /// Whether it has a backup hook.
    pub has_hook: bool,
    /// A restore from the folder would lose the changes of at most this many seconds. Absent: unknown.
    pub loss_seconds: Option<u64>,
    /// Why it cannot write its journal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The mirrors that have copied from it since it started.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mirrors: Vec<MirrorStatus>,
}

/// How far a mirror has copied from one node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MirrorStatus {
    /// The ID of its API key.
    pub id: String,
    /// A restore from it would lose the changes of at most this many seconds.
    pub loss_seconds: u64,
}

state_words! {
    /// The kind of a place that has the backups.
    BackupCopyKind {
        /// A node's backup folder on its own host.
        Folder = "folder",
        /// A node's backup folder on a network share.
        Share = "share",
        /// Wherever a node's backup hook copies the files.
        Hook = "hook",
        /// The directory of `watchword mirror`.
        Mirror = "mirror",
    }
}

impl RecoveryPointView {
    /// Whether backups are off, and there is no mirror.
    pub fn is_empty(&self) -> bool {
        self.copies.is_empty()
    }

    /// The most recent copy. One whose age is unknown comes last.
    pub fn best(&self) -> Option<&BackupCopyView> {
        self.copies.iter().min_by_key(|copy| copy.rank())
    }

    /// The same among the copies on other hosts.
    pub fn best_on_another_host(&self) -> Option<&BackupCopyView> {
        self.copies.iter().filter(|copy| copy.is_on_another_host).min_by_key(|copy| copy.rank())
    }
}

impl BackupCopyView {
    /// Where it is, such as `folder of node 2`.
    pub fn place(&self) -> String {
        match self.kind {
            BackupCopyKind::Folder => format!("folder of {}", self.name),
            BackupCopyKind::Share => format!("network share of {}", self.name),
            BackupCopyKind::Hook => format!("backup hook of {}", self.name),
            BackupCopyKind::Mirror => format!("mirror {}", self.name),
        }
    }

    /// How much a restore from it would lose, such as `up to 3 seconds`.
    pub fn loss(&self) -> String {
        match self.loss_seconds {
            Some(seconds) => format!("up to {}", in_words(Duration::from_secs(seconds))),
            None => "unknown".to_owned(),
        }
    }

    fn rank(&self) -> u64 {
        self.loss_seconds.unwrap_or(u64::MAX)
    }
}
