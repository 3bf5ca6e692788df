//! Connections between nodes: TLS 1.3, and who is at the other end.
//!
//! Both sides prove who they are with certificates of the cluster's own authority, which name the
//! cluster, the node and its kind. So a connection to the wrong node, or to another cluster, fails.
//! The one exception is a node that wants to join: it has no certificate yet and proves that it
//! holds a join token. That gives it access to the admission, and to nothing else.

use std::fmt;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use arc_swap::ArcSwap;
use rustls::client::WebPkiServerVerifier;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::WebPkiClientVerifier;
use rustls::server::danger::ClientCertVerifier;
use rustls::{ClientConfig, ConnectionCommon, RootCertStore, ServerConfig};
use tokio_rustls::{TlsConnector, client};
use watchword_base::compiled_here;
use watchword_core::id::{ClusterId, TokenId};
use webpki::EndEntityCert;

use crate::peer::cert_verifier::PeerCertVerifier;
use crate::peer::member_tls::{MemberTls, node_of};
use crate::peer::reverse::{self, Link};
use crate::peer::socket::{BoxedStream, Net, Tcp};
use crate::raft_types::NodeId;
use crate::witness::kind::{NodeKind, ProvedKinds};

/// Every name in the cluster's certificates ends so. It is never looked up.
const DOMAIN: &str = "watchword";
/// The name of a witness begins so.
const WITNESS: &str = "witness-";
const ALPN: &[u8] = b"h2";
/// The label under which the mark of a connection is exported (RFC 8446 section 7.5).
const MARK_LABEL: &[u8] = b"EXPORTER-watchword-connection";

/// The key and certificates with which a node proves its identity.
pub struct Credentials {
    /// The cluster.
    pub cluster: ClusterId,
    /// The node.
    pub node: NodeId,
    /// The certificate of the cluster's authority.
    pub authority: CertificateDer<'static>,
    /// The node's certificate; its name is [`node_name`] or [`witness_name`].
    pub certificate: CertificateDer<'static>,
    /// Its private key.
    pub key: PrivateKeyDer<'static>,
}

impl fmt::Debug for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Credentials").field("node", &self.node).finish_non_exhaustive()
    }
}

/// Returns the name in the certificate of `node` of `cluster`.
pub fn node_name(cluster: ClusterId, node: NodeId) -> String {
    format!("node-{node}.{cluster}.{DOMAIN}")
}

/// Returns the only name in the certificate of the witness `node` of `cluster`. Code that expects a
/// [`node_name`] refuses it, also in earlier releases.
pub fn witness_name(cluster: ClusterId, node: NodeId) -> String {
    format!("{WITNESS}{node}.{cluster}.{DOMAIN}")
}

/// Whether `certificate` is that of a witness. Code that trusts the cluster's authority outside the
/// peer port must refuse it: the authority has signed it, but its holder is not trusted.
pub fn is_witness_certificate(certificate: &CertificateDer<'_>) -> bool {
    EndEntityCert::try_from(certificate).is_ok_and(|certificate| {
        certificate
            .valid_dns_names()
            .any(|name| name.starts_with(WITNESS) && name.ends_with(DOMAIN))
    })
}

/// Returns the name in the certificate of a node of either kind.
pub(crate) fn name_of(cluster: ClusterId, (node, kind): (NodeId, NodeKind)) -> String {
    match kind {
        NodeKind::Full => node_name(cluster, node),
        NodeKind::Witness => witness_name(cluster, node),
    }
}

/// The inverse of [`name_of`].
pub(crate) fn named_node(cluster: ClusterId, name: &str) -> Option<(NodeId, NodeKind)> {
    let (_, node) = name.split_once('.')?.0.split_once('-')?;
    let node = node.parse().ok()?;
    let candidates = [(node, NodeKind::Full), (node, NodeKind::Witness)];
    candidates.into_iter().find(|candidate| name_of(cluster, *candidate) == name)
}

/// The caller of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller {
    /// A full node with a certificate of this cluster.
    Node(NodeId),
    /// A witness with a certificate of this cluster.
    Witness(NodeId),
    /// A host with a join token.
    Token(Bearer),
}

