//! An erasure hides the records about one person, and weakens the proof of no other.
//!
//! A real state makes the records here. A forger writes other files, with the right checksums.

use std::collections::BTreeSet;
use std::fs;
use std::ops::ControlFlow;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use watchword_archive::{Archive, EraseOutcome, Files, Order, Record, Verification};
use watchword_core::access::actor::Actor;
use watchword_core::command::{
    AddUser, AdvanceMeasuredTime, BlockUser, Change, EnableFeature, ErasePerson, SignHistory,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::history::Digest;
use watchword_core::history::proof::Erasures;
use watchword_core::history::record::{self, SignedDigest};
use watchword_core::history::tombstone::TombstoneKey;
use watchword_core::id::{RequestId, UserId};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Entry, State};

/// The feature level of release 06e0438.
const RELEASED: u32 = 2;
const JOHANNA: u8 = 1;
const KIMBERLY: u8 = 2;

/// A state, and all records as it has made them.
struct Log {
    state: State,
    records: Vec<Record>,
    index: u8,
    day: u64,
}

impl Log {
    /// Records 1 and 3 are about Johanna; 0, 2 and 4 about Kimberly.
    fn at_level(level: u32) -> Self {
        let mut log = Self { state: State::default(), records: Vec::new(), index: 0, day: 20_000 };
        log.apply(EnableFeature { level }.into());
        log.add(KIMBERLY, "kimberly");
        log.add(JOHANNA, "johanna");
        [KIMBERLY, JOHANNA, KIMBERLY].into_iter().for_each(|user| log.block(user));
        log
    }

    fn apply(&mut self, command: Command) {
        self.index += 1;
        let entry = Entry { time: Timestamp(self.day * DAY_MS), command };
        assert_eq!(self.state.apply(self.index.into(), &entry), Applied::Done);
        let made = self.state.take_records().into_iter();
        self.records
            .extend(made.map(|it| Record { begins_segment: it.begins_segment, bytes: it.bytes }));
    }

    fn pass_days(&mut self, days: u64) {
        for _ in 0..days {
            self.day += 1;
            let time = Timestamp(self.day * DAY_MS);
            let entry = Entry { time, command: AdvanceMeasuredTime { to: time }.into() };
            assert_eq!(self.state.apply(self.index.into(), &entry), Applied::Done);
        }
    }

    fn change(&mut self, command: Command) {
        let (request, command) = (RequestId([self.index; 16]), Box::new(command));
        let actor = Actor::Local { node: 1, name: "root".into() };
        self.apply(
            Change {
                request,
                since: 0,
                actor,
                from: "".into(),
                command,
                origin: Default::default(),
                file: None,
                job: None,
                ticket: None,
            }
            .into(),
        );
    }

    fn add(&mut self, user: u8, name: &str) {
        let (id, name) = (UserId([user; 16]), UserName::canonical(name).expect("a name"));
        let (aliases, profile, password, devices) = Default::default();
        self.change(
            AddUser { id, name, aliases, profile, password, devices, enabled: true }.into(),
        );
    }

    fn block(&mut self, user: u8) {
        let (user, reason, by) = (UserId([user; 16]), "lost".into(), "root".into());
        self.change(BlockUser { user, reason, by, for_ms: None }.into());
    }

    fn sign(&mut self) {
        let (records, digest) = (self.state.history().next(), self.state.history().digest());
        self.apply(SignHistory(SignedDigest { records, digest, signatures: Vec::new() }).into());
    }

    /// Erases on the next day, so that the file is complete at each feature level.
    fn erase(&mut self, user: u8) {
        self.day += 1;
        self.change(ErasePerson { user: UserId([user; 16]) }.into());
    }

    fn erasures(&self, key: &[u8]) -> Erasures {
        self.state.erasures(|_| Some(TombstoneKey::of_authority(key))).expect("there is a key")
    }

    /// Does what a node does with `archive`, until nothing is left or it must wait.
    fn erase_in(&self, archive: &Archive, user: u8, key: &[u8]) -> EraseOutcome {
        let (segments, erasures) = (self.state.history().marks().0, self.erasures(key));
        loop {
            match archive.erase(user.into(), &segments, &erasures).expect("erased") {
                EraseOutcome::Some => {}
                end => return end,
            }
        }
    }

    /// The records of a node that has erased `user`, and seals with `key`.
    fn without(&self, user: u8, key: &[u8]) -> Vec<Record> {
        let archive = holding(&self.records);
        assert_eq!(self.erase_in(&archive, user, key), EraseOutcome::All);
        archive.read(0, usize::MAX).expect("readable")
    }

