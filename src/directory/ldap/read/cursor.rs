//! Where the next read starts.
//!
//! The replicated state keeps a cursor as bytes. One that a node cannot decode only costs a full
//! read, so a new release may change the layout, with a new [`LAYOUT`].

use serde::{Deserialize, Serialize};
use watchword_core::format::codec;
use watchword_core::limits::CURSOR_BYTES_MAX;
use watchword_core::time::Timestamp;

use super::Nesting;
use super::mirror::NestedGroups;
use super::{FullRead, ReadMethod};

/// The first byte of a cursor.
const LAYOUT: u8 = 3;
/// The time from one full read to the next.
const FULL_READ_SECONDS: u64 = 24 * 60 * 60;

/// What a read remembers for the next one. Times are in seconds since 1970.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cursor {
    /// The URL of the server. A position means nothing to another one.
    pub(super) server: String,
    /// The directory's base.
    pub(super) base: String,
    /// Under another rule, memberships differ although no entry has changed.
    pub(super) nesting: Nesting,
    pub(super) position: ServerPosition,
    /// A digest of the rules' groups.
    pub(super) groups: u128,
    /// The groups inside the picked groups.
    pub(super) nested: NestedGroups,
    /// When the next account expires, which changes no entry.
    pub(super) next_expiry: Option<u64>,
    /// When everybody was read last.
    pub(super) full_read: u64,
    /// Whether the server has left people out of a list.
    pub(super) was_partial: bool,
}

/// A point in the history of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum ServerPosition {
    Controller(ControllerPosition),
    /// A cookie of syncrepl.
    Syncrepl(Vec<u8>),
    /// Entries with this `modifyTimestamp` or a later one have changed since.
    Timestamp(u64),
}

/// A point in the history of a domain controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ControllerPosition {
    /// The id of its database. A restore from a backup changes it.
    pub(super) invocation: Vec<u8>,
    /// The update sequence number of its last change.
    pub(super) usn: u64,
    /// The cookie of DirSync, if the account may use that.
    pub(super) cookie: Option<Vec<u8>>,
}

impl Cursor {
    /// Decodes a cursor, or says why everybody must be read.
    pub(super) fn resume(
        bytes: Option<&[u8]>,
        base: &str,
        nesting: Nesting,
        now: Timestamp,
    ) -> Result<Self, FullRead> {
        let Some([LAYOUT, bytes @ ..]) = bytes else { return Err(FullRead::NoCursor) };
        match codec::decode::<Self, CURSOR_BYTES_MAX>(bytes) {
            Ok(cursor) if cursor.base != base || cursor.nesting != nesting => {
                Err(FullRead::NoCursor)
            }
            Ok(cursor) if cursor.was_partial => Err(FullRead::AfterPartial),
            // The clock may also have been set back.
            Ok(cursor) if now.seconds().abs_diff(cursor.full_read) >= FULL_READ_SECONDS => {
                Err(FullRead::Daily)
            }
            Ok(cursor) => Ok(cursor),
            Err(_) => Err(FullRead::NoCursor),
        }
    }

    /// Encodes it. If a server's cookie is too long to keep, the next read is a full one.
    pub(super) fn encode(&self) -> Vec<u8> {
        match codec::encode(self) {
            Ok(bytes) if bytes.len() < CURSOR_BYTES_MAX => [vec![LAYOUT], bytes].concat(),
            _ => Vec::new(),
        }
    }
}

impl ServerPosition {
    /// How the changes after this point are found.
    pub(super) fn method(&self) -> ReadMethod {
        match self {
            Self::Controller(ControllerPosition { cookie: Some(_), .. }) => ReadMethod::DirSync,
            Self::Controller(_) => ReadMethod::Usn,
            Self::Syncrepl(_) => ReadMethod::Syncrepl,
            Self::Timestamp(_) => ReadMethod::Timestamp,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_holds_for_a_day_and_for_its_own_base() {
        let cursor = Cursor {
            server: "ldaps://dc1".to_owned(),
            nesting: Nesting::AllGroups,
            base: "dc=lab".to_owned(),
            position: ServerPosition::Syncrepl(b"rid=000".to_vec()),
            groups: u128::MAX,
            nested: NestedGroups::default(),
            next_expiry: Some(7),
            full_read: 1_000,
            was_partial: false,
        };
        let bytes = cursor.encode();
        let resume = |bytes: &[u8], base: &str, seconds: u64| {
            Cursor::resume(Some(bytes), base, Nesting::AllGroups, Timestamp(1_000 * seconds))
        };
        assert_eq!(resume(&bytes, "dc=lab", 87_399), Ok(cursor));
        assert_eq!(resume(&bytes, "dc=lab", 87_400), Err(FullRead::Daily));
        assert_eq!(resume(&bytes, "dc=other", 1_000), Err(FullRead::NoCursor));
        for end in 0..bytes.len() {
            assert_eq!(resume(&bytes[..end], "dc=lab", 1_000), Err(FullRead::NoCursor));
        }
    }
}
