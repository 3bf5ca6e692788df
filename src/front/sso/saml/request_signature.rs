//! Verifies the signature of a request: in the query (SAML Bindings, section 3.4.4.1), or in the XML (SAML Core,
//! section 5.4).
//!
//! Only the registered certificates count, never one in the request. The digest is always taken of the root element,
//! which is the one that is read, so no signed element can be wrapped in another request.

use std::sync::Arc;

use aws_lc_rs::digest;
use aws_lc_rs::signature::{self, UnparsedPublicKey, VerificationAlgorithm};
use watchword_base::ber::{self, BerReader, tag};
use watchword_base::xml::{Document, Element};
use watchword_base::xml_canonical::Canonicalization;

use super::message::{ELEMENTS_MAX, ReadError, child, decode_base64, expanded};
use super::signature::{ENVELOPED, EXCLUSIVE_C14N, RSA_SHA256, SHA256};
use super::xml::DS;
use crate::parameters::Parameters;

const INCLUSIVE_C14N: &str = "http://www.w3.org/TR/2001/REC-xml-c14n-20010315";
/// The tag of a certificate's version (RFC 5280 section 4.1).
const VERSION: u8 = 0xa0;

/// Why a request does not count as signed.
#[derive(Debug, thiserror::Error)]
pub(super) enum SignatureError {
    #[error("it is not signed")]
    Missing,
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error("its signature uses the unsupported algorithm {0:?}")]
    Algorithm(String),
    #[error("it was changed after it was signed")]
    Digest,
    #[error(
        "its signature matches no signing certificate (RSA with at least 2,048 bits, P-256 or P-384)"
    )]
    Key,
}

/// Checks that one of `certificates` has signed the request in `parameters`. `encoded` is the query or form
/// that they were read from.
pub(super) fn verify(
    certificates: &[Arc<[u8]>],
    parameters: &Parameters,
    encoded: &[u8],
) -> Result<(), SignatureError> {
    if let Some(name) = parameters.repeated(&["SigAlg", "Signature"]) {
        return Err(ReadError::Repeated(name).into());
    }
    if let Some(signature) = parameters.get("Signature") {
        let algorithm = parameters.get("SigAlg").unwrap_or_default();
        return check(certificates, algorithm, &signed_query(encoded), signature);
    }
    let message = decode_base64(parameters.get("SAMLRequest").unwrap_or_default())?;
    let xml = expanded(&message)?;
    let document = Document::parse(&xml, ELEMENTS_MAX).map_err(ReadError::from)?;
    verify_enveloped(certificates, document.root())
}

/// The signed parameters, as the application has encoded them. Of each, it takes the one that [`Parameters`] reads.
fn signed_query(encoded: &[u8]) -> Vec<u8> {
    let mut signed = Vec::new();
    for name in ["SAMLRequest", "RelayState", "SigAlg"] {
        let pairs = encoded.split(|byte| *byte == b'&');
        let mut named = pairs.filter(|pair| {
            form_urlencoded::parse(pair).next().is_some_and(|(found, _)| found == name)
        });
        let with_value = named.clone().find(|pair| Parameters::parse(pair).get(name).is_some());
        signed.extend(with_value.or(named.next()));
    }
    signed.join(&b'&')
}

fn verify_enveloped(certificates: &[Arc<[u8]>], root: Element<'_>) -> Result<(), SignatureError> {
    let signature = child(root, DS, "Signature")?.ok_or(SignatureError::Missing)?;
    let signed_info = part(signature, "SignedInfo")?;
    let form = canonicalization(part(signed_info, "CanonicalizationMethod")?)?;
    let algorithm = algorithm_of(part(signed_info, "SignatureMethod")?);
    let value = part(signature, "SignatureValue")?.text();
    check(certificates, algorithm, form.write(signed_info, None).as_bytes(), &compact(&value))?;

    let reference = part(signed_info, "Reference")?;
    let mut form = Canonicalization::Inclusive;
    for transform in part(reference, "Transforms")?.children() {
        if algorithm_of(transform) != ENVELOPED {
            form = canonicalization(transform)?;
        }
    }
    let algorithm = digest_algorithm(algorithm_of(part(reference, "DigestMethod")?))?;
    let actual = digest::digest(algorithm, form.write(root, Some(signature)).as_bytes());
    if decode_base64(&compact(&part(reference, "DigestValue")?.text()))? != actual.as_ref() {
        return Err(SignatureError::Digest);
    }
    Ok(())
}

