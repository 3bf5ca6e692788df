//! When many would leave at once, they wait for an approval.

use serde_json::Value;

use crate::directory::sync::source::{
    Source, counts, give_token, list, logs_in, names, text, with_mail,
};
use crate::harness::{Certificates, Domain, Node, PEOPLE, READER, SYNCREPL, Slapd, in_namespaces};

#[test]
#[ignore = "slow"]
fn with_a_wrong_filter_all_would_leave_but_the_run_waits_and_nobody_loses_a_method() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let (source, mailbox) = (Source::lab(&node, &lab, "reader"), with_mail(&node));
        node.cli(&["settings", "set", "alert.mail", "ops@example.org"]).done();
        source.add_rule(&["--unit", "Staff", "--phone", "mobile", "--give-group", "vpn"]).run();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        give_token(&node, "alice");
        let everybody = || node.cli(&["user", "list", "--format", "json"]).json();
        let before = everybody();
        assert_eq!(list(&before).len(), 2_000);

        let unparsed = source.cli("rule edit", &["1", "--filter", "(mail=*"]).refused();
        assert!(unparsed.contains("filter"), "{unparsed}");
        let printed = source.printing("rule edit", &["1", "--filter", "(mial=*)"]).done();
        println!("{printed}");
        assert!(printed.contains("2000 disabled") && printed.contains("person0"), "{printed}");
        let waits = source.run();
        assert_eq!((text(&waits["state"]), counts(&waits)[2]), ("waiting", 2_000), "{waits}");
        println!("{}\n{}", source.printing("show", &[]).done(), source.alert("leavers"));
        mailbox.line("To: ops@example.org");
        assert_same_users(&everybody(), &before);
        assert!(logs_in(&node, "alice", "alice", 0), "{:?}", node.attempts());

        source.cli("rule edit", &["1", "--filter", "(mail=*)"]).done();
        let corrected = source.run();
        assert_eq!((text(&corrected["state"]), counts(&corrected)), ("ok", [2_000, 0, 0]));
        assert!(logs_in(&node, "alice", "alice", 1), "{:?}", node.attempts());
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
fn six_leavers_wait_and_their_approval_does_not_release_the_brake() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 20, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    source.run();
    let leave = |numbers: std::ops::Range<u32>| {
        numbers.for_each(|it| slapd.admin.delete(&format!("uid=person{it:04},{PEOPLE}")));
        let [_, leavers, waiting] = counts(&source.run());
        (leavers, waiting)
    };
    assert_eq!(leave(0..6), (0, 6));
    assert_eq!(leave(0..0), (0, 6), "a run without changes does not forget them");
    assert_eq!(names(&source.cli("waiting", &[]).json()["leavers"]).len(), 6);
    source.cli("approve", &["--yes"]).done();
    source.wait_for("they have left", |it| counts(it) == [17, 6, 0]);
    assert_eq!(leave(6..12), (6, 6));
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
