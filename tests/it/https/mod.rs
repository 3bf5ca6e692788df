//! The cluster's certificate for HTTPS, as clients see it at real nodes.

mod acme;
mod corporate_network;
mod pebble;
mod private_ca;
mod upload;

use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::time::Instant;

use data_encoding::HEXLOWER;
use rustls::ClientConnection;
use rustls::pki_types::CertificateDer;
use serde_json::Value;
use watchword_core::directory::Trust;
use watchword_keys::certificate::fingerprint;
use watchword_keys::tls::tls_client;

use crate::harness::{DEADLINE, Directory, Node, may_look_again};

/// The name at which people reach the nodes.
const NAME: &str = "mfa.example.org";

/// Makes the node serve HTTPS without certificate files. `rest` continues the section.
fn without_files(directory: Directory, rest: &str) -> Directory {
    let file = std::fs::read_to_string(directory.config()).expect("its file");
    directory.write_file(
        "watchword.toml",
        &format!("{file}\n[https]\nlisten = \"127.0.0.1:0\"\n{rest}\n"),
    );
    directory
}

/// Starts one such node.
fn start(rest: &str) -> Node {
    let directory = without_files(Directory::for_peers(), rest);
    directory.cli(&["init"]).done();
    directory.serve()
}

fn show(node: &Node) -> Value {
    node.cli(&["certificate", "show", "--format", "json"]).json()
}

/// Trusts the authority whose certificate is in `pem`.
fn authority(pem: &str) -> Trust {
    Trust::Authorities(
        watchword_keys::tls::parse_authorities(&[pem.to_owned()]).expect("an authority"),
    )
}

/// The chain that a client with `trust` gets for [`NAME`]. `None`: it refuses the chain.
fn handshake(address: SocketAddr, trust: &Trust) -> Option<Vec<CertificateDer<'static>>> {
    let config = Arc::new(tls_client(trust).expect("TLS"));
    let mut client = ClientConnection::new(config, NAME.try_into().expect("a name")).expect("TLS");
    let mut stream = TcpStream::connect(address).expect("it listens");
    stream.set_read_timeout(Some(DEADLINE)).expect("a time-out");
    while client.is_handshaking() {
        client.complete_io(&mut stream).ok()?;
    }
    Some(client.peer_certificates()?.to_vec())
}

/// Whether a client that knows only this fingerprint, of a certificate or of a key, accepts the port.
fn is_pinned(address: SocketAddr, digest: &Value) -> bool {
    let digest = HEXLOWER.decode(digest.as_str().expect("a text").as_bytes()).expect("hexadecimal");
    let trust = Trust::Fingerprints([<[u8; 32]>::try_from(digest).expect("SHA-256")].into());
    handshake(address, &trust).is_some()
}

/// Waits until a client with `trust` accepts the node, and gets the certificate with this digest.
/// Returns the chain.
fn wait_until_shown(node: &Node, trust: &Trust, digest: &Value) -> Vec<CertificateDer<'static>> {
    let begun = Instant::now();
    loop {
        let chain = handshake(https(node), trust);
        if let Some(chain) = chain.filter(|it| *digest == HEXLOWER.encode(&fingerprint(&it[0]))) {
            return chain;
        }
        assert!(may_look_again(begun), "it never shows {digest}\n{}", node.process());
    }
}

fn https(node: &Node) -> SocketAddr {
    node.https.expect("it serves HTTPS")
}

/// The actions in the audit that are about the certificate.
fn audited(node: &Node) -> Vec<String> {
    let audit = node.cli(&["audit", "--format", "json"]).json();
    let actions = audit.as_array().expect("a list").iter().filter_map(|it| it["action"].as_str());
    actions.filter_map(|action| action.strip_prefix("certificate.")).map(str::to_owned).collect()
}
