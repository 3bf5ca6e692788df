//! Logins that wait until their user has answered elsewhere.

use watchword_core::client::FirstFactor;
use watchword_core::command::{
    ActivateApp, AddClient, AddDevice, AnswerChallenge, BlockUser, ChallengeReport, ChangeSettings,
    ChangeUser, ContactFailure, Decision, DeleteUser, Finding, FirstProof, InviteApp, LoginClaim,
    NewPassword, NewPin, OpenedChallenge, PinLogin, Proof, RenewPin, RevokeDevice, StartChallenge,
    SubscribeApp, UnblockUser, UnsubscribeApp, UserChange,
};
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::login::attempt::{Acceptance, Asker, PastDecision, Reason, Verdict};
use watchword_core::login::challenge::ChallengeRef;
use watchword_core::login::challenge::open_challenge::{Approval, ChallengeMethod};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, PublicKey};
use watchword_core::{Applied, Command, Refusal};

use crate::common::*;

const SECONDS: u64 = 60;
const APPROVED: Verdict = Verdict::Accepted(Acceptance::Approved(DeviceId([9; 16])));

pub(crate) fn public_key() -> PublicKey {
    PublicKey::new(&[&[4][..], &[7; 64]].concat()).expect("a point")
}

pub(crate) fn activate(code: u8, device: u8) -> Command {
    ActivateApp {
        digest: [code; 32],
        device: device_id(device),
        label: "phone".into(),
        public_key: public_key(),
    }
    .into()
}

pub(crate) fn invite(code: u8) -> Command {
    let (digest, user, by) = ([code; 32], user_id(1), "test".into());
    InviteApp {
        digest,
        user,
        by,
        for_ms: 600_000,
        replaces: None,
        chooses_password: false,
        seed: None,
        email: None,
    }
    .into()
}

/// Alice, with an app (device 9) beside her tokens.
pub(crate) fn with_app() -> Replica {
    with_app_at(FEATURE_LEVEL)
}

fn with_app_at(level: u32) -> Replica {
    let mut replica = Replica::with_alice_at(level);
    replica.allow_code_alone();
    assert_eq!(replica.apply(invite(1)), Applied::Done);
    assert_eq!(replica.apply(activate(1, 9)), Applied::Done);
    replica
}

/// Request `n` of the login `mark`.
pub(crate) fn open(n: u8, mark: u8) -> StartChallenge {
    StartChallenge {
        id: ChallengeId([n; 16]),
        unanswered: conclude(n.into(), Finding::Failed(Reason::Unanswered)),
        first: FirstProof::Client,
        asked: ChallengeMethod::App { number: None },
        mark: [mark; 16],
        received: Timestamp(START + u64::from(n)),
        for_ms: SECONDS * 1000,
        exempts_undelivered: false,
        explanation: None,
    }
}

/// A challenge with a call.
pub(crate) const CALL: ChallengeMethod = ChallengeMethod::Call { by: 7 };

/// The same, but with a text to device 10.
pub(crate) fn texted(n: u8, mark: u8) -> StartChallenge {
    let asked = ChallengeMethod::Text { phone: device_id(10), passcode: [3; 16], is_due: true };
    StartChallenge { asked, ..open(n, mark) }
}

fn asks(replica: &mut Replica, n: u8, mark: u8) -> Applied {
    replica.apply(Command::StartChallenge(open(n, mark)))
}

fn answers(replica: &mut Replica, n: u8, answer: ChallengeReport) -> Applied {
    replica.apply(AnswerChallenge { challenge: ChallengeId([n; 16]), answer, sms: None }.into())
}

/// The challenge that the login waits for. The node that opened it asks the user.
fn opened(applied: &Applied) -> Option<ChallengeId> {
    match applied {
        Applied::Opened(OpenedChallenge { id, .. }) => Some(*id),
        _ => None,
    }
}

fn id(n: u8) -> Option<ChallengeId> {
    Some(ChallengeId([n; 16]))
}

fn approval() -> ChallengeReport {
    ChallengeReport::Approved(Approval { device: device_id(9), pin: None })
}

fn verdict(applied: &Applied) -> Option<Verdict> {
    match applied {
        Applied::Concluded(decision) => Some(decision.verdict),
        _ => None,
    }
}

fn unknown() -> Applied {
    Applied::Refused(Refusal::ChallengeUnknown)
}

#[test]
fn an_approval_decides_the_login_that_waits_and_its_copies() {
    let mut replica = with_app();
    assert_eq!(opened(&asks(&mut replica, 1, 1)), id(1));
    let copy = StartChallenge { id: ChallengeId([2; 16]), ..open(1, 1) };
    let copy = replica.apply(Command::StartChallenge(copy));
    assert_eq!(opened(&copy), id(1), "a copy, at another node, asks nobody again");
    let approved = answers(&mut replica, 1, approval());
    assert_eq!(verdict(&approved), Some(APPROVED));
    let Applied::Concluded(copy) = asks(&mut replica, 1, 1) else { panic!("decided") };
    assert!(copy.verdict == APPROVED && copy.repeated);
    assert_eq!(answers(&mut replica, 1, approval()), unknown());
    assert!(replica.state.open_challenges().is_empty());
}

/// A login that shows the number 42. With `goes_on`, the time at which that challenge expires, a
/// request that continues it.
fn shows(replica: &mut Replica, request: u64, goes_on: Option<Timestamp>) -> Applied {
    let mut open = open(1, 1);
    open.unanswered.request = request_id(request);
    match goes_on {
        None => open.asked = ChallengeMethod::App { number: Some(42) },
        Some(expires) => open.unanswered.challenge = Some(ChallengeRef { id: open.id, expires }),
    }
    replica.apply(Command::StartChallenge(open))
}

/// Alice approves a login that has not come back for its answer.
pub(crate) fn approve_early(replica: &mut Replica) {
    let mut open = open(77, 77);
    open.asked = ChallengeMethod::App { number: Some(42) };
    assert_eq!(opened(&replica.apply(open.into())), id(77));
    assert_eq!(answers(replica, 77, approval()), Applied::Done);
}

fn expiry(applied: &Applied) -> Option<Timestamp> {
    match applied {
        Applied::Opened(opened) => Some(opened.expires),
        _ => None,
    }
}

