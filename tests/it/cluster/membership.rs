//! Nodes that are lost, replaced, preferred, moved or copied.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use serde_json::Value;
use watchword_radius::packet::Code;

use crate::cluster::faults::login;
use crate::harness::{Directory, KEY, Nas, Node, Process, Question, with_alice};

#[test]
fn a_node_goes_on_alone_and_the_lost_majority_is_told_so() {
    let [first, second, third] = with_alice(Node::three());
    assert_eq!(login(&first, 0), Code::AccessAccept);
    first.wait_for_status("the attempt", |status| status["attempts"] == 1);
    let (first, second, third) = (first.kill(), second.kill(), third.kill());
    let refused = first.cli(&["recover"]).refused();
    assert!(refused.contains("--yes") && refused.contains("voters are 1, 2, 3"), "{refused}");
    first.cli(&["recover", "--yes", "--stopped-at", "now"]).done();
    let first = first.serve();
    first.wait_for_voters(1);
    assert_eq!(login(&first, 0), Code::AccessReject, "it stays used");
    // A recovery skips ten passcodes.
    assert_eq!(login(&first, 11), Code::AccessAccept);
    // The two others are a quorum of the membership that they know. They must decide nothing
    // nevertheless.
    let back = [second, third].map(|directory| {
        let process = Process::spawn("a lost node", &mut directory.command(&["serve"]));
        (process, directory)
    });
    for (process, directory) in back {
        process.wait_for_error("that it was removed", told_removed);
        // The node may learn that it was removed before it answers commands.
        process.wait_for_error("that it has started", |line| {
            line.contains("\"node started\"").then_some(())
        });
        directory.wait_for_status("it has stopped", |status| {
            status["ready"] == false && status["role"] == "stopped"
        });
        drop(process);
        // The node remembers this when no other node is there to tell it.
        let refused = directory.cli(&["serve"]).refused();
        assert!(refused.contains("was removed from the cluster"), "{refused}");
    }
    let fourth = Directory::for_peers().join(&first, &first.token(&[]));
    first.wait_for_voters(2);
    assert_eq!(login(&fourth, 11), Code::AccessReject);
    assert_eq!(login(&fourth, 12), Code::AccessAccept);
}

fn told_removed(line: &str) -> Option<()> {
    line.contains("this node was removed from the cluster").then_some(())
}

#[test]
fn a_wiped_node_is_replaced() {
    let [first, second, third] = with_alice(Node::three());
    let third = third.kill();
    let said = first.cli(&["replace", "3", "--yes"]).done();
    let join: Vec<&str> =
        said.split("watchword join ").nth(1).expect("a command").split(' ').collect();
    let [_, "--token", token, ..] = join[..] else { panic!("{said}") };
    third.wipe();
    let back = third.join(&first, token);
    for node in [&first, &second, &back] {
        node.wait_for_voters(3);
    }
    let members = first.cli(&["members", "--format", "json"]).json();
    let members = members.as_array().expect("a list");
    let each = |key: &str| members.iter().map(|one| one[key].clone()).collect::<Vec<_>>();
    assert_eq!(each("node"), [1, 2, 4]);
    assert_eq!(each("address"), [&first, &second, &back].map(|node| node.directory().peers()));
    let voters = each("role").iter().filter(|role| *role == "voter").count();
    assert_eq!(voters, 2, "beside the leader: {members:?}");
    assert_eq!(members[1]["version"], env!("CARGO_PKG_VERSION"));
    assert!(members[1]["last_contact_ms"].is_u64(), "{members:?}");
    assert_eq!(login(&back, 0), Code::AccessAccept);
}

