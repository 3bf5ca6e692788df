//! openraft's own tests of a log and a state machine, on both media.

use std::time::Duration;

use openraft::entry::RaftEntry as _;
use openraft::storage::{RaftLogStorage as _, RaftLogStorageExt as _};
use openraft::testing::log::{StoreBuilder, Suite};
use openraft::type_config::TypeConfigExt;
use openraft::{RaftLogReader as _, StorageError};
use tempfile::TempDir;

use super::entry;
use crate::log::block::log_id;
use crate::log::group_commit;
use crate::log::medium::{Medium, RecoveredStore};
use crate::log::memory_disk::MemoryDisk;
use crate::log::raft_log::LogStore;
use crate::log::snapshot::SnapshotSlot;
use crate::raft_types::TypeConfig;
use crate::state_machine::StateMachine;
use crate::storage;

struct OnDisk;
struct InMemory;

fn stores(medium: Medium, recovered: &RecoveredStore) -> (LogStore, StateMachine) {
    let log = LogStore::new(medium.clone(), recovered);
    (
        log,
        StateMachine::new(
            SnapshotSlot::new(medium, recovered.snapshot.clone()),
            crate::history::in_memory(),
            std::sync::Arc::default(),
            0,
        ),
    )
}

impl StoreBuilder<TypeConfig, LogStore, StateMachine, TempDir> for OnDisk {
    async fn build(&self) -> Result<(TempDir, LogStore, StateMachine), StorageError<TypeConfig>> {
        let dir = tempfile::tempdir().expect("a directory");
        storage::create(dir.path(), 0, None).expect("created");
        let (storage, recovered) = storage::open(dir.path(), Some(0)).expect("opened");
        let medium = group_commit::start(storage, &recovered).expect("a thread");
        let (log, state_machine) = stores(medium, &recovered);
        Ok((dir, log, state_machine))
    }
}

impl StoreBuilder<TypeConfig, LogStore, StateMachine> for InMemory {
    async fn build(&self) -> Result<((), LogStore, StateMachine), StorageError<TypeConfig>> {
        let disk = MemoryDisk::new(Duration::from_micros(50));
        disk.create(0, None).expect("made");
        let (medium, recovered) = disk.open(0).expect("opened");
        let (log, state_machine) = stores(medium, &recovered);
        Ok(((), log, state_machine))
    }
}

#[test]
fn the_durable_store_passes_openrafts_suite() {
    TypeConfig::run(async { Suite::test_all(OnDisk).await }).expect("passes");
}

#[test]
fn the_store_in_memory_passes_openrafts_suite() {
    TypeConfig::run(async { Suite::test_all(InMemory).await }).expect("passes");
}

/// openraft may have entries purged that it is about to send to a follower, and never sends them
/// then.
#[test]
fn what_was_purged_last_can_still_be_sent() {
    TypeConfig::run(async {
        let (_dir, mut log, _) = OnDisk.build().await.expect("a store");
        log.blocking_append((0..30).map(|index| entry(1, index))).await.expect("written");
        let sent = async |log: &mut LogStore, from, to| {
            let entries = log.limited_get_log_entries(from, to).await.expect("readable");
            entries.iter().map(|entry| entry.index()).collect::<Vec<_>>()
        };
        log.purge(log_id(1, 1, 9)).await.expect("purged");
        assert_eq!(sent(&mut log, 5, 8).await, [5, 6, 7]);
        log.purge(log_id(1, 1, 19)).await.expect("purged");
        assert!(sent(&mut log, 5, 8).await.is_empty());
        assert_eq!(sent(&mut log, 15, 22).await, [15, 16, 17, 18, 19, 20, 21]);
        let held = log.try_get_log_entries(0..30).await.expect("readable");
        assert_eq!(held.first().map(|entry| entry.index()), Some(20));
    });
}