/// A caller that holds a token, and its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bearer {
    /// The token.
    pub token: TokenId,
    /// The connection.
    pub connection: ConnectionMark,
    /// The address that it comes from.
    pub source: IpAddr,
}

/// A value that only the two ends of one TLS connection know, and that no other connection has. A
/// signature over it proves that the signer is at the other end now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ConnectionMark(pub [u8; 32]);

impl fmt::Debug for ConnectionMark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ConnectionMark(..)")
    }
}

impl ConnectionMark {
    /// The mark of a connection whose handshake is done.
    ///
    /// # Errors
    /// Before that.
    pub fn of<Data>(connection: &ConnectionCommon<Data>) -> Result<Self, rustls::Error> {
        connection.export_keying_material([0; 32], MARK_LABEL, None).map(Self)
    }
}

/// The credentials are invalid.
#[derive(Debug, thiserror::Error)]
pub enum TransportError {
    /// TLS does not accept them.
    #[error("invalid node certificate or private key")]
    Tls(#[from] rustls::Error),
    /// The authority's certificate is invalid.
    #[error("invalid cluster CA certificate")]
    Authority(#[source] rustls::server::VerifierBuilderError),
}

/// How this node reaches others, and what it shows to those who reach it. Clones share it.
#[derive(Clone)]
pub struct Transport {
    net: Arc<dyn Net>,
    cluster: ClusterId,
    members: Arc<dyn ClientCertVerifier>,
    tls: Arc<ArcSwap<Tls>>,
    kinds: ProvedKinds,
}

struct Tls {
    /// For calls.
    client: Arc<ClientConfig>,
    /// For offers and relays.
    link: Arc<ClientConfig>,
    certificate: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

impl fmt::Debug for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transport").field("cluster", &self.cluster).finish_non_exhaustive()
    }
}

impl Transport {
    /// A transport of the node that `credentials` are of, over TCP.
    ///
    /// # Errors
    /// When they are invalid.
    pub fn new(credentials: Credentials) -> Result<Self, TransportError> {
        Self::over(Arc::new(Tcp), credentials)
    }

    /// A transport over another network than the real one.
    ///
    /// # Errors
    /// As [`Transport::new`].
    pub fn over(net: Arc<dyn Net>, credentials: Credentials) -> Result<Self, TransportError> {
        let mut roots = RootCertStore::empty();
        roots.add(credentials.authority.clone())?;
        let roots = Arc::new(roots);
        let members = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider())
            .build()
            .map_err(TransportError::Authority)?;
        let peers = WebPkiServerVerifier::builder_with_provider(roots, provider())
            .build()
            .map_err(TransportError::Authority)?;
        let cluster = credentials.cluster;
        let tls = Arc::new(ArcSwap::from_pointee(Tls::new(peers, credentials)?));
        Ok(Self { net, cluster, members, tls, kinds: ProvedKinds::default() })
    }

    /// Shows `credentials` from the next connection on. Existing connections stay.
    ///
    /// # Errors
    /// When they are invalid; then nothing changes.
    pub fn renew(&self, credentials: Credentials) -> Result<(), TransportError> {
        let renewed = Self::over(self.net.clone(), credentials)?;
        self.tls.store(renewed.tls.load_full());
        Ok(())
    }

