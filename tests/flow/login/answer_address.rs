//! A program sends the user's address only with its first request. It counts for the answer, too.

use serde_json::{Value, json};

use crate::harness::{Scene, flow};

const HOME: &str = "198.51.100.7";

async fn post(at: &Scene, key: &str, path: &str, body: &Value) -> Value {
    let answer = at.request(key, &format!("POST {path} {body}"), &[]).await;
    serde_json::from_str(&answer.text).expect("JSON")
}

#[test]
fn passcode_in_second_request_keeps_the_users_address() {
    flow(async |at| {
        let jo = at.user("jo").with_hotp().await;
        let key = at.shop_key(&["logins.decide"]).await;
        let first = json!({ "username": "jo", "remote": HOME });
        let open = post(&at, &key, "/authentications", &first).await;
        let path = format!("/authentications/{}/answers", open["id"].as_str().expect("an id"));
        let answered = post(&at, &key, &path, &json!({ "answer": jo.passcode(0) })).await;
        assert_eq!(answered["status"], "accepted");
        let logged = at.attempts().await.pop().expect("a sign-in").remote;
        assert_eq!(logged, HOME);
    });
}
