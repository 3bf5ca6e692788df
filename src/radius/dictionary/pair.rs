//! One attribute with its value, as people write it: `Filter-Id = "staff"`.
//!
//! The text of an attribute can always be read back as the same bytes. If this is impossible with
//! its name and type, it is shown by its numbers: `Attr-26.9.1 = 0x…`.

use std::fmt;

use super::data_type::{DataType, hex, hexadecimal, number, number_in, number_of, unhex};
use super::definition::{Definition, Number};
use super::{Dictionary, VendorFormat};
use crate::attribute::{
    ATTRIBUTE_HEADER_BYTES, ATTRIBUTE_VALUE_BYTES_MAX, Attribute, AttributeType,
};
use crate::relay;
use crate::vendor::{VENDOR_ID_BYTES, VENDOR_MICROSOFT, VendorSpecific};

/// The beginning of attributes without a name.
const NUMBERED: &str = "attr-";
/// Largest tag (RFC 2868 section 3.1).
const TAG_MAX: u8 = 0x1f;
/// A tag takes the first byte of an integer.
const TAGGED_INTEGER_BYTES: usize = 3;

/// Why a text cannot be read as an attribute.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PairError {
    /// There is no value.
    #[error("invalid attribute {0:?}; expected NAME=VALUE")]
    NoValue(String),
    /// No dictionary has the name.
    #[error(
        "attribute {0:?} not found in any dictionary; search for names with: watchword \
         dictionary find TEXT"
    )]
    Unknown(String),
    /// The numbers cannot be those of an attribute.
    #[error(
        "invalid attribute name {0:?}; expected Attr-TYPE, Attr-26.VENDOR or Attr-26.VENDOR.TYPE"
    )]
    Numbers(String),
    /// The value is none of the attribute's type.
    #[error("{name} must be {expected}, not {value:?}")]
    Value {
        /// The attribute.
        name: String,
        /// What must be written.
        expected: &'static str,
        /// What was written.
        value: String,
    },
    /// A quotation mark or a backslash is missing or misplaced.
    #[error("the value of {0} is quoted incorrectly; use \\\" \\\\ \\n \\r \\t \\xHH within \"…\"")]
    Quotes(String),
    /// A value must not be empty (RFC 2865 section 5).
    #[error("{0} has no value")]
    Empty(String),
    /// The attribute takes no tag, or the tag is too large.
    #[error("invalid tag for {0}; tags must be 0 to 31 and apply only to tunnel attributes")]
    Tag(String),
    /// The first byte of the text would be read as a tag.
    #[error(
        "the value of {0} starts with a byte that would be read as a tag; specify a tag, such as \
         {0}:0"
    )]
    LikeTag(String),
    /// The value does not fit into one attribute.
    #[error("the value of {0} is too long for a single attribute")]
    TooLong(String),
    /// The attribute must be hidden under the shared secret in a way that is not supported.
    #[error("{0} uses an unsupported type of encryption")]
    Hidden(String),
}

/// One attribute as it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FormattedAttribute {
    /// Its name, and the tag if there is one.
    pub name: String,
    /// Its value, quoted if it is text.
    pub value: String,
    /// Whether the value is a secret that is hidden on the wire.
    pub is_secret: bool,
}

impl fmt::Display for FormattedAttribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} = {}", self.name, self.value)
    }
}

impl Dictionary {
    /// The bytes of one attribute that is written as `NAME=VALUE` or `NAME:TAG=VALUE`. They have
    /// the form of a packet, but hidden values are in the clear.
    ///
    /// # Errors
    /// When the name is unknown, or the value is none of its type or too long.
    pub fn parse(&self, text: &str) -> Result<Vec<u8>, PairError> {
        let no_value = || PairError::NoValue(text.to_owned());
        let (name, value) = text.split_once('=').ok_or_else(no_value)?;
        let (name, value) = (name.trim(), value.trim());
        // FreeRADIUS has several kinds of equals signs.
        let name = name.strip_suffix([':', '+']).unwrap_or(name).trim_end();
        if name.is_empty() {
            return Err(no_value());
        }
        if is_numbered(name) {
            let bytes = hexadecimal(value).and_then(unhex).ok_or_else(|| PairError::Value {
                name: name.to_owned(),
                expected: "hexadecimal digits prefixed with 0x",
                value: value.to_owned(),
            })?;
            return self.numbered(name, &bytes);
        }
        let (name, tag) = match name.rsplit_once(':') {
            Some((name, tag)) => {
                let tag = tag.parse::<u8>().ok().filter(|tag| *tag <= TAG_MAX);
                (name, Some(tag.ok_or_else(|| PairError::Tag(name.to_owned()))?))
            }
            None => (name, None),
        };
        let definition = self.attribute(name).ok_or_else(|| PairError::Unknown(name.to_owned()))?;
        if definition.encryption.is_some() && !is_hidden_by_relay(&definition.number) {
            return Err(PairError::Hidden(definition.name.clone()));
        }
        let value = unquoted(value).ok_or_else(|| PairError::Quotes(definition.name.clone()))?;
        let bytes = tagged(definition, tag, definition.bytes(&value)?)?;
        self.placed(&definition.number, bytes)
            .ok_or_else(|| PairError::TooLong(definition.name.clone()))
    }

