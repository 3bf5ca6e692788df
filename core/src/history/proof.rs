//! Proves that the records of a segment are those that the log has made, although some are erased.
//!
//! The records must lead from the digest before the segment to the digest behind it, and the state
//! must know an erasure for each [tombstone](super::tombstone). Only the tombstones that release
//! 06e0438 has written leave something unproved: the records before each of them, back to the last
//! digest that the nodes have signed.

use std::ops::Range;

use crate::format::LoginPreview;
use crate::history::Digest;
use crate::history::free_text::StoredEvent;
use crate::history::record::{Record, SignedDigest, person_in};
use crate::history::thinning::{SegmentWalk, THINNED, Thinning};
use crate::history::tombstone::{Tombstone, TombstoneKey};
use crate::id::UserId;
use crate::node::Authority;
use crate::persistent_map::OrdMap;
use crate::state::State;

/// Takes the records of one segment in their order.
pub struct SegmentProof<'a> {
    erasures: &'a Erasures,
    /// The number of the first record.
    first: u64,
    walk: SegmentWalk,
    /// The digest before each record.
    digests: Vec<Digest>,
    /// The numbers of the tombstones without a seal.
    unsealed: Vec<u64>,
    /// The signatures among the records, if there may be such tombstones.
    signed: Vec<SignedDigest>,
    tombstones: u64,
    /// Whether there is a tombstone for which the state knows no erasure.
    is_forged: bool,
}

/// A place in the history, and the digest of all records before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The number of the next record.
    pub number: u64,
    /// The digest of all records before that.
    pub digest: Digest,
}

/// What is known about records in which no flaw was found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proved {
    /// How many of them are erased.
    pub erased: u64,
    /// The numbers of those in which a flaw would not show, in order.
    pub unproved: Vec<Range<u64>>,
}

impl<'a> SegmentProof<'a> {
    /// Begins before the first record of a segment.
    pub fn new(start: Mark, erasures: &'a Erasures) -> Self {
        Self {
            erasures,
            first: start.number,
            walk: erasures.thinning.walk(start),
            digests: Vec::new(),
            unsealed: Vec::new(),
            signed: Vec::new(),
            tombstones: 0,
            is_forged: false,
        }
    }

    /// Takes the next record, or its tombstone.
    pub fn add(&mut self, record: &[u8]) {
        let reached @ Mark { number, digest } = self.walk.reached();
        if let Some(tombstone) = Tombstone::decode(record) {
            self.tombstones += 1;
            self.is_forged |= !self.erasures.allows(reached, tombstone);
            if let Tombstone::Chained { seal: None, .. } = tombstone {
                self.unsealed.push(number);
            }
        } else if self.first < self.erasures.unsealed_until
            && LoginPreview::of(record).is_none()
            && let Ok(Record::Signed(signed)) = Record::decode(record)
        {
            self.signed.push(*signed);
        } else if StoredEvent::decode(record).is_some_and(|event| event.has_erased_words()) {
            self.is_forged |= number >= self.erasures.latest;
        }
        self.digests.push(digest);
        self.walk.add(record);
    }

    /// Compares the records with the `end` of the segment. `is_genuine` checks signatures. `None`:
    /// a record was changed, added or removed.
    pub fn finish(self, end: Mark, is_genuine: &dyn Fn(&SignedDigest) -> bool) -> Option<Proved> {
        if !self.erasures.thinning.confirms(self.walk, end) || self.is_forged {
            return None;
        }
        let (mut from, mut unproved) = (self.first, Vec::new());
        for &tombstone in &self.unsealed {
            let is_between = |signed: &SignedDigest| (from..=tombstone).contains(&signed.records);
            if let Some(signed) = self.signed.iter().rfind(|one| is_between(one) && is_genuine(one))
            {
                let place = usize::try_from(signed.records - self.first).ok()?;
                if self.digests.get(place) != Some(&signed.digest) {
                    return None;
                }
                from = signed.records;
            }
            unproved.push(from..tombstone + 1);
            from = tombstone + 1;
        }
        Some(Proved { erased: self.tombstones, unproved })
    }
}

