//! Puts the state's time back after a clock ran ahead. Whatever that clock has granted or taken
//! away ends at the right time.

use watchword_core::client::{CONSOLE, FirstFactor, PreviousSecret};
use watchword_core::command::{
    AddClient, AddKey, AddTotals, BlockUser, CorrectTime, DeleteUser, Finding, GrantBypass,
    InviteApp, LoginClaim, UseKey,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::login::attempt::{Acceptance, Reason, Verdict};
use watchword_core::report::totals::TotalsBatch;
use watchword_core::sealed::{KeyId, Sealed};
use watchword_core::time::Timestamp;
use watchword_core::{Applied, Command, State};

use crate::access::revocation::root;
use crate::common::*;

const MINUTE: u64 = 60_000;
const DAY: u64 = 24 * 60 * MINUTE;
/// The time to which [`Replica::jump_ahead`] sets the clock.
const AHEAD: u64 = START + 400 * DAY;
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

impl Replica {
    /// Lets the clock run ahead. The history keeps its dates, so its new segment begins a second
    /// before anything else happens.
    pub(crate) fn jump_ahead(&mut self) {
        self.now = AHEAD;
        self.change(&root(), new_user(99, "zoe", Vec::new()));
        self.now += 1_000;
    }

    /// Corrects the time to a minute after the start.
    pub(crate) fn correct_time(&mut self) {
        self.now = START + MINUTE;
        assert_eq!(self.apply(CorrectTime.into()), Applied::Done);
    }

    /// Whether any field of the snapshot has a time from after [`Self::jump_ahead`].
    pub(crate) fn has_time_ahead(&self) -> bool {
        let bytes = self.state.encode().expect("it encodes");
        let mut numbers = bytes.array_windows().map(|window| u64::from_le_bytes(*window));
        numbers.any(|number| (AHEAD + 1..AHEAD + 100 * DAY).contains(&number))
    }
}

fn add_key(replica: &mut Replica, for_ms: u64) {
    replica.change(&root(), AddClient(put_program(1)));
    replica.change(&root(), AddKey { for_ms: Some(for_ms), ..new_key(1, 1, Vec::new()) });
}

fn keep_previous_secret(replica: &mut Replica) {
    let mut put = put_client(1, "vpn", "10.0.0.0/8", policy(FirstFactor::local(), true));
    let until = Timestamp(replica.now + 5 * MINUTE);
    let previous = PreviousSecret { secret: Sealed::new(b"previous"), until };
    radius_fields(&mut put).previous_secret = Some(previous);
    replica.change(&root(), AddClient(put));
}

fn delete_active_user(replica: &mut Replica) {
    replica.log_in(CONSOLE);
    replica.decide(conclude(replica.index(), Finding::Failed(Reason::PasscodeWrong)));
    assert!(replica.state.habits(user_id(1)).is_some());
    assert!(replica.state.guesses(user_id(1)).is_some());
    replica.change(&root(), DeleteUser { user: user_id(1) });
}

fn rotate_data_key(replica: &mut Replica) {
    let rotation = UseKey {
        key: KeyId([1; 4]),
        generation: 1,
        holders: vec![1],
        request_keys: vec![sealed_under(1)],
        fingerprint_key: None,
        recovery_key: None,
    };
    replica.change(&root(), rotation);
}

fn note_gap(replica: &mut Replica, from: u64) {
    let until = Timestamp(replica.now);
    let counted = replica.state.totals().counted();
    let gap = Some((Timestamp(from), until));
    let batch = Box::new(TotalsBatch { next: counted, until, gap, ..TotalsBatch::default() });
    assert_eq!(replica.apply(AddTotals { counted, batch }.into()), Applied::Done);
}

/// Something that stores a time, and its name.
type Case = (&'static str, fn(&mut Replica));

const CASES: [Case; 6] = [
    ("API key", |replica| add_key(replica, 5 * MINUTE)),
    ("previous secret", keep_previous_secret),
    ("session", |replica| _ = replica.sign_in(CONSOLE, 1)),
    ("deleted user", delete_active_user),
    ("earlier request keys", rotate_data_key),
    ("gap in the totals", |replica| note_gap(replica, START)),
];

/// The cases that leave a time ahead, if the clock has run on for `ms` after them.
fn missed_cases(level: u32, ms: u64) -> Vec<&'static str> {
    let mut missed = Vec::new();
    for (name, happen) in CASES {
        let mut replica = Replica::with_alice_at(level);
        assert_eq!(replica.apply(found()), Applied::Done);
        replica.jump_ahead();
        happen(&mut replica);
        replica.now += ms;
        assert_eq!(replica.apply(create_token(1, 1)), Applied::Done);
        replica.correct_time();
        if replica.has_time_ahead() {
            missed.push(name);
        }
    }
    missed
}

#[test]
fn correction_leaves_no_time_of_the_wrong_clock() {
    // The key and the secret have expired after ten minutes.
    for ms in [10 * MINUTE, 0] {
        assert_eq!(missed_cases(FEATURE_LEVEL, ms), [""; 0], "after {ms} ms");
    }
}

#[test]
fn correction_at_level_five_misses_what_its_release_did() {
    assert_eq!(missed_cases(5, 10 * MINUTE), CASES.map(|(name, _)| name));
}

#[test]
fn api_key_that_expired_while_the_clock_was_ahead_works_only_if_it_is_from_before() {
    for is_from_before in [false, true] {
        let mut replica = replica();
        if !is_from_before {
            replica.jump_ahead();
        }
        add_key(&mut replica, 5 * MINUTE);
        replica.now = AHEAD + 10 * MINUTE;
        assert_eq!(replica.apply(new_user(4, "dave", Vec::new())), Applied::Done);
        replica.correct_time();
        let key = replica.state.valid_access(access_id(1), replica.state.time());
        assert_eq!(key.is_some(), is_from_before);
    }
}

#[test]
fn gap_that_only_the_wrong_clock_made_is_dropped() {
    let mut replica = replica();
    replica.jump_ahead();
    note_gap(&mut replica, START);
    replica.now += 10 * MINUTE;
    assert_eq!(replica.apply(new_user(4, "dave", Vec::new())), Applied::Done);
    replica.correct_time();
    assert_eq!(replica.state.totals().gaps().count(), 0);
}

#[test]
fn challenge_that_was_answered_before_the_jump_stays_answered() {
    let mut replica = replica();
    let answer = |replica: &mut Replica, number, expires| {
        let claim = conclude(replica.index(), passcode(1, replica.state.attempts().next()));
        replica.verdict(LoginClaim { challenge: Some(challenge(number, expires)), ..claim })
    };
    assert!(matches!(answer(&mut replica, 1, START + 5 * MINUTE), Verdict::Accepted(_)));
    replica.jump_ahead();
    for number in [2, 3] {
        assert!(matches!(answer(&mut replica, number, AHEAD + MINUTE), Verdict::Accepted(_)));
    }
    replica.correct_time();
    let again = answer(&mut replica, 1, START + 5 * MINUTE);
    assert_eq!(again, Verdict::Refused(Reason::ChallengeAnswered));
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
        seed: None,
        email: None,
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