#[test]
fn an_approval_waits_for_the_login_to_go_on_and_can_be_taken_back() {
    let mut replica = with_app();
    let expires = expiry(&shows(&mut replica, 1, None));
    let again = shows(&mut replica, 1, None);
    assert_eq!((opened(&again), expiry(&again)), (id(1), expires), "a copy");
    let approve = |replica: &mut Replica| answers(replica, 1, approval());
    assert_eq!([approve(&mut replica), approve(&mut replica)], [Applied::Done, Applied::Done]);
    assert_eq!(verdict(&shows(&mut replica, 3, expires)), Some(APPROVED));
    let superseded = Some(Verdict::Refused(Reason::Superseded));
    assert_eq!(verdict(&shows(&mut replica, 1, None)), superseded, "a copy asks nobody again");
    let answered = Some(Verdict::Refused(Reason::ChallengeAnswered));
    assert_eq!(verdict(&shows(&mut replica, 4, expires)), answered);
    // Now the request waits first, and a later one replaces it.
    replica.now += 1;
    let expires = expiry(&shows(&mut replica, 5, None));
    assert_eq!(opened(&shows(&mut replica, 6, expires)), id(1));
    assert_eq!(opened(&shows(&mut replica, 7, expires)), id(1));
    assert_eq!(verdict(&approve(&mut replica)), Some(APPROVED));
    assert_eq!(verdict(&shows(&mut replica, 6, expires)), superseded);
    assert_eq!(verdict(&shows(&mut replica, 7, expires)), Some(APPROVED));
    // The user declines after all, before the login continues.
    replica.now += 1;
    let expires = expiry(&shows(&mut replica, 8, None));
    assert_eq!(approve(&mut replica), Applied::Done);
    let declined = answers(&mut replica, 1, ChallengeReport::Declined(device_id(9)));
    assert_eq!(verdict(&declined), Some(Verdict::Refused(Reason::Declined)));
    let declined = Some(Verdict::Refused(Reason::Declined));
    assert_eq!(verdict(&shows(&mut replica, 9, expires)), declined, "it is the same login");
    assert!(replica.state.open_challenges().is_empty());
}

pub(crate) fn block_and_unblock(replica: &mut Replica) {
    let unblock = UnblockUser { user: user_id(1), reason: "".into(), by: "test".into() };
    for command in [crate::access::revocation::block(1), unblock.into()] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
}

#[test]
fn an_approval_does_not_outlast_a_block() {
    let mut replica = with_app();
    let expires = expiry(&shows(&mut replica, 1, None));
    assert_eq!(answers(&mut replica, 1, approval()), Applied::Done);
    block_and_unblock(&mut replica);
    assert_eq!(opened(&shows(&mut replica, 2, expires)), id(1), "it waits for another answer");
    assert_eq!(verdict(&answers(&mut replica, 1, approval())), Some(APPROVED));
}

#[test]
fn what_answers_a_challenge_goes_on_though_another_clock_is_ahead() {
    // At feature level 1, the nodes' clocks decide which request is the latest.
    let mut replica = with_app_at(1);
    let expires = expiry(&shows(&mut replica, 1, None)).expect("it waits");
    let goes_on = |replica: &mut Replica, request, received| {
        let mut open = StartChallenge { received: Timestamp(received), ..open(1, 1) };
        open.unanswered.request = request_id(request);
        open.unanswered.challenge = Some(ChallengeRef { id: open.id, expires });
        replica.apply(Command::StartChallenge(open))
    };
    assert_eq!(opened(&goes_on(&mut replica, 2, START - 5_000)), id(1));
    // Of two requests that answer the challenge, the delayed one does not end the login.
    let held_up = goes_on(&mut replica, 3, START - 9_000);
    assert_eq!(verdict(&held_up), Some(Verdict::Refused(Reason::Superseded)));
    assert_eq!(verdict(&answers(&mut replica, 1, approval())), Some(APPROVED));
}

#[test]
fn an_approval_that_nobody_has_come_back_for_lapses() {
    let mut replica = with_app();
    shows(&mut replica, 1, None);
    assert_eq!(answers(&mut replica, 1, approval()), Applied::Done);
    replica.now += SECONDS * 1000;
    let abandoned = Some(Verdict::Refused(Reason::Abandoned));
    assert_eq!(verdict(&answers(&mut replica, 1, ChallengeReport::None)), abandoned);
    assert!(replica.state.open_challenges().is_empty());
    let alice = replica.state.user(user_id(1)).expect("alice");
    let limits = replica.state.settings().passcode_limits();
    assert_eq!(
        alice.passcode_lockout.failures(replica.state.time(), limits),
        0,
        "she has answered"
    );
}

#[test]
fn the_first_answer_counts() {
    for (first, reason) in [
        (ChallengeReport::Declined(device_id(9)), Reason::Declined),
        (ChallengeReport::Fraud(device_id(9)), Reason::FraudReported),
    ] {
        let mut replica = with_app();
        asks(&mut replica, 1, 1);
        assert_eq!(verdict(&answers(&mut replica, 1, first)), Some(Verdict::Refused(reason)));
        assert_eq!(answers(&mut replica, 1, approval()), unknown());
    }
}

#[test]
fn one_approval_lets_in_the_latest_request_of_a_login_alone() {
    let mut replica = with_app();
    asks(&mut replica, 1, 1);
    assert_eq!(opened(&asks(&mut replica, 2, 1)), id(1), "the user is asked once");
    answers(&mut replica, 1, approval());
    let now = replica.state.time();
    let verdict = |n: u64| match replica.state.attempts().decision(request_id(n), now) {
        Some(PastDecision::Lately(attempt, earlier)) => Decision::again(attempt, earlier).verdict,
        _ => panic!("decided lately"),
    };
    assert_eq!([verdict(1), verdict(2)], [Verdict::Refused(Reason::Superseded), APPROVED]);
}

#[test]
fn of_two_requests_the_later_one_in_the_log_gets_the_answer_whatever_clocks_say() {
    for (level, latest) in [(1, 2), (FEATURE_LEVEL, 1)] {
        let mut replica = with_app_at(level);
        // The clock of the node that got the first request is ahead.
        for n in [2, 1] {
            asks(&mut replica, n, 1);
        }
        assert_eq!(verdict(&answers(&mut replica, 2, approval())), Some(APPROVED));
        let accepted = replica.state.attempts().iter_from(0).filter(|(_, one)| {
            matches!(one.verdict, Verdict::Accepted(_)) && one.request == request_id(latest)
        });
        assert_eq!(accepted.count(), 1, "at level {level}");
    }
}

