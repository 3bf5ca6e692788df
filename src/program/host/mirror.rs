//! `mirror`: keeps a copy of the encrypted backups on a host that has no node and no key.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use clap::{Args, value_parser};
use watchword_api::Client;
use watchword_cli::client::transport::{Endpoint, HttpTransport};
use watchword_cli::client::trust::NodeTrustArgs;
use watchword_cli::{Done, Failure, small_runtime};
use watchword_keys::SecretFile;
use watchword_mirror::{Mirror, Source, Store};
use watchword_node::config::LogConfig;
use watchword_node::{StopSignal, logging};

/// The longest answer that a node may send. It fits a list of 100,000 files.
const ANSWER_BYTES_MAX: usize = 16 * 1024 * 1024;

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword mirror /var/lib/watchword-mirror --url \
                        https://mfa1.example.org,https://mfa2.example.org --key-file mirror.key\n\n\
                        Run this command as a service on a host that is administered separately. \
                        The cluster cannot change or delete the copies, and the mirror cannot \
                        decrypt them. To create the API key, run on a node: watchword \
                        backup-schedule add-mirror NAME")]
pub(crate) struct MirrorArgs {
    /// Directory for the copies
    directory: PathBuf,
    /// HTTPS addresses of the nodes, separated by commas; the mirror fails over between them
    #[arg(long = "url", value_name = "URL", required = true, value_delimiter = ',')]
    urls: Vec<String>,
    /// File containing the mirror's API key, readable only by its owner
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    /// Days to keep each copy; only time in which new backups arrive counts
    #[arg(long, value_name = "DAYS", default_value_t = 8, value_parser = value_parser!(u16).range(1..))]
    keep_days: u16,
    /// Size limit of the directory in GB [default: half of its disk]
    #[arg(long, value_name = "GB", value_parser = value_parser!(u32).range(1..))]
    max_gb: Option<u32>,
    #[command(flatten)]
    trust: NodeTrustArgs,
}

pub(crate) fn run(args: &MirrorArgs) -> Done {
    let key = SecretFile::read(&args.key_file)?.passphrase()?;
    if key.is_empty() {
        return Err(Failure::new(format!("{} contains no API key", args.key_file.display())));
    }
    let trust = args.trust.read()?.parse()?;
    let mut sources = Vec::new();
    for url in &args.urls {
        let endpoint = Endpoint::https(url.trim(), &trust)?;
        let journal = client(endpoint.clone(), &key);
        sources.push(Source { url: url.clone(), journal, files: client(endpoint, &key) });
    }
    let bytes_max = args.max_gb.map(|gb| u64::from(gb) * 1_000_000_000);
    let store = Arc::new(Store::open(&args.directory, bytes_max)?);
    let keep = Duration::from_hours(24 * u64::from(args.keep_days));
    let mirror = Mirror { store, sources, keep };
    logging::start(&LogConfig::default())?;
    small_runtime()?.block_on(async {
        let mut signal = StopSignal::new()?;
        tracing::info!(directory = %args.directory.display(), "mirroring the backups");
        tokio::select! {
            () = mirror.run() => {}
            signal = signal.received() => tracing::info!(signal, "stopping"),
        }
        Ok(())
    })
}

fn client(endpoint: Endpoint, key: &str) -> Client<HttpTransport> {
    Client::new(HttpTransport::unconnected(endpoint).with_limit(ANSWER_BYTES_MAX)).with_secret(key)
}
