//! Directories as they are after twenty years: no entry stops the others.

use crate::directory::sync::source::{
    ALICE, BOB, STAFF, Source, account, counts, for_each_account, give_token, logs_in, names,
    numbers, text,
};
use crate::harness::{
    Certificates, Domain, GROUPS, Node, PEOPLE, SYNCREPL, Slapd, free_port, in_namespaces,
};

const CONTRACTORS: &str = "OU=Contractors,DC=lab,DC=test";

#[test]
#[ignore = "slow"]
fn two_people_with_one_mail_address_both_log_in_by_their_own_names() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, "reader").add_rule(&["--group", "Pilot"]);
        source.run();
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        lab.admin.modify(BOB, "replace", "mail", "a.adams@example.org");
        assert_eq!(counts(&source.run()), [3, 0, 0]);
        let listed = source.cli("skipped", &[]).json();
        println!("{listed}");
        assert_eq!(names(&listed), ["bob"]);
        assert!(text(&listed["people"][0]["detail"]).contains("a.adams@example.org"), "{listed}");
        for name in ["alice", "bob"] {
            give_token(&node, name);
            assert!(logs_in(&node, name, name, 0), "{:?}", node.attempts());
        }
        assert_eq!(source.run()["passed_over"], 1, "the list outlasts a run without changes");

        // Only the other entry changes.
        lab.admin.modify(ALICE, "replace", "mail", "alice@example.org");
        assert_eq!(source.run()["passed_over"], 0);
        assert_eq!(node.user("a.adams@example.org")["username"], "bob");
    });
}

#[test]
#[ignore = "slow"]
fn names_come_in_every_script() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let people = [
            ("jörg.müller", "Müller\\, Jörg"),
            ("山田太郎", "山田 太郎"),
            ("иванов", "Иван Иванов"),
            ("محمد", "محمد علي"),
            ("οδυσσέας", "Οδυσσέας (Ithaca) *"),
            ("o'brien", "Seán O'Brien \\+ Co"),
            ("van der berg", "\\#1 van der Berg"),
        ];
        for (name, full_name) in people {
            let more = format!("displayName: {}\n", full_name.replace('\\', ""));
            lab.admin.apply(&account(&format!("CN={full_name},{CONTRACTORS}"), name, &more));
        }
        // Neither of these is a person.
        lab.admin.apply(&format!(
            "dn: CN=PC1,{CONTRACTORS}\nobjectClass: computer\nsAMAccountName: PC1$\n\n\
             dn: CN=Supplier,{CONTRACTORS}\nobjectClass: contact\nmail: supplier@example.org\n"
        ));
        let source = Source::lab(&node, &lab, "reader").add_rule(&["--ou", "Contractors"]);
        let after = source.run();
        assert_eq!((counts(&after), &after["passed_over"]), ([8, 0, 0], &0.into()), "{after}");
        node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
        for (name, full_name) in people {
            assert_eq!(node.user(name)["full_name"], full_name.replace('\\', ""));
            give_token(&node, name);
            let typed = format!("LAB\\{}", name.to_uppercase());
            assert!(logs_in(&node, &typed, name, 0), "{typed}: {:?}", node.attempts());
        }
    });
}

#[test]
#[ignore = "slow"]
fn phone_numbers_are_read_as_people_write_them() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let phones = [
            ("0171 3920001", Some("+491713920001")),
            ("0171/392 00-02", Some("+491713920002")),
            ("+49 (0)171 3920003", Some("+491713920003")),
            ("0049-171-3920004", Some("+491713920004")),
            ("(0171) 392.00.05", Some("+491713920005")),
            ("+1 (202) 555-0106", Some("+12025550106")),
            ("\u{202a}+49\u{a0}171\u{a0}3920007\u{202c}", Some("+491713920007")),
            ("+49 30 23125008 ext. 12", Some("+493023125008")),
            ("n/a", None),
            ("4711", None),
        ];
        for (number, (written, _)) in phones.iter().enumerate() {
            let (dn, name) =
                (format!("CN=caller{number},{CONTRACTORS}"), format!("caller{number}"));
            lab.admin.apply(&account(&dn, &name, &format!("mobile: {written}\n")));
        }
        let source = Source::lab(&node, &lab, "reader");
        source.cli("edit", &["--country", "DE"]).done();
        source.add_rule(&["--ou", "Contractors", "--phone", "mobile"]);
        assert_eq!(counts(&source.run()), [11, 0, 0], "a bad number keeps nobody out");
        for (number, (written, read)) in phones.iter().enumerate() {
            assert_eq!(
                numbers(&node.user(&format!("caller{number}"))),
                read.as_slice(),
                "{written}"
            );
        }
        println!("{}", source.printing("skipped", &[]).done());
        assert_eq!(names(&source.cli("skipped", &[]).json()), ["caller8", "caller9"]);

        // A slip in the directory takes no method away.
        lab.admin.modify(&format!("CN=caller0,{CONTRACTORS}"), "replace", "mobile", "see desk");
        source.run();
        assert_eq!(numbers(&node.user("caller0")), ["+491713920001"]);
    });
}