/// Request `n` of alice's login at a client that waits for ten seconds.
fn asks_at_client(replica: &mut Replica, n: u8) -> Applied {
    let asker = Asker::Client(client_id(7));
    let (_, client) = replica.state.clients().next().expect("a client");
    let mut open = open(n, 1);
    let client_revision = client.revision;
    open.unanswered = LoginClaim { asker, client_revision, ..open.unanswered };
    replica.apply(Command::StartChallenge(open))
}

fn with_client() -> Replica {
    let mut replica = with_app();
    let put = put_client(7, "vpn", "10.0.0.0/8", policy(FirstFactor::None, true));
    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    replica
}

#[test]
fn an_approval_for_which_the_client_has_not_waited_lets_its_next_request_in_once() {
    let mut replica = with_client();
    asks_at_client(&mut replica, 1);
    replica.now += 9_000;
    let mut in_time = replica.clone();
    assert_eq!(verdict(&answers(&mut in_time, 1, approval())), Some(APPROVED));
    assert_eq!(opened(&asks_at_client(&mut in_time, 2)), id(2), "that was another login");

    replica.now += 50_000;
    assert_eq!(answers(&mut replica, 1, approval()), Applied::Done);
    assert_eq!(replica.state.attempts().next(), 0, "nobody is in");
    let hung_up = ChallengeReport::Unreached(ContactFailure::HungUp);
    assert_eq!(answers(&mut replica, 1, hung_up), Applied::Done, "as a call ends");
    let abandoned = replica.clone();
    // The time to answer is over, and the user has just begun again.
    replica.now += 30_000;
    for n in [1, 2] {
        let mut replica = replica.clone();
        let whose = if n == 1 { "a copy" } else { "a new request" };
        assert_eq!(verdict(&asks_at_client(&mut replica, n)), Some(APPROVED), "{whose}");
        assert_eq!(opened(&asks_at_client(&mut replica, 3)), id(3), "once");
    }

    let mut replica = abandoned;
    replica.now += 60_000;
    let over = verdict(&answers(&mut replica, 1, ChallengeReport::None));
    assert_eq!(over, Some(Verdict::Refused(Reason::Abandoned)));
    assert_eq!(failures(&replica), 0);
    assert_eq!(opened(&asks_at_client(&mut replica, 4)), id(4), "too late");
}

#[test]
fn a_request_that_still_waits_is_woken_for_a_late_approval() {
    let mut replica = with_client();
    asks_at_client(&mut replica, 1);
    replica.now += 15_000;
    assert_eq!(answers(&mut replica, 1, approval()), Applied::Done);
    let woken: Vec<_> = replica.state.open_challenges().turned(replica.state.time()).collect();
    assert_eq!(woken, [request_id(1)]);
    assert_eq!(verdict(&asks_at_client(&mut replica, 1)), Some(APPROVED));
}

#[test]
fn a_copy_that_gets_in_another_way_ends_the_question() {
    let mut replica = with_app();
    asks(&mut replica, 1, 1);
    let accepted = replica.apply(Command::from(conclude(1, passcode(1, 0))));
    assert!(matches!(verdict(&accepted), Some(Verdict::Accepted(_))));
    assert_eq!(answers(&mut replica, 1, ChallengeReport::Declined(device_id(9))), unknown());
}

#[test]
fn an_approval_is_worth_nothing_once_things_have_changed() {
    let disable = UserChange { enabled: Some(false), ..UserChange::default() };
    for (change, reason) in [
        (ChangeUser { user: user_id(1), change: disable }.into(), Reason::UserDisabled),
        (RevokeDevice { device: device_id(9) }.into(), Reason::DeviceRevoked),
    ] {
        let mut replica = with_app();
        asks(&mut replica, 1, 1);
        assert_eq!(replica.apply(change), Applied::Done);
        let approved = answers(&mut replica, 1, approval());
        assert_eq!(verdict(&approved), Some(Verdict::Refused(reason)));
    }
    // The password was changed after the node had checked it. `apply` compares it when the user
    // approves.
    let mut replica = with_app();
    let alice = replica.state.user(user_id(1)).expect("alice");
    let revision = alice.password.as_ref().expect("a password").revision;
    let open = StartChallenge { first: FirstProof::Password { revision }, ..open(1, 1) };
    assert_eq!(opened(&replica.apply(Command::StartChallenge(open))), id(1));
    let password = Some(Some(NewPassword::new(Sealed::new(b"other"))));
    let change = UserChange { password, ..UserChange::default() };
    replica.apply(ChangeUser { user: user_id(1), change }.into());
    let approved = answers(&mut replica, 1, approval());
    assert_eq!(verdict(&approved), Some(Verdict::Refused(Reason::ChallengeExpired)));
    // Another device of the user is not an app.
    let mut replica = with_app();
    asks(&mut replica, 1, 1);
    let approved = answers(
        &mut replica,
        1,
        ChallengeReport::Approved(Approval { device: device_id(1), pin: None }),
    );
    assert_eq!(verdict(&approved), Some(Verdict::Refused(Reason::DeviceRevoked)));
}

#[test]
fn nobody_is_asked_for_ever_or_about_too_much() {
    let mut replica = with_app();
    for n in 1..=3 {
        assert_eq!(opened(&asks(&mut replica, n, n)), id(n));
    }
    let fourth = asks(&mut replica, 4, 4);
    assert_eq!(verdict(&fourth), Some(Verdict::Refused(Reason::TooManyQuestions)));
    let early = answers(&mut replica, 1, ChallengeReport::None);
    assert_eq!(early, Applied::Refused(Refusal::ChallengeOpen));
    replica.now += SECONDS * 1000;
    let expired: Vec<_> = replica.state.open_challenges().expired(replica.state.time()).collect();
    assert!(expired.len() <= 3);
    let unanswered = Some(Verdict::Refused(Reason::Unanswered));
    assert_eq!(verdict(&answers(&mut replica, 1, approval())), unanswered);
    assert_eq!(verdict(&answers(&mut replica, 2, ChallengeReport::None)), unanswered);
    assert_eq!(opened(&asks(&mut replica, 5, 3)), id(5), "the one before is over");
}

