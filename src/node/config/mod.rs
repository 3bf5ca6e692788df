//! The configuration file of a node, `watchword.toml`: everything that may differ between two
//! nodes.
//!
//! Everything else is a replicated setting. Unknown keys are errors, so a misspelt key is never
//! silently ignored. The file never contains secrets, only the names of files with secrets.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use toml::Value;
use watchword_base::connect::is_address;
use watchword_base::size_limit::{self, MIB};
use watchword_base::{host, invisible};
use watchword_front_ldap::LdapConfig;
use watchword_front_radius::{RadiusConfig, RadsecConfig};
use watchword_front_web::{HttpsConfig, MetricsConfig};
use watchword_keys::certificate::CertificateFiles;
use watchword_keys::config::{KeyConfig, KeySource};

mod bootstrap;
mod dual_stack;
mod environment;
mod node;
mod outbound;

pub use bootstrap::BootstrapConfig;
use environment::Overrides;
pub use node::NodeConfig;
pub use outbound::{HooksConfig, ProxyConfig};

/// The largest configuration file.
const FILE_BYTES_MAX: u64 = MIB;

/// The whole file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Where this node keeps its log, snapshots, keyring and admin socket. Only the user that runs
    /// Watchword may have access.
    pub data_dir: PathBuf,
    /// Where this node writes its scheduled backups. Without it: `backups` in `data_dir`.
    pub backup_dir: Option<PathBuf>,
    /// Whether each listener at `0.0.0.0` also takes IPv6, if the host has that.
    #[serde(default)]
    pub dual_stack: bool,
    /// What encrypts the cluster's data key on this node: exactly one of the ways in [`KeyConfig`].
    /// A witness needs none.
    #[serde(default)]
    pub key: KeyConfig,
    /// What this node is in its cluster.
    #[serde(default)]
    pub node: NodeConfig,
    /// The port for the cluster's other nodes.
    #[serde(default)]
    pub peers: PeersConfig,
    /// With it, `serve` founds or joins a cluster if the node has no data.
    pub bootstrap: Option<BootstrapConfig>,
    /// The RADIUS front.
    #[serde(default)]
    pub radius: RadiusConfig,
    /// RADIUS over TLS. Without it, the node accepts no such connections, and has no certificate
    /// for the RADIUS servers that it asks.
    pub radsec: Option<RadsecConfig>,
    /// The LDAP front. Without it, the node answers no LDAP.
    pub ldap: Option<LdapConfig>,
    /// HTTPS for apps. Without it, users cannot approve logins at this node.
    pub https: Option<HttpsConfig>,
    /// The proxy for this node's HTTP requests.
    pub outbound_proxy: Option<ProxyConfig>,
    /// Programs that this node runs.
    #[serde(default)]
    pub hooks: HooksConfig,
    /// What load balancers need.
    #[serde(default)]
    pub balancer: BalancerConfig,
    /// Metrics and health.
    #[serde(default)]
    pub metrics: MetricsConfig,
    /// The log on standard error.
    #[serde(default)]
    pub log: LogConfig,
    /// Timing of the consensus.
    #[serde(default)]
    pub raft: RaftConfig,
    /// Whether the file has a section `[radius]`. A full node answers RADIUS also without it.
    #[serde(skip)]
    pub names_radius: bool,
}

/// `[peers]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct PeersConfig {
    /// Where this node listens for other nodes.
    pub listen: SocketAddr,
    /// Where other nodes reach this one: host and port. Needed when `listen` names no single host.
    /// Without a port, the port of `listen` counts.
    pub advertise: Option<String>,
    /// More addresses, each with host and port. This node searches them for nodes that do not
    /// answer at their recorded addresses: for a cluster that has moved as a whole.
    pub search: Vec<String>,
    /// The other nodes cannot connect to this one, so it makes all connections itself.
    pub outbound_only: bool,
}

impl Default for PeersConfig {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([0, 0, 0, 0], 7400)),
            advertise: None,
            search: Vec::new(),
            outbound_only: false,
        }
    }
}

impl PeersConfig {
    /// The address where other nodes reach this one. If `listen` names no single host and
    /// `advertise` is not set, it uses the machine's host name.
    pub fn advertised(&self) -> String {
        match &self.advertise {
            Some(address) => address.clone(),
            None if self.listen.ip().is_unspecified() => {
                format!("{}:{}", host::name(), self.listen.port())
            }
            None => self.listen.to_string(),
        }
    }
}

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
        let text = size_limit::read_to_string(path, FILE_BYTES_MAX)
            .map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
        let mut config: Self = read_toml(path, &text)?;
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
        let text = size_limit::read_to_string(path, FILE_BYTES_MAX)
            .map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
        let mut config: Self = read_toml(path, &text)?;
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

