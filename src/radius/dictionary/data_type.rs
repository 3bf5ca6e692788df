//! The types of attributes' values. They convert the text that people write into bytes, and back.
//!
//! The types are those of RFC 8044, with the names of FreeRADIUS. This module does not know the
//! names of values.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::{Duration, UNIX_EPOCH};

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataType {
    /// Text in UTF-8.
    String,
    /// Octets. Also used for types that are not interpreted here.
    Octets,
    /// This many bytes.
    OctetsOf(u8),
    /// An unsigned number of 1 byte.
    Byte,
    /// An unsigned number of 2 bytes.
    Short,
    /// An unsigned number of 4 bytes.
    Integer,
    /// An unsigned number of 8 bytes.
    Integer64,
    /// A number of 4 bytes with a sign.
    Signed,
    /// Seconds since 1970, 4 bytes.
    Date,
    /// An IPv4 address.
    IpAddr,
    /// An IPv6 address.
    Ipv6Addr,
    /// An IPv4 or an IPv6 address.
    ComboIp,
    /// An IPv4 prefix (RFC 5090 section 3.14): a zero, its length, the address.
    Ipv4Prefix,
    /// An IPv6 prefix (RFC 3162 section 2.3): a zero, its length, the address.
    Ipv6Prefix,
    /// The lower half of an IPv6 address (RFC 3162 section 2.2).
    InterfaceId,
    /// A MAC address.
    Ether,
    /// Attributes with types and lengths of their own, one after the other.
    Tlv,
    /// An extended type, followed by its value (RFC 6929 section 2.1).
    Extended,
    /// The same, with a byte of flags between them (RFC 6929 section 2.2).
    LongExtended,
}

/// The names of the types in dictionaries. If a type has several names, the first one is shown.
const NAMES: &[(&str, DataType)] = &[
    ("string", DataType::String),
    ("text", DataType::String),
    ("octets", DataType::Octets),
    ("vsa", DataType::Octets),
    ("evs", DataType::Octets),
    ("abinary", DataType::Octets),
    ("byte", DataType::Byte),
    ("uint8", DataType::Byte),
    ("short", DataType::Short),
    ("uint16", DataType::Short),
    ("integer", DataType::Integer),
    ("uint32", DataType::Integer),
    ("integer64", DataType::Integer64),
    ("uint64", DataType::Integer64),
    ("signed", DataType::Signed),
    ("int32", DataType::Signed),
    ("date", DataType::Date),
    ("time", DataType::Date),
    ("ipaddr", DataType::IpAddr),
    ("ipv4addr", DataType::IpAddr),
    ("ipv6addr", DataType::Ipv6Addr),
    ("combo-ip", DataType::ComboIp),
    ("ipv4prefix", DataType::Ipv4Prefix),
    ("ipv6prefix", DataType::Ipv6Prefix),
    ("ifid", DataType::InterfaceId),
    ("ether", DataType::Ether),
    ("tlv", DataType::Tlv),
    ("extended", DataType::Extended),
    ("long-extended", DataType::LongExtended),
];

impl DataType {
    /// The type that a dictionary calls `name`.
    pub(super) fn parse(name: &str) -> Option<Self> {
        let name = name.to_ascii_lowercase();
        if let Some(bytes) = name.strip_prefix("octets[").and_then(|rest| rest.strip_suffix(']')) {
            return bytes.parse().ok().map(Self::OctetsOf);
        }
        NAMES.iter().find(|(known, _)| *known == name).map(|(_, data_type)| *data_type)
    }

    /// Its name in dictionaries.
    pub fn name(self) -> String {
        if let Self::OctetsOf(bytes) = self {
            return format!("octets[{bytes}]");
        }
        let mut names = NAMES.iter().filter(|(_, data_type)| *data_type == self);
        names.next().map_or("octets", |(name, _)| name).to_owned()
    }

    /// How many bytes a number has. `None` for other types.
    pub(super) fn number_bytes(self) -> Option<usize> {
        match self {
            Self::Byte => Some(1),
            Self::Short => Some(2),
            Self::Integer | Self::Signed => Some(4),
            Self::Integer64 => Some(8),
            _ => None,
        }
    }

