//! Writes folders as nodes do, damages them, and restores.

use std::fs;
use std::path::{Path, PathBuf};

use proptest::prelude::*;
use tempfile::TempDir;
use watchword_base::clock::rfc3339;
use watchword_core::command::{ChangeSettings, CloseGap, EnableFeature, Recover, SignHistory};
use watchword_core::format::{FEATURE_LEVEL, Format};
use watchword_core::gap::{Gap, GapCause};
use watchword_core::history::record::SignedDigest;
use watchword_core::time::Timestamp;
use watchword_core::{Command, Entry, State};
use watchword_keys::RecoveryKey;

use crate::backup_file::{self, Origin};
use crate::journal::{Encoder, JournalHeader, JournalKey, JournalKeys, Mark, Position};
use crate::proof::Proof;
use crate::{FileKind, FileName, Inventory, ReplayLimit, Replayed, RestoreError};

const CLUSTER: &str = "0a1b2c3d-0000-0000-0000-000000000000";
const START_MS: u64 = 1_800_000_000_000;

/// The log of a cluster, with the state after each entry.
#[derive(Clone)]
struct Log {
    entries: Vec<Entry>,
    states: Vec<State>,
    key: RecoveryKey,
    earlier_key: Option<RecoveryKey>,
    cluster: String,
}

impl Log {
    fn with(entries: usize) -> Self {
        let mut log = Self {
            entries: Vec::new(),
            states: Vec::new(),
            key: RecoveryKey::generate().expect("a key"),
            earlier_key: None,
            cluster: CLUSTER.to_owned(),
        };
        log.add(EnableFeature { level: FEATURE_LEVEL }.into());
        log.grow(entries, 0);
        log
    }

    /// Adds entries that each make a record, which differs by `branch`.
    fn grow(&mut self, entries: usize, branch: u8) {
        for _ in 0..entries {
            let records = self.states.last().expect("a state").history().next();
            let signatures = vec![(1, [branch].into())];
            let signed = SignedDigest { records, digest: Default::default(), signatures };
            self.add(SignHistory(signed).into());
        }
    }

    fn add(&mut self, command: Command) {
        let last = self.entries.last().map(|entry| entry.time);
        self.add_at(last.map_or(Timestamp(START_MS), |time| time.plus_ms(1000)), command);
    }

    fn add_at(&mut self, time: Timestamp, command: Command) {
        let index = self.entries.len() as u64;
        let entry = Entry { time, command };
        let mut state = self.states.last().cloned().unwrap_or_default();
        state.apply(index, &entry);
        state.take_records();
        self.entries.push(entry);
        self.states.push(state);
    }

    /// Continues alone, with a gap that ends five seconds after the last entry.
    fn recover(&mut self, is_long: bool) {
        let last_known = self.states.last().expect("a state").time();
        let noticed = last_known.plus_ms(5000);
        let gap = Gap {
            cause: GapCause::Restore,
            last_known,
            stopped_at: (!is_long).then_some(noticed),
            noticed,
            doubts: Vec::new(),
            source: "a test".into(),
        };
        self.add_at(noticed, Recover { node: 1 }.into());
        self.add(CloseGap { node: 1, gap }.into());
    }

    fn branch_at(&self, index: usize) -> Self {
        let mut branch = self.clone();
        branch.entries.truncate(index + 1);
        branch.states.truncate(index + 1);
        branch
    }

    fn digest(&self, index: u64) -> [u8; 32] {
        self.states[index as usize].digest().expect("encodes")
    }

    fn mark(&self, index: usize) -> Mark {
        let position = Position::of(index as u64, &self.states[index]);
        Mark { position, complete_until: position.time }
    }

    fn base(&self, folder: &Path, node: u64, index: usize) -> PathBuf {
        let state = &self.states[index];
        let origin = Origin {
            cluster: self.cluster.clone(),
            created: rfc3339(state.time()),
            index: index as u64,
        };
        let bytes =
            backup_file::write(origin, self.key.as_bytes(), b"keys", state).expect("a base");
        self.write(folder, FileName::new(FileKind::Base, &self.cluster, node, state.time()), &bytes)
    }

