//! The recovery key: the passphrase of the scheduled backups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::operation::operations;
use crate::wire::{Json, NoContent};

operations! {
    tag: "Nodes";
    service: Backups;

    /// Show the recovery key. The audit log records this.
    ShowRecoveryKey: POST "/backup/recovery-key/disclosure" {
        audience: Needs(BackUp),
        influence: Secrets,
        answer: Json<RecoveryKeyText>,
    }

    /// Confirm that the recovery key is saved outside the cluster, by sending it back.
    ConfirmRecoveryKey: POST "/backup/recovery-key/confirmation" {
        audience: Needs(BackUp),
        influence: Nobody,
        body: Json<RecoveryKeyText>,
        answer: NoContent,
    }

    /// Replace the recovery key with a generated one. Existing backups keep the earlier key.
    ReplaceRecoveryKey: POST "/backup/recovery-key" {
        audience: Needs(BackUp),
        influence: Secrets,
        answer: NoContent,
    }
}

/// A recovery key.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryKeyText {
    /// The key. In a generated one, case, spaces and dashes do not matter.
    #[schemars(with = "String")]
    pub key: Zeroizing<String>,
}

impl std::fmt::Debug for RecoveryKeyText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RecoveryKeyText(..)")
    }
}
