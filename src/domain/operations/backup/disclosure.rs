//! Hands out what opens every secret: a backup, or the recovery key.
//!
//! The audit log records it first. Only on a node's host does it also work while the cluster cannot write:
//! the last survivor needs a backup before `recover`.

use watchword_admin_kit::{Caller, Result};
use watchword_base::error_chain::chain;
use watchword_core::Command;
use watchword_core::access::permission::Permission;
use watchword_core::state::State;

use super::{is_on_host, or_own_state};

/// One request for such a secret.
pub(super) struct Disclosure {
    pub(super) state: State,
    has_quorum: bool,
}

impl Disclosure {
    pub(super) async fn begin(caller: &Caller, permission: Permission) -> Result<Self> {
        let fresh = caller.state_for(permission).await;
        let has_quorum = fresh.is_ok();
        Ok(Self { state: or_own_state(caller, fresh)?, has_quorum })
    }

    /// Puts `note` into the audit log. After an error, the secret must not leave the node.
    pub(super) async fn record(&self, caller: &Caller, note: Command) -> Result<()> {
        if !is_on_host(caller) {
            return caller.propose(note).await;
        }
        if !self.has_quorum {
            tracing::warn!("no quorum: the audit log does not record this access to the backups");
        } else if let Err(error) = caller.propose(note).await {
            let error = chain(&error);
            tracing::warn!(error, "the audit log does not record this access to the backups");
        }
        Ok(())
    }
}
