//! The configuration files of the hosts in a DMZ, which are no nodes.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use watchword_front_web::HttpsConfig;
use watchword_keys::certificate::CertificateFiles;

use super::file::{read_file, resolve};
use super::{BalancerConfig, ConfigError, LogConfig, ProxyConfig, check_https};

/// The configuration file of a delivery host, `delivery.toml`. The host keeps nothing else on disk.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeliveryConfig {
    /// The nodes, each as `HOST:PORT` of its `[https]`.
    pub nodes: Vec<String>,
    /// The certificate, with its intermediate certificates: PEM, DER, PFX or P7B.
    pub certificate_file: PathBuf,
    /// Its private key, unless that is in the same file.
    pub key_file: Option<PathBuf>,
    /// The passphrase of these files, if they are encrypted.
    pub passphrase_file: Option<PathBuf>,
    /// File with the authorities that issue the nodes' certificates. Without it, the system's
    /// authorities count.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 digests of the nodes' certificates or keys, in place of authorities.
    #[serde(default)]
    pub fingerprints: Vec<String>,
    /// The proxy for this host's HTTP requests.
    pub outbound_proxy: Option<ProxyConfig>,
    /// The log on standard error.
    #[serde(default)]
    pub log: LogConfig,
}

impl DeliveryConfig {
    /// The files of its certificate.
    pub fn certificate(&self) -> CertificateFiles {
        CertificateFiles {
            certificate: self.certificate_file.clone(),
            key: self.key_file.clone(),
            passphrase: self.passphrase_file.clone(),
        }
    }

    /// Reads `path`. Relative paths in the file start at the file's directory.
    ///
    /// # Errors
    /// When the file cannot be read or is not valid. The error names the file, and the line and
    /// key.
    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        let mut config: Self = read_file(path)?;
        let Self { certificate_file, key_file, passphrase_file, ca_file, .. } = &mut config;
        resolve(path, certificate_file, [key_file, passphrase_file, ca_file]);
        config.outbound_proxy.iter_mut().for_each(|proxy| proxy.resolve(path));
        Ok(config)
    }
}

/// The configuration file of a host that serves the portal, `portal.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PortalConfig {
    /// The nodes, each as `HOST:PORT` where they answer programs.
    pub nodes: Vec<String>,
    /// File with the authorities that issue the nodes' certificates. Without it, the system's
    /// authorities count.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 digests of the nodes' certificates or keys, in place of authorities.
    #[serde(default)]
    pub fingerprints: Vec<String>,
    /// Where and how people reach the pages.
    pub https: HttpsConfig,
    /// Load balancers in front of the host.
    #[serde(default)]
    pub balancer: BalancerConfig,
    /// The log on standard error.
    #[serde(default)]
    pub log: LogConfig,
}

/// Such a host never gets the key of the cluster's certificate.
pub const PORTAL_NEEDS_CERTIFICATE: &str = "[https] certificate_file is required on a portal host";

impl PortalConfig {
    /// Reads `path`. Relative paths in the file start at the file's directory.
    ///
    /// # Errors
    /// When the file cannot be read or is not valid. The error names the file, and the line and
    /// key.
    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        let mut config: Self = read_file(path)?;
        let out_of_range = |reason| ConfigError::OutOfRange { path: path.to_owned(), reason };
        if config.nodes.is_empty() {
            return Err(out_of_range("`nodes` must list at least one node"));
        }
        if config.https.sdk_listen.is_some() {
            return Err(out_of_range("[https] sdk_listen is supported only on nodes"));
        }
        if config.https.challenge_listen.is_some() {
            return Err(out_of_range("[https] challenge_listen is supported only on nodes"));
        }
        check_https(&config.https).map_err(out_of_range)?;
        config.balancer.check().map_err(out_of_range)?;
        let HttpsConfig {
            certificate_file: Some(certificate_file), key_file, passphrase_file, ..
        } = &mut config.https
        else {
            return Err(out_of_range(PORTAL_NEEDS_CERTIFICATE));
        };
        resolve(path, certificate_file, [key_file, passphrase_file, &mut config.ca_file]);
        Ok(config)
    }
}
