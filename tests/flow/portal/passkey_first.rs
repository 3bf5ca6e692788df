//! Sign-ins that begin with a passkey: alone where the policy allows it, else with the password.

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use watchword_api::{
    self as api, BlockSpec, EarlySignature, LoginState, LoginStep, PasskeyResult, PasskeySignIn,
    PasskeySignedIn, SignIn, SignInSite, SignedIn,
};

use crate::harness::passkey::{PAGE, TOUCHED, VERIFIED, sign};
use crate::harness::{Outcome as _, Scene, flow, flow_of_three, minutes, text};
use crate::portal::passkey::{SYNCED, enrol, with_password};

/// Flags of a synced passkey that has not verified its user. No counter tells its signatures apart.
const UNVERIFIED: u8 = (SYNCED & !VERIFIED) | TOUCHED;

async fn allow(at: &Scene) {
    at.edit_client("portal", |it| it.passkey_alone = Some(true)).await.done();
}

/// Jo's key signs a new question of the portal's sign-in page.
async fn touch(at: &Scene, flags: u8) -> EarlySignature {
    let offer = at
        .perform(api::ShowPasskeyOffer { query: SignInSite { portal: true, application: None } })
        .await
        .done();
    let challenge = offer.passkey.expect("passkeys work").challenge;
    EarlySignature { question: offer.question, answer: sign(&challenge, PAGE, flags, 0) }
}

async fn send_to(at: &Scene, portal: bool, passkey: &EarlySignature) -> PasskeySignedIn {
    send_form(at, portal, passkey, "").await
}

/// Copies of one form have the same `key`.
async fn send_form(
    at: &Scene,
    portal: bool,
    passkey: &EarlySignature,
    key: &str,
) -> PasskeySignedIn {
    let id = HEXLOWER.decode(at.view("jo").await.id.as_bytes()).expect("an id");
    let (user_handle, passkey) = (BASE64URL_NOPAD.encode(&id), passkey.clone());
    let body = PasskeySignIn {
        portal,
        application: None,
        session: None,
        user_handle,
        passkey,
        key: key.to_owned(),
    };
    at.perform(api::SignInWithPasskey { body }).await.done()
}

pub(crate) async fn send(at: &Scene, passkey: &EarlySignature) -> PasskeyResult {
    send_to(at, true, passkey).await.result
}

async fn with(at: &Scene, passkey: &EarlySignature, step: SignIn) -> SignedIn {
    let body = SignIn { first_passkey: Some(passkey.clone()), ..step };
    at.perform(api::CreateSession { body }).await.done()
}

#[test]
fn a_passkey_alone_signs_in_once_at_whichever_node() {
    flow_of_three(async |at| {
        enrol(&at).await;
        allow(&at).await;
        at.settle().await;
        let entries = at.entries();
        let signed = touch(&at, SYNCED).await;
        for node in at.nodes() {
            touch(&node, SYNCED).await;
        }
        assert_eq!(at.entries(), entries, "a question is stored nowhere");
        let session = send_to(&at.node(1), true, &signed).await.session.expect("a session");
        assert!(at.last_reason().await.ends_with(" alone"));
        let secret = session.secret.expect("its secret");
        let account = at.perform_as(&secret, api::ShowAccount {}).await.done();
        assert_eq!((account.username.as_str(), account.may_change), ("jo", false));
        for node in at.nodes() {
            assert_eq!(send(&node, &signed).await, PasskeyResult::Expired);
        }
        let asked = with(&at, &signed, with_password()).await;
        assert_eq!(asked.login.status, LoginState::Open, "it is no second factor any more");
    });
}

#[test]
fn a_passkey_that_has_not_verified_its_user_needs_the_password() {
    flow(async |at| {
        enrol(&at).await;
        allow(&at).await;
        at.set_pin("jo", "8302").await.done();
        let signed = touch(&at, UNVERIFIED).await;
        assert_eq!(send(&at, &signed).await, PasskeyResult::Password);
        let asked = with(&at, &signed, with_password()).await.login;
        assert_eq!(asked.asks, Some(LoginStep::PasskeyPin));
        at.sign_in(SignIn {
            login: asked.id,
            passcode: text("8302"),
            portal: true,
            ..SignIn::default()
        })
        .await;
    });
}

