//! The portal promises only what a sign-in would then do.

use watchword_api::{self as api, CatalogueSpec, PORTAL_PAGE, SignIn};
use watchword_core::user::device::Contact;

use super::enrolment::follow;
use super::*;
use crate::harness::{ORIGIN, Outcome as _, flow, flow_at_both_levels, minutes};
use crate::people::campaign::{add, retirement};

const NO_METHOD: &str = "Ask your help desk for a temporary access pass, and then sign in again.";

async fn session(at: &Scene, jo: &User) -> String {
    let passcode = Some(jo.passcode(0));
    let sign_in = SignIn {
        username: "jo".to_owned(),
        password: text(PASSWORD),
        passcode,
        portal: true,
        ..SignIn::default()
    };
    at.sign_in(sign_in).await
}

async fn links(at: &Scene, session: &str) -> Vec<String> {
    let account = at.perform_as(session, api::ShowAccount {}).await.done();
    account.web_applications.iter().map(|it| format!("{} {}", it.name, it.url)).collect()
}

#[test]
fn only_usable_applications_with_a_launch_url_are_listed() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        at.user("mo").in_groups(&["board"]).await;
        let url = || text("https://start.example.org/#/home");
        Application::add(&at, "listed", |it| it.launch_url = url()).await;
        Application::add(&at, "no-url", |_| {}).await;
        Application::add(&at, "passkey", |it| {
            it.launch_url = url();
            it.second_factor = text("passkey");
        })
        .await;
        Application::add(&at, "board", |it| {
            it.launch_url = url();
            it.allowed_groups = texts(&["board"]);
        })
        .await;
        let session = session(&at, &jo).await;
        assert_eq!(links(&at, &session).await, ["listed https://start.example.org/#/home"]);

        for bad in [
            "javascript:alert(1)",
            "wiki.example.org",
            "https://jo:secret@example.org/",
            "data:text/html,x",
        ] {
            let refusal =
                at.edit_client("listed", |it| it.launch_url = text(bad)).await.map(drop).refused();
            assert!(refusal.contains("launch URL"), "{bad}: {refusal}");
        }
        at.edit_client("listed", |it| it.launch_url = text("")).await.done();
        assert!(links(&at, &session).await.is_empty());
    });
}

#[test]
fn catalogue_derives_the_launch_url_only_from_the_applications_own_host() {
    flow_at_both_levels(async |at| {
        at.set("app.url", ORIGIN).await;
        let jo = with_token(&at, "jo").await;
        for entry in ["grafana", "forward-auth", "fortigate-saml"] {
            let host = text(&format!("{entry}.example.org"));
            let body = CatalogueSpec { name: entry.to_owned(), host, ..CatalogueSpec::default() };
            at.perform(api::AddFromCatalogue { entry: entry.to_owned(), body }).await.done();
        }
        let mut expected = vec!["forward-auth https://forward-auth.example.org/"];
        expected.extend(at.is_upgraded().then_some("grafana https://grafana.example.org/"));
        assert_eq!(links(&at, &session(&at, &jo).await).await, expected);
    });
}

#[test]
fn removal_names_the_applications_that_accept_no_other_method() {
    flow(async |at| {
        let _carrier = at.carrier().await;
        let jo = with_token(&at, "jo").await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        at.add_codes("jo", 3).await;
        for (name, factors) in [
            ("any", "any"),
            ("none", "none"),
            ("passkey", "passkey"),
            ("text", "text"),
            ("token", "hotp,recovery"),
        ] {
            Application::add(&at, name, |it| it.second_factor = text(factors)).await;
        }
        let session = session(&at, &jo).await;
        // A bypass lets her in once, which is no reason to give a method up.
        at.bypass("jo", None).await.done();
        let mut closed = Vec::new();
        for method in at.perform_as(&session, api::ShowAccount {}).await.done().methods {
            let preview =
                at.perform_as(&session, api::PreviewOwnRemoval { id: method.id }).await.done();
            closed.push(format!("{}: {}", method.kind, preview.applications.join(" ")));
        }
        assert_eq!(closed, ["authenticator: token", "text: text", "codes: "]);
        assert_eq!(at.view("jo").await.devices.len(), 3);

        with_token(&at, "mo").await;
        let id = at.view("mo").await.devices[0].id.clone();
        assert!(at.perform_as(&session, api::PreviewOwnRemoval { id }).await.is_err());
    });
}

#[test]
fn user_without_a_method_is_told_the_next_step() {
    flow(async |at| {
        let jo = with_token(&at, "jo").await;
        let wiki = Application::add(&at, "wiki", |_| {}).await;
        let mut tab = in_portal(&at, ("jo", &jo), 0).await;
        let id = at.view("jo").await.devices[0].id.clone();
        tab.open(&format!("{PORTAL_PAGE}methods/{id}?confirm=lost")).await;
        tab.assert_says("you need another method to sign in to: Account portal wiki");
        tab.assert_says("This is your only method");
        assert_eq!(at.view("jo").await.devices.len(), 1);
        tab.press("Report as lost", &[]).await;
        tab.assert_says("Choose a method");

        let mut later = at.web_tab();
        later.open(PORTAL_PAGE).await;
        // The portal's own form does not tell a stranger that the password was right.
        later.type_password("jo", PASSWORD).await;
        later.assert_says("lost your only sign-in method? Ask your help desk");
        later.open(&wiki.link()).await;
        later.type_password("jo", PASSWORD).await;
        later.press("Set it up now", &[]).await;
        later.assert_says(NO_METHOD);
    });
}

#[test]
fn retired_method_is_marked_and_opens_no_listed_application() {
    flow(async |at| {
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        Application::add(&at, "wiki", |it| it.launch_url = text("https://wiki.example.org/")).await;
        add(&at, retirement(&at, "sales").await).await;
        let tab = in_portal(&at, ("jo", &jo), 0).await;
        tab.assert_says("Works until:");
        tab.assert_says("Your applications");
        at.pass(minutes(65)).await;
        let mut tab = in_portal(&at, ("jo", &jo), 1).await;
        assert!(!tab.page.text().contains("Your applications"));
        tab.assert_says("Retired");
        follow(&mut tab, "Change Authenticator app").await;
        tab.assert_says("Applications no longer accept it.");
    });
}

#[test]
fn removal_names_what_stops_working_when_the_other_method_is_retired() {
    flow(async |at| {
        let _carrier = at.carrier().await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().in_groups(&["sales"]).await;
        at.add_phone("jo", "+442079460123", Contact::Text).await;
        at.client("vpn").await;
        let session = session(&at, &jo).await;
        let phone = at.view("jo").await.devices[1].id.clone();
        let preview = async || {
            at.perform_as(&session, api::PreviewOwnRemoval { id: phone.clone() }).await.done()
        };
        assert!(preview().await.later.is_empty());
        add(&at, retirement(&at, "sales").await).await;
        let preview = preview().await;
        assert_eq!((preview.applications, preview.later), (vec![], vec!["vpn".to_owned()]));
        assert!(preview.later_from.is_some());
    });
}
