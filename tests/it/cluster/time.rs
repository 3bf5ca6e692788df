//! Things that expire, and wrong clocks. libfaketime sets the clocks of the nodes.

use std::process::Command;
use std::thread;
use std::time::UNIX_EPOCH;

use watchword_radius::packet::Code;

use crate::cluster::backup;
use crate::cluster::faults::login;
use crate::harness::{
    Directory, FAKETIME, KEY, Nas, Node, Question, code_of, get, node_for_passcodes, oathtool, run,
    with_alice,
};

/// The library for clocks that change while the node runs.
const FAKETIME_WITH_THREADS: &str = "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1";
/// The command for an administrator who finds that the clocks are right.
const ACCEPT: &str = "watchword clock --accept";

/// Starts the node with its clock ahead by `offset`, such as `+2h`.
fn later(directory: Directory, offset: &str) -> Node {
    directory.serve_by(|command| set_clock(command, offset))
}

/// Makes a command run with its clock ahead by `offset`, such as `+2h`.
pub(crate) fn set_clock<'c>(command: &'c mut Command, offset: &str) -> &'c mut Command {
    command
        .env("LD_PRELOAD", FAKETIME)
        .env("FAKETIME", offset)
        .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
        .env("FAKETIME_FORCE_MONOTONIC_FIX", "0")
}

#[test]
fn a_challenge_that_has_expired_is_refused() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    let challenge = Nas::new(&node).ask(&Question::login("jo", "correct horse"));
    let answer = Question::login("jo", &KEY.passcode(0)).answering(&challenge);
    let node = later(node.kill(), "+121s");
    let mut nas = Nas::new(&node);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessReject);
    assert_eq!(node.last_reason(), "challenge expired");
    let typed = format!("correct horse,{}", KEY.passcode(0));
    assert_eq!(nas.login("jo", &typed), Code::AccessAccept);
}

#[test]
fn a_lock_ends_after_its_minutes() {
    let node = node_for_passcodes();
    node.cli(&["settings", "set", "lockout.passcode_failures", "1"]).done();
    assert_eq!(Nas::new(&node).login("alice", &KEY.wrong_passcode(0)), Code::AccessReject);
    let node = later(node.kill(), "+14m");
    assert_eq!(Nas::new(&node).login("alice", &KEY.passcode(0)), Code::AccessReject);
    let node = later(node.kill(), "+16m");
    assert_eq!(node.user("alice")["state"], "enabled");
    assert_eq!(Nas::new(&node).login("alice", &KEY.passcode(0)), Code::AccessAccept);
}

#[test]
fn a_block_and_a_bypass_end_when_they_should() {
    let node = node_for_passcodes();
    node.import(&format!("username,hotp_key\nbob,{}\n", KEY.of("bob").0));
    node.cli(&["user", "block", "alice", "--reason", "x", "--seconds", "60"]).done();
    node.cli(&["user", "bypass", "bob", "--reason", "x", "--seconds", "60"]).done();
    let node = later(node.kill(), "+61s");
    assert_eq!(node.user("alice")["state"], "enabled");
    assert!(node.user("bob")["bypass_until"].is_null());
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &KEY.passcode(0)), Code::AccessAccept);
    assert_eq!(nas.login("bob", &KEY.of("bob").wrong_passcode(0)), Code::AccessReject);
}

#[test]
fn a_node_whose_clock_is_off_by_minutes_decides_nothing_and_says_why() {
    for offset in ["+5m", "-5m"] {
        let [first, second, third] = Node::three();
        first.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
        first.import(&format!("username,totp_key\njo,{}\n", KEY.0));
        let off = first.kill().start_by(|command| set_clock(command, offset));
        off.wait_for_status("it knows", |status| {
            let reason = status["not_ready"].as_str().unwrap_or_default();
            reason.contains("clock is 300 s") && status["leader"] != 1
        });
        let (status, text) = get(off.metrics, "/health/ready");
        assert!(status == 503 && text.contains("clock"), "{text}");
        let checked = off.cli(&["check"]);
        assert!(checked.stdout.contains("FAILED  ready: the node's clock"), "{checked}");
        let passcode = oathtool(&["--totp", "-b", KEY.0]);
        let mut nas = Nas::new(&off);
        let asked = nas.sealed(&Question::login("jo", &passcode));
        nas.send(&asked.bytes);
        let status = nas.sealed(&Question::status());
        nas.send(&status.bytes);
        off.wait_for_sample("watchword_radius_dropped_total{cause=\"undecided\"}", 1);
        off.wait_for_sample("watchword_radius_dropped_total{cause=\"not_ready\"}", 1);
        nas.assert_silence("the clock is wrong");
        for node in [&second, &third] {
            node.wait_for_status("it is ready", |status| status["ready"] == true);
        }
        assert_eq!(Nas::new(&second).login("jo", &passcode), Code::AccessAccept);
        // An administrator sees the wrong clock at every node.
        third.wait_for_members("the clock is off", |members| {
            let offset_ms = members[0]["clock_offset_ms"].as_i64().unwrap_or_default();
            (290_000..310_000).contains(&offset_ms.abs())
        });
    }
}

