//! Whether a node reaches its directories.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::state_word::state_words;

/// How one directory is doing, as one node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryHealthView {
    /// The directory's name.
    pub directory: String,
    /// `reachable`, `busy`, `rejected`, `unreachable`, `certificate_error`, `misconfigured` or `unknown`.
    pub state: DirectoryState,
    /// When this state began, in milliseconds since 1970.
    pub since_ms: u64,
    /// The error behind this state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The node that asks the directory instead of this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub via_node: Option<u64>,
}

state_words! {
    /// What a node has last seen of a directory.
    DirectoryState {
        /// The node has not asked it lately.
        Unknown = "unknown",
        /// It answers.
        Reachable = "reachable",
        /// It is up, but too slow, or answers that it is busy.
        Busy = "busy",
        /// It rejects the service account, or this kind of request.
        Rejected = "rejected",
        /// None of its servers answers.
        Unreachable = "unreachable",
        /// The node does not trust its certificate.
        CertificateError = "certificate_error",
        /// Its settings do not work on this node.
        Misconfigured = "misconfigured",
    }
}
