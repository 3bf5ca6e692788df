//! Certificates and their digests, as administrators write them.

use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use watchword_core::directory::Trust;
use watchword_keys::certificate::pem;

use super::AdminError;

/// Returns the new trust: `authorities` or `fingerprints`, if one of them is given, and otherwise
/// `old`.
///
/// # Errors
/// When both are given, or one cannot be read.
pub fn changed_trust(
    old: &Trust,
    authorities: Option<&[String]>,
    fingerprints: Option<&[String]>,
) -> Result<Trust, AdminError> {
    match (authorities, fingerprints) {
        (None, None) => Ok(old.clone()),
        (Some(_), Some(_)) => {
            let both = "specify either CA certificates or fingerprints, not both";
            Err(AdminError::field("fingerprints", both))
        }
        (Some([]), None) => Ok(Trust::System),
        (Some(texts), None) => Ok(Trust::Authorities(parse_authorities(texts)?)),
        (None, Some(texts)) => Ok(Trust::Fingerprints(parse_digests(texts)?)),
    }
}

/// A [`Trust`] as the fields of a request.
pub(crate) struct TrustFields {
    pub(crate) authorities: Option<Vec<String>>,
    pub(crate) fingerprints: Option<Vec<String>>,
}

impl TrustFields {
    /// The inverse of [`changed_trust`].
    pub(crate) fn of(trust: &Trust) -> Self {
        let (authorities, fingerprints) = match trust {
            Trust::System => (Some(Vec::new()), None),
            Trust::Authorities(all) => (Some(pem_texts(all)), None),
            Trust::Fingerprints(all) => (None, Some(digest_texts(all))),
        };
        Self { authorities, fingerprints }
    }
}

/// The inverse of [`parse_authorities`].
pub(crate) fn pem_texts(authorities: &[Arc<[u8]>]) -> Vec<String> {
    authorities.iter().map(|der| pem("CERTIFICATE", der).trim_end().to_owned()).collect()
}

/// The inverse of [`parse_digests`].
pub(crate) fn digest_texts(digests: &[[u8; 32]]) -> Vec<String> {
    digests.iter().map(|digest| HEXLOWER_PERMISSIVE.encode(digest)).collect()
}

/// Decodes certificates in PEM, one or more in each text.
pub fn parse_authorities(texts: &[String]) -> Result<Arc<[Arc<[u8]>]>, AdminError> {
    let mut authorities: Vec<Arc<[u8]>> = Vec::new();
    for text in texts {
        for certificate in CertificateDer::pem_slice_iter(text.as_bytes()) {
            let certificate = certificate.map_err(|error| {
                AdminError::field("authorities", format!("invalid certificate: {error}"))
            })?;
            authorities.push(certificate.as_ref().into());
        }
    }
    match authorities.is_empty() {
        true => Err(AdminError::field("authorities", "no PEM certificate found")),
        false => Ok(authorities.into()),
    }
}

/// Reads SHA-256 digests in hexadecimal, with or without colons.
pub(super) fn parse_digests(texts: &[String]) -> Result<Arc<[[u8; 32]]>, AdminError> {
    texts.iter().map(|text| parse_digest(text)).collect()
}

fn parse_digest(text: &str) -> Result<[u8; 32], AdminError> {
    // OpenSSL prints a label in front, and Windows copies an invisible mark with the digits.
    let digits = text.rsplit('=').next().unwrap_or(text);
    let is_filler = |c: &char| matches!(c, ':' | '-' | '\u{200e}') || c.is_whitespace();
    let digits: String = digits.chars().filter(|c| !is_filler(c)).collect();
    if digits.len() == 40 {
        return Err(AdminError::field(
            "fingerprints",
            format!(
                "{text:?} is a SHA-1 thumbprint, but a SHA-256 fingerprint is required; run: \
                 openssl x509 -noout -fingerprint -sha256"
            ),
        ));
    }
    let digest = HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok();
    digest.and_then(|digest| digest.try_into().ok()).ok_or_else(|| {
        AdminError::field(
            "fingerprints",
            format!("invalid SHA-256 fingerprint {text:?}; enter 64 hexadecimal digits"),
        )
    })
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
