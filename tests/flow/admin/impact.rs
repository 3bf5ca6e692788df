//! The preview of a change says what the same sign-ins do once it is saved.

use std::time::Duration;

use serde_json::{Value, json};
use watchword_api::{self as api, ImpactQuery, ImpactReport, ImpactStatus};
use watchword_core::user::device::Contact;
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Nas, Outcome as _, Pages, Question, Rejected, Scene, assert_says, days, flow,
    flow_of_three, press, text, texts,
};

const PASSWORD: &str = "correct horse";
const EDIT: &str = "/applications/named/vpn/edit";

/// The request that previews this policy for the application `vpn`.
fn request(policy: &Value) -> api::PreviewApplicationEdit {
    let body = serde_json::from_value(json!({ "policy": policy })).expect("an edit");
    api::PreviewApplicationEdit { name: "vpn".to_owned(), query: ImpactQuery::default(), body }
}

async fn preview(at: &Scene, policy: &Value) -> ImpactReport {
    let report = at.perform(request(policy)).await.done();
    assert_eq!(report.status, ImpactStatus::Complete);
    report
}

async fn save(at: &Scene, policy: &Value) {
    let api::PreviewApplicationEdit { name, body, .. } = request(policy);
    at.perform(api::EditApplication { name, body }).await.done();
}

/// A line for each listed user: name, effect, reasons, applications and number of sign-ins.
fn lines(report: &ImpactReport) -> Vec<String> {
    let mut lines = Vec::new();
    for group in &report.effects {
        for user in &group.users {
            let reasons: Vec<_> = user.reasons.iter().map(|reason| reason.as_str()).collect();
            let (reasons, applications) = (reasons.join("+"), user.applications.join("+"));
            let (name, effect, count) = (&user.username, group.effect, user.sign_ins);
            lines.push(format!("{name} {effect} {reasons} {applications} {count}"));
        }
    }
    lines
}

async fn gets_in_from(nas: &Nas, user: &str, typed: &str, address: &str) -> bool {
    let question = Question::login(user, typed);
    let question = question.with(AttributeType::CALLING_STATION_ID, address.as_bytes());
    nas.ask(&question).await.code == Accepted
}

#[test]
#[ignore = "slow"]
fn a_change_of_groups_and_methods_does_what_its_preview_says() {
    flow(async |at| {
        at.carrier().await;
        let user = |name: &str, groups: &[&str]| {
            at.user(name).with_password(PASSWORD).in_groups(groups).with_hotp()
        };
        let (ann, bo) = (user("ann", &["old"]).await, user("bo", &["new"]).await);
        let (cy, di) = (user("cy", &["both", "it"]).await, user("di", &["both", "it"]).await);
        let ed = user("ed", &["both"]).await;
        user("idle", &["old"]).await;
        at.add_phone("cy", "+442079460123", Contact::Text).await;
        let vpn = at.client_with("vpn", |it| it.allowed_groups = texts(&["old", "both"])).await;
        let wifi = at.client("wifi").await;
        let mut accepted = Vec::new();
        for (name, user) in [("ann", &ann), ("bo", &bo), ("cy", &cy), ("di", &di), ("ed", &ed)] {
            accepted.push(vpn.login(name, &user.both(0)).await == Accepted);
        }
        assert_eq!(accepted, [true, false, true, true, true]);
        assert_eq!(vpn.login("ann", &ann.both(1)).await, Accepted);
        assert_eq!(wifi.login("ann", &ann.both(2)).await, Accepted);
        assert_eq!(vpn.login("idle", "a guess,000000").await, Rejected);

        let change = json!({ "allowed_groups": ["new", "both"], "second_factor_of": ["it: text"] });
        let report = preview(&at, &change).await;
        assert_eq!((report.sign_ins, report.users), (6, 5));
        let expected = [
            "ann loses-access not-in-group vpn 2",
            "di loses-access no-allowed-method vpn 1",
            "cy needs-other-method method-not-allowed vpn 1",
            "bo gains-access not-in-group vpn 1",
        ];
        assert_eq!(lines(&report), expected);

        save(&at, &change).await;
        accepted.clear();
        for (name, user) in [("ann", &ann), ("bo", &bo), ("cy", &cy), ("di", &di), ("ed", &ed)] {
            accepted.push(vpn.login(name, &user.both(3)).await == Accepted);
        }
        assert_eq!(accepted, [false, true, false, false, true]);
        assert!(preview(&at, &change).await.affects_nobody());

        let broken = request(&json!({ "trusted_networks": ["office"] }));
        let saving = api::EditApplication { name: "vpn".to_owned(), body: broken.body.clone() };
        assert_eq!(
            at.perform(broken).await.expect_err("refused").to_string(),
            at.perform(saving).await.map(drop).expect_err("refused").to_string()
        );

        let back = json!({ "allowed_groups": ["old"] });
        assert!(!preview(&at, &back).await.affects_nobody());
        at.pass(days(31)).await;
        assert_eq!(preview(&at, &back).await.sign_ins, 0);
    });
}

