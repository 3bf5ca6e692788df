//! `attempts` and `test`: look at decisions, and try a login.

use serde_json::Value;
use watchword_radius::attribute::AttributeType;
use watchword_radius::packet::Code;

use crate::harness::{KEY, Nas, Node, Outcome, Question, code_of, node_for_passcodes};

#[test]
fn an_attempt_is_recorded_with_who_where_and_why() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let station = AttributeType::CALLING_STATION_ID;
    let login = Question::login("CORP\\Alice", &KEY.passcode(0)).with(station, b"198.51.100.7");
    assert_eq!(code_of(&mut nas, &login), Code::AccessAccept);
    // If a client does not say where its user is, the record has the client's own address.
    assert_eq!(nas.login("alice", &KEY.wrong_passcode(1)), Code::AccessReject);
    let attempts = node.cli(&["sign-ins", "--format", "json"]).json();
    let device = node.user("alice")["devices"][0]["id"].clone();
    let device = device.as_str().expect("text");
    for (number, username, remote, accepted, reason) in [
        (0, "CORP\\Alice", "198.51.100.7", true, format!("passcode of {device}")),
        (1, "alice", "127.0.0.1", false, "wrong passcode".to_owned()),
    ] {
        let attempt = &attempts[number];
        assert_eq!(attempt["number"], number);
        assert_eq!(attempt["username"], username);
        assert_eq!(attempt["remote"], remote);
        assert_eq!(attempt["client"], "vpn");
        assert_eq!(attempt["accepted"], accepted);
        assert_eq!(attempt["reason"], reason);
        assert!(attempt["time"].as_str().is_some_and(|time| time.ends_with('Z')));
    }
    let table = node.cli(&["sign-ins"]).done();
    assert!(table.contains("198.51.100.7") && table.contains("Denied"), "{table}");
}

#[test]
fn the_record_can_be_narrowed_to_a_user_and_to_the_latest() {
    let node = node_for_passcodes();
    node.import("username\nbob\n");
    let mut nas = Nas::new(&node);
    for user in ["alice", "bob", "alice", "nobody"] {
        nas.login(user, "000000");
    }
    let numbers = |arguments: &[&str]| {
        let listing = [&["sign-ins", "--format", "json"], arguments].concat();
        let attempts = node.cli(&listing).json();
        let attempts = attempts.as_array().expect("a list").iter();
        attempts.map(|attempt| attempt["number"].as_u64().expect("a number")).collect::<Vec<_>>()
    };
    assert_eq!(numbers(&[]), [0, 1, 2, 3]);
    assert_eq!(numbers(&["--limit", "2"]), [2, 3]);
    assert_eq!(numbers(&["--user", "ALICE"]), [0, 2]);
    assert_eq!(numbers(&["--user", "alice", "--limit", "1"]), [2]);
    assert_eq!(numbers(&["--since", "1h", "--refused"]), [0, 1, 2, 3]);
    assert_eq!(numbers(&["--since", "1ms"]), [0; 0]);
    assert_eq!(numbers(&["--accepted"]), [0; 0]);
    // There is no such user, but somebody has tried this name. Nobody has ever tried the other one.
    assert_eq!(numbers(&["--user", "nobody"]), [3]);
    let misspelt = node.cli(&["sign-ins", "--user", "nobdoy"]).refused();
    assert!(misspelt.contains("user \"nobdoy\" not found"), "{misspelt}");
    node.cli(&["user", "block", "alice", "--reason", "phone lost"]).done();
    node.cli(&["user", "delete", "alice"]).done();
    assert_eq!(numbers(&["--user", "alice"]), [0, 2]);
    let history = node.cli(&["user", "history", "alice"]).done();
    assert!(history.contains("phone lost"), "{history}");
}

