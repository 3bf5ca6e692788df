//! Which user a name means, in any spelling, and whoever has written it into the request.

use std::time::Duration;

use watchword_core::client::{PasscodeInput, Scope};
use watchword_radius::attribute::AttributeType;

use crate::harness::{Accepted, Asked, Outcome as _, Question, Rejected, flow, text};

const PASSWORD: &str = "correct horse";

#[test]
fn a_directory_says_who_a_name_stands_for() {
    flow(async |at| {
        // The directory finds jo by any name, and reports that the user is jo.
        let jo = || vec![(AttributeType::USER_NAME, b"jo".to_vec())];
        at.directory(move |_, password| (password == PASSWORD).then(jo)).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.require_user_match = Some(false);
        });
        let (vpn, jo) = (vpn.await, at.user("jo").with_hotp().await);
        let asked = vpn.ask(&Question::login("jo.public", PASSWORD)).await;
        assert!(!asked.prompt().is_empty());
        let answer = Question::login("jo.public", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
        let asked = vpn.ask(&Question::login("jo.public", PASSWORD)).await;
        let another = Question::login("mo.public", &jo.passcode(1)).answering(&asked);
        assert_eq!(vpn.ask(&another).await.code, Rejected, "it was not presented so");
    });
}

#[test]
fn what_lets_somebody_in_takes_nothing_that_was_not_needed() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.remember_seconds = Some(4);
            it.remember_scope = Some(Scope::Client);
        });
        let vpn = vpn.await;
        let mail = at.client_with("mail", |it| it.second_factor = text("none")).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.bypass("jo", None).await.done();
        assert_eq!(mail.login("jo", PASSWORD).await, Accepted);
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        assert_eq!(vpn.login("jo", PASSWORD).await, Accepted, "it was shown lately");
        assert!(at.view("jo").await.bypass_until.is_some(), "nobody needed it");
        // A passcode does not extend the time. A right one is used up.
        at.pass(Duration::from_secs(2)).await;
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},000000")).await, Rejected);
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted);
        at.pass(Duration::from_millis(2_500)).await;
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Accepted, "by the bypass");
        assert_eq!(at.view("jo").await.bypass_until, None);
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
    });
}

#[test]
fn a_name_that_nobody_has_signed_lets_nobody_in_by_itself() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("none");
            it.remember_seconds = Some(3_600);
            it.remember_scope = Some(Scope::Client);
            it.exempt = text("unenrolled:2099-01-01,disabled");
            it.require_user_match = Some(false);
        });
        let (vpn, alice) = (vpn.await, at.user("alice").with_hotp().await);
        at.user("never").await;
        at.user("mo").await;
        at.bypass("mo", None).await.done();
        let unsigned = |name: &str, typed: &str| Question::login(name, typed).unsigned();
        assert_eq!(vpn.ask(&unsigned("alice", &alice.passcode(0))).await.code, Accepted);
        for name in ["alice", "never", "mo", "nobody"] {
            assert_eq!(vpn.ask(&unsigned(name, "x")).await.code, Rejected, "{name}");
        }
        // A signed name counts. From now on the client must sign.
        for name in ["alice", "never", "mo", "nobody"] {
            assert_eq!(vpn.login(name, "x").await, Accepted, "{name}");
        }
    });
}

#[test]
fn what_stands_behind_a_right_password_does_not_make_it_wrong() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let mail = at.client_with("mail", |it| {
            it.passcode_input = Some(PasscodeInput::Appended);
            it.second_factor = text("none");
        });
        let (mail, jo) = (mail.await, at.user("jo").with_password(PASSWORD).with_hotp().await);
        for (behind, code) in [(",call", Asked), (",?", Asked), (",", Asked), (",12345", Rejected)]
        {
            assert_eq!(vpn.login("jo", &format!("{PASSWORD}{behind}")).await, code, "{behind:?}");
        }
        assert_eq!(at.last_reason().await, "wrong passcode");
        let typed = format!("{PASSWORD}{}", jo.passcode(0));
        assert_eq!(mail.login("jo", &typed).await, Accepted);
        let jo = at.view("jo").await;
        assert_eq!((jo.password_failures, jo.passcode_failures), (0, 1));
    });
}

#[test]
fn a_recovery_code_is_taken_wherever_a_login_asks() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.passcode_input = Some(PasscodeInput::Challenge));
        let (vpn, jo) = (vpn.await, at.user("jo").with_password(PASSWORD).with_hotp().await);
        at.add_questions("jo", &[("Pet?", "Rex"), ("Street?", "Elm")]).await.done();
        let codes = at.add_codes("jo", 2).await;
        assert_eq!(vpn.login("jo", &format!("{PASSWORD},{}", codes[0])).await, Accepted);
        at.edit_client("vpn", |it| it.second_factor = text("questions,recovery")).await.done();
        let asked = vpn.ask(&Question::login("jo", PASSWORD)).await;
        assert!(asked.prompt().contains('?'), "{}", asked.prompt());
        let answer = Question::login("jo", &codes[1]).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
        let again = vpn.login("jo", &format!("{PASSWORD},{}", codes[1])).await;
        assert_eq!(again, Rejected, "it is used up");
        let edited = at.edit_client("vpn", |it| {
            it.second_factor = text("questions,hotp");
            it.passcode_input = Some(PasscodeInput::Auto);
        });
        edited.await.done();
        let asked = vpn.ask(&Question::login("jo", &format!("{PASSWORD},?"))).await;
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
    });
}
