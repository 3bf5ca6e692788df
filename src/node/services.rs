//! The services of a node: all its sockets, and the tasks behind them.
//!
//! All sockets are bound before one is served. Dropping [`Services`] stops everything.

use std::fs::{self, Permissions};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use metrics_exporter_prometheus::PrometheusHandle;
use rustls::ServerConfig;
use tokio::net::{TcpListener, UnixListener};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_admin::backup::writer::{Prover, WriterSetup};
use watchword_backup::Folder;
use watchword_cluster::Cluster;

use super::NodeError;
use super::background::BackgroundWork;
use super::bootstrap;
use super::certificate::{full_name, https_certificate, ldap_certificate};
use super::certificate_follower::CertificateFollower;
use super::ldap::LdapSockets;
use super::ldap_by_settings::LdapBySettings;
use super::naming::declaration;
use super::port_gate::PortGate;
use crate::config::Config;
use crate::{admission, remote_management};
use watchword_admin::{Admin, BackgroundTask, Host, LdapPorts, NodeSetup};
use watchword_api::{OAUTH_METADATA_PATH, PRIVACYIDEA_PATH, SCIM_PATH, SSO_PATH};
use watchword_auth::{Backends, JournalFile, Logins};
use watchword_base::balancer::{BalancedListener, ClosingListener};
use watchword_base::error_chain::chain;
use watchword_bootstrap::Peer;
use watchword_cluster::GuestProtocol;
use watchword_delivery::{Proxy, RELAY_PROTOCOL};
use watchword_front_pages as pages;
use watchword_front_privacyidea as privacyidea;
use watchword_front_radius::handler::{Endpoint, RadiusHandler, Service};
use watchword_front_radius::radsec::RadsecListener;
use watchword_front_radius::udp::UdpListener;
use watchword_front_radius::{RadiusConfig, RadsecConfig};
use watchword_front_scim as scim;
use watchword_front_soap as soap;
use watchword_front_sso as sso;
use watchword_front_web as web;
use watchword_front_web::HttpsConfig;
use watchword_front_web::{AlpnHandoff, HttpListener, Server};
use watchword_keys::Keyring;
use watchword_keys::certificate::{ServerCertificate, mutual_tls};

/// The hidden command of this program that proves a backup.
pub const PROOF_COMMAND: &str = "prove-backup";
/// How long requests under way may take to finish when the node stops.
pub(super) const GRACE: Duration = Duration::from_secs(5);
/// How long calls may take to finish. A user who has just answered hears the greeting before he
/// presses a key.
const CALL_GRACE: Duration = Duration::from_secs(20);
/// How long the peers' connections may take to end after that.
const PEERS_GRACE: Duration = Duration::from_millis(500);
/// Connections at once for metrics and health.
pub(super) const METRICS_CONNECTIONS_MAX: usize = 64;
/// Connections at once for apps. Each phone that waits for logins holds one. If the system lets the
/// process open few files, apps get half of them, because the rest of the node needs some, too.
const APP_CONNECTIONS_MAX: usize = 4_096;
/// Connections at once for administrators' programs.
pub(super) const ADMIN_CONNECTIONS_MAX: usize = 256;
/// Hosts that deliver for the node and wait to be accepted.
const RELAYS_MAX: usize = 16;
/// Pause between two turns of the metrics' upkeep.
const UPKEEP: Duration = Duration::from_secs(5);

/// Everything that the node listens on, bound and not served yet.
pub(super) struct Sockets {
    radius: Vec<UdpListener>,
    accounting: Vec<UdpListener>,
    radsec: Vec<RadsecListener>,
    certificate: Option<Arc<ServerCertificate>>,
    https: Option<HttpsSocket>,
    ldap: LdapSockets,
    metrics: TcpListener,
    peers: TcpListener,
    bootstrap: Option<Peer>,
    proxy: Option<Proxy>,
    admin: UnixListener,
    addresses: RadiusAddresses,
    metrics_address: SocketAddr,
}

/// The socket for apps, with its certificate.
struct HttpsSocket {
    listener: TcpListener,
    address: SocketAddr,
    certificate: Arc<ServerCertificate>,
    tls: Arc<ServerConfig>,
    /// For hosts that deliver for the nodes.
    relays: Arc<ServerConfig>,
    /// A socket of its own for programs.
    sdk: Option<(TcpListener, Arc<ServerConfig>)>,
    /// A socket without TLS, for browsers on this host.
    local: Option<TcpListener>,
    config: HttpsConfig,
}

