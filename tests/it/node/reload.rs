//! SIGHUP: a running node reads its file again.

use std::fs;

use crate::harness::{Certificates, Directory, Node, curl};

/// Makes the node read its file again. Returns the log line that contains `outcome`.
fn reread(node: &Node, outcome: &str) -> String {
    node.process().signal("HUP");
    node.process().wait_for_error(outcome, |line| line.contains(outcome).then(|| line.to_owned()))
}

fn change(node: &Node, from: &str, to: &str) {
    let text = fs::read_to_string(node.directory().config()).expect("its file");
    assert!(text.contains(from), "{text}");
    node.directory().write_file("watchword.toml", &text.replacen(from, to, 1));
}

#[test]
fn a_hangup_renews_certificates_and_the_log_and_ends_nothing() {
    let (old, new) = (Certificates::new(), Certificates::new());
    let directory = Directory::new().with_https(&old);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let url = format!("https://{}/MultiFactorAuthMobile/", node.https.expect("it answers apps"));
    curl(&[&url, "--cacert", &old.authority()]);
    // The certificate is in another file now. Later, another one is in the same file.
    let path = |of: &Certificates, name: &str| of.path(name).display().to_string();
    for name in ["server.pem", "server.key"] {
        change(&node, &path(&old, name), &path(&new, name));
    }
    change(&node, "format = \"json\"", "format = \"json\"\nlevel = \"info,watchword=debug\"");
    reread(&node, "configuration reloaded");
    curl(&[&url, "--cacert", &new.authority()]);
    for name in ["server.pem", "server.key"] {
        fs::copy(old.path(name), new.path(name)).expect("replaced");
    }
    node.process().signal("HUP");
    node.process().wait_for_errors("loaded a new certificate", 2);
    curl(&[&url, "--cacert", &old.authority()]);
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["ready"], true);
}

#[test]
fn a_broken_file_is_refused_and_the_node_goes_on_with_what_it_had() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let url = format!("https://{}/MultiFactorAuthMobile/", node.https.expect("it answers apps"));
    let good = fs::read_to_string(node.directory().config()).expect("its file");
    let missing = certificates.path("server.pem").display().to_string();
    for (from, to, why) in [
        ("[log]", "[lug]", "lug"),
        ("[log]", "[log]\nlevel = \"watchword=loud\"", "watchword=loud"),
        (&*missing, "/nowhere/server.pem", "/nowhere/server.pem"),
    ] {
        change(&node, from, to);
        let said = reread(&node, why);
        assert!(said.contains("ERROR") && said.contains("keeping the old one"), "{said}");
        node.directory().write_file("watchword.toml", &good);
        curl(&[&url, "--cacert", &certificates.authority()]);
    }
    // The node names the changes that need a restart.
    change(&node, "[metrics]\nlisten = \"127.0.0.1:0\"", "[metrics]\nlisten = \"127.0.0.1:1\"");
    let said = reread(&node, "restart");
    assert!(said.contains("[metrics] listen"), "{said}");
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["ready"], true);
}