#[test]
fn one_command_shows_who_signed_in_at_a_gateway_up_to_a_time() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    for (step, name) in [(0, "core-sw-17"), (1, "=core-sw-1")] {
        let login = Question::login("alice", &KEY.passcode(step))
            .with(AttributeType::NAS_IDENTIFIER, name.as_bytes());
        assert_eq!(code_of(&mut nas, &login), Code::AccessAccept);
    }
    let attempts = node.cli(&["sign-ins", "--format", "json"]).json();
    let time = attempts[0]["time"].as_str().expect("a time");
    let until = |time| node.cli(&["sign-ins", "--gateway", "core-sw-17", "--until", time]).done();
    let table = until(time);
    assert!(table.contains("core-sw-17 (127.0.0.1)") && !table.contains("=core"), "{table}");
    assert!(!until("2020-01-04 02:10").contains("alice"));
    let file = node.cli(&["sign-ins", "--gateway", "127.0.0.1", "--since", time, "--csv"]).done();
    assert!(file.contains(",core-sw-17,127.0.0.1,") && file.contains(",'=core-sw-1,"), "{file}");
    let reversed = node.cli(&["sign-ins", "--since", "1h", "--until", "2h"]).refused();
    assert!(reversed.contains("--since must be earlier than --until"), "{reversed}");
}

#[test]
fn the_history_of_users_goes_on_as_it_happens() {
    let node = node_for_passcodes();
    node.cli(&["user", "block", "alice", "--reason", "phone lost"]).done();
    let history = node.spawn(&["user", "history", "alice", "--follow"]);
    history.wait_for_output("the block", |line| line.contains("phone lost").then_some(()));
    node.cli(&["user", "edit", "alice", "--mail", "alice@example.org"]).done();
    node.cli(&["user", "unblock", "alice", "--reason", "found"]).done();
    let unblocked = |line: &str| {
        (line.contains("alice  unblocked by local uid") && line.ends_with(": found")).then_some(())
    };
    history.wait_for_output("that she is unblocked", unblocked);
    assert_eq!(history.output().lines().count(), 2, "her mail address is no event");
}

#[test]
fn the_record_goes_into_a_spreadsheet_where_nothing_in_it_is_a_formula() {
    let node = node_for_passcodes();
    Nas::new(&node).login("=1+1", "000000");
    let report = node.cli(&["sign-ins", "--since", "1h", "--csv"]).done();
    let lines: Vec<_> = report.lines().collect();
    assert!(lines[0].starts_with("number,time,username,client,"), "{report}");
    assert!(lines.len() == 2 && lines[1].contains(",'=1+1,vpn,"), "{report}");
    // The file for Excel is UTF-16, of which the harness reads the two bytes of each letter.
    let report = node.cli(&["sign-ins", "--excel"]).done().replace('\0', "");
    assert!(report.starts_with("\u{fffd}\u{fffd}number\ttime (UTC)\tusername\t"), "{report}");
    assert!(report.contains("\t'=1+1\tvpn\t"), "{report}");
    node.import("username\n=evil\n");
    node.cli(&["admin", "add", "=evil", "--role", "helpdesk"]).done();
    node.cli(&["user", "block", "alice", "--reason", "@1700000000000", "--as", "=evil"]).done();
    for command in [&["audit", "--action", "user.block"][..], &["user", "history"]] {
        let report = node.cli(&[command, &["--csv"]].concat()).done();
        assert!(report.contains(",'=evil") && report.contains("@1700000000000"), "{report}");
    }
    // Each file has one audit record, and a table has none.
    node.cli(&["sign-ins"]).done();
    node.cli(&["user", "list"]).done();
    for command in [
        &["user", "history", "--format", "json"][..],
        &["user", "list"],
        &["user", "deleted", "--format", "json"],
        // These print no personal data, although the second reads the administrators.
        &["application", "list"],
        &["admin", "remove", "=evil"],
    ] {
        let file = std::fs::File::create(node.directory().write_file("saved", "")).expect("a file");
        let status = node.directory().command(command).stdout(file).status().expect("it runs");
        assert!(status.success(), "{command:?}");
    }
    let exports = node.cli(&["audit", "--action", "export", "--format", "json"]).json();
    let about = exports.as_array().expect("a list").iter().map(|record| &record["about"]);
    let as_csv = ["sign-in log", "sign-in log", "audit log", "user history"];
    let expected = [&as_csv[..], &["user history", "user list", "deleted users"]].concat();
    assert_eq!(about.collect::<Vec<_>>(), expected, "{exports}");
}

