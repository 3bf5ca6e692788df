//! The end of an upgrade: when every node runs the new release, an administrator lets the cluster
//! use its new features.
//!
//! Until then, nodes of both releases decide alike, and going back to the old release is possible.

use watchword_api::{self as api, NodeRelease, UpgradeView};
use watchword_base::compiled_here;
use watchword_core::command::EnableFeature;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::node::NodeId;

use crate::{Admin, AdminError, Handler};

#[compiled_here]
impl Handler<api::ShowUpgrade> for Admin {
    async fn handle(&self, _: api::ShowUpgrade) -> Result<UpgradeView, AdminError> {
        let state = self.state_for(api::ShowUpgrade::NEEDS).await?;
        let status = self.cluster.status();
        let members = status.voters.iter().chain(&status.learners).map(|member| member.id);
        let release = |node: NodeId| {
            if node == status.node_id {
                let version = Some(env!("CARGO_PKG_VERSION").to_owned());
                return NodeRelease { node, version, feature_level: Some(FEATURE_LEVEL) };
            }
            // If a node does not answer now, its earlier release says nothing about the one that it
            // will run.
            let peer = status.peers.iter().find(|peer| peer.id == node && peer.is_up());
            NodeRelease {
                node,
                version: peer.map(|peer| peer.version.clone()),
                feature_level: peer.map(|peer| peer.feature_level),
            }
        };
        Ok(UpgradeView {
            feature_level: state.feature_level(),
            newest: FEATURE_LEVEL,
            nodes: members.map(release).collect(),
        })
    }
}

/// Enables the newest feature level. Nodes of an earlier release could not follow, so there
/// must be none.
#[compiled_here]
impl Handler<api::FinishUpgrade> for Admin {
    async fn handle(&self, _: api::FinishUpgrade) -> Result<UpgradeView, AdminError> {
        self.cluster.ask_members().await;
        let view = self.call(api::ShowUpgrade {}).await?;
        for NodeRelease { node, version, feature_level } in &view.nodes {
            match (version, feature_level) {
                (Some(version), Some(level)) if *level < FEATURE_LEVEL => {
                    return Err(AdminError::Conflict(format!(
                        "node {node} runs version {version}, which supports only feature level \
                         {level}; upgrade that node first"
                    )));
                }
                (Some(_), Some(_)) => {}
                _ => {
                    return Err(AdminError::Conflict(format!(
                        "node {node} is not responding, so its version is unknown; start the \
                         node, or remove it with: watchword remove {node}"
                    )));
                }
            }
        }
        if view.feature_level < FEATURE_LEVEL {
            self.enable_newest().await?;
        }
        self.call(api::ShowUpgrade {}).await
    }
}

impl Admin {
    /// Makes the cluster decide by the newest rules: for a new cluster, and for one whose nodes all
    /// know them.
    pub async fn enable_newest(&self) -> Result<(), AdminError> {
        self.propose(EnableFeature { level: FEATURE_LEVEL }.into()).await
    }
}