#[test]
fn a_dead_node_is_down_and_not_counted_on() {
    let [first, second, third] = Node::three();
    third.kill();
    for node in [&first, &second] {
        node.wait_for_status("one more would be too many", |status| {
            status["failure_tolerance"] == 0 && status["down"] == serde_json::json!([3])
        });
        assert_eq!(node.sample("watchword_failure_tolerance"), 0);
    }
    let members = second.cli(&["members", "--format", "json"]).json();
    let of = |key: &str| [&members[0][key], &members[1][key], &members[2][key]].map(Clone::clone);
    let [leader, other, dead] = of("role");
    assert!([&leader, &other].contains(&&Value::from("leader")), "{members}");
    assert_eq!(dead, "down");
    assert_eq!(of("votes"), [true, true, true]);
    // An operator must know this before stopping the node.
    let said = first.cli(&["drain"]).done();
    assert!(said.contains("do not stop this node"), "{said}");
    let clocks = second.cli(&["clock", "--format", "json"]).json();
    assert_eq!(clocks["silent"], serde_json::json!([3]));
    assert!(second.cli(&["clock"]).done().contains("not responding"));
}

#[test]
fn who_takes_one_of_two_nodes_out_of_service_is_told_that_both_are_needed() {
    let directory = Directory::for_peers();
    directory.cli(&["init"]).done();
    let first = directory.serve();
    let second = Directory::for_peers().join(&first, &first.token(&[]));
    for node in [&first, &second] {
        node.wait_for_voters(2);
    }
    let said = first.cli(&["drain"]).done();
    assert!(
        said.contains("do not stop this node") && !said.contains("unable to sign in"),
        "{said}"
    );
    let said = second.cli(&["drain"]).refused();
    assert!(said.contains("do not stop this node") && said.contains("unable to sign in"), "{said}");
    first.cli(&["drain", "--undo"]).done();
    first.wait_for_status("it leads", |status| status["ready"] == true && status["leader"] == 1);
    // The other is drained, so this one answers everybody.
    let refused = second.cli(&["remove", "1", "--yes"]).refused();
    assert!(refused.contains("the only node available"), "{refused}");
}

#[test]
fn the_node_with_the_highest_priority_leads() {
    let [first, second, _third] = Node::three();
    first.cli(&["members", "edit", "3", "--priority", "200"]).done();
    second.wait_for_status("the preferred node leads", |status| status["leader"] == 3);
    let refused = first.cli(&["members", "edit", "9", "--priority", "1"]).refused();
    assert!(refused.contains("node 9 not found"), "{refused}");
}

#[test]
fn a_copy_of_a_running_node_decides_nothing() {
    let [first, second, third] = with_alice(Node::three());
    second.wait_for_first_backups();
    // An operator has moved a node by copying its directory, and has forgotten to stop it.
    let stopped = second.kill();
    let copy = copied(&stopped);
    let second = stopped.serve();
    let copy = copy.start_by(|command| command);
    copy.wait_for_status("it knows", |status: &Value| {
        status["not_ready"].as_str().is_some_and(|why| why.contains("is running as this node"))
    });
    let mut nas = Nas::new(&copy);
    let asked = nas.sealed(&Question::login("alice", &KEY.passcode(0)));
    nas.send(&asked.bytes);
    copy.wait_for_sample("watchword_radius_dropped_total{cause=\"undecided\"}", 1);
    for node in [&first, &second, &third] {
        node.wait_for_status("it goes on", |status| status["ready"] == true);
    }
    assert_eq!(login(&third, 0), Code::AccessAccept);
}

/// Returns a copy of everything in a stopped node's directory. The copy listens at other ports.
pub(crate) fn copied(stopped: &Directory) -> Directory {
    let copy = Directory::for_peers();
    copy_dir(&stopped.path("data"), &copy.path("data"));
    fs::copy(stopped.path("data.key"), copy.path("data.key")).expect("copied");
    copy
}

fn copy_dir(from: &Path, to: &Path) {
    DirBuilder::new().recursive(true).mode(0o700).create(to).expect("a directory");
    for entry in fs::read_dir(from).expect("a directory") {
        let path = entry.expect("an entry").path();
        let target = to.join(path.file_name().expect("a name"));
        if path.is_dir() {
            copy_dir(&path, &target);
        } else if path.is_file() {
            fs::copy(&path, &target).expect("copied");
        }
    }
}
