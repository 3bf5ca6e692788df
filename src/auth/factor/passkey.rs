//! Passkeys and security keys: checks what browsers send (Web Authentication, level 3, section 7).
//!
//! The challenge that a passkey signs is made from the id of the login's question. So a signature
//! fits one question, which the log closes with the first answer, and no node has to remember a
//! challenge.

use std::sync::Arc;

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents,
    UnparsedPublicKey,
};
use ciborium::Value;
use data_encoding::{BASE64URL_NOPAD, DecodeError};
use serde::Deserialize;
use watchword_base::clock;
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_core::user::device::{Device, Passkey};
use watchword_core::user::strength::PasskeyTraits;
use watchword_keys::KeyError;

use super::attestation::Registration;
use crate::{Error, Factors, PasskeySite};

/// Octets of authenticator data before the credential: a digest, the flags and the counter.
const HEAD_BYTES: usize = 37;
/// Somebody has touched the device.
const PRESENT: u8 = 1;
/// The device has checked that it is its user, by a PIN or a finger.
const VERIFIED: u8 = 1 << 2;
/// The passkey may have copies on other devices ("backup eligible").
const SYNCED: u8 = 1 << 3;
/// It has such a copy now.
const BACKED_UP: u8 = 1 << 4;
/// A new credential follows.
const ATTESTED: u8 = 1 << 6;
/// Octets of the AAGUID, with which a new credential begins.
const MODEL_BYTES: usize = 16;

/// What a browser needs to ask for a passkey.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasskeyQuestion {
    /// Where the passkeys work.
    pub site: PasskeySite,
    /// What they sign, in base64url.
    pub challenge: String,
    /// The ids of the user's passkeys, in base64url, each with its transports.
    pub credentials: Vec<(String, Vec<String>)>,
    /// Whether the passkey should verify its user. If it does not, the user's PIN is asked for.
    pub wants_verification: bool,
}

/// A signature of a passkey, as a browser sends it. All fields are in base64url.
#[derive(Clone)]
pub struct PasskeyAnswer {
    /// The id of the passkey.
    pub credential: String,
    /// What the browser says about the page.
    pub client_data: String,
    /// What the device says about itself.
    pub authenticator_data: String,
    /// Of both.
    pub signature: String,
}

/// Why an answer about a passkey is worth nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct PasskeyError(&'static str);

impl From<DecodeError> for PasskeyError {
    fn from(_: DecodeError) -> Self {
        Self("the response is not valid base64url")
    }
}

/// What a passkey has shown.
pub(crate) struct Assertion {
    /// The counter for the log.
    pub(crate) counter: u32,
    /// Whether the device has checked who its user is.
    pub(crate) is_verified: bool,
    /// Whether it says that it can be synced, although it was registered as device-bound.
    pub(crate) has_become_synced: bool,
}

/// What a browser says about the page that has asked.
#[derive(Deserialize)]
struct ClientData {
    #[serde(rename = "type")]
    kind: String,
    challenge: String,
    origin: String,
    #[serde(rename = "crossOrigin", default)]
    is_framed: bool,
}

/// Checks that the browser has shown one of our pages, and asked for `challenge`. Returns the domain of
/// that page's passkeys.
fn check_page(
    client_data: &[u8],
    kind: &str,
    challenge: &str,
    site: &PasskeySite,
) -> Result<String, PasskeyError> {
    let json = client_data.strip_prefix("\u{feff}".as_bytes()).unwrap_or(client_data);
    let page: ClientData =
        serde_json::from_slice(json).map_err(|_| PasskeyError("the client data is invalid"))?;
    match page {
        _ if page.kind != kind => Err(PasskeyError("the response type does not match")),
        _ if page.challenge != challenge => Err(PasskeyError("the challenge does not match")),
        _ if page.is_framed => Err(PasskeyError("the page was embedded in a frame")),
        _ => site.domain_at(&page.origin).ok_or(PasskeyError("the origin does not match")),
    }
}

