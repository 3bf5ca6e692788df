//! What all configuration files share: how they are read, and what can be wrong with them.

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use toml::Value;
use watchword_base::invisible;
use watchword_base::size_limit::{self, MIB};

/// The largest configuration file.
pub(super) const FILE_BYTES_MAX: u64 = MIB;

/// Why a configuration file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file does not exist.
    #[error("configuration file {0} not found; specify it with --config or WATCHWORD_CONFIG")]
    Missing(PathBuf),
    /// This user may not read the file.
    #[error(
        "cannot read {0}: permission denied; run the command as root or as the node's service \
     account"
    )]
    Denied(PathBuf),
    /// It cannot be read.
    #[error("cannot read {path}")]
    Read {
        /// The file.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// The file is not TOML, or has an unknown key or a wrong value.
    #[error("{path}: {reason}")]
    Malformed {
        /// The file.
        path: PathBuf,
        /// Line, column and reason, in one line.
        reason: String,
    },
    /// The section `[key]` names no way to encrypt the data key, or more than one.
    #[error(
        "{0}: [key] requires exactly one of key_file, passphrase_file, systemd_credential or \
         pkcs11"
    )]
    KeySource(PathBuf),
    /// The file and the environment together are invalid.
    #[error("{path} with {variables}: {reason}")]
    Overridden {
        /// The file.
        path: PathBuf,
        /// The names of the variables that override its keys.
        variables: String,
        /// The reason, in one line.
        reason: String,
    },
    /// The proxy's credentials cannot be read.
    #[error("cannot read [outbound_proxy] credentials_file")]
    ProxyCredentials(#[source] watchword_keys::KeyError),
    /// The proxy cannot be used.
    #[error("[outbound_proxy] {0}")]
    Proxy(watchword_delivery::ProxyError),
    /// A value is out of range.
    #[error("{path}: {reason}")]
    OutOfRange {
        /// The file.
        path: PathBuf,
        /// The key and the reason.
        reason: &'static str,
    },
}

/// Reads and parses `path`.
pub(super) fn read_file<T: DeserializeOwned>(path: &Path) -> Result<T, ConfigError> {
    let text = size_limit::read_to_string(path, FILE_BYTES_MAX)
        .map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
    read_toml(path, &text)
}

/// Parses `text`, the content of `path`.
pub(super) fn read_toml<T: DeserializeOwned>(path: &Path, text: &str) -> Result<T, ConfigError> {
    for (key, value) in &parse_toml::<toml::Table>(path, text)? {
        check_value(key, value)
            .map_err(|reason| ConfigError::Malformed { path: path.to_owned(), reason })?;
    }
    parse_toml(path, text)
}

/// Refuses invisible characters in `value`, which is at `key`. The error names the key.
pub(super) fn check_value(key: &str, value: &Value) -> Result<(), String> {
    match value {
        Value::String(text) => invisible::check(text).map_err(|error| format!("{key} {error}")),
        Value::Array(items) => items.iter().try_for_each(|item| check_value(key, item)),
        Value::Table(table) => {
            table.iter().try_for_each(|(name, it)| check_value(&format!("{key}.{name}"), it))
        }
        Value::Integer(_) | Value::Float(_) | Value::Boolean(_) | Value::Datetime(_) => Ok(()),
    }
}

fn parse_toml<T: DeserializeOwned>(path: &Path, text: &str) -> Result<T, ConfigError> {
    toml::from_str(text).map_err(|error| {
        let line = error
            .span()
            .and_then(|span| text.get(..span.start))
            .map_or(1, |before| before.matches('\n').count() + 1);
        let reason = format!("line {line}: {}", error.message().replace('\n', ", "));
        ConfigError::Malformed { path: path.to_owned(), reason }
    })
}

/// Lets relative paths start at the directory of `file`, which names them.
pub(super) fn resolve<const N: usize>(
    file: &Path,
    required: &mut PathBuf,
    optional: [&mut Option<PathBuf>; N],
) {
    *required = file.parent().unwrap_or(Path::new("")).join(&*required);
    resolve_optional(file, optional);
}

pub(super) fn resolve_optional<const N: usize>(file: &Path, paths: [&mut Option<PathBuf>; N]) {
    for path in paths.into_iter().filter_map(Option::as_mut) {
        *path = file.parent().unwrap_or(Path::new("")).join(&*path);
    }
}
