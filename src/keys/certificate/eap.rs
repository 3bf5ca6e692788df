//! What Windows requires of a server's certificate in PEAP and EAP-TTLS, beyond what browsers do.
//!
//! The source is Microsoft's "Configure Certificate Templates for PEAP and EAP requirements". It is
//! silent on wildcards; Cisco documents that case for ISE.

use std::fmt;

use rustls::pki_types::CertificateDer;
use x509_parser::prelude::{AttributeTypeAndValue, GeneralName, SubjectAlternativeName};

use super::fields::parse;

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
        let Some(parsed) = parse(certificate) else { return Vec::new() };
        let is_empty = parsed.subject().iter().next().is_none();
        let has_wildcard = parsed.subject().iter_common_name().any(is_wildcard);
        let is_server = matches!(parsed.extended_key_usage(), Ok(Some(it)) if it.value.server_auth);
        let lacks_dns_name =
            matches!(parsed.subject_alternative_name(), Ok(Some(it)) if !has_dns_name(it.value));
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
fn is_wildcard(name: &AttributeTypeAndValue<'_>) -> bool {
    matches!(name.as_slice(), [b'*', ..] | [0, b'*', ..])
}

fn has_dns_name(names: &SubjectAlternativeName<'_>) -> bool {
    names.general_names.iter().any(|name| matches!(name, GeneralName::DNSName(_)))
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
