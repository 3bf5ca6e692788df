//! Any number of leavers is disabled at once. Only users who vanish wait.

use serde_json::Value;

use crate::directory::sync::source::{
    ALICE, DISABLED, STAFF, Source, counts, give_token, list, logs_in, logs_in_at_openldap, names,
    text,
};
use crate::harness::{Certificates, Domain, Node, PEOPLE, READER, SYNCREPL, Slapd, in_namespaces};

/// The LDIF that replaces an attribute in each of these entries. No value removes it.
fn replacing(entries: &[String], attribute: &str, value: Option<&str>) -> String {
    let value = value.map(|value| format!("{attribute}: {value}\n")).unwrap_or_default();
    let change = |dn| format!("dn: {dn}\nchangetype: modify\nreplace: {attribute}\n{value}\n");
    entries.iter().map(change).collect()
}

#[test]
#[ignore = "slow"]
fn fifty_leavers_of_a_domain_are_refused_at_once_and_return_with_their_tokens() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, "reader");
        source.add_rule(&["--ou", "Staff", "--phone", "mobile", "--assign-group", "vpn"]).run();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        give_token(&node, "alice");

        // The domain still takes Alice's password, so the refusal is ours.
        let crowd: Vec<_> =
            (0..49).map(|it| format!("CN=Person {it:04},OU=Sales,{STAFF}")).collect();
        let outside = "CN=Alice Adams,CN=Users,DC=lab,DC=test";
        lab.admin.apply(&replacing(&crowd, "userAccountControl", Some(DISABLED)));
        lab.admin.rename(ALICE, outside);
        assert_eq!(counts(&source.run()), [1_950, 50, 0]);
        assert!(!logs_in(&node, "alice", "alice", 0));
        lab.admin.apply(&replacing(&crowd, "userAccountControl", Some("544")));
        lab.admin.rename(outside, ALICE);
        assert_eq!(counts(&source.run()), [2_000, 0, 0]);
        assert!(logs_in(&node, "alice", "alice", 1), "{:?}", node.attempts());

        let everybody = || node.cli(&["user", "list", "--format", "json"]).json();
        let before = everybody();
        assert_eq!(list(&before).len(), 2_000);
        let unparsed = source.cli("rule edit", &["1", "--filter", "(mail=*"]).refused();
        assert!(unparsed.contains("filter"), "{unparsed}");
        let printed = source.printing("rule edit", &["1", "--filter", "(mial=*)"]).done();
        assert!(printed.contains("2000 disabled") && printed.contains("person0"), "{printed}");
        assert_eq!(counts(&source.run()), [0, 2_000, 0]);
        source.cli("rule edit", &["1", "--filter", "(mail=*)"]).done();
        let corrected = source.run();
        assert_eq!((text(&corrected["state"]), counts(&corrected)), ("ok", [2_000, 0, 0]));
        assert_same_users(&everybody(), &before);
        assert!(logs_in(&node, "alice", "alice", 2), "{:?}", node.attempts());

        lab.admin.modify(ALICE, "replace", "pwdLastSet", "0");
        assert_eq!(source.run()["last_run"]["changed"], 1, "a reset of the password");

        // This account cannot see deleted entries.
        crowd.iter().for_each(|dn| lab.admin.delete(dn));
        assert_eq!(counts(&source.run()), [1_951, 49, 0]);
    });
}

