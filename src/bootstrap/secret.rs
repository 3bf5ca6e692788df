//! The bootstrap secret, and the TLS connections on which both ends prove that they know it.
//!
//! All nodes derive the same Ed25519 key from the secret, and accept only that key from each other.

use std::collections::BTreeSet;
use std::sync::Arc;

use aws_lc_rs::hmac;
use rustls::client::danger::{ServerCertVerified, ServerCertVerifier};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, ClientConfig, DistinguishedName, ServerConfig};
use watchword_keys::certificate::{self, proofs_of_possession};
use watchword_keys::pki::{PkiError, PrivateKey};

/// The name of the protocol, by which the peer port tells it from the cluster's own.
pub const ALPN: &[u8] = b"watchword-bootstrap/1";
const KEY_LABEL: &[u8] = b"watchword bootstrap key 1";
/// Anybody who can connect sees the public key, and can test guesses against it at home.
const CHARACTERS_MIN: usize = 32;
/// A random secret has nearly as many different runs of three characters as it has characters.
const DIFFERENT_RUNS_MIN: usize = 24;

/// The TLS configurations that follow from a bootstrap secret.
#[derive(Clone)]
pub struct Secret {
    pub(crate) client: Arc<ClientConfig>,
    pub(crate) server: Arc<ServerConfig>,
    public_key: Vec<u8>,
}

impl PartialEq for Secret {
    fn eq(&self, other: &Self) -> bool {
        self.public_key == other.public_key
    }
}

/// Why a secret cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// It could be guessed.
    #[error(
        "the bootstrap secret must have at least {CHARACTERS_MIN} random characters; generate one \
         with: openssl rand -hex 32"
    )]
    Weak,
    /// The key or its certificate cannot be made.
    #[error(transparent)]
    Pki(#[from] PkiError),
    /// TLS does not accept them.
    #[error(transparent)]
    Tls(#[from] rustls::Error),
}

impl Secret {
    /// Reads the content of the secret's file. White space around it does not count, because tools
    /// disagree about the last line break.
    ///
    /// # Errors
    /// When it is too short or repeats itself.
    pub fn parse(content: &[u8]) -> Result<Self, SecretError> {
        let secret = content.trim_ascii();
        let runs: BTreeSet<&[u8]> = secret.windows(3).collect();
        if secret.len() < CHARACTERS_MIN || runs.len() < DIFFERENT_RUNS_MIN {
            return Err(SecretError::Weak);
        }
        let seed = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), KEY_LABEL);
        let key = PrivateKey::from_seed(seed.as_ref().try_into().map_err(|_| PkiError::Key)?)?;
        let chain = vec![key.self_signed()?];
        let private = PrivateKeyDer::Pkcs8(key.pkcs8().to_vec().into());
        let provider = certificate::provider();
        let same = Arc::new(SameKey { public_key: key.public_key(), provider: provider.clone() });
        let mut client = ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(same.clone())
            .with_client_auth_cert(chain.clone(), private.clone_key())?;
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13])?
            .with_client_cert_verifier(same)
            .with_single_cert(chain, private)?;
        client.alpn_protocols = vec![ALPN.to_vec()];
        server.alpn_protocols = vec![ALPN.to_vec()];
        server.send_tls13_tickets = 0;
        Ok(Self {
            client: Arc::new(client),
            server: Arc::new(server),
            public_key: key.public_key(),
        })
    }
}

/// Accepts any certificate for our own key. The handshake proves that the other end holds it.
#[derive(Debug)]
struct SameKey {
    public_key: Vec<u8>,
    provider: Arc<CryptoProvider>,
}

impl SameKey {
    fn check(&self, shown: &CertificateDer<'_>) -> Result<(), rustls::Error> {
        let is_ours = webpki::EndEntityCert::try_from(shown)
            .is_ok_and(|shown| *shown.subject_public_key_info() == *self.public_key);
        if is_ours { Ok(()) } else { Err(CertificateError::UnknownIssuer.into()) }
    }
}

impl ServerCertVerifier for SameKey {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.check(shown).map(|()| ServerCertVerified::assertion())
    }

    proofs_of_possession!();
}

impl ClientCertVerifier for SameKey {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        shown: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.check(shown).map(|()| ClientCertVerified::assertion())
    }

    proofs_of_possession!();
}

#[cfg(test)]
mod tests {
    use tokio_rustls::{TlsAcceptor, TlsConnector};

    use super::*;

    const ONE: &[u8] = b"3f9a1c07e5b2d8460a7c91e3b5f2d408";
    const OTHER: &[u8] = b"3f9a1c07e5b2d8460a7c91e3b5f2d409";

    #[test]
    fn a_short_or_repetitive_secret_is_refused() {
        for weak in ["", "correct horse", &"a".repeat(64), &"changeme".repeat(8)] {
            assert!(matches!(Secret::parse(weak.as_bytes()), Err(SecretError::Weak)), "{weak}");
        }
    }

    async fn is_accepted(client: Arc<ClientConfig>, server: &[u8]) -> bool {
        let server = Secret::parse(server).expect("a secret").server;
        let (near, far) = tokio::io::duplex(16_384);
        let name = ServerName::try_from("node").expect("a name");
        let connecting = TlsConnector::from(client).connect(name, near);
        let (_, accepted) = tokio::join!(connecting, TlsAcceptor::from(server).accept(far));
        accepted.is_ok()
    }

    #[tokio::test]
    async fn each_end_must_know_the_secret() {
        let [one, other] = [ONE, OTHER].map(|it| Secret::parse(it).expect("a secret").client);
        assert!(is_accepted(one.clone(), &[ONE, b"\r\n"].concat()).await);
        assert!(!is_accepted(one.clone(), OTHER).await);

        // It trusts the server, as a stranger would, but has no proof of its own.
        let mut stranger = ClientConfig::clone(&one);
        stranger.client_auth_cert_resolver = other.client_auth_cert_resolver.clone();
        assert!(!is_accepted(Arc::new(stranger), ONE).await);
    }
}
