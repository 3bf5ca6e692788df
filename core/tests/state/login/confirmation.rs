//! Events that programs have their users confirm.

use watchword_core::access::Holder;
use watchword_core::client::CONSOLE;
use watchword_core::command::{
    AddClient, AnswerChallenge, BlockUser, ChallengeReport, ErasePerson, Finding, FirstProof,
    GrantBypass, LoginClaim, OpenSession, Proof, StartChallenge,
};
use watchword_core::id::ChallengeId;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::Approval;
use watchword_core::{Applied, Command, Refusal, State};

use crate::common::*;
use crate::login::challenge::{activate, invite, open};

/// The revision of program 41.
const REVISION: u64 = 5;

/// Request `n` of program 41, which has Alice confirm a payment.
pub(crate) fn payment(n: u8) -> StartChallenge {
    let event = open(n, n);
    let (asker, client_revision) = (Asker::Event(client_id(41)), REVISION);
    let unanswered = LoginClaim { asker, client_revision, ..event.unanswered };
    StartChallenge { first: FirstProof::Signed, unanswered, ..event }
}

fn ask(replica: &mut Replica, open: StartChallenge) -> Applied {
    replica.apply(StartChallenge { explanation: Some("Pay 12 EUR".into()), ..open }.into())
}

fn answer(replica: &mut Replica, n: u8, answer: ChallengeReport) -> Verdict {
    let challenge = ChallengeId([n; 16]);
    match replica.apply(AnswerChallenge { challenge, answer, sms: None }.into()) {
        Applied::Concluded(decision) => decision.verdict,
        other => panic!("{other:?}"),
    }
}

fn with_program() -> Replica {
    let mut replica = Replica::with_alice();
    replica.allow_code_alone();
    for command in [invite(1), AddClient(put_program(41)).into(), activate(1, 9)] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let program = replica.state.client(client_id(41)).expect("a program");
    assert_eq!(program.revision, REVISION);
    replica
}

#[test]
fn an_event_is_confirmed_in_the_app_and_lets_nobody_in() {
    let mut replica = with_program();
    assert!(matches!(ask(&mut replica, payment(1)), Applied::Opened(_)));
    let text =
        |state: &State| state.open_challenges().get(ChallengeId([1; 16]))?.explanation.clone();
    let copy = State::decode(&replica.state.encode().expect("encoded")).expect("decoded");
    assert_eq!(text(&copy).as_deref(), Some("Pay 12 EUR"));
    let approval = ChallengeReport::Approved(Approval { device: device_id(9), pin: None });
    let approved = Verdict::Accepted(Acceptance::Approved(device_id(9)));
    assert_eq!(answer(&mut replica, 1, approval), approved);
    let number = replica.state.attempts().next() - 1;
    let attempt = replica.state.attempts().get(number).expect("recorded");
    assert_eq!(attempt.asker, Asker::Event(client_id(41)));
    assert_eq!(replica.state.explanation(number).map(|text| &**text), Some("Pay 12 EUR"));
    assert_eq!(text(&replica.state), None);
    let session = OpenSession {
        id: access_id(50),
        digest: [50; 32],
        user: user_id(1),
        attempt: number,
        from: "".into(),
        for_ms: 60_000,
        client: CONSOLE,
        replaces: None,
    };
    let opened = replica.apply(Command::OpenSession(session));
    assert_eq!(opened, Applied::Refused(Refusal::SignInUnknown));
    let people = |holder: &Holder| matches!(holder, Holder::Person { .. });
    assert!(!replica.state.accesses().iter().any(|(_, access)| people(&access.holder)));
    assert!(replica.state.client(CONSOLE).is_some());
}

