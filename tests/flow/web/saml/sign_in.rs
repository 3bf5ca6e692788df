//! Requests that are in order, and what their responses say.

use watchword_base::sender::Sender;

use super::*;
use crate::harness::{flow, flow_of_three, minutes};

#[test]
fn a_user_signs_in_across_nodes_and_the_assertion_is_for_that_request_alone() {
    flow_of_three(async |at| {
        let (tab, _) = signed_in(&at).await;
        let response = Document::posted_by(&tab);
        assert_eq!(tab.departure().url, CONSUMER);
        assert!(!tab.departure().fields.contains_key("RelayState"));
        assert!(response.get("StatusCode", "Value").ends_with(":status:Success"));
        assert_eq!(response.texts("Issuer"), [OUR_ID, OUR_ID]);
        assert_eq!(response.texts("NameID"), ["jo"]);
        assert_eq!(response.texts("Audience"), [WIKI_ID]);
        assert_eq!(response.texts("AuthnContextClassRef"), [MFA]);
        assert_eq!(response.get("SubjectConfirmationData", "Recipient"), CONSUMER);
        assert_eq!(response.get("SubjectConfirmationData", "InResponseTo"), "_asked");
        let issued = response.get("Assertion", "IssueInstant");
        assert!(response.get("Conditions", "NotBefore") < issued);
        assert!(issued < response.get("Conditions", "NotOnOrAfter"));
        let signed = response.all("Reference").into_iter().filter_map(|it| it.attribute("URI"));
        let ids = ["Response", "Assertion"].map(|name| format!("#{}", response.get(name, "ID")));
        assert_eq!(signed.collect::<Vec<_>>(), ids);
        at.settle().await;
        let is_used_up = at.run(async |node| {
            node.logins.look(|state| state.redemptions().has_attempt(state.attempts().next() - 1))
        });
        assert!(is_used_up.await);
    });
}

#[test]
fn a_session_answers_by_both_bindings_and_tells_when_it_began() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let first = Document::posted_by(&tab);
        at.pass(minutes(10)).await;
        let redirected = ask(&mut tab, &request("", "")).await;
        let message = BASE64.encode(request("", "").as_bytes());
        tab.post_from_elsewhere(SIGN_IN, &[("SAMLRequest", &message), ("RelayState", "x")]).await;
        assert_eq!(tab.departure().fields["RelayState"], "x");
        for later in [redirected, Document::posted_by(&tab)] {
            for name in ["AuthnInstant", "SessionIndex"] {
                assert_eq!(later.get("AuthnStatement", name), first.get("AuthnStatement", name));
            }
            assert_ne!(later.get("Assertion", "ID"), first.get("Assertion", "ID"));
            assert!(later.get("Conditions", "NotBefore") > first.get("Conditions", "NotOnOrAfter"));
        }
    });
}

#[test]
fn a_request_chooses_among_the_registered_consumers() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        for (attributes, url) in [
            (format!("AssertionConsumerServiceURL='{OTHER_CONSUMER}'"), OTHER_CONSUMER),
            (format!("AssertionConsumerServiceURL='{}'", CONSUMER.replace('&', "&amp;")), CONSUMER),
            ("AssertionConsumerServiceIndex='7'".to_owned(), OTHER_CONSUMER),
            (
                "ProtocolBinding='urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST'".to_owned(),
                CONSUMER,
            ),
        ] {
            let response = ask(&mut tab, &request(&attributes, "")).await;
            assert_eq!(response.get("SubjectConfirmationData", "Recipient"), url, "{attributes}");
            assert_eq!(tab.departure().url, url);
        }
    });
}

#[test]
fn a_forced_request_asks_for_both_factors_again() {
    flow(async |at| {
        let (mut tab, jo) = signed_in(&at).await;
        let first = Document::posted_by(&tab);
        at.pass(minutes(2)).await;
        tab.open(&link(&request("ForceAuthn='true'", ""))).await;
        tab.type_password("jo", PASSWORD).await;
        tab.type_passcode(&jo, 1).await;
        let instant = |it: &Document| it.get("AuthnStatement", "AuthnInstant").to_owned();
        assert!(instant(&Document::posted_by(&tab)) > instant(&first));
    });
}

