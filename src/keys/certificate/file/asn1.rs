//! Takes ASN.1 values apart. It accepts BER, because Bouncy Castle and NSS write PFX files in that.

use yasna::{ASN1Result, BERReader};
use zeroize::Zeroizing;

/// The first bytes of a sequence, and of the tag `[0]` around other values.
const SEQUENCE: u8 = 0x30;
const TAGGED: u8 = 0xa0;
/// Stands in place of a length: two zero bytes end the value.
const INDEFINITE: u8 = 0x80;
/// How deeply values of indefinite length may be nested.
const DEPTH_MAX: usize = 32;
/// Items of one sequence or set. Each is copied, and an empty one takes thirty times its two bytes.
const ITEMS_MAX: usize = 10_000;

/// One encoded value. Each method returns `None` if the value has another type.
pub(super) struct Value(pub(super) Zeroizing<Vec<u8>>);

impl Value {
    pub(super) fn new(encoded: &[u8]) -> Self {
        Self(Zeroizing::new(encoded.to_vec()))
    }

    /// Reads the value with one of the library's functions.
    pub(super) fn read<T>(
        &self,
        read: impl FnOnce(BERReader<'_, '_>) -> ASN1Result<T>,
    ) -> Option<T> {
        yasna::parse_ber(&self.0, read).ok()
    }

    /// The items of a sequence.
    pub(super) fn items(&self) -> Option<Vec<Self>> {
        self.inside(SEQUENCE)
    }

    /// The values inside the tag `[0]`.
    pub(super) fn tagged(&self) -> Option<Vec<Self>> {
        self.inside(TAGGED)
    }

    /// The content of an octet string.
    pub(super) fn bytes(&self) -> Option<Vec<u8>> {
        self.read(|reader| reader.read_bytes())
    }

    /// An object identifier, with dots.
    pub(super) fn oid(&self) -> Option<String> {
        self.read(|reader| reader.read_oid()).map(|oid| oid.to_string())
    }

    /// The parts of a sequence that begins with an identifier and has its content in the tag `[0]`:
    /// a `ContentInfo` (RFC 5652 section 3), or a bag (RFC 7292 section 4.2).
    pub(super) fn typed(&self) -> Option<(String, Self)> {
        let items = self.items()?;
        Some((items.first()?.oid()?, items.get(1)?.tagged()?.pop()?))
    }

    fn inside(&self, tag: u8) -> Option<Vec<Self>> {
        let is_such = self.0.first() == Some(&tag);
        let (mut content, _) = split(&self.0, 0).filter(|(_, rest)| is_such && rest.is_empty())?;
        let mut items = Vec::new();
        while !content.is_empty() {
            if items.len() == ITEMS_MAX {
                return None;
            }
            let (_, rest) = split(content, 0)?;
            items.push(Self::new(content.get(..content.len() - rest.len())?));
            content = rest;
        }
        Some(items)
    }
}

/// Returns the content of the first value, and what follows that value (X.690 section 8.1). The
/// library can skip a value, too, but it panics on a length that overflows.
fn split(bytes: &[u8], depth: usize) -> Option<(&[u8], &[u8])> {
    let (&[_tag, first], body) = bytes.split_first_chunk::<2>()?;
    if first < INDEFINITE {
        return body.split_at_checked(first.into());
    }
    if first > INDEFINITE {
        let (digits, body) = body.split_at_checked((first - INDEFINITE).into())?;
        let append =
            |length: usize, digit: &u8| length.checked_mul(256)?.checked_add((*digit).into());
        return body.split_at_checked(digits.iter().try_fold(0, append)?);
    }
    if depth >= DEPTH_MAX {
        return None;
    }
    let mut rest = body;
    while !rest.starts_with(&[0, 0]) {
        (_, rest) = split(rest, depth + 1)?;
    }
    Some((body.get(..body.len() - rest.len())?, rest.get(2..)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_may_be_indefinite_but_not_absurd() {
        let items = |bytes: &[u8]| Value::new(bytes).items().map(|items| items.len());
        assert_eq!(items(b"\x30\x80\xa0\x80\x04\x02\0\0\0\0\x05\0\0\0"), Some(2));
        assert_eq!(items(b"\x30\x0a\x04\x88\xff\xff\xff\xff\xff\xff\xff\xff"), None);
        assert_eq!(items(&b"\x30\x80".repeat(100_000)), None);
    }

    #[test]
    fn the_items_of_a_sequence_are_limited() {
        let items = |count: usize| {
            let encoded =
                [vec![SEQUENCE, INDEFINITE], [5_u8, 0].repeat(count), vec![0, 0]].concat();
            Value::new(&encoded).items().map(|items| items.len())
        };
        assert_eq!((items(ITEMS_MAX), items(ITEMS_MAX + 1)), (Some(ITEMS_MAX), None));
    }
}
