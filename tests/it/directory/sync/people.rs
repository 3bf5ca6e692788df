//! People of a domain are hired, marry, move, leave and return.

use std::time::Instant;

use serde_json::json;

use crate::cluster::faults::by_role;
use crate::directory::sync::source::{
    ALICE, BOB, CAROL, DISABLED, ENABLED, ERIN, PILOT, STAFF, Source, account, counts,
    for_each_account, give_token, list, logs_in, logs_in_with, names, numbers, text,
};
use crate::harness::{Domain, KEY, Nas, Node, Question, Samba, in_namespaces, may_look_again};

/// Synchronises the group Pilot, gives its people tokens, and adds a client that asks the domain.
fn pilot<'n>(node: &'n Node, lab: &Domain, account: &str) -> Source<'n> {
    let source = Source::lab(node, lab, account).add_rule(&["--group", "Pilot"]);
    assert_eq!(counts(&source.run()), [3, 0, 0]);
    node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
    for name in ["alice", "bob", "carol"] {
        give_token(node, name);
    }
    source
}

#[test]
#[ignore = "slow"]
fn users_who_exist_are_linked_at_the_first_run_and_never_later() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let rows =
            [("alice", "alice"), ("bob.brown@lab.test", "bob"), ("erin", "erin"), ("zoe", "zoe")]
                .map(|(name, account)| format!("{name},{}\n", KEY.of(account).0));
        node.import(&format!("username,hotp_key\n{}", rows.concat()));
        let source = Source::lab(&node, &lab, "reader").add_rule(&["--group", "Pilot"]);
        assert_eq!(source.cli("preview", &[]).json()["linked"]["count"], 2);
        assert_eq!(counts(&source.run()), [3, 0, 0]);
        assert_eq!(names(&source.cli("linked", &[]).json()), ["alice", "bob.brown"]);
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        assert!(logs_in(&node, "LAB\\bob", "bob", 0), "{:?}", node.attempts());
        assert_eq!(node.user("zoe")["state"], "enabled", "a local user is no leaver");

        // Otherwise anybody who may create an entry could take any local user over.
        lab.admin.modify(PILOT, "add", "member", ERIN);
        source.run();
        assert!(node.user("erin")["source"].is_null());
        assert_eq!(names(&source.cli("skipped", &[]).json()), ["erin"]);
        source.cli("run", &["--link"]).done();
        assert_eq!(node.user("erin")["source"]["entry"], ERIN);
    });
}

/// Checks Alice's attributes and ids against what `ldapsearch` shows, which is binary values in base64.
fn assert_attributes_match_the_domain(node: &Node, lab: &Domain, source: Source<'_>) {
    let entry = lab.admin.search(&["-b", ALICE, "-s", "base", "objectGUID", "objectSid"]);
    let raw = |prefix: &str| entry.lines().find_map(|it| it.strip_prefix(prefix)).expect(&entry);
    let (guid, sid) = (raw("objectGUID:: "), raw("objectSid:: "));
    let sid = data_encoding::BASE64.decode(sid.as_bytes()).expect("base64");
    let parts = sid[8..].as_chunks::<4>().0.iter().map(|it| u32::from_le_bytes(*it).to_string());
    let sid = format!("S-1-5-{}", parts.collect::<Vec<_>>().join("-"));
    source.cli("edit", &["--user-attribute", "anchor=objectGUID"]).done();
    source.run();
    let expected =
        json!({ "given_name": ["Alice"], "surname": ["Adams"], "sid": [sid], "anchor": [guid] });
    assert_eq!(node.user("alice")["attributes"], expected);

    node.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    let add = "application add oidc wiki --redirect-uri https://wiki.example.org/back \
               --attribute anchor=immutable_id";
    node.cli(&add.split(' ').collect::<Vec<_>>()).done();
    let preview = node.cli(&["application", "claims", "wiki", "alice", "--format", "json"]).json();
    let anchor = list(&preview["parts"][0]["claims"]).iter().find(|it| it["name"] == "anchor");
    assert_eq!(anchor.expect("the claim")["values"], json!([guid]), "{preview}");
}

