//! The node that `serve` runs. Its data directory says whether it is a full node or a witness.

use std::path::Path;

use metrics_exporter_prometheus::PrometheusHandle;
use tokio::runtime::Handle;
use watchword_keys::identity::Identity;

use super::{Mode, Node, NodeError, RadiusAddresses, ReloadError, StartupHealth, Witness};
use crate::config::Config;

/// A running node of either kind.
pub enum Running {
    /// It holds the state, and answers clients.
    Full(Box<Node>),
    /// It only votes, and keeps an encrypted log.
    Witness(Box<Witness>),
}

impl Running {
    /// Starts the node in the data directory of `config`.
    pub async fn start(
        config: &Config,
        recorder: PrometheusHandle,
        mode: Mode,
        health: &mut StartupHealth,
        raft_runtime: Option<Handle>,
    ) -> Result<Self, NodeError> {
        // A witness has nothing to read, and `Node::start` says so.
        Ok(match mode == Mode::Member && Identity::is_witness_in(&config.data_dir) {
            true => Self::Witness(Box::new(Witness::start(config, recorder, health).await?)),
            false => Self::Full(Box::new(
                Node::start(config, recorder, mode, health, raft_runtime).await?,
            )),
        })
    }

    /// Logs that the node has started, and where it listens.
    pub fn announce(&self) {
        let node = match self {
            Self::Full(node) => node,
            Self::Witness(witness) => {
                let metrics = witness.metrics_address();
                tracing::info!(witness = true, %metrics, "node started");
                return;
            }
        };
        let RadiusAddresses { logins, accounting, radsec } = node.radius_addresses();
        let metrics = node.metrics_address();
        let https = node.https_address().map(tracing::field::display);
        let [ldap, ldaps] = [&node.ldap_ports().plain, &node.ldap_ports().tls]
            .map(|addresses| (!addresses.is_empty()).then(|| tracing::field::debug(addresses)));
        tracing::info!(radius = ?logins, ?accounting, ?radsec, ldap, ldaps, https, %metrics, "node started");
    }

    /// Waits until the node cannot go on, and says why.
    pub async fn failed(&self) -> String {
        match self {
            Self::Full(node) => node.failed().await,
            Self::Witness(witness) => witness.failed().await,
        }
    }

    /// Takes over the values in `file`, as far as that is possible while the node runs.
    pub fn reload(&self, file: &Path) -> Result<(), ReloadError> {
        match self {
            Self::Full(node) => node.reload(file),
            Self::Witness(witness) => witness.reload(file),
        }
    }

    /// Stops the node in order.
    pub async fn stop(self) -> Result<(), NodeError> {
        match self {
            Self::Full(node) => node.stop().await,
            Self::Witness(witness) => witness.stop().await,
        }
    }
}
