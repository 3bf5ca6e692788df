//! Requests that are not in order. The browser has a session, so only the check keeps the assertion
//! back.

use super::*;
use crate::harness::flow;

/// Expects that `address` leads to our error page, and that administrators can read `why`.
async fn assert_goes_nowhere(at: &Scene, tab: &mut WebTab, address: &str, why: &str) {
    tab.open(address).await;
    tab.assert_says("The application sent a request that we cannot accept");
    assert_eq!(tab.status, 400, "{why}");
    assert_noted(at, why).await;
}

fn with_relay_state(state: &str) -> String {
    let query = serde_urlencoded::to_string([("RelayState", state)]).expect("a query");
    format!("{}&{query}", link(&request("", "")))
}

#[test]
fn no_saml_response_goes_to_an_address_that_is_not_registered() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        for url in [
            "https://elsewhere.example.org/other",
            "https://wiki.example.org/other/",
            "https://wiki.example.org/acs",
            "http://wiki.example.org/other",
            "javascript:alert(1)",
        ] {
            // Not even an error goes there.
            for more in ["", "IsPassive='1' ProtocolBinding='urn:other'"] {
                let asked = request(&format!("AssertionConsumerServiceURL='{url}' {more}"), "");
                assert_goes_nowhere(
                    &at,
                    &mut tab,
                    &link(&asked),
                    &format!("({url:?}) is not registered"),
                )
                .await;
            }
        }
        assert_noted(&at, &format!("{OTHER_CONSUMER} (7)")).await;
        for index in ["8", "-1", "x"] {
            let asked = link(&request(&format!("AssertionConsumerServiceIndex='{index}'"), ""));
            assert_goes_nowhere(&at, &mut tab, &asked, &format!("(index {index:?}")).await;
        }
    });
}

#[test]
fn a_consumer_that_is_removed_during_the_sign_in_gets_nothing() {
    flow(async |at| {
        let (jo, mut tab) = (set_up(&at, |_| {}).await, at.web_tab());
        tab.open(&link(&request("AssertionConsumerServiceIndex='7'", ""))).await;
        tab.type_password("jo", PASSWORD).await;
        edit_wiki(&at, |it| it.consumer_urls = texts(&[CONSUMER])).await;
        tab.type_passcode(&jo, 0).await;
        tab.assert_says("The application sent a request that we cannot accept");
        assert_noted(&at, "was removed during the sign-in").await;
    });
}

#[test]
fn a_deflated_request_that_swells_is_refused() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let padded = |bytes: usize| request("", &" ".repeat(bytes));
        assert_eq!(ask(&mut tab, &padded(60_000)).await.texts("NameID"), ["jo"]);
        let swelling = link(&padded(1_000_000));
        assert!(swelling.len() < 8_000, "{}", swelling.len());
        assert_goes_nowhere(&at, &mut tab, &swelling, "exceeds 65536 bytes when decompressed")
            .await;
    });
}

#[test]
fn a_saml_request_that_cannot_be_read_or_is_not_ours_gets_a_page() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let good = request("", "");
        let entity = format!("<!DOCTYPE a [<!ENTITY wiki '{WIKI_ID}'>]>");
        for (address, why) in [
            (link(&(entity + &good.replace(WIKI_ID, "&wiki;"))), "no DTD"),
            (SIGN_IN.to_owned(), "without a SAMLRequest"),
            (link(&format!("<!DOCTYPE a>{good}")), "no DTD"),
            (format!("{SIGN_IN}?SAMLRequest=%3Ca%2F%3E"), "not valid base64"),
            (format!("{SIGN_IN}?SAMLRequest=%2F%2F%2F%2F"), "not UTF-8 XML"),
            (format!("{}&SAMLRequest=AAAA", link(&good)), "duplicate SAMLRequest"),
            (link(&good.replace("</Issuer>", "")), "not well-formed"),
            (link(&request("", &"<a>".repeat(5_000))), "nested 16 deep"),
            (link(&good.replace(":2.0:protocol", ":other")), "not a SAML 2.0 AuthnRequest"),
            (link(&good.replace("ID='_asked'", "")), "no valid ID"),
            (link(&good.replace(WIKI_ID, "urn:unknown")), "has the entity ID \"urn:unknown\""),
            (link(&good.replace("mfa.example", "idp.example")), "Destination is \"https://idp."),
        ] {
            assert_goes_nowhere(&at, &mut tab, &address, why).await;
        }
    });
}

#[test]
fn what_we_cannot_do_is_answered_with_its_status_before_anybody_signs_in() {
    flow(async |at| {
        set_up(&at, |_| {}).await;
        let artifact = "ProtocolBinding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Artifact'";
        let smartcard = context("urn:oasis:names:tc:SAML:2.0:ac:classes:Smartcard");
        for (asked, codes, why) in [
            (request("", "").replace("'2.0'", "'1.1'"), vec!["VersionMismatch"], "\"1.1\""),
            (request(artifact, ""), vec!["Responder", "UnsupportedBinding"], "HTTP-Artifact"),
            (request("", &smartcard), vec!["Responder", "NoAuthnContext"], "Smartcard"),
        ] {
            let mut tab = at.web_tab();
            tab.open(&format!("{}&RelayState=back", link(&asked))).await;
            Document::posted_by(&tab).assert_fails(&codes);
            assert_eq!(tab.departure().fields["RelayState"], "back");
            assert_noted(&at, why).await;
        }
    });
}

#[test]
fn a_relay_state_comes_back_exactly_or_the_request_is_refused() {
    flow(async |at| {
        let (jo, mut tab) = (set_up(&at, |_| {}).await, at.web_tab());
        let markup = "\"><script>alert('1')</script>&lt; +%41 ";
        tab.open(&with_relay_state(markup)).await;
        tab.type_password("jo", PASSWORD).await;
        tab.type_passcode(&jo, 0).await;
        assert_eq!(tab.departure().fields["RelayState"], markup);
        assert!(!tab.page.0.contains("<script>alert"), "{}", tab.page.0);

        // The texts of a page lose these control characters.
        let controls = ">\t\u{1b}\u{85}\u{202e}\u{200f}\u{2028}\r\n<";
        for state in [controls, "李 مريم Иван 🦀", &"long".repeat(500)] {
            tab.open(&with_relay_state(state)).await;
            assert_eq!(tab.departure().fields["RelayState"], state);
        }
        for encoded in ["a%00", "a%0Ab", "a%0Db", "%FF"] {
            let address = format!("{}&RelayState={encoded}", link(&request("", "")));
            assert_goes_nowhere(&at, &mut tab, &address, "cannot return it unchanged").await;
        }
        let too_long = with_relay_state(&"long".repeat(1_500));
        assert_goes_nowhere(&at, &mut at.web_tab(), &too_long, "too long").await;
    });
}
