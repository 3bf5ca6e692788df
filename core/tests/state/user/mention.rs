//! An erasure takes a person's names out of the tickets and search filters of other records, and the rest of
//! those records stays proved.

use proptest::prelude::*;
use proptest::sample::select;
use watchword_core::access::permission::Permission;
use watchword_core::command::{AddGroup, AddUser, Change, ErasePerson, NoteExport};
use watchword_core::history::proof::{Mark, SegmentProof};
use watchword_core::history::record::{Event, Record};
use watchword_core::history::visibility::Visibility;
use watchword_core::id::GroupId;
use watchword_core::user::Profile;
use watchword_core::user::device::Contact;
use watchword_core::{Applied, Command, State};

use crate::access::revocation::{block, root, set};
use crate::common::*;

/// How people write Johanna, and what is left of it.
const MENTIONS: [(&str, &str); 9] = [
    ("jzeller", "[erased]"),
    ("CORP\\JZeller", "[erased]"),
    ("<hanna.z@example.org>", "<[erased]>"),
    ("Johanna Zeller-Groß", "[erased] [erased]"),
    ("ZELLER-GROSS,", "[erased],"),
    ("'Johanna'", "'[erased]'"),
    ("Johanna’s", "[erased]’s"),
    ("Johanna.", "[erased]."),
    ("+493012345678", "[erased]"),
];
const OTHERS: [&str; 7] = ["INC-4711", "kimberly", "joe", "  ", "''", "(ü)", "..."];

fn company() -> Replica {
    let mut replica = Replica::default();
    replica.apply(set("history.days", "1"));
    let Command::AddUser(user) = new_user(1, "jzeller", vec![phone_device(1, Contact::Text)])
    else {
        panic!("another command")
    };
    let profile = Profile {
        full_name: "Johanna Zeller-Groß".into(),
        mail: "hanna.z@example.org".into(),
        ..Profile::default()
    };
    replica.change(&root(), AddUser { profile, ..user });
    replica.change(&root(), new_user(2, "kimberly", Vec::new()));
    replica
}

fn change(replica: &mut Replica, command: impl Into<Command>, ticket: &str) {
    let Command::Change(change) = replica.signed(&root(), command) else { panic!("no change") };
    let change = Change { ticket: Some(ticket.into()), ..change };
    assert_eq!(replica.apply(change.into()), Applied::Done);
}

fn add_group() -> AddGroup {
    AddGroup { id: GroupId([1; 16]), name: "sales".into(), origin: None }
}

fn search(text: &str) -> NoteExport {
    NoteExport {
        what: "user list".into(),
        permission: Permission::SeeUsers,
        filter: format!("q={text}").into(),
        user: text.into(),
    }
}

fn written(state: &State) -> Vec<Vec<u8>> {
    state.clone().take_records().into_iter().map(|record| record.bytes).collect()
}

/// What a node makes of `records` when it follows `state`.
fn rewritten(state: &State, records: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
    let erasures = state.erasures(|_| None).expect("no key is needed");
    let (_, end) = state.history().marks();
    let rewrite = |(number, bytes): (u64, Vec<u8>)| {
        let kept = erasures.tombstone(Mark { number, ..end }, &bytes).unwrap_or(bytes);
        assert!(!erasures.covers(number, &kept), "the work on record {number} would never end");
        kept
    };
    (0..).zip(records).map(rewrite).collect()
}

fn is_proved(state: &State, records: &[Vec<u8>]) -> bool {
    let erasures = state.erasures(|_| None).expect("no key is needed");
    let (starts, end) = state.history().marks();
    starts.iter().zip(starts.iter().skip(1).chain([&end])).all(|(start, end)| {
        let mut proof = SegmentProof::new(*start, &erasures);
        records[start.number as usize..end.number as usize].iter().for_each(|it| proof.add(it));
        proof.finish(*end, &|_| true).is_some()
    })
}

