//! Reads whom to trust as administrators write it: CA certificates in PEM, or fingerprints.

use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::{self, PemObject};
use watchword_core::directory::Trust;

/// How many hexadecimal digits the thumbprint has that Windows shows.
const SHA1_DIGITS: usize = 40;

/// Why CA certificates or fingerprints cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum TrustTextError {
    /// Both were given.
    #[error("specify either CA certificates or fingerprints, not both")]
    Both,
    /// A certificate is not valid PEM.
    #[error("invalid certificate: {0}")]
    Certificate(pem::Error),
    /// The texts hold no certificate.
    #[error("no PEM certificate found")]
    NoCertificate,
    /// A fingerprint has the length of a SHA-1 digest.
    #[error(
        "{0:?} is a SHA-1 thumbprint, but a SHA-256 fingerprint is required; run: openssl x509 \
         -noout -fingerprint -sha256"
    )]
    Sha1(String),
    /// A fingerprint is malformed in any other way.
    #[error("invalid SHA-256 fingerprint {0:?}; enter 64 hexadecimal digits")]
    Fingerprint(String),
}

/// Returns the new trust: `authorities` or `fingerprints`, if one of them is given, and otherwise
/// `old`.
///
/// # Errors
/// When both are given, or one cannot be read.
pub fn changed_trust(
    old: &Trust,
    authorities: Option<&[String]>,
    fingerprints: Option<&[String]>,
) -> Result<Trust, TrustTextError> {
    match (authorities, fingerprints) {
        (None, None) => Ok(old.clone()),
        (Some(_), Some(_)) => Err(TrustTextError::Both),
        (Some([]), None) => Ok(Trust::System),
        (Some(texts), None) => Ok(Trust::Authorities(parse_authorities(texts)?)),
        (None, Some(texts)) => Ok(Trust::Fingerprints(parse_digests(texts)?)),
    }
}

/// Decodes certificates in PEM, one or more in each text.
///
/// # Errors
/// When one is malformed, or there is none.
pub fn parse_authorities(texts: &[String]) -> Result<Arc<[Arc<[u8]>]>, TrustTextError> {
    let mut authorities: Vec<Arc<[u8]>> = Vec::new();
    for text in texts {
        for certificate in CertificateDer::pem_slice_iter(text.as_bytes()) {
            authorities.push(certificate.map_err(TrustTextError::Certificate)?.as_ref().into());
        }
    }
    if authorities.is_empty() {
        return Err(TrustTextError::NoCertificate);
    }
    Ok(authorities.into())
}

/// Reads SHA-256 digests in hexadecimal, with or without colons.
///
/// # Errors
/// When a text is no such digest.
pub fn parse_digests(texts: &[String]) -> Result<Arc<[[u8; 32]]>, TrustTextError> {
    texts.iter().map(|text| parse_digest(text)).collect()
}

fn parse_digest(text: &str) -> Result<[u8; 32], TrustTextError> {
    // OpenSSL prints a label in front, and Windows copies an invisible mark with the digits.
    let digits = text.rsplit('=').next().unwrap_or(text);
    let digits = digits.replace(is_filler, "");
    if digits.len() == SHA1_DIGITS {
        return Err(TrustTextError::Sha1(text.to_owned()));
    }
    let digest = HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok();
    let digest = digest.and_then(|digest| digest.try_into().ok());
    digest.ok_or_else(|| TrustTextError::Fingerprint(text.to_owned()))
}

fn is_filler(letter: char) -> bool {
    matches!(letter, ':' | '-' | '\u{200e}') || letter.is_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_are_read_as_tools_print_them() {
        let colons = vec!["AB"; 32].join(":");
        assert_eq!(parse_digest(&colons).ok(), Some([0xab; 32]));
        let labelled = format!("sha256 Fingerprint={colons}\n");
        assert_eq!(parse_digest(&labelled).ok(), Some([0xab; 32]));
        assert!(parse_digest("ab").is_err());
        let thumbprint = parse_digest(&"ab".repeat(20)).expect_err("too short");
        assert!(thumbprint.to_string().contains("SHA-1"), "{thumbprint}");
    }
}