/// Lets relative paths start at the directory of `file`, which names them.
fn resolve<const N: usize>(
    file: &Path,
    required: &mut PathBuf,
    optional: [&mut Option<PathBuf>; N],
) {
    *required = file.parent().unwrap_or(Path::new("")).join(&*required);
    resolve_optional(file, optional);
}

fn resolve_optional<const N: usize>(file: &Path, paths: [&mut Option<PathBuf>; N]) {
    for path in paths.into_iter().filter_map(Option::as_mut) {
        *path = file.parent().unwrap_or(Path::new("")).join(&*path);
    }
}

/// Says which value of `[https]` makes no sense.
fn check_https(https: &HttpsConfig) -> Result<(), &'static str> {
    if https.connections_per_address == 0 {
        return Err("[https] connections_per_address must be at least 1");
    }
    if https.certificate_file.is_none()
        && (https.key_file.is_some() || https.passphrase_file.is_some())
    {
        return Err("[https] key_file and passphrase_file require certificate_file");
    }
    match https.local_listen {
        Some(address) if !address.ip().is_loopback() => {
            Err("[https] local_listen must be a loopback address, such as 127.0.0.1:8080")
        }
        _ => Ok(()),
    }
}

/// `[balancer]`
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct BalancerConfig {
    /// How long a node that is told to stop still serves, while it fails its health checks.
    #[serde(with = "humantime_serde")]
    pub stop_delay: Duration,
}

impl BalancerConfig {
    fn check(&self) -> Result<(), &'static str> {
        // systemd kills a service that needs more than 90 s to stop.
        if self.stop_delay > Duration::from_secs(60) {
            return Err("[balancer] stop_delay must be 60s or less");
        }
        Ok(())
    }
}

/// `[log]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LogConfig {
    /// `text` or `json`.
    pub format: LogFormat,
    /// `error`, `warn`, `info`, `debug` or `trace`, or filters per module
    /// (`info,watchword_front_radius=debug`).
    pub level: String,
}

impl Default for LogConfig {
    fn default() -> Self {
        Self { format: LogFormat::Text, level: "info".to_owned() }
    }
}

/// How log lines look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// For people.
    Text,
    /// One JSON object per line.
    Json,
}

/// `[raft]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct RaftConfig {
    /// The lower bounds of the timing, unless they are given below. The timing in use follows the
    /// measured round trips.
    pub profile: Profile,
    /// How often the leader sends a heartbeat.
    #[serde(with = "humantime_serde")]
    pub heartbeat: Option<Duration>,
    /// The shortest silence of the leader after which a node starts an election.
    #[serde(with = "humantime_serde")]
    pub election_min: Option<Duration>,
    /// The longest such silence.
    #[serde(with = "humantime_serde")]
    pub election_max: Option<Duration>,
    /// How long a new node must keep up with the leader before it may vote.
    #[serde(with = "humantime_serde")]
    pub promote_after: Duration,
    /// After how many entries a node takes a snapshot and deletes old entries. Without it, the size of
    /// the state decides.
    pub snapshot_after: Option<u64>,
    /// How often the nodes compare their states, if anything has changed.
    #[serde(with = "humantime_serde")]
    pub compare_every: Duration,
}

impl Default for RaftConfig {
    fn default() -> Self {
        Self {
            profile: Profile::Lan,
            heartbeat: None,
            election_min: None,
            election_max: None,
            promote_after: Duration::from_secs(2),
            snapshot_after: None,
            compare_every: Duration::from_secs(60),
        }
    }
}

/// A set of lower bounds for the timing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Profile {
    /// The shortest timing. It suits any distance.
    Lan,
    /// For links that often stall for seconds. The nodes then need longer to notice that the leader
    /// is down.
    Wan,
}

impl RaftConfig {
    /// Heartbeat, and shortest and longest election timeout.
    pub fn timing(&self) -> [Duration; 3] {
        let [heartbeat, min, max] = match self.profile {
            Profile::Lan => [100, 300, 600],
            Profile::Wan => [300, 1_200, 2_400],
        }
        .map(Duration::from_millis);
        [
            self.heartbeat.unwrap_or(heartbeat),
            self.election_min.unwrap_or(min),
            self.election_max.unwrap_or(max),
        ]
    }
}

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

