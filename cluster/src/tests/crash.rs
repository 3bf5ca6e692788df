//! If a process dies at any step of a write, the store opens again and has everything that was
//! acknowledged.
//!
//! The tests copy the directory at every step: this is what the next process would find.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use openraft::entry::RaftEntry as _;

use super::*;
use crate::log::medium::{RecoveredStore, SnapshotRecord, StoreRequest};
use crate::log::write_hook::WriteStep;
use crate::raft_types::{LogId, SnapshotMeta, StoredMembership, Vote};
use crate::storage::{Rewrite, RewriteProgress, Storage};

/// A copy of the store, with what was acknowledged at that moment.
struct Wreck {
    step: WriteStep,
    dir: PathBuf,
    acknowledged: u64,
}

/// Copies the store at every step.
struct Wrecker {
    from: PathBuf,
    to: PathBuf,
    acknowledged: AtomicU64,
    wrecks: Mutex<Vec<Wreck>>,
}

impl Wrecker {
    fn new(dir: &Path) -> Arc<Self> {
        Arc::new(Self {
            from: dir.join("live"),
            to: dir.join("wrecks"),
            acknowledged: AtomicU64::new(0),
            wrecks: Mutex::default(),
        })
    }

    fn probe(self: &Arc<Self>) -> WriteHook {
        let wrecker = self.clone();
        WriteHook::new(move |step| {
            let mut wrecks = wrecker.wrecks.lock().expect("not poisoned");
            let dir = wrecker.to.join(wrecks.len().to_string());
            copy_dir(&wrecker.from, &dir);
            let acknowledged = wrecker.acknowledged.load(Ordering::SeqCst);
            wrecks.push(Wreck { step, dir, acknowledged });
            Ok(())
        })
    }

