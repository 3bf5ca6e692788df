//! A transaction lets in its own user, once, however that user is asked.

use std::time::Duration;

use futures::future::join_all;
use watchword_auth::AppAnswer;
use watchword_core::user::device::Contact;

use crate::harness::{
    Outcome as _, PlugIn, PlugInReply, Scene, approval, flow, flow_of_three, minutes, text,
};

const NUMBER: &str = "+49 30 22730000";

async fn windows(at: &Scene) -> PlugIn {
    at.plug_in("windows", |_| {}).await
}

async fn begin(plug_in: &PlugIn, user: &str) -> PlugInReply {
    let asked = plug_in.check(user, "", "").await;
    assert_eq!(asked.result(), "CHALLENGE", "{asked:?}");
    asked
}

async fn accepted(at: &Scene) -> usize {
    at.attempts().await.iter().filter(|attempt| attempt.accepted).count()
}

#[test]
fn an_approval_lets_its_user_in_once_at_whichever_node() {
    flow_of_three(async |at| {
        let (windows, jo) = (windows(&at).await, at.user("jo").with_hotp().await);
        let app = at.app("jo").await;
        let asked = begin(&windows, "jo").await;
        let id = asked.transaction();
        assert_eq!(windows.at_node(1).poll(&id).await, "pending");
        // Enter is pressed too early. The user must not lose the number.
        let early = windows.at_node(2).check("jo", "", &id).await;
        assert_eq!((early.result().as_str(), early.number()), ("REJECT", asked.number()));
        app.say(approval(asked.number(), "")).await.done();
        assert_eq!(windows.at_node(1).poll(&id).await, "accept");
        assert_eq!(accepted(&at).await, 0, "an approval alone lets nobody in");

        let computers = [0, 1, 2, 0, 1, 2].map(|node| windows.at_node(node));
        let replies = join_all(computers.iter().map(|one| one.check("jo", "", &id))).await;
        let results: Vec<_> = replies.iter().map(PlugInReply::result).collect();
        assert_eq!(results.iter().filter(|it| *it == "ACCEPT").count(), 1, "{results:?}");
        assert_eq!(windows.poll(&id).await, "pending");
        for pass in [String::new(), jo.passcode(0), "app".to_owned()] {
            assert_eq!(windows.check("jo", &pass, &id).await.result(), "REJECT", "{pass:?}");
        }
        assert_eq!(accepted(&at).await, 1);
        assert_eq!(windows.check("jo", &jo.passcode(0), "").await.result(), "ACCEPT");
    });
}

#[test]
fn a_transaction_lets_no_other_user_in_and_counts_at_no_other_client() {
    flow(async |at| {
        let windows = at.plug_in("windows", |it| it.require_user_match = Some(false)).await;
        let linux = at.plug_in("linux", |_| {}).await;
        let mo = at.user("mo").with_hotp().await;
        at.user("jo").await;
        let app = at.app("jo").await;
        let asked = begin(&windows, "jo").await;
        let id = asked.transaction();
        app.say(approval(asked.number(), "")).await.done();
        for (user, pass) in
            [("mo", String::new()), ("mo", mo.passcode(0)), ("nobody", String::new())]
        {
            assert_eq!(windows.check(user, &pass, &id).await.result(), "REJECT", "{user} {pass}");
        }
        assert_eq!(linux.poll(&id).await, "pending");
        assert_eq!(linux.check("jo", "", &id).await.result(), "REJECT");
        for damaged in ["1", &id[1..], &id[..id.len() - 4]] {
            assert_eq!(windows.check("jo", "", damaged).await.result(), "REJECT");
        }
        assert_eq!((accepted(&at).await, at.attempts().await.len()), (0, 7));
        // None of this has spoilt it, and another spelling is the same user.
        assert_eq!(windows.check("CORP\\Jo", "", &id).await.result(), "ACCEPT");
    });
}

#[test]
fn a_name_that_has_gone_to_another_user_does_not_take_the_transaction_along() {
    flow(async |at| {
        let windows = windows(&at).await;
        at.user("jo").await;
        let app = at.app("jo").await;
        let asked = begin(&windows, "jo").await;
        app.say(approval(asked.number(), "")).await.done();
        at.edit_user("jo", |it| it.username = text("joan")).await.done();
        at.user("jo").with_hotp().await;
        assert_eq!(windows.check("jo", "", &asked.transaction()).await.result(), "REJECT");
    });
}

#[test]
fn what_is_declined_late_or_taken_away_lets_nobody_in() {
    flow(async |at| {
        let windows = windows(&at).await;
        at.user("jo").await;
        let app = at.app("jo").await;
        let ends_as = async |asked: &PlugInReply, status: &str| {
            assert_eq!(windows.poll(&asked.transaction()).await, status);
            assert_eq!(windows.check("jo", "", &asked.transaction()).await.result(), "REJECT");
        };
        let asked = begin(&windows, "jo").await;
        app.say(AppAnswer::Decline).await.done();
        ends_as(&asked, "declined").await;

        let asked = begin(&windows, "jo").await;
        app.say(approval(asked.number(), "")).await.done();
        at.pass(minutes(3)).await;
        ends_as(&asked, "pending").await;

        let asked = begin(&windows, "jo").await;
        app.say(approval(asked.number(), "")).await.done();
        at.revoke_first_device("jo").await;
        assert_eq!(windows.check("jo", "", &asked.transaction()).await.result(), "REJECT");
        assert_eq!(accepted(&at).await, 0);
    });
}

