//! One node of three has a problem. It reports the problem, the others continue, and no decision is
//! lost or made twice.

use std::fs;
use std::net::SocketAddr;

use serde_json::Value;
use watchword_radius::packet::Code;

use crate::harness::{
    KEY, Nas, Node, Process, Question, get, in_namespaces, node_for_passcodes, sh, with_alice,
};

/// Logs alice in with this counter. Asks until the node answers, like a NAS.
pub(crate) fn login(node: &Node, counter: u64) -> Code {
    let mut nas = Nas::new(node);
    let sent = nas.sealed(&Question::login("alice", &KEY.passcode(counter)));
    nas.send(&sent.bytes);
    nas.ask_again(&sent).code
}

/// Returns the leader, and the others.
pub(crate) fn by_role(nodes: [Node; 3]) -> (Node, [Node; 2]) {
    let leader = nodes[0].cli(&["status", "--format", "json"]).json()["leader"].as_u64();
    let mut nodes = Vec::from(nodes);
    let leader = nodes.remove(leader.expect("a leader") as usize - 1);
    (leader, nodes.try_into().ok().expect("two others"))
}

#[test]
fn a_node_that_stands_still_holds_nobody_up_and_catches_up() {
    let (first, [second, third]) = by_role(with_alice(Node::three()));
    third.process().signal("STOP");
    for (counter, node) in (0..20).zip([&first, &second].into_iter().cycle()) {
        assert_eq!(login(node, counter), Code::AccessAccept);
    }
    third.process().signal("CONT");
    third.wait_for_status("it has caught up", |status| {
        status["ready"] == true && status["attempts"] == 20
    });
    assert_eq!(login(&third, 19), Code::AccessReject);
    assert_eq!(login(&third, 20), Code::AccessAccept);
}

#[test]
fn a_leader_that_stands_still_is_replaced_and_decides_nothing_when_it_goes_on() {
    let (first, [second, third]) = by_role(with_alice(Node::three()));
    first.process().signal("STOP");
    assert_eq!(login(&second, 0), Code::AccessAccept);
    first.process().signal("CONT");
    // For a moment this node believes that it still leads.
    assert_eq!(login(&first, 0), Code::AccessReject);
    assert_eq!(login(&first, 1), Code::AccessAccept);
    for node in [&first, &second, &third] {
        node.wait_for_status("all attempts", |status| status["attempts"] == 3);
    }
}

#[test]
fn a_node_whose_disk_is_full_ends_with_a_failure_while_the_others_go_on() {
    let [first, second, third] = with_alice(Node::three());
    // The files of this node cannot grow any further, as on a full disk.
    third.process().limit_files(64 * 1024);
    let rows = (0..3_000).map(|user| format!("user{user},{}\n", KEY.of(&format!("user{user}")).0));
    first.import(&format!("username,hotp_key\n{}", rows.collect::<String>()));
    let (left, said) = third.fail();
    assert!(said.contains("the node cannot continue: "), "{said}");
    for (counter, node) in (0..10).zip([&first, &second].into_iter().cycle()) {
        assert_eq!(login(node, counter), Code::AccessAccept);
    }
    // When there is room again, the node catches up.
    let third = left.serve();
    third.wait_for_status("it has caught up", |status| status["users"] == 3_001);
    assert_eq!(login(&third, 9), Code::AccessReject);
}

/// A service manager that starts a node again and again may give up before there is room.
#[test]
fn a_node_that_finds_its_disk_full_goes_on_once_there_is_room() {
    in_namespaces(|| {
        // A killed node leaves work for the next start: it must write something before it can
        // serve.
        let directory = node_for_passcodes().kill();
        let (data, filler) = (directory.path("data"), directory.path("data/filler"));
        let data = data.display();
        sh(&format!(
            "cp -a --sparse=always {data} {data}.kept && mount -t tmpfs -o size=64m,mode=700 none {data} && \
             cp -a --sparse=always {data}.kept/. {data}"
        ));
        let directory = directory.start_by(|command| command.arg("--moved")).ready().kill();
        sh(&format!("! cat /dev/zero > {}", filler.display()));
        let process = Process::spawn("the node", &mut directory.command(&["serve"]));
        process.wait_for_error("that there is no room", |line| {
            line.contains("the disk with the node's data is full").then_some(())
        });
        let metrics: SocketAddr = process.wait_for_error("that it answers health checks", |line| {
            serde_json::from_str::<Value>(line).ok()?["metrics"].as_str()?.parse().ok()
        });
        assert_eq!(get(metrics, "/health/live").0, 200);
        let (status, text) = get(metrics, "/health/ready");
        assert!(status == 503 && text.contains("is full"), "{text}");
        let checked = directory.cli(&["check"]);
        assert!(checked.stdout.contains("FAILED  data_dir: not writable"), "{checked}");
        fs::remove_file(filler).expect("removed");
        let node = directory.started(process).ready();
        assert_eq!(login(&node, 0), Code::AccessAccept);
    });
}

/// The node wakes up with an old state. By that state, the next passcodes of a token that was used
/// elsewhere are wrong.
#[test]
fn a_node_that_was_frozen_refuses_no_right_passcode() {
    let [first, second, third] = Node::three();
    first.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    let users = || (0..20).map(|number| format!("user-{number}"));
    let rows = users().map(|user| format!("{user},{}\n", KEY.of(&user).0));
    first.import(&format!("username,hotp_key\n{}", rows.collect::<String>()));
    third.process().signal("STOP");
    let mut nas = Nas::new(&second);
    for user in users() {
        assert_eq!(nas.login(&user, &KEY.of(&user).passcode(9)), Code::AccessAccept);
    }
    let mut nas = Nas::new(&third);
    let questions = users().map(|user| Question::login(&user, &KEY.of(&user).passcode(15)));
    let sent: Vec<_> = questions.map(|question| nas.sealed(&question)).collect();
    for one in &sent {
        nas.send(&one.bytes);
    }
    third.process().signal("CONT");
    for answer in nas.receive_all(&sent) {
        assert_eq!(answer.code, Code::AccessAccept);
    }
}
