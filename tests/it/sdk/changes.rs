//! Changes by programs: each happens once, and overwrites nobody else's.

use serde_json::{Value, json};

use super::{Program, text};
use crate::delivery::app::{address, node, nodes};
use crate::harness::{Certificates, Node, fetch};

#[test]
fn a_repeated_request_for_a_join_token_gets_the_same() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let owner = Program::new(&node, &certificates, &["nodes.edit", "administrators.edit"]);
    let spec = json!({ "seconds": 600, "uses": 1 }).to_string();
    let once = ["--header", "Idempotency-Key: a token", "--json", &spec];
    let [one, other] = [(); 2].map(|()| owner.ask(&node, "POST", "/members/tokens", &once));
    assert_eq!((one.0, &one), (201, &other));
}

#[test]
fn a_change_happens_once_and_overwrites_nobody() {
    let certificates = Certificates::new();
    let [first, second, _third] = nodes(&certificates, &[]);
    let program = Program::new(&first, &certificates, &["users.edit"]);
    // The secrets in the answers are the same, too.
    for (path, body) in [
        ("/users", json!({ "username": "ann" })),
        ("/users/jo/methods", json!({ "kind": "totp" })),
        ("/users/jo/codes", json!({ "count": 2 })),
        ("/users/jo/enrolments", json!({})),
        ("/users/jo/pin", json!({ "pin": null })),
    ] {
        let once = ["--header", "Idempotency-Key: once", "--json", &body.to_string()];
        let [one, other] = [&first, &second].map(|node| program.ask(node, "POST", path, &once));
        assert!(one.0 < 300, "{path}: {one:?}");
        assert_eq!(one, other, "{path}");
    }
    let url = format!("{}/MultiFactorAuthWebServiceSdk/v1/users/jo", address(&first));
    let (key, authority) =
        (format!("Authorization: Bearer {}", program.key), certificates.authority());
    let head = ["--include", "--header", &key, "--cacert", &authority];
    let said = fetch(&url, &head).body.to_lowercase();
    let version = said.lines().find_map(|line| line.strip_prefix("etag: ")).expect("a version");
    let seen = format!("If-Match: {}", version.trim());
    let edit = |node, mail: &str| {
        let body = json!({ "mail": mail }).to_string();
        program.ask(node, "PATCH", "/users/jo", &["--header", &seen, "--json", &body]).0
    };
    assert_eq!(edit(&first, "jo@example.org"), 200);
    assert_eq!(edit(&second, "joe@example.org"), 412);
    assert_eq!(second.user("jo")["mail"], "jo@example.org");
}

#[test]
fn a_precondition_is_read_as_clients_and_proxies_write_it() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let program = Program::new(&node, &certificates, &["users.edit", "clients.edit"]);
    let (key, authority) =
        (format!("Authorization: Bearer {}", program.key), certificates.authority());
    let head = |path: &str| {
        let url = format!("{}/MultiFactorAuthWebServiceSdk/v1{path}", address(&node));
        let agent = "Mozilla/5.0 (Windows NT 10.0; en-US) WindowsPowerShell/5.1.19041.1";
        fetch(&url, &["--include", "--header", &key, "--cacert", &authority, "--user-agent", agent])
            .body
    };
    assert!(head("/users/jo").contains("application/json; charset=utf-8"));
    let user: fn(usize) -> Value = |number| json!({ "full_name": format!("Jo {number}") });
    let client: fn(usize) -> Value =
        |number| json!({ "policy": { "application": format!("VPN {number}") } });
    for (path, change) in [("/users/jo", user), ("/applications/vpn", client)] {
        let cases = [
            ("PATCH", "If-Match: W/\"NOW\"", 200),
            ("PATCH", "If-Match: \"NOW-gzip\"", 200),
            ("PATCH", "If-Match: \"other\", \"NOW\"", 200),
            ("PATCH", "If-Match: NOW", 200),
            ("PATCH", "If-Match: *", 200),
            ("PATCH", "If-Match: W/\"other\", \"00\"", 412),
            ("PATCH", "If-Match: no version", 400),
            ("PUT", "If-None-Match: *", 412),
            ("PUT", "If-None-Match: W/\"NOW\"", 412),
            ("PATCH", "If-None-Match: \"other\"", 200),
            ("DELETE", "If-None-Match: *", 412),
            ("GET", "If-Match: \"other\"", 412),
            ("GET", "If-None-Match: W/\"NOW\"", 304),
            ("GET", "If-None-Match: \"other\"", 200),
        ];
        let version = || {
            let said = head(path);
            let tag = said.lines().find_map(|line| line.strip_prefix("etag: ")).expect("a version");
            tag.trim().trim_matches('"').to_owned()
        };
        let mut before = version();
        for (number, (method, header, expected)) in cases.into_iter().enumerate() {
            let (header, body) = (header.replace("NOW", &before), change(number).to_string());
            let has_body = method.starts_with('P');
            let mut arguments = vec!["--header", &header];
            if has_body {
                arguments.extend([
                    "--header",
                    "Content-Type: application/merge-patch+json",
                    "--data",
                    &body,
                ]);
            }
            let (status, said) = program.ask(&node, method, path, &arguments);
            let after = version();
            let wanted = (expected, has_body && expected == 200);
            assert_eq!((status, after != before), wanted, "{method} {path} {header}: {said}");
            before = after;
        }
    }
}

