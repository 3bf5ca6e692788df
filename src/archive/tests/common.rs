//! Records that follow from their numbers, as on all nodes.

use std::ops::{ControlFlow, Range};

use watchword_archive::{Archive, Files, Order, Record};
use watchword_core::history::Digest;
use watchword_core::history::proof::Mark;

/// How many records a segment has.
pub(crate) const SEGMENT: u64 = 20;

/// The record with this number. Some are longer than all buffers.
pub(crate) fn record(number: u64) -> Record {
    let length = if number % 97 == 50 { 70_000 } else { number * 7919 % 150 };
    let mut bytes = number.to_le_bytes().to_vec();
    // The pattern repeats after 256 bytes. Without optimisation, copying is far faster than computing.
    let period: Vec<_> = (0..length.min(256)).map(|at| (at * number) as u8).collect();
    bytes.extend_from_slice(&period.repeat(length.div_ceil(256) as usize)[..length as usize]);
    Record { begins_segment: number.is_multiple_of(SEGMENT), bytes }
}

/// The keys of a record: none, or up to six.
pub(crate) fn keys(bytes: &[u8], keys: &mut Vec<u64>) {
    let number = bytes.first_chunk().map_or(0, |number| u64::from_le_bytes(*number));
    let all =
        [number % 3, 10 + number % 7, number / 50 + 100, 1000, number << 40, 2000 - number % 2];
    keys.extend(all.iter().take((number % 7) as usize));
}

pub(crate) fn records(numbers: Range<u64>) -> impl Iterator<Item = Record> {
    numbers.map(record)
}

pub(crate) fn open(files: &Files) -> Archive {
    Archive::open(files.clone(), keys).expect("opens")
}

/// Appends these records.
pub(crate) fn append(archive: &Archive, numbers: Range<u64>) {
    archive.append(numbers.start, records(numbers)).expect("appended");
}

/// All numbers that the archive has. Their records must be right in both orders.
pub(crate) fn numbers(archive: &Archive) -> Vec<u64> {
    let visited = |order| {
        let mut numbers = Vec::new();
        let visited = archive.visit(0..u64::MAX, order, None, |number, bytes| {
            assert!(bytes == record(number).bytes, "record {number} is another one");
            numbers.push(number);
            ControlFlow::Continue(())
        });
        visited.expect("readable");
        numbers
    };
    let (upwards, mut downwards) = (visited(Order::OldestFirst), visited(Order::NewestFirst));
    downwards.reverse();
    assert_eq!(upwards, downwards);
    upwards
}

/// The digest of all records before each number.
pub(crate) fn mark(number: u64) -> Mark {
    let digest =
        records(0..number).fold(Digest::default(), |digest, record| digest.after(&record.bytes));
    Mark { number, digest }
}
