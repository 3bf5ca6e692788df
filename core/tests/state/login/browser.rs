//! Remembered browsers, and passkeys that sign in alone: what they open, and what ends them.

use watchword_core::access::actor::Actor;
use watchword_core::client::{CONSOLE, ClientPolicy, FirstFactor, PORTAL, Source};
use watchword_core::command::{
    AddClient, AddDevice, BeginEnrolment, CorrectTime, DisownLogin, EditClient, EndSessions,
    ErasePerson, Finding, FirstProof, ForgetBrowsers, LoginClaim, LoseDevice, NewDevice, NewMethod,
    NewPassword, OpenSession, Proof, PutClient, Recover, RememberBrowser, RevokeDevice, StepUp,
};
use watchword_core::id::{BrowserId, ClientId};
use watchword_core::limits::{BROWSER_MS_MAX, DECISION_MS, USER_BROWSERS_MAX};
use watchword_core::login::attempt::{Acceptance, Asker, Reason, Verdict};
use watchword_core::sealed::Sealed;
use watchword_core::time::Timestamp;
use watchword_core::user::device::{Kind, Passkey};
use watchword_core::user::name::UserName;
use watchword_core::{Applied, Command, Refusal, State};

use crate::access::revocation::{block, edit, root};
use crate::common::*;

/// That of browser 1.
pub(crate) const DIGEST: [u8; 32] = [1; 32];
const BROWSER: Proof = Proof::Browser { digest: DIGEST };
const DAY: u64 = 86_400_000;

/// Alice has browser `n` remembered, in this session.
pub(crate) fn remember(n: u8, session: u8) -> Command {
    let (id, digest) = (BrowserId([n; 16]), [n; 32]);
    RememberBrowser { id, digest, user: user_id(1), session: access_id(session) }.into()
}

/// A passkey that does not count its signatures.
pub(crate) fn passkey_device(n: u8) -> NewDevice {
    let (credential, public_key) = ([1; 16].into(), [2; 77].into());
    let passkey =
        Passkey { credential, public_key, counter: 0, transports: [].into(), traits: None };
    NewDevice { kind: Kind::Passkey(Box::new(passkey)), ..totp_device(n) }
}

fn quick(days: u64) -> ClientPolicy {
    let usual = ClientPolicy::new(FirstFactor::local());
    ClientPolicy { passkey_alone: true, remember_browser_ms: days * DAY, ..usual }
}

fn with_policy(id: ClientId, name: &str, policy: ClientPolicy) -> Command {
    EditClient(PutClient { id, name: name.into(), policy, ..put_program(0) }).into()
}

fn portal(days: u64) -> Command {
    with_policy(PORTAL, "portal", quick(days))
}

/// Alice has signed in to the portal, in session 50, and has had browser 1 remembered for 30 days.
fn remembered() -> (Replica, Actor) {
    let mut replica = Replica::with_alice();
    replica.change(&root(), portal(30));
    replica.change(&root(), AddDevice { user: Some(user_id(1)), device: passkey_device(9) });
    let alice = replica.sign_in(PORTAL, 50);
    replica.change(&alice, remember(1, 50));
    assert!(counts(&replica.state));
    (replica, alice)
}

fn counts(state: &State) -> bool {
    state.remembers_browser((user_id(1), PORTAL), &DIGEST, state.time())
}

fn revision(replica: &Replica, user: u8) -> u64 {
    let user = replica.state.user(user_id(user)).expect("a user");
    user.password.as_ref().expect("a password").revision
}

/// A login of Alice with her password.
fn login(replica: &Replica, client: ClientId, second: Proof) -> LoginClaim {
    let first = FirstProof::Password { revision: revision(replica, 1) };
    let client_revision = replica.state.client(client).expect("a client").revision;
    let claim = conclude(replica.index(), Finding::proven(first, second));
    LoginClaim { asker: Asker::Client(client), client_revision, ..claim }
}