    /// The number of the attribute called `name`, which may also be written by its numbers.
    ///
    /// # Errors
    /// When the name is unknown.
    pub fn number(&self, name: &str) -> Result<Number, PairError> {
        if !is_numbered(name) {
            let found = self.attribute(name).map(|found| found.number.clone());
            return found.ok_or_else(|| PairError::Unknown(name.to_owned()));
        }
        let wrong = || PairError::Numbers(name.to_owned());
        match *numbers(name).ok_or_else(wrong)? {
            [26, vendor, kind] => Ok(Number { vendor: Some(vendor), path: vec![kind] }),
            [kind] => Ok(Number { vendor: None, path: vec![kind] }),
            _ => Err(wrong()),
        }
    }

    /// The name of the attribute with this number, or `Attr-` and the number.
    pub fn name(&self, number: &Number) -> String {
        self.at(number).map_or_else(|| format!("Attr-{number}"), |found| found.name.clone())
    }

    /// The attributes in `bytes`, one by one. The attributes within one Vendor-Specific attribute
    /// are shown separately.
    pub fn show(&self, bytes: &[u8]) -> Vec<FormattedAttribute> {
        relay::attributes(bytes).flat_map(|attribute| self.show_one(attribute)).collect()
    }

    fn show_one(&self, attribute: Attribute<'_>) -> Vec<FormattedAttribute> {
        let Attribute { kind, value } = attribute;
        let opaque = |name: String, value: &[u8]| FormattedAttribute {
            name: format!("Attr-{name}"),
            value: hex(value),
            is_secret: false,
        };
        if kind != AttributeType::VENDOR_SPECIFIC {
            let number = Number { vendor: None, path: vec![kind.0.into()] };
            let named = self.show_named(&number, value);
            return vec![named.unwrap_or_else(|| opaque(number.to_string(), value))];
        }
        let Some(VendorSpecific { vendor, data }) = VendorSpecific::parse(value) else {
            return vec![opaque(kind.0.to_string(), value)];
        };
        let Some(parts) = self.format(vendor).split(data) else {
            return vec![opaque(format!("26.{vendor}"), data)];
        };
        let parts = parts.into_iter().map(|(kind, value)| {
            let number = Number { vendor: Some(vendor), path: vec![kind] };
            let named = self.show_named(&number, value);
            named.unwrap_or_else(|| opaque(number.to_string(), value))
        });
        parts.collect()
    }

    /// Shows an attribute by name. If it contains only one part, and that has a name, the part is
    /// shown. `None` if the text could not be read back as the same bytes.
    fn show_named(&self, number: &Number, value: &[u8]) -> Option<FormattedAttribute> {
        let definition = self.at(number)?;
        let within = match (definition.data_type, value) {
            (DataType::Extended, [kind, rest @ ..])
            | (DataType::LongExtended, [kind, 0, rest @ ..]) => Some((*kind, rest)),
            (DataType::Tlv, [kind, length, rest @ ..]) if usize::from(*length) == value.len() => {
                Some((*kind, rest))
            }
            _ => None,
        };
        let within =
            within.and_then(|(kind, rest)| self.show_named(&number.child(kind.into()), rest));
        within.or_else(|| {
            let shown = definition.show(value)?;
            let whole = self.placed(number, value.to_vec())?;
            (self.parse(&shown.to_string()).ok()? == whole).then_some(shown)
        })
    }

