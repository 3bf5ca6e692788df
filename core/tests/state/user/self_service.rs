//! What people change about themselves: methods that they try first, the second factor that each change
//! needs, and the link by which they object.

use watchword_core::access::actor::Actor;
use watchword_core::access::role::Grant;
use watchword_core::client::{
    CONSOLE, ClientPolicy, FOR_EVER, FirstFactor, PORTAL, RememberRule, Scope, SecondFactor,
};
use watchword_core::command::{
    AddClient, AddDevice, AnswerChallenge, AssignDevice, BeginEnrolment, BlockUser,
    CancelEnrolment, ChallengeReport, Change, ChangeSettings, ChangeUser, DisownLogin,
    DisputeChange, EditClient, EndSessions, Finding, FirstProof, GiveAppKey, GrantBypass,
    GrantRoles, IfUnchanged, InviteApp, LoginClaim, LoseDevice, NewDevice, NewMethod, NoteNotified,
    OpenSession, Proof, PutClient, RecordVersion, ReplaceCodes, RevokeDevice, StartChallenge,
    StepUp, UserChange, WithdrawInvitation,
};
use watchword_core::factor::Factor;
use watchword_core::id::{ChallengeId, EnrolmentId};
use watchword_core::language::Language;
use watchword_core::limits::{ENROLMENT_FAILURES_MAX, ENROLMENT_MS, NOTICE_MS, SECOND_FACTOR_MS};
use watchword_core::login::access::policy::remembers;
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::login::challenge::open_challenge::{Approval, ChallengeMethod};
use watchword_core::sealed::Sealed;
use watchword_core::settings::{Setting, SettingError};
use watchword_core::user::device::{Contact, Kind, Passkey};
use watchword_core::user::{Method, User};
use watchword_core::{Applied, Command, Refusal, State};

use crate::common::*;
use crate::login::browser::passkey_device;
use crate::login::challenge::{activate, invite, open};

const SESSION: u8 = 50;

fn refused(refusal: Refusal) -> Applied {
    Applied::Refused(refusal)
}

/// Alice's own change, by request `n`.
fn own(n: u64, command: Command) -> Command {
    let actor = Actor::Session { user: user_id(1), session: access_id(SESSION) };
    change_by(actor, 1_000 + n, command)
}

fn begin(method: NewMethod, replaces: &[u8]) -> Command {
    let replaces = replaces.iter().map(|&n| device_id(n)).collect();
    let (user, session) = (user_id(1), access_id(SESSION));
    BeginEnrolment { user, session, method, replaces }.into()
}

fn portal_login(state: &State, request: u64, second: Proof) -> LoginClaim {
    let password = state.user(user_id(1)).and_then(|user| user.password.clone());
    let first = FirstProof::Password { revision: password.expect("a password").revision };
    let asker = Asker::Client(PORTAL);
    let client_revision = state.client(PORTAL).expect("the portal").revision;
    LoginClaim { asker, client_revision, ..conclude(request, Finding::proven(first, second)) }
}

/// Opens Alice's session at the portal, after a login.
fn open_session(attempt: u64) -> Command {
    OpenSession {
        id: access_id(SESSION),
        digest: [SESSION; 32],
        user: user_id(1),
        attempt,
        from: "192.0.2.7".into(),
        for_ms: 3_600_000,
        client: PORTAL,
        replaces: None,
    }
    .into()
}

/// Signs Alice in to the portal.
fn sign_in(replica: &mut Replica, request: u64, second: Proof) -> Verdict {
    let decision = replica.decide(portal_login(&replica.state, request, second));
    if let Verdict::Accepted(_) = decision.verdict {
        assert_eq!(replica.apply(open_session(decision.attempt)), Applied::Done);
    }
    decision.verdict
}

/// Alice, who has a token and a password, and has signed in with both.
fn with_session() -> Replica {
    let mut replica = Replica::with_alice();
    let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    assert!(matches!(sign_in(&mut replica, 1, second), Verdict::Accepted(_)));
    replica
}

/// A cluster whose administrator lets the password alone enrol.
fn with_open_enrolment() -> Replica {
    let mut replica = Replica::default();
    edit_portal(&mut replica, |policy| policy.exemptions.unenrolled_until = Some(FOR_EVER));
    replica
}

fn edit_portal(replica: &mut Replica, edit: impl FnOnce(&mut ClientPolicy)) {
    let mut put = PutClient::of(PORTAL, replica.state.client(PORTAL).expect("the portal"));
    edit(&mut put.policy);
    assert_eq!(replica.apply(EditClient(put).into()), Applied::Done);
}

fn set(key: &str, text: &str) -> Command {
    let changes = vec![(key.into(), Some(Setting::parse(key, text).expect("a value")))];
    ChangeSettings { by: "test".into(), if_revision: None, changes }.into()
}

fn only(factor: Factor) -> ClientPolicy {
    let second_factor = SecondFactor::Only([factor].into());
    ClientPolicy { second_factor, ..policy(FirstFactor::local(), true) }
}

fn make_auditor() -> Command {
    let grants = vec![Grant { role: "auditor".into(), groups: [].into(), via: None }];
    GrantRoles { user: user_id(1), grants }.into()
}

fn devices(replica: &Replica) -> Vec<u8> {
    let alice = replica.state.user(user_id(1)).expect("alice");
    alice.devices.iter().map(|id| id.0[0]).collect()
}

