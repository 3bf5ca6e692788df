//! Encodes what other crates store and send by themselves: Raft's messages, markers, sealed tokens.
//!
//! One leading byte names the format; bincode follows. bincode does not describe itself, so nobody may
//! edit such a type after its release: new variants are appended. The state's own types have layouts
//! instead, and the errors here are theirs, too.

use serde::{Serialize, de::DeserializeOwned};

use super::bytes::Malformed;

/// The only format of these messages: bincode 2, variable-length integers, little endian.
const FORMAT: u8 = 1;

/// The value could not be encoded.
#[derive(Debug, thiserror::Error)]
pub enum EncodeError {
    /// A part of it has no encoding.
    #[error("encoding failed")]
    Bincode(#[source] bincode::error::EncodeError),
    /// The format that was asked for cannot hold it.
    #[error("feature level {0} is not enabled")]
    FeatureDisabled(u32),
}

/// The bytes are not an encoded value.
#[derive(Debug, thiserror::Error)]
pub enum DecodeError {
    /// There is not even a format byte.
    #[error("the record is empty")]
    Empty,
    /// Written by a newer release.
    #[error("the record has format {0}, which this release does not know")]
    UnknownFormat(u8),
    /// The content does not match the format.
    #[error("the record is malformed")]
    Malformed(#[source] bincode::error::DecodeError),
    /// The content does not match the layout of its type.
    #[error("the record is malformed")]
    Layout(#[from] Malformed),
    /// Something follows the value.
    #[error("{0} bytes follow the record")]
    TrailingBytes(usize),
}

/// Encodes `value`.
///
/// # Errors
/// When a part of it cannot be encoded, for example a sequence of unknown length.
pub fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, EncodeError> {
    // Most entries fit, so the vector need not grow.
    let mut bytes = Vec::with_capacity(256);
    bytes.push(FORMAT);
    bincode::serde::encode_into_std_write(value, &mut bytes, bincode::config::standard())
        .map_err(EncodeError::Bincode)?;
    Ok(bytes)
}

/// Decodes a value that claims at most `LIMIT` bytes of memory while it is read.
///
/// # Errors
/// When `bytes` are not exactly one value in a known format.
pub fn decode<T: DeserializeOwned, const LIMIT: usize>(bytes: &[u8]) -> Result<T, DecodeError> {
    let rest = content(bytes)?;
    let config = bincode::config::standard().with_limit::<LIMIT>();
    let (value, read) =
        bincode::serde::decode_from_slice(rest, config).map_err(DecodeError::Malformed)?;
    match rest.len() - read {
        0 => Ok(value),
        more => Err(DecodeError::TrailingBytes(more)),
    }
}

/// Returns the content after the format byte.
fn content(bytes: &[u8]) -> Result<&[u8], DecodeError> {
    match bytes.split_first() {
        None => Err(DecodeError::Empty),
        Some((&FORMAT, rest)) => Ok(rest),
        Some((&format, _)) => Err(DecodeError::UnknownFormat(format)),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::command::Entry;

    proptest! {
        #[test]
        fn decoding_never_panics(bytes in any::<Vec<u8>>()) {
            for mark in [1, 3, 4, 5, 6] {
                let _ = Entry::decode(&[&[mark], &bytes[..]].concat());
            }
            let _ = decode::<Vec<String>, 4096>(&bytes);
        }

        #[test]
        fn what_was_encoded_decodes(value in any::<(u64, Vec<u8>, Option<String>)>()) {
            let bytes = encode(&value).expect("encodes");
            let decoded: (u64, Vec<u8>, Option<String>) =
                decode::<_, 65_536>(&bytes).expect("decodes");
            prop_assert_eq!(decoded, value);
        }
    }

    #[test]
    fn other_formats_and_trailing_bytes_are_named() {
        let bytes = encode(&7u8).expect("encodes");
        assert!(matches!(decode::<u8, 16>(&[]), Err(DecodeError::Empty)));
        assert!(matches!(decode::<u8, 16>(&[9, 7]), Err(DecodeError::UnknownFormat(9))));
        let longer = [bytes.as_slice(), &[0]].concat();
        assert!(matches!(decode::<u8, 16>(&longer), Err(DecodeError::TrailingBytes(1))));
    }

    #[test]
    fn a_claimed_length_beyond_the_limit_is_refused_before_memory_is_taken() {
        let bytes = [FORMAT, 253, 255, 255, 255, 255, 255, 255, 255, 127];
        assert!(matches!(decode::<Vec<u8>, 1024>(&bytes), Err(DecodeError::Malformed(_))));
    }
}