/// Parses `text`, the content of `path`.
fn read_toml<T: DeserializeOwned>(path: &Path, text: &str) -> Result<T, ConfigError> {
    for (key, value) in &parse_toml::<toml::Table>(path, text)? {
        check_value(key, value)
            .map_err(|reason| ConfigError::Malformed { path: path.to_owned(), reason })?;
    }
    parse_toml(path, text)
}

/// Refuses invisible characters in `value`, which is at `key`. The error names the key.
fn check_value(key: &str, value: &Value) -> Result<(), String> {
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

/// Parses the file of a node, after `overrides` have changed it.
fn read_overridden(path: &Path, text: &str, overrides: &Overrides) -> Result<Config, ConfigError> {
    let failed = |reason: String| ConfigError::Overridden {
        path: path.to_owned(),
        variables: overrides.names(),
        reason,
    };
    let mut table: toml::Table = read_toml(path, text)?;
    overrides.apply(&mut table).map_err(failed)?;
    let names_radius = table.contains_key("radius");
    match Config::deserialize(toml::Value::Table(table)) {
        Ok(config) => Ok(Config { names_radius, ..config }),
        // Only the text knows the line of a mistake.
        Err(error) => Err(match read_toml::<Config>(path, text) {
            Err(own) if overrides.is_empty() || own.to_string().ends_with(error.message()) => own,
            Err(_) | Ok(_) => failed(error.to_string().trim_end().replace('\n', " ")),
        }),
    }
}

/// Adds `port` to an address that is only a host. `None` if it is no address.
fn with_port(address: &str, port: u16) -> Option<String> {
    let complete = match address.parse::<Ipv6Addr>() {
        _ if is_address(address) => address.to_owned(),
        Ok(host) => format!("[{host}]:{port}"),
        Err(_) => format!("{address}:{port}"),
    };
    is_address(&complete).then_some(complete)
}

impl Config {
    /// Reads and checks `path`, with the environment's overrides. Relative paths start at the file's
    /// directory.
    ///
    /// # Errors
    /// When the file cannot be read or is not valid. The error names the file, and the line and
    /// key.
    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        let overrides = Overrides::among(std::env::vars_os());
        let text =
            size_limit::read_to_string(path, FILE_BYTES_MAX).or_else(|source| {
                match source.kind() {
                    ErrorKind::NotFound if overrides.has_data_dir() => Ok(String::new()),
                    ErrorKind::NotFound => Err(ConfigError::Missing(path.to_owned())),
                    ErrorKind::PermissionDenied => Err(ConfigError::Denied(path.to_owned())),
                    _ => Err(ConfigError::Read { path: path.to_owned(), source }),
                }
            })?;
        let mut config = Self::parse(path, &text, &overrides)?;
        resolve(path, &mut config.data_dir, [&mut config.backup_dir]);
        if let Some(it) = &mut config.bootstrap {
            resolve_optional(path, [&mut it.secret_file, &mut it.witness_secret_file]);
        }
        if let Some(it) = &mut config.radsec {
            resolve(path, &mut it.certificate_file, [&mut it.key_file, &mut it.passphrase_file]);
        }
        if let Some(HttpsConfig {
            certificate_file: Some(file), key_file, passphrase_file, ..
        }) = &mut config.https
        {
            resolve(path, file, [key_file, passphrase_file]);
        }
        if let Some(LdapConfig {
            certificate_file: Some(file), key_file, passphrase_file, ..
        }) = &mut config.ldap
        {
            resolve(path, file, [key_file, passphrase_file]);
        }
        config.key.resolve(path);
        config.outbound_proxy.iter_mut().for_each(|proxy| proxy.resolve(path));
        if config.dual_stack {
            dual_stack::apply(&mut config);
        }
        Ok(config)
    }

    fn parse(path: &Path, text: &str, overrides: &Overrides) -> Result<Self, ConfigError> {
        let mut config = read_overridden(path, text, overrides)?;
        // Only the data directory tells whether the node is a witness, which needs no key.
        let source = config.key.source();
        if source.is_none() && !config.key.is_empty() {
            return Err(ConfigError::KeySource(path.to_owned()));
        }
        let out_of_range = |reason| ConfigError::OutOfRange { path: path.to_owned(), reason };
        if let Some(KeySource::SystemdCredential(name)) = source
            && (name.contains('/') || matches!(&*name, "" | "." | ".."))
        {
            return Err(out_of_range(
                "[key] systemd_credential must be a credential name, not a path",
            ));
        }
        let [heartbeat, election_min, election_max] = config.raft.timing();
        if heartbeat.is_zero() || heartbeat * 2 > election_min || election_min >= election_max {
            return Err(out_of_range(
                "[raft] requires heartbeat > 0, election_min >= 2 * heartbeat, and election_max \
                 > election_min",
            ));
        }
        let entries = config.raft.snapshot_after;
        if entries.is_some_and(|entries| !(100..=100_000_000).contains(&entries)) {
            return Err(out_of_range("[raft] snapshot_after must be between 100 and 100000000"));
        }
        if !(1..=86_400).contains(&config.raft.compare_every.as_secs()) {
            return Err(out_of_range("[raft] compare_every must be between 1s and 1day"));
        }
        let PeersConfig { listen, advertise, search, outbound_only: _ } = &mut config.peers;
        if let Some(address) = advertise {
            *address = with_port(address, listen.port()).ok_or_else(|| {
                out_of_range(
                    "[peers] advertise must be a hostname and port, such as \
                     node1.example.org:7400",
                )
            })?;
        }
        if !search.iter().all(|address| is_address(address)) {
            return Err(out_of_range(
                "each [peers] search entry must be a hostname and port, such as node1:7400",
            ));
        }
        if config.data_dir.as_os_str().is_empty() {
            return Err(out_of_range("data_dir must not be empty"));
        }
        let malformed = |reason| ConfigError::Malformed { path: path.to_owned(), reason };
        config.node.check().map_err(malformed)?;
        if let Some(bootstrap) = &mut config.bootstrap {
            bootstrap.complete(&config.peers, &config.node).map_err(malformed)?;
        }
        config.https.as_ref().map_or(Ok(()), check_https).map_err(out_of_range)?;
        if let (Some(ldap), Some(https)) = (&mut config.ldap, &config.https) {
            ldap.default_to(https.certificate());
        }
        config.ldap.as_ref().map_or(Ok(()), LdapConfig::check).map_err(out_of_range)?;
        config.balancer.check().map_err(out_of_range)?;
        if config.radius.in_flight_max == 0 || config.radius.in_flight_max > 1_000_000 {
            return Err(out_of_range("[radius] in_flight_max must be between 1 and 1000000"));
        }
        Ok(config)
    }

    /// Reads only the section `[key]` of `path`, and ignores all others.
    ///
    /// # Errors
    /// Names the file, and what is wrong with it.
    pub fn read_key_source(path: &Path) -> Result<KeySource, ConfigError> {
        #[derive(Deserialize)]
        struct KeyOnly {
            #[serde(default)]
            key: KeyConfig,
        }
        let text = size_limit::read_to_string(path, FILE_BYTES_MAX)
            .map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
        let mut config: KeyOnly = read_toml(path, &text)?;
        config.key.resolve(path);
        config.key.source().ok_or_else(|| ConfigError::KeySource(path.to_owned()))
    }

    /// What encrypts the data key.
    pub fn key_source(&self) -> Option<KeySource> {
        self.key.source()
    }

    /// The sections of the file that a witness must not have. It serves no clients.
    pub fn fronts(&self) -> Vec<&'static str> {
        let sections = [
            ("[radius]", self.names_radius),
            // That secret is worth the data key.
            (
                "[bootstrap] secret_file",
                self.bootstrap.as_ref().is_some_and(|it| it.secret_file.is_some()),
            ),
            ("[radsec]", self.radsec.is_some()),
            ("[ldap]", self.ldap.is_some()),
            // The package's file has the bare section, and must do for a witness, too.
            ("[https]", self.https.as_ref().is_some_and(|https| https.certificate_file.is_some())),
        ];
        sections.into_iter().filter_map(|(name, is_there)| is_there.then_some(name)).collect()
    }

    /// Where this node looks for members that do not answer at their recorded addresses.
    pub fn search_addresses(&self) -> Vec<String> {
        let listed = self.bootstrap.iter().flat_map(|it| it.peers.iter().chain(&it.witness));
        let all: BTreeSet<_> = self.peers.search.iter().chain(listed).cloned().collect();
        all.into_iter().collect()
    }

    /// The socket through which the command line talks to the node.
    pub fn admin_socket(&self) -> PathBuf {
        self.data_dir.join("admin.sock")
    }
}

