//! Explains why a handshake with a server has failed, and what to do.

use std::io;

use data_encoding::HEXLOWER;
use rustls::pki_types::CertificateDer;
use rustls::{AlertDescription, CertificateError, Error, OtherError};

use crate::certificate::fingerprint;

/// A server's certificate that is not trusted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the server certificate {reason}. Its SHA-256 fingerprint is {fingerprint}; if the server's \
     administrator confirms it, {advice}"
)]
pub struct CertificateProblem {
    reason: String,
    fingerprint: String,
    advice: &'static str,
}

impl CertificateProblem {
    pub(super) fn new(
        certificate: &CertificateDer<'_>,
        error: &Error,
        advice: &'static str,
    ) -> Self {
        let fingerprint = HEXLOWER.encode(&fingerprint(certificate));
        Self { reason: reason(certificate, error), fingerprint, advice }
    }

    /// What is wrong with the certificate, such as "has expired".
    pub fn reason(&self) -> &str {
        &self.reason
    }

    /// The certificate's SHA-256 digest in hexadecimal.
    pub fn fingerprint(&self) -> &str {
        &self.fingerprint
    }

    /// Returns the problem of the certificate, if that is why a [`handshake`](super::handshake) has
    /// failed.
    pub fn behind(error: &io::Error) -> Option<Self> {
        error.get_ref()?.downcast_ref::<Self>().cloned()
    }
}

fn reason(certificate: &CertificateDer<'_>, error: &Error) -> String {
    const UNFIT: &str = "is malformed or invalid";
    let Error::InvalidCertificate(error) = error else { return UNFIT.to_owned() };
    let is_self_signed = webpki::EndEntityCert::try_from(certificate)
        .is_ok_and(|parsed| parsed.issuer() == parsed.subject());
    match error {
        // Only the comparison of fingerprints returns this error.
        CertificateError::ApplicationVerificationFailure => {
            "does not match any trusted fingerprint"
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => "has expired",
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "is not yet valid, or this host's clock is incorrect"
        }
        _ if is_self_signed => "is self-signed",
        CertificateError::UnknownIssuer => {
            "was issued by an untrusted CA, or the server did not send the intermediate \
             certificate"
        }
        CertificateError::BadSignature => {
            "has an invalid signature, or was signed with a key that is too short"
        }
        CertificateError::UnsupportedSignatureAlgorithmContext { .. }
        | CertificateError::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            "is signed with an unsupported algorithm, such as SHA-1"
        }
        CertificateError::InvalidPurpose | CertificateError::InvalidPurposeContext { .. } => {
            "is not valid for server authentication"
        }
        CertificateError::NotValidForNameContext { expected, presented }
            if !presented.is_empty() =>
        {
            let names: Vec<_> = presented.iter().map(|name| bare_name(name)).collect();
            return format!("was issued for {}, not {}", names.join(", "), expected.to_str());
        }
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
            "has no subject alternative name"
        }
        CertificateError::Other(OtherError(other)) => match other.downcast_ref::<webpki::Error>() {
            Some(webpki::Error::CaUsedAsEndEntity) => "is a CA certificate (CA:TRUE)",
            Some(webpki::Error::UnsupportedCertVersion) => {
                "is an obsolete X.509 version 1 certificate"
            }
            _ => UNFIT,
        },
        _ => UNFIT,
    }
    .to_owned()
}

/// The library lists names as `DnsName("a.example.org")` or `IpAddress(192.0.2.7)`.
fn bare_name(listed: &str) -> &str {
    listed.split_once('(').map_or(listed, |(_, name)| name.trim_matches(['"', ')']))
}

/// Replaces the library's text in the error of a handshake.
pub(super) fn explained(error: io::Error) -> io::Error {
    let kind = error.kind();
    let text = match error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) {
        Some(Error::Other(OtherError(other))) => {
            return match other.downcast_ref::<CertificateProblem>().cloned() {
                Some(problem) => io::Error::new(kind, problem),
                None => error,
            };
        }
        Some(Error::InvalidCertificate(_)) => {
            "the server did not prove possession of its certificate's private key; RSA keys \
             must be at least 2048 bits"
        }
        Some(Error::InvalidMessage(_)) => {
            "the server does not support TLS on this port; check the port, and whether the \
             server expects STARTTLS or no TLS"
        }
        Some(
            Error::PeerIncompatible(_)
            | Error::AlertReceived(
                AlertDescription::ProtocolVersion
                | AlertDescription::HandshakeFailure
                | AlertDescription::InsufficientSecurity,
            ),
        ) => {
            "the server rejected the TLS handshake; it must support TLS 1.3, or TLS 1.2 with \
             ECDHE and AES-GCM or ChaCha20. It may also require a client certificate"
        }
        None if kind == io::ErrorKind::UnexpectedEof => {
            "the server closed the connection during the TLS handshake; check that it has a \
             certificate and supports TLS 1.2 or later on this port"
        }
        _ => return error,
    };
    io::Error::new(kind, text)
}
