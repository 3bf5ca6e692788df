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
