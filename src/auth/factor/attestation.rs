//! Finds the maker who vouches for a new passkey (Web Authentication, level 3, section 8).
//!
//! An attestation that proves nothing is no error. The passkey is then one without attestation, and
//! the policies decide where it counts.

use std::sync::Arc;

use ciborium::Value;
use watchword_core::time::Timestamp;
use watchword_core::user::strength::{AttestationFailure, PasskeyModel};
use watchword_keys::certificate::AttestationChain;

use super::passkey::{CoseKey, field};

const PACKED: &str = "packed";
const U2F: &str = "fido-u2f";
/// ECDSA on P-256 with SHA-256, in COSE.
const ES256: i64 = -7;
/// Octets of a coordinate on P-256.
const COORDINATE_BYTES: usize = 32;

/// What an authenticator has sent for a new passkey.
pub(super) struct Registration<'a> {
    /// The attestation object, of which the other fields are parts.
    pub(super) object: &'a Value,
    pub(super) authenticator_data: &'a [u8],
    pub(super) client_data_hash: [u8; 32],
    pub(super) claimed_model: PasskeyModel,
    pub(super) credential: &'a [u8],
    pub(super) key: &'a Value,
}

impl Registration<'_> {
    /// The model. A U2F key does not sign one, so its browser could name any, and only its
    /// certificate counts.
    pub(super) fn model(&self) -> PasskeyModel {
        if self.format() != Some(U2F) {
            return self.claimed_model;
        }
        let named = self.certificates().and_then(|all| AttestationChain::new(&all)?.model());
        named.unwrap_or([0; 16])
    }

    /// The fingerprint of the one of `roots` that vouches for it.
    pub(super) fn attested_by(
        &self,
        roots: &[Arc<[u8]>],
        now: Timestamp,
    ) -> Result<[u8; 32], AttestationFailure> {
        let format = match self.format() {
            Some(format @ (PACKED | U2F)) => format,
            Some("none") | None => return Err(AttestationFailure::Missing),
            Some(_) => return Err(AttestationFailure::UnsupportedFormat),
        };
        // Self attestation has no certificates.
        let certificates = self.certificates().ok_or(AttestationFailure::Missing)?;
        let chain =
            AttestationChain::new(&certificates).ok_or(AttestationFailure::InvalidCertificate)?;
        let root = chain.root(roots, now)?;
        let may_attest = if format == PACKED {
            chain.may_attest(&self.claimed_model)
        } else {
            certificates.len() == 1
        };
        if !may_attest {
            return Err(AttestationFailure::InvalidCertificate);
        }
        if self.is_signed_by(&chain) == Some(true) {
            Ok(root)
        } else {
            Err(AttestationFailure::InvalidSignature)
        }
    }

    /// `None`: a part of the statement is missing.
    fn is_signed_by(&self, chain: &AttestationChain<'_>) -> Option<bool> {
        let signature = self.statement("sig")?.as_bytes()?;
        if self.format() == Some(U2F) {
            return Some(chain.has_signed(ES256, &self.u2f_message()?, signature));
        }
        let algorithm = i64::try_from(self.statement("alg")?.as_integer()?).ok()?;
        let signed = [self.authenticator_data, self.client_data_hash.as_slice()].concat();
        Some(chain.has_signed(algorithm, &signed, signature))
    }

    fn certificates(&self) -> Option<Vec<&[u8]>> {
        let certificates = self.statement("x5c")?.as_array()?.iter();
        certificates.map(|one| one.as_bytes().map(Vec::as_slice)).collect()
    }

    fn statement(&self, part: &str) -> Option<&Value> {
        field(field(self.object, &"attStmt".into())?, &part.into())
    }

    fn format(&self) -> Option<&str> {
        field(self.object, &"fmt".into())?.as_text()
    }

    /// What a U2F key signs (section 8.6).
    fn u2f_message(&self) -> Option<Vec<u8>> {
        let CoseKey::P256 { x, y } = CoseKey::of(self.key)? else { return None };
        let domain_hash = self.authenticator_data.get(..32)?;
        let parts: [&[u8]; 7] =
            [&[0], domain_hash, &self.client_data_hash, self.credential, &[4], x, y];
        // Nothing else says where the credential's id ends and the key begins.
        (x.len() == COORDINATE_BYTES && y.len() == COORDINATE_BYTES).then(|| parts.concat())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use rcgen::{
        BasicConstraints, CertificateParams, CustomExtension, DnType, IsCa, Issuer, KeyPair,
        SigningKey,
    };
    use watchword_core::sha256::sha256;
    use watchword_core::user::device::Passkey;

    use super::*;
    use crate::factor::passkey::read_passkey;

    const DOMAIN: &str = "mfa.example.org";
    const CLIENT_DATA: &[u8] = b"{}";
    const MODEL: PasskeyModel = [7; 16];
    const CREDENTIAL: &[u8] = &[1, 2, 3, 4];
    const POINT: [[u8; 32]; 2] = [[5; 32], [6; 32]];

    /// A CA. All have the same name, so only their keys tell them apart.
    struct Maker {
        certificate: Arc<[u8]>,
        issuer: Issuer<'static, KeyPair>,
    }

    impl Maker {
        fn new(parent: Option<&Self>) -> Self {
            let mut params = CertificateParams::default();
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            let certificate = match parent {
                Some(parent) => params.signed_by(&key, &parent.issuer),
                None => params.self_signed(&key),
            };
            let certificate = certificate.expect("a certificate").der().to_vec().into();
            Self { certificate, issuer: Issuer::new(params, key) }
        }

        /// An attestation object with this CA's certificate, unless U2F has no room for it. `change`
        /// edits the certificate of the authenticator.
        fn attest(&self, format: &str, change: fn(&mut CertificateParams)) -> Vec<u8> {
            let mut params = CertificateParams::default();
            let name = &mut params.distinguished_name;
            name.push(DnType::CountryName, "SE");
            name.push(DnType::OrganizationName, "Acme");
            name.push(DnType::OrganizationalUnitName, "Authenticator Attestation");
            params.is_ca = IsCa::ExplicitNoCa;
            params.custom_extensions = vec![model_extension(MODEL)];
            change(&mut params);
            let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
            let own = params.signed_by(&key, &self.issuer).expect("a certificate");
            let mut chain = vec![Value::Bytes(own.der().to_vec())];
            let (data, page, [x, y]) = (authenticator_data(), sha256(CLIENT_DATA), POINT);
            let signed = if format == U2F {
                [&[0][..], &sha256(DOMAIN), &page, CREDENTIAL, &[4], &x, &y].concat()
            } else {
                chain.push(Value::Bytes(self.certificate.to_vec()));
                [&data[..], &page].concat()
            };
            let statement = vec![
                ("alg".into(), ES256.into()),
                ("sig".into(), Value::Bytes(key.sign(&signed).expect("a signature"))),
                ("x5c".into(), Value::Array(chain)),
            ];
            object(format, statement)
        }
    }

    fn model_extension(model: PasskeyModel) -> CustomExtension {
        let oid = [1, 3, 6, 1, 4, 1, 45724, 1, 1, 4];
        CustomExtension::from_oid_content(&oid, [&[4, 16][..], &model].concat())
    }

    fn authenticator_data() -> Vec<u8> {
        let [x, y] = POINT.map(|coordinate| Value::Bytes(coordinate.to_vec()));
        let key: [(i64, Value); 5] =
            [(1, 2.into()), (3, ES256.into()), (-1, 1.into()), (-2, x), (-3, y)];
        let key = Value::Map(key.map(|(name, value)| (name.into(), value)).to_vec());
        let flags_and_counter = [0x41, 0, 0, 0, 0];
        let mut data =
            [&sha256(DOMAIN)[..], &flags_and_counter, &MODEL, &[0, 4], CREDENTIAL].concat();
        ciborium::into_writer(&key, &mut data).expect("written");
        data
    }

    fn object(format: &str, statement: Vec<(Value, Value)>) -> Vec<u8> {
        let object = Value::Map(vec![
            ("fmt".into(), format.into()),
            ("attStmt".into(), Value::Map(statement)),
            ("authData".into(), Value::Bytes(authenticator_data())),
        ]);
        let mut bytes = Vec::new();
        ciborium::into_writer(&object, &mut bytes).expect("written");
        bytes
    }

    fn read(object: &[u8], roots: &[&Maker]) -> Option<Passkey> {
        let roots: Vec<_> = roots.iter().map(|maker| maker.certificate.clone()).collect();
        read_passkey(CLIENT_DATA, object, &[], DOMAIN, &roots).ok()
    }

    /// The model and the root of a passkey, which must be valid.
    fn proved(object: &[u8], roots: &[&Maker]) -> (PasskeyModel, Option<[u8; 32]>) {
        let traits = read(object, roots).and_then(|passkey| passkey.traits).expect("a passkey");
        (traits.model, traits.attested_by)
    }

    #[test]
    fn a_chain_to_a_root_attests_the_model_that_was_signed() {
        let (other, maker) = (Maker::new(None), Maker::new(None));
        let (roots, root) = ([&other, &maker], Some(sha256(&maker.certificate)));
        let factory = Maker::new(Some(&maker));
        assert_eq!(proved(&maker.attest(PACKED, |_| {}), &roots), (MODEL, root));
        assert_eq!(proved(&factory.attest(PACKED, |_| {}), &roots), (MODEL, root));
        let for_any_model = maker.attest(PACKED, |it| it.custom_extensions.clear());
        assert_eq!(proved(&for_any_model, &roots), (MODEL, root));
        let without_model = maker.attest(U2F, |it| it.custom_extensions.clear());
        assert_eq!(proved(&without_model, &roots), ([0; 16], root));
    }

    #[test]
    fn u2f_key_has_the_model_in_its_certificate() {
        let maker = Maker::new(None);
        let object = maker.attest(U2F, |it| it.custom_extensions = vec![model_extension([8; 16])]);
        assert_eq!(proved(&object, &[&maker]), ([8; 16], Some(sha256(&maker.certificate))));
    }

    #[test]
    fn failed_attestation_keeps_its_reason() {
        use AttestationFailure::*;
        let maker = Maker::new(None);
        let failure =
            |object: Vec<u8>, roots: &[&Maker]| read(&object, roots)?.traits?.attestation_failure;
        let expired = maker.attest(PACKED, |it| it.not_after = rcgen::date_time_ymd(2001, 1, 1));
        for (object, reason) in [
            (object("none", Vec::new()), Missing),
            (maker.attest("tpm", |_| {}), UnsupportedFormat),
            (Maker::new(None).attest(PACKED, |_| {}), UnknownRoot),
            (expired, Expired),
            (maker.attest(PACKED, |it| it.is_ca = IsCa::NoCa), InvalidCertificate),
        ] {
            assert_eq!(failure(object, &[&maker]), Some(reason));
        }
        assert_eq!(failure(maker.attest(PACKED, |_| {}), &[&maker]), None);
        assert_eq!(failure(object("none", Vec::new()), &[]), None, "nobody asked for one");
    }

    #[test]
    fn an_attestation_that_proves_nothing_gives_a_passkey_without_one() {
        let maker = Maker::new(None);
        let by_itself = vec![("alg".into(), ES256.into()), ("sig".into(), Value::Bytes(vec![0]))];
        let unfit = |change: fn(&mut CertificateParams)| maker.attest(PACKED, change);
        let cases = [
            ("none", object("none", Vec::new())),
            ("self attestation", object(PACKED, by_itself)),
            ("unknown format", maker.attest("tpm", |_| {})),
            ("self-made chain", Maker::new(None).attest(PACKED, |_| {})),
            ("other model", unfit(|it| it.custom_extensions = vec![model_extension([8; 16])])),
            ("critical model", unfit(|it| it.custom_extensions[0].set_criticality(true))),
            ("CA", unfit(|it| it.is_ca = IsCa::Ca(BasicConstraints::Unconstrained))),
            ("no basic constraints", unfit(|it| it.is_ca = IsCa::NoCa)),
            ("unit", unfit(|it| it.distinguished_name.push(DnType::OrganizationalUnitName, "IT"))),
            ("expired", unfit(|it| it.not_after = rcgen::date_time_ymd(2001, 1, 1))),
        ];
        for (case, object) in cases {
            assert_eq!(proved(&object, &[&maker]), (MODEL, None), "{case}");
        }
        assert_eq!(proved(&maker.attest(PACKED, |_| {}), &[]), (MODEL, None));
    }

    #[test]
    fn an_attestation_counts_only_for_its_own_registration() {
        let maker = Maker::new(None);
        for format in [PACKED, U2F] {
            let (object, roots) = (maker.attest(format, |_| {}), [maker.certificate.clone()]);
            let copied = read_passkey(b"another page", &object, &[], DOMAIN, &roots);
            assert_eq!(copied.expect("a passkey").traits.expect("traits").attested_by, None);
        }
    }

    proptest! {
        #[test]
        fn no_change_of_an_attestation_proves_something_else(
            format in prop::sample::select(vec![PACKED, U2F]),
            at: prop::sample::Index,
            byte: u8,
        ) {
            let maker = Maker::new(None);
            let attested = |object: &[u8]| {
                let passkey = read(object, &[&maker])?;
                let traits = passkey.traits.filter(|traits| traits.attested_by.is_some())?;
                Some((passkey.credential, passkey.public_key, traits.model))
            };
            let changed = |mut object: Vec<u8>| {
                *at.get_mut(&mut object) = byte;
                object
            };
            let genuine = maker.attest(format, |_| {});
            let (before, after) = (attested(&genuine), attested(&changed(genuine)));
            prop_assert!(before.is_some() && (after.is_none() || after == before));
            prop_assert_eq!(attested(&changed(Maker::new(None).attest(format, |_| {}))), None);
        }
    }
}
