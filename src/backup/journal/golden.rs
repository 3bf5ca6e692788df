//! A journal of format 1 must replay for ever. Its entries have format 5, which is frozen.

use std::fs;
use std::path::Path;

use watchword_core::command::{ChangeSettings, EnableFeature};
use watchword_core::format::Format;
use watchword_core::settings::Value;
use watchword_core::time::Timestamp;
use watchword_core::{Command, Entry, State};
use watchword_keys::RecoveryKey;

use super::{Encoder, Frame, JournalHeader, JournalKey, JournalKeys, Mark, Position, Reader};

const CLUSTER: &str = "0a1b2c3d-0000-0000-0000-000000000000";
const KEY: &[u8] = b"WWRK-AAAA-CCCC-DDDD-EEEE-FFFF-GGGG-HHHH-JJJJ";
const EARLIER_KEY: &[u8] = b"an earlier passphrase";
const DATA_KEYS: &[u8] = b"the data keys";
const LEVEL: u32 = 5;
const START_MS: u64 = 1_800_000_000_000;

fn header() -> JournalHeader {
    let created = "2027-01-15T08:00:00Z".to_owned();
    JournalHeader { cluster: CLUSTER.to_owned(), node: 3, created, number: 7 }
}

fn mark(index: u64, state: &State) -> Mark {
    Mark { position: Position::of(index, state), complete_until: state.time().plus_ms(500) }
}

/// Two batches, each with a command and an entry that has none.
fn write(path: &Path, key: &JournalKey) {
    let changes = vec![("totp.window_steps".into(), Some(Value::Integer(2)))];
    let commands: [Command; 2] = [
        EnableFeature { level: LEVEL }.into(),
        ChangeSettings { by: "root".into(), if_revision: None, changes }.into(),
    ];
    let earlier = Some(RecoveryKey::from_passphrase(EARLIER_KEY));
    let keys = JournalKeys { data_keys: DATA_KEYS.to_vec().into(), earlier };
    let mut state = State::default();
    let mut encoder =
        Encoder::begin(key.clone(), &header(), &keys, mark(0, &state)).expect("begun");
    for (index, command) in [1, 3].into_iter().zip(commands) {
        let entry = Entry { time: Timestamp(START_MS + index), command };
        state.apply(index, &entry);
        let bytes = entry.encode(Format::of_level(LEVEL)).expect("encodes");
        encoder.add_entries(index, [bytes.as_slice(), &[]]).expect("sealed");
        encoder.add_mark(mark(index + 1, &state)).expect("sealed");
    }
    fs::write(path, encoder.take()).expect("written");
}

#[test]
fn journal_of_format_1_replays() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("journal/format1.golden");
    let key = JournalKey::derive(&RecoveryKey::from_passphrase(KEY), CLUSTER).expect("a key");
    if !path.exists() && std::env::var_os("WATCHWORD_WRITE_GOLDEN").is_some() {
        write(&path, &key);
    }
    let bytes = fs::read(&path).expect("the golden file");
    assert_eq!(super::read_header(&*bytes).expect("a header"), header());
    let (mut reader, keys) = Reader::open(&path, &key).expect("it opens");
    assert_eq!(keys.data_keys.as_slice(), DATA_KEYS);
    assert!(keys.earlier.is_some_and(|earlier| earlier.matches(EARLIER_KEY)));

    let mut state = State::default();
    let mut marked = Vec::new();
    while let Some(frame) = reader.next_frame().expect("it is intact") {
        match frame {
            Frame::Entries { first, bytes } => {
                let entries = (first..).zip(Frame::pieces(&bytes));
                for (index, entry) in entries.filter(|(_, entry)| !entry.is_empty()) {
                    state.apply(index, &Entry::decode(entry).expect("an entry"));
                }
            }
            Frame::Mark(found) => {
                assert_eq!(found, mark(found.position.index, &state));
                marked.push(found.position.index);
            }
        }
    }
    assert_eq!((marked, state.settings().totp_window_steps()), (vec![0, 2, 4], 2));
}