#[test]
fn nothing_replaces_the_approval_of_an_event() {
    let mut replica = with_program();
    let (user, reason, by) = (user_id(1), "lost".into(), "test".into());
    let bypass = GrantBypass { user, reason, by, for_ms: 60_000 }.into();
    assert_eq!(replica.apply(bypass), Applied::Done);
    let revision = replica.state.user(user).and_then(|user| user.bypass.clone());
    let revision = revision.expect("a bypass").revision;
    for second in [Proof::Bypass { revision }, Proof::NotDemanded, Proof::Remembered] {
        let finding = Finding::proven(FirstProof::Signed, second);
        let event = LoginClaim { finding, ..payment(1).unanswered };
        assert_eq!(replica.apply(Command::from(event)), Applied::Stale, "{second:?}");
    }
    // A token's passcode says nothing about what is confirmed.
    let finding = passcode(1, 3);
    let Finding::Proven { second, .. } = finding else { panic!("a passcode") };
    let finding = Finding::proven(FirstProof::Signed, second);
    let event = LoginClaim { finding, ..payment(2).unanswered };
    let decision = replica.decide(event);
    assert_eq!(decision.verdict, Verdict::Refused(Reason::FactorNotAllowed));
}

#[test]
fn who_declines_events_can_still_log_in() {
    let mut replica = with_program();
    for n in 1..=20 {
        assert!(matches!(ask(&mut replica, payment(n)), Applied::Opened(_)));
        let declined = answer(&mut replica, n, ChallengeReport::Declined(device_id(9)));
        assert_eq!(declined, Verdict::Refused(Reason::Declined));
    }
    let login = replica.decide(conclude(99, passcode(1, 3)));
    assert!(matches!(login.verdict, Verdict::Accepted(_)), "{login:?}");
}

#[test]
fn a_text_that_cannot_be_shown_is_refused() {
    let mut replica = with_program();
    for text in ["", "Pay\n12 EUR", &"12".repeat(200)] {
        let applied =
            replica.apply(StartChallenge { explanation: Some(text.into()), ..payment(1) }.into());
        assert!(matches!(applied, Applied::Refused(Refusal::TextMalformed(_))), "{applied:?}");
    }
}

#[test]
fn an_erased_person_is_named_nowhere_in_the_state() {
    let mut replica = with_program();
    assert!(matches!(ask(&mut replica, payment(1)), Applied::Opened(_)));
    answer(&mut replica, 1, ChallengeReport::Declined(device_id(9)));
    let mut login = conclude(2, passcode(1, 3));
    login.remote = "203.0.113.77".into();
    replica.decide(login);
    let contains = |state: &State, text: &str| {
        let bytes = state.encode().expect("encoded");
        bytes.windows(text.len()).any(|part| part == text.as_bytes())
    };
    let names = ["alice", "203.0.113.77", "Pay 12 EUR"];
    assert!(names.iter().all(|name| contains(&replica.state, name)));
    let next = replica.state.history().next();
    assert_eq!(replica.apply(ErasePerson { user: user_id(1) }.into()), Applied::Done);
    for name in names {
        assert!(!contains(&replica.state, name), "{name}");
    }
    let erased: Vec<_> = replica.state.history().erased().collect();
    let users: Vec<_> = erased.into_iter().filter(|(id, _)| !id.is_typed_name()).collect();
    assert_eq!(users, [(user_id(1), next)]);
    // Copies of the login still get its answer.
    assert!(replica.state.attempts().of_request(request_id(2)).is_some());
    assert_eq!(replica.apply(ErasePerson { user: user_id(1) }.into()), Applied::Done, "again");
}

#[test]
fn a_help_desk_verifies_a_blocked_caller_who_stays_blocked() {
    let mut replica = with_program();
    let (reason, by) = ("stolen".into(), "test".into());
    replica.apply(BlockUser { user: user_id(1), reason, by, for_ms: None }.into());
    let Applied::Concluded(decision) = ask(&mut replica, payment(1)) else { panic!("it is asked") };
    assert_eq!(decision.verdict, Verdict::Refused(Reason::UserBlocked));
    let event = payment(2);
    let unanswered =
        LoginClaim { asker: Asker::Event(CONSOLE), client_revision: 0, ..event.unanswered };
    assert!(matches!(
        ask(&mut replica, StartChallenge { unanswered, ..event }),
        Applied::Opened(_)
    ));
    let approval = ChallengeReport::Approved(Approval { device: device_id(9), pin: None });
    assert!(matches!(answer(&mut replica, 2, approval), Verdict::Accepted(_)));
    assert!(replica.state.user(user_id(1)).expect("alice").block.is_some());
}
