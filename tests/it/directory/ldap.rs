//! Directories: OpenLDAP checks the passwords; other servers hang, lie or disappear.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::thread;
use std::time::Duration;

use serde_json::json;
use watchword_radius::packet::Code;

use crate::harness::{Certificates, KEY, Nas, Node, PEOPLE, Question, READER, SECRET, Slapd, run};

/// How long a test waits to be sure that no answer comes.
const SILENCE: Duration = Duration::from_millis(1_500);

/// A node that knows only the tokens of its users.
fn node(people: &[&str]) -> Node {
    let node = Node::start();
    let rows: String = people.iter().map(|name| format!("{name},{}\n", KEY.of(name).0)).collect();
    node.import(&format!("username,hotp_key\n{rows}"));
    node
}

/// Adds directory `corp`, and a client that asks it.
fn ask_directory(node: &Node, arguments: &[&str]) {
    node.cli(&[&["directory", "add", "ldap", "corp", "--timeout", "1s"], arguments].concat())
        .done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "corp"]);
}

/// Adds the directory with a search, and a search account as this server names it.
fn ask_by_search(node: &Node, server: &[&str], certificates: &Certificates) {
    let secret = node.directory().write_file("reader.secret", READER.1).display().to_string();
    let search = [
        "--base",
        "dc=example,dc=org",
        "--filter",
        "(uid={user})",
        "--account",
        READER.0,
        "--account-password-file",
        &secret,
        "--ca-file",
        &certificates.authority(),
    ];
    ask_directory(node, &[server, &search].concat());
}

fn typed(name: &str, counter: u64) -> String {
    format!("{},{}", Slapd::password(name), KEY.of(name).passcode(counter))
}

#[test]
fn a_password_is_what_the_directory_takes_and_the_passcode_is_asked_for_as_ever() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice", "bob"]);
    for server in [&slapd.ldap, &slapd.ldaps] {
        let node = node(&["alice", "carol"]);
        ask_by_search(&node, &["--server", server], &certificates);
        let mut nas = Nas::new(&node);
        assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept, "{server}");
        let asked = nas.ask(&Question::login("ALICE@example.org", &Slapd::password("alice")));
        assert_eq!(asked.code, Code::AccessChallenge);
        let answer = Question::login("alice", &KEY.passcode(1)).answering(&asked);
        assert_eq!(nas.ask(&answer).code, Code::AccessAccept);
        assert_eq!(nas.login("alice", "another password"), Code::AccessReject);
        assert_eq!(node.last_reason(), "wrong password");
        // An empty text is no password: with it, the directory would accept anybody.
        assert_eq!(nas.login("alice", ""), Code::AccessReject);
        assert_eq!(nas.login("alice", &format!(",{}", KEY.passcode(2))), Code::AccessReject);
        // A user who is known only to the node, or only to the directory, is refused.
        assert_eq!(nas.login("bob", &typed("bob", 0)), Code::AccessReject);
        assert_eq!(node.last_reason(), "unknown user");
        assert_eq!(nas.login("carol", &typed("carol", 0)), Code::AccessReject);
        assert_eq!(node.last_reason(), "user has no password");
    }
}

#[test]
fn the_first_part_of_an_alias_is_not_asked_for_as_an_account_name() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["lberg", "lisa.berg", "lisa"]);
    let node = node(&["lberg"]);
    node.cli(&["user", "alias", "add", "lberg", "lisa.berg@example.org", "lisa"]).done();
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    let mut nas = Nas::new(&node);
    let mut answer =
        |name, account| nas.ask(&Question::login(name, &Slapd::password(account))).code;
    for filter in ["(uid={user})", "(|(uid={user})(mail={user}@example.org))"] {
        node.cli(&["directory", "edit", "ldap", "corp", "--filter", filter]).done();
        assert_eq!(answer("lisa.berg@example.org", "lisa.berg"), Code::AccessReject, "{filter}");
        assert_eq!(answer("lisa.berg@example.org", "lberg"), Code::AccessChallenge, "{filter}");
        // An alias without a domain is an account name.
        assert_eq!(answer("lisa", "lisa"), Code::AccessChallenge, "{filter}");
    }
}

#[test]
fn users_may_bind_by_a_template_and_servers_be_known_by_their_fingerprint() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    let template = "uid={user},ou=people,dc=example,dc=org";
    let pinned = ["--server", &slapd.ldaps, "--fingerprint", &certificates.fingerprint];
    ask_directory(&node, &[&pinned[..], &["--template", template]].concat());
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept);
    // One digit of the digest is wrong now. The node sends no passwords to this server any more,
    // and refuses nobody.
    let other = certificates.fingerprint.replace(&certificates.fingerprint[..1], "_");
    let digit = if certificates.fingerprint.starts_with('0') { "1" } else { "0" };
    let other = other.replacen('_', digit, 1).replace('_', &certificates.fingerprint[..1]);
    node.cli(&["directory", "edit", "ldap", "corp", "--fingerprint", &other]).done();
    let sent = nas.sealed(&Question::login("alice", &typed("alice", 1)));
    nas.send(&sent.bytes);
    assert_eq!(nas.receive_any(SILENCE), None, "a server that may be anybody's");
}

