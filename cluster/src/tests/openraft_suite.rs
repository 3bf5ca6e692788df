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
use crate::raft_types::{NOBODY, TypeConfig};
use crate::state_machine::StateMachine;
use crate::storage;

struct OnDisk;
struct InMemory;

fn stores(medium: Medium, recovered: &RecoveredStore) -> (LogStore, StateMachine) {
    let log = LogStore::new(NOBODY, medium.clone(), recovered);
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

/// The suite is one function. Without optimisation, its frame has a state machine for each case.
fn on_large_stack(suite: fn()) {
    let thread = std::thread::Builder::new().stack_size(8 << 20).spawn(suite);
    thread.expect("a thread").join().expect("passes");
}

#[test]
#[ignore = "slow"]
fn the_durable_store_passes_openrafts_suite() {
    on_large_stack(|| TypeConfig::run(Suite::test_all(OnDisk)).expect("passes"));
}

#[test]
fn the_store_in_memory_passes_openrafts_suite() {
    on_large_stack(|| TypeConfig::run(Suite::test_all(InMemory)).expect("passes"));
}

/// openraft would send the later entries as if they were the purged ones.
#[test]
fn read_for_replication_never_starts_later_than_requested() {
    TypeConfig::run(async {
        let (_dir, mut log, _) = OnDisk.build().await.expect("a store");
        log.blocking_append((0..30).map(|index| entry(1, index))).await.expect("written");
        log.purge(log_id(1, 1, 19)).await.expect("purged");
        log.limited_get_log_entries(19, 22).await.expect_err("entry 19 was purged");
        let sent = log.limited_get_log_entries(20, 22).await.expect("readable");
        assert!(sent.iter().map(|entry| entry.index()).eq(20..22));
        let held = log.try_get_log_entries(0..30).await.expect("readable");
        assert_eq!(held.first().map(|entry| entry.index()), Some(20));
    });
}