/// The passcode of the token `device`, shown to try it.
fn tries(request: u64, device: u8, moving_factor: u64) -> LoginClaim {
    let second = Proof::Passcode { device: device_id(device), moving_factor };
    let asker = Asker::Trial(EnrolmentId([device; 16]));
    LoginClaim { asker, ..conclude(request, Finding::proven(FirstProof::Signed, second)) }
}

#[test]
fn a_method_counts_when_it_has_worked_and_the_one_before_ends_then() {
    let mut replica = with_session();
    let token = NewMethod::Device(hotp_device(9));
    assert_eq!(replica.apply(own(1, begin(token, &[1]))), Applied::Done);
    // It opens nothing yet, and the old one still works.
    assert_eq!(devices(&replica), [1, 2]);
    let early = Proof::Passcode { device: device_id(9), moving_factor: 0 };
    let login = portal_login(&replica.state, 2, early);
    assert_eq!(replica.verdict(login), Verdict::Refused(Reason::DeviceRevoked));
    let old = Proof::Passcode { device: device_id(1), moving_factor: 1 };
    let login = portal_login(&replica.state, 3, old);
    assert!(matches!(replica.verdict(login), Verdict::Accepted(_)));
    // Another device is not the one that she tries.
    let other = Proof::Passcode { device: device_id(2), moving_factor: replica.step() };
    let finding = Finding::proven(FirstProof::Signed, other);
    let wrong = replica.verdict(LoginClaim { finding, ..tries(4, 9, 0) });
    assert_eq!(wrong, Verdict::Refused(Reason::DeviceRevoked));
    let verdict = replica.verdict(tries(5, 9, 3));
    assert_eq!(verdict, Verdict::Accepted(Acceptance::Passcode(device_id(9))));
    assert_eq!(devices(&replica), [2, 9]);
    // The passcode that she tried it with is used up.
    let used = portal_login(&replica.state, 6, early);
    assert_eq!(replica.verdict(used), Verdict::Refused(Reason::PasscodeUsed));
    let copy = State::decode(&replica.state.encode().expect("encoded")).expect("decoded");
    assert_eq!(copy.notices().unsent().count(), 1, "she is told of it");
}

#[test]
fn a_method_that_was_not_tried_is_forgotten() {
    let mut replica = with_session();
    let begun = own(1, begin(NewMethod::Device(hotp_device(9)), &[]));
    assert_eq!(replica.apply(begun), Applied::Done);
    replica.now += ENROLMENT_MS;
    let late = replica.verdict(tries(5, 9, 3));
    assert_eq!((late, devices(&replica)), (Verdict::Refused(Reason::DeviceRevoked), vec![1, 2]));
    // Nobody can guess until it works, and failures lock nobody.
    let mut replica = with_session();
    replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), &[])));
    for n in 0..u64::from(ENROLMENT_FAILURES_MAX) {
        let finding = Finding::Failed(Reason::PasscodeWrong);
        let wrong = LoginClaim { finding, ..tries(100 + n, 9, 0) };
        assert_eq!(replica.verdict(wrong), Verdict::Refused(Reason::PasscodeWrong));
    }
    assert_eq!(replica.verdict(tries(5, 9, 3)), Verdict::Refused(Reason::DeviceRevoked));
    assert!(replica.state.user(user_id(1)).expect("alice").passcode_lockout.is_clear());
}

#[test]
fn an_app_counts_when_its_user_has_approved_in_it() {
    let mut replica = with_session();
    assert_eq!(replica.apply(own(1, begin(NewMethod::App([7; 32]), &[]))), Applied::Done);
    assert_eq!(replica.apply(activate(7, 9)), Applied::Done);
    assert_eq!(replica.apply(activate(7, 9)), Applied::Done, "it asks again");
    assert_eq!(devices(&replica), [1, 2]);
    let (asker, first) = (Asker::Trial(EnrolmentId([7; 16])), FirstProof::Signed);
    let asked = ChallengeMethod::App { number: None };
    let login = open(3, 3);
    let unanswered = LoginClaim { asker, ..login.unanswered };
    let opened = StartChallenge { first, asked, unanswered, ..login }.into();
    assert!(matches!(replica.apply(opened), Applied::Opened(_)));
    let answer = ChallengeReport::Approved(Approval { device: device_id(9), pin: None });
    let challenge = ChallengeId([3; 16]);
    let Applied::Concluded(decision) =
        replica.apply(AnswerChallenge { challenge, answer, sms: None }.into())
    else {
        panic!("it is not decided");
    };
    assert_eq!(decision.verdict, Verdict::Accepted(Acceptance::Approved(device_id(9))));
    assert_eq!(devices(&replica), [1, 2, 9]);
}