#[test]
fn a_name_stays_a_name_in_filters_and_distinguished_names() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let names = ["*", "alice)(uid=*", "alice*", "alice,ou=people", "alice)(objectClass=*)"];
    let node = node(&["alice"]);
    node.import(&names.iter().fold("username,hotp_key\n".to_owned(), |rows, name| {
        format!("{rows}\"{name}\",{}\n", KEY.of(name).0)
    }));
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    let mut nas = Nas::new(&node);
    for name in names {
        let typed = format!("{},{}", Slapd::password("alice"), KEY.of(name).passcode(0));
        assert_eq!(nas.login(name, &typed), Code::AccessReject, "{name}");
        assert_eq!(node.last_reason(), "user has no password", "{name}");
    }
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept);
    let log = slapd.log();
    assert!(log.contains("(uid=\\2A)") || log.contains("(uid=\\2a)"), "{log}");
}

#[test]
fn the_next_server_is_asked_when_one_goes_away() {
    let certificates = Certificates::new();
    let mut first = Slapd::start(&certificates, &["alice"]);
    let second = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    let servers = ["--server", &first.ldaps, "--server", &second.ldap];
    ask_by_search(&node, &servers, &certificates);
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept);
    assert!(!second.log().contains("BIND dn=\"uid=alice"), "the preferred one is asked");
    first.kill();
    for counter in 1..4 {
        assert_eq!(nas.login("alice", &typed("alice", counter)), Code::AccessAccept);
    }
    assert!(second.log().contains("BIND dn=\"uid=alice"));
    drop(second);
    let sent = nas.sealed(&Question::login("alice", &typed("alice", 4)));
    nas.send(&sent.bytes);
    assert_eq!(nas.receive_any(SILENCE), None, "nobody says that the password is wrong");
}

#[test]
fn a_directory_sees_no_more_wrong_passwords_than_the_limit() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    node.cli(&["settings", "set", "lockout.password_failures", "3"]).done();
    let mut nas = Nas::new(&node);
    let guesses: Vec<_> =
        (0..40).map(|number| Question::login("alice", &format!("guess {number}"))).collect();
    let answers = nas.ask_all(&guesses);
    assert!(answers.iter().all(|answer| answer.code == Code::AccessReject));
    let log = slapd.log();
    let refused =
        log.lines().filter(|line| line.contains("RESULT") && line.contains("err=49")).count();
    assert_eq!(refused, 3, "{log}");
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessReject);
    assert_eq!(node.last_reason(), "locked after failed passwords");
}

#[test]
fn a_directory_sees_the_same_wrong_password_once() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    let mut nas = Nas::new(&node);
    for _ in 0..12 {
        assert_eq!(nas.login("alice", "the old one"), Code::AccessReject);
    }
    let log = slapd.log();
    assert_eq!(log.lines().filter(|line| line.contains("err=49")).count(), 1, "{log}");
    assert_eq!(node.user("alice")["password_failures"], 1);
    assert_eq!(nas.login("alice", &typed("alice", 0)), Code::AccessAccept);
}

