//! Records are found by their keys: with indexes, without, and with damaged ones.

use std::fs;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};

use proptest::prelude::*;
use watchword_archive::{Archive, Files, Memory, Order};

use crate::common::{append, keys, open, record};

const ORDERS: [Order; 2] = [Order::OldestFirst, Order::NewestFirst];

/// The first records in `numbers` that have the key, as the archive finds them.
fn found(archive: &Archive, numbers: Range<u64>, order: Order, key: u64, most: usize) -> Vec<u64> {
    let mut found = Vec::new();
    let visited = archive.visit(numbers, order, Some(key), |number, bytes| {
        assert!(bytes == record(number).bytes, "record {number} is another one");
        found.push(number);
        if found.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    visited.expect("readable");
    found
}

/// What it should find.
fn expected(numbers: Range<u64>, order: Order, key: u64, most: usize) -> Vec<u64> {
    let has_key = |number: &u64| {
        let mut found = Vec::new();
        keys(&record(*number).bytes, &mut found);
        found.contains(&key)
    };
    let mut all: Vec<u64> = numbers.filter(has_key).collect();
    if order == Order::NewestFirst {
        all.reverse();
    }
    all.truncate(most);
    all
}

fn check(archive: &Archive, end: u64) {
    for order in ORDERS {
        for key in [0, 1, 13, 100, 101, 1000, 1999, 2000, 5 << 40, 77_777] {
            let found = found(archive, 0..u64::MAX, order, key, usize::MAX);
            assert_eq!(found, expected(0..end, order, key, usize::MAX), "{key}, {order:?}");
        }
    }
}

fn tidy(archive: &Archive) -> usize {
    std::iter::from_fn(|| archive.tidy().expect("tidied").then_some(())).count()
}

fn indexes(folder: &Path) -> Vec<PathBuf> {
    let files =
        fs::read_dir(folder).expect("readable").map(|entry| entry.expect("an entry").path());
    let mut files: Vec<PathBuf> = files
        .filter(|path| path.extension().is_some_and(|extension| extension == "index"))
        .collect();
    files.sort();
    files
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn a_search_finds_what_has_the_key(
        end in 1u64..300,
        tidied in 0u64..300,
        numbers in (0u64..300, 0u64..300),
        key in prop_oneof![0u64..17, 100u64..106, 1998u64..2001],
        most in 1usize..50,
    ) {
        let archive = open(&Files::Memory(Memory::default()));
        append(&archive, 0..tidied.min(end));
        tidy(&archive);
        append(&archive, 0..end);
        let numbers = numbers.0..numbers.1;
        for order in ORDERS {
            prop_assert_eq!(
                found(&archive, numbers.clone(), order, key, most),
                expected(numbers.start..numbers.end.min(end), order, key, most)
            );
        }
    }
}

#[test]
fn each_complete_file_gets_one_index() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = open(&Files::Folder(folder.path().to_owned()));
    append(&archive, 0..95);
    check(&archive, 95);
    assert_eq!(tidy(&archive), 4, "the fifth segment still grows");
    assert_eq!(tidy(&archive), 0);
    check(&archive, 95);
    drop(archive);
    let archive = open(&Files::Folder(folder.path().to_owned()));
    assert_eq!(tidy(&archive), 0, "they are still there");
}

#[test]
#[ignore = "slow"]
fn an_index_that_is_missing_or_damaged_is_made_again() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(folder.path().to_owned());
    let archive = open(&files);
    append(&archive, 0..45);
    tidy(&archive);
    let indexes = indexes(folder.path());
    let path = indexes.get(1).expect("two indexes");
    let whole = fs::read(path).expect("readable");
    for at in 0..whole.len() {
        let mut damaged = whole.clone();
        damaged[at] ^= 0x10;
        fs::write(path, &damaged).expect("written");
        check(&archive, 45);
        // Some bytes belong to keys for which nobody has asked.
        for key in 0..1 << 10 {
            if !path.exists() {
                break;
            }
            found(&archive, 0..45, Order::NewestFirst, key, usize::MAX);
        }
        if !path.exists() {
            tidy(&archive);
            assert!(fs::read(path).expect("made again") == whole, "byte {at}");
        }
        fs::write(path, &whole).expect("written");
    }
    fs::remove_file(path).expect("removed");
    check(&archive, 45);
    archive.sync().expect("synced");
    drop(archive);
    assert_eq!(tidy(&open(&files)), 1);
    assert!(fs::read(path).expect("made again") == whole);
}

#[test]
fn a_long_segment_is_searched_by_several_indexes() {
    let archive = open(&Files::Memory(Memory::default()));
    let long = |number: u64| {
        let mut bytes = number.to_le_bytes().to_vec();
        bytes.resize(1 << 20, 7);
        watchword_archive::Record { begins_segment: number == 0, bytes }
    };
    archive.append(0, (0..40).map(long)).expect("appended");
    assert_eq!(archive.segments().expect("readable").len(), 1);
    assert_eq!(tidy(&archive), 2, "the third file still grows");
    let mut found = Vec::new();
    let visited = archive.visit(0..40, Order::NewestFirst, Some(1), |number, bytes| {
        assert_eq!(bytes.len(), 1 << 20);
        found.push(number);
        ControlFlow::Continue(())
    });
    visited.expect("readable");
    assert_eq!(found, expected(0..40, Order::NewestFirst, 1, usize::MAX));
}

#[test]
fn an_index_is_short_and_finds_what_fills_several_runs() {
    fn six(bytes: &[u8], keys: &mut Vec<u64>) {
        let number = bytes.first_chunk().map_or(0, |number| u64::from_le_bytes(*number));
        keys.extend([number, number % 1000 + (1 << 50), 1 << 51, 1 << 52, 1 << 53, 1 << 54]);
    }
    const RECORDS: u64 = 30_000;
    let folder = tempfile::tempdir().expect("a folder");
    let archive = Archive::open(Files::Folder(folder.path().to_owned()), six).expect("opens");
    let short = |number: u64| {
        let begins_segment = number.is_multiple_of(RECORDS);
        watchword_archive::Record { begins_segment, bytes: number.to_le_bytes() }
    };
    archive.append(0, (0..=RECORDS).map(short)).expect("appended");
    tidy(&archive);
    let index = indexes(folder.path()).pop().expect("an index");
    let bytes = fs::metadata(index).expect("readable").len();
    assert!(bytes <= 50 * RECORDS, "{bytes} bytes");
    for (key, expected) in [(1 << 51, RECORDS + 1), ((1 << 50) + 7, 30), (RECORDS - 1, 1)] {
        for order in ORDERS {
            let mut count = 0;
            let visited = archive.visit(0..u64::MAX, order, Some(key), |_, _| {
                count += 1;
                ControlFlow::Continue(())
            });
            visited.expect("readable");
            assert_eq!(count, expected);
        }
    }
}
