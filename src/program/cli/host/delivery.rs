//! `delivery`: runs a delivery host, which asks providers for the nodes.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use data_encoding::HEXLOWER;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use tokio::signal::unix::SignalKind;
use tokio_util::sync::CancellationToken;
use watchword_admin::{host_and_port, parse_authorities};
use watchword_core::directory::Trust;
use watchword_delivery::{RelayConfig, relay};
use watchword_keys::certificate::{ServerCertificate, key_fingerprint};
use watchword_keys::tls::client as mutual_tls_client;

use crate::cli::host::serve::{StopSignal, leave_no_core_file};
use crate::cli::terminal::input::read_texts;
use crate::cli::{Done, Failure, small_runtime};
use crate::config::DeliveryConfig;
use crate::logging::{self, Level};

/// The port of a node's `[https]` if none is given.
const HTTPS_PORT: u16 = 8443;

#[derive(Args)]
#[command(after_help = "Example:\n  watchword delivery --config /etc/watchword/delivery.toml\n\n\
                        The host connects to the nodes at the port of their [https], and needs no open port itself. The nodes know it by\n\
                        the key of its certificate. When the host starts, it logs the digest of that key. Name the digest to each\n\
                        provider that the host should ask: watchword provider add … --through DIGEST\n\
                        The host keeps nothing on disk, so you can run several.")]
pub(crate) struct DeliveryArgs {
    /// The host's file
    #[arg(long, value_name = "FILE", default_value = "delivery.toml")]
    config: PathBuf,
}

/// Applies the log level and the certificate that `file` names now. Changes to `nodes` and
/// `ca_file` need a restart.
fn reload(file: &Path, shown: &ServerCertificate) {
    let read = || {
        let config = DeliveryConfig::read(file)?;
        let level = Level::of(&config.log)?;
        Ok::<_, Failure>((
            level,
            ServerCertificate::read(&config.certificate_file, &config.key_file)?,
        ))
    };
    match read() {
        Ok((level, new)) => {
            level.apply();
            shown.replace_by(&new);
            tracing::info!("configuration reloaded; `nodes` and `ca_file` need a restart");
        }
        Err(Failure(error)) => {
            tracing::error!(error, "invalid configuration; keeping the old one");
        }
    }
}

/// Host and port of each node that a host's file names.
pub(crate) fn addresses(nodes: &[String]) -> Result<Vec<(Arc<str>, u16)>, Failure> {
    let address = |node: &String| {
        let (host, port) = host_and_port(node, HTTPS_PORT)
            .ok_or_else(|| Failure::new(format!("{node:?} is not HOST or HOST:PORT")))?;
        Ok((Arc::from(host), port))
    };
    nodes.iter().map(address).collect()
}

/// Trusts the authorities in `ca_file`, or those of the system.
pub(crate) fn trust(ca_file: Option<&Path>) -> Result<Trust, Failure> {
    Ok(match ca_file {
        Some(file) => Trust::Authorities(parse_authorities(&read_texts(&[file.to_owned()])?)?),
        None => Trust::System,
    })
}

pub(crate) fn run(args: &DeliveryArgs) -> Done {
    let config = DeliveryConfig::read(&args.config)?;
    logging::start(&config.log)?;
    leave_no_core_file()?;
    let DeliveryConfig { nodes, certificate_file, key_file, ca_file, .. } = config;
    let nodes = addresses(&nodes)?;
    if nodes.is_empty() {
        return Err(Failure::new(format!("{} names no nodes", args.config.display())));
    }
    let trust = trust(ca_file.as_deref())?;
    let shown = Arc::new(ServerCertificate::read(&certificate_file, &key_file)?);
    let key = key_fingerprint(&CertificateDer::from_pem_file(&certificate_file)?);
    let key = key.ok_or_else(|| {
        Failure::new(format!("{} holds no certificate", certificate_file.display()))
    })?;
    let tls = mutual_tls_client(&trust, Some(shown.clone()))?;
    small_runtime()?.block_on(async {
        let mut signal = StopSignal::new()?;
        let stop = CancellationToken::new();
        let key = HEXLOWER.encode(&key);
        tracing::info!(key, "delivering");
        let serving = tokio::spawn(relay(RelayConfig { nodes, tls }, stop.clone()));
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
