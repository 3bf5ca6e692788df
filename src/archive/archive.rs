//! The handle that callers use: what they may ask, and which locks that takes.
//!
//! `append` waits only for the lock of the state. Readers hold it while they copy at most one
//! buffer. Whoever waits for the disk does so without it.

use std::ops::{ControlFlow, Range};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use watchword_core::history::Digest;
use watchword_core::history::proof::{Erasures, Mark};
use watchword_core::history::record::SignedDigest;

use crate::erase::{EraseOutcome, digest_before, erase, has_expired_sign_ins};
use crate::files::{Files, Lock};
use crate::read_view::ReadView;
use crate::record::{Record, Records};
use crate::scan::ScanFilter;
use crate::state::ArchiveState;
use crate::verify::{Verification, verify};
use crate::{Error, Label, index};

/// So few records are copied while `append` waits.
const FEW_RECORDS: u64 = 500;
/// So much is copied at once otherwise.
const COPIED_BYTES: usize = 1 << 20;

/// Adds the keys of a record, of which there are at most 6, to a list that is empty.
pub type Keys = fn(&[u8], &mut Vec<u64>);

/// In which order records are visited.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// By number, upwards.
    OldestFirst,
    /// By number, downwards.
    NewestFirst,
}

/// What the archive has of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The number of its first record.
    pub first: u64,
    /// How many records there are.
    pub records: u64,
    /// How long its files are, without indexes.
    pub bytes: u64,
}

/// The open archive. Clones share it. It is closed when the last one goes; call
/// [`Archive::sync`] before that, or the last records must be appended again.
#[derive(Clone)]
pub struct Archive(Arc<Shared>);

struct Shared {
    files: Files,
    /// The label that the folder had when it was opened.
    label: Label,
    keys: Keys,
    state: Mutex<ArchiveState>,
    /// Held by whoever makes something durable, joins, or removes. Taken before `state`.
    maintenance: Mutex<()>,
    /// Held while an index is made.
    tidying: Mutex<()>,
    /// `None` when the archive is closed.
    lock: Mutex<Option<Lock>>,
}

impl Archive {
    /// Opens the archive, or makes an empty one. Cuts off what a crash has left behind the last
    /// whole record. Only the last file is read, and those that were not synced.
    pub fn open(files: Files, keys: Keys) -> Result<Self, Error> {
        let lock = Mutex::new(Some(files.lock()?));
        let label = files.label()?;
        let state = Mutex::new(ArchiveState::open(&files)?);
        let (maintenance, tidying) = (Mutex::default(), Mutex::default());
        let archive =
            Self(Arc::new(Shared { files, label, keys, state, maintenance, tidying, lock }));
        archive.join()?;
        Ok(archive)
    }

    /// Appends records with consecutive numbers. They are not durable before [`Archive::sync`].
    ///
    /// Records that the archive has already are skipped. If there are none directly before
    /// `first_number`, the archive has a gap, see [`Archive::missing`].
    ///
    /// After an error, such as a full disk, the archive has a first part of the records or none.
    /// Append all of them again.
    pub fn append<O: AsRef<[u8]>>(
        &self,
        first_number: u64,
        records: impl IntoIterator<Item = Record<O>>,
    ) -> Result<(), Error> {
        let mut state = self.changing()?;
        let mut number = first_number;
        for record in records {
            state.append(&self.0.files, number, record.borrowed())?;
            number = number.saturating_add(1);
        }
        Ok(())
    }

    /// Makes everything durable that was appended before.
    ///
    /// If the disk fails, nobody knows what it has. Then the archive reads it again before the next
    /// change, and what was lost is a gap.
    pub fn sync(&self) -> Result<(), Error> {
        {
            let _upkeep = lock(&self.0.maintenance);
            self.sync_now(true)?;
        }
        self.join()
    }

    /// Makes everything durable and closes the archive, also for those who hold it still. They can
    /// read, and change nothing any more.
    pub fn close(&self) -> Result<(), Error> {
        let synced = self.sync();
        let _state = self.state();
        drop(lock(&self.0.lock).take());
        synced
    }

