//! The user's side of a call to the help desk: a temporary access pass, and verification by passkey.

use watchword_api as api;

use super::passkey::enrol;
use super::steps::{HOME, PASSWORD, after_password, answer, choose, follow, touch, ways};
use crate::harness::{Outcome as _, Pages, Scene, assert_says, flow, press};

/// Issues Jo a pass for one sign-in.
pub(super) async fn issue_pass(at: &Scene) -> String {
    let body = api::AccessPassSpec { reason: "lost".to_owned(), seconds: None, uses: Some(1) };
    at.perform(api::IssueAccessPass { user: "jo".to_owned(), body }).await.done().pass
}

#[test]
fn a_pass_comes_first_and_leads_from_the_lost_method_to_a_new_one() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let pass = issue_pass(&at).await;
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        assert_says(&tab, "Enter your temporary access pass");
        assert_eq!(ways(&tab).await, ["pass", "passcode"]);
        answer(&mut tab, "AAAA-AAAA-AAAA-AAAA").await;
        assert_says(&tab, "That pass is not right");
        answer(&mut tab, &pass.to_lowercase()).await;

        assert_says(&tab, "Which methods have you lost?");
        let token = at.view("jo").await.devices[0].id.clone();
        press(&mut tab, "Continue", &[("method", &token)]).await;
        assert_says(&tab, "Choose a method");
        assert!(at.view("jo").await.devices.is_empty());

        // Nobody who has only the password gets further, but the next pass does.
        let stranger = after_password(&at, Pages::Portal, PASSWORD).await;
        assert_says(&stranger, "Ask your help desk for a temporary access pass");
        let pass = issue_pass(&at).await;
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        answer(&mut tab, &pass).await;
        assert_says(&tab, "Choose a method");
    });
}

#[test]
fn a_newcomer_who_has_a_pass_is_asked_for_it() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let pass = issue_pass(&at).await;
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        assert_says(&tab, "Enter your temporary access pass");
        answer(&mut tab, &pass).await;
        assert_says(&tab, "Choose a method");
    });
}

#[test]
fn a_caller_shows_a_passkey_and_has_one_try_at_the_number() {
    flow(async |at| {
        at.set("passkey.wait_hours", "0").await;
        enrol(&at).await;
        let codes = at.add_codes("jo", 2).await;
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        choose(&mut tab, "codes").await;
        answer(&mut tab, &codes[0]).await;
        assert_says(&tab, HOME);
        tab.open("/verify").await;
        assert_says(&tab, "not waiting for a verification");

        let ask = async || {
            let ask = api::VerifyByPasskey { user: "jo".to_owned(), body: api::NoFields {} };
            at.perform(ask).await.done().number.expect("a number")
        };
        let call = async || {
            let show = api::ShowRecovery { user: "jo".to_owned(), query: api::Wait { wait: 0 } };
            at.perform(show).await.done().call
        };
        let number = ask().await;
        tab.go(tab.to("/verify", Some(format!("answer={number:04}")))).await;
        assert_says(&tab, "Verify with your passkey to continue");
        assert_eq!(call().await.expect("it waits").cleared, None);

        tab.open("/").await;
        follow(&mut tab, "Verify your call").await;
        press(&mut tab, "Verify now", &[]).await;
        assert!(!tab.page.text().contains("Use another way"), "{}", tab.page.text());
        touch(&mut tab, 7).await;
        assert!(!tab.page.text().contains(&number.to_string()), "{}", tab.page.text());
        answer(&mut tab, "12").await;
        assert_says(&tab, "Enter exactly four digits.");
        answer(&mut tab, &format!("{:04}", (number + 1) % 10_000)).await;
        assert_says(&tab, "the verification has ended");
        assert!(call().await.is_none());

        let number = ask().await;
        tab.open("/verify").await;
        let form =
            tab.page.all("form").into_iter().find(|it| it.get("action").ends_with("/verify"));
        let form = form.expect("the form");
        let sent = tab.filled(&form, &[("answer", &format!("{number:04}"))]);
        // A double click.
        for _ in 0..2 {
            tab.go(sent.clone()).await;
            assert_says(&tab, "Your call is verified");
        }
        assert!(call().await.expect("it is kept").cleared.is_some());
    });
}

#[test]
fn a_pass_for_one_sign_in_outlasts_a_lockout_and_the_change_of_a_temporary_password() {
    flow(async |at| {
        at.set("lockout.passcode_failures", "1").await;
        let jo = at.user("jo").with_hotp().await;
        at.edit_user("jo", |it| {
            (it.password, it.password_temporary) = (Some(PASSWORD.to_owned()), Some(true))
        })
        .await
        .done();
        let pass = issue_pass(&at).await;
        let mut guesser = after_password(&at, Pages::Portal, PASSWORD).await;
        answer(&mut guesser, &jo.wrong_passcode(0)).await;
        assert_eq!(at.view("jo").await.state, api::UserState::Locked);

        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        answer(&mut tab, &jo.passcode(0)).await;
        assert_says(&tab, "Enter your temporary access pass");
        answer(&mut tab, &pass).await;
        assert_says(&tab, "Choose a new password");
    });
}

#[test]
fn pass_works_in_the_portal_during_a_password_lockout() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        let guess = async |numbers: std::ops::Range<u32>| {
            for number in numbers {
                after_password(&at, Pages::Portal, &format!("guess {number}")).await;
            }
        };
        let pass = issue_pass(&at).await;
        guess(0..10).await;
        assert_eq!(at.view("jo").await.state, api::UserState::Locked);
        let mut tab = after_password(&at, Pages::Portal, PASSWORD).await;
        answer(&mut tab, &pass).await;
        assert_says(&tab, "Which methods have you lost?");

        let pass = issue_pass(&at).await;
        guess(10..26).await;
        assert_eq!(at.count("wrong password").await, 10 + 10 + 3, "a pass allows few more guesses");
        assert_says(&after_password(&at, Pages::Portal, PASSWORD).await, "password is incorrect");
        assert_says(
            &after_password(&at, Pages::Portal, &format!("{PASSWORD},{pass}")).await,
            "Which methods have you lost?",
        );
    });
}
