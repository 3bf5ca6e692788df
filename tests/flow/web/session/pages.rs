//! What the pages say and offer when a sign-in does not go straight through.

use super::*;
use crate::harness::{Outcome as _, flow, minutes};

const NO_ACCESS: &str = "Your account does not have access to this application.";

#[test]
fn somebody_outside_the_groups_learns_why_and_is_recorded_once() {
    flow(async |at| {
        at.groups(&["sales"]).await;
        with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |it| it.groups = texts(&["sales"])).await;
        let (canteen, mut tab) = (Application::canteen(&at).await, at.web_tab());
        tab.open(&wiki.link()).await;
        tab.type_password("jo", "wrong").await;
        tab.assert_says("Your username or password is incorrect");
        tab.type_password("jo", PASSWORD).await;
        tab.assert_says(NO_ACCESS);

        tab.open(&canteen.link()).await;
        tab.type_password("jo", PASSWORD).await;
        let before = at.attempts().await.len();
        tab.open(&wiki.link()).await;
        tab.assert_says(NO_ACCESS);
        assert_eq!((tab.status, at.attempts().await.len()), (403, before + 1));
        tab.press("Back to the application", &[]).await;
        assert_eq!(tab.departure().fields["error"], "access_denied");
    });
}

#[test]
fn each_step_can_be_reloaded_or_left_and_the_first_keeps_the_name() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(&wiki.link()).await;
        let first_page = tab.address.clone();
        tab.type_password("jo", PASSWORD).await;
        reload(&mut tab).await;
        tab.assert_says("Enter your code");
        at.pass(minutes(40)).await;
        tab.type_passcode(&jo, 0).await;
        tab.assert_says("The request has timed out.");
        assert_eq!(tab.address, first_page);
        tab.press("Continue", &[("password", PASSWORD)]).await;
        let (second_page, mut leaving) = (tab.address.clone(), tab.clone());
        leaving.press("Back to the application", &[]).await;
        assert_eq!(leaving.departure().fields["error"], "access_denied");

        tab.type_passcode(&jo, 1).await;
        wiki.tokens(&at, &tab).await;
        // The back button leads forward again, with a code of its own.
        tab.open(&second_page).await;
        wiki.tokens(&at, &tab).await;
    });
}

#[test]
fn a_temporary_password_is_changed_on_the_way_and_a_page_says_so() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let temporary = at.edit_user("jo", |it| {
            (it.password, it.password_temporary) = (text(PASSWORD), Some(true));
        });
        temporary.await.done();
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        wiki.sign_in(&mut tab, ("jo", &jo), 0).await;
        let new = "a battery and a staple";
        tab.press("Change password", &[("password", new), ("again", new)]).await;
        tab.assert_says("Password changed");
        reload(&mut tab).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"][1], "otp");
    });
}

#[test]
fn a_temporary_pin_is_changed_in_a_step_up() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        at.set_temporary_pin("jo", "8302").await;
        let (wiki, canteen) =
            (Application::add(&at, "wiki", |_| {}).await, Application::canteen(&at).await);
        let mut tab = at.web_tab();
        tab.open(&canteen.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.open(&wiki.link()).await;
        tab.press("Continue", &[]).await;
        tab.press("Continue", &[("answer", &format!("{}8302", jo.passcode(0)))]).await;
        tab.assert_says("Choose a new PIN");
        for _twice in 0..2 {
            tab.press("Continue", &[("answer", "5917")]).await;
        }
        wiki.tokens(&at, &tab).await;
    });
}
