//! The State attribute, which carries our token from a challenge to its answer.
//!
//! RFC 2865 allows any bytes, but ocserv cuts the value at its first zero byte. So it is text.

use std::borrow::Cow;

use data_encoding::BASE64URL_NOPAD;
use watchword_radius::attribute::{ATTRIBUTE_VALUE_BYTES_MAX, AttributeType};
use watchword_radius::packet::Packet;

/// The value for `token`. It stays binary if a directory's own State makes it too long for text.
pub(super) fn write(token: Vec<u8>) -> Vec<u8> {
    let fits = BASE64URL_NOPAD.encode_len(token.len()) <= ATTRIBUTE_VALUE_BYTES_MAX;
    if fits { BASE64URL_NOPAD.encode(&token).into_bytes() } else { token }
}

/// The token in `packet`, in either form. A binary one is too long to be valid text by chance.
pub(super) fn read<'a>(packet: &Packet<'a>) -> Option<Cow<'a, [u8]>> {
    let value = packet.first(AttributeType::STATE)?;
    Some(BASE64URL_NOPAD.decode(value).map_or(Cow::Borrowed(value), Cow::Owned))
}
