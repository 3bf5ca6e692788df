//! Hides and reveals values in replies, such as keys and tunnel passwords, with the shared secret
//! and a salt.
//!
//! RFC 2868 section 3.5 and RFC 2548 section 2.4.2 describe the same stream of MD5 digests. It
//! depends on the secret and on the Request Authenticator of one hop. So a proxy must reveal such a
//! value, and hide it again for the next hop. In RADIUS/1.1, the value is sent in the clear,
//! without a salt (RFC 9765 section 5.1).

use zeroize::Zeroizing;

use super::packet::Authenticator;
use super::secret::{DIGEST_BYTES, Key, Secret};

/// Octets of the salt before the hidden value.
pub const SALT_BYTES: usize = 2;
/// Longest value that can be hidden, in bytes: 15 blocks without the byte for its length. Neither
/// a Tunnel-Password with its tag nor a vendor's attribute has room for another block.
pub const HIDDEN_BYTES_MAX: usize = 15 * DIGEST_BYTES - 1;

/// Why a value cannot be hidden or revealed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HiddenError {
    /// There is no salt, or no whole blocks of 16 bytes follow it.
    #[error("an encrypted value must consist of a salt and complete 16-byte blocks")]
    Malformed,
    /// The length before the clear value is larger than the value: the secret is wrong, or the
    /// value is damaged.
    #[error("cannot decrypt a value with the shared secret")]
    DoesNotOpen,
    /// The value does not fit into one attribute.
    #[error("a value is too long to encrypt")]
    TooLong,
}

/// Reveals `hidden`: a salt of two bytes, and 1 to 15 blocks; in RADIUS/1.1 the value itself.
///
/// # Errors
/// When `hidden` has another form, or does not open under this secret.
pub fn reveal(
    hidden: &[u8],
    secret: &Secret,
    request_authenticator: &Authenticator,
) -> Result<Zeroizing<Vec<u8>>, HiddenError> {
    let Some(key) = secret.key() else { return Ok(Zeroizing::new(hidden.to_vec())) };
    let (salt, blocks) = hidden.split_first_chunk::<SALT_BYTES>().ok_or(HiddenError::Malformed)?;
    let (blocks, partial) = blocks.as_chunks::<DIGEST_BYTES>();
    if blocks.is_empty() || !partial.is_empty() {
        return Err(HiddenError::Malformed);
    }
    let mut clear = Zeroizing::new(Vec::with_capacity(blocks.len() * DIGEST_BYTES));
    let mut stream = first_stream(salt, key, request_authenticator);
    for block in blocks {
        clear.extend(block.iter().zip(stream.iter()).map(|(hidden, stream)| hidden ^ stream));
        stream = Zeroizing::new(key.md5_prefixed(block));
    }
    let (&length, value) = clear.split_first().ok_or(HiddenError::Malformed)?;
    let value = value.get(..usize::from(length)).ok_or(HiddenError::DoesNotOpen)?;
    Ok(Zeroizing::new(value.to_vec()))
}

/// Hides `clear`, 0 to 239 bytes, with `salt`. Each value of a packet needs another salt. Returns
/// the salt, with its highest bit set as the RFCs demand, and the blocks.
///
/// # Errors
/// [`HiddenError::TooLong`].
pub fn hide(
    clear: &[u8],
    salt: [u8; SALT_BYTES],
    secret: &Secret,
    request_authenticator: &Authenticator,
) -> Result<Vec<u8>, HiddenError> {
    let length = u8::try_from(clear.len()).map_err(|_| HiddenError::TooLong)?;
    if clear.len() > HIDDEN_BYTES_MAX {
        return Err(HiddenError::TooLong);
    }
    let Some(key) = secret.key() else { return Ok(clear.to_vec()) };
    let [high, low] = salt;
    let salt = [high | 0x80, low];
    let blocks = (clear.len() + 1).div_ceil(DIGEST_BYTES);
    let padding = std::iter::repeat(0);
    let mut padded = std::iter::once(length).chain(clear.iter().copied()).chain(padding);
    let mut hidden = Vec::with_capacity(SALT_BYTES + blocks * DIGEST_BYTES);
    hidden.extend_from_slice(&salt);
    let mut stream = first_stream(&salt, key, request_authenticator);
    for _ in 0..blocks {
        let mut block = *stream;
        block.iter_mut().zip(padded.by_ref()).for_each(|(byte, clear)| *byte ^= clear);
        hidden.extend_from_slice(&block);
        stream = Zeroizing::new(key.md5_prefixed(&block));
    }
    Ok(hidden)
}

fn first_stream(
    salt: &[u8; SALT_BYTES],
    key: &Key,
    request_authenticator: &Authenticator,
) -> Zeroizing<[u8; DIGEST_BYTES]> {
    Zeroizing::new(key.md5_prefixed(&[&request_authenticator[..], salt].concat()))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn secret() -> Secret {
        Secret::new(b"xyzzy5461").expect("not empty")
    }

    proptest! {
        #[test]
        fn what_is_hidden_is_revealed_on_the_same_hop_alone(
            clear in prop::collection::vec(any::<u8>(), 0..=HIDDEN_BYTES_MAX),
            salt in any::<[u8; 2]>(),
            authenticator in any::<[u8; 16]>(),
        ) {
            let hidden = hide(&clear, salt, &secret(), &authenticator).expect("fits");
            prop_assert!(hidden[0] & 0x80 != 0 && hidden.len() <= 2 + 15 * 16);
            let revealed = reveal(&hidden, &secret(), &authenticator);
            prop_assert_eq!(revealed.as_ref().map(|value| &value[..]), Ok(&clear[..]));
            let mut elsewhere = authenticator;
            elsewhere[3] ^= 1;
            let revealed = reveal(&hidden, &secret(), &elsewhere);
            prop_assert!(clear.len() < 2 || revealed.map_or(true, |value| value[..] != clear[..]));
        }

        #[test]
        fn revealing_never_panics(hidden in prop::collection::vec(any::<u8>(), 0..300)) {
            let is_whole = hidden.len() > 2 && (hidden.len() - 2).is_multiple_of(16);
            let revealed = reveal(&hidden, &secret(), &[0; 16]);
            prop_assert_eq!(revealed == Err(HiddenError::Malformed), !is_whole);
        }
    }

    #[test]
    fn what_is_too_long_is_an_error() {
        let hidden = hide(&[0; HIDDEN_BYTES_MAX + 1], [0; 2], &secret(), &[0; 16]);
        assert_eq!(hidden, Err(HiddenError::TooLong));
        assert_eq!(hide(&[0; 256], [0; 2], &secret(), &[0; 16]), Err(HiddenError::TooLong));
    }
}