/// The flags and the counter in authenticator data for `domain`.
fn head(data: &[u8], domain: &str) -> Result<(u8, u32), PasskeyError> {
    let cut = PasskeyError("the authenticator data is truncated");
    let (digest, rest) = data.split_first_chunk::<32>().ok_or(cut)?;
    let (flags, rest) = rest.split_first().ok_or(cut)?;
    let (counter, _) = rest.split_first_chunk::<4>().ok_or(cut)?;
    if *digest != sha256(domain) {
        return Err(PasskeyError("the passkey is registered for a different domain"));
    }
    if flags & (SYNCED | BACKED_UP) == BACKED_UP {
        return Err(PasskeyError("the backup flags are inconsistent"));
    }
    match flags & PRESENT {
        0 => Err(PasskeyError("user presence was not confirmed")),
        _ => Ok((*flags, u32::from_be_bytes(*counter))),
    }
}

/// Reads a new passkey from what a browser has sent, in base64url.
///
/// # Errors
/// Says what is wrong with it.
pub fn new_passkey(
    client_data: &str,
    attestation: &str,
    transports: &[String],
    (challenge, site): (&str, &PasskeySite),
    state: &State,
) -> Result<Passkey, PasskeyError> {
    let client_data = BASE64URL_NOPAD.decode(client_data.as_bytes())?;
    check_page(&client_data, "webauthn.create", challenge, site)?;
    let attestation = BASE64URL_NOPAD.decode(attestation.as_bytes())?;
    let roots = state.attestation_roots();
    read_passkey(&client_data, &attestation, transports, &site.domain, roots)
}

/// Reads the passkey in an attestation object, and checks its attestation against `roots`.
pub(super) fn read_passkey(
    client_data: &[u8],
    attestation: &[u8],
    transports: &[String],
    domain: &str,
    roots: &[Arc<[u8]>],
) -> Result<Passkey, PasskeyError> {
    let attestation =
        read(attestation).ok_or(PasskeyError("the response contains no credential"))?;
    let data = field(&attestation, &Value::from("authData")).and_then(Value::as_bytes);
    let data = data.ok_or(PasskeyError("the response contains no credential"))?;
    let (flags, counter) = head(data, domain)?;
    let attested = data.get(HEAD_BYTES..).filter(|_| flags & ATTESTED != 0);
    let (model, (length, rest)) = attested
        .and_then(|rest| rest.split_first_chunk::<MODEL_BYTES>())
        .and_then(|(model, rest)| Some((model, rest.split_first_chunk::<2>()?)))
        .ok_or(PasskeyError("the response contains no credential"))?;
    let length = usize::from(u16::from_be_bytes(*length));
    let (credential, key) =
        rest.split_at_checked(length).ok_or(PasskeyError("the authenticator data is truncated"))?;
    // Extensions may follow the key, so it is written again.
    let mut public_key = Vec::new();
    let key = read(key).filter(|key| CoseKey::of(key).is_some());
    let key = key.ok_or(PasskeyError("the key type is not supported"))?;
    ciborium::into_writer(&key, &mut public_key)
        .map_err(|_| PasskeyError("the public key is invalid"))?;
    let registration = Registration {
        object: &attestation,
        authenticator_data: data,
        client_data_hash: sha256(client_data),
        claimed_model: *model,
        credential,
        key: &key,
    };
    let attested = registration.attested_by(roots, clock::now());
    let traits = PasskeyTraits {
        model: registration.model(),
        is_syncable: flags & SYNCED != 0,
        is_synced: flags & BACKED_UP != 0,
        attested_by: attested.ok(),
        // Without roots, the page has asked for no attestation.
        attestation_failure: if roots.is_empty() { None } else { attested.err() },
    };
    // Browsers add transports now and then, so we keep unknown ones, too (section 5.2.1).
    let is_word = |name: &&String| name.bytes().all(|it| it.is_ascii_lowercase() || it == b'-');
    let passkey = Passkey {
        credential: credential.into(),
        public_key: public_key.into(),
        counter: if flags & SYNCED == 0 { counter } else { 0 },
        transports: transports.iter().filter(is_word).map(|name| name.as_str().into()).collect(),
        traits: Some(traits),
    };
    match passkey.is_well_formed() {
        true => Ok(passkey),
        false => Err(PasskeyError("the credential is too large")),
    }
}