#[test]
fn logins_that_are_not_approved_lock_like_wrong_passcodes() {
    let mut replica = with_app();
    for n in 1..=10 {
        assert_eq!(opened(&asks(&mut replica, n, n)), id(n));
        if n % 2 == 0 {
            answers(&mut replica, n, ChallengeReport::Declined(device_id(9)));
        } else {
            replica.now += SECONDS * 1000;
            answers(&mut replica, n, ChallengeReport::None);
        }
    }
    let locked = asks(&mut replica, 11, 11);
    assert_eq!(verdict(&locked), Some(Verdict::Refused(Reason::PasscodeLocked)));
}

#[test]
fn an_activation_code_is_good_once_and_for_a_while() {
    let mut replica = with_app();
    let refused = Applied::Refused(Refusal::ActivationUnknown);
    assert_eq!(replica.apply(activate(1, 9)), Applied::Done, "the same entry again");
    assert_eq!(replica.apply(activate(1, 10)), refused, "used up");
    replica.apply(invite(2));
    replica.apply(invite(3));
    assert_eq!(replica.apply(activate(2, 10)), refused, "the user was given another");
    replica.now += 600_000;
    assert_eq!(replica.apply(activate(3, 10)), refused, "too late");
}

/// Alice with telephones: one is texted (device 10), one is called (11).
fn with_phones() -> Replica {
    let mut replica = with_app();
    for (n, contact) in [(10, Contact::Text), (11, Contact::Call)] {
        let device = phone_device(n, contact);
        assert_eq!(
            replica.apply(AddDevice { user: Some(user_id(1)), device }.into()),
            Applied::Done
        );
    }
    replica
}

/// Request `request` answers challenge `n` with the passcode that has this digest.
fn types(replica: &mut Replica, n: u8, request: u64, digest: u8) -> Option<Verdict> {
    let expires = replica.state.open_challenges().get(ChallengeId([n; 16]));
    let expires = expires.map_or(Timestamp(u64::MAX), |open| open.expires);
    let second = Proof::Texted { passcode: [digest; 16] };
    let mut answer = conclude(request, Finding::proven(FirstProof::Client, second));
    answer.challenge = Some(ChallengeRef { id: ChallengeId([n; 16]), expires });
    verdict(&replica.apply(Command::from(answer)))
}

fn text(replica: &mut Replica, n: u8, mark: u8) -> Applied {
    replica.apply(Command::StartChallenge(texted(n, mark)))
}

#[test]
fn a_passcode_that_was_texted_is_good_once_for_its_challenge_and_for_a_while() {
    let mut replica = with_phones();
    let accepted = Some(Verdict::Accepted(Acceptance::Texted(device_id(10))));
    let refused = |reason| Some(Verdict::Refused(reason));
    assert_eq!(opened(&text(&mut replica, 1, 1)), id(1));
    assert_eq!(types(&mut replica, 1, 101, 3), accepted);
    assert_eq!(types(&mut replica, 1, 102, 3), refused(Reason::ChallengeExpired));
    // A wrong passcode ends the challenge, and counts as a failure.
    text(&mut replica, 2, 2);
    assert_eq!(types(&mut replica, 2, 103, 4), refused(Reason::PasscodeWrong));
    assert_eq!(types(&mut replica, 2, 104, 3), refused(Reason::ChallengeExpired));
    text(&mut replica, 3, 3);
    let expires = replica.state.open_challenges().get(ChallengeId([3; 16])).expect("open").expires;
    replica.now = expires.0;
    assert_eq!(types(&mut replica, 3, 105, 3), refused(Reason::ChallengeExpired));
    replica.apply(RevokeDevice { device: device_id(10) }.into());
    text(&mut replica, 4, 4);
    assert_eq!(types(&mut replica, 4, 106, 3), refused(Reason::DeviceRevoked));
    // A user who is asked in the app has no texted passcode.
    asks(&mut replica, 5, 5);
    assert_eq!(types(&mut replica, 5, 107, 3), refused(Reason::ChallengeExpired));
}

#[test]
fn a_used_passcode_that_is_typed_while_the_app_asks_counts_as_a_failure() {
    let mut replica = with_app();
    let expires = expiry(&shows(&mut replica, 1, None)).expect("open");
    let mut typed = conclude(2, Finding::Failed(Reason::PasscodeUsed));
    typed.challenge = Some(ChallengeRef { id: ChallengeId([1; 16]), expires });
    replica.apply(Command::from(typed));
    assert_eq!(failures(&replica), 1, "else there could be one push after the other");
}

/// How many wrong second factors of alice count.
fn failures(replica: &Replica) -> u32 {
    let alice = replica.state.user(user_id(1)).expect("alice");
    let limits = replica.state.settings().passcode_limits();
    alice.passcode_lockout.failures(Timestamp(replica.now), limits)
}

#[test]
fn an_empty_answer_to_a_text_counts_as_a_failure() {
    let mut replica = with_phones();
    for request in 1..=10 {
        text(&mut replica, request, request);
        let expires = replica.state.open_challenges().get(ChallengeId([request; 16]));
        let expires = expires.expect("open").expires;
        let finding = Finding::Failed(Reason::PasscodeMissing);
        let mut answer = conclude(100 + u64::from(request), finding);
        answer.challenge = Some(ChallengeRef { id: ChallengeId([request; 16]), expires });
        replica.apply(Command::from(answer));
        assert_eq!(failures(&replica), u32::from(request));
    }
    let locked = Some(Verdict::Refused(Reason::PasscodeLocked));
    assert_eq!(verdict(&text(&mut replica, 11, 11)), locked);
}

