//! Users and groups come however a directory writes them, or the preview says why they do not.

use serde_json::Value;

use super::source::{Source, names};
use crate::harness::{Certificates, GROUPS, Node, PEOPLE, Slapd};

/// The preview of one rule, at a server with these further lines of configuration and entries.
fn preview(config: &str, entries: &str, rule: &[&str]) -> Value {
    let certificates = Certificates::new();
    let entries = format!("dn: {GROUPS}\nobjectClass: organizationalUnit\nou: groups\n\n{entries}");
    let (slapd, node) = (Slapd::load(&certificates, config, &entries), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(rule).cli("preview", &[]).json()
}

#[test]
fn of_several_usernames_the_one_in_the_dn_comes_first() {
    let entry = format!(
        "dn: uid=jsbach,{PEOPLE}\nobjectClass: inetOrgPerson\nuid: johann.bach\nuid: jsbach\n\
         cn: Bach\nsn: Bach\n"
    );
    assert_eq!(names(&preview("", &entry, &["--everybody"])["added"]), ["jsbach"]);
}

#[test]
fn members_are_found_in_any_spelling() {
    let entries = format!(
        "dn: cn=Lee  Two,{PEOPLE}\nobjectClass: inetOrgPerson\nuid: lee\ncn: Lee  Two\nsn: Two\n\n{}{}\
         dn: cn=vpn,{GROUPS}\nobjectClass: groupOfUniqueNames\ncn: vpn\n\
         uniqueMember: cn=Lee Two,{PEOPLE}\nuniqueMember: uid=ann,{PEOPLE}#'0101'B\n",
        Slapd::person("ann", ""),
        Slapd::person("bob", "")
    );
    assert_eq!(names(&preview("", &entries, &["--group", "vpn"])["added"]), ["ann", "lee"]);
}

#[test]
fn a_rule_can_name_a_group_of_members() {
    let schema = "objectclass ( 1.3.6.1.1.1.2.18 NAME 'groupOfMembers' SUP top STRUCTURAL MUST cn MAY member )\n";
    let entries = format!(
        "{}dn: cn=vpn,{GROUPS}\nobjectClass: groupOfMembers\ncn: vpn\nmember: uid=ann,{PEOPLE}\n",
        Slapd::person("ann", "")
    );
    assert_eq!(names(&preview(schema, &entries, &["--group", "vpn"])["added"]), ["ann"]);
}

#[test]
fn the_preview_says_that_ids_are_hidden() {
    let hidden = "access to attrs=entryUUID by * none\n";
    let shown = preview(hidden, &Slapd::person("ann", ""), &["--everybody"]);
    assert!(shown["warnings"].to_string().contains("no entryUUID: 1"), "{shown}");
}

#[test]
fn the_preview_says_that_users_have_another_object_class() {
    let entry = format!("dn: uid=ann,{PEOPLE}\nobjectClass: account\nuid: ann\n");
    let shown = preview("", &entry, &["--everybody"]);
    assert!(shown["warnings"].to_string().contains("(objectClass=inetOrgPerson)"), "{shown}");
}