/// The erasures in the log: which records the nodes erase, and so which tombstones may be there.
#[derive(Clone, Default)]
pub struct Erasures {
    /// Each person with the number of the first record that stays.
    people: OrdMap<UserId, u64>,
    /// No erasure has followed the records from this one on.
    latest: u64,
    /// Records before this one are in format 2, and an erasure has followed them.
    chained_until: u64,
    /// Records before this one may have been erased by release 06e0438.
    unsealed_until: u64,
    key: TombstoneKey,
    thinning: Thinning,
}

impl Erasures {
    /// Whether the record `number` is about somebody who was erased after it, or still has such a name.
    pub fn covers(&self, number: u64, record: &[u8]) -> bool {
        self.is_about_erased(number, record) || self.without_erased_names(number, record).is_some()
    }

    /// The segments that keep only their audit records.
    pub fn thinning(&self) -> &Thinning {
        &self.thinning
    }

    /// What replaces the record `at`, if it was erased or its sign-in has expired. A tombstone is no
    /// shorter than the record, so that the rest of a file nearly always stays where it is. A record that
    /// only mentions an erased person is replaced by itself without the names.
    pub fn tombstone(&self, at: Mark, record: &[u8]) -> Option<Vec<u8>> {
        if self.thinning.removes(at.number, record) {
            return Some(THINNED.to_vec());
        }
        if !self.is_about_erased(at.number, record) {
            return self.without_erased_names(at.number, record);
        }
        let tombstone = Tombstone::covered_for(record).unwrap_or_else(|| {
            let behind = at.digest.then(record);
            Tombstone::Chained { behind, seal: self.key.seal(at.number, at.digest, behind) }
        });
        let mut bytes = tombstone.encode();
        bytes.resize(bytes.len().max(record.len()), 0);
        Some(bytes)
    }

    /// The tombstone `record` with this cluster's seal, if it has that of an earlier cluster. The caller
    /// must have checked that seal.
    pub fn resealed(&self, at: Mark, record: &[u8]) -> Option<Vec<u8>> {
        let Tombstone::Chained { behind, seal: Some(_) } = Tombstone::decode(record)? else {
            return None;
        };
        let seal = self.key.seal(at.number, at.digest, behind);
        Some(Tombstone::Chained { behind, seal }.encode())
    }

    fn is_about_erased(&self, number: u64, record: &[u8]) -> bool {
        person_in(record).is_some_and(|person| self.is_erased(person, number))
    }

    fn without_erased_names(&self, number: u64, record: &[u8]) -> Option<Vec<u8>> {
        if number >= self.latest {
            return None;
        }
        StoredEvent::decode(record)?.without(|name| self.is_erased(name, number))
    }

    fn is_erased(&self, person: UserId, number: u64) -> bool {
        self.people.get(&person).is_some_and(|until| number < *until)
    }

    fn allows(&self, at: Mark, tombstone: Tombstone) -> bool {
        match tombstone {
            Tombstone::Hashed { person, .. } => self.is_erased(person, at.number),
            Tombstone::Chained { seal: None, .. } => at.number < self.unsealed_until,
            Tombstone::Chained { behind, seal } => {
                at.number < self.chained_until
                    && seal == self.key.seal(at.number, at.digest, behind)
            }
        }
    }
}

impl State {
    /// The erasures in the log. Calls `open` if they cover records in format 2. `None`: that has
    /// failed.
    pub fn erasures(
        &self,
        open: impl FnOnce(Option<&Authority>) -> Option<TombstoneKey>,
    ) -> Option<Erasures> {
        let history = &self.history;
        let latest = history.latest_erasure();
        let (chained_until, unsealed_until) = match self.rules().proves_erasures {
            true => (latest.min(history.unsalted_until), history.unsealed_until),
            false => (latest, latest),
        };
        let key = match history.first() < chained_until {
            true => open(self.nodes.authority().map(AsRef::as_ref))?,
            false => TombstoneKey::default(),
        };
        let people = history.erased.clone();
        let thinning = history.thinning();
        Some(Erasures { people, latest, chained_until, unsealed_until, key, thinning })
    }
}
