//! Puts the state's time back after a clock ran ahead. Whatever that clock has granted or taken
//! away ends at the right time.

use watchword_core::command::{BlockUser, CorrectTime, Finding, GrantBypass, InviteApp};
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, State};

use crate::common::*;

const MINUTE: u64 = 60_000;
const DAY: u64 = 24 * 60 * MINUTE;
const BY_TOTP: Verdict =
    Verdict::Accepted(Acceptance::Passcode(watchword_core::id::DeviceId([2; 16])));

fn block(user: u8, for_ms: Option<u64>) -> Command {
    BlockUser { user: user_id(user), reason: "x".into(), by: "test".into(), for_ms }.into()
}

fn bypass(user: u8) -> Command {
    let (reason, by) = ("x".into(), "test".into());
    GrantBypass { user: user_id(user), reason, by, for_ms: 60 * MINUTE }.into()
}

/// alice, bob and carol (users 1, 2 and 3), who were added at the right time.
fn replica() -> Replica {
    let mut replica = Replica::with_alice();
    for (number, name) in [(2, "bob"), (3, "carol")] {
        assert_eq!(replica.apply(new_user(number, name, Vec::new())), Applied::Done);
    }
    assert_eq!(replica.apply(found()), Applied::Done);
    replica
}

#[test]
fn what_a_clock_that_was_ahead_has_given_ends_when_it_would_have() {
    let mut replica = replica();
    assert_eq!(replica.apply(block(3, Some(30 * DAY))), Applied::Done);
    // For an hour, the leader's clock is 40 days ahead.
    replica.now += 40 * DAY;
    for _ in 0..10 {
        let failed = conclude(replica.index(), Finding::Failed(Reason::PasscodeWrong));
        replica.verdict(failed);
    }
    assert_eq!(replica.apply(create_token(1, 1)), Applied::Done);
    replica.now += 10 * MINUTE;
    let invite = InviteApp {
        digest: [1; 32],
        user: user_id(1),
        by: "test".into(),
        for_ms: 10 * MINUTE,
        replaces: None,
        chooses_password: false,
    }
    .into();
    for command in [block(2, Some(60 * MINUTE)), bypass(1), invite] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let user = |state: &State, number: u8| state.user(user_id(number)).expect("a user").clone();
    let lock = |state: &State, now| {
        let lock = user(state, 1).passcode_lockout.locked_until(Timestamp(now));
        lock.map(|until| until.0)
    };
    assert!(lock(&replica.state, replica.now).is_some(), "ten failures lock");

    replica.now = START + 15 * MINUTE;
    let now = replica.now;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let state = &replica.state;
    assert_eq!(state.time(), Timestamp(now));
    assert_eq!(lock(state, now), Some(now + 5 * MINUTE), "15 minutes, of which 10 were over");
    let blocked = |number, now| user(state, number).block_at(Timestamp(now)).is_some();
    assert!(blocked(2, now + 59 * MINUTE) && !blocked(2, now + 60 * MINUTE));
    assert!(blocked(3, START + 30 * DAY - 1) && !blocked(3, START + 30 * DAY), "given before");
    assert_eq!(user(state, 1).bypass, None);
    assert!(state.activations().get(&[1; 32], Timestamp(now)).is_none());
    let token = state.nodes().token(token_id(1)).expect("a token");
    assert_eq!(token.expires, Timestamp(now + 50 * MINUTE));
    assert!(state.attempts().iter_from(0).all(|(_, attempt)| attempt.time <= Timestamp(now)));
    assert!(state.events().iter().all(|event| event.time <= Timestamp(now)));
    let bytes = state.encode().expect("it encodes");
    let copy = State::decode(&bytes).expect("it decodes");
    assert_eq!(copy.encode().expect("it encodes"), bytes);
}

#[test]
fn a_passcode_of_the_time_ahead_is_accepted_once_and_keeps_nobody_out_until_then() {
    let mut replica = replica();
    let before = replica.step();
    assert_eq!(replica.verdict(conclude(1, passcode(2, before))), BY_TOTP);
    replica.now += 40 * DAY;
    let ahead = replica.step();
    assert_eq!(replica.verdict(conclude(2, passcode(2, ahead))), BY_TOTP);
    replica.now = START + MINUTE;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let used = Verdict::Refused(Reason::PasscodeUsed);
    assert_eq!(replica.verdict(conclude(3, passcode(2, before))), used, "it stays used");
    // The state does not know by how many steps the token was ahead when it was used. So it refuses
    // as many steps as a token may drift, and this waits until they are over.
    replica.now = START + 10 * MINUTE;
    let step = replica.step();
    assert_eq!(replica.verdict(conclude(4, passcode(2, step))), BY_TOTP);
    replica.now = START + 40 * DAY;
    assert_eq!(replica.step(), ahead);
    assert_eq!(replica.verdict(conclude(5, passcode(2, ahead))), used, "its time has come");
    replica.now += 10 * MINUTE;
    let step = replica.step();
    assert_eq!(replica.verdict(conclude(6, passcode(2, step))), BY_TOTP);
}

#[test]
fn a_token_that_was_used_at_the_time_ahead_alone_goes_on_at_once() {
    let mut replica = replica();
    replica.now += 40 * DAY;
    let step = replica.step();
    assert_eq!(replica.verdict(conclude(1, passcode(2, step))), BY_TOTP);
    replica.now = START + MINUTE;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let step = replica.step();
    assert_eq!(replica.verdict(conclude(2, passcode(2, step))), BY_TOTP);
}

#[test]
fn a_time_that_is_right_stays_and_the_first_release_never_goes_back() {
    let mut replica = replica();
    let (now, granted) = (replica.now, bypass(1));
    assert_eq!(replica.apply(granted), Applied::Done);
    replica.now += 1;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    assert_eq!(replica.state.time(), Timestamp(now + 1));
    // An entry that was stamped earlier than the entries before it.
    replica.now -= MINUTE;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    assert_eq!(replica.state.time(), Timestamp(now + 1));
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert!(alice.bypass.is_some());

    let mut old = Replica::at_level(1);
    old.now -= DAY;
    assert!(matches!(old.apply(CorrectTime.into()), Applied::Refused(_)));
    assert_eq!(old.state.time(), Timestamp(START));
}