    fn wrecks(&self) -> Vec<Wreck> {
        std::mem::take(&mut self.wrecks.lock().expect("not poisoned"))
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn nothing_acknowledged_is_lost_whenever_the_process_dies() {
    let dir = tempfile::tempdir().expect("a directory");
    let wrecker = Wrecker::new(dir.path());
    let cluster = Cluster::create(options(&wrecker.from), "a:1".into()).await.expect("created");
    cluster.shutdown().await.expect("closed");
    let cluster = open_probed(options(&wrecker.from), wrecker.probe()).await.expect("opened");
    for number in 0..8 {
        cluster.propose(add_user(number)).await.expect("applied");
        wrecker.acknowledged.store(number + 1, Ordering::SeqCst);
        if number == 2 {
            cluster.snapshot().await.expect("taken");
        }
        // From here on, entries go to the write-ahead log and snapshots into files.
        if number == 3 {
            cluster.propose(finish_upgrade()).await.expect("applied");
        }
        if number == 5 {
            cluster.snapshot().await.expect("taken");
        }
    }
    cluster.shutdown().await.expect("closed");
    let wrecks = wrecker.wrecks();
    assert!(wrecks.len() > 40, "every step of every write: {}", wrecks.len());
    for wreck in wrecks {
        let place = format!("{:?} after {} users", wreck.step, wreck.acknowledged);
        let opened = Cluster::open(options(&wreck.dir)).await;
        let cluster = opened.unwrap_or_else(|error| panic!("{place}: {error}"));
        let users = cluster.state().user_count() as u64;
        // The proposal that was under way may be in the store or not.
        assert!((wreck.acknowledged..=wreck.acknowledged + 1).contains(&users), "{place}: {users}");
        cluster.propose(add_user(1000)).await.expect("goes on");
        cluster.shutdown().await.expect("closed");
        std::fs::remove_dir_all(wreck.dir).expect("removed");
    }
}

/// The content of a store, as far as the tests need it.
#[derive(Clone, Debug, PartialEq)]
struct Content {
    vote: Option<Vote>,
    purged: Option<LogId>,
    log: Vec<LogId>,
    snapshot: Option<u64>,
}

fn content(storage: &Storage, recovered: &RecoveredStore) -> Content {
    let from = recovered.purged.map_or(0, |purged| purged.index + 1);
    let log = storage.reader().entries(from, u64::MAX).expect("readable");
    Content {
        vote: recovered.vote,
        purged: recovered.purged,
        log: log.iter().map(|entry| entry.log_id()).collect(),
        snapshot: recovered.snapshot.as_ref().map(|record| record.generation),
    }
}

fn reopened(dir: &Path) -> Content {
    let (storage, recovered) = storage::open(dir, Some(1)).expect("opens");
    content(&storage, &recovered)
}

fn append(storage: &mut Storage, term: u64, indexes: std::ops::Range<u64>) {
    for index in indexes {
        storage.append(&entry(term, index)).expect("appended");
    }
    block_on(storage.commit()).expect("durable");
}

/// Appends to the write-ahead log, which takes no group before the first commit.
fn append_ahead(storage: &mut Storage, term: u64, indexes: std::ops::Range<u64>) {
    block_on(storage.commit()).expect("durable");
    for index in indexes {
        storage.append(&entry_in(Format::NEWEST, term, index)).expect("appended");
    }
    block_on(storage.commit()).expect("durable");
}

fn put_snapshot(storage: &mut Storage, generation: u64, last: LogId) {
    let bytes = vec![generation as u8; 100];
    storage.put_chunk(generation, 0, &bytes).expect("written");
    block_on(storage.commit()).expect("durable");
    let meta =
        SnapshotMeta { last_log_id: Some(last), last_membership: StoredMembership::default() };
    let record =
        SnapshotRecord { generation, meta, bytes: 100, chunks: 1, crc: crc32fast::hash(&bytes) };
    storage.put_snapshot(&record).expect("written");
    block_on(storage.commit()).expect("durable");
}

fn purge(storage: &mut Storage, upto: LogId) {
    storage.put_purged(upto).expect("written");
    block_on(storage.commit()).expect("durable");
    while storage.remove_blocks(2).expect("removed") {}
    block_on(storage.commit()).expect("durable");
}

/// Makes every kind of change, in turn. After a crash at any step the store has the content from
/// before the change or from after it, and never looks rolled back.
#[test]
fn a_crash_leaves_the_store_before_the_change_or_after_it() {
    type Change = fn(&mut Storage);
    let changes: [(&str, Change); 12] = [
        ("append", |storage| append(storage, 1, 0..10)),
        ("append again", |storage| append(storage, 1, 10..15)),
        ("vote", |storage| {
            storage.put_vote(Vote::new(2, 7)).expect("written");
            block_on(storage.commit()).expect("durable");
        }),
        ("truncate within a block", |storage| {
            block_on(storage.truncate(Some(log_id(1, 1, 12)))).expect("truncated");
        }),
        ("append in a later term", |storage| append(storage, 2, 13..20)),
        ("write ahead", |storage| append_ahead(storage, 2, 20..25)),
        ("truncate across blocks", |storage| {
            block_on(storage.truncate(Some(log_id(1, 1, 7)))).expect("truncated");
        }),
        ("append shorter", |storage| append(storage, 3, 8..12)),
        ("snapshot", |storage| put_snapshot(storage, 1, log_id(3, 1, 11))),
        ("purge", |storage| purge(storage, log_id(3, 1, 9))),
        ("newer snapshot", |storage| put_snapshot(storage, 2, log_id(4, 1, 30))),
        ("purge beyond the end", |storage| purge(storage, log_id(4, 1, 30))),
    ];
    let dir = tempfile::tempdir().expect("a directory");
    let wrecker = Wrecker::new(dir.path());
    storage::create(&wrecker.from, 1, None).expect("created");
    let mut before = reopened(&wrecker.from);
    for (name, change) in changes {
        let (mut storage, _) = storage::open(&wrecker.from, Some(1)).expect("opens");
        storage.set_probe(wrecker.probe());
        change(&mut storage);
        drop(storage);
        let after = reopened(&wrecker.from);
        let wrecks = wrecker.wrecks();
        assert!(wrecks.len() >= 4, "{name}");
        for wreck in wrecks {
            let found = reopened(&wreck.dir);
            assert!(found == before || found == after, "{name}, {:?}: {found:?}", wreck.step);
            if wreck.step >= WriteStep::Flushed && name.starts_with("append") {
                assert_eq!(found, after, "{name}, {:?}", wreck.step);
            }
            std::fs::remove_dir_all(wreck.dir).expect("removed");
        }
        before = after;
    }
    let (mut storage, _) = storage::open(&wrecker.from, Some(1)).expect("opens");
    append(&mut storage, 5, 31..33);
    drop(storage);
    let end = reopened(&wrecker.from);
    assert_eq!(end.log, [log_id(5, 1, 31), log_id(5, 1, 32)]);
    assert_eq!((end.vote, end.snapshot), (Some(Vote::new(2, 7)), Some(2)));
}

/// A store whose log has one entry in each block up to 100, and the others in one block. It is purged through 102.
fn purged_store(dir: &Path) -> Storage {
    storage::create(dir, 1, None).expect("created");
    let (mut storage, _) = storage::open(dir, Some(1)).expect("opens");
    for index in 0..100 {
        storage.append(&entry_in(Format::NEWEST, 1, index)).expect("appended");
        block_on(storage.commit()).expect("durable");
    }
    append_ahead(&mut storage, 1, 100..105);
    storage.put_vote(Vote::new(1, 1)).expect("written");
    put_snapshot(&mut storage, 1, log_id(1, 1, 103));
    storage.put_purged(log_id(1, 1, 102)).expect("written");
    block_on(storage.commit()).expect("durable");
    storage
}

fn begin_rewrite(storage: &mut Storage) -> Rewrite {
    let mut rewrite = storage.reader().prepare_rewrite(7).expect("prepared");
    block_on(rewrite.begin(storage)).expect("begun");
    rewrite
}

/// The files below `dir` that have the user whom entry `index` adds.
fn files_with_user(dir: &Path, index: u64) -> Vec<PathBuf> {
    let name = format!("user-{index}");
    let has_name = |path: &PathBuf| {
        String::from_utf8_lossy(&fs::read(path).expect("readable")).contains(&name)
    };
    files(dir).into_iter().filter(has_name).collect()
}

#[test]
fn crash_at_any_step_of_a_rewrite_loses_nothing() {
    let dir = tempfile::tempdir().expect("a directory");
    let wrecker = Wrecker::new(dir.path());
    let mut storage = purged_store(&wrecker.from);
    assert_eq!(
        files_with_user(&wrecker.from, 102).len(),
        2,
        "the database and the write-ahead log"
    );
    let mut end = 105;
    wrecker.acknowledged.store(end, Ordering::SeqCst);
    let mut append_one = |storage: &mut Storage| {
        storage.append(&entry_in(Format::NEWEST, 1, end)).expect("appended");
        block_on(storage.commit()).expect("durable");
        end += 1;
        wrecker.acknowledged.store(end, Ordering::SeqCst);
    };
    storage.set_probe(wrecker.probe());
    let mut rewrite = begin_rewrite(&mut storage);
    let result = loop {
        append_one(&mut storage);
        if let RewriteProgress::Ended(result) = block_on(rewrite.step(&mut storage)).expect("works")
        {
            break result;
        }
    };
    result.expect("swapped");
    append_one(&mut storage);
    storage.reader().remove_unused_databases().expect("removed");
    for purged in [99, 102] {
        assert_eq!(files_with_user(&wrecker.from, purged), [] as [PathBuf; 0]);
    }
    drop((storage, rewrite));

    let wrecks = wrecker.wrecks();
    for step in [WriteStep::Cleared, WriteStep::Copied, WriteStep::MovedAside, WriteStep::Swapped] {
        assert!(wrecks.iter().any(|wreck| wreck.step == step), "{step:?}");
    }
    let mut is_swapped = false;
    for Wreck { step, dir, acknowledged } in wrecks {
        is_swapped |= step == WriteStep::Swapped;
        let (storage, recovered) = storage::open(&dir, Some(1)).expect("opens");
        let found = content(&storage, &recovered);
        let expected = |end| Content {
            vote: Some(Vote::new(1, 1)),
            purged: Some(log_id(1, 1, 102)),
            log: (103..end).map(|index| log_id(1, 1, index)).collect(),
            snapshot: Some(1),
        };
        assert!(
            found == expected(acknowledged) || found == expected(acknowledged + 1),
            "{step:?}: {found:?}"
        );
        assert_eq!(recovered.rewritten, if is_swapped { 7 } else { 0 }, "{step:?}");
        assert!(
            !dir.join("raft/sled.old").exists() && !dir.join("raft/sled.new").exists(),
            "{step:?}"
        );
    }
}

#[test]
fn truncation_ends_a_rewrite_and_the_store_goes_on() {
    let dir = tempfile::tempdir().expect("a directory");
    let mut storage = purged_store(dir.path());
    let mut rewrite = begin_rewrite(&mut storage);
    assert!(matches!(block_on(rewrite.step(&mut storage)), Ok(RewriteProgress::Copying)));
    block_on(storage.truncate(Some(log_id(1, 1, 103)))).expect("truncated");
    assert!(matches!(block_on(rewrite.step(&mut storage)), Ok(RewriteProgress::Ended(Err(_)))));
    append(&mut storage, 2, 104..105);
    drop((storage, rewrite));
    assert_eq!(reopened(dir.path()).log, [log_id(1, 1, 103), log_id(2, 1, 104)]);
}

#[test]
fn an_entry_that_would_leave_a_gap_is_refused() {
    let dir = tempfile::tempdir().expect("a directory");
    storage::create(dir.path(), 1, Some(&entry(1, 0))).expect("created");
    let (mut storage, _) = storage::open(dir.path(), Some(1)).expect("opens");
    assert!(storage.append(&entry(1, 2)).is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_store_that_was_not_finished_is_not_taken_for_one() {
    let dir = tempfile::tempdir().expect("a directory");
    let whole = dir.path().join("whole");
    storage::create(&whole, 1, None).expect("created");
    let half = dir.path().join("half");
    copy_dir(&whole.join("raft"), &half.join("raft.new"));
    assert!(matches!(Cluster::open(options(&half)).await, Err(OpenError::Missing(_))));
    let cluster = Cluster::create(options(&half), "a:1".into()).await.expect("created");
    assert!(!half.join("raft.new").exists());
    cluster.propose(add_user(1)).await.expect("applied");
    cluster.shutdown().await.expect("closed");
    let again = Cluster::create(options(&half), "a:1".into()).await;
    assert!(matches!(again, Err(OpenError::Exists(_))));
}

#[test]
fn purge_removes_the_blocks_that_hold_only_purged_entries() {
    let dir = tempfile::tempdir().expect("a directory");
    storage::create(dir.path(), 1, None).expect("created");
    let (mut storage, _) = storage::open(dir.path(), Some(1)).expect("opens");
    append(&mut storage, 1, 0..5);
    append(&mut storage, 1, 5..9);
    storage.put_purged(log_id(1, 1, 6)).expect("written");
    while storage.remove_blocks(2).expect("removed") {}
    let left = storage.reader().entries(0, u64::MAX).expect("readable");
    assert_eq!(left.len(), 4);
}

/// A former leader votes for its successor, hears that it has won, and drops its own uncommitted entries.
#[tokio::test(flavor = "multi_thread")]
async fn crash_during_truncation_after_election_is_no_rollback() {
    let dir = tempfile::tempdir().expect("a directory");
    let wrecker = Wrecker::new(dir.path());
    storage::create(&wrecker.from, 1, None).expect("created");
    let (mut storage, recovered) = storage::open(&wrecker.from, Some(1)).expect("opens");
    storage.set_probe(wrecker.probe());
    let disk = group_commit::start(storage, &recovered).expect("a thread");
    disk.append((0..10).map(|index| entry(1, index)).collect()).await.expect("written");
    disk.call(|done| StoreRequest::Vote { vote: Vote::new(2, 7), done }).await.expect("written");
    disk.progress().set_elected(Vote::new_committed(2, 7));
    let after = Some(log_id(1, 1, 4));
    disk.call(|done| StoreRequest::Truncate { after, done }).await.expect("truncated");
    disk.call(|done| StoreRequest::Close { done }).await.expect("closed");

    let wrecks = wrecker.wrecks();
    assert!(wrecks.iter().any(|wreck| wreck.step == WriteStep::Lowered));
    for wreck in wrecks {
        let error = storage::open(&wreck.dir, Some(1)).err();
        assert!(error.is_none(), "{:?}: {error:?}", wreck.step);
    }
}
