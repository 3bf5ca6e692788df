//! A sign-out that the application starts.

use flate2::read::DeflateDecoder;

use super::*;
use crate::harness::{flow, flow_of_three};

const SIGN_OUT: &str = "https://mfa.example.org/sso/saml/sign-out";
const LOGOUT_URL: &str = "https://wiki.example.org/slo?a=1";
const QUESTION: &str = "Do you want to sign out?";
const SIGNED_OUT: &str = "You are signed out";

/// A request for the address `to`.
fn logout(to: &str, session: &str) -> String {
    let children = format!("<NameID>jo</NameID><p:SessionIndex>{session}</p:SessionIndex>");
    request("", &children).replace("AuthnRequest", "LogoutRequest").replace(SIGN_IN, to)
}

fn logout_link(request: &str) -> String {
    link(request).replace(SIGN_IN, SIGN_OUT)
}

/// The `SessionIndex` of the browser's session. `None`: it has none.
async fn session(tab: &WebTab) -> Option<String> {
    let response = ask(&mut tab.clone(), &request("IsPassive='true'", "")).await;
    let statement = response.all("AuthnStatement").pop();
    statement.and_then(|it| it.attribute("SessionIndex")).map(str::to_owned)
}

/// Signs jo in again, and returns the `SessionIndex`.
async fn sign_in_again(tab: &mut WebTab, jo: &User, counter: u64) -> String {
    tab.open(&link(&request("", ""))).await;
    tab.type_password("jo", PASSWORD).await;
    tab.type_passcode(jo, counter).await;
    session(tab).await.expect("a session")
}

/// Expects that the session has ended, and that `tab` has left with a response that says so.
async fn assert_answered(tab: &WebTab, relay_state: Option<&str>) {
    let left = tab.departure();
    assert!(left.url.starts_with(&format!("{LOGOUT_URL}&SAMLResponse=")), "{left:?}");
    assert_eq!(left.fields.get("RelayState").map(String::as_str), relay_state);
    assert!(left.fields["SigAlg"].ends_with("#rsa-sha256"));
    assert!(left.fields.contains_key("Signature"));
    let bytes = BASE64.decode(left.fields["SAMLResponse"].as_bytes()).expect("base64");
    let mut xml = String::new();
    DeflateDecoder::new(bytes.as_slice()).read_to_string(&mut xml).expect("deflated XML");
    let response = Document::parse(&xml);
    assert_eq!(response.get("LogoutResponse", "InResponseTo"), "_asked");
    assert_eq!(response.get("LogoutResponse", "Destination"), LOGOUT_URL);
    assert_eq!(response.texts("Issuer"), [OUR_ID]);
    assert!(response.get("StatusCode", "Value").ends_with(":status:Success"));
    assert_eq!(session(tab).await, None);
}

#[test]
#[ignore = "slow"]
fn a_logout_request_ends_its_own_session_at_once_and_asks_about_another() {
    flow_of_three(async |at| {
        let (mut tab, jo) = signed_in(&at).await;
        let first = session(&tab).await.expect("a session");
        // As node-saml does by default, and without a logout URL.
        tab.open(&link(&logout(SIGN_IN, &first))).await;
        tab.assert_says(SIGNED_OUT);

        edit_wiki(&at, |it| it.logout_url = text(LOGOUT_URL)).await;
        at.settle().await;
        let second = sign_in_again(&mut tab, &jo, 1).await;
        let message = BASE64.encode(logout(SIGN_OUT, &second).as_bytes());
        let form = [("SAMLRequest", message.as_str()), ("RelayState", "a b&ü")];
        tab.post_from_elsewhere(SIGN_OUT, &form).await;
        assert_answered(&tab, Some("a b&ü")).await;

        let third = sign_in_again(&mut tab, &jo, 2).await;
        let outdated = logout_link(&logout(SIGN_OUT, &second));
        tab.open(&format!("{outdated}&RelayState=back")).await;
        tab.assert_says(QUESTION);
        assert_eq!(session(&tab).await, Some(third));
        tab.press("Sign out", &[]).await;
        assert_answered(&tab, Some("back")).await;

        tab.open(&outdated).await;
        assert_answered(&tab, None).await;
    });
}

#[test]
fn a_logout_request_with_a_mistake_gets_no_response_but_its_user_can_sign_out() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        edit_wiki(&at, |it| it.logout_url = text(LOGOUT_URL)).await;
        let good = logout(SIGN_OUT, &session(&tab).await.expect("a session"));
        for (address, why) in [
            (logout_link(&good.replace(WIKI_ID, "urn:unknown")), "entity ID \"urn:unknown\""),
            (logout_link(&good.replace("mfa.example", "idp.example")), "Destination is"),
            (logout_link(&good.replace("'2.0'", "'1.1'")), "version \"1.1\""),
            (logout_link(&request("", "")), "received an AuthnRequest"),
            (format!("{}&RelayState={}", logout_link(&good), "x".repeat(2_001)), "2000 bytes"),
            (format!("{SIGN_OUT}?SAMLRequest=%3C"), "not valid base64"),
        ] {
            tab.open(&address).await;
            tab.assert_says(QUESTION);
            assert_noted(&at, why).await;
        }
        tab.press("Sign out", &[]).await;
        tab.assert_says(SIGNED_OUT);
        assert_eq!(session(&tab).await, None);
    });
}