#[test]
fn a_client_that_repeats_itself_gets_no_second_text_and_a_user_who_lost_one_does() {
    let mut replica = with_phones();
    assert_eq!(opened(&text(&mut replica, 1, 1)), id(1));
    assert_eq!(opened(&text(&mut replica, 2, 1)), id(1));
    assert_eq!(failures(&replica), 0);
    replica.now += 30_000;
    assert_eq!(opened(&text(&mut replica, 3, 1)), id(3));
    assert_eq!(failures(&replica), 1, "else a password would be good for texts without end");
    assert!(replica.state.open_challenges().get(ChallengeId([1; 16])).is_none());
    // The same happens at once if the text did not arrive.
    let lost = ChallengeReport::Unreached(ContactFailure::TextLost);
    assert_eq!(answers(&mut replica, 3, lost), Applied::Done, "it may have arrived all the same");
    assert_eq!(opened(&text(&mut replica, 5, 1)), id(5));
    let (_, latest) = replica.state.attempts().iter_from(0).last().expect("an attempt");
    assert_eq!(latest.verdict, Verdict::Refused(Reason::TextLost));
    assert_eq!(failures(&replica), 1, "a lost text is no failure of the user");
    // A user who wants to be asked in another way is asked at once.
    assert_eq!(opened(&asks(&mut replica, 4, 1)), id(4));
    assert_eq!(replica.state.open_challenges().len(), 1);
}

#[test]
fn of_two_texts_either_passcode_counts_while_it_is_good() {
    let accepted = Some(Verdict::Accepted(Acceptance::Texted(device_id(10))));
    let wrong = Some(Verdict::Refused(Reason::PasscodeWrong));
    for (typed, after_ms, expected) in [
        (3, 0, accepted),
        (4, 0, accepted),
        (5, 0, wrong),
        (3, 30_000, wrong),
        (4, 30_000, accepted),
    ] {
        let mut replica = with_phones();
        text(&mut replica, 1, 1);
        replica.now += 30_000;
        let asked = ChallengeMethod::Text { phone: device_id(10), passcode: [4; 16], is_due: true };
        let again = StartChallenge { asked, ..open(2, 1) };
        assert_eq!(opened(&replica.apply(Command::StartChallenge(again))), id(2));
        replica.now += after_ms;
        assert_eq!(types(&mut replica, 2, 100, typed), expected, "{typed} after {after_ms} ms");
        assert!(replica.state.went_on(0), "it is one login");
        assert_eq!(
            types(&mut replica, 2, 101, 4),
            Some(Verdict::Refused(Reason::ChallengeExpired))
        );
    }
}

#[test]
fn asking_for_another_way_uses_up_the_question_before() {
    let mut replica = with_phones();
    text(&mut replica, 1, 1);
    let expires = replica.state.open_challenges().get(ChallengeId([1; 16])).expect("open").expires;
    let mut wishes = |n: u8, request: u8, mark: u8| {
        let mut anew = open(n, mark);
        anew.unanswered.request = request_id(request.into());
        anew.unanswered.challenge = Some(ChallengeRef { id: ChallengeId([1; 16]), expires });
        replica.apply(Command::StartChallenge(anew))
    };
    assert_eq!(opened(&wishes(2, 2, 2)), id(2));
    assert_eq!(opened(&wishes(3, 2, 2)), id(2), "a copy asks nobody again");
    assert_eq!(opened(&wishes(4, 4, 2)), id(2), "nor does a client that has given up");
    let answered = Some(Verdict::Refused(Reason::ChallengeAnswered));
    assert_eq!(verdict(&wishes(5, 5, 3)), answered, "the password was shown for one question");
    assert_eq!(failures(&replica), 1, "else there could be one text after the other");
    assert_eq!(replica.state.open_challenges().len(), 1);
}

#[test]
fn a_login_turns_to_the_next_way_and_is_the_same_one() {
    let mut replica = with_phones();
    let call = |n: u8| StartChallenge { asked: CALL, ..open(n, 1) }.into();
    assert_eq!(opened(&replica.apply(call(1))), id(1));
    let to = texted(1, 1).asked;
    let turned = ChallengeReport::Turned { from: CALL, to, for_ms: 300_000 };
    for _ in 0..2 {
        let Applied::Opened(now) = answers(&mut replica, 1, turned) else { panic!("turned") };
        assert_eq!((now.asked, now.expires), (to, Timestamp(replica.now + 300_000)));
    }
    let turned = |replica: &Replica, since| {
        let all = replica.state.open_challenges().turned(Timestamp(since));
        all.collect::<Vec<_>>()
    };
    assert_eq!(turned(&replica, replica.now), [request_id(1)]);
    assert_eq!(turned(&replica, replica.now + 1), []);
    // A client that asks again causes no second call, and no second text.
    assert_eq!(opened(&replica.apply(call(2))), id(1));
    assert_eq!(turned(&replica, replica.now), [request_id(1), request_id(2)]);
    let other = ChallengeReport::Turned {
        from: ChallengeMethod::App { number: None },
        to: CALL,
        for_ms: 1,
    };
    assert_eq!(answers(&mut replica, 1, other), unknown());
    assert_eq!(failures(&replica), 0);
    replica.now += 300_000;
    assert_eq!(
        verdict(&answers(&mut replica, 1, ChallengeReport::None)),
        Some(Verdict::Refused(Reason::Unanswered))
    );
}

#[test]
fn a_text_may_be_lost_before_its_login_is_told_of_it() {
    let mut replica = with_phones();
    let due = texted(1, 1).asked;
    let ChallengeMethod::Text { phone, passcode, .. } = due else { panic!("a text") };
    let sending = ChallengeMethod::Text { phone, passcode, is_due: false };
    let first = StartChallenge { asked: sending, ..open(1, 1) };
    replica.apply(Command::StartChallenge(first));
    assert_eq!(
        answers(&mut replica, 1, ChallengeReport::Unreached(ContactFailure::TextLost)),
        Applied::Done
    );
    answers(&mut replica, 1, ChallengeReport::Turned { from: sending, to: due, for_ms: 300_000 });
    assert_eq!(opened(&text(&mut replica, 2, 1)), id(2), "another text, at once");
}

#[test]
fn a_passcode_is_good_though_its_text_is_said_to_be_lost() {
    let mut replica = with_phones();
    text(&mut replica, 1, 1);
    assert_eq!(
        answers(&mut replica, 1, ChallengeReport::Unreached(ContactFailure::TextLost)),
        Applied::Done
    );
    let accepted = Verdict::Accepted(Acceptance::Texted(device_id(10)));
    assert_eq!(types(&mut replica, 1, 2, 3), Some(accepted));
}