#[test]
#[ignore = "slow"]
fn a_new_name_or_unit_keeps_methods_pin_and_history() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = pilot(&node, &lab, account);
        assert!(logs_in(&node, "alice", "alice", 0), "{:?}", node.attempts());
        node.cli_with(&["user", "pin", "alice"], "471158\n").done();
        assert_attributes_match_the_domain(&node, &lab, source);
        let before = node.user("alice");
        let married = "CN=Alice Baker,OU=Support,OU=Staff,DC=lab,DC=test";
        lab.admin.rename(ALICE, married);
        lab.admin.modify(married, "replace", "sAMAccountName", "abaker");
        lab.admin.modify(married, "replace", "userPrincipalName", "alice.baker@lab.test");
        lab.admin.modify(married, "replace", "sn", "Baker");
        assert_eq!(counts(&source.run()), [3, 0, 0]);
        let after = node.user("abaker");
        assert_eq!(after["attributes"]["surname"], json!(["Baker"]));
        for field in ["id", "devices", "has_pin", "created"] {
            assert_eq!(after[field], before[field], "{field}");
        }
        assert_eq!(after["source"]["entry"], married);
        node.cli(&["user", "show", "alice"]).refused();
        let history = node.cli(&["sign-ins", "--user", "abaker", "--format", "json"]).json();
        assert_eq!(list(&history).len(), 1, "{history}");

        // Two people swap their names between two runs.
        let bob = node.user("bob")["id"].clone();
        for (dn, name) in [(BOB, "spare"), (CAROL, "bob"), (BOB, "carol")] {
            lab.admin.modify(dn, "replace", "sAMAccountName", name);
        }
        let swapped = source.run();
        assert_eq!((counts(&swapped), &swapped["passed_over"]), ([3, 0, 0], &0.into()));
        assert_eq!(node.user("carol")["id"], bob);
        assert!(logs_in(&node, "carol", "bob", 0), "{:?}", node.attempts());
    });
}

#[test]
#[ignore = "slow"]
fn leavers_are_disabled_at_the_next_run_and_return_with_everything() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = pilot(&node, &lab, account);
        let before = ["alice", "bob", "carol"].map(|name| node.user(name));
        lab.admin.modify(PILOT, "delete", "member", ALICE);
        lab.admin.modify(BOB, "replace", "userAccountControl", DISABLED);
        // In 2020, counted in steps of 100 ns from 1601.
        lab.admin.modify(CAROL, "replace", "accountExpires", "132500000000000000");
        assert_eq!(counts(&source.run()), [0, 3, 0]);
        assert!(!logs_in(&node, "alice", "alice", 0), "the domain still takes her password");

        lab.admin.modify(PILOT, "add", "member", ALICE);
        lab.admin.modify(BOB, "replace", "userAccountControl", ENABLED);
        lab.admin.modify(CAROL, "replace", "accountExpires", "0");
        assert_eq!(source.run()["last_run"]["returned"], 3);
        for user in &before {
            let name = text(&user["username"]);
            assert_eq!(&node.user(name), user);
            assert!(logs_in(&node, name, name, 1), "{:?}", node.attempts());
        }

        lab.admin.delete(BOB);
        assert_eq!(counts(&source.run()), [2, 1, 0]);
        let deleted = ["-E", "!1.2.840.113556.1.4.417", "-b", "CN=Deleted Objects,DC=lab,DC=test"];
        let found = lab.admin.search(&[&deleted[..], &["(sAMAccountName=bob)", "1.1"]].concat());
        lab.admin.apply(&format!(
            "{}\ncontrol: 1.2.840.113556.1.4.417 true\nchangetype: modify\ndelete: isDeleted\n-\n\
             replace: distinguishedName\ndistinguishedName: {BOB}\n",
            found.trim()
        ));
        lab.admin.modify(PILOT, "add", "member", BOB);
        assert_eq!(counts(&source.run()), [3, 0, 0]);
        assert_eq!(node.user("bob")["id"], before[1]["id"]);
    });
}

#[test]
#[ignore = "slow"]
fn a_newcomer_inherits_nothing_from_her_namesake_in_the_recycle_bin() {
    for_each_account(|reader| {
        let (mut lab, node) = (Domain::lab(), Node::start());
        lab.apply_as_system(
            "dn:\nchangetype: modify\nadd: enableOptionalFeature\nenableOptionalFeature: \
             CN=Partitions,CN=Configuration,DC=lab,DC=test:766ddcd8-acd0-445e-f3b9-a7f9b6744f2a\n",
        );
        lab.restart();
        let source = pilot(&node, &lab, reader);
        node.cli(&["admin", "add", "alice", "--role", "helpdesk"]).done();
        let old = node.user("alice");
        // The deleted entry keeps its names and its groups.
        lab.admin.delete(ALICE);
        lab.admin.apply(&account(ALICE, "alice", "mail: a.adams@example.org\n"));
        lab.admin.modify(PILOT, "add", "member", ALICE);
        // It may be the same person, so an administrator confirms or rejects the link.
        let held = source.run();
        assert_eq!((counts(&held), &held["link_candidates"]), ([2, 1, 0], &1.into()), "{held}");
        assert!(!logs_in(&node, "alice", "alice", 0), "the token is not hers while she waits");
        println!("{}", source.printing("link", &["--reject", "--yes"]).done());
        for arguments in [&[][..], &[], &["--full"]] {
            let after = source.cli("run", arguments).json();
            assert_eq!((counts(&after), &after["passed_over"]), ([3, 1, 0], &0.into()), "{after}");
        }
        let new = node.user("alice");
        assert_ne!(new["id"], old["id"]);
        assert_eq!((text(&new["state"]), list(&new["devices"]).len()), ("enabled", 0));
        assert!(!logs_in(&node, "alice", "alice", 0), "the token is not hers");
        node.cli(&["user", "list", "--as", "alice"]).refused();
    });
}

