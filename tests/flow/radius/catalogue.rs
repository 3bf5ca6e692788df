//! Applications from the catalogue, and what their pages say about the first request.

use std::time::Duration;

use serde_json::json;
use watchword_api::{
    self as api, CatalogueSpec, ClientType, ClientWithSecret, LatestRequests, RequestEventKind,
};

use crate::harness::{
    Accepted, Asked, Nas, ORIGIN, Outcome as _, Question, Rejected, Scene, Tab, approval,
    assert_says, flow, minutes, text,
};

const PASSWORD: &str = "correct horse";

fn from(entry: &str, name: &str, address: &str) -> api::AddFromCatalogue {
    let addresses = vec![address.to_owned()];
    let body = CatalogueSpec { name: name.to_owned(), addresses, ..CatalogueSpec::default() };
    api::AddFromCatalogue { entry: entry.to_owned(), body }
}

/// Adds a FortiGate called `vpn`, and returns it with the secret that was made for it.
async fn fortigate(at: &Scene) -> Nas {
    let nas = Nas::start(at, "vpn").await;
    let added = at.perform(from("fortigate", "vpn", nas.address())).await.done();
    nas.knowing(&added.secret.expect("a secret"))
}

async fn latest(at: &Scene) -> LatestRequests {
    at.perform(api::ShowLatestRequests { name: "vpn".to_owned() }).await.done()
}

/// The kinds of the events that are not past.
async fn kinds(at: &Scene) -> Vec<RequestEventKind> {
    latest(at).await.events.iter().filter(|it| !it.is_past).map(|it| it.kind).collect()
}

/// Sends the form whose address has `part`, with its hidden fields and these others.
async fn submit(tab: &mut Tab, part: &str, typed: &str) {
    let form = tab.page.all("form").into_iter().find(|form| form.get("action").contains(part));
    let form = form.unwrap_or_else(|| panic!("no form {part} in {}", tab.page.text()));
    let hidden = form.all("input").into_iter().filter(|input| input.get("type") == "hidden");
    let hidden: Vec<_> =
        hidden.map(|it| format!("{}={}", it.get("name"), it.get("value"))).collect();
    tab.go(tab.to(&form.get("action"), Some(format!("{typed}&{}", hidden.join("&"))))).await;
}

fn shown_secret(tab: &Tab) -> String {
    let mut codes = tab.page.all("code").into_iter();
    let code = codes.find(|code| code.get("class") == "spelled");
    code.unwrap_or_else(|| panic!("no secret in {}", tab.page.text())).text()
}

/// What an entry without addresses needs.
fn protocol_for(entry: &str) -> Option<api::ClientProtocol> {
    let (url, id) = ("https://app.example.org/back", "aaaabbbb-0000-cccc-1111-dddd2222eeee");
    let protocol = match entry {
        "oidc" => json!({"oidc": {"redirect_uris": [url]}}),
        "saml" | "saml-oid" | "atlassian" | "aws" | "google-workspace" => {
            json!({"saml": {"entity_id": format!("urn:{entry}"), "consumer_urls": [url]}})
        }
        "entra" => json!({"entra": {"app_id": id, "tenants": [id]}}),
        _ => return None,
    };
    Some(serde_json::from_value(protocol).expect("a protocol"))
}

#[test]
fn an_entry_for_a_web_application_takes_only_what_it_asks_for() {
    flow(async |at| {
        let add = async |entry: &str, host: Option<&str>, protocol: &str| {
            let (name, host) = (entry.to_owned(), host.map(str::to_owned));
            let body = CatalogueSpec {
                name,
                host,
                protocol: protocol_for(protocol),
                ..Default::default()
            };
            let added = at.perform(api::AddFromCatalogue { entry: entry.to_owned(), body }).await;
            added.map(|added| added.application)
        };
        let host = Some("vpn.example.org");
        assert!(add("palo-alto-saml", host, "").await.refused().contains("public URL"));
        at.set("app.url", ORIGIN).await;
        for (entry, host, protocol, why) in [
            ("palo-alto-saml", None, "", "enter the hostname"),
            ("palo-alto-saml", host, "saml", "are derived from its hostname"),
            ("cisco-asa-saml", host, "", "connection profile"),
            ("saml", host, "saml", "does not use a hostname"),
            ("saml", None, "oidc", "requires the application's metadata"),
            ("kubernetes", None, "oidc", "URLs are fixed"),
            ("aws", None, "", "requires the application's metadata"),
            ("api", None, "oidc", "apply only to web applications"),
        ] {
            let said = add(entry, host, protocol).await.refused();
            assert!(said.contains(why), "{entry}: {said}");
        }
        let saml = add("palo-alto-saml", host, "").await.done().saml.expect("SAML");
        assert_eq!(saml.consumer_urls, ["https://vpn.example.org:443/SAML20/SP/ACS"]);
    });
}

