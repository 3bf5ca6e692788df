//! Local passwords that people change themselves: a temporary one in the sign-in, any in the portal.

use watchword_admin::AdminError;
use watchword_api::{
    self as api, AuditQuery, LoginState, LoginStep, OwnPasswordChange, PasswordRenewal, SignIn,
    SignedIn,
};

use crate::harness::chap::{question, response};
use crate::harness::{
    Accepted, Asked, Outcome as _, Pages, Rejected, Scene, User, flow, flow_of_three, minutes, text,
};

const OLD: &str = "correct horse";
const NEW: &str = "battery staple";

fn sign_in(password: &str, passcode: Option<String>) -> SignIn {
    let (username, password) = ("joan".to_owned(), text(password));
    SignIn { username, password, passcode, portal: true, ..SignIn::default() }
}

async fn begin(at: &Scene, password: &str, passcode: Option<String>) -> SignedIn {
    at.perform(api::CreateSession { body: sign_in(password, passcode) }).await.done()
}

async fn go_on(at: &Scene, login: &str, passcode: Option<String>) -> SignedIn {
    let body = SignIn { login: text(login), passcode, portal: true, ..SignIn::default() };
    at.perform(api::CreateSession { body }).await.done()
}

/// Sends a new password, and returns the id with which the sign-in goes on.
async fn renew(at: &Scene, login: &str, new: &str) -> Result<String, AdminError> {
    let body = PasswordRenewal {
        login: login.to_owned(),
        portal: true,
        application: None,
        password: text(new),
    };
    at.perform(api::RenewPassword { body }).await.map(|renewed| renewed.login)
}

/// The id of a sign-in that asks for `step`.
#[track_caller]
fn asks(signed_in: SignedIn, step: LoginStep) -> String {
    assert_eq!((signed_in.login.asks, signed_in.secret), (Some(step), None));
    signed_in.login.id.expect("it is open")
}

async fn make_temporary(at: &Scene) -> Result<bool, AdminError> {
    let edited = at.edit_user("joan", |it| {
        (it.password, it.password_temporary, it.mschap) = (text(OLD), Some(true), Some(true));
    });
    edited.await.map(|user| user.password_temporary)
}

/// Joan, who has a token and a temporary password.
async fn joan(at: &Scene) -> User {
    let joan = at.user("joan").with_password(OLD).with_hotp().await;
    assert!(make_temporary(at).await.done());
    joan
}

async fn changes_of_passwords(at: &Scene) -> usize {
    let changes = at.perform(api::ListChanges { query: AuditQuery::default() }).await.done();
    changes.items.iter().filter(|it| it.action == "user.password" && it.by == "joan").count()
}

#[test]
fn a_temporary_password_is_replaced_after_the_second_factor_at_any_node() {
    flow_of_three(async |at| {
        let (vpn, joan) = (at.client("vpn").await, joan(&at).await);
        assert_eq!(vpn.login("joan", &joan.both(0)).await, Rejected);
        assert_eq!(at.last_reason().await, "password must be changed");

        let login = asks(begin(&at, OLD, None).await, LoginStep::Passcode);
        let early = renew(&at, &login, NEW).await.refused();
        assert!(early.starts_with("sign-in") && early.ends_with("not found"), "{early}");
        let login = asks(go_on(&at, &login, Some(joan.passcode(0))).await, LoginStep::Password);
        let long = "long enough ".repeat(10);
        for (unfit, why) in [
            ("", "at least 10 characters"),
            ("too short", "at least 10 characters"),
            ("121212121212", "too simple"),
            ("I am Joan, hello", "too simple"),
            ("password123", "easy to guess"),
            ("Watchword2020!", "easy to guess"),
            (OLD, "used this password before"),
            (long.as_str(), "too long"),
            ("with a\nline break", "not allowed"),
        ] {
            let refusal = renew(&at, &login, unfit).await.refused();
            assert!(refusal.contains(why), "{unfit:?}: {refusal}");
        }
        asks(go_on(&at, &login, None).await, LoginStep::Password);

        let next = renew(&at.node(1), &login, NEW).await.done();
        assert_eq!(renew(&at.node(2), &login, NEW).await.done(), next, "a second click");
        let secret = go_on(&at, &next, None).await.secret.expect("a session");
        assert!(at.perform_as(&secret, api::ShowAccount {}).await.done().may_change);
        assert_eq!(changes_of_passwords(&at).await, 1);
        let mut results = at.attempts().await;
        results.retain(|one| !one.continued);
        assert_eq!(results.iter().map(|one| one.accepted).collect::<Vec<_>>(), [false, true]);

        // Another tab still has the form.
        renew(&at, &login, "yet another one").await.refused();
        assert_eq!(at.view("joan").await.password_failures, 1);
        assert_eq!(vpn.login("joan", &joan.both(1)).await, Rejected);
        assert_eq!(vpn.login("joan", &format!("{NEW},{}", joan.passcode(0))).await, Rejected);
        assert_eq!(vpn.login("joan", &format!("{NEW},{}", joan.passcode(1))).await, Accepted);
        assert_eq!(vpn.ask(&question("joan", &response("joan", NEW))).await.code, Asked);
    });
}