/// If a limit is too strict, it takes nodes out of service, and these could not undo the change.
#[test]
fn no_limit_is_set_that_the_clocks_do_not_keep() {
    let [first, second, _third] = Node::three();
    let first = first.kill().serve_by(|command| set_clock(command, "+5s"));
    second.wait_for_status("all are up", |status| status["failure_tolerance"] == 1);
    let set = |seconds| second.cli(&["settings", "set", "clock.error_seconds_max", seconds]);
    let refused = set("2").refused();
    assert!(refused.contains("the clock on node 1 differs"), "{refused}");
    set("8").done();
    assert_eq!(get(first.metrics, "/health/ready").0, 200);
}

/// Starts nodes whose clocks are wrong by these offsets. Does not wait until they are ready.
fn start_off(directories: [Directory; 3], offsets: [&str; 3]) -> [Node; 3] {
    let start = |(directory, offset): (Directory, &str)| {
        let file = directory.write_file("clock", offset);
        thread::spawn(move || {
            directory.start_by(|command| {
                command
                    .env("LD_PRELOAD", FAKETIME_WITH_THREADS)
                    .env("FAKETIME_TIMESTAMP_FILE", file)
                    .env("FAKETIME_NO_CACHE", "1")
                    .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
                    .env("FAKETIME_FORCE_MONOTONIC_FIX", "0")
            })
        })
    };
    // The nodes wait for one another, so they must start at the same time.
    let starting: Vec<_> = directories.into_iter().zip(offsets).map(start).collect();
    let nodes: Vec<_> = starting.into_iter().map(|node| node.join().expect("started")).collect();
    nodes.try_into().ok().expect("three")
}

/// Waits until a node says that it decides nothing because of its clock. Returns the message.
fn clock_problem(node: &Node) -> String {
    node.wait_for_status("it doubts its clock", |status| {
        status["not_ready"].as_str().is_some_and(|reason| reason.contains("clock"))
    });
    let (status, text) = get(node.metrics, "/health/ready");
    assert!(status == 503 && text.contains("clock"), "{text}");
    text.trim_end().to_owned()
}

#[test]
fn nodes_that_start_on_wrong_days_go_on_when_their_clocks_are_right() {
    let mut nodes = with_alice(Node::three()).map(Node::kill);
    let mut counter = 0..;
    for offsets in [["+40d"; 3], ["-40d"; 3], ["+40d", "-3d", "+2h"]] {
        let started = start_off(nodes, offsets);
        started.iter().for_each(|node| drop(clock_problem(node)));
        // The node decides no login, and writes no time into the log.
        let mut nas = Nas::new(&started[0]);
        let asked = nas.sealed(&Question::login("alice", &KEY.passcode(0)));
        nas.send(&asked.bytes);
        started[0].wait_for_sample("watchword_radius_dropped_total{cause=\"undecided\"}", 1);
        for node in &started {
            node.directory().write_file("clock", "+0");
        }
        for (node, counter) in started.iter().zip(&mut counter) {
            node.wait_for_status("it is ready", |status| status["ready"] == true);
            assert_eq!(login(node, counter), Code::AccessAccept);
        }
        nodes = started.map(Node::kill);
    }
}

#[test]
fn a_node_that_was_off_for_months_comes_back_when_an_administrator_says_so() {
    let node = node_for_passcodes();
    let node = node.kill().start_by(|command| set_clock(command, "+90d"));
    let problem = clock_problem(&node);
    assert!(problem.contains("90 days later") && problem.ends_with(ACCEPT), "{problem}");
    node.cli(&["clock", "--accept"]).done();
    let node = node.ready();
    assert_eq!(Nas::new(&node).login("alice", &KEY.passcode(0)), Code::AccessAccept);
    // After that, the log has the right time.
    let node = later(node.kill(), "+90d");
    assert_eq!(Nas::new(&node).login("alice", &KEY.passcode(1)), Code::AccessAccept);
}

#[test]
fn three_nodes_that_were_off_for_months_come_back_by_one_command() {
    let nodes = with_alice(Node::three()).map(Node::kill);
    let nodes = start_off(nodes, ["+90d"; 3]);
    for node in &nodes {
        assert!(clock_problem(node).ends_with(ACCEPT));
    }
    nodes[1].cli(&["clock", "--accept"]).done();
    for (counter, node) in (0..).zip(&nodes) {
        node.wait_for_status("it is ready", |status| status["ready"] == true);
        assert_eq!(login(node, counter), Code::AccessAccept);
    }
}