/// The addresses for RADIUS.
pub struct RadiusAddresses {
    /// For logins.
    pub logins: Vec<SocketAddr>,
    /// For accounting.
    pub accounting: Vec<SocketAddr>,
    /// For both, over TLS.
    pub radsec: Vec<SocketAddr>,
}

/// The services that run besides the replica.
pub(super) struct Services {
    logins: Logins,
    exchanges: Arc<RadiusHandler>,
    /// The certificates for RADIUS peers, for apps and for LDAP.
    shown: [Option<Arc<ServerCertificate>>; 3],
    addresses: RadiusAddresses,
    ldap_ports: LdapPorts,
    metrics_address: SocketAddr,
    https_address: Option<SocketAddr>,
    gate: PortGate,
    work: BackgroundWork,
    stop: CancellationToken,
    tasks: TaskTracker,
    peers: Peers,
}

/// The service for the peers. It stops last: the last requests depend on the other nodes, which
/// must reach this one until the replica has stopped.
pub(super) struct Peers {
    stop: CancellationToken,
    served: JoinHandle<()>,
}

impl Sockets {
    /// Binds them all.
    ///
    /// # Errors
    /// When one cannot be bound; then none is.
    pub(super) async fn bind(config: &Config) -> Result<Self, NodeError> {
        let bind = |what, address: String| move |source| NodeError::Bind { what, address, source };
        let RadiusConfig { listen, accounting, .. } = &config.radius;
        let mut numbers = 0u16..;
        let mut listeners = |addresses: &[SocketAddr], service| {
            let listener = |(&address, number)| {
                let listener = UdpListener::bind(address, Endpoint { number, service });
                listener.map_err(bind("RADIUS", address.to_string()))
            };
            addresses.iter().zip(&mut numbers).map(listener).collect::<Result<Vec<_>, _>>()
        };
        let radius = listeners(listen, Service::Authentication)?;
        let accounting = listeners(accounting, Service::Accounting)?;
        let mut radsec = Vec::new();
        let mut certificate = None;
        if let Some(section @ RadsecConfig { listen, .. }) = &config.radsec {
            let shown = Arc::new(ServerCertificate::read(&section.certificate())?);
            for &address in listen {
                let listener = RadsecListener::bind(address, shown.clone());
                radsec.push(listener.map_err(bind("RADIUS over TLS", address.to_string()))?);
            }
            certificate = Some(shown);
        }
        let https = match config.https.as_ref().zip(https_certificate(config)?) {
            Some((config, shown)) => Some(HttpsSocket::bind(config, Arc::new(shown)).await?),
            None => None,
        };
        let ldap = match &config.ldap {
            Some(section) => LdapSockets::bind(section, ldap_certificate(config)?.map(Arc::new))?,
            None => LdapSockets::default(),
        };
        let address = config.metrics.listen;
        let metrics =
            TcpListener::bind(address).await.map_err(bind("metrics", address.to_string()))?;
        let metrics_address = metrics.local_addr().map_err(bind("metrics", address.to_string()))?;
        let address = config.peers.listen;
        let peers = TcpListener::bind(address).await.map_err(bind("peers", address.to_string()))?;
        let bootstrap = config.bootstrap.as_ref().map(|section| bootstrap::peer(config, section));
        let bootstrap = bootstrap.transpose()?;
        let proxy = config.outbound_proxy.as_ref().map(|proxy| proxy.open()).transpose()?;
        let socket = config.admin_socket();
        let admin =
            bind_private(&socket).map_err(bind("administration", socket.display().to_string()))?;
        let listed =
            |addresses: io::Result<Vec<_>>| addresses.map_err(bind("RADIUS", String::new()));
        let addresses = RadiusAddresses {
            logins: listed(radius.iter().map(UdpListener::local_address).collect())?,
            accounting: listed(accounting.iter().map(UdpListener::local_address).collect())?,
            radsec: listed(radsec.iter().map(RadsecListener::local_address).collect())?,
        };
        Ok(Self {
            radius,
            accounting,
            radsec,
            certificate,
            https,
            ldap,
            metrics,
            peers,
            bootstrap,
            proxy,
            admin,
            addresses,
            metrics_address,
        })
    }

