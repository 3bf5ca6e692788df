//! The names and dates in a certificate (RFC 5280 section 4.1).

use rustls::pki_types::CertificateDer;
use watchword_core::time::Timestamp;
use x509_parser::prelude::{ASN1Time, AttributeTypeAndValue, FromDer, X509Certificate, X509Name};

/// What people want to know of a certificate.
#[derive(Clone, Debug)]
pub struct Summary {
    /// The host names that it is for.
    pub names: Vec<String>,
    /// The name of its authority. Empty if that has none.
    pub issuer: String,
    /// Whether it is its own authority.
    pub is_self_signed: bool,
    /// When it ends.
    pub end: Timestamp,
}

impl Summary {
    /// `None` if this is not a certificate.
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let fields = parse(certificate)?;
        let parsed = webpki::EndEntityCert::try_from(certificate).ok();
        let names = parsed.iter().flat_map(|one| one.valid_dns_names());
        Some(Self {
            names: names.map(str::to_owned).collect(),
            issuer: display_name(fields.issuer()),
            is_self_signed: is_issued_by(&fields, &fields),
            end: end(&fields),
        })
    }
}

/// `None` if this is not a certificate.
pub(super) fn parse<'a>(certificate: &'a CertificateDer<'_>) -> Option<X509Certificate<'a>> {
    X509Certificate::from_der(certificate).ok().map(|(_, parsed)| parsed)
}

/// Whether the names say so. The signature is not checked.
pub(super) fn is_issued_by(issued: &X509Certificate<'_>, issuer: &X509Certificate<'_>) -> bool {
    issued.issuer().as_raw() == issuer.subject().as_raw()
}

pub(super) fn begin(certificate: &X509Certificate<'_>) -> Timestamp {
    timestamp(certificate.validity().not_before)
}

pub(super) fn end(certificate: &X509Certificate<'_>) -> Timestamp {
    timestamp(certificate.validity().not_after)
}

/// The parts of a name that people know it by: the organisation, and the common name.
pub(super) fn display_name(name: &X509Name<'_>) -> String {
    let parts = [first_text(name.iter_organization()), first_text(name.iter_common_name())];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// The first of a name's `values`, if it can be printed.
pub(super) fn first_text<'a>(
    mut values: impl Iterator<Item = &'a AttributeTypeAndValue<'a>>,
) -> Option<&'a str> {
    let text = str::from_utf8(values.next()?.as_slice()).ok();
    text.filter(|text| !text.contains(char::is_control))
}

/// Whether it names the uses of its key, and signatures are not among them (RFC 5280 section 4.2.1.3).
pub(super) fn forbids_signing(certificate: &CertificateDer<'_>) -> bool {
    let Some(parsed) = parse(certificate) else { return false };
    match parsed.key_usage() {
        Ok(usage) => usage.is_some_and(|usage| !usage.value.digital_signature()),
        Err(_) => true,
    }
}

fn timestamp(time: ASN1Time) -> Timestamp {
    let seconds = u64::try_from(time.timestamp()).unwrap_or(0);
    Timestamp(seconds.saturating_mul(1000))
}
