//! Requests that are too long. Each gets a 4xx that names the limit: a 503 would send the program to
//! the next node.

use serde_json::{Value, json};

use crate::harness::{Call, flow};

#[test]
fn what_is_too_long_is_refused_with_its_limit() {
    flow(async |at| {
        at.user("jo").await;
        let secret = at.shop_key(&["users.edit", "logins.decide", "directories.edit"]).await;
        let send = async |route: &str, body: Value| {
            let (key, route, body) = ("a key".to_owned(), route.to_owned(), body.to_string());
            at.send(&Call { secret: secret.clone(), key, route, body }).await
        };
        let names = |count: usize| Vec::from_iter((0..count).map(|at| format!("name-{at:0100}")));
        let question = json!({ "text": "Pet?", "answer": "Rex the dog" });
        let radius = json!({ "radius": { "servers": ["192.0.2.9"], "secret": "x".repeat(2_012) } });
        for (route, body, limit) in [
            ("POST /directories", json!({ "name": "far", "fields": radius }), "2011"),
            ("POST /users", json!({ "username": "mo", "aliases": names(6_000) }), "16"),
            // These are read, but fit no entry of the log.
            ("POST /users", json!({ "username": "mo", "aliases": names(1_200) }), "16"),
            ("PATCH /users/jo", json!({ "groups": names(1_200) }), "101376"),
            ("PATCH /users/jo", json!({ "groups": names(1_501) }), "1500"),
            ("PATCH /users/jo", json!({ "full_name": "x".repeat(257) }), "256"),
            ("POST /users/jo/questions", json!({ "questions": vec![question; 900] }), "8"),
            ("POST /authentications", json!({ "username": "x".repeat(70_000) }), "253"),
        ] {
            let reply = send(route, body).await;
            let detail = reply.body["detail"].as_str().unwrap_or_default();
            assert!(
                (400..500).contains(&reply.status) && detail.contains(limit),
                "{route}: {reply:?}"
            );
        }
        for (groups, limit, next) in [(1_501, "1500", "al"), (1_200, "101376", "cy")] {
            let long = json!({ "user": { "username": "mo", "groups": names(groups) } });
            let rows = json!([long, { "user": { "username": next } }]);
            let rows = send("POST /import", rows).await.body;
            let why = rows["items"][0]["refused"].as_str();
            assert!(why.is_some_and(|why| why.contains(limit)), "{rows}");
            assert_eq!(rows["items"][1], "added", "one row does not stop the others");
        }
    });
}
