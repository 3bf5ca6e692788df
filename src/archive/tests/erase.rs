//! Records that somebody has erased are gone, and the others can be proved whole.

use std::collections::BTreeSet;
use std::fs;
use std::ops::ControlFlow;

use watchword_archive::{Archive, DefectKind, EraseOutcome, Files, Mark, Order};

use crate::common::{SEGMENT, append, mark, open, record};

const END: u64 = 90;
/// Keeps the records with numbers of one kind apart.
const KEY: u64 = 1;

fn segments() -> Vec<Mark> {
    (0..END).step_by(SEGMENT as usize).map(mark).collect()
}

fn erase(archive: &Archive, until: u64) -> EraseOutcome {
    let long = |bytes: &[u8]| bytes.len() >= 60;
    loop {
        match archive.erase(KEY, until, &segments(), long).expect("erased") {
            EraseOutcome::Some => {}
            end => return end,
        }
    }
}

/// The numbers of the records that are as they were, and of the others.
fn look(archive: &Archive) -> (BTreeSet<u64>, BTreeSet<u64>) {
    let (mut whole, mut gone) = (BTreeSet::new(), BTreeSet::new());
    let see = |number, bytes: &[u8]| {
        let is_whole = bytes == record(number).bytes;
        assert!(is_whole || bytes.len() == record(number).bytes.len(), "{number}");
        if is_whole {
            whole.insert(number)
        } else {
            gone.insert(number)
        };
        ControlFlow::Continue(())
    };
    archive.visit(0..u64::MAX, Order::OldestFirst, None, see).expect("readable");
    (whole, gone)
}

#[test]
fn what_was_erased_is_gone_and_the_rest_is_proved_whole() {
    let folder = tempfile::tempdir().expect("a folder");
    let files = Files::Folder(folder.path().to_owned());
    let archive = open(&files);
    append(&archive, 0..END);
    archive.sync().expect("synced");
    while archive.tidy().expect("tidy") {}
    assert_eq!(erase(&archive, 70), EraseOutcome::All);
    let (whole, gone) = look(&archive);
    assert!(gone.len() > 3 && whole.len() > 60, "{gone:?}");
    let is_meant = |number: &u64| number % 3 == KEY && !number.is_multiple_of(7) && *number < 70;
    assert!(gone.iter().all(|number| is_meant(number) && record(*number).bytes.len() >= 60));
    assert_eq!(archive.verify(&segments(), mark(END), 70), []);
    // An index still names them.
    let mut found = Vec::new();
    let see = |number, _: &[u8]| {
        found.push(number);
        ControlFlow::Continue(())
    };
    archive.visit(0..END, Order::OldestFirst, Some(KEY), see).expect("readable");
    assert!(found.iter().all(|number| !gone.contains(number)), "{found:?}");
    // Nobody has asked for that after record 40.
    let flaws = archive.verify(&segments(), mark(END), 40);
    assert!(flaws.iter().all(|flaw| flaw.kind == DefectKind::Changed && flaw.segment >= 40));
    assert!(!flaws.is_empty());
    drop(archive);
    fs::write(folder.path().join("00000000000000000020.segment.unfinished"), "half")
        .expect("written");
    let archive = open(&files);
    assert_eq!(look(&archive), (whole, gone));
    assert_eq!(archive.verify(&segments(), mark(END), 70), []);
    assert!(!folder.path().join("00000000000000000020.segment.unfinished").exists());
}

#[test]
fn a_file_that_grows_is_left_until_it_is_complete() {
    let archive = open(&Files::Memory(Default::default()));
    append(&archive, 0..END);
    assert_eq!(erase(&archive, END), EraseOutcome::Waiting);
    append(&archive, END..110);
    let segments: Vec<_> = (0..110).step_by(SEGMENT as usize).map(mark).collect();
    let long = |bytes: &[u8]| bytes.len() >= 60;
    let erased = archive.erase(KEY, END, &segments, long).expect("erased");
    assert_eq!(erased, EraseOutcome::Some);
    assert_eq!(archive.verify(&segments, mark(110), END), []);
}
