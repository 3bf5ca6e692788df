//! The section `[bootstrap]`, with which `serve` founds or joins a cluster by itself.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde::Deserialize;

use super::{PeersConfig, with_port};

/// `[bootstrap]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BootstrapConfig {
    /// The addresses of all full nodes, including this one.
    pub peers: BTreeSet<String>,
    /// The file with the secret that they all know.
    pub secret_file: PathBuf,
    /// The name of a new node.
    pub name: Option<String>,
    /// Its site.
    pub site: Option<String>,
}

impl BootstrapConfig {
    /// Adds the port to each peer that has none, and checks that the list fits `own`.
    pub(super) fn complete(&mut self, own: &PeersConfig) -> Result<(), String> {
        if own.outbound_only {
            return Err("[bootstrap] cannot be used with [peers] outbound_only; add this node \
                        with: watchword join"
                .to_owned());
        }
        let complete = |peer: &String| {
            with_port(peer, own.listen.port()).ok_or_else(|| {
                format!("invalid address {peer:?} in [bootstrap] peers; use HOST or HOST:PORT")
            })
        };
        self.peers = self.peers.iter().map(complete).collect::<Result<_, _>>()?;
        // A founder asks only the nodes on the list whether they have data.
        let address = own.advertised();
        if !self.peers.contains(&address) {
            return Err(format!(
                "[bootstrap] peers must include this node's address {address}; add it, or correct \
                 [peers] advertise"
            ));
        }
        Ok(())
    }
}