#[test]
#[ignore = "slow"]
fn no_run_removes_the_last_owner() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = pilot(&node, &lab, "reader");
        node.cli(&["application", "edit", "console", "--first-factor", source.name]).done();
        for name in ["alice", "bob"] {
            node.cli(&["admin", "add", name, "--role", "owner"]).done();
        }
        lab.admin.modify(PILOT, "replace", "member", CAROL);
        source.run();
        let stays = source.cli("skipped", &[]).json();
        assert!(text(&stays["people"][0]["detail"]).contains("owner"), "{stays}");
        let owner = text(&stays["people"][0]["username"]);
        let other = if owner == "alice" { "bob" } else { "alice" };
        assert_eq!(node.user(owner)["state"], "enabled");
        assert_eq!(node.user(other)["state"], "disabled");
        // Her entry does not change again, but she must not be forgotten.
        node.cli(&["admin", "add", "carol", "--role", "owner"]).done();
        assert_eq!(counts(&source.run()), [1, 2, 0]);
    });
}

#[test]
#[ignore = "slow"]
fn somebody_who_signs_in_before_the_next_run_is_fetched_at_any_node() {
    in_namespaces(|| {
        let lab = Domain::lab();
        let (leader, [follower, _other]) = by_role(Node::three());
        let source = Source::lab(&leader, &lab, "reader");
        source.add_rule(&["--group", "Pilot", "--phone", "mobile"]).run();
        leader.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        let gina = format!("CN=Gina Green,{STAFF}");
        let more = "userPrincipalName: gina.green@lab.test\nmobile: +49 171 3920002\n";
        lab.admin.apply(&account(&gina, "gina", more));
        lab.admin.modify(PILOT, "add", "member", &gina);
        let mut nas = Nas::new(&follower);
        for (typed, name) in [("frank", "frank"), ("gina.green@lab.test", "gina")] {
            nas.ask(&Question::login(typed, &Samba::password(name)));
        }
        // If the controller is slow, the fetch outlasts the login.
        let begun = Instant::now();
        while leader.cli(&["user", "show", "gina"]).status != Some(0) {
            assert!(may_look_again(begun), "gina was not fetched: {:?}", leader.attempts());
        }
        assert_eq!(numbers(&leader.user("gina")), ["+491713920002"], "{:?}", leader.attempts());
        leader.cli(&["user", "show", "frank"]).refused();
        assert_eq!(counts(&source.run()), [4, 0, 0]);
    });
}

#[test]
#[ignore = "slow"]
fn two_domains_work_side_by_side_and_a_move_between_them_keeps_the_user() {
    in_namespaces(|| {
        let (lab, other, node) = (Domain::lab(), Domain::other(), Node::start());
        let first = pilot(&node, &lab, "reader");
        let trusting = ["--fingerprint", other.fingerprint.as_str()];
        let second = Source::domain(&node, "other.test", "reader", &trusting);
        assert_eq!(counts(&second.add_rule(&["--ou", "Staff"]).run()), [2, 0, 0]);
        let both = ["--first-factor", "lab.test,other.test"];
        node.cli(&[&["application", "edit", "vpn"], &both[..]].concat()).done();
        assert_eq!(node.user("OTHER\\alice")["full_name"], "Alice Archer");
        assert_eq!(node.user("LAB\\alice")["full_name"], "Alice Adams");
        assert!(logs_in(&node, "LAB\\alice", "alice", 0), "{:?}", node.attempts());
        assert!(!logs_in(&node, "OTHER\\alice", "alice", 1), "the token is not hers");

        // Within a forest, a move keeps the objectGUID.
        let bob = node.user("bob");
        let guid = lab.admin.search(&["-b", BOB, "objectGUID"]);
        let guid = format!("{}\n", guid.lines().nth(1).expect("an attribute"));
        lab.admin.delete(BOB);
        assert_eq!(counts(&first.run()), [2, 1, 0]);
        other.apply_as_system(&account("CN=Bob Brown,OU=Staff,DC=other,DC=test", "bbrown", &guid));
        assert_eq!(counts(&second.run()), [3, 0, 0]);
        assert_eq!(counts(&first.cli("run", &["--full"]).json()), [2, 0, 0]);
        assert_eq!(node.user("bbrown")["id"], bob["id"]);
        assert!(
            logs_in_with(&node, "OTHER\\bbrown", "bbrown", &KEY.of("bob").passcode(0)),
            "{:?}",
            node.attempts()
        );
    });
}
