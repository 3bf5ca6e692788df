//! A syncrepl search must not take the directory down, least of all repeatedly.

use super::source::{Source, counts, text};
use crate::harness::{Certificates, GROUPS, Node, PEOPLE, RelayFault, SYNCREPL, Slapd, TcpRelay};

#[test]
fn a_server_with_a_dynamic_group_survives_syncrepl() {
    let dynlist = |attributes: &str| {
        format!(
            "include /etc/ldap/schema/dyngroup.schema\nmoduleload dynlist\noverlay dynlist\n\
             dynlist-attrset groupOfURLs memberURL {attributes}\n"
        )
    };
    let certificates = Certificates::new();
    for config in [
        format!("{SYNCREPL}{}", dynlist("member")),
        format!("{SYNCREPL}{}", dynlist("member+memberOf@groupOfNames")),
        format!("{}{SYNCREPL}", dynlist("member")),
    ] {
        println!("{config}");
        let (slapd, node) = (Slapd::company(&certificates, 0, &config), Node::start());
        slapd.admin.apply(&format!(
            "dn: cn=dynamic,{GROUPS}\nobjectClass: groupOfURLs\ncn: dynamic\n\
             memberURL: ldap:///{PEOPLE}??one?(uid=*)\n"
        ));
        let source = Source::openldap(&node, &slapd.ldaps, &certificates);
        assert_eq!(counts(&source.add_rule(&["--everybody"]).run()), [3, 0, 0]);
        assert_syncs_by(source, "syncrepl", [3, 0, 0]);
        slapd.admin.apply(&Slapd::person("dora", ""));
        slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
        assert_syncs_by(source, "syncrepl", [3, 1, 0]);
    }
}

#[test]
fn syncrepl_stays_off_after_a_search_that_lost_its_connection() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let relay = TcpRelay::to(slapd.tls_address());
    let source = Source::openldap(&node, &format!("ldaps://{}", relay.address), &certificates);
    source.add_rule(&["--group", "vpn"]).run();
    cut_syncrepl_search(source, &slapd, &relay);

    // The fallback outlasts another failure, a restart, and a full sync, which drops the cursor.
    relay.set(Some(RelayFault::CutAfter(0)));
    source.cli("run", &[]).refused();
    relay.set(None);
    let name = source.name;
    let node = node.kill().serve();
    let source = Source { node: &node, name };
    source.run();
    assert_syncs_by(source, "modifyTimestamp", [2, 0, 0]);
    source.cli("run", &["--full"]).done();
    slapd.admin.delete(&format!("uid=bob,{PEOPLE}"));
    assert_syncs_by(source, "modifyTimestamp", [1, 1, 0]);
}

#[test]
fn a_setting_turns_syncrepl_off_and_resets_the_fallback() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let relay = TcpRelay::to(slapd.tls_address());
    let source = Source::openldap(&node, &format!("ldaps://{}", relay.address), &certificates);
    source.add_rule(&["--group", "vpn"]).run();
    let turn_off_and_on = || {
        node.cli(&["settings", "set", "sync.syncrepl", "0"]).done();
        source.run();
        assert_syncs_by(source, "modifyTimestamp", [2, 0, 0]);
        node.cli(&["settings", "set", "sync.syncrepl", "1"]).done();
        source.cli("run", &["--full"]).done();
        assert_syncs_by(source, "syncrepl", [2, 0, 0]);
    };
    turn_off_and_on();
    cut_syncrepl_search(source, &slapd, &relay);
    let after = source.run();
    assert!(after["last_run"]["notes"].to_string().contains("sync.syncrepl"), "{after}");
    turn_off_and_on();
}

/// Runs a sync whose connection closes in the middle of a long list of changes.
fn cut_syncrepl_search(source: Source<'_>, slapd: &Slapd, relay: &TcpRelay) {
    let users = (0..400).map(|number| Slapd::person(&format!("new{number}"), ""));
    slapd.admin.apply(&users.collect::<String>());
    relay.set(Some(RelayFault::CutAfter(20_000)));
    let failure = source.cli("run", &[]).refused();
    assert!(failure.contains("closed the connection"), "{failure}");
    relay.set(None);
}

#[track_caller]
fn assert_syncs_by(source: Source<'_>, method: &str, expected: [u64; 3]) {
    let after = source.run();
    assert!(
        text(&after["last_run"]["read"]).contains(&format!("(incremental sync, {method}")),
        "{after}"
    );
    assert_eq!(counts(&after), expected, "{after}");
}
