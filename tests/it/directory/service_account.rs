//! The service account at OpenLDAP: its password expires, or is replaced by a wrong one.

use serde_json::Value;

use crate::harness::{Certificates, Node, PEOPLE, Slapd};

/// Passwords are valid for five days, and the server always warns of that.
const POLICY: &str = "cn=short,dc=example,dc=org";

/// A server with the service accounts `fresh` and `stale`, whose password has expired.
fn slapd(certificates: &Certificates) -> Slapd {
    let policy = format!(
        "dn: {POLICY}\nobjectClass: device\nobjectClass: pwdPolicy\ncn: short\n\
         pwdAttribute: userPassword\npwdMaxAge: 432000\npwdExpireWarning: 1209600\n\n"
    );
    let member = format!("pwdPolicySubentry: {POLICY}\n");
    let stale = Slapd::person("stale", &format!("{member}pwdChangedTime: 20200101000000Z\n"));
    let entries = [policy, stale, Slapd::person("fresh", &member)].concat();
    let access = "access to attrs=entry,objectClass,uid by users read by * break\n";
    let slapd = Slapd::load(certificates, access, &entries);
    // A change of the password starts its five days.
    let fresh = format!("uid=fresh,{PEOPLE}");
    slapd.admin.modify(&fresh, "replace", "userPassword", &Slapd::password("fresh"));
    slapd
}

/// A node whose application `vpn` uses the directory `corp` with this service account.
fn node(slapd: &Slapd, certificates: &Certificates, account: &str) -> Node {
    let node = Node::start();
    let file = node.directory().write_file("account.secret", &Slapd::password(account));
    let (file, dn) = (file.display().to_string(), format!("uid={account},{PEOPLE}"));
    let authority = certificates.authority();
    let add =
        ["directory", "add", "ldap", "corp", "--server", &slapd.ldaps, "--ca-file", &authority];
    let search = ["--base", PEOPLE, "--filter", "(uid={user})"];
    let account = ["--account", &dn, "--account-password-file", &file];
    node.cli(&[&add[..], &search, &account].concat()).done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
    node
}

/// The first server in `directory servers`.
fn server(node: &Node) -> Value {
    let listed = node.cli(&["directory", "servers", "corp", "--format", "json"]).stdout;
    serde_json::from_str::<Value>(&listed).expect("JSON")["servers"][0].clone()
}

fn alert(node: &Node) -> Value {
    node.cli(&["status", "--format", "json"]).json()["alerts"][0]["code"].clone()
}

#[test]
fn an_expiring_password_is_announced_and_an_expired_one_is_named() {
    let certificates = Certificates::new();
    let slapd = slapd(&certificates);

    let fresh = node(&slapd, &certificates, "fresh");
    assert_eq!(server(&fresh)["state"], "ready");
    assert_eq!(alert(&fresh), "service_account_password_expiring");

    let stale = node(&slapd, &certificates, "stale");
    let checked = server(&stale);
    assert_eq!(checked["state"], "rejected", "{checked}");
    assert!(checked["detail"].to_string().contains("password expired"), "{checked}");
    assert_eq!(alert(&stale), "service_account_password_expired");
}

#[test]
fn settings_that_the_directory_rejects_are_saved_only_on_request() {
    let certificates = Certificates::new();
    let mut slapd = slapd(&certificates);
    let node = node(&slapd, &certificates, "fresh");
    let edit = |more: &[&str]| node.cli(&[&["directory", "edit", "ldap", "corp"], more].concat());
    let [right, typo] = [("right", Slapd::password("fresh")), ("typo", "a typo".to_owned())]
        .map(|(name, text)| node.directory().write_file(name, &text).display().to_string());

    let refused = edit(&["--account-password-file", &typo]).refused();
    assert!(refused.contains("password is incorrect"), "{refused}");
    let refused = edit(&["--base", "ou=peple,dc=example,dc=org"]).refused();
    assert!(refused.contains("not found"), "{refused}");
    assert_eq!(server(&node)["state"], "ready");

    edit(&["--account-password-file", &typo, "--skip-connection-test"]).done();
    assert_eq!(server(&node)["state"], "rejected");
    assert_eq!(alert(&node), "service_account_rejected");
    edit(&["--account-password-file", &right]).done();
    assert_eq!(server(&node)["state"], "ready");

    // An outage says nothing about a password, and must not stop a script.
    slapd.kill();
    edit(&["--account-password-file", &typo]).done();
}