#[test]
fn entries_bring_their_attributes_and_back_channel_logout() {
    flow(async |at: Scene| {
        at.set("app.url", ORIGIN).await;
        let add = async |entry: &str, host: Option<&str>| {
            let (name, host) = (entry.to_owned(), host.map(str::to_owned));
            let protocol = protocol_for(entry);
            let body = CatalogueSpec { name, host, protocol, ..Default::default() };
            let added = at.perform(api::AddFromCatalogue { entry: entry.to_owned(), body }).await;
            added.map(|added| added.application)
        };
        assert!(add("kubernetes", None).await.done().oidc.expect("OpenID Connect").public);
        let nextcloud = add("nextcloud", Some("cloud.example.org")).await;
        let microsoft = add("microsoft-365", None).await;
        let atlassian = add("atlassian", None).await;
        let oidc = nextcloud.done().oidc.expect("OpenID Connect");
        assert_eq!(oidc.logout_uris, ["https://cloud.example.org/"]);
        assert_eq!(
            oidc.backchannel_logout_uri,
            "https://cloud.example.org/index.php/apps/user_oidc/backchannel-logout/watchword"
        );
        let saml = microsoft.done().saml.expect("SAML");
        assert_eq!(
            [saml.name_id_format, saml.name_id, saml.attributes.join(" "), saml.mfa_class],
            ["persistent", "immutable_id", "IDPEmail=upn", "microsoft"]
        );
        let saml = atlassian.done().saml.expect("SAML");
        assert_eq!([saml.entity_id, saml.name_id], ["urn:atlassian", "mail"]);
    });
}

#[test]
fn the_console_asks_only_for_what_a_web_entry_lacks() {
    flow(async |at| {
        let mut tab = at.console("owner", "owner", &[]).await;
        at.set("app.url", ORIGIN).await;
        tab.open("/applications/add?entry=kubernetes").await;
        assert!(!tab.page.0.contains("redirect_uris"), "{}", tab.page.text());

        tab.open("/applications/add?entry=aws").await;
        assert!(!tab.page.0.contains("name_id"), "{}", tab.page.text());
        let typed = "name=aws&first_factor=local&described_by=typed&entity_id=urn:aws\
                     &consumer_urls=https://aws.example.org/acs";
        submit(&mut tab, "entry=", typed).await;
        let shown = at.perform(api::ShowApplication { name: "aws".to_owned() }).await.done();
        let saml = shown.record.saml.expect("SAML");
        assert_eq!([saml.name_id_format, saml.attributes.join(" ")], ["email", "email=mail"]);
    });
}

#[test]
fn each_entry_can_be_added_and_leaves_no_placeholder() {
    flow(async |at| {
        at.directory(|_, _| None).await;
        at.set("app.url", ORIGIN).await;
        let entries = at.perform(api::ListCatalogue {}).await.done();
        assert!(entries.len() > 20, "{entries:?}");
        for (number, entry) in (1..).zip(entries) {
            let mut add = from(&entry.id, &entry.id, &format!("192.0.2.{number}"));
            if entry.kind.is_web() || matches!(entry.kind, ClientType::Sdk | ClientType::Adfs) {
                add.body.addresses.clear();
            }
            add.body.host = entry.host_hint.as_ref().map(|_| format!("{}.example.org", entry.id));
            add.body.profile = entry.profile_hint.as_ref().and(text("Staff"));
            add.body.protocol = protocol_for(&entry.id);
            add.body.federation_service =
                text("fs.example.org").filter(|_| entry.kind == ClientType::Adfs);
            let ClientWithSecret { application, secret, setup } = at.perform(add).await.done();
            assert_eq!(application.catalogue_entry.as_ref(), Some(&entry.id));
            let has_none = entry.kind == ClientType::Ldap
                || entry.kind.is_web() && entry.kind != ClientType::Oidc
                || application.oidc.as_ref().is_some_and(|oidc| oidc.public);
            assert_eq!(secret.is_none(), has_none, "{}", entry.id);
            let told = format!("{setup:?} {:?}", application.known_by);
            let is_placeholder = |behind: &str| behind.starts_with(char::is_alphabetic);
            let is_filled =
                !told.split('{').skip(1).any(is_placeholder) && !told.contains("SECRET");
            assert!(is_filled, "{}: {told}", entry.id);
            assert!(told.contains("Tested: "), "{told}");
            let later = at.perform(api::ShowApplicationSetup { name: entry.id }).await.done();
            assert!(
                secret.is_none_or(|secret| !format!("{later:?}").contains(&secret)),
                "{later:?}"
            );
        }
    });
}

