//! A witness as a program: how it joins, what its host can do, and what it never gets.

mod calls;
mod commands;
mod joining;
mod search;
mod secrecy;
mod tap;

use std::sync::Arc;

use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use tokio::net::TcpStream;
use tokio::runtime::{Builder, Runtime};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use watchword_keys::certificate::provider;
use watchword_keys::identity::Identity;

use crate::harness::{Directory, Node, Witness};

/// Starts the first node of a cluster in `directory`.
fn founder(directory: Directory) -> Node {
    directory.cli(&["init"]).done();
    directory.serve()
}

/// Starts two full nodes and a witness, all of which vote.
fn two_and_a_witness() -> ([Node; 2], Witness) {
    let first = founder(Directory::for_peers());
    let second = Directory::for_peers().join(&first, &first.token(&[]));
    let witness = Directory::for_witness().join_as_witness(&first, &[]);
    first.wait_for_voters(3);
    ([first, second], witness)
}

fn runtime() -> Runtime {
    Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime")
}

fn witness_identity(directory: &Directory) -> Identity {
    Identity::load_witness(&directory.path("data")).expect("its identity")
}

fn roots(identity: &Identity) -> Arc<RootCertStore> {
    let mut roots = RootCertStore::empty();
    roots.add(identity.authority.clone()).expect("an authority");
    Arc::new(roots)
}

fn credentials(identity: &Identity) -> (Vec<CertificateDer<'static>>, PrivateKeyDer<'static>) {
    let chain = vec![identity.certificate.clone(), identity.authority.clone()];
    (chain, PrivateKeyDer::Pkcs8(identity.key.pkcs8().to_vec().into()))
}

/// Connects to the node `to` at `address`, as the node `from`.
async fn connect(
    from: &Identity,
    to: &Identity,
    address: &str,
) -> anyhow::Result<TlsStream<TcpStream>> {
    let (chain, key) = credentials(from);
    let mut config = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots(from))
        .with_client_auth_cert(chain, key)?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    let certificate = webpki::EndEntityCert::try_from(&to.certificate).expect("a certificate");
    let name = certificate.valid_dns_names().next().expect("a name").to_owned();
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    Ok(TlsConnector::from(Arc::new(config)).connect(ServerName::try_from(name)?, stream).await?)
}
