//! This release reads, writes and applies everything as the releases of formats 2 to 5 do.
//!
//! The code of each release has written its folder in `tests/golden`; bytes are hexadecimal text.
//! They never change.
//!
//! | file | each line |
//! |---|---|
//! | `entries.txt` | an entry with random values; together they have every variant of every type |
//! | `entries.jsonl` | the same entry, as `watchword log dump --format json` shows it |
//! | `answers.txt` | the same for results, and the names of the first two variants in each |
//! | `records.txt` | the same for the records of the history |
//! | `snapshots.txt` | from format 3 on: a state with random values, for the types that only snapshots have |
//! | `logs.txt` | an entry, its result, and the first bytes of the state's digest after it; `#` begins a log |
//!
//! The state's digest includes that of the history. So the logs also keep the words in which each change
//! is recorded.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use serde_json::Value;
use watchword_core::command::EnableFeature;
use watchword_core::format::{FEATURE_LEVEL, Format, codec};
use watchword_core::history::record::Record;
use watchword_core::{Applied, Command, Entry, Refusal, State};

/// The golden files with this name, each with its format.
macro_rules! golden {
    ($name:literal) => {
        [
            (Format::of_level(2), include_str!(concat!("../../golden/format2/", $name))),
            (Format::of_level(3), include_str!(concat!("../../golden/format3/", $name))),
            (Format::of_level(4), include_str!(concat!("../../golden/format4/", $name))),
            (Format::of_level(5), include_str!(concat!("../../golden/format5/", $name))),
        ]
    };
}

