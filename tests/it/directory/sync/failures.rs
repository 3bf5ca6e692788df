//! Controllers and leaders that fail in the middle of a run.

use std::collections::BTreeSet;
use std::thread;

use crate::cluster::faults::by_role;
use crate::cluster::time::set_clock;
use crate::directory::sync::source::{
    BOB, DISABLED, Source, account, counts, for_each_account, list, text, with_mail,
};
use crate::harness::{
    Certificates, Domain, Node, PEOPLE, RelayFault, SYNCREPL, Slapd, TcpRelay, in_namespaces,
};

/// Adds the last rule, for the unit Staff. Returns how many bytes its preview has read, which is about
/// as many as a full run reads.
fn add_staff(source: Source<'_>, relay: &TcpRelay) -> usize {
    let before = relay.bytes();
    source.add_rule(&["--ou", "Staff", "--phone", "mobile"]);
    relay.bytes() - before
}

#[test]
#[ignore = "slow"]
fn the_leader_is_killed_in_the_middle_of_a_run_and_nothing_happens_twice() {
    in_namespaces(|| {
        let (lab, (leader, [second, third])) = (Domain::lab(), by_role(Node::three()));
        let mailbox = with_mail(&second);
        let (source, relay) = Source::relayed(&second, &lab, "reader");
        source.add_rule(&["--group", "On Call", "--nested=no", "--invite"]);
        let bytes = add_staff(source, &relay);
        relay.set(Some(RelayFault::HangAfter(bytes * 3 / 4)));
        source.cli("run", &["--no-wait"]).done();
        relay.wait_for_fault();
        let begun = source.wait_for("the first people", |it| counts(it)[0] > 0);
        leader.kill();
        assert!(counts(&begun)[0] < 2_000 && begun["last_run"].is_null(), "{begun}");
        println!("the leader was killed after {} people", begun["people"]);
        relay.set(None);

        third.wait_for_status("another leader", |status| status["ready"] == true);
        let ended = source.wait_for("the new leader goes on", |it| it["last_run"].is_object());
        println!("{}", ended["last_run"]);
        assert_eq!((text(&ended["state"]), counts(&ended)), ("ok", [2_000, 0, 0]), "{ended}");
        let users = third.cli(&["user", "list", "--format", "json"]).json();
        let phones = list(&users).iter().map(|user| list(&user["devices"]).len());
        assert_eq!((list(&users).len(), phones.sum::<usize>()), (2_000, 1_979));
        let audit = third.cli(&["audit", "--since", "1d", "--format", "json"]).json();
        let mut seen = BTreeSet::new();
        for record in list(&audit).iter().filter(|it| text(&it["about"]).contains("person")) {
            assert!(seen.insert([&record["action"], &record["about"]].map(text)), "{record}");
        }
        assert!(seen.len() >= 1_995, "each person has a record, not only {}", seen.len());
        assert_eq!(mailbox.wait_for(21, "To: "), 21);
        for number in 1_600..1_620 {
            assert_eq!(mailbox.wait_for(1, &format!("To: person{number}@")), 1);
        }
        println!("2000 users, {} records and 21 invitations, none of them twice", seen.len());
    });
}

#[test]
#[ignore = "slow"]
fn a_controller_that_returns_half_or_restarts_between_two_pages_loses_nobody() {
    for_each_account(|account| {
        let (mut lab, node) = (Domain::lab(), Node::start());
        let (source, relay) = Source::relayed(&node, &lab, account);
        let bytes = add_staff(source, &relay);
        source.run();
        lab.admin.modify(BOB, "replace", "userAccountControl", DISABLED);
        source.run();
        relay.set(Some(RelayFault::CutAfter(bytes / 2)));
        assert!(source.failed_run().contains(&relay.address.to_string()));
        source.cli("preview", &[]).refused();

        relay.set(Some(RelayFault::HangAfter(bytes / 2)));
        thread::scope(|scope| {
            let run = scope.spawn(|| source.printing("run", &["--full"]));
            relay.wait_for_fault();
            lab.restart();
            relay.set(None);
            // The run may fail, or start again.
            println!("{}", run.join().expect("no panic"));
        });
        assert_eq!(counts(&source.show()), [1_999, 1, 0]);
        let after = source.run();
        assert_eq!((text(&after["state"]), counts(&after)), ("ok", [1_999, 1, 0]));
    });
}

