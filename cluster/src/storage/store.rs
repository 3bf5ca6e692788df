//! The open store: what is written and made durable.
//!
//! No change counts before [`Storage::commit`]. One commit covers all changes that are written
//! together.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::RangeBounds;

use openraft::entry::RaftEntry as _;

use super::reader::Reader;
use super::records::Records;
use super::wal::{self, Wal};
use crate::log::block::{self, BlockWriter};
use crate::log::medium::{SnapshotRecord, up_to_end};
use crate::log::payload::Payload;
use crate::log::sidecar::{Marks, Sidecar};
use crate::log::write_hook::{WriteHook, WriteStep};
use crate::raft_types::{LogId, NodeId, RaftEntry, Vote};

/// The open store.
pub(crate) struct Storage {
    pub(super) records: Records,
    pub(super) wal: Wal,
    pub(super) sidecar: Sidecar,
    pub(super) marks: Marks,
    pub(super) purged: Option<LogId>,
    /// The last entry that a snapshot covers. One that came from the leader may cover more than the
    /// log has.
    pub(super) covered: Option<LogId>,
    /// The commit mark that the database has.
    pub(super) committed: Option<LogId>,
    /// How far this node knows the log to be committed: perhaps further than it is written.
    pub(super) known_committed: Option<LogId>,
    /// The block that is being filled for the next commit.
    pub(super) filling: Option<BlockWriter>,
    /// Counts the changes that may replace a block or a piece of a snapshot. They outdate a copy.
    pub(super) overwrites: u64,
    pub(super) probe: WriteHook,
    /// Dropped last: nobody may open the store before the database is closed.
    pub(super) _lock: Option<File>,
}

impl Storage {
    /// Adds an entry at the end of the log, not yet durable.
    pub(crate) fn append(&mut self, entry: &RaftEntry) -> io::Result<()> {
        let id = entry.log_id();
        if self.marks.last.is_some_and(|last| id.index != last.index + 1) {
            return Err(io::Error::other(format!("entry {id} would leave a gap in the log")));
        }
        self.marks.last = Some(id);
        if !may_go_ahead(entry) {
            self.wal.bypass();
        }
        let full = match &mut self.filling {
            Some(block) => {
                if block.add(entry).map_err(io::Error::other)? {
                    return Ok(());
                }
                self.filling.take()
            }
            None => None,
        };
        self.filling = Some(BlockWriter::start(entry).map_err(io::Error::other)?);
        full.map_or(Ok(()), |block| self.put_block(block))
    }

    fn put_block(&mut self, block: BlockWriter) -> io::Result<()> {
        let (first, block) = block.finish();
        self.wal.add(&block);
        self.records.put_block(first, block)
    }

    /// The records, for a change that the write-ahead log cannot hold. The next commit syncs the
    /// database.
    fn change(&mut self) -> &Records {
        self.wal.bypass();
        &self.records
    }

    /// Replaces the vote, not yet durable.
    pub(crate) fn put_vote(&mut self, vote: Vote) -> io::Result<()> {
        self.change().put_record("vote", &vote)?;
        self.marks.vote = Some(vote);
        Ok(())
    }

    /// Notes that a quorum has confirmed the vote `elected`, if that is still this node's. This is not
    /// durable yet.
    pub(crate) fn note_elected(&mut self, elected: Option<Vote>) -> io::Result<()> {
        match (self.marks.vote, elected) {
            (Some(held), Some(elected))
                if held.leader_id == elected.leader_id && held != elected =>
            {
                self.put_vote(elected)
            }
            _ => Ok(()),
        }
    }

    /// Replaces the record of what the members have promised. This is not durable yet.
    pub(crate) fn put_promises(&mut self, promises: &BTreeMap<NodeId, Marks>) -> io::Result<()> {
        self.change().put_record("promises", promises)
    }

