//! A session that is not enough for an application is asked only for what it lacks.

use data_encoding::HEXLOWER;
use serde_json::json;
use watchword_api::PasskeyOffer;

use super::*;
use crate::harness::passkey::{PAGE, sign};
use crate::harness::{Outcome as _, approval, flow, flow_of_three, minutes};
use crate::portal::passkey::{SYNCED, enrol};

/// A browser in which Jo has shown only the password.
async fn after_password(at: &Scene) -> WebTab {
    let (canteen, mut tab) = (Application::canteen(at).await, at.web_tab());
    tab.open(&canteen.link()).await;
    tab.type_password("jo", PASSWORD).await;
    assert_eq!(canteen.claims(at, &tab).await["amr"], json!(["pwd"]));
    tab
}

/// Has Jo's passkey sign `challenge`, and sends that with `more` fields.
async fn touch(tab: &mut WebTab, to: &str, challenge: &str, more: &[(&str, &str)]) {
    let signed = sign(challenge, PAGE, SYNCED, 0);
    let fields = [
        ("credential", signed.credential.as_str()),
        ("client_data", signed.client_data.as_str()),
        ("authenticator_data", signed.authenticator_data.as_str()),
        ("signature", signed.signature.as_str()),
    ];
    tab.post(to, &[&fields[..], more].concat()).await;
}

#[test]
#[ignore = "slow"]
fn a_token_steps_a_session_up_for_as_long_as_the_application_takes_it() {
    flow_of_three(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |it| it.second_factor_seconds = Some(600)).await;
        let mut tab = after_password(&at).await;
        for counter in 0..2 {
            let before = tab.cookie("watchword");
            tab.open(&wiki.link()).await;
            tab.assert_says(STEP_UP);
            tab.press("Continue", &[]).await;
            tab.press("Continue", &[("answer", &jo.wrong_passcode(0))]).await;
            tab.assert_says("That code is not right");
            tab.type_passcode(&jo, counter).await;
            assert_eq!(wiki.claims(&at, &tab).await["amr"], json!(["pwd", "otp", "mfa"]));
            assert_ne!(tab.cookie("watchword"), before, "a copy of the old cookie gains nothing");
            tab.open(&wiki.link()).await;
            wiki.tokens(&at, &tab).await;
            at.pass(minutes(11)).await;
        }
    });
}

#[test]
fn no_phone_rings_before_its_user_has_pressed_a_button() {
    flow(async |at| {
        at.user("jo").with_password(PASSWORD).await;
        let phone = at.app("jo").await;
        let wiki = Application::add(&at, "wiki", |it| it.number_matching = Some(true)).await;
        let mut tab = after_password(&at).await;
        tab.open(&wiki.link()).await;
        reload(&mut tab).await;
        assert!(phone.logins().await.is_empty());
        tab.press("Continue", &[]).await;
        reload(&mut tab).await;
        let number = tab.page.all("p").into_iter().find(|it| it.get("id") == "number");
        let number = number.and_then(|number| number.text().parse().ok());
        assert!(number.is_some(), "{}", tab.page.text());
        phone.say(approval(number, "")).await.done();
        reload(&mut tab).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"], json!(["pwd", "swk", "mfa"]));
    });
}

#[test]
fn a_passkey_steps_up_or_signs_in_alone_where_the_policy_allows_that() {
    flow(async |at| {
        at.set("passkey.wait_hours", "0").await;
        enrol(&at).await;
        let vault = Application::add(&at, "vault", |it| it.second_factor = text("passkey")).await;
        let quick = Application::add(&at, "quick", |it| it.passkey_alone = Some(true)).await;
        let mut tab = after_password(&at).await;
        tab.open(&vault.link()).await;
        tab.press("Continue", &[]).await;
        let form = tab.page.all("form").into_iter().find(|it| it.has("data-passkey"));
        let form = form.unwrap_or_else(|| panic!("{}", tab.page.text()));
        touch(&mut tab, &form.get("action"), &form.get("data-passkey"), &[]).await;
        assert_eq!(vault.claims(&at, &tab).await["amr"], json!(["pwd", "pop", "mfa"]));

        let mut tab = at.web_tab();
        tab.open(&quick.link()).await;
        let to = format!("{}sign-in/passkey", tab.address);
        tab.open(&format!("{to}/question")).await;
        let offer: PasskeyOffer = serde_json::from_str(&tab.page.0).expect("a question");
        let id = HEXLOWER.decode(at.view("jo").await.id.as_bytes()).expect("an id");
        let handle = BASE64URL_NOPAD.encode(&id);
        let more = [("question", offer.question.as_str()), ("user_handle", handle.as_str())];
        touch(&mut tab, &to, &offer.passkey.as_ref().expect("one").challenge, &more).await;
        assert_eq!(quick.claims(&at, &tab).await["amr"], json!(["pop", "mfa"]));
        tab.open(&vault.link()).await;
        tab.assert_says(ASKS_PASSWORD);
    });
}

#[test]
fn a_remembered_browser_counts_at_its_own_application_and_is_no_second_factor() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |it| it.remember_browser_seconds = Some(86_400));
        let (wiki, shop) = (wiki.await, Application::add(&at, "shop", |_| {}).await);
        let mut tab = at.web_tab();
        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        tab.press("Continue", &[("answer", &jo.passcode(0)), ("remember", "yes")]).await;
        wiki.tokens(&at, &tab).await;
        tab.open("/sso/").await;
        tab.press("Sign out", &[]).await;

        tab.open(&wiki.link()).await;
        tab.type_password("jo", PASSWORD).await;
        assert_eq!(wiki.claims(&at, &tab).await["amr"], json!(["pwd"]));
        tab.open(&wiki.link()).await;
        wiki.tokens(&at, &tab).await;
        for link in [shop.link(), format!("{}&acr_values=urn:watchword:acr:2fa", wiki.link())] {
            tab.open(&link).await;
            tab.assert_says(STEP_UP);
        }
    });
}

#[test]
fn a_step_up_that_has_timed_out_says_so_and_asks_for_no_password() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let mut tab = after_password(&at).await;
        tab.open(&wiki.link()).await;
        tab.press("Continue", &[]).await;
        at.pass(minutes(40)).await;
        tab.type_passcode(&jo, 0).await;
        tab.assert_says("The request has timed out.");
        tab.assert_says(STEP_UP);
        reload(&mut tab).await;
        assert!(tab.page.news().is_empty(), "{:?}", tab.page.news());
        tab.press("Continue", &[]).await;
        tab.type_passcode(&jo, 1).await;
        wiki.tokens(&at, &tab).await;
    });
}
