//! Certificates that the leader orders from a real ACME authority.

mod slow {
    use std::net::TcpListener;

    use serde_json::json;

    use crate::harness::free_port;
    use crate::https::pebble::{CheckedPort, Pebble};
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

    #[test]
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
    fn an_order_over_plain_http_waits_for_its_port_and_is_not_placed_twice() {
        let taken = TcpListener::bind(free_port()).expect("a port");
        let address = taken.local_addr().expect("an address");
        let pebble = Pebble::start(address, json!({}));
        let node = start(&format!("challenge_listen = \"{address}\""));
        // The second time the cluster has no record of the order, as if its leader had died.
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
        assert_eq!(pebble.made(), [1, 1, 1]);
        let begun = Instant::now();
        while TcpStream::connect(address).is_ok() {
            assert!(may_look_again(begun), "the port stays open");
        }
    }

    #[test]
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
        let at = |url: &str| {
            node.cli(&["certificate", "order", NAME, "--accept-terms", "--directory", url])
        };
        refuses(at(&format!("https://{nowhere}/dir")), "cannot connect to the CA");
        refuses(at(&pebble.directory), "add its root certificate");
        refuses(pebble.order(&node, &["*.example.org"]), "invalid hostname");
        refuses(pebble.order(&node, &[NAME]), "this CA requires external account binding");
        let bound = |name, key: &str| {
            pebble.order(&node, &[name, "--key-id", "it", "--hmac-key-file", key])
        };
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
}
