//! The certificate authority for the nodes of tests.

use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use watchword_core::id::ClusterId;

use super::members::CLUSTER;
use super::{Credentials, Transport, node_name};

/// An authority of a test.
pub(crate) struct Pki {
    issuer: Issuer<'static, KeyPair>,
    certificate: CertificateDer<'static>,
}

impl Pki {
    pub(crate) fn new() -> Self {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let mut params = CertificateParams::new([]).expect("parameters");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        let certificate = params.self_signed(&key).expect("a certificate").der().clone();
        Self { issuer: Issuer::new(params, key), certificate }
    }

    /// Credentials of `node`, for a key of its own.
    pub(crate) fn credentials(&self, cluster: ClusterId, node: u64) -> Credentials {
        self.certify(cluster, node, node_name(cluster, node))
    }

    /// The same, with this `name` in the certificate.
    pub(crate) fn certify(&self, cluster: ClusterId, node: u64, name: String) -> Credentials {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let params = CertificateParams::new([name]).expect("a name");
        let certificate = params.signed_by(&key, &self.issuer).expect("signed");
        Credentials {
            cluster,
            node,
            authority: self.certificate.clone(),
            certificate: certificate.der().clone(),
            key: PrivateKeyDer::Pkcs8(key.serialize_der().into()),
        }
    }

    /// How `node` reaches its peers.
    pub(crate) fn transport(&self, node: u64) -> Transport {
        Transport::new(self.credentials(CLUSTER, node)).expect("a transport")
    }
}
