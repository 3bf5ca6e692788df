//! How a command, or a host in the DMZ, recognises the nodes that it calls.

use std::path::{Path, PathBuf};

use clap::Args;
use serde::{Deserialize, Serialize};
use watchword_core::directory::Trust;
use watchword_keys::tls::changed_trust;

use crate::Failure;
use crate::terminal::input::read_certificates;

/// How the command line is told which nodes to trust.
pub(super) const ADVICE_FLAGS: &str =
    "trust it with --fingerprint, or provide the CA certificate with --ca-file";

/// Where the file of a host in the DMZ says which nodes to trust.
pub const ADVICE_HOST_FILE: &str = "add it to `fingerprints` in this host's configuration file, or set `ca_file` to its CA \
     certificate";

/// The options of a command that calls a node over HTTPS.
#[derive(Args, Clone, Debug)]
pub struct NodeTrustArgs {
    /// CA certificate file for verifying the node's certificate [default: system trust store]
    #[arg(long, value_name = "FILE", conflicts_with = "fingerprints")]
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the node's certificate or public key, instead of a CA; may be
    /// repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    pub fingerprints: Vec<String>,
}

/// The same, as files keep it.
#[derive(Serialize, Deserialize)]
pub struct NodeTrust {
    /// The authorities' certificates in PEM. `None`: those of the system.
    authorities: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fingerprints: Vec<String>,
}

impl NodeTrustArgs {
    /// Reads the CA file, if there is one.
    pub fn read(&self) -> Result<NodeTrust, Failure> {
        NodeTrust::read(self.ca_file.as_deref(), &self.fingerprints)
    }
}

impl NodeTrust {
    /// The same for the keys of a configuration file.
    pub fn read(ca_file: Option<&Path>, fingerprints: &[String]) -> Result<Self, Failure> {
        let authorities = ca_file.map(read_certificates).transpose()?;
        Ok(Self { authorities, fingerprints: fingerprints.to_vec() })
    }

    /// Decodes the certificates or the fingerprints.
    pub fn parse(&self) -> Result<Trust, Failure> {
        let authorities = self.authorities.as_ref().map(std::slice::from_ref);
        let fingerprints = Some(self.fingerprints.as_slice()).filter(|all| !all.is_empty());
        Ok(changed_trust(&Trust::System, authorities, fingerprints)?)
    }
}
