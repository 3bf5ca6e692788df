//! SCIM at a real node's HTTPS port. `tests/flow/people/scim` has the requests of each maker.

use std::path::PathBuf;
use std::process::Command;

use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Node, Process, fetch};

/// Adds a source. Returns the URL and the token.
fn connect(node: &Node) -> (String, String) {
    node.cli(&["settings", "set", "app.url", &address(node)]).done();
    let added = node.cli(&["scim", "add", "entra", "--format", "json"]).json();
    let [url, token] =
        ["url", "token"].map(|field| added[field].as_str().expect("a text").to_owned());
    (url, token)
}

#[test]
fn the_printed_url_and_token_let_a_scim_client_add_a_user() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let (url, token) = connect(&node);
    let post = |token: &str| {
        let (authority, token) =
            (certificates.authority(), format!("Authorization: Bearer {token}"));
        let user = r#"{"userName": "ann@example.org", "displayName": "Ann Doe"}"#;
        // Java's HTTP client accepts HTML, and must still get errors in JSON.
        let headers = ["--header", &token, "--header", "Accept: text/html, */*"];
        let arguments = [&["--cacert", &authority, "--json", user][..], &headers].concat();
        let answer = fetch(&format!("{url}/Users"), &arguments);
        assert_eq!(answer.kind, "application/scim+json", "{answer:?}");
        answer.status
    };
    assert_eq!(post(&token), 201);
    let ann = node.cli(&["user", "show", "ann"]).done();
    assert!(ann.contains("Ann Doe") && ann.contains("entra"), "{ann}");

    let renewed = node.cli(&["scim", "token", "entra"]).done();
    let renewed = renewed.split_whitespace().last().expect("a token");
    assert_eq!([post(&token), post(renewed)], [401, 409]);
    let refused = node.cli(&["scim", "add", "entra"]).refused();
    assert!(refused.contains("exists"), "{refused}");
}

/// `tests/run slow` installs scim2-tester.
#[test]
#[ignore = "slow"]
fn scim2_tester_finds_no_fault() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let (url, token) = connect(&node);
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new("/usr/bin/python3");
    python.env("PYTHONPATH", root.join("target/peers/scim2-tester"));
    python.arg(root.join("tests/it/scim/tester.py")).args([url, certificates.authority()]);
    let mut tester = Process::spawn("scim2-tester", &mut python);
    tester.write(&token);
    tester.end_input();
    assert!(tester.wait_while_it_prints().success(), "{}", tester.errors());
    println!("{}", tester.output().lines().last().expect("a summary"));
}
