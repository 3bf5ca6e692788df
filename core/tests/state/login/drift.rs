//! Late passcodes, and tokens whose clocks really drift.

use watchword_core::Applied;
use watchword_core::command::ResyncDevice;
use watchword_core::login::attempt::Verdict;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_core::user::device::{Oath, Totp};

use crate::common::*;

const MINUTE_MS: u64 = 60_000;

fn with_token(level: u32) -> Replica {
    let mut replica = Replica::at_level(level);
    assert_eq!(replica.apply(new_user(1, "alice", vec![totp_device(1)])), Applied::Done);
    replica
}

fn token(replica: &Replica) -> Totp {
    match replica.state.device(device_id(1)).and_then(|device| device.oath()) {
        Some(Oath::Totp(token)) => token.clone(),
        other => panic!("{other:?} is no TOTP token"),
    }
}

/// Whether a node finds the passcode `offset` steps from the true time, and `apply` accepts it.
fn signs_in(replica: &mut Replica, wait_ms: u64, offset: i64) -> bool {
    replica.now += wait_ms;
    let step = replica.step().saturating_add_signed(offset);
    let rule = replica.state.drift_rule();
    let mut valid = rule.valid_steps(&token(replica), Timestamp(replica.now), 0);
    let claim = conclude(replica.index(), passcode(1, step));
    valid.any(|steps| steps.contains(&step))
        && matches!(replica.verdict(claim), Verdict::Accepted(_))
}

fn resync(replica: &mut Replica, drift: i64) {
    let first = replica.step().saturating_add_signed(drift - 1);
    assert_eq!(replica.apply(ResyncDevice { device: device_id(1), first }.into()), Applied::Done);
}

fn cost(replica: &Replica) -> u32 {
    replica.state.passcode_cost(replica.state.user(user_id(1)).expect("alice"))
}

#[test]
fn late_passcodes_never_invalidate_the_true_time_and_their_drift_heals() {
    let mut replica = with_token(5);
    assert!(signs_in(&mut replica, DAY_MS, -1));
    assert_eq!(token(&replica).drift, 0, "one passcode is no evidence");
    for late in [-1, -2, -2, -3, -3] {
        assert!(signs_in(&mut replica, DAY_MS, late), "{late}");
    }
    assert_eq!((token(&replica).drift, cost(&replica)), (-3, 2), "six steps are valid");
    for offset in [-1, 0, 1] {
        assert!(signs_in(&mut replica.clone(), DAY_MS, offset), "{offset}");
    }
    assert!(signs_in(&mut replica, 5 * MINUTE_MS, 0) && signs_in(&mut replica, 5 * MINUTE_MS, 0));
    assert_eq!((token(&replica).drift, cost(&replica)), (0, 1));
}

#[test]
fn hardware_token_that_drifts_four_steps_a_year_works_in_monthly_use() {
    for direction in [-1, 1] {
        let mut replica = with_token(5);
        for month in 0..30 {
            let offset = direction * month / 3;
            assert!(signs_in(&mut replica, 30 * DAY_MS, offset), "month {month}: {offset}");
        }
    }
}

#[test]
fn slow_afternoon_does_not_lose_a_resynchronised_token() {
    for drift in [-40, 3] {
        let mut replica = with_token(5);
        resync(&mut replica, drift);
        for late in [1, 1, 2, 2, 3, 3] {
            signs_in(&mut replica, 5 * MINUTE_MS, drift - late);
        }
        assert!(signs_in(&mut replica, 5 * MINUTE_MS, drift), "{drift}");
    }
}

#[test]
fn fast_token_keeps_its_drift_after_late_passcodes() {
    let mut replica = with_token(5);
    assert!(signs_in(&mut replica, DAY_MS, 1));
    for late in [0, -1, 0] {
        assert!(signs_in(&mut replica, 5 * MINUTE_MS, late), "{late}");
    }
    assert!(signs_in(&mut replica, 90 * DAY_MS, 2));
}

#[test]
fn phone_whose_clock_was_corrected_works_when_its_used_steps_have_passed() {
    let mut replica = with_token(5);
    resync(&mut replica, 120);
    assert!(!signs_in(&mut replica, 59 * MINUTE_MS, 0), "no step is accepted twice");
    assert!(signs_in(&mut replica, 2 * MINUTE_MS, 0) && signs_in(&mut replica, DAY_MS, 0));
    assert_eq!(token(&replica).drift, 0);
}

#[test]
fn drift_that_level_four_has_learnt_from_late_passcodes_does_no_harm() {
    let mut replica = with_token(4);
    assert!(signs_in(&mut replica, DAY_MS, -1) && signs_in(&mut replica, DAY_MS, -2));
    assert_eq!((token(&replica).drift, cost(&replica)), (-2, 1), "as in 1.0");
    assert!(signs_in(&mut replica.clone(), DAY_MS, 0));

    assert!(signs_in(&mut replica, DAY_MS, -3));
    assert!(!signs_in(&mut replica, DAY_MS, 0), "a node of 1.0 would not accept it");
    let upgrade = watchword_core::command::EnableFeature { level: 5 };
    assert_eq!(replica.apply(upgrade.into()), Applied::Done);
    assert!(signs_in(&mut replica, DAY_MS, 0));
}
