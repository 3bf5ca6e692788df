//! Each page names the one cause, and offers the next thing to do.

use std::time::Duration;

use watchword_api as api;
use watchword_auth::AppAnswer;
use watchword_core::user::device::Contact;
use watchword_sim::peer::provider::CARRIER;

use super::*;
use crate::harness::{Outcome as _, approval, flow, minutes, text};

#[test]
fn a_mistyped_code_stays_in_its_field_and_counts() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        let body = api::GrantView { role: "owner".to_owned(), groups: Vec::new() };
        at.perform(api::AddAdministrator { user: "jo".to_owned(), body }).await.done();
        for (pages, counter) in [(Pages::Portal, 0), (Pages::Console, 1)] {
            let mut tab = at.tab(pages);
            give_password(&mut tab).await;
            for count in 1..=2 {
                let wrong = jo.wrong_passcode(counter);
                answer(&mut tab, &wrong).await;
                assert_says(&tab, "Enter your code", "That code is not right");
                assert_eq!((field(&tab, "answer"), failures(&at).await), (wrong, count));
            }
            if counter > 0 {
                answer(&mut tab, &jo.passcode(0)).await;
                assert_says(&tab, "Enter your code", "already been used");
            }
            answer(&mut tab, &jo.passcode(counter)).await;
            assert!(tab.page.text().contains("Sign out"), "{}", tab.page.text());
        }
    });
}

#[test]
fn only_somebody_with_the_password_learns_of_a_lock() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        at.set("lockout.passcode_failures", "3").await;
        at.set("lockout.minutes", "2").await;
        let mut tab = after_password(&at).await;
        for _ in 0..2 {
            answer(&mut tab, &jo.wrong_passcode(0)).await;
        }
        let mut other = tab.clone();
        answer(&mut tab, &jo.wrong_passcode(0)).await;
        assert_says(&tab, "Too many attempts", "temporarily locked");
        answer(&mut other, &jo.passcode(0)).await;
        assert_says(&other, "Too many attempts", "temporarily locked");

        for (name, password) in [("jo", PASSWORD), ("jo", "guess"), ("nobody", "guess")] {
            let mut stranger = at.tab(Pages::Portal);
            let form = password_form(&mut stranger, name, password).await;
            stranger.go(form).await;
            assert_says(&stranger, "Sign in", "Your username or password is incorrect");
            assert_eq!(field(&stranger, "username"), name);
        }

        at.pass(minutes(3)).await;
        press(&mut tab, "Try again").await;
        answer(&mut tab, &jo.passcode(0)).await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
fn no_page_says_whether_the_code_or_the_pin_was_wrong() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        at.set_pin("jo", "8302").await.done();
        let mut tab = after_password(&at).await;
        for typed in [jo.passcode(0) + "9157", jo.wrong_passcode(0) + "8302"] {
            answer(&mut tab, &typed).await;
            assert_says(&tab, "Enter your code", "The code or the PIN is not right");
        }
        answer(&mut tab, &(jo.passcode(0) + "8302")).await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
fn a_request_that_was_denied_or_missed_is_sent_again_without_the_password() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let mut tab = after_password(&at).await;
        app.say(AppAnswer::Decline).await.done();
        for _ in 0..2 {
            tab.reload().await;
            assert_says(&tab, "Request denied", "denied on your phone");
        }
        assert!(app.logins().await.is_empty(), "a reload makes no phone ring");

        at.set("app.seconds", "10").await;
        press(&mut tab, "Send a new request").await;
        at.wait(Duration::from_secs(13)).await;
        tab.reload().await;
        assert_says(&tab, "No response", "did not get a response");

        press(&mut tab, "Send a new request").await;
        let other = number(&tab).map(|number| if number == 10 { 11 } else { 10 });
        app.say(approval(other, "")).await.refused();
        tab.reload().await;
        assert_says(&tab, "We could not verify your identity", "did not match");
        assert_eq!(failures(&at).await, 3);

        press(&mut tab, "Send a new request").await;
        app.say(approval(number(&tab), "")).await.done();
        tab.reload().await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