#[test]
fn the_preview_of_an_assignment_shows_who_loses_an_exemption() {
    flow(async |at| {
        let name = || "remote".to_owned();
        let mut body = api::SharedPolicySpec { name: name(), ..Default::default() };
        at.user("scanner").with_password(PASSWORD).in_groups(&["devices"]).await;
        body.rules.second_factor_of = texts(&["devises: none"]);
        let refusal = at.perform(api::AddPolicy { body: body.clone() }).await.refused();
        assert!(refusal.contains("did you mean \"devices\"?"), "{refusal}");
        body.rules.second_factor_of = None;
        at.perform(api::AddPolicy { body }).await.done();
        for gateway in ["vpn", "wifi"] {
            let overrides = texts(&["devices: none"]);
            let nas = at.client_with(gateway, |it| it.second_factor_of = overrides).await;
            assert_eq!(nas.login("scanner", PASSWORD).await, Accepted);
        }

        let body = api::PolicyAssignment { applications: vec!["wifi".into(), "vpn".into()] };
        let query = ImpactQuery::default();
        let ask = api::PreviewPolicyAssignment { name: name(), query, body: body.clone() };
        let lines = lines(&at.perform(ask).await.done());
        assert_eq!(lines, ["scanner loses-access not-enrolled vpn+wifi 2"]);

        at.perform(api::AssignPolicy { name: name(), body }).await.done();
        let refusal = at.perform(api::RemovePolicy { name: name() }).await.refused();
        assert!(refusal.contains("in use by vpn and wifi;"), "{refusal}");
    });
}

#[test]
fn any_node_continues_the_preview_of_networks_in_a_shared_policy() {
    flow_of_three(async |at| {
        let name = || "remote".to_owned();
        let body = api::SharedPolicySpec { name: name(), ..Default::default() };
        at.perform(api::AddPolicy { body }).await.done();
        let vpn = at.client_with("vpn", |it| it.shared_policy = text("remote")).await;
        let wifi = at.client_with("wifi", |it| it.shared_policy = text("remote")).await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        assert!(gets_in_from(&vpn, "jo", &jo.both(0), "10.9.0.1").await);
        assert!(gets_in_from(&wifi, "jo", &jo.both(1), "10.9.0.2").await);
        assert!(gets_in_from(&vpn, "jo", &jo.both(2), "10.1.0.1").await);
        assert!(gets_in_from(&vpn, "jo", &jo.both(3), "192.0.2.1").await);

        let mut body = api::SharedPolicyEdit::default();
        body.rules.trusted_networks = texts(&["10.0.0.0/8"]);
        body.rules.denied_networks = texts(&["10.9.0.0/16"]);
        let ask = |log_position| api::PreviewPolicyEdit {
            name: name(),
            query: ImpactQuery { log_position },
            body: body.clone(),
        };
        let first = at.perform(ask(None)).await.done();
        let expected =
            ["jo loses-access network-denied vpn+wifi 2", "jo skips-mfa trusted-network vpn 1"];
        assert_eq!(lines(&first), expected);

        assert!(gets_in_from(&vpn, "jo", &jo.both(4), "10.9.0.3").await);
        let continued = at.node(2).perform(ask(Some(first.log_position))).await.done();
        assert_eq!((continued.sign_ins, lines(&continued)), (4, lines(&first)));
        assert_eq!(at.perform(ask(None)).await.done().sign_ins, 5);
        let error = at.perform(ask(Some(u64::MAX))).await.expect_err("refused").to_string();
        assert!(error.contains("beyond the end of the log"), "{error}");

        at.perform(api::EditPolicy { name: name(), body }).await.done();
        assert!(!gets_in_from(&wifi, "jo", &jo.both(5), "10.9.0.2").await);
        assert!(gets_in_from(&vpn, "jo", PASSWORD, "10.1.0.1").await);
        assert!(gets_in_from(&vpn, "jo", &jo.both(6), "192.0.2.1").await);
    });
}

