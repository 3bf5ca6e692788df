//! Connecting a directory, and the passwords of its people.

use serde_json::{Value, json};

use super::source::{Source, connect, give_token, list, logs_in_at_openldap, text};
use crate::harness::{Certificates, Domain, Node, PEOPLE, READER, Samba, Slapd, in_namespaces};

#[test]
fn a_server_gets_no_password_before_it_is_trusted_and_then_tells_the_rest() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, ""), Node::start());
    let at = ["--server", slapd.ldap.as_str(), "--format", "json"];
    let unknown = connect(&node, "example.org", "reader", READER.1, &at).refused();
    assert!(unknown.contains(&certificates.fingerprint), "{unknown}");
    assert!(!slapd.log().contains("BIND"), "{}", slapd.log());

    let trusting = [&at[..], &["--fingerprint", &certificates.fingerprint]].concat();
    let refusal = |account, password, more: &[&str]| {
        connect(&node, "example.org", account, password, &[&trusting[..], more].concat()).refused()
    };
    for (refused, says) in [
        (refusal("reader", "another", &[]), "the username or password is incorrect"),
        (refusal("reader", "", &[]), "password is required"),
        (refusal("", "", &[]), "an anonymous bind cannot read dc=example,dc=org"),
        (refusal("reader", READER.1, &["--base", "dc=exmaple"]), "cannot read dc=exmaple"),
    ] {
        assert!(refused.contains(says), "{refused}");
    }
    let connected = connect(&node, "example.org", "reader", READER.1, &trusting).json();
    let ldap = &connected["directory"]["ldap"];
    let found = [&ldap["product"], &ldap["base"], &ldap["account"]].map(text);
    assert_eq!(found, ["OpenLDAP", "dc=example,dc=org", READER.0]);
    assert_eq!(connected["lockouts"], json!([{"failures": 5, "seconds": 1800}]));
    assert!(refusal("reader", READER.1, &[]).contains("example.org"), "the name is taken");

    let paths = |kind, words| -> Vec<Value> {
        let found = node.cli(&["directory", kind, "example.org", words, "--format", "json"]);
        list(&found.json()).iter().map(|entry| entry["path"].clone()).collect()
    };
    assert_eq!(paths("groups", "ERING eng"), ["example.org/groups/engineering"]);
    assert_eq!(paths("ous", ""), ["example.org", "example.org/groups", "example.org/people"]);
    assert_eq!(paths("groups", "*"), [""; 0]);
}

#[test]
fn a_password_is_checked_at_the_linked_entry_and_never_at_a_namesakes() {
    let certificates = Certificates::new();
    let (slapd, node) = (Slapd::company(&certificates, 0, ""), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    source.add_rule(&["--ou", "example.org/people"]).run();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", source.name]);
    give_token(&node, "alice");

    // No run has seen that alice has a new name, and that somebody else has the old one.
    let alice = format!("uid=alice,{PEOPLE}");
    slapd.admin.rename(&alice, &format!("uid=asmith,{PEOPLE}"));
    slapd.admin.apply(&Slapd::person("alice", ""));
    slapd.admin.modify(&alice, "replace", "userPassword", &Slapd::password("namesake"));
    assert!(!logs_in_at_openldap(&node, "alice", "namesake", 0), "{:?}", node.attempts());
    assert!(logs_in_at_openldap(&node, "alice", "alice", 0), "{:?}", node.attempts());
    // Nobody has this name here, so the node fetches its entry.
    assert!(logs_in_at_openldap(&node, "asmith", "alice", 1), "{:?}", node.attempts());
}

#[test]
#[ignore = "slow"]
fn a_renewed_certificate_is_shown_and_accepted() {
    let certificates = Certificates::new();
    let (mut slapd, node) = (Slapd::start(&certificates, &["alice"]), Node::start());
    let trusting = ["--server", &slapd.ldaps, "--fingerprint", &certificates.fingerprint];
    connect(&node, "example.org", READER.0, READER.1, &trusting).done();
    let renewed = certificates.issue("server", &["127.0.0.1"]);
    slapd.restart();
    for command in ["servers", "trust"] {
        let outcome = node.cli(&["directory", command, "example.org"]);
        let shown = format!("{}{}", outcome.stdout, outcome.stderr);
        assert!(outcome.status == Some(1) && shown.contains("certificate"), "{outcome}");
        assert!(command == "servers" || shown.contains(&renewed), "{outcome}");
    }
    node.cli(&["directory", "trust", "example.org", "--fingerprint", &renewed]).done();
    let test = ["directory", "test", "example.org", "alice"];
    node.cli_with(&test, &Slapd::password("alice")).done();
}

#[test]
#[ignore = "slow"]
fn the_authority_that_a_domain_publishes_replaces_the_fingerprint() {
    in_namespaces(|| {
        let (lab, node, password) = (Domain::lab(), Node::start(), Samba::password("reader"));
        let trust_with = |name: &str, authority: &str| {
            let pem = std::fs::read_to_string(authority).expect("a certificate");
            let der: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
            lab.admin.apply(&format!(
                "dn: CN={name},CN=Certification Authorities,CN=Public Key Services,CN=Services,\
                 CN=Configuration,DC=lab,DC=test\nobjectClass: certificationAuthority\n\
                 authorityRevocationList:: AA==\ncertificateRevocationList:: AA==\n\
                 cACertificate:: {der}\n"
            ));
            let more = ["--fingerprint", &lab.fingerprint, "--name", name, "--format", "json"];
            let connected = connect(&node, "lab.test", "reader", &password, &more).json();
            connected["directory"]["ldap"]["trust"].clone()
        };
        assert_eq!(trust_with("unrelated", &Certificates::new().authority()), "fingerprints");
        assert_eq!(trust_with("issuer", &lab.authority()), "authorities");
        let test = ["directory", "test", "issuer", "alice.adams@lab.test"];
        node.cli_with(&test, &Samba::password("alice")).done();
    });
}

#[test]
#[ignore = "slow"]
fn logins_go_to_the_controllers_that_dns_names_now_and_in_the_own_site_first() {
    in_namespaces(|| {
        let ([main, branch], node) = (Domain::lab_with_branch(), Node::start());
        let trusting = ["--fingerprint", &main.fingerprint, "--fingerprint", &branch.fingerprint];
        let more = [&trusting[..], &["--server", "dc1.lab.test"]].concat();
        connect(&node, "lab.test", "reader", &Samba::password("reader"), &more).done();
        let asked = || -> Vec<Value> {
            let test = ["directory", "test", "lab.test", "alice", "--format", "json"];
            let reports = node.cli_with(&test, &Samba::password("alice")).json();
            list(&reports).iter().map(|report| report["server"].clone()).collect()
        };
        assert_eq!(asked(), ["ldap://dc1.lab.test:389"]);
        let file = node.directory().write_file("account.secret", &Samba::password("reader"));
        let password = ["--account-password-file", file.to_str().expect("UTF-8")];
        let edit = ["directory", "edit", "ldap", "lab.test", "--timeout", "10s"];
        let edit = [&edit[..], &password].concat();
        node.cli(&[&edit[..], &["--domain", "lab.test"]].concat()).done();
        assert_eq!(asked(), ["ldap://dc2.lab.test:389", "ldap://dc1.lab.test:389"]);
        // While DNS names no server, those of the settings serve.
        node.cli(&[&edit[..], &["--domain", "gone.lab.test"]].concat()).done();
        assert_eq!(asked(), ["ldap://dc1.lab.test:389"]);
    });
}
