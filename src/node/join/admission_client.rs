//! The admission of a cluster, as a node that wants to join uses it: one connection that shows a
//! token.

use std::io;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use hyper_util::rt::TokioIo;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{CertificateError, ClientConfig, RootCertStore};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::Status;
use tonic::transport::{Channel, Endpoint, Uri};
use watchword_cluster::{ConnectionMark, is_witness_certificate, verify_ignoring_dates};
use watchword_proto::admission_client::AdmissionClient;
use watchword_proto::{JoinAnswer, JoinRequest};

use watchword_keys::certificate::{self, proofs_of_possession};
use watchword_keys::pki::{HASH_BYTES, PkiError, Token};
use watchword_keys::proof_of_possession::Claim;

/// How long the connection, and the answer, may take each.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Why the admission cannot be asked.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The token is invalid.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// TLS cannot be set up.
    #[error(transparent)]
    Tls(#[from] rustls::Error),
    /// Nobody answers.
    #[error(transparent)]
    Connect(#[from] io::Error),
    /// Something else answers: another port of a node, another cluster, or another program.
    #[error(
        "this address is not the peer port of a node in the join token's cluster; check [peers] \
         listen in that node's configuration file"
    )]
    Foreign,
    /// A witness answers. Nothing that it says about an admission may be believed.
    #[error("cannot join through a witness; specify the address of a full node")]
    Witness,
    /// HTTP/2 does not begin.
    #[error(transparent)]
    Begin(#[from] tonic::transport::Error),
}

/// A connection to a node that can admit.
#[derive(Debug)]
pub struct AdmissionChannel {
    client: AdmissionClient<Channel>,
    token: Vec<u8>,
    authority: [u8; HASH_BYTES],
    connection: ConnectionMark,
}

impl AdmissionChannel {
    /// Connects to the node at `address`, which must belong to the cluster of `token`.
    ///
    /// # Errors
    /// When it does not, or does not answer.
    pub async fn knock(address: &str, token: &Token) -> Result<Self, ConnectError> {
        let public_key = token.key()?.public_key();
        let config = Arc::new(client(token)?);
        let connecting = tokio::time::timeout(TIMEOUT, connect(address, config));
        let stream = connecting.await.map_err(|_| io::Error::from(io::ErrorKind::TimedOut))??;
        let shown = stream.get_ref().1.peer_certificates().and_then(|chain| chain.first());
        if shown.is_some_and(is_witness_certificate) {
            return Err(ConnectError::Witness);
        }
        let connection = ConnectionMark::of(stream.get_ref().1)?;
        let channel = Endpoint::from_static("http://peer")
            .timeout(TIMEOUT)
            .connect_with_connector(SingleConnection(Some(stream)))
            .await?;
        let client = AdmissionClient::new(channel);
        Ok(Self { client, token: public_key, authority: token.authority_hash(), connection })
    }

    /// Makes the claim of a node that asks here with this key.
    pub fn claim<'a>(&'a self, public_key: &'a [u8]) -> Claim<'a> {
        Claim {
            token: &self.token,
            authority: self.authority,
            connection: self.connection.0,
            public_key,
        }
    }

    /// Asks for a place in the cluster.
    ///
    /// # Errors
    /// When the cluster refuses.
    pub async fn ask(mut self, request: JoinRequest) -> Result<JoinAnswer, Status> {
        Ok(self.client.join(request).await?.into_inner())
    }

    /// Asks for a place as a witness.
    ///
    /// # Errors
    /// When the cluster refuses.
    pub async fn ask_as_witness(mut self, request: JoinRequest) -> Result<JoinAnswer, Status> {
        Ok(self.client.join_as_witness(request).await?.into_inner())
    }
}

async fn connect(
    address: &str,
    config: Arc<ClientConfig>,
) -> Result<TlsStream<TcpStream>, ConnectError> {
    let stream = TcpStream::connect(address).await?;
    // The name is not known yet; the authority is what counts.
    let name = ServerName::try_from("node").map_err(io::Error::other)?;
    TlsConnector::from(config).connect(name, stream).await.map_err(|error| {
        let is_foreign = error.kind() == io::ErrorKind::UnexpectedEof
            || error.get_ref().is_some_and(|cause| cause.is::<rustls::Error>());
        if !is_foreign {
            return error.into();
        }
        tracing::debug!(%error, address, "the server at this address is not a node of the cluster");
        ConnectError::Foreign
    })
}

/// A TLS client that shows the token and trusts only its cluster.
fn client(token: &Token) -> Result<ClientConfig, ConnectError> {
    let provider = certificate::provider();
    let (certificate, key) = token.certificate().map_err(ConnectError::Pki)?;
    let key = PrivateKeyDer::Pkcs8(key.pkcs8().to_vec().into());
    let token: Token = token.text().parse().map_err(ConnectError::Pki)?;
    let verifier = Arc::new(AuthorityVerifier { token, provider: provider.clone() });
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(ConnectError::Tls)?
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_client_auth_cert(vec![certificate], key)
        .map_err(ConnectError::Tls)?;
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(config)
}

/// Accepts a certificate that was signed by the authority whose hash the token holds, whatever node
/// it names.
#[derive(Debug)]
struct AuthorityVerifier {
    token: Token,
    provider: Arc<rustls::crypto::CryptoProvider>,
}

impl ServerCertVerifier for AuthorityVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let refused = || rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer);
        let authority = intermediates.iter().find(|one| self.token.is_of(one));
        let authority = authority.ok_or_else(refused)?.clone().into_owned();
        let mut roots = RootCertStore::empty();
        roots.add(authority)?;
        let verifier =
            WebPkiServerVerifier::builder_with_provider(Arc::new(roots), self.provider.clone())
                .build()
                .map_err(|_| refused())?;
        let certificate = webpki::EndEntityCert::try_from(end_entity).map_err(|_| refused())?;
        let name = certificate.valid_dns_names().next().ok_or_else(refused)?.to_owned();
        let name = ServerName::try_from(name).map_err(|_| refused())?;
        verify_ignoring_dates(now, |time| {
            verifier.verify_server_cert(end_entity, &[], &name, ocsp_response, time)
        })
    }

    proofs_of_possession!();
}

/// The connection, handed out once: a signature for it is valid for no other connection.
struct SingleConnection(Option<TlsStream<TcpStream>>);

impl tower_service::Service<Uri> for SingleConnection {
    type Response = TokioIo<TlsStream<TcpStream>>;
    type Error = io::Error;
    type Future = std::future::Ready<io::Result<Self::Response>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, _: Uri) -> Self::Future {
        let stream = self.0.take().map(TokioIo::new);
        std::future::ready(stream.ok_or_else(|| io::ErrorKind::ConnectionAborted.into()))
    }
}
