//! The open archive: the main chain, and one more behind each gap. Decides where a record belongs.
//!
//! Gaps are filled oldest first. When one is, the archive first copies records from the chain behind
//! it, up to a new segment or its end. Then both are joined. So the files are divided as on nodes
//! that never had a gap.

use std::ops::Range;
use std::sync::Arc;

use crate::Error;
use crate::chain::Chain;
use crate::files::Files;
use crate::piece::{MAIN, Piece};
use crate::record::{Record, Records};
use crate::recover::{recover, remove_behind};
use crate::sync_mark::SyncMark;

/// The open archive.
pub(crate) struct ArchiveState {
    /// All records before the first gap, or all records.
    pub(crate) main: Chain,
    /// What was appended after each gap, oldest first. This node may be the only one that has it.
    pub(crate) aside: Vec<Chain>,
    /// Counts how often what was kept aside was forgotten.
    pub(crate) forgotten: u64,
    /// The disk may not have what is here: read it again before the next change.
    pub(crate) needs_reload: bool,
}

/// What a sync has to make durable.
pub(crate) struct PendingSync {
    pub(crate) pieces: Vec<Piece>,
    /// How far the chains are durable then.
    pub(crate) ends: SyncMark,
    pub(crate) forgotten: u64,
}

impl ArchiveState {
    /// Opens what is there.
    pub(crate) fn open(files: &Files) -> Result<Self, Error> {
        let (main, aside) = recover(files)?;
        Ok(Self { main, aside, forgotten: 0, needs_reload: false })
    }

    /// Reads the disk again after a failure, with what the buffers still hold.
    pub(crate) fn settle(&mut self, files: &Files) -> Result<(), Error> {
        if self.needs_reload {
            // If this fails, the records come again.
            let _ = self.write();
            *self = Self { forgotten: self.forgotten + 1, ..Self::open(files)? };
        }
        Ok(())
    }

    /// Writes what is in the buffers.
    pub(crate) fn write(&mut self) -> Result<(), Error> {
        self.main.write()?;
        self.aside.iter_mut().try_for_each(Chain::write)
    }

    /// The chains in order.
    pub(crate) fn chains(&self) -> impl Iterator<Item = &Chain> {
        std::iter::once(&self.main).chain(&self.aside)
    }

    /// The number of the next record.
    pub(crate) fn end(&self) -> u64 {
        self.aside.last().unwrap_or(&self.main).end
    }

    /// Those of these numbers that lie in a gap or behind the end.
    pub(crate) fn missing(&self, numbers: &Range<u64>) -> Vec<Range<u64>> {
        let next = self.aside.iter().map(Chain::first).chain([u64::MAX]);
        let gaps = self.chains().zip(next);
        gaps.map(|(chain, next)| chain.end.max(numbers.start)..next.min(numbers.end))
            .filter(|gap| !gap.is_empty())
            .collect()
    }

    /// Whether there is a piece that begins with this record.
    pub(crate) fn has_piece(&self, first: u64) -> bool {
        self.chains().any(|chain| chain.piece_at(first).is_some())
    }

    /// Adds a record at the end, or at the beginning of the first gap. Does nothing if it is there
    /// already, or belongs elsewhere into a gap.
    pub(crate) fn append(
        &mut self,
        files: &Files,
        number: u64,
        record: Record<&[u8]>,
    ) -> Result<(), Error> {
        let end = self.end();
        if number < end {
            return self.fill(files, number, record);
        }
        if number > end {
            let highest = self.aside.iter().map(|chain| chain.id).max().unwrap_or(MAIN);
            self.aside.push(Chain::empty(number, highest.saturating_add(1)));
        }
        self.aside.last_mut().unwrap_or(&mut self.main).push(files, record)
    }

    /// Adds a record if it is the first one that is missing.
    pub(crate) fn fill(
        &mut self,
        files: &Files,
        number: u64,
        record: Record<&[u8]>,
    ) -> Result<(), Error> {
        let is_missing = self.aside.first().is_some_and(|aside| number < aside.first());
        if is_missing && number == self.main.end { self.main.push(files, record) } else { Ok(()) }
    }

    /// Removes the first chain that is kept aside, which must be there.
    fn forget_aside(&mut self, files: &Files) -> Result<(), Error> {
        let mut aside = self.aside.remove(0);
        self.forgotten += 1;
        // If this fails, some of its files are still there.
        self.needs_reload = true;
        remove_behind(files, Arc::make_mut(&mut aside.pieces), 0)?;
        self.needs_reload = false;
        Ok(())
    }