#[test]
fn an_entry_sets_defaults_that_the_caller_can_change() {
    flow(async |at| {
        at.directory(|_, _| None).await;
        let usual = at.perform(from("fortigate", "one", "192.0.2.1")).await.done().application;
        assert_eq!((usual.timeout_ms, usual.first_factor.as_str()), (70_000, "corp"));
        let mut add = from("rd-gateway", "two", "192.0.2.2");
        add.body.policy.timeout_ms = Some(45_000);
        let ClientWithSecret { application, setup, .. } = at.perform(add).await.done();
        assert_eq!((application.timeout_ms, application.first_factor.as_str()), (45_000, "none"));
        assert!(format!("{setup:?}").contains("both timeouts to 45 seconds."), "{setup:?}");
        let edited = at.edit_client("two", |policy| policy.rate = Some(5)).await.done();
        assert_eq!(edited.catalogue_entry, text("rd-gateway"));
        let unknown = at.perform(from("forty", "three", "192.0.2.3")).await.map(drop).refused();
        assert!(unknown.contains("catalogue entry \"forty\" not found"), "{unknown}");
        at.carrier().await;
        let with_calls =
            at.perform(from("fortigate", "four", "192.0.2.4")).await.done().application;
        assert_eq!((with_calls.timeout_ms, with_calls.advice), (120_000, None));
    });
}

#[test]
fn the_secret_that_was_made_works_also_beside_its_successor() {
    flow(async |at: Scene| {
        let old = fortigate(&at).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(old.login("jo", &jo.both(0)).await, Accepted);
        let renewed = at.perform(api::RenewSecret { name: "vpn".to_owned() }).await.done();
        let new = old.knowing(&renewed.secret.expect("a secret"));
        assert_eq!(new.login("jo", &jo.both(1)).await, Accepted);
        assert_eq!(old.login("jo", &jo.both(2)).await, Accepted);
    });
}

#[test]
fn the_console_leads_from_the_catalogue_past_two_mistakes_to_the_first_sign_in() {
    flow(async |at| {
        let (mut tab, nas) =
            (at.console("owner", "owner", &[]).await, Nas::start(&at, "vpn").await);
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        tab.open("/applications/add").await;
        assert!(tab.page.0.contains("applications/add?entry=fortigate"), "{}", tab.page.text());
        tab.open("/applications/add?entry=fortigate").await;
        submit(&mut tab, "entry=", "name=vpn&addresses=192.0.2.300&first_factor=local").await;
        let marked = tab.page.all("textarea").remove(0);
        assert!(marked.has("aria-invalid") && marked.text() == "192.0.2.300", "{}", tab.page.0);
        submit(&mut tab, "entry=", "name=vpn&addresses=192.0.2.10&first_factor=local").await;
        let secret = shown_secret(&tab);
        assert_says(&tab, &format!("set secret {secret} set radius-port 1812"));
        assert_says(&tab, "No requests in the last 10 minutes");

        let wrong = nas.sealed(&Question::login("jo", PASSWORD)).bytes;
        nas.assert_dropped(&wrong, "unknown_client").await;
        // Without script, a reload shows the news, and neither loses the secret nor makes another.
        tab.reload().await;
        assert_eq!(shown_secret(&tab), secret);
        assert_says(
            &tab,
            &format!("A request from {} was dropped: the IP address is not", nas.address()),
        );
        submit(&mut tab, "/address", "").await;
        assert!(!tab.page.text().contains("was dropped") && !tab.page.0.contains(&secret));

        nas.assert_dropped(&wrong, "bad_message_authenticator").await;
        tab.reload().await;
        assert_says(&tab, "the shared secret does not match. Recorded at");
        tab.open("/applications/named/vpn/secret").await;
        submit(&mut tab, "/secret", "").await;
        assert_eq!(nas.knowing(&shown_secret(&tab)).login("jo", &jo.both(0)).await, Accepted);
        tab.open("/applications/named/vpn").await;
        assert_says(&tab, "jo signed in successfully.");
        assert_says(&tab, "Earlier event at");
        // The page always offers it once. The past event does not offer it again.
        assert_eq!(tab.page.text().matches("Rotate secret").count(), 1, "{}", tab.page.text());
    });
}

