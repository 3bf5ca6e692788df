//! Nothing that a lost entry has used counts twice, and honest users get in again.

use proptest::prelude::*;
use watchword_core::client::PORTAL;
use watchword_core::command::{Checkpoint, CorrectTime, OpenSession, ResyncDevice};
use watchword_core::history::record::Record;
use watchword_core::login::attempt::{Reason, Verdict};
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::{Applied, Refusal};

use crate::access::revocation::root;
use crate::common::*;

const HOTP: u8 = 1;
const TOTP: u8 = 2;
const MINUTE_MS: u64 = 60_000;

fn show(replica: &mut Replica, device: u8, moving_factor: u64) -> Verdict {
    replica.verdict(conclude(replica.index(), passcode(device, moving_factor)))
}

fn gets_in(replica: &mut Replica, device: u8, moving_factor: u64) -> bool {
    matches!(show(replica, device, moving_factor), Verdict::Accepted(_))
}

/// How far the clock of the host is wrong.
fn clock_error_ms() -> impl Strategy<Value = i64> {
    let year = 365 * DAY_MS.cast_signed();
    prop_oneof![Just(0), -3_600_000..3_600_000i64, Just(year), Just(-year)]
}

proptest! {
    #[test]
    fn no_totp_passcode_counts_twice_and_a_wrong_clock_locks_nobody_out(
        lost in prop::collection::vec((0..90_000u64, 0..13u64), 1..16),
        downtime_ms in 0..10 * MINUTE_MS,
        error_ms in clock_error_ms(),
        is_stated: bool,
        is_restore: bool,
    ) {
        let mut replica = Replica::with_alice();
        let mut before = replica.clone();
        let mut used = Vec::new();
        for (pause_ms, steps_ahead) in lost {
            before.now += pause_ms;
            let step = before.step() + steps_ahead;
            if gets_in(&mut before, TOTP, step) {
                used.push(step);
            }
        }
        let stop = before.now;
        replica.now = stop + downtime_ms;
        let noticed = replica.now.saturating_add_signed(error_ms);
        let stated = is_stated.then_some(stop);
        if is_restore {
            // A restore takes its clock for the stop, unless the data shows that it is behind.
            prop_assume!(is_stated || !(START..stop).contains(&noticed));
            replica.state = restored_after(replica.state, noticed, stated.map(Timestamp));
            // The leader does this.
            replica.apply(CorrectTime.into());
        } else {
            replica.recover_at(noticed, stated);
            // A leader writes some entry as soon as it has started.
            replica.apply(Checkpoint.into());
        }
        let back = replica.now;
        for minute in 0..8 {
            replica.now = back + minute * MINUTE_MS;
            for &step in &used {
                prop_assert!(!gets_in(&mut replica, TOTP, step), "{step} in minute {minute}");
            }
        }
        replica.now += MINUTE_MS;
        let step = replica.step();
        prop_assert!(gets_in(&mut replica, TOTP, step));
    }

    #[test]
    fn after_a_long_gap_no_single_hotp_passcode_counts_and_two_resync_the_token(
        strides in prop::collection::vec(2..10u64, 1..80),
        is_reviewed: bool,
    ) {
        let mut replica = Replica::with_alice();
        let mut before = replica.clone();
        let mut used = Vec::new();
        for stride in strides {
            let counter = used.last().unwrap_or(&0) + stride;
            prop_assert!(gets_in(&mut before, HOTP, counter));
            used.push(counter);
        }
        replica.long_gap();
        if is_reviewed {
            replica.keep_everything();
        }
        for &counter in used.iter().chain(&used) {
            prop_assert!(!gets_in(&mut replica, HOTP, counter), "{counter}");
        }
        let next = used.last().map_or(0, |last| last + 2).max(10);
        prop_assert_eq!(show(&mut replica, HOTP, next), Verdict::Refused(Reason::NotItsTurn));
        prop_assert!(gets_in(&mut replica, HOTP, next + 1));
        prop_assert!(gets_in(&mut replica, HOTP, next + 5), "one is enough again");
        prop_assert_eq!(show(&mut replica, HOTP, next), Verdict::Refused(Reason::PasscodeUsed));
    }
}

#[test]
fn an_hour_after_a_short_gap_totp_works_at_once_and_hotp_skips_its_window() {
    let mut replica = Replica::with_alice();
    replica.now += 60 * MINUTE_MS;
    replica.short_gap();
    let step = replica.step();
    assert!(gets_in(&mut replica, TOTP, step));
    assert_eq!(show(&mut replica, HOTP, 9), Verdict::Refused(Reason::PasscodeUsed));
    assert!(gets_in(&mut replica, HOTP, 10));
    assert!(!replica.state.is_under_review());
}

#[test]
fn help_desk_resync_replaces_the_two_passcodes() {
    let mut replica = Replica::with_alice();
    replica.long_gap();
    replica.change(&root(), ResyncDevice { device: device_id(HOTP), first: 500 });
    assert!(gets_in(&mut replica, HOTP, 502));
}

#[test]
fn recovery_with_a_wrong_clock_moves_no_time_and_keeps_the_true_period() {
    let mut replica = Replica::with_alice();
    let wrong = START + 365 * DAY_MS;
    replica.recover_at(wrong, Some(wrong));
    assert_eq!(replica.state.time(), Timestamp(START));
    replica.now += 5 * MINUTE_MS;
    replica.apply(Checkpoint.into());
    let period = Timestamp(START)..Timestamp(replica.now);
    assert_eq!(replica.state.closed_gaps()[0].period(), period);
    assert_eq!(replica.state.totals().gaps().last(), Some(period));
    replica.now += 7 * MINUTE_MS;
    let step = replica.step();
    assert!(gets_in(&mut replica, TOTP, step));
}

#[test]
fn sign_ins_and_challenges_from_before_a_gap_lead_nowhere() {
    let mut replica = Replica::with_alice();
    let attempt = replica.log_in(PORTAL);
    let open = OpenSession {
        id: access_id(1),
        digest: [1; 32],
        user: user_id(1),
        attempt,
        from: "".into(),
        for_ms: MINUTE_MS,
        client: PORTAL,
        replaces: None,
    };
    assert_eq!(replica.clone().apply(open.clone().into()), Applied::Done);
    let first = replica.state.decider_id();
    let mut again = replica.clone();
    replica.short_gap();
    again.now += 1;
    again.short_gap();
    assert_eq!(replica.apply(open.into()), Applied::Refused(Refusal::SignInUnknown));
    assert_ne!(replica.state.decider_id(), first);
    assert_ne!(replica.state.decider_id(), again.state.decider_id());
}

#[test]
fn audit_record_has_the_times_of_the_gap() {
    let replica = Replica::with_alice();
    let (stop, noticed) = (START + DAY_MS, START + 2 * DAY_MS);
    let mut state = restored_after(replica.state, noticed, Some(Timestamp(stop)));
    let records = state.take_records().into_iter();
    let mut events = records.filter_map(|it| match Record::decode(&it.bytes) {
        Ok(Record::Event(event)) if event.action == "cluster.gap" => Some(event),
        _ => None,
    });
    let event = events.next().expect("a record");
    let times = event.changes.iter().filter_map(|it| it.time(it.after.as_ref()?));
    assert_eq!(times.collect::<Vec<_>>(), [START, stop, stop].map(Timestamp));
    assert_eq!(event.time, Timestamp(noticed));
}
