//! Passkeys and security keys: checks what browsers send (Web Authentication, level 2).
//!
//! The challenge that a passkey signs is made from the id of the login's question. So a signature
//! fits one question, which the log closes with the first answer, and no node has to remember a
//! challenge.

use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_ASN1, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents,
    UnparsedPublicKey,
};
use ciborium::Value;
use data_encoding::{BASE64URL_NOPAD, DecodeError};
use serde::Deserialize;
use sha2::{Digest, Sha256};
use watchword_core::id::{ChallengeId, DeviceId, UserId};
use watchword_core::login::attempt::Asker;
use watchword_core::settings::Settings;
use watchword_core::user::device::{Device, Passkey};
use watchword_keys::KeyError;

use crate::{Error, Logins};

/// Octets of authenticator data before the credential: a digest, the flags and the counter.
const HEAD_BYTES: usize = 37;
/// Somebody has touched the device.
const PRESENT: u8 = 1;
/// The device has checked that it is its user, by a PIN or a finger.
const VERIFIED: u8 = 1 << 2;
/// A new credential follows.
const ATTESTED: u8 = 1 << 6;
/// Octets before the id of a new credential: the kind of authenticator and a length.
const MODEL_BYTES: usize = 16;

/// What a browser needs to ask for a passkey.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PasskeyQuestion {
    /// The domain to which the passkeys belong.
    pub domain: String,
    /// What they sign, in base64url.
    pub challenge: String,
    /// The ids of the user's passkeys, in base64url.
    pub credentials: Vec<String>,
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
        Self("it is not in base64url")
    }
}

/// What a passkey has shown.
pub(crate) struct Assertion {
    pub(crate) counter: u32,
    /// Whether the device has checked who its user is.
    pub(crate) is_verified: bool,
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

/// The domain of the nodes' pages, to which passkeys belong. `None`: the settings name no address.
pub fn domain(settings: &Settings) -> Option<String> {
    host(&settings.app_url()).map(str::to_owned)
}

/// The host in an address, without the port.
fn host(url: &str) -> Option<&str> {
    let (scheme, rest) = url.split_once("://")?;
    let host = rest.split(['/', ':']).next().filter(|host| !host.is_empty())?;
    // Browsers take a page of the same computer for safe.
    (scheme == "https" || (scheme, host) == ("http", "localhost")).then_some(host)
}

/// Checks that the browser has shown a page of `domain`, and asked for `challenge`.
fn check_page(
    client_data: &[u8],
    kind: &str,
    challenge: &str,
    domain: &str,
) -> Result<(), PasskeyError> {
    let page: ClientData =
        serde_json::from_slice(client_data).map_err(|_| PasskeyError("it names no page"))?;
    let of_domain = |host: &str| {
        host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
    };
    match page {
        _ if page.kind != kind => Err(PasskeyError("it answers something else")),
        _ if page.challenge != challenge => Err(PasskeyError("it answers another question")),
        _ if page.is_framed => Err(PasskeyError("the page was inside of another")),
        _ if !host(&page.origin).is_some_and(of_domain) => {
            Err(PasskeyError("it was shown to another site"))
        }
        _ => Ok(()),
    }
}

/// The flags and the counter in authenticator data for `domain`.
fn head(data: &[u8], domain: &str) -> Result<(u8, u32), PasskeyError> {
    let cut = PasskeyError("it is cut off");
    let (digest, rest) = data.split_first_chunk::<32>().ok_or(cut)?;
    let (flags, rest) = rest.split_first().ok_or(cut)?;
    let (counter, _) = rest.split_first_chunk::<4>().ok_or(cut)?;
    if *digest != <[u8; 32]>::from(Sha256::digest(domain)) {
        return Err(PasskeyError("the passkey belongs to another domain"));
    }
    match flags & PRESENT {
        0 => Err(PasskeyError("nobody has touched the device")),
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
    (challenge, domain): (&str, &str),
) -> Result<Passkey, PasskeyError> {
    let client_data = BASE64URL_NOPAD.decode(client_data.as_bytes())?;
    check_page(&client_data, "webauthn.create", challenge, domain)?;
    let attestation = BASE64URL_NOPAD.decode(attestation.as_bytes())?;
    let attestation = read(&attestation).ok_or(PasskeyError("it holds no credential"))?;
    let data = field(&attestation, &Value::from("authData")).and_then(Value::as_bytes);
    let data = data.ok_or(PasskeyError("it holds no credential"))?;
    let (flags, counter) = head(data, domain)?;
    let attested = data.get(HEAD_BYTES + MODEL_BYTES..).filter(|_| flags & ATTESTED != 0);
    let (length, rest) = attested
        .and_then(|rest| rest.split_first_chunk::<2>())
        .ok_or(PasskeyError("it holds no credential"))?;
    let length = usize::from(u16::from_be_bytes(*length));
    let (credential, key) = rest.split_at_checked(length).ok_or(PasskeyError("it is cut off"))?;
    // Extensions may follow the key, so it is written again.
    let mut public_key = Vec::new();
    let key = read(key).filter(|key| CoseKey::of(key).is_some());
    let key = key.ok_or(PasskeyError("its key is of an unknown kind"))?;
    ciborium::into_writer(&key, &mut public_key).map_err(|_| PasskeyError("its key is broken"))?;
    let passkey = Passkey { credential: credential.into(), public_key: public_key.into(), counter };
    match passkey.is_well_formed() {
        true => Ok(passkey),
        false => Err(PasskeyError("it is too long")),
    }
}

/// Checks a signature of `passkey`.
pub(crate) fn verify(
    passkey: &Passkey,
    answer: &PasskeyAnswer,
    (challenge, domain): (&str, &str),
) -> Result<Assertion, PasskeyError> {
    let decoded = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes());
    let client_data = decoded(&answer.client_data)?;
    check_page(&client_data, "webauthn.get", challenge, domain)?;
    let mut signed = decoded(&answer.authenticator_data)?;
    let (flags, counter) = head(&signed, domain)?;
    signed.extend(Sha256::digest(&client_data));
    let key = read(&passkey.public_key);
    let key = key.as_ref().and_then(CoseKey::of).ok_or(PasskeyError("its key is broken"))?;
    match key.has_signed(&signed, &decoded(&answer.signature)?) {
        true => Ok(Assertion { counter, is_verified: flags & VERIFIED != 0 }),
        false => Err(PasskeyError("the signature is wrong")),
    }
}

/// Reads the first value of CBOR in `bytes`. They have at most some kilobytes, and it is not nested
/// deep.
fn read(bytes: &[u8]) -> Option<Value> {
    ciborium::de::from_reader_with_recursion_limit(bytes, 8).ok()
}

fn field<'a>(map: &'a Value, name: &Value) -> Option<&'a Value> {
    map.as_map()?.iter().find(|(key, _)| key == name).map(|(_, value)| value)
}

