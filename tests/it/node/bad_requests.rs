//! Invalid requests: they change nothing, and each answer has the same form.

use serde_json::{Value, json};

use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Node, fetch};

/// An answer: the status, and the kind of error.
type Answer = (u16, String);

/// Sends a request with curl. The answer must be JSON with a reason for programs and one for
/// people.
fn ask(url: &str, arguments: &[&str]) -> (Answer, String) {
    let said = fetch(url, arguments);
    let context = format!("{arguments:?} {url}: {said:?}");
    assert_eq!(said.kind, "application/json", "{context}");
    let body: Value =
        serde_json::from_str(&said.body).unwrap_or_else(|_| panic!("JSON: {context}"));
    let field = |name: &str| body[name].as_str().unwrap_or_else(|| panic!("{context}")).to_owned();
    assert_eq!(body.as_object().map(serde_json::Map::len), Some(2), "{context}");
    ((said.status, field("error")), field("message"))
}

/// Sends a request to the administrators' socket. The answer must be a problem (RFC 9457).
fn administer(node: &Node, method: &str, path: &str, arguments: &[&str]) -> (Answer, String) {
    let socket = node.directory().path("data/admin.sock").display().to_string();
    let fixed = ["--unix-socket", &socket, "--request", method];
    let url = format!("http://watchword/MultiFactorAuthWebServiceSdk{path}");
    let said = fetch(&url, &[&fixed[..], arguments].concat());
    assert_eq!(said.kind, "application/problem+json", "{url}: {said:?}");
    let problem: Value = serde_json::from_str(&said.body).expect("JSON");
    let (_, kind) = problem["type"].as_str().and_then(|it| it.split_once('#')).expect("a type");
    let detail = problem["detail"].as_str().expect("a detail");
    ((said.status, kind.to_owned()), detail.to_owned())
}

#[test]
fn what_a_request_says_and_nobody_reads_is_refused_and_nothing_is_done() {
    let node = Node::start();
    node.import("username\njo\n");
    let mo = json!([{"user": {"username": "mo"}}]).to_string();
    for (method, path, body, culprit) in [
        ("POST", "/v1/import?dry-run=true", &*mo, "dry-run"),
        ("POST", "/v1/import?dry_run=true&dry_run=false", &mo, "dry_run"),
        ("POST", "/v1/import?dry_run", &mo, "dry_run"),
        ("POST", "/v1/stock?limit=1", "[]", "limit"),
        ("GET", "/v1/users?limits=1", "", "limits"),
        ("GET", "/v1/status?format=table", "", "format"),
        ("DELETE", "/v1/users/jo?dry_run=true", "", "dry_run"),
        ("DELETE", "/v1/users/jo", "{\"dry_run\": true}", "body"),
        ("POST", "/v1/users", "{\"username\": \"mo\", \"shoe_size\": 44}", "shoe_size"),
        ("POST", "/v1/users", "{\"username\": \"mo\", \"username\": \"mo\"}", "username"),
        ("POST", "/v1/users", "null", "null"),
        ("POST", "/v1/members/tokens", "{\"seconds\": 60, \"uses\": 1, \"use\": 2}", "use"),
        ("POST", "/v1/transfer", "{\"leadr\": 1}", "leadr"),
        ("POST", "/v1/drain", "null", "null"),
        ("POST", "/v1/users/jo/block", "{\"reason\": null}", "null"),
        ("POST", "/v1/methods/1001/user", "{}", "username"),
    ] {
        let body = if body.is_empty() { vec![] } else { vec!["--json", body] };
        let ((status, error), message) = administer(&node, method, path, &body);
        assert_eq!((status, &*error), (400, "invalid"), "{method} {path}: {message}");
        assert!(message.contains(culprit), "{method} {path}: {message}");
    }
    let users = node.cli(&["user", "list", "--format", "json"]).json();
    let names: Vec<_> =
        users.as_array().expect("a list").iter().map(|one| &one["username"]).collect();
    assert_eq!(names, ["jo"]);
}

