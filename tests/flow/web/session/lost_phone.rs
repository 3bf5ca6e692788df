//! "I lost my phone" signs that phone out, whichever methods its user keeps.

use watchword_api::PORTAL_PAGE;
use watchword_core::user::device::Contact;

use super::*;
use crate::harness::{Outcome as _, ProviderLog, flow, flow_at_both_levels};

const NUMBER: &str = "+442079460123";
const SIM_WARNING: &str = "Whoever has your SIM card";

async fn sign_in_by_sms(tab: &mut WebTab, address: &str, carrier: &ProviderLog, sms: usize) {
    tab.open(address).await;
    tab.type_password("jo", PASSWORD).await;
    tab.type_answer(&carrier.passcode(sms).await).await;
}

#[test]
fn lost_phone_is_signed_out_although_its_number_stays() {
    flow_at_both_levels(async |at| {
        let carrier = at.carrier().await;
        at.user("jo").with_password(PASSWORD).await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        let wiki = Application::add(&at, "wiki", |it| it.remember_browser_seconds = Some(86_400));
        let wiki = wiki.await;
        let mut phone = at.web_tab();
        phone.open(&wiki.link()).await;
        phone.type_password("jo", PASSWORD).await;
        let passcode = carrier.passcode(0).await;
        phone.press("Continue", &[("answer", &passcode), ("remember", "yes")]).await;
        let tokens = wiki.tokens(&at, &phone).await;
        sign_in_by_sms(&mut phone, PORTAL_PAGE, &carrier, 1).await;

        let mut laptop = at.web_tab();
        sign_in_by_sms(&mut laptop, PORTAL_PAGE, &carrier, 2).await;
        laptop.open(&format!("{PORTAL_PAGE}new-phone?old=gone")).await;
        laptop.press("Continue", &[]).await;
        laptop.assert_says(SIM_WARNING);
        assert_eq!(laptop.page.text().contains("Sign out"), at.is_upgraded());

        assert!(!wiki.refreshes(&at, &tokens).await);
        phone.open(PORTAL_PAGE).await;
        phone.assert_says(ASKS_PASSWORD);
        phone.open(&wiki.link()).await;
        phone.type_password("jo", PASSWORD).await;
        phone.assert_says("Enter the code from the text");
    });
}

#[test]
fn page_after_a_loss_names_the_number_that_still_works() {
    flow(async |at| {
        at.carrier().await;
        let jo = with_token(&at, "jo").await;
        at.add_phone("jo", NUMBER, Contact::Text).await;
        at.edit_user("jo", |it| it.method = text("passcode")).await.done();
        let token = at.view("jo").await.devices.remove(0).id;
        let mut tab = at.web_tab();
        tab.open(PORTAL_PAGE).await;
        tab.type_password("jo", PASSWORD).await;
        tab.type_passcode(&jo, 0).await;
        tab.open(&format!("{PORTAL_PAGE}new-phone?old=gone")).await;
        tab.press("Continue", &[("method", &token)]).await;
        tab.assert_says("These methods still work: Text to");
        tab.assert_says(SIM_WARNING);
        assert!(!tab.page.text().contains("No one can sign in"));
    });
}