    /// Serves them all.
    pub(super) fn serve(
        self,
        config: &Config,
        cluster: &Cluster,
        keys: &Arc<Keyring>,
        recorder: PrometheusHandle,
    ) -> (Admin, Services) {
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        let reach = Backends::new(keys, self.certificate.clone(), self.proxy);
        let logins = Logins::new(cluster.clone(), keys.clone(), reach.clone());

        let https_address = self.https.as_ref().map(|https| https.address);
        let ldap_ports = self.ldap.ports.clone();
        let (open_ldap_ports, shown_ldap_ports) = watch::channel(ldap_ports.clone());
        let https_certificate = self.https.as_ref().map(|https| https.certificate.clone());
        let shown =
            [self.certificate.clone(), https_certificate.clone(), ldap_ports.certificate.clone()];
        let named = ["radsec", "https", "ldap"].into_iter().zip(shown.clone());
        let named = named.filter_map(|(section, shown)| Some((section, shown?)));
        let host = Host {
            certificates: named.collect(),
            radius_addresses: self.addresses.logins.clone(),
            ldap_ports: shown_ldap_ports,
            full_host_name: full_name(config),
            api_address: self.https.as_ref().and_then(HttpsSocket::api_address),
            is_console_apart: self.https.as_ref().is_some_and(|https| https.sdk.is_some()),
            data_dir: Some(config.data_dir.clone()),
        };
        let setup = NodeSetup {
            host,
            declaration: declaration(config),
            dns_hook: config.hooks.acme_dns.clone(),
            people_reader: None,
        };
        let admin =
            Admin::new(cluster.clone(), keys.clone(), reach, logins.clone(), setup, stop.clone());
        let work = BackgroundWork::start(&admin, &stop, &tasks);
        if let Some(https) = &self.https {
            let shared =
                [https.certificate.clone()].into_iter().chain(ldap_ports.certificate.clone());
            let follower =
                CertificateFollower::new(config, cluster, keys, &admin, shared.collect());
            work.spawn(follower.follow(stop.clone()));
        }
        let node = logins.decider.clone();
        let is_ready = move || node.serves();
        let gate = PortGate::start(is_ready.clone(), work.upgraded.clone(), &stop, &tasks);
        if let Some(socket) = self.https {
            let HttpsSocket { listener, certificate, tls, relays, sdk, local, config, .. } = socket;
            logins.factors.set_page_ports(config.page_ports());
            let limited = |router| {
                let server =
                    Server::per_address(router, app_connections(), config.connections_per_address);
                let logins = logins.clone();
                let is_https =
                    move || logins.look(|state| state.settings().app_url()).starts_with("https:");
                server.behind(config.known_proxies()).with_hsts(is_https)
            };
            let balancers = logins.observations.balancers("https", &config.proxy_protocol_from);
            let balanced = |listener| {
                let listener = ClosingListener::new(listener, gate.is_https_open());
                HttpListener::Balanced(BalancedListener::new(listener, balancers.clone()))
            };
            let nodes = pages::NodeApi::in_process(web::in_process_api(admin.clone()));
            // The console is where the API is: an operator may keep both from the public address.
            let is_apart = sdk.is_some();
            let with_sdk = |router| {
                let console = pages::console(nodes.clone(), stop.clone());
                let console = if is_apart { console } else { pages::beside_portal(console) };
                let uploads = web::Uploads {
                    admin: admin.clone(),
                    secret_of: pages::session_secret,
                    file_bytes_max: pages::CONSOLE_UPLOAD_BYTES_MAX,
                    form_bytes_max: pages::CONSOLE_FORM_BYTES_MAX,
                };
                let router = web::with_uploads(router, pages::CONSOLE_PATH, console, uploads);
                let router =
                    web::with_sdk(router, &logins.decider, admin.clone(), certificate.clone());
                with_soap(router, logins.clone(), admin.clone())
            };
            let mut router = web::app_router(logins.prompts.clone(), certificate.clone());
            router = web::with_health(router, is_ready);
            // SCIM clients come from the internet, so they are served at both addresses.
            let scim = scim::router(web::in_process_api(admin.clone()));
            router = web::with_programs(router, SCIM_PATH, scim, admin.clone(), scim::refusal);
            // So are plug-ins: a laptop may be anywhere.
            for path in [PRIVACYIDEA_PATH, privacyidea::BARE_PATH] {
                let plug_ins = privacyidea::router(logins.transactions(), admin.clone());
                router = web::with_pages(router, path, plug_ins, privacyidea::BODY_BYTES_MAX);
            }
            // So are web applications, whose users may come through a host in a DMZ.
            let applications = sso::router(logins.web.clone(), nodes.clone());
            router = web::with_pages(router, SSO_PATH, applications, sso::BODY_BYTES_MAX);
            let metadata = sso::metadata_router(logins.web.clone());
            router = web::with_pages(router, OAUTH_METADATA_PATH, metadata, sso::BODY_BYTES_MAX);
            match sdk {
                None => router = with_sdk(router),
                Some((listener, tls)) => {
                    // Hosts that serve the portal pass phones on, and reach nothing else.
                    let router =
                        web::for_browsers(with_sdk(router.clone()), &[pages::CONSOLE_PATH]);
                    let server = limited(router).over_tls(tls);
                    tasks.spawn(gate.hold(server.serve(balanced(listener), stop.clone())));
                }
            }
            let portal = pages::portal(nodes.clone());
            let router =
                web::with_pages(router, pages::PORTAL_PATH, portal, pages::PORTAL_FORM_BYTES_MAX);
            let router = web::for_browsers(router, &[pages::PORTAL_PATH, pages::CONSOLE_PATH]);
            let (connections, hosts) = mpsc::channel(RELAYS_MAX);
            let handoff = AlpnHandoff { protocol: RELAY_PROTOCOL, tls: relays, connections };
            work.spawn(logins.prompts.clone().accept_delivery_hosts(hosts, stop.clone()));
            if let Some(listener) = local {
                work.spawn(
                    limited(router.clone()).serve(HttpListener::Tcp(listener), stop.clone()),
                );
            }
            let server = limited(router).over(tls, handoff);
            tasks.spawn(gate.hold(server.serve(balanced(listener), stop.clone())));
            tasks.spawn(certificate.follow(stop.clone()));
        }
        work.spawn(logins.prompts.clone().conclude_unanswered(stop.clone()));
        work.spawn(logins.observations.clone().record_incomplete(stop.clone()));
        let journal = Arc::new(JournalFile::in_dir(&config.data_dir));
        work.spawn(logins.clone().serve_as_deputy(journal, stop.clone()));
        work.spawn(logins.prompts.clone().process_sms_reports(stop.clone()));
        work.spawn(logins.observations.gateways.clone().run(stop.clone()));
        if !config.is_rehearsal {
            for task in BackgroundTask::ALL {
                work.spawn(admin.clone().run(*task));
            }
            let setup = WriterSetup {
                folder: Folder::at(config.backup_folder()),
                base_hook: config.hooks.backup.clone(),
                journal_hook: config.hooks.journal.clone(),
                prover: Prover::Child(PROOF_COMMAND),
                data_dir: Some(config.data_dir.clone()),
            };
            work.spawn(admin.write_backups(setup));
        }
        let exchanges = Arc::new(RadiusHandler::new(logins.clone(), keys.clone(), &config.radius));
        for listener in self.radius.into_iter().chain(self.accounting) {
            tasks.spawn(gate.hold(listener.serve(exchanges.clone(), stop.clone(), tasks.clone())));
        }
        if let Some(radsec) = &config.radsec {
            for listener in self.radsec {
                let balancers =
                    logins.observations.balancers("radsec", &radsec.proxy_protocol_from);
                tasks.spawn(gate.hold(listener.serve(
                    exchanges.clone(),
                    balancers,
                    gate.is_open(),
                    stop.clone(),
                    tasks.clone(),
                )));
            }
        }
        if let Some(certificate) = self.certificate {
            tasks.spawn(certificate.follow(stop.clone()));
        }
        self.ldap.serve(&logins, &gate, &stop, &tasks);
        if let Some(certificate) = ldap_ports.certificate.clone() {
            tasks.spawn(certificate.follow(stop.clone()));
        }
        if config.ldap.is_none() && !config.is_rehearsal {
            // Never a wider interface than the configuration names.
            let https = config.https.as_ref().map(|https| &https.listen);
            let address = config.radius.listen.first().or(https).unwrap_or(&config.peers.listen);
            let is_other_wildcard = |ip: &IpAddr| {
                address.ip().is_unspecified() && ip.is_unspecified() && *ip != address.ip()
            };
            let other_version =
                config.radius.listen.iter().map(SocketAddr::ip).find(is_other_wildcard);
            let ldap = LdapBySettings {
                interfaces: [address.ip()].into_iter().chain(other_version).collect(),
                certificate: https_certificate,
                logins: logins.clone(),
                gate: gate.clone(),
                tasks: tasks.clone(),
                ports: open_ldap_ports,
            };
            tasks.spawn(ldap.follow(stop.clone()));
        }
        let routes = admission::routes(admin.clone());
        let routes = remote_management::beside(
            routes,
            cluster,
            admin.clone(),
            logins.clone(),
            exchanges.clone(),
        );
        let member = self.bootstrap.map(|peer| bootstrap::Member {
            peer: Peer { cluster: cluster.id(), ..peer },
            admin: admin.clone(),
        });
        let guests = member.map(|member| Arc::new(member) as Arc<dyn GuestProtocol>);
        let peers = Peers::serve(cluster.clone(), self.peers, routes, guests);
        tasks.spawn(upkeep(recorder.clone(), stop.clone()));
        // A client that reads a long file, or waits for an answer, keeps its connection meanwhile.
        let server = Server::new(web::admin_router(admin.clone()), ADMIN_CONNECTIONS_MAX);
        tasks.spawn(server.without_timeouts().serve(HttpListener::Unix(self.admin), stop.clone()));
        let health = web::health_router(web::Monitored::Full(Box::new(admin.clone())), recorder);
        let server = Server::new(health, METRICS_CONNECTIONS_MAX);
        tasks.spawn(server.serve(HttpListener::Tcp(self.metrics), stop.clone()));
        let Self { addresses, metrics_address, .. } = self;
        let services = Services {
            logins,
            exchanges,
            shown,
            addresses,
            ldap_ports,
            metrics_address,
            https_address,
            gate,
            work,
            stop,
            tasks,
            peers,
        };
        (admin, services)
    }
}

