//! The mark of how far the log is committed never passes the end of the log.
//!
//! openraft applies what it has handed to the store, written or not: a follower that catches up
//! knows more entries to be committed than its disk holds. A process that dies then must find its
//! store again.

use futures::StreamExt;
use openraft::RaftLogReader;
use openraft::storage::{RaftLogStorageExt as _, RaftStateMachine as _};

use super::*;
use crate::history;
use crate::log::medium::RecoveredStore;
use crate::log::raft_log::LogStore;
use crate::log::snapshot::SnapshotSlot;
use crate::raft_types::NOBODY;
use crate::state_machine::StateMachine;

/// A store whose node was killed after one group of entries was written, while it knew `committed`
/// to be committed.
async fn killed(dir: &Path, entries: u64, committed: u64) -> PathBuf {
    let (live, left) = (dir.join("live"), dir.join("left"));
    storage::create(&live, 1, None).expect("created");
    let (storage, recovered) = storage::open(&live, Some(1)).expect("opens");
    let disk = group_commit::start(storage, &recovered).expect("a thread");
    disk.progress().set_committed(Some(log_id(1, 1, committed)));
    disk.append((0..entries).map(|index| entry(1, index)).collect()).await.expect("written");
    copy_dir(&live, &left);
    left
}

fn recovered(dir: &Path) -> RecoveredStore {
    storage::open(dir, Some(1)).expect("opens").1
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_that_is_killed_while_it_catches_up_opens_again() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = killed(dir.path(), 10, 49).await;
    let cluster = Cluster::open(options(&left)).await.expect("it opens");
    assert_eq!(cluster.state().user_count(), 10, "what it has is committed");
    cluster.shutdown().await.expect("closed");
    assert_eq!(recovered(&left).committed.map(|id| id.index), Some(9));
}

/// Earlier releases have left such stores.
#[tokio::test(flavor = "multi_thread")]
async fn a_store_whose_commit_mark_is_beyond_its_log_opens() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = killed(dir.path(), 10, 6).await;
    let (mut storage, _) = storage::open(&left, Some(1)).expect("opens");
    storage.overstate_committed(log_id(1, 1, 49));
    drop(storage);
    let cluster = Cluster::open(options(&left)).await.expect("it opens");
    assert_eq!(cluster.state().user_count(), 10);
    cluster.shutdown().await.expect("closed");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_mark_within_the_log_is_kept() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = killed(dir.path(), 10, 6).await;
    assert_eq!(recovered(&left).committed.map(|id| id.index), Some(6));
    let cluster = Cluster::open(options(&left)).await.expect("it opens");
    assert_eq!(cluster.state().user_count(), 7, "nobody knows yet whether the rest is committed");
    cluster.shutdown().await.expect("closed");
}

/// Otherwise the memory of a witness would grow with the length of its log.
#[tokio::test(flavor = "multi_thread")]
async fn a_long_log_that_is_committed_at_once_is_read_piece_by_piece() {
    const ENTRIES: u64 = 5_000;
    let dir = tempfile::tempdir().expect("a directory");
    let left = killed(dir.path(), ENTRIES, 0).await;
    let (storage, recovered) = storage::open(&left, Some(1)).expect("opens");
    let disk = group_commit::start(storage, &recovered).expect("a thread");
    let mut log = LogStore::new(NOBODY, disk.clone(), &recovered);
    let recent = ENTRIES..ENTRIES + 10;
    log.blocking_append(recent.clone().map(|index| entry(1, index))).await.expect("written");

    // openraft collects the stream like this.
    let collected: Vec<_> = log.entries_stream(0..recent.end).await.collect().await;
    let collected: Vec<_> = collected.into_iter().map(|entry| entry.expect("read")).collect();
    assert!(collected.iter().map(|entry| entry.log_id.index).eq(0..recent.end));
    let in_memory = collected.iter().filter(|entry| entry.payload.length() > 0);
    assert!(in_memory.map(|entry| entry.log_id.index).eq(recent.clone()));

    let slot = SnapshotSlot::new(disk, None);
    let mut state_machine = StateMachine::new(slot, history::in_memory(), Arc::default(), 0);
    let entries = futures::stream::iter(collected).map(|entry| Ok((entry, None)));
    state_machine.apply(entries).await.expect("applied");
    assert_eq!(state_machine.applied(), Some(log_id(1, 1, recent.end - 1)));
    assert_eq!(state_machine.view().look(|state| state.user_count()) as u64, recent.end);
}