/// A login of Alice at the portal with her passkey alone, which answers question `n`.
fn passkey_alone(replica: &Replica, n: u8) -> LoginClaim {
    let first = FirstProof::Passkey { source: Source::Local, revision: revision(replica, 1) };
    let second = Proof::Passkey { device: device_id(9), counter: 0 };
    let (finding, challenge) = (Finding::proven(first, second), challenge(n, START + 60_000));
    LoginClaim { finding, challenge: Some(challenge), ..login(replica, PORTAL, second) }
}

/// Opens session `n` at the portal by a login that must be accepted.
fn session_after(replica: &mut Replica, claim: LoginClaim, n: u8) -> Actor {
    let (id, user, attempt) = (access_id(n), user_id(1), replica.decide(claim).attempt);
    let (digest, from, for_ms) = ([n; 32], "".into(), 3_600_000);
    let open =
        OpenSession { id, digest, user, attempt, from, for_ms, client: PORTAL, replaces: None };
    assert_eq!(replica.apply(open.into()), Applied::Done);
    Actor::Session { user, session: id }
}

fn try_change(replica: &mut Replica, actor: &Actor, command: impl Into<Command>) -> Applied {
    let change = replica.signed(actor, command);
    replica.apply(change)
}

#[test]
fn a_browser_stands_in_for_one_user_at_one_client_until_its_time_is_over() {
    let (mut replica, _) = remembered();
    replica.change(&root(), new_user(2, "bob", vec![hotp_device(3)]));
    replica.change(&root(), AddClient(PutClient { policy: quick(30), ..put_program(5) }));
    let first = FirstProof::Password { revision: revision(&replica, 2) };
    let (user, finding) = (Some(user_id(2)), Finding::proven(first, BROWSER));
    let usual = login(&replica, PORTAL, BROWSER);
    let again = Finding::proven(FirstProof::Signed, BROWSER);
    for claim in [
        LoginClaim { user, username: "bob".into(), finding, ..usual.clone() },
        login(&replica, client_id(5), BROWSER),
        login(&replica, CONSOLE, BROWSER),
        login(&replica, PORTAL, Proof::Browser { digest: [2; 32] }),
        // It is no password, and no second factor that is shown again.
        LoginClaim { finding: again, ..usual.clone() },
        LoginClaim { asker: Asker::StepUp(PORTAL), finding: again, ..usual },
    ] {
        assert_eq!(replica.apply(claim.clone().into()), Applied::Stale, "{claim:?}");
    }
    replica.now = START + 30 * DAY - 1;
    let last = login(&replica, PORTAL, BROWSER);
    assert_eq!(replica.verdict(last), Verdict::Accepted(Acceptance::Browser));
    replica.now += 1;
    let late = login(&replica, PORTAL, BROWSER);
    assert_eq!(replica.apply(late.into()), Applied::Stale, "a use does not extend its time");
}

#[test]
fn only_a_fresh_everyday_factor_has_a_browser_remembered() {
    let (mut replica, alice) = remembered();
    let refused = Applied::Refused(Refusal::BrowserNotRemembered);
    replica.change(&root(), AddDevice { user: Some(user_id(1)), device: codes_device(12) });
    for (n, second) in
        [(51, BROWSER), (52, Proof::Recovery { device: device_id(12), code: [1; 32] })]
    {
        let claim = login(&replica, PORTAL, second);
        let session = session_after(&mut replica, claim, n);
        assert_eq!(try_change(&mut replica, &session, remember(2, n)), refused, "{second:?}");
    }
    let at_console = replica.sign_in(CONSOLE, 53);
    assert_eq!(try_change(&mut replica, &at_console, remember(2, 53)), refused);
    assert_ne!(try_change(&mut replica, &root(), remember(2, 50)), Applied::Done);
    // One sign-in is good for one browser, and only at once.
    replica.change(&alice, remember(2, 50));
    assert_eq!(replica.state.remembered_browsers().iter().count(), 1);
    replica.now += DECISION_MS;
    assert_eq!(try_change(&mut replica, &alice, remember(3, 50)), refused);
}

