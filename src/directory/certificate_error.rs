//! Explains why this node does not accept a server's certificate, and what to do.

use std::io;

use rustls::{CertificateError, Error};

/// A certificate that is not accepted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the server's certificate {0}")]
pub struct CertificateProblem(String);

impl CertificateProblem {
    /// Returns the problem of the certificate, if that is why TLS has failed.
    pub(crate) fn behind(error: &io::Error) -> Option<Self> {
        match error.get_ref()?.downcast_ref::<Error>()? {
            Error::InvalidCertificate(problem) => Some(Self(describe(problem))),
            _ => None,
        }
    }
}

fn describe(problem: &CertificateError) -> String {
    match problem {
        CertificateError::UnknownIssuer => {
            "is from an authority that is not trusted here: name the authority by --ca-file, or the \
             certificate by --fingerprint"
        }
        CertificateError::Expired | CertificateError::ExpiredContext { .. } => "has expired",
        CertificateError::NotValidYet | CertificateError::NotValidYetContext { .. } => {
            "is not valid yet: is this node's clock right?"
        }
        CertificateError::Revoked => "was revoked",
        // Only the verifier that compares fingerprints returns this error.
        CertificateError::ApplicationVerificationFailure => "matches none of the fingerprints",
        CertificateError::NotValidForName => "is for another name",
        CertificateError::NotValidForNameContext { expected, presented } => {
            let names = if presented.is_empty() { "no name".into() } else { presented.join(", ") };
            return format!("is for {names}, not for {}", expected.to_str());
        }
        // The library has no variant for this error.
        other if other.to_string().contains("CaUsedAsEndEntity") => {
            "is self-signed or a CA certificate: name it by --fingerprint"
        }
        other => return format!("is not valid: {other}"),
    }
    .to_owned()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rustls::OtherError;

    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("CaUsedAsEndEntity")]
    struct CaUsedAsEndEntity;

    #[test]
    fn each_problem_says_what_to_do() {
        let said = |problem| {
            let error =
                io::Error::new(io::ErrorKind::InvalidData, Error::InvalidCertificate(problem));
            CertificateProblem::behind(&error).expect("a certificate").to_string()
        };
        let self_signed = CertificateError::Other(OtherError(Arc::new(CaUsedAsEndEntity)));
        assert!(said(self_signed).contains("self-signed"));
        assert!(said(CertificateError::UnknownIssuer).contains("--ca-file"));
        assert_eq!(said(CertificateError::Expired), "the server's certificate has expired");
        assert_eq!(CertificateProblem::behind(&io::ErrorKind::TimedOut.into()), None);
    }
}
