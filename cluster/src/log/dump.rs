//! Makes a store readable for people. The node must not run at the same time.
//!
//! Secrets are sealed before they enter the log, so they stay sealed here.

use std::collections::BTreeMap;
use std::path::Path;

use openraft::entry::RaftEntry as _;
use watchword_core::{Entry, State};

use crate::log::payload::Payload;
use crate::raft_types::{Membership, NodeId, RaftEntry};
use crate::storage::{self, OpenError};

/// A whole store.
pub struct Dump {
    /// Term of the latest vote.
    pub vote_term: Option<u64>,
    /// The snapshot.
    pub snapshot: Option<DumpedSnapshot>,
    /// Index of the last entry that was purged from the log.
    pub purged: Option<u64>,
    /// Index of the last entry that is known to be committed. There may be later ones.
    pub committed: Option<u64>,
    /// The log, in order.
    pub entries: Vec<DumpedEntry>,
}

/// The snapshot of a store.
pub struct DumpedSnapshot {
    /// Index of the last entry in it.
    pub index: u64,
    /// Term of that entry.
    pub term: u64,
    /// The members of the cluster.
    pub members: Members,
    /// The state.
    pub state: State,
}

/// One entry of the log.
pub struct DumpedEntry {
    /// Its index.
    pub index: u64,
    /// The term in which it was proposed.
    pub term: u64,
    /// The node that proposed it.
    pub leader: NodeId,
    /// Its content.
    pub content: EntryContent,
}

/// The content of an entry.
pub enum EntryContent {
    /// Nothing. A leader begins its term with such an entry.
    Nothing,
    /// A command.
    Command(Box<Entry>),
    /// The members of the cluster.
    Members(Members),
    /// One of these, which a witness cannot read.
    Sealed,
}

/// The members of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Members {
    /// The voters. While they change, there are two sets.
    pub voters: Vec<Vec<NodeId>>,
    /// The addresses of all members.
    pub addresses: BTreeMap<NodeId, String>,
}

/// Reads the store in `data_dir`.
///
/// # Errors
/// When there is none, or it is in use, damaged or rolled back. The error names the record.
pub fn dump(data_dir: &Path) -> Result<Dump, OpenError> {
    let is_removed = storage::removed_marker(data_dir).exists();
    let (storage, recovered) = storage::open_as(data_dir, None, is_removed)?;
    let reader = storage.reader();
    let damaged = |record: String, detail: String| OpenError::Damaged { record, detail };
    let mut entries = Vec::new();
    let mut next = recovered.purged.map_or(0, |purged| purged.index + 1);
    let end = recovered.last.map_or(0, |last| last.index + 1);
    while next < end {
        let read = reader
            .entries(next, end)
            .map_err(|error| damaged(format!("log entry {next}"), error.to_string()))?;
        if read.is_empty() {
            return Err(OpenError::Gap { expected: next, found: "nothing".to_owned() });
        }
        next += read.len() as u64;
        entries.extend(read.into_iter().map(dumped_entry));
    }
    let snapshot = match &recovered.snapshot {
        None => None,
        Some(record) => {
            let name = format!("snapshot {}", record.generation);
            let bytes = reader
                .snapshot(record)
                .map_err(|error| damaged(name.clone(), error.to_string()))?;
            let state = State::decode(&bytes).map_err(|error| damaged(name, error.to_string()))?;
            Some(DumpedSnapshot {
                index: record.meta.last_log_id.map_or(0, |id| id.index),
                term: record.meta.last_log_id.map_or(0, |id| id.leader_id.term),
                members: members(record.meta.last_membership.membership()),
                state,
            })
        }
    };
    Ok(Dump {
        vote_term: recovered.vote.map(|vote| vote.leader_id.term),
        snapshot,
        purged: recovered.purged.map(|id| id.index),
        committed: recovered.committed.map(|id| id.index),
        entries,
    })
}

fn dumped_entry(entry: RaftEntry) -> DumpedEntry {
    let id = entry.log_id();
    DumpedEntry {
        index: id.index,
        term: id.leader_id.term,
        leader: id.leader_id.node_id,
        content: match entry.payload {
            Payload::Blank => EntryContent::Nothing,
            Payload::Normal(logged) => EntryContent::Command(Box::new(logged.entry().clone())),
            Payload::Membership(membership) => EntryContent::Members(members(&membership)),
            Payload::Sealed(_) => EntryContent::Sealed,
        },
    }
}

fn members(membership: &Membership) -> Members {
    let voters = membership.get_joint_config().iter();
    let nodes = membership.nodes();
    Members {
        voters: voters.map(|voters| voters.iter().copied().collect()).collect(),
        addresses: nodes.map(|(&id, node)| (id, node.addr.clone())).collect(),
    }
}