#[test]
fn nobody_waits_for_a_user_who_was_deleted() {
    let mut replica = with_app();
    shows(&mut replica, 1, None);
    assert_eq!(answers(&mut replica, 1, approval()), Applied::Done);
    asks(&mut replica, 2, 2);
    assert_eq!(replica.apply(DeleteUser { user: user_id(1) }.into()), Applied::Done);
    assert!(replica.state.open_challenges().is_empty());
    let decided = replica.state.attempts().decision(request_id(2), Timestamp(replica.now));
    let unknown = Verdict::Refused(Reason::UserUnknown);
    assert!(
        matches!(decided, Some(PastDecision::Lately(_, earlier)) if earlier.verdict == unknown)
    );
}

#[test]
fn a_login_that_turns_to_a_number_shows_it_to_nobody_else() {
    let mut replica = with_phones();
    let call = |n: u8| StartChallenge { asked: CALL, ..open(n, 9) }.into();
    replica.apply(call(1));
    let turned = ChallengeReport::Turned {
        from: CALL,
        to: ChallengeMethod::App { number: Some(42) },
        for_ms: 1_000,
    };
    answers(&mut replica, 1, turned);
    assert_eq!(opened(&replica.apply(call(2))), id(2), "whoever else begins the same login");
}

#[test]
fn a_call_is_answered_by_the_telephone_or_tells_why_not() {
    let call = |n: u8| StartChallenge { asked: CALL, ..open(n, n) }.into();
    for (n, (why, reason)) in (1..).zip([
        (ContactFailure::Undelivered, Reason::Undelivered),
        (ContactFailure::Busy, Reason::PhoneBusy),
        (ContactFailure::Unanswered, Reason::PhoneUnanswered),
        (ContactFailure::HungUp, Reason::PhoneHungUp),
        (ContactFailure::Silent, Reason::PhoneSilent),
        (ContactFailure::Machine, Reason::PhoneMachine),
        (ContactFailure::WrongKeys, Reason::PhoneWrongKeys),
        (ContactFailure::Refused, Reason::Undelivered),
        (ContactFailure::Abandoned, Reason::Undelivered),
    ]) {
        let mut replica = with_phones();
        assert_eq!(opened(&replica.apply(call(n))), id(n));
        let said = answers(&mut replica, n, ChallengeReport::Unreached(why));
        assert_eq!(verdict(&said), Some(Verdict::Refused(reason)));
        let alice = replica.state.user(user_id(1)).expect("alice");
        let counts = !alice.passcode_lockout.is_clear();
        assert_eq!(counts, reason != Reason::Undelivered, "{why:?}");
    }
    let mut replica = with_phones();
    replica.apply(call(1));
    let called = Approval { device: device_id(11), pin: None };
    let called = answers(&mut replica, 1, ChallengeReport::Approved(called));
    assert_eq!(verdict(&called), Some(Verdict::Accepted(Acceptance::Called(device_id(11)))));
}

#[test]
fn after_a_telephone_that_rang_in_vain_one_node_alone_calls_the_next() {
    let mut replica = with_phones();
    let call = StartChallenge { asked: CALL, ..open(1, 1) };
    replica.apply(Command::StartChallenge(call));
    let mut in_vain = |phone, by| {
        answers(&mut replica, 1, ChallengeReport::RangInVain { phone: device_id(phone), by })
    };
    assert_eq!((in_vain(11, 1), in_vain(11, 2)), (Applied::Done, unknown()));
    assert_eq!(in_vain(11, 1), Applied::Done, "it did not hear that it was done");
    assert_eq!((in_vain(12, 3), in_vain(11, 2)), (Applied::Done, unknown()));
    let late = ChallengeReport::Unreached(ContactFailure::Busy);
    assert!(verdict(&answers(&mut replica, 1, late)).is_some(), "it is open still");
}

#[test]
fn a_request_that_is_asked_on_another_way_than_before_is_one_login() {
    let mut replica = with_phones();
    assert_eq!(opened(&asks(&mut replica, 1, 1)), id(1));
    let copy =
        StartChallenge { id: ChallengeId([2; 16]), mark: [2; 16], asked: CALL, ..open(1, 1) };
    assert_eq!(opened(&replica.apply(Command::StartChallenge(copy))), id(1));
    assert_eq!(replica.state.open_challenges().len(), 1);
}

#[test]
fn a_text_lets_in_a_user_who_was_asked_to_answer_by_text() {
    let mut replica = with_phones();
    let device = phone_device(14, Contact::Reply);
    replica.apply(AddDevice { user: Some(user_id(1)), device }.into());
    for (n, phone, expected) in [
        (1, 14, Verdict::Accepted(Acceptance::Replied(device_id(14)))),
        // This telephone gets passcodes that the user types into the login.
        (2, 10, Verdict::Refused(Reason::DeviceRevoked)),
    ] {
        let asked = ChallengeMethod::Reply { phone: device_id(phone), passcode: [3; 16] };
        let opened_as = replica.apply(StartChallenge { asked, ..open(n, n) }.into());
        assert_eq!(opened(&opened_as), id(n));
        let approval = Approval { device: device_id(phone), pin: None };
        let said = answers(&mut replica, n, ChallengeReport::Approved(approval));
        assert_eq!(verdict(&said), Some(expected));
    }
}

/// Gives alice a PIN. Returns its revision.
fn set_pin(replica: &mut Replica) -> u64 {
    let pin = Some(Some(new_pin()));
    let change = UserChange { pin, ..UserChange::default() };
    assert_eq!(replica.apply(ChangeUser { user: user_id(1), change }.into()), Applied::Done);
    replica.index()
}

