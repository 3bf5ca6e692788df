//! What a node still does after the cluster has gone on without it: its own host can read its data.

use watchword_api::{self as api, Declaration, Operation};
use watchword_cluster::LeftBehindError;
use watchword_core::access::actor::Actor;

use crate::{AdminError, Caller, Replica, Result};

impl Caller {
    /// Whether the caller gets the last state of a node that was left behind.
    pub(crate) fn reads_last_state(&self) -> bool {
        self.replica.shows_last_state_to(&self.context.actor)
    }

    /// Refuses a change at once. Its handler might find nothing to do in the last state, and report
    /// success.
    pub(crate) fn check_only_reads(&self, operation: &Declaration) -> Result<()> {
        let only_reads = operation.is_safe() || operation.name == api::TakeBackup::DECLARATION.name;
        if only_reads { Ok(()) } else { Err(self.replica.removed()) }
    }
}

impl Replica {
    /// Whether `actor` gets the last state of a node that was left behind. Only root on its host
    /// does: anybody else's rights may have ended since, and this node would not know.
    pub fn shows_last_state_to(&self, actor: &Actor) -> bool {
        self.cluster.is_left_behind() && matches!(actor, Actor::Local { .. })
    }

    /// The error for a node that was removed. If it can still be read, the error says how.
    pub fn removed(&self) -> AdminError {
        let advice = self.cluster.status().fault.filter(|_| self.cluster.is_left_behind());
        advice.map_or(AdminError::Removed, AdminError::Conflict)
    }
}

impl From<LeftBehindError> for AdminError {
    fn from(error: LeftBehindError) -> Self {
        Self::Conflict(error.to_string())
    }
}