#[cfg(test)]
mod tests {
    use watchword_keys::config::Pkcs11Config;

    use super::*;

    fn parse(text: &str) -> Result<Config, ConfigError> {
        Config::parse(Path::new("watchword.toml"), text, &Overrides::default())
    }

    #[test]
    fn the_shortest_file_gets_the_defaults() {
        let config = parse("data_dir = 'd'\n[key]\nkey_file = 'k'\n").expect("parses");
        assert_eq!(config.radius.listen, ["0.0.0.0:1812".parse().expect("address")]);
        assert_eq!(config.metrics.listen.port(), 7480);
        assert_eq!(config.key_source(), Some(KeySource::File("k".into())));
    }

    #[test]
    fn a_misspelt_key_is_named_with_its_line() {
        let error = parse("data_dir = 'd'\n[key]\nkey_fil = 'k'\n").expect_err("refused");
        let text = error.to_string();
        assert!(text.contains("line 3") && text.contains("key_fil"), "{text}");
        assert!(!text.contains('\n'), "{text}");
    }

    #[test]
    fn the_data_key_is_wrapped_in_exactly_one_way() {
        let pkcs11 = Pkcs11Config {
            module: "m".into(),
            token: "t".to_owned(),
            key: "k".to_owned(),
            pin_file: "p".into(),
        };
        let ways = [
            ("key_file = 'f'", KeySource::File("f".into())),
            ("passphrase_file = 'f'", KeySource::Passphrase("f".into())),
            ("systemd_credential = 'c'", KeySource::SystemdCredential("c".to_owned())),
            (
                "pkcs11 = { module = 'm', token = 't', key = 'k', pin_file = 'p' }",
                KeySource::Pkcs11(pkcs11),
            ),
        ];
        let with = |key: &str| parse(&format!("data_dir = 'd'\n[key]\n{key}\n"));
        assert_eq!(with("").expect("the file of a witness").key_source(), None);
        for (number, (way, source)) in ways.iter().enumerate() {
            let config = with(way).expect("one way");
            assert_eq!(config.key_source().as_ref(), Some(source));
            for (other, _) in ways.iter().skip(number + 1) {
                let error = with(&format!("{way}\n{other}"));
                assert!(matches!(error, Err(ConfigError::KeySource(_))), "{way} {other}");
            }
        }
    }