/// Checks a signature of `passkey`.
pub(crate) fn verify(
    passkey: &Passkey,
    answer: &PasskeyAnswer,
    (challenge, site): (&str, &PasskeySite),
) -> Result<Assertion, PasskeyError> {
    let decoded = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes());
    let client_data = decoded(&answer.client_data)?;
    let domain = check_page(&client_data, "webauthn.get", challenge, site)?;
    let mut signed = decoded(&answer.authenticator_data)?;
    let (flags, counter) = head(&signed, &domain)?;
    let has_become_synced = flags & SYNCED != 0 && passkey.traits.is_some_and(|it| !it.is_syncable);
    // Each copy of a synced passkey counts by itself, or not at all, so its counter shows no theft.
    // `apply` wants zero from a passkey that has never counted, and a higher number from any other.
    let counter = match (flags & SYNCED, passkey.counter) {
        (0, _) => counter,
        (_, 0) => 0,
        (_, last) => last.saturating_add(1),
    };
    signed.extend(sha256(&client_data));
    let key = read(&passkey.public_key);
    let key =
        key.as_ref().and_then(CoseKey::of).ok_or(PasskeyError("the public key is invalid"))?;
    match key.has_signed(&signed, &decoded(&answer.signature)?) {
        true => Ok(Assertion { counter, is_verified: flags & VERIFIED != 0, has_become_synced }),
        false => Err(PasskeyError("the signature is invalid")),
    }
}

/// Reads the first value of CBOR in `bytes`. They have at most some kilobytes, and it is not nested
/// deep.
fn read(bytes: &[u8]) -> Option<Value> {
    ciborium::de::from_reader_with_recursion_limit(bytes, 8).ok()
}

pub(super) fn field<'a>(map: &'a Value, name: &Value) -> Option<&'a Value> {
    map.as_map()?.iter().find(|(key, _)| key == name).map(|(_, value)| value)
}

/// A key in the form of COSE (RFC 9053 section 7), of the kinds that all authenticators know.
pub(super) enum CoseKey<'a> {
    P256 { x: &'a [u8], y: &'a [u8] },
    Ed25519(&'a [u8]),
    Rsa { n: &'a [u8], e: &'a [u8] },
}

impl<'a> CoseKey<'a> {
    pub(super) fn of(key: &'a Value) -> Option<Self> {
        let number = |name: i64| i64::try_from(field(key, &name.into())?.as_integer()?).ok();
        let bytes = |name: i64| field(key, &name.into())?.as_bytes().map(Vec::as_slice);
        // Type, algorithm and curve.
        match (number(1)?, number(3)?, number(-1)) {
            (2, -7, Some(1)) => Some(Self::P256 { x: bytes(-2)?, y: bytes(-3)? }),
            (1, -8, Some(6)) => Some(Self::Ed25519(bytes(-2)?)),
            (3, -257, None) => Some(Self::Rsa { n: unpadded(bytes(-1)?), e: unpadded(bytes(-2)?) }),
            _ => None,
        }
    }

    fn has_signed(&self, message: &[u8], signature: &[u8]) -> bool {
        let verified = match self {
            Self::P256 { x, y } => {
                let point = [&[4][..], x, y].concat();
                UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, point).verify(message, signature)
            }
            Self::Ed25519(key) => UnparsedPublicKey::new(&ED25519, key).verify(message, signature),
            Self::Rsa { n, e } => RsaPublicKeyComponents { n, e }.verify(
                &RSA_PKCS1_2048_8192_SHA256,
                message,
                signature,
            ),
        };
        verified.is_ok()
    }
}

/// A number without zeros in front. Some authenticators write them, and the library refuses them.
fn unpadded(mut number: &[u8]) -> &[u8] {
    while let [0, rest @ ..] = number {
        number = rest;
    }
    number
}

impl Factors {
    /// What a passkey signs to answer the question `id`.
    pub(crate) fn passkey_challenge(&self, id: ChallengeId) -> Result<String, KeyError> {
        Ok(BASE64URL_NOPAD.encode(&self.keys.digest("passkey", &[&id.0])?))
    }