#[test]
fn a_change_of_the_own_methods_needs_a_second_factor_that_was_shown_lately() {
    let mut replica = with_session();
    let pin = |n| {
        let change = UserChange { pin: Some(Some(new_pin())), ..UserChange::default() };
        own(n, ChangeUser { user: user_id(1), change }.into())
    };
    assert_eq!(replica.apply(pin(1)), Applied::Done);
    replica.now += SECOND_FACTOR_MS;
    assert_eq!(replica.apply(pin(2)), refused(Refusal::SecondFactorNeeded));
    let begun = own(3, begin(NewMethod::Device(hotp_device(9)), &[]));
    assert_eq!(replica.apply(begun), refused(Refusal::SecondFactorNeeded));
    // What helps nobody to get in needs none.
    let language = UserChange { language: Some(Some(Language::GERMAN)), ..UserChange::default() };
    let change = ChangeUser { user: user_id(1), change: language }.into();
    assert_eq!(replica.apply(own(4, change)), Applied::Done);
    // She shows it again. An attempt elsewhere does not count.
    let pin_revision = replica.state.user(user_id(1)).and_then(|user| user.pin.clone());
    let pin_revision = pin_revision.map(|pin| pin.revision);
    let second = |moving_factor| Proof::Passcode { device: device_id(1), moving_factor };
    let shown = |second, asker| {
        let finding = Finding::Proven { first: FirstProof::Signed, second, pin: pin_revision };
        move |request| LoginClaim { asker, ..conclude(request, finding) }
    };
    let elsewhere = replica.decide(shown(second(5), Asker::AdminTest)(20)).attempt;
    let session = access_id(SESSION);
    let again = |attempt| StepUp { session, attempt }.into();
    assert_eq!(replica.apply(again(elsewhere)), refused(Refusal::SignInUnknown));
    let here = replica.decide(shown(second(6), Asker::StepUp(PORTAL))(21));
    assert!(matches!(here.verdict, Verdict::Accepted(_)), "{here:?}");
    assert_eq!(replica.apply(again(here.attempt)), Applied::Done);
    assert_eq!(replica.apply(pin(5)), Applied::Done);
}

#[test]
fn nobody_changes_others_or_what_an_administrator_decides() {
    let mut replica = with_session();
    assert_eq!(replica.apply(new_user(2, "bob", vec![hotp_device(5)])), Applied::Done);
    let rename = UserChange { full_name: Some("Alice".into()), ..UserChange::default() };
    let mixed = UserChange {
        method: Some(Some(Method::Passcode)),
        enabled: Some(true),
        ..UserChange::default()
    };
    for (n, command) in (1..).zip([
        Command::from(RevokeDevice { device: device_id(5) }),
        ChangeUser { user: user_id(2), change: UserChange::default() }.into(),
        ChangeUser { user: user_id(1), change: rename }.into(),
        ChangeUser { user: user_id(1), change: mixed }.into(),
        AddDevice { user: Some(user_id(1)), device: hotp_device(9) }.into(),
        GrantRoles { user: user_id(1), grants: Vec::new() }.into(),
    ]) {
        let applied = replica.apply(own(n, command.clone()));
        assert!(matches!(applied, Applied::Refused(Refusal::NotPermitted(_))), "{command:?}");
    }
    // A bypass is not offered, until an administrator says so for her group.
    let bypass = |n| {
        let (user, reason, by) = (user_id(1), "phone at home".into(), "alice".into());
        own(n, GrantBypass { user, reason, by, for_ms: 60_000 }.into())
    };
    assert_eq!(replica.apply(bypass(10)), refused(Refusal::NotOffered));
    assert_eq!(replica.apply(set("portal.offers:staff", "bypass")), Applied::Done);
    let staff = UserChange { groups: Some(["staff".into()].into()), ..UserChange::default() };
    replica.apply(ChangeUser { user: user_id(1), change: staff }.into());
    assert_eq!(replica.apply(bypass(11)), Applied::Done);
}

#[test]
fn the_last_method_is_replaced_or_lost_but_not_removed() {
    let mut replica = with_session();
    let remove = |n: u64, device| own(n, RevokeDevice { device: device_id(device) }.into());
    assert_eq!(
        replica.apply(own(1, ReplaceCodes { user: user_id(1), device: codes_device(12) }.into())),
        Applied::Done
    );
    assert_eq!(replica.apply(remove(2, 1)), Applied::Done);
    assert_eq!(replica.apply(remove(3, 2)), refused(Refusal::LastMethod));
    assert_eq!(replica.apply(remove(4, 12)), Applied::Done, "codes are for emergencies");
    let lost = own(5, LoseDevice { device: device_id(2) }.into());
    assert_eq!((replica.apply(lost), devices(&replica)), (Applied::Done, vec![]));
    // She can still add another now, but no longer get in with the password alone.
    let begun = own(6, begin(NewMethod::Device(hotp_device(9)), &[]));
    assert_eq!(replica.apply(begun), Applied::Done);
    let login = portal_login(
        &replica.state,
        9,
        Proof::Exempt(watchword_core::login::attempt::Exemption::Unenrolled),
    );
    assert_eq!(replica.apply(Command::from(login)), Applied::Stale);
}