fn check(
    certificates: &[Arc<[u8]>],
    algorithm: &str,
    signed: &[u8],
    signature: &str,
) -> Result<(), SignatureError> {
    let algorithm = signature_algorithm(algorithm)?;
    let signature = decode_base64(signature)?;
    let mut keys = certificates.iter().filter_map(|certificate| public_key(certificate));
    if keys.any(|key| UnparsedPublicKey::new(algorithm, key).verify(signed, &signature).is_ok()) {
        return Ok(());
    }
    Err(SignatureError::Key)
}

/// The SubjectPublicKeyInfo. A certificate only carries the key here, so it may be expired, or of version 1.
fn public_key(certificate: &[u8]) -> Option<Vec<u8>> {
    let mut fields = BerReader(certificate).inside(tag::SEQUENCE)?.inside(tag::SEQUENCE)?;
    fields.optional(VERSION)?;
    for _ in ["serial number", "algorithm", "issuer", "validity", "subject"] {
        fields.any()?;
    }
    Some(ber::element(tag::SEQUENCE, fields.take(tag::SEQUENCE)?))
}

/// SHA-1 is still the default of many applications.
fn signature_algorithm(uri: &str) -> Result<&'static dyn VerificationAlgorithm, SignatureError> {
    Ok(match uri {
        "http://www.w3.org/2000/09/xmldsig#rsa-sha1" => {
            &signature::RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY
        }
        RSA_SHA256 => &signature::RSA_PKCS1_2048_8192_SHA256,
        "http://www.w3.org/2001/04/xmldsig-more#rsa-sha384" => {
            &signature::RSA_PKCS1_2048_8192_SHA384
        }
        "http://www.w3.org/2001/04/xmldsig-more#rsa-sha512" => {
            &signature::RSA_PKCS1_2048_8192_SHA512
        }
        "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha256" => {
            &signature::ECDSA_P256_SHA256_FIXED
        }
        "http://www.w3.org/2001/04/xmldsig-more#ecdsa-sha384" => {
            &signature::ECDSA_P384_SHA384_FIXED
        }
        other => return Err(SignatureError::Algorithm(other.to_owned())),
    })
}

fn digest_algorithm(uri: &str) -> Result<&'static digest::Algorithm, SignatureError> {
    Ok(match uri {
        "http://www.w3.org/2000/09/xmldsig#sha1" => &digest::SHA1_FOR_LEGACY_USE_ONLY,
        SHA256 => &digest::SHA256,
        "http://www.w3.org/2001/04/xmldsig-more#sha384" => &digest::SHA384,
        "http://www.w3.org/2001/04/xmlenc#sha512" => &digest::SHA512,
        other => return Err(SignatureError::Algorithm(other.to_owned())),
    })
}

fn canonicalization(method: Element<'_>) -> Result<Canonicalization, SignatureError> {
    let uri = algorithm_of(method);
    let without_comments = uri.trim_end_matches("WithComments");
    if without_comments.trim_end_matches('#') == INCLUSIVE_C14N {
        return Ok(Canonicalization::Inclusive);
    }
    if without_comments != EXCLUSIVE_C14N {
        return Err(SignatureError::Algorithm(uri.to_owned()));
    }
    let lists = method.all(EXCLUSIVE_C14N, "InclusiveNamespaces").into_iter();
    let prefixes =
        lists.filter_map(|it| it.attribute("PrefixList")).flat_map(str::split_whitespace);
    Ok(Canonicalization::Exclusive(prefixes.map(|it| it.replace("#default", "")).collect()))
}

fn part<'a>(parent: Element<'a>, name: &'static str) -> Result<Element<'a>, ReadError> {
    child(parent, DS, name)?.ok_or(ReadError::Invalid(name))
}

fn algorithm_of<'a>(method: Element<'a>) -> &'a str {
    method.attribute("Algorithm").unwrap_or_default()
}

fn compact(base64: &str) -> String {
    base64.split_whitespace().collect()
}
