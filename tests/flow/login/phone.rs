//! Logins that wait for an answer by phone, until their time is over.

use std::time::Duration;

use watchword_api::UserState;
use watchword_auth::{AppAnswer, AppError};
use watchword_core::Refusal;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Nas, Outcome as _, Question, Rejected, Scene, flow, flow_of_three, text,
};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+49 30 22730000";
const SECOND: &str = "+49 30 22730001";
/// The same numbers as the provider gets them, without the plus sign.
const DIALLED: [&str; 2] = ["493022730000", "493022730001"];

/// A client that waits as long as users need, and jo.
async fn vpn_and_jo(at: &Scene) -> Nas {
    at.user("jo").with_password(PASSWORD).await;
    at.client_with("vpn", |it| it.timeout_ms = Some(120_000)).await
}

#[test]
#[ignore = "slow"]
fn a_login_that_nobody_answers_is_refused_and_recorded() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        at.set("app.seconds", "60").await;
        let app = at.app("jo").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        let login = app.wait_for(1).await.remove(0);
        at.wait(Duration::from_secs(55)).await;
        assert_eq!(app.logins().await, std::slice::from_ref(&login));
        assert_eq!(vpn.receive(&sent).await.code, Rejected);
        assert_eq!(at.last_reason().await, "not answered in time");
        assert_eq!(at.view("jo").await.state, UserState::Enabled);
        assert_eq!(app.logins().await, []);
        app.answer(login, AppAnswer::Approve.into()).await.refused();
        assert_eq!(at.attempts().await.len(), 1);
    });
}

#[test]
#[ignore = "slow"]
fn a_login_that_waits_is_approved_at_the_last_moment() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        at.set("app.seconds", "60").await;
        let app = at.app("jo").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        app.wait_for(1).await;
        at.wait(Duration::from_secs(55)).await;
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
fn an_app_removes_itself_by_its_signature_and_the_password_alone_lets_nobody_in() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let (first, last) = (at.app("jo").await, at.app("jo").await);
        first.remove(false, false).await.done();
        first.username().await.refused();
        let warning = last.remove(false, false).await;
        assert!(matches!(warning, Err(AppError::Refused(Refusal::LastMethod))), "{warning:?}");
        let unsigned = last.remove(true, false).await;
        assert!(matches!(unsigned, Err(AppError::Unknown)), "{unsigned:?}");
        assert_eq!(last.username().await.done(), "jo");
        last.remove(true, true).await.done();
        assert!(at.view("jo").await.devices.is_empty());
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        assert_ne!(vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
fn an_app_is_told_what_its_user_is_called_until_it_is_revoked() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        at.edit_user("jo", |it| it.username = text("joan")).await.done();
        assert_eq!(app.username().await.done(), "joan");
        at.revoke_first_device("joan").await;
        app.username().await.refused();
    });
}

#[test]
fn a_login_whose_text_did_not_arrive_says_so_in_the_end() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        at.add_phone("jo", NUMBER, Contact::Reply).await;
        at.set("app.seconds", "10").await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        carrier.passcode(0).await;
        at.tell_of_text(&[("MessageStatus", "undelivered"), ("To", "+493022730000")]).await;
        assert_eq!(vpn.receive(&sent).await.code, Rejected);
        assert_eq!(at.last_reason().await, "the text did not arrive");
    });
}

#[test]
fn a_call_whose_end_nobody_reports_lets_nobody_in() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        at.set("call.seconds", "20").await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Rejected);
        assert_eq!(at.last_reason().await, "not answered in time");
        assert_eq!(carrier.requests().len(), 1, "one call");
    });
}

#[test]
fn the_next_telephone_is_called_when_nobody_is_there() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        for number in [NUMBER, SECOND] {
            at.add_phone("jo", number, Contact::Call).await;
        }
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        let (number, first) = carrier.call(0).await;
        let said = at.answer_call(first, &["", "", ""]).await;
        assert!(number == DIALLED[0] && said.contains("<Hangup/>"), "{number}: {said}");
        let (number, second) = carrier.call(1).await;
        assert_eq!(number, DIALLED[1]);
        // The provider reports the end of the first call during the second.
        at.end_call(first, "completed").await;
        at.wait(Duration::from_secs(5)).await;
        at.answer_call(second, &["#"]).await;
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
    });
}

#[test]
fn whoever_is_at_no_telephone_is_asked_on_the_next_way() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        at.add_phone("jo", SECOND, Contact::Text).await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        at.end_call(carrier.call(0).await.1, "no-answer").await;
        let asked = vpn.receive(&sent).await;
        assert_eq!(asked.prompt(), "Enter the passcode that was sent to …01: ");
        let answer = Question::login("jo", &carrier.passcode(0).await).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(at.view("jo").await.passcode_failures, 0);
    });
}

