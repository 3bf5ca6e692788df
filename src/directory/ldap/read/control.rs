//! The controls that ask a server for its changes, and their answers: DirSync (MS-ADTS section
//! 3.1.1.3.4.1.3) and syncrepl (RFC 4533 section 2).
//!
//! The library has decoders for syncrepl, but they panic at malformed values.

use ldap3::controls::{Control, RawControl};
use watchword_base::ber::{BerReader, element, tag};
use watchword_core::id::ObjectId;

pub(super) const DIR_SYNC: &str = "1.2.840.113556.1.4.841";
const EXTENDED_DN: &str = "1.2.840.113556.1.4.529";
const MANAGE_DSA_IT: &str = "2.16.840.1.113730.3.4.2";
const SHOW_DELETED: &str = "1.2.840.113556.1.4.417";
const SYNC_REQUEST: &str = "1.3.6.1.4.1.4203.1.9.1.1";
pub(super) const SYNC_STATE: &str = "1.3.6.1.4.1.4203.1.9.1.2";
pub(super) const SYNC_DONE: &str = "1.3.6.1.4.1.4203.1.9.1.3";

/// Asks for the changes since `cookie`; of a group, only for the members that came or went.
///
/// It does not set the flag for object security, with which any account may use DirSync: the server
/// would then hide deleted entries.
pub(super) fn dir_sync(cookie: &[u8]) -> RawControl {
    const INCREMENTAL_VALUES: u32 = 0x8000_0000;
    const ANSWER_BYTES: [u8; 3] = [0x10, 0, 0];
    let fields = [
        element(tag::INTEGER, &INCREMENTAL_VALUES.to_be_bytes()),
        element(tag::INTEGER, &ANSWER_BYTES),
        element(tag::OCTET_STRING, cookie),
    ];
    request(DIR_SYNC, &fields.concat())
}

/// Asks for `<GUID=…>;` in front of each distinguished name (MS-ADTS section 3.1.1.3.4.1.5).
pub(super) fn extended_dn() -> RawControl {
    const AS_TEXT: u8 = 1;
    request(EXTENDED_DN, &element(tag::INTEGER, &[AS_TEXT]))
}

/// Asks for deleted entries too (MS-ADTS section 3.1.1.3.4.1.14). Microsoft says to send it with
/// DirSync.
pub(super) fn show_deleted() -> RawControl {
    RawControl { ctype: SHOW_DELETED.to_owned(), crit: true, val: None }
}

/// Asks once for the changes since `cookie`.
///
/// Like OpenLDAP's own replicas, it adds ManageDsaIT (RFC 3296), which turns the dynlist overlay off
/// for this search. A server with dynamic groups is not safe to ask without it.
pub(super) fn syncrepl(cookie: Option<&[u8]>) -> Vec<RawControl> {
    const REFRESH_ONLY: u8 = 1;
    let mut fields = element(tag::ENUMERATED, &[REFRESH_ONLY]);
    fields.extend(cookie.map(|cookie| element(tag::OCTET_STRING, cookie)).unwrap_or_default());
    let manage_dsa_it = RawControl { ctype: MANAGE_DSA_IT.to_owned(), crit: false, val: None };
    vec![request(SYNC_REQUEST, &fields), manage_dsa_it]
}

/// The value of the control with this OID.
pub(super) fn value<'a>(controls: &'a [Control], oid: &str) -> Option<&'a [u8]> {
    controls.iter().find(|control| control.1.ctype == oid)?.1.val.as_deref()
}

/// The end of an answer to DirSync.
#[derive(Debug, PartialEq, Eq)]
pub struct DirSyncEnd<'a> {
    /// Whether the server has further changes.
    pub has_more: bool,
    /// Where the next request starts.
    pub cookie: &'a [u8],
}

impl<'a> DirSyncEnd<'a> {
    /// Decodes the control's value.
    pub fn decode(value: &'a [u8]) -> Option<Self> {
        let mut fields = BerReader(value).inside(tag::SEQUENCE)?;
        let has_more = is_set(fields.take(tag::INTEGER)?);
        fields.take(tag::INTEGER)?;
        Some(Self { has_more, cookie: fields.take(tag::OCTET_STRING)? })
    }
}

/// The end of an answer to syncrepl.
#[derive(Debug, PartialEq, Eq)]
pub struct SyncDone<'a> {
    /// Where the next request starts. `None`: where this one did.
    pub cookie: Option<&'a [u8]>,
    /// Whether the server has named the deleted entries. Otherwise it has named all others.
    pub names_deleted: bool,
}

impl<'a> SyncDone<'a> {
    /// Decodes the control's value.
    pub fn decode(value: &'a [u8]) -> Option<Self> {
        Self::read(&mut BerReader(value).inside(tag::SEQUENCE)?)
    }

