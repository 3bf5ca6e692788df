//! A client that did not get an accept asks for the same login with a new request.

use watchword_core::client::{FirstFactor, SecondFactor};
use watchword_core::command::{
    AddClient, AddDevice, BlockUser, ChangeUser, Conclude, ConcludeAll, CorrectTime, Decision,
    EditClient, Finding, FirstProof, LoginClaim, Proof, RemoveClient, RevokeDevice, UserChange,
};
use watchword_core::factor::Factor;
use watchword_core::id::DeviceId;
use watchword_core::limits::DECISION_MS;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Contact, Oath};
use watchword_core::{Applied, Command, Refusal};

use crate::common::*;

const BY_HOTP: Verdict = Verdict::Accepted(Acceptance::Passcode(DeviceId([1; 16])));
const USED: Verdict = Verdict::Refused(Reason::PasscodeUsed);

/// Concludes a request of the login `mark`.
fn login(replica: &mut Replica, conclude: LoginClaim, mark: u8) -> Applied {
    replica.apply(Conclude { claim: conclude, mark: Some([mark; 16]) }.into())
}

fn decision(replica: &mut Replica, conclude: LoginClaim, mark: u8) -> Decision {
    match login(replica, conclude, mark) {
        Applied::Concluded(decision) => decision,
        other => panic!("no decision but {other:?}"),
    }
}

fn verdict(replica: &mut Replica, conclude: LoginClaim, mark: u8) -> Verdict {
    decision(replica, conclude, mark).verdict
}

/// Alice, at a client that has checked her password.
fn at_client() -> (Replica, impl Fn(u64, Finding) -> LoginClaim) {
    let mut replica = Replica::with_alice();
    let put = put_client(7, "vpn", "10.0.0.0/8", policy(FirstFactor::None, true));
    assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    let client_revision = replica.index();
    let asks = move |request, finding| LoginClaim {
        asker: Asker::Client(client_id(7)),
        client_revision,
        ..conclude(request, finding)
    };
    (replica, asks)
}

#[test]
fn a_used_passcode_lets_in_once_more_for_its_own_login_alone() {
    let (mut replica, asks) = at_client();
    let first = decision(&mut replica, asks(1, passcode(1, 3)), 1);
    assert_eq!(first.verdict, BY_HOTP);
    assert_eq!(verdict(&mut replica, asks(2, passcode(1, 3)), 2), USED, "another session");
    assert_eq!(replica.verdict(asks(3, passcode(1, 3))), USED, "nothing is said of the session");
    assert_eq!(verdict(&mut replica, asks(4, passcode(1, 2)), 1), USED, "another passcode");
    let elsewhere = LoginClaim { asker: Asker::AdminTest, ..asks(5, passcode(1, 3)) };
    assert_eq!(verdict(&mut replica, elsewhere, 1), USED, "another client");
    let again = decision(&mut replica, asks(6, passcode(1, 3)), 1);
    assert_eq!((again.verdict, again.repeated), (BY_HOTP, false));
    // The record has an attempt for each request, but only one of them ends the login.
    assert!(replica.state.went_on(first.attempt) && !replica.state.went_on(again.attempt));
    let copy = decision(&mut replica, asks(6, passcode(1, 3)), 1);
    assert_eq!((copy.attempt, copy.repeated), (again.attempt, true));
}

#[test]
fn nothing_that_was_used_up_since_comes_back() {
    let (mut replica, asks) = at_client();
    assert_eq!(verdict(&mut replica, asks(1, passcode(1, 0)), 1), BY_HOTP);
    assert_eq!(verdict(&mut replica, asks(2, passcode(1, 5)), 2), BY_HOTP);
    assert_eq!(verdict(&mut replica, asks(3, passcode(1, 0)), 1), BY_HOTP);
    let token = replica.state.device(device_id(1)).expect("a token");
    let Some(Oath::Hotp(token)) = token.oath() else { panic!("a HOTP token") };
    assert_eq!(token.next_counter, 6);
    assert_eq!(verdict(&mut replica, asks(4, passcode(1, 5)), 3), USED);
}

#[test]
fn a_login_is_let_in_once_more_for_a_minute_in_all() {
    let (mut replica, asks) = at_client();
    for request in 0..3 {
        assert_eq!(verdict(&mut replica, asks(request, passcode(1, 0)), 1), BY_HOTP);
        replica.now += DECISION_MS / 3;
    }
    assert_eq!(verdict(&mut replica, asks(3, passcode(1, 0)), 1), USED);
}