#[test]
fn a_user_with_a_pin_must_have_shown_the_current_one() {
    let mut replica = with_phones();
    let old = set_pin(&mut replica);
    let pin = set_pin(&mut replica);
    let shown = |request: u64, counter: u64, pin: Option<u64>| {
        let Finding::Proven { first, second, .. } = passcode(1, counter) else { panic!("proven") };
        Command::from(conclude(request, Finding::Proven { first, second, pin }))
    };
    assert_eq!(replica.apply(shown(1, 0, None)), Applied::Stale);
    assert_eq!(replica.apply(shown(1, 0, Some(old))), Applied::Stale);
    let accepted = verdict(&replica.apply(shown(1, 0, Some(pin))));
    assert!(matches!(accepted, Some(Verdict::Accepted(_))));
    // An approval without the PIN does not count.
    asks(&mut replica, 2, 2);
    let refused = Some(Verdict::Refused(Reason::ChallengeExpired));
    assert_eq!(verdict(&answers(&mut replica, 2, approval())), refused);
    asks(&mut replica, 3, 3);
    let with_pin = Approval { device: device_id(9), pin: Some(pin) };
    assert_eq!(
        verdict(&answers(&mut replica, 3, ChallengeReport::Approved(with_pin))),
        Some(APPROVED)
    );
}

#[test]
fn a_pin_that_has_expired_lets_in_when_it_was_changed_and_once() {
    let mut replica = with_phones();
    let pin = Some(Some(NewPin { is_temporary: true, ..new_pin() }));
    let change = UserChange { pin, ..UserChange::default() };
    replica.apply(ChangeUser { user: user_id(1), change }.into());
    let old = replica.index();
    let Finding::Proven { first, second, .. } = passcode(1, 0) else { panic!("proven") };
    let shown = |request| conclude(request, Finding::Proven { first, second, pin: Some(old) });
    let first = replica.decide(shown(1));
    assert_eq!(first.verdict, Verdict::Refused(Reason::PinExpired));
    let used = replica.verdict(shown(2));
    assert_eq!(used, Verdict::Refused(Reason::PasscodeUsed), "it has been shown");
    let earlier = replica.state.attempts().get(first.attempt).expect("recorded").clone();
    let renewed = |request: u64, pin: u64| {
        let finding = Finding::Renewed { attempt: first.attempt, pin };
        let challenge = Some(ChallengeRef::of_renewal(&earlier));
        watchword_core::command::LoginClaim { challenge, ..conclude(request, finding) }
    };
    let expired = Verdict::Refused(Reason::ChallengeExpired);
    assert_eq!(replica.clone().verdict(renewed(3, old)), expired, "it is the same PIN");
    let attempt = first.attempt;
    let shown_by = PinLogin::Attempt(attempt);
    let renew = |old| RenewPin { user: user_id(1), old, shown_by, pin: new_pin() }.into();
    assert_eq!(replica.apply(renew(old + 1)), Applied::Refused(Refusal::PinReplaced));
    let mut without = replica.clone();
    without.apply(RevokeDevice { device: device_id(1) }.into());
    assert_eq!(without.apply(renew(old)), Applied::Refused(Refusal::PinReplaced), "it was stolen");
    assert_eq!(replica.apply(renew(old)), Applied::Done);
    let new = replica.index();
    // The challenge of another login does not help.
    let mut other = renewed(4, new);
    other.challenge = Some(challenge(7, START + 60_000));
    assert_eq!(replica.clone().verdict(other), expired);
    let mut late = replica.clone();
    late.now += 600_000;
    assert_eq!(late.verdict(renewed(4, new)), expired);
    // An attacker who has stolen both factors is refused when one of them is revoked.
    let password = Some(Some(NewPassword::new(Sealed::new(b"other"))));
    let change = UserChange { password, ..UserChange::default() };
    for taken in [
        ChangeUser { user: user_id(1), change }.into(),
        RevokeDevice { device: device_id(1) }.into(),
    ] {
        let mut without = replica.clone();
        assert_eq!(without.apply(taken), Applied::Done);
        assert_eq!(without.verdict(renewed(4, new)), expired);
    }
    assert_eq!(replica.verdict(renewed(4, new)), Verdict::Accepted(Acceptance::NewPin));
    let again = replica.verdict(renewed(5, new));
    assert_eq!(again, Verdict::Refused(Reason::ChallengeAnswered));
}

#[test]
fn a_pin_is_changed_on_the_telephone_while_the_login_waits() {
    let mut replica = with_app();
    let old = set_pin(&mut replica);
    asks(&mut replica, 2, 2);
    let renew = |challenge: u8, phone: u8| {
        let shown_by =
            PinLogin::Call { challenge: ChallengeId([challenge; 16]), phone: device_id(phone) };
        RenewPin { user: user_id(1), old, shown_by, pin: new_pin() }.into()
    };
    let refused = Applied::Refused(Refusal::PinReplaced);
    assert_eq!(replica.apply(renew(3, 9)), refused, "nobody is called about that");
    assert_eq!(replica.apply(renew(2, 7)), refused, "not his telephone");
    let password = Some(Some(NewPassword::new(Sealed::new(b"other"))));
    let change = UserChange { password, ..UserChange::default() };
    let disabled = UserChange { enabled: Some(false), ..UserChange::default() };
    for taken in [
        Command::from(ChangeUser { user: user_id(1), change: disabled }),
        RevokeDevice { device: device_id(9) }.into(),
        AnswerChallenge {
            challenge: ChallengeId([2; 16]),
            answer: ChallengeReport::Declined(device_id(9)),
            sms: None,
        }
        .into(),
    ] {
        let mut without = replica.clone();
        without.apply(taken.clone());
        assert_eq!(without.apply(renew(2, 9)), refused, "{taken:?}");
    }
    let mut late = replica.clone();
    late.now += SECONDS * 1000;
    assert_eq!(late.apply(renew(2, 9)), refused);
    // The client has checked the first factor itself, so the password here does not matter.
    assert_eq!(replica.apply(ChangeUser { user: user_id(1), change }.into()), Applied::Done);
    assert_eq!(verdict(&replica.apply(renew(2, 9))), Some(APPROVED), "the same entry lets him in");
    assert_eq!(replica.apply(renew(2, 9)), refused);
}

#[test]
fn a_pin_lasts_as_long_as_the_settings_say() {
    let mut replica = Replica::with_alice();
    let pin = set_pin(&mut replica);
    let changes = vec![("pin.days".into(), Some(watchword_core::settings::Value::Integer(30)))];
    replica.apply(ChangeSettings { by: "test".into(), if_revision: None, changes }.into());
    let mut log_in = |counter: u64, days: u64| {
        replica.now += days * 86_400_000;
        let Finding::Proven { first, second, .. } = passcode(1, counter) else { panic!("proven") };
        replica.verdict(conclude(counter, Finding::Proven { first, second, pin: Some(pin) }))
    };
    assert!(matches!(log_in(0, 29), Verdict::Accepted(_)));
    assert_eq!(log_in(1, 1), Verdict::Refused(Reason::PinExpired));
}

