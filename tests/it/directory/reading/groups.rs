//! What reads of slapd say about picked groups and exclusions, and how much they ask for it.

use std::sync::Arc;

use watchword_core::group::GroupOrigin;
use watchword_core::id::{ObjectId, SourceId};
use watchword_core::sync::SyncRule;

use super::openldap::{address, mirror};
use super::{Mirror, group};
use crate::harness::{Certificates, GROUPS, PEOPLE, SYNCREPL, Slapd, TcpRelay};

fn user_dn(name: &str) -> String {
    format!("uid={name},{PEOPLE}")
}

fn group_dn(name: &str) -> String {
    format!("cn={name},{GROUPS}")
}

/// The LDIF of a group with one member.
fn group_with(name: &str, member: &str) -> String {
    format!("dn: {}\nobjectClass: groupOfNames\ncn: {name}\nmember: {member}\n\n", group_dn(name))
}

/// Picks the groups that `filter` finds. The next read fills in their names.
fn pick(mirror: &mut Mirror, slapd: &Slapd, filter: &str) {
    let found = slapd.admin.search(&["-b", GROUPS, filter, "entryUUID"]);
    for uuid in found.lines().filter_map(|line| line.strip_prefix("entryUUID: ")) {
        let object: ObjectId = uuid.replace('-', "").parse().expect("an id");
        let (source, name, dn) = (SourceId([1; 16]), Arc::default(), Arc::default());
        mirror.groups.insert(object, GroupOrigin { source, object, name, dn, is_missing: false });
    }
}

fn names<'a>(mirror: &'a Mirror, ids: &[ObjectId]) -> Vec<&'a str> {
    let mut names: Vec<_> = ids.iter().map(|id| &*mirror.groups[id].name).collect();
    names.sort_unstable();
    names
}

fn groups_of<'a>(mirror: &'a Mirror, name: &str) -> Vec<&'a str> {
    names(mirror, &mirror.person(name).member_of)
}

#[test]
fn one_changed_membership_reads_one_person_and_no_other_group() {
    let slapd = Slapd::company(&Certificates::new(), 400, SYNCREPL);
    let teams =
        (0..400).map(|it| group_with(&format!("team{it}"), &user_dn(&format!("person{it:04}"))));
    slapd.admin.apply(&teams.collect::<String>());
    slapd.admin.apply(&group_with("inner", &user_dn("alice")));
    slapd.admin.modify(&group_dn("team0"), "add", "member", &group_dn("inner"));
    let relay = TcpRelay::to(address(&slapd));
    let mut mirror = mirror(&[relay.address]);
    pick(&mut mirror, &slapd, "(cn=team*)");
    mirror.set_rules(&[SyncRule::default()]);
    assert_eq!(groups_of(&mirror, "alice"), ["team0"]);

    for (verb, expected) in [("add", vec!["team0"]), ("delete", vec![])] {
        slapd.admin.modify(&group_dn("inner"), verb, "member", &user_dn("carol"));
        let before = relay.bytes();
        mirror.read().assert_changes(&["carol"], &[]);
        assert!(relay.bytes() - before < 15_000, "{} bytes", relay.bytes() - before);
        assert_eq!(groups_of(&mirror, "carol"), expected);
    }

    // The group above still lists the old name.
    slapd.admin.rename(&group_dn("inner"), &group_dn("moved"));
    mirror.read().assert_changes(&["alice"], &[]);
    assert!(groups_of(&mirror, "alice").is_empty());
}

#[test]
fn a_sign_in_finds_all_of_a_thousand_groups() {
    let slapd = Slapd::company(&Certificates::new(), 0, SYNCREPL);
    let teams = (0..1_000).map(|it| group_with(&format!("team{it}"), &user_dn("bob")));
    slapd.admin.apply(&teams.collect::<String>());
    let mut mirror = mirror(&[address(&slapd)]);
    pick(&mut mirror, &slapd, "(|(cn=team*)(cn=vpn))");
    mirror.set_rules(&[SyncRule::default()]);
    let bob = mirror.find("bob").expect("is found");
    assert_eq!((bob.member_of.len(), &bob), (1_001, mirror.person("bob")));
    assert_eq!(names(&mirror, &mirror.find("alice").expect("is found").member_of), ["vpn"]);
}

#[test]
fn a_posix_group_is_followed_without_a_session_log() {
    let config = "include /etc/ldap/schema/nis.schema\noverlay syncprov\n";
    let slapd = Slapd::company(&Certificates::new(), 0, config);
    let unix = group_dn("unix");
    slapd.admin.apply(&format!(
        "dn: {unix}\nobjectClass: posixGroup\ncn: unix\ngidNumber: 7\nmemberUid: bob\n"
    ));
    let mut mirror = mirror(&[address(&slapd)]);
    pick(&mut mirror, &slapd, "(cn=unix)");
    mirror.set_rules(&[SyncRule::default()]);
    slapd.admin.modify(&unix, "add", "memberUid", "carol");
    mirror.read().assert_changes(&["carol"], &[]);
    assert_eq!(["bob", "carol"].map(|name| groups_of(&mirror, name)), [["unix"], ["unix"]]);

    // A group that is really empty is no failure.
    slapd.admin.apply(&format!("dn: {unix}\nchangetype: modify\ndelete: memberUid\n"));
    mirror.read().assert_changes(&["bob", "carol"], &[]);
    assert!(groups_of(&mirror, "bob").is_empty());
}

#[test]
fn an_exclusion_follows_its_group_and_fails_without_it() {
    let slapd = Slapd::company(&Certificates::new(), 0, SYNCREPL);
    let robots = group_dn("robots");
    slapd.admin.apply(&group_with("robots", &user_dn("carol")));
    let mut mirror = mirror(&[address(&slapd)]);
    mirror.set_rules(&[SyncRule { excludes: true, ..group(&robots) }, SyncRule::default()]);
    assert_eq!(mirror.people.len(), 2);
    slapd.admin.modify(&robots, "replace", "member", &user_dn("bob"));
    mirror.read().assert_changes(&["bob", "carol"], &["bob"]);
    slapd.admin.delete(&robots);
    let failure = mirror.try_read().expect_err("a failure");
    assert!(failure.contains("used by sync rule 1"), "{failure}");
}

#[test]
fn hidden_members_are_not_an_empty_group() {
    let slapd = Slapd::company(&Certificates::new(), 0, "access to attrs=member by * none\n");
    let [mut picking, mut excluding] = [(); 2].map(|()| mirror(&[address(&slapd)]));
    pick(&mut picking, &slapd, "(cn=vpn)");
    picking.source.rules = [SyncRule::default()].into();
    let exclusion = SyncRule { excludes: true, ..group(&group_dn("vpn")) };
    excluding.source.rules = [exclusion, SyncRule::default()].into();
    for mut mirror in [picking, excluding] {
        let failure = mirror.try_read().expect_err("a failure");
        assert!(failure.contains("does not show the members of cn=vpn"), "{failure}");
    }
}
