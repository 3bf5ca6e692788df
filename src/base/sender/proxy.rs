//! What proxies say about the sender of a request, in `X-Forwarded-For` or `Forwarded` (RFC 7239).
//!
//! Each proxy appends the address from which the request has come to it. What stands before may be
//! a stranger's. So the list is read from its end, up to the first entry that is no known proxy.

use std::net::IpAddr;

use http::header::{FORWARDED, HeaderName, ORIGIN, REFERER};
use http::{HeaderMap, HeaderValue};
use ipnet::IpNet;
use serde::Deserialize;

use super::Sender;
use super::address::address;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
/// Passes on the addresses of [`Sender::Disputed`]. They can only be denied, so a forged one gains nothing.
const DISPUTED: HeaderName = HeaderName::from_static("watchword-disputed-for");

/// The proxies whose word counts.
#[derive(Clone, Debug, Default)]
pub struct Proxies {
    /// Their addresses.
    pub ranges: Vec<IpNet>,
    /// The header that they write. `None`: either of them.
    pub header: Option<ProxyHeader>,
}

/// A header that names the sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum ProxyHeader {
    /// `X-Forwarded-For`
    #[serde(rename = "X-Forwarded-For", alias = "x-forwarded-for")]
    ForwardedFor,
    /// `Forwarded`
    #[serde(alias = "forwarded")]
    Forwarded,
}

impl Proxies {
    /// The sender of a request with these headers, on a connection from `peer`.
    pub fn sender(&self, peer: IpAddr, headers: &HeaderMap) -> Sender {
        let peer = peer.to_canonical();
        if !self.contains(peer) {
            return Sender::At(peer);
        }
        let named = |header: ProxyHeader| {
            let counts = self.header.is_none_or(|written| written == header);
            (counts && headers.contains_key(header.name()))
                .then(|| self.follow(peer, header, headers))
        };
        match (named(ProxyHeader::ForwardedFor), named(ProxyHeader::Forwarded)) {
            // A proxy passes on the header that it does not write. Nobody knows which one that is.
            (Some(one), Some(other)) if one != other => {
                Sender::Disputed(peer, [one.nearest_address(), other.nearest_address()])
            }
            (one, other) => match one.or(other).unwrap_or(Sender::Behind(peer)) {
                Sender::Behind(proxy) => behind(proxy, headers),
                known => known,
            },
        }
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.ranges.iter().any(|range| range.contains(&address))
    }

    /// Follows `header` from `proxy` back to the first host that is no proxy.
    fn follow(&self, mut proxy: IpAddr, header: ProxyHeader, headers: &HeaderMap) -> Sender {
        let lines = headers.get_all(header.name()).into_iter().rev();
        for entry in lines.flat_map(|line| split_from_end(line.as_bytes(), b',')) {
            match header.read(entry) {
                Some(address) if self.contains(address) => proxy = address,
                Some(address) => return Sender::At(address),
                None => break,
            }
        }
        Sender::Behind(proxy)
    }
}

/// An unknown sender behind `proxy`, which may have passed on a dispute.
fn behind(proxy: IpAddr, headers: &HeaderMap) -> Sender {
    let passed_on = headers.get(DISPUTED).and_then(|value| value.to_str().ok()?.split_once(' '));
    match passed_on.map(|(one, other)| [address(one), address(other)]) {
        Some([Some(one), Some(other)]) => Sender::Disputed(proxy, [one, other]),
        _ => Sender::Behind(proxy),
    }
}

impl ProxyHeader {
    fn name(self) -> HeaderName {
        match self {
            Self::ForwardedFor => FORWARDED_FOR,
            Self::Forwarded => FORWARDED,
        }
    }

    /// The address in one entry of the list.
    fn read(self, entry: &[u8]) -> Option<IpAddr> {
        let host = match self {
            Self::ForwardedFor => str::from_utf8(entry).ok()?.trim(),
            Self::Forwarded => parameter(entry, "for")?,
        };
        address(host).filter(|address| !address.is_unspecified())
    }
}

impl Sender {
    /// Its own address, or else that of its proxy.
    fn nearest_address(self) -> IpAddr {
        match self {
            Self::At(address) | Self::Behind(address) | Self::Disputed(address, _) => address,
        }
    }

    /// Names this sender in a request that is passed on, in place of all earlier names.
    pub fn write(self, headers: &mut HeaderMap) {
        let (plain, quoted) = match self {
            Self::At(IpAddr::V4(address)) => (address.to_string(), format!("for={address}")),
            Self::At(IpAddr::V6(address)) => (address.to_string(), format!("for=\"[{address}]\"")),
            Self::Behind(_) | Self::Disputed(..) => {
                ("unknown".to_owned(), "for=unknown".to_owned())
            }
        };
        headers.remove(DISPUTED);
        if let Self::Disputed(_, [one, other]) = self
            && let Ok(both) = HeaderValue::try_from(format!("{one} {other}"))
        {
            headers.insert(DISPUTED, both);
        }
        for (name, value) in [(FORWARDED_FOR, plain), (FORWARDED, quoted)] {
            let unknown = HeaderValue::from_static("unknown");
            headers.insert(name, HeaderValue::try_from(value).unwrap_or(unknown));
        }
    }
}