#[test]
fn a_passive_request_never_shows_a_page() {
    flow(async |at| {
        at.groups(&["editors"]).await;
        let (mut tab, _) = signed_in(&at).await;
        let (passive, no_passive) = (request("IsPassive='true'", ""), ["Responder", "NoPassive"]);
        assert_eq!(ask(&mut tab, &passive).await.texts("NameID"), ["jo"]);
        ask(&mut at.web_tab(), &passive).await.assert_fails(&no_passive);
        ask(&mut tab, &request("IsPassive='1' ForceAuthn='1'", "")).await.assert_fails(&no_passive);

        // A posted request comes without the cookie of the session.
        let (message, mut stranger) = (BASE64.encode(passive.as_bytes()), at.web_tab());
        tab.post_from_elsewhere(SIGN_IN, &[("SAMLRequest", &message)]).await;
        assert_eq!(Document::posted_by(&tab).texts("NameID"), ["jo"]);
        stranger.post_from_elsewhere(SIGN_IN, &[("SAMLRequest", &message)]).await;
        Document::posted_by(&stranger).assert_fails(&no_passive);

        at.edit_client("wiki", |it| it.groups = texts(&["editors"])).await.done();
        ask(&mut tab, &passive).await.assert_fails(&["Responder", "RequestDenied"]);
    });
}

#[test]
fn somebody_outside_the_groups_is_told_so_and_can_go_back() {
    flow(async |at| {
        at.groups(&["editors"]).await;
        let (mut tab, _) = signed_in(&at).await;
        at.edit_client("wiki", |it| it.groups = texts(&["editors"])).await.done();
        tab.open(&link(&request("", ""))).await;
        tab.assert_says("We cannot sign you in to this application");
        tab.press("Back to the application", &[]).await;
        Document::posted_by(&tab).assert_fails(&["Responder", "AuthnFailed"]);
    });
}

#[test]
fn a_trusted_network_is_not_called_mfa_and_a_demand_for_mfa_steps_up() {
    flow(async |at| {
        let jo = set_up(&at, |it| it.trusted_networks = texts(&["192.0.2.0/24"])).await;
        let mut tab = at.web_tab();
        tab.open(&link(&request("", ""))).await;
        tab.type_password("jo", PASSWORD).await;
        assert_eq!(Document::posted_by(&tab).texts("AuthnContextClassRef"), [BY_PASSWORD]);

        let passive = request("IsPassive='true'", &context(MFA));
        ask(&mut tab, &passive).await.assert_fails(&["Responder", "NoPassive"]);
        tab.open(&link(&request("", &context(MFA)))).await;
        tab.assert_says("This application needs a second step");
        tab.press("Continue", &[]).await;
        tab.type_passcode(&jo, 0).await;
        assert_eq!(Document::posted_by(&tab).texts("AuthnContextClassRef"), [MFA]);

        // Many libraries ask for exactly this, and compare the answer.
        let response = ask(&mut tab, &request("", &context(BY_PASSWORD))).await;
        assert_eq!(response.texts("AuthnContextClassRef"), [BY_PASSWORD]);
    });
}

#[test]
fn a_demand_for_mfa_fails_where_the_policy_asks_for_no_second_factor() {
    flow(async |at| {
        set_up(&at, |it| it.second_factor = text("none")).await;
        let mut tab = at.web_tab();
        tab.open(&link(&request("", &context(MFA)))).await;
        tab.type_password("jo", PASSWORD).await;
        Document::posted_by(&tab).assert_fails(&["Responder", "NoAuthnContext"]);
        assert_noted(&at, "requires MFA, but jo used only").await;
    });
}