    fn sync_now(&self, with_aside: bool) -> Result<(), Error> {
        let files = &self.0.files;
        loop {
            let unsynced = self.changing()?.unsynced(with_aside)?;
            let mut pieces = unsynced.pieces.iter();
            let synced = pieces.try_for_each(|piece| files.open(&piece.name())?.sync());
            let synced = synced.and_then(|()| files.sync_names());
            let mut state = self.state();
            if state.forgotten != unsynced.forgotten {
                // Some of these files have gone meanwhile.
                continue;
            }
            state.needs_reload |= synced.is_err();
            synced?;
            state.note_synced(unsynced.ends);
            return unsynced.ends.write(files, false);
        }
    }

    /// Joins what was kept aside with the rest, if nothing is missing in between.
    fn join(&self) -> Result<(), Error> {
        let _upkeep = lock(&self.0.maintenance);
        let files = &self.0.files;
        while let Some(left) = self.seam() {
            if left.end - left.start > FEW_RECORDS {
                let view = ReadView::new(self.state().chains(), &left);
                let copied = self.read_view(&view, left, COPIED_BYTES);
                self.changing()?.copy(files, copied)?;
                continue;
            }
            self.sync_now(false)?;
            // The last few are copied while nobody can append more.
            let mut state = self.changing()?;
            let Some(left) = state.seam() else { break };
            let view = ReadView::new(state.chains(), &left);
            state.copy(files, self.read_view(&view, left, usize::MAX))?;
            state.join(files)?;
        }
        Ok(())
    }

    fn seam(&self) -> Option<Range<u64>> {
        self.state().seam()
    }

    /// Returns records of a view whose files nobody removes meanwhile, and the number of the first.
    fn read_view(
        &self,
        view: &ReadView,
        numbers: Range<u64>,
        bytes_max: usize,
    ) -> Result<Records, Error> {
        let mut read = Records::new(numbers.start, bytes_max);
        let wanted =
            ScanFilter { numbers, order: Order::OldestFirst, key: None, keys: self.0.keys };
        let see = |number, record: Record<&[u8]>| read.add(number, record);
        match wanted.visit(&self.0.files, view, see, |_| Ok(()))? {
            Some(gone) => Err(gone.error),
            None => Ok(read),
        }
    }

    /// No file begins before this number.
    #[must_use]
    pub fn first(&self) -> u64 {
        self.state().main.first()
    }

