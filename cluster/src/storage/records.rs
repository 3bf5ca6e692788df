//! The keys of all trees: records, blocks of the log, pieces of snapshots.
//!
//! This module knows the keys, but not the meaning of the values.

use std::io;
use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;
use watchword_core::format::codec;

use super::database::Blob;
use super::error::damaged;
use super::folder::Folder;
use super::trees::{Batch, Pair, Tree, Trees};
use super::{OpenError, snapshot_file};
use crate::log::block::{self, BlockWriter};
use crate::log::checksum;
use crate::log::medium::SnapshotRecord;
use crate::raft_types::RaftEntry;

/// Memory that decoding a small record may claim.
const RECORD_MEMORY_MAX: usize = 1024 * 1024;
/// Read at once when the log is read back.
const READ_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Pieces of a snapshot that are read at once.
const CHUNKS_AT_ONCE: u32 = 64;

/// The open store's records. Clones share them.
#[derive(Clone)]
pub(super) struct Records {
    trees: Trees,
    folder: Folder,
}

impl Records {
    /// Makes the records in `trees`, and in the snapshot files of `folder`.
    pub(super) fn new(trees: Trees, folder: Folder) -> Self {
        Self { trees, folder }
    }

    /// The place of the plain files.
    pub(super) fn folder(&self) -> &Folder {
        &self.folder
    }

    /// The keys and values.
    pub(super) fn trees(&self) -> &Trees {
        &self.trees
    }

    /// Hands everything that was written to the operating system.
    pub(super) fn flush(&self) -> io::Result<()> {
        self.trees.flush()
    }