    #[test]
    fn the_sections_about_clients_are_known_even_if_they_are_empty() {
        let fronts =
            |rest: &str| parse(&format!("data_dir = 'd'\n{rest}")).expect("a file").fronts();
        assert!(fronts("[peers]\n[metrics]\n").is_empty());
        assert_eq!(fronts("[radius]\n[ldap]\n"), ["[radius]", "[ldap]"]);
    }

    #[test]
    fn node_and_bootstrap_sections_must_fit_each_other() {
        let witness = "[node]\nwitness = true\n[bootstrap]\npeers = ['b']\n";
        let full = "[bootstrap]\npeers = ['a']\nsecret_file = 's'\n";
        for (sections, expected) in [
            (format!("{witness}witness_secret_file = 'w'"), ""),
            (format!("{witness}witness_secret_file = 'w'\nsecret_file = 's'"), "must not have"),
            (format!("{full}witness = 'w'\nwitness_secret_file = 'w'"), ""),
            (format!("{full}witness = 'w'"), "set together"),
            (format!("{full}witness = 'a'\nwitness_secret_file = 'w'"), "not include the witness"),
            ("[bootstrap]\npeers = ['a']".to_owned(), "secret_file is required"),
            ("[node]\ncluster = 'abc'".to_owned(), "line 5: invalid cluster ID"),
            ("[node]\nvote = 'no'".to_owned(), "`never`"),
            ("[node]\nname = 'two words'".to_owned(), "[node] name"),
        ] {
            let parsed = parse(&format!("data_dir = 'd'\n[peers]\nadvertise = 'a'\n{sections}"));
            let error = parsed.err().map(|error| error.to_string()).unwrap_or_default();
            assert!(error.contains(expected) && error.is_empty() == expected.is_empty(), "{error}");
        }
    }

    #[test]
    fn a_credential_is_named_not_pointed_at() {
        for name in ["", ".", "..", "a/b", "/etc/key"] {
            let text = format!("data_dir = 'd'\n[key]\nsystemd_credential = '{name}'\n");
            assert!(matches!(parse(&text), Err(ConfigError::OutOfRange { .. })), "{name}");
        }
    }

