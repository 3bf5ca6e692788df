//! Connecting a domain, and choosing among its controllers.

use serde_json::{Value, json};

use crate::directory::sync::source::{
    BOB, DISABLED, Source, connect, counts, for_each_account, list, text,
};
use crate::harness::{Domain, Node, Samba, in_namespaces};

#[test]
#[ignore = "slow"]
fn a_domain_an_account_and_its_password_are_enough() {
    in_namespaces(|| {
        let (lab, node, password) = (Domain::lab(), Node::start(), Samba::password("reader"));
        let trusting = ["--fingerprint", lab.fingerprint.as_str()];
        let refusal = |domain, account, password, more: &[&str]| {
            let outcome = connect(&node, domain, account, password, more);
            assert_eq!(outcome.status, Some(1), "{outcome}");
            println!("{}{}", outcome.stdout, outcome.stderr);
            format!("{}{}", outcome.stdout, outcome.stderr).to_lowercase()
        };
        let unknown = refusal("lab.test", "reader", &password, &[]);
        assert!(unknown.replace(':', "").contains(&lab.fingerprint), "{unknown}");
        let misspelt = refusal("lba.lab.test", "reader", &password, &trusting);
        assert!(misspelt.contains("lba.lab.test") && misspelt.contains("dns"), "{misspelt}");
        let wrong = refusal("lab.test", "reader", "another", &trusting);
        assert!(wrong.contains("password"), "{wrong}");
        let reader = ["-b", "CN=reader,OU=Service,DC=lab,DC=test", "badPwdCount"];
        assert!(lab.admin.search(&reader).contains("badPwdCount: 1"), "a slip counts once");
        assert_eq!(node.cli(&["directory", "list", "--format", "json"]).json(), json!([]));

        for (name, account) in [("a", "LAB\\reader"), ("b", "reader@lab.test")] {
            let more = [&trusting[..], &["--name", name]].concat();
            connect(&node, "LAB.test", account, &password, &more).done();
        }
        let more = [&trusting[..], &["--sign-in", "yes", "--format", "json"]].concat();
        let connected = connect(&node, "lab.test", "reader", &password, &more).json();
        assert_eq!(connected["lockouts"], json!([{"failures": 5, "seconds": 1800}]));
        assert!(text(&connected["found"]["servers"][0]["server"]).contains("dc1.lab.test"));
        assert!(connected["directory"].to_string().contains("DC=lab,DC=test"), "{connected}");
        for client in ["portal", "console"] {
            let shown = node.cli(&["application", "show", client]).done();
            assert!(shown.contains("lab.test"), "{shown}");
        }

        let picked = |kind, words| -> Vec<Value> {
            let found = node.cli(&["directory", kind, "lab.test", words, "--format", "json"]);
            list(&found.json()).iter().map(|entry| entry["dn"].clone()).collect()
        };
        assert_eq!(picked("groups", "vpn"), ["CN=VPN Users,OU=Groups,DC=lab,DC=test"]);
        assert_eq!(picked("ous", "sales"), ["OU=Sales,OU=Staff,DC=lab,DC=test"]);
        let source = node.cli(&["sync", "add", "lab.test", "--format", "json"]).json();
        assert_eq!(source["directory"]["preset"], "active-directory");
    });
}

#[test]
#[ignore = "slow"]
fn a_node_reads_in_its_own_site_and_reads_everything_at_the_next_controller() {
    for_each_account(|account| {
        let ([main, branch], node) = (Domain::lab_with_branch(), Node::start());
        let trusting = ["--fingerprint", &main.fingerprint, "--fingerprint", &branch.fingerprint];
        let source = Source::domain(&node, "lab.test", account, &trusting);
        let servers = node.cli(&["directory", "servers", "lab.test", "--format", "json"]).json();
        assert_eq!(servers["site"], "Branch", "{servers}");
        let first = source.add_rule(&["--group", "Pilot"]).run();
        assert!(text(&first["last_run"]["read"]).contains("dc2.lab.test"), "{first}");

        // The number of this change at dc1 is far below the last one that was read at dc2.
        main.admin.modify(BOB, "replace", "userAccountControl", DISABLED);
        branch.signal("STOP");
        let second = source.run();
        assert!(text(&second["last_run"]["read"]).contains("dc1.lab.test"), "{second}");
        assert_eq!(counts(&second), [2, 1, 0]);
        assert_eq!(node.user("bob")["state"], "disabled");
    });
}