    /// The number behind the last record.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.state().end()
    }

    /// Those of these numbers that lie in a gap or behind the end, in order. Other nodes may have
    /// their records.
    #[must_use]
    pub fn missing(&self, numbers: Range<u64>) -> Vec<Range<u64>> {
        self.state().missing(&numbers)
    }

    /// Adds records of other nodes at the beginning of the first gap. Those that are there already
    /// are skipped, and so are all if they do not reach back to the beginning of that gap.
    pub fn fill<O: AsRef<[u8]>>(
        &self,
        first_number: u64,
        records: impl IntoIterator<Item = Record<O>>,
    ) -> Result<(), Error> {
        let mut number = first_number;
        for record in records {
            // Each record takes the lock anew, so that `append` never waits for all of them.
            self.changing()?.fill(&self.0.files, number, record.borrowed())?;
            number = number.saturating_add(1);
        }
        self.join()
    }

    /// Begins the archive anew at `number`, if a gap begins before it: other nodes have removed
    /// the records before that. Later records stay.
    pub fn skip_to(&self, number: u64) -> Result<(), Error> {
        let _upkeep = lock(&self.0.maintenance);
        self.changing()?.skip_to(&self.0.files, number)
    }

    /// Returns records from `from` on, up to a gap or the end. They have at most `bytes_max`
    /// together, but the first one is always there.
    pub fn read(&self, from: u64, bytes_max: usize) -> Result<Vec<Record>, Error> {
        let mut read = Records::new(from, bytes_max);
        let see = |number, record: Record<&[u8]>| read.add(number, record);
        self.visit_records(from..u64::MAX, Order::OldestFirst, None, see)?;
        Ok(read.records)
    }

    /// Calls `see` with the number and content of each record in `numbers`, until it says stop;
    /// with a key, only of records that have it. Missing records are skipped.
    pub fn visit(
        &self,
        numbers: Range<u64>,
        order: Order,
        key: Option<u64>,
        mut see: impl FnMut(u64, &[u8]) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        self.visit_records(numbers, order, key, |number, record| see(number, record.bytes))
    }

    fn visit_records(
        &self,
        numbers: Range<u64>,
        order: Order,
        key: Option<u64>,
        mut see: impl FnMut(u64, Record<&[u8]>) -> ControlFlow<()>,
    ) -> Result<(), Error> {
        let mut wanted = ScanFilter { numbers, order, key, keys: self.0.keys };
        let drop_index = |first| {
            self.state().main.note_unindexed(first);
            self.0.files.remove(&index::name(first))
        };
        let mut gone_before = None;
        loop {
            let view = ReadView::new(self.state().chains(), &wanted.numbers);
            let visited = wanted.visit(&self.0.files, &view, &mut see, drop_index)?;
            let Some(gone) = visited else { return Ok(()) };
            // A new view does not name what was removed or renamed meanwhile.
            if gone_before.as_ref() == Some(&gone.rest) {
                return Err(gone.error);
            }
            gone_before = Some(gone.rest.clone());
            wanted.numbers = gone.rest;
        }
    }

    /// Does one step of work that can wait: makes the index of one file. Returns whether there may
    /// be more to do.
    ///
    /// A damaged file is an error once. The next call goes on with the next file.
    pub fn tidy(&self) -> Result<bool, Error> {
        let _tidying = lock(&self.0.tidying);
        self.check_open()?;
        let files = &self.0.files;
        loop {
            let (numbers, view) = {
                let mut state = self.state();
                let Some(numbers) = state.main.next_to_index() else { return Ok(false) };
                (numbers.clone(), ReadView::new(state.chains(), &numbers))
            };
            let Some(part) = view.parts(numbers.clone()).next() else { continue };
            if part.index(files).is_some() {
                continue;
            }
            let first = numbers.start;
            let pages = part.open(files, None);
            let built =
                pages.and_then(|mut pages| index::build(files, first, &mut pages, self.0.keys));
            let is_there = self.state().has_piece(first);
            if built.is_err() || !is_there {
                files.remove(&index::name(first))?;
            }
            return match built {
                Err(error) if error.is_missing() && is_there => Err(part.missing(files)),
                Err(error) if !error.is_missing() => Err(error),
                _ => Ok(true),
            };
        }
    }

    /// All segments of which there are records, oldest first.
    pub fn segments(&self) -> Result<Vec<Segment>, Error> {
        let _upkeep = lock(&self.0.maintenance);
        let view = ReadView::new(self.state().chains(), &(0..u64::MAX));
        let mut segments: Vec<Segment> = Vec::new();
        for part in view.parts(0..u64::MAX) {
            let bytes = u64::from(part.bytes(&self.0.files)?);
            let records = part.numbers.end - part.from;
            let begins_segment = part.piece.begins_segment && part.from == part.piece.first;
            match segments.last_mut() {
                Some(last) if !begins_segment && last.first + last.records == part.from => {
                    last.records += records;
                    last.bytes += bytes;
                }
                _ => segments.push(Segment { first: part.from, records, bytes }),
            }
        }
        Ok(segments)
    }

    /// Removes all segments that lie before `number` as a whole. Behind a gap, nothing is removed.
    pub fn remove_before(&self, number: u64) -> Result<(), Error> {
        let _upkeep = lock(&self.0.maintenance);
        let removed = self.changing()?.main.take_before(number);
        removed.iter().try_for_each(|piece| piece.remove(&self.0.files))
    }

    /// Completes the last file, if it ends before record `number`. That record must begin a segment.
    /// Then [`Archive::remove_before`] can remove all records, although no later one has come.
    pub fn end_segment(&self, number: u64) -> Result<(), Error> {
        let mut state = self.changing()?;
        let ends_there = state.aside.is_empty() && state.main.end == number;
        match ends_there && state.main.pieces.last().is_some_and(|last| last.first < number) {
            true => state.main.begin_piece(&self.0.files, true),
            false => Ok(()),
        }
    }

    /// Reads all records and names each segment that is not as expected. `marks` has the beginning
    /// of each segment, and the end of the last one. Records that were appended since do not matter.
    /// `is_genuine` checks the signatures that nodes have made.
    #[must_use]
    pub fn verify(
        &self,
        marks: (&[Mark], Mark),
        erasures: &Erasures,
        is_genuine: &dyn Fn(&SignedDigest) -> bool,
    ) -> Verification {
        let view = ReadView::new(self.state().chains(), &(0..u64::MAX));
        verify(&self.0.files, &view, marks, erasures, is_genuine)
    }

    /// Finds a file with records that have `key` and that `erasures` cover, and erases all that they
    /// cover there. `segments` has the beginning of each segment.
    pub fn erase(
        &self,
        key: u64,
        segments: &[Mark],
        erasures: &Erasures,
    ) -> Result<EraseOutcome, Error> {
        let mut numbers = Vec::new();
        self.visit(0..u64::MAX, Order::OldestFirst, Some(key), |number, bytes| {
            if erasures.covers(number, bytes) {
                numbers.push(number);
            }
            ControlFlow::Continue(())
        })?;
        // Nobody indexes, removes or joins files meanwhile.
        let _locks = (lock(&self.0.tidying), lock(&self.0.maintenance));
        self.check_open()?;
        let (files, view) = (&self.0.files, ReadView::new(self.state().chains(), &(0..u64::MAX)));
        for &number in &numbers {
            let Some(part) = view.parts(number..number + 1).next() else { continue };
            if !part.is_complete() {
                continue;
            }
            if let Some(digest) = digest_before(files, &view, segments, &part.piece)? {
                self.state().main.note_unindexed(part.piece.first);
                erase(files, &part, digest, erasures)?;
                return Ok(EraseOutcome::Some);
            }
        }
        Ok(if numbers.is_empty() { EraseOutcome::All } else { EraseOutcome::Waiting })
    }

    /// Removes the expired sign-ins from the first file that has records from `from` on, if that is in a
    /// thinned segment. Returns where to continue. `None`: no such file is ready.
    pub fn thin(&self, from: u64, erasures: &Erasures) -> Result<Option<u64>, Error> {
        // Nobody indexes, removes or joins files meanwhile.
        let _locks = (lock(&self.0.tidying), lock(&self.0.maintenance));
        self.check_open()?;
        let thinned = erasures.thinning().records();
        let numbers = from.max(thinned.start)..thinned.end;
        let view = ReadView::new(self.state().chains(), &numbers);
        let part = view.parts(numbers.clone()).next();
        let Some(part) = part.filter(|part| !numbers.is_empty() && part.is_complete()) else {
            return Ok(None);
        };
        if has_expired_sign_ins(&self.0.files, &part, erasures.thinning())? {
            self.state().main.note_unindexed(part.piece.first);
            // Only the tombstones of format 2 depend on the digest, and those segments are never thinned.
            erase(&self.0.files, &part, Digest::default(), erasures)?;
        }
        Ok(Some(part.numbers.end))
    }

    /// The state, for a look.
    fn state(&self) -> MutexGuard<'_, ArchiveState> {
        lock(&self.0.state)
    }

    /// The state, for a change: it is what the disk has.
    fn changing(&self) -> Result<MutexGuard<'_, ArchiveState>, Error> {
        let mut state = self.state();
        self.check_open()?;
        // A reload would take the files of another history for this one, and delete them.
        if state.needs_reload && self.0.files.label()? != self.0.label {
            return Err(Error::Replaced(self.0.files.path("")));
        }
        state.settle(&self.0.files)?;
        Ok(state)
    }

    fn check_open(&self) -> Result<(), Error> {
        if lock(&self.0.lock).is_some() { Ok(()) } else { Err(Error::Closed) }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