#[test]
fn somebody_without_a_method_gets_the_first_one_by_the_password_but_no_administrator_does() {
    let exempt = Proof::Exempt(watchword_core::login::attempt::Exemption::Unenrolled);
    let begun = || own(1, begin(NewMethod::Device(hotp_device(9)), &[]));
    let with_nothing = || {
        let mut replica = with_open_enrolment();
        assert_eq!(replica.apply(new_user(1, "alice", Vec::new())), Applied::Done);
        replica
    };
    let mut replica = with_nothing();
    // Nothing stands in for the second factor but this.
    let trusting = portal_login(&replica.state, 1, Proof::TrustedNetwork);
    assert_eq!(replica.apply(Command::from(trusting)), Applied::Stale);
    assert!(matches!(sign_in(&mut replica, 2, exempt), Verdict::Accepted(_)));
    let early = ReplaceCodes { user: user_id(1), device: codes_device(12) }.into();
    assert_eq!(replica.apply(own(9, early)), refused(Refusal::SecondFactorNeeded));
    assert_eq!(replica.apply(begun()), Applied::Done);
    assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
    // She has just shown it, and makes recovery codes at once.
    let codes = ReplaceCodes { user: user_id(1), device: codes_device(12) }.into();
    assert_eq!(replica.apply(own(2, codes)), Applied::Done);
    let administrator = || {
        let mut replica = with_nothing();
        replica.apply(make_auditor());
        replica
    };
    let mut replica = administrator();
    assert!(matches!(sign_in(&mut replica, 2, exempt), Verdict::Accepted(_)));
    assert_eq!(replica.apply(begun()), refused(Refusal::SecondFactorNeeded));
    // The session shows none of what her role allows.
    let actor = Actor::Session { user: user_id(1), session: access_id(SESSION) };
    let see = watchword_core::access::permission::Permission::SeeUsers;
    assert_eq!(replica.state.check_some(&actor, see), Err(Refusal::NotPermitted(see)));
    // The code of an invitation is enough. It works once, and only at the portal.
    let mut replica = administrator();
    replica.apply(invite(7));
    let without = portal_login(&replica.state, 29, exempt);
    assert_eq!(replica.apply(Command::from(without)), Applied::Stale);
    let invited = Proof::Invited { code: [7; 32] };
    let elsewhere = conclude(30, Finding::proven(FirstProof::Signed, invited));
    assert_eq!(replica.verdict(elsewhere), Verdict::Refused(Reason::PasscodeUsed));
    assert_eq!(sign_in(&mut replica, 3, invited), Verdict::Accepted(Acceptance::Invited));
    assert_eq!(replica.apply(begun()), Applied::Done);
    assert_eq!(sign_in(&mut replica, 4, invited), Verdict::Refused(Reason::PasscodeUsed));
}

#[test]
fn who_did_not_make_a_change_objects_once_and_everything_of_the_thief_ends() {
    let mut replica = with_session();
    replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), &[1])));
    assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
    let (notice, told) = replica.state.notices().unsent().next().expect("she is told");
    assert_eq!(told.user, user_id(1));
    replica.apply(NoteNotified { notice }.into());
    assert_eq!(replica.state.notices().unsent().count(), 0);
    assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
    assert_eq!(devices(&replica), [2]);
    let is_blocked = |user: &User| user.block.as_ref().is_some_and(|block| block.until.is_none());
    assert!(replica.state.user(user_id(1)).is_some_and(|user| is_blocked(user)));
    let begun = own(2, begin(NewMethod::Device(hotp_device(10)), &[]));
    assert_eq!(replica.apply(begun), refused(Refusal::AccessUnknown));
    assert_eq!(replica.apply(DisputeChange { notice }.into()), refused(Refusal::NoticeUnknown));
}

#[test]
fn a_passkey_counts_its_signatures() {
    let mut replica = with_session();
    let passkey = Passkey {
        credential: [1; 16].into(),
        public_key: [2; 77].into(),
        counter: 4,
        transports: ["usb".into()].into(),
        traits: None,
    };
    let device = NewDevice { kind: Kind::Passkey(Box::new(passkey)), ..totp_device(9) };
    assert_eq!(replica.apply(own(1, begin(NewMethod::Device(device), &[]))), Applied::Done);
    let signs = |counter| Proof::Passkey { device: device_id(9), counter };
    let finding = Finding::proven(FirstProof::Signed, signs(5));
    let tried = replica.verdict(LoginClaim { finding, ..tries(5, 9, 0) });
    assert_eq!(tried, Verdict::Accepted(Acceptance::Passkey(device_id(9))));
    let copy = portal_login(&replica.state, 6, signs(5));
    assert_eq!(replica.verdict(copy), Verdict::Refused(Reason::CounterFell));
    let next = portal_login(&replica.state, 7, signs(6));
    assert!(matches!(replica.verdict(next), Verdict::Accepted(_)));
}

#[test]
fn a_token_from_stock_goes_to_whoever_shows_its_passcode_first() {
    let mut replica = with_session();
    let stock = AddDevice { user: None, device: numbered(20, "23087") }.into();
    assert_eq!(replica.apply(stock), Applied::Done);
    let begun = own(1, begin(NewMethod::Stock(device_id(20)), &[]));
    assert_eq!(replica.apply(begun), Applied::Done);
    assert_eq!(replica.apply(new_user(2, "bob", Vec::new())), Applied::Done);
    let assign = |user| AssignDevice { device: device_id(20), user }.into();
    assert_eq!(replica.apply(assign(Some(user_id(2)))), Applied::Done);
    let late = replica.verdict(tries(5, 20, 3));
    assert_eq!(late, Verdict::Refused(Reason::DeviceRevoked));
    assert_eq!(replica.apply(assign(None)), Applied::Done);
    // Bob may have used passcodes meanwhile, so she begins again.
    assert_eq!(replica.verdict(tries(6, 20, 3)), Verdict::Refused(Reason::DeviceRevoked));
    replica.apply(own(2, begin(NewMethod::Stock(device_id(20)), &[])));
    assert!(matches!(replica.verdict(tries(7, 20, 3)), Verdict::Accepted(_)));
    assert_eq!(devices(&replica), [1, 2, 20]);
    // When she replaces it, the company still has it.
    replica.apply(own(3, begin(NewMethod::Device(hotp_device(9)), &[20])));
    assert!(matches!(replica.verdict(tries(8, 9, 0)), Verdict::Accepted(_)));
    assert_eq!(replica.state.device(device_id(20)).map(|token| token.user), Some(None));
}

#[test]
fn a_telephone_is_tried_by_a_text_to_it() {
    assert_eq!(devices(&with_proved_phone()), [1, 2, 10]);
}

