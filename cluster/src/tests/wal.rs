//! The write-ahead log and the files of snapshots: what they save, and what they must not hide.

use std::ops::Range;

use watchword_core::State;

use super::*;
use crate::log::medium::StoreRequest;
use crate::log::snapshot::SnapshotSlot;
use crate::raft_types::{SnapshotMeta, StoredMembership};
use crate::storage::Storage;

const PAGE: usize = 4096;
const SLOT: usize = 2 * PAGE;

/// A new store whose write-ahead log takes the next group.
fn begin(dir: &Path) -> Storage {
    storage::create(dir, 1, None).expect("created");
    let (mut storage, _) = storage::open(dir, Some(1)).expect("opens");
    block_on(storage.commit()).expect("durable");
    storage
}

fn append(storage: &mut Storage, format: Format, indexes: Range<u64>) {
    for index in indexes {
        storage.append(&entry_in(format, 1, index)).expect("appended");
    }
    block_on(storage.commit()).expect("durable");
}

/// What a power cut leaves at worst after these groups: the write-ahead log has them, and the database
/// and the sidecar have not.
fn after_power_cut(dir: &Path, groups: &[Range<u64>]) -> PathBuf {
    let (live, left) = (dir.join("live"), dir.join("left"));
    let mut storage = begin(&live);
    copy_dir(&live, &left);
    for group in groups {
        storage.note_committed(group.start.checked_sub(1).map(|index| log_id(1, 1, index)));
        append(&mut storage, Format::NEWEST, group.clone());
    }
    fs::copy(live.join("raft/wal"), left.join("raft/wal")).expect("copied");
    left
}

/// Changes a byte in each of the pages that begin at these places.
fn spoil(dir: &Path, pages: &[usize]) {
    let mut bytes = fs::read(dir.join("raft/wal")).expect("readable");
    for page in pages {
        bytes[page + 60] ^= 1;
    }
    fs::write(dir.join("raft/wal"), bytes).expect("written");
}

/// The number of entries in the log.
fn entries(dir: &Path) -> Result<usize, OpenError> {
    let (storage, _) = storage::open(dir, Some(1))?;
    Ok(storage.reader().entries(0, u64::MAX).expect("was checked").len())
}

#[test]
fn what_only_the_write_ahead_log_has_outlasts_a_power_cut() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = after_power_cut(dir.path(), &[0..3, 3..300, 300..301]);
    for _ in 0..2 {
        let (_, recovered) = storage::open(&left, Some(1)).expect("opens");
        assert_eq!(recovered.last, Some(log_id(1, 1, 300)));
        assert_eq!(recovered.committed, Some(log_id(1, 1, 299)));
    }
    assert_eq!(entries(&left).expect("opens"), 301);
}

#[test]
fn a_killed_process_loses_nothing_in_any_round() {
    let dir = tempfile::tempdir().expect("a directory");
    let live = dir.path().join("live");
    let mut storage = begin(&live);
    for count in 1..=260 {
        append(&mut storage, Format::NEWEST, count - 1..count);
        if [128, 129, 130, 260].contains(&count) {
            let left = dir.path().join(count.to_string());
            copy_dir(&live, &left);
            assert_eq!(entries(&left).expect("opens") as u64, count);
        }
    }
}

#[test]
fn a_damaged_page_loses_nothing_after_a_power_cut() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = after_power_cut(dir.path(), &[0..3, 3..5]);
    spoil(&left, &[PAGE, SLOT]);
    assert_eq!(entries(&left).expect("opens"), 5);
}

#[test]
fn a_group_that_was_cut_off_leaves_a_first_part_and_never_comes_back() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = after_power_cut(dir.path(), &[0..3, 3..300]);
    spoil(&left, &[SLOT, SLOT + PAGE]);
    let (mut storage, recovered) = storage::open(&left, Some(1)).expect("opens");
    assert_eq!(recovered.last, Some(log_id(1, 1, 2)));
    for index in 3..6 {
        append(&mut storage, Format::NEWEST, index..index + 1);
    }
    drop(storage);
    assert_eq!(entries(&left).expect("opens"), 6);
}

#[test]
fn a_write_ahead_log_that_has_lost_an_answered_group_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    let left = after_power_cut(dir.path(), &[0..3, 3..5, 5..6]);
    spoil(&left, &[SLOT, SLOT + PAGE]);
    assert!(matches!(entries(&left), Err(OpenError::Damaged { .. })), "a later group shows it");

    spoil(&left, &[2 * SLOT, 2 * SLOT + PAGE]);
    fs::copy(dir.path().join("live/raft/sidecar"), left.join("raft/sidecar")).expect("copied");
    assert!(matches!(entries(&left), Err(OpenError::RolledBack { .. })), "the sidecar shows it");

    fs::write(left.join("raft/wal"), [0; SLOT]).expect("shortened");
    assert!(matches!(entries(&left), Err(OpenError::Damaged { .. })));
    fs::remove_file(left.join("raft/wal")).expect("removed");
    assert!(matches!(entries(&left), Err(OpenError::Damaged { .. })));
}

