//! Reads the files and the memory of a node that the test runs, and searches them.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;

use memchr::memmem;

use crate::harness::Process;

const PAGE: usize = 4_096;

/// Something to search for, with its name.
pub(super) type Needle = (&'static str, Vec<u8>);

/// Returns the names of the `needles` that occur in any of the `pieces`.
pub(super) fn found(needles: &[Needle], pieces: &[Vec<u8>]) -> Vec<&'static str> {
    let occurs = |needle: &[u8]| pieces.iter().any(|piece| memmem::find(piece, needle).is_some());
    needles.iter().filter(|(_, bytes)| occurs(bytes)).map(|(name, _)| *name).collect()
}

/// Returns the contents of all files below `dir`.
pub(super) fn disk(dir: &Path) -> Vec<Vec<u8>> {
    let paths =
        fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("an entry").path());
    let read = |path: &Path| match path.is_dir() {
        true => disk(path),
        // A socket has no content, and a running node may remove a file.
        false => fs::read(path).map(|bytes| without_empty_pages(&bytes)).unwrap_or_default(),
    };
    paths.flat_map(|path| read(&path)).collect()
}

/// Returns all memory that `process` can write, including what it has freed and not given back.
pub(super) fn memory(process: &Process) -> Vec<Vec<u8>> {
    // The mappings must not change meanwhile.
    process.signal("STOP");
    let maps = fs::read_to_string(format!("/proc/{}/maps", process.id())).expect("its mappings");
    let memory = File::open(format!("/proc/{}/mem", process.id())).expect("its memory");
    let read = |line: &str| {
        let (range, rest) = line.split_once(' ')?;
        let (start, end) = range.split_once('-').filter(|_| rest.starts_with("rw"))?;
        let [start, end] = [start, end].map(|hex| u64::from_str_radix(hex, 16).expect("a number"));
        let mut bytes = vec![0; usize::try_from(end - start).expect("a length")];
        memory.read_exact_at(&mut bytes, start).unwrap_or_else(|error| panic!("{line}: {error}"));
        Some(without_empty_pages(&bytes))
    };
    let pieces = maps.lines().filter_map(read).flatten().collect();
    process.signal("CONT");
    pieces
}

/// Returns a line of the status of `process` that is in kB, such as `RssAnon`, in MB.
pub(super) fn megabytes(process: &Process, line: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{}/status", process.id())).expect("its status");
    let value = status.lines().find_map(|one| one.strip_prefix(line)?.strip_prefix(':'));
    let kilobytes = value.and_then(|value| value.split_whitespace().next()?.parse::<u64>().ok());
    kilobytes.expect("the line") * 1_024 / 1_000_000
}

/// Cuts `bytes` at the pages that hold only zeros. Most pages do, and searching them takes long.
fn without_empty_pages(bytes: &[u8]) -> Vec<Vec<u8>> {
    let pages: Vec<_> = bytes.chunks(PAGE).collect();
    let runs = pages.split(|page| **page == [0; PAGE]);
    runs.filter(|run| !run.is_empty()).map(<[_]>::concat).collect()
}
