//! What rules give to the 2,000 people of a domain.

use serde_json::{Value, json};

use crate::directory::sync::source::{
    ALICE, ERIN, PILOT, Source, assert_quiet_run, counts, for_each_account, give_token, list,
    logs_in, logs_in_with, names, numbers, text, with_mail,
};
use crate::harness::{Domain, Node, in_namespaces};

fn people_by_rule(source: &Value) -> Vec<&Value> {
    list(&source["rules"]).iter().map(|rule| &rule["people"]).collect()
}

#[test]
#[ignore = "slow"]
fn the_first_rule_that_matches_wins_and_a_change_shows_whom_it_affects() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, account)
            .add_rule(&["--group", "On Call", "--nested=no", "--assign-group", "on-call"])
            .add_rule(&["--group", "VPN Users", "--assign-group", "vpn", "--phone", "mobile"])
            .add_rule(&["--filter", "(sn=Evans)", "--language", "de", "--method", "passcode"])
            .add_rule(&["--ou", "Staff", "--assign-group", "staff"]);
        let first = source.run();
        assert_eq!(people_by_rule(&first), [21, 1_603, 1, 375], "{first}");
        assert_eq!(first["last_run"]["added"], 2_000);
        let [dave, carol, erin] = ["dave", "carol", "erin"].map(|name| node.user(name));
        assert_eq!((&dave["groups"], numbers(&dave).len()), (&json!(["on-call"]), 0));
        assert_eq!((&carol["groups"], numbers(&carol).len()), (&json!(["vpn"]), 1));
        assert_eq!((text(&erin["language"]), text(&erin["method"])), ("de", "passcode"));
        node.cli(&["user", "show", "frank"]).refused();

        let preview = source.cli("rule move", &["1", "--to", "2", "--dry-run"]).json();
        assert_eq!(preview["changed"]["count"], 21, "{preview}");
        assert!(names(&preview["changed"]).contains(&"dave"), "{preview}");
        assert_eq!(node.user("dave")["groups"], dave["groups"], "a preview changes nothing");
        let printed = source.printing("rule move", &["1", "--to", "2"]).done();
        assert!(printed.contains("21 updated") && printed.contains("person16"), "{printed}");
        source.wait_for("a run by itself", |it| people_by_rule(it) == [1_624, 0, 1, 375]);

        // None of these changes touches the entry of a member.
        let group = |name: &str| format!("CN={name},OU=Groups,DC=lab,DC=test");
        lab.admin.modify(&group("On Call"), "add", "member", ERIN);
        lab.admin.modify(&group("VPN Users"), "delete", "member", &group("Sales"));
        assert_eq!(people_by_rule(&source.run()), [824, 0, 0, 1_176]);
        assert_eq!(node.user("alice")["groups"], json!(["staff"]));
        assert_eq!(node.user("erin")["groups"], json!(["vpn"]));
    });
}

#[test]
#[ignore = "slow"]
fn a_run_without_changes_reads_none_of_2000_people() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let (source, relay) = Source::relayed(&node, &lab, account);
        // Nobody is listed in this group: it is everybody's primary group.
        source.add_rule(&["--group", "Domain Users", "--filter", "(mail=*)"]);
        assert_eq!(counts(&source.run()), [2_001, 0, 0]);
        assert_quiet_run(source, &relay);
    });
}

#[test]
#[ignore = "slow"]
fn one_of_2000_members_leaves_a_group_and_only_differences_are_read() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, account).add_rule(&["--group", "All Staff"]);
        assert_eq!(counts(&source.run()), [2_000, 0, 0]);
        lab.admin.modify("CN=All Staff,OU=Groups,DC=lab,DC=test", "delete", "member", ERIN);
        let after = source.run();
        assert_eq!(counts(&after), [1_999, 1, 0]);
        let method = if account == "dirsync" { "DirSync" } else { "uSNChanged" };
        assert!(text(&after["last_run"]["read"]).contains(method), "{after}");
    });
}

#[test]
#[ignore = "slow"]
fn a_person_has_three_names_and_only_the_directory_changes_her() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, "reader");
        source.add_rule(&["--group", "Pilot", "--phone", "mobile"]).run();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        give_token(&node, "alice");
        let typed = ["alice", "LAB\\alice", "Alice.Adams@lab.test", "a.adams@example.org"];
        for (counter, typed) in (0..).zip(typed) {
            assert!(logs_in(&node, typed, "alice", counter), "{typed}: {:?}", node.attempts());
        }
        assert!(!logs_in_with(
            &node,
            "a.adams@example.org",
            "bob",
            &watchword_harness::KEY.passcode(4)
        ));

        let shown = node.cli(&["user", "show", "alice"]).done();
        assert!(shown.contains(source.name) && shown.contains(ALICE), "{shown}");
        for change in [["--mail", "me@example.org"], ["--rename", "al"], ["--full-name", "Al"]] {
            let refused = node.cli(&[&["user", "edit", "alice"], &change[..]].concat()).refused();
            assert!(refused.contains(source.name), "{change:?}: {refused}");
        }
        // A run undoes nothing that an administrator has done against a thief.
        node.cli(&["user", "block", "alice", "--reason", "stolen laptop"]).done();
        source.cli("run", &["--full"]).done();
        assert_eq!(node.user("alice")["state"], "blocked");
    });
}

#[test]
#[ignore = "slow"]
fn newcomers_are_invited_once_and_hear_of_a_changed_number() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let (source, mailbox) = (Source::lab(&node, &lab, "reader"), with_mail(&node));
        source.add_rule(&["--group", "Pilot", "--phone", "mobile", "--invite"]).run();
        mailbox.wait_for(3, "Subject: Set up two-step verification");
        source.cli("run", &["--full"]).done();
        lab.admin.modify(PILOT, "add", "member", ERIN);
        source.run();
        mailbox.line("To: e.evans@example.org");
        assert_eq!(mailbox.wait_for(4, "To: "), 4, "one invitation each, and no other mail");

        // Another way to write a number is no change.
        lab.admin.modify(ALICE, "replace", "mobile", "+49 (0)151 2000 0001");
        assert_eq!(source.run()["last_run"]["changed"], 0);
        lab.admin.modify(ALICE, "replace", "mobile", "+49 171 3920001");
        source.run();
        assert_eq!(numbers(&node.user("alice")), ["+491713920001"]);
        mailbox.line("was added to your account");
        assert_eq!(mailbox.wait_for(2, "To: a.adams@example.org"), 2);
    });
}
