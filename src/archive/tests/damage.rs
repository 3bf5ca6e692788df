//! What somebody did to the files is noticed.

use std::fs;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};

use proptest::prelude::*;
use proptest::sample::Index;
use watchword_archive::{Archive, Defect, DefectKind, Error, Files, Order, Record};
use watchword_core::history::proof::{Erasures, Mark};

use crate::common::{SEGMENT, append, keys, mark, numbers, open, record, records};

const END: u64 = 49;

/// The archive in `folder`, with two complete segments and a third.
fn written(folder: &Path) -> Archive {
    let archive = open(&Files::Folder(folder.to_owned()));
    for first in (0..END).step_by(SEGMENT as usize) {
        append(&archive, first..END.min(first + SEGMENT));
        archive.sync().expect("synced");
    }
    archive
}

fn verify(archive: &Archive) -> Vec<Defect> {
    let segments: Vec<Mark> = (0..END).step_by(SEGMENT as usize).map(mark).collect();
    archive.verify((&segments, mark(END)), &Erasures::default(), &|_| false).defects
}

/// The segments with flaws.
fn flawed(archive: &Archive) -> Vec<u64> {
    verify(archive).iter().map(|flaw| flaw.segment).collect()
}

fn file(folder: &Path, first: u64) -> PathBuf {
    folder.join(format!("{first:020}.segment"))
}

#[test]
fn a_whole_archive_has_no_flaw() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = written(folder.path());
    assert_eq!(verify(&archive), []);
    append(&archive, END..END + 40);
    assert_eq!(verify(&archive), [], "what was appended since does not matter");
}

#[test]
#[ignore = "slow"]
fn each_changed_byte_is_noticed_in_its_segment() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = written(folder.path());
    for first in [0, 20, 40] {
        let path = file(folder.path(), first);
        let whole = fs::read(&path).expect("readable");
        for at in 0..whole.len() {
            change(&path, &whole, at);
            assert_eq!(flawed(&archive), [first], "byte {at}");
        }
        fs::write(&path, &whole).expect("written");
    }
}

#[test]
fn changed_bytes_are_noticed_when_the_archive_was_opened_on_them() {
    let folder = tempfile::tempdir().expect("a folder");
    drop(written(folder.path()));
    for first in [20, 40] {
        let path = file(folder.path(), first);
        let whole = fs::read(&path).expect("readable");
        for at in (0..whole.len()).step_by(31) {
            change(&path, &whole, at);
            let archive = open(&Files::Folder(folder.path().to_owned()));
            assert_eq!(flawed(&archive), [first], "byte {at}");
            drop(archive);
            fs::write(&path, &whole).expect("written");
        }
    }
}

/// Writes the file with one byte changed.
fn change(path: &Path, whole: &[u8], at: usize) {
    let mut changed = whole.to_vec();
    *changed.get_mut(at).expect("a byte") ^= 0x40;
    fs::write(path, changed).expect("written");
}

/// Replaces the file of a segment by one that holds other records, with the right checksums.
fn forge(folder: &Path, first: u64, forged: impl Iterator<Item = Record>) {
    let workshop = tempfile::tempdir().expect("a folder");
    let archive = open(&Files::Folder(workshop.path().to_owned()));
    archive.append(0, records(0..first).chain(forged)).expect("appended");
    archive.sync().expect("synced");
    fs::copy(file(workshop.path(), first), file(folder, first)).expect("copied");
}

#[test]
fn right_checksums_do_not_hide_what_was_changed() {
    let changed = |number: u64| {
        let mut record = record(number);
        if number == 27 {
            record.bytes[0] ^= 1;
        }
        record
    };
    let forgeries: [(&str, Vec<Record>); 5] = [
        ("changed", (20..40).map(changed).collect()),
        ("removed", (20..40).filter(|number| *number != 27).map(record).collect()),
        ("cut off", (20..33).map(record).collect()),
        ("added", (20..40).map(record).chain([record(27)]).collect()),
        ("swapped", (20..27).chain([28, 27]).chain(29..40).map(record).collect()),
    ];
    for (name, forged) in forgeries {
        let folder = tempfile::tempdir().expect("a folder");
        let archive = written(folder.path());
        forge(folder.path(), 20, forged.into_iter());
        assert_eq!(flawed(&archive), [20], "{name}");
        drop(archive);
        assert_eq!(flawed(&open(&Files::Folder(folder.path().to_owned()))), [20], "{name}, opened");
    }
}

#[test]
fn a_missing_segment_is_named() {
    for first in [0, 20, 40] {
        let folder = tempfile::tempdir().expect("a folder");
        let archive = written(folder.path());
        fs::remove_file(file(folder.path(), first)).expect("removed");
        let expected =
            Defect { segment: first, file: file(folder.path(), first), kind: DefectKind::Missing };
        assert_eq!(verify(&archive), std::slice::from_ref(&expected));
        drop(archive);
        assert_eq!(verify(&open(&Files::Folder(folder.path().to_owned()))), [expected]);
    }
}

