//! Clients that send RADIUS over TLS.

use std::path::PathBuf;

use clap::Args;
use watchword_api::{ClientProtocol, RadsecChange};

use crate::Failure;
use crate::terminal::input::read_authorities;

pub(super) const EXAMPLES: &str = "Examples:\n  \
    watchword application add radsec proxy --certificate-name proxy.example.org --ca-file ca.pem\n  \
    watchword application add radsec wifi --fingerprint \"$(openssl x509 -in wifi.pem -noout -fingerprint \\\n    \
    -sha256 | cut -d= -f2)\"\n\n\
    Each node also needs a certificate, set in the [radsec] section of its configuration file (see docs/applications/radsec.md).";

/// What a client's certificate is known by.
#[derive(Args)]
pub struct CertificateArgs {
    /// Hostname or IP address in the client certificate; can be repeated
    #[arg(long = "certificate-name", value_name = "HOST", conflicts_with = "fingerprints")]
    names: Option<Vec<String>>,
    /// CA certificate file for verifying the client certificate; can be repeated
    #[arg(long = "ca-file", value_name = "FILE", conflicts_with = "fingerprints")]
    authorities: Option<Vec<PathBuf>>,
    /// SHA-256 fingerprint of the client certificate or its public key, instead of --certificate-name and --ca-file;
    /// can be repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Option<Vec<String>>,
}

impl CertificateArgs {
    pub(super) fn protocol(self) -> Result<ClientProtocol, Failure> {
        Ok(self.change()?.unwrap_or(ClientProtocol::Radsec(RadsecChange::default())))
    }

    /// `None` if none of the flags is given.
    pub(super) fn change(self) -> Result<Option<ClientProtocol>, Failure> {
        let Self { names, authorities, fingerprints } = self;
        if names.is_none() && authorities.is_none() && fingerprints.is_none() {
            return Ok(None);
        }
        let authorities = authorities.as_deref().map(read_authorities).transpose()?;
        Ok(Some(ClientProtocol::Radsec(RadsecChange { fingerprints, authorities, names })))
    }
}
