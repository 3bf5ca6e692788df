//! No edit makes an expiring exemption permanent unnoticed. The simulation begins on 15 January 2027.

use serde_json::{Value, json};
use watchword_api::{self as api, Advice, ClientView, ExemptionExpiry};
use watchword_radius::attribute::AttributeType;

use crate::harness::{Accepted, Outcome as _, Question, Rejected, Scene, days, flow};

const MARCH: &str = "2027-03-31";
const JUNE: &str = "2027-06-30";

async fn edit(at: &Scene, policy: Value) -> ClientView {
    let policy = serde_json::from_value(policy).expect("a policy");
    at.edit_client("vpn", |it| *it = policy).await.done()
}

async fn edit_shared(at: &Scene, rules: Value) -> api::PolicyView {
    let body = serde_json::from_value(json!({ "rules": rules })).expect("an edit");
    at.perform(api::EditPolicy { name: "remote".to_owned(), body }).await.done().record
}

/// Trusts each network until its date.
fn trusting(networks: &[(&str, &str)]) -> Value {
    let expiry = |&(name, until): &(&str, &str)| json!({ "exemption": "trusted_network", "name": name, "until": until });
    json!({
        "trusted_networks": Vec::from_iter(networks.iter().map(|(name, _)| name)),
        "expiries": Vec::from_iter(networks.iter().map(expiry)),
    })
}

/// Each as its group or network, and its last day.
fn dates(expiries: &[ExemptionExpiry]) -> Vec<(&str, &str)> {
    expiries.iter().map(|it| (it.name.as_deref().unwrap_or_default(), it.until.as_str())).collect()
}

#[track_caller]
fn assert_permanent(findings: &[Advice], expected: &[&str]) {
    let found = findings.iter().filter_map(|it| it.text.split_once(" is now permanent"));
    let found: Vec<_> =
        found.filter_map(|(what, _)| what.rsplit("exemption for ").next()).collect();
    assert_eq!(found, expected, "{findings:?}");
}

#[test]
fn narrowed_network_expires_on_its_date() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        at.user("jo").with_password("correct horse").await;
        edit(&at, trusting(&[("198.51.100.0/24", "2027-01-15")])).await;
        edit(&at, json!({ "trusted_networks": ["198.51.100.0/25"] })).await;
        let sign_in = async || {
            let request = Question::login("jo", "correct horse");
            vpn.ask(&request.with(AttributeType::CALLING_STATION_ID, b"198.51.100.7")).await.code
        };
        assert_eq!(sign_in().await, Accepted);
        at.pass(days(1)).await;
        assert_eq!(sign_in().await, Rejected);
    });
}

#[test]
fn overlapping_network_inherits_the_date() {
    let before = [
        ("10.1.0.0/24", MARCH),
        ("10.1.1.0/24", JUNE),
        ("10.2.0.0/16", "never"),
        ("10.2.3.0/24", JUNE),
    ];
    flow(async move |at| {
        at.client("vpn").await;
        for after in [
            &[("10.1.0.0/25", MARCH), ("10.1.0.128/25", MARCH)][..],
            &[("10.1.0.0/24", MARCH), ("10.1.0.7/32", MARCH)],
            &[("10.1.0.0/23", MARCH)],
            &[("10.1.1.9/24", JUNE)],
            &[("10.2.3.0/25", JUNE)],
        ] {
            edit(&at, trusting(&before)).await;
            let networks = Vec::from_iter(after.iter().map(|(network, _)| network));
            let vpn = edit(&at, json!({ "trusted_networks": networks })).await;
            assert_eq!(dates(&vpn.expiries), after);
            assert_permanent(&vpn.findings, &[]);
        }
        edit(&at, trusting(&before)).await;
        let narrowed = edit(&at, json!({ "trusted_networks": ["10.2.0.0/17"] })).await;
        assert!(narrowed.expiries.is_empty(), "part of a permanent network: {narrowed:?}");
    });
}

#[test]
fn password_only_keeps_its_date_when_limited_to_a_group_and_back() {
    flow(async |at| {
        at.groups(&["guests"]).await;
        at.client("vpn").await;
        let expiries = json!([{ "exemption": "password_only", "until": MARCH }]);
        edit(&at, json!({ "second_factor": "none", "expiries": expiries })).await;
        let limited = json!({ "second_factor": "any", "second_factor_of": ["guests: none"] });
        assert_eq!(dates(&edit(&at, limited).await.expiries), [("guests", MARCH)]);
        let everybody = json!({ "second_factor": "none", "second_factor_of": [] });
        assert_eq!(dates(&edit(&at, everybody).await.expiries), [("", MARCH)]);
    });
}

