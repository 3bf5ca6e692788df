//! The configuration file of a node, `watchword.toml`: everything that may differ between two
//! nodes.
//!
//! Everything else is a replicated setting. Unknown keys are errors, so a misspelt key is never
//! silently ignored. The file never contains secrets, only the names of files with secrets.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{Ipv6Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use watchword_base::connect::is_address;
use watchword_base::host;
use watchword_base::size_limit;
use watchword_front_ldap::LdapConfig;
use watchword_front_radius::{RadiusConfig, RadsecConfig};
use watchword_front_web::{HttpsConfig, MetricsConfig};
use watchword_keys::config::{KeyConfig, KeySource};

mod bootstrap;
mod dmz_host;
mod dual_stack;
mod environment;
mod file;
mod node;
mod outbound;
mod raft;

pub use bootstrap::BootstrapConfig;
pub use dmz_host::{DeliveryConfig, PORTAL_NEEDS_CERTIFICATE, PortalConfig};
use environment::Overrides;
pub use file::ConfigError;
use file::{FILE_BYTES_MAX, read_file, read_toml, resolve, resolve_optional};
pub use node::NodeConfig;
pub use outbound::{HooksConfig, ProxyConfig};
pub use raft::{Profile, RaftConfig};

const PACKAGED_DATA: &str = "/var/lib/watchword";
const PACKAGED_BACKUPS: &str = "/var/backups/watchword";

/// The whole file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Where this node keeps its log, snapshots, keyring and admin socket. Only the user that runs
    /// Watchword may have access.
    pub data_dir: PathBuf,
    /// Where this node writes its backups; see [`Config::backup_folder`].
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
    /// Whether the node is the copy of a rehearsal, which must reach nothing.
    #[serde(skip)]
    pub is_rehearsal: bool,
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

    /// Reads `text`, which is in the file `path`. The environment is that of production, so it changes nothing.
    pub(crate) fn for_rehearsal(path: &Path, text: &str) -> Result<Self, ConfigError> {
        let mut config = Self::parse(path, text, &Overrides::among([]))?;
        resolve(path, &mut config.data_dir, [&mut config.backup_dir]);
        config.key.resolve(path);
        Ok(Self { is_rehearsal: true, ..config })
    }

    /// Where this node writes its backups. By default that is outside the data directory, which a restore
    /// replaces, unless the node can write nowhere else.
    pub fn backup_folder(&self) -> PathBuf {
        if let Some(folder) = &self.backup_dir {
            return folder.clone();
        }
        let packaged = Path::new(PACKAGED_BACKUPS);
        let is_packaged = self.data_dir.starts_with(PACKAGED_DATA)
            || have_same_service_account(&self.data_dir, packaged);
        if is_packaged && packaged.is_dir() {
            return packaged.to_owned();
        }
        let inside = self.data_dir.join("backups");
        let (Some(parent), Some(name)) = (self.data_dir.parent(), self.data_dir.file_name()) else {
            return inside;
        };
        let beside = parent.join(format!("{}-backups", name.display()));
        let is_writable =
            rustix::fs::access(parent.join("."), rustix::fs::Access::WRITE_OK).is_ok();
        if beside.is_dir() || is_writable { beside } else { inside }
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
        let mut config: KeyOnly = read_file(path)?;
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

/// Whether both belong to the same user other than root. A packaged node's data directory may be anywhere.
fn have_same_service_account(one: &Path, other: &Path) -> bool {
    let (Ok(one), Ok(other)) = (one.metadata(), other.metadata()) else { return false };
    one.uid() != 0 && one.uid() == other.uid()
}

#[cfg(test)]
mod tests;
