//! Files of another history in the folder.

use std::fs;

use watchword_archive::{Error, Files, Record};

use crate::common::{append, mark, numbers, open};

#[test]
fn only_verified_segments_stay_in_a_mixed_folder() {
    let [own, other] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    let files = Files::Folder(own.path().to_owned());
    let archive = open(&files);
    append(&archive, 0..55);
    archive.close().expect("closed");
    let segments = [0, 20, 40].map(mark);
    let marks = (segments.as_slice(), mark(50));
    assert!(!files.has_unexpected(0, marks).expect("read"));
    let after_expiry = (&segments[1..], mark(50));
    assert!(!files.has_unexpected(0, after_expiry).expect("read"), "it is yet to be deleted");
    assert!(files.has_unexpected(20, after_expiry).expect("read"), "it was deleted, and is back");

    let archive = open(&Files::Folder(other.path().to_owned()));
    let record =
        |number: u64| Record { begins_segment: number.is_multiple_of(30), bytes: b"other" };
    archive.append(0, (0..70).map(record)).expect("appended");
    archive.close().expect("closed");
    let foreign = [0, 30, 60].map(|first| format!("{first:020}.segment"));
    for name in &foreign {
        fs::copy(other.path().join(name), own.path().join(name)).expect("copied");
    }
    assert!(files.has_unexpected(0, marks).expect("read"));
    assert_eq!(files.disown_unverified(marks, &Default::default()).expect("read"), foreign);
    for name in &foreign {
        fs::remove_file(own.path().join(name)).expect("removed");
    }
    assert_eq!(numbers(&open(&files)), (20..55).collect::<Vec<u64>>());
}

#[test]
fn a_folder_that_replaces_an_open_one_is_left_alone() {
    let dir = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(dir.path().to_owned());
    files.set_label([1; 16]).expect("written");
    let archive = open(&files);
    archive.skip_to(20).expect("skipped");
    fs::remove_dir_all(dir.path()).expect("removed");
    let other = open(&files);
    append(&other, 0..10);
    other.close().expect("closed");

    archive.sync().expect_err("its file is gone");
    assert!(matches!(archive.skip_to(20), Err(Error::Replaced(_))));
    assert_eq!(numbers(&open(&files)).len(), 10);
}