#[test]
fn only_never_removes_a_date_without_a_warning() {
    flow(async |at| {
        at.client("vpn").await;
        let dated = || trusting(&[("10.1.0.0/24", MARCH), ("10.2.0.0/24", JUNE)]);
        edit(&at, dated()).await;
        let vpn = edit(&at, trusting(&[("10.1.0.0/25", "never"), ("10.2.0.0/24", "never")])).await;
        assert!(vpn.expiries.is_empty());
        assert_permanent(&vpn.findings, &[]);

        // The list has neither the narrowed network nor the one that stays.
        edit(&at, dated()).await;
        let mut partial = trusting(&[("10.3.0.0/24", JUNE)]);
        partial["trusted_networks"] = json!(["10.1.0.0/25", "10.2.0.0/24", "10.3.0.0/24"]);
        let vpn = edit(&at, partial).await;
        assert_eq!(dates(&vpn.expiries), [("10.1.0.0/25", MARCH), ("10.3.0.0/24", JUNE)]);
        assert_permanent(&vpn.findings, &["trusted network 10.2.0.0/24"]);

        edit(&at, dated()).await;
        let moved = edit(&at, json!({ "trusted_networks": ["10.9.0.0/24", "10.2.0.0/24"] })).await;
        assert_permanent(&moved.findings, &["trusted network 10.9.0.0/24"]);
        let cleared = edit(&at, json!({ "expiries": [] })).await;
        assert!(cleared.expiries.is_empty());
        assert_permanent(&cleared.findings, &["trusted network 10.2.0.0/24"]);
    });
}

#[test]
fn date_survives_copying_sharing_and_leaving_a_policy() {
    flow(async |at| {
        at.client("vpn").await;
        edit(&at, trusting(&[("10.1.0.0/24", MARCH)])).await;
        let copy = json!({
            "name": "remote",
            "from_application": "vpn",
            "rules": { "trusted_networks": ["10.1.0.0/25"] },
        });
        let body = serde_json::from_value(copy).expect("a policy");
        at.perform(api::AddPolicy { body }).await.done();
        edit(&at, json!({ "shared_policy": "remote" })).await;
        let shared = edit_shared(&at, json!({ "trusted_networks": ["10.1.0.0/26"] })).await;
        assert_eq!(dates(&shared.rules.expiries), [("10.1.0.0/26", MARCH)]);
        let own = json!({ "shared_policy": "", "trusted_networks": ["10.1.0.0/27"] });
        assert_eq!(dates(&edit(&at, own).await.expiries), [("10.1.0.0/27", MARCH)]);

        let permanent = ["trusted network 10.1.0.0/26"];
        assert_permanent(&edit_shared(&at, json!({ "expiries": [] })).await.findings, &permanent);
        let body = api::PolicyAssignment { applications: vec!["vpn".to_owned()] };
        let assigned = at.perform(api::AssignPolicy { name: "remote".to_owned(), body }).await;
        assert_permanent(&assigned.done().findings, &permanent);
    });
}

#[test]
fn configuration_file_has_only_the_dates_that_it_states() {
    flow(async |at| {
        let apply = async |rules: Value| {
            let radius = json!({ "addresses": ["192.0.2.8"], "secret": "a long shared secret" });
            let file = json!({
                "applications": { "vpn": { "protocol": { "radius": radius }, "policy": rules } },
                "policies": { "remote": rules },
            });
            let configuration = serde_json::from_value(file).expect("a configuration");
            let body = api::ConfigurationSpec { configuration, ..Default::default() };
            at.perform(api::ApplyConfiguration { query: api::DryRun::default(), body }).await
        };
        let mut rules = trusting(&[("10.1.0.0/24", MARCH), ("10.2.0.0/24", JUNE)]);
        apply(rules.clone()).await.done();
        rules["trusted_networks"][0] = json!("10.1.0.0/25");
        let refusal = apply(rules.clone()).await.refused();
        assert!(refusal.contains("no exemption for trusted network 10.1.0.0/24"), "{refusal}");

        rules["expiries"].as_array_mut().expect("a list").remove(0);
        let plan = apply(rules.clone()).await.done();
        let fields = plan.changes.iter().flat_map(|change| &change.fields);
        assert_eq!(fields.filter(|it| it.field.ends_with("expiries")).count(), 2, "{plan:?}");
        assert!(apply(rules).await.done().changes.is_empty(), "nothing was inherited");
    });
}