    /// The records of a node of 06e0438 that has erased those with these numbers.
    fn erased_as_released(&self, numbers: &[usize]) -> Vec<Record> {
        let (mut records, mut digest) = (self.records.clone(), Digest::default());
        for (number, record) in records.iter_mut().enumerate() {
            digest = digest.after(&record.bytes);
            if numbers.contains(&number) {
                let length = record.bytes.len();
                record.bytes = [&b"\0gone"[..], &digest.0].concat();
                record.bytes.resize(length, 0);
            }
        }
        records
    }

    fn verify(&self, records: &[Record]) -> Verification {
        let (segments, end) = self.state.history().marks();
        holding(records).verify((&segments, end), &self.erasures(b"ours"), &|_| true)
    }

    fn is_flawed(&self, records: &[Record]) -> bool {
        !self.verify(records).defects.is_empty()
    }
}

fn keys(bytes: &[u8], keys: &mut Vec<u64>) {
    let person = record::Record::decode(bytes).ok().and_then(|record| record.person());
    keys.extend(person.map(|UserId([first, ..])| u64::from(first)));
}

fn holding(records: &[Record]) -> Archive {
    let archive = Archive::open(Files::Memory(Default::default()), keys).expect("opens");
    archive.append(0, records.iter().map(Record::borrowed)).expect("appended");
    archive
}

fn names(bytes: &[u8], name: &str) -> bool {
    bytes.windows(name.len()).any(|part| part == name.as_bytes())
}

/// The same records, but for one bit in the middle or at the end of one.
fn altered(records: &[Record], number: usize, is_at_end: bool) -> Vec<Record> {
    let mut records = records.to_vec();
    let bytes = &mut records[number].bytes;
    let at = if is_at_end { bytes.len() - 1 } else { 25 };
    bytes[at] ^= 1;
    records
}

