//! A client that did not get the answer asks for the same login with a new request.

use std::time::Duration;

use watchword_auth::AppAnswer;
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Asked, Outcome as _, Question, Rejected, approval, flow, flow_of_three, minutes, text,
};

const PASSWORD: &str = "correct horse";
const NUMBER: &str = "+49 30 22730000";

/// What a client says about a session.
type Session = Vec<(AttributeType, Vec<u8>)>;

fn id(text: &str) -> Session {
    vec![(AttributeType::ACCT_SESSION_ID, text.into())]
}

fn place() -> Session {
    vec![(AttributeType::CALLING_STATION_ID, b"192.0.2.7".into())]
}

fn port(number: u32) -> Session {
    let port = (AttributeType::NAS_PORT, number.to_be_bytes().into());
    place().into_iter().chain([port]).collect()
}

fn port_without_place() -> Session {
    let unknown = (AttributeType::CALLING_STATION_ID, b"unknown".into());
    vec![unknown, (AttributeType::NAS_PORT, 7u32.to_be_bytes().into())]
}

/// A login for that session. Each request has another authenticator.
fn login(typed: &str, session: &Session) -> Question {
    let question = Question::login("jo", typed);
    session.iter().fold(question, |question, (kind, value)| question.with(*kind, value))
}

#[test]
fn the_next_node_lets_in_as_well_by_the_same_passcode_for_the_same_session() {
    flow_of_three(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let cases = [
            (id("5001"), id("5001"), Accepted),
            (id("5001"), id("5002"), Rejected),
            (port(7), port(7), Accepted),
            (port(7), port(8), Rejected),
            (port(0), port(0), Rejected),
            (port_without_place(), port_without_place(), Rejected),
            (place(), place(), Rejected),
            (Vec::new(), Vec::new(), Rejected),
        ];
        for (counter, (first, second, expected)) in (0..).zip(cases) {
            let typed = jo.both(counter);
            assert_eq!(vpn.at(0).ask(&login(&typed, &first)).await.code, Accepted, "{first:?}");
            let again = vpn.at(1).ask(&login(&typed, &second)).await.code;
            assert_eq!(again, expected, "{first:?}, then {second:?}");
            if expected == Rejected {
                assert_eq!(at.node(1).last_reason().await, "passcode used already");
            }
        }
        // Without a signature, somebody else may have written this about the session.
        let host = at.client("host").await;
        for expected in [Accepted, Rejected] {
            let unsigned = login(&jo.both(10), &id("5003")).unsigned();
            assert_eq!(host.ask(&unsigned).await.code, expected);
        }
    });
}

#[test]
fn who_asks_again_shows_the_password_again_and_may_still_log_in() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let right = login(&jo.both(0), &id("5001"));
        assert_eq!(vpn.ask(&right).await.code, Accepted);
        let guess = login(&format!("battery staple,{}", jo.passcode(0)), &id("5001"));
        assert_eq!(vpn.ask(&guess).await.code, Rejected);
        assert_eq!(at.last_reason().await, "wrong password");
        assert_eq!(vpn.ask(&right).await.code, Accepted);
        at.edit_user("jo", |it| it.enabled = Some(false)).await.done();
        assert_eq!(vpn.ask(&right).await.code, Rejected);
        assert_eq!(at.last_reason().await, "user disabled");
        at.edit_user("jo", |it| it.enabled = Some(true)).await.done();
        assert_eq!(vpn.ask(&right).await.code, Rejected, "the sign-in was revoked");
        let next = login(&jo.both(1), &id("5002"));
        assert_eq!(vpn.ask(&next).await.code, Accepted);
        at.pass(minutes(1)).await;
        assert_eq!(vpn.ask(&next).await.code, Rejected);
        assert_eq!(at.last_reason().await, "passcode used already");
    });
}

#[test]
fn the_answer_to_a_question_is_taken_once_more_by_the_next_node() {
    flow_of_three(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        let asked = vpn.ask(&login(PASSWORD, &id("5001"))).await;
        let answer = |session| login(&jo.passcode(0), &session).answering(&asked);
        for node in [0, 1, 2] {
            let code = vpn.at(node).ask(&answer(id("5001"))).await.code;
            assert_eq!(code, Accepted, "at node {node}: {}", at.last_reason().await);
        }
        assert_eq!(vpn.ask(&answer(id("5002"))).await.code, Rejected);
        assert_eq!(at.last_reason().await, "challenge answered already");
    });
}

