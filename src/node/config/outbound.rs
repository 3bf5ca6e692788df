//! The sections `[outbound_proxy]` and `[hooks]`.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use watchword_admin::Hook;
use watchword_delivery::Proxy;
use watchword_keys::SecretFile;

use super::ConfigError;

/// `[outbound_proxy]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ProxyConfig {
    /// `http://HOST:PORT`.
    url: String,
    /// A file with `USERNAME:PASSWORD`.
    credentials_file: Option<PathBuf>,
    /// Domains and address ranges that are reached directly.
    #[serde(default)]
    bypass: Vec<String>,
}

impl ProxyConfig {
    /// Reads its credentials.
    ///
    /// # Errors
    /// When those cannot be read, or a value is invalid.
    pub fn open(&self) -> Result<Proxy, ConfigError> {
        let credentials =
            self.credentials_file.as_deref().map(|file| SecretFile::read(file)?.line()).transpose();
        let credentials = credentials.map_err(ConfigError::ProxyCredentials)?;
        let proxy =
            Proxy::new(&self.url, credentials.as_ref().map(|it| it.as_bytes()), &self.bypass);
        proxy.map_err(ConfigError::Proxy)
    }

    /// The file with its credentials.
    pub(crate) fn credentials_file(&self) -> Option<&Path> {
        self.credentials_file.as_deref()
    }

    /// Lets a relative path start at the directory of `file`.
    pub(super) fn resolve(&mut self, file: &Path) {
        self.credentials_file.iter_mut().for_each(|path| super::resolve(file, path, []));
    }
}

/// `[hooks]`
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct HooksConfig {
    /// Runs after each scheduled backup.
    pub backup: Option<Hook>,
    /// Runs after each backup journal that is closed.
    pub journal: Option<Hook>,
    /// Publishes and removes the TXT records of ACME's DNS-01.
    pub acme_dns: Option<Hook>,
}
