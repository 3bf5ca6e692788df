//! This node's archive: the record of all logins and changes.
//!
//! The state machine makes the records and puts them into the archive. They need no sync of their
//! own: the log keeps an entry until a snapshot covers it, and before a snapshot counts, the archive
//! is synced. So after a crash the same entries make the same records again.
//!
//! A node that gets a snapshot from the leader lacks the records that the snapshot covers. It asks
//! other nodes for them while it works; see `transfer::archive`.

use std::io;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use watchword_archive::{Archive, Error, Files, Order, Record, Verification};
use watchword_core::format::LoginPreview;
use watchword_core::history::EncodedRecord;
use watchword_core::history::proof::{Erasures, Mark, SegmentProof};
use watchword_core::history::record::{self, SignedDigest};
use watchword_core::history::tombstone::TombstoneKey;
use watchword_core::history::visibility::Visibility;
use watchword_core::node::Authority;
use watchword_core::state::State;

use crate::blocking::off_thread;
use crate::{Cluster, ReadError};

/// Opens the private key of the cluster's authority, and derives the key for tombstones from it.
pub type TombstoneKeySource = Arc<dyn Fn(&Authority) -> Option<TombstoneKey> + Send + Sync>;

/// Opens the archive.
pub(crate) fn open(files: Files) -> Result<Archive, Error> {
    Archive::open(files, keys)
}

/// An empty archive, for tests.
#[cfg(test)]
pub(crate) fn in_memory() -> Archive {
    open(Files::Memory(watchword_archive::Memory::default())).expect("opens")
}

/// Reads a record of the archive.
pub fn read_record(bytes: &[u8]) -> Option<record::Record> {
    record::Record::decode(bytes).ok()
}

/// Puts records into the archive that the state machine has made.
pub(crate) fn store(archive: &Archive, told: Vec<EncodedRecord>) -> io::Result<()> {
    let Some(first) = told.first().map(|one| one.number) else { return Ok(()) };
    let records = told
        .into_iter()
        .map(|EncodedRecord { begins_segment, bytes, .. }| Record { begins_segment, bytes });
    archive.append(first, records).map_err(io::Error::other)
}

/// Something by which records are found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HistoryKey(pub(crate) u64);

impl HistoryKey {
    /// Records about a user.
    pub fn id(id: [u8; 16]) -> Self {
        // At least six of these bytes are random, so they are a good hash.
        let [a, b, c, d, e, f, g, h, ..] = id;
        Self(u64::from_be_bytes([a, b, c, d, e, f, g, h]))
    }
}

/// Lists the keys of a record.
fn keys(bytes: &[u8], keys: &mut Vec<u64>) {
    let user = match LoginPreview::of(bytes) {
        Some(login) => login.user.or_else(|| record::person_in(bytes)),
        None => match read_record(bytes) {
            Some(record::Record::WentOn { user, .. }) => user,
            Some(record::Record::Attempt { .. }) => record::person_in(bytes),
            Some(record::Record::Event(event)) => {
                keys.extend(event.mentioned_names().iter().map(|name| HistoryKey::id(name.0).0));
                event.user
            }
            other => other.as_ref().and_then(record::Record::person),
        },
    };
    keys.extend(user.map(|user| HistoryKey::id(user.0).0));
}

/// Records in order, each with the mark whether a segment begins with it.
pub(crate) type HistoryChunk = Vec<(bool, Vec<u8>)>;