    /// Makes everything durable that was flushed.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.trees.sync()
    }

    /// Replaces the record of this name.
    pub(super) fn put_record<T: Serialize>(&self, name: &str, value: &T) -> io::Result<()> {
        let bytes = codec::encode(value).map_err(io::Error::other)?;
        self.trees.put(Tree::Meta, name.as_bytes(), checksum::seal(&bytes))
    }

    /// Reads the record of this name.
    pub(super) fn read_record<T: DeserializeOwned>(
        &self,
        name: &str,
    ) -> Result<Option<T>, OpenError> {
        let stored = self.trees.get(Tree::Meta, name.as_bytes());
        stored
            .map_err(|error| damaged(&format!("record {name:?}"), error))
            .and_then(|stored| stored.map(|stored| read_record(name, &stored)).transpose())
    }

    /// Files a block of the log under its first index.
    pub(super) fn put_block(&self, first: u64, block: Vec<u8>) -> io::Result<()> {
        self.trees.put(Tree::Log, &first.to_be_bytes(), block)
    }

    /// All blocks of the log in their order, each with its key.
    pub(super) fn blocks(&self) -> impl Iterator<Item = io::Result<Pair>> {
        self.trees.pairs_from(Tree::Log, &[])
    }

    /// The block that begins at or before `index`.
    pub(super) fn block_of(&self, index: u64) -> io::Result<Option<Blob>> {
        Ok(self.trees.last_until(Tree::Log, &index.to_be_bytes())?.map(|(_, block)| block))
    }

    /// Entries of the log from `from` on, up to `to`, or as many as are read at once.
    pub(super) fn entries(&self, from: u64, to: u64) -> io::Result<Vec<RaftEntry>> {
        let (mut entries, mut bytes) = (Vec::new(), 0);
        let start = self.trees.last_until(Tree::Log, &from.to_be_bytes())?;
        let start = start.map_or_else(|| Blob::from(&from.to_be_bytes()), |(key, _)| key);
        for pair in self.trees.pairs_from(Tree::Log, &start) {
            let (key, block) = pair?;
            if *key >= to.to_be_bytes()[..] || bytes >= READ_BYTES_MAX {
                break;
            }
            let frames = block::frames(&block).map_err(|error| {
                io::Error::other(format!("the log block at {key:?} is damaged: {error}"))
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
        for pair in self.trees.pairs_from(Tree::Log, &from.to_be_bytes()) {
            batch.push((pair?.0.to_vec(), None));
        }
        if let Some(rest) = rest {
            let (first, block) = rest.finish();
            batch.push((first.to_be_bytes().to_vec(), Some(block)));
        }
        self.trees.apply(Tree::Log, batch)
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
        let mut keys = self.trees.pairs_from(Tree::Log, &[]).map(|pair| pair.map(|(key, _)| key));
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
        self.trees.apply(Tree::Log, batch)?;
        Ok(removed == at_most)
    }

    /// Files one piece of a snapshot.
    pub(super) fn put_chunk(&self, generation: u64, number: u32, chunk: &[u8]) -> io::Result<()> {
        self.trees.put(Tree::Snapshots, &chunk_key(generation, number), checksum::seal(chunk))
    }

    /// Reads pieces of a snapshot, from its file or else from the database, and checks each.
    pub(super) fn read_chunks(
        &self,
        generation: u64,
        numbers: Range<u32>,
    ) -> io::Result<Vec<Vec<u8>>> {
        let file = snapshot_file::open(&self.folder, generation)?;
        let in_file = file.map(|file| snapshot_file::read(&file, numbers.clone())).transpose()?;
        let read = |(position, number): (usize, u32)| -> io::Result<Vec<u8>> {
            let key = chunk_key(generation, number);
            let open = |stored: &[u8]| checksum::open(stored).map(<[u8]>::to_vec);
            let chunk = match &in_file {
                Some(chunks) => chunks.get(position).map(|stored| open(stored)),
                None => self.trees.get(Tree::Snapshots, &key)?.map(|stored| open(&stored)),
            };
            let problem = match chunk {
                Some(Some(chunk)) => return Ok(chunk),
                Some(None) => "has an invalid checksum",
                None => "is missing",
            };
            Err(io::Error::other(format!("chunk {number} of snapshot {generation} {problem}")))
        };
        numbers.enumerate().map(read).collect()
    }

    /// Shows `see` a whole snapshot, piece by piece, and checks it.
    pub(super) fn visit_snapshot(
        &self,
        snapshot: &SnapshotRecord,
        mut see: impl FnMut(&[u8]),
    ) -> io::Result<()> {
        let (generation, mut crc, mut length) = (snapshot.generation, crc32fast::Hasher::new(), 0);
        for first in (0..snapshot.chunks).step_by(CHUNKS_AT_ONCE as usize) {
            let end = snapshot.chunks.min(first.saturating_add(CHUNKS_AT_ONCE));
            for chunk in self.read_chunks(generation, first..end)? {
                crc.update(&chunk);
                length += chunk.len() as u64;
                see(&chunk);
            }
        }
        if (length, crc.finalize()) == (snapshot.bytes, snapshot.crc) {
            Ok(())
        } else {
            Err(io::Error::other(format!("the chunks of snapshot {generation} are inconsistent")))
        }
    }

    /// Removes some pieces of snapshots before `generation`; says whether there may be more.
    pub(super) fn remove_chunks(&self, generation: u64, at_most: usize) -> io::Result<bool> {
        let end = chunk_key(generation, 0);
        let mut batch: Batch = Vec::new();
        for pair in self.trees.pairs_from(Tree::Snapshots, &[]).take(at_most) {
            let (key, _) = pair?;
            if *key >= end[..] {
                break;
            }
            batch.push((key.to_vec(), None));
        }
        let removed = batch.len();
        self.trees.apply(Tree::Snapshots, batch)?;
        Ok(removed == at_most)
    }

    /// Removes a block without telling the rest of the store.
    #[cfg(test)]
    pub(super) fn lose_block(&self, first: u64) {
        let batch = vec![(first.to_be_bytes().to_vec(), None)];
        self.trees.apply(Tree::Log, batch).expect("removed");
        self.flush().expect("flushed");
    }
}

/// Opens what [`Records::put_record`] has filed under `name`.
pub(super) fn read_record<T: DeserializeOwned>(name: &str, stored: &[u8]) -> Result<T, OpenError> {
    let record = format!("record {name:?}");
    let bytes = checksum::open(stored).ok_or_else(|| damaged(&record, "checksum mismatch"))?;
    codec::decode::<T, RECORD_MEMORY_MAX>(bytes).map_err(|error| damaged(&record, error))
}

/// The key of a piece of a snapshot.
pub(super) fn chunk_key(generation: u64, number: u32) -> Vec<u8> {
    [generation.to_be_bytes().as_slice(), &number.to_be_bytes()].concat()
}