#[test]
fn a_user_has_few_browsers_and_loses_the_one_that_was_idle_longest() {
    let (mut replica, _) = remembered();
    let most = u8::try_from(USER_BROWSERS_MAX).expect("they are few");
    for n in 2..=most + 1 {
        replica.now += 1_000;
        if n == most {
            let used = login(&replica, PORTAL, BROWSER);
            replica.decide(used);
        }
        // The counter of her token is the number of the attempt.
        let alice = replica.sign_in(PORTAL, 100 + n);
        replica.change(&alice, remember(n, 100 + n));
    }
    let kept: Vec<_> = replica.state.remembered_browsers().iter().map(|it| it.id.0[0]).collect();
    assert_eq!(kept, [1].into_iter().chain(3..=most + 1).collect::<Vec<_>>());
}

#[test]
fn a_remembered_browser_ends_for_good_when_somebody_else_may_have_it() {
    let (replica, alice) = remembered();
    let (user, session) = (user_id(1), access_id(50));
    let password = NewPassword::new(Sealed::new(b"another"));
    let forget = |browser| Command::from(ForgetBrowsers { user, browser });
    let endings: [(&Actor, Command); 13] = [
        (&root(), block(1)),
        (&root(), edit(1, |it| it.enabled = Some(false))),
        (&root(), edit(1, |it| it.password = Some(Some(password)))),
        // She has shown device 1, but a thief may have shown another.
        (&root(), RevokeDevice { device: device_id(2) }.into()),
        (&alice, LoseDevice { device: device_id(2) }.into()),
        (&alice, DisownLogin { user, session, reason: "login 0".into() }.into()),
        (&root(), EndSessions { user }.into()),
        (&root(), portal(29)),
        (&root(), portal(0)),
        (&root(), ErasePerson { user }.into()),
        (&root(), forget(None)),
        (&root(), forget(Some(BrowserId([1; 16])))),
        (&alice, forget(Some(BrowserId([1; 16])))),
    ];
    for (actor, ending) in endings {
        let mut replica = replica.clone();
        replica.change(actor, ending.clone());
        assert_eq!(replica.state.remembered_browsers().iter().count(), 0, "{ending:?}");
    }

    let mut replaced = replica.clone();
    let (method, replaces) = (NewMethod::Device(hotp_device(20)), vec![device_id(2)]);
    replaced.change(&alice, BeginEnrolment { user, session, method, replaces });
    assert!(counts(&replaced.state), "nothing is replaced yet");
    let second = Proof::Passcode { device: device_id(20), moving_factor: 0 };
    let trial = conclude(900, Finding::proven(FirstProof::Signed, second));
    let asker = Asker::Trial(watchword_core::id::EnrolmentId([20; 16]));
    let client_revision = replaced.state.client(PORTAL).expect("the portal").revision;
    replaced.decide(LoginClaim { asker, client_revision, ..trial });
    assert!(!counts(&replaced.state));
}

#[test]
fn a_remembered_browser_outlives_a_rename_and_a_snapshot_but_no_lost_entries_or_wrong_clock() {
    let (mut replica, _) = remembered();
    let name = UserName::canonical("alicia").expect("a name");
    replica.change(&root(), edit(1, |it| it.name = Some(name)));
    replica.change(&root(), portal(60));
    let copy = State::decode(&replica.state.encode().expect("it encodes")).expect("it decodes");
    assert!(counts(&copy));
    let until = copy.remembered_browsers().iter().next().map(|browser| browser.until);
    assert_eq!(until, Some(Timestamp(START + 30 * DAY)), "a longer time is for new ones");
    assert!(!counts(&restored_now(copy, replica.now)));
    assert_eq!(replica.apply(Recover { node: 1 }.into()), Applied::Done);
    assert!(!counts(&replica.state));

    let (mut replica, _) = remembered();
    replica.now = START + 10 * DAY;
    let ahead = replica.sign_in(PORTAL, 51);
    replica.change(&ahead, remember(2, 51));
    replica.now = START + 60_000;
    assert_eq!(replica.apply(CorrectTime.into()), Applied::Done);
    let kept: Vec<_> = replica.state.remembered_browsers().iter().map(|it| it.id.0[0]).collect();
    assert_eq!(kept, [1]);
}

