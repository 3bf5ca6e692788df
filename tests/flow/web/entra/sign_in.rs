//! The way from a good hint to the answer.

use serde_json::json;
use watchword_api::{self as api, BlockSpec};
use watchword_core::user::device::Contact;

use super::stand_in::member;
use super::{arrive, assert_noted, assert_refused, set_up, verify};
use crate::harness::{Outcome as _, flow, flow_of_three};

#[test]
#[ignore = "slow"]
fn entra_gets_a_token_by_the_rules_of_its_reference_for_each_of_two_people_in_one_browser() {
    flow_of_three(async |at| {
        let entra = set_up(&at).await;
        let jo = at.user("jo@example.org").with_hotp().await;
        let alice = at.user("alice@example.org").with_hotp().await;
        let for_jo = entra.call(&member(1, "Jo@Example.org"));
        let mut tab = arrive(&at, &entra, &for_jo).await;
        tab.assert_says("Signing in as jo");
        tab.assert_says("five minutes");
        verify(&mut tab, &jo, 0).await;
        assert_eq!(entra.judge(&for_jo, tab.departure()).await.as_deref(), Ok("otp"));

        // The session is enough for the same person. Neither `state` nor `nonce` must come.
        let mut again = entra.call(&member(1, "jo@example.org"));
        again.fields.retain(|name, _| !["state", "nonce"].contains(name));
        entra.send(&mut tab, &again).await;
        assert_eq!(entra.judge(&again, tab.departure()).await.as_deref(), Ok("otp"));

        // It is nothing to somebody else, and each tab stays with its own request.
        let (mut other, for_alice) = (tab.clone(), entra.call(&member(2, "alice@example.org")));
        entra.send(&mut other, &for_alice).await;
        other.assert_says("Signing in as alice");
        verify(&mut other, &alice, 0).await;
        assert_eq!(entra.judge(&for_alice, other.departure()).await.as_deref(), Ok("otp"));
        let for_alice = entra.call(&member(2, "alice@example.org"));
        entra.send(&mut tab, &for_jo).await;
        tab.assert_says("Signing in as jo");
        entra.send(&mut other, &for_alice).await;
        assert_eq!(entra.judge(&for_alice, other.departure()).await.as_deref(), Ok("otp"));
        verify(&mut tab, &jo, 1).await;
        assert_eq!(entra.judge(&for_jo, tab.departure()).await.as_deref(), Ok("otp"));
    });
}

#[test]
fn entra_is_told_only_a_factor_that_was_shown_and_that_it_has_asked_for() {
    flow(async |at| {
        let entra = set_up(&at).await;
        let jo = at.user("jo@example.org").with_hotp().await;
        let asking = |acr: &[&str], amr: &[&str]| {
            let claims = json!({"id_token": {"acr": {"values": acr}, "amr": {"values": amr}}});
            entra.call(&member(1, "jo@example.org")).with("claims", &claims.to_string())
        };
        for call in
            [asking(&["knowledgeorinherence"], &["otp"]), asking(&["possession"], &["face"])]
        {
            assert_refused(&at, &entra, &call, "access_denied", "a different factor type").await;
        }
        let call = asking(&["possession"], &["fido", "pop"]);
        let mut tab = arrive(&at, &entra, &call).await;
        verify(&mut tab, &jo, 0).await;
        assert_eq!(entra.judge(&call, tab.departure()).await, Err("access_denied".to_owned()));
        assert_noted(&at, &call, "does not accept: hotp").await;

        // A bypass is no factor.
        at.bypass("jo", None).await.done();
        let call = asking(&["knowledge", "knowledgeorpossession"], &["sms", "otp"]);
        let mut tab = arrive(&at, &entra, &call).await;
        verify(&mut tab, &jo, 1).await;
        assert_eq!(entra.judge(&call, tab.departure()).await.as_deref(), Ok("otp"));

        let body = BlockSpec { reason: "lost".to_owned(), ..BlockSpec::default() };
        at.perform(api::BlockUser { user: "jo".to_owned(), body }).await.done();
        entra.send(&mut tab, &call).await;
        tab.assert_says("You cannot sign in at the moment");
        tab.press("Back to the application", &[]).await;
        assert_eq!(entra.judge(&call, tab.departure()).await, Err("access_denied".to_owned()));
    });
}

#[test]
#[ignore = "slow"]
fn nobody_rings_a_phone_without_a_hint_and_a_click() {
    flow(async |at| {
        let (carrier, entra) = (at.carrier().await, set_up(&at).await);
        at.user("jo@example.org").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        let call = entra.call(&member(1, "jo@example.org"));
        let nameless = call.clone().with("id_token_hint", "").with("login_hint", "jo@example.org");
        assert_refused(&at, &entra, &nameless, "invalid_request", "no id_token_hint").await;
        let mut tab = arrive(&at, &entra, &call).await;
        tab.assert_says("Verify your identity");
        // The address of the request is nothing in another browser.
        let mut stranger = at.web_tab();
        stranger.post_from_elsewhere(&format!("{}sign-in/verify", tab.address), &[]).await;
        stranger.assert_says("This sign-in has ended");
        assert!(carrier.requests().is_empty() && at.attempts().await.is_empty());

        tab.press("Continue", &[]).await;
        let passcode = carrier.passcode(0).await;
        tab.press("Continue", &[("answer", &passcode)]).await;
        assert_eq!(entra.judge(&call, tab.departure()).await.as_deref(), Ok("sms"));
    });
}
