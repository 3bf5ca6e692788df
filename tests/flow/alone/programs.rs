//! The logins of programs at a deputy that is alone.

use std::time::Duration;

use serde_json::{Value, json};
use watchword_api::{self as api, IDEMPOTENCY_KEY, KeySpec, PolicyChange};
use watchword_auth::AppAnswer;
use watchword_core::alone::Terms;
use watchword_core::login::attempt::Verdict;

use super::{allow, flow_with_branch, flow_with_deputy, terms, until};
use crate::harness::{Outcome as _, Scene, approval, text};

const BEGIN: &str = "POST /authentications";
/// Far less than a node waits for a leader.
const AT_ONCE: Duration = Duration::from_millis(600);

/// A program with its key, where it asks one node.
struct Program<'a>(&'a Scene, &'a str);

impl Program<'_> {
    /// Sends a request under an idempotency key. Returns the status and the body of the answer.
    async fn send(&self, key: &str, route: &str, body: &Value) -> (u16, Value) {
        let route = if body.is_null() { route.to_owned() } else { format!("{route} {body}") };
        let answer = self.0.request(self.1, &route, &[(IDEMPOTENCY_KEY, key)]).await;
        (answer.status, serde_json::from_str(&answer.text).expect("JSON"))
    }

    async fn begin(&self, key: &str, body: &Value) -> Value {
        let (status, login) = self.send(key, BEGIN, body).await;
        assert_eq!(status, 201, "{login}");
        login
    }

    async fn answer(&self, login: &Value, answer: &str) -> Value {
        let route = format!("POST {}/answers", path(login));
        self.send("answer", &route, &json!({ "answer": answer })).await.1
    }

    async fn show(&self, login: &Value) -> (u16, Value) {
        self.send("show", &format!("GET {}", path(login)), &Value::Null).await
    }

    async fn cancel(&self, login: &Value) -> (u16, Value) {
        self.send("cancel", &format!("DELETE {}", path(login)), &Value::Null).await
    }
}

fn path(login: &Value) -> String {
    format!("/authentications/{}", login["id"].as_str().expect("an open login"))
}

#[test]
#[ignore = "slow"]
fn a_passcode_counts_on_one_side_whatever_the_idempotency_key() {
    flow_with_deputy(async |it| {
        let key = it.head.shop_key(&["logins.decide"]).await;
        let (head, branch) = (Program(&it.head, &key), Program(&it.deputy, &key));
        let typing = |step| json!({ "username": "alice", "passcode": it.alice.passcode(step) });
        it.head.add_codes("alice", 2).await;
        it.cut().await;

        let first = typing(it.odd().await);
        let accepted = branch.begin("first", &first).await;
        // The number would be another attempt's at the cluster, where it could be redeemed.
        assert_eq!(accepted, json!({ "status": "accepted", "typed": false }));
        assert_eq!(branch.begin("first", &first).await, accepted);
        assert_eq!(branch.begin("another", &first).await["status"], "refused");
        assert_eq!(head.begin("first", &first).await["asks"], "passcode");

        let open = branch.begin("second", &typing(it.even().await)).await;
        assert!(open["prompt"].to_string().contains("Wait until your passcode"), "{open}");
        assert_eq!(open["ways"], json!(["passcode"]), "recovery codes need the cluster");
        let next = it.alice.passcode(it.odd().await);
        assert_eq!((head.show(&open).await.0, head.cancel(&open).await.0), (404, 404));
        assert_eq!(head.answer(&open, &next).await["status"], "refused");
        assert_eq!(branch.show(&open).await.1["status"], "open");
        assert_eq!(branch.answer(&open, &next).await["status"], "accepted");

        it.heal().await;
        assert_eq!(branch.begin("first", &first).await["status"], "open", "the cluster's answer");
        let copy = branch.begin("another", &first).await;
        assert!(copy["status"] == "refused" && copy["attempt"].is_u64(), "{copy}");
        let accepts = it.head.look(|state| {
            let all = state.attempts().iter_from(0).map(|(_, attempt)| attempt);
            let accepted = all.filter(|one| matches!(one.verdict, Verdict::Accepted(_)));
            accepted.map(|one| one.alone.is_some()).collect::<Vec<_>>()
        });
        assert_eq!(accepts, [true, true]);
    });
}