#[test]
fn a_stranger_learns_nothing_of_a_temporary_password() {
    flow(async |at| {
        joan(&at).await;
        let mut browser = at.browser(Pages::Portal);
        let of_joan = browser.send("/sign-in", "username=joan&password=a+guess").await;
        let of_nobody = browser.send("/sign-in", "username=nemo&password=a+guess").await;
        // Each form has a random value of its own.
        let same = |page: &str| {
            let lines = page.lines().filter(|line| !line.contains(r#"name="step""#));
            lines.collect::<String>().replace("nemo", "joan")
        };
        assert_eq!(same(&of_joan.text), same(&of_nobody.text));
        assert_eq!(at.view("joan").await.password_failures, 1);
    });
}

#[test]
fn a_bypass_does_not_let_the_password_alone_be_changed() {
    flow(async |at| {
        joan(&at).await;
        at.bypass("joan", None).await.done();
        asks(begin(&at, OLD, None).await, LoginStep::Passcode);
        let form = "username=joan&password=correct+horse";
        let page = at.browser(Pages::Portal).send("/sign-in", form).await;
        assert!(page.text.contains(r#"name="answer""#), "{page:?}");
    });
}

#[test]
fn a_newcomer_who_gives_up_at_the_new_password_keeps_the_invitation() {
    flow(async |at| {
        at.user("joan").await;
        make_temporary(&at).await.done();
        let body = serde_json::from_str("{}").expect("all fields have defaults");
        let invited = at.perform(api::InviteUser { user: "joan".to_owned(), body }).await.done();
        asks(begin(&at, OLD, None).await, LoginStep::Passcode);
        // She gives up at the form, and comes back.
        asks(begin(&at, OLD, Some(invited.code.clone())).await, LoginStep::Password);
        let login = asks(begin(&at, OLD, Some(invited.code)).await, LoginStep::Password);
        let next = renew(&at, &login, NEW).await.done();
        assert!(go_on(&at, &next, None).await.secret.is_some());
    });
}

#[test]
fn a_newcomer_without_a_method_changes_it_at_once_and_may_enrol() {
    flow(async |at| {
        at.open_enrolment().await;
        at.user("joan").await;
        make_temporary(&at).await.done();
        let login = asks(begin(&at, OLD, None).await, LoginStep::Password);
        let next = renew(&at, &login, NEW).await.done();
        let secret = go_on(&at, &next, None).await.secret.expect("a session");
        assert!(at.perform_as(&secret, api::ShowAccount {}).await.done().may_change);
    });
}

#[test]
fn an_expired_pin_is_asked_for_after_the_new_password() {
    flow(async |at| {
        let joan = joan(&at).await;
        at.set_temporary_pin("joan", "4711").await;
        let typed = Some(format!("{}4711", joan.passcode(0)));
        let login = asks(begin(&at, OLD, typed).await, LoginStep::Password);
        let next = renew(&at, &login, NEW).await.done();
        let login = asks(go_on(&at, &next, None).await, LoginStep::Pin);
        let login = asks(go_on(&at, &login, text("8302")).await, LoginStep::Pin);
        assert!(go_on(&at, &login, text("8302")).await.secret.is_some());
    });
}

#[test]
fn a_sign_in_that_waits_too_long_changes_nothing_and_is_recorded_as_refused() {
    flow(async |at| {
        let joan = joan(&at).await;
        let login = asks(begin(&at, OLD, Some(joan.passcode(0))).await, LoginStep::Password);
        at.pass(minutes(12)).await;
        renew(&at, &login, NEW).await.refused();
        assert_eq!(go_on(&at, &login, None).await.login.status, LoginState::Refused);
        assert!(at.view("joan").await.password_temporary);
        let last = at.attempts().await.pop().expect("an attempt");
        assert_eq!((&*last.reason, last.continued), ("password must be changed", false));
    });
}

async fn change(at: &Scene, secret: &str, current: &str, new: &str) -> Result<(), AdminError> {
    let body = OwnPasswordChange { current: current.to_owned(), password: new.to_owned() };
    at.perform_as(secret, api::ChangeOwnPassword { body }).await
}

#[test]
fn a_local_password_is_changed_with_the_current_one_and_a_fresh_factor() {
    flow(async |at| {
        let joan = at.user("joan").with_password(OLD).with_hotp().await;
        let elsewhere = at.sign_in(sign_in(OLD, Some(joan.passcode(0)))).await;
        at.pass(minutes(6)).await;
        let stale = change(&at, &elsewhere, OLD, NEW).await.refused();
        assert!(stale.contains("second factor"), "{stale}");

        let here = at.sign_in(sign_in(OLD, Some(joan.passcode(1)))).await;
        assert!(change(&at, &here, "a guess", OLD).await.refused().contains("current password"));
        assert_eq!(at.view("joan").await.password_failures, 1);
        assert!(change(&at, &here, OLD, "short").await.refused().contains("too short"));
        for _click in 0..2 {
            change(&at, &here, OLD, NEW).await.done();
        }
        assert_eq!(changes_of_passwords(&at).await, 1);
        at.perform_as(&here, api::ShowAccount {}).await.done();
        at.perform_as(&elsewhere, api::ShowAccount {}).await.refused();
        assert!(begin(&at, OLD, Some(joan.passcode(2))).await.secret.is_none());
        assert!(begin(&at, NEW, Some(joan.passcode(2))).await.secret.is_some());
    });
}

#[test]
fn an_open_session_allows_no_more_guesses_of_the_password_than_a_sign_in() {
    flow(async |at| {
        at.set("lockout.password_failures", "2").await;
        let joan = at.user("joan").with_password(OLD).with_hotp().await;
        let secret = at.sign_in(sign_in(OLD, Some(joan.passcode(0)))).await;
        for guess in ["one", "two"] {
            change(&at, &secret, guess, NEW).await.refused();
        }
        assert!(change(&at, &secret, OLD, NEW).await.refused().contains("too many"));
    });
}

#[test]
fn passwords_are_changed_only_if_the_settings_allow_it() {
    flow(async |at| {
        let joan = at.user("joan").with_password(OLD).with_hotp().await;
        let secret = at.sign_in(sign_in(OLD, Some(joan.passcode(0)))).await;
        let account = async || at.perform_as(&secret, api::ShowAccount {}).await.done();
        assert_eq!(account().await.password_length_min, Some(10));
        at.set("password.self_service", "0").await;
        assert_eq!(account().await.password_length_min, None);
        change(&at, &secret, OLD, NEW).await.refused();
        make_temporary(&at).await.done();
    });
}

#[test]
fn administrators_cannot_choose_a_guessable_password_but_an_imported_one_works() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let kim = at.user("kim").with_mschap("password123").with_hotp().await;
        assert_eq!(vpn.login("kim", &kim.both(0)).await, Accepted);
        for (password, why) in [("Password123!", "easy to guess"), ("kim-is-great-1", "your name")]
        {
            let refusal = at.edit_user("kim", |it| it.password = text(password)).await.refused();
            assert!(refusal.contains(why), "{refusal}");
            let username = "kim.lee".to_owned();
            let body = api::UserSpec { username, password: text(password), ..Default::default() };
            assert!(at.perform(api::AddUser { body }).await.refused().contains(why));
        }
    });
}