/// Also if the sidecar is as old as the database.
#[test]
fn a_database_of_an_earlier_round_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    let (live, old) = (dir.path().join("live"), dir.path().join("old"));
    let mut storage = begin(&live);
    append(&mut storage, Format::NEWEST, 0..3);
    copy_dir(&live, &old);
    block_on(storage.commit()).expect("durable");
    append(&mut storage, Format::NEWEST, 3..5);
    fs::copy(live.join("raft/wal"), old.join("raft/wal")).expect("copied");
    assert!(matches!(entries(&old), Err(OpenError::RolledBack { .. })));
}

#[test]
fn what_was_truncated_does_not_come_back() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut storage = begin(dir.path());
    append(&mut storage, Format::NEWEST, 0..5);
    append(&mut storage, Format::NEWEST, 5..9);
    block_on(storage.truncate(Some(log_id(1, 1, 2)))).expect("truncated");
    drop(storage);
    assert_eq!(entries(dir.path()).expect("opens"), 3);
}

/// Takes a snapshot of a state with or without the newest feature level. Returns its bytes.
async fn take_snapshot(dir: &Path, is_upgraded: bool) -> Vec<u8> {
    let mut state = State::default();
    let commands = is_upgraded.then(finish_upgrade).into_iter().chain((0..300).map(add_user));
    for (index, command) in (1..).zip(commands) {
        state.apply(index, &Entry { time: Timestamp(index), command });
    }
    let bytes = state.encode().expect("encodes");
    let (storage, recovered) = storage::open(dir, Some(1)).expect("opens");
    let medium = group_commit::start(storage, &recovered).expect("a thread");
    let meta = SnapshotMeta {
        last_log_id: Some(log_id(1, 1, 301)),
        last_membership: StoredMembership::default(),
    };
    let slot = SnapshotSlot::new(medium.clone(), recovered.snapshot);
    let taken = slot.put(meta, bytes.clone().into()).await.expect("written");
    assert!(taken.snapshot.read().await.expect("whole") == bytes);
    medium.call(|done| StoreRequest::Close { done }).await.expect("closed");
    bytes
}

fn snapshot_files(dir: &Path) -> Vec<String> {
    let files = files(&dir.join("raft"));
    let names = files.iter().filter_map(|file| file.file_name()?.to_str());
    names.filter(|name| name.starts_with("snapshot.")).map(str::to_owned).collect()
}

/// An administrator may still go back to a release that knows only the database and the sidecar.
#[tokio::test(flavor = "multi_thread")]
async fn what_an_earlier_release_can_read_is_in_the_database() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut storage = begin(dir.path());
    append(&mut storage, Format::OLDEST, 0..3);
    drop(storage);
    take_snapshot(dir.path(), false).await;
    assert!(fs::read(dir.path().join("raft/wal")).expect("readable").iter().all(|byte| *byte == 0));
    assert_eq!(snapshot_files(dir.path()), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_current_snapshot_keeps_its_file_and_it_must_be_whole() {
    let dir = tempfile::tempdir().expect("a directory");
    drop(begin(dir.path()));
    take_snapshot(dir.path(), false).await;
    take_snapshot(dir.path(), true).await;
    let bytes = take_snapshot(dir.path(), true).await;
    assert_eq!(snapshot_files(dir.path()), ["snapshot.3"]);

    fs::write(dir.path().join("raft/snapshot.4"), "begun before a crash").expect("written");
    let (storage, recovered) = storage::open(dir.path(), Some(1)).expect("opens");
    assert!(storage.reader().snapshot(&recovered.snapshot.expect("one")).expect("whole") == bytes);
    drop(storage);
    assert_eq!(snapshot_files(dir.path()), ["snapshot.3"]);

    let file = dir.path().join("raft/snapshot.3");
    let mut stored = fs::read(&file).expect("readable");
    fs::write(&file, &stored[..4 + storage::CHUNK_BYTES]).expect("shortened");
    assert!(matches!(entries(dir.path()), Err(OpenError::Damaged { .. })));
    stored[5000] ^= 1;
    fs::write(&file, stored).expect("changed");
    assert!(matches!(entries(dir.path()), Err(OpenError::Damaged { .. })));
    fs::remove_file(&file).expect("removed");
    assert!(matches!(entries(dir.path()), Err(OpenError::Damaged { .. })));
}

/// Such a file is written in several steps, and read in several.
#[test]
fn a_long_snapshot_is_read_as_it_was_pushed() {
    let dir = tempfile::tempdir().expect("a directory");
    let storage = begin(dir.path());
    let bytes = (0..251).collect::<Vec<u8>>().repeat(18_000);
    let meta = SnapshotMeta { last_log_id: None, last_membership: StoredMembership::default() };
    let written = storage.reader().write_snapshot_file(1, meta, |file| {
        bytes.chunks(700_001).try_for_each(|piece| file.push(piece))
    });
    assert!(storage.reader().snapshot(&written.expect("written")).expect("whole") == bytes);
}
