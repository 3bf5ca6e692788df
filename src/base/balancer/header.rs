//! Reads the header of the PROXY protocol, versions 1 and 2
//! (<https://www.haproxy.org/download/2.9/doc/proxy-protocol.txt>).
//!
//! Only the source counts. The transport is ignored, because nginx writes `TCP4` for datagrams, too.
//! The optional fields of version 2 are skipped.
//!
//! `ppp` 2.3 refuses what nginx writes when it passes on an IPv6 sender over IPv4:
//! `PROXY TCP6 2001:db8::1 127.0.0.1 …`.

use std::net::{IpAddr, SocketAddr};

use super::HeaderFault;

/// The longest header. Version 2 allows 64 KiB, but even one with a certificate is shorter than this.
pub const BYTES_MAX: usize = 8_192;

const V1_SIGNATURE: &[u8] = b"PROXY ";
const V2_SIGNATURE: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// The length of `PROXY UNKNOWN` with its line end. No header is shorter.
const BYTES_MIN: usize = 15;
/// Section 2.1.
const V1_BYTES_MAX: usize = 107;
/// The signature, the command, the family and the length of the rest (section 2.2).
const V2_FIXED_BYTES: usize = 16;
const V2_LOCAL: u8 = 0x20;
const V2_PROXY: u8 = 0x21;

/// What the first bytes of a connection or datagram say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Header {
    /// They begin with a header.
    Whole {
        /// Its length.
        bytes: usize,
        /// `None`: the balancer speaks for itself, as in a health check, or does not know the sender.
        source: Option<SocketAddr>,
    },
    /// They may become one. A valid header has at least so many more bytes, so a reader who takes
    /// no more than these never takes any of the payload.
    Incomplete(usize),
}

/// Whether `bytes` begin like a header. No message of our protocols does.
pub fn has_signature(bytes: &[u8]) -> bool {
    bytes.starts_with(V1_SIGNATURE) || bytes.starts_with(V2_SIGNATURE)
}

/// Reads the header at the beginning of `bytes`.
///
/// # Errors
/// When there is none, or it is malformed.
pub fn read(bytes: &[u8]) -> Result<Header, HeaderFault> {
    if bytes.starts_with(V1_SIGNATURE) {
        read_v1(bytes).ok_or(HeaderFault::Malformed)
    } else if bytes.starts_with(V2_SIGNATURE) {
        read_v2(bytes).ok_or(HeaderFault::Malformed)
    } else if V1_SIGNATURE.starts_with(bytes) || V2_SIGNATURE.starts_with(bytes) {
        Ok(Header::Incomplete(BYTES_MIN - bytes.len()))
    } else {
        Err(HeaderFault::Missing)
    }
}

fn read_v1(bytes: &[u8]) -> Option<Header> {
    let Some(end) = bytes.windows(2).take(V1_BYTES_MAX - 1).position(|pair| pair == b"\r\n") else {
        let line_end = if bytes.ends_with(b"\r") { 1 } else { 2 };
        return (bytes.len() < V1_BYTES_MAX).then_some(Header::Incomplete(line_end));
    };
    let line = String::from_utf8_lossy(bytes.get(V1_SIGNATURE.len()..end)?);
    let source = match line.split(' ').collect::<Vec<_>>().as_slice() {
        ["UNKNOWN", ..] => None,
        ["TCP4" | "TCP6", source, destination, port, destination_port] => {
            v1_address(destination, destination_port)?;
            Some(v1_address(source, port)?)
        }
        _ => return None,
    };
    Some(Header::Whole { bytes: end + 2, source })
}

fn v1_address(host: &str, port: &str) -> Option<SocketAddr> {
    Some(SocketAddr::new(host.parse::<IpAddr>().ok()?.to_canonical(), port.parse().ok()?))
}

fn read_v2(bytes: &[u8]) -> Option<Header> {
    let Some((&[.., command, family, high, low], rest)) =
        bytes.split_first_chunk::<V2_FIXED_BYTES>()
    else {
        return Some(Header::Incomplete(V2_FIXED_BYTES - bytes.len()));
    };
    let length = usize::from(u16::from_be_bytes([high, low]));
    if V2_FIXED_BYTES + length > BYTES_MAX {
        return None;
    }
    let Some(addresses) = rest.get(..length) else {
        return Some(Header::Incomplete(length - rest.len()));
    };
    let source = match (command, family) {
        // The sender is unspecified, or at a Unix socket.
        (V2_LOCAL, _) | (V2_PROXY, 0x00 | 0x31 | 0x32) => None,
        (V2_PROXY, 0x11 | 0x12) => Some(v2_source::<4>(addresses)?),
        (V2_PROXY, 0x21 | 0x22) => Some(v2_source::<16>(addresses)?),
        _ => return None,
    };
    Some(Header::Whole { bytes: V2_FIXED_BYTES + length, source })
}

