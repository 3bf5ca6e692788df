//! `user import`: many users at once.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::thread;

use crate::harness::{Directory, KEY, Node, Outcome, Process};

#[test]
fn good_rows_are_added_and_bad_ones_named_by_their_line() {
    let node = Node::start();
    let key = KEY.0;
    let other = KEY.of("gus").0;
    let csv = format!(
        "username,full_name,groups,totp_key,hotp_key,digits,disabled,password_hash\n\
         ann,\"Ann, the first\",vpn; staff,{key},,8,,\n\
         ,Nobody,,,,,,\n\
         bob,Bob,,,,,maybe,\n\
         cleo,Cleo,,{key},{key},,,\n\
         dan,Dan,,short,,,,\n\
         ANN,Ann again,,,,,,\n\
         eve,\"Eve\nof two lines\",,,,,,\n\
         fay,Fay,,,{key},9,,\n\
         gus,Gus,,,{other},,yes,\n\
         hal,Hal\n\
         ivy,Ivy,,,,,,$2b$12$abcdefghijklmnopqrstuv\n\
         joy,Joy,,,,,,\n"
    );
    let said = node.cli_with(&["user", "import", "-"], &csv);
    assert_eq!(said.status, Some(1), "{said}");
    // Ann is in the file twice, and the names in two lines cannot be stored.
    assert_eq!(said.stdout, "3 added, 0 already present, 9 rejected", "{said}");
    let lines: Vec<_> = said.stderr.lines().collect();
    for (line, reason) in [
        (3, "the username is empty"),
        (4, "disabled must be yes or no, not \"maybe\""),
        (5, "specify either totp_key or hotp_key, not both"),
        (6, "the key is neither base32 nor hexadecimal"),
        (7, "user \"ann\" already appears on line 2"),
        (8, ""),
        (10, "the passcode length must be 6, 7 or 8 digits"),
        (12, "expected 8 fields, found 2"),
        (13, "the password hash is not an argon2id hash"),
    ] {
        let line = format!("line {line}: {reason}");
        assert!(lines.iter().any(|said| said.starts_with(&line)), "{line}\n{said}");
    }
    assert_eq!(lines.last(), Some(&"watchword: 9 rows were rejected"));
    assert_eq!(lines.len(), 10, "{said}");
    let ann = node.user("ann");
    assert_eq!(ann["full_name"], "Ann, the first");
    assert_eq!(ann["groups"], serde_json::json!(["staff", "vpn"]));
    assert_eq!(
        (&ann["devices"][0]["kind"], &ann["devices"][0]["digits"]),
        (&serde_json::json!("totp"), &serde_json::json!(8))
    );
    assert_eq!(node.user("gus")["state"], "disabled");
}

#[test]
fn an_import_that_is_run_again_changes_nothing() {
    let node = Node::start();
    let csv = format!("username,password,hotp_key\njo,correct horse,{}\nmo,,\n", KEY.0);
    node.import(&csv);
    let before = node.cli(&["user", "list", "--format", "json"]).json();
    let said = node.cli_with(&["user", "import", "-"], &csv).done();
    assert_eq!(said, "0 added, 2 already present, 0 rejected");
    assert_eq!(node.cli(&["user", "list", "--format", "json"]).json(), before);
}

#[test]
#[ignore = "slow"]
fn who_is_there_already_with_other_data_is_named_and_not_changed() {
    let node = Node::start();
    node.import("username,groups,phone,disabled\nann,vpn,,no\nbob,vpn;staff,+49 171 2345678,no\n");
    let before = node.cli(&["user", "list", "--format", "json"]).json();
    let corrected =
        "username,groups,phone,disabled\nann,vpn,,no\nbob,staff,+49 171 2345679,yes\ncid,,,no\n";
    for (option, verb) in [(&["--dry-run"][..], "would be added"), (&[], "added")] {
        let said = node.cli_with(&[&["user", "import", "-"], option].concat(), corrected);
        assert_eq!(said.status, Some(0), "{said}");
        let sum = format!("1 {verb}, 2 already present (1 with different data), 0 rejected");
        assert_eq!(said.stdout, sum, "{said}");
        let differences = "line 3: user already exists with different data: \
                           groups: \"staff;vpn\" (file: \"staff\"); \
                           enabled (file: disabled); missing phone number +491712345679";
        assert_eq!(said.stderr, differences, "{said}");
    }
    node.cli(&["user", "delete", "--yes", "cid"]).done();
    assert_eq!(node.cli(&["user", "list", "--format", "json"]).json(), before);
}

