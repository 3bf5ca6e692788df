//! Groups that are picked from a directory keep the members that they have there.

use super::source::{Source, counts, list, text};
use crate::directory::sync::source::{ALICE, BOB, ERIN, for_each_account};
use crate::harness::{Certificates, Domain, GROUPS, Node, PEOPLE, SYNCREPL, Slapd};

/// Picks groups, and waits for the full sync that brings their members.
fn pick(source: Source<'_>, groups: &[&str]) {
    source.node.cli(&[&["group", "sync", source.name][..], groups].concat()).done();
    source.run();
}

/// The names of the groups of each user, with spaces between them.
fn groups<const N: usize>(node: &Node, users: [&str; N]) -> [String; N] {
    users
        .map(|user| list(&node.user(user)["groups"]).iter().map(text).collect::<Vec<_>>().join(" "))
}

fn user_dn(name: &str) -> String {
    format!("uid={name},{PEOPLE}")
}

fn group_dn(name: &str) -> String {
    format!("cn={name},{GROUPS}")
}

#[test]
fn nested_groups_are_mirrored_by_syncrepl() {
    nest_rename_and_delete(SYNCREPL);
}

fn nest_rename_and_delete(config: &str) {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, config), Node::start());
    let add_group = |name: &str, member: &str| {
        let (dn, member) = (group_dn(name), user_dn(member));
        slapd
            .admin
            .apply(&format!("dn: {dn}\nobjectClass: groupOfNames\ncn: {name}\nmember: {member}\n"));
    };
    add_group("finance", "bob");
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--everybody"]);
    let after_sync = || {
        source.run();
        groups(&node, ["alice", "bob", "carol"])
    };
    // Bob is in `vpn` through `engineering`, which is not picked and contains `vpn` again.
    pick(source, &["vpn", "finance"]);
    assert_eq!(after_sync(), ["vpn", "finance vpn", ""]);
    slapd.admin.modify(&group_dn("engineering"), "add", "member", &user_dn("carol"));
    assert_eq!(after_sync(), ["vpn", "finance vpn", "vpn"]);

    slapd.admin.rename(&group_dn("finance"), &group_dn("treasury"));
    assert_eq!(after_sync(), ["vpn", "treasury vpn", "vpn"]);
    slapd.admin.delete(&group_dn("treasury"));
    add_group("treasury", "carol");
    assert_eq!(after_sync(), ["vpn", "vpn", "vpn"]);
    let treasury = node.cli(&["group", "show", "treasury", "--format", "json"]).json();
    assert_eq!(treasury["origin"]["missing"], true, "{treasury}");

    // No change of `vpn` says that it has lost these members.
    slapd.admin.delete(&group_dn("engineering"));
    assert_eq!(after_sync(), ["vpn", "", ""]);
}

#[test]
fn a_group_of_urls_and_a_group_of_members_serve_rules_and_are_mirrored() {
    let schema = "include /etc/ldap/schema/dyngroup.schema\n\
         objectclass ( 1.3.6.1.1.1.2.18 NAME 'groupOfMembers' SUP top STRUCTURAL MUST cn MAY member )\n";
    let certificates = Certificates::new();
    let slapd = Slapd::company(&certificates, 0, &format!("{schema}{SYNCREPL}"));
    let (bonn, outer, alice) = (group_dn("bonn"), group_dn("outer"), user_dn("alice"));
    slapd.admin.apply(&format!(
        "dn: {bonn}\nobjectClass: groupOfURLs\ncn: bonn\nmemberURL: ldap:///{PEOPLE}??one?(l=Bonn)\n\n\
         dn: {outer}\nobjectClass: groupOfMembers\ncn: outer\nmember: {bonn}\nmember: {alice}\n"
    ));
    slapd.admin.modify(&user_dn("bob"), "add", "l", "Bonn");
    let node = Node::start();
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "outer"]);
    pick(source, &["bonn", "outer"]);
    assert_eq!(counts(&source.run()), [2, 0, 0]);
    assert_eq!(groups(&node, ["alice", "bob"]), ["outer", "bonn outer"]);

    // These change no group.
    slapd.admin.modify(&alice, "add", "l", "Bonn");
    slapd.admin.modify(&user_dn("carol"), "add", "l", "Bonn");
    assert_eq!(counts(&source.run()), [3, 0, 0]);
    assert_eq!(groups(&node, ["alice", "carol"]), ["bonn outer", "bonn outer"]);
    slapd.admin.modify(&alice, "replace", "l", "Berlin");
    source.run();
    assert_eq!(groups(&node, ["alice"]), ["outer"]);
}