impl HttpsSocket {
    /// Where programs connect.
    fn api_address(&self) -> Option<SocketAddr> {
        self.sdk.as_ref().map_or(Some(self.address), |(listener, _)| listener.local_addr().ok())
    }

    async fn bind(
        config: &HttpsConfig,
        certificate: Arc<ServerCertificate>,
    ) -> Result<Self, NodeError> {
        let HttpsConfig { listen, sdk_listen, local_listen, .. } = config;
        let bound = async {
            let listener = TcpListener::bind(listen).await?;
            Ok((listener.local_addr()?, listener))
        };
        let (address, listener) = bound.await.map_err(|source| {
            let address = listen.to_string();
            NodeError::Bind { what: "HTTPS", address, source }
        })?;
        let sdk = match sdk_listen {
            None => None,
            Some(address) => {
                let bound = TcpListener::bind(address).await;
                let address = address.to_string();
                let failed = |source| NodeError::Bind { what: "the REST API", address, source };
                Some((bound.map_err(failed)?, web::tls(certificate.clone(), true)?))
            }
        };
        let local = match local_listen {
            None => None,
            Some(address) => {
                let bound = TcpListener::bind(address).await;
                let address = address.to_string();
                let failed = |source| NodeError::Bind { what: "HTTP", address, source };
                Some(bound.map_err(failed)?)
            }
        };
        let tls = web::tls(certificate.clone(), false)?;
        let relays = Arc::new(mutual_tls(certificate.clone(), RELAY_PROTOCOL)?);
        let config = config.clone();
        Ok(Self { listener, address, certificate, tls, relays, sdk, local, config })
    }
}

