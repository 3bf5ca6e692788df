//! Reads a token that claims to be ours.

use serde_json::Value;
use watchword_core::web::KeyPurpose;

use super::claims::Claims;
use super::refusal::Refusal;
use crate::Sso;
use crate::jwt::{TokenError, UnverifiedToken};

/// Why a text is no token of ours.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotOurs {
    #[error(transparent)]
    Unreadable(TokenError),
    #[error("it is a different kind of token")]
    Kind,
    #[error("its signing key is unknown or was removed")]
    Key,
    #[error("its signature is invalid")]
    Signature,
}

/// The claims of `text`, if we have signed it with the `typ` `kind`. It may have expired. One key signs
/// all kinds, so none may pass for another (RFC 8725 section 3.11).
pub(super) fn read(sso: &Sso, text: &str, kind: &str) -> Result<Result<Claims, NotOurs>, Refusal> {
    let keys = sso.web.published_keys(KeyPurpose::Tokens)?;
    Ok(UnverifiedToken::parse(text).map_err(NotOurs::Unreadable).and_then(|token| {
        let key = keys.iter().find(|key| token.key_id == Some(key.key_id()));
        let (modulus, exponent) = key.ok_or(NotOurs::Key)?.public_numbers();
        let claims = token.verify(&modulus, &exponent).ok_or(NotOurs::Signature)?;
        if token.kind.as_deref() == Some(kind) { Ok(claims.clone()) } else { Err(NotOurs::Kind) }
    }))
}

/// The claim `name`, if it is a string.
pub(super) fn text<'a>(claims: &'a Claims, name: &str) -> Option<&'a str> {
    claims.get(name).and_then(Value::as_str)
}
