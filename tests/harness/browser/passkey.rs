//! A security key in software, with what its browser sends.

use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use data_encoding::BASE64URL_NOPAD;
use sha2::{Digest, Sha256};
use watchword_api::{CreatedPasskey, PasskeySignature};

const DOMAIN: &str = "mfa.example.org";
/// The `app.url` for which the key is made.
pub const PAGE: &str = "https://mfa.example.org";
const CREDENTIAL: [u8; 4] = [1, 2, 3, 4];
/// Flags of authenticator data.
pub const TOUCHED: u8 = 1;
pub const VERIFIED: u8 = TOUCHED | 4;
const SYNCABLE: u8 = 8;
const ATTESTED: u8 = 64;

fn key() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[7; 32]).expect("a key")
}

fn client_data(kind: &str, challenge: &str, origin: &str) -> String {
    format!(r#"{{"type":"webauthn.{kind}","challenge":"{challenge}","origin":"{origin}"}}"#)
}

fn authenticator_data(flags: u8, counter: u32) -> Vec<u8> {
    [&Sha256::digest(DOMAIN)[..], &[flags], &counter.to_be_bytes()].concat()
}

/// What a browser sends for a new key. It may be synced, so it can sign with any flags.
pub fn created(challenge: &str) -> CreatedPasskey {
    let mut data = authenticator_data(TOUCHED | SYNCABLE | ATTESTED, 5);
    data.extend([0; 16].into_iter().chain([0, 4]).chain(CREDENTIAL));
    // In CBOR: {1: 1, 3: -8, -1: 6, -2: the key}, and {"authData": the data}.
    data.extend([0xa4, 1, 1, 3, 0x27, 0x20, 6, 0x21, 0x58, 32]);
    data.extend_from_slice(key().public_key().as_ref());
    let length = u8::try_from(data.len()).expect("it is short");
    let attestation = [&b"\xa1\x68authData\x58"[..], &[length], &data].concat();
    CreatedPasskey {
        client_data: BASE64URL_NOPAD.encode(client_data("create", challenge, PAGE).as_bytes()),
        attestation: BASE64URL_NOPAD.encode(&attestation),
        transports: vec!["nfc".to_owned(), "usb".to_owned()],
    }
}

/// What a browser sends when the key has signed `challenge` on a page of `origin`.
pub fn sign(challenge: &str, origin: &str, flags: u8, counter: u32) -> PasskeySignature {
    let page = client_data("get", challenge, origin);
    let data = authenticator_data(flags, counter);
    let signed = key().sign(&[&data[..], &Sha256::digest(&page)].concat());
    PasskeySignature {
        credential: BASE64URL_NOPAD.encode(&CREDENTIAL),
        client_data: BASE64URL_NOPAD.encode(page.as_bytes()),
        authenticator_data: BASE64URL_NOPAD.encode(&data),
        signature: BASE64URL_NOPAD.encode(signed.as_ref()),
    }
}
