//! The definition of one attribute, and the formats of vendors' attributes.
//!
//! This has plain data, and the bytes around a value. [`super::data_type`] has the values
//! themselves.

use std::collections::BTreeMap;
use std::fmt;

use super::data_type::DataType;
use super::error::Location;

/// The number of an attribute, which says where it is in a packet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number {
    /// The vendor's SMI private enterprise number, for an attribute within Vendor-Specific.
    pub vendor: Option<u32>,
    /// Its type, followed by the types within it: those of an extended attribute (RFC 6929), or of
    /// the parts of a `tlv`.
    pub path: Vec<u32>,
}

impl Number {
    /// The number of the attribute that contains this one, and the type within it. `None` if no
    /// attribute contains it.
    pub(super) fn parent(&self) -> Option<(Self, u32)> {
        let (&last, path) = self.path.split_last()?;
        let parent = Self { vendor: self.vendor, path: path.to_vec() };
        (!path.is_empty()).then_some((parent, last))
    }

    /// The number of the part `kind` within this attribute.
    pub(super) fn child(&self, kind: u32) -> Self {
        let path = self.path.iter().copied().chain([kind]).collect();
        Self { vendor: self.vendor, path }
    }
}

impl fmt::Display for Number {
    /// As packet analysers write it: `11`, `26.9.1`, `241.1`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.iter().map(ToString::to_string).collect::<Vec<_>>().join(".");
        match self.vendor {
            Some(vendor) => write!(f, "26.{vendor}.{path}"),
            None => f.write_str(&path),
        }
    }
}

/// The definition of one attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    /// Its name, as the dictionary writes it.
    pub name: String,
    /// Its number.
    pub number: Number,
    /// The type of its value.
    pub data_type: DataType,
    /// How it is hidden under the shared secret: 1 like User-Password (RFC 2865 section 5.2), 2
    /// like Tunnel-Password (RFC 2868 section 3.5), 3 by the method of Ascend.
    pub encryption: Option<u8>,
    /// Whether it may have a tag before its value (RFC 2868 section 3).
    pub has_tag: bool,
    /// The numbers of named values, by name in lower case, and the lines that define them.
    pub(super) values: BTreeMap<String, (u64, Location)>,
    /// The names of values, by number.
    pub(super) value_names: BTreeMap<u64, String>,
}

impl Definition {
    /// The number that `name` stands for.
    pub fn value(&self, name: &str) -> Option<u64> {
        self.values.get(&name.to_ascii_lowercase()).map(|(number, _)| *number)
    }

    /// The name of a number.
    pub fn value_name(&self, number: u64) -> Option<&str> {
        self.value_names.get(&number).map(String::as_str)
    }

    /// All named values, by number.
    pub fn value_names(&self) -> impl Iterator<Item = (u64, &str)> {
        self.value_names.iter().map(|(number, name)| (*number, name.as_str()))
    }

    /// Whether `other` defines the same bytes.
    pub(super) fn agrees(&self, other: &Self) -> bool {
        let facts = |one: &Self| (one.number.clone(), one.data_type, one.encryption, one.has_tag);
        facts(self) == facts(other)
    }
}

/// The format of a vendor's attributes within Vendor-Specific. RFC 2865 section 5.26 suggests one
/// byte for the type and one for the length.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VendorFormat {
    /// Octets of the type: 1, 2 or 4.
    pub type_bytes: usize,
    /// Octets of the length: 0, 1 or 2.
    pub length_bytes: usize,
    /// Whether another byte says that the value continues in the next attribute (WiMAX).
    pub has_continuation: bool,
}

impl VendorFormat {
    /// The format that RFC 2865 suggests.
    pub const USUAL: Self = Self { type_bytes: 1, length_bytes: 1, has_continuation: false };

    /// The largest type.
    pub(super) fn type_max(self) -> u32 {
        match self.type_bytes {
            1 => 0xff,
            2 => 0xffff,
            _ => u32::MAX,
        }
    }

    /// The bytes of one attribute. `None`: the value is too long for the length field.
    pub(super) fn frame(self, kind: u32, value: &[u8]) -> Option<Vec<u8>> {
        let continuation = usize::from(self.has_continuation);
        let length = self.type_bytes + self.length_bytes + continuation + value.len();
        let mut framed = Vec::with_capacity(length);
        framed.extend(kind.to_be_bytes().iter().skip(4 - self.type_bytes));
        match self.length_bytes {
            0 => {}
            1 => framed.push(u8::try_from(length).ok()?),
            _ => framed.extend(u16::try_from(length).ok()?.to_be_bytes()),
        }
        framed.extend(std::iter::repeat_n(0, continuation));
        framed.extend(value);
        Some(framed)
    }

    /// The vendor's attributes in `data`. `None` if `data` does not consist of attributes from end
    /// to end, or if one of them continues in another Vendor-Specific attribute.
    pub(super) fn split(self, mut data: &[u8]) -> Option<Vec<(u32, &[u8])>> {
        let number =
            |bytes: &[u8]| bytes.iter().fold(0_u32, |number, byte| number << 8 | u32::from(*byte));
        let mut found = Vec::new();
        while !data.is_empty() {
            let (kind, rest) = data.split_at_checked(self.type_bytes)?;
            let (length, rest) = rest.split_at_checked(self.length_bytes)?;
            let (continuation, rest) = rest.split_at_checked(usize::from(self.has_continuation))?;
            if continuation.iter().any(|byte| *byte != 0) {
                return None;
            }
            let header = data.len() - rest.len();
            let length = match self.length_bytes {
                0 => data.len(),
                _ => usize::try_from(number(length)).ok()?,
            };
            let (value, rest) = rest.split_at_checked(length.checked_sub(header)?)?;
            found.push((number(kind), value));
            data = rest;
        }
        (!found.is_empty()).then_some(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn vendors_frame_in_their_own_ways() {
        let format = |type_bytes, length_bytes, has_continuation| VendorFormat {
            type_bytes,
            length_bytes,
            has_continuation,
        };
        for (format, bytes) in [
            (VendorFormat::USUAL, &[1, 5, b'a', b'b', b'c'][..]),
            (format(2, 1, false), &[0, 1, 6, b'a', b'b', b'c']),
            (format(2, 2, false), &[0, 1, 0, 7, b'a', b'b', b'c']),
            (format(4, 0, false), &[0, 0, 0, 1, b'a', b'b', b'c']),
            (format(1, 1, true), &[1, 6, 0, b'a', b'b', b'c']),
        ] {
            assert_eq!(format.frame(1, b"abc").as_deref(), Some(bytes), "{format:?}");
            assert_eq!(format.split(bytes), Some(vec![(1, &b"abc"[..])]), "{format:?}");
        }
        let usual = VendorFormat::USUAL;
        assert_eq!(usual.split(&[1, 3, 7, 2, 2]), Some(vec![(1, &[7][..]), (2, &[])]));
        for bytes in [&[][..], &[1], &[1, 1], &[1, 4, 7], &[1, 3, 7, 2]] {
            assert_eq!(usual.split(bytes), None, "{bytes:?}");
        }
        assert_eq!(format(1, 1, true).split(&[1, 4, 0x80, 7]), None, "it goes on elsewhere");
        assert_eq!(usual.frame(1, &[0; 254]), None);
    }
}