    /// A journal with a batch between each two of these `indexes`.
    fn journal(&self, folder: &Path, node: u64, indexes: &[usize]) -> PathBuf {
        let created = self.states[indexes[0]].time();
        let number = u32::from_be_bytes(watchword_base::random::bytes().expect("random"));
        let header = JournalHeader {
            cluster: self.cluster.clone(),
            node,
            created: rfc3339(created),
            number,
        };
        let key = JournalKey::derive(&self.key, &self.cluster).expect("a key");
        let keys =
            JournalKeys { data_keys: b"keys".to_vec().into(), earlier: self.earlier_key.clone() };
        let mut encoder =
            Encoder::begin(key, &header, &keys, self.mark(indexes[0])).expect("begun");
        for &[from, to] in indexes.array_windows() {
            let batch = &self.entries[from + 1..=to];
            let batch: Vec<_> =
                batch.iter().map(|it| it.encode(Format::NEWEST).expect("encodes")).collect();
            encoder.add_entries(from as u64 + 1, batch.iter().map(Vec::as_slice)).expect("sealed");
            encoder.add_mark(self.mark(to)).expect("sealed");
        }
        self.write(folder, header.file_name(), &encoder.take())
    }

    fn write(&self, folder: &Path, name: FileName, bytes: &[u8]) -> PathBuf {
        let path = folder.join(name.to_string());
        fs::write(&path, bytes).expect("written");
        path
    }

    fn replay(&self, folders: &[&Path], limit: ReplayLimit) -> Result<Replayed, RestoreError> {
        let paths: Vec<_> = folders.iter().map(|it| it.to_path_buf()).collect();
        let backups = Inventory::find(&paths, None)?.unlock(vec![self.key.clone()]);
        let mut numbers = Vec::new();
        let replayed = backups.replay(limit, &mut |records| {
            numbers.extend(records.iter().map(|record| record.number));
            Ok(())
        })?;
        if limit == ReplayLimit::End {
            let expected = replayed.saved_end.number..replayed.state.history().next();
            assert_eq!(numbers, Vec::from_iter(expected), "each record is made once");
        }
        Ok(replayed)
    }

    /// Restores, and checks that the result is a state that this log has had.
    fn restore(&self, folders: &[&Path]) -> Replayed {
        let replayed = self.replay(folders, ReplayLimit::End).expect("restored");
        assert_eq!(replayed.state.digest().expect("encodes"), self.digest(replayed.index));
        replayed
    }
}

fn folder() -> TempDir {
    TempDir::new().expect("a folder")
}

#[test]
fn journals_of_several_nodes_fill_each_others_holes() {
    let (log, one, two) = (Log::with(30), folder(), folder());
    log.base(one.path(), 1, 3);
    log.journal(one.path(), 1, &[0, 5, 10]);
    log.journal(one.path(), 1, &[20, 26, 30]);
    let alone = log.restore(&[one.path()]);
    assert_eq!((alone.index, alone.doubts.len()), (10, 1), "{:?}", alone.doubts);

    log.journal(two.path(), 2, &[7, 13, 22]);
    let both = log.restore(&[one.path(), two.path()]);
    assert_eq!((both.index, both.doubts), (30, vec![]));
    assert_eq!(both.complete_until, log.states[30].time());
}

#[test]
fn damaged_base_gives_way_to_the_one_before() {
    let (log, dir) = (Log::with(12), folder());
    log.base(dir.path(), 1, 2);
    let latest = log.base(dir.path(), 1, 9);
    let whole = fs::read(&latest).expect("read");
    fs::write(&latest, &whole[..whole.len() - 1]).expect("written");
    assert_eq!(log.restore(&[dir.path()]).doubts.len(), 1, "without a journal, it had more");
    log.journal(dir.path(), 1, &[0, 6, 12]);
    let replayed = log.restore(&[dir.path()]);
    assert_eq!((replayed.index, replayed.doubts.len(), replayed.notes.len()), (12, 0, 1));
}

#[test]
fn reverted_node_is_a_doubt_wherever_the_base_is() {
    for base in [2, 8, 20] {
        let (lost, dir) = (Log::with(12), folder());
        let mut log = lost.branch_at(5);
        log.grow(15, 1);
        log.base(dir.path(), 1, base);
        log.journal(dir.path(), 1, &[0, 5]);
        lost.journal(dir.path(), 1, &[5, 9, 12]);
        log.journal(dir.path(), 1, &[5, 11, 20]);
        let replayed = log.restore(&[dir.path()]);
        assert_eq!(replayed.index, 20);
        assert!(replayed.doubts.iter().any(|it| it.contains("reverted or cloned")), "base {base}");
    }
}

