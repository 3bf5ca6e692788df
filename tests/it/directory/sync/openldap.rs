//! People of OpenLDAP come, change and go, however the server tells of differences.

use serde_json::json;
use watchword_radius::packet::Code;

use super::source::{Source, counts, give_token, logs_in_at_openldap, names, numbers, text};
use crate::cluster::time::set_clock;
use crate::directory::sync::source::assert_quiet_run;
use crate::harness::{Certificates, GROUPS, Nas, Node, PEOPLE, SYNCREPL, Slapd, TcpRelay};

#[test]
fn people_come_change_and_go_by_syncrepl() {
    come_change_and_go(SYNCREPL, "syncrepl");
}

fn come_change_and_go(config: &str, method: &str) {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 2, config), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "vpn", "--assign-group", "remote", "--phone", "mobile"]);
    let preview = source.cli("preview", &[]).json();
    assert_eq!(names(&preview["added"]), ["alice", "bob", "person0000", "person0001"]);
    assert_eq!(counts(&source.run()), [4, 0, 0]);
    give_token(&node, "alice");
    let alice = node.user("alice");
    assert_eq!((text(&alice["mail"]), text(&alice["groups"][0])), ("alice@example.org", "remote"));
    assert_eq!(numbers(&alice), ["+4915140000000"]);
    assert_eq!(alice["attributes"], json!({ "surname": ["alice"] }));
    let refusal = source.cli("edit", &["--user-attribute", "hash=userPassword"]).refused();
    assert!(refusal.contains("may contain a password"), "{refusal}");

    // No change of a group touches the member's entry.
    let [vpn, engineering] = ["vpn", "engineering"].map(|name| format!("cn={name},{GROUPS}"));
    let dn = |name: &str| format!("uid={name},{PEOPLE}");
    slapd.admin.modify(&engineering, "add", "member", &dn("carol"));
    slapd.admin.modify(&engineering, "delete", "member", &dn("bob"));
    slapd.admin.rename(&dn("alice"), &dn("alice.baker"));
    slapd.admin.modify(&vpn, "add", "member", &dn("alice.baker"));
    for name in ["Mary", "Alice"] {
        slapd.admin.modify(&dn("alice.baker"), "add", "givenName", name);
    }
    let after = source.run();
    assert!(text(&after["last_run"]["read"]).contains(method), "{after}");
    assert_eq!(counts(&after), [4, 1, 0], "{after}");
    assert_eq!(node.user("bob")["state"], "disabled");
    assert_eq!(node.user("carol")["state"], "enabled");
    assert_eq!(node.user("alice.baker")["id"], alice["id"]);
    assert_eq!(node.user("alice.baker")["attributes"]["given_name"], json!(["Alice", "Mary"]));
    node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
    assert!(logs_in_at_openldap(&node, "alice.baker", "alice", 0), "{:?}", node.attempts());

    // The group still names the deleted entry.
    slapd.admin.delete(&dn("person0000"));
    assert_eq!(counts(&source.run()), [3, 2, 0]);
}

#[test]
#[ignore = "slow"]
fn people_come_change_and_go_by_timestamps() {
    come_change_and_go("", "modifyTimestamp");
}

#[test]
#[ignore = "slow"]
fn a_run_without_changes_reads_nobody_and_writes_only_its_result() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 1_997, SYNCREPL), Node::start());
    let relay = TcpRelay::to(slapd.tls_address());
    let source = Source::openldap(&node, &format!("ldaps://{}", relay.address), &certificates);
    assert_eq!(counts(&source.add_rule(&["--group", "vpn"]).run()), [1_999, 0, 0]);
    assert_quiet_run(source, &relay);
}

#[test]
#[ignore = "slow"]
fn a_deletion_before_a_restart_of_the_server_is_not_missed() {
    let certificates = Certificates::new();
    let (mut slapd, node) = (Slapd::company(&certificates, 600, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    assert_eq!(counts(&source.add_rule(&["--everybody"]).run()), [603, 0, 0]);
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    // The server keeps its log of deletions in memory.
    slapd.stop();
    slapd.restart();
    slapd.admin.apply(&Slapd::person("dora", ""));
    assert_eq!(counts(&source.run()), [603, 1, 0]);
    assert_eq!(node.user("bob")["state"], "disabled");
}

#[test]
#[ignore = "slow"]
fn a_renamed_leaver_does_not_pass_as_an_unknown_user() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 2, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "vpn"]).run();
    let policy = ["--first-factor", source.name, "--require-user-match", "no"];
    node.add_client("vpn", "127.0.0.1", &policy);
    let dn = |name: &str| format!("uid={name},{PEOPLE}");
    slapd.admin.modify(&format!("cn=engineering,{GROUPS}"), "delete", "member", &dn("bob"));
    assert_eq!(counts(&source.run()), [3, 1, 0]);
    slapd.admin.rename(&dn("bob"), &dn("robert"));
    // The mail address would still lead to the leaver.
    slapd.admin.modify(&dn("robert"), "replace", "mail", "robert@example.org");

    let mut nas = Nas::new(&node);
    for (typed, account, code) in
        [("carol", "carol", Code::AccessAccept), ("robert", "bob", Code::AccessReject)]
    {
        assert_eq!(nas.login(typed, &Slapd::password(account)), code, "{:?}", node.attempts());
    }
}

/// Restarts the node a day later, which an administrator must confirm.
fn later(node: Node, offset: &str) -> Node {
    let node = node.kill().start_by(|command| set_clock(command, offset));
    node.wait_for_status("it doubts the time", |status| {
        status["not_ready"].as_str().is_some_and(|why| why.contains("--accept"))
    });
    node.cli(&["clock", "--accept"]).done();
    node.ready()
}

#[test]
#[ignore = "slow"]
fn a_leaver_is_deleted_after_the_time_that_is_set() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.cli("edit", &["--delete-after", "2d"]).done();
    source.add_rule(&["--everybody"]).run();
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    assert_eq!(counts(&source.run()), [2, 1, 0]);
    assert!(node.user("bob")["source"]["deletion"].is_string());

    let name = source.name;
    let node = later(node, "+25h");
    slapd.admin.delete(&format!("uid=carol,{PEOPLE}"));
    assert_eq!(counts(&Source { node: &node, name }.run()), [1, 2, 0]);
    let node = later(node, "+50h");
    Source { node: &node, name }.wait_for("bob is deleted", |it| counts(it) == [1, 1, 0]);
    node.cli(&["user", "show", "bob"]).refused();
    assert_eq!(node.user("carol")["state"], "disabled");
}
