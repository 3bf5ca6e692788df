//! Lets one node go on after a majority was lost for good, and starts a cluster from a saved state.
//!
//! Both write entries that Raft itself could never agree on, into a store that no process has open.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use openraft::BasicNode;
use openraft::entry::RaftEntry as _;
use watchword_base::compiled_here;
use watchword_core::command::{CloseGap, Recover};
use watchword_core::format::Format;
use watchword_core::gap::Gap;
use watchword_core::time::Timestamp;
use watchword_core::{Entry, State};

use crate::history_folder;
use crate::log::block::log_id;
use crate::log::encoded_command::EncodedCommand;
use crate::log::medium::{Medium, RecoveredStore, StoreRequest};
use crate::log::memory_disk::MemoryDisk;
use crate::log::payload::Payload;
use crate::log::snapshot::SnapshotSlot;
use crate::member::split_brain::RecoveryRecord;
use crate::open::{create_store, failed, open_store};
use crate::raft_types::{
    LogId, Membership, NodeId, RaftEntry, SnapshotMeta, StoredMembership, Vote,
};
use crate::status::Member;
use crate::storage::{self, OpenError};

/// The content of the store of a node that will continue alone.
pub struct SurvivingStore {
    /// Index and term of the last entry.
    pub last: (u64, u64),
    /// The voters.
    pub voters: Vec<NodeId>,
    /// All members but this node.
    pub others: Vec<Member>,
    /// The state after the last entry, committed or not.
    pub state: State,
}

/// Reads the store in `data_dir`. Changes nothing.
///
/// # Errors
/// When there is no store, it is in use or damaged.
#[compiled_here]
pub async fn remains(data_dir: &Path, node_id: NodeId) -> Result<SurvivingStore, OpenError> {
    let (disk, recovered) = open_store(data_dir, node_id).await?;
    let state = final_state(&disk, &recovered).await;
    close(data_dir, disk).await?;
    let last = recovered.last.ok_or_else(|| OpenError::Missing(data_dir.to_owned()))?;
    let voters = recovered.effective_membership().map(|stored| stored.voter_ids().collect());
    Ok(SurvivingStore {
        last: (last.index, last.leader_id.term),
        voters: voters.unwrap_or_default(),
        others: others(&recovered, node_id),
        state: state.map_err(failed(data_dir))?,
    })
}

/// Applies all entries of a store, as its node does once it is alone.
async fn final_state(disk: &Medium, recovered: &RecoveredStore) -> io::Result<State> {
    let mut state = match &recovered.snapshot {
        Some(snapshot) => {
            State::decode(&disk.read_snapshot(snapshot.clone()).await?).map_err(io::Error::other)?
        }
        None => State::default(),
    };
    let mut next = recovered.covered().map_or(0, |covered| covered.index + 1);
    let end = recovered.last.map_or(0, |last| last.index + 1);
    while next < end {
        for entry in disk.read_existing(next, end).await? {
            if let Payload::Normal(command) = &entry.payload {
                state.apply(next, command.entry());
            }
            next += 1;
        }
        state.take_records();
    }
    Ok(state)
}

/// All members but `me`, and where they are reached.
fn others(recovered: &RecoveredStore, me: NodeId) -> Vec<Member> {
    let members = recovered.effective_membership().into_iter().flat_map(|stored| stored.nodes());
    let others = members.filter(|(id, _)| **id != me);
    others.map(|(id, node)| Member { id: *id, address: node.addr.clone() }).collect()
}

/// Makes `node_id` the only voter in its store, and removes all other nodes from the record, in one
/// step. Entries that the lost majority has committed and this node does not have are lost, so the node
/// closes `gap`, at the newest feature level. Its time is written down in case another node does the same.
///
/// # Errors
/// As [`remains`], or when the store fails.
#[compiled_here]
pub async fn recover(data_dir: &Path, node_id: NodeId, gap: Gap) -> Result<(), OpenError> {
    let (disk, recovered) = open_store(data_dir, node_id).await?;
    let apart = RecoveryRecord::new(data_dir, gap.noticed, others(&recovered, node_id));
    let written = match apart.and_then(|apart| apart.write(data_dir)) {
        Ok(()) => recover_alone(&disk, &recovered, node_id, gap).await,
        Err(error) => Err(error),
    };
    close(data_dir, disk).await?;
    written.map_err(failed(data_dir))
}

/// Like [`recover`], on a disk in memory.
///
/// # Errors
/// When the disk holds no store of this node.
#[compiled_here]
pub async fn recover_in_memory(
    disk: &MemoryDisk,
    node_id: NodeId,
    gap: Gap,
) -> Result<(), OpenError> {
    let memory = Path::new("memory");
    let (medium, recovered) = disk.open(node_id)?;
    let written = recover_alone(&medium, &recovered, node_id, gap).await;
    close(memory, medium).await?;
    written.map_err(failed(memory))
}

