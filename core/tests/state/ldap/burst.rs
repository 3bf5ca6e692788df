//! Binds that share one answer of their user, and those that must not.

use watchword_core::client::FirstFactor;
use watchword_core::command::{
    AddClient, AnswerChallenge, BlockUser, ChallengeReport, ChangeUser, DeleteUser, EditClient,
    Finding, FirstProof, LoginClaim, NewPassword, Proof, RevokeDevice, StartChallenge, UserChange,
};
use watchword_core::id::{ChallengeId, DeviceId};
use watchword_core::limits::BURST_BINDS_MAX;
use watchword_core::login::access::gap::Cover;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::Approval;
use watchword_core::sealed::Sealed;
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, State};

use super::put_ldap;
use crate::common::*;
use crate::login::challenge::{CALL, open, with_app};

const APP: DeviceId = DeviceId([9; 16]);
const APPROVE: ChallengeReport = ChallengeReport::Approved(Approval { device: APP, pin: None });
const APPROVED: Verdict = Verdict::Accepted(Acceptance::Approved(APP));
const SHARED: Verdict = Verdict::Accepted(Acceptance::Burst);
/// Two LDAP clients with a window, one without bursts, a RADIUS client, and an LDAP client with the defaults.
const WIKI: u8 = 1;
const GIT: u8 = 2;
const STRICT: u8 = 3;
const VPN: u8 = 4;
const DEFAULT: u8 = 5;

/// What becomes of a bind at once.
#[derive(Debug, PartialEq)]
enum Start {
    /// The user is asked.
    Asks,
    /// It waits for the challenge of the bind with this number.
    Follows(u8),
    Decided(Verdict),
}

fn with_clients() -> Replica {
    let mut replica = with_app();
    for put in [
        put_ldap(WIKI, "10.0.0.1/32", |ldap| ldap.burst_ms = 5_000),
        put_ldap(GIT, "10.0.0.2/32", |ldap| ldap.burst_ms = 5_000),
        put_ldap(STRICT, "10.0.0.3/32", |ldap| ldap.prompts_each_bind = true),
        put_ldap(DEFAULT, "10.0.0.5/32", |_| {}),
        put_client(VPN, "vpn", "10.0.0.1/32", policy(FirstFactor::local(), true)),
    ] {
        assert_eq!(replica.apply(AddClient(put).into()), Applied::Done);
    }
    replica
}

/// Bind `n` of alice at `client`, with her present password.
fn bind(replica: &Replica, client: u8, n: u8) -> StartChallenge {
    let client = client_id(client);
    let password = replica.state.user(user_id(1)).and_then(|user| user.password.as_ref());
    let first = FirstProof::Password { revision: password.expect("a password").revision };
    let client_revision = replica.state.client(client).expect("a client").revision;
    let start = open(n, n);
    let unanswered =
        LoginClaim { asker: Asker::Client(client), client_revision, ..start.unanswered };
    StartChallenge { unanswered, first, ..start }
}

fn start(replica: &mut Replica, bind: StartChallenge) -> Start {
    let own = bind.id;
    match replica.apply(bind.into()) {
        Applied::Opened(opened) if opened.id == own => Start::Asks,
        Applied::Opened(opened) => Start::Follows(opened.id.0[0]),
        Applied::Concluded(decision) => Start::Decided(decision.verdict),
        other => panic!("{other:?}"),
    }
}

fn binds(replica: &mut Replica, client: u8, n: u8) -> Start {
    let bind = bind(replica, client, n);
    start(replica, bind)
}

fn answer(replica: &mut Replica, n: u8, answer: ChallengeReport) {
    replica.apply(AnswerChallenge { challenge: ChallengeId([n; 16]), answer, sms: None }.into());
}

fn verdict_of(replica: &Replica, n: u8) -> Option<Verdict> {
    replica.state.attempts().of_request(request_id(n.into())).map(|(_, attempt)| attempt.verdict)
}

/// Alice has approved bind 1 at the wiki just now.
pub(crate) fn approved() -> Replica {
    let mut replica = with_clients();
    assert_eq!(binds(&mut replica, WIKI, 1), Start::Asks);
    answer(&mut replica, 1, APPROVE);
    replica
}

/// Whether another bind at the wiki gets in without a question.
pub(crate) fn shares_approval(mut replica: Replica) -> bool {
    binds(&mut replica, WIKI, 99) == Start::Decided(SHARED)
}

fn change(change: UserChange) -> Command {
    ChangeUser { user: user_id(1), change }.into()
}

fn reloaded(replica: &mut Replica) {
    replica.state = State::decode(&replica.state.encode().expect("encodes")).expect("decodes");
}