#[test]
fn other_branch_of_another_node_is_a_doubt() {
    let (lost, dir) = (Log::with(12), folder());
    let mut log = lost.branch_at(5);
    log.grow(15, 1);
    log.base(dir.path(), 1, 2);
    log.journal(dir.path(), 1, &[0, 20]);
    lost.journal(dir.path(), 2, &[0, 5, 12]);
    let replayed = log.restore(&[dir.path()]);
    assert_eq!((replayed.index, replayed.doubts.len()), (20, 1));
}

#[test]
fn replay_follows_a_recovery_and_names_what_that_has_lost() {
    // The last entry of the other node, the length of the gap, and the doubts and notes.
    for (last, is_long, expected) in [
        (5, false, (0, 0)),
        (6, false, (0, 1)),
        (8, false, (0, 1)),
        (9, false, (1, 0)),
        (10, true, (0, 1)),
        (11, true, (1, 0)),
    ] {
        let (lost, dir) = (Log::with(12), folder());
        let mut log = lost.branch_at(5);
        log.recover(is_long);
        log.grow(9, 1);
        log.base(dir.path(), 1, 2);
        log.journal(dir.path(), 1, &[0, 5]);
        log.journal(dir.path(), 1, &[5, 16]);
        lost.journal(dir.path(), 2, &[0, 4, last]);
        let replayed = log.restore(&[dir.path()]);
        assert_eq!(replayed.index, 16);
        assert_eq!((replayed.doubts.len(), replayed.notes.len()), expected, "{last}, {is_long}");
    }
}

#[test]
fn epoch_that_the_state_never_had_is_a_doubt() {
    let (first, dir) = (Log::with(5), folder());
    let mut log = first.clone();
    // The gap then ends an epoch that `first` never had.
    log.add(Recover { node: 1 }.into());
    log.recover(false);
    log.grow(9, 2);
    log.base(dir.path(), 1, 12);
    log.journal(dir.path(), 1, &[12, 17]);
    first.journal(dir.path(), 2, &[3, 5]);
    assert_eq!(log.restore(&[dir.path()]).doubts.len(), 1);
}

#[test]
fn no_flipped_bit_loses_entries_silently() {
    let (log, dir) = (Log::with(9), folder());
    log.base(dir.path(), 1, 4);
    log.journal(dir.path(), 1, &[0, 2]);
    let path = log.journal(dir.path(), 1, &[2, 5, 7, 9]);
    let mut torn = fs::read(&path).expect("read");
    torn.truncate(torn.len() - 3);
    fs::write(&path, &torn).expect("written");
    let whole = log.restore(&[dir.path()]).index;
    for at in 0..torn.len() {
        let mut flipped = torn.clone();
        flipped[at] ^= 1 << (at % 8);
        fs::write(&path, flipped).expect("written");
        let replayed = log.restore(&[dir.path()]);
        assert!(replayed.index == whole || !replayed.doubts.is_empty(), "byte {at}");
    }
}

#[test]
fn current_key_opens_everything_and_an_earlier_one_is_noticed() {
    let (old, dir) = (Log::with(12), folder());
    old.base(dir.path(), 1, 2);
    old.journal(dir.path(), 1, &[0, 6]);
    let key = RecoveryKey::generate().expect("a key");
    let new = Log { key, earlier_key: Some(old.key.clone()), ..old.clone() };
    let later = new.journal(dir.path(), 1, &[6, 12]);
    assert_eq!(new.restore(&[dir.path()]).index, 12);
    assert_eq!(old.restore(&[dir.path()]).locked, Some(later.canonicalize().expect("a path")));

    let stranger = Log { key: RecoveryKey::generate().expect("a key"), ..old };
    let error = stranger.replay(&[dir.path()], ReplayLimit::End).err().expect("refused");
    assert!(error.to_string().contains("incorrect recovery key"), "{error}");
}

