//! Passkeys as they come: on other pages, without a PIN of their own, and with counters that fall.

use watchword_admin::{ActorContext, Admin};
use watchword_api::{
    self as api, DryRun, EnrolmentAnswer, EnrolmentSpec, EnrolmentStep, LoginState, LoginStep,
    LoginView, PasskeySignature, SettingsEdit, SignIn,
};
use watchword_radius::attribute::AttributeType;

use crate::harness::passkey::{PAGE, TOUCHED, VERIFIED, created, sign};
use crate::harness::{Accepted, Outcome as _, Question, Rejected, Scene, flow, minutes, text};

const PASSWORD: &str = "correct horse";
const PIN: &str = "8302";
/// Flags of a passkey that has a copy elsewhere.
pub(crate) const SYNCED: u8 = VERIFIED | 8 | 16;

fn signature(login: &LoginView, origin: &str, flags: u8, counter: u32) -> PasskeySignature {
    sign(&login.passkey.as_ref().expect("a passkey is asked for").challenge, origin, flags, counter)
}

pub(crate) fn with_password() -> SignIn {
    SignIn { username: "jo".into(), password: text(PASSWORD), portal: true, ..SignIn::default() }
}

/// Adds Jo, who enrols a key and tries it. Its counter is 6 then.
pub(crate) async fn enrol(at: &Scene) {
    at.set("app.url", PAGE).await;
    at.user("jo").with_password(PASSWORD).await;
    enrol_key(at, with_password()).await;
}

/// The same for an existing user, who enters the portal with `sign_in`.
pub(crate) async fn enrol_key(at: &Scene, sign_in: SignIn) {
    if sign_in.passcode.is_none() {
        at.open_enrolment().await;
    }
    let enrol = async |admin: Admin| {
        let session = admin.call(api::CreateSession { body: sign_in }).await?;
        let actor = admin.holder(&session.secret.expect("a session")).await?.expect("its holder");
        let jo = admin.with_context(ActorContext::new(actor, "", None));
        let passkey = Some(created(&jo.call(api::ShowPasskeyOptions {}).await?.challenge));
        let body = EnrolmentSpec { kind: "passkey".into(), passkey, ..Default::default() };
        let begun = jo.call(api::BeginEnrolment { body }).await?;
        let trial = begun.login.expect("a trial");
        let passkey = Some(signature(&trial, PAGE, TOUCHED, 6));
        let body = EnrolmentAnswer { login: trial.id, answer: None, passkey };
        jo.call(api::AnswerEnrolment { id: begun.id, body }).await
    };
    assert_eq!(at.admin(enrol).await.done().next, EnrolmentStep::Done);
}

async fn begin(at: &Scene) -> LoginView {
    at.perform(api::CreateSession { body: with_password() }).await.done().login
}

async fn answer(at: &Scene, login: &LoginView, step: SignIn) -> LoginView {
    let body = SignIn { login: login.id.clone(), portal: true, ..step };
    at.perform(api::CreateSession { body }).await.done().login
}

async fn sign_in(at: &Scene, origin: &str, flags: u8, counter: u32) -> LoginView {
    let login = begin(at).await;
    let passkey = Some(signature(&login, origin, flags, counter));
    answer(at, &login, SignIn { passkey, ..SignIn::default() }).await
}

#[test]
fn a_passkey_works_only_on_pages_that_we_serve() {
    flow(async |at| {
        enrol(&at).await;
        let console = "https://admin.mfa.example.org:9443";
        for origin in ["https://wiki.mfa.example.org:444", "https://mfa.example.org:444", console] {
            assert_eq!(sign_in(&at, origin, VERIFIED, 7).await.status, LoginState::Refused);
        }
        at.set("passkey.origins", console).await;
        assert_eq!(begin(&at).await.passkey.expect("a request").origins, [PAGE, console]);
        assert_eq!(sign_in(&at, console, VERIFIED, 7).await.status, LoginState::Accepted);
        let changes = [("passkey.origins".to_owned(), text("https://console.example.org"))].into();
        let body = SettingsEdit { changes, if_revision: None };
        let said = at.perform(api::EditSettings { query: DryRun::default(), body }).await.refused();
        assert!(said.contains("https://admin.mfa.example.org"), "{said}");
    });
}