#[test]
fn a_group_of_two_among_600_users_syncs_at_the_default_size_limit() {
    let certificates = Certificates::new();
    // This comes before the line that lifts the limit for the reader.
    let slapd = Slapd::company(&certificates, 600, "limits users size=500\n");
    let (pilot, alice, bob) = (group_dn("pilot"), user_dn("alice"), user_dn("bob"));
    slapd.admin.apply(&format!(
        "dn: {pilot}\nobjectClass: groupOfNames\ncn: pilot\nmember: {alice}\nmember: {bob}\n"
    ));
    let node = Node::start();
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--group", "pilot"]);
    pick(source, &["pilot"]);
    assert_eq!(groups(&node, ["alice", "bob"]), ["pilot", "pilot"]);
    slapd.admin.modify(&pilot, "delete", "member", &bob);
    assert_eq!(counts(&source.run()), [1, 1, 0]);
    let everybody = source.printing("rule add", &["--everybody", "--dry-run"]);
    assert!(everybody.stderr.contains("size limit"), "{everybody}");
}

#[test]
#[ignore = "slow"]
fn nested_groups_are_mirrored_by_timestamps() {
    nest_rename_and_delete("");
}

#[test]
#[ignore = "slow"]
fn a_domain_mirrors_nested_and_primary_groups() {
    for_each_account(|account| {
        let (lab, node) = (Domain::lab(), Node::start());
        let dn = |name: &str| format!("CN={name},OU=Groups,DC=lab,DC=test");
        let add_group = |name: &str, member: &str| {
            let group = dn(name);
            lab.admin.apply(&format!("dn: {group}\nobjectClass: group\nmember: {member}\n"));
        };
        add_group("Inner", ALICE);
        add_group("Outer", &dn("Inner"));
        lab.admin.modify(&dn("Inner"), "add", "member", &dn("Outer"));
        add_group("Company", "CN=Domain Users,CN=Users,DC=lab,DC=test");
        lab.admin.modify(BOB, "replace", "accountExpires", "157469184000000000");
        let source = Source::lab(&node, &lab, account);
        source.add_rule(&["--filter", "(|(sn=Adams)(sn=Brown)(sn=Evans))"]);
        let after_sync = || {
            source.run();
            groups(&node, ["alice", "bob", "erin"])
        };
        pick(source, &["Outer", "Company"]);
        assert_eq!(after_sync(), ["Company Outer", "Company", "Company"]);
        assert_eq!(node.user("bob")["valid_until"], "2099-12-31");

        lab.admin.modify(&dn("Inner"), "add", "member", BOB);
        lab.admin.modify(&dn("Inner"), "delete", "member", ALICE);
        assert_eq!(after_sync(), ["Company", "Company Outer", "Company"]);
        add_group("Late", ERIN);
        lab.admin.modify(&dn("Inner"), "add", "member", &dn("Late"));
        lab.admin.rename(&dn("Outer"), &dn("Remote"));
        assert_eq!(after_sync(), ["Company", "Company Remote", "Company Remote"]);
        lab.admin.delete(&dn("Late"));
        assert_eq!(after_sync(), ["Company", "Company Remote", "Company"]);
        lab.admin.delete(&dn("Remote"));
        add_group("Remote", ALICE);
        assert_eq!(after_sync(), ["Company", "Company", "Company"]);
    });
}
