//! Reads Calling-Station-Id (RFC 2865 section 5.31): where a user is, in all the forms that
//! gateways write.
//!
//! Trusted networks, remembered logins and the record of attempts all use the same result. The port
//! of an address is dropped, because each connection has another one.
//!
//! | written | read |
//! |---|---|
//! | `192.0.2.7:1194`, `192.0.2.7[4500]`, `ip=192.0.2.7` | `192.0.2.7` |
//! | `[2001:db8::7]:1194`, `2001:db8::7[4500]`, `2001:DB8::7%eth0` | `2001:db8::7` |
//! | `00:10:a4:23:19:c0`, `0010.a423.19c0`, `00-10-A4-23-19-C0:guests` | `00-10-A4-23-19-C0` |
//! | `+49 30 22730000` | the same |

use std::net::{IpAddr, SocketAddr};

use smol_str::SmolStr;
use watchword_base::text;

/// Digits of a MAC address.
const MAC_DIGITS: usize = 12;

/// Returns where the user is. `None` if the client does not say it.
pub(super) fn read(value: &[u8]) -> Option<SmolStr> {
    let text = text::sent(value);
    let text = text.trim_matches(|letter: char| letter.is_whitespace() || letter == '\0');
    if text.is_empty() {
        return None;
    }
    let address = address(text).map(|address| address.to_canonical().to_string());
    Some(address.or_else(|| mac(text)).map_or_else(|| text.into(), SmolStr::from))
}

/// Finds the IP address in `text`.
fn address(text: &str) -> Option<IpAddr> {
    let text = text.rsplit_once('=').map_or(text, |(_, text)| text).trim();
    if let Ok(with_port) = text.parse::<SocketAddr>() {
        return Some(with_port.ip());
    }
    let inner = match text.strip_prefix('[') {
        Some(text) => text.split(']').next(),
        // The port may be in brackets instead.
        None => text.split('[').next(),
    };
    inner?.split('%').next()?.parse().ok()
}

/// Returns the MAC address that `text` begins with, in the form of RFC 3580 section 3.21. The name
/// of a network may follow it.
fn mac(text: &str) -> Option<String> {
    let separators = |letter: char| matches!(letter, ':' | '-' | '.');
    let (mut digits, mut end) = (String::with_capacity(MAC_DIGITS), 0);
    for (at, letter) in text.char_indices() {
        match letter {
            _ if digits.len() == MAC_DIGITS => break,
            _ if letter.is_ascii_hexdigit() => digits.push(letter.to_ascii_uppercase()),
            _ if separators(letter) => {}
            _ => return None,
        }
        end = at + 1;
    }
    let (written, rest) = text.split_at_checked(end)?;
    let mut groups = written.split(separators).map(str::len);
    let is_grouped = groups.next().is_some_and(|first| groups.all(|group| group == first));
    // Twelve decimal digits in another form are a phone number.
    let has_pairs = written.len() == MAC_DIGITS + 5;
    let is_mac = is_grouped && (has_pairs || digits.bytes().any(|digit| !digit.is_ascii_digit()));
    if digits.len() < MAC_DIGITS || !is_mac || !(rest.is_empty() || rest.starts_with(separators)) {
        return None;
    }
    let pairs = digits.as_bytes().chunks(2).map(String::from_utf8_lossy);
    Some(pairs.collect::<Vec<_>>().join("-"))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_address_is_read_however_gateways_write_it() {
        for (written, place) in [
            ("192.0.2.7", "192.0.2.7"),
            (" 192.0.2.7\0", "192.0.2.7"),
            ("192.0.2.7:1194", "192.0.2.7"),
            ("192.0.2.7[4500]", "192.0.2.7"),
            ("ip=192.0.2.7", "192.0.2.7"),
            ("ip:source-ip=192.0.2.7", "192.0.2.7"),
            ("::ffff:192.0.2.7", "192.0.2.7"),
            ("[::ffff:192.0.2.7]:1194", "192.0.2.7"),
            ("2001:DB8::7", "2001:db8::7"),
            ("[2001:db8::7]", "2001:db8::7"),
            ("[2001:db8::7]:1194", "2001:db8::7"),
            ("2001:db8::7[4500]", "2001:db8::7"),
            ("fe80::7%eth0", "fe80::7"),
        ] {
            assert_eq!(read(written.as_bytes()).as_deref(), Some(place), "{written}");
        }
    }

    #[test]
    fn a_device_is_the_same_at_every_access_point() {
        for written in [
            "00-10-A4-23-19-C0",
            "00:10:a4:23:19:c0",
            "0010.a423.19c0",
            "0010a42319c0",
            "00-10-A4-23-19-C0:guests",
            "00:10:a4:23:19:c0:Büro",
            "0010a4-2319c0",
        ] {
            let read = read(written.as_bytes());
            assert_eq!(read.as_deref(), Some("00-10-A4-23-19-C0"), "{written}");
        }
    }

    #[test]
    fn anything_else_stays_as_it_is() {
        for written in [
            "+49 30 22730000",
            "493022730000",
            "49-30-22730000",
            "4930-2273-0000",
            "192.0.2.700",
            "192.0.2.7.example.org",
            "00-10-A4-23-19-C0DE",
            "console",
            "qinq.200.3005",
            "Büro",
        ] {
            assert_eq!(read(written.as_bytes()).as_deref(), Some(written));
        }
        assert_eq!(read(b"B\xfcro").as_deref(), Some("Büro"));
        assert_eq!((read(b""), read(b" \0")), (None, None));
    }

    proptest! {
        #[test]
        fn what_was_read_is_read_as_the_same(written in "[0-9a-fA-F:.=%\\[\\]-]{0,40}") {
            if let Some(place) = read(written.as_bytes()) {
                prop_assert_eq!(read(place.as_bytes()), Some(place.clone()));
            }
        }
    }
}