    /// The bytes of an attribute that is written by its numbers.
    fn numbered(&self, name: &str, bytes: &[u8]) -> Result<Vec<u8>, PairError> {
        let too_long = || PairError::TooLong(name.to_owned());
        if let Some(&[26, vendor]) = numbers(name).as_deref() {
            let value = [&vendor.to_be_bytes()[..], bytes].concat();
            return whole(AttributeType::VENDOR_SPECIFIC.0, &value).ok_or_else(too_long);
        }
        let number = self.number(name)?;
        let wrong = || PairError::Numbers(name.to_owned());
        match number.vendor {
            Some(vendor) => {
                let format = self.format(vendor);
                let kind = number.path.first().copied().filter(|kind| *kind <= format.type_max());
                vendor_specific(vendor, format, kind.ok_or_else(wrong)?, bytes)
            }
            None => {
                let kind = number.path.first().and_then(|kind| u8::try_from(*kind).ok());
                whole(kind.ok_or_else(wrong)?, bytes)
            }
        }
        .ok_or_else(too_long)
    }

    /// The bytes of the attribute `number` with this value. `None`: the value is too long.
    fn placed(&self, number: &Number, mut bytes: Vec<u8>) -> Option<Vec<u8>> {
        let mut number = number.clone();
        while let Some((parent, kind)) = number.parent() {
            let kind = u8::try_from(kind).ok()?;
            let header = match self.at(&parent)?.data_type {
                DataType::Extended => vec![kind],
                DataType::LongExtended => vec![kind, 0],
                _ => vec![kind, u8::try_from(bytes.len() + ATTRIBUTE_HEADER_BYTES).ok()?],
            };
            bytes.splice(0..0, header);
            number = parent;
        }
        let kind = *number.path.first()?;
        match number.vendor {
            Some(vendor) => vendor_specific(vendor, self.format(vendor), kind, &bytes),
            None => whole(u8::try_from(kind).ok()?, &bytes),
        }
    }
}

impl Definition {
    /// The bytes of a value, without a tag.
    fn bytes(&self, value: &str) -> Result<Vec<u8>, PairError> {
        if value.is_empty() {
            return Err(PairError::Empty(self.name.clone()));
        }
        let named = self.value(value).and_then(|named| {
            self.data_type.number_bytes().and_then(|bytes| number_in(named, bytes))
        });
        named.or_else(|| self.data_type.bytes(value)).ok_or_else(|| PairError::Value {
            name: self.name.clone(),
            expected: self.data_type.expected(),
            value: value.to_owned(),
        })
    }

    /// The value as people write it. `None` if the bytes are no value of the attribute's type.
    fn show(&self, bytes: &[u8]) -> Option<FormattedAttribute> {
        let (tag, bytes) = self.untagged(bytes);
        let text = match self.data_type.number_bytes() {
            Some(_) => self.value_name(number_of(&bytes)).map(str::to_owned),
            None => None,
        };
        let text = text.or_else(|| self.data_type.text(&bytes))?;
        let value = if self.data_type == DataType::String { quoted(&text) } else { text };
        let name = match tag {
            Some(tag) => format!("{}:{tag}", self.name),
            None => self.name.clone(),
        };
        Some(FormattedAttribute { name, value, is_secret: self.encryption.is_some() })
    }

    fn untagged(&self, bytes: &[u8]) -> (Option<u8>, Vec<u8>) {
        match bytes {
            [tag, rest @ ..] if self.has_tag && *tag <= TAG_MAX => match self.data_type {
                DataType::Integer => ((*tag > 0).then_some(*tag), [&[0], rest].concat()),
                _ if self.encryption.is_some() => ((*tag > 0).then_some(*tag), rest.to_vec()),
                _ => (Some(*tag), rest.to_vec()),
            },
            _ => (None, bytes.to_vec()),
        }
    }
}

/// The value with its tag, if it takes one (RFC 2868 section 3).
fn tagged(definition: &Definition, tag: Option<u8>, bytes: Vec<u8>) -> Result<Vec<u8>, PairError> {
    let name = || definition.name.clone();
    if !definition.has_tag {
        return if tag.is_none() { Ok(bytes) } else { Err(PairError::Tag(name())) };
    }
    if definition.data_type == DataType::Integer {
        let number = number_in(number_of(&bytes), TAGGED_INTEGER_BYTES);
        let number = number.ok_or_else(|| PairError::Value {
            name: name(),
            expected: "a 24-bit number",
            value: number_of(&bytes).to_string(),
        })?;
        return Ok([&[tag.unwrap_or_default()], &number[..]].concat());
    }
    match (tag, bytes.first()) {
        (Some(tag), _) => Ok([&[tag], &bytes[..]].concat()),
        (None, _) if definition.encryption.is_some() => Ok([&[0], &bytes[..]].concat()),
        (None, Some(first)) if *first <= TAG_MAX => Err(PairError::LikeTag(name())),
        (None, _) => Ok(bytes),
    }
}

