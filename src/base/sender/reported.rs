//! Reads where a user is, in all the forms that gateways (Calling-Station-Id, RFC 2865 section 5.31)
//! and programs (`remote`) report it.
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

use std::net::IpAddr;

use super::address::address;

/// Digits of a MAC address.
const MAC_DIGITS: usize = 12;

/// Returns the one form of a reported address. Any other text stays as it is.
pub fn reported(text: &str) -> String {
    let text = text.trim_matches(|letter: char| letter.is_whitespace() || letter == '\0');
    let address = address(without_label(text)).map(|address| address.to_string());
    address.or_else(|| mac(text)).unwrap_or_else(|| text.to_owned())
}

/// Whether a text from [`reported`] or a [`Sender`](super::Sender) tells one place from another: an
/// IP address, a MAC address, a phone number or a full host name. Clients send anything else, such
/// as `unknown` or `0.0.0.0`, for all users whose place they do not know.
pub fn is_place(text: &str) -> bool {
    if let Ok(address) = text.parse::<IpAddr>() {
        return !address.is_unspecified();
    }
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit() || b"+-() ".contains(&byte));
    let is_zero = !text.bytes().any(|byte| byte.is_ascii_alphanumeric() && byte != b'0');
    (is_number || mac(text).is_some() || is_host_name(text)) && !is_zero
}

/// The addresses to check against denied networks. If what was `reported` is the IP address of another host,
/// that is the only one. Otherwise they are all that it mentions, and those of the `sender` who has reported it.
pub fn possible_addresses(reported: &str, sender: &str) -> Vec<IpAddr> {
    if let Ok(address) = reported.parse::<IpAddr>()
        && !address.is_unspecified()
        && !address.is_loopback()
    {
        return vec![address];
    }
    let separates = |letter: char| letter.is_whitespace() || ",;\"".contains(letter);
    let words = reported.split(separates).chain(sender.split(separates));
    let addresses = words.filter_map(|word| address(without_label(word)));
    addresses.filter(|address| !address.is_unspecified()).collect()
}

fn is_host_name(text: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b".-".contains(&byte);
    let last = text.rsplit_once('.').map_or("", |(_, last)| last);
    text.bytes().all(fits) && last.starts_with(|letter: char| letter.is_ascii_alphabetic())
}

/// Drops a label such as `ip=` or `ip:source-ip=`.
fn without_label(text: &str) -> &str {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b":-_ ".contains(&byte);
    match text.split_once('=') {
        Some((label, value)) if label.bytes().all(fits) => value.trim(),
        _ => text,
    }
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
            assert_eq!(reported(written), place, "{written}");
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
            assert_eq!(reported(written), "00-10-A4-23-19-C0", "{written}");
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
            // A program has passed on a header, whose beginning a stranger has written.
            "192.0.2.7, 203.0.113.9",
            "192.0.2.7[, 203.0.113.9",
            "192.0.2.7%, 203.0.113.9",
        ] {
            assert_eq!(reported(written), written);
        }
        assert_eq!(reported(" \0"), "");
    }

    #[test]
    fn a_word_that_stands_for_everybody_is_no_place() {
        for text in ["192.0.2.7", "2001:db8::7", "0010.a423.19c0", "+49 30 227", "pc7.example.org"]
        {
            assert!(is_place(&reported(text)), "{text}");
        }
        for text in [
            "",
            "-",
            "0",
            "unknown",
            "N/A",
            "0.0.0.0",
            "[::]:0",
            "00:00:00:00:00:00",
            "192.0.2.700",
            "192.0.2.7, 203.0.113.9",
        ] {
            assert!(!is_place(&reported(text)), "{text}");
        }
    }

    proptest! {
        #[test]
        fn what_was_read_is_read_as_the_same(written in "[0-9a-fA-F:.=%\\[\\]-]{0,40}") {
            let place = reported(&written);
            prop_assert_eq!(reported(&place), place);
        }
    }
}