impl Services {
    /// The addresses for RADIUS.
    pub(super) fn radius_addresses(&self) -> &RadiusAddresses {
        &self.addresses
    }

    /// The addresses for LDAP.
    pub(super) fn ldap_ports(&self) -> &LdapPorts {
        &self.ldap_ports
    }

    /// The address for metrics and health.
    pub(super) fn metrics_address(&self) -> SocketAddr {
        self.metrics_address
    }

    /// The address for apps, if there is one.
    pub(super) fn https_address(&self) -> Option<SocketAddr> {
        self.https_address
    }

    /// Shows other certificates for RADIUS peers, for apps and for LDAP from the next connection on,
    /// where there are any.
    pub(super) fn show(&self, new: [Option<ServerCertificate>; 3]) {
        for (shown, new) in self.shown.iter().zip(&new) {
            if let (Some(shown), Some(new)) = (shown, new) {
                shown.replace_by(new);
            }
        }
    }

    /// Works on `most` RADIUS requests at once from now on.
    pub(super) fn set_in_flight_max(&self, most: usize) {
        self.exchanges.set_in_flight_max(most);
    }

    /// The tasks, to wait for.
    #[cfg(test)]
    pub(super) fn tasks(&self) -> TaskTracker {
        self.tasks.clone()
    }

