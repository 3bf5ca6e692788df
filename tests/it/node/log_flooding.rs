//! Strangers can write only real changes into the log. tests/flow tests the same for phones.

use std::process::Command;

use data_encoding::BASE64;
use serde_json::{Value, json};

use crate::delivery::app::{address, invite, node};
use crate::harness::{Certificates, Node, run};

/// Returns how many entries `act` adds to the log.
fn entries(node: &Node, act: impl FnOnce()) -> u64 {
    let last = || {
        let status = node.cli(&["status", "--format", "json"]).json();
        status["last_log"].as_u64().expect("a number")
    };
    let before = last();
    act();
    last() - before
}

/// Returns the answers to an app that sends the same request twenty times.
fn post_often(node: &Node, certificates: &Certificates, page: &str, body: &Value) -> String {
    // curl does not send the part after the number sign. It only makes curl repeat the request.
    let url = format!("{}/MultiFactorAuthMobile/v1/{page}#[1-20]", address(node));
    let mut command = Command::new("curl");
    command.args(["--silent", "--write-out", "%{http_code}\n", "--json", &body.to_string()]);
    run(command.args(["--cacert", &certificates.authority(), &url]), "").done() + "\n"
}

#[test]
fn an_activation_that_cannot_succeed_costs_no_entry() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let code = invite(&node, "jo");
    let public_key = BASE64.encode(&[&[4][..], &[7; 64]].concat());
    let activate = |label: &str| json!({"code": code, "public_key": public_key, "label": label});
    let written = entries(&node, || {
        let said = post_often(&node, &certificates, "activate", &activate(&"x".repeat(500)));
        assert_eq!(said.matches("\"error\":\"invalid\"").count(), 20, "{said}");
    });
    assert_eq!(written, 0);
    // The code still works. An app that repeats its request is enrolled only once.
    let written = entries(&node, || {
        let said = post_often(&node, &certificates, "activate", &activate("phone"));
        assert_eq!(said.matches("\"username\":\"jo\"").count(), 20, "{said}");
    });
    assert_eq!(written, 1);
}
