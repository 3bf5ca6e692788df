//! The console alone sets up what a working installation needs, and says what is missing.

use watchword_api::SetupStepKind::{Alerts, Organisation, Push, SelfEnrolment};
use watchword_api::SetupStepState::{Begun, Done, Open};
use watchword_api::{self as api, Medium};

use super::list::step;
use super::{heading, owner};
use crate::harness::{Outcome as _, assert_says, flow, press};

#[test]
fn one_button_enables_push_notifications() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.set("app.url", "https://mfa.example.org").await;
        assert_eq!(step(&at, Push).await.state, Open);
        tab.open("/providers/push").await;
        press(&mut tab, "Enable push notifications", &[("contact", "it")]).await;
        assert_says(&tab, "\"it\" is not an email address");
        tab.open("/providers/push").await;
        press(&mut tab, "Enable push notifications", &[]).await;
        let providers = at.perform(api::ListProviders {}).await.done();
        assert!(matches!(&providers[..], [only] if only.carries == Medium::Push), "{providers:?}");
        assert_eq!(step(&at, Push).await.state, Done);
    });
}

#[test]
fn the_list_asks_for_the_organisation_and_for_alert_recipients() {
    flow(async |at| {
        at.set("oath.issuer", "Contoso").await;
        let organisation = step(&at, Organisation).await;
        assert!(organisation.detail.contains("time zone and help desk"), "{organisation:?}");
        let mut tab = owner(&at).await;
        tab.open("/settings?topic=organisation").await;
        press(&mut tab, "Review and apply", &[("user.time_zone-search", "America")]).await;
        assert_says(&tab, "elect a time zone, or clear the search");
        press(&mut tab, "Review and apply", &[("user.time_zone-search", "Berlin")]).await;
        assert_says(&tab, "Europe/Berlin");
        at.set("user.time_zone", "Europe/Berlin").await;
        at.set("portal.help", "+44 20 7946 0123").await;
        assert_eq!(step(&at, Organisation).await.state, Done);

        assert_eq!(step(&at, Alerts).await.state, Open);
        at.set("alert.mail", "ops@example.org").await;
        assert_eq!(step(&at, Alerts).await.state, Begun, "nothing can send them yet");
        at.mail_server().await;
        assert_eq!(step(&at, Alerts).await.state, Done);
    });
}

#[test]
fn the_list_asks_whether_a_password_is_enough_to_enrol() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let exempt = async || {
            let portal = api::ShowApplication { name: "portal".to_owned() };
            at.perform(portal).await.done().record.exempt
        };
        assert_eq!(step(&at, SelfEnrolment).await.state, Done);
        at.open_enrolment().await;
        assert_eq!(step(&at, SelfEnrolment).await.state, Open);
        tab.open("/setup/self-enrolment").await;
        press(&mut tab, "Save", &[("way", "password")]).await;
        assert_says(&tab, "Select an enrolment deadline");
        press(&mut tab, "Save", &[("way", "password"), ("deadline", "2099-01-31")]).await;
        assert_eq!(exempt().await, "unenrolled:2099-01-31");
        assert_eq!(step(&at, SelfEnrolment).await.state, Done);

        tab.open("/setup/self-enrolment").await;
        press(&mut tab, "Save", &[("way", "invitation")]).await;
        assert_eq!(exempt().await, "none");
        assert_says(&tab, "Users need an invitation");
    });
}

#[test]
fn an_ldap_application_offers_to_open_the_ports() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        let body = r#"{"name": "wiki", "protocol": {"ldap": {"addresses": ["192.0.2.30"]}}}"#;
        at.perform(api::AddApplication { body: serde_json::from_str(body).unwrap() }).await.done();
        tab.open("/applications/named/wiki").await;
        press(&mut tab, "Review recommended settings", &[]).await;
        press(&mut tab, "Apply", &[]).await;
        let settings = at.perform(api::ListSettings {}).await.done().settings;
        let ports = settings.iter().filter(|it| it.key.starts_with("ldap.")).map(|it| &*it.value);
        assert_eq!(Vec::from_iter(ports), ["389", "636"]);
    });
}

#[test]
fn a_role_that_revokes_an_invitation_leads_to_a_new_one() {
    flow(async |at| {
        let mut tab = owner(&at).await;
        at.user("mo").await;
        let mut help_desk = at.console("hal", "helpdesk", &[]).await;
        help_desk.open("/people/named/mo").await;
        press(&mut help_desk, "Send invitation", &[]).await;
        tab.open("/administrators/add").await;
        super::send(&mut tab, &[("user", "mo")]).await;
        assert_eq!(heading(&tab), "mo");
        assert_says(&tab, "The pending invitation was revoked");
    });
}

#[test]
fn the_released_list_of_steps_has_only_the_kinds_that_a_released_command_line_reads() {
    flow(async |at| {
        let steps = at.perform(api::ShowSetup {}).await.done().steps;
        let kinds = Vec::from_iter(steps.iter().map(|step| step.kind.as_str())).join(" ");
        assert_eq!(kinds, "certificate directory mail people application sign-in nodes backups");
    });
}
