//! An administrator adds an LDAP application, and slips at each step.

use std::process::Command;

use serde_json::{Value, json};

use crate::harness::{
    Certificates, Directory, KEY, LdapTools, Node, Outcome, READER, Slapd, free_port, run,
};

fn add(node: &Node, name: &str, more: &[&str]) -> Outcome {
    node.cli(&[&["application", "add", "ldap", name, "--address", "192.0.2.30"], more].concat())
}

fn shown(node: &Node, name: &str) -> Value {
    node.cli(&["application", "show", name, "--format", "json"]).json()
}

#[track_caller]
fn assert_says(said: &str, wanted: &str) {
    assert!(said.contains(wanted), "no {wanted:?} in:\n{said}");
}

#[test]
fn what_could_never_work_is_refused_with_its_remedy() {
    let node = Node::start();
    node.import("username,password\nsvc,a long password\n");
    let secret = node.directory().write_file("nps.secret", "a long secret").display().to_string();
    let nps = ["--server", "127.0.0.1:1", "--secret-file", &secret];
    node.cli(&[&["directory", "add", "radius", "nps"], &nps[..]].concat()).done();
    for (flags, reason) in [
        (["--first-factor", "nps"], "is not an LDAP directory"),
        (["--first-factor", "none"], "exactly one primary authentication source"),
        (["--lookup-account", "nobody"], "user nobody not found"),
        (["--number-matching", "yes"], "do not support number matching"),
        (["--passcode-input", "challenge"], "cannot prompt for a passcode"),
        (["--trusted-network", "192.0.2.0/24"], "trusted networks are not supported"),
        (["--remember-scope", "address"], r#"remembered sign-ins to "client" or "user""#),
        (["--second-factor", "passkey"], "not supported over LDAP"),
        (["--reply", "Class=staff"], "they apply only to RADIUS"),
        (["--burst", "5m"], "at most 60 seconds"),
    ] {
        assert_says(&add(&node, "wiki", &flags).refused(), reason);
    }

    let added = add(&node, "wiki", &["--lookup-account", "SVC", "--remember", "1h"]);
    let remedy = "LDAP is not enabled on any node; run: watchword settings set ldap.port 389";
    assert_says(&added.stderr, remedy);
    assert_says(&added.done(), "uid=svc,ou=people,dc=watchword");
    assert_says(&add(&node, "git", &[]).refused(), "service account to that application");
    let client = shown(&node, "wiki");
    let values = ["first_factor", "timeout_ms", "remember_scope"].map(|name| client[name].clone());
    assert_eq!(values, [json!("local"), json!(120_000), json!("client")]);

    // This flag is also for RADIUS clients.
    node.cli(&["application", "edit", "wiki", "--address", "192.0.2.31"]).done();
    let client = shown(&node, "wiki");
    assert_eq!(client["known_by"], json!(["192.0.2.31/32"]));
    assert_eq!(client["ldap"]["lookup_accounts"], json!(["svc"]));
    let other = node.cli(&["application", "edit", "wiki", "--secret-file", &secret]).refused();
    assert_says(&other, "is of type ldap");

    node.cli(&["method", "add", "svc", "totp"]).done();
    assert_says(&node.cli(&["check"]).done(), "service account svc has an MFA method");
    node.cli(&["application", "edit", "wiki", "--lookup-account", ""]).done();
    assert_eq!(shown(&node, "wiki")["ldap"]["lookup_accounts"], json!([]));
}

#[test]
#[ignore = "slow"]
fn an_application_is_added_in_front_of_a_directory_and_its_binds_are_tested() {
    let certificates = Certificates::new();
    let mut slapd = Slapd::start(&certificates, &["alice", "svc"]);
    let [plain, tls] = [free_port(), free_port()];
    let node = Directory::initialised().with_ldap(&certificates, plain, tls).serve();
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    let secret = node.directory().write_file("reader.secret", READER.1).display().to_string();
    let authority = certificates.authority();
    let add_directory = |name: &str, server: &str| {
        let search = ["--base", "dc=example,dc=org", "--filter", "(uid={user})"];
        let account = ["--account", READER.0, "--account-password-file", &secret];
        let add = ["directory", "add", "ldap", name, "--server", server, "--ca-file", &authority];
        node.cli(&[&add[..], &search, &account].concat())
    };
    let front = format!("ldaps://{tls}");
    assert_says(&add_directory("corp", &front).refused(), "is Watchword node 1");
    add_directory("corp", &slapd.ldaps).done();
    let edit = node.cli(&["directory", "edit", "ldap", "corp", "--server", &front]);
    assert_says(&edit.refused(), "is Watchword node 1");
    assert_says(&node.cli(&["status"]).done(), &front);

    let typo = add(&node, "wiki", &["--lookup-account", "scv"]).refused();
    assert_says(&typo, "account scv was not found or is not unique in directory corp");
    assert_says(&node.cli(&["directory", "accounts", "corp", "sv"]).done(), "people/svc");
    let added = add(&node, "wiki", &[]);
    assert!(!added.stderr.contains("unencrypted"), "{}", added.stderr);
    assert_says(&added.done(), &front);

    let mut stranger = Command::new("ldapwhoami");
    stranger.args(["-x", "-H", &format!("ldap://{plain}"), "-D", READER.0, "-w", READER.1]);
    assert_eq!(run(&mut stranger, "").status, Some(50));
    let warning = "LDAP requests from 127.0.0.1 were recently rejected";
    assert_says(&node.cli(&["application", "show", "wiki"]).stderr, warning);
    let edited = node.cli(&["application", "edit", "wiki", "--address", "127.0.0.1"]);
    assert_eq!(edited.stderr, "", "{edited}");

    let [alice, svc] = ["alice", "svc"].map(|it| format!("uid={it},ou=people,dc=example,dc=org"));
    let test = |dn: &str, typed: String| {
        node.cli_with(&["test", dn, "--application", "wiki"], &format!("{typed}\n"))
    };
    assert_says(&test(&svc, Slapd::password("svc")).stderr, "add it as a service account");
    node.cli(&[
        "application",
        "edit",
        "wiki",
        "--lookup-account",
        "svc",
        "--lookup-account",
        READER.0,
    ])
    .done();
    assert_eq!(shown(&node, "wiki")["ldap"]["lookup_accounts"], json!([svc, READER.0]));
    assert_says(&test(&svc, Slapd::password("svc")).done(), "bound as service account");
    let password = Slapd::password("alice");
    assert_says(&test(&alice, password.clone()).stderr, "append a comma and the passcode");
    let typed = format!("{password},{}", KEY.passcode(0));
    assert_says(&test(&alice, typed).done(), &format!("ACCEPT: bound as {alice}"));

    // The application's account is deleted, and created again.
    let warnings = || node.cli(&["application", "show", "wiki"]).stderr;
    assert_eq!(warnings(), "");
    slapd.admin.delete(&svc);
    let gone = "for application wiki was not found in directory corp; if it was renamed";
    assert_says(&warnings(), &format!("{svc} {gone}"));
    slapd.admin.apply(&Slapd::person("svc", ""));
    assert_says(&warnings(), "remove the service account and add it again");
    node.cli(&["application", "edit", "wiki", "--lookup-account", ""]).done();
    node.cli(&["application", "edit", "wiki", "--lookup-account", &svc]).done();
    assert_eq!(warnings(), "");
    assert_says(&test(&svc, Slapd::password("svc")).done(), "bound as service account");

    let moved = node.cli(&["application", "edit", "wiki", "--first-factor", "local"]).refused();
    assert_says(&moved, "replace them when you change the source");
    add_directory("other", &slapd.ldaps).done();
    assert_says(&add(&node, "git", &[]).refused(), r#"(corp, other) or "local""#);
    slapd.kill();
    node.cli(&["application", "edit", "wiki", "--lookup-account", &svc]).done();
    let down = node.cli(&["application", "edit", "wiki", "--lookup-account", "alice"]).refused();
    assert_says(&down, "cannot look up service account alice");

    // The application moves to Watchword's own users, and reads their groups page by page.
    node.import("username,password,groups\nreader,a long password,staff\nbob,,staff\n");
    let local = ["--first-factor", "local", "--lookup-account", "reader"];
    node.cli(&[&["application", "edit", "wiki"], &local[..]].concat()).done();
    let tools = LdapTools {
        url: format!("ldap://{plain}"),
        account: "cn=reader,ou=people,dc=watchword".to_owned(),
        password: "a long password".to_owned(),
    };
    let filter = "(|(memberOf=CN=Staff, ou=groups, dc=watchword)(memberUid=bob))";
    let found = tools.search(&["-b", "dc=watchword", "-E", "pr=1/noprompt", filter]);
    assert_eq!(found.matches("dn: ").count(), 3, "{found}");
    assert_says(&found, "member: uid=bob,ou=people,dc=watchword");
}