#[test]
fn a_preview_names_only_the_users_whose_sign_ins_the_caller_may_see() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        for (name, group) in [("chair", "board"), ("clerk", "staff")] {
            let user = at.user(name).with_password(PASSWORD).in_groups(&[group]).with_hotp().await;
            assert_eq!(vpn.login(name, &user.both(0)).await, Accepted);
        }
        let role = json!({ "name": "gateways", "permissions": ["clients.edit"] });
        let body = serde_json::from_value(role).expect("a role");
        at.perform(api::PutRole { body }).await.done();
        let desk = at.user("desk").with_password("horse").with_hotp().await;
        let grant = async |role: &str, groups: Vec<String>| {
            let body = api::GrantView { role: role.to_owned(), groups };
            at.perform(api::AddAdministrator { user: "desk".to_owned(), body }).await.done();
        };
        let seen = async |counter| -> ImpactReport {
            let mut browser = at.browser(Pages::Console);
            browser.sign_in("desk", "horse", &desk.passcode(counter)).await;
            let route = r#"POST /applications/vpn/impact {"policy":{"second_factor":"app"}}"#;
            let answer = at.request(browser.secret(), route, &[]).await;
            serde_json::from_str(&answer.text).expect("a report")
        };

        grant("gateways", vec![]).await;
        let report = seen(0).await;
        assert_eq!((report.status, report.sign_ins), (ImpactStatus::NotPermitted, 0));
        assert!(report.effects.is_empty() && !report.affects_nobody());

        grant("helpdesk", vec!["board".to_owned()]).await;
        let report = seen(1).await;
        assert_eq!(report.effects[0].count, 2);
        assert_eq!(lines(&report), ["chair loses-access no-allowed-method vpn 1"]);
    });
}

#[test]
fn the_console_stops_before_a_change_that_affects_somebody() {
    flow(async |at| {
        let mut tab = at.console("ann", "owner", &[]).await;
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password(PASSWORD).with_hotp().await;
        at.edit_user("jo", |it| it.mail = text("jo@example.org")).await.done();
        assert_eq!(vpn.login("jo", &jo.both(0)).await, Accepted);
        let saved = async || {
            let shown = at.perform(api::ShowApplication { name: "vpn".to_owned() }).await;
            let shown = shown.done().record;
            format!("{} {}", shown.second_factor, shown.application)
        };

        tab.open(EDIT).await;
        press(&mut tab, "Preview impact", &[("application", "Office"), ("impact", "preview")])
            .await;
        assert_says(&tab, "Evaluated 1 sign-in by 1 user at 1 application.");
        assert_eq!(saved().await, "any ");
        press(&mut tab, "Back to form", &[("picker", "impact")]).await;
        press(&mut tab, "Save", &[]).await;
        assert_eq!(saved().await, "any Office", "nobody is affected, so one click saves");

        tab.open(EDIT).await;
        press(&mut tab, "Save", &[("demand", "some"), ("factors", "app")]).await;
        press(&mut tab, "Save", &[("accept-2-0", "yes")]).await;
        assert_says(&tab, "1 user would lose access No allowed method: 1.");
        press(&mut tab, "Invite this user", &[("impact", "invite")]).await;
        assert_says(&tab, "there is no SMTP server");
        let mail = at.mail_server().await;
        at.set("app.url", "https://mfa.example.org").await;
        press(&mut tab, "Invite this user", &[("impact", "invite")]).await;
        assert_says(&tab, "Inviting 1 user.");
        at.wait(Duration::from_secs(5)).await;
        assert_eq!(mail.recipients(), ["jo@example.org"]);
        assert_eq!(saved().await, "any Office");

        press(&mut tab, "Save changes", &[]).await;
        assert_eq!(saved().await, "app Office");
        assert_eq!(vpn.login("jo", &jo.both(1)).await, Rejected);
    });
}
