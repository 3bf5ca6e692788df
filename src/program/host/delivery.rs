//! `delivery`: runs a delivery host, which asks providers for the nodes.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use data_encoding::HEXLOWER;
use tokio::signal::unix::SignalKind;
use tokio_util::sync::CancellationToken;
use watchword_admin::host_and_port;
use watchword_cli::client::trust::{ADVICE_HOST_FILE, NodeTrust};
use watchword_cli::{Done, Failure, small_runtime};
use watchword_delivery::{RelayConfig, relay};
use watchword_keys::certificate::{ServerCertificate, key_fingerprint};
use watchword_keys::tls::client as mutual_tls_client;
use watchword_node::StopSignal;
use watchword_node::config::DeliveryConfig;
use watchword_node::logging::{self, Level};

use crate::host::serve::leave_no_core_file;

/// The port of a node's `[https]` if none is given.
const HTTPS_PORT: u16 = 8443;

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword delivery --config /etc/watchword/delivery.toml\n\n\
                        The delivery host connects to the nodes' [https] port and needs no \
                        inbound ports. It is identified by the key fingerprint of its \
                        certificate, which it logs at startup. Add the fingerprint to each \
                        provider that should use this host: watchword provider add … --through \
                        FINGERPRINT\n\
                        The host is stateless, so you can run more than one.")]
pub(crate) struct DeliveryArgs {
    /// Configuration file
    #[arg(long, value_name = "FILE", default_value = "delivery.toml")]
    config: PathBuf,
}

/// Applies the log level and the certificate that `file` names now. The other keys need
/// a restart.
fn reload(file: &Path, shown: &ServerCertificate) {
    let read = || {
        let config = DeliveryConfig::read(file)?;
        let level = Level::of(&config.log)?;
        Ok::<_, Failure>((level, ServerCertificate::read(&config.certificate())?))
    };
    match read() {
        Ok((level, new)) => {
            level.apply();
            shown.replace_by(&new);
            tracing::info!(
                "configuration reloaded; `nodes`, `ca_file`, `fingerprints` and the proxy need a restart"
            );
        }
        Err(Failure(error)) => {
            tracing::error!(error, "invalid configuration; keeping the old one");
        }
    }
}

/// Host and port of each node that a host's file names.
pub(crate) fn addresses(nodes: &[String]) -> Result<Vec<(Arc<str>, u16)>, Failure> {
    let address = |node: &String| {
        let (host, port) = host_and_port(node, HTTPS_PORT).ok_or_else(|| {
            Failure::new(format!("invalid node address {node:?}; use HOST or HOST:PORT"))
        })?;
        Ok((Arc::from(host), port))
    };
    nodes.iter().map(address).collect()
}

pub(crate) fn run(args: &DeliveryArgs) -> Done {
    let config = DeliveryConfig::read(&args.config)?;
    logging::start(&config.log)?;
    leave_no_core_file()?;
    let nodes = addresses(&config.nodes)?;
    if nodes.is_empty() {
        return Err(Failure::new(format!("{} lists no nodes", args.config.display())));
    }
    let trust = NodeTrust::read(config.ca_file.as_deref(), &config.fingerprints)?.parse()?;
    let shown = Arc::new(ServerCertificate::read(&config.certificate())?);
    let key = shown.chain().first().and_then(key_fingerprint);
    let key = key.ok_or_else(|| {
        Failure::new(format!("{} contains no certificate", config.certificate_file.display()))
    })?;
    let tls = mutual_tls_client(&trust, Some(shown.clone()), ADVICE_HOST_FILE)?;
    let proxy = config.outbound_proxy.as_ref().map(|proxy| proxy.open()).transpose()?;
    small_runtime()?.block_on(async {
        let mut signal = StopSignal::new()?;
        let stop = CancellationToken::new();
        let key = HEXLOWER.encode(&key);
        tracing::info!(key, "delivering");
        let serving = tokio::spawn(relay(RelayConfig { nodes, tls, proxy }, stop.clone()));
        let followed = shown.clone();
        tokio::spawn(shown.follow(stop.clone()));
        let mut hangup = tokio::signal::unix::signal(SignalKind::hangup())?;
        let signal = loop {
            tokio::select! {
                signal = signal.received() => break signal,
                _ = hangup.recv() => reload(&args.config, &followed),
            }
        };
        tracing::info!(signal, "stopping");
        stop.cancel();
        drop(serving.await);
        Ok(())
    })
}