    #[test]
    fn relative_paths_are_taken_from_the_directory_of_the_file() {
        let dir = tempfile::tempdir().expect("temporary directory");
        let path = dir.path().join("watchword.toml");
        let text = "data_dir = 'd'\n[key.pkcs11]\nmodule = 'm.so'\ntoken = 't'\nkey = 'k'\n\
                    pin_file = '/etc/pin'\n";
        std::fs::write(&path, text).expect("writes");
        let config = Config::read(&path).expect("parses");
        assert_eq!(config.data_dir, dir.path().join("d"));
        let pkcs11 = config.key.pkcs11.expect("it is there");
        assert_eq!(pkcs11.module, dir.path().join("m.so"));
        assert_eq!(pkcs11.pin_file, Path::new("/etc/pin"));
    }

    #[test]
    fn values_that_would_switch_something_off_without_a_word_are_refused() {
        let https = "[https]\ncertificate_file = 'c'\nkey_file = 'k'\nconnections_per_address";
        for (good, bad) in [
            (
                "[peers]\nsearch = ['node1:7400']".to_owned(),
                "[peers]\nsearch = ['node1']".to_owned(),
            ),
            (
                "[peers]\nadvertise = 'node1:7400'".to_owned(),
                "[peers]\nadvertise = 'https://node1:7400'".to_owned(),
            ),
            (
                "[balancer]\nstop_delay = '1m'".to_owned(),
                "[balancer]\nstop_delay = '2m'".to_owned(),
            ),
            (format!("{https} = 1"), format!("{https} = 0")),
        ] {
            let read = |section: &str| {
                parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n{section}\n"))
            };
            read(&good).expect("a file");
            assert!(matches!(read(&bad), Err(ConfigError::OutOfRange { .. })), "{bad}");
        }
    }

    #[test]
    fn ldap_has_tls_if_the_node_has_a_certificate() {
        let ldap = |rest: &str| {
            let config = parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n[ldap]\n{rest}"));
            config.map(|config| config.ldap.expect("the section"))
        };
        let tls = |rest: &str| {
            let ldap = ldap(rest).expect("valid");
            let file = ldap.certificate().map(|files| files.certificate);
            format!("{file:?} {:?}", ldap.tls_addresses())
        };
        let https = "[https]\ncertificate_file = 'h'";
        assert_eq!(tls(""), "None []");
        assert_eq!(tls(https), "Some(\"h\") [0.0.0.0:636]");
        assert_eq!(tls(&format!("certificate_file = 'c'\n{https}")), "Some(\"c\") [0.0.0.0:636]");
        assert_eq!(tls(&format!("listen = ['[::1]:389']\n{https}")), "Some(\"h\") [[::1]:636]");
        assert_eq!(tls(&format!("listen = ['[::1]:3389']\n{https}")), "Some(\"h\") []");
        assert_eq!(tls(&format!("listen = []\n{https}")), "Some(\"h\") [0.0.0.0:636]");
        assert_eq!(tls("[https]"), "None [0.0.0.0:636]");
        let lone_key = format!("key_file = 'k'\n{https}");
        for bad in ["tls_listen = ['[::]:636']", "listen = []", "connections_max = 0", &lone_key] {
            assert!(matches!(ldap(bad), Err(ConfigError::OutOfRange { .. })), "{bad}");
        }
    }

    #[test]
    fn an_advertised_host_without_a_port_has_that_of_the_node() {
        for (written, advertised) in [
            ("node1", Some("node1:7411")),
            ("node1:7400", Some("node1:7400")),
            ("192.0.2.7", Some("192.0.2.7:7411")),
            ("2001:db8::7", Some("[2001:db8::7]:7411")),
            ("[2001:db8::7]:7400", Some("[2001:db8::7]:7400")),
            ("node1:0", None),
            ("node1:http", None),
            ("", None),
        ] {
            let peers = format!("[peers]\nlisten = '0.0.0.0:7411'\nadvertise = '{written}'\n");
            let config = parse(&format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n{peers}"));
            let found = config.ok().map(|config| config.peers.advertised());
            assert_eq!(found.as_deref(), advertised, "{written}");
        }
    }

    #[test]
    fn what_raft_cannot_work_with_is_refused() {
        for raft in [
            "heartbeat = '200ms'",
            "snapshot_after = 99",
            "snapshot_after = 100000001",
            "compare_every = '999ms'",
            "compare_every = '25h'",
        ] {
            let text = format!("data_dir = 'd'\n[key]\nkey_file = 'k'\n[raft]\n{raft}\n");
            assert!(matches!(parse(&text), Err(ConfigError::OutOfRange { .. })), "{raft}");
        }
    }
}
