//! What tells administrators why a web application does not work, and people where they are signed in.

use serde_json::json;
use watchword_api::{self as api, ClientSetup, SignIn, TestLogin, TestOutcome};

use super::{BACK, add, assert_has, edit, entra, get, oidc, saml};
use crate::harness::{ORIGIN, Outcome, Scene, flow, minutes, text, texts};

const PASSWORD: &str = "correct horse";

async fn setup(at: &Scene, name: &str) -> ClientSetup {
    at.perform(api::ShowApplicationSetup { name: name.to_owned() }).await.done()
}

async fn warnings(at: &Scene, name: &str) -> String {
    setup(at, name).await.warnings.join("\n")
}

#[test]
fn the_nodes_answer_at_each_address_that_a_set_up_names() {
    flow(async |at| {
        for (name, protocol) in [("wiki", oidc()), ("microsoft", entra()), ("vpn", saml())] {
            at.add_web_client(name, protocol, |_| {}).await;
        }
        let site = json!({"forward-auth": {"sites": ["shop.example.org"]}});
        add(&at, json!({"name": "shop", "protocol": site})).await.done();
        let mut asked = 0;
        for name in ["wiki", "microsoft", "vpn", "shop"] {
            for line in setup(&at, name).await.values {
                let Some(path) = line.value.strip_prefix(ORIGIN) else { continue };
                let end = match line.name.as_str() {
                    "Issuer" | "Envoy" => "/",
                    "nginx" => "auth",
                    _ => "",
                };
                assert_ne!(get(&at, &format!("{path}{end}")).await.status, 404, "{line:?}");
                asked += 1;
            }
        }
        assert_eq!(asked, 19);
        let pasted = setup(&at, "microsoft").await.values;
        let pasted: Vec<_> = pasted.iter().take(3).map(|line| line.value.as_str()).collect();
        let discovery = format!("{ORIGIN}/sso/entra/.well-known/openid-configuration");
        assert_eq!(pasted, ["microsoft", discovery.as_str(), super::APP_ID]);
    });
}

#[test]
fn a_set_up_warns_of_plain_http_and_of_what_entra_would_refuse() {
    flow(async |at| {
        at.add_web_client("wiki", oidc(), |_| {}).await;
        let uris =
            ["http://wiki.example.org/back", "http://127.0.0.1/back", "org.example.app:/back"];
        edit(&at, "wiki", json!({"protocol": {"oidc": {"redirect_uris": uris}}})).await.done();
        let said = warnings(&at, "wiki").await;
        assert_has(&said, "http://wiki.example.org/back is not encrypted");
        assert_eq!(said.matches("is not encrypted").count(), 1, "{said}");

        at.add_web_client("microsoft", entra(), |_| {}).await;
        let said = warnings(&at, "microsoft").await;
        assert!(!said.contains("Entra"), "{said}");
        let body = api::SigningKeySpec { purpose: api::SigningPurpose::Tokens };
        let id = at.perform(api::AddSigningKey { body }).await.done().id;
        at.pass(minutes(1)).await;
        at.perform(api::ActivateSigningKey { id }).await.done();
        assert_has(&warnings(&at, "microsoft").await, "Entra may reject it until");
        for (address, warning) in [
            ("https://mfa.corp.local", "not a public DNS name"),
            ("https://mfa", "not a public DNS name"),
            ("https://192.0.2.1", "not a public DNS name"),
            ("http://localhost:8080", "requires an HTTPS public URL"),
            ("", "watchword settings set app.url"),
        ] {
            at.set("app.url", address).await;
            assert_has(&warnings(&at, "microsoft").await, warning);
        }
    });
}

