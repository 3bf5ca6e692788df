//! What the state knows of the history: its length, and a digest of all of it.
//!
//! The history is the record of all logins and events. It lies in an archive on each node's disk,
//! because it is long. The state only has its digest. So equal states mean equal archives, and a
//! node can prove that its archive is whole.
//!
//! Each record has a number, from zero on. Each digest is made of the one before and the record.
//! Records of one day are a segment, unless there are too many for one, or an erasure ends it.
//!
//! The events are the audit log, which outlives the sign-ins: see `retention` and `thinning`.

pub mod event;
pub(crate) mod free_text;
pub mod notice;
pub mod proof;
pub mod record;
pub mod retention;
pub mod saved;
pub mod secret;
pub mod thinning;
pub mod ticket;
pub mod tombstone;
pub(crate) mod typed_name;
pub mod visibility;

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::command::{ErasePerson, Refusal};
use crate::format::{Format, Rules};
use crate::history::free_text::StoredEvent;
use crate::history::proof::Mark;
use crate::history::record::{Record, Salt, SignedDigest};
use crate::history::retention::RetentionHold;
use crate::history::tombstone::Tombstone;
use crate::id::UserId;
use crate::limits::{MEASURED_TIME_STEP_MS, NODES_MAX, SEGMENT_RECORDS_MAX, SIGNATURE_BYTES_MAX};
use crate::node::NodeId;
use crate::persistent_map::OrdMap;
use crate::sha256::sha256_of;
use crate::state::State;
use crate::time::{DAY_MS, Timestamp};

/// SHA-256 over the records so far.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    /// The digest of this one and `bytes`. For a record, use [`Digest::after`].
    #[must_use]
    pub fn then(&self, bytes: &[u8]) -> Self {
        Self(sha256_of(&[&self.0, bytes]))
    }

    /// The same for a digest that skips records, so that none can be moved to another's place.
    fn then_numbered(&self, number: u64, bytes: &[u8]) -> Self {
        Self(sha256_of(&[&self.0, &number.to_be_bytes(), bytes]))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// What the state knows of the history.
#[derive(Clone, Default)]
pub struct History {
    /// Number of the next record.
    pub(crate) next: u64,
    /// Digest of all records.
    pub(crate) digest: Digest,
    /// The segments, by the number of their first record.
    pub(crate) segments: OrdMap<u64, Segment>,
    /// How many of the records were signed.
    pub(crate) signed: u64,
    /// People whose records the nodes erase, each with the number of the first record that stays.
    pub(crate) erased: OrdMap<UserId, u64>,
    /// A second digest of the records, which never covers tombstones. So nobody can compute it once
    /// a record is erased. Half of it is the next salt.
    pub(crate) salt_source: Digest,
    /// Records before this one are in format 2. Zero while the feature level has no other.
    pub(crate) unsalted_until: u64,
    /// The same for the records that release 06e0438 may have erased.
    pub(crate) unsealed_until: u64,
    /// Digest of the audit records alone, since the logs are protected.
    pub(crate) audit_digest: Digest,
    /// Of the records before this one, only the audit log is kept.
    pub(crate) sign_ins_from: u64,
    /// A time that only the leaders' monotonic clocks advance. It stands still while the cluster is down.
    pub(crate) measured: Timestamp,
    /// The retention that still holds although the settings are shorter.
    pub(crate) hold: Option<RetentionHold>,
    /// Records that the archive does not have yet. They are no part of the state.
    pub(crate) unarchived: Vec<EncodedRecord>,
}

/// The beginning of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The time of its first record.
    pub since: Timestamp,
    /// Digest of all records before it.
    pub before: Digest,
    /// How many logins were decided before it.
    pub attempts: u64,
    /// Digest of the audit records before it. `None`: it is older than that digest.
    pub(crate) audit_before: Option<Digest>,
    /// Its last record is not later than this, by the measured time.
    pub(crate) measured_until: Timestamp,
}

/// A record for the archive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodedRecord {
    /// Its number.
    pub number: u64,
    /// Whether a new segment begins with it.
    pub begins_segment: bool,
    /// The record, encoded.
    pub bytes: Vec<u8>,
}