#[test]
fn a_directory_that_hangs_or_lies_holds_up_nobody_else() {
    let node = node(&["alice"]);
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    // The answer on each connection. The last one is a message that is nested very deeply.
    let levels: u32 = 200_000;
    let nested = (0..levels).flat_map(|level| {
        let [_, high, middle, low] = (5 * (levels - level - 1)).to_be_bytes();
        [0x30, 0x83, high, middle, low]
    });
    let answers: Vec<Vec<u8>> = vec![
        Vec::new(),
        b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec(),
        vec![0x30, 0x84, 0x7f, 0xff, 0xff, 0xff],
        vec![0x30, 12, 2, 1, 1, 0x61, 7, 10, 1, 0, 4, 1, 0xff, 4, 0],
        vec![0x30, 5, 2, 1, 1, 0x61, 0],
        nested.collect(),
    ];
    let count = answers.len();
    thread::spawn(move || {
        let mut open = Vec::new();
        for (connection, answer) in listener.incoming().zip(answers.into_iter().cycle()) {
            let mut connection = connection.expect("a connection");
            let mut asked = [0; 512];
            _ = connection.read(&mut asked);
            _ = connection.write_all(&answer);
            // The connection stays open, but nothing more is sent.
            open.push(connection);
        }
    });
    let server = format!("ldap://{address}");
    ask_directory(
        &node,
        &["--server", &server, "--unprotected", "yes", "--template", "uid={user},dc=example"],
    );
    node.add_client("host", "127.0.0.2", &["--first-factor", "none"]);
    let mut host = Nas::at("127.0.0.2", node.radius, SECRET);
    for counter in 0..count {
        let test = ["directory", "test", "corp", "alice", "--format", "json"];
        let said = run(&mut node.directory().command(&test), "a password\n");
        assert_eq!(said.status, Some(1), "{said}");
        assert!(said.stdout.contains("\"accepted\": false"), "{said}");
        let mut nas = Nas::new(&node);
        let sent = nas.sealed(&Question::login("alice", "a password"));
        nas.send(&sent.bytes);
        // Other logins work in the meantime.
        let passcode = KEY.passcode(u64::try_from(counter).expect("few"));
        assert_eq!(host.login("alice", &passcode), Code::AccessAccept);
    }
    assert_eq!(node.attempts().len(), count, "nothing was decided about the password");
    assert!(!node.process().errors().contains("panicked"), "{}", node.process());
}

#[test]
fn everybody_whom_a_directory_would_find_is_listed_and_can_be_imported() {
    let certificates = Certificates::new();
    let names: Vec<String> = (0..1_201).map(|number| format!("person{number}")).collect();
    let people: Vec<&str> = names.iter().map(String::as_str).collect();
    let slapd = Slapd::start(&certificates, &people);
    let node = node(&[]);
    ask_by_search(&node, &["--server", &slapd.ldaps], &certificates);
    let entry = |name: &str| format!("uid={name},{PEOPLE}");
    slapd.admin.modify(&entry("person1"), "add", "pwdAccountLockedTime", "000001010000Z");
    slapd.admin.modify(&entry("person2"), "add", "pwdEndTime", "20900701000000Z");
    let listed = node.cli(&["directory", "users", "corp", "--format", "json"]).json();
    let first = &listed[0];
    assert_eq!((&first["username"], &first["full_name"]), (&json!("person0"), &json!("person0")));
    assert_eq!(first["id"].as_str().map(str::len), Some(36), "a UUID: {first}");
    let rows = node.cli(&["directory", "users", "corp", "--csv"]).done();
    let said = node.cli_with(&["user", "import", "-"], &rows).done();
    assert_eq!(said, "1201 added, 0 already present, 0 rejected");
    assert_eq!(node.user("person1200")["full_name"], "person1200");
    assert_eq!(node.user("person1")["state"], "disabled");
    assert!(rows.contains("person2,person2,,,no,2090-06-30"), "{rows}");
    let template = ["ldap", "other", "--server", &slapd.ldaps, "--template", "uid={user},dc=a"];
    node.cli(&[&["directory", "add"], &template[..]].concat()).done();
    let said = node.cli(&["directory", "users", "other"]).refused();
    assert!(said.contains("cannot list users"), "{said}");
}

#[test]
fn a_directory_is_added_tested_listed_changed_and_removed() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    ask_by_search(&node, &["--server", &slapd.ldap, "--server", &slapd.ldaps], &certificates);
    let test = |name: &str, password: &str| {
        let test = ["directory", "test", "corp", name, "--format", "json"];
        run(&mut node.directory().command(&test), &format!("{password}\n"))
    };
    let said = test("alice", &Slapd::password("alice")).json();
    assert_eq!(said.as_array().map(Vec::len), Some(2), "each server: {said}");
    assert!(said[0]["accepted"] == true && said[1]["accepted"] == true, "{said}");
    let wrong = test("alice", "another");
    assert_eq!(wrong.status, Some(1));
    assert!(wrong.stderr.contains("the password is incorrect"), "{wrong}");
    assert!(test("bob", "another").stderr.contains("the user was not found"));

    let listed = || node.cli(&["directory", "list", "--format", "json"]).json()[0].clone();
    let shown = listed();
    assert_eq!(shown["ldap"]["security"], json!(["starttls", "tls"]), "{shown}");
    assert_eq!(shown["ldap"]["trust"], "authorities", "{shown}");
    assert_eq!(shown["clients"], json!(["vpn"]), "{shown}");
    assert!(!shown.to_string().contains(READER.1), "{shown}");
    node.cli(&["directory", "edit", "ldap", "corp", "--rename", "people", "--timeout", "5s"])
        .done();
    assert_eq!((&listed()["name"], &listed()["timeout_ms"]), (&json!("people"), &json!(5_000)));
    let client = node.cli(&["application", "list", "--format", "json"]).json();
    assert_eq!(client[0]["first_factor"], "people");
    assert_eq!(Nas::new(&node).login("alice", &typed("alice", 0)), Code::AccessAccept);

    node.cli(&["directory", "remove", "people"]).refused();
    node.cli(&["application", "edit", "vpn", "--first-factor", "local,people"]).done();
    node.cli(&["directory", "remove", "people"]).refused();
    node.cli(&["application", "edit", "vpn", "--first-factor", "nobody"]).refused();
    node.cli(&["application", "edit", "vpn", "--first-factor", "local"]).done();
    assert_eq!(node.cli(&["directory", "remove", "people"]).done(), "directory people removed");
    for arguments in [
        &["--server", "http://a", "--template", "{user}"][..],
        &["--server", "ldaps://a", "--template", "alice"],
        &["--server", "ldaps://a", "--base", "dc=a", "--filter", "(uid=alice)"],
        &["--server", "ldaps://a", "--template", "{user}", "--fingerprint", "ab"],
        &["--template", "{user}"],
    ] {
        node.cli(&[&["directory", "add", "ldap", "corp"], arguments].concat()).refused();
    }
}

