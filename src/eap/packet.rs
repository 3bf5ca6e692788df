//! The packets of EAP (RFC 3748 section 4), and the numbers of its types.
//!
//! The *body* of a request or response is its type, followed by the type's data.

use crate::Cause;

pub(crate) const REQUEST: u8 = 1;
pub(crate) const RESPONSE: u8 = 2;
pub(crate) const SUCCESS: u8 = 3;
const FAILURE: u8 = 4;

pub(crate) const IDENTITY: u8 = 1;
pub(crate) const NAK: u8 = 3;
pub(crate) const GTC: u8 = 6;
pub(crate) const TTLS: u8 = 21;
pub(crate) const PEAP: u8 = 25;
pub(crate) const MSCHAPV2: u8 = 26;
pub(crate) const EXTENSIONS: u8 = 33;

/// Code, Identifier and Length.
pub(crate) const HEADER_BYTES: usize = 4;
/// The longest name that fits into the User-Name of RADIUS.
pub(crate) const NAME_BYTES_MAX: usize = 253;

/// The EAP-Failure that answers `packet`, for a conversation that the caller does not have.
pub fn failure(packet: &[u8]) -> Vec<u8> {
    write_failure(packet.get(1).copied().unwrap_or_default())
}

/// Whether `packet` starts like an EAP-Response/Identity, with which each conversation begins.
pub fn is_identity(packet: &[u8]) -> bool {
    matches!(packet, [RESPONSE, _, _, _, IDENTITY, ..])
}

pub(crate) fn write_failure(identifier: u8) -> Vec<u8> {
    write(FAILURE, identifier, &[])
}

/// `body` is always far shorter than 64 KiB: the MTU or the longest prompt limits it.
pub(crate) fn write(code: u8, identifier: u8, body: &[u8]) -> Vec<u8> {
    let [high, low] = ((HEADER_BYTES + body.len()) as u16).to_be_bytes();
    [&[code, identifier, high, low], body].concat()
}

/// Returns the identifier and the body of a packet with the code `expected`. Bytes beyond its
/// length are padding.
pub(crate) fn read(expected: u8, packet: &[u8]) -> Result<(u8, &[u8]), Cause> {
    let malformed = Cause::Malformed("EAP packet");
    let Some(&[code, identifier, high, low]) = packet.first_chunk() else { return Err(malformed) };
    match packet.get(HEADER_BYTES..usize::from(u16::from_be_bytes([high, low]))) {
        Some(_) if code != expected => Err(Cause::OutOfOrder("an EAP packet")),
        Some(body) if !body.is_empty() => Ok((identifier, body)),
        _ => Err(malformed),
    }
}

/// The name of a user, in the device's own encoding.
pub(crate) fn name(name: &[u8]) -> Result<Vec<u8>, Cause> {
    match name.len() {
        0 => Err(Cause::Malformed("identity (empty)")),
        1..=NAME_BYTES_MAX => Ok(name.to_owned()),
        _ => Err(Cause::Malformed("identity (longer than 253 bytes)")),
    }
}

/// What people call a type.
pub(crate) fn type_name(kind: u8) -> String {
    let name = match kind {
        4 => "EAP-MD5",
        GTC => "EAP-GTC",
        13 => "EAP-TLS",
        TTLS => "EAP-TTLS",
        PEAP => "PEAP",
        MSCHAPV2 => "EAP-MSCHAPv2",
        43 => "EAP-FAST",
        52 => "EAP-pwd",
        55 => "TEAP",
        _ => return format!("EAP type {kind}"),
    };
    name.to_owned()
}