#[test]
#[ignore = "slow"]
fn rules_follow_renamed_units_and_groups_and_a_deleted_group_fails_the_run() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, account)
            .add_rule(&["--group", "Pilot"])
            .add_rule(&["--ou", "Contractors"]);
        assert_eq!(counts(&source.run()), [4, 0, 0]);
        let (early, external) = (format!("CN=Early,{STAFF}"), format!("OU=External,{STAFF}"));
        lab.admin.rename("CN=Pilot,OU=Groups,DC=lab,DC=test", &early);
        lab.admin.rename(CONTRACTORS, &external);
        assert_eq!(counts(&source.run()), [4, 0, 0]);
        assert_eq!(node.user("frank")["source"]["entry"], format!("CN=Frank Fisher,{external}"));

        // A unit that moves takes its people along, and none of their entries changes.
        let (support, moved) = (format!("OU=Support,{STAFF}"), format!("OU=Support,{external}"));
        lab.admin.rename(&support, &moved);
        assert_eq!(counts(&source.run()), [380, 0, 0]);
        lab.admin.rename(&moved, &support);
        assert_eq!(counts(&source.run())[1..], [376, 0]);
        lab.admin.rename(&support, &moved);
        assert_eq!(counts(&source.run()), [380, 0, 0]);

        lab.admin.delete(&early);
        let sentence = source.failed_run();
        assert!(sentence.contains("Pilot") || sentence.contains("Early"), "{sentence}");
    });
}

#[test]
#[ignore = "slow"]
fn somebody_whose_groups_the_account_may_not_read_stays_and_is_reported() {
    in_namespaces(|| {
        let (lab, node) = (Domain::lab(), Node::start());
        let source = Source::lab(&node, &lab, "reader").add_rule(&["--group", "Pilot"]);
        source.run();
        // These are the schema's ids of userAccountControl and memberOf.
        let denied = ["bf967a68", "bf967991"]
            .map(|id| format!("(OD;;RP;{id}-0de6-11d0-a285-00aa003049e2;;AU)"))
            .concat();
        lab.apply_as_system(&format!(
            "dn: {BOB}\nchangetype: modify\nreplace: nTSecurityDescriptor\n\
             nTSecurityDescriptor: O:BAG:BAD:P{denied}(A;;RPLCLORC;;;AU)\n"
        ));
        for arguments in [&[][..], &["--full"]] {
            let after = source.cli("run", arguments).json();
            assert_eq!(counts(&after), [3, 0, 0], "{after}");
            assert!(text(&after["last_run"]["notes"][0]).contains("userAccountControl"), "{after}");
        }
    });
}

#[test]
#[ignore = "slow"]
fn a_referral_is_reported_and_gets_no_password() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let elsewhere = std::net::TcpListener::bind(free_port()).expect("a port");
    let address = elsewhere.local_addr().expect("an address");
    slapd.admin.apply(&format!(
        "dn: ou=branch,{PEOPLE}\nobjectClass: referral\nobjectClass: extensibleObject\nou: branch\n\
         ref: ldap://{address}/ou=branch,{PEOPLE}\n"
    ));
    let source = Source::openldap(&node, &slapd.ldaps, &certificates).add_rule(&["--everybody"]);
    let after = source.run();
    assert_eq!(counts(&after), [3, 0, 0]);
    let reported = format!("{} {}", after["last_run"], source.cli("skipped", &[]).json());
    assert!(reported.contains(&address.to_string()), "{reported}");
    elsewhere.set_nonblocking(true).expect("is set");
    assert!(elsewhere.accept().is_err(), "nobody has connected");
}

#[test]
#[ignore = "slow"]
fn a_group_of_50000_comes_whole_and_one_of_them_leaves() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 50_000, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "vpn", "--no-preview"]).cli("run", &["--no-wait"]).done();
    let first = source.wait_for("the first run", |it| it["last_run"].is_object());
    assert_eq!(counts(&first), [50_002, 0, 0], "{first}");
    let last = format!("uid=person49999,{PEOPLE}");
    slapd.admin.modify(&format!("cn=engineering,{GROUPS}"), "delete", "member", &last);
    assert_eq!(counts(&source.run()), [50_001, 1, 0]);
    assert_eq!(node.user("person49999")["state"], "disabled");
}
