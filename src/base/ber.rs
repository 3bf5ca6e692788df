//! Reads and writes BER, as far as LDAP uses it (RFC 4511 section 5.1): tags of one byte, and
//! definite lengths.
//!
//! The reader borrows from its input. It allocates nothing, and follows no nesting by itself, so
//! neither a length nor a depth that the other side announces can harm it.

use std::ops::RangeInclusive;
use std::str;

/// The tags of LDAP (RFC 4511 appendix B). Constructed types include the bit that says so.
#[expect(missing_docs, reason = "the names are those of the RFC")]
pub mod tag {
    pub const BOOLEAN: u8 = 0x01;
    pub const INTEGER: u8 = 0x02;
    pub const OCTET_STRING: u8 = 0x04;
    pub const ENUMERATED: u8 = 0x0a;
    pub const SEQUENCE: u8 = 0x30;
    pub const SET: u8 = 0x31;

    // Operations.
    pub const BIND_REQUEST: u8 = 0x60;
    pub const BIND_RESPONSE: u8 = 0x61;
    pub const UNBIND_REQUEST: u8 = 0x42;
    pub const SEARCH_REQUEST: u8 = 0x63;
    pub const SEARCH_ENTRY: u8 = 0x64;
    pub const SEARCH_DONE: u8 = 0x65;
    pub const SEARCH_REFERENCE: u8 = 0x73;
    pub const MODIFY_REQUEST: u8 = 0x66;
    pub const MODIFY_RESPONSE: u8 = 0x67;
    pub const ADD_REQUEST: u8 = 0x68;
    pub const ADD_RESPONSE: u8 = 0x69;
    pub const DELETE_REQUEST: u8 = 0x4a;
    pub const DELETE_RESPONSE: u8 = 0x6b;
    pub const MODIFY_DN_REQUEST: u8 = 0x6c;
    pub const MODIFY_DN_RESPONSE: u8 = 0x6d;
    pub const COMPARE_REQUEST: u8 = 0x6e;
    pub const COMPARE_RESPONSE: u8 = 0x6f;
    pub const ABANDON_REQUEST: u8 = 0x50;
    pub const EXTENDED_REQUEST: u8 = 0x77;
    pub const EXTENDED_RESPONSE: u8 = 0x78;
    pub const INTERMEDIATE_RESPONSE: u8 = 0x79;

    // Their fields.
    pub const CONTROLS: u8 = 0xa0;
    pub const REFERRAL: u8 = 0xa3;
    pub const SIMPLE: u8 = 0x80;
    pub const SASL: u8 = 0xa3;
    pub const SASL_CREDENTIALS: u8 = 0x87;
    pub const REQUEST_NAME: u8 = 0x80;
    pub const REQUEST_VALUE: u8 = 0x81;
    pub const RESPONSE_NAME: u8 = 0x8a;
    pub const RESPONSE_VALUE: u8 = 0x8b;
    pub const INTERMEDIATE_NAME: u8 = 0x80;
    pub const INTERMEDIATE_VALUE: u8 = 0x81;

    // In the control of a password policy.
    pub const POLICY_WARNING: u8 = 0xa0;
    pub const POLICY_ERROR: u8 = 0x81;
}

/// The bytes are not BER as LDAP uses it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid LDAP message")]
pub struct BerError;

/// The tag and the length with which an element begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// The tag.
    pub tag: u8,
    /// How many bytes the header has.
    pub header_bytes: usize,
    /// How many bytes of content it announces.
    pub content_bytes: usize,
}

impl Header {
    /// Reads the header at the start of `bytes`. `None`: it is not complete yet.
    ///
    /// # Errors
    /// When the tag has several bytes, or the length is indefinite or has more than four bytes.
    #[inline]
    pub fn read(bytes: &[u8]) -> Result<Option<Self>, BerError> {
        const LONG_TAG: u8 = 0x1f;
        let &[tag, first, ref rest @ ..] = bytes else { return Ok(None) };
        if tag & LONG_TAG == LONG_TAG {
            return Err(BerError);
        }
        match first {
            0..=0x7f => Ok(Some(Self { tag, header_bytes: 2, content_bytes: first.into() })),
            0x81..=0x84 => Ok(rest.get(..usize::from(first & 0x7f)).map(|digits| Self {
                tag,
                header_bytes: 2 + digits.len(),
                content_bytes: digits.iter().fold(0, |all, digit| all << 8 | usize::from(*digit)),
            })),
            _ => Err(BerError),
        }
    }

    /// The length of the whole element.
    #[inline]
    pub fn element_bytes(self) -> usize {
        self.header_bytes.saturating_add(self.content_bytes)
    }
}

/// Reads one element after the other. Each function returns `None` if the next element is missing,
/// malformed or of another kind.
#[derive(Clone, Copy)]
pub struct BerReader<'a>(pub &'a [u8]);

impl<'a> BerReader<'a> {
    /// Whether nothing is left.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The tag of the next element.
    pub fn peek(&self) -> Option<u8> {
        self.0.first().copied()
    }