#[test]
fn a_dry_run_checks_every_row_and_changes_nothing() {
    let node = Node::start();
    let said = node.cli_with(&["user", "import", "--dry-run", "-"], "username\njo\nmo\n").done();
    assert_eq!(said, "2 would be added, 0 already present, 0 rejected");
    let bad = "username,disabled\njo,maybe\nmo,no\n";
    let said = node.cli_with(&["user", "import", "--dry-run", "-"], bad);
    assert_eq!(said.status, Some(1));
    assert!(said.stderr.starts_with("line 2: "), "{said}");
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["users"], 0);
}

#[test]
fn a_file_that_is_none_of_ours_adds_nobody() {
    let node = Node::start();
    for (text, reason) in [
        ("", "the first line must be a header row that includes username"),
        ("full_name\nJo\n", "the first line must be a header row that includes username"),
        ("jo,Jo\nmo,Mo\n", "the first line must be a header row that includes username"),
        ("username,mail,mail\njo,a,b\n", "duplicate column \"mail\""),
    ] {
        let said = node.cli_with(&["user", "import", "-"], text).refused();
        assert!(said.contains(reason), "{said}");
    }
    node.cli(&["user", "import", "no-such-file.csv"]).refused();
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["users"], 0);
}

#[test]
fn a_file_of_an_old_spreadsheet_is_read_and_the_command_says_how() {
    let node = Node::start();
    let bytes = b"sep=;\r\nUser Name;Full Name;Office;\r\nmue;J\xf6rg M\xfcller;Berlin;\r\n";
    let file = node.directory().path("users.csv");
    std::fs::write(&file, bytes).expect("a file");
    let file = file.to_str().expect("UTF-8");
    let said = node.cli(&["user", "import", file]);
    assert_eq!(said.stdout, "1 added, 0 already present, 0 rejected");
    let notes = format!(
        "watchword: ignored columns: Office\nwatchword: {file} is not a Unicode file; using code page windows-1252"
    );
    assert_eq!(said.stderr.trim_end(), notes);
    assert_eq!(node.user("mue")["full_name"], "Jörg Müller");
    let again = ["user", "import", file, "--dry-run", "--encoding", "windows-1250"];
    assert!(node.cli(&again).stderr.contains("using code page windows-1250"));
    node.cli(&["user", "import", file, "--encoding", "runes"]).misused();
}

#[test]
fn more_bad_rows_than_anybody_reads_are_counted() {
    let node = Node::start();
    let csv = format!("username,disabled\n{}good,\n", "bad,maybe\n".repeat(150));
    let said = node.cli_with(&["user", "import", "-"], &csv);
    assert_eq!(said.stdout, "1 added, 0 already present, 150 rejected");
    assert_eq!(said.stderr.lines().count(), 102, "{said}");
}

#[test]
fn bad_rows_are_named_batch_by_batch_although_the_command_reads_ahead() {
    let node = Node::start();
    let mut csv = "username,disabled,hotp_key\nann,,short\n".to_owned();
    (0..999).for_each(|number| csv += &format!("{},,\n", name(number)));
    // The node refuses Ann, in the first batch. The command refuses Bob, in the second.
    csv += "bob,maybe,\n";
    let said = node.cli_with(&["user", "import", "-"], &csv);
    assert_eq!(said.stdout, "999 added, 0 already present, 2 rejected", "{said}");
    let places: Vec<_> = said.stderr.lines().filter_map(|line| line.split(':').next()).collect();
    assert_eq!(places[..2], ["line 2", "line 1002"], "{said}");
}

fn name(number: usize) -> String {
    format!("user{number:05}")
}

fn users_then_resume(node: &Node, file: &str, rows: usize) {
    let there = node.cli(&["status", "--format", "json"]).json()["users"].as_u64();
    let there = usize::try_from(there.expect("a number")).expect("fits");
    let said = node.cli(&["user", "import", file]).done();
    assert_eq!(said, format!("{} added, {there} already present, 0 rejected", rows - there));
}

