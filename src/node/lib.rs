//! Builds and starts every part of a node in order, and stops them in reverse.
//!
//! A login goes through these crates: a front ([`watchword_front_radius`]) reads the request,
//! [`watchword_auth`] checks it against the replicated state and proposes the decision, and the
//! front answers. [`watchword_admin`] carries out what administrators do, and [`watchword_front_web`]
//! offers that over HTTP. [`join`] asks a cluster to accept this node, and [`admission`] answers
//! such requests. The node's [`config`] says which parts it has.
//!
//! The order has reasons. Keys come before the log, because without them nothing in it can be used.
//! The log comes before any socket, so that everybody who can connect gets an answer. All sockets
//! are bound before one is served, so that a node whose port is taken fails at once and as a whole.
//! Only health checks are answered earlier, by [`StartupHealth`], if the start must wait.
//! Stopping goes the other way round: no new requests, then the ones under way, then the log.

// A node only logs, so that all output is escaped.
#![cfg_attr(not(test), warn(clippy::print_stdout, clippy::print_stderr))]

use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use metrics_exporter_prometheus::PrometheusHandle;
use rustls::pki_types::PrivateKeyDer;
use tokio::runtime::Handle;
use watchword_admin::backup::writer::check_not_reverted;
use watchword_admin::cluster::member::recorded_address;
use watchword_backup::Folder;
use watchword_cluster::{
    Cluster, Credentials, OpenError, Options, ShutdownError, SnapshotFailed, Timing, Transport,
    TransportError,
};
use watchword_core::history::tombstone::TombstoneKey;
use watchword_core::id::ClusterId;
use watchword_core::node::{Authority, NodeId};

use crate::config::Config;
use crate::renewal::Renewal;
use crate::setup_stage::{Stage, StageError};
use watchword_admin::{Admin, AdminError, LdapPorts, with_keyring};
use watchword_base::clock;
use watchword_base::error_chain::chain;
use watchword_base::random;
use watchword_keys::certificate::CertificateError;
use watchword_keys::config::KeySource;
use watchword_keys::identity::{Identity, IdentityError};
use watchword_keys::pki::{PkiError, PrivateKey};
use watchword_keys::{KeyError, Keyring, Owner, is_private};

pub mod admission;
mod background;
pub mod bootstrap;
mod certificate;
mod certificate_follower;
pub mod config;
mod copied_directory;
mod init;
pub mod join;
mod ldap;
mod ldap_by_settings;
pub mod logging;
pub mod metrics;
mod naming;
mod port_gate;
mod recover;
mod reload;
pub(crate) mod remote_management;
pub(crate) mod renewal;
pub mod restore;
mod running;
mod services;
pub mod setup_stage;
mod startup_health;
mod stop_signal;
pub(crate) mod witness;

pub use certificate::console_origin;
pub use certificate::https_certificate;
pub use copied_directory::declare_move;
use init::found;
pub use init::{NewCluster, init};
pub use naming::Naming;
pub use recover::{RecoverRefusal, Remains, recover, remains};
pub use reload::ReloadError;
use reload::RestartKeys;
pub use running::Running;
pub use services::{PROOF_COMMAND, RadiusAddresses};
use services::{Services, Sockets};
pub use startup_health::StartupHealth;
pub use stop_signal::StopSignal;
pub use witness::{Witness, WitnessFronts};

/// How long a start waits for a leader. After that it reports the node as started anyway.
const LEADER_WAIT: Duration = Duration::from_secs(5);
/// The same for the upgrade of outdated data.
const UPGRADE_WAIT: Duration = Duration::from_secs(5);

