//! Every access option at every kind of application: it is accepted only where it takes effect.

use serde_json::{Value, json};
use watchword_admin::AdminError;
use watchword_api::{self as api, ClientView, ConfigurationSpec, DryRun};

use crate::harness::{ORIGIN, Outcome as _, Scene, flow};

const GUID: &str = "aaaabbbb-0000-cccc-1111-dddd2222eeee";

/// `y`: accepted. `-`: refused. The columns are the applications of [`add_all_kinds`], then the portal.
#[rustfmt::skip]
const MATRIX: [(&str, &str); 16] = [
    //radius sdk ldap logon adfs oidc api entra saml proxy portal
    ("y y y y y y y y y y -", r#"{"allowed_groups": ["staff"]}"#),
    ("y y y y y y y y y y y", r#"{"second_factor": "totp"}"#),
    ("y y - - y y y y y y y", r#"{"denied_networks": ["203.0.113.0/24"]}"#),
    ("y y - - - y y - y y y", r#"{"trusted_networks": ["198.51.100.0/24"]}"#),
    ("y y y y - y y - y y y", r#"{"remember_seconds": 600, "remember_scope": "client"}"#),
    ("- - - - - y y - y y y", r#"{"remember_browser_seconds": 600}"#),
    ("- - - - - y y y y y y", r#"{"passkeys": "device-bound"}"#),
    ("- - - - - y y y y y y", r#"{"passkey_models": ["aaaabbbb-0000-cccc-1111-dddd2222eeee"]}"#),
    ("- - - - - y - - y y y", r#"{"passkey_alone": true}"#),
    ("y y y y - - - - - - -", r#"{"exempt": "disabled"}"#),
    ("y y y - - y y - y y y", r#"{"exempt": "undelivered"}"#),
    ("y y y y - - - - - - -", r#"{"require_user_match": false}"#),
    ("y y y - y y - y y y y", r#"{"number_matching": false}"#),
    ("- - - - - y - y y y -", r#"{"second_factor_seconds": 600}"#),
    ("- - - - - y y y y y -", r#"{"launch_url": "https://start.example.org/"}"#),
    ("y y y y y y - y y y y", r#"{"rate": 7}"#),
];

fn protocols() -> [(&'static str, Value); 10] {
    let addresses = ["192.0.2.0/24"];
    [
        (
            "radius",
            json!({"radius": {"addresses": addresses, "secret": "a-long-shared-secret-123"}}),
        ),
        ("sdk", json!({"sdk": {}})),
        ("ldap", json!({"ldap": {"addresses": addresses}})),
        ("logon", json!({"privacyidea": {"addresses": addresses}})),
        ("adfs", json!({"adfs": {"federation_service": "fs.example.org"}})),
        ("oidc", json!({"oidc": {"redirect_uris": ["https://wiki.example.org/back"]}})),
        ("api", json!({"oidc": {"audience": "https://orders.example.org"}})),
        ("entra", json!({"entra": {"app_id": GUID, "tenants": [GUID]}})),
        (
            "saml",
            json!({"saml": {"entity_id": "urn:hr", "consumer_urls": ["https://hr.example.org/acs"]}}),
        ),
        ("proxy", json!({"forward-auth": {"sites": ["https://tools.example.org"]}})),
    ]
}

async fn add(
    at: &Scene,
    name: &str,
    protocol: &Value,
    policy: Value,
) -> Result<ClientView, AdminError> {
    let spec = json!({"name": name, "protocol": protocol, "policy": policy});
    at.perform(api::AddApplication { body: serde_json::from_value(spec).done() }).await
}

async fn edit(at: &Scene, name: &str, change: Value) -> Result<ClientView, AdminError> {
    let body = serde_json::from_value(change).done();
    Ok(at.perform(api::EditApplication { name: name.to_owned(), body }).await?.record)
}

/// Returns their names.
async fn add_all_kinds(at: &Scene) -> Vec<&'static str> {
    at.set("app.url", ORIGIN).await;
    at.user("jo").in_groups(&["staff"]).await;
    for (name, protocol) in protocols() {
        add(at, name, &protocol, json!({})).await.done();
    }
    protocols().map(|(name, _)| name).into()
}

async fn apply_file(at: &Scene, text: &str) -> Result<api::ConfigurationPlan, AdminError> {
    let body =
        ConfigurationSpec { configuration: toml::from_str(text).done(), ..Default::default() };
    at.perform(api::ApplyConfiguration { query: DryRun::default(), body }).await
}

fn texts_of(findings: &[api::Advice]) -> String {
    findings.iter().map(|it| it.text.as_str()).collect::<Vec<_>>().join("\n")
}

#[test]
fn each_option_is_accepted_only_where_it_takes_effect() {
    flow(async |at| {
        let mut names = add_all_kinds(&at).await;
        names.push("portal");
        let mut wrong = Vec::new();
        for (row, policy) in MATRIX {
            assert_eq!(row.split(' ').count(), names.len());
            for (name, expected) in names.iter().zip(row.split(' ')) {
                // A preview checks what an edit does, and leaves the application as it was.
                let body = serde_json::from_str(&format!(r#"{{"policy": {policy}}}"#)).done();
                let preview = api::PreviewApplicationEdit {
                    name: (*name).to_owned(),
                    query: Default::default(),
                    body,
                };
                let refusal = at.perform(preview).await.err().map(|error| error.to_string());
                if refusal.is_none() != (expected == "y") {
                    wrong.push(format!("{name} {policy}: {refusal:?}"));
                }
            }
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
    });
}

#[test]
fn api_without_redirect_uri_refuses_options_for_issuing_tokens() {
    flow(async |at| {
        at.set("app.url", ORIGIN).await;
        let options = json!({
            "offline_seconds": 86_400, "access_token_seconds": 120, "id_token_seconds": 120,
            "default_scopes": ["email"], "group_filter": ["app-*"],
            "backchannel_logout_uri": "https://orders.example.org/logout",
        });
        for (field, value) in options.as_object().expect("an object") {
            let protocol =
                json!({"oidc": {"audience": "https://orders.example.org", field: value}});
            let refusal = add(&at, "orders", &protocol, json!({})).await.refused();
            assert!(refusal.contains("only introspects tokens"), "{field}: {refusal}");
        }
    });
}

#[test]
fn scim_token_is_not_restricted_by_a_sign_in_policy() {
    flow(async |at| {
        crate::people::scim::client::ScimClient::connect(&at, "idp").await;
        let name = at.look(|state| {
            let mut all = state.clients().filter(|(id, _)| state.source_of_client(*id).is_some());
            all.next().expect("its application").1.name.to_string()
        });
        let change = json!({"policy": {"denied_networks": ["203.0.113.0/24"]}});
        let refusal = edit(&at, &name, change).await.refused();
        assert!(refusal.contains("not to a SCIM token"), "{refusal}");
    });
}

#[test]
fn shared_policy_says_where_it_does_not_apply() {
    flow(async |at| {
        add_all_kinds(&at).await;
        let rules = json!({"denied_networks": ["203.0.113.0/24"], "passkeys": "device-bound"});
        let body = serde_json::from_value(json!({"name": "strict", "rules": rules})).done();
        at.perform(api::AddPolicy { body }).await.done();
        for name in ["ldap", "oidc"] {
            edit(&at, name, json!({"policy": {"shared_policy": "strict"}})).await.done();
        }
        let policy = at.perform(api::ShowPolicy { name: "strict".to_owned() }).await.done().record;
        let said = texts_of(&policy.findings);
        assert!(said.contains("application ldap cannot apply denied networks"), "{said}");
        assert!(said.contains("application ldap cannot apply allowed passkeys"), "{said}");
        assert!(!said.contains("oidc"), "{said}");

        let detached = edit(&at, "ldap", json!({"policy": {"shared_policy": ""}})).await.done();
        assert!(texts_of(&detached.findings).contains("cannot apply denied networks"));
    });
}

#[test]
fn existing_ineffective_option_survives_edits_and_files_but_cannot_be_changed() {
    flow(async |at| {
        let file = |network: &str| {
            format!(
                "[applications.wiki]\nprotocol.ldap.addresses = ['192.0.2.0/24']\n\
                 policy.first_factor = 'local'\npolicy.denied_networks = ['{network}']"
            )
        };
        let plan = apply_file(&at, &file("203.0.113.0/24")).await.done();
        assert!(plan.warnings.iter().any(|it| it.contains("cannot apply denied networks")));
        assert!(apply_file(&at, &file("203.0.113.0/24")).await.done().changes.is_empty());

        let policy = json!({"second_factor": "totp", "denied_networks": ["203.0.113.0/24"]});
        edit(&at, "wiki", json!({"policy": policy})).await.done();
        let refusal = apply_file(&at, &file("198.51.100.0/24")).await.refused();
        assert!(refusal.contains("cannot apply denied networks"), "{refusal}");
        let cleared = edit(&at, "wiki", json!({"policy": {"denied_networks": []}})).await.done();
        assert!(!texts_of(&cleared.findings).contains("cannot apply"));
    });
}