#[test]
fn a_repeated_login_is_refused_if_the_user_may_no_longer_log_in() {
    let (replica, asks) = at_client();
    let change = |change| ChangeUser { user: user_id(1), change }.into();
    let disable = UserChange { enabled: Some(false), ..UserChange::default() };
    let (reason, by) = ("lost".into(), "test".into());
    let block = Command::from(BlockUser { user: user_id(1), reason, by, for_ms: None });
    let mut demanding = policy(FirstFactor::None, true);
    demanding.second_factor = SecondFactor::Only([Factor::Totp].into());
    let edit = EditClient(put_client(7, "vpn", "10.0.0.0/8", demanding)).into();
    let wrong = |request| asks(request, Finding::Failed(Reason::PasscodeWrong));
    let lock = ConcludeAll((100..110).map(wrong).collect()).into();
    for (meanwhile, expected) in [
        (change(disable), Reason::UserDisabled),
        (block, Reason::UserBlocked),
        (lock, Reason::PasscodeLocked),
        (edit, Reason::FactorNotAllowed),
        (RevokeDevice { device: device_id(1) }.into(), Reason::DeviceRevoked),
        (RemoveClient { client: client_id(7) }.into(), Reason::ClientRemoved),
    ] {
        let mut replica = replica.clone();
        assert_eq!(verdict(&mut replica, asks(1, passcode(1, 0)), 1), BY_HOTP);
        let applied = replica.apply(meanwhile.clone());
        assert!(!matches!(applied, Applied::Refused(_)), "{meanwhile:?}: {applied:?}");
        let refused = Verdict::Refused(expected);
        assert_eq!(verdict(&mut replica, asks(2, passcode(1, 0)), 1), refused, "{meanwhile:?}");
    }
}

#[test]
fn the_password_is_checked_once_more() {
    let mut replica = Replica::with_alice();
    let alice = replica.state.user(user_id(1)).expect("alice");
    let revision = alice.password.as_ref().expect("a password").revision;
    let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    let shows = |request, revision| {
        conclude(request, Finding::proven(FirstProof::Password { revision }, second))
    };
    assert_eq!(verdict(&mut replica, shows(1, revision), 1), BY_HOTP);
    assert_eq!(login(&mut replica, shows(2, revision + 1), 1), Applied::Stale);
    let wrong = conclude(3, Finding::Failed(Reason::PasswordWrong));
    assert_eq!(verdict(&mut replica, wrong, 1), Verdict::Refused(Reason::PasswordWrong));
    assert_eq!(verdict(&mut replica, shows(4, revision), 1), BY_HOTP);
}

#[test]
fn an_answer_to_a_question_is_taken_once_more() {
    let mut replica = Replica::with_alice();
    let phone = phone_device(10, Contact::Text);
    for device in [codes_device(12), phone] {
        let add = AddDevice { user: Some(user_id(1)), device }.into();
        assert_eq!(replica.apply(add), Applied::Done);
    }
    let text = crate::login::challenge::texted(9, 9);
    assert!(matches!(replica.apply(Command::StartChallenge(text)), Applied::Opened(_)));
    let expires = replica.state.open_challenges().get(challenge(9, 0).id).expect("open").expires;
    for (number, second) in [
        (1, Proof::Passcode { device: device_id(1), moving_factor: 0 }),
        (2, Proof::Recovery { device: device_id(12), code: [1; 32] }),
        (9, Proof::Texted { passcode: [3; 16] }),
    ] {
        let answer = |request| {
            let finding = Finding::proven(FirstProof::Client, second);
            let mut answer = conclude(request, finding);
            answer.challenge = Some(challenge(number, expires.0));
            answer
        };
        let request = u64::from(number) * 10;
        let first = verdict(&mut replica, answer(request), number);
        assert!(matches!(first, Verdict::Accepted(_)), "{second:?}: {first:?}");
        assert_eq!(verdict(&mut replica, answer(request + 1), number), first, "{second:?}");
        let other = verdict(&mut replica, answer(request + 2), 100);
        assert_eq!(other, Verdict::Refused(Reason::ChallengeAnswered), "{second:?}");
    }
}

#[test]
fn a_cluster_that_is_being_upgraded_knows_no_such_login() {
    let mut replica = Replica::at_level(1);
    assert_eq!(replica.apply(new_user(1, "alice", vec![hotp_device(1)])), Applied::Done);
    let refused = Applied::Refused(Refusal::FeatureDisabled(2));
    assert_eq!(login(&mut replica, conclude(1, passcode(1, 0)), 1), refused);
}

#[test]
fn the_minute_goes_on_when_the_time_is_put_back() {
    let mut replica = Replica::with_alice();
    let right = replica.now;
    replica.now += 3_600_000;
    assert_eq!(verdict(&mut replica, conclude(1, passcode(1, 0)), 1), BY_HOTP);
    replica.now = right;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    assert_eq!(replica.state.time(), Timestamp(right));
    assert_eq!(verdict(&mut replica, conclude(2, passcode(1, 0)), 1), BY_HOTP);
    replica.now += DECISION_MS;
    assert_eq!(verdict(&mut replica, conclude(3, passcode(1, 0)), 1), USED);
}