impl Cluster {
    /// Calls `see` with the records whose numbers are in `numbers`, until it says stop. With a key,
    /// other records may be among them, but none is missing that has it. Blocks.
    ///
    /// # Errors
    /// When the archive cannot be read.
    pub fn visit_history(
        &self,
        numbers: Range<u64>,
        order: Order,
        key: Option<HistoryKey>,
        see: impl FnMut(u64, record::Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        self.visit_some_history(numbers, order, key, |_| true, see)
    }

    /// The same, but of the logins only those that `wanted` picks. It is fast, because it reads
    /// little of the others.
    ///
    /// # Errors
    /// When the archive cannot be read.
    pub fn visit_some_history(
        &self,
        numbers: Range<u64>,
        order: Order,
        key: Option<HistoryKey>,
        wanted: impl Fn(&LoginPreview<'_>) -> bool,
        see: impl FnMut(u64, record::Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        self.visit_visible_history(&self.look(Visibility::of), numbers, order, key, wanted, see)
    }

    /// The same for the records that `visibility` shows.
    ///
    /// # Errors
    /// When the archive cannot be read.
    pub fn visit_visible_history(
        &self,
        visibility: &Visibility,
        numbers: Range<u64>,
        order: Order,
        key: Option<HistoryKey>,
        wanted: impl Fn(&LoginPreview<'_>) -> bool,
        mut see: impl FnMut(u64, record::Record) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let numbers = numbers.start.max(visibility.first()).min(numbers.end)..numbers.end;
        let see = |number, bytes: &[u8]| {
            if LoginPreview::of(bytes).is_some_and(|login| !wanted(&login)) {
                return ControlFlow::Continue(());
            }
            match read_record(bytes).and_then(|record| visibility.shown(number, record)) {
                Some(record) => see(number, record),
                // `verify_history` names what is damaged.
                None => ControlFlow::Continue(()),
            }
        };
        self.inner.archive.visit(numbers, order, key.map(|key| key.0), see)
    }

    /// Like [`Cluster::read`], but returns only when the archive has the records that this node has
    /// made for that state.
    ///
    /// # Errors
    /// As [`Cluster::catch_up`].
    pub async fn read_archived(&self) -> Result<State, ReadError> {
        let state = self.read().await?;
        // An entry counts as applied when its records are stored. The state shows it a moment earlier.
        self.catch_up().await.map(|()| state)
    }

    /// Compares this node's archive with what `state` knows of it; see [`Cluster::read_archived`].
    /// `is_genuine` checks the signatures that nodes have made. Blocks, and reads everything.
    ///
    /// # Errors
    /// When expired files cannot be removed, or the key for tombstones cannot be opened.
    pub fn verify_history(
        &self,
        state: &State,
        is_genuine: &dyn Fn(&SignedDigest) -> bool,
    ) -> Result<Verification, Error> {
        // A segment that has expired a moment ago is no flaw.
        self.remove_history_before(state.history().first())?;
        let (segments, end) = state.history().marks();
        Ok(self.inner.archive.verify((&segments, end), &self.erasures(state)?, is_genuine))
    }

    /// The records from `start` to `end` for a backup, with tombstones for all that `state` has erased.
    /// `None`: the archive does not have them all, or they were changed. Blocks.
    ///
    /// # Errors
    /// When the archive cannot be read, or the key for tombstones cannot be opened.
    pub fn proved_segment(
        &self,
        state: &State,
        start: Mark,
        end: Mark,
    ) -> Result<Option<Vec<Vec<u8>>>, Error> {
        let erasures = self.erasures(state)?;
        let mut proof = SegmentProof::new(start, &erasures);
        let (mut records, mut digest) = (Vec::new(), start.digest);
        let see = |number, bytes: &[u8]| {
            let tombstone = erasures.tombstone(Mark { number, digest }, bytes);
            let record = tombstone.unwrap_or_else(|| bytes.to_vec());
            digest = digest.after(bytes);
            proof.add(&record);
            records.push(record);
            ControlFlow::Continue(())
        };
        self.inner.archive.visit(start.number..end.number, Order::OldestFirst, None, see)?;
        Ok(proof.finish(end, &|_| false).map(|_| records))
    }

    pub(crate) fn erasures(&self, state: &State) -> Result<Erasures, Error> {
        state.erasures(|authority| (self.inner.tombstone_key)(authority?)).ok_or(Error::NoKey)
    }

    /// Makes the archive begin with the record `first`, which begins a segment. No node has earlier
    /// ones: they have expired, or the cluster was restored. Blocks.
    pub(crate) fn remove_history_before(&self, first: u64) -> Result<(), Error> {
        let archive = &self.inner.archive;
        archive.skip_to(first)?;
        archive.end_segment(first)?;
        archive.remove_before(first)
    }

    /// The number behind the last record in this node's archive. A state may be a moment ahead of it.
    pub fn archived(&self) -> u64 {
        self.inner.archive.end()
    }

    /// Records that this node does not have yet, because it is fetching them from others.
    pub fn missing_history(&self) -> u64 {
        self.missing(0..u64::MAX).iter().map(|gap| gap.end - gap.start).sum()
    }

    /// Whether some of these records are among them.
    pub fn lacks_history(&self, numbers: &Range<u64>) -> bool {
        !self.missing(numbers.clone()).is_empty()
    }

    /// Those of these records that the state keeps and the archive lacks, in order.
    pub(crate) fn missing(&self, numbers: Range<u64>) -> Vec<Range<u64>> {
        let kept = self.look(|state| state.history().first()..state.history().next());
        self.inner.archive.missing(numbers.start.max(kept.start)..numbers.end.min(kept.end))
    }

    /// Records for another node, of about this length together.
    pub(crate) async fn history_from(&self, from: u64, bytes: usize) -> io::Result<HistoryChunk> {
        let archive = self.inner.archive.clone();
        let read = off_thread(move || archive.read(from, bytes)).await?;
        let records = read.map_err(io::Error::other)?.into_iter();
        Ok(records.map(|record| (record.begins_segment, record.bytes)).collect())
    }
}
