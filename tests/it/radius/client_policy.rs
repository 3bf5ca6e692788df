//! The policy of a client, as administrators set and see it. tests/flow tests its effects.

use serde_json::json;
use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, Question, code_of};

#[test]
fn a_client_is_shown_with_all_that_was_decided_about_it() {
    let node = Node::start();
    let policy = [
        "--application",
        "the office",
        "--second-factor",
        "totp,hotp",
        "--second-factor-of",
        "staff: app, totp",
        "--trusted-network",
        "192.0.2.0/24",
        "--remember",
        "8h",
        "--remember-scope",
        "client",
        "--timeout",
        "30s",
        "--rate",
        "100",
    ];
    node.cli(&["group", "add", "staff"]).done();
    node.add_client("vpn", "127.0.0.1", &policy);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let shown = || node.cli(&["application", "list", "--format", "json"]).json()[0].clone();
    let expected = json!({
        "application": "the office",
        "second_factor": "totp,hotp",
        "second_factor_of": ["staff: app,totp"],
        "trusted_networks": ["192.0.2.0/24"],
        "remember_seconds": 8 * 3600,
        "remember_scope": "client",
        "timeout_ms": 30_000,
        "rate": 100,
    });
    for (name, value) in expected.as_object().expect("an object") {
        assert_eq!(&shown()[name], value, "{name}");
    }
    // An edit changes only the values that it names.
    node.cli(&["application", "edit", "vpn", "--remember", "1h"]).done();
    assert_eq!(shown()["remember_seconds"], 3600);
    assert_eq!(shown()["remember_scope"], "client");
    node.cli(&["application", "edit", "vpn", "--remember", "0s", "--rate", "0"]).done();
    assert_eq!(shown()["remember_seconds"], 0);
    assert_eq!(shown()["rate"], 0);
    assert_eq!(shown()["timeout_ms"], 30_000);
    let said = node.cli(&["application", "edit", "vpn", "--timeout", "10ms"]).refused();
    assert!(said.contains("between 1 and 120 seconds"), "{said}");
    node.cli(&["application", "edit", "vpn", "--trusted-network", ""]).done();
    assert_eq!(shown()["trusted_networks"], json!([]));
    let said = node.cli(&["application", "edit", "vpn", "--keep-old-secret", "1h"]).refused();
    assert!(said.contains("no previous secret to keep"), "{said}");
    let secret = node.directory().write_file("new.secret", "brand-new-secret");
    let secret = ["--secret-file", secret.to_str().expect("UTF-8"), "--keep-old-secret", "1h"];
    node.cli(&[&["application", "edit", "vpn"][..], &secret].concat()).done();
    assert!(shown()["old_secret_until"].is_string());
    let attempt = Question::login("jo", "correct horse");
    assert_eq!(code_of(&mut Nas::new(&node), &attempt), Code::AccessChallenge);
    let wrong = Question::login("jo", "correct house");
    assert_eq!(code_of(&mut Nas::new(&node), &wrong), Code::AccessReject);
    let attempts = node.cli(&["sign-ins", "--format", "json"]).json();
    assert_eq!(attempts[0]["application"], "the office");
    node.cli(&["application", "edit", "vpn", "--keep-old-secret", "0s"]).done();
    assert!(shown()["old_secret_until"].is_null());
}
