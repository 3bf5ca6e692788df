//! What Windows requires of a server's certificate in PEAP and EAP-TTLS, beyond what browsers do.
//!
//! The source is Microsoft's "Configure Certificate Templates for PEAP and EAP requirements". It is
//! silent on wildcards; Cisco documents that case for ISE.

use std::fmt;

use rustls::pki_types::CertificateDer;

use super::fields::{COMMON_NAME, Fields, extension, name_values};
use super::file::asn1::Value;

const ALTERNATIVE_NAME: &str = "2.5.29.17";
const EXTENDED_KEY_USAGE: &str = "2.5.29.37";
const SERVER_AUTHENTICATION: &str = "1.3.6.1.5.5.7.3.1";
/// The tag of a `dNSName` among the alternative names (RFC 5280 section 4.2.1.6).
const DNS_NAME: u8 = 0x82;

/// Why Windows may refuse a certificate in EAP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EapDefect {
    /// The subject is empty.
    EmptySubject,
    /// The common name is a wildcard. One among the alternative names does no harm.
    WildcardCommonName,
    /// The extended key usage is absent, or does not name Server Authentication.
    NoServerAuthentication,
    /// It has alternative names, but no DNS name among them.
    NoDnsName,
}

impl EapDefect {
    /// All that `certificate` has. Empty if it is not a certificate.
    pub fn of(certificate: &CertificateDer<'_>) -> Vec<Self> {
        let Some(Fields { subject, .. }) = Fields::of(certificate) else { return Vec::new() };
        let items = |oid| Value::new(&extension(certificate, oid)?).items();
        let is_empty = Value::new(&subject).content().is_none_or(<[u8]>::is_empty);
        let has_wildcard = name_values(&subject, COMMON_NAME).iter().any(is_wildcard);
        let usages = items(EXTENDED_KEY_USAGE).unwrap_or_default();
        let is_server = usages.iter().filter_map(Value::oid).any(|it| it == SERVER_AUTHENTICATION);
        let lacks_dns_name = items(ALTERNATIVE_NAME)
            .is_some_and(|names| !names.iter().any(|name| name.0.starts_with(&[DNS_NAME])));
        let defects = [
            is_empty.then_some(Self::EmptySubject),
            has_wildcard.then_some(Self::WildcardCommonName),
            (!is_server).then_some(Self::NoServerAuthentication),
            lacks_dns_name.then_some(Self::NoDnsName),
        ];
        defects.into_iter().flatten().collect()
    }
}

/// What follows "the certificate has".
impl fmt::Display for EapDefect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::EmptySubject => "an empty subject",
            Self::WildcardCommonName => "a wildcard common name",
            Self::NoServerAuthentication => "no Server Authentication extended key usage",
            Self::NoDnsName => "no DNS name in its subject alternative name",
        })
    }
}

/// A `PrintableString` cannot hold a star, so some CAs write such a name in UTF-16.
fn is_wildcard(name: &Value) -> bool {
    matches!(name.content(), Some([b'*', ..] | [0, b'*', ..]))
}

#[cfg(test)]
mod tests {
    use rcgen::ExtendedKeyUsagePurpose::{Any, ClientAuth, ServerAuth};
    use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, KeyPair};

    use super::EapDefect::{EmptySubject, NoDnsName, NoServerAuthentication, WildcardCommonName};
    use super::*;

    /// The defects of a certificate for `names` that has none before `change`.
    fn defects(names: &[&str], change: fn(&mut CertificateParams)) -> Vec<EapDefect> {
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).expect("names");
        params.distinguished_name.push(DnType::CommonName, "radius.example.org");
        params.extended_key_usages = vec![ClientAuth, ServerAuth];
        change(&mut params);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        EapDefect::of(params.self_signed(&key).expect("a certificate").der())
    }

    #[test]
    fn alternative_names_are_optional_but_need_a_dns_name() {
        assert_eq!(defects(&[], |_| {}), []);
        assert_eq!(defects(&["192.0.2.1", "radius.example.org"], |_| {}), []);
        assert_eq!(defects(&["192.0.2.1"], |_| {}), [NoDnsName]);
    }

    #[test]
    fn a_wildcard_counts_only_as_the_common_name() {
        let names = ["*.example.org"];
        assert_eq!(defects(&names, |_| {}), []);
        let in_utf8 =
            defects(&names, |it| it.distinguished_name.push(DnType::CommonName, "*.example.org"));
        assert_eq!(in_utf8, [WildcardCommonName]);
        let in_utf16 = defects(&names, |it| {
            let name = DnValue::BmpString("*.example.org".try_into().expect("a name"));
            it.distinguished_name.push(DnType::CommonName, name);
        });
        assert_eq!(in_utf16, [WildcardCommonName]);
    }

    #[test]
    fn the_subject_and_the_purpose_must_be_stated() {
        let names = ["radius.example.org"];
        let unnamed = defects(&names, |it| it.distinguished_name = DistinguishedName::new());
        assert_eq!(unnamed, [EmptySubject]);
        assert_eq!(defects(&names, |it| it.extended_key_usages.clear()), [NoServerAuthentication]);
        let for_all = defects(&names, |it| it.extended_key_usages = vec![Any]);
        assert_eq!(for_all, [NoServerAuthentication]);
    }
}