#[test]
fn whoever_does_not_answer_the_phone_may_type_a_tokens_passcode() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.timeout_ms = Some(120_000)).await;
        let carrier = at.carrier().await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        at.end_call(carrier.call(0).await.1, "busy").await;
        let asked = vpn.receive(&sent).await;
        assert_eq!(asked.code, Asked, "{}", at.last_reason().await);
        // A copy of the request gets the same answer, and nobody is called again.
        assert_eq!(vpn.ask_again(&sent).await.code, Asked);
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
        assert_eq!(carrier.requests().len(), 1);
        let continued: Vec<_> = at.attempts().await.iter().map(|one| one.continued).collect();
        assert_eq!(continued, [true, false], "one login");
        assert_eq!(at.view("jo").await.passcode_failures, 0);
    });
}

#[test]
fn a_second_login_waits_until_the_telephone_is_free() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        let first = vpn.send(&Question::login("jo", PASSWORD));
        let (_, call) = carrier.call(0).await;
        let second = vpn.send(&Question::login("jo", PASSWORD));
        at.wait(Duration::from_secs(10)).await;
        assert_eq!(carrier.requests().len(), 1, "it would be busy");
        at.answer_call(call, &["#"]).await;
        assert_eq!(vpn.receive(&first).await.code, Accepted);
        at.answer_call(carrier.call(1).await.1, &["#"]).await;
        assert_eq!(vpn.receive(&second).await.code, Accepted);
    });
}

#[test]
fn texts_that_do_not_arrive_lock_nobody_and_the_next_goes_to_another_telephone() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let carrier = at.carrier().await;
        for number in [NUMBER, SECOND] {
            at.add_phone("jo", number, Contact::Text).await;
        }
        // The client says that this is the same login each time.
        let login = Question::login("jo", PASSWORD);
        let login = login.with(AttributeType::CALLING_STATION_ID, b"192.0.2.7");
        for text in 0..12 {
            assert_eq!(vpn.ask(&login).await.code, Asked, "{}", at.last_reason().await);
            let (number, _) = carrier.text(text).await;
            assert_eq!(number, DIALLED[text % 2], "text {text}");
            let to = format!("+{number}");
            at.tell_of_text(&[("MessageStatus", "undelivered"), ("To", &to)]).await;
        }
        assert_eq!(at.view("jo").await.passcode_failures, 0);
    });
}

#[test]
fn a_text_to_be_answered_that_does_not_arrive_is_followed_by_the_next_way() {
    flow(async |at| {
        let vpn = at.client_with("vpn", |it| it.timeout_ms = Some(120_000)).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let carrier = at.carrier().await;
        for number in [NUMBER, SECOND] {
            at.add_phone("jo", number, Contact::Reply).await;
        }
        let loses = async |text: usize| {
            let (number, _) = carrier.text(text).await;
            assert_eq!(number, DIALLED[text % 2], "text {text}");
            at.wait(Duration::from_secs(1)).await;
            let to = format!("+{number}");
            at.tell_of_text(&[("MessageStatus", "failed"), ("To", &to)]).await;
        };
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        loses(0).await;
        let (_, passcode) = carrier.text(1).await;
        at.wait(Duration::from_secs(1)).await;
        at.tell_of_text(&[("From", "+493022730001"), ("Body", &passcode)]).await;
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        loses(2).await;
        loses(3).await;
        let asked = vpn.receive(&sent).await;
        let answer = Question::login("jo", &jo.passcode(0)).answering(&asked);
        assert_eq!(vpn.ask(&answer).await.code, Accepted);
    });
}

#[test]
#[ignore = "slow"]
fn a_phone_without_a_connection_shows_passcodes_that_count_once() {
    flow_of_three(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let app = at.app("jo").await;
        let typed = async || format!("{PASSWORD},{}", app.passcode().await);
        // Before the node has the key, the digits are a wrong passcode.
        assert_eq!(vpn.login("jo", &typed().await).await, Rejected);
        app.give_key().await.done();
        app.give_key().await.done();
        // A passcode that was denied stays denied.
        at.wait(Duration::from_secs(31)).await;
        let first = typed().await;
        assert_eq!(vpn.login("jo", &first).await, Accepted);
        assert_eq!(at.last_reason().await.split(' ').next(), Some("passcode"));
        for node in 0..3 {
            assert_eq!(vpn.at(node).login("jo", &first).await, Rejected, "at node {node}");
        }
        at.wait(Duration::from_secs(31)).await;
        // A client that wants the approval in the app gets no passcode instead.
        at.edit_client("vpn", |it| it.second_factor = text("app")).await.done();
        assert_eq!(vpn.login("jo", &typed().await).await, Rejected);
        at.edit_client("vpn", |it| it.second_factor = text("totp")).await.done();
        at.wait(Duration::from_secs(31)).await;
        assert_eq!(vpn.login("jo", &typed().await).await, Accepted);
        at.wait(Duration::from_secs(31)).await;
        at.revoke_first_device("jo").await;
        assert_eq!(vpn.login("jo", &typed().await).await, Rejected);
        app.give_key().await.refused();
    });
}

#[test]
fn whoever_shows_passcodes_in_the_app_is_still_asked_there() {
    flow(async |at| {
        let vpn = vpn_and_jo(&at).await;
        let app = at.app("jo").await;
        app.give_key().await.done();
        let sent = vpn.send(&Question::login("jo", PASSWORD));
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
    });
}