#[test]
#[ignore = "slow"]
fn who_approves_when_the_client_has_given_up_is_let_in_by_its_next_request_once() {
    flow(async |at| {
        // This client waits for ten seconds.
        let vpn = at.client("vpn").await;
        at.set("app.seconds", "60").await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        vpn.send(&login(PASSWORD, &id("5001")));
        app.wait_for(1).await;
        at.wait(Duration::from_secs(55)).await;
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(at.attempts().await.len(), 0, "nobody is in");
        at.wait(Duration::from_secs(20)).await;
        assert_eq!(vpn.ask(&login(PASSWORD, &id("5001"))).await.code, Accepted);
        let again = vpn.send(&login(PASSWORD, &id("5001")));
        app.say(AppAnswer::Decline).await.done();
        assert_eq!(vpn.receive(&again).await.code, Rejected, "that is another login");
    });
}

#[test]
fn a_copy_at_another_node_waits_and_does_not_ask_again() {
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| {
            it.number_matching = Some(true);
            it.timeout_ms = Some(60_000);
        });
        let vpn = vpn.await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let asked = vpn.at(0).ask(&login(PASSWORD, &id("5001"))).await;
        let number = asked.number();
        // The user presses Enter. The client does not wait long, and asks the next node.
        let enter = vpn.at(0).send(&login("", &id("5001")).answering(&asked));
        at.wait(Duration::from_secs(1)).await;
        vpn.at(1).send_bytes(&enter.bytes);
        at.wait(Duration::from_secs(1)).await;
        app.say(approval(Some(number), "")).await.done();
        for _ in 0..2 {
            assert_eq!(vpn.receive(&enter).await.code, Accepted);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_user_who_is_texted_twice_may_type_either_passcode() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        for (round, typed) in [(0, 0), (1, 1)] {
            let session = id(&format!("500{round}"));
            assert_eq!(vpn.ask(&login(PASSWORD, &session)).await.code, Asked);
            at.wait(Duration::from_secs(31)).await;
            let asked = vpn.ask(&login(PASSWORD, &session)).await;
            let texts = [carrier.passcode(2 * round).await, carrier.passcode(2 * round + 1).await];
            assert_ne!(texts[0], texts[1]);
            let answer = login(&texts[typed], &session).answering(&asked);
            assert_eq!(vpn.ask(&answer).await.code, Accepted, "{}", at.last_reason().await);
        }
    });
}

#[test]
#[ignore = "slow"]
fn the_latest_request_gets_the_answer_though_the_clock_of_the_first_node_is_ahead() {
    flow_of_three(async |at| {
        let vpn = at.client_with("vpn", |it| it.timeout_ms = Some(60_000)).await;
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let leader = at.leader().number();
        let mut others = at.nodes().into_iter().filter(|node| node.number() != leader);
        let (first, second) = (others.next().expect("one"), others.next().expect("another"));
        first.put_ahead(Duration::from_secs(7));
        at.wait(Duration::from_secs(3)).await;
        vpn.at(first.number()).send(&login(PASSWORD, &id("5001")));
        app.wait_for(1).await;
        at.wait(Duration::from_secs(3)).await;
        let latest = vpn.at(second.number()).send(&login(PASSWORD, &id("5001")));
        at.wait(Duration::from_secs(1)).await;
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.receive(&latest).await.code, Accepted, "{}", at.last_reason().await);
    });
}

#[test]
fn a_request_that_a_directory_holds_up_does_not_take_the_place_of_the_next_one() {
    flow_of_three(async |at| {
        at.directory(|_, password| (password == PASSWORD).then(Vec::new)).await;
        let vpn = at.client_with("vpn", |it| {
            it.first_factor = text("corp");
            it.timeout_ms = Some(60_000);
        });
        let vpn = vpn.await;
        at.user("jo").await;
        let app = at.app("jo").await;
        at.node(0).hold_here("corp");
        vpn.at(0).send(&login(PASSWORD, &id("5001")));
        at.wait(Duration::from_secs(3)).await;
        let latest = vpn.at(1).send(&login(PASSWORD, &id("5001")));
        app.wait_for(1).await;
        at.release("corp");
        at.wait(Duration::from_secs(2)).await;
        app.say(AppAnswer::Approve).await.done();
        assert_eq!(vpn.receive(&latest).await.code, Accepted, "{}", at.last_reason().await);
    });
}