#[test]
fn a_segment_that_should_not_be_there_is_named() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = written(folder.path());
    let flaws = archive
        .verify((&[mark(20), mark(40)], mark(END)), &Erasures::default(), &|_| false)
        .defects;
    let expected =
        Defect { segment: 0, file: file(folder.path(), 0), kind: DefectKind::Unexpected };
    assert_eq!(flaws, [expected]);
}

/// Follows what the message says: the archive is whole again afterwards.
#[test]
fn a_damaged_file_is_an_error_that_says_what_helps() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = written(folder.path());
    let path = file(folder.path(), 20);
    let mut damaged = fs::read(&path).expect("readable");
    damaged[300] ^= 1;
    fs::write(&path, damaged).expect("written");
    let all = |_: u64, _: &[u8]| ControlFlow::Continue(());
    let error = archive.visit(0..END, Order::OldestFirst, None, all).expect_err("damaged");
    assert!(matches!(&error, Error::Damaged { path: named, .. } if *named == path), "{error}");
    assert!(matches!(archive.tidy(), Ok(true)));
    assert!(matches!(archive.tidy(), Err(Error::Damaged { .. })));
    assert!(matches!(archive.tidy(), Ok(false)), "the rest can be done");
    drop(archive);

    for first in [20, 40] {
        fs::remove_file(file(folder.path(), first)).expect("removed");
    }
    let archive = open(&Files::Folder(folder.path().to_owned()));
    append(&archive, END..60);
    assert_eq!(archive.missing(0..61), [20..END, 60..61]);
    archive.fill(20, records(20..END)).expect("filled");
    assert_eq!(archive.missing(0..60), []);
    assert!(numbers(&archive).into_iter().eq(0..60));
    assert_eq!(verify(&archive), []);
}

/// A disk may have kept a later file, but not all of an earlier one.
#[test]
fn a_hole_in_what_was_not_synced_is_found_when_the_archive_is_opened() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(folder.path().to_owned());
    let archive = open(&files);
    append(&archive, 0..10);
    archive.sync().expect("synced");
    append(&archive, 10..70);
    drop(archive);
    let path = file(folder.path(), 20);
    let whole = fs::read(&path).expect("readable");
    fs::write(&path, [&whole[..400], &[0; 600]].concat()).expect("written");
    let archive = open(&files);
    let left = numbers(&archive);
    assert!((21..40).contains(&left.len()), "{left:?}");
    append(&archive, 10..70);
    assert!(numbers(&archive).into_iter().eq(0..70));
}

#[test]
fn other_files_and_any_content_make_nothing_panic() {
    let folder = tempfile::tempdir().expect("a folder");
    for name in ["notes.txt", "1.segment", "00000000000000000020.index", "-1.part"] {
        fs::write(folder.path().join(name), "anything").expect("written");
    }
    for first in [0, 20, u64::MAX - 1, u64::MAX] {
        for content in [&[][..], &[0; 9], &[0xff; 99]] {
            for kind in ["segment", "part", "part-aside", "part-aside-2", "index"] {
                let path = folder.path().join(format!("{first:020}.{kind}"));
                fs::write(&path, content).expect("written");
                let archive = Archive::open(Files::Folder(folder.path().to_owned()), keys);
                let archive = archive.expect("opens");
                append(&archive, 0..30);
                assert!(numbers(&archive).into_iter().eq(0..30));
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn no_content_makes_anything_panic(
        file in 0usize..7,
        at: Index,
        removed in 0usize..60,
        added in prop::collection::vec(any::<u8>(), 0..60),
        is_open: bool,
    ) {
        let folder = tempfile::tempdir().expect("a folder");
        let archive = written(folder.path());
        while archive.tidy().expect("tidied") {}
        let entries = fs::read_dir(folder.path()).expect("readable");
        let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
        paths.sort();
        let path = &paths[file];
        let mut content = fs::read(path).expect("readable");
        let at = at.index(content.len() + 1);
        content.splice(at..(at + removed).min(content.len()), added);
        fs::write(path, content).expect("written");
        let archive = if is_open {
            archive
        } else {
            drop(archive);
            open(&Files::Folder(folder.path().to_owned()))
        };
        let all = |_: u64, _: &[u8]| ControlFlow::Continue(());
        for order in [Order::OldestFirst, Order::NewestFirst] {
            let _ = archive.visit(0..u64::MAX, order, None, all);
            let _ = archive.visit(0..u64::MAX, order, Some(1000), all);
        }
        verify(&archive);
        let _ = archive.tidy();
        let _ = archive.append(30, records(30..70));
        let _ = archive.sync();
    }
}

#[test]
fn numbers_at_the_end_of_all_numbers_make_nothing_panic() {
    let folder = tempfile::tempdir().expect("a folder");
    let archive = written(folder.path());
    let last = |numbers: Range<u64>| numbers.map(|_| record(7));
    archive.append(u64::MAX - 2, last(0..9)).expect("appended");
    archive.fill(u64::MAX - 2, last(0..9)).expect("nothing to do");
    archive.read(u64::MAX, 9).expect("readable");
    archive.sync().expect("synced");
    drop(archive);
    drop(open(&Files::Folder(folder.path().to_owned())));
}
