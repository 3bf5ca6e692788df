//! The section `[bootstrap]`, with which `serve` founds or joins a cluster by itself.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::SystemTime;

use serde::Deserialize;

use super::{NodeConfig, PeersConfig, with_port};

/// `[bootstrap]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BootstrapConfig {
    /// The addresses of all full nodes.
    pub peers: BTreeSet<String>,
    /// The file with the secret that they all know. A witness has none.
    pub secret_file: Option<PathBuf>,
    /// The address of the witness that may join.
    pub witness: Option<String>,
    /// The file with that witness's secret.
    pub witness_secret_file: Option<PathBuf>,
    /// Whether this node never creates a cluster.
    #[serde(default)]
    pub join_only: bool,
    /// A node that starts after this time only joins.
    #[serde(default, with = "humantime_serde")]
    pub create_until: Option<SystemTime>,
    /// The name of a new node. Unlike `[node] name`, it never changes an existing one.
    pub name: Option<String>,
    /// The same for its site.
    pub site: Option<String>,
}

impl BootstrapConfig {
    /// Adds the port to each address that has none, and checks that the section fits the others.
    pub(super) fn complete(&mut self, own: &PeersConfig, node: &NodeConfig) -> Result<(), String> {
        if own.outbound_only {
            return Err("[bootstrap] cannot be used with [peers] outbound_only; add this node \
                        with: watchword join"
                .to_owned());
        }
        let complete = |peer: &String| {
            with_port(peer, own.listen.port()).ok_or_else(|| {
                format!("invalid address {peer:?} in [bootstrap]; use HOST or HOST:PORT")
            })
        };
        self.peers = self.peers.iter().map(complete).collect::<Result<_, _>>()?;
        self.witness = self.witness.as_ref().map(complete).transpose()?;
        let address = own.advertised();
        if node.witness { self.check_for_witness(&address) } else { self.check_for_full(&address) }
    }

    fn check_for_witness(&self, address: &str) -> Result<(), String> {
        let reason = if self.secret_file.is_some() || self.witness_secret_file.is_none() {
            "[bootstrap] of a witness requires witness_secret_file, and must not have secret_file"
        } else if self.peers.is_empty() || self.peers.contains(address) {
            "[bootstrap] peers must list the full nodes, and not this witness"
        } else {
            return Ok(());
        };
        Err(reason.to_owned())
    }

    fn check_for_full(&self, address: &str) -> Result<(), String> {
        // A founder asks only the nodes on the list whether they have data.
        if !self.peers.contains(address) {
            return Err(format!(
                "[bootstrap] peers must include this node's address {address}; add it, or correct \
                 [peers] advertise"
            ));
        }
        let reason = if self.secret_file.is_none() {
            "[bootstrap] secret_file is required, except with [node] witness = true"
        } else if self.witness.is_some() != self.witness_secret_file.is_some() {
            "[bootstrap] witness and witness_secret_file must be set together"
        } else if self.witness.as_ref().is_some_and(|witness| self.peers.contains(witness)) {
            "[bootstrap] peers must not include the witness"
        } else {
            return Ok(());
        };
        Err(reason.to_owned())
    }
}
