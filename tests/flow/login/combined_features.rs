//! Logins in which several features meet: a client that gives up, a user who tries another way, a
//! directory that is slow, a session that begins again.

use std::time::Duration;

use watchword_auth::AppAnswer;
use watchword_core::client::PasscodeInput;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::harness::{Accepted, Asked, Outcome as _, Question, Rejected, flow, text};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+49 30 22730000";

/// A login from `station`.
fn from(station: &str, typed: &str) -> Question {
    Question::login("jo", typed).with(AttributeType::CALLING_STATION_ID, station.as_bytes())
}

#[test]
fn an_approval_that_nobody_needs_any_more_lets_nobody_in() {
    flow(async |at| {
        // This client waits for ten seconds.
        let vpn = at.client("vpn").await;
        at.set("app.seconds", "60").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let app = at.app("jo").await;
        for (counter, approves_first) in [(0, true), (1, false)] {
            vpn.send(&from("192.0.2.7", PASSWORD));
            app.wait_for(1).await;
            at.wait(Duration::from_secs(15)).await;
            if approves_first {
                app.say(AppAnswer::Approve).await.done();
            }
            assert_eq!(vpn.ask(&from("192.0.2.7", &jo.both(counter))).await.code, Accepted);
            let next = vpn.send(&from("192.0.2.7", PASSWORD));
            app.wait_for(1).await;
            app.say(AppAnswer::Decline).await.done();
            assert_eq!(vpn.receive(&next).await.code, Rejected, "that is another login");
        }
    });
}

#[test]
fn a_late_approval_serves_the_next_login_from_the_same_address_whatever_its_port() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.set("app.seconds", "60").await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        vpn.send(&from("192.0.2.7:1194", PASSWORD));
        app.wait_for(1).await;
        at.wait(Duration::from_secs(15)).await;
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.ask(&from("192.0.2.7:50123", PASSWORD)).await.code, Accepted);
    });
}

#[test]
fn without_a_token_the_digits_at_the_end_belong_to_the_password() {
    flow(async |at| {
        at.directory(|_, typed| (typed == "Winter202612").then(Vec::new)).await;
        at.carrier().await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.passcode_input = Some(PasscodeInput::Appended);
        });
        let vpn = vpn.await;
        at.user("jo").await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        assert_eq!(vpn.login("jo", "Winter202612").await, Asked);
    });
}

#[test]
fn a_directory_that_was_slow_once_is_asked_again_soon() {
    flow(async |at| {
        at.directory(|_, typed| (typed == PASSWORD).then(Vec::new)).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.second_factor = text("none");
        });
        let vpn = vpn.await;
        at.user("jo").await;
        at.node(0).hold_here("corp");
        vpn.send(&Question::login("jo", PASSWORD));
        at.wait(Duration::from_secs(11)).await;
        at.release("corp");
        at.wait(Duration::from_secs(11)).await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Accepted, "{}", at.last_reason().await);
    });
}

#[test]
fn a_texted_passcode_counts_again_for_its_own_login_though_the_user_is_remembered_by_now() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.remember_seconds = Some(3_600)).await;
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let session =
            |typed: &str| from("192.0.2.7", typed).with(AttributeType::ACCT_SESSION_ID, b"5001");
        let asked = vpn.ask(&session(PASSWORD)).await;
        let passcode = carrier.passcode(0).await;
        for _ in 0..2 {
            let answer = session(&passcode).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
        }
    });
}

#[test]
#[ignore = "slow"]
fn the_first_of_three_texts_lets_in_however_often_the_client_asks() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let session =
            |typed: &str| from("192.0.2.7", typed).with(AttributeType::ACCT_SESSION_ID, b"5001");
        let mut asked = vpn.ask(&session(PASSWORD)).await;
        for _ in 0..2 {
            at.wait(Duration::from_secs(31)).await;
            asked = vpn.ask(&session(PASSWORD)).await;
        }
        let first = carrier.passcode(0).await;
        for _ in 0..2 {
            let answer = session(&first).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
        }
    });
}

#[test]
fn a_session_that_is_called_zero_is_not_told_from_others() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        for (counter, name, again) in [(0, "5001", Accepted), (1, "00000000", Rejected)] {
            let login = || {
                let login = Question::login("jo", &jo.both(counter));
                login.with(AttributeType::ACCT_SESSION_ID, name.as_bytes())
            };
            assert_eq!(vpn.ask(&login()).await.code, Accepted);
            assert_eq!(vpn.ask(&login()).await.code, again, "{name}");
        }
    });
}
