//! When an emergency starts and ends.

use watchword_core::Refusal;
use watchword_core::command::{CorrectTime, RemoveOutagePlan, StartEmergency, StopEmergency};
use watchword_core::history::record::Record;

use super::*;

/// The actions in the audit log since the last call.
fn actions(replica: &mut Replica) -> Vec<String> {
    let records = replica.state.take_records();
    let events = records.iter().filter_map(|record| match Record::decode(&record.bytes) {
        Ok(Record::Event(event)) => Some(event.action.to_string()),
        _ => None,
    });
    events.filter(|action| action.starts_with("emergency.")).collect()
}

#[test]
fn flapping_neither_extends_nor_repeats_an_emergency() {
    let mut replica = in_emergency();
    for _ in 0..3 {
        replica.now += HOUR_MS / 2;
        replica.note_outage(false);
        assert!(!replica.accepts_stored());
        replica.now += HOUR_MS / 2;
        replica.note_outage(true);
        assert!(replica.accepts_stored());
    }
    replica.now += HOUR_MS;
    assert!(!replica.accepts_stored(), "its hours end without an entry");
    for is_down in [true, false, true, false, true] {
        replica.now += HOUR_MS - 1;
        replica.note_outage(is_down);
        assert!(!replica.accepts_stored());
    }
    let flaps = ["emergency.end", "emergency.resume"].repeat(3);
    assert_eq!(actions(&mut replica), [&["emergency.start"], &*flaps, &["emergency.end"]].concat());

    replica.note_outage(false);
    replica.now += HOUR_MS;
    replica.note_outage(true);
    assert!(replica.accepts_stored(), "this is another outage");
    assert_eq!(actions(&mut replica), ["emergency.start"]);
}

#[test]
fn manual_plan_starts_only_by_command() {
    let mut replica = planned();
    replica.change(&root(), set(OutagePlan { start: OutageStart::Manual, ..plan() }));
    replica.note_outage(true);
    assert!(!replica.accepts_stored());
    replica.change(&root(), StartEmergency { directory: AD });
    assert!(replica.accepts_stored());
    let again = replica.apply(StartEmergency { directory: AD }.into());
    assert_eq!(again, Applied::Refused(Refusal::EmergencyActive));
    replica.note_outage(false);
    replica.note_outage(true);
    assert!(!replica.accepts_stored());
}

#[test]
fn stopped_emergency_stays_stopped() {
    for has_returned in [false, true] {
        let mut replica = in_emergency();
        replica.note_outage(!has_returned);
        replica.change(&root(), StopEmergency { directory: AD });
        for is_down in [true, false, true] {
            replica.note_outage(is_down);
            assert!(!replica.accepts_stored());
        }
        replica.change(&root(), StartEmergency { directory: AD });
        assert!(replica.accepts_stored());
    }
}

#[test]
fn changed_plan_can_only_shorten_it() {
    let mut replica = in_emergency();
    replica.change(&root(), set(OutagePlan { hours: 2, ..plan() }));
    replica.change(&root(), set(OutagePlan { hours: 9, ..plan() }));
    replica.now += 2 * HOUR_MS - 1;
    assert!(replica.accepts_stored());
    replica.now += 1;
    assert!(!replica.accepts_stored());
}

#[test]
fn removing_the_plan_records_its_end() {
    let mut replica = in_emergency();
    replica.change(&root(), RemoveOutagePlan { directory: AD });
    assert_eq!(actions(&mut replica), ["emergency.start", "emergency.end"]);
}

#[test]
fn clock_that_ran_ahead_extends_nothing() {
    let mut replica = planned();
    replica.now += 1_000 * HOUR_MS;
    assert!(replica.stores_password());
    replica.note_outage(true);
    replica.now = START;
    replica.change(&root(), CorrectTime);
    assert_eq!(replica.state.emergency(AD).map(|it| it.until.0), Some(START + 4 * HOUR_MS));
    assert_eq!(replica.state.stored_password(ALICE).map(|it| it.verified.0), Some(START));
}
