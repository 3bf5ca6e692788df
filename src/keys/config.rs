//! The section `[key]` of the node's configuration: the source of the key that wraps the data key.

use std::fmt;
use std::path::{Path, PathBuf};

use serde::Deserialize;

/// `[key]`
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KeyConfig {
    /// A file of 64 hexadecimal digits that only its owner can read. `init` creates it if it is
    /// missing.
    pub key_file: Option<PathBuf>,
    /// A file with a passphrase that only its owner can read.
    pub passphrase_file: Option<PathBuf>,
    /// The name of a credential that systemd passes to the unit (`LoadCredentialEncrypted=`): 64
    /// hexadecimal digits.
    pub systemd_credential: Option<String>,
    /// A key within a PKCS#11 token.
    pub pkcs11: Option<Pkcs11Config>,
}

impl KeyConfig {
    /// Resolves relative paths against the directory of the configuration file.
    pub fn resolve(&mut self, file: &Path) {
        let base = file.parent().unwrap_or(Path::new(""));
        let Self { key_file, passphrase_file, systemd_credential: _, pkcs11 } = self;
        let mut files: Vec<_> = key_file.iter_mut().chain(passphrase_file).collect();
        if let Some(Pkcs11Config { module, token: _, key: _, pin_file }) = pkcs11 {
            files.extend([module, pin_file]);
        }
        for file in files {
            *file = base.join(&*file);
        }
    }

    /// Whether it names no source at all.
    pub fn is_empty(&self) -> bool {
        matches!(
            self,
            Self { key_file: None, passphrase_file: None, systemd_credential: None, pkcs11: None }
        )
    }

    /// Returns the configured source; `None` if there is none, or more than one.
    pub fn source(&self) -> Option<KeySource> {
        let Self { key_file, passphrase_file, systemd_credential, pkcs11 } = self.clone();
        let ways = [
            key_file.map(KeySource::File),
            passphrase_file.map(KeySource::Passphrase),
            systemd_credential.map(KeySource::SystemdCredential),
            pkcs11.map(KeySource::Pkcs11),
        ];
        let mut named = ways.into_iter().flatten();
        let only = named.next()?;
        named.next().is_none().then_some(only)
    }
}

/// `[key.pkcs11]`
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pkcs11Config {
    /// The library for the token.
    pub module: PathBuf,
    /// The label of the token.
    pub token: String,
    /// The label of an AES key in the token that cannot be exported.
    pub key: String,
    /// A file with the PIN of the token's user that only its owner can read.
    pub pin_file: PathBuf,
}

/// The source of the key that wraps the data key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// A file that holds a key.
    File(PathBuf),
    /// A file that holds a passphrase.
    Passphrase(PathBuf),
    /// A credential of this name, from systemd, that holds a key.
    SystemdCredential(String),
    /// A key that stays within a PKCS#11 token.
    Pkcs11(Pkcs11Config),
}

impl fmt::Display for KeySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(path) | Self::Passphrase(path) => path.display().fmt(f),
            Self::SystemdCredential(name) => write!(f, "credential {name}"),
            Self::Pkcs11(Pkcs11Config { token, key, .. }) => {
                write!(f, "key {key} of token {token}")
            }
        }
    }
}