    fn read(fields: &mut BerReader<'a>) -> Option<Self> {
        let cookie = fields.optional(tag::OCTET_STRING)?;
        Some(Self { cookie, names_deleted: fields.optional(tag::BOOLEAN)?.is_some_and(is_set) })
    }
}

/// What one message of an answer to syncrepl says.
#[derive(Debug, PartialEq, Eq)]
pub enum SyncNews {
    /// These entries were added, changed or deleted.
    Changed(Vec<ObjectId>),
    /// The server names the entries that remain, and so does not name the deleted ones.
    Remaining,
}

impl SyncNews {
    /// Decodes the control that comes with an entry.
    pub fn of_entry(value: &[u8]) -> Option<Self> {
        const PRESENT: u8 = 0;
        let mut fields = BerReader(value).inside(tag::SEQUENCE)?;
        let (state, id) = (fields.take(tag::ENUMERATED)?, uuid(&mut fields)?);
        Some(if state == [PRESENT] { Self::Remaining } else { Self::Changed(vec![id]) })
    }

    /// Decodes the value of an intermediate response.
    pub fn of_info(value: &[u8]) -> Option<Self> {
        const NEW_COOKIE: u8 = 0x80;
        const END_OF_DELETED: u8 = 0xa1;
        const END_OF_PRESENT: u8 = 0xa2;
        const ID_SET: u8 = 0xa3;
        let mut info = BerReader(value);
        match info.peek()? {
            NEW_COOKIE | END_OF_DELETED => Some(Self::Changed(Vec::new())),
            END_OF_PRESENT => Some(Self::Remaining),
            _ => {
                let mut fields = info.inside(ID_SET)?;
                if !SyncDone::read(&mut fields)?.names_deleted {
                    return Some(Self::Remaining);
                }
                let (mut set, mut ids) = (fields.inside(tag::SET)?, Vec::new());
                while set.peek().is_some() {
                    ids.push(uuid(&mut set)?);
                }
                Some(Self::Changed(ids))
            }
        }
    }
}

fn uuid(fields: &mut BerReader<'_>) -> Option<ObjectId> {
    fields.take(tag::OCTET_STRING)?.try_into().ok().map(ObjectId)
}

fn is_set(number: &[u8]) -> bool {
    number.iter().any(|byte| *byte != 0)
}

/// A critical control: a server that ignored it would send the whole directory.
fn request(oid: &str, fields: &[u8]) -> RawControl {
    RawControl { ctype: oid.to_owned(), crit: true, val: Some(element(tag::SEQUENCE, fields)) }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn id_set(flag: &[u8], ids: &[[u8; 16]]) -> Vec<u8> {
        let ids: Vec<u8> = ids.iter().flat_map(|id| element(tag::OCTET_STRING, id)).collect();
        element(0xa3, &[&b"\x04\x01c"[..], flag, &element(tag::SET, &ids)].concat())
    }

    #[test]
    fn a_list_of_ids_means_deleted_only_if_it_says_so() {
        let deleted = SyncNews::of_info(&id_set(&[1, 1, 0xff], &[[7; 16]]));
        assert_eq!(deleted, Some(SyncNews::Changed(vec![ObjectId([7; 16])])));
        for flag in [&[1, 1, 0][..], &[]] {
            assert_eq!(SyncNews::of_info(&id_set(flag, &[[7; 16]])), Some(SyncNews::Remaining));
        }
        let done = |cookie, names_deleted| Some(SyncDone { cookie, names_deleted });
        assert_eq!(SyncDone::decode(&[0x30, 3, 1, 1, 0xff]), done(None, true));
        assert_eq!(SyncDone::decode(b"\x30\x03\x04\x01c"), done(Some(&b"c"[..]), false));
    }

    proptest! {
        #[test]
        fn a_cookie_of_any_length_survives(cookie in prop::collection::vec(any::<u8>(), 0..600)) {
            // The answer has the same three fields as the request.
            let value = dir_sync(&cookie).val.expect("a value");
            let expected = DirSyncEnd { has_more: true, cookie: &cookie };
            prop_assert_eq!(DirSyncEnd::decode(&value), Some(expected));
        }

        #[test]
        fn a_list_that_is_cut_short_is_refused(ids in any::<Vec<[u8; 16]>>(), cut in 1..9_usize) {
            let whole = id_set(&[1, 1, 0xff], &ids);
            let expected = SyncNews::Changed(ids.into_iter().map(ObjectId).collect());
            prop_assert_eq!(SyncNews::of_info(&whole), Some(expected));
            prop_assert_eq!(SyncNews::of_info(&whole[..whole.len() - cut]), None);
        }

        #[test]
        fn no_bytes_make_a_decoder_panic(bytes in any::<Vec<u8>>()) {
            for value in [element(tag::SEQUENCE, &bytes), element(0xa3, &bytes), bytes] {
                let _ = (DirSyncEnd::decode(&value), SyncDone::decode(&value));
                let _ = (SyncNews::of_entry(&value), SyncNews::of_info(&value));
            }
        }
    }
}
