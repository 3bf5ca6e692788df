//! Certificates that the leader orders from real ACME authorities.

use std::net::TcpListener;

use serde_json::json;

use crate::harness::{free_port, in_namespaces};
use crate::https::pebble::{CheckedPort, Pebble};
use crate::https::private_ca::{CLOSED, PrivateCa, node_at_standard_ports};
use crate::https::*;

/// Waits until the cluster has an issued certificate other than `before`.
fn wait_for_certificate(node: &Node, before: &Value) -> Value {
    let begun = Instant::now();
    loop {
        // The command fails while the nodes elect a leader.
        let shown = node.cli(&["certificate", "show", "--format", "json"]);
        let view: Value = serde_json::from_str(&shown.stdout).unwrap_or_default();
        if view["state"] == "issued" && view["certificate"] != *before {
            println!("{}", view["summary"]);
            return view["certificate"].clone();
        }
        assert!(view["state"] != "failing" && may_look_again(begun), "{shown}");
    }
}

fn alerts(node: &Node) -> String {
    node.cli(&["alert", "list", "--format", "json"]).stdout
}

/// Renews three times in a row, and expects a new certificate for the same key each time.
fn renew_three_times(node: &Node) {
    let mut before = show(node)["certificate"].clone();
    for _ in 0..3 {
        let renewed = node.cli(&["certificate", "renew", "--format", "json"]).json();
        let after = renewed["certificate"].clone();
        assert_ne!(after["fingerprint"], before["fingerprint"]);
        assert_eq!(after["key_fingerprint"], before["key_fingerprint"]);
        let begun = Instant::now();
        while !is_pinned(https(node), &after["fingerprint"]) {
            assert!(may_look_again(begun), "it never shows {after}");
        }
        before = after;
    }
}

#[test]
#[ignore = "slow"]
fn caddy_renews_three_times_in_a_row() {
    in_namespaces(|| {
        let (node, caddy) = (node_at_standard_ports(), PrivateCa::caddy());
        caddy.order(&node, &[NAME]).done();
        renew_three_times(&node);
    });
}

#[test]
#[ignore = "slow"]
fn vault_renews_an_rsa_certificate_three_times_in_a_row() {
    in_namespaces(|| {
        let (node, vault) = (node_at_standard_ports(), PrivateCa::vault());
        let said = vault.order(&node, &[NAME]).refused();
        assert!(said.contains("requires keys of type rsa"), "{said}");
        assert!(said.contains("order again with that type"), "{said}");
        vault.order(&node, &[NAME, "--key-type", "rsa-2048"]).done();
        node.cli(&["rekey", "--rotate"]).done();
        renew_three_times(&node);

        // A change of something else keeps the type and the key.
        let key = show(&node)["certificate"]["key_fingerprint"].clone();
        let changed = [NAME, "--challenge", "http-01", "--format", "json"];
        let changed = vault.order(&node, &changed).json();
        assert_eq!(changed["acme"]["key_type"], "rsa-2048");
        assert_eq!(changed["certificate"]["key_fingerprint"], key);
    });
}