#[test]
fn an_app_is_woken_by_what_it_has_said_last() {
    let mut replica = with_app();
    let push = |n: u8| Sealed::new(&[n; 40]);
    let says = |device: u8, n: u8| SubscribeApp { device: device_id(device), push: push(n) }.into();
    let gone = |n: u8| UnsubscribeApp { device: device_id(9), push: push(n) }.into();
    assert_eq!(replica.apply(says(1, 1)), Applied::Refused(Refusal::DeviceUnknown), "no app");
    assert_eq!(
        [replica.apply(says(9, 1)), replica.apply(says(9, 2))],
        [Applied::Done, Applied::Done]
    );
    let held =
        |replica: &Replica| replica.state.device(device_id(9)).and_then(|app| app.key().cloned());
    // A node has found that the first address for pushes is gone, but reports it too late.
    replica.apply(gone(1));
    assert_eq!(held(&replica), Some(push(2)));
    replica.apply(gone(2));
    assert_eq!(held(&replica), None);
}

#[test]
fn wrong_pins_count_one_by_one_until_they_lock() {
    let mut replica = with_phones();
    set_pin(&mut replica);
    asks(&mut replica, 1, 1);
    asks(&mut replica, 3, 3);
    for _ in 1..10 {
        assert_eq!(
            answers(&mut replica, 1, ChallengeReport::WrongPin(device_id(9))),
            Applied::Done
        );
    }
    let last = answers(&mut replica, 1, ChallengeReport::WrongPin(device_id(9)));
    assert_eq!(verdict(&last), Some(Verdict::Refused(Reason::PinWrong)));
    // An attacker cannot continue to guess in another open login.
    let other = answers(&mut replica, 3, ChallengeReport::WrongPin(device_id(9)));
    assert_eq!(verdict(&other), Some(Verdict::Refused(Reason::PinWrong)));
    let mut caller = with_phones();
    asks(&mut caller, 1, 1);
    let last = answers(&mut caller, 1, ChallengeReport::LastWrongPin(device_id(11)));
    assert_eq!(verdict(&last), Some(Verdict::Refused(Reason::PinWrong)));
    assert_eq!(failures(&caller), 1);
    let locked = asks(&mut replica, 2, 2);
    assert_eq!(verdict(&locked), Some(Verdict::Refused(Reason::PasscodeLocked)));
}

#[test]
fn a_recovery_code_is_good_once() {
    let mut replica = Replica::with_alice();
    set_pin(&mut replica);
    replica.apply(AddDevice { user: Some(user_id(1)), device: codes_device(12) }.into());
    let tries = |replica: &mut Replica, request: u64, code: u8| {
        let second = Proof::Recovery { device: device_id(12), code: [code; 32] };
        replica.verdict(conclude(request, Finding::proven(FirstProof::Client, second)))
    };
    let accepted = Verdict::Accepted(Acceptance::Recovery(device_id(12)));
    assert_eq!(tries(&mut replica, 1, 1), accepted, "without the PIN, which may be lost too");
    assert_eq!(tries(&mut replica, 2, 1), Verdict::Refused(Reason::PasscodeUsed));
    assert_eq!(tries(&mut replica, 3, 2), accepted);
    let left = replica.state.device(device_id(12)).and_then(|sheet| sheet.codes().map(<[_]>::len));
    assert_eq!(left, Some(0));
}

#[test]
fn a_fraud_blocks_the_user_if_the_settings_say_so() {
    for (days, is_blocked) in [(None, false), (Some(2), true)] {
        let mut replica = with_app();
        let change =
            ("fraud.block_days".into(), days.map(watchword_core::settings::Value::Integer));
        let by = "test".into();
        replica.apply(ChangeSettings { by, if_revision: None, changes: vec![change] }.into());
        let until = |replica: &Replica| {
            let alice = replica.state.user(user_id(1)).expect("alice");
            alice.block_at(Timestamp(replica.now)).and_then(|block| block.until)
        };
        asks(&mut replica, 1, 1);
        asks(&mut replica, 2, 2);
        answers(&mut replica, 1, ChallengeReport::Fraud(device_id(9)));
        let now = replica.now;
        let days = |days: u64| Timestamp(now + days * 86_400_000);
        assert_eq!(until(&replica), is_blocked.then_some(days(2)));
        // An administrator's block that lasts longer stays.
        let (user, reason, by) = (user_id(1), "left".into(), "admin".into());
        let for_ms = Some(90 * 86_400_000);
        replica.apply(BlockUser { user, reason, by, for_ms }.into());
        answers(&mut replica, 2, ChallengeReport::Fraud(device_id(9)));
        assert_eq!(until(&replica), Some(days(90)));
    }
}

#[test]
fn an_answer_by_text_counts_once() {
    let mut replica = with_app();
    let add = AddDevice { user: Some(user_id(1)), device: phone_device(10, Contact::Reply) }.into();
    assert_eq!(replica.apply(add), Applied::Done);
    asks(&mut replica, 1, 1);
    let says = |replica: &mut Replica, text: u8| {
        replica.apply(
            AnswerChallenge {
                challenge: ChallengeId([1; 16]),
                answer: ChallengeReport::WrongPin(device_id(10)),
                sms: Some([text; 16]),
            }
            .into(),
        )
    };
    let failures = |replica: &Replica| {
        let limits = replica.state.settings().passcode_limits();
        let alice = replica.state.user(user_id(1)).expect("alice");
        alice.passcode_lockout.failures(replica.state.time(), limits)
    };
    for (text, expected) in [(1, 1), (1, 1), (2, 2), (1, 2)] {
        assert_eq!(says(&mut replica, text), Applied::Done);
        assert_eq!(failures(&replica), expected, "text {text}");
    }
    replica.now += watchword_core::limits::SEEN_SMS_MS;
    let late = Some(Verdict::Refused(Reason::PinWrong));
    assert_eq!(verdict(&says(&mut replica, 1)), late, "it is remembered for a day");
}
