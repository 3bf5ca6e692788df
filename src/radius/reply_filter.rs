//! Removes attributes of a server's reply that a client must not get. The attributes have the form
//! of [`super::relay`].
//!
//! The client's record has the filter. This module applies it to the bytes, also to the attributes
//! within Vendor-Specific.

use watchword_core::client::reply_rule::{AttributeId, ReplyFilter};
use zeroize::Zeroizing;

use super::attribute::{ATTRIBUTE_HEADER_BYTES, Attribute, AttributeType};
use super::relay;
use super::vendor::{VENDOR_ID_BYTES, VENDOR_NUMBER_MAX, VendorSpecific};

/// The attributes of `taken` that `filter` passes, in their order.
pub fn filtered(taken: &[u8], filter: &ReplyFilter) -> Zeroizing<Vec<u8>> {
    let mut passed = Zeroizing::new(Vec::with_capacity(taken.len()));
    for attribute in relay::attributes(taken) {
        match VendorSpecific::parse(attribute.value) {
            Some(specific) if attribute.kind == AttributeType::VENDOR_SPECIFIC => {
                push_specific(&mut passed, specific, attribute, filter);
            }
            _ if filter.passes(AttributeId::Standard(attribute.kind.0)) => {
                push(&mut passed, attribute.kind.0, &[attribute.value]);
            }
            _ => {}
        }
    }
    passed
}

/// Appends the parts of a Vendor-Specific attribute that `filter` passes.
fn push_specific(
    passed: &mut Vec<u8>,
    specific: VendorSpecific<'_>,
    whole: Attribute<'_>,
    filter: &ReplyFilter,
) {
    let Some(parts) = specific.sub_attributes() else {
        if filter.passes_unnamed() {
            push(passed, whole.kind.0, &[whole.value]);
        }
        return;
    };
    let mut value = Zeroizing::new(Vec::with_capacity(whole.value.len()));
    value.extend(specific.vendor.to_be_bytes());
    let vendor = specific.vendor & VENDOR_NUMBER_MAX;
    for part in parts.filter(|part| filter.passes(AttributeId::Vendor { vendor, kind: part.kind }))
    {
        push(&mut value, part.kind, &[part.value]);
    }
    if value.len() > VENDOR_ID_BYTES {
        push(passed, whole.kind.0, &[&value]);
    }
}

/// Appends an attribute. It is not longer than the one from which it was made, so its length fits.
fn push(bytes: &mut Vec<u8>, kind: u8, parts: &[&[u8]]) {
    let length = parts.iter().map(|part| part.len()).sum::<usize>() + ATTRIBUTE_HEADER_BYTES;
    bytes.extend([kind, length as u8]);
    parts.iter().for_each(|part| bytes.extend(*part));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attributes_are_passed_or_held_back_also_within_vendor_specific() {
        let taken: &[&[u8]] = &[
            &[11, 3, b'a'],
            &[26, 12, 0, 0, 0, 9, 1, 3, b'a', 2, 3, b'b'],
            &[26, 9, 0, 0, 1, 0x37, 16, 3, 7],
            &[26, 7, 0, 0, 0, 8, 7],
            &[26, 3, 7],
            &[27, 6, 0, 0, 0, 9],
        ];
        let all = taken.concat();
        assert_eq!(filtered(&all, &ReplyFilter::All)[..], all);
        let avpair = AttributeId::Vendor { vendor: 9, kind: 1 };
        let named = [AttributeId::Standard(11), avpair];
        let only: &[&[u8]] = &[taken[0], &[26, 9, 0, 0, 0, 9, 1, 3, b'a'], taken[2]];
        assert_eq!(filtered(&all, &ReplyFilter::Only(named.into()))[..], only.concat());
        let but: &[&[u8]] =
            &[&[26, 9, 0, 0, 0, 9, 2, 3, b'b'], taken[2], taken[3], taken[4], taken[5]];
        assert_eq!(filtered(&all, &ReplyFilter::AllBut(named.into()))[..], but.concat());
        let other = AttributeId::Vendor { vendor: 9, kind: 2 };
        let none = filtered(taken[1], &ReplyFilter::AllBut([avpair, other].into()));
        assert!(none.is_empty(), "nothing is left of it");
    }
}
