//! Allowed groups, denied networks, exemptions that expire and shared policies, as administrators set them.

use serde_json::{Value, json};
use watchword_api::{self as api, ClientView, PolicyView};
use watchword_radius::attribute::AttributeType;

use crate::harness::{
    Accepted, Outcome as _, Question, Rejected, Scene, flow, minutes, text, texts,
};

const PASSWORD: &str = "correct horse";

async fn edit(at: &Scene, name: &str, policy: Value) -> Result<ClientView, String> {
    let policy = serde_json::from_value(policy).expect("a policy");
    at.edit_client(name, |it| *it = policy).await.map_err(|error| error.to_string())
}

async fn edit_rules(at: &Scene, rules: Value) -> Result<PolicyView, String> {
    let body = serde_json::from_value(json!({ "rules": rules })).expect("an edit");
    let edited = at.perform(api::EditPolicy { name: "remote".to_owned(), body }).await;
    edited.map(|edited| edited.record).map_err(|error| error.to_string())
}

async fn assign(at: &Scene, applications: &[&str]) -> Result<PolicyView, String> {
    let body = serde_json::from_value(json!({ "applications": applications })).expect("a list");
    let assigned = at.perform(api::AssignPolicy { name: "remote".to_owned(), body }).await;
    assigned.map_err(|error| error.to_string())
}

async fn shown(at: &Scene, name: &str) -> ClientView {
    at.perform(api::ShowApplication { name: name.to_owned() }).await.done().record
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T, String>, words: &str) {
    let reason = result.expect_err("a refusal");
    assert!(reason.contains(words), "{reason}");
}

#[test]
fn a_limit_to_groups_is_removed_only_on_purpose() {
    flow(async |at| {
        let nas = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        at.user("ann").with_password(PASSWORD).in_groups(&["VPN-Users"]).await;
        at.user("bob").with_password(PASSWORD).await;
        let limit = json!({"allowed_groups": ["VPN-Users"], "require_user_match": false});
        let vpn = edit(&at, "vpn", limit).await.expect("a limit");
        assert!(vpn.warnings().concat().contains("unknown users are denied"), "{vpn:?}");
        for (policy, words) in [
            (json!({"allowed_groups": ["vpn-user"]}), "did you mean \"VPN-Users\"?"),
            (json!({"allowed_groups": []}), "explicitly allow all users"),
            (json!({"allowed_groups": [" "]}), "is blank"),
            (json!({"groups": [""]}), "explicitly allow all users"),
            (json!({"allowed_groups": ["VPN-Users"], "allow_all_users": true}), "not both"),
        ] {
            assert_refused(edit(&at, "vpn", policy).await, words);
        }
        assert_eq!(nas.login("ann", PASSWORD).await, Accepted);
        assert_eq!(nas.login("bob", PASSWORD).await, Rejected);

        edit(&at, "vpn", json!({"allow_all_users": true})).await.expect("no limit");
        assert_eq!(nas.login("bob", PASSWORD).await, Accepted);
        let portal = edit(&at, "portal", json!({"allowed_groups": ["VPN-Users"]})).await;
        assert_refused(portal, "cannot be limited to groups");
    });
}

#[test]
fn an_exemption_lasts_through_its_last_day() {
    flow(async |at| {
        // The simulation begins on 15 January 2027.
        let nas = at.client_with("vpn", |it| it.second_factor = text("none")).await;
        at.user("jo").with_password(PASSWORD).await;
        let expiry =
            |of: &str, until: &str| json!({"expiries": [{"exemption": of, "until": until}]});
        assert_refused(
            edit(&at, "vpn", expiry("password_only", "2027-01-14")).await,
            "in the past",
        );
        let lacking = edit(&at, "vpn", expiry("disabled_users", "2027-01-20")).await;
        assert_refused(lacking, "no exemption for disabled users");

        let vpn = edit(&at, "vpn", expiry("password_only", "2027-01-15")).await.expect("a date");
        assert_eq!(vpn.expiries[0].period(), "until 15 Jan 2027");
        assert_eq!(nas.login("jo", PASSWORD).await, Accepted);
        at.pass(minutes(24 * 60)).await;
        assert_eq!(nas.login("jo", PASSWORD).await, Rejected);
        let vpn = shown(&at, "vpn").await;
        assert_eq!((vpn.second_factor.as_str(), vpn.expiries.len()), ("any", 0));
    });
}

#[test]
fn applications_share_a_policy_and_keep_its_rules_when_they_leave() {
    flow(async |at| {
        let own = |it: &mut api::PolicyChange| {
            (it.second_factor, it.trusted_networks) = (text("none"), texts(&["10.0.0.0/8"]));
        };
        at.client_with("east", own).await;
        let west = at.client("west").await;
        at.ldap_application("wiki", "192.0.2.30", |_| {}).await;
        at.user("jo").with_password(PASSWORD).await;
        let spec = json!({"name": "remote", "from_application": "east"});
        let body = serde_json::from_value(spec).expect("a policy");
        assert_eq!(at.perform(api::AddPolicy { body }).await.done().rules.second_factor, "none");

        assert_refused(assign(&at, &["west", "wiki"]).await, "does not fit application \"wiki\"");
        assert_eq!(shown(&at, "west").await.shared_policy, None, "all or none");
        let rules = json!({"trusted_networks": [], "denied_networks": ["203.0.113.0/24"]});
        edit_rules(&at, rules).await.expect("new rules");
        let policy = assign(&at, &["west", "wiki", "east"]).await.expect("three applications");
        assert_eq!(policy.applications, ["east", "west", "wiki"]);
        assert!(shown(&at, "wiki").await.warnings().concat().contains("denied networks"));
        assert_refused(edit_rules(&at, json!({"trusted_networks": ["10.0.0.0/8"]})).await, "wiki");
        for (address, code) in [("198.51.100.7", Accepted), ("203.0.113.7", Rejected)] {
            let login = Question::login("jo", PASSWORD);
            let login = login.with(AttributeType::CALLING_STATION_ID, address.as_bytes());
            assert_eq!(west.ask(&login).await.code, code, "{address}");
        }

        assert_refused(edit(&at, "west", json!({"second_factor": "any"})).await, "its own policy");
        let unchanged = json!({"second_factor": "none", "timeout_ms": 20_000});
        assert_eq!(edit(&at, "west", unchanged).await.expect("a timeout").timeout_ms, 20_000);
        let remove = async || at.perform(api::RemovePolicy { name: "remote".to_owned() }).await;
        assert_refused(remove().await.map_err(|error| error.to_string()), "in use");
        for name in ["east", "west", "wiki"] {
            let left = edit(&at, name, json!({"shared_policy": ""})).await.expect("its own policy");
            assert_eq!(left.shared_policy, None);
            assert_eq!(left.denied_networks, ["203.0.113.0/24"]);
        }
        remove().await.done();
    });
}

#[test]
fn policy_reaches_all_its_applications_in_one_entry() {
    flow(async |at| {
        let names = ["vpn", "wifi", "ssh"];
        for (number, name) in names.into_iter().enumerate() {
            at.ldap_application(name, &format!("10.0.0.{}", number + 1), |_| {}).await;
        }
        let body = serde_json::from_value(json!({ "name": "remote" })).expect("a policy");
        at.perform(api::AddPolicy { body }).await.done();
        let before = at.entries();
        assert_eq!(assign(&at, &names).await.expect("assigned").applications.len(), 3);
        assert_eq!(at.entries() - before, 1);
    });
}