/// Histories in which Johanna is erased: of today, of a mixed cluster, and from before an upgrade.
fn histories() -> [(&'static str, Log); 3] {
    let mut upgraded = Log::at_level(RELEASED);
    upgraded.change(EnableFeature { level: FEATURE_LEVEL }.into());
    upgraded.block(JOHANNA);
    let (today, mixed) = (Log::at_level(FEATURE_LEVEL), Log::at_level(RELEASED));
    [("today", today), ("mixed", mixed), ("upgraded", upgraded)].map(|(name, mut log)| {
        log.erase(JOHANNA);
        (name, log)
    })
}

#[test]
fn an_erasure_weakens_the_proof_of_no_other_record() {
    for (name, log) in histories() {
        let records = log.without(JOHANNA, b"ours");
        assert!(!records.iter().any(|record| names(&record.bytes, "johanna")), "{name}");
        let gone = log.records.iter().filter(|record| names(&record.bytes, "johanna")).count();
        let Verification { defects, proved } = log.verify(&records);
        assert_eq!((defects, proved.unproved), (vec![], vec![]), "{name}");
        assert_eq!(proved.erased, gone as u64, "{name}");
        for number in 0..records.len() {
            for is_at_end in [false, true] {
                let forged = altered(&records, number, is_at_end);
                assert!(log.is_flawed(&forged), "{name}: record {number}, {is_at_end}");
            }
        }
    }
}

#[test]
fn no_record_passes_as_erased_without_an_erasure_in_the_log() {
    for ((name, log), (_, mut workshop)) in histories().into_iter().zip(histories()) {
        // The forger knows how tombstones are made, but lacks the nodes' key.
        workshop.erase(KIMBERLY);
        let mut forged = log.records.clone();
        forged[2] = workshop.without(KIMBERLY, b"theirs").remove(2);
        assert!(log.is_flawed(&forged), "{name}");
        let found = log.verify(&log.erased_as_released(&[2]));
        match name {
            // A node of the release may have done this, so it is no flaw. But nor is it proved.
            "mixed" => assert_eq!(found.proved.unproved.first(), Some(&(0..3))),
            _ => assert!(!found.defects.is_empty(), "{name}: {found:?}"),
        }
    }
    let log = Log::at_level(RELEASED);
    assert!(log.is_flawed(&log.erased_as_released(&[2])), "nobody was erased");
}

#[test]
fn what_the_release_has_erased_is_proved_as_far_as_signatures_reach() {
    let mut log = Log::at_level(RELEASED);
    log.sign();
    [KIMBERLY, JOHANNA, KIMBERLY].into_iter().for_each(|user| log.block(user));
    log.erase(JOHANNA);
    for is_upgraded in [false, true] {
        if is_upgraded {
            log.change(EnableFeature { level: FEATURE_LEVEL }.into());
        }
        let records = log.erased_as_released(&[1, 3, 7]);
        let Verification { defects, proved } = log.verify(&records);
        assert_eq!((defects, proved.unproved), (vec![], vec![0..2, 2..4, 5..8]));
        // The first is signed, and the second has no tombstone behind it.
        assert!([4, 8].into_iter().all(|number| log.is_flawed(&altered(&records, number, true))));
    }
}

#[test]
fn an_erasure_does_not_wait_for_the_next_day_once_the_upgrade_is_finished() {
    for (level, outcome) in [(RELEASED, EraseOutcome::Waiting), (FEATURE_LEVEL, EraseOutcome::All)]
    {
        let mut log = Log::at_level(level);
        log.change(ErasePerson { user: UserId([JOHANNA; 16]) }.into());
        assert_eq!(log.erase_in(&holding(&log.records), JOHANNA, b"ours"), outcome);
    }
}

#[test]
fn each_record_about_a_person_has_a_salt_of_its_own() {
    let log = Log::at_level(FEATURE_LEVEL);
    let salts = log.records.iter().map(|record| record.bytes.last_chunk::<16>());
    let salts: BTreeSet<_> = salts.collect();
    assert_eq!(salts.len(), log.records.len());
}

#[test]
fn an_erased_file_stays_so_and_is_indexed_anew() {
    let folder = tempfile::tempdir().expect("a folder");
    let open = || Archive::open(Files::Folder(folder.path().to_owned()), keys).expect("opens");
    let (mut log, archive) = (Log::at_level(FEATURE_LEVEL), open());
    log.erase(JOHANNA);
    archive.append(0, log.records.clone()).expect("appended");
    archive.sync().expect("synced");
    while archive.tidy().expect("tidy") {}
    assert_eq!(log.erase_in(&archive, JOHANNA, b"ours"), EraseOutcome::All);
    assert!(archive.tidy().expect("tidy"));
    drop(archive);
    let unfinished = folder.path().join("00000000000000000000.segment.unfinished");
    fs::write(&unfinished, "half").expect("written");
    let (archive, mut found) = (open(), Vec::new());
    for user in [JOHANNA, KIMBERLY] {
        let see = |number, _: &[u8]| {
            found.push(number);
            ControlFlow::Continue(())
        };
        archive.visit(0..u64::MAX, Order::OldestFirst, Some(user.into()), see).expect("readable");
    }
    assert_eq!(found, [0, 2, 4]);
    assert!(!unfinished.exists());
}

#[test]
fn the_last_segment_is_removed_although_no_other_has_begun() {
    let folder = tempfile::tempdir().expect("a folder");
    let open = || Archive::open(Files::Folder(folder.path().to_owned()), keys).expect("opens");
    let (mut log, archive) = (Log::at_level(FEATURE_LEVEL), open());
    archive.append(0, log.records.clone()).expect("appended");
    archive.end_segment(5).and_then(|()| archive.remove_before(5)).expect("removed");
    archive.close().expect("closed");
    let archive = open();
    assert_eq!((archive.segments().expect("readable"), archive.end()), (vec![], 5));
    log.pass_days(402);
    log.block(KIMBERLY);
    archive.append(5, log.records.drain(5..)).expect("appended");
    let (segments, end) = log.state.history().marks();
    let found = archive.verify((&segments, end), &Erasures::default(), &|_| true);
    assert_eq!(found, Verification::default());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn any_other_bytes_in_place_of_a_record_or_tombstone_are_a_flaw(
        (history, number, at, change) in (0..3usize, any::<Index>(), any::<Index>(), 1u8..),
        mark in select(vec![&b"\0hash"[..], b"\0gone", b"\x01", b"\x03", b""]),
        rest in prop::collection::vec(1u8.., 40..90),
    ) {
        let (_, log) = histories().into_iter().nth(history).expect("there are three");
        let records = log.without(JOHANNA, b"ours");
        let (mut changed, mut replaced) = (records.clone(), records);
        *at.get_mut(&mut number.get_mut(&mut changed).bytes) ^= change;
        number.get_mut(&mut replaced).bytes = [mark, rest.as_slice()].concat();
        prop_assert!(log.is_flawed(&changed) && log.is_flawed(&replaced));
    }
}