/// Alice, who has proved a phone (device 10) in the portal.
pub(crate) fn with_proved_phone() -> Replica {
    let mut replica = with_session();
    let phone = NewMethod::Device(phone_device(10, Contact::Text));
    assert_eq!(replica.apply(own(1, begin(phone, &[]))), Applied::Done);
    let login = crate::login::challenge::texted(3, 3);
    let asker = Asker::Trial(EnrolmentId([10; 16]));
    let unanswered = LoginClaim { asker, ..login.unanswered };
    let login = StartChallenge { first: FirstProof::Signed, unanswered, ..login };
    let Applied::Opened(opened) = replica.apply(Command::StartChallenge(login)) else {
        panic!("nobody is texted");
    };
    let finding = Finding::proven(FirstProof::Signed, Proof::Texted { passcode: [3; 16] });
    let challenge =
        watchword_core::login::challenge::ChallengeRef { id: opened.id, expires: opened.expires };
    let typed = LoginClaim { asker, challenge: Some(challenge), ..conclude(9, finding) };
    let verdict = replica.verdict(typed);
    assert_eq!(verdict, Verdict::Accepted(Acceptance::Texted(device_id(10))));
    replica
}

#[test]
fn who_was_blocked_after_the_login_gets_no_session() {
    let mut replica = Replica::with_alice();
    let second = Proof::Passcode { device: device_id(1), moving_factor: 0 };
    let login = portal_login(&replica.state, 1, second);
    let decision = replica.decide(login);
    assert!(matches!(decision.verdict, Verdict::Accepted(_)));
    let (reason, by) = ("stolen".into(), "test".into());
    let block = BlockUser { user: user_id(1), reason, by, for_ms: None }.into();
    assert_eq!(replica.apply(block), Applied::Done);
    assert_eq!(replica.apply(open_session(decision.attempt)), refused(Refusal::SignInUnknown));
}

#[test]
fn the_code_of_an_app_that_was_given_up_connects_none() {
    let mut replica = with_session();
    assert_eq!(replica.apply(own(1, begin(NewMethod::App([7; 32]), &[]))), Applied::Done);
    let enrolment = EnrolmentId([7; 16]);
    assert_eq!(replica.apply(own(2, CancelEnrolment { enrolment }.into())), Applied::Done);
    assert_eq!(replica.apply(activate(7, 9)), refused(Refusal::ActivationUnknown));
    assert_eq!(devices(&replica), [1, 2]);
}

#[test]
fn nobody_signs_in_by_a_code_that_they_have_made_themselves() {
    let mut replica = with_session();
    assert_eq!(replica.apply(own(1, begin(NewMethod::App([7; 32]), &[]))), Applied::Done);
    let login = portal_login(&replica.state, 2, Proof::Invited { code: [7; 32] });
    assert_eq!(replica.verdict(login), Verdict::Refused(Reason::PasscodeUsed));
}

#[test]
fn after_an_objection_the_thief_connects_no_app() {
    let mut replica = with_session();
    replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), &[])));
    assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
    assert_eq!(replica.apply(own(2, begin(NewMethod::App([7; 32]), &[]))), Applied::Done);
    let (notice, _) = replica.state.notices().unsent().next().expect("she is told");
    assert_eq!(replica.apply(DisputeChange { notice }.into()), Applied::Done);
    assert_eq!(replica.apply(activate(7, 10)), refused(Refusal::ActivationUnknown));
    assert_eq!(devices(&replica), [1, 2]);
}

#[test]
fn a_method_of_a_session_that_was_ended_never_counts() {
    let mut replica = with_session();
    assert_eq!(replica.apply(own(1, begin(NewMethod::App([7; 32]), &[]))), Applied::Done);
    assert_eq!(replica.apply(activate(7, 9)), Applied::Done);
    let (asker, first) = (Asker::Trial(EnrolmentId([7; 16])), FirstProof::Signed);
    let asked = ChallengeMethod::App { number: None };
    let login = open(3, 3);
    let unanswered = LoginClaim { asker, ..login.unanswered };
    let opened = StartChallenge { first, asked, unanswered, ..login }.into();
    assert!(matches!(replica.apply(opened), Applied::Opened(_)));
    // She sees a strange session, and ends it. The thief's phone still shows the question.
    assert_eq!(replica.apply(EndSessions { user: user_id(1) }.into()), Applied::Done);
    let answer = ChallengeReport::Approved(Approval { device: device_id(9), pin: None });
    replica.apply(AnswerChallenge { challenge: ChallengeId([3; 16]), answer, sms: None }.into());
    assert_eq!(devices(&replica), [1, 2]);
}

#[test]
fn by_default_a_session_of_the_password_alone_adds_no_method_of_any_kind() {
    let mut replica = Replica::default();
    assert_eq!(replica.apply(new_user(1, "alice", Vec::new())), Applied::Done);
    let exempt = Proof::Exempt(watchword_core::login::attempt::Exemption::Unenrolled);
    let login = portal_login(&replica.state, 1, exempt);
    assert_eq!(replica.apply(Command::from(login)), Applied::Stale);

    edit_portal(&mut replica, |policy| policy.second_factor = SecondFactor::None);
    assert!(matches!(sign_in(&mut replica, 2, Proof::NotDemanded), Verdict::Accepted(_)));
    let changes = [
        begin(NewMethod::App([7; 32]), &[]),
        begin(NewMethod::Device(hotp_device(9)), &[]),
        begin(NewMethod::Device(passkey_device(10)), &[]),
        begin(NewMethod::Stock(device_id(11)), &[]),
        ReplaceCodes { user: user_id(1), device: codes_device(12) }.into(),
    ];
    for (n, change) in (1..).zip(changes) {
        assert_eq!(replica.apply(own(n, change)), refused(Refusal::SecondFactorNeeded), "{n}");
    }
}

