//! A snapshot that came from a leader.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, mpsc};
use std::time::Duration;

use openraft::RaftSnapshotBuilder as _;
use openraft::storage::RaftStateMachine;
use watchword_core::State;

use super::*;
use crate::history;
use crate::log::memory_disk::MemoryDisk;
use crate::log::snapshot::{SnapshotData, SnapshotSlot};
use crate::log::write_hook::WriteStep;
use crate::raft_types::{SnapshotMeta, StoredMembership};
use crate::state_machine::StateMachine;

/// A leader's disk is always busy, and what it sends to a peer that catches up must not wait for
/// that.
#[tokio::test(flavor = "multi_thread")]
async fn nobody_who_reads_waits_for_a_sync() {
    let dir = tempfile::tempdir().expect("a directory");
    storage::create(dir.path(), 1, None).expect("created");
    let (mut storage, recovered) = storage::open(dir.path(), Some(1)).expect("opens");
    let hangs = Arc::new(AtomicBool::new(false));
    let (goes_on, gate) = mpsc::channel::<()>();
    let (to, synced) = mpsc::channel();
    let (is_hanging, gate) = (hangs.clone(), Mutex::new(gate));
    storage.set_probe(WriteHook::new(move |step| {
        if step == WriteStep::Flushed {
            to.send(()).expect("somebody listens");
            if is_hanging.load(Ordering::Relaxed) {
                let gate = gate.lock().expect("sound");
                gate.recv().expect_err("nothing is sent, but the sender goes");
            }
        }
        Ok(())
    }));
    let medium = group_commit::start(storage, &recovered).expect("a thread");
    medium.append((0..20).map(|index| entry(1, index)).collect()).await.expect("written");
    let bytes = vec![7; 50 * storage::CHUNK_BYTES];
    let meta = SnapshotMeta {
        last_log_id: Some(log_id(1, 1, 19)),
        last_membership: StoredMembership::default(),
    };
    let kept = SnapshotSlot::new(medium.clone(), None)
        .put(meta, bytes.clone().into())
        .await
        .expect("written");
    while synced.try_recv().is_ok() {}

    hangs.store(true, Ordering::Relaxed);
    let writer = medium.clone();
    let written = tokio::spawn(async move { writer.append(vec![entry(1, 20)]).await });
    tokio::task::block_in_place(|| synced.recv()).expect("it syncs");
    let timeout = Duration::from_secs(10);
    let read = tokio::time::timeout(timeout, kept.snapshot.read()).await;
    assert!(*read.expect("it is read meanwhile").expect("whole") == bytes);
    let entries = tokio::time::timeout(timeout, medium.read(3, 20)).await;
    assert_eq!(entries.expect("they are read meanwhile").expect("whole").len(), 17);
    drop(goes_on);
    written.await.expect("no panic").expect("written");
}

/// A new snapshot would remove the log that the peer needs next.
#[tokio::test(start_paused = true)]
async fn no_snapshot_is_taken_while_a_peer_is_sent_the_last_one() {
    let disk = MemoryDisk::new(Duration::from_millis(1));
    disk.create(1, None).expect("made");
    let (medium, _) = disk.open(1).expect("opened");
    let snapshot_slot = SnapshotSlot::new(medium, None);
    let hold = snapshot_slot.hold().clone();
    let mut state_machine =
        StateMachine::new(snapshot_slot, history::in_memory(), Arc::default(), 10);
    state_machine.replay(&[entry(1, 0)]).expect("applied");
    let first = state_machine.get_snapshot_builder().await.build_snapshot().await.expect("taken");
    state_machine.replay(&[entry(1, 1)]).expect("applied");
    let mut builder = state_machine.get_snapshot_builder().await;
    for _ in 0..20 {
        first.snapshot.hold_for(2);
        let early = tokio::time::timeout(Duration::from_secs(60), builder.build_snapshot()).await;
        assert!(early.is_err(), "it waits for as long as the peer makes progress");
    }
    let second = builder.build_snapshot().await.expect("taken");
    assert_eq!(second.meta.last_log_id, Some(log_id(1, 1, 1)));

    // Not for ever: the log grows meanwhile.
    assert!(first.snapshot.is_superseded() && !second.snapshot.is_superseded());
    hold.renew(2);
    let held = tokio::time::Instant::now();
    let mut builder = state_machine.get_snapshot_builder().await;
    state_machine
        .replay(&(2..=11).map(|index| entry(1, index)).collect::<Vec<_>>())
        .expect("applied");
    builder.build_snapshot().await.expect("taken");
    assert!(held.elapsed() < Duration::from_secs(60));
}

#[tokio::test(start_paused = true)]
async fn a_received_snapshot_is_kept_and_only_if_it_can_be_decoded() {
    let disk = MemoryDisk::new(Duration::from_millis(1));
    disk.create(1, None).expect("made");
    let (medium, _) = disk.open(1).expect("opened");
    let mut state_machine =
        StateMachine::new(SnapshotSlot::new(medium, None), history::in_memory(), Arc::default(), 0);
    let mut state = State::default();
    // Long enough for several pieces.
    for index in 0..5000 {
        let entry = Entry { time: Timestamp(index), command: add_user(index) };
        state.apply(index, &entry);
    }
    let bytes = state.encode().expect("encodes");
    assert!(bytes.len() > 3 * storage::CHUNK_BYTES);
    let meta = SnapshotMeta {
        last_log_id: Some(log_id(2, 1, 4999)),
        last_membership: StoredMembership::default(),
    };

    let torn = SnapshotData::Received(bytes[..bytes.len() / 2].into());
    assert!(state_machine.install_snapshot(&meta, torn).await.is_err());
    assert!(state_machine.get_current_snapshot().await.expect("asks").is_none());

    let whole = SnapshotData::Received(bytes.as_slice().into());
    state_machine.install_snapshot(&meta, whole).await.expect("installed");
    let digest = |machine: &StateMachine| machine.view().look(State::digest).expect("encodes");
    assert_eq!(digest(&state_machine), state.digest().expect("encodes"));

    // It is on the disk: another state machine finds it after a crash.
    let (medium, recovered) = disk.crash(0).open(1).expect("opened");
    let snapshot_slot = SnapshotSlot::new(medium, recovered.snapshot);
    let mut state_machine =
        StateMachine::new(snapshot_slot, history::in_memory(), Arc::default(), 0);
    state_machine.restore().await.expect("restored");
    assert_eq!(state_machine.applied(), meta.last_log_id);
    assert_eq!(digest(&state_machine), state.digest().expect("encodes"));
}