    /// Whether a value of this type can be `number`, so that a name can stand for it.
    pub(super) fn may_be(self, number: u64) -> bool {
        self.number_bytes().is_some_and(|bytes| fits(number, bytes))
    }

    /// What people must write for a value of this type, for error messages.
    pub(super) fn expected(self) -> &'static str {
        match self {
            Self::String => "text",
            Self::Octets | Self::Tlv | Self::Extended | Self::LongExtended => {
                "text, or hexadecimal digits prefixed with 0x"
            }
            Self::OctetsOf(_) => "hexadecimal digits prefixed with 0x, two per byte",
            Self::Byte => "a number up to 255, or a named value",
            Self::Short => "a number up to 65535, or a named value",
            Self::Integer | Self::Integer64 => "a number or a named value",
            Self::Signed => "a 32-bit number",
            Self::Date => "a Unix timestamp, or a time such as 2027-01-31T12:00:00Z",
            Self::IpAddr => "an IPv4 address",
            Self::Ipv6Addr => "an IPv6 address",
            Self::ComboIp => "an IP address",
            Self::Ipv4Prefix => "a prefix such as 192.0.2.0/24",
            Self::Ipv6Prefix => "a prefix such as 2001:db8::/48",
            Self::InterfaceId => "four colon-separated hexadecimal numbers",
            Self::Ether => "six colon-separated hexadecimal bytes",
        }
    }

    /// The bytes of a value. `None` if `text` is no value of this type.
    pub(super) fn bytes(self, text: &str) -> Option<Vec<u8>> {
        match self {
            Self::String => Some(text.as_bytes().to_vec()),
            Self::Octets | Self::Tlv | Self::Extended | Self::LongExtended => {
                match hexadecimal(text) {
                    Some(digits) => unhex(digits),
                    None => Some(text.as_bytes().to_vec()),
                }
            }
            Self::OctetsOf(bytes) => {
                unhex(hexadecimal(text)?).filter(|found| found.len() == usize::from(bytes))
            }
            Self::Byte | Self::Short | Self::Integer | Self::Integer64 => {
                number_in(number(text)?, self.number_bytes()?)
            }
            Self::Signed => text.parse::<i32>().ok().map(|number| number.to_be_bytes().to_vec()),
            Self::Date => {
                let seconds = match text.parse::<u32>() {
                    Ok(seconds) => seconds,
                    Err(_) => {
                        let time = humantime::parse_rfc3339_weak(text).ok()?;
                        let since = time.duration_since(UNIX_EPOCH).ok()?;
                        u32::try_from(since.as_secs()).ok()?
                    }
                };
                Some(seconds.to_be_bytes().to_vec())
            }
            Self::IpAddr => text.parse::<Ipv4Addr>().ok().map(|address| address.octets().to_vec()),
            Self::Ipv6Addr => {
                text.parse::<Ipv6Addr>().ok().map(|address| address.octets().to_vec())
            }
            Self::ComboIp => Some(match text.parse().ok()? {
                IpAddr::V4(address) => address.octets().to_vec(),
                IpAddr::V6(address) => address.octets().to_vec(),
            }),
            Self::Ipv4Prefix => {
                let prefix: ipnet::Ipv4Net = text.parse().ok()?;
                Some([&[0, prefix.prefix_len()][..], &prefix.network().octets()].concat())
            }
            Self::Ipv6Prefix => {
                let prefix: ipnet::Ipv6Net = text.parse().ok()?;
                Some([&[0, prefix.prefix_len()][..], &prefix.network().octets()].concat())
            }
            Self::InterfaceId => {
                let parts: Vec<u16> = groups(text, 4, |part| u16::from_str_radix(part, 16).ok())?;
                Some(parts.into_iter().flat_map(u16::to_be_bytes).collect())
            }
            Self::Ether => groups(text, 6, |part| u8::from_str_radix(part, 16).ok()),
        }
    }

    /// The value as people write it, without quotes. `None` if `bytes` are no value of this type.
    /// If the bytes have an unusual form, the text may be read back as other bytes. So the caller
    /// must check this before it shows the text.
    pub(super) fn text(self, bytes: &[u8]) -> Option<String> {
        match self {
            Self::String => std::str::from_utf8(bytes).ok().map(str::to_owned),
            Self::Octets | Self::Tlv | Self::Extended | Self::LongExtended | Self::OctetsOf(_) => {
                Some(hex(bytes))
            }
            Self::Byte | Self::Short | Self::Integer | Self::Integer64 => {
                let is_whole = self.number_bytes() == Some(bytes.len());
                is_whole.then(|| number_of(bytes).to_string())
            }
            Self::Signed => {
                let bytes = <[u8; 4]>::try_from(bytes).ok()?;
                Some(i32::from_be_bytes(bytes).to_string())
            }
            Self::Date => {
                let seconds = u32::from_be_bytes(bytes.try_into().ok()?);
                let time = UNIX_EPOCH + Duration::from_secs(seconds.into());
                Some(humantime::format_rfc3339_seconds(time).to_string())
            }
            Self::IpAddr => Some(Ipv4Addr::from(<[u8; 4]>::try_from(bytes).ok()?).to_string()),
            Self::Ipv6Addr => Some(Ipv6Addr::from(<[u8; 16]>::try_from(bytes).ok()?).to_string()),
            Self::ComboIp => Self::IpAddr.text(bytes).or_else(|| Self::Ipv6Addr.text(bytes)),
            Self::Ipv4Prefix => {
                let (&[_, length], address) = bytes.split_first_chunk::<2>()?;
                Some(format!("{}/{length}", Self::IpAddr.text(address)?))
            }
            Self::Ipv6Prefix => {
                let (&[_, length], address) = bytes.split_first_chunk::<2>()?;
                Some(format!("{}/{length}", Self::Ipv6Addr.text(address)?))
            }
            Self::InterfaceId => {
                let (pairs, rest) = bytes.as_chunks::<2>();
                let parts = pairs.iter().map(|pair| format!("{:x}", u16::from_be_bytes(*pair)));
                let text = parts.collect::<Vec<_>>().join(":");
                (pairs.len() == 4 && rest.is_empty()).then_some(text)
            }
            Self::Ether => {
                let parts = bytes.iter().map(|byte| format!("{byte:02x}"));
                (bytes.len() == 6).then(|| parts.collect::<Vec<_>>().join(":"))
            }
        }
    }
}

