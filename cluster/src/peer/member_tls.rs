//! Verifies the member at the other end of a connection that this node makes.
//!
//! A connection names the node that it is for, but not its kind: only the certificate tells that.
//! A connection that names no node finds out which member answers at an address.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use watchword_core::id::ClusterId;
use webpki::EndEntityCert;

use crate::peer::cert_verifier::PeerCertVerifier;
use crate::peer::transport::{name_of, named_node};
use crate::raft_types::NodeId;
use crate::witness::kind::NodeKind;

/// Accepts the certificates of the members of one cluster.
#[derive(Debug)]
pub(crate) struct MemberTls {
    cluster: ClusterId,
    verifier: PeerCertVerifier,
}

impl MemberTls {
    /// Accepts the members of `cluster`, whose authority `verifier` trusts.
    pub(crate) fn new(cluster: ClusterId, verifier: PeerCertVerifier) -> Self {
        Self { cluster, verifier }
    }
}

/// Returns the node of `cluster` that `certificate` names. Other code checks who signed it.
pub(crate) fn node_of(
    cluster: ClusterId,
    certificate: &CertificateDer<'_>,
) -> Option<(NodeId, NodeKind)> {
    let certificate = EndEntityCert::try_from(certificate).ok()?;
    certificate.valid_dns_names().find_map(|name| named_node(cluster, name))
}

impl ServerCertVerifier for MemberTls {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        wanted: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let shown = node_of(self.cluster, end_entity);
        let node = match named_node(self.cluster, &wanted.to_str()) {
            Some(wanted) => shown.filter(|(node, _)| *node == wanted.0).unwrap_or(wanted),
            None => shown.ok_or(Error::InvalidCertificate(CertificateError::NotValidForName))?,
        };
        let name = ServerName::try_from(name_of(self.cluster, node))
            .map_err(|error| Error::General(error.to_string()))?;
        self.verifier.verify_server_cert(end_entity, intermediates, &name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.verifier.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.verifier.supported_verify_schemes()
    }
}
