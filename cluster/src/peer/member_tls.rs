//! TLS with any member of the cluster, to find out which one answers at an address.
//!
//! Everywhere else a connection names the node that it is for.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use watchword_core::id::ClusterId;
use webpki::EndEntityCert;

use crate::peer::cert_verifier::PeerCertVerifier;
use crate::peer::transport::{named_node, node_name};
use crate::raft_types::NodeId;

/// Accepts the certificate of any member of one cluster.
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
pub(crate) fn node_of(cluster: ClusterId, certificate: &CertificateDer<'_>) -> Option<NodeId> {
    let certificate = EndEntityCert::try_from(certificate).ok()?;
    certificate.valid_dns_names().find_map(|name| named_node(cluster, name))
}

impl ServerCertVerifier for MemberTls {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let node = node_of(self.cluster, end_entity)
            .ok_or(Error::InvalidCertificate(CertificateError::NotValidForName))?;
        let name = ServerName::try_from(node_name(self.cluster, node))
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
