//! The keys of all trees: records, blocks of the log, pieces of snapshots.
//!
//! This module knows the keys, but not the meaning of the values.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_core::format::codec;

use super::OpenError;
use super::database::Blob;
use super::error::damaged;
use super::trees::{Batch, Pair, Tree, Trees};
use crate::log::block::{self, BlockWriter};
use crate::log::checksum;
use crate::log::medium::SnapshotRecord;
use crate::raft_types::RaftEntry;

/// Memory that decoding a small record may claim.
const RECORD_MEMORY_MAX: usize = 1024 * 1024;
/// Read at once when the log is read back.
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The open store's records. Clones share them.
#[derive(Clone)]
pub(super) struct Records(Trees);

impl Records {
    /// Makes the records in `trees`.
    pub(super) fn new(trees: Trees) -> Self {
        Self(trees)
    }

    /// Hands everything that was written to the operating system.
    pub(super) fn flush(&self) -> io::Result<()> {
        self.0.flush()
    }

    /// Makes everything durable that was flushed.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.0.sync()
    }

    /// Replaces the record of this name.
    pub(super) fn put_record<T: Serialize>(&self, name: &str, value: &T) -> io::Result<()> {
        let bytes = codec::encode(value).map_err(io::Error::other)?;
        self.0.put(Tree::Meta, name.as_bytes(), checksum::seal(&bytes))
    }

    /// Reads the record of this name.
    pub(super) fn read_record<T: DeserializeOwned>(
        &self,
        name: &str,
    ) -> Result<Option<T>, OpenError> {
        let stored = self.0.get(Tree::Meta, name.as_bytes());
        stored
            .map_err(|error| damaged(&format!("record {name:?}"), error))
            .and_then(|stored| stored.map(|stored| read_record(name, &stored)).transpose())
    }

    /// Files a block of the log under its first index.
    pub(super) fn put_block(&self, block: BlockWriter) -> io::Result<()> {
        let (first, block) = block.finish();
        self.0.put(Tree::Log, &first.to_be_bytes(), block)
    }

    /// All blocks of the log in their order, each with its key.
    pub(super) fn blocks(&self) -> impl Iterator<Item = io::Result<Pair>> {
        self.0.pairs_from(Tree::Log, &[])
    }

    /// The block that begins at or before `index`.
    pub(super) fn block_of(&self, index: u64) -> io::Result<Option<Blob>> {
        Ok(self.0.last_until(Tree::Log, &index.to_be_bytes())?.map(|(_, block)| block))
    }

    /// Entries of the log from `from` on, up to `to`, or as many as are read at once.
    pub(super) fn entries(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        let (mut entries, mut bytes) = (Vec::new(), 0);
        let start = self.0.last_until(Tree::Log, &from.to_be_bytes())?;
        let start = start.map_or_else(|| Blob::from(&from.to_be_bytes()), |(key, _)| key);
        for pair in self.0.pairs_from(Tree::Log, &start) {
            let (key, block) = pair?;
            if *key >= to.to_be_bytes()[..] || bytes >= READ_BYTES_MAX {
                break;
            }
            let frames = block::frames(&block).map_err(|error| {
                io::Error::other(format!("the block of the log at {key:?} is damaged: {error}"))
            })?;
            for frame in frames.iter().filter(|frame| (from..to).contains(&frame.id.index)) {
                entries.push(frame.entry().map_err(io::Error::other)?);
            }
            bytes += block.len();
        }
        Ok(entries)
    }

    /// Replaces a block by its first part, `rest`, and removes all blocks that begin at `from` or
    /// later. Does both or neither.
    pub(super) fn cut_blocks(&self, from: u64, rest: Option<BlockWriter>) -> io::Result<()> {
        let mut batch: Batch = Vec::new();
        for pair in self.0.pairs_from(Tree::Log, &from.to_be_bytes()) {
            batch.push((pair?.0.to_vec(), None));
        }
        if let Some(rest) = rest {
            let (first, block) = rest.finish();
            batch.push((first.to_be_bytes().to_vec(), Some(block)));
        }
        self.0.apply(Tree::Log, batch)
    }

    /// Removes some of the blocks that have no entry after `upto`. Returns whether there may be
    /// more. `is_end`: the log has no entry after `upto`.
    pub(super) fn remove_blocks(
        &self,
        upto: u64,
        is_end: bool,
        at_most: usize,
    ) -> io::Result<bool> {
        let next = upto.saturating_add(1).to_be_bytes();
        let mut batch: Batch = Vec::new();
        let mut keys = self.0.pairs_from(Tree::Log, &[]).map(|pair| pair.map(|(key, _)| key));
        let mut key = keys.next().transpose()?;
        while let Some(first) = key.filter(|first| **first < next[..] && batch.len() < at_most) {
            // A block ends where the next begins.
            let following = keys.next().transpose()?;
            let is_over = following.as_ref().map_or(is_end, |following| **following <= next[..]);
            if !is_over {
                break;
            }
            batch.push((first.to_vec(), None));
            key = following;
        }
        let removed = batch.len();
        self.0.apply(Tree::Log, batch)?;
        Ok(removed == at_most)
    }

    /// Files one piece of a snapshot.
    pub(super) fn put_chunk(&self, generation: u64, number: u32, chunk: &[u8]) -> io::Result<()> {
        self.0.put(Tree::Snapshots, &chunk_key(generation, number), checksum::seal(chunk))
    }

    /// Reads one piece of a snapshot.
    pub(super) fn read_chunk(&self, generation: u64, number: u32) -> io::Result<Vec<u8>> {
        let stored = self.0.get(Tree::Snapshots, &chunk_key(generation, number))?;
        let stored = stored.ok_or_else(|| io::Error::other("it is missing"))?;
        let chunk = checksum::open(&stored);
        chunk.map(<[u8]>::to_vec).ok_or_else(|| io::Error::other("its checksum does not match"))
    }

    /// Reads a whole snapshot and checks it.
    pub(super) fn read_snapshot(&self, snapshot: &SnapshotRecord) -> io::Result<Vec<u8>> {
        let generation = snapshot.generation;
        let mut bytes = Vec::with_capacity(usize::try_from(snapshot.bytes).unwrap_or(0));
        for number in 0..snapshot.chunks {
            let chunk = self.read_chunk(generation, number).map_err(|error| {
                io::Error::other(format!("chunk {number} of snapshot {generation}: {error}"))
            })?;
            bytes.extend_from_slice(&chunk);
        }
        if (bytes.len() as u64, crc32fast::hash(&bytes)) == (snapshot.bytes, snapshot.crc) {
            Ok(bytes)
        } else {
            Err(io::Error::other(format!("the chunks of snapshot {generation} are inconsistent")))
        }
    }

    /// Removes some pieces of snapshots before `generation`; says whether there may be more.
    pub(super) fn remove_chunks(&self, generation: u64, at_most: usize) -> io::Result<bool> {
        let end = chunk_key(generation, 0);
        let mut batch: Batch = Vec::new();
        for pair in self.0.pairs_from(Tree::Snapshots, &[]).take(at_most) {
            let (key, _) = pair?;
            if *key >= end[..] {
                break;
            }
            batch.push((key.to_vec(), None));
        }
        let removed = batch.len();
        self.0.apply(Tree::Snapshots, batch)?;
        Ok(removed == at_most)
    }

    /// Removes a block without telling the rest of the store.
    #[cfg(test)]
    pub(super) fn lose_block(&self, first: u64) {
        let batch = vec![(first.to_be_bytes().to_vec(), None)];
        self.0.apply(Tree::Log, batch).expect("removed");
        self.flush().expect("flushed");
    }
}

/// Opens what [`Records::put_record`] has filed under `name`.
pub(super) fn read_record<T: DeserializeOwned>(name: &str, stored: &[u8]) -> Result<T, OpenError> {
    let record = format!("record {name:?}");
    let bytes = checksum::open(stored).ok_or_else(|| damaged(&record, "its checksum is wrong"))?;
    codec::decode::<T, RECORD_MEMORY_MAX>(bytes).map_err(|error| damaged(&record, error))
}

fn chunk_key(generation: u64, number: u32) -> Vec<u8> {
    [generation.to_be_bytes().as_slice(), &number.to_be_bytes()].concat()
}
