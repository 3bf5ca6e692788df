//! Requests that are sent again under their idempotency key: at another node, later, and after the
//! cluster has changed.

mod contract;
pub(crate) mod script;

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::json;
use watchword_admin::ActorContext;
use watchword_api::{self as api, AuditQuery, PAGE_MAX, declarations};
use watchword_auth::AppAnswer;
use watchword_core::access::actor::Actor;
use watchword_core::command::EnableFeature;
use watchword_core::format::FEATURE_LEVEL;
use watchword_core::id::RequestId;
use watchword_sim::peer::provider::ProviderRequest;

use crate::harness::{
    Accepted, Call, Outcome as _, Reply, Scene, days, flow, flow_of_three, flow_of_three_at_level,
    minutes,
};
use script::{Script, lines};

/// Longer than a decision is repeated over RADIUS.
const LATE: Duration = Duration::from_secs(90);

fn call(secret: &str, route: &str, body: &str) -> Call {
    let [secret, route, body] = [secret, route, body].map(str::to_owned);
    Call { secret, key: "the same key".to_owned(), route, body }
}

/// How many changes the history has.
async fn changes(at: &Scene) -> usize {
    let query = AuditQuery { limit: Some(PAGE_MAX), ..AuditQuery::default() };
    at.perform(api::ListChanges { query }).await.done().items.len()
}

/// Sends each request again. Returns those that get another answer, or have an effect.
async fn repeat(at: &Scene, answered: &[(Call, Reply)], when: &str) -> Vec<String> {
    let (before, mut wrong) = ((changes(at).await, at.attempts().await.len()), Vec::new());
    for (call, first) in answered {
        let again = at.send(call).await;
        wrong.extend(
            (again != *first).then(|| format!("{when}: {}: {first:?}, then {again:?}", call.route)),
        );
    }
    let after = (changes(at).await, at.attempts().await.len());
    wrong.extend(
        (after != before).then(|| format!("{when}: {before:?} changes and logins, then {after:?}")),
    );
    wrong
}

#[test]
fn the_script_has_a_request_for_every_operation() {
    let lines = lines();
    let has_line = |name: &str| lines.iter().any(|line| line.operation.name == name);
    let all = declarations().into_iter().filter(|one| !one.is_local()).map(|one| one.name);
    let missing: Vec<_> = all.filter(|name| !has_line(name)).collect();
    assert!(
        missing.is_empty(),
        "add a line to tests/flow/admin/repetition/script.txt for {missing:?}"
    );
}

/// This also shows that the permissions which an operation declares are enough for it.
#[test]
#[ignore = "slow"]
fn every_operation_gives_its_first_answer_for_ten_minutes() {
    flow_of_three(async |at| {
        let carrier = at.carrier().await;
        let mut script = Script::set_up(&at).await;
        let (mut answered, mut wrong) = (Vec::new(), Vec::new());
        for line in lines() {
            let call = script.call(&at, &line).await;
            let first = at.send(&call).await;
            wrong.extend(script.take(&line, &first));
            if line.mark == "open" {
                wrong.extend(repeat(&at.node(1), &[(call, first)], "at once").await);
            } else if line.is_kept() {
                answered.push((call, first));
            }
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        at.pass(LATE).await;
        wrong.extend(repeat(&at.node(1), &answered, "after 90 s, at another node").await);
        at.rekey().await;
        at.pass(minutes(6)).await;
        wrong.extend(repeat(&at, &answered, "after two new data keys").await);
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        let is_test = |one: &&ProviderRequest| matches!(one, ProviderRequest::Text { number, .. } if number.ends_with("999"));
        assert_eq!(carrier.requests().iter().filter(is_test).count(), 1);
    });
}

#[test]
#[ignore = "slow"]
fn every_operation_is_answered_by_another_node_if_the_first_dies_after_its_change() {
    flow_of_three(async |at| {
        at.carrier().await;
        let mut script = Script::set_up(&at).await;
        let (mut lost, mut wrong) = (0, Vec::new());
        let lines = lines();
        for line in lines.iter().filter(|line| !line.operation.is_safe() || line.has_results()) {
            let call = script.call(&at, line).await;
            lost += usize::from(line.is_kept() && at.send_and_lose(&call).await);
            let reply = at.node(usize::from(line.is_kept())).send(&call).await;
            wrong.extend(script.take(line, &reply));
        }
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        assert!(lost > 50, "only {lost} answers were lost");
    });
}

#[test]
fn a_confirmed_payment_and_an_accepted_login_stay_so() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        let app = at.app("jo").await;
        let shop = at.shop_key(&["logins.decide"]).await;
        let payment =
            call(&shop, "POST /confirmations", r#"{"username": "jo", "text": "Pay 12 EUR"}"#);
        let id = at.send(&payment).await.body["id"].as_str().expect("it is open").to_owned();
        app.say(AppAnswer::Approve).await.done();
        let show = call(&shop, &format!("GET /confirmations/{id}"), "");
        let confirmed = at.send(&show).await.body;
        assert_eq!(confirmed["status"], "confirmed");
        let typed = json!({ "username": "jo", "passcode": jo.passcode(0) }).to_string();
        let login = call(&shop, "POST /authentications", &typed);
        assert!(at.send_and_lose(&login).await);

        at.pass(LATE).await;
        assert_eq!(at.send(&payment).await.body, confirmed);
        assert_eq!(at.send(&show).await.body, confirmed);
        assert_eq!(at.send(&login).await.body["status"], "accepted");
        assert_eq!(at.attempts().await.len(), 1);

        at.pass(minutes(11)).await;
        let anew = at.send(&payment).await.body;
        assert!(anew["status"] == "open" && anew["id"] != id, "{anew}");
        assert_eq!(at.send(&show).await.body, confirmed);
        assert_eq!(at.send(&login).await.body["status"], "refused", "its passcode is used");
    });
}

