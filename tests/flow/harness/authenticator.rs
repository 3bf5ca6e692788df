//! Passkeys of each grade, each with a key of its own, and the makers who attest them.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair as _};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, SigningKey};
use sha2::{Digest, Sha256};
use watchword_api::{
    self as api, CreatedPasskey, EnrolmentAnswer, EnrolmentSpec, EnrolmentStep, PasskeySignature,
};

use super::passkey::{PAGE, VERIFIED};
use super::{Outcome as _, Scene};

/// Flags of authenticator data.
const SYNCED: u8 = 8 | 16;
const HAS_CREDENTIAL: u8 = 64;

/// A maker of security keys. All have the same name.
pub(crate) struct Maker {
    root: Vec<u8>,
    issuer: Issuer<'static, KeyPair>,
}

impl Maker {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, "Acme Root");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let root = params.self_signed(&key).expect("a root").der().to_vec();
        Self { root, issuer: Issuer::new(params, key) }
    }

    /// The operation that adds its root.
    pub(crate) fn trust(&self) -> api::AddPasskeyRoots {
        let certificate = BASE64.encode(&self.root);
        api::AddPasskeyRoots { body: api::PasskeyRootUpload { certificate } }
    }

    /// A `packed` statement about `signed`. In CBOR: {"alg": -7, "sig": …, "x5c": […]}.
    fn statement(&self, signed: &[u8]) -> Vec<u8> {
        let mut params = CertificateParams::default();
        let name = &mut params.distinguished_name;
        name.push(DnType::CountryName, "SE");
        name.push(DnType::OrganizationName, "Acme");
        name.push(DnType::OrganizationalUnitName, "Authenticator Attestation");
        params.is_ca = IsCa::ExplicitNoCa;
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let certificate = params.signed_by(&key, &self.issuer).expect("a certificate");
        let signature = cbor_bytes(&key.sign(signed).expect("a signature"));
        let certificate = cbor_bytes(certificate.der());
        [&b"\xa3\x63alg\x26\x63sig"[..], &signature, b"\x63x5c\x81", &certificate].concat()
    }
}

/// A passkey that does not count its signatures.
#[derive(Clone, Copy)]
pub(crate) struct Authenticator<'a> {
    /// Its credential's id, and the seed of its key.
    number: u8,
    flags: u8,
    model: [u8; 16],
    maker: Option<&'a Maker>,
}

impl<'a> Authenticator<'a> {
    pub(crate) fn device_bound(number: u8) -> Self {
        Self { number, flags: VERIFIED, model: [0; 16], maker: None }
    }

    pub(crate) fn synced(number: u8) -> Self {
        Self { flags: VERIFIED | SYNCED, ..Self::device_bound(number) }
    }

    pub(crate) fn attested(number: u8, maker: &'a Maker, model: [u8; 16]) -> Self {
        Self { model, maker: Some(maker), ..Self::device_bound(number) }
    }

    /// Adds it to the account of the holder of a `session` in the portal, and tries it.
    pub(crate) async fn enrol(&self, at: &Scene, session: &str) {
        let options = at.perform_as(session, api::ShowPasskeyOptions {}).await.done();
        let passkey = Some(self.create(&options));
        let body = EnrolmentSpec { kind: "passkey".into(), passkey, ..Default::default() };
        let begun = at.perform_as(session, api::BeginEnrolment { body }).await.done();
        let trial = begun.login.expect("a trial");
        let passkey = Some(self.sign(&trial.passkey.expect("a request").challenge));
        let body = EnrolmentAnswer { login: trial.id, answer: None, passkey };
        let tried = at.perform_as(session, api::AnswerEnrolment { id: begun.id, body }).await;
        assert_eq!(tried.done().next, EnrolmentStep::Done);
    }

    /// What a browser sends when it has signed `challenge`.
    pub(crate) fn sign(&self, challenge: &str) -> PasskeySignature {
        let (page, data) = (client_data("get", challenge), authenticator_data(self.flags));
        let signature = self.key().sign(&[&data[..], &Sha256::digest(&page)].concat());
        PasskeySignature {
            credential: BASE64URL_NOPAD.encode(&[self.number]),
            client_data: BASE64URL_NOPAD.encode(page.as_bytes()),
            authenticator_data: BASE64URL_NOPAD.encode(&data),
            signature: BASE64URL_NOPAD.encode(signature.as_ref()),
        }
    }

    /// Like a browser, it sends an attestation only if the page asks for one.
    fn create(&self, options: &api::PasskeyOptions) -> CreatedPasskey {
        let page = client_data("create", &options.challenge);
        let mut data = authenticator_data(self.flags | HAS_CREDENTIAL);
        data.extend(self.model.into_iter().chain([0, 1, self.number]));
        // In CBOR: {1: 1, 3: -8, -1: 6, -2: the key}.
        data.extend([0xa4, 1, 1, 3, 0x27, 0x20, 6, 0x21, 0x58, 32]);
        data.extend_from_slice(self.key().public_key().as_ref());
        let (format, statement) = match self.maker.filter(|_| options.wants_attestation) {
            Some(maker) => {
                (&b"\x66packed"[..], maker.statement(&[&data[..], &Sha256::digest(&page)].concat()))
            }
            None => (&b"\x64none"[..], vec![0xa0]),
        };
        let data = cbor_bytes(&data);
        let object: [&[u8]; 6] =
            [b"\xa3\x63fmt", format, b"\x67attStmt", &statement, b"\x68authData", &data];
        CreatedPasskey {
            client_data: BASE64URL_NOPAD.encode(page.as_bytes()),
            attestation: BASE64URL_NOPAD.encode(&object.concat()),
            transports: Vec::new(),
        }
    }

    fn key(&self) -> Ed25519KeyPair {
        Ed25519KeyPair::from_seed_unchecked(&[self.number; 32]).expect("a key")
    }
}

fn client_data(kind: &str, challenge: &str) -> String {
    format!(r#"{{"type":"webauthn.{kind}","challenge":"{challenge}","origin":"{PAGE}"}}"#)
}

fn authenticator_data(flags: u8) -> Vec<u8> {
    [&Sha256::digest(PAGE.trim_start_matches("https://"))[..], &[flags, 0, 0, 0, 0]].concat()
}

fn cbor_bytes(bytes: &[u8]) -> Vec<u8> {
    let length = u16::try_from(bytes.len()).expect("it is short");
    [&[0x59][..], &length.to_be_bytes(), bytes].concat()
}