#[test]
fn check_compares_when_the_directory_locks_accounts_with_when_watchword_does() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    let warnings = || {
        let said = node.cli(&["check"]).done();
        let lines = said.lines().filter_map(|line| line.strip_prefix("WARNING "));
        lines.map(str::to_owned).collect::<Vec<_>>()
    };
    let said = warnings();
    assert_eq!(said.len(), 3, "{said:?}");
    for advice in said {
        assert!(advice.contains("corp "), "{advice}");
        // The command in the warning solves the problem.
        let (_, command) = advice.split_once("; run: watchword ").expect("a command");
        node.cli(&command.split(' ').collect::<Vec<_>>()).done();
    }
    assert_eq!(warnings(), [""; 0]);
    // There are warnings about clients, too.
    node.cli(&["settings", "set", "app.url", "https://mfa.example.org"]).done();
    let added = node.cli(&["application", "edit", "vpn", "--timeout", "20s"]);
    assert!(added.stderr.contains("warning: application vpn times out after 20 s"), "{added}");
    assert!(warnings().concat().contains("--timeout 70s"));
    added.done();
}

#[test]
fn the_console_asks_only_a_directory_that_knows_an_owner() {
    let certificates = Certificates::new();
    let slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice"]);
    node.import(&format!("username,password,hotp_key\nann,correct horse,{}\n", KEY.of("ann").0));
    node.cli(&["admin", "add", "ann", "--role", "owner"]).done();
    ask_by_search(&node, &["--server", &slapd.ldaps], &certificates);
    let switch = ["application", "edit", "console", "--first-factor", "corp"];
    let refused = node.cli(&switch).refused();
    assert!(refused.contains("ann was not found in any directory"), "{refused}");
    node.cli(&["admin", "add", "alice", "--role", "owner"]).done();
    node.cli(&switch).done();
    for change in [
        &["directory", "edit", "ldap", "corp", "--filter", "(mail={user})"][..],
        &["admin", "remove", "alice"],
    ] {
        let refused = node.cli(change).refused();
        assert!(refused.contains("would lock out all owners"), "{change:?}: {refused}");
    }
}

#[test]
fn effective_access_and_the_preview_look_users_up_and_say_unknown_during_an_outage() {
    let certificates = Certificates::new();
    let mut slapd = Slapd::start(&certificates, &["alice"]);
    let node = node(&["alice", "carol"]);
    ask_by_search(&node, &["--server", &slapd.ldap], &certificates);
    let rule = |user: &str| {
        let rows = node.cli(&["user", "access", user, "--format", "json"]).json();
        rows[0]["access"]["rule"].clone()
    };
    assert_eq!([rule("alice"), rule("carol")], ["all_users", "not_in_directory"]);

    node.cli(&["application", "edit", "vpn", "--first-factor", "none"]).done();
    let mut nas = Nas::new(&node);
    for user in ["alice", "carol"] {
        assert_eq!(nas.login(user, &KEY.of(user).passcode(0)), Code::AccessAccept);
    }
    let edit = ["application", "edit", "vpn", "--first-factor", "corp"];
    let preview = || node.cli(&[&edit[..], &["--preview", "--format", "json"]].concat()).json();
    let losing = &preview()["effects"][0];
    assert_eq!((&losing["count"], &losing["users"][0]["username"]), (&json!(1), &json!("carol")));

    slapd.kill();
    let effects = &preview()["effects"];
    assert_eq!((&effects[0]["count"], &effects[4]["count"]), (&json!(0), &json!(2)));
    node.cli(&edit).done();
    assert_eq!(rule("alice"), "account_unconfirmed");
}