#[test]
fn one_answer_decides_a_burst_and_is_over_after_the_clients_window() {
    let mut replica = with_clients();
    assert_eq!(binds(&mut replica, WIKI, 1), Start::Asks);
    for n in [2, 2, 3] {
        assert_eq!(binds(&mut replica, WIKI, n), Start::Follows(1));
    }
    reloaded(&mut replica);
    assert_eq!(verdict_of(&replica, 2), None);
    answer(&mut replica, 1, APPROVE);
    let verdicts = [1, 2, 3].map(|n| verdict_of(&replica, n));
    assert_eq!(verdicts, [APPROVED, SHARED, SHARED].map(Some));
    assert_eq!(replica.state.attempts().next(), 3, "an entry that came twice is one bind");
    reloaded(&mut replica);
    replica.now += 4_999;
    assert_eq!(binds(&mut replica, WIKI, 4), Start::Decided(SHARED));
    replica.now += 1;
    assert_eq!(binds(&mut replica, WIKI, 5), Start::Asks, "bind 4 has not moved the end");
}

#[test]
fn an_answer_covers_no_other_client_and_no_other_way_to_ask() {
    let mut replica = with_clients();
    assert_eq!(binds(&mut replica, VPN, 1), Start::Asks);
    assert_eq!(binds(&mut replica, WIKI, 2), Start::Asks);
    let by_call = StartChallenge { asked: CALL, ..bind(&replica, WIKI, 3) };
    assert_eq!(start(&mut replica, by_call), Start::Asks);
    let mut replica = approved();
    assert_eq!(binds(&mut replica, GIT, 2), Start::Asks);
    assert_eq!(binds(&mut replica, VPN, 3), Start::Asks);
}

#[test]
fn by_default_an_answer_covers_only_the_binds_that_were_waiting() {
    let declined = Verdict::Refused(Reason::Declined);
    for (report, shared) in [(APPROVE, SHARED), (ChallengeReport::Declined(APP), declined)] {
        let mut replica = with_clients();
        let started = [1, 2].map(|n| binds(&mut replica, DEFAULT, n));
        assert_eq!(started, [Start::Asks, Start::Follows(1)]);
        answer(&mut replica, 1, report);
        assert_eq!(verdict_of(&replica, 2), Some(shared));
        assert_eq!(binds(&mut replica, DEFAULT, 3), Start::Asks, "in the same millisecond");
    }
}

#[test]
fn bind_that_was_waiting_for_the_approval_is_no_gap() {
    let mut replica = with_clients();
    assert_eq!([1, 2].map(|n| binds(&mut replica, DEFAULT, n)), [Start::Asks, Start::Follows(1)]);
    answer(&mut replica, 1, APPROVE);
    let (_, shared) = replica.state.attempts().of_request(request_id(2)).expect("a record");
    assert_eq!(replica.state.cover(shared), Some(Cover::SecondFactor));
}

#[test]
fn client_can_prompt_for_each_bind() {
    let mut replica = with_clients();
    assert_eq!([1, 2].map(|n| binds(&mut replica, STRICT, n)), [Start::Asks, Start::Asks]);
    answer(&mut replica, 1, APPROVE);
    assert_eq!(verdict_of(&replica, 2), None);
    assert_eq!(binds(&mut replica, STRICT, 3), Start::Asks);
}

#[test]
fn a_denial_is_shared_and_is_one_failure() {
    let declined = Verdict::Refused(Reason::Declined);
    let lockout = |replica: &Replica| {
        format!("{:?}", replica.state.user(user_id(1)).expect("alice").passcode_lockout)
    };
    let mut alone = with_clients();
    binds(&mut alone, WIKI, 1);
    let mut burst = alone.clone();
    for n in 2..20 {
        assert_eq!(binds(&mut burst, WIKI, n), Start::Follows(1));
    }
    answer(&mut alone, 1, ChallengeReport::Declined(APP));
    answer(&mut burst, 1, ChallengeReport::Declined(APP));
    assert_eq!(verdict_of(&burst, 19), Some(declined));
    assert_eq!(binds(&mut burst, WIKI, 20), Start::Decided(declined));
    assert_eq!(lockout(&burst), lockout(&alone));
    assert_ne!(lockout(&burst), lockout(&with_clients()));
}

#[test]
fn a_user_who_has_missed_the_question_is_asked_again_at_once() {
    let mut replica = with_clients();
    assert_eq!([1, 2].map(|n| binds(&mut replica, WIKI, n)), [Start::Asks, Start::Follows(1)]);
    replica.now += 60_000;
    answer(&mut replica, 1, ChallengeReport::None);
    assert_eq!(verdict_of(&replica, 2), Some(Verdict::Refused(Reason::Unanswered)));
    assert_eq!(binds(&mut replica, WIKI, 3), Start::Asks);
}

