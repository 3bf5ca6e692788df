//! Prints how fast the archive is, with ten million records in 300 segments.
//!
//! ```text
//! cargo run --release -p watchword-archive --example figures [folder]
//! ```
//!
//! The folder is filled with 1.5 GB, and removed afterwards.

#![expect(clippy::expect_used, reason = "a benchmark that cannot go on fails")]

use std::fs;
use std::hint::black_box;
use std::ops::{ControlFlow, Range};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use watchword_archive::{Archive, Files, Order, Record};

const RECORDS: u64 = 10_000_000;
const SEGMENT: u64 = RECORDS / 300;
/// A part of the history, for plain reading.
const YEAR: Range<u64> = RECORDS - 3_300_000..RECORDS;
/// Somebody who logs in once in each of the last 50 segments that are complete.
const RARE: u64 = u64::MAX;
const BATCH: u64 = 5;

/// Such as: time, user, client, device, and what was decided.
fn content(number: u64) -> [u8; 110] {
    let mut bytes = [0; 110];
    let is_rare = number % SEGMENT == 7 && number > RECORDS - 52 * SEGMENT;
    let user = if is_rare { RARE } else { number.wrapping_mul(0x9e37_79b9_7f4a_7c15) % 50_000 };
    for (place, value) in
        bytes.as_chunks_mut::<8>().0.iter_mut().zip([number, user, number % 20, number % 3])
    {
        place.copy_from_slice(&value.to_le_bytes());
    }
    bytes
}

fn keys(bytes: &[u8], keys: &mut Vec<u64>) {
    let mut values = bytes.as_chunks::<8>().0.iter().map(|value| u64::from_le_bytes(*value));
    let (user, client, kind) = (values.nth(1), values.next(), values.next());
    let groups = [(user, 0), (client, 1 << 60), (kind, 1 << 61)];
    keys.extend(groups.iter().filter_map(|(value, group)| Some(value.as_ref()? ^ group)));
}

fn timed<T>(what: impl FnOnce() -> T) -> (T, Duration) {
    let begun = Instant::now();
    let result = what();
    (result, begun.elapsed())
}

fn main() {
    let folder = std::env::args_os().nth(1).map(PathBuf::from);
    let folder = folder.unwrap_or_else(std::env::temp_dir).join("watchword-archive-figures");
    let files = Files::Folder(folder.clone());
    let archive = Archive::open(files.clone(), keys).expect("opens");

    let (longest, took) = timed(|| append_all(&archive));
    let each = took.as_nanos() / u128::from(RECORDS);
    println!("append: {each} ns a record, {BATCH} at once; the longest call took {longest:?}");
    println!("sync: {:?}", timed(|| archive.sync().expect("synced")).1);
    print_reading(&archive, "without indexes");

    let (steps, took) =
        timed(|| std::iter::from_fn(|| archive.tidy().expect("tidied").then_some(())).count());
    println!("tidy: {took:?} for {steps} indexes");
    let bytes = |extension: &str| {
        let entries =
            fs::read_dir(&folder).expect("readable").map(|entry| entry.expect("an entry"));
        let named =
            entries.filter(|entry| entry.path().extension().is_some_and(|of| of == extension));
        named.map(|entry| entry.metadata().expect("readable").len()).sum::<u64>() as f64
    };
    let each = |extension| bytes(extension) / RECORDS as f64;
    println!("bytes a record: {:.1}, index {:.1}", each("segment"), each("index"));
    print_reading(&archive, "with indexes");

    for (name, key) in [("in 50 segments", RARE), ("of a usual user", 4711), ("of nobody", 1 << 59)]
    {
        for round in ["first", "again"] {
            let (found, took) = timed(|| search(&archive, key));
            println!("the last 50 records {name}, {round}: {took:?}, {found} found");
        }
    }
    // This copies the end that is not written yet, as every reader does while `append` waits.
    let looks = 10_000;
    let last = |_: u64, _: &[u8]| ControlFlow::Break(());
    let look = || archive.visit(0..u64::MAX, Order::NewestFirst, None, last).expect("readable");
    let (_, took) = timed(|| (0..looks).for_each(|_| look()));
    println!("the last record: {:?}", took / looks);
    drop(archive);
    println!("open: {:?}", timed(|| Archive::open(files, keys).expect("opens")).1);
    fs::remove_dir_all(folder).expect("removed");
}

/// Appends all records, a few at once. Returns how long the longest call took.
fn append_all(archive: &Archive) -> Duration {
    let mut longest = Duration::ZERO;
    for first in (0..RECORDS).step_by(BATCH as usize) {
        let records = (first..first + BATCH).map(|number| Record {
            begins_segment: number.is_multiple_of(SEGMENT),
            bytes: content(number),
        });
        let (appended, took) = timed(|| archive.append(first, records));
        appended.expect("appended");
        longest = longest.max(took);
    }
    longest
}

fn print_reading(archive: &Archive, how: &str) {
    for order in [Order::NewestFirst, Order::OldestFirst] {
        let (read, took) = timed(|| {
            let mut bytes = 0;
            let visited = archive.visit(YEAR, order, None, |_, record| {
                bytes += black_box(record).len();
                ControlFlow::Continue(())
            });
            visited.expect("readable");
            bytes
        });
        println!("visit, {order:?}, {how}: {took:?} for 3.3 million records, {read} bytes");
    }
}

fn search(archive: &Archive, key: u64) -> usize {
    let mut found = 0;
    let visited = archive.visit(0..u64::MAX, Order::NewestFirst, Some(key), |_, record| {
        black_box(record);
        found += 1;
        if found < 50 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    visited.expect("readable");
    found
}
