//! Records what nodes say to each other inside TLS.
//!
//! A relay stands at the advertised address of each node. The test has the private keys of its own
//! nodes, so the relay takes a connection as that node, and passes it on as the caller.

use std::fs;
use std::sync::{Arc, Mutex};

use anyhow::Context;
use rustls::ServerConfig;
use rustls::server::WebPkiClientVerifier;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, split};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio_rustls::TlsAcceptor;
use watchword_keys::certificate::provider;
use watchword_keys::identity::Identity;

use super::{connect, credentials, roots, runtime};
use crate::harness::Directory;

/// The relays. They end when this is dropped.
pub(super) struct Tap {
    runtime: Runtime,
    shared: Arc<Mutex<Tapped>>,
}

#[derive(Default)]
struct Tapped {
    /// Each node, with the address at which it really listens.
    nodes: Vec<(String, Arc<Identity>)>,
    /// Each direction of each connection, with the nodes at its ends.
    streams: Vec<([u64; 2], Vec<u8>)>,
}

impl Tap {
    pub(super) fn new() -> Self {
        Self { runtime: runtime(), shared: Arc::default() }
    }

    /// Makes the node of `directory` advertise the address of a relay.
    pub(super) fn stand_before(&self, directory: &Directory) {
        let listener = self.runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("a port");
        let (relay, node) = (listener.local_addr().expect("an address"), directory.peers());
        let listen = format!("listen = \"{node}\"\n");
        let file = fs::read_to_string(directory.config()).expect("its file");
        let file = file.replacen(&listen, &format!("{listen}advertise = \"{relay}\"\n"), 1);
        directory.write_file("watchword.toml", &file);
        let shared = self.shared.clone();
        self.runtime.spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                // An error ends this connection, and the node connects again.
                tokio::spawn(pass_on(stream, node.clone(), shared.clone()));
            }
        });
    }

    /// Lets the relays act as the node of `directory`. Call this before the node starts.
    pub(super) fn learn(&self, directory: &Directory, identity: Identity) {
        let node = (directory.peers(), Arc::new(identity));
        self.shared.lock().expect("no task panics").nodes.push(node);
    }

    /// Returns each direction of the connections whose ends `selects` takes.
    pub(super) fn streams(&self, selects: impl Fn([u64; 2]) -> bool) -> Vec<Vec<u8>> {
        let tapped = self.shared.lock().expect("no task panics");
        let selected = tapped.streams.iter().filter(|(ends, _)| selects(*ends));
        selected.map(|(_, bytes)| bytes.clone()).collect()
    }
}

/// Passes one connection on to the node at `address`.
async fn pass_on(
    stream: TcpStream,
    address: String,
    shared: Arc<Mutex<Tapped>>,
) -> anyhow::Result<()> {
    let nodes = shared.lock().expect("no task panics").nodes.clone();
    let (_, node) = nodes.iter().find(|(at, _)| *at == address).context("it has not joined")?;
    let (chain, key) = credentials(node);
    let callers = WebPkiClientVerifier::builder_with_provider(roots(node), provider()).build()?;
    let mut config = ServerConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(callers)
        .with_single_cert(chain, key)?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    stream.set_nodelay(true)?;
    let incoming = TlsAcceptor::from(Arc::new(config)).accept(stream).await?;
    let shown = incoming.get_ref().1.peer_certificates().and_then(|chain| chain.first()).cloned();
    let caller = nodes.iter().find(|(_, one)| Some(&one.certificate) == shown.as_ref());
    let (_, caller) = caller.context("a stranger calls")?;
    let outgoing = connect(caller, node, &address).await?;
    let ((from_caller, to_caller), (from_node, to_node)) = (split(incoming), split(outgoing));
    let ends = [caller.node, node.node];
    tokio::select! {
        ended = record(from_caller, to_node, ends, &shared) => ended,
        ended = record(from_node, to_caller, ends, &shared) => ended,
    }
}

async fn record(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    ends: [u64; 2],
    shared: &Mutex<Tapped>,
) -> anyhow::Result<()> {
    let number = {
        let mut tapped = shared.lock().expect("no task panics");
        tapped.streams.push((ends, Vec::new()));
        tapped.streams.len() - 1
    };
    let mut buffer = vec![0; 64 * 1024];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }
        let bytes = &buffer[..length];
        shared.lock().expect("no task panics").streams[number].1.extend_from_slice(bytes);
        to.write_all(bytes).await?;
        to.flush().await?;
    }
}
