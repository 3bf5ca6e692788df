//! Starts and stops a witness: a replica, the port for peers, metrics and health, and the socket.
//!
//! It has no keyring and no front. It needs no upkeep of its files either: its certificate has no
//! end.

use std::net::SocketAddr;
use std::path::Path;

use metrics_exporter_prometheus::PrometheusHandle;
use tokio::net::{TcpListener, UnixListener};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;
use watchword_admin::WitnessAdmin;
use watchword_cluster::{Cluster, Options};
use watchword_front_web::{self as web, HttpListener, Monitored, Server};
use watchword_keys::identity::Identity;

use super::reload::{ReloadError, RestartKeys};
use super::services::{
    ADMIN_CONNECTIONS_MAX, GRACE, METRICS_CONNECTIONS_MAX, Peers, bind_private, upkeep,
};
use super::setup_stage::Stage;
use super::{NodeError, StartupHealth, check_cluster, check_made, log_cleanup_error};
use crate::config::Config;
use crate::logging::Level;

/// The file of a witness has sections about clients.
#[derive(Debug, thiserror::Error)]
#[error("a witness does not serve applications; remove {} from its configuration file", .0.join(" and "))]
pub struct WitnessFronts(Vec<&'static str>);

/// A running witness. If it is dropped without [`Witness::stop`], its services end at once.
pub struct Witness {
    cluster: Cluster,
    metrics_address: SocketAddr,
    fixed: RestartKeys,
    serving: DropGuard,
    tasks: TaskTracker,
    peers: Peers,
}

/// Everything that a witness listens on, bound and not served yet.
struct WitnessSockets {
    metrics: TcpListener,
    metrics_address: SocketAddr,
    peers: TcpListener,
    admin: UnixListener,
}

impl Witness {
    /// Refuses a file that asks for something that a witness does not do. Otherwise an operator
    /// would send clients here.
    ///
    /// # Errors
    /// Names the sections.
    pub fn check_config(config: &Config) -> Result<(), WitnessFronts> {
        let fronts = config.fronts();
        if fronts.is_empty() { Ok(()) } else { Err(WitnessFronts(fronts)) }
    }

    /// Starts the witness that `join` has made.
    ///
    /// # Errors
    /// When a part cannot be started; then none is.
    pub async fn start(
        config: &Config,
        recorder: PrometheusHandle,
        health: &mut StartupHealth,
    ) -> Result<Self, NodeError> {
        Self::check_config(config)?;
        check_made(config)?;
        if Cluster::was_removed(&config.data_dir) {
            return Err(NodeError::WitnessRemoved(config.data_dir.clone()));
        }
        let identity = Identity::load_witness(&config.data_dir)?;
        check_cluster(config, &identity)?;
        let cluster = Cluster::open(options(config, &identity)?).await?;
        cluster.search(config.search_addresses());
        health.release().await;
        match WitnessSockets::bind(config).await {
            Ok(sockets) => Ok(sockets.serve(config, cluster, recorder)),
            Err(error) => {
                log_cleanup_error(cluster.shutdown().await);
                Err(error)
            }
        }
    }

    /// The address for metrics and health.
    pub fn metrics_address(&self) -> SocketAddr {
        self.metrics_address
    }

    /// Waits until the witness cannot go on, and says why.
    pub async fn failed(&self) -> String {
        self.cluster.failed().await
    }

    /// Takes over the values in `file`, as far as that is possible while the witness runs.
    ///
    /// # Errors
    /// When a value is invalid. Then nothing has changed.
    pub fn reload(&self, file: &Path) -> Result<(), ReloadError> {
        let config = Config::read(file)?;
        Self::check_config(&config)?;
        Level::of(&config.log)?.apply();
        self.cluster.search(config.search_addresses());
        self.fixed.report_reload(&config);
        Ok(())
    }

    /// Stops, and closes the log.
    ///
    /// # Errors
    /// When the log does not close in order. Nothing that was acknowledged is lost by that.
    pub async fn stop(self) -> Result<(), NodeError> {
        let Self { cluster, serving, tasks, mut peers, .. } = self;
        if let Err(error) = cluster.drain(true).await {
            tracing::info!(%error, "cannot transfer leadership");
        }
        drop(serving);
        tasks.close();
        if tokio::time::timeout(GRACE, tasks.wait()).await.is_err() {
            tracing::warn!("stopping with {} requests in flight", tasks.len());
        }
        let closed = cluster.shutdown().await;
        peers.stop().await;
        Ok(closed?)
    }
}

impl WitnessSockets {
    /// Call this when the store is open, which proves that no other process runs this witness.
    async fn bind(config: &Config) -> Result<Self, NodeError> {
        // Removes the mark of a join that was interrupted at its very end.
        Stage::finish(&config.data_dir)?;
        let failed =
            |what, address: String| move |source| NodeError::Bind { what, address, source };
        let address = config.metrics.listen;
        let metrics =
            TcpListener::bind(address).await.map_err(failed("metrics", address.to_string()))?;
        let metrics_address =
            metrics.local_addr().map_err(failed("metrics", address.to_string()))?;
        let address = config.peers.listen;
        let peers =
            TcpListener::bind(address).await.map_err(failed("peers", address.to_string()))?;
        let socket = config.admin_socket();
        let admin = bind_private(&socket)
            .map_err(failed("administration", socket.display().to_string()))?;
        Ok(Self { metrics, metrics_address, peers, admin })
    }

    fn serve(self, config: &Config, cluster: Cluster, recorder: PrometheusHandle) -> Witness {
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        let admin = WitnessAdmin::new(cluster.clone(), config.data_dir.clone());
        // Neither the admission nor requests of other nodes are served.
        let peers =
            Peers::serve(cluster.clone(), self.peers, tonic::service::Routes::default(), None);
        tasks.spawn(upkeep(recorder.clone(), stop.clone()));
        let server = Server::new(web::witness_router(admin.clone()), ADMIN_CONNECTIONS_MAX);
        tasks.spawn(server.without_timeouts().serve(HttpListener::Unix(self.admin), stop.clone()));
        let health = web::health_router(Monitored::Witness(admin), recorder);
        let server = Server::new(health, METRICS_CONNECTIONS_MAX);
        tasks.spawn(server.serve(HttpListener::Tcp(self.metrics), stop.clone()));
        Witness {
            cluster,
            metrics_address: self.metrics_address,
            fixed: RestartKeys::of(config),
            serving: stop.drop_guard(),
            tasks,
            peers,
        }
    }
}

/// The options of a witness's replica.
pub(crate) fn options(config: &Config, identity: &Identity) -> Result<Options, NodeError> {
    Ok(Options { is_witness: true, ..super::options(config, identity)? })
}
