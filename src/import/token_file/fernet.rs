//! Opens a Fernet token (<https://github.com/fernet/spec>): AES-128-CBC, then HMAC-SHA-256.

use aws_lc_rs::cipher::{AES_128, DecryptionContext, PaddedBlockDecryptingKey, UnboundCipherKey};
use aws_lc_rs::hmac;
use data_encoding::BASE64URL;
use zeroize::Zeroizing;

use super::{TokenFileError, unusable};

/// How every token begins: the version, and the high bytes of a time.
pub(super) const PREFIX: &str = "gAAAAA";
/// The version and the time at which the token was made.
const HEADER_BYTES: usize = 9;
const BLOCK_BYTES: usize = 16;
const TAG_BYTES: usize = 32;
/// The first half of a key signs, and the second one encrypts.
const HALF_KEY_BYTES: usize = 16;

/// The content of `token`. Both arguments are base64url.
pub(super) fn open(token: &str, key: Option<&str>) -> Result<Zeroizing<Vec<u8>>, TokenFileError> {
    let damaged = || unusable("the file is truncated or corrupt; copy or export it again");
    let bytes = BASE64URL.decode(token.as_bytes()).map_err(|_| damaged())?;
    let (signed, tag) = bytes.split_last_chunk::<TAG_BYTES>().ok_or_else(damaged)?;
    let body = signed.get(HEADER_BYTES..).unwrap_or_default();
    let (vector, text) = body.split_first_chunk::<BLOCK_BYTES>().ok_or_else(damaged)?;
    if text.is_empty() || !text.len().is_multiple_of(BLOCK_BYTES) {
        return Err(damaged());
    }

    let key = BASE64URL.decode(key.ok_or(TokenFileError::Encrypted)?.trim().as_bytes());
    let key = Zeroizing::new(key.map_err(|_| TokenFileError::WrongKey)?);
    let (signing, encrypting) =
        key.split_at_checked(HALF_KEY_BYTES).ok_or(TokenFileError::WrongKey)?;
    let is_signed = hmac::verify(&hmac::Key::new(hmac::HMAC_SHA256, signing), signed, tag).is_ok();
    if !is_signed {
        return Err(TokenFileError::WrongKey);
    }
    let cipher = UnboundCipherKey::new(&AES_128, encrypting)
        .and_then(PaddedBlockDecryptingKey::cbc_pkcs7)
        .map_err(|_| TokenFileError::WrongKey)?;
    let mut text = Zeroizing::new(text.to_vec());
    let opened = cipher.decrypt(&mut text, DecryptionContext::Iv128(vector.into()));
    let length = opened.map_err(|_| TokenFileError::WrongKey)?.len();
    text.truncate(length);
    Ok(text)
}
