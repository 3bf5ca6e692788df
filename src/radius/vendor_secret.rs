//! Vendors' attributes that are hidden like Tunnel-Password (RFC 2868 section 3.5). Dictionaries
//! mark them with `encrypt=2`.
//!
//! A proxy must hide them anew for its client. Between the two hops, [`super::relay`] keeps each of
//! them in the clear, in an attribute of its own. Marks in the highest byte of the vendor's number
//! say that it must be hidden. In packets, this byte is zero (RFC 2865 section 5.26).

use std::collections::BTreeMap;

use zeroize::Zeroizing;

use super::packet::Authenticator;
use super::relay::push_vendor;
use super::salt_encryption::{self, HiddenError, SALT_BYTES};
use super::secret::Secret;
use super::vendor::{VENDOR_NUMBER_MAX, VendorSpecific};

/// Marks a value that must be hidden.
const HIDDEN: u32 = 1 << 24;
/// Marks a value with a tag before it. The tag itself is not hidden.
const TAGGED: u32 = 1 << 25;

/// The hidden attributes by vendor and type, and whether they have a tag.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VendorSecrets(BTreeMap<(u32, u8), bool>);

impl FromIterator<((u32, u8), bool)> for VendorSecrets {
    fn from_iter<I: IntoIterator<Item = ((u32, u8), bool)>>(all: I) -> Self {
        Self(all.into_iter().collect())
    }
}

impl VendorSecrets {
    /// Appends the attributes in `specific` to `taken` if one of them is hidden, and returns
    /// whether that is so.
    pub(super) fn take(
        &self,
        taken: &mut Vec<u8>,
        specific: VendorSpecific<'_>,
        secret: &Secret,
        request_authenticator: &Authenticator,
    ) -> bool {
        let vendor = specific.vendor;
        let has_tag = |kind| self.0.get(&(vendor, kind)).copied();
        let Some(all) = specific.sub_attributes() else { return false };
        if !all.clone().any(|one| has_tag(one.kind).is_some()) {
            return false;
        }
        for one in all {
            let (tag, hidden) = match has_tag(one.kind) {
                Some(true) => one.value.split_at_checked(1).unwrap_or_default(),
                Some(false) | None => (&[][..], one.value),
            };
            let revealed = has_tag(one.kind)
                .map(|_| salt_encryption::reveal(hidden, secret, request_authenticator));
            match revealed {
                Some(Ok(clear)) => {
                    let mark = if tag.is_empty() { HIDDEN } else { HIDDEN | TAGGED };
                    let value = Zeroizing::new([tag, &clear].concat());
                    push_vendor(taken, vendor | mark, one.kind, &value);
                }
                // Some servers do not hide an attribute although the dictionary says so.
                Some(Err(_)) | None => push_vendor(taken, vendor, one.kind, one.value),
            }
        }
        true
    }
}

/// An attribute that was hidden anew.
pub(super) struct Reencrypted {
    pub(super) vendor: u32,
    pub(super) kind: u8,
    pub(super) value: Vec<u8>,
}

/// Hides the attribute in `specific` if it is marked.
pub(super) fn hide(
    specific: VendorSpecific<'_>,
    salt: impl FnOnce() -> [u8; SALT_BYTES],
    secret: &Secret,
    request_authenticator: &Authenticator,
) -> Option<Result<Reencrypted, HiddenError>> {
    if specific.vendor & HIDDEN == 0 {
        return None;
    }
    let one = specific.sub_attributes()?.next()?;
    let tag_bytes = usize::from(specific.vendor & TAGGED != 0);
    let (tag, clear) = one.value.split_at_checked(tag_bytes)?;
    let hidden = salt_encryption::hide(clear, salt(), secret, request_authenticator);
    Some(hidden.map(|hidden| Reencrypted {
        vendor: specific.vendor & VENDOR_NUMBER_MAX,
        kind: one.kind,
        value: [tag, &hidden].concat(),
    }))
}