impl History {
    /// Number of the next record.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// The number of the oldest record that is kept; that of the next one if there is none.
    pub fn first(&self) -> u64 {
        self.segments().next().map_or(self.next, |(first, _)| first)
    }

    /// The number of the oldest record from which on the sign-ins are kept, too.
    pub fn first_whole(&self) -> u64 {
        self.first().max(self.sign_ins_from)
    }

    /// The measured time; see [`retention`].
    pub fn measured(&self) -> Timestamp {
        self.measured
    }

    /// Digest of all records so far.
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// How many of the records were signed by several nodes.
    pub fn signed(&self) -> u64 {
        self.signed
    }

    /// The segments that are kept, by the number of their first record.
    pub fn segments(&self) -> impl Iterator<Item = (u64, Segment)> {
        self.segments.iter().map(|(first, segment)| (*first, *segment))
    }

    /// The beginning of each segment, and the end of the last one.
    pub fn marks(&self) -> (Vec<Mark>, Mark) {
        let start = |(number, segment): (u64, Segment)| Mark { number, digest: segment.before };
        (self.segments().map(start).collect(), Mark { number: self.next, digest: self.digest })
    }

    /// The people whose records the nodes erase, each with the number of the first record that
    /// stays. Their [typed names](UserId::is_typed_name) and the words of their names are among them.
    pub fn erased(&self) -> impl Iterator<Item = (UserId, u64)> {
        self.erased.iter().map(|(user, until)| (*user, *until))
    }

    /// What replaces a `record` of another history, if it names somebody who was erased in this one.
    pub fn foreign_tombstone(&self, record: &[u8]) -> Option<Vec<u8>> {
        let is_erased = |person| self.erased.contains_key(&person);
        if record::person_in(record).is_some_and(is_erased) {
            return Some(Tombstone::covered_for(record).map_or_default(Tombstone::encode));
        }
        StoredEvent::decode(record)?.without(is_erased)
    }

    pub(crate) fn erase(&mut self, user: UserId) {
        self.erased.insert(user, self.next);
    }

    /// No record from this number on is erased.
    fn latest_erasure(&self) -> u64 {
        self.erased().map(|(_, until)| until).max().unwrap_or(0)
    }

    /// Notes where the records of format 2 end, and the erasures that a node of that release may have
    /// carried out.
    pub(crate) fn begin_salting(&mut self) {
        (self.unsalted_until, self.unsealed_until) = (self.next, self.latest_erasure());
    }

    fn add_record(&mut self, record: &Record, format: Format, now: Timestamp, attempts: u64) {
        let Rules { proves_erasures, protects_logs, erases_everywhere, keeps_tickets, .. } =
            Rules::at(format.level());
        let salt: Option<Salt> = self.salt_source.0.first_chunk().copied();
        let typed_name = if erases_everywhere { record.typed_name() } else { None };
        let person = record.person().or(typed_name).filter(|_| proves_erasures);
        let salt = person.and(salt);
        let with_free_text = match record {
            Record::Event(event) if keeps_tickets => {
                StoredEvent::of(event, format, salt, self.salt_source)
            }
            _ => None,
        };
        let bytes = match &with_free_text {
            Some(event) => event.encode(),
            None => record.encode_parts(format, salt, typed_name, &Vec::new()),
        };
        if proves_erasures {
            self.salt_source = self.salt_source.then(&bytes);
        }
        // Nodes write only complete files anew, so an erasure completes the one that grows.
        let is_erasure = proves_erasures
            && matches!(record, Record::Event(event) if event.action == ErasePerson::ACTION);
        // The segments of a backup go into the new archive unchanged.
        let is_restore = matches!(record, Record::Event(event) if event.action == saved::RESTORE);
        let day = |time: Timestamp| time.0 / DAY_MS;
        let begins_segment = self.last_segment().is_none_or(|(first, segment)| {
            self.next - first >= SEGMENT_RECORDS_MAX
                || day(segment.since) != day(now)
                || is_erasure
                || is_restore
                || first < self.sign_ins_from
                || protects_logs && segment.audit_before.is_none()
        });
        if begins_segment {
            let attempts = match record {
                Record::Attempt { number, .. } => *number,
                Record::WentOn { .. }
                | Record::Event(_)
                | Record::Signed(_)
                | Record::Explained { .. } => attempts,
            };
            let segment = Segment {
                since: now,
                before: self.digest,
                attempts,
                audit_before: protects_logs.then_some(self.audit_digest),
                measured_until: Timestamp(0),
            };
            self.segments.insert(self.next, segment);
        }
        let is_event = matches!(record, Record::Event(_));
        let without_words = with_free_text.map(StoredEvent::covered);
        let content = without_words.as_deref().unwrap_or(&bytes);
        let tombstone = person.map(|person| Tombstone::hashed(person, content).encode());
        let covered = tombstone.as_deref().unwrap_or(content);
        self.digest = self.digest.then(covered);
        if protects_logs {
            self.extend_last_segment();
            if is_event {
                self.audit_digest = self.audit_digest.then_numbered(self.next, covered);
            }
        }
        self.unarchived.push(EncodedRecord { number: self.next, begins_segment, bytes });
        self.next += 1;
    }