#[test]
fn a_key_that_has_not_verified_its_user_is_followed_by_our_pin() {
    flow(async |at| {
        enrol(&at).await;
        assert!(!begin(&at).await.passkey.expect("a request").verify_user);
        at.set_pin("jo", PIN).await.done();
        assert!(begin(&at).await.passkey.expect("a request").verify_user);
        assert_eq!(sign_in(&at, PAGE, VERIFIED, 7).await.status, LoginState::Accepted);
        let typed = |pin: &str| SignIn { passcode: text(pin), ..SignIn::default() };

        let asked = sign_in(&at, PAGE, TOUCHED, 8).await;
        assert_eq!(asked.asks, Some(LoginStep::PasskeyPin), "{asked:?}");
        assert_eq!(at.view("jo").await.passcode_failures, 0);
        assert_eq!(answer(&at, &asked, typed("9157")).await.status, LoginState::Refused);
        assert_eq!(at.last_reason().await, "wrong PIN");
        assert_eq!(at.view("jo").await.passcode_failures, 1);
        // One touch allows one guess.
        assert_eq!(answer(&at, &asked, typed(PIN)).await.status, LoginState::Refused);

        let asked = sign_in(&at, PAGE, TOUCHED, 9).await;
        assert_eq!(answer(&at, &asked, typed(PIN)).await.status, LoginState::Accepted);
        assert!(at.last_reason().await.starts_with("passkey "));
    });
}

#[test]
fn only_a_synced_passkey_may_count_backwards() {
    flow(async |at| {
        enrol(&at).await;
        assert_eq!(sign_in(&at, PAGE, VERIFIED, 0).await.status, LoginState::Refused);
        assert_eq!(at.last_reason().await, "the counter of the security key went back");
        for counter in [0, 0, 40, 3] {
            let status = sign_in(&at, PAGE, SYNCED, counter).await.status;
            assert_eq!(status, LoginState::Accepted, "{counter}");
        }
    });
}

#[test]
fn a_sign_in_waits_five_minutes_for_a_passkey_and_names_its_transports() {
    flow(async |at| {
        enrol(&at).await;
        for (waited, status) in [(4, LoginState::Accepted), (6, LoginState::Refused)] {
            let login = begin(&at).await;
            let asked = login.passkey.as_ref().expect("a request");
            assert_eq!(asked.transports[&asked.credentials[0]], ["nfc", "usb"]);
            at.pass(minutes(waited)).await;
            let passkey = Some(signature(&login, PAGE, SYNCED, 0));
            let answered = answer(&at, &login, SignIn { passkey, ..SignIn::default() }).await;
            assert_eq!(answered.status, status, "after {waited} minutes");
        }
    });
}

#[test]
fn a_vpn_tells_somebody_with_only_a_passkey_where_to_go_and_a_stranger_nothing() {
    flow(async |at| {
        enrol(&at).await;
        let vpn = at.client("vpn").await;
        let codes = at.add_codes("jo", 2).await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        let prompt = asked.prompt();
        assert!(prompt.starts_with("Your passkey does not work here."), "{prompt}");
        assert!(prompt.contains(PAGE.trim_start_matches("https://")), "{prompt}");
        let answer = Question::login("jo", &codes[0]).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);

        at.set("user.language", "de").await;
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        assert!(asked.prompt().starts_with("Ihr Passkey funktioniert hier nicht."));
        for name in ["jo", "nobody"] {
            let refused = vpn.ask(&Question::login(name, "a guess")).await;
            assert_eq!(refused.code, Rejected);
            assert_eq!(refused.first(AttributeType::REPLY_MESSAGE), None);
        }
    });
}