#[test]
fn a_mistyped_passcode_is_typed_again_in_the_same_transaction_until_the_user_is_locked() {
    flow(async |at| {
        let (windows, carrier) = (windows(&at).await, at.carrier().await);
        at.user("jo").await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let asked = begin(&windows, "jo").await;
        assert_eq!(asked.detail("type"), "sms");
        let (id, passcode) = (asked.transaction(), carrier.passcode(0).await);
        let wrong = |right: &str| {
            right.replace(|_: char| true, if right.starts_with('1') { "2" } else { "1" })
        };
        for pass in [wrong(&passcode), String::new()] {
            assert_eq!(windows.check("jo", &pass, &id).await.result(), "REJECT");
        }
        assert_eq!(windows.check("jo", &passcode, &id).await.result(), "ACCEPT");
        assert_eq!(windows.check("jo", &passcode, &id).await.result(), "REJECT");

        let id = begin(&windows, "jo").await.transaction();
        let passcode = carrier.passcode(1).await;
        let guesses = (0..).map(|number| format!("{number:06}"));
        for guess in guesses.filter(|guess| *guess != passcode).take(12) {
            windows.check("jo", &guess, &id).await;
        }
        assert_eq!(windows.check("jo", &passcode, &id).await.result(), "REJECT");
    });
}

#[test]
fn a_call_and_a_reply_are_collected_once_too() {
    flow(async |at| {
        let (windows, carrier) = (windows(&at).await, at.carrier().await);
        let jo = at.user("jo").with_hotp().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        let asked = windows.check("jo", "call", "").await;
        let id = asked.transaction();
        assert!(asked.detail("message").starts_with("Answer the call"), "{asked:?}");
        at.answer_call(carrier.call(0).await.1, &["#"]).await;
        assert_eq!((windows.poll(&id).await.as_str(), accepted(&at).await), ("accept", 0));
        assert_eq!(windows.check("jo", "", &id).await.result(), "ACCEPT");
        for pass in [String::new(), jo.passcode(0)] {
            assert_eq!(windows.check("jo", &pass, &id).await.result(), "REJECT");
        }

        at.user("mo").await;
        at.add_phone("mo", "+49 30 22730001", Contact::Reply).await;
        let id = begin(&windows, "mo").await.transaction();
        let passcode = carrier.passcode(0).await;
        at.tell_of_text(&[("From", "+493022730001"), ("Body", &passcode)]).await;
        assert_eq!(windows.poll(&id).await, "accept");
        for result in ["ACCEPT", "REJECT"] {
            assert_eq!(windows.check("mo", "", &id).await.result(), result);
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_user_whose_phone_stays_silent_types_a_passcode_once() {
    flow(async |at| {
        let (windows, carrier) = (windows(&at).await, at.carrier().await);
        let jo = at.user("jo").with_hotp().await;
        at.add_phone("jo", NUMBER, Contact::Call).await;
        let id = windows.check("jo", "call", "").await.transaction();
        at.end_call(carrier.call(0).await.1, "busy").await;
        assert_eq!(windows.check("jo", &jo.passcode(0), &id).await.result(), "ACCEPT");
        assert_eq!(windows.check("jo", &jo.passcode(1), &id).await.result(), "REJECT");

        at.app("jo").await;
        let id = windows.check("jo", "app", "").await.transaction();
        at.wait(Duration::from_secs(65)).await;
        assert_eq!(windows.check("jo", "", &id).await.result(), "REJECT");
        assert_eq!(windows.check("jo", &jo.passcode(1), &id).await.result(), "ACCEPT");
        assert_eq!(windows.check("jo", &jo.passcode(2), &id).await.result(), "REJECT");
    });
}

#[test]
fn another_way_ends_the_first_transaction() {
    flow(async |at| {
        let (windows, carrier) = (windows(&at).await, at.carrier().await);
        let jo = at.user("jo").with_hotp().await;
        let app = at.app("jo").await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let first = begin(&windows, "jo").await.transaction();
        let second = windows.check("jo", "sms", &first).await.transaction();
        assert_eq!(app.logins().await, []);
        assert_eq!(windows.check("jo", &jo.passcode(0), &first).await.result(), "REJECT");
        let passcode = carrier.passcode(0).await;
        assert_eq!(windows.check("jo", &passcode, &second).await.result(), "ACCEPT");
    });
}

#[test]
fn with_a_first_factor_no_phone_is_asked_and_no_name_is_revealed_before_the_password() {
    flow(async |at| {
        let windows = at.plug_in("windows", |it| it.first_factor = text("local")).await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        let app = at.app("jo").await;
        let unknown = windows.check("nobody", "wrong", "").await;
        for pass in ["", "wrong"] {
            assert_eq!(windows.check("jo", pass, "").await.body, unknown.body);
        }
        assert_eq!((unknown.result().as_str(), app.logins().await.len()), ("REJECT", 0));
        let asked = windows.check("jo", "correct horse", "").await;
        app.say(approval(asked.number(), "")).await.done();
        assert_eq!(windows.check("jo", "", &asked.transaction()).await.result(), "ACCEPT");
        let appended = format!("correct horse{}", jo.passcode(0));
        assert_eq!(windows.check("jo", &appended, "").await.result(), "ACCEPT");
    });
}

#[test]
#[ignore = "slow"]
fn an_expired_pin_is_changed_after_enter_because_windows_drops_the_question_while_it_polls() {
    flow(async |at| {
        let windows = windows(&at).await;
        at.user("jo").await;
        let app = at.app("jo").await;
        at.set_temporary_pin("jo", "4071").await;
        let asked = begin(&windows, "jo").await;
        app.say(approval(asked.number(), "4071")).await.done();
        let mut id = asked.transaction();
        assert_eq!(windows.poll(&id).await, "pending");
        for pass in ["", "8259"] {
            id = windows.check("jo", pass, &id).await.transaction();
        }
        for result in ["ACCEPT", "REJECT"] {
            assert_eq!(windows.check("jo", "8259", &id).await.result(), result);
        }
    });
}