#[test]
fn neither_a_browser_nor_a_passkey_alone_changes_a_method() {
    let (replica, _) = remembered();
    for claim in [login(&replica, PORTAL, BROWSER), passkey_alone(&replica, 1)] {
        let mut replica = replica.clone();
        let alice = session_after(&mut replica, claim, 51);
        let (user, session) = (user_id(1), access_id(51));
        let method = NewMethod::Device(hotp_device(20));
        let add = Command::from(BeginEnrolment { user, session, method, replaces: Vec::new() });
        for change in [add.clone(), LoseDevice { device: device_id(2) }.into()] {
            let refused = Applied::Refused(Refusal::SecondFactorNeeded);
            assert_eq!(try_change(&mut replica, &alice, change), refused);
        }
        let second = Proof::Passkey { device: device_id(9), counter: 0 };
        let (asker, finding) = (Asker::StepUp(PORTAL), Finding::proven(FirstProof::Signed, second));
        let again = LoginClaim { asker, finding, ..login(&replica, PORTAL, second) };
        let attempt = replica.decide(again).attempt;
        assert_eq!(replica.apply(StepUp { session, attempt }.into()), Applied::Done);
        replica.change(&alice, add);
    }
}

#[test]
fn only_a_passkey_that_answers_a_question_replaces_the_password_and_only_once() {
    let (mut replica, _) = remembered();
    let alone = passkey_alone(&replica, 1);
    let Finding::Proven { first, .. } = alone.finding else { panic!("a proof") };
    let token = Proof::Passcode { device: device_id(1), moving_factor: 3 };
    for claim in [
        LoginClaim { challenge: None, ..alone.clone() },
        LoginClaim { finding: Finding::proven(first, token), ..alone.clone() },
        LoginClaim { finding: Finding::proven(first, BROWSER), ..alone.clone() },
        LoginClaim { asker: Asker::Client(CONSOLE), client_revision: 0, ..alone.clone() },
    ] {
        assert_eq!(replica.apply(claim.clone().into()), Applied::Stale, "{claim:?}");
    }
    replica.decide(conclude(900, Finding::Failed(Reason::PasswordWrong)));
    assert_eq!(replica.verdict(alone), Verdict::Accepted(Acceptance::PasskeyAlone(device_id(9))));
    let alice = replica.state.user(user_id(1)).expect("alice");
    assert!(!alice.password_lockout.is_clear(), "it says nothing about who guesses her password");
    let again = passkey_alone(&replica, 1);
    assert_eq!(replica.verdict(again), Verdict::Refused(Reason::ChallengeAnswered));
}

#[test]
fn the_console_remembers_no_browser_and_nothing_is_allowed_before_the_upgrade() {
    let mut replica = Replica::with_alice();
    let console = |days| with_policy(CONSOLE, "console", quick(days));
    assert_eq!(replica.apply(console(1)), Applied::Refused(Refusal::ConsoleNeedsBoth));
    assert_eq!(replica.apply(console(0)), Applied::Done);
    let too_long = replica.apply(portal(BROWSER_MS_MAX / DAY + 1));
    assert!(matches!(too_long, Applied::Refused(Refusal::BrowserPolicyInvalid(_))), "{too_long:?}");
    let refused = Replica::with_alice_at(2).apply(portal(0));
    assert_eq!(refused, Applied::Refused(Refusal::FeatureDisabled(3)));
}
