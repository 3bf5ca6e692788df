//! JSON Web Tokens with RS256 (RFC 7515, RFC 7519), and the set of our keys (RFC 7517). No other
//! algorithm is read or written, whatever a token says about itself.

use aws_lc_rs::signature::{RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents};
use data_encoding::{BASE64, BASE64URL_NOPAD};
use serde_json::{Map, Value, json};
use watchword_auth::Error;
use watchword_auth::web::{Signer, WebTokens};
use watchword_core::web::KeyPurpose;

/// The `typ` of an ID token.
pub(crate) const ID_TOKEN: &str = "JWT";

/// A token whose signature is not checked yet.
pub(crate) struct UnverifiedToken<'a> {
    /// The `kid` in its header.
    pub(crate) key_id: Option<String>,
    /// The `typ` in its header.
    pub(crate) kind: Option<String>,
    claims: Map<String, Value>,
    signed: &'a str,
    signature: Vec<u8>,
}

/// Why a text is no token that we read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TokenError {
    #[error("it is not a valid JSON Web Token")]
    Malformed,
    #[error("its algorithm is {0}, not RS256")]
    Algorithm(Value),
}

impl<'a> UnverifiedToken<'a> {
    pub(crate) fn parse(text: &'a str) -> Result<Self, TokenError> {
        let bytes = |part: &str| BASE64URL_NOPAD.decode(part.as_bytes()).ok();
        let object = |part| serde_json::from_slice::<Map<String, Value>>(&bytes(part)?).ok();
        let parts = || {
            let (signed, signature) = text.rsplit_once('.')?;
            let (header, claims) = signed.split_once('.')?;
            Some((object(header)?, object(claims)?, signed, bytes(signature)?))
        };
        let (header, claims, signed, signature) = parts().ok_or(TokenError::Malformed)?;
        match header.get("alg") {
            // We know no extension that a token could call critical.
            _ if header.contains_key("crit") => Err(TokenError::Malformed),
            Some(algorithm) if algorithm == "RS256" => {
                let text = |name| header.get(name).and_then(Value::as_str).map(str::to_owned);
                Ok(Self { key_id: text("kid"), kind: text("typ"), claims, signed, signature })
            }
            other => Err(TokenError::Algorithm(other.cloned().unwrap_or_default())),
        }
    }

    /// The claims, if the key with this modulus and exponent has signed them.
    pub(crate) fn verify(&self, n: &[u8], e: &[u8]) -> Option<&Map<String, Value>> {
        let key = RsaPublicKeyComponents { n, e };
        let verified =
            key.verify(&RSA_PKCS1_2048_8192_SHA256, self.signed.as_bytes(), &self.signature);
        verified.ok().map(|()| &self.claims)
    }
}

/// Signs `claims` with the cluster's current key, as a token whose `typ` is `kind`.
pub(crate) fn sign(web: &WebTokens, kind: &str, claims: &Value) -> Result<String, Error> {
    web.signer(KeyPurpose::Tokens)?.sign_token(kind, claims)
}

/// All keys that sign tokens, have done so, or will.
pub(crate) fn key_set(web: &WebTokens) -> Result<Value, Error> {
    let entry = |signer: &Signer| {
        let (n, e) = signer.public_numbers();
        json!({
            "kty": "RSA",
            "use": "sig",
            "alg": "RS256",
            "kid": signer.key_id(),
            "n": BASE64URL_NOPAD.encode(&n),
            "e": BASE64URL_NOPAD.encode(&e),
            "x5c": [BASE64.encode(&signer.certificate)],
        })
    };
    let keys = web.published_keys(KeyPurpose::Tokens)?;
    Ok(json!({"keys": keys.iter().map(|signer| entry(signer)).collect::<Vec<_>>()}))
}