fn assert_same_users(after: &Value, before: &Value) {
    assert_eq!(list(after).len(), list(before).len());
    for (after, before) in list(after).iter().zip(list(before)) {
        for field in ["id", "state", "groups", "devices"] {
            assert!(!before[field].is_null() && after[field] == before[field], "{before}\n{after}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn fifty_leavers_of_openldap_are_refused_at_once_and_return_with_their_tokens() {
    for changes in [SYNCREPL, ""] {
        let certificates = Certificates::new();
        let (slapd, node) = (Slapd::company(&certificates, 50, changes), Node::start());
        let source =
            Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
        source.run();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        give_token(&node, "alice");
        let mut crowd: Vec<_> = (0..49).map(|it| format!("uid=person{it:04},{PEOPLE}")).collect();
        crowd.push(format!("uid=alice,{PEOPLE}"));
        let logs_in = |counter| logs_in_at_openldap(&node, "alice", "alice", counter);

        slapd.admin.apply(&replacing(&crowd, "pwdAccountLockedTime", Some("000001010000Z")));
        assert_eq!(counts(&source.run()), [3, 50, 0]);
        assert_eq!(node.user("alice")["state"], "disabled");
        assert!(!logs_in(0));
        slapd.admin.apply(&replacing(&crowd, "pwdAccountLockedTime", None));
        assert_eq!(counts(&source.run()), [53, 0, 0]);
        assert!(logs_in(1), "{:?}", node.attempts());

        slapd.admin.modify(&format!("uid=bob,{PEOPLE}"), "replace", "userPassword", "another one");
        assert_eq!(source.run()["last_run"]["changed"], 1, "a reset of the password");

        crowd.iter().for_each(|dn| slapd.admin.delete(dn));
        assert_eq!(counts(&source.run()), [3, 50, 0]);
    }
}

#[test]
#[ignore = "slow"]
fn users_of_a_hidden_unit_wait_but_a_later_leaver_does_not() {
    let certificates = Certificates::new();
    let branch = format!("ou=branch,{PEOPLE}");
    // The account sees nobody there while it is a member of the group.
    let group = "cn=vpn,ou=groups,dc=example,dc=org";
    let hide = format!("access to dn.subtree=\"{branch}\" by group=\"{group}\" none by * break\n");
    let (slapd, node) = (Slapd::company(&certificates, 6, &hide), Node::start());
    slapd.admin.apply(&format!("dn: {branch}\nobjectClass: organizationalUnit\nou: branch\n"));
    for name in (0..6).map(|it| format!("uid=person{it:04}")) {
        slapd.admin.rename(&format!("{name},{PEOPLE}"), &format!("{name},{branch}"));
    }
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    source.run();
    slapd.admin.modify(group, "add", "member", READER.0);
    assert_eq!(counts(&source.run()), [9, 0, 6]);
    println!("{}\n{}", source.printing("show", &[]).done(), source.alert("leavers"));
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    assert_eq!(counts(&source.run()), [8, 1, 6]);
    assert_eq!(names(&source.cli("waiting", &[]).json()["leavers"]).len(), 6);
    source.cli("approve", &["--yes"]).done();
    source.wait_for("they have left", |it| counts(it) == [2, 7, 0]);
}

#[test]
#[ignore = "slow"]
fn a_directory_that_is_empty_today_loses_nobody() {
    // The small company is below the limit of the brake.
    for crowd in [20, 0] {
        empty_today(crowd);
    }
}

fn empty_today(crowd: usize) {
    let everybody = [crowd as u64 + 3, 0, 0];
    let certificates = Certificates::new();
    // The account sees no person while it is a member of the group.
    let hide = "access to dn.children=\"ou=people,dc=example,dc=org\" \
                by group=\"cn=vpn,ou=groups,dc=example,dc=org\" none by * break\n";
    let (slapd, node) = (Slapd::company(&certificates, crowd, hide), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    assert_eq!(counts(&source.run()), everybody);
    let set_blind = |verb| {
        slapd.admin.modify("cn=vpn,ou=groups,dc=example,dc=org", verb, "member", READER.0);
        source.printing("run", &["--full"])
    };
    println!("{}", set_blind("add"));
    let empty = source.show();
    assert!(empty["leavers"] == 0 && empty["state"] != "ok", "{empty}");
    assert_eq!(node.user("alice")["state"], "enabled");
    set_blind("delete").done();
    let again = source.show();
    assert_eq!((text(&again["state"]), counts(&again)), ("ok", everybody));
}