    /// What is not durable, without what is kept aside if that is not wanted.
    pub(crate) fn unsynced(&mut self, with_aside: bool) -> Result<PendingSync, Error> {
        self.write()?;
        let mut pieces = self.main.unsynced().to_vec();
        let mut ends = SyncMark { main: self.main.end, aside: 0 };
        for aside in &self.aside {
            if !with_aside && aside.durable < aside.end {
                ends.aside = aside.durable;
                break;
            }
            ends.aside = aside.end;
            pieces.extend_from_slice(if with_aside { aside.unsynced() } else { &[] });
        }
        Ok(PendingSync { pieces, ends, forgotten: self.forgotten })
    }

    /// Notes what is durable now.
    pub(crate) fn note_synced(&mut self, ends: SyncMark) {
        self.main.durable = ends.main;
        for aside in &mut self.aside {
            aside.durable = aside.durable.max(ends.aside.min(aside.end));
        }
    }

    /// The records that must be copied before the first two chains can be joined; `None` if there
    /// is only one, or a gap between them.
    pub(crate) fn seam(&self) -> Option<Range<u64>> {
        let (main, aside) = (&self.main, self.aside.first()?);
        if main.end < aside.first() {
            return None;
        }
        let begins = |piece: &&Piece| piece.begins_segment && piece.first >= main.end;
        let seam = match aside.pieces.iter().find(begins) {
            _ if main.pieces.is_empty() => aside.first(),
            Some(piece) => piece.first,
            None => aside.end,
        };
        Some(main.end..seam)
    }

    /// Adds records that were kept aside to those before them. If they cannot be read, forgets
    /// their chain: then it is missing, and other nodes have it.
    pub(crate) fn copy(
        &mut self,
        files: &Files,
        copied: Result<Records, Error>,
    ) -> Result<(), Error> {
        let copied = match copied {
            Err(Error::Damaged { .. }) if self.seam().is_some() => return self.forget_aside(files),
            copied => copied?,
        };
        if copied.first != self.main.end {
            return Ok(());
        }
        copied.records.iter().try_for_each(|record| self.main.push(files, record.borrowed()))
    }

    /// Makes one chain of the first two, if everything before the seam is copied.
    pub(crate) fn join(&mut self, files: &Files) -> Result<(), Error> {
        if !self.seam().is_some_and(|left| left.is_empty()) {
            return Ok(());
        }
        self.write()?;
        let Self { main, aside, .. } = self;
        // What was durable must stay so.
        if aside.first().is_none_or(|aside| main.durable < aside.durable.min(main.end)) {
            return Ok(());
        }
        let mut aside = aside.remove(0);
        // If this fails, the disk decides. After each step, it has all records.
        self.needs_reload = true;
        let pieces = Arc::make_mut(&mut aside.pieces);
        let copied = pieces.partition_point(|piece| piece.first < main.end);
        pieces.drain(..copied).try_for_each(|piece| piece.remove(files))?;
        for piece in pieces.iter_mut() {
            let before = piece.name();
            piece.chain = MAIN;
            files.rename(&before, &piece.name())?;
        }
        if let (Some(last), Some(tail)) = (pieces.last(), &mut aside.tail) {
            // Its errors must name it rightly.
            tail.file = files.open(&last.name())?;
            Arc::make_mut(&mut main.pieces).append(pieces);
            main.end = aside.end;
            main.durable = main.durable.max(aside.durable);
            main.tail = aside.tail;
        }
        self.needs_reload = false;
        Ok(())
    }

    /// Begins anew at this number, if that is behind the beginning of the first gap, or the end.
    pub(crate) fn skip_to(&mut self, files: &Files, number: u64) -> Result<(), Error> {
        let adjoining = self.aside.first().filter(|_| self.seam().is_some());
        if number <= adjoining.unwrap_or(&self.main).end {
            return Ok(());
        }
        while self.aside.first().is_some_and(|aside| aside.end < number) {
            self.forget_aside(files)?;
        }
        self.needs_reload = true;
        remove_behind(files, Arc::make_mut(&mut self.main.pieces), 0)?;
        files.sync_names()?;
        match self.aside.first() {
            Some(aside) if aside.first() <= number => {
                self.main = Chain::empty(aside.first(), MAIN);
                self.needs_reload = false;
                self.join(files)?;
                let removed = self.main.take_before(number);
                removed.iter().try_for_each(|piece| piece.remove(files))
            }
            _ => {
                // An empty piece, so that the next start knows where the archive begins.
                self.main = Chain::empty(number, MAIN);
                self.main.begin_piece(files, true)?;
                self.main.write()?;
                self.main.tail.as_ref().map_or(Ok(()), |tail| tail.file.sync())?;
                files.sync_names()?;
                self.needs_reload = false;
                Ok(())
            }
        }
    }
}
