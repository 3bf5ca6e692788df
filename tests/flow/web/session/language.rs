//! A user's language holds on every page.

use watchword_api::PORTAL_PAGE;

use super::*;
use crate::harness::{Outcome as _, flow};
use crate::people::campaign::{add, retirement};

fn language(tab: &WebTab) -> String {
    tab.page.all("html")[0].get("lang")
}

#[test]
fn language_chosen_at_one_site_holds_at_the_other() {
    flow(async |at| {
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        tab.open(PORTAL_PAGE).await;
        tab.press("Deutsch", &[]).await;
        tab.open(&wiki.link()).await;
        assert_eq!(language(&tab), "de");
        tab.press("Français", &[]).await;
        tab.open(PORTAL_PAGE).await;
        assert_eq!(language(&tab), "fr");
    });
}

#[test]
fn stored_language_holds_from_the_right_password_until_the_sign_out() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        at.edit_user("jo", |it| it.language = text("de")).await.done();
        let (wiki, mut tab) = (Application::add(&at, "wiki", |_| {}).await, at.web_tab());
        add(&at, retirement(&at, "sales").await).await;
        tab.open(&wiki.link()).await;
        tab.type_password("jo", "a guess").await;
        assert_eq!(language(&tab), "en");
        tab.type_password("jo", PASSWORD).await;
        assert_eq!(language(&tab), "de");
        tab.press("Weiter", &[("answer", &jo.passcode(0))]).await;
        tab.assert_says("Ihre Organisation");
        tab.open("/sso/").await;
        tab.press("Abmelden", &[]).await;
        assert_eq!(language(&tab), "en");
    });
}
