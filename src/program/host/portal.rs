//! `portal`: serves the pages for people from a host that has no key and no data.

use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use axum::http::uri::Authority;
use axum::response::Redirect;
use axum::routing::{any, get};
use clap::Args;
use tokio::net::TcpListener;
use tokio::signal::unix::SignalKind;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use watchword_api::{OAUTH_METADATA_PATH, PORTAL_PAGE, SSO_PATH};
use watchword_auth::APP_PAGE;
use watchword_base::balancer::{BalancedListener, Balancers};
use watchword_cli::client::trust::{ADVICE_HOST_FILE, NodeTrust};
use watchword_cli::{Done, Failure};
use watchword_front_pages::{self as pages, PORTAL_PATH, RemoteNodes};
use watchword_front_web::{self as web, HttpListener, HttpsConfig, Server};
use watchword_node::StopSignal;
use watchword_node::config::{PORTAL_NEEDS_CERTIFICATE, PortalConfig};
use watchword_node::logging::{self, Level};

use crate::host::delivery::addresses;
use crate::host::node_runtime;
use crate::host::serve::leave_no_core_file;
use watchword_keys::certificate::ServerCertificate;
use watchword_keys::tls;

/// Connections at once. Each phone that waits for logins holds one.
const CONNECTIONS_MAX: usize = 4_096;

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword portal --config /etc/watchword/portal.toml\n\n\
                        The portal host connects only to the nodes' [https] port or sdk_listen \
                        port. It is stateless, so you can run more than one. Add it to the \
                        [https] proxies on each node, and set the public URL to its address: \
                        watchword settings set app.url https://mfa.example.org")]
pub(crate) struct PortalArgs {
    /// Configuration file
    #[arg(long, value_name = "FILE", default_value = "portal.toml")]
    config: PathBuf,
}

pub(crate) fn run(args: &PortalArgs) -> Done {
    let config = PortalConfig::read(&args.config)?;
    logging::start(&config.log)?;
    leave_no_core_file()?;
    let remote = remote(&config)?;
    let stopping = CancellationToken::new();
    let router = router(&remote, stopping.clone());
    let HttpsConfig { listen, local_listen, .. } = &config.https;
    let shown = Arc::new(certificate(&config)?);
    let tls = web::tls(shown.clone(), false)?;
    let server = |router| {
        let most = config.https.connections_per_address;
        Server::per_address(router, CONNECTIONS_MAX, most)
            .behind(config.https.known_proxies())
            .with_hsts(|| true)
    };
    node_runtime()?.block_on(async {
        crate::watchdog::start(None)?;
        let mut signal = StopSignal::new()?;
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        let listener = bind(listen).await?;
        if let Some(address) = local_listen {
            let listener = HttpListener::Tcp(bind(address).await?);
            tasks.spawn(server(router.clone()).serve(listener, stop.clone()));
        }
        tracing::info!(address = %listener.local_addr()?, "serving the portal");
        let balancers = Balancers::new("https", &config.https.proxy_protocol_from);
        let listener = HttpListener::Balanced(BalancedListener::new(listener.into(), balancers));
        tasks.spawn(server(router).over_tls(tls).serve(listener, stop.clone()));
        tasks.spawn(shown.clone().follow(stop.clone()));
        tasks.spawn(stop.clone().run_until_cancelled_owned(remote.watch()));
        let mut hangup = tokio::signal::unix::signal(SignalKind::hangup())?;
        let signal = loop {
            tokio::select! {
                signal = signal.received() => break signal,
                _ = hangup.recv() => reload(args, &shown),
            }
        };
        stopping.cancel();
        tracing::info!(signal, "stopping");
        // Load balancers see the failed health checks, and move away meanwhile.
        tokio::time::sleep(config.balancer.stop_delay).await;
        stop.cancel();
        tasks.close();
        tasks.wait().await;
        Ok(())
    })
}

fn certificate(config: &PortalConfig) -> Result<ServerCertificate, Failure> {
    let files = config.https.certificate().ok_or_else(|| Failure::new(PORTAL_NEEDS_CERTIFICATE))?;
    Ok(ServerCertificate::read(&files)?)
}

async fn bind(address: &std::net::SocketAddr) -> Result<TcpListener, Failure> {
    let bound = TcpListener::bind(address).await;
    bound.map_err(|error| Failure::new(format!("cannot listen on {address}: {error}")))
}

fn remote(config: &PortalConfig) -> Result<Arc<RemoteNodes>, Failure> {
    let authority = |(host, port): (Arc<str>, u16)| {
        let host = if host.contains(':') { format!("[{host}]") } else { host.to_string() };
        Ok(format!("{host}:{port}").parse::<Authority>()?)
    };
    let nodes = addresses(&config.nodes)?.into_iter().map(authority);
    let nodes = nodes.collect::<Result<Vec<_>, Failure>>()?;
    let trust = NodeTrust::read(config.ca_file.as_deref(), &config.fingerprints)?.parse()?;
    Ok(RemoteNodes::new(nodes, tls::client(&trust, None, ADVICE_HOST_FILE)?))
}

/// The pages, the way to the nodes for phones, providers and web applications, and the host's health.
fn router(remote: &Arc<RemoteNodes>, stopping: CancellationToken) -> Router {
    let (apps, to_portal) = (remote.clone(), || async { Redirect::to(PORTAL_PAGE) });
    let pass = any(move |request| apps.clone().pass(request));
    let applications = remote.clone();
    let pass_web = any(move |request| applications.clone().pass_web(request));
    let router = Router::new()
        .route("/", get(to_portal).options(to_portal))
        .route(APP_PAGE.trim_end_matches('/'), pass.clone())
        .route(APP_PAGE, pass.clone())
        .route(&format!("{APP_PAGE}{{*rest}}"), pass)
        .route(OAUTH_METADATA_PATH, pass_web.clone())
        .route(&format!("{OAUTH_METADATA_PATH}{SSO_PATH}"), pass_web.clone())
        .route(SSO_PATH, pass_web.clone())
        .route(&format!("{SSO_PATH}/"), pass_web.clone())
        .route(&format!("{SSO_PATH}/{{*rest}}"), pass_web);
    let router = web::with_pages(
        router,
        PORTAL_PATH,
        pages::portal(remote.api()),
        pages::PORTAL_FORM_BYTES_MAX,
    );
    let nodes = remote.clone();
    let is_ready = move || !stopping.is_cancelled() && nodes.is_any_up();
    web::for_browsers(web::with_health(router, is_ready), &[PORTAL_PATH])
}

/// Applies the log level and the certificate that the file names now.
fn reload(args: &PortalArgs, shown: &ServerCertificate) {
    let read = || {
        let config = PortalConfig::read(&args.config)?;
        Ok::<_, Failure>((Level::of(&config.log)?, certificate(&config)?))
    };
    match read() {
        Ok((level, new)) => {
            level.apply();
            shown.replace_by(&new);
            tracing::info!("certificate and log level reloaded; the other keys need a restart");
        }
        Err(Failure(error)) => {
            tracing::error!(error, "invalid configuration; keeping the old one");
        }
    }
}