#[test]
fn following_prints_each_attempt_as_it_happens() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    nas.login("alice", &KEY.passcode(0));
    let everyone = node.spawn(&["sign-ins", "--follow", "--format", "json"]);
    let text = node.spawn(&["sign-ins", "--follow", "--user", "alice"]);
    let number = |line: &str, wanted: u64| {
        let attempt: Value = serde_json::from_str(line).ok()?;
        (attempt["number"] == wanted).then_some(attempt)
    };
    // The earlier attempts come first. Then the command waits for new ones.
    everyone.wait_for_output("the first attempt", |line| number(line, 0));
    text.wait_for_output("the first attempt", |line| line.contains("Allowed").then_some(()));
    nas.login("nobody", "000000");
    let unknown = everyone.wait_for_output("the second attempt", |line| number(line, 1));
    assert_eq!(unknown["reason"], "unknown user");
    nas.login("alice", &KEY.wrong_passcode(1));
    everyone.wait_for_output("the third attempt", |line| number(line, 2));
    text.wait_for_output("alice's second attempt", |line| {
        line.contains("Denied: Incorrect passcode").then_some(())
    });
    assert_eq!(everyone.output().lines().count(), 3);
    assert_eq!(text.output().lines().count(), 2, "of alice only");
    // When the node stops, the command that follows it says so and ends.
    let mut everyone = everyone;
    drop(node.stop());
    let ended = Outcome::of("sign-ins --follow", &mut everyone);
    ended.refused();
}

fn test_node() -> Node {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    node
}

#[test]
fn the_test_command_goes_through_a_login_step_by_step() {
    let node = test_node();
    let answers = format!("correct horse\n{}\n", KEY.passcode(0));
    let said = node.cli_with(&["test", "jo"], &answers).done();
    for step in [
        "user jo found",
        "primary authentication: the password (as entered) is correct",
        "challenge sent to the user",
        "the request is a response to a challenge",
        "second factor: the passcode is correct",
    ] {
        assert!(said.contains(step), "{step}\n{said}");
    }
    assert_eq!(said.lines().last(), Some("ACCEPT: sign-in 0"));
    // The test was a real login, so its passcode is used up.
    let said = node.cli_with(&["test", "jo"], &answers);
    assert_eq!(said.refused(), "watchword: REJECT: passcode used already (sign-in 1)");
    let typed = format!("correct horse,{}\n", KEY.passcode(1));
    node.cli_with(&["test", "jo"], &typed).done();
    let attempts = node.cli(&["sign-ins", "--format", "json"]).json();
    assert_eq!(attempts[0]["client"], "console");
}

#[test]
fn the_test_command_applies_the_policy_of_a_client_and_says_why_it_refuses() {
    let node = test_node();
    let passcode = format!("{}\n", KEY.passcode(0));
    node.cli_with(&["test", "jo", "--application", "vpn"], &passcode).done();
    for (arguments, input, reason) in [
        (&["test", "jo"][..], "wrong\n", "REJECT: wrong password"),
        (&["test", "nobody"], "x\n", "REJECT: unknown user"),
        (&["test", "jo", "--application", "none"], "x\n", "application \"none\" not found"),
        (&["test", "jo"], "", "standard input ended before the sign-in was complete"),
        (
            &["test", "jo"],
            "correct horse\n",
            "standard input ended before the sign-in was complete",
        ),
    ] {
        let said = node.cli_with(arguments, input).refused();
        assert!(said.contains(reason), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn lists_that_are_longer_than_a_page_are_whole() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    for _ in 0..11 {
        nas.ask_all(&vec![Question::login("stranger", "000000"); 100]);
    }
    for (choice, first) in
        [(["--limit", "1050"], 50), (["--limit", "5000"], 0), (["--since", "1h"], 0)]
    {
        let attempts = node.cli(&[&["sign-ins", "--format", "json"][..], &choice].concat()).json();
        let numbers = attempts.as_array().expect("a list").iter().map(|one| one["number"].as_u64());
        assert!(numbers.eq((first..1_100).map(Some)), "{choice:?}");
    }
}
