//! Every export reads back without a change, and copies to an empty cluster.

use fastrand::Rng;
use serde_json::{Value, json};
use watchword_api::{
    self as api, Configuration, ConfigurationPlan, ConfigurationSpec, DryRun, STORED_SECRET,
};
use watchword_core::limits::TEXT_BYTES_MAX;

use super::export;
use crate::harness::{Outcome as _, Scene, flow};

/// Pieces that mean something to one of the readers.
const PIECES: [&str; 20] = [
    ": ",
    ":",
    "=",
    ", ",
    "\"",
    "'",
    ".",
    "/",
    "\\",
    "#",
    "[",
    "~",
    "%",
    " ",
    "é",
    "日",
    "Filter-Id=",
    "none",
    "(secret)",
    "totp",
];

fn odd_name(random: &mut Rng) -> String {
    let mut name = String::new();
    for _ in 0..random.usize(1..6) {
        name += PIECES[random.usize(..PIECES.len())];
        name.extend(random.bool().then(|| random.alphanumeric()));
    }
    let mut name = name.trim().to_owned();
    if random.u8(..5) == 0 {
        name += &"x".repeat(TEXT_BYTES_MAX - name.len());
    }
    name
}

async fn send(
    at: &Scene,
    configuration: Configuration,
    delete: bool,
) -> Result<ConfigurationPlan, String> {
    // The same names come and go.
    let overwrite = configuration
        .iter()
        .flat_map(|(section, all)| all.keys().map(move |name| format!("{section}.{name}")))
        .collect();
    let body = ConfigurationSpec { configuration, delete, overwrite, ..Default::default() };
    let sent = at.perform(api::ApplyConfiguration { query: DryRun::default(), body }).await;
    sent.map_err(|error| format!("{error:?}"))
}

/// Adds records with odd names, one at a time. The cluster may refuse a name.
async fn fill(at: &Scene, random: &mut Rng) {
    for number in 0..6 {
        let [group, role, policy, application, provider] = [(); 5].map(|()| odd_name(random));
        let radius =
            json!({ "addresses": [format!("192.0.2.{number}")], "secret": "key-of-the-gateway" });
        let own = json!({
            "allowed_groups": [group], "shared_policy": policy,
            "reply": [format!("{}: Filter-Id = a: b", json!(group))],
        });
        let webhook =
            json!({ "gateway": { "webhook": { "url": "https://hooks.example.org/key" } } });
        for (section, name, record) in [
            ("roles", &role, json!({ "permissions": ["users.see"] })),
            ("groups", &group, json!({})),
            (
                "groups",
                &format!("admins{number}"),
                json!({ "roles": [{ "role": role, "groups": [group] }] }),
            ),
            ("policies", &policy, json!({ "second_factor_of": [format!("{group}: totp")] })),
            (
                "applications",
                &application,
                json!({ "protocol": { "radius": radius }, "policy": own }),
            ),
            ("providers", &provider, webhook),
        ] {
            let one = Configuration::from([(section.to_owned(), [(name.clone(), record)].into())]);
            drop(send(at, one, false).await);
        }
    }
    let push = json!({ "account": "mailto:mfa@example.org", "gateway": { "webpush": { "services": ["https://fcm.googleapis.com"] } } });
    let ldap = json!({ "protocol": { "ldap": { "addresses": ["198.51.100.1"], "lookup_accounts": ["later"] } } });
    let rest = json!({ "providers": { "push": push }, "applications": { "wiki": ldap } });
    send(at, serde_json::from_value(rest).done(), false).await.done();
}

fn supply_secrets(value: &mut Value, field: &str) {
    match value {
        Value::Object(fields) => fields.iter_mut().for_each(|(name, it)| supply_secrets(it, name)),
        _ if field == "secret" && value == STORED_SECRET => *value = "key-of-the-gateway".into(),
        _ if field == "url" && value == STORED_SECRET => {
            *value = "https://hooks.example.org/key".into()
        }
        _ => {}
    }
}

fn without_ids(mut configuration: Configuration) -> Configuration {
    for record in configuration.values_mut().flat_map(|it| it.values_mut()) {
        record.as_object_mut().and_then(|fields| fields.remove("id"));
    }
    configuration
}

#[test]
fn unchanged_file_keeps_the_window_that_repeated_passcodes_have_brought() {
    flow(async |at| {
        let ldap = json!({ "addresses": ["198.51.100.1"], "burst_passcodes": true });
        let file = json!({ "applications": { "git": { "protocol": { "ldap": ldap } } } });
        for changes in [1, 0] {
            let plan = send(&at, serde_json::from_value(file.clone()).done(), false).await.done();
            assert_eq!(plan.changes.len(), changes);
        }
        let window = at.look(|state| Some(state.client_by_name("git")?.1.ldap()?.burst_ms));
        assert_eq!(window, Some(5_000));
    });
}

#[test]
#[ignore = "slow"]
fn every_export_reads_back_and_copies() {
    flow(async |at| {
        let mut records = 0;
        for seed in 0..40 {
            fill(&at, &mut Rng::with_seed(seed)).await;
            let exported = export(&at).await;
            let again = send(&at, exported.clone(), true).await;
            assert_eq!(again.map(|plan| plan.changes.len()), Ok(0), "seed {seed}: {exported:#?}");

            let nothing =
                Configuration::from_iter(exported.keys().map(|it| (it.clone(), [].into())));
            send(&at, nothing.clone(), true).await.done();
            let mut copy = exported.clone();
            copy.values_mut().flat_map(|it| it.values_mut()).for_each(|it| supply_secrets(it, ""));
            records += send(&at, copy, false)
                .await
                .unwrap_or_else(|error| panic!("seed {seed}: {error}"))
                .changes
                .len();
            assert_eq!(without_ids(export(&at).await), without_ids(exported), "seed {seed}");
            send(&at, nothing, true).await.done();
        }
        println!("40 exports with {records} records read back and copied");
        assert!(records > 40 * 15, "too many names were refused: {records}");
    });
}