/// Reads two addresses of `N` bytes and two ports, and returns the first of each.
fn v2_source<const N: usize>(addresses: &[u8]) -> Option<SocketAddr>
where
    IpAddr: From<[u8; N]>,
{
    let (source, rest) = addresses.split_first_chunk::<N>()?;
    let &[high, low, _, _] = rest.get(N..)?.first_chunk::<4>()?;
    Some(SocketAddr::new(IpAddr::from(*source).to_canonical(), u16::from_be_bytes([high, low])))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn v2(command: u8, family: u8, rest: &[u8]) -> Vec<u8> {
        let length = u16::try_from(rest.len()).expect("short").to_be_bytes();
        [V2_SIGNATURE, &[command, family], &length, rest].concat()
    }

    /// The headers of both versions that name `source`. `fields` are the optional ones.
    fn naming(source: SocketAddr, fields: &[u8]) -> [Vec<u8>; 2] {
        let (word, family, octets) = match source.ip() {
            IpAddr::V4(address) => ("TCP4", 0x12, address.octets().to_vec()),
            IpAddr::V6(address) => ("TCP6", 0x21, address.octets().to_vec()),
        };
        let (host, port, other) = (source.ip(), source.port(), vec![9; octets.len()]);
        let rest = [&octets[..], &other, &port.to_be_bytes(), &[7, 20], fields].concat();
        [format!("PROXY {word} {host} ::1 {port} 1812\r\n").into(), v2(V2_PROXY, family, &rest)]
    }

    #[test]
    fn the_example_of_the_specification_is_read() {
        let example = b"PROXY TCP4 192.168.0.1 192.168.0.11 56324 443\r\nGET / HTTP/1.1\r\n";
        let source = "192.168.0.1:56324".parse().ok();
        assert_eq!(read(example), Ok(Header::Whole { bytes: 47, source }));
    }

    #[test]
    fn a_balancer_that_speaks_for_itself_names_nobody() {
        for header in [
            b"PROXY UNKNOWN\r\n".to_vec(),
            b"PROXY UNKNOWN ::1 ::2 1 2\r\n".to_vec(),
            v2(V2_LOCAL, 0, &[]),
            v2(V2_LOCAL, 0x11, &[1; 12]),
            v2(V2_PROXY, 0, &[]),
            v2(V2_PROXY, 0x31, &[0; 216]),
        ] {
            assert_eq!(read(&header), Ok(Header::Whole { bytes: header.len(), source: None }));
        }
    }

    #[test]
    fn a_malformed_header_is_told_from_a_missing_one() {
        for header in [
            b"PROXY TCP4 192.0.2.1 192.0.2.2 1\r\n".to_vec(),
            b"PROXY TCP4 192.0.2.1 192.0.2.2 65536 1\r\n".to_vec(),
            b"PROXY TCP4 host 192.0.2.2 1 2\r\n".to_vec(),
            b"PROXY \r\n".to_vec(),
            format!("PROXY UNKNOWN {}\r\n", "x".repeat(92)).into(),
            v2(0x11, 0x11, &[1; 12]),
            v2(V2_PROXY, 0x41, &[1; 12]),
            v2(V2_PROXY, 0x11, &[1; 11]),
            v2(V2_PROXY, 0x21, &[1; 12]),
            v2(V2_LOCAL, 0, &[0; BYTES_MAX]),
        ] {
            assert_eq!(read(&header), Err(HeaderFault::Malformed), "{}", header.escape_ascii());
        }
        for other in [&b"\x16"[..], b"\x30\x0c", b"\x01\x07\0\x14", b"PROPFIND"] {
            assert_eq!(read(other), Err(HeaderFault::Missing));
        }
    }

    proptest! {
        #[test]
        fn a_header_is_read_to_its_end_and_no_further(
            host: IpAddr, port: u16, fields: Vec<u8>, payload: Vec<u8>,
        ) {
            let source = Some(SocketAddr::new(host.to_canonical(), port));
            for header in naming(SocketAddr::new(host, port), &fields) {
                let bytes = header.len();
                let whole = read(&[&header[..], &payload].concat());
                prop_assert_eq!(whole, Ok(Header::Whole { bytes, source }));
                for taken in 0..bytes {
                    let part = read(&header[..taken]);
                    let fits = |more| (1..=bytes - taken).contains(&more);
                    let is_safe = matches!(part, Ok(Header::Incomplete(more)) if fits(more));
                    prop_assert!(is_safe, "{:?} after {} bytes", part, taken);
                }
            }
        }

        #[test]
        fn no_bytes_make_it_panic(rest: Vec<u8>) {
            for signature in [V1_SIGNATURE, V2_SIGNATURE] {
                let all = [signature, &rest].concat();
                if let Ok(Header::Whole { bytes, .. }) = read(&all) {
                    prop_assert!(bytes <= all.len());
                }
            }
        }
    }
}