    fn extend_last_segment(&mut self) {
        let until = self.measured.plus_ms(MEASURED_TIME_STEP_MS);
        if let Some((first, segment)) = self.last_segment()
            && segment.measured_until < until
        {
            self.segments.insert(first, Segment { measured_until: until, ..segment });
        }
    }

    fn last_segment(&self) -> Option<(u64, Segment)> {
        self.segments.get_max().map(|(first, segment)| (*first, *segment))
    }
}

impl State {
    /// What the state knows of the history.
    pub fn history(&self) -> &History {
        &self.history
    }

    /// The number of the first record that the syslog server lacks. `None`: there is no such server.
    pub fn forwarded(&self) -> Option<u64> {
        self.forwarded
    }

    /// Takes the records that were made since the last call. The caller puts them into the archive.
    pub fn take_records(&mut self) -> Vec<EncodedRecord> {
        std::mem::take(&mut self.history.unarchived)
    }

    /// A copy to compare with. It lacks the records for the archive, which grow with each entry of a batch.
    pub(crate) fn copy_without_records(&mut self) -> Self {
        let records = self.take_records();
        let copy = self.clone();
        self.history.unarchived = records;
        copy
    }

    /// Records signatures of the history, if they say more than the last ones.
    pub(crate) fn sign_history(&mut self, signed: &SignedDigest) -> Result<(), Refusal> {
        let fits = |(_, signature): &(NodeId, Arc<[u8]>)| signature.len() <= SIGNATURE_BYTES_MAX;
        let is_new = (self.history.signed..=self.history.next).contains(&signed.records);
        let count = u32::try_from(signed.signatures.len()).unwrap_or(u32::MAX);
        if !is_new || count > NODES_MAX || !signed.signatures.iter().all(fits) {
            return Err(Refusal::NoChange);
        }
        self.history.signed = signed.records;
        self.add_record(Record::Signed(Box::new(signed.clone())));
        Ok(())
    }

    /// Begins the history with the logins that the first release has remembered.
    pub(crate) fn record_earlier_attempts(&mut self) {
        self.forget_expired();
        let attempts = self.attempts.iter_from(self.attempts.expired());
        let attempts: Vec<_> = attempts.map(|(n, one)| (n, one.clone())).collect();
        for (number, attempt) in attempts {
            self.add_record(Record::Attempt { number, attempt });
        }
    }

    /// Adds a record to the history. The first release keeps none.
    pub(crate) fn add_record(&mut self, record: Record) {
        if !self.rules().keeps_history {
            return;
        }
        if let Record::Event(event) = &record {
            self.announce_if_sensitive(event);
        }
        let number = self.history.next;
        self.history.add_record(&record, self.format(), self.time, self.attempts.next());
        if self.history.last_segment().is_some_and(|(first, _)| first == number) {
            if !self.rules().protects_logs {
                self.history.forget_ended_before(self.history_since());
            }
            self.forget_expired();
        }
    }
}