#[test]
fn an_unsigned_request_without_a_password_is_shown_with_the_box_to_tick() {
    flow(async |at| {
        let nas = Nas::start(&at, "vpn").await;
        let added = at.perform(from("rd-gateway", "vpn", nas.address())).await.done();
        let gateway = nas.knowing(&added.secret.expect("a secret"));
        assert_eq!(gateway.ask(&Question::named("jo").unsigned()).await.code, Rejected);
        assert_eq!(kinds(&at).await, [RequestEventKind::Dropped]);
        let event = latest(&at).await.events.remove(0);
        assert!(event.summary.contains("Message-Authenticator"), "{}", event.summary);
        let label = "Request must contain the message authenticator attribute";
        assert!(event.advice.contains(label), "{}", event.advice);

        gateway.ask(&Question::named("jo")).await;
        assert!(!kinds(&at).await.contains(&RequestEventKind::Dropped), "it signs now");
    });
}

#[test]
fn dropped_requests_write_nothing_concern_only_their_application_and_are_forgotten() {
    flow(async |at| {
        let (_vpn, other) = (fortigate(&at).await, at.client("other").await);
        let mut strangers = Vec::new();
        for number in 0..20 {
            strangers.push(Nas::start(&at, &format!("stranger{number}")).await);
        }
        let (entries, question) = (at.entries(), Question::login("jo", PASSWORD));
        let wrong = other.knowing("another secret").sealed(&question).bytes;
        other.assert_dropped(&wrong, "bad_message_authenticator").await;
        assert_eq!(kinds(&at).await, []);
        for stranger in &strangers {
            stranger.send(&question);
        }
        at.wait(Duration::from_secs(1)).await;
        assert_eq!(kinds(&at).await, [RequestEventKind::UnknownAddress; 6]);
        // The node writes a few checkpoints by itself.
        assert!(at.entries() < entries + 10, "{} entries", at.entries() - entries);
        at.pass(minutes(11)).await;
        assert_eq!(kinds(&at).await, []);
    });
}

#[test]
fn a_request_is_shown_while_it_waits_and_when_a_time_out_is_too_short() {
    flow(async |at| {
        let vpn = fortigate(&at).await;
        at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert_eq!(vpn.login("jo", PASSWORD).await, Asked);
        assert_eq!(kinds(&at).await, [RequestEventKind::Challenged]);

        at.user("ann").with_password(PASSWORD).await;
        let (app, question) = (at.app("ann").await, Question::login("ann", PASSWORD));
        let sent = vpn.send(&question);
        at.wait(Duration::from_secs(12)).await;
        assert_eq!(kinds(&at).await, [RequestEventKind::Waiting]);
        app.say(approval(None, "")).await.done();
        assert_eq!(vpn.receive(&sent).await.code, Accepted);
        let LatestRequests { events, login, .. } = latest(&at).await;
        assert!(login.is_some_and(|login| login.accepted));
        assert!(
            events[0].advice.contains("your FortiGate times out after 5 seconds"),
            "{events:?}"
        );

        at.edit_client("vpn", |policy| policy.timeout_ms = Some(10_000)).await.done();
        vpn.send(&question);
        at.wait(Duration::from_secs(11)).await;
        let events = latest(&at).await.events;
        assert_eq!(events[0].kind, RequestEventKind::TimedOut, "{events:?}");
        assert!(events[0].summary.contains("timed out after"), "{events:?}");
    });
}

#[test]
fn an_owner_who_tries_it_is_told_that_only_the_directory_is_asked() {
    flow(async |at| {
        at.directory(|_, _| None).await;
        let (mut tab, vpn) = (at.console("owner", "owner", &[]).await, fortigate(&at).await);
        assert_eq!(vpn.login("owner", "horse").await, Rejected);
        tab.open("/applications/named/vpn").await;
        assert_says(
            &tab,
            "Incorrect password. The request was received, but owner was denied access",
        );
        assert_says(&tab, "owner has a local password, but this application uses only corp");
    });
}