    /// Takes the next element, and returns its tag and its content.
    pub fn any(&mut self) -> Option<(u8, &'a [u8])> {
        let Header { tag, header_bytes, content_bytes } = Header::read(self.0).ok()??;
        let (content, rest) = self.0.get(header_bytes..)?.split_at_checked(content_bytes)?;
        self.0 = rest;
        Some((tag, content))
    }

    /// Takes the next element, and returns its content if it has this tag.
    pub fn take(&mut self, tag: u8) -> Option<&'a [u8]> {
        let (found, content) = self.any()?;
        (found == tag).then_some(content)
    }

    /// Takes the next element only if it has this tag.
    pub fn optional(&mut self, tag: u8) -> Option<Option<&'a [u8]>> {
        if self.peek() == Some(tag) { self.take(tag).map(Some) } else { Some(None) }
    }

    /// Takes a constructed element, and returns a reader of its parts.
    pub fn inside(&mut self, tag: u8) -> Option<Self> {
        self.take(tag).map(Self)
    }

    /// Takes an element whose content has such a length.
    pub fn primitive(&mut self, tag: u8, length: RangeInclusive<usize>) -> Option<&'a [u8]> {
        self.take(tag).filter(|content| length.contains(&content.len()))
    }

    /// Takes an INTEGER or an ENUMERATED from 0 to `maxInt` (RFC 4511 section 4.1.1).
    pub fn number(&mut self, tag: u8) -> Option<u32> {
        number(self.take(tag)?)
    }

    /// Takes an OCTET STRING.
    pub fn bytes(&mut self) -> Option<&'a [u8]> {
        self.take(tag::OCTET_STRING)
    }

    /// Takes an LDAPString (RFC 4511 section 4.1.2).
    pub fn text(&mut self, tag: u8) -> Option<&'a str> {
        str::from_utf8(self.take(tag)?).ok()
    }

    /// Calls `read` until nothing is left.
    pub fn each<T>(mut self, mut read: impl FnMut(&mut Self) -> Option<T>) -> Option<()> {
        while !self.is_empty() {
            read(&mut self)?;
        }
        Some(())
    }

    /// Checks that nothing is left.
    pub fn end(self) -> Option<()> {
        self.is_empty().then_some(())
    }
}

/// Reads the content of an INTEGER from 0 to `maxInt`.
#[inline]
pub fn number(content: &[u8]) -> Option<u32> {
    let is_in_range = content.len() <= 4 && *content.first()? < 0x80;
    is_in_range.then(|| content.iter().fold(0, |all, digit| all << 8 | u32::from(*digit)))
}

/// Writes an element, with the shortest form of its length.
pub fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let digits = content.len().to_be_bytes();
    let digits = digits.get(content.len().leading_zeros() as usize / 8..).unwrap_or_default();
    match digits {
        [] => vec![tag, 0],
        [short @ 0..=0x7f] => [&[tag, *short][..], content].concat(),
        _ => [&[tag, 0x80 | digits.len() as u8][..], digits, content].concat(),
    }
}

/// Writes an INTEGER or an ENUMERATED.
pub fn integer(tag: u8, value: u32) -> Vec<u8> {
    // One leading zero bit stays, as the sign.
    let value = u64::from(value);
    let unused = (value.leading_zeros() as usize - 1) / 8;
    element(tag, value.to_be_bytes().get(unused..).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn lengths_and_numbers_are_written_in_their_shortest_form() {
        assert_eq!(element(4, b""), [4, 0]);
        assert_eq!(element(4, &[7; 127])[..3], [4, 127, 7]);
        assert_eq!(element(4, &[7; 128])[..4], [4, 0x81, 128, 7]);
        assert_eq!(element(4, &[7; 256])[..5], [4, 0x82, 1, 0, 7]);
        assert_eq!(integer(2, 0), [2, 1, 0]);
        assert_eq!(integer(2, 127), [2, 1, 127]);
        assert_eq!(integer(2, 128), [2, 2, 0, 128]);
    }

    #[test]
    fn what_ldap_does_not_use_is_refused() {
        for header in [&[0x30, 0x80][..], &[0x30, 0x85, 0, 0, 0, 0, 1], &[0x7f, 1, 0]] {
            assert_eq!(Header::read(header), Err(BerError), "{header:?}");
        }
        assert_eq!(Header::read(&[0x30, 0x82, 1]), Ok(None));
        for content in [&[][..], &[0xff], &[1, 0, 0, 0, 0]] {
            assert_eq!(number(content), None, "{content:?}");
        }
    }

    proptest! {
        #[test]
        fn what_is_written_is_read(length in 0..70_000_usize, value in 0..=0x7fff_ffff_u32) {
            let content = vec![7; length];
            let bytes = [element(tag::OCTET_STRING, &content), integer(tag::INTEGER, value)].concat();
            let mut reader = BerReader(&bytes);
            prop_assert_eq!(reader.bytes(), Some(&content[..]));
            prop_assert_eq!(reader.number(tag::INTEGER), Some(value));
            prop_assert!(reader.is_empty());
        }
    }
}