    /// Returns the certificates that this node shows to the others: its own, and the one of the
    /// cluster's authority.
    pub(crate) fn certificates(&self) -> Vec<CertificateDer<'static>> {
        self.tls.load().certificate.clone()
    }

    /// Connects to `address`, without TLS yet.
    pub(crate) async fn dial(&self, address: &str) -> io::Result<BoxedStream> {
        self.net.connect(address).await
    }

    /// Makes the handshake with `node` on `stream`, and notes its kind.
    pub(crate) async fn secure(
        &self,
        stream: BoxedStream,
        node: NodeId,
    ) -> io::Result<client::TlsStream<BoxedStream>> {
        let config = self.tls.load().client.clone();
        self.shake(config, stream, node).await
    }

    /// The same, for a connection that this node offers to `node`, or wants it to relay.
    pub(crate) async fn secure_link(&self, stream: BoxedStream, node: NodeId) -> io::Result<Link> {
        let config = self.tls.load().link.clone();
        self.shake(config, stream, node).await.map(Link::new)
    }

    async fn shake(
        &self,
        config: Arc<ClientConfig>,
        stream: BoxedStream,
        node: NodeId,
    ) -> io::Result<client::TlsStream<BoxedStream>> {
        let name = ServerName::try_from(node_name(self.cluster, node)).map_err(io::Error::other)?;
        let stream = TlsConnector::from(config).connect(name, stream).await?;
        self.kinds.note(node, self.node_behind(&stream)?.1)?;
        Ok(stream)
    }

    /// Returns the member of this cluster that answers at `address`.
    ///
    /// # Errors
    /// When none does.
    #[compiled_here]
    pub async fn identify(&self, address: &str) -> io::Result<NodeId> {
        // TLS needs a name. `MemberTls` checks the name in the certificate in its place.
        let name = ServerName::try_from(DOMAIN).map_err(io::Error::other)?;
        let stream = self.net.connect(address).await?;
        let connector = TlsConnector::from(self.tls.load().client.clone());
        Ok(self.node_behind(&connector.connect(name, stream).await?)?.0)
    }

    /// Returns the node at the other end of `stream`.
    fn node_behind(
        &self,
        stream: &client::TlsStream<BoxedStream>,
    ) -> io::Result<(NodeId, NodeKind)> {
        let shown = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
        let node = shown.and_then(|shown| node_of(self.cluster, shown));
        node.ok_or_else(|| {
            io::Error::other("the address does not belong to a node of this cluster")
        })
    }

    /// Whether `node` answers at `address`, as far as the handshake.
    ///
    /// # Errors
    /// When it does not, or is another node, or does not know this one.
    #[compiled_here]
    pub async fn reaches(&self, address: &str, node: NodeId) -> io::Result<()> {
        use tokio::io::AsyncReadExt;
        let mut stream = self.secure(self.dial(address).await?, node).await?;
        // TLS 1.3: a refusal of our certificate comes after our side of the handshake is done. A
        // server that takes it sends HTTP/2's settings.
        stream.read_u8().await.map(drop)
    }

    /// The kinds of the nodes that it has reached.
    pub(crate) fn kinds(&self) -> &ProvedKinds {
        &self.kinds
    }

    /// The cluster whose members it connects.
    pub(crate) fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Returns the verifier for the certificates of members, dates included.
    pub(crate) fn members(&self) -> Arc<dyn ClientCertVerifier> {
        self.members.clone()
    }

    /// Makes the TLS configuration of the peer port.
    pub(crate) fn server(
        &self,
        doorman: Arc<dyn ClientCertVerifier>,
    ) -> Result<ServerConfig, rustls::Error> {
        let tls = self.tls.load();
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_client_cert_verifier(doorman)
            .with_single_cert(tls.certificate.clone(), tls.key.clone_key())?;
        config.alpn_protocols = vec![ALPN.to_vec(), reverse::ALPN.to_vec()];
        Ok(config)
    }
}

impl Tls {
    fn new(
        peers: Arc<WebPkiServerVerifier>,
        credentials: Credentials,
    ) -> Result<Self, rustls::Error> {
        // The authority's certificate goes along: a node that wants to join knows only its hash.
        let certificate = vec![credentials.certificate, credentials.authority];
        let key = credentials.key;
        let verifier = MemberTls::new(credentials.cluster, PeerCertVerifier(peers));
        let mut client = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_client_auth_cert(certificate.clone(), key.clone_key())?;
        let mut link = client.clone();
        client.alpn_protocols = vec![ALPN.to_vec()];
        link.alpn_protocols = vec![reverse::ALPN.to_vec()];
        Ok(Self { client: Arc::new(client), link: Arc::new(link), certificate, key })
    }
}

/// The only provider of cryptography.
fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}