/// Why a node could not be made, started or stopped.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The configuration lacks a way to wrap the data key.
    #[error(
        "[key] in the configuration file requires exactly one of key_file, passphrase_file, \
         systemd_credential or pkcs11; only a witness can omit it"
    )]
    KeySource,
    /// The command needs a node's data or keys.
    #[error(
        "the node in {0} is a witness, which has no keys and cannot read data; run the command \
         on a full node"
    )]
    IsWitness(PathBuf),
    /// The witness does not belong to its cluster any more.
    #[error(
        "this witness was removed from the cluster; empty {0} and rejoin with a join token \
         from: watchword token create --witness"
    )]
    WitnessRemoved(PathBuf),
    /// The file is not that of a witness.
    #[error(transparent)]
    WitnessFronts(#[from] WitnessFronts),
    /// The data directory cannot be used.
    #[error("cannot use data directory {path}")]
    DataDir {
        /// The directory.
        path: PathBuf,
        /// The reason.
        source: io::Error,
    },
    /// There is no data directory.
    #[error("no node found in {0}; create one with `watchword init` or `watchword join`")]
    NoNode(PathBuf),
    /// Others may read the data directory.
    #[error("{0} is accessible to other users; run: chmod 700 {0}")]
    DataDirExposed(PathBuf),
    /// The bootstrap secret is invalid.
    #[error("cannot use {path}")]
    BootstrapSecret {
        /// Its file.
        path: PathBuf,
        /// The reason.
        source: watchword_bootstrap::SecretError,
    },
    /// The witness would know the secret of the full nodes.
    #[error("[bootstrap] secret_file and witness_secret_file must contain different secrets")]
    SameSecrets,
    /// The node's cluster is not the one that its file names.
    #[error(
        "this node's data belongs to cluster {found}, but [node] cluster is {pinned}; mount the \
         right data directory, or update the ID if you have restored a backup"
    )]
    OtherCluster {
        /// The id in the node's data.
        found: ClusterId,
        /// The id in its file.
        pinned: ClusterId,
    },
    /// What the configuration names cannot be used.
    #[error(transparent)]
    Config(#[from] crate::config::ConfigError),
    /// The data key cannot be made or opened.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The log cannot be made or opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// An address cannot be bound.
    #[error("cannot listen for {what} on {address}")]
    Bind {
        /// The purpose of the socket.
        what: &'static str,
        /// The address.
        address: String,
        /// The reason.
        source: io::Error,
    },
    /// A certificate cannot be shown.
    #[error("cannot use a certificate specified in the configuration file")]
    Certificate(#[from] CertificateError),
    /// TLS cannot be set up.
    #[error("cannot set up TLS")]
    Tls(#[from] rustls::Error),
    /// The node's identity cannot be read or written.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// A certificate cannot be made.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// A certificate cannot be used.
    #[error(transparent)]
    Transport(#[from] TransportError),
    /// The cluster cannot be founded, or the first token not made.
    #[error(transparent)]
    Admin(#[from] AdminError),
    /// A restore is refused, or has failed.
    #[error(transparent)]
    Restore(Box<restore::RestoreRefusal>),
    /// The node's backups have changes that its data lacks.
    #[error("{0}")]
    Reverted(String),
    /// No node can be created in the data directory, or run on it.
    #[error(transparent)]
    Stage(#[from] StageError),
    /// The state cannot be put on the disk.
    #[error(transparent)]
    Snapshot(#[from] SnapshotFailed),
    /// The log did not close.
    #[error(transparent)]
    Shutdown(#[from] ShutdownError),
    /// The cluster continues elsewhere.
    #[error(transparent)]
    Rivals(#[from] RecoverRefusal),
}

impl From<restore::RestoreRefusal> for NodeError {
    fn from(refusal: restore::RestoreRefusal) -> Self {
        Self::Restore(Box::new(refusal))
    }
}

impl NodeError {
    /// Whether the disk is full, or may not be filled further.
    pub fn is_disk_full(&self) -> bool {
        let mut cause: Option<&(dyn std::error::Error + 'static)> = Some(self);
        while let Some(error) = cause {
            let kind = error.downcast_ref::<io::Error>().map(io::Error::kind);
            if matches!(kind, Some(ErrorKind::StorageFull | ErrorKind::QuotaExceeded)) {
                return true;
            }
            cause = error.source();
        }
        false
    }
}

/// What a node is started for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// To work in its cluster.
    Member,
    /// Only so that its data can be read, after it was removed.
    ReadOnly,
}

/// A running node. If it is dropped without [`Node::stop`], everything ends at once.
pub struct Node {
    cluster: Cluster,
    admin: Admin,
    services: Services,
    fixed: RestartKeys,
    stop_delay: Duration,
}

/// Reads the identity of this node, and the data key.
async fn identity(config: &Config) -> Result<(Identity, Keyring), NodeError> {
    let source = key_source(config)?;
    check_made(config)?;
    let keys = open_keys(config, &source).await?;
    Ok((Identity::load(&config.data_dir, &keys)?, keys))
}

/// Refuses the data of another cluster than the file names.
fn check_cluster(config: &Config, identity: &Identity) -> Result<(), NodeError> {
    match config.node.cluster {
        Some(pinned) if pinned != identity.cluster => {
            Err(NodeError::OtherCluster { found: identity.cluster, pinned })
        }
        Some(_) | None => Ok(()),
    }
}

/// Refuses a data directory that others may enter, or in which a node is only half made.
fn check_made(config: &Config) -> Result<(), NodeError> {
    check_private(&config.data_dir)?;
    match Stage::of(&config.data_dir)? {
        Stage::Begun(maker) => {
            Err(StageError::CutOff { maker, data_dir: config.data_dir.clone() }.into())
        }
        Stage::Empty | Stage::Made(_) => Ok(()),
    }
}

/// What wraps the data key of this node, which must not be a witness.
pub fn key_source(config: &Config) -> Result<KeySource, NodeError> {
    refuse_witness(config)?;
    config.key_source().ok_or(NodeError::KeySource)
}

/// Refuses the directory of a witness, for a command that needs data or keys.
pub fn refuse_witness(config: &Config) -> Result<(), NodeError> {
    match Identity::is_witness_in(&config.data_dir) {
        true => Err(NodeError::IsWitness(config.data_dir.clone())),
        false => Ok(()),
    }
}

/// Makes the data directory, if it is missing, and checks that nobody else may enter it.
///
/// # Errors
/// When it cannot be made, or others may enter it.
pub fn prepare_data_dir(config: &Config) -> Result<(), NodeError> {
    let failed = |source| NodeError::DataDir { path: config.data_dir.clone(), source };
    DirBuilder::new().recursive(true).mode(0o700).create(&config.data_dir).map_err(failed)?;
    check_private(&config.data_dir)
}

impl Node {
    /// Starts a node on the data that [`init()`] made. Raft runs on `raft_runtime`, if there is one.
    ///
    /// # Errors
    /// When a part cannot be started; then none is.
    pub async fn start(
        config: &Config,
        recorder: PrometheusHandle,
        mode: Mode,
        health: &mut StartupHealth,
        raft_runtime: Option<Handle>,
    ) -> Result<Self, NodeError> {
        let (identity, keys) = identity(config).await?;
        check_cluster(config, &identity)?;
        if mode == Mode::Member {
            copied_directory::close_gap(config, identity.node, &keys).await?;
        }
        let keys = Arc::new(keys);
        let held = keys.clone();
        let tombstone_key = move |authority: &Authority| {
            let key = held.open(Owner::AuthorityKey(authority.cluster), &authority.key).ok()?;
            Some(TombstoneKey::of_authority(&key))
        };
        let options = Options {
            tombstone_key: Arc::new(tombstone_key),
            read_only: mode == Mode::ReadOnly,
            raft_runtime,
            ..with_keyring(options(config, &identity)?, &keys)
        };
        let cluster = Cluster::open(options).await?;
        cluster.search(config.search_addresses());
        let sockets = match Self::prepare(config, &cluster, &keys, health).await {
            Ok(sockets) => sockets,
            Err(error) => {
                log_cleanup_error(cluster.shutdown().await);
                return Err(error);
            }
        };
        let (admin, services) = sockets.serve(config, &cluster, &keys, recorder);
        // From now on, an error or a drop ends everything that runs.
        let (fixed, stop_delay) = (RestartKeys::of(config), config.balancer.stop_delay);
        let node =
            Self { cluster: cluster.clone(), admin: admin.clone(), services, fixed, stop_delay };
        if let Err(error) = cluster.wait_for_leader(LEADER_WAIT).await {
            tracing::warn!(%error, "started without a leader");
        } else if tokio::time::timeout(UPGRADE_WAIT, node.services.upgraded()).await.is_err() {
            tracing::warn!("started without current data; see: watchword status");
        }
        if let Err(error) = found(config, &identity, &admin).await {
            log_cleanup_error(node.close().await);
            return Err(error);
        }
        if config.peers.advertise.is_none() {
            warn_of_address(&admin, identity.node, &config.peers.advertised());
        }
        let data_dir = config.data_dir.clone();
        let custodian = Renewal { data_dir, identity, cluster, keys, admin };
        node.services.spawn(|stop| custodian.keep(stop));
        Ok(node)
    }

    /// The last steps before the node serves anything, when no other process uses the store.
    async fn prepare(
        config: &Config,
        cluster: &Cluster,
        keys: &Keyring,
        health: &mut StartupHealth,
    ) -> Result<Sockets, NodeError> {
        let folder = Folder::at(config.backup_folder());
        check_not_reverted(cluster, keys, folder).await.map_err(NodeError::Reverted)?;
        copied_directory::declare_move(config)?;
        // Removes the mark of a command that was interrupted at its very end. From now on the node
        // makes promises.
        Stage::finish(&config.data_dir)?;
        health.release().await;
        let sockets = Sockets::bind(config).await?;
        if config.is_rehearsal {
            restore::cut_off_network()?;
        }
        Ok(sockets)
    }

    /// Waits until the node cannot go on, and says why.
    pub async fn failed(&self) -> String {
        self.cluster.failed().await
    }

    /// The administration of this node, within this process.
    pub fn admin(&self) -> &Admin {
        &self.admin
    }

    /// The addresses for RADIUS.
    pub fn radius_addresses(&self) -> &RadiusAddresses {
        self.services.radius_addresses()
    }

    /// The addresses for LDAP.
    pub fn ldap_ports(&self) -> &LdapPorts {
        self.services.ldap_ports()
    }

    /// The address for metrics and health.
    pub fn metrics_address(&self) -> SocketAddr {
        self.services.metrics_address()
    }

    /// The address for apps, if there is one.
    pub fn https_address(&self) -> Option<SocketAddr> {
        self.services.https_address()
    }

    /// Stops: fails its health checks, then takes no new requests, finishes those under way, and
    /// closes the log.
    ///
    /// # Errors
    /// When the log does not close in order. Nothing that was acknowledged is lost by that.
    pub async fn stop(self) -> Result<(), NodeError> {
        // Another node leads before this one is gone, so that nobody has to notice a lost leader.
        if let Err(error) = self.cluster.drain(true).await {
            tracing::info!(%error, "cannot transfer leadership");
        }
        if !self.stop_delay.is_zero() {
            tracing::info!(delay = ?self.stop_delay, "waiting for load balancers to move away");
            tokio::time::sleep(self.stop_delay).await;
            self.services.close_ports().await;
        }
        Ok(self.close().await?)
    }

    async fn close(mut self) -> Result<(), ShutdownError> {
        self.services.stop().await;
        self.admin.flush_accounting().await;
        let closed = self.cluster.shutdown().await;
        self.services.stop_peers().await;
        closed
    }
}

/// Logs an error that came up after a start had failed. The caller returns the reason for that
/// failure.
fn log_cleanup_error(closed: Result<(), ShutdownError>) {
    if let Err(error) = closed {
        tracing::error!(error = chain(&error), "cannot close the Raft log");
    }
}

/// Opens the keyring on a blocking thread: a passphrase takes argon2's time.
async fn open_keys(config: &Config, source: &KeySource) -> Result<Keyring, NodeError> {
    let (data_dir, source) = (config.data_dir.clone(), source.clone());
    let opened = tokio::task::spawn_blocking(move || Keyring::load(&data_dir, &source)).await;
    Ok(opened.map_err(|_| KeyError::DoesNotOpen)??)
}

/// The options of the replica.
///
/// # Errors
/// When the node's certificate is invalid.
pub fn options(config: &Config, identity: &Identity) -> Result<Options, NodeError> {
    let options = Options::new(config.data_dir.clone(), identity.node, Arc::new(clock::now));
    let [heartbeat, election_min, election_max] = config.raft.timing();
    let key = PrivateKey::from_pkcs8(identity.key.pkcs8())?;
    Ok(Options {
        transport: Some(Transport::new(credentials(identity))?),
        outbound_only: config.peers.outbound_only,
        settle: config.raft.promote_after,
        checkpoint: config.raft.compare_every,
        snapshot_after_entries: config.raft.snapshot_after,
        timing: Timing { heartbeat, election_min, election_max },
        epoch: identity.epoch,
        instance: u64::from_le_bytes(random::bytes().map_err(PkiError::from)?),
        version: env!("CARGO_PKG_VERSION"),
        is_synchronised: Arc::new(clock::is_synchronised),
        sign: Arc::new(move |message| key.sign(message).ok()),
        ..options
    })
}

/// Returns the certificate and key for the peers.
pub(crate) fn credentials(identity: &Identity) -> Credentials {
    Credentials {
        cluster: identity.cluster,
        node: identity.node,
        authority: identity.authority.clone(),
        certificate: identity.certificate.clone(),
        key: PrivateKeyDer::Pkcs8(identity.key.pkcs8().to_vec().into()),
    }
}

/// Warns if the cluster has another address for this node than it has guessed. The node does not
/// correct that by itself: a clone of its VM has another host name, and would take its place.
fn warn_of_address(admin: &Admin, node: NodeId, address: &str) {
    if let Some(recorded) = recorded_address(admin, node).filter(|recorded| recorded != address) {
        tracing::warn!(
            recorded,
            address,
            "the other nodes know this one by another address; if it has moved, set [peers] advertise \
             and restart it, or run on any node in service: watchword members edit {node} --address {address}"
        );
    }
}

/// Refuses a data directory that others may enter.
pub fn check_private(path: &Path) -> Result<(), NodeError> {
    let metadata = fs::metadata(path).map_err(|source| match source.kind() {
        io::ErrorKind::NotFound => NodeError::NoNode(path.to_owned()),
        _ => NodeError::DataDir { path: path.to_owned(), source },
    })?;
    // The node cannot change the mode of a volume's root. What it puts there is private by itself.
    let is_volume = metadata.uid() == 0 && !rustix::process::geteuid().is_root();
    let mode = if is_volume { metadata.mode() & !0o005 } else { metadata.mode() };
    if !is_private(mode, metadata.gid()) {
        return Err(NodeError::DataDirExposed(path.to_owned()));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::net::{TcpListener, UdpSocket};
    use std::os::unix::net::UnixStream;

    use metrics_exporter_prometheus::PrometheusBuilder;
    use watchword_base::port_reservation::ReservedPort;

    use super::*;

    async fn start(config: &Config) -> Result<Node, NodeError> {
        let recorder = PrometheusBuilder::new().build_recorder().handle();
        Node::start(config, recorder, Mode::Member, &mut StartupHealth::default(), None).await
    }

    /// The file of a node in `dir` on free ports, with `advertise` for its peers.
    fn config(dir: &Path, advertise: &str) -> Config {
        let tcp = || Box::leak(Box::new(ReservedPort::any().expect("a port"))).address();
        let (peers, metrics) = (tcp(), tcp());
        let radius = UdpSocket::bind("127.0.0.1:0").and_then(|socket| socket.local_addr());
        let radius = radius.expect("a port");
        let text = format!(
            "data_dir = \"data\"\n[key]\nkey_file = \"data.key\"\n\
             [peers]\nlisten = \"{peers}\"\nadvertise = \"{advertise}\"\n\
             [radius]\nlisten = [\"{radius}\"]\naccounting = []\n[metrics]\nlisten = \"{metrics}\"\n"
        );
        let file = dir.join("watchword.toml");
        fs::write(&file, text).expect("written");
        Config::read(&file).expect("a file")
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_start_that_fails_at_its_end_leaves_nothing_running() {
        let dir = tempfile::tempdir().expect("a directory");
        // The state machine takes no address as long as this, so the cluster cannot be founded.
        let bad = config(dir.path(), &format!("{}:7400", "a".repeat(300)));
        assert!(matches!(init(&bad, &Naming::default()).await, Err(NodeError::Admin(_))));
        for _ in 0..2 {
            let started = start(&bad).await;
            assert!(matches!(started, Err(NodeError::Admin(_))));
            for address in [bad.metrics.listen, bad.peers.listen] {
                TcpListener::bind(address).expect("nobody listens");
            }
            for address in &bad.radius.listen {
                UdpSocket::bind(address).expect("nobody answers");
            }
            UnixStream::connect(bad.admin_socket()).expect_err("nobody administers");
        }
        // The store is not in use either.
        let good = config(dir.path(), "127.0.0.1:7400");
        let node = start(&good).await.expect("started");
        node.stop().await.expect("stopped");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_node_that_is_dropped_takes_all_its_tasks_with_it() {
        let dir = tempfile::tempdir().expect("a directory");
        let config = config(dir.path(), "127.0.0.1:7400");
        init(&config, &Naming::default()).await.expect("made");
        let node = start(&config).await.expect("started");
        let tasks = node.services.tasks();
        drop(node);
        tasks.close();
        tokio::time::timeout(Duration::from_secs(30), tasks.wait()).await.expect("all end");
    }
}
