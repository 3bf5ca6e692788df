//! A journal as somebody brings it: whatever its bytes are, the reader returns only the first frames of the
//! file that was written, and only marks of that file.
//!
//! The bytes are taken as they are and once more with checksums that fit them, because random ones
//! never do.

#![no_main]

use std::io::Cursor;
use std::sync::LazyLock;

use libfuzzer_sys::fuzz_target;
use watchword_backup::journal::{Frame, JournalKey, Mark, Reader};
use watchword_keys::RecoveryKey;

/// A journal, its cluster and its recovery key.
const WHOLE: &[u8] = include_bytes!("../corpus/journal_file/whole");
const CLUSTER: &str = "0a1b2c3d-0000-0000-0000-000000000000";
const RECOVERY_KEY: &[u8] = b"WWRK-AAAA-CCCC-DDDD-EEEE-FFFF-GGGG-HHHH-JJJJ";

static KEY: LazyLock<JournalKey> = LazyLock::new(|| {
    JournalKey::derive(&RecoveryKey::from_passphrase(RECOVERY_KEY), CLUSTER).expect("a key")
});
static WRITTEN: LazyLock<Vec<Content>> = LazyLock::new(|| frames(WHOLE));

#[derive(PartialEq)]
enum Content {
    Entries(u64, Vec<u8>),
    Mark(Mark),
}

fuzz_target!(init: assert!(!WRITTEN.is_empty()), |bytes: &[u8]| {
    check(bytes);
    check(&fitting(bytes));
});

fn check(bytes: &[u8]) {
    assert!(WRITTEN.starts_with(&frames(bytes)));
    let opened = Reader::new(Cursor::new(bytes), &KEY);
    if let Ok(span) = opened.and_then(|(reader, _)| reader.span()) {
        assert!(WRITTEN.first() == Some(&Content::Mark(span.start)));
        assert!(WRITTEN.contains(&Content::Mark(span.end)));
    }
}

/// The frames before the first error.
fn frames(bytes: &[u8]) -> Vec<Content> {
    let mut frames = Vec::new();
    let Ok((mut reader, _)) = Reader::new(Cursor::new(bytes), &KEY) else { return frames };
    while let Ok(Some(frame)) = reader.next_frame() {
        frames.push(match frame {
            Frame::Entries { first, bytes } => Content::Entries(first, bytes.to_vec()),
            Frame::Mark(mark) => Content::Mark(mark),
        });
    }
    frames
}

/// The same with checksums that fit, as far as it has the shape of a journal.
fn fitting(bytes: &[u8]) -> Vec<u8> {
    let mut fitting = bytes.to_vec();
    let mut at: usize = bytes.split_inclusive(|&byte| byte == b'\n').take(2).map(<[u8]>::len).sum();
    while let Some(length) = bytes[at..].first_chunk::<4>() {
        let end = at + 12 + u32::from_be_bytes(*length) as usize;
        let Some(sealed) = bytes.get(at + 12..end) else { break };
        fitting[at + 4..at + 8].copy_from_slice(&length.map(|byte| !byte));
        fitting[at + 8..at + 12].copy_from_slice(&crc32fast::hash(sealed).to_be_bytes());
        at = end;
    }
    fitting
}