#[test]
fn a_late_approval_goes_to_the_next_bind_and_not_to_those_that_have_given_up() {
    let mut replica = with_clients();
    assert_eq!([1, 2].map(|n| binds(&mut replica, WIKI, n)), [Start::Asks, Start::Follows(1)]);
    replica.now += 10_000;
    answer(&mut replica, 1, APPROVE);
    assert_eq!(binds(&mut replica, WIKI, 3), Start::Decided(APPROVED));
    let superseded = Some(Verdict::Refused(Reason::Superseded));
    assert_eq!([1, 2].map(|n| verdict_of(&replica, n)), [superseded; 2]);
    assert_eq!(replica.state.attempts().next(), 3);
}

#[test]
fn a_passcode_neither_opens_a_burst_nor_gains_from_one() {
    let shows = |replica: &mut Replica, n| {
        let StartChallenge { unanswered, first, .. } = bind(replica, WIKI, n);
        let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
        replica.verdict(LoginClaim { finding: Finding::proven(first, second), ..unanswered })
    };
    let mut replica = with_clients();
    assert_eq!(shows(&mut replica, 1), Verdict::Accepted(Acceptance::Passcode(device_id(1))));
    assert_eq!(binds(&mut replica, WIKI, 2), Start::Asks);
    answer(&mut replica, 2, APPROVE);
    assert_eq!(shows(&mut replica, 3), Verdict::Refused(Reason::PasscodeUsed));
}

#[test]
fn a_follower_is_checked_like_any_login() {
    let password =
        NewPassword { is_temporary: false, hash: Sealed::new(b"another"), nt_hash: None };
    let name = UserName::canonical("bob").ok();
    let changes: [(Command, Reason); 5] = [
        (
            change(UserChange { enabled: Some(false), ..UserChange::default() }),
            Reason::UserDisabled,
        ),
        (change(UserChange { name, ..UserChange::default() }), Reason::ChallengeExpired),
        (
            change(UserChange { password: Some(Some(password)), ..UserChange::default() }),
            Reason::ChallengeExpired,
        ),
        (RevokeDevice { device: APP }.into(), Reason::DeviceRevoked),
        (DeleteUser { user: user_id(1) }.into(), Reason::UserUnknown),
    ];
    for (command, reason) in changes {
        let mut replica = with_clients();
        assert_eq!([1, 2].map(|n| binds(&mut replica, WIKI, n)), [Start::Asks, Start::Follows(1)]);
        assert_eq!(replica.apply(command), Applied::Done);
        answer(&mut replica, 1, APPROVE);
        assert_eq!(verdict_of(&replica, 2), Some(Verdict::Refused(reason)));
    }
}

#[test]
fn a_recent_approval_ends_with_its_device_a_block_a_new_address_and_a_restore() {
    let mut replica = approved();
    assert_eq!(replica.apply(RevokeDevice { device: APP }.into()), Applied::Done);
    let revoked = Start::Decided(Verdict::Refused(Reason::DeviceRevoked));
    assert_eq!(binds(&mut replica, WIKI, 2), revoked);

    let mut replica = approved();
    let block =
        BlockUser { user: user_id(1), reason: "lost".into(), by: "test".into(), for_ms: None };
    assert_eq!(
        [block.into(), unblock(1)].map(|it| replica.apply(it)),
        [Applied::Done, Applied::Done]
    );
    assert_eq!(binds(&mut replica, WIKI, 2), Start::Asks);

    let mut replica = approved();
    let moved = EditClient(put_ldap(WIKI, "10.0.0.9/32", |ldap| ldap.burst_ms = 5_000));
    assert_eq!(replica.apply(moved.into()), Applied::Done);
    assert_eq!(binds(&mut replica, WIKI, 2), Start::Asks);

    let mut replica = approved();
    replica.state = restored_now(replica.state.clone(), replica.now);
    assert_eq!(binds(&mut replica, WIKI, 2), Start::Asks);
}

#[test]
fn a_burst_has_a_limit() {
    let mut replica = with_clients();
    let last = u8::try_from(BURST_BINDS_MAX + 1).expect("few");
    for n in 1..=last {
        assert!(!matches!(binds(&mut replica, WIKI, n), Start::Decided(_)), "{n}");
    }
    let too_many = Start::Decided(Verdict::Refused(Reason::TooManyQuestions));
    assert_eq!(binds(&mut replica, WIKI, last + 1), too_many);
}

#[test]
fn a_bind_from_another_address_shares_nothing() {
    let mut waiting = with_clients();
    assert_eq!(binds(&mut waiting, WIKI, 1), Start::Asks);
    for mut replica in [waiting, approved()] {
        let mut elsewhere = bind(&replica, WIKI, 2);
        elsewhere.unanswered.remote = "10.0.0.99".into();
        assert_eq!(start(&mut replica, elsewhere), Start::Asks);
    }
}