async fn recover_alone(
    disk: &Medium,
    recovered: &RecoveredStore,
    node_id: NodeId,
    mut gap: Gap,
) -> io::Result<()> {
    let state = final_state(disk, recovered).await?;
    gap.last_known = gap.last_known.max(state.time());
    let last = recovered.last.ok_or_else(|| io::Error::other("the store is empty"))?;
    let address = recovered
        .effective_membership()
        .and_then(|stored| stored.membership().get_node(&node_id))
        .ok_or_else(|| io::Error::other("this node is not listed as a member in the store"))?;
    // This is higher than every term that this node knows. The new epoch excludes nodes with later
    // terms.
    let voted = recovered.vote.map_or(0, |vote| vote.leader_id.term);
    let term = voted.max(last.leader_id.term) + 1;
    disk.call(|done| StoreRequest::Vote { vote: Vote::new(term, node_id), done }).await?;
    let alone = Membership::from(BTreeMap::from([(node_id, address.clone())]));
    let mut payloads = vec![Payload::Membership(alone)];
    let mut commands = state.raise_to_newest().commands;
    commands.push(Recover { node: node_id }.into());
    commands.push(CloseGap { node: node_id, gap }.into());
    for command in commands {
        let format = Format::of_level(command.feature_level());
        // No other node has confirmed this node's clock, so the entries have no time.
        let encoded = EncodedCommand::new(Entry { time: Timestamp(0), command }, format);
        payloads.push(Payload::Normal(encoded.map_err(io::Error::other)?));
    }
    let entries = (last.index + 1..).zip(payloads);
    let entries = entries.map(|(index, it)| RaftEntry::new(log_id(term, node_id, index), it));
    disk.append(entries.collect()).await
}

/// Has the node that is being restored in `data_dir` call the `lost` nodes, so that they stop if they return.
///
/// # Errors
/// When that cannot be written down.
pub fn note_lost_nodes(
    data_dir: &Path,
    now: Timestamp,
    lost: Vec<Member>,
) -> Result<(), OpenError> {
    let record = RecoveryRecord::new(data_dir, now, lost);
    record.and_then(|record| record.write(data_dir)).map_err(failed(data_dir))
}

/// Creates a store that begins with `state`, as of log index `index`, with this node as the only
/// voter. `segments` are the records that the state's history names.
///
/// The store is filled in another place, and moved when it holds everything. So a store in its
/// place is always whole.
///
/// # Errors
/// When there is a store already, or the file system fails.
#[compiled_here]
pub async fn create_from(
    data_dir: &Path,
    node_id: NodeId,
    address: String,
    index: u64,
    state: &State,
    segments: &mut history_folder::SavedSegments<'_>,
) -> Result<(), OpenError> {
    let bytes = state.encode().map_err(|error| failed(data_dir)(io::Error::other(error)))?;
    let _lock = storage::lock(data_dir)?;
    let aside = storage::staging_directory(data_dir)?;
    create_store(&aside, node_id, None).await?;
    let (disk, _) = open_store(&aside, node_id).await?;
    let written = begin_with(&disk, node_id, address, index, bytes).await;
    close(&aside, disk).await?;
    let placed = written.and_then(|()| history_folder::create(data_dir, state.history(), segments));
    placed.and_then(|()| storage::place(data_dir)).map_err(failed(data_dir))
}

/// Like [`create_from`], on an empty disk in memory.
///
/// # Errors
/// When the disk holds a store already.
#[compiled_here]
pub async fn create_in_memory_from(
    disk: &MemoryDisk,
    node_id: NodeId,
    address: String,
    index: u64,
    state: &State,
    segments: &mut history_folder::SavedSegments<'_>,
) -> Result<(), OpenError> {
    let memory = Path::new("memory");
    if !disk.is_empty() {
        return Err(OpenError::Exists(memory.to_owned()));
    }
    let bytes = state.encode().map_err(|error| failed(memory)(io::Error::other(error)))?;
    disk.create(node_id, None).map_err(failed(memory))?;
    let (medium, _) = disk.open(node_id)?;
    let written = begin_with(&medium, node_id, address, index, bytes).await;
    close(memory, medium).await?;
    written.map_err(failed(memory))?;
    let history = state.history();
    if history.first() == history.next() {
        return Ok(());
    }
    let archive = disk.archive().map_err(failed(memory))?;
    history_folder::fill(&archive, history, segments).map_err(failed(memory))
}

async fn begin_with(
    disk: &Medium,
    node_id: NodeId,
    address: String,
    index: u64,
    bytes: Vec<u8>,
) -> io::Result<()> {
    let last: LogId = log_id(1, node_id, index.max(1));
    let alone = Membership::from(BTreeMap::from([(node_id, BasicNode::new(address))]));
    let meta = SnapshotMeta {
        last_log_id: Some(last),
        last_membership: StoredMembership::new(Some(last), alone),
    };
    disk.call(|done| StoreRequest::Vote { vote: Vote::new(1, node_id), done }).await?;
    SnapshotSlot::new(disk.clone(), None).put(meta, bytes.into()).await?;
    disk.call(|done| StoreRequest::Purge { upto: last, done }).await
}

async fn close(data_dir: &Path, disk: Medium) -> Result<(), OpenError> {
    let closed = disk.call(|done| StoreRequest::Close { done }).await;
    closed.map_err(failed(data_dir))
}