#[test]
fn a_deletion_a_new_name_and_a_login_get_their_answers_again() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        at.user("mo").await;
        let shop = at.shop_key(&["logins.decide", "users.edit"]).await;
        let typed = json!({ "username": "jo", "passcode": jo.passcode(0) }).to_string();
        let mut answered = Vec::new();
        for (route, body) in [
            ("POST /authentications", typed.as_str()),
            ("PATCH /users/jo", r#"{"username": "joe"}"#),
            ("DELETE /users/mo", ""),
        ] {
            let call = call(&shop, route, body);
            let first = at.send(&call).await;
            assert!(first.status < 300, "{route}: {first:?}");
            answered.push((call, first));
        }
        at.pass(LATE).await;
        assert_eq!(repeat(&at, &answered, "after 90 s").await, [""; 0]);
    });
}

/// A node that has just joined is such a node, too: it replays the log from the first level on.
#[test]
fn a_node_that_has_not_heard_of_the_feature_level_makes_no_change_again() {
    /// As the command line does it. Its caller needs no look-up, which would make the node catch up.
    async fn edit_on_host(at: &Scene) {
        let actor = Actor::Local { node: at.node_id(), name: "root".into() };
        let context = ActorContext::new(actor, "", Some(RequestId([7; 16])));
        let body = api::UserEdit { enabled: Some(false), ..api::UserEdit::default() };
        let edit = api::EditUser { user: "jo".to_owned(), body };
        at.admin(async move |admin| admin.with_context(context).call(edit).await).await.done();
    }

    flow_of_three_at_level(4, async |at| {
        let behind = at.node(2);
        behind.hold_messages();
        at.carry_out(EnableFeature { level: FEATURE_LEVEL }).await;
        at.user("jo").await;
        edit_on_host(&at).await;
        at.edit_user("jo", |edit| edit.enabled = Some(true)).await.done();

        behind.reconnect();
        edit_on_host(&behind).await;
        assert_ne!(at.view("jo").await.state, api::UserState::Disabled);
    });
}

#[test]
fn after_ten_minutes_a_copy_of_an_accepted_login_lets_nobody_in() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        let shop = at.shop_key(&["logins.decide"]).await;
        let typed = json!({ "username": "jo", "passcode": jo.passcode(0) }).to_string();
        let login = call(&shop, "POST /authentications", &typed);
        assert_eq!(at.send(&login).await.body["status"], "accepted");
        at.pass(minutes(11)).await;
        assert_eq!(at.send(&login).await.body["status"], "refused");
    });
}