    /// Starts another task, which ends when its token is cancelled.
    pub(super) fn spawn<Task>(&self, task: impl FnOnce(CancellationToken) -> Task)
    where
        Task: Future<Output = ()> + Send + 'static,
    {
        self.work.spawn(task(self.stop.clone()));
    }

    /// Waits until the data is no longer outdated.
    pub(super) async fn upgraded(&self) {
        self.work.upgraded.cancelled().await;
    }

    /// Takes no new connections, and gives the newest time to send their requests.
    pub(super) async fn close_ports(&self) {
        self.gate.close().await;
    }

    /// Takes no new requests and finishes those under way. The peers are still served.
    pub(super) async fn stop(&self) {
        self.stop.cancel();
        self.tasks.close();
        // This also decides the requests that wait for these calls.
        self.logins.prompts.finish_calls(CALL_GRACE).await;
        if tokio::time::timeout(GRACE, self.tasks.wait()).await.is_err() {
            tracing::warn!("stopping with {} requests in flight", self.tasks.len());
        }
    }

    /// Stops serving the peers. Their streams end with the replica. This does not wait for a peer
    /// that keeps one open.
    pub(super) async fn stop_peers(&mut self) {
        self.peers.stop().await;
    }
}

impl Drop for Services {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Peers {
    pub(super) fn serve(
        cluster: Cluster,
        listener: TcpListener,
        routes: tonic::service::Routes,
        guests: Option<Arc<dyn GuestProtocol>>,
    ) -> Self {
        let stop = CancellationToken::new();
        let stopped = stop.clone().cancelled_owned();
        let served = cluster.clone().spawn_with_raft(async move {
            // A socket wakes its tasks through the runtime that has registered it.
            let listener = match listener.into_std().and_then(TcpListener::from_std) {
                Ok(listener) => listener,
                Err(error) => return tracing::error!(%error, "cannot listen for peers"),
            };
            if let Err(error) =
                cluster.serve_peers_and_guests(listener, routes, guests, stopped).await
            {
                tracing::error!(error = chain(&error), "the peer service failed");
            }
        });
        Self { stop, served }
    }

    pub(super) async fn stop(&mut self) {
        self.stop.cancel();
        if tokio::time::timeout(PEERS_GRACE, &mut self.served).await.is_err() {
            self.served.abort();
        }
    }
}

impl Drop for Peers {
    fn drop(&mut self) {
        self.stop.cancel();
        self.served.abort();
    }
}

/// The old SOAP service beside the routes of `router`. It follows its setting without a restart.
fn with_soap(router: axum::Router, logins: Logins, admin: Admin) -> axum::Router {
    let calls = soap::router(web::forwarding_api(admin.clone()));
    let is_enabled = move || logins.look(|state| state.settings().soap_enabled()) == 1;
    soap::beside(router, web::for_programs(calls, admin, soap::refusal), is_enabled)
}

/// How many connections apps may have.
fn app_connections() -> usize {
    APP_CONNECTIONS_MAX.min(files_max() / 2)
}

/// How many files the process may have open.
pub(super) fn files_max() -> usize {
    let files = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    files.and_then(|files| usize::try_from(files).ok()).unwrap_or(usize::MAX)
}

/// Summarises the samples of the histograms. Otherwise they pile up while nobody reads the metrics.
pub(super) async fn upkeep(recorder: PrometheusHandle, stop: CancellationToken) {
    let mut turn = tokio::time::interval(UPKEEP);
    loop {
        tokio::select! {
            () = stop.cancelled() => return,
            _ = turn.tick() => recorder.run_upkeep(),
        }
    }
}

/// Binds a Unix socket that only its owner may connect to. The socket gets its name when its mode
/// is right. It replaces a socket that a killed node left there, which is safe because the open log
/// proves that no other node runs here.
pub(super) fn bind_private(path: &Path) -> io::Result<UnixListener> {
    let directory = path.parent().unwrap_or(Path::new("."));
    // No longer than the socket's own name: the system takes a hundred letters or so for the whole
    // path.
    let socket = tempfile::Builder::new().prefix(".").make_in(directory, |new| {
        let listener = UnixListener::bind(new)?;
        fs::set_permissions(new, Permissions::from_mode(0o600))?;
        Ok(listener)
    })?;
    let (listener, new) = socket.into_parts();
    new.persist(path)?;
    Ok(listener)
}