fn lines(files: [(Format, &'static str); 4]) -> impl Iterator<Item = (Format, &'static str)> {
    files.into_iter().flat_map(|(format, text)| text.lines().map(move |line| (format, line)))
}

fn entries() -> impl Iterator<Item = (Format, &'static str)> {
    lines(golden!("entries.txt"))
}

fn bytes(hex: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
    (0..hex.len()).step_by(2).map(byte).collect()
}

/// One line of a log.
struct Step {
    entry: Entry,
    answer: Vec<u8>,
    digest: Vec<u8>,
}

fn logs() -> impl Iterator<Item = (&'static str, Vec<Step>)> {
    let step = |line: &str| {
        let mut columns = line.split(' ').map(bytes);
        let mut next = || columns.next().expect("three columns");
        Step { entry: Entry::decode(&next()).expect("decodes"), answer: next(), digest: next() }
    };
    golden!("logs.txt").into_iter().flat_map(|(_, logs)| logs.split("# ").skip(1)).map(move |log| {
        let (name, lines) = log.split_once('\n').expect("a name");
        (name, lines.lines().map(step).collect())
    })
}

fn restored(state: &State) -> State {
    State::decode(&state.encode().expect("encodes")).expect("decodes")
}

#[test]
fn every_entry_keeps_its_bytes_and_survives_the_newest_format() {
    for (format, line) in entries() {
        let entry = Entry::decode(&bytes(line)).expect(line);
        assert_eq!(entry.encode(format).expect("encodes"), bytes(line), "{entry:?}");
        assert!(entry.command.feature_level() <= format.level(), "{entry:?}");
        let newest = entry.encode(Format::NEWEST).expect("encodes");
        assert_eq!(Entry::decode(&newest).expect("decodes"), entry);
    }
}

#[test]
fn every_entry_keeps_the_fields_of_its_json() {
    /// Whether `now` says all that `released` says. It may have further fields.
    fn keeps(now: &Value, released: &Value) -> bool {
        match (now, released) {
            (Value::Object(now), Value::Object(released)) => released
                .iter()
                .all(|(name, value)| now.get(name).is_some_and(|now| keeps(now, value))),
            (Value::Array(now), Value::Array(released)) => {
                now.len() == released.len()
                    && now.iter().zip(released).all(|(now, value)| keeps(now, value))
            }
            _ => now == released,
        }
    }
    let dumped = golden!("entries.jsonl");
    assert_eq!(entries().count(), lines(dumped).count());
    for ((_, line), (_, released)) in entries().zip(lines(dumped)) {
        let entry = Entry::decode(&bytes(line)).expect(line);
        let now = serde_json::to_value(entry.described()).expect("JSON");
        assert!(keeps(&now, &released.parse().expect("JSON")), "{now}\n{released}");
    }
}

#[test]
fn every_answer_keeps_its_bytes_and_its_meaning() {
    for (_, line) in lines(golden!("answers.txt")) {
        let (hex, variants) = line.split_once(' ').expect("two columns");
        let answer = codec::decode::<Applied, 65_536>(&bytes(hex)).expect(line);
        assert_eq!(codec::encode(&answer).expect("encodes"), bytes(hex), "{answer:?}");
        let shown = format!("{answer:?}");
        assert!(variants.split('.').all(|variant| shown.contains(variant)), "{shown}: {line}");
    }
}

#[test]
fn every_record_keeps_its_bytes_and_survives_the_newest_format() {
    for (format, line) in lines(golden!("records.txt")) {
        let record = Record::decode(&bytes(line)).expect(line);
        assert_eq!(record.encode(format), bytes(line), "{record:?}");
        assert_eq!(Record::decode(&record.encode(Format::NEWEST)).expect("decodes"), record);
    }
}

#[test]
fn every_snapshot_keeps_its_bytes() {
    let files = [
        include_str!("../../golden/format3/snapshots.txt"),
        include_str!("../../golden/format4/snapshots.txt"),
        include_str!("../../golden/format5/snapshots.txt"),
    ];
    for line in files.into_iter().flat_map(str::lines) {
        let state = State::decode(&bytes(line)).expect(line);
        assert_eq!(state.encode().expect("encodes"), bytes(line));
    }
}

/// Some refusals carry a sentence to the administrator. No state keeps it, so it may be reworded.
fn without_wording(mut applied: Applied) -> Applied {
    if let Applied::Refused(
        Refusal::AdfsClientInvalid(sentence)
        | Refusal::BrowserPolicyInvalid(sentence)
        | Refusal::CertificateInvalid(sentence)
        | Refusal::LdapClientInvalid(sentence)
        | Refusal::LeaseInvalid(sentence)
        | Refusal::NodeInvalid(sentence)
        | Refusal::OldServerInvalid(sentence)
        | Refusal::OwnedBySource { what: sentence, .. }
        | Refusal::ScheduleInvalid(sentence)
        | Refusal::SourceInvalid(sentence)
        | Refusal::WebInvalid(sentence),
    ) = &mut applied
    {
        *sentence = "".into();
    }
    applied
}

#[test]
fn every_log_leads_to_the_same_answers_and_digests_also_through_snapshots() {
    for (name, log) in logs() {
        let (mut state, mut copy) = (State::default(), State::default());
        for (index, Step { entry, answer, digest }) in (1..).zip(log) {
            copy = restored(&copy);
            let expected = without_wording(codec::decode::<_, 65_536>(&answer).expect("decodes"));
            for state in [&mut state, &mut copy] {
                let applied = state.apply(index, &entry);
                assert_eq!(without_wording(applied), expected, "{name}, {index}: {entry:?}");
                assert!(
                    state.digest().expect("encodes").starts_with(&digest),
                    "{name}, {index}: {entry:?}"
                );
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_snapshot_in_the_newest_format_loses_nothing_of_these_logs() {
    let upgrade = Command::from(EnableFeature { level: FEATURE_LEVEL });
    for (name, log) in logs() {
        let mut state = State::default();
        for (index, Step { entry, .. }) in (1..).zip(log) {
            state.apply(index, &entry);
            let mut upgraded = state.clone();
            upgraded.apply(index + 1, &Entry { time: entry.time, command: upgrade.clone() });
            let copy = restored(&upgraded);
            assert_eq!(copy.digest().ok(), upgraded.digest().ok(), "{name}, {index}");
            // These records have the fields that format 2 keeps in tables of their own.
            assert!(copy.users_after(None).eq(upgraded.users_after(None)), "{name}, {index}");
            assert!(copy.devices().eq(upgraded.devices()), "{name}, {index}");
            assert!(copy.clients().eq(upgraded.clients()), "{name}, {index}");
            assert!(copy.activations().iter().eq(upgraded.activations().iter()), "{name}, {index}");
            assert!(
                copy.open_challenges().iter().eq(upgraded.open_challenges().iter()),
                "{name}, {index}"
            );
            for (id, user) in copy.users_after(None) {
                let finds = |name: String| copy.find_user(&name) == upgraded.find_user(&name);
                assert!(
                    user.aliases().map(ToString::to_string).all(finds),
                    "{name}, {index}: {id}"
                );
            }
        }
    }
}

proptest! {
    #[test]
    fn a_damaged_entry_is_refused_or_survives_each_format(
        (_, line) in select(entries().collect::<Vec<_>>()),
        damage in prop::collection::vec((any::<Index>(), prop_oneof![0..4u8, any::<u8>()]), 1..4),
    ) {
        let mut bytes = bytes(line);
        damage.into_iter().for_each(|(at, byte)| *at.get_mut(&mut bytes) = byte);
        if let Ok(entry) = Entry::decode(&bytes) {
            for format in [Format::of_bytes(&bytes).expect("it has one"), Format::NEWEST] {
                let again = entry.encode(format).expect("encodes");
                prop_assert_eq!(&Entry::decode(&again).expect("decodes"), &entry);
            }
        }
    }
}
