//! The slips of a new employee, in a browser without script.

use watchword_api as api;
use watchword_core::user::device::Contact;

use super::{filled, signed_in};
use crate::harness::{Html, Outcome as _, Pages, Scene, Tab, approval, assert_says, flow};

const PASSWORD: &str = "username=jo&password=horse";

async fn invite(at: &Scene, name: &str) -> String {
    let body =
        api::InvitationSpec { seconds: 600, mail: false, replaces: None, choose_password: false };
    at.perform(api::InviteUser { user: name.to_owned(), body }).await.done().code
}

async fn send(tab: &mut Tab, address: &str, form: &str) {
    tab.go(tab.to(address, Some(form.to_owned()))).await;
}

#[test]
fn somebody_with_an_invitation_is_not_sent_for_another_and_can_open_it_twice() {
    flow(async |at| {
        at.user("jo").with_password("horse").await;
        at.user("mo").with_password("horse").await;
        let link = format!("code={}", invite(&at, "jo").await);
        let mut tab = at.tab(Pages::Portal);
        send(&mut tab, "/sign-in/invitation", &link).await;
        send(&mut tab, "/sign-in", "username=jo&password=HORSE").await;
        assert_says(&tab, "not the code from the invitation");
        assert!(!tab.page.text().contains("access pass"), "{}", tab.page.text());
        tab.open("/").await;
        assert!(tab.page.0.contains(r#"value="jo""#), "{:?}", tab.page);

        send(&mut tab, "/sign-in", PASSWORD).await;
        send(&mut tab, "/sign-in/invitation", &link).await;
        assert_says(&tab, "Choose a method");
        // A colleague's link does not lead into this account.
        let other = format!("code={}", invite(&at, "mo").await);
        send(&mut tab, "/sign-in/invitation", &other).await;
        assert_says(&tab, "First, sign in");
    });
}

#[test]
fn digits_in_the_code_of_an_invitation_stand_for_the_letters_that_look_like_them() {
    flow(async |at| {
        at.user("jo").with_password("horse").await;
        let mut code = String::new();
        while !['O', 'I', 'B'].iter().all(|&letter| code.contains(letter)) {
            code = invite(&at, "jo").await;
        }
        let typed = code.replace('O', "0").replace('I', "1").replace('B', "8");
        let mut tab = at.tab(Pages::Portal);
        send(&mut tab, "/sign-in", PASSWORD).await;
        send(&mut tab, "/sign-in/next", &format!("answer={typed}")).await;
        assert_says(&tab, "Choose a method");
    });
}

#[test]
fn a_letter_in_a_phone_number_sends_no_text_to_a_stranger() {
    flow(async |at| {
        let carrier = at.carrier().await;
        at.set("portal.offers", "text").await;
        let mut tab = signed_in(&at, at.tab(Pages::Portal), "jo").await;
        tab.open("/add/text").await;
        tab.go(filled(&tab, "/add?replaces=", "number=%2B44207946O199")).await;
        assert_says(&tab, "cannot contain letters");
        assert!(tab.page.0.contains("44207946O199"), "{:?}", tab.page);
        assert!(carrier.requests().is_empty());
    });
}

#[test]
fn the_app_on_a_lost_phone_is_not_overlooked() {
    flow(async |at| {
        at.user("jo").with_password("horse").await;
        let mut tab = at.tab(Pages::Portal);
        let app = at.app("jo").await;
        send(&mut tab, "/sign-in", PASSWORD).await;
        app.say(approval(number_on(&tab), "")).await.expect("it is approved");
        tab.open("/sign-in/next").await;
        assert_says(&tab, "I lost my phone");
        at.add_phone("jo", "+442079460199", Contact::Text).await;
        tab.open("/new-phone?old=gone").await;
        let chosen = |it: &Html| it.get("value") == "gone" && it.has("checked");
        assert!(tab.page.all("input").iter().any(chosen), "{:?}", tab.page);
        tab.go(filled(&tab, "/new-phone", "old=gone&number-1=")).await;
        assert_says(&tab, "Select at least one method");
    });
}

/// The number that the page wants to have typed into the app.
fn number_on(tab: &Tab) -> Option<u8> {
    tab.page.all("p").iter().find(|it| it.get("id") == "number")?.text().parse().ok()
}

#[test]
fn a_browser_is_remembered_without_script_if_the_last_form_has_the_tick() {
    flow(async |at| {
        at.edit_client("portal", |it| it.remember_browser_seconds = Some(86_400)).await.done();
        let count = async |user: &str| {
            at.perform(api::ListBrowsers { user: user.to_owned() }).await.done().len()
        };
        let is_ticked = |tab: &Tab| {
            tab.page.all("input").iter().any(|it| it.get("name") == "remember" && it.has("checked"))
        };
        let user = at.user("jo").with_password("horse").with_hotp().await;
        for (counter, tick, wanted) in [(0, "", 0), (1, "&remember=yes", 1)] {
            let mut tab = at.tab(Pages::Portal);
            send(&mut tab, "/sign-in", PASSWORD).await;
            send(&mut tab, "/sign-in/next", "answer=000000&remember=yes").await;
            assert!(is_ticked(&tab), "{:?}", tab.page);
            let answer = format!("answer={}{tick}", user.passcode(counter));
            send(&mut tab, "/sign-in/next", &answer).await;
            assert_eq!(count("jo").await, wanted);
        }

        at.user("mo").with_password("horse").await;
        let (app, mut tab) = (at.app("mo").await, at.tab(Pages::Portal));
        send(&mut tab, "/sign-in", "username=mo&password=horse").await;
        tab.open("/sign-in/next?remember=yes").await;
        assert!(is_ticked(&tab), "{:?}", tab.page);
        app.say(approval(number_on(&tab), "")).await.expect("it is approved");
        tab.reload().await;
        assert_eq!(count("mo").await, 1);
    });
}