#[test]
fn what_a_clock_that_was_ahead_has_stamped_is_put_right_by_one_command() {
    let node = node_for_passcodes();
    node.import(&format!("username,hotp_key\nbob,{}\n", KEY.of("bob").0));
    let node = node.kill().start_by(|command| set_clock(command, "+40d"));
    clock_problem(&node);
    node.cli(&["clock", "--accept"]).done();
    let node = node.ready();
    node.cli(&["user", "block", "alice", "--reason", "x", "--seconds", "60"]).done();
    node.cli(&["user", "bypass", "bob", "--reason", "x", "--seconds", "60"]).done();

    let node = node.kill().start_by(|command| command);
    let problem = clock_problem(&node);
    assert!(problem.contains("40 days earlier") && problem.ends_with(ACCEPT), "{problem}");
    node.cli(&["clock", "--accept"]).done();
    let node = node.ready();
    let clocks = node.cli(&["clock", "--format", "json"]).json();
    let seconds = |time: &serde_json::Value| {
        let time = humantime::parse_rfc3339(time.as_str().expect("a time")).expect("a time");
        time.duration_since(UNIX_EPOCH).expect("after 1970").as_secs()
    };
    assert!(clocks["problem"].is_null(), "{clocks}");
    assert!(seconds(&clocks["clocks"][0]["time"]) - seconds(&clocks["latest_entry"]) < 60);
    assert!(node.user("bob")["bypass_until"].is_null());
    assert_eq!(node.user("alice")["state"], "blocked");
    let node = later(node.kill(), "+61s");
    assert_eq!(node.user("alice")["state"], "enabled");
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &KEY.passcode(0)), Code::AccessAccept);
    assert_eq!(nas.login("bob", &KEY.of("bob").wrong_passcode(0)), Code::AccessReject);
}

#[test]
fn a_machine_whose_clock_is_behind_the_backup_restores_nothing() {
    let node = backup::node_to_back_up();
    let file = backup::backup(&node);
    let _lost = node.kill();
    let directory = Directory::for_peers();
    let passphrase = backup::passphrase(&directory);
    let mut restore = directory.command(&[
        "restore",
        &file,
        "--lost-nodes",
        "all",
        "--passphrase-file",
        &passphrase,
    ]);
    let refused = run(set_clock(&mut restore, "-1h"), "").refused();
    assert!(refused.contains("fix the clock"), "{refused}");
    assert!(!directory.path("data/raft").exists(), "nothing is half made");
    let mut restore = directory.command(&[
        "restore",
        &file,
        "--lost-nodes",
        "all",
        "--passphrase-file",
        &passphrase,
        "--accept-clock",
    ]);
    run(set_clock(&mut restore, "-1h"), "").done();
    let node = later(directory, "-1h");
    assert_eq!(node.user("alice")["state"], "enabled");
}

#[test]
fn a_backup_is_restored_without_the_records_that_have_expired_since() {
    let node = backup::node_to_back_up();
    // An erasure ends a segment, and only an ended segment expires.
    node.cli(&["user", "add", "leaver"]).done();
    node.cli(&["user", "delete", "--erase", "leaver"]).done();
    let file = backup::backup(&node);
    let _lost = node.kill();
    let directory = Directory::for_peers();
    let passphrase = backup::passphrase(&directory);
    let mut restore = directory.command(&[
        "restore",
        &file,
        "--lost-nodes",
        "all",
        "--passphrase-file",
        &passphrase,
        "--accept-clock",
    ]);
    run(set_clock(&mut restore, "+410d"), "").done();

    let node = later(directory, "+410d");
    let audit = node.cli(&["audit"]).done();
    assert!(audit.contains("cluster.restore") && !audit.contains("client.add"), "{audit}");
    let verified = node.cli(&["audit", "verify"]).done();
    assert!(verified.contains("records are intact"), "{verified}");
}

#[test]
fn the_passcode_of_another_time_is_refused() {
    let node = Node::start();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.import(&format!("username,totp_key\njo,{}\n", KEY.0));
    let now = oathtool(&["--totp", "-b", KEY.0]);
    let node = later(node.kill(), "+1h");
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", &now), Code::AccessReject);
    let there = format!("@{}", watchword_base::clock::now().seconds() + 3_600);
    let passcode = oathtool(&["--totp", "-b", "-N", &there, KEY.0]);
    assert_eq!(nas.login("jo", &passcode), Code::AccessAccept);
    // After the clock was corrected, no used passcode works again, and the times in the record do
    // not go backwards.
    let node = later(node.kill(), "+0");
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("jo", &passcode), Code::AccessReject);
    let times = node.cli(&["sign-ins", "--format", "json"]).json();
    let times = times.as_array().expect("a list").iter().map(|attempt| attempt["time"].as_str());
    assert!(times.is_sorted());
}

#[test]
fn a_request_that_comes_again_after_its_minute_is_taken_for_a_replay() {
    let node = node_for_passcodes();
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("alice", &KEY.passcode(0)));
    nas.send(&sent.bytes);
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    let node = later(node.kill(), "+61s");
    let nas = Nas::new(&node);
    nas.send(&sent.bytes);
    assert_eq!(nas.receive(&sent).code, Code::AccessReject);
    assert_eq!(node.last_reason(), "request replayed");
}