#[test]
fn by_default_the_app_takes_no_invitation_of_a_user_with_a_password() {
    for (level, applied) in [(5, Applied::Done), (6, refused(Refusal::ActivationUnknown))] {
        let mut replica = Replica::with_alice_at(level);
        assert_eq!(replica.apply(invite(7)), Applied::Done);
        assert_eq!(replica.apply(activate(7, 9)), applied);
    }
}

#[test]
fn who_has_only_the_password_adds_nothing_once_there_is_a_method() {
    let exempt = Proof::Exempt(watchword_core::login::attempt::Exemption::Unenrolled);
    let mut replica = with_open_enrolment();
    assert_eq!(replica.apply(new_user(1, "alice", Vec::new())), Applied::Done);
    // Somebody else, who knows the password.
    assert!(matches!(sign_in(&mut replica, 2, exempt), Verdict::Accepted(_)));
    let begun = own(1, begin(NewMethod::Device(hotp_device(9)), &[]));
    assert_eq!(replica.apply(begun), Applied::Done);
    // The help desk gives Alice her token.
    let token = AddDevice { user: Some(user_id(1)), device: hotp_device(1) }.into();
    assert_eq!(replica.apply(token), Applied::Done);
    assert_eq!(replica.verdict(tries(5, 9, 3)), Verdict::Refused(Reason::DeviceRevoked));
    assert_eq!(devices(&replica), [1]);
}

#[test]
fn an_invitation_stops_somebody_who_has_signed_in_by_the_password_before() {
    let exempt = Proof::Exempt(watchword_core::login::attempt::Exemption::Unenrolled);
    let mut replica = with_open_enrolment();
    assert_eq!(replica.apply(new_user(1, "alice", Vec::new())), Applied::Done);
    assert!(matches!(sign_in(&mut replica, 2, exempt), Verdict::Accepted(_)));
    let begun = |n, device| own(n, begin(NewMethod::Device(hotp_device(device)), &[]));
    assert_eq!(replica.apply(begun(1, 9)), Applied::Done);
    assert_eq!(replica.apply(invite(7)), Applied::Done);
    assert_eq!(replica.verdict(tries(5, 9, 3)), Verdict::Refused(Reason::DeviceRevoked));
    assert_eq!(replica.apply(begun(2, 10)), refused(Refusal::SecondFactorNeeded));
}

#[test]
fn a_method_that_is_replaced_takes_the_other_sessions_with_it() {
    for (replaces, stays) in [(&[][..], true), (&[1], false)] {
        let mut replica = with_session();
        // Somebody else has her token, and has signed in with it.
        let second = Proof::Passcode { device: device_id(1), moving_factor: 1 };
        let attempt = replica.decide(portal_login(&replica.state, 2, second)).attempt;
        let Command::OpenSession(hers) = open_session(attempt) else { panic!("a session") };
        let other = OpenSession { id: access_id(51), digest: [51; 32], ..hers };
        assert_eq!(replica.apply(Command::OpenSession(other)), Applied::Done);
        replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), replaces)));
        assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
        let may_change = |session| replica.state.may_change_methods(user_id(1), access_id(session));
        assert_eq!((may_change(SESSION), may_change(51)), (true, stays));
    }
}

#[test]
fn the_old_phone_ends_when_the_invited_one_is_there() {
    let instead = |digest, old| {
        InviteApp {
            digest: [digest; 32],
            user: user_id(1),
            by: "desk".into(),
            for_ms: 600_000,
            replaces: Some(device_id(old)),
            chooses_password: false,
            seed: None,
            email: None,
        }
        .into()
    };
    let mut replica = with_session();
    replica.allow_code_alone();
    assert_eq!(replica.apply(new_user(2, "bob", vec![hotp_device(5)])), Applied::Done);
    assert_eq!(replica.apply(instead(7, 5)), refused(Refusal::DeviceUnknown));
    // An invitation that has lapsed replaces nothing. One that is sent again does.
    assert_eq!(replica.apply(instead(5, 2)), Applied::Done);
    replica.now += 600_000;
    assert_eq!(replica.apply(invite(6)), Applied::Done);
    assert_eq!(replica.apply(activate(6, 9)), Applied::Done);
    assert_eq!(replica.apply(instead(7, 9)), Applied::Done);
    assert_eq!(replica.apply(invite(8)), Applied::Done);
    assert_eq!(devices(&replica), [1, 2, 9]);
    replica.state = State::decode(&replica.state.encode().expect("encoded")).expect("decoded");
    assert_eq!(replica.apply(activate(8, 10)), Applied::Done);
    assert_eq!(devices(&replica), [1, 2, 10]);
    assert_eq!(
        replica.apply(own(1, EndSessions { user: user_id(1) }.into())),
        refused(Refusal::AccessUnknown)
    );
}

#[test]
fn a_withdrawn_invitation_enrols_nothing_and_replaces_nothing() {
    let (user, by, old) = (user_id(1), "desk".into(), device_id(2));
    let mut replica = with_session();
    replica.allow_code_alone();
    let instead = InviteApp {
        digest: [5; 32],
        user,
        by,
        for_ms: 600_000,
        replaces: Some(old),
        chooses_password: false,
        seed: None,
        email: None,
    }
    .into();
    assert_eq!(replica.apply(instead), Applied::Done);
    let of_nobody = WithdrawInvitation { user: user_id(9) }.into();
    assert_eq!(replica.apply(of_nobody), refused(Refusal::UserUnknown));
    assert_eq!(replica.apply(WithdrawInvitation { user }.into()), Applied::Done);
    assert_eq!(replica.apply(activate(5, 9)), refused(Refusal::ActivationUnknown));
    assert_eq!(replica.apply(invite(6)), Applied::Done);
    assert_eq!(replica.apply(activate(6, 9)), Applied::Done);
    assert_eq!(devices(&replica), [1, 2, 9]);
}