fn vendor_specific(vendor: u32, format: VendorFormat, kind: u32, bytes: &[u8]) -> Option<Vec<u8>> {
    let mut value = Vec::with_capacity(VENDOR_ID_BYTES + bytes.len());
    value.extend(vendor.to_be_bytes());
    value.extend(format.frame(kind, bytes)?);
    whole(AttributeType::VENDOR_SPECIFIC.0, &value)
}

/// A whole attribute. `None`: its value is too long.
fn whole(kind: u8, value: &[u8]) -> Option<Vec<u8>> {
    let length = u8::try_from(value.len() + ATTRIBUTE_HEADER_BYTES).ok();
    let length = length.filter(|_| value.len() <= ATTRIBUTE_VALUE_BYTES_MAX)?;
    Some([&[kind, length], value].concat())
}

/// Whether [`relay::put_reply`] hides the attribute. Before that, it is in the clear.
fn is_hidden_by_relay(number: &Number) -> bool {
    match (number.vendor, number.path.as_slice()) {
        (None, [kind]) => *kind == u32::from(AttributeType::TUNNEL_PASSWORD.0),
        (Some(vendor), [kind]) => vendor == VENDOR_MICROSOFT && matches!(kind, 12 | 16 | 17),
        _ => false,
    }
}

fn is_numbered(name: &str) -> bool {
    let start = name.get(..NUMBERED.len());
    let digit = name.as_bytes().get(NUMBERED.len());
    start.is_some_and(|start| start.eq_ignore_ascii_case(NUMBERED))
        && digit.is_some_and(u8::is_ascii_digit)
}

/// The numbers after `Attr-`.
fn numbers(name: &str) -> Option<Vec<u32>> {
    let part = |part: &str| number(part).and_then(|number| u32::try_from(number).ok());
    name.get(NUMBERED.len()..)?.split('.').map(part).collect()
}

/// The text without its quotation marks. `None` if they are missing or misplaced.
fn unquoted(text: &str) -> Option<String> {
    if let Some(rest) = text.strip_prefix('\'') {
        return rest.strip_suffix('\'').filter(|text| !text.contains('\'')).map(str::to_owned);
    }
    let Some(rest) = text.strip_prefix('"') else { return Some(text.to_owned()) };
    let mut letters = rest.chars();
    let mut found = String::with_capacity(rest.len());
    loop {
        match letters.next()? {
            '"' => return letters.next().is_none().then_some(found),
            '\\' => found.push(match letters.next()? {
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'x' => {
                    let mut digit = || letters.next()?.to_digit(16);
                    let (high, low) = (digit()?, digit()?);
                    char::from_u32(high * 16 + low).filter(char::is_ascii)?
                }
                same @ ('"' | '\\') => same,
                _ => return None,
            }),
            letter => found.push(letter),
        }
    }
}