    /// Notes how far this node knows the log to be committed. The next commit marks it, as far as
    /// the log is written by then.
    pub(crate) fn note_committed(&mut self, committed: Option<LogId>) {
        self.known_committed = committed;
    }

    /// Writes the commit mark after the entries that it covers, and never beyond them.
    fn mark_committed(&mut self) -> io::Result<()> {
        match up_to_end(self.known_committed, self.marks.last) {
            Some(id) if self.committed != Some(id) => {
                self.records.put_record("committed", &id)?;
                self.committed = Some(id);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Notes that everything up to `upto` is forgotten, not yet durable. The blocks stay until
    /// [`Storage::remove_blocks`].
    pub(crate) fn put_purged(&mut self, upto: LogId) -> io::Result<()> {
        self.change().put_record("purged", &upto)?;
        self.purged = Some(upto);
        self.marks.last = self.marks.last.max(Some(upto));
        Ok(())
    }

    /// Removes all entries after `after`, durably.
    ///
    /// The sidecar is lowered first: in the other order a crash in between would look like a store
    /// that was rolled back. What is truncated was never committed, so forgetting the promise about
    /// it is right.
    pub(crate) async fn truncate(&mut self, after: Option<LogId>) -> io::Result<()> {
        let last = after.max(self.purged);
        if self.marks.last <= last {
            return Ok(());
        }
        self.marks.last = last;
        self.overwrites += 1;
        self.sidecar.write(self.promises())?;
        self.reached(WriteStep::Lowered).await?;
        let from = last.map_or(0, |last| last.index + 1);
        let rest = match self.records.block_of(from)? {
            Some(block) => shortened(&block, ..from)?,
            None => None,
        };
        // Otherwise the write-ahead log could bring the entries back after a crash.
        self.end_round()?;
        self.change().cut_blocks(from, rest)?;
        self.commit().await
    }

    /// Removes some blocks that hold nothing but purged entries; says whether there may be more.
    pub(crate) fn remove_blocks(&mut self, at_most: usize) -> io::Result<bool> {
        let Some(upto) = self.purged else { return Ok(false) };
        let is_end = self.marks.last.is_none_or(|last| last.index <= upto.index);
        self.change().remove_blocks(upto.index, is_end, at_most)
    }

    /// Writes a piece of a snapshot, not yet durable.
    pub(crate) fn put_chunk(
        &mut self,
        generation: u64,
        number: u32,
        chunk: &[u8],
    ) -> io::Result<()> {
        self.overwrites += 1;
        self.change().put_chunk(generation, number, chunk)
    }

    /// Makes a snapshot the current one. This is not durable yet.
    pub(crate) fn put_snapshot(&mut self, snapshot: &SnapshotRecord) -> io::Result<()> {
        self.covered = snapshot.meta.last_log_id;
        self.change().put_record("snapshot", snapshot)
    }

    /// Removes some pieces of snapshots before `generation`; says whether there may be more.
    pub(crate) fn remove_chunks(&mut self, generation: u64, at_most: usize) -> io::Result<bool> {
        self.change().remove_chunks(generation, at_most)
    }

    /// Makes everything durable that was written, then moves the sidecar.
    pub(crate) async fn commit(&mut self) -> io::Result<()> {
        if let Some(block) = self.filling.take() {
            self.put_block(block)?;
        }
        match self.wal.take_group() {
            Some(blocks) => self.commit_ahead(&blocks).await,
            None => self.commit_database().await,
        }
    }

    /// Commits a group that has only new entries, with one sync.
    async fn commit_ahead(&mut self, blocks: &[Vec<u8>]) -> io::Result<()> {
        self.reached(WriteStep::Written).await?;
        self.reached(WriteStep::Flushed).await?;
        self.wal.write(blocks, up_to_end(self.known_committed, self.marks.last))?;
        self.reached(WriteStep::Synced).await?;
        self.sidecar.note(self.promises())?;
        self.reached(WriteStep::Marked).await
    }

    /// Commits any group. Afterwards the database alone has everything.
    async fn commit_database(&mut self) -> io::Result<()> {
        self.mark_committed()?;
        self.end_round()?;
        self.reached(WriteStep::Written).await?;
        self.records.flush()?;
        self.reached(WriteStep::Flushed).await?;
        self.records.sync()?;
        self.reached(WriteStep::Synced).await?;
        self.sidecar.write(self.promises())?;
        self.reached(WriteStep::Marked).await
    }

    /// Notes behind the blocks of the write-ahead log that the database has all of them.
    fn end_round(&mut self) -> io::Result<()> {
        self.records.put_record(wal::NAME, &self.wal.end_round())
    }

    /// Returns the promises of this node. A node that gets a snapshot has acknowledged all entries
    /// that it covers.
    pub(super) fn promises(&self) -> Marks {
        Marks { vote: self.marks.vote, last: self.marks.last.max(self.covered) }
    }

    /// Lets a test look, and a simulation's time pass. On a real disk nothing happens here.
    pub(crate) async fn reached(&self, step: WriteStep) -> io::Result<()> {
        self.probe.after(step).await
    }

    /// The last entry, or the last purged one.
    pub(crate) fn last(&self) -> Option<LogId> {
        self.marks.last
    }

    /// A way to read the store while it is written.
    pub(crate) fn reader(&self) -> Reader {
        Reader::new(self.records.clone())
    }

    /// Lets a test look at every step.
    #[cfg(test)]
    pub(crate) fn set_probe(&mut self, probe: WriteHook) {
        self.probe = probe;
    }

    /// Writes a wrong commit mark.
    #[cfg(test)]
    pub(crate) fn overstate_committed(&mut self, committed: LogId) {
        self.records.put_record("committed", &committed).expect("filed");
        self.records.flush().expect("flushed");
    }

    /// Removes a block without telling the rest of the store.
    #[cfg(test)]
    pub(crate) fn lose_block(&self, first: u64) {
        self.records.lose_block(first);
    }
}

/// Whether the write-ahead log may take `entry`.
fn may_go_ahead(entry: &RaftEntry) -> bool {
    match &entry.payload {
        Payload::Normal(command) => command.format().allows_files(),
        // No earlier release has witnesses.
        Payload::Sealed(_) => true,
        // These are rare, and do not say which releases may still run.
        Payload::Blank | Payload::Membership(_) => false,
    }
}

/// The entries of a block whose indexes are `kept`, as a block; `None` when nothing is left.
pub(super) fn shortened(
    block: &[u8],
    kept: impl RangeBounds<u64>,
) -> io::Result<Option<BlockWriter>> {
    let frames = block::frames(block).map_err(io::Error::other)?;
    let mut writer: Option<BlockWriter> = None;
    for frame in frames.iter().filter(|frame| kept.contains(&frame.id.index)) {
        let entry = frame.entry().map_err(io::Error::other)?;
        match &mut writer {
            None => writer = Some(BlockWriter::start(&entry).map_err(io::Error::other)?),
            // A block of an earlier release may be longer than a new one.
            Some(writer) => writer.push(&entry).map_err(io::Error::other)?,
        }
    }
    Ok(writer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::block::{BLOCK_BYTES, log_id};

    /// Earlier releases filled blocks up to 4096 bytes.
    #[test]
    fn a_cut_in_a_block_of_an_earlier_release_keeps_all_entries_before_it() {
        let blank = |index| RaftEntry::new(log_id(1, 1, index), Payload::Blank);
        let mut writer = BlockWriter::start(&blank(0)).expect("encodes");
        (1..194).try_for_each(|index| writer.push(&blank(index))).expect("encodes");
        let (_, whole) = writer.finish();
        let (_, rest) = shortened(&whole, ..193).expect("a block").expect("some stay").finish();
        assert_eq!(block::frames(&rest).expect("a block").len(), 193);
        assert!(BLOCK_BYTES < rest.len() && whole.len() <= 4096);
    }
}