#[test]
fn a_replaced_token_that_is_somebody_elses_by_now_stays() {
    let mut replica = with_session();
    let token = AddDevice { user: Some(user_id(1)), device: numbered(20, "23087") }.into();
    assert_eq!(replica.apply(token), Applied::Done);
    let begun = own(1, begin(NewMethod::Device(hotp_device(9)), &[20]));
    assert_eq!(replica.apply(begun), Applied::Done);
    assert_eq!(replica.apply(new_user(2, "bob", Vec::new())), Applied::Done);
    for user in [None, Some(user_id(2))] {
        let assign = AssignDevice { device: device_id(20), user }.into();
        assert_eq!(replica.apply(assign), Applied::Done);
    }
    assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
    let owner = replica.state.device(device_id(20)).and_then(|token| token.user);
    assert_eq!(owner, Some(user_id(2)));
}

#[test]
fn a_token_that_was_removed_from_stock_does_not_come_back() {
    let mut replica = with_session();
    let stock = AddDevice { user: None, device: numbered(20, "23087") }.into();
    assert_eq!(replica.apply(stock), Applied::Done);
    let begun = own(1, begin(NewMethod::Stock(device_id(20)), &[]));
    assert_eq!(replica.apply(begun), Applied::Done);
    assert_eq!(replica.apply(RevokeDevice { device: device_id(20) }.into()), Applied::Done);
    assert_eq!(replica.verdict(tries(5, 20, 3)), Verdict::Refused(Reason::DeviceRevoked));
}

#[test]
fn she_is_told_of_a_change_that_names_a_version() {
    let mut replica = with_session();
    let change = UserChange { pin: Some(Some(new_pin())), ..UserChange::default() };
    let command = ChangeUser { user: user_id(1), change }.into();
    let seen = RecordVersion::user(&replica.state, user_id(1));
    let guarded = IfUnchanged { seen, command: Box::new(command) }.into();
    assert_eq!(replica.apply(own(1, guarded)), Applied::Done);
    assert_eq!(replica.state.notices().unsent().count(), 1);
}

#[test]
fn new_codes_end_the_earlier_ones_in_the_same_entry() {
    let mut replica = with_session();
    for (n, sheet) in [(1, 12), (2, 13)] {
        let renewal = ReplaceCodes { user: user_id(1), device: codes_device(sheet) }.into();
        assert_eq!(replica.apply(own(n, renewal)), Applied::Done);
        assert_eq!(devices(&replica), [1, 2, sheet]);
    }
    let token = ReplaceCodes { user: user_id(1), device: hotp_device(14) }.into();
    assert_eq!(replica.apply(token), refused(Refusal::DeviceMalformed));
}

#[test]
fn a_cluster_with_nodes_of_the_first_release_takes_no_setting_that_they_lack() {
    let mut replica = Replica::at_level(1);
    for key in ["portal.name", "portal.open:staff", "notify.pin.de", "history.days"] {
        let unknown = Refusal::Setting(SettingError::Unknown(key.into()));
        assert_eq!(replica.apply(set(key, "1")), refused(unknown));
    }
    assert_eq!(replica.apply(set("prompt.pin.de", "PIN:")), Applied::Done);
    let passkeys = put_client(5, "vpn", "192.0.2.0/24", only(Factor::Passkey));
    assert_eq!(Command::from(AddClient(passkeys)).feature_level(), 2);
}

#[test]
fn the_switches_of_the_portal_hold_in_the_entry_that_decides() {
    let mut replica = with_session();
    replica.allow_code_alone();
    replica.apply(set("portal.apps_max", "1"));
    assert_eq!(replica.apply(own(1, begin(NewMethod::App([6; 32]), &[]))), Applied::Done);
    replica.apply(activate(6, 8));
    assert!(replica.state.app(device_id(8)).is_some());
    replica.apply(invite(7));
    replica.apply(activate(7, 9));
    assert!(replica.state.app(device_id(8)).is_none(), "another app has taken its place");
    let app = |n, replaces| own(n, begin(NewMethod::App([5; 32]), replaces));
    assert_eq!(replica.apply(app(2, &[])), refused(Refusal::TooManyApps));
    assert_eq!(replica.apply(app(3, &[9])), Applied::Done);

    let bypass = |n| {
        let (user, reason, by) = (user_id(1), "phone at home".into(), "alice".into());
        own(n, GrantBypass { user, reason, by, for_ms: 3_600_000 }.into())
    };
    replica.apply(set("portal.offers", "bypass"));
    assert_eq!(replica.apply(bypass(4)), refused(Refusal::NotOffered));
    replica.apply(set("portal.bypass_minutes_max", "60"));
    assert_eq!(replica.apply(bypass(5)), Applied::Done);
    replica.apply(set("portal.open", "0"));
    assert_eq!(replica.apply(bypass(6)), refused(Refusal::PortalClosed));

    let mut replica = Replica::with_alice();
    replica.apply(set("portal.session_minutes", "15"));
    sign_in(&mut replica, 1, Proof::Passcode { device: device_id(1), moving_factor: 0 });
    replica.now += 15 * 60_000;
    assert_eq!(replica.apply(app(7, &[])), refused(Refusal::AccessUnknown));
}