#[test]
#[ignore = "slow"]
fn an_import_that_is_killed_at_either_end_is_resumed_and_all_are_there_once() {
    const ROWS: usize = 12_000;
    let node = Node::start();
    let mut csv = "username,full_name,hotp_key\n".to_owned();
    (0..ROWS).for_each(|number| {
        csv += &format!("{},N {number},{}\n", name(number), KEY.of(&name(number)).0)
    });
    let file = node.directory().write_file("users.csv", &csv);
    let file = file.to_str().expect("UTF-8");

    // First the command is killed while it waits for the rest of a batch.
    let mut command = node.spawn(&["user", "import", "-"]);
    let begun: usize = csv.split_inclusive('\n').take(3_500).map(str::len).sum();
    command.write(&csv[..begun]);
    node.wait_for_sample("watchword_users", 3_000);
    command.kill();

    // Then the node is killed while a batch is on its way.
    let mut command = node.spawn(&["user", "import", file]);
    node.wait_for_sample("watchword_users", 3_001);
    let directory = node.kill();
    failed_import(&mut command);
    let node = directory.serve();
    let there = node.sample("watchword_users");
    assert!(there > 3_000, "what was there before is there: {there}");

    users_then_resume(&node, file, ROWS);
    let users = node.cli(&["user", "list", "--format", "json"]).json();
    let users = users.as_array().expect("a list");
    let names: BTreeSet<_> = users.iter().map(|user| user["username"].as_str()).collect();
    assert_eq!((users.len(), names.len()), (ROWS, ROWS));
    let complete = |user: &serde_json::Value| user["devices"].as_array().map(Vec::len) == Some(1);
    assert!(users.iter().all(complete), "each user has come with the device of the row");
    users_then_resume(&node, file, ROWS);
}

#[test]
fn a_batch_whose_outcome_is_unknown_is_repeated_and_counted_truly() {
    let node = Node::start();
    node.import("username\nbob\n");
    let front = Directory::new();
    std::fs::create_dir_all(front.path("data")).expect("a folder");
    let listener = UnixListener::bind(front.path("data/admin.sock")).expect("a socket");
    let socket = node.directory().path("data/admin.sock");
    thread::spawn(move || lose_two_answers(&listener, &socket));

    let file = front.write_file("users.csv", "username\nann\nbob\ncleo\n").display().to_string();
    let said = front.cli(&["user", "import", &file]);
    assert_eq!(said.done(), "2 added, 1 already present, 0 rejected");
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["users"], 3);
}

/// Passes all requests on to the node at `socket`. Drops the first answer, and replaces the second
/// by that of a node whose proposal has timed out.
fn lose_two_answers(listener: &UnixListener, socket: &Path) {
    let body = r#"{"type":"unavailable","detail":"the outcome of the proposal is unknown"}"#;
    let unknown = format!(
        "HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    for replacement in [Some(""), Some(unknown.as_str()), None] {
        let (mut client, _) = listener.accept().expect("a connection");
        let mut node = UnixStream::connect(socket).expect("the node");
        let [mut from, mut to] = [&client, &node].map(|end| end.try_clone().expect("a clone"));
        thread::spawn(move || io::copy(&mut from, &mut to));
        match replacement {
            Some(answer) => {
                node.read_exact(&mut [0]).expect("the node answers");
                client.write_all(answer.as_bytes()).expect("written");
                client.shutdown(std::net::Shutdown::Both).expect("closed");
            }
            None => drop(io::copy(&mut node, &mut client)),
        }
    }
}

#[test]
fn a_repeated_batch_gets_its_first_answer() {
    let node = Node::start();
    let key = "0123456789abcdef0123456789abcdef";
    let import = |what, rows: &str| {
        let file = node.directory().write_file("rows.csv", rows).display().to_string();
        node.cli(&[what, "import", &file, "--request", key]).done()
    };
    node.import("username\nbob\n");
    let users = "username\nann\nbob\ncleo\n";
    assert_eq!(import("user", users), "2 added, 1 already present, 0 rejected");
    node.cli(&["user", "delete", "bob"]).done();
    assert_eq!(import("user", users), "2 added, 1 already present, 0 rejected");
    node.cli(&["user", "show", "bob"]).refused();

    let tokens = format!("serial,hotp_key\n1,{}\n2,{}\n", KEY.0, KEY.of("2").0);
    for _ in 0..2 {
        assert_eq!(import("method", &tokens), "2 added, 0 already present, 0 rejected");
    }
    assert_eq!(node.cli(&["method", "stock", "--format", "json"]).json()["total"], 2);
}

fn failed_import(command: &mut Process) {
    let failed = Outcome::of("user import", command);
    failed.refused();
}

#[test]
fn example_files_of_the_manual_import() {
    let node = Node::start();
    let examples = crate::manual::examples("csv");
    assert!(!examples.is_empty());
    for example in examples {
        node.cli_with(&["user", "import", "-", "--dry-run"], &example).done();
    }
}