/// Text in quotation marks, as [`unquoted`] reads it.
fn quoted(text: &str) -> String {
    let mut quoted = String::with_capacity(text.len() + 2);
    quoted.push('"');
    for letter in text.chars() {
        match letter {
            '"' | '\\' => quoted.extend(['\\', letter]),
            '\n' => quoted.push_str("\\n"),
            '\r' => quoted.push_str("\\r"),
            '\t' => quoted.push_str("\\t"),
            _ if letter.is_ascii_control() => {
                quoted.push_str(&format!("\\x{:02x}", u32::from(letter)));
            }
            _ => quoted.push(letter),
        }
    }
    quoted.push('"');
    quoted
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn dictionary() -> Dictionary {
        Dictionary::read([]).expect("reads").0
    }

    fn show(dictionary: &Dictionary, bytes: &[u8]) -> Vec<String> {
        dictionary.show(bytes).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn attributes_are_read_and_shown() {
        let dictionary = dictionary();
        for (written, bytes, shown) in [
            ("Filter-Id=staff", &b"\x0b\x07staff"[..], "Filter-Id = \"staff\""),
            ("filter-id := \"a\\\"b\\n\"", b"\x0b\x06a\"b\n", "Filter-Id = \"a\\\"b\\n\""),
            ("Filter-Id += 'a\\b'", b"\x0b\x05a\\b", "Filter-Id = \"a\\\\b\""),
            (
                "Cisco-AVPair=\"shell:priv-lvl=15\"",
                b"\x1a\x19\0\0\0\x09\x01\x13shell:priv-lvl=15",
                "Cisco-AVPair = \"shell:priv-lvl=15\"",
            ),
            ("Service-Type=Framed-User", &[6, 6, 0, 0, 0, 2], "Service-Type = Framed-User"),
            ("Service-Type=77", &[6, 6, 0, 0, 0, 77], "Service-Type = 77"),
            ("Class=0x0102", &[25, 4, 1, 2], "Class = 0x0102"),
            ("Class=ab", &[25, 4, b'a', b'b'], "Class = 0x6162"),
            ("Framed-IP-Address=192.0.2.7", &[8, 6, 192, 0, 2, 7], "Framed-IP-Address = 192.0.2.7"),
            ("Attr-11=0xff", &[11, 3, 0xff], "Attr-11 = 0xff"),
            ("Attr-11=0x61", &[11, 3, b'a'], "Filter-Id = \"a\""),
            ("Attr-26.99999.1=0x07", &[26, 9, 0, 1, 0x86, 0x9f, 1, 3, 7], "Attr-26.99999.1 = 0x07"),
            ("Attr-26.9.1=0x61", &[26, 9, 0, 0, 0, 9, 1, 3, b'a'], "Cisco-AVPair = \"a\""),
            ("Attr-26.9=0x07", &[26, 7, 0, 0, 0, 9, 7], "Attr-26.9 = 0x07"),
            ("Tunnel-Type:1=VLAN", &[64, 6, 1, 0, 0, 13], "Tunnel-Type:1 = VLAN"),
            ("Tunnel-Type=VLAN", &[64, 6, 0, 0, 0, 13], "Tunnel-Type = VLAN"),
            ("Tunnel-Private-Group-Id:2=9", &[81, 4, 2, b'9'], "Tunnel-Private-Group-Id:2 = \"9\""),
            ("Tunnel-Private-Group-Id=9", &[81, 3, b'9'], "Tunnel-Private-Group-Id = \"9\""),
            ("Tunnel-Password:1=x", &[69, 4, 1, b'x'], "Tunnel-Password:1 = \"x\""),
            ("Tunnel-Password=x", &[69, 4, 0, b'x'], "Tunnel-Password = \"x\""),
        ] {
            assert_eq!(dictionary.parse(written).as_deref(), Ok(bytes), "{written}");
            assert_eq!(show(&dictionary, bytes), [shown]);
        }
        let several = [26, 12, 0, 0, 0, 9, 1, 3, b'a', 1, 3, b'b'];
        let shown = ["Cisco-AVPair = \"a\"", "Cisco-AVPair = \"b\""];
        assert_eq!(show(&dictionary, &several), shown);
        assert!(dictionary.show(&[69, 4, 1, b'x'])[0].is_secret);
    }

    #[test]
    fn what_is_no_attribute_is_refused() {
        let dictionary = dictionary();
        for (text, message) in [
            ("Filter-Id", "invalid attribute \"Filter-Id\"; expected NAME=VALUE"),
            ("=x", "invalid attribute \"=x\"; expected NAME=VALUE"),
            (
                "Filter-Idd=x",
                "attribute \"Filter-Idd\" not found in any dictionary; search for names with: watchword dictionary find TEXT",
            ),
            ("Filter-Id=", "Filter-Id has no value"),
            (
                "Filter-Id=\"x",
                "the value of Filter-Id is quoted incorrectly; use \\\" \\\\ \\n \\r \\t \\xHH within \"…\"",
            ),
            (
                "Service-Type=Nothing",
                "Service-Type must be a number or a named value, not \"Nothing\"",
            ),
            (
                "Filter-Id:1=x",
                "invalid tag for Filter-Id; tags must be 0 to 31 and apply only to tunnel attributes",
            ),
            (
                "Tunnel-Type:32=VLAN",
                "invalid tag for Tunnel-Type; tags must be 0 to 31 and apply only to tunnel attributes",
            ),
            ("Tunnel-Type=16777216", "Tunnel-Type must be a 24-bit number, not \"16777216\""),
            (
                "Tunnel-Private-Group-Id=\"\\x01x\"",
                "the value of Tunnel-Private-Group-Id starts with a byte that would be read as a tag; specify a tag, such as \
                 Tunnel-Private-Group-Id:0",
            ),
            ("User-Password=x", "User-Password uses an unsupported type of encryption"),
            (
                "Attr-26.9.256=0x00",
                "invalid attribute name \"Attr-26.9.256\"; expected Attr-TYPE, Attr-26.VENDOR or Attr-26.VENDOR.TYPE",
            ),
            (
                "Attr-256=0x00",
                "invalid attribute name \"Attr-256\"; expected Attr-TYPE, Attr-26.VENDOR or Attr-26.VENDOR.TYPE",
            ),
            ("Attr-11=x", "Attr-11 must be hexadecimal digits prefixed with 0x, not \"x\""),
        ] {
            let error = dictionary.parse(text).expect_err(text);
            assert_eq!(error.to_string(), message);
        }
        let long = format!("Filter-Id={}", "x".repeat(254));
        assert_eq!(dictionary.parse(&long), Err(PairError::TooLong("Filter-Id".to_owned())));
        let long = format!("Cisco-AVPair={}", "x".repeat(248));
        assert_eq!(dictionary.parse(&long), Err(PairError::TooLong("Cisco-AVPair".to_owned())));
    }

    #[test]
    fn attributes_are_found_and_named_by_name_or_number() {
        let dictionary = dictionary();
        for (written, number, name) in [
            ("filter-id", "11", "Filter-Id"),
            ("Attr-11", "11", "Filter-Id"),
            ("Attr-26.9.1", "26.9.1", "Cisco-AVPair"),
            ("Attr-26.99999.1", "26.99999.1", "Attr-26.99999.1"),
        ] {
            let found = dictionary.number(written).expect("known");
            assert_eq!((&*found.to_string(), &*dictionary.name(&found)), (number, name));
        }
        assert_eq!(dictionary.number("x"), Err(PairError::Unknown("x".to_owned())));
    }

    /// Attributes with arbitrary values. Most of their types are known.
    fn attribute() -> impl Strategy<Value = Vec<u8>> {
        let bytes = |max| proptest::collection::vec(any::<u8>(), 0..max);
        let known = proptest::sample::select(vec![
            1_u8, 4, 6, 11, 25, 26, 55, 64, 69, 81, 94, 96, 97, 123, 173, 241, 245,
        ]);
        let plain = (prop_oneof![known, 0_u8..], bytes(24))
            .prop_filter_map("too long", |(kind, value)| whole(kind, &value));
        let vendor = proptest::sample::select(vec![9_u32, 311, 14988, 99_999]);
        let of_vendor = (vendor, any::<u8>(), bytes(24)).prop_filter_map("too long", |it| {
            vendor_specific(it.0, VendorFormat::USUAL, it.1.into(), &it.2)
        });
        prop_oneof![plain, of_vendor]
    }

    proptest! {
        #[test]
        fn what_is_shown_reads_back_as_the_same(bytes in attribute()) {
            let dictionary = dictionary();
            let shown = show(&dictionary, &bytes);
            let read: Result<Vec<_>, _> = shown.iter().map(|text| dictionary.parse(text)).collect();
            let read = read.expect("reads back").concat();
            prop_assert_eq!(show(&dictionary, &read), shown.clone());
            if shown.len() == 1 {
                prop_assert_eq!(read, bytes);
            }
        }

        #[test]
        fn no_text_and_no_bytes_make_it_panic(text in ".*", bytes in any::<Vec<u8>>()) {
            let dictionary = dictionary();
            for name in ["", "Filter-Id=", "Tunnel-Type:1=", "Attr-", "Framed-IPv6-Prefix=\""] {
                let _ = dictionary.parse(&format!("{name}{text}"));
            }
            dictionary.show(&bytes);
        }

        #[test]
        fn no_file_makes_it_panic(text in "((VENDOR|ATTRIBUTE|VALUE|BEGIN-TLV|[a-z]*)( [A-Za-z0-9.=,]*){0,4}\n){0,8}") {
            let _ = Dictionary::read([("file", text.as_str())]);
        }
    }
}