#[test]
#[ignore = "slow"]
fn a_closed_port_is_explained_although_the_order_stays_pending() {
    in_namespaces(|| {
        let node = node_at_standard_ports();
        for (ca, its_words) in [
            (PrivateCa::caddy(), "could not connect to validation target"),
            (PrivateCa::vault(), "connection refused"),
        ] {
            let said = ca.order(&node, &[CLOSED]).refused();
            let ours = format!("could not validate {CLOSED}; check that port 443 reaches");
            assert!(said.contains(&ours) && said.contains(its_words), "{said}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn an_order_outlasts_its_leader_and_is_renewed_with_the_same_key() {
    let port = CheckedPort::new();
    let pebble = Pebble::start(port.address(), json!({}));
    let mut nodes = Vec::from(Node::three_by(|directory| without_files(directory, "")));
    nodes[0].cli(&["settings", "set", "app.url", &format!("https://{NAME}")]).done();
    pebble.order(&nodes[1], &["--no-wait", "--contact", "it@example.org"]).done();

    let check = port.wait();
    let leader = nodes[0].cli(&["status", "--format", "json"]).json()["leader"].as_u64();
    let leader = leader.expect("a leader");
    let killed = nodes.remove(leader as usize - 1).kill();
    port.lead_to(https(&nodes[1]), Some(check));
    println!("killed the leader, node {leader}, while the authority was checking {NAME}");
    let first = wait_for_certificate(&nodes[0], &Value::Null);
    nodes.push(killed.serve());
    let trust = pebble.trust();
    for node in &nodes {
        wait_until_shown(node, &trust, &first["fingerprint"]);
    }
    println!("accounts, orders and certificates at Pebble: {:?}", pebble.made());
    assert_eq!(pebble.made(), [1, 1, 1]);

    nodes[2].cli(&["rekey", "--rotate"]).done();
    nodes[2].cli(&["certificate", "renew"]).done();
    let second = wait_for_certificate(&nodes[0], &first);
    for node in &nodes {
        wait_until_shown(node, &trust, &second["fingerprint"]);
        assert!(is_pinned(https(node), &first["key_fingerprint"]));
    }
    println!("after the renewal: {:?}", pebble.made());
    assert_eq!(pebble.made(), [1, 2, 2]);
    assert_eq!(audited(&nodes[0]), ["order", "issue", "renew", "issue"]);
}

#[test]
#[ignore = "slow"]
fn a_certificate_is_renewed_before_it_ends_and_stays_when_the_authority_is_away() {
    let (port, node) = (CheckedPort::new(), start(""));
    let pebble = Pebble::start(port.address(), json!({ "certificateValidityPeriod": 45 }));
    port.lead_to(https(&node), None);
    let ordered = pebble.order(&node, &[NAME, "www.example.org", "--format", "json"]).json();
    let first = &ordered["certificate"];
    assert_eq!(first["names"].as_array().map(Vec::len), Some(2), "{ordered}");
    assert!(ordered["acme"]["next_order"].as_str() < first["expires"].as_str(), "{ordered}");
    let second = wait_for_certificate(&node, first);
    wait_until_shown(&node, &pebble.trust(), &second["fingerprint"]);
    assert_eq!(audited(&node), ["order", "issue", "issue"]);

    drop(pebble);
    let said = node.cli(&["certificate", "renew"]).refused();
    assert!(said.contains("cannot connect to the CA"), "{said}");
    assert!(!alerts(&node).contains("Cannot obtain"), "one failure may be a restart");
    node.cli(&["certificate", "renew"]).refused();
    assert!(alerts(&node).contains("Cannot obtain the HTTPS certificate from 127.0.0.1"));
    node.cli(&["certificate", "stop"]).done();
    assert!(!alerts(&node).contains("Cannot obtain"));
    assert!(is_pinned(https(&node), &second["fingerprint"]));
}

#[test]
#[ignore = "slow"]
fn an_order_over_plain_http_waits_for_its_port_and_goes_on_with_the_recorded_order() {
    let taken = TcpListener::bind(free_port()).expect("a port");
    let address = taken.local_addr().expect("an address");
    let pebble = Pebble::start(address, json!({}));
    let node = start(&format!("challenge_listen = \"{address}\""));
    // The second time the cluster has no record of the order, as if its leader had died.
    // That costs one more order, but the retry after it costs none.
    for _ in 0..2 {
        let said = pebble.order(&node, &[NAME, "--challenge", "http-01"]).refused();
        assert!(
            said.contains(&format!("node 1 cannot listen for ACME challenges on {address}")),
            "{said}"
        );
    }
    drop(taken);
    node.cli(&["certificate", "renew"]).done();
    wait_until_shown(&node, &pebble.trust(), &show(&node)["certificate"]["fingerprint"]);
    assert_eq!(pebble.made(), [1, 2, 1]);
    let begun = Instant::now();
    while TcpStream::connect(address).is_ok() {
        assert!(may_look_again(begun), "the port stays open");
    }
}

#[test]
#[ignore = "slow"]
fn each_refusal_of_an_authority_is_explained_and_https_stays() {
    const HMAC_KEY: &str = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W";
    let (nowhere, node) = (free_port(), start(""));
    let own = show(&node)["nodes"][0]["certificate"]["fingerprint"].clone();
    let more = json!({
        "externalAccountBindingRequired": true,
        "externalAccountMACKeys": { "it": HMAC_KEY },
        "domainBlocklist": ["blocked.example.org"],
    });
    let pebble = Pebble::start(nowhere, more);
    let key = |name, key: &str| node.directory().write_file(name, key).display().to_string();
    let (right, wrong) = (key("right", HMAC_KEY), key("wrong", &HMAC_KEY.replace('z', "y")));
    let refuses = |outcome: crate::harness::Outcome, words: &str| {
        let said = outcome.refused();
        assert!(said.contains(words), "{said}");
    };
    let at =
        |url: &str| node.cli(&["certificate", "order", NAME, "--accept-terms", "--directory", url]);
    refuses(at(&format!("https://{nowhere}/dir")), "cannot connect to the CA");
    refuses(at(&pebble.directory), "add its root certificate");
    refuses(pebble.order(&node, &["*.example.org"]), "invalid hostname");
    refuses(pebble.order(&node, &[NAME]), "this CA requires external account binding");
    let bound =
        |name, key: &str| pebble.order(&node, &[name, "--key-id", "it", "--hmac-key-file", key]);
    refuses(bound(NAME, &wrong), "the CA rejected the request");
    assert_eq!(show(&node)["state"], "none");

    refuses(bound("blocked.example.org", &right), "forbidden by policy");
    refuses(
        pebble.order(&node, &[NAME]),
        "could not validate mfa.example.org; check that port 443 reaches a node",
    );
    assert_eq!(pebble.made(), [1, 1, 0]);
    assert!(is_pinned(https(&node), &own));
}