#[test]
fn patch_merges_and_put_replaces() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let program = Program::new(&node, &certificates, &["users.edit", "clients.edit"]);
    let send = |method: &str, path: &str, body: &str| {
        let (status, said) = program.ask(&node, method, path, &["--json", body]);
        assert_eq!(status, 200, "{method} {path} {body}: {said}");
    };
    let shown = || {
        let jo = node.user("jo");
        let fields = ["full_name", "mail"].map(|field| text(&jo, field).to_owned());
        (fields, jo["groups"].clone())
    };
    let texts = |one: &str, other: &str| [one.to_owned(), other.to_owned()];
    let whole = r#"{"full_name": "Jo Miller", "mail": "jo@example.org", "groups": ["staff"]}"#;
    send("PATCH", "/users/jo", whole);
    send("PATCH", "/users/jo", r#"{"mail": null}"#);
    assert_eq!(shown(), (texts("Jo Miller", ""), json!(["staff"])), "null takes a value away");
    send("PUT", "/users/jo", r#"{"username": "jo", "mail": "jo@example.org"}"#);
    assert_eq!(shown(), (texts("", "jo@example.org"), json!([])), "what is not named is gone");
    assert_eq!(node.user("jo")["has_password"], true, "a secret stays until it is replaced");
    send("PATCH", "/applications/vpn", r#"{"policy": {"require_user_match": false}}"#);
    send("PUT", "/applications/vpn", r#"{"name": "vpn"}"#);
    let vpn = &node.cli(&["application", "list", "--format", "json"]).json()[0];
    assert_eq!(vpn["require_user_match"], true, "{vpn}");
}

#[test]
fn any_node_speaks_for_the_others() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &[]);
    let program = Program::new(&first, &certificates, &["nodes.edit"]);
    let status = |node: &Node| node.cli(&["status", "--format", "json"]).json();
    let [second_id, third_id] = [&second, &third].map(|node| status(node)["node"].clone());
    let (_, said) = program.get(&first, &format!("/members/{third_id}/status"));
    assert_eq!(said["node"], third_id, "{said}");
    let drain = |on: bool| {
        let path = format!("/members/{third_id}/drain");
        let (status, said) = program.ask(&second, "POST", &path, &["--json", &on.to_string()]);
        assert_eq!((status, &said["others_serve"]), (200, &json!(true)), "{said}");
        third.wait_for_status("a drain", |status| status["ready"] == !on);
    };
    drain(true);
    drain(false);
    // The third is never the leader that it asks.
    for to in [&second_id, &status(&first)["node"]] {
        let (status, said) = program.post(&third, "/transfer", &json!({ "leader": to }));
        assert_eq!((status, &said["leader"]), (200, to), "{said}");
    }
    assert_eq!(program.get(&first, "/members/99/status").0, 404);
}