/// A key in the form of COSE (RFC 9053 section 7), of the kinds that all authenticators know.
enum CoseKey<'a> {
    P256 { x: &'a [u8], y: &'a [u8] },
    Ed25519(&'a [u8]),
    Rsa { n: &'a [u8], e: &'a [u8] },
}

impl<'a> CoseKey<'a> {
    fn of(key: &'a Value) -> Option<Self> {
        let number = |name: i64| i64::try_from(field(key, &name.into())?.as_integer()?).ok();
        let bytes = |name: i64| field(key, &name.into())?.as_bytes().map(Vec::as_slice);
        // Type, algorithm and curve.
        match (number(1)?, number(3)?, number(-1)) {
            (2, -7, Some(1)) => Some(Self::P256 { x: bytes(-2)?, y: bytes(-3)? }),
            (1, -8, Some(6)) => Some(Self::Ed25519(bytes(-2)?)),
            (3, -257, None) => Some(Self::Rsa { n: bytes(-1)?, e: bytes(-2)? }),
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

impl Logins {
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
        let found = self.cluster.look(|state| {
            let (record, client) = (state.user(user)?, state.client(asker.client()?)?);
            let policy = client.policy_for(asker);
            let devices = state.devices_for(asker, record);
            let credential = |(_, device): (DeviceId, &std::sync::Arc<Device>)| {
                let passkey = device.passkey().filter(|_| policy.allows(record, device))?;
                Some(BASE64URL_NOPAD.encode(&passkey.credential))
            };
            let credentials: Vec<_> = devices.filter_map(credential).collect();
            Some((domain(state.settings())?, credentials))
        });
        let Some((domain, credentials)) =
            found.filter(|(_, credentials)| asker.is_at_own_pages() && !credentials.is_empty())
        else {
            return Ok(None);
        };
        let challenge = self.passkey_challenge(id).map_err(Error::Challenge)?;
        Ok(Some(PasskeyQuestion { domain, challenge, credentials }))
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

    fn client_data(kind: &str, challenge: &str, origin: &str) -> String {
        let page = json!({ "type": kind, "challenge": challenge, "origin": origin });
        BASE64URL_NOPAD.encode(page.to_string().as_bytes())
    }

    fn authenticator_data(flags: u8, counter: u32) -> Vec<u8> {
        let digest = Sha256::digest(DOMAIN);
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

    fn sign(key: &EcdsaKeyPair, client_data: String, flags: u8, counter: u32) -> PasskeyAnswer {
        let data = authenticator_data(flags, counter);
        let page = BASE64URL_NOPAD.decode(client_data.as_bytes()).expect("base64url");
        let signed = [&data[..], &Sha256::digest(page)].concat();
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
        let passkey = new_passkey(&created, &attestation, ("question", DOMAIN)).expect("a passkey");
        assert_eq!((&*passkey.credential, passkey.counter), (&[1, 2, 3, 4][..], 0));
        let got = |challenge: &str, origin: &str| client_data("webauthn.get", challenge, origin);
        let shown = |answer: PasskeyAnswer| {
            let shown = verify(&passkey, &answer, ("next", DOMAIN));
            shown.map(|shown| (shown.counter, shown.is_verified)).map_err(|error| error.0)
        };
        assert_eq!(shown(sign(&key, got("next", PAGE), PRESENT, 7)), Ok((7, false)));
        assert_eq!(shown(sign(&key, got("next", PAGE), PRESENT | VERIFIED, 7)), Ok((7, true)));
        assert_eq!(
            shown(sign(&key, got("next", PAGE), 0, 7)),
            Err("nobody has touched the device")
        );
        let other = got("question", PAGE);
        assert_eq!(shown(sign(&key, other, PRESENT, 7)), Err("it answers another question"));
        for origin in
            ["https://evil.example", "https://evilmfa.example.org", "http://mfa.example.org"]
        {
            let elsewhere = got("next", origin);
            let error = Err("it was shown to another site");
            assert_eq!(shown(sign(&key, elsewhere, PRESENT, 7)), error, "{origin}");
        }
        assert_eq!(shown(sign(&key, created, PRESENT, 7)), Err("it answers something else"));
        let (stranger, _) = device();
        let forged = sign(&stranger, got("next", PAGE), PRESENT, 7);
        assert_eq!(shown(forged), Err("the signature is wrong"));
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
            let _passkey =
                new_passkey(&created, &BASE64URL_NOPAD.encode(&bytes), ("question", DOMAIN));
        }
    }
}