    /// What the nodes' own pages need to ask the user for a passkey. `None`: the user has none, or
    /// a program asks, whose pages are on another domain.
    pub(crate) fn passkey_question(
        &self,
        asker: Asker,
        user: UserId,
        id: ChallengeId,
    ) -> Result<Option<PasskeyQuestion>, Error> {
        let found = self.decider.look(|state| {
            let (record, client) = (state.user(user)?, state.client(asker.client()?)?);
            let policy = client.policy_for(asker);
            let devices = state.devices_for(asker, record);
            let credential = |(_, device): (DeviceId, &Arc<Device>)| {
                let passkey = device.passkey().filter(|_| {
                    state.accepts_method(asker, &policy, record, device, clock::now())
                })?;
                let transports: Vec<_> =
                    passkey.transports.iter().map(ToString::to_string).collect();
                Some((BASE64URL_NOPAD.encode(&passkey.credential), transports))
            };
            let credentials: Vec<_> = devices.filter_map(credential).collect();
            if !state.is_at_pages(asker) || credentials.is_empty() {
                return None;
            }
            // A method that is being tried opens nothing, so it needs no PIN.
            let wants_verification = record.pin.is_some() && !matches!(asker, Asker::Trial(_));
            Some((self.passkey_site(state.settings())?, credentials, wants_verification))
        });
        let Some((site, credentials, wants_verification)) = found else { return Ok(None) };
        let challenge = self.passkey_challenge(id).map_err(Error::Challenge)?;
        Ok(Some(PasskeyQuestion { site, challenge, credentials, wants_verification }))
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair};
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    const DOMAIN: &str = "mfa.example.org";
    const PAGE: &str = "https://mfa.example.org:8443";

    fn site() -> PasskeySite {
        PasskeySite::new(PAGE, "", &crate::PagePorts::default()).expect("a site")
    }

    fn client_data(kind: &str, challenge: &str, origin: &str) -> String {
        let page = json!({ "type": kind, "challenge": challenge, "origin": origin });
        BASE64URL_NOPAD.encode(page.to_string().as_bytes())
    }

    fn register(
        client_data: &str,
        attestation: &str,
        expected: (&str, &PasskeySite),
    ) -> Result<Passkey, PasskeyError> {
        new_passkey(client_data, attestation, &[], expected, &State::default())
    }

    fn authenticator_data(flags: u8, counter: u32) -> Vec<u8> {
        let digest = sha256(DOMAIN);
        [&digest[..], &[flags], &counter.to_be_bytes()].concat()
    }