#[test]
#[ignore = "slow"]
fn an_approval_counts_on_one_side_whatever_the_idempotency_key() {
    flow_with_deputy(async |it| {
        let key = it.head.shop_key(&["logins.decide"]).await;
        let (head, branch) = (Program(&it.head, &key), Program(&it.deputy, &key));
        it.head.user("jo").await;
        let (app, jo) = (it.deputy.app("jo").await, json!({ "username": "jo" }));
        let before = branch.begin("before the cut", &jo).await;
        it.cut().await;
        assert_eq!(branch.show(&before).await.0, 404);

        let open = branch.begin("first", &jo).await;
        assert_eq!(branch.begin("first", &jo).await["id"], open["id"]);
        let number = open["number"].as_u64().map(|number| number as u8);
        let route = format!("GET {}?wait=15", path(&open));
        let (waited, approved) =
            tokio::join!(branch.send("wait", &route, &Value::Null), app.say(approval(number, "")));
        approved.done();
        assert_eq!(waited.1["status"], "accepted");
        assert_eq!(branch.begin("first", &jo).await["status"], "accepted");
        assert_eq!(head.show(&open).await.0, 404);
        assert_eq!(head.begin("first", &jo).await["status"], "open");

        let open = branch.begin("second", &jo).await;
        let asked = app.wait_for(1).await.remove(0);
        assert_eq!(branch.cancel(&open).await.1["status"], "refused");
        app.answer(asked, AppAnswer::Approve.into()).await.refused();
        assert_eq!(branch.show(&open).await.1["status"], "refused");
    });
}

#[test]
#[ignore = "slow"]
fn all_else_is_unavailable_at_once_and_a_key_ends_as_soon_as_the_replica_knows() {
    flow_with_branch(async |it| {
        let key = it.head.shop_key(&["logins.decide", "users.see", "users.edit"]).await;
        let add_key = |name: &str| api::AddKey { name: name.to_owned(), body: KeySpec::default() };
        let leaked = it.head.perform(add_key("shop")).await.done();
        let protocol = api::ClientProtocol::Sdk(api::SdkChange {});
        let policy = PolicyChange { first_factor: text("none"), ..PolicyChange::default() };
        let body = api::ClientSpec { name: "till".to_owned(), protocol, policy };
        it.head.perform(api::AddApplication { body }).await.done();
        let uncovered = it.head.perform(add_key("till")).await.done().secret.expect("a secret");
        let shop = it.head.look(|state| state.client_by_name("shop").expect("a client").0);
        it.head.edit_user("alice", |it| it.groups = Some(vec!["lisbon".to_owned()])).await.done();
        it.head.user("bo").with_totp().await;
        allow(&it.head, &it.deputy, Terms { clients: [shop].into(), ..terms(&["lisbon"]) }).await;
        it.cut().await;

        let newer = it.head.shop_key(&["logins.decide"]).await;
        let login = r#"POST /authentications {"username": "alice"}"#;
        for (secret, route) in [
            (&uncovered, login),
            (&newer, login),
            (&key, r#"POST /authentications {"username": "bo"}"#),
            (&key, r#"POST /confirmations {"username": "alice", "text": "Pay 5 euros?"}"#),
            (&key, r#"POST /redemptions {"attempt": 0, "username": "alice", "sign_in": "1"}"#),
            (&key, "GET /choices?username=alice&sign_in=1"),
            (&key, "GET /users/alice"),
            (&key, r#"POST /users {"username": "cy"}"#),
        ] {
            for headers in [&[(IDEMPOTENCY_KEY, "once")][..], &[]] {
                let answer = it.deputy.request(secret, route, headers).await;
                assert!(answer.status == 503 && answer.took < AT_ONCE, "{route}: {answer:?}");
                assert!(answer.text.contains("site is disconnected"), "{route}: {answer:?}");
            }
        }

        let secret = leaked.secret.expect("a secret");
        it.head.perform(api::RemoveKey { id: leaked.key.id.clone() }).await.done();
        assert_eq!(it.deputy.request(&secret, login, &[]).await.status, 201, "it cannot know");
        it.deputy.reconnect();
        let id = leaked.key.id.parse().expect("an id");
        let is_gone = || it.deputy.look(|state| state.valid_access(id, state.time()).is_none());
        until("the replica knows", is_gone).await;
        let status = it.deputy.request(&secret, login, &[]).await.status;
        assert!([401, 503].contains(&status), "{status}");
        assert_eq!(it.deputy.request(&key, login, &[]).await.status, 201);
        assert!(it.deputy.deputy_status().alone.is_some(), "it does not trust the link yet");
    });
}
