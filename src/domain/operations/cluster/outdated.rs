//! Raises [outdated](State::is_outdated) data, so that the node can serve.
//!
//! Any node does it, because the leader may still run the old release. A node that does not know the new level
//! stops when it applies the entry. So a majority of the voters must run this release first.

use std::time::Duration;

use watchword_admin_kit::{AdminError, Replica, Result};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::State;
use watchword_core::format::FEATURE_LEVEL;

use super::upgrade::releases;

const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Brings the cluster's data to the oldest feature level at which nodes serve.
pub struct DataUpgrader {
    replica: Replica,
}

impl DataUpgrader {
    pub fn new(replica: Replica) -> Self {
        Self { replica }
    }

    /// Returns when this node may serve.
    #[compiled_here]
    pub async fn run(self) {
        while self.replica.cluster.look(State::is_outdated) {
            match self.raise().await {
                Ok(true) => continue,
                Ok(false) => {}
                Err(error) => tracing::warn!(error = chain(&error), "cannot upgrade the data yet"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Returns whether it was the time for that.
    async fn raise(&self) -> Result<bool> {
        let cluster = &self.replica.cluster;
        if cluster.status().leader.is_none() || !self.has_majority().await {
            return Ok(false);
        }
        // A node that is only behind finds nothing to do.
        let raise = self.replica.state().await?.raise();
        for note in &raise.notes {
            tracing::warn!("upgrading the data: {note}");
        }
        for command in raise.commands {
            // Once the level has risen, no state knows the remaining commands any more.
            while let Err(error) = self.replica.propose_alone(command.clone()).await {
                if matches!(error, AdminError::Refused(_)) {
                    return Err(error);
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
        Ok(true)
    }

    async fn has_majority(&self) -> bool {
        let cluster = &self.replica.cluster;
        cluster.ask_members().await;
        let voters = cluster.status().voters;
        let mut upgraded = releases(cluster);
        upgraded.retain(|it| it.feature_level >= Some(FEATURE_LEVEL));
        upgraded.retain(|it| voters.iter().any(|voter| voter.id == it.node));
        upgraded.len() > voters.len() / 2
    }
}