#[test]
fn by_default_a_passkey_comes_first_and_the_password_follows() {
    flow(async |at| {
        enrol(&at).await;
        let signed = touch(&at, SYNCED).await;
        let step = send_to(&at, true, &signed).await;
        assert_eq!((step.result, step.username), (PasskeyResult::Password, text("jo")));
        for password in [None, text(""), text("wrong")] {
            let refused = with(&at, &signed, SignIn { password, ..with_password() }).await;
            assert_eq!(refused.login.status, LoginState::Refused);
        }
        let secret = with(&at, &signed, with_password()).await.secret.expect("a session");
        assert!(at.perform_as(&secret, api::ShowAccount {}).await.done().may_change);
        assert_eq!(with(&at, &signed, with_password()).await.login.status, LoginState::Open);
    });
}

#[test]
fn a_signature_counts_for_its_own_question_page_and_time() {
    flow(async |at| {
        enrol(&at).await;
        allow(&at).await;
        at.edit_client("console", |it| it.passkey_alone = Some(true)).await.done();
        let (signed, other) = (touch(&at, SYNCED).await, touch(&at, SYNCED).await);
        let attempts = at.attempts().await.len();
        assert_eq!(send_to(&at, false, &signed).await.result, PasskeyResult::Expired);
        // The end of a question is its last part.
        for question in [other.question, format!("{}0", signed.question), String::new()] {
            let changed = EarlySignature { question, ..signed.clone() };
            assert_eq!(send(&at, &changed).await, PasskeyResult::Expired);
        }
        let mut unknown = signed.clone();
        unknown.answer.credential = "AAAA".to_owned();
        assert_eq!(send(&at, &unknown).await, PasskeyResult::Unknown);
        at.pass(minutes(11)).await;
        assert_eq!(send(&at, &signed).await, PasskeyResult::Expired);
        assert_eq!(at.attempts().await.len(), attempts, "strangers cause no records");

        // The restored cluster does not know that this one was used.
        let (backup, signed) = (at.backup().await, touch(&at, SYNCED).await);
        assert_eq!(send(&at, &signed).await, PasskeyResult::Accepted);
        at.restore(backup).await;
        assert_eq!(send(&at, &signed).await, PasskeyResult::Expired);
    });
}

#[test]
fn a_passkey_alone_admits_nobody_whom_the_password_might_not() {
    flow(async |at| {
        enrol(&at).await;
        allow(&at).await;
        let result = async || send(&at, &touch(&at, SYNCED).await).await;
        at.edit_client("portal", |it| it.second_factor = text("app")).await.done();
        assert_eq!(result().await, PasskeyResult::Password);
        at.edit_client("portal", |it| it.second_factor = text("any")).await.done();
        // A RADIUS server says nothing about an account without its password.
        at.directory(|_, _| Some(Vec::new())).await;
        at.edit_client("portal", |it| it.first_factor = text("corp,local")).await.done();
        assert_eq!(result().await, PasskeyResult::Password);
        at.edit_client("portal", |it| it.first_factor = text("local,corp")).await.done();
        assert_eq!(result().await, PasskeyResult::Accepted);
        let body = BlockSpec { reason: "lost".into(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".into(), body }).await.done();
        assert_eq!(result().await, PasskeyResult::Refused);
        assert_eq!(at.last_reason().await, "user blocked");
    });
}

#[test]
fn only_a_copy_of_the_same_form_and_signature_gets_the_same_session() {
    flow(async |at| {
        enrol(&at).await;
        allow(&at).await;
        let secret = async |signed: &EarlySignature, key: &str| {
            send_form(&at, true, signed, key).await.session.and_then(|session| session.secret)
        };
        let signed = touch(&at, SYNCED).await;
        let first = secret(&signed, "form").await;
        assert!(first.is_some());
        assert_eq!(secret(&signed, "form").await, first);
        assert_eq!(secret(&signed, "another form").await, None);
        assert_eq!(secret(&touch(&at, UNVERIFIED).await, "form").await, None);
    });
}