    /// A device with a key on P-256, and what a browser sends when it makes a passkey.
    fn device() -> (EcdsaKeyPair, String) {
        let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).expect("a key");
        let point = key.public_key().as_ref();
        let number = |number: i64| Value::from(number);
        let cose = Value::Map(vec![
            (number(1), number(2)),
            (number(3), number(-7)),
            (number(-1), number(1)),
            (number(-2), Value::Bytes(point[1..33].to_vec())),
            (number(-3), Value::Bytes(point[33..].to_vec())),
        ]);
        let mut data = authenticator_data(PRESENT | ATTESTED, 0);
        data.extend([0; MODEL_BYTES]);
        data.extend([0, 4, 1, 2, 3, 4]);
        ciborium::into_writer(&cose, &mut data).expect("written");
        let attestation = Value::Map(vec![
            ("fmt".into(), "none".into()),
            ("attStmt".into(), Value::Map(Vec::new())),
            ("authData".into(), Value::Bytes(data)),
        ]);
        let mut bytes = Vec::new();
        ciborium::into_writer(&attestation, &mut bytes).expect("written");
        (key, BASE64URL_NOPAD.encode(&bytes))
    }

    #[test]
    fn a_passkey_signs_in_at_the_previous_address_for_as_long_as_that_is_served() {
        let (key, attestation) = device();
        let created = client_data("webauthn.create", "one", PAGE);
        let passkey = register(&created, &attestation, ("one", &site())).expect("one");
        let new_page = "https://login.example.org";
        let moved = PasskeySite::new(new_page, "", &crate::PagePorts::default()).expect("a site");
        let both = PasskeySite { previous_origin: Some(PAGE.to_owned()), ..moved.clone() };
        let works = |origin, site| {
            let answer = sign(&key, client_data("webauthn.get", "two", origin), PRESENT, 1);
            verify(&passkey, &answer, ("two", site)).is_ok()
        };
        assert_eq!(
            [works(PAGE, &both), works(new_page, &both), works(PAGE, &moved)],
            [true, false, false]
        );
        assert!(register(&created, &attestation, ("one", &both)).is_err());
    }

    fn sign(key: &EcdsaKeyPair, client_data: String, flags: u8, counter: u32) -> PasskeyAnswer {
        let data = authenticator_data(flags, counter);
        let page = BASE64URL_NOPAD.decode(client_data.as_bytes()).expect("base64url");
        let signed = [&data[..], &sha256(page)].concat();
        let signature = key.sign(&watchword_base::random::generator(), &signed).expect("signed");
        PasskeyAnswer {
            credential: BASE64URL_NOPAD.encode(&[1, 2, 3, 4]),
            client_data,
            authenticator_data: BASE64URL_NOPAD.encode(&data),
            signature: BASE64URL_NOPAD.encode(signature.as_ref()),
        }
    }

    #[test]
    fn a_passkey_signs_one_question_of_one_site() {
        let (key, attestation) = device();
        let created = client_data("webauthn.create", "question", PAGE);
        let passkey = register(&created, &attestation, ("question", &site())).expect("a passkey");
        // As one that was added before its flags were stored.
        let passkey = Passkey { traits: None, ..passkey };
        assert_eq!((&*passkey.credential, passkey.counter), (&[1, 2, 3, 4][..], 0));
        let got = |challenge: &str, origin: &str| client_data("webauthn.get", challenge, origin);
        let shown = |answer: PasskeyAnswer| {
            let shown = verify(&passkey, &answer, ("next", &site()));
            shown.map(|shown| (shown.counter, shown.is_verified)).map_err(|error| error.0)
        };
        assert_eq!(shown(sign(&key, got("next", PAGE), PRESENT, 7)), Ok((7, false)));
        assert_eq!(shown(sign(&key, got("next", PAGE), PRESENT | VERIFIED, 7)), Ok((7, true)));
        assert_eq!(
            shown(sign(&key, got("next", PAGE), 0, 7)),
            Err("user presence was not confirmed")
        );
        assert_eq!(shown(sign(&key, got("next", PAGE), PRESENT | SYNCED, 7)), Ok((0, false)));
        assert!(shown(sign(&key, got("next", PAGE), PRESENT | BACKED_UP, 7)).is_err());
        let other = got("question", PAGE);
        assert_eq!(shown(sign(&key, other, PRESENT, 7)), Err("the challenge does not match"));
        for origin in [
            "https://evil.example",
            "https://evilmfa.example.org",
            "http://mfa.example.org",
            "https://wiki.mfa.example.org:8443",
            "https://mfa.example.org",
        ] {
            let elsewhere = got("next", origin);
            let error = Err("the origin does not match");
            assert_eq!(shown(sign(&key, elsewhere, PRESENT, 7)), error, "{origin}");
        }
        assert_eq!(shown(sign(&key, created, PRESENT, 7)), Err("the response type does not match"));
        let (stranger, _) = device();
        let forged = sign(&stranger, got("next", PAGE), PRESENT, 7);
        assert_eq!(shown(forged), Err("the signature is invalid"));
    }

    #[test]
    fn device_bound_passkey_that_signs_as_synced_is_noticed() {
        let (key, attestation) = device();
        let attestation = BASE64URL_NOPAD.decode(attestation.as_bytes()).expect("base64url");
        let passkey = read_passkey(b"{}", &attestation, &[], DOMAIN, &[]).expect("a passkey");
        let has_become_synced = |flags| {
            let answer = sign(&key, client_data("webauthn.get", "next", PAGE), flags, 1);
            verify(&passkey, &answer, ("next", &site())).map(|it| it.has_become_synced)
        };
        assert_eq!(has_become_synced(PRESENT), Ok(false));
        assert_eq!(has_become_synced(PRESENT | SYNCED), Ok(true));
    }

    proptest! {
        #[test]
        fn nothing_that_a_browser_sends_makes_it_panic(
            cut in 0usize..400, at in 0usize..400, byte: u8,
        ) {
            let (_, attestation) = device();
            let mut bytes = BASE64URL_NOPAD.decode(attestation.as_bytes()).expect("base64url");
            bytes.truncate(cut);
            if let Some(changed) = bytes.get_mut(at) {
                *changed = byte;
            }
            let created = client_data("webauthn.create", "question", PAGE);
            let _passkey = register(&created, &BASE64URL_NOPAD.encode(&bytes), ("question", &site()));
        }
    }
}
