//! Keeps memory bounded while a long backlog of entries is applied.
//!
//! openraft collects all entries that it must apply before it applies the first. That can be the
//! whole log: a leader that has restarted calls nothing committed until a quorum has caught up. So
//! the log gives it placeholders of about 100 bytes for the entries that are not in memory, and the
//! state machine reads those piece by piece. A placeholder must never be stored, sent or applied.

use std::io;

use openraft::entry::RaftEntry as _;
use openraft::storage::EntryResponder;

use crate::log::block::log_id;
use crate::log::medium::Medium;
use crate::log::payload::Payload;
use crate::raft_types::{NOBODY, RaftEntry, TypeConfig};

/// Stands for the entry at `index`. openraft reads only the index, to find the entry's proposer.
pub(crate) fn placeholder(index: u64) -> RaftEntry {
    RaftEntry::new(log_id(0, NOBODY, index), Payload::Blank)
}

fn is_placeholder(entry: &RaftEntry) -> bool {
    entry.log_id == log_id(0, NOBODY, entry.index())
}

/// Takes the first entries out of `pending`, ready to be applied. Reads from `medium` at most once.
pub(crate) async fn take_piece(
    pending: &mut Vec<EntryResponder<TypeConfig>>,
    medium: &Medium,
) -> io::Result<Vec<EntryResponder<TypeConfig>>> {
    let unread = pending.iter().take_while(|(entry, _)| is_placeholder(entry)).count();
    let first = pending.first().map(|(entry, _)| entry.index());
    let length = match first {
        Some(from) if unread > 0 => {
            let entries = medium.read_existing(from, from + unread as u64).await?;
            let length = entries.len();
            for ((slot, _), entry) in pending.iter_mut().zip(entries) {
                *slot = entry;
            }
            length
        }
        Some(_) | None => pending.iter().take_while(|(entry, _)| !is_placeholder(entry)).count(),
    };
    let rest = pending.split_off(length);
    Ok(std::mem::replace(pending, rest))
}