/// Marks a request that has not used TLS on any part of its way, as an extension.
#[derive(Clone, Copy, Debug)]
pub struct PlainHttp;

impl PlainHttp {
    /// Judges a request that has arrived without TLS. `None`: a proxy has ended the browser's TLS.
    /// Anybody may say so, because it only makes the answer stricter.
    pub fn of(headers: &HeaderMap) -> Option<Self> {
        let lines = |name| headers.get_all(name).into_iter().map(HeaderValue::as_bytes);
        let entries = lines(FORWARDED).flat_map(|line| split_from_end(line, b','));
        let schemes = entries.filter_map(|entry| parameter(entry, "proto")).map(str::as_bytes);
        let mut schemes =
            schemes.chain([FORWARDED_PROTO, ORIGIN, REFERER].into_iter().flat_map(lines));
        let is_tls = schemes.any(|text| text.to_ascii_lowercase().starts_with(b"https"));
        (!is_tls).then_some(Self)
    }
}

/// The parts of `text`, the last one first. A separator in quotation marks does not count. From the
/// end, so that a stranger's open quotation mark cannot swallow what a proxy has appended.
fn split_from_end(text: &[u8], separator: u8) -> impl Iterator<Item = &[u8]> {
    let mut is_quoted = false;
    text.rsplit(move |&byte| {
        is_quoted ^= byte == b'"';
        byte == separator && !is_quoted
    })
}

