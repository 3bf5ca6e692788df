//! A program that names no user address: its own can be denied, but never stands for the user's location.

use serde_json::{Value, json};
use watchword_core::client::Scope;

use crate::harness::{Call, Outcome as _, Scene, flow, minutes, texts};
use crate::soap::script::Script;

/// The harness's programs and plug-ins call from here.
const CALLERS: &str = "192.0.2.0/24";

async fn post(at: &Scene, secret: &str, path: &str, body: Value) -> Value {
    let call = Call {
        secret: secret.to_owned(),
        key: format!("call {}", at.entries()),
        route: format!("POST {path}"),
        body: body.to_string(),
    };
    at.send(&call).await.body
}

fn is_familiar(at: &Scene, address: &str) -> bool {
    at.look(|state| state.is_familiar(state.named("jo").expect("jo").0, Some(address)))
}

#[test]
fn rest_sign_in_without_remote_is_denied_from_a_denied_network() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        let key = at.shop_key(&["logins.decide"]).await;
        at.edit_client("shop", |it| it.denied_networks = texts(&[CALLERS])).await.done();
        let reported = ["", " ", "unknown", "00:10:a4:23:19:c0", "0.0.0.0", "127.0.0.1"];
        let reporting = reported.map(|remote| json!({"remote": remote}));
        for mut body in [json!({})].into_iter().chain(reporting) {
            body["username"] = json!("jo");
            body["passcode"] = json!(jo.passcode(0));
            let login = post(&at, &key, "/authentications", body).await;
            assert_eq!(login["status"], "refused", "{login}");
            let attempt = at.attempts().await.pop().expect("an attempt");
            assert_eq!(attempt.remote, "192.0.2.80");
            assert!(attempt.reason.contains("network"), "{}", attempt.reason);
        }

        // The user's address wins, also in the answer, which names none.
        let body = json!({"username": "jo", "remote": "198.51.100.7"});
        let open = post(&at, &key, "/authentications", body).await;
        let path = format!("/authentications/{}/answers", open["id"].as_str().expect("it is open"));
        let login = post(&at, &key, &path, json!({"answer": jo.passcode(0)})).await;
        assert_eq!(login["status"], "accepted", "{login}");
    });
}

#[test]
fn soap_sign_in_without_an_address_is_denied_from_a_denied_network() {
    flow(async |at| {
        at.user("jo").await;
        at.app("jo").await;
        let script = Script::new(&at, &["logins.decide"]).await;
        at.edit_client("scripts", |it| it.denied_networks = texts(&["0.0.0.0/0"])).await.done();
        script.about("jo", "PfAuthUser_4", &[]).await;
        let reason = at.last_reason().await;
        assert!(reason.contains("network"), "{reason}");
    });
}

#[test]
fn callers_own_address_is_not_trusted_remembered_or_familiar() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        let key = at.shop_key(&["logins.decide"]).await;
        let lenient = at.edit_client("shop", |it| {
            it.trusted_networks = texts(&[CALLERS]);
            it.remember_seconds = Some(3_600);
            it.remember_scope = Some(Scope::Address);
        });
        lenient.await.done();
        let body = json!({"username": "jo", "passcode": jo.passcode(0)});
        assert_eq!(post(&at, &key, "/authentications", body).await["status"], "accepted");
        assert!(!is_familiar(&at, "192.0.2.80"));

        let open = post(&at, &key, "/authentications", json!({"username": "jo"})).await;
        assert_eq!(open["status"], "open", "{open}");
        let path = format!("/authentications/{}/answers", open["id"].as_str().expect("an id"));
        let login = post(&at, &key, &path, json!({"answer": jo.passcode(1)})).await;
        assert_eq!(login["status"], "accepted", "{login}");
        at.wait(minutes(4)).await;
        assert_eq!(at.attempts().await.len(), 2, "the prompt is not logged as unanswered");
    });
}