fn a_report_of_fraud_ends_the_sign_in() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let app = at.app("jo").await;
        let mut tab = after_password(&at).await;
        app.say(AppAnswer::Fraud).await.done();
        tab.reload().await;
        assert_says(&tab, "Sign in", "reported as fraud");
    });
}

#[test]
fn a_text_survives_a_typo_and_can_be_sent_again() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let mut tab = after_password(&at).await;
        answer(&mut tab, "12345").await;
        assert_says(&tab, TEXTED, "Check the text message");
        answer(&mut tab, &carrier.passcode(0).await).await;
        assert_eq!((title(&tab).as_str(), carrier.requests().len()), (ACCOUNT, 1));

        sign_in_again(&mut tab).await;
        at.pass(minutes(6)).await;
        answer(&mut tab, &carrier.passcode(1).await).await;
        assert_says(&tab, "Timed out", "has expired");
        press(&mut tab, "Send a new code").await;
        press(&mut tab, "Send a new code").await;
        answer(&mut tab, &carrier.passcode(3).await).await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
fn a_text_that_cannot_be_sent_is_named_and_a_token_stands_in() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        let mo = at.user("mo").with_password(PASSWORD).with_hotp().await;
        for name in ["jo", "mo"] {
            at.add_phone(name, NUMBER, Contact::Text).await;
        }
        at.cut(CARRIER);
        let mut tab = after_password(&at).await;
        assert_says(&tab, "We could not verify your identity", "could not send you a text");

        let mut other = at.tab(Pages::Portal);
        let form = password_form(&mut other, "mo", PASSWORD).await;
        other.go(form).await;
        assert_says(&other, "Enter your code", "could not reach your phone");
        answer(&mut other, &mo.passcode(0)).await;
        assert_eq!(title(&other), ACCOUNT);

        at.repair(CARRIER);
        press(&mut tab, "Send a new code").await;
        answer(&mut tab, &carrier.passcode(0).await).await;
        assert_eq!(title(&tab), ACCOUNT);
    });
}

#[test]
fn after_an_hour_or_a_new_password_only_the_name_is_kept() {
    flow(async |at| {
        let jo = jo_with_token(&at).await;
        let mut tab = after_password(&at).await;
        at.pass(minutes(60)).await;
        answer(&mut tab, &jo.passcode(0)).await;
        assert_says(&tab, "Sign in", "timed out");
        assert_eq!((field(&tab, "username").as_str(), failures(&at).await), ("jo", 0));

        give_password(&mut tab).await;
        at.edit_user("jo", |it| it.password = text("another horse")).await.done();
        answer(&mut tab, &jo.passcode(0)).await;
        assert_says(&tab, "Sign in", "Enter your password again");
    });
}

#[test]
fn a_mistake_before_a_change_and_with_a_new_number_costs_one_step() {
    flow(async |at| {
        let carrier = at.carrier().await;
        let jo = jo_with_token(&at).await;
        let mut tab = after_password(&at).await;
        answer(&mut tab, &jo.passcode(0)).await;
        at.pass(minutes(6)).await;
        tab.open("/add/text").await;
        press(&mut tab, "Verify now").await;
        answer(&mut tab, &jo.wrong_passcode(1)).await;
        assert_says(&tab, "Enter your code", "That code is not right");
        assert_eq!(failures(&at).await, 1);
        answer(&mut tab, &jo.passcode(1)).await;

        tab.go(click(&tab, "Send code", "number=%2B442079460123")).await;
        answer(&mut tab, "12345").await;
        assert_says(&tab, TEXTED, "Check the text message");
        assert_eq!(field(&tab, "answer"), "12345");
        tab.open(&tab.visit.path.clone()).await;
        assert_eq!((title(&tab).as_str(), carrier.requests().len()), (TEXTED, 1));
        press(&mut tab, "Send a new code").await;
        answer(&mut tab, "12345").await;
        answer(&mut tab, &carrier.passcode(1).await).await;
        assert_eq!(at.view("jo").await.devices.len(), 2, "{}", tab.page.text());
    });
}