#[test]
#[ignore = "slow"]
fn a_controller_that_hangs_holds_up_neither_administrators_nor_another_domain() {
    in_namespaces(|| {
        let (lab, other, node) = (Domain::lab(), Domain::other(), Node::start());
        let (source, relay) = Source::relayed(&node, &lab, "reader");
        let bytes = add_staff(source, &relay);
        let trusting = ["--fingerprint", other.fingerprint.as_str()];
        let second = Source::domain(&node, "other.test", "reader", &trusting);
        second.add_rule(&["--ou", "Staff"]);
        source.run();
        relay.set(Some(RelayFault::HangAfter(bytes / 2)));
        source.cli("run", &["--full", "--no-wait"]).done();
        relay.wait_for_fault();
        // A controller that answers other requests is only slow, and gets much more time.
        relay.set(Some(RelayFault::HangAfter(0)));
        assert_eq!(counts(&second.run()), [2, 0, 0]);
        node.cli(&["user", "block", "bob", "--reason", "stolen laptop"]).done();
        let failed = source.wait_for("a time-out", |it| it["state"] == "failing");
        println!("{}", failed["last_run"]);
        assert_eq!(counts(&failed), [2_000, 0, 0]);
    });
}

#[test]
#[ignore = "slow"]
fn a_server_whose_size_limit_ends_the_list_loses_nobody() {
    let certificates = Certificates::new();
    let limit = "limits dn.exact=\"cn=reader,dc=example,dc=org\" size=30\n";
    let (slapd, node) = (Slapd::company(&certificates, 20, limit), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    assert_eq!(counts(&source.run()), [23, 0, 0]);
    let newcomers = (0..30).map(|number| Slapd::person(&format!("new{number}"), ""));
    slapd.admin.apply(&newcomers.collect::<String>());
    let sentence = source.cli("run", &["--full"]).refused();
    println!("{sentence}");
    assert!(sentence.contains("limit"), "{sentence}");
    assert_eq!(counts(&source.show())[1..], [0, 0]);
}

#[test]
#[ignore = "slow"]
fn runs_start_by_themselves_and_raise_an_alert_if_they_keep_failing() {
    let certificates = Certificates::new();
    let (mut slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    source.run();
    slapd.kill();
    for _ in 0..3 {
        source.failed_run();
    }
    println!("{}", source.alert("sync"));
    slapd.restart();
    source.cli("edit", &["--every", "1m"]).done();
    source.run();
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    let name = source.name;
    let node = node.kill().serve_by(|command| set_clock(command, "+55s"));
    let after = Source { node: &node, name }.wait_for("a run", |it| counts(it) == [2, 1, 0]);
    assert!(after["failing_since"].is_null(), "{after}");
}

#[test]
#[ignore = "slow"]
fn an_account_whose_password_was_changed_fails_with_a_sentence_and_is_not_locked() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, "reader").add_rule(&["--group", "Pilot"]);
        source.run();
        let reader = "CN=reader,OU=Service,DC=lab,DC=test";
        lab.admin.delete(reader);
        let other_password = account(reader, "renewed", "");
        lab.admin
            .apply(&other_password.replace("sAMAccountName: renewed", "sAMAccountName: reader"));
        // No connection of the old account is left.
        let name = source.name;
        let node = node.kill().serve();
        let sentence = Source { node: &node, name }.failed_run();
        assert!(sentence.contains("password"), "{sentence}");
        let counted = lab.admin.search(&["-b", reader, "badPwdCount"]);
        assert!(counted.contains("badPwdCount: 1"), "one run tries once: {counted}");
    });
}