/// The value of `name` in an entry of `Forwarded`, if it stands there once.
fn parameter<'a>(entry: &'a [u8], name: &str) -> Option<&'a str> {
    // No address needs an escape, and one would hide where a quotation ends.
    if entry.contains(&b'\\') {
        return None;
    }
    let pairs = split_from_end(entry, b';');
    let pairs = pairs.filter_map(|pair| str::from_utf8(pair).ok()?.trim().split_once('='));
    let mut named = pairs.filter(|(key, _)| key.eq_ignore_ascii_case(name));
    let (_, value) = named.next()?;
    named.next().is_none().then(|| value.trim_matches('"'))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::sender::is_place;

    /// Headers from lines such as `forwarded: for=192.0.2.1`. `X` stands for `X-Forwarded-For`.
    fn headers(lines: &str) -> HeaderMap {
        let header = |line: &str| {
            let (name, value) = line.split_once(':').expect("a header");
            let name = if name == "X" { FORWARDED_FOR } else { name.parse().expect("a name") };
            (name, HeaderValue::from_bytes(value.trim().as_bytes()).expect("a value"))
        };
        lines.lines().map(header).collect()
    }

    fn sender(peer: &str, header: Option<ProxyHeader>, headers: &HeaderMap) -> String {
        let proxies = Proxies { ranges: vec!["10.0.0.0/24".parse().expect("a range")], header };
        proxies.sender(peer.parse().expect("an address"), headers).to_string()
    }

    #[test]
    fn the_sender_is_read_however_proxies_write_it() {
        for (lines, expected) in [
            ("X: 203.0.113.9", "203.0.113.9"),
            ("X: 203.0.113.9:51234", "203.0.113.9"),
            ("X: ::ffff:203.0.113.9", "203.0.113.9"),
            ("X: [::ffff:203.0.113.9]:51234", "203.0.113.9"),
            ("X: 2001:DB8::9", "2001:db8::9"),
            ("X: [2001:db8::9]", "2001:db8::9"),
            ("X: [2001:db8::9]:51234", "2001:db8::9"),
            ("X: 2001:db8::9:51234", "2001:db8::9"),
            ("X: [fe80::9%eth0]:51234", "fe80::9"),
            ("X: 203.0.113.9:1, 10.0.0.2:2", "203.0.113.9"),
            ("X: 203.0.113.9\nX: ::ffff:10.0.0.2", "203.0.113.9"),
            ("forwarded: for=203.0.113.9", "203.0.113.9"),
            ("forwarded: by=10.0.0.1;For=\"203.0.113.9:_a\";proto=https", "203.0.113.9"),
            ("forwarded: for=\"[2001:db8::9]:4711\", for=10.0.0.2", "2001:db8::9"),
            ("forwarded: for=203.0.113.9\nX: 203.0.113.9:1, 10.0.0.2", "203.0.113.9"),
            // A visitor has written the beginning.
            ("X: 192.168.0.1, 203.0.113.9", "203.0.113.9"),
            ("X: 192.168.0.1\nX: Büro\", 203.0.113.9", "203.0.113.9"),
            ("forwarded: for=192.168.0.1;x=\", for=203.0.113.9", "203.0.113.9"),
            ("forwarded: for=203.0.113.9;host=\"a,for=192.168.0.1;b\"", "203.0.113.9"),
        ] {
            for peer in ["10.0.0.1", "::ffff:10.0.0.1"] {
                assert_eq!(sender(peer, None, &headers(lines)), expected, "{lines}");
            }
            assert_eq!(sender("::ffff:192.0.2.1", None, &headers(lines)), "192.0.2.1", "{lines}");
        }
    }

    #[test]
    fn a_proxy_is_never_taken_for_the_sender() {
        for lines in [
            "",
            "X:",
            "X: unknown",
            "X: 0.0.0.0",
            "X: 192.168.0.1, unknown",
            "X: 192.168.0.1,",
            "X: 192.168.0.1\nX: Büro",
            "X: 192.168.0.1:port",
            "X: 10.0.0.2",
            "forwarded: for=_hidden",
            "forwarded: for=192.168.0.1, proto=https",
            "forwarded: for=192.168.0.1;for=203.0.113.9",
            "forwarded: for=203.0.113.9;host=\"a\\\",for=192.168.0.1;b=\\\"\"",
            "forwarded: for=192.168.0.1\nX: 203.0.113.9",
            "forwarded: for=unknown\nX: 192.168.0.1",
        ] {
            let sender = sender("10.0.0.1", None, &headers(lines));
            assert!(sender.starts_with("via 10.0.0.") && !is_place(&sender), "{lines}: {sender}");
        }
    }

    #[test]
    fn only_the_header_that_the_proxies_write_counts() {
        let both = headers("X: 203.0.113.9\nforwarded: for=203.0.113.8");
        assert_eq!(sender("10.0.0.1", Some(ProxyHeader::ForwardedFor), &both), "203.0.113.9");
        assert_eq!(sender("10.0.0.1", Some(ProxyHeader::Forwarded), &both), "203.0.113.8");
        assert_eq!(
            sender("10.0.0.1", None, &both),
            "via 10.0.0.1, from 203.0.113.9 or 203.0.113.8"
        );
        let other = headers("X: 192.168.0.1");
        assert_eq!(sender("10.0.0.1", Some(ProxyHeader::Forwarded), &other), "via 10.0.0.1");
    }

    #[test]
    fn a_sender_is_passed_on_in_place_of_what_the_visitor_has_written() {
        let address = |text: &str| text.parse().expect("an address");
        for (passed, expected) in [
            (Sender::At(address("203.0.113.9")), "203.0.113.9"),
            (Sender::At(address("2001:db8::9")), "2001:db8::9"),
            (Sender::Behind(address("192.168.0.2")), "via 10.0.0.1"),
            (
                Sender::Disputed(address("192.168.0.2"), ["203.0.113.9", "::2"].map(address)),
                "via 10.0.0.1, from 203.0.113.9 or ::2",
            ),
        ] {
            let mut headers = headers("X: 192.168.0.1\nforwarded: for=192.168.0.1");
            passed.write(&mut headers);
            assert_eq!(sender("10.0.0.1", None, &headers), expected);
        }
    }

    #[test]
    fn a_request_is_not_plain_if_a_proxy_has_ended_its_tls() {
        for (lines, is_plain) in [
            ("", true),
            ("origin: http://localhost:8080\nx-forwarded-proto: http", true),
            ("x-forwarded-proto: https", false),
            ("forwarded: for=203.0.113.9;proto=https", false),
            ("origin: https://mfa.example.org", false),
            ("referer: https://mfa.example.org/MultiFactorAuth/", false),
        ] {
            assert_eq!(PlainHttp::of(&headers(lines)).is_some(), is_plain, "{lines}");
        }
    }

    proptest! {
        #[test]
        fn nothing_that_a_visitor_writes_hides_what_the_proxy_appends(
            written in "(for=|10\\.0\\.0\\.2|192\\.168\\.0\\.1|::1|[\",;:%\\[\\]\\\\ ]|\\PC){0,12}",
        ) {
            for (name, appended) in [("X", "203.0.113.9"), ("forwarded", "for=203.0.113.9")] {
                for between in [", ".to_owned(), format!("\n{name}: ")] {
                    let lines = format!("{name}: {written}{between}{appended}");
                    prop_assert_eq!(sender("10.0.0.1", None, &headers(&lines)), "203.0.113.9");
                }
                let alone = sender("10.0.0.1", None, &headers(&format!("{name}: {written}")));
                prop_assert!(!alone.starts_with("10.0.0."));
            }
        }
    }
}
