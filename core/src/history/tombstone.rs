//! What stands in the archive in place of an erased record.
//!
//! The digest of the history does not cover a record about a person, but its tombstone: the
//! person's id and a hash of the record. So a node can put the tombstone in the record's place,
//! and every digest stays what it was. The record ends with a salt, so that nobody finds its
//! content by trying names.
//!
//! Format 2 has no such records: its digests cover the records themselves, and its tombstone holds
//! the digest behind the record. That alone cuts the chain, because it does not depend on what
//! comes before. So this release adds a seal, which ties it to the digest before the record.
//! Release 06e0438 ignores the seal.
//!
//! ```text
//! "\0hash"   16 bytes: the person             32 bytes: hash of the record   zeros
//! "\0hevt"   the same for an audit record from format 5 on, which outlives the sign-ins
//! "\0gone"   32 bytes: digest behind it       8 bytes: seal, or zeros        zeros
//! ```
//!
//! No record begins like this: its first byte is that of its format.

use std::borrow::Cow;

use aws_lc_rs::hmac;

use crate::format::{Format, Rules};
use crate::history::Digest;
use crate::history::free_text::StoredEvent;
use crate::history::record::{Record, person_in};
use crate::id::UserId;

const HASHED: [u8; 5] = *b"\0hash";
const HASHED_EVENT: [u8; 5] = *b"\0hevt";
const CHAINED: [u8; 5] = *b"\0gone";

/// A short MAC is enough: a forger can only guess, and each wrong guess is a flaw that shows.
type Seal = [u8; 8];

/// The tombstone of one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Tombstone {
    /// That of a salted record.
    Hashed { person: UserId, content: Digest, is_event: bool },
    /// That of a record in format 2.
    Chained { behind: Digest, seal: Option<Seal> },
}

impl Tombstone {
    /// The tombstone that the digests cover in place of `record`, if they do.
    pub(super) fn covered_for(record: &[u8]) -> Option<Self> {
        let rules = Rules::at(Format::of_bytes(record).ok()?.level());
        let person = rules.proves_erasures.then(|| person_in(record))??;
        Some(Self::hashed(person, &without_words(record)))
    }

    /// That of a salted `record` about `person`, with hashes for the words of its free text.
    pub(super) fn hashed(person: UserId, record: &[u8]) -> Self {
        let is_event = Record::is_event(record)
            && Format::of_bytes(record).is_ok_and(|it| Rules::at(it.level()).protects_logs);
        Self::Hashed { person, content: Digest::default().then(record), is_event }
    }

    /// Reads what the archive holds. `None`: it is no tombstone.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (tombstone, padding) = match bytes.split_first_chunk::<5>()? {
            (magic @ (&HASHED | &HASHED_EVENT), rest) => {
                let (&person, rest) = rest.split_first_chunk()?;
                let (&content, rest) = rest.split_first_chunk()?;
                let is_event = *magic == HASHED_EVENT;
                (Self::Hashed { person: UserId(person), content: Digest(content), is_event }, rest)
            }
            (&CHAINED, rest) => {
                let (&behind, rest) = rest.split_first_chunk()?;
                let (&seal, rest) = rest.split_first_chunk::<8>().unwrap_or((&[0; 8], rest));
                let seal = (seal != Seal::default()).then_some(seal);
                (Self::Chained { behind: Digest(behind), seal }, rest)
            }
            _ => return None,
        };
        padding.iter().all(|byte| *byte == 0).then_some(tombstone)
    }

    /// Its bytes, without the zeros behind them.
    pub(super) fn encode(self) -> Vec<u8> {
        match self {
            Self::Hashed { person, content, is_event } => {
                let magic = if is_event { HASHED_EVENT } else { HASHED };
                [&magic[..], &person.0, &content.0].concat()
            }
            Self::Chained { behind, seal } => {
                [&CHAINED[..], &behind.0, &seal.unwrap_or_default()].concat()
            }
        }
    }
}

impl Digest {
    /// The digest after a record or its tombstone. It takes a tombstone at its word:
    /// [`SegmentProof`](super::proof::SegmentProof) checks whether one may be there.
    #[must_use]
    pub fn after(&self, record: &[u8]) -> Self {
        match Tombstone::decode(record).or_else(|| Tombstone::covered_for(record)) {
            Some(Tombstone::Chained { behind, .. }) => behind,
            Some(hashed @ Tombstone::Hashed { .. }) => self.then(&hashed.encode()),
            None => self.then(&without_words(record)),
        }
    }
}

/// `record` with a hash for each word of its [free text](super::free_text).
pub(super) fn without_words(record: &[u8]) -> Cow<'_, [u8]> {
    StoredEvent::decode(record).map_or(record.into(), |event| event.covered().into())
}

/// Seals the tombstones of records in format 2. All nodes of a cluster have the same key.
#[derive(Clone, Default)]
pub struct TombstoneKey([u8; 32]);

impl TombstoneKey {
    /// Derives it from the private key of the cluster's authority, which outlives all data keys.
    pub fn of_authority(private_key: &[u8]) -> Self {
        Self(Digest::default().then(b"watchword tombstones 1").then(private_key).0)
    }

    /// Says that a node has erased the record `number`, which led from `before` to `behind`.
    pub(super) fn seal(&self, number: u64, before: Digest, behind: Digest) -> Option<Seal> {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.0);
        let mac = hmac::sign(&key, &[&number.to_be_bytes()[..], &before.0, &behind.0].concat());
        mac.as_ref().first_chunk().copied()
    }
}