#[test]
fn after_ten_minutes_the_same_key_is_a_new_request() {
    flow(async |at| {
        at.user("jo").await;
        let shop = at.shop_key(&["users.edit"]).await;
        let disable = call(&shop, "PATCH /users/jo", r#"{"enabled": false}"#);
        let codes = call(&shop, "POST /users/jo/codes", r#"{"count": 1}"#);
        at.send(&disable).await;
        let mut sheet = at.send(&codes).await;
        for (time, is_new) in [(minutes(9), false), (minutes(2), true), (days(3), true)] {
            at.edit_user("jo", |edit| edit.enabled = Some(true)).await.done();
            at.pass(time).await;
            assert_eq!(at.send(&disable).await.body["state"], "disabled");
            assert_eq!(at.view("jo").await.state == api::UserState::Disabled, is_new, "{time:?}");
            let before = std::mem::replace(&mut sheet, at.send(&codes).await);
            assert_eq!((sheet.status, sheet.body["codes"] != before.body["codes"]), (201, is_new));
        }
    });
}

#[test]
fn a_new_pin_is_the_same_after_a_rekey_and_a_restore_and_it_works() {
    flow(async |at| {
        let vpn = at.client("vpn").await;
        let jo = at.user("jo").with_password("correct horse").with_hotp().await;
        let shop = at.shop_key(&["users.edit"]).await;
        let pin = call(&shop, "POST /users/jo/pin", r#"{"temporary": false}"#);
        assert!(at.send_and_lose(&pin).await);
        let codes = call(&shop, "POST /users/jo/codes", r#"{"count": 2}"#);
        let sheet = at.send(&codes).await;
        at.rekey().await;
        assert_eq!(at.send(&codes).await, sheet);
        let first = at.send(&pin).await;
        let digits = first.body["pin"].as_str().expect("a PIN");
        let typed = format!("correct horse,{}{digits}", jo.passcode(0));
        assert_eq!(vpn.login("jo", &typed).await, Accepted);
        at.restore(at.backup().await).await;
        assert_eq!(at.send(&pin).await, first);
    });
}

#[test]
fn a_copy_neither_shows_an_erased_person_nor_adds_the_person_again() {
    flow(async |at| {
        let shop = at.shop_key(&["users.edit"]).await;
        let [jo, mo] = ["jo", "mo"]
            .map(|name| call(&shop, "POST /users", &json!({ "username": name }).to_string()));
        // One key with two bodies is two requests.
        let (_, other) = (at.send(&jo).await, at.send(&mo).await);
        assert_eq!((other.status, &other.body["username"]), (201, &json!("mo")));
        let erase = call(&shop, "DELETE /users/jo?erase=true", "");
        assert_eq!([at.send(&erase).await.status, at.send(&erase).await.status], [204; 2]);
        assert_eq!((at.send(&jo).await.status, at.send(&mo).await), (404, other));
        at.perform(api::ShowUser { user: "jo".to_owned() }).await.refused();
    });
}

#[test]
fn the_copy_of_an_interrupted_import_adds_the_rows_that_are_missing() {
    flow(async |at| {
        let shop = at.shop_key(&["users.edit"]).await;
        let rows = ["ann", "bob", "cleo"].map(|name| json!({ "user": { "username": name } }));
        let import = call(&shop, "POST /import?overwrite=true", &json!(rows).to_string());
        // The first copy leaves a row out, as one does whose entries are lost in part.
        at.user("bob").await;
        assert!(at.send_and_lose(&import).await);
        assert_eq!(at.send(&call(&shop, "DELETE /users/bob", "")).await.status, 204);
        assert_eq!(at.send(&import).await.body["items"], json!(["added", "added", "added"]));
        assert_eq!(at.view("bob").await.username, "bob");
    });
}

#[test]
fn the_rows_of_a_batch_get_ids_that_are_neighbours_and_all_differ() {
    flow(async |at| {
        let shop = at.shop_key(&["users.edit"]).await;
        // More rows than one byte counts.
        let names: Vec<_> = (0..300).map(|number| format!("user{number}")).collect();
        let row = |name| json!({ "user": { "username": name }, "device": { "kind": "hotp" } });
        let rows: Vec<_> = names.iter().map(row).collect();
        let import = call(&shop, "POST /import", &json!(rows).to_string());
        assert_eq!(at.send(&import).await.body["items"], json!(vec!["added"; names.len()]));
        let mut ids = BTreeSet::new();
        for name in &names {
            let user = at.view(name).await;
            ids.extend(user.devices.into_iter().map(|device| device.id).chain([user.id]));
        }
        let beginnings: BTreeSet<_> = ids.iter().map(|id| &id[..4]).collect();
        assert_eq!((ids.len(), beginnings.len()), (2 * names.len(), 1));
    });
}

#[test]
fn a_program_above_its_rate_writes_nothing_to_the_log() {
    flow(async |at| {
        let shop = at.shop_key(&["logins.decide"]).await;
        at.edit_client("shop", |policy| policy.rate = Some(1)).await.done();
        let login = |name: &str| {
            call(&shop, "POST /authentications", &json!({ "username": name }).to_string())
        };
        at.send(&login("jo")).await;
        at.wait(Duration::from_millis(100)).await;
        let entries = at.entries();
        for name in ["a", "b", "c", "d", "e"] {
            assert_eq!(at.send(&login(name)).await.status, 429);
        }
        assert!(at.entries() < entries + 5);
    });
}
