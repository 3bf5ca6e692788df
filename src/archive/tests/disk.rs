//! What only a real folder has, and what threads do at the same time.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::ops::ControlFlow;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use std::thread;

use watchword_archive::{Archive, Error, Files, Memory, Order, RECORD_BYTES_MAX, Record};

use crate::common::{append, keys, numbers, open, record, records};

#[test]
fn only_one_process_opens_an_archive() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(folder.path().join("made/here"));
    let archive = open(&files);
    let clone = archive.clone();
    let mode = fs::metadata(folder.path().join("made/here")).expect("made").permissions().mode();
    assert_eq!(mode & 0o777, 0o700);
    for archive in [archive, clone] {
        assert!(matches!(Archive::open(files.clone(), keys), Err(Error::InUse(_))));
        drop(archive);
    }
    open(&files);
}

/// The files with records, as a node has them that was fed in some way.
fn files_after(feed: impl Fn(&Files)) -> BTreeMap<String, Vec<u8>> {
    let folder = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(folder.path().to_owned());
    feed(&files);
    let archive = open(&files);
    append(&archive, 0..130);
    archive.sync().expect("synced");
    while archive.tidy().expect("tidied") {}
    let entries =
        fs::read_dir(folder.path()).expect("readable").map(|entry| entry.expect("an entry"));
    let named =
        entries.map(|entry| (entry.file_name().into_string().expect("a name"), entry.path()));
    let kept = named.filter(|(name, _)| !["lock", "synced"].contains(&name.as_str()));
    kept.map(|(name, path)| (name, fs::read(path).expect("readable"))).collect()
}

#[test]
fn the_files_are_the_same_on_all_nodes() {
    let expected = files_after(|_| {});
    assert_eq!(expected.len(), 13, "{:?}", expected.keys());
    let restarted = files_after(|files| {
        for end in (0..130).step_by(7) {
            let archive = open(files);
            append(&archive, 0..end);
            archive.sync().expect("synced");
        }
    });
    assert!(restarted == expected);
    for (first, end) in [(75, 130), (80, 90), (71, 79), (61, 62), (1, 130)] {
        let filled = files_after(|files| {
            let archive = open(files);
            append(&archive, 0..first / 2);
            append(&archive, first..end);
            archive.sync().expect("synced");
            archive.fill(0, records(0..first)).expect("filled");
            assert_eq!(archive.missing(0..end), []);
        });
        assert!(filled == expected, "a gap before {first}");
    }
    let two_gaps = files_after(|files| {
        let archive = open(files);
        for numbers in [0..10, 25..50, 55..130] {
            append(&archive, numbers);
        }
        archive.sync().expect("synced");
        drop(archive);
        let archive = open(files);
        assert_eq!(archive.missing(0..130), [10..25, 50..55]);
        for gap in archive.missing(0..130) {
            archive.fill(gap.start, records(gap)).expect("filled");
        }
        assert_eq!(archive.missing(0..130), []);
    });
    assert!(two_gaps == expected);
}

#[test]
fn a_full_disk_is_an_error_and_loses_nothing() {
    let memory = Memory::default();
    let archive = open(&Files::Memory(memory.clone()));
    memory.set_free_bytes(Some(100_000));
    let error = archive.append(0, records(0..5000)).expect_err("full");
    assert!(
        matches!(&error, Error::Io { source, .. } if source.kind() == io::ErrorKind::StorageFull),
        "{error}"
    );
    archive.sync().expect_err("full");
    memory.set_free_bytes(None);
    append(&archive, 0..5000);
    archive.sync().expect("synced");
    let archive = open(&Files::Memory(memory.crash(0)));
    assert!(numbers(&archive).into_iter().eq(0..5000));
}

#[test]
fn a_record_that_is_too_long_is_refused() {
    let archive = open(&Files::Memory(Memory::default()));
    let of = |length| [Record { begins_segment: true, bytes: vec![1; length] }];
    let refused = archive.append(0, of(RECORD_BYTES_MAX + 1));
    assert!(matches!(refused, Err(Error::TooLong { number: 0, .. })));
    archive.append(0, of(RECORD_BYTES_MAX)).expect("appended");
    assert_eq!(archive.read(0, 1).expect("readable"), of(RECORD_BYTES_MAX));
}

#[test]
fn records_are_read_while_others_are_appended_and_old_ones_removed() {
    const END: u64 = 20_000;
    let folder = tempfile::tempdir().expect("a folder");
    let archive = open(&Files::Folder(folder.path().to_owned()));
    // The writer drops its token when it ends, also if it panics.
    let token = Arc::new(());
    let writer = Arc::downgrade(&token);
    thread::scope(|scope| {
        scope.spawn(|| {
            let _token = token;
            for first in (0..END).step_by(10) {
                append(&archive, first..first + 10);
                if first.is_multiple_of(1000) {
                    archive.sync().expect("synced");
                }
            }
        });
        scope.spawn(|| {
            while writer.strong_count() > 0 {
                archive.tidy().expect("tidied");
                archive.remove_before(archive.end().saturating_sub(5000)).expect("removed");
            }
        });
        for order in [Order::OldestFirst, Order::NewestFirst] {
            let (archive, writer) = (archive.clone(), writer.clone());
            scope.spawn(move || {
                while writer.strong_count() > 0 {
                    let (mut last, key) = (None, (order == Order::NewestFirst).then_some(1000));
                    let visited = archive.visit(0..u64::MAX, order, key, |number, bytes| {
                        assert!(bytes == record(number).bytes, "record {number}");
                        let is_next = last.is_none_or(|last| (number > last) == (key.is_none()));
                        assert!(is_next, "{number} after {last:?}");
                        last = Some(number);
                        ControlFlow::Continue(())
                    });
                    visited.expect("readable");
                }
            });
        }
    });
    assert_eq!(numbers(&archive).last(), Some(&(END - 1)));
}
