//! `recover`: one node continues alone, and never two of them.

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;
use std::process::Command;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Node, Process, Question, program, with_alice};

#[test]
fn nobody_goes_on_alone_while_the_others_decide() {
    let [first, second, third] = Node::three();
    let third = third.kill();
    for arguments in [&["recover"][..], &["recover", "--yes"]] {
        let refused = third.cli(arguments).refused();
        assert!(refused.contains("node 1") && refused.contains("node 2"), "{refused}");
        assert!(refused.contains("watchword serve"), "{refused}");
    }
    let third = third.serve();
    for node in [&first, &second, &third] {
        node.wait_for_voters(3);
    }
}

#[test]
fn a_survivor_is_named_and_does_not_go_on_alone_as_well() {
    let [first, second, third] = Node::three();
    let first = first.kill();
    drop(third);
    second.wait_for_status("it decides nothing", |status| status["ready"] == false);
    let said = first.cli(&["recover", "--yes"]).done();
    assert!(said.contains("node 2 is running at") && said.contains("join"), "{said}");
    let second = second.kill();
    let first = first.serve();
    let refused = second.cli(&["recover", "--yes"]).refused();
    assert!(refused.contains("node 1 was already recovered"), "{refused}");
    first.wait_for_voters(1);
}

/// This happens if an administrator of each node believes that the other node is lost.
#[test]
fn of_two_that_went_on_apart_one_gives_way_when_they_can_talk() {
    let [first, second, third] = with_alice(Node::three());
    second.user("alice");
    let survivors = [first, second].map(Node::kill);
    drop(third);
    for survivor in &survivors {
        survivor.cli(&["recover", "--yes", "--stopped-at", "now"]).done();
    }
    let [first, second] = survivors.map(|survivor| survivor.start_by(|command| command));
    let first = first.ready();
    let mut late = Nas::new(&second);
    // A recovery skips ten passcodes.
    let asked = late.sealed(&Question::login("alice", &KEY.passcode(10)));
    late.send(&asked.bytes);
    assert_eq!(Nas::new(&first).login("alice", &KEY.passcode(10)), Code::AccessAccept);
    second.process().wait_for_error("that it gives way", |line| {
        (line.contains("node 1 was recovered before") && line.contains("join")).then_some(())
    });
    late.assert_silence("the other's word");
    assert_eq!(
        lost(second.directory()),
        ["cluster.recover", "cluster.gap"],
        "it has changed nothing else"
    );
    // The node remembers this.
    let refused = second.kill().cli(&["serve"]).refused();
    assert!(refused.contains("was removed from the cluster"), "{refused}");
}

#[test]
fn recover_asks_for_the_silent_nodes_at_a_terminal() {
    let [first, _, _] = Node::three().map(Node::kill);
    let warned = first.cli(&["recover"]).refused();
    assert!(
        warned.contains("nodes 2, 3 are not responding and may form an active quorum"),
        "{warned}"
    );
    let refused = first.cli(&["recover", "--yes", "--lost-nodes", "3"]).refused();
    assert!(refused.contains("node 2 is not responding"), "{refused}");
    let typing = |answer: &str| {
        let line = format!("'{}' recover --yes --config '{}'", program(), first.config().display());
        let mut terminal =
            Process::spawn("script", Command::new("script").args(["-qec", &line, "/dev/null"]));
        terminal.write(answer);
        (terminal.wait().code(), terminal.output())
    };
    for answer in ["y\n", "2\n"] {
        let (status, said) = typing(answer);
        assert!(status == Some(1) && said.contains("active quorum"), "{answer}: {said}");
    }
    let (status, said) = typing("3, 2\nnow\n");
    assert!(status == Some(0) && said.contains("was recovered as a single-node cluster"), "{said}");
}

#[test]
fn a_majority_that_gave_way_stays_readable_and_lists_what_is_lost() {
    let [first, second, third] = with_alice(Node::three());
    first.import("username\nbob\n");
    first.cli(&["admin", "add", "bob", "--role", "auditor"]).done();
    // This read waits until the lone node has all of that.
    third.user("bob");
    let third = third.kill();
    first.cli(&["user", "disable", "alice"]).done();
    second.cli(&["user", "block", "alice", "--reason", "dismissed"]).done();
    let refused = first.cli(&["audit", "--lost"]).refused();
    assert!(refused.contains("has no lost changes"), "{refused}");
    let [first, second] = [first, second].map(Node::kill);
    let refused = first.cli(&["serve", "--read-only"]).refused();
    assert!(refused.contains("without it"), "{refused}");

    third.cli(&["recover", "--yes"]).done();
    let third = third.serve();
    third.cli(&["user", "edit", "bob", "--mail", "bob@example.org"]).done();
    let check = |node: &Node| {
        node.wait_for_status("it gives way", |status| status["role"] == "stopped");
        assert_eq!(lost(node.directory()), ["user.edit", "user.block"]);
        assert_eq!(node.user("alice")["state"], "disabled");
        node.cli(&["audit", "verify"]).done();
        // It is disabled here, but not in the cluster.
        let refused = node.cli(&["user", "disable", "alice"]).refused();
        assert!(refused.contains("audit --lost"), "{refused}");
        let refused = node.cli(&["user", "show", "alice", "--as", "bob"]).refused();
        assert!(refused.contains("was removed from the cluster"), "{refused}");
    };
    // This node does not know that its last entry was committed.
    let second = second.start_by(|command| command);
    check(&second);
    let second = second.kill();
    let refused = second.cli(&["serve"]).refused();
    assert!(refused.contains("--read-only"), "{refused}");
    second.cli(&["log", "dump"]).done();
    check(&second.start_by(|command| command.arg("--read-only")));
    assert_eq!(third.user("alice")["state"], "enabled", "the recovered node goes on");
}

/// The actions that `audit --lost` lists.
fn lost(node: &Directory) -> Vec<String> {
    let changes = node.cli(&["audit", "--lost", "--format", "json"]).json();
    let changes = changes.as_array().expect("a list").iter();
    changes.map(|change| change["action"].as_str().expect("text").to_owned()).collect()
}

/// Calls `act` for `path` and everything below it.
fn all_below(path: &Path, act: &mut impl FnMut(&Path)) {
    act(path);
    if path.is_dir() {
        let entries = fs::read_dir(path).expect("readable");
        entries.for_each(|entry| all_below(&entry.expect("an entry").path(), act));
    }
}

/// The service runs as another user, and administrators run commands as root.
#[test]
fn what_root_does_for_a_nodes_user_leaves_the_files_to_him() {
    const USER: u32 = 4_711;
    let stopped = Node::start().kill();
    let data = stopped.path("data");
    if fs::metadata(&data).expect("there").uid() != 0 {
        return;
    }
    all_below(&data, &mut |path| chown(path, Some(USER), Some(USER)).expect("given"));
    stopped.cli(&["recover", "--yes"]).done();
    all_below(&data, &mut |path| {
        let owner = fs::symlink_metadata(path).expect("there").uid();
        assert_eq!(owner, USER, "{}", path.display());
    });
    // If the node cannot read the file, it must not ignore it.
    fs::write(data.join("alone"), "rubbish").expect("written");
    let refused = stopped.cli(&["serve"]).refused();
    assert!(refused.contains("cannot open the store"), "{refused}");
}