#[test]
fn every_port_has_one_form_of_error() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let long = node.directory().write_file("long", &format!("[{}0]", "0,".repeat(5_000_000)));
    let long = format!("@{}", long.display());
    let text = ["--header", "content-type: text/plain", "--data", "{}"];
    for (method, path, arguments, answer) in [
        ("GET", "/v1/nothing", &[][..], (404, "not_found")),
        ("PUT", "/v1/users", &["--json", "{}"], (405, "wrong_method")),
        ("POST", "/v1/users", &text, (415, "wrong_content_type")),
        ("POST", "/v1/users", &["--json", "{"], (400, "invalid")),
        ("POST", "/v1/import", &["--json", &long], (413, "too_long")),
        ("DELETE", "/v1/members/one", &[], (400, "invalid")),
        ("GET", "/v1/users/nobody", &[], (404, "not_found")),
    ] {
        let ((status, error), message) = administer(&node, method, path, arguments);
        assert_eq!((status, &*error), answer, "{method} {path}: {message}");
    }
    let authority = certificates.authority();
    let long = format!("\"{}\"", "0".repeat(5_000));
    for (method, path, arguments, answer) in [
        ("GET", "/nothing", &[][..], (404, "not_found")),
        ("GET", "/v1/activate", &[], (405, "wrong_method")),
        ("POST", "/v1/activate", &text, (415, "wrong_content_type")),
        ("POST", "/v1/activate", &["--json", "{}"], (400, "invalid")),
        ("POST", "/v1/activate", &["--json", &long], (413, "too_long")),
        ("GET", "/v1/push?key=1", &[], (400, "invalid")),
        ("GET", "/v1/said/en/nothing", &[], (404, "not_found")),
        ("POST", "/v1/text", &["--json", "{}"], (415, "wrong_content_type")),
    ] {
        let url = format!("{}/MultiFactorAuthMobile{path}", address(&node));
        let fixed = ["--cacert", &authority, "--request", method];
        let ((status, error), message) = ask(&url, &[&fixed[..], arguments].concat());
        assert_eq!((status, &*error), answer, "{method} {path}: {message}");
    }
    let metrics = format!("http://{}", node.metrics);
    assert_eq!(ask(&format!("{metrics}/nothing"), &[]).0, (404, "not_found".to_owned()));
    let post = ["--request", "POST"];
    assert_eq!(ask(&format!("{metrics}/metrics"), &post).0, (405, "wrong_method".to_owned()));
}

#[test]
fn a_page_of_somebody_else_changes_nothing() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.cli(&["settings", "set", "block.days", "7"]).done();
    let history = || node.cli(&["settings", "history", "--format", "json"]).json();
    let before = history();
    let roll_back = format!("/v1/settings/rollback/{}", before[0]["revision"]);
    let evil = "origin: https://evil.example";
    let json = "content-type: application/json";
    // Any web page can make a browser send such a request without asking first.
    let simple = administer(&node, "POST", &roll_back, &["--header", "host: evil.example"]);
    assert_eq!(simple.0, (415, "wrong_content_type".to_owned()));
    let headers = ["--header", evil, "--header", json, "--header", "host: evil.example"];
    assert_eq!(
        administer(&node, "POST", &roll_back, &headers).0,
        (403, "foreign_origin".to_owned())
    );
    assert_eq!(history(), before);

    let url = address(&node);
    let host = url.trim_start_matches("https://");
    let authority = certificates.authority();
    let activate = format!("{url}/MultiFactorAuthMobile/v1/activate");
    let body = json!({"code": "ABCD-EFGH-IJKL-MNOP", "public_key": ""}).to_string();
    let from = |origin: &str, host: &str| {
        let headers = [format!("origin: {origin}"), format!("host: {host}")];
        let [origin, host] = headers.each_ref().map(|one| one.as_str());
        let arguments =
            ["--cacert", &authority, "--json", &body, "--header", origin, "--header", host];
        ask(&activate, &arguments).0
    };
    let foreign = (403, "foreign_origin".to_owned());
    for (origin, host) in [
        ("https://evil.example", host),
        ("https://evil.example", "evil.example"),
        ("null", host),
        (&*url.replace("https", "http"), host),
        ("https://127.0.0.1:1", host),
    ] {
        assert_eq!(from(origin, host), foreign, "{origin} {host}");
    }
    // The nodes' own page is allowed, also behind a proxy with another name.
    assert_eq!(from(&url, host), (400, "invalid".to_owned()));
    assert_eq!(from("https://mfa.example.org", host), foreign);
    node.cli(&["settings", "set", "app.url", "https://mfa.example.org/"]).done();
    assert_eq!(from("https://mfa.example.org", "node1"), (400, "invalid".to_owned()));
}