#[test]
fn folder_of_two_clusters_needs_a_file_and_an_empty_one_is_named() {
    let (log, dir) = (Log::with(6), folder());
    let empty = log.replay(&[dir.path()], ReplayLimit::End).err().expect("refused");
    assert!(empty.to_string().contains("check that it is mounted"), "{empty}");
    let base = log.base(dir.path(), 1, 2);
    log.journal(dir.path(), 1, &[0, 6]);
    let other = Log { cluster: CLUSTER.replace('a', "f"), ..Log::with(9) };
    other.base(dir.path(), 1, 9);
    let error = log.replay(&[dir.path()], ReplayLimit::End).err().expect("refused");
    assert!(matches!(error, RestoreError::SeveralClusters(_)), "{error}");
    assert_eq!(log.restore(&[&base]).index, 6);
}

#[test]
fn replay_stops_at_any_time() {
    let (log, dir) = (Log::with(12), folder());
    log.base(dir.path(), 1, 2);
    log.base(dir.path(), 1, 8);
    log.journal(dir.path(), 1, &[0, 5]);
    log.journal(dir.path(), 1, &[5, 10, 12]);
    for index in 3..=12 {
        let until = ReplayLimit::Time(Timestamp(START_MS + index * 1000 + 500));
        let replayed = log.replay(&[dir.path()], until).expect("restored");
        assert_eq!(
            (replayed.index, replayed.state.digest().expect("encodes")),
            (index, log.digest(index))
        );
    }
    let early = log.replay(&[dir.path()], ReplayLimit::Time(Timestamp(START_MS)));
    assert!(matches!(early, Err(RestoreError::TooEarly { .. })));
}

#[test]
fn proof_fails_if_the_journal_lacks_or_changes_an_entry() {
    let (log, dir) = (Log::with(12), folder());
    let proof = Proof {
        previous: Some(log.base(dir.path(), 1, 2)),
        base: log.base(dir.path(), 1, 9),
        digest: log.digest(9),
        key: log.key.as_bytes().to_vec().into(),
    };
    log.journal(dir.path(), 1, &[0, 5]);
    assert!(proof.run().expect_err("no proof").contains("ends at log entry 5"));

    let mut changed = log.clone();
    let changes = vec![("totp.window_steps".into(), None)];
    changed.entries[7].command =
        ChangeSettings { by: "x".into(), if_revision: None, changes }.into();
    let wrong = changed.journal(dir.path(), 1, &[5, 12]);
    assert!(proof.run().expect_err("no proof").contains("another state"));
    assert!(log.replay(&[dir.path()], ReplayLimit::End).expect("restored").index >= 9);

    fs::remove_file(wrong).expect("removed");
    log.journal(dir.path(), 1, &[5, 12]);
    assert_eq!(proof.run(), Ok(()));
}

#[test]
fn torn_end_costs_only_its_last_batch() {
    let (log, dir) = (Log::with(6), folder());
    log.base(dir.path(), 1, 1);
    let path = log.journal(dir.path(), 1, &[0, 2, 4, 6]);
    let whole = fs::read(&path).expect("read");
    let mut reached = 1;
    for length in (whole.len() / 2..=whole.len()).step_by(7) {
        for zeros in [0, 600] {
            fs::write(&path, [&whole[..length], &vec![0; zeros]].concat()).expect("written");
            let replayed = log.restore(&[dir.path()]);
            assert_eq!(replayed.doubts, Vec::<String>::new(), "{length} bytes and {zeros} zeros");
            assert!(replayed.index >= reached);
            reached = replayed.index;
        }
    }
    assert_eq!(reached, 6);
}

#[test]
fn changed_journal_never_gives_a_wrong_state_or_hides_a_loss() {
    let (log, dir) = (Log::with(9), folder());
    log.base(dir.path(), 1, 1);
    let path = log.journal(dir.path(), 1, &[0, 2, 4, 6, 9]);
    let whole = fs::read(&path).expect("read");
    proptest!(|(
        bytes in prop::collection::vec(any::<u8>(), 0..40),
        [at, from] in any::<[prop::sample::Index; 2]>(),
        (replaced, moved) in (0..300_usize, 0..300_usize),
    )| {
        let (at, from) = (at.index(whole.len()), from.index(whole.len()));
        let moved = &whole[from..(from + moved).min(whole.len())];
        let behind = (at + replaced).min(whole.len());
        fs::write(&path, [&whole[..at], moved, &bytes, &whole[behind..]].concat()).expect("written");
        let replayed = log.restore(&[dir.path()]);
        // The gap begins no later than the first entry that is lost.
        prop_assert!(replayed.complete_until <= log.states[replayed.index as usize].time());
    });
}