#[test]
fn the_link_in_a_notice_ends_after_a_week_though_nothing_else_happens() {
    let mut replica = with_session();
    replica.apply(own(1, RevokeDevice { device: device_id(2) }.into()));
    let (notice, _) = replica.state.notices().unsent().next().expect("she is told");
    replica.now += NOTICE_MS;
    assert_eq!(replica.apply(DisputeChange { notice }.into()), refused(Refusal::NoticeUnknown));
}

#[test]
fn a_login_that_was_not_hers_blocks_her_as_a_fraud_in_the_app_does() {
    let mut replica = with_session();
    let disown = |n, user| {
        let (user, session, reason) = (user_id(user), access_id(SESSION), "login 0".into());
        own(n, DisownLogin { user, session, reason }.into())
    };
    let is_blocked = |it: &Replica| it.state.user(user_id(1)).expect("alice").block.is_some();
    assert_eq!(replica.apply(disown(1, 2)), refused(Refusal::NoChange));
    assert_eq!((replica.apply(disown(2, 1)), is_blocked(&replica)), (Applied::Done, false));
    replica.apply(set("fraud.block_days", "1"));
    assert_eq!((replica.apply(disown(3, 1)), is_blocked(&replica)), (Applied::Done, true));
}

#[test]
fn what_a_thief_has_begun_ends_when_an_administrator_steps_in() {
    let change = UserChange { password: Some(None), ..UserChange::default() };
    for command in [
        ChangeUser { user: user_id(1), change }.into(),
        RevokeDevice { device: device_id(1) }.into(),
        make_auditor(),
    ] {
        let mut replica = with_session();
        replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), &[])));
        let (actor, request) = (Actor::Local { node: 1, name: "root".into() }, request_id(2_000));
        let change = Change {
            request,
            since: 0,
            actor,
            from: "".into(),
            command: Box::new(command.clone()),
            origin: Default::default(),
            file: None,
            job: None,
            ticket: None,
        };
        assert_eq!(replica.apply(Command::Change(change)), Applied::Done);
        let verdict = replica.verdict(tries(5, 9, 0));
        assert_eq!(verdict, Verdict::Refused(Reason::DeviceRevoked), "{command:?}");
    }
}

#[test]
fn the_passcode_of_an_app_never_passes_for_an_approval() {
    let mut replica = Replica::with_alice();
    replica.allow_code_alone();
    let remembering = Some(RememberRule { scope: Scope::User, for_ms: 60_000 });
    let client = |id, name: &str, policy| {
        EditClient(PutClient { id, name: name.into(), policy, ..put_program(0) }).into()
    };
    for command in [
        invite(7),
        activate(7, 9),
        GiveAppKey { device: device_id(9), key: Sealed::new(b"sealed") }.into(),
        make_auditor(),
        client(CONSOLE, "console", only(Factor::App)),
        client(PORTAL, "portal", ClientPolicy { remembering, ..only(Factor::Totp) }),
    ] {
        assert_eq!(replica.apply(command), Applied::Done);
    }
    let second = Proof::Passcode { device: device_id(9), moving_factor: replica.step() };
    let client_revision = replica.index();
    let login = LoginClaim { client_revision, ..portal_login(&replica.state, 1, second) };
    let attempt = replica.decide(login).attempt;
    assert_eq!(replica.apply(open_session(attempt)), Applied::Done);
    let (state, wants_app) = (&replica.state, ClientPolicy { remembering, ..only(Factor::App) });
    assert!(!state.may_change_methods(user_id(1), access_id(SESSION)));
    assert!(!remembers(state, state.time(), &wants_app, user_id(1), client_id(1), None));
}

#[test]
fn an_invitation_opens_the_portal_until_the_first_method_is_there() {
    let mut replica = Replica::default();
    replica.allow_code_alone();
    assert_eq!(replica.apply(new_user(1, "alice", Vec::new())), Applied::Done);
    replica.apply(invite(7));
    let (invited, accepted) =
        (Proof::Invited { code: [7; 32] }, Verdict::Accepted(Acceptance::Invited));
    // She is interrupted, and opens the link again.
    assert_eq!(replica.verdict(portal_login(&replica.state, 1, invited)), accepted);
    assert_eq!(sign_in(&mut replica, 2, invited), accepted);
    replica.apply(own(1, begin(NewMethod::Device(hotp_device(9)), &[])));
    assert!(matches!(replica.verdict(tries(5, 9, 3)), Verdict::Accepted(_)));
    assert_eq!(sign_in(&mut replica, 6, invited), Verdict::Refused(Reason::PasscodeUsed));
    assert_eq!(replica.apply(activate(7, 10)), refused(Refusal::ActivationUnknown));
}

#[test]
fn a_bypass_that_users_give_themselves_does_not_replace_a_passkey() {
    let mut replica = with_session();
    assert_eq!(replica.apply(set("portal.offers", "bypass")), Applied::Done);
    let (user, reason, by) = (user_id(1), "forgot".into(), "alice".into());
    let bypass = GrantBypass { user, reason, by, for_ms: 60_000 };
    assert_eq!(replica.apply(own(1, bypass.into())), Applied::Done);
    let (state, alice) = (&replica.state, replica.state.user(user).expect("alice"));
    let counts = |factor| state.bypass_under(&only(factor), alice, state.time()).is_some();
    assert_eq!([Factor::Totp, Factor::Passkey].map(counts), [true, false]);
}