#[test]
fn two_people_in_one_browser_are_not_mixed_up() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let of_jo = Document::posted_by(&tab);
        let alice = at.user("alice").with_password(PASSWORD).with_hotp().await;
        let about = |name: &str| format!("<Subject><NameID>{name}</NameID></Subject>");
        assert_eq!(ask(&mut tab, &request("", &about("Jo"))).await.texts("NameID"), ["jo"]);
        let for_alice = request("", &about("alice"));
        ask(&mut tab, &for_alice).await.assert_fails(&["Responder", "AuthnFailed"]);
        assert_noted(&at, "requested user \"alice\", but jo is signed in").await;

        let mut waiting = tab.clone();
        waiting.open(&link(&request("ForceAuthn='1'", &about("jo")))).await;
        tab.open(&link(&request("ForceAuthn='1'", "").replace("_asked", "_second"))).await;
        tab.type_password("alice", PASSWORD).await;
        tab.type_passcode(&alice, 0).await;
        let of_alice = Document::posted_by(&tab);
        assert_eq!(of_alice.texts("NameID"), ["alice"]);
        assert_eq!(of_alice.get("Response", "InResponseTo"), "_second");
        let session = |it: &Document| it.get("AuthnStatement", "SessionIndex").to_owned();
        assert_ne!(session(&of_alice), session(&of_jo));
        let address = waiting.address.clone();
        waiting.open(&address).await;
        Document::posted_by(&waiting).assert_fails(&["Responder", "AuthnFailed"]);
    });
}

#[test]
fn token_and_mobile_classes_are_answered_after_a_passcode() {
    flow(async |at| {
        let (mut tab, _) = signed_in(&at).await;
        let class = |name: &str| format!("urn:oasis:names:tc:SAML:2.0:ac:classes:{name}");
        let names = ["TimeSyncToken", "MobileTwoFactorContract"];
        for name in names {
            let response = ask(&mut tab, &request("", &context(&class(name)))).await;
            assert_eq!(response.texts("AuthnContextClassRef"), [MFA], "an HOTP token is neither");
        }
        let mo = at.user("mo").with_password(PASSWORD).with_totp().await;
        let mut tab = at.web_tab();
        tab.open(&link(&request("", &context(&class(names[0]))))).await;
        tab.type_password("mo", PASSWORD).await;
        tab.type_passcode(&mo, watchword_base::clock::now().seconds() / 30).await;
        assert_eq!(Document::posted_by(&tab).texts("AuthnContextClassRef"), [class(names[0])]);
        let response = ask(&mut tab, &request("", &context(&class(names[1])))).await;
        assert_eq!(response.texts("AuthnContextClassRef"), [class(names[1])]);
    });
}

#[test]
fn page_and_prompt_follow_the_language_of_the_user() {
    flow(async |at| {
        set_up(&at, |_| {}).await;
        at.edit_user("jo", |it| it.language = text("de")).await.done();
        let mut tab = at.web_tab();
        tab.open(&link(&request("", ""))).await;
        tab.type_password("jo", PASSWORD).await;
        tab.assert_says("Anmeldung als jo");
        tab.assert_says(
            &watchword_base::language::Translation::or_english("de").say("Enter your passcode:"),
        );
    });
}

#[test]
fn browser_cannot_hide_a_denied_address_behind_a_proxy() {
    flow(async |at| {
        let (signed_in, _) = signed_in(&at).await;
        let denied = texts(&["203.0.113.0/24", "10.0.0.6"]);
        at.edit_client("wiki", |it| it.denied_networks = denied).await.done();
        let proxy = [10, 0, 0, 5].into();
        let disputed = Sender::Disputed(proxy, [[203, 0, 113, 9].into(), [192, 0, 2, 1].into()]);
        for sender in [disputed, Sender::Behind([10, 0, 0, 6].into())] {
            let mut tab = signed_in.clone();
            tab.sender = sender;
            ask(&mut tab, &request("IsPassive='true'", ""))
                .await
                .assert_fails(&["Responder", "RequestDenied"]);

            let mut tab = at.web_tab();
            tab.sender = sender;
            tab.open(&link(&request("", ""))).await;
            tab.type_password("jo", PASSWORD).await;
            assert!(at.last_reason().await.contains("network"), "{sender}");
        }
        let mut tab = signed_in.clone();
        tab.sender = Sender::Behind(proxy);
        assert_eq!(ask(&mut tab, &request("", "")).await.texts("NameID"), ["jo"]);
    });
}
