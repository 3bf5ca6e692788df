//! Mirrors, and how they copy a node's encrypted backup files.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Created, Download, Json};

/// The most bytes in one answer to [`ReadBackupFile`].
pub const BACKUP_CHUNK_BYTES: usize = 1024 * 1024;

operations! {
    tag: "Nodes";
    service: Backups;

    /// Create the API key of a mirror, which is shown once. It allows only copying the encrypted files.
    AddMirror: POST "/backup/mirrors" {
        audience: Needs(BackUp),
        influence: Secrets,
        body: Json<MirrorSpec>,
        answer: Created<NewMirror>,
    }

    /// List this node's own files in its backup folder.
    ListBackupFiles: GET "/backup/files" {
        audience: Needs(MirrorBackups),
        answer: Json<BackupFiles>,
    }

    /// Download up to 1 MiB of one of those files. The answer is empty at the file's end.
    ReadBackupFile: GET "/backup/file" {
        audience: Needs(MirrorBackups),
        query: BackupFileQuery,
        answer: Download,
    }

    /// Show where this node's journal ends. If the caller has all of it, wait up to five seconds for more.
    WaitForJournal: GET "/backup/journal" {
        audience: Needs(MirrorBackups),
        query: JournalQuery,
        answer: Json<JournalEnd>,
    }
}

/// A new mirror.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MirrorSpec {
    /// Its name, such as that of its host.
    #[schemars(transform = schema::line)]
    pub name: String,
}

/// What a new mirror needs.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub struct NewMirror {
    /// The ID of its API key.
    pub id: String,
    /// The API key. Shown once.
    pub key: String,
    /// The command to run on its host.
    pub command: String,
}

/// A node's own files in its backup folder.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct BackupFiles {
    /// The files, in no order.
    pub files: Vec<BackupFileView>,
}

/// A file in a backup folder.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupFileView {
    /// Its path within the folder.
    pub name: String,
    /// Its length.
    pub bytes: u64,
    /// Identifies the content of a file that the node may replace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// A part of a file in a backup folder.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct BackupFileQuery {
    /// The file's path within the folder.
    pub name: String,
    /// The number of bytes to skip.
    pub offset: u64,
    /// The listed version. The file is not found if it has been replaced since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// What a mirror has on its disk.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct JournalQuery {
    /// The `file` of the previous answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// Its `bytes`.
    pub bytes: u64,
    /// Its `complete_until_ms`, if the mirror also has the earlier files that a restore needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub complete_until_ms: Option<u64>,
}

/// Where a node's journal ends.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct JournalEnd {
    /// The file that the node appends to, if there is one.
    pub file: Option<String>,
    /// Its length.
    pub bytes: u64,
    /// The time until which the journal has every change, in milliseconds since 1970.
    pub complete_until_ms: Option<u64>,
    /// Whether this node's journal lacks recent changes, so that another node is a better source.
    pub is_behind: bool,
}