/// Reads a number: decimal, or hexadecimal after 0x.
pub(super) fn number(text: &str) -> Option<u64> {
    match hexadecimal(text) {
        Some(digits) => u64::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+')),
        None => text.parse().ok().filter(|_| !text.starts_with('+')),
    }
}

/// `number` in this many bytes. `None` if it does not fit.
pub(super) fn number_in(number: u64, bytes: usize) -> Option<Vec<u8>> {
    let all = number.to_be_bytes();
    fits(number, bytes).then(|| all.iter().copied().skip(all.len() - bytes).collect())
}

/// The number in up to eight bytes.
pub(super) fn number_of(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// The bytes in hexadecimal digits, after 0x.
pub(super) fn hex(bytes: &[u8]) -> String {
    let digits: String = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("0x{digits}")
}

/// The bytes that `digits` stand for, two each.
pub(super) fn unhex(digits: &str) -> Option<Vec<u8>> {
    let (pairs, rest) = digits.as_bytes().as_chunks::<2>();
    let digit = |digit: u8| char::from(digit).to_digit(16);
    let byte = |&[high, low]: &[u8; 2]| u8::try_from(digit(high)? * 16 + digit(low)?).ok();
    if rest.is_empty() { pairs.iter().map(byte).collect() } else { None }
}

/// The text after 0x.
pub(super) fn hexadecimal(text: &str) -> Option<&str> {
    text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"))
}

fn fits(number: u64, bytes: usize) -> bool {
    bytes >= 8 || number >> (8 * bytes) == 0
}

/// `count` parts with colons between.
fn groups<T>(text: &str, count: usize, part: impl Fn(&str) -> Option<T>) -> Option<Vec<T>> {
    let digits = |text: &str| text.chars().all(|digit| digit.is_ascii_hexdigit());
    let parts: Option<Vec<T>> =
        text.split(':').map(|text| part(text).filter(|_| digits(text))).collect();
    parts.filter(|parts| parts.len() == count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_of_every_type_are_read_and_shown() {
        for (name, written, bytes, shown) in [
            ("string", "dä", &b"d\xc3\xa4"[..], "dä"),
            ("octets", "0x00fF", &[0, 255], "0x00ff"),
            ("octets", "ab", b"ab", "0x6162"),
            ("octets[2]", "0x0102", &[1, 2], "0x0102"),
            ("byte", "255", &[255], "255"),
            ("short", "0x0100", &[1, 0], "256"),
            ("integer", "4294967295", &[255; 4], "4294967295"),
            ("integer64", "1", &[0, 0, 0, 0, 0, 0, 0, 1], "1"),
            ("signed", "-2", &[255, 255, 255, 254], "-2"),
            ("date", "86400", &[0, 1, 0x51, 0x80], "1970-01-02T00:00:00Z"),
            ("date", "1970-01-02T00:00:00Z", &[0, 1, 0x51, 0x80], "1970-01-02T00:00:00Z"),
            ("ipaddr", "192.0.2.1", &[192, 0, 2, 1], "192.0.2.1"),
            ("combo-ip", "192.0.2.1", &[192, 0, 2, 1], "192.0.2.1"),
            ("ipv4prefix", "192.0.2.0/24", &[0, 24, 192, 0, 2, 0], "192.0.2.0/24"),
            ("ifid", "1:2:3:ffff", &[0, 1, 0, 2, 0, 3, 255, 255], "1:2:3:ffff"),
            ("ether", "00:1b:2C:3d:4e:5f", &[0, 0x1b, 0x2c, 0x3d, 0x4e, 0x5f], "00:1b:2c:3d:4e:5f"),
        ] {
            let data_type = DataType::parse(name).expect("known");
            assert_eq!(data_type.name(), name);
            assert_eq!(data_type.bytes(written).as_deref(), Some(bytes), "{name} {written}");
            assert_eq!(data_type.text(bytes).as_deref(), Some(shown), "{name}");
        }
        let mut prefix = vec![0, 32, 0x20, 0x01, 0x0d, 0xb8];
        prefix.resize(18, 0);
        assert_eq!(DataType::Ipv6Prefix.bytes("2001:db8::/32"), Some(prefix.clone()));
        assert_eq!(DataType::Ipv6Prefix.text(&prefix).as_deref(), Some("2001:db8::/32"));
        assert_eq!(DataType::ComboIp.bytes("::1"), DataType::Ipv6Addr.bytes("::1"));
    }

    #[test]
    fn what_is_no_value_of_a_type_is_refused() {
        for (name, text) in [
            ("octets", "0x0"),
            ("octets", "0xgg"),
            ("octets[2]", "0x010203"),
            ("byte", "256"),
            ("byte", "+1"),
            ("short", "0x10000"),
            ("integer", "4294967296"),
            ("integer", ""),
            ("integer64", "0x+1"),
            ("signed", "2147483648"),
            ("date", "yesterday"),
            ("ipaddr", "::1"),
            ("ipv6addr", "192.0.2.1"),
            ("ipv6prefix", "2001:db8::/129"),
            ("ifid", "1:2:3"),
            ("ether", "0:1:2:3:4:+5"),
        ] {
            let data_type = DataType::parse(name).expect("known");
            assert_eq!(data_type.bytes(text), None, "{name} {text:?}");
        }
        assert_eq!(DataType::Integer.text(&[1, 2, 3]), None);
        assert_eq!(DataType::String.text(&[0xff]), None);
        assert_eq!((DataType::parse("octets[256]"), DataType::parse("struct")), (None, None));
    }
}