#[test]
fn a_set_up_warns_of_a_group_that_has_no_users() {
    flow(async |at| {
        at.user("jo").in_groups(&["staff"]).await;
        at.groups(&["Staff", "board"]).await;
        at.add_web_client("wiki", oidc(), |it| it.groups = texts(&["Staff", "board"])).await;
        let said = warnings(&at, "wiki").await;
        assert_has(&said, r#"no users found in group "Staff" or "board", so no users can sign in"#);
        at.edit_client("wiki", |it| it.groups = texts(&["staff", "board"])).await.done();
        assert_has(&warnings(&at, "wiki").await, r#"no users found in group "board"; check"#);
        at.user("kim").in_groups(&["board"]).await;
        let said = warnings(&at, "wiki").await;
        assert!(!said.contains("group"), "{said}");
    });
}

#[test]
fn the_latest_requests_say_why_one_was_refused_and_strangers_do_not_crowd_that_out() {
    flow(async |at| {
        at.add_web_client("wiki", oidc(), |_| {}).await;
        at.client("vpn").await;
        let link = "/sso/oidc/authorize?response_type=code&scope=openid";
        for path in [
            format!("{link}&client_id=wiki&redirect_uri={BACK}/%1B"),
            "/sso/saml/sign-in?SAMLRequest=nonsense".to_owned(),
            "/sso/proxy/forward-auth".to_owned(),
            format!("{link}&client_id=wikki&redirect_uri={BACK}"),
        ] {
            get(&at, &path).await;
            at.wait(minutes(1) / 60).await;
        }
        let latest = async |name: &str| {
            at.perform(api::ShowLatestRequests { name: name.to_owned() }).await.done().events
        };
        let events = latest("wiki").await;
        let [stray, _, own] = events.as_slice() else { panic!("{events:?}") };
        assert_has(&stray.summary, "it matches no application");
        assert_has(&stray.advice, "wikki");
        assert_eq!(own.summary, "A request from 192.0.2.80 was rejected.");
        assert_has(&own.advice, &format!("{BACK}/"));
        assert!(!own.advice.contains('\u{1b}'), "{own:?}");
        assert!(latest("vpn").await.is_empty());
        at.pass(minutes(11)).await;
        assert!(latest("wiki").await.is_empty());
    });
}

#[test]
fn a_test_login_applies_the_groups_of_a_web_application() {
    flow(async |at| {
        at.groups(&["staff"]).await;
        at.add_web_client("wiki", oidc(), |it| it.groups = texts(&["staff"])).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["staff"]).await;
        at.user("guest").with_password(PASSWORD).with_hotp().await;
        let test = async |name: &str, typed: &str, challenge| {
            let (username, credential) = (name.to_owned(), typed.to_owned());
            let body = TestLogin { username, credential, challenge, client: text("wiki") };
            at.perform(api::TryLogin { body }).await.done()
        };
        let refused = test("guest", PASSWORD, None).await;
        assert_eq!(refused.outcome, TestOutcome::Reject);
        assert_has(&refused.detail, "Add the user to a group that has access");
        let asked = test("jo", PASSWORD, None).await;
        assert_has(&asked.steps[0], "without a browser");
        let report = test("jo", &jo.passcode(0), asked.challenge).await;
        assert_eq!(report.outcome, TestOutcome::Accept, "{report:?}");
    });
}

#[test]
fn a_session_names_the_applications_that_it_has_opened() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.add_web_client("vpn", saml(), |it| it.application = text("Company VPN")).await;
        at.add_web_client("wiki", oidc(), |_| {}).await;
        let request = r#"<AuthnRequest xmlns="urn:oasis:names:tc:SAML:2.0:protocol" ID="_1" Version="2.0"
            IssueInstant="2027-01-01T00:00:00Z"><Issuer xmlns="urn:oasis:names:tc:SAML:2.0:assertion"
            >urn:example:vpn</Issuer></AuthnRequest>"#;
        let request = data_encoding::BASE64.encode(request.as_bytes());
        let mut tab = at.web_tab();
        for is_first in [true, false] {
            tab.post_from_elsewhere("/sso/saml/sign-in", &[("SAMLRequest", &request)]).await;
            if is_first {
                tab.type_password("jo", PASSWORD).await;
                tab.type_passcode(&jo, 0).await;
            }
            assert!(tab.departure().fields.contains_key("SAMLResponse"));
        }
        let login = at.attempts().await.pop().expect("a login");
        assert_eq!((&*login.application, &*login.basis), ("Company VPN", "signed in already"));

        let (password, passcode) = (text(PASSWORD), Some(jo.passcode(1)));
        let username = "jo".to_owned();
        let body = SignIn { username, password, passcode, portal: true, ..SignIn::default() };
        let secret = at.sign_in(body).await;
        let sessions = at.perform_as(&secret, api::ListOwnSessions {}).await.done();
        let mut opened: Vec<_> = sessions.into_iter().map(|one| one.applications).collect();
        opened.sort();
        assert_eq!(opened, [None, texts(&["Company VPN"])]);
    });
}