fn events(records: impl Iterator<Item = Record>) -> Vec<Event> {
    let event = |record| if let Record::Event(event) = record { Some(*event) } else { None };
    records.filter_map(event).collect()
}

fn decoded(records: &[Vec<u8>]) -> Vec<Event> {
    events(records.iter().filter_map(|bytes| Record::decode(bytes).ok()))
}

fn has_name(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes).to_lowercase();
    ["zeller", "hanna", "3012345678"].iter().any(|name| text.contains(name))
}

fn phrases() -> impl Strategy<Value = Vec<(&'static str, &'static str)>> {
    let all: Vec<_> = MENTIONS.into_iter().chain(OTHERS.map(|it| (it, it))).collect();
    prop::collection::vec(select(all), 1..8)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn no_record_keeps_an_erased_name_and_all_stay_proved(phrases in phrases(), has_expired: bool) {
        let (typed, left): (Vec<_>, Vec<_>) = phrases.into_iter().unzip();
        let ticket = typed.join(" ");
        let left = left.join(" ");
        let mut replica = company();
        change(&mut replica, add_group(), &ticket);
        change(&mut replica, block(2), &ticket);
        replica.change(&root(), search("Johanna Zeller-Groß"));
        replica.change(&root(), search("johanna"));
        let before = decoded(&written(&replica.state));
        prop_assert_eq!(Vec::from_iter(before.iter().filter_map(Event::ticket)), [&ticket; 2]);
        change(&mut replica, ErasePerson { user: user_id(1) }, &ticket);
        if has_expired {
            replica.pass_days(12);
            prop_assert!(!replica.state.history().thinning().records().is_empty());
        }

        let state = &replica.state;
        let records = rewritten(state, written(state));
        prop_assert!(!has_name(&records.concat()) && !has_name(&state.encode().expect("encodes")));
        prop_assert!(is_proved(state, &written(state)) && is_proved(state, &records));
        let kept = decoded(&records);
        prop_assert_eq!(Vec::from_iter(kept.iter().filter_map(Event::ticket)), [&left; 3]);

        let visibility = Visibility::of(state);
        let shown = (0..).zip(written(state)).filter_map(|(number, bytes)| {
            visibility.shown(number, Record::decode(&bytes).expect("a record"))
        });
        prop_assert_eq!(events(shown), kept, "readers see the same before the files follow");
        let set_aside = |bytes: Vec<u8>| state.history().foreign_tombstone(&bytes).unwrap_or(bytes);
        prop_assert!(!written(state).into_iter().any(|bytes| has_name(&set_aside(bytes))));
    }
}

#[test]
fn words_of_a_ticket_cannot_be_changed_or_removed_without_an_erasure() {
    let mut replica = company();
    change(&mut replica, add_group(), "INC-4711 for Johanna");
    let mut erased = replica.clone();
    assert_eq!(erased.apply(ErasePerson { user: user_id(1) }.into()), Applied::Done);
    let mut records = rewritten(&erased.state, written(&erased.state));
    assert!(is_proved(&erased.state, &records));

    let mut forged = written(&replica.state);
    let last = forged.len() - 1;
    assert_ne!(forged[last], records[last]);
    forged[last].clone_from(&records[last]);
    assert!(!is_proved(&replica.state, &forged), "nobody was erased here");

    let digits = records[last].windows(4).position(|it| it == b"4711").expect("the number");
    records[last][digits] = b'5';
    assert!(!is_proved(&erased.state, &records));
}

#[test]
fn part_of_a_full_name_erases_no_other_user() {
    let mut replica = company();
    replica.change(&root(), new_user(3, "johanna", Vec::new()));
    replica.change(&root(), ErasePerson { user: user_id(1) });
    change(&mut replica, add_group(), "for johanna");
    let kept = decoded(&rewritten(&replica.state, written(&replica.state)));
    assert!(kept.iter().any(|event| event.about == "johanna"));
    assert_eq!(kept.last().and_then(Event::ticket), Some("for johanna"));
}
