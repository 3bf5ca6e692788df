//! The operator's commands, on the host of a witness and in a cluster that has one.

use watchword_radius::packet::Code;

use crate::cluster::faults::login;
use crate::harness::{Directory, KEY, Node, get};
use crate::witness::two_and_a_witness;

fn add_alice(node: &Node) {
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
}

#[test]
#[ignore = "slow"]
fn a_witness_shows_its_status_and_sends_every_other_command_to_a_full_node() {
    let (_nodes, witness) = two_and_a_witness();
    witness.directory.wait_for_status("it votes", |status| status["failure_tolerance"] == 1);
    let status = witness.cli(&["status", "--ready", "--format", "json"]).json();
    assert!(status["is_witness"] == true && status["data_key"].is_null(), "{status}");
    let shown = witness.cli(&["status"]).done();
    assert!(shown.contains("witness") && !shown.contains("upgrade --finish"), "{shown}");
    let (_, metrics) = get(witness.metrics, "/metrics");
    assert!(metrics.contains("watchword_is_witness 1"), "{metrics}");
    assert!(!metrics.contains("watchword_users "), "{metrics}");
    let checked = witness.cli(&["check"]).done();
    assert!(checked.contains("node 3 is a witness") && !checked.contains("radius"), "{checked}");
    let drained = witness.cli(&["drain"]).done();
    assert!(!drained.contains("WARNING"), "{drained}");
    witness.cli(&["drain", "--undo"]).done();

    let asking: [&[&str]; 7] = [
        &["user", "list"],
        &["members"],
        &["token", "create"],
        &["backup", "copy"],
        &["rekey", "--rotate"],
        &["upgrade", "--finish"],
        &["remove", "1", "--yes"],
    ];
    for command in asking {
        let refused = witness.cli(command).refused();
        assert!(refused.contains("on a full node"), "{command:?}: {refused}");
    }
    let (directory, _) = witness.stop();
    let reading: [&[&str]; 4] = [
        &["recover", "--yes"],
        &["log", "dump"],
        &["serve", "--read-only"],
        &["rekey", "--wrap", "--old-config", "watchword.toml"],
    ];
    for command in reading {
        let refused = directory.cli(command).refused();
        assert!(refused.contains("is a witness"), "{command:?}: {refused}");
    }
    directory.serve_witness().ready();
}

#[test]
#[ignore = "slow"]
fn a_cluster_with_a_witness_is_maintained_and_gets_another_witness() {
    let ([first, second], witness) = two_and_a_witness();
    add_alice(&first);
    let rekeyed = second.cli(&["rekey", "--rotate"]).done();
    assert!(rekeyed.contains("the nodes will delete the old key"), "{rekeyed}");
    second.cli(&["upgrade", "--finish"]).done();
    second.cli(&["audit", "verify"]).done();
    let refused = second.cli(&["drain", "3"]).refused();
    assert!(refused.contains("does not need to be drained"), "{refused}");

    let (directory, _) = witness.stop();
    let refused = first.cli(&["rekey", "--rotate"]).refused();
    assert!(refused.contains("is retained until node 3 responds"), "{refused}");
    assert_eq!(login(&second, 0), Code::AccessAccept);
    let replaced = first.cli(&["replace", "3", "--yes"]).done();
    assert!(replaced.contains("--witness"), "{replaced}");
    let tokens = first.cli(&["token", "list", "--format", "json"]).json();
    let tokens = tokens.as_array().expect("a list");
    assert!(tokens.iter().any(|token| token["witness"] == true), "{tokens:?}");
    first.cli(&["rekey", "--rotate"]).done();
    drop(directory);

    let _witness = Directory::for_witness().join_as_witness(&second, &[]);
    second.wait_for_voters(3);
    drop(first);
    assert_eq!(login(&second, 0), Code::AccessReject);
    assert_eq!(login(&second, 1), Code::AccessAccept);
}

#[test]
#[ignore = "slow"]
fn a_site_is_recovered_when_the_other_one_and_the_witness_are_lost() {
    let ([first, second], witness) = two_and_a_witness();
    add_alice(&second);
    assert_eq!(login(&second, 0), Code::AccessAccept);
    drop(first);
    let second = second.kill();
    witness.directory.wait_for_status("it hears no leader", |status| status["ready"] == false);
    // The witness may have logins that this node lacks, and the two are a majority.
    let refused = second.cli(&["recover", "--yes", "--lost-nodes", "1"]).refused();
    assert!(refused.contains("the witness (node 3) may have"), "{refused}");
    let (witness, _) = witness.stop();
    second.cli(&["recover", "--yes", "--lost-nodes", "1,3", "--stopped-at", "now"]).done();
    let second = second.serve();
    // The witness returns after all. It is of an earlier epoch, and disturbs nothing.
    let witness = witness.serve_witness();
    witness.process.wait_for_error("that it was removed", |line| {
        (line.contains("removed from the cluster") && line.contains("--witness")).then_some(())
    });
    assert_eq!(login(&second, 0), Code::AccessReject);
    // A recovery skips ten passcodes.
    assert_eq!(login(&second, 11), Code::AccessAccept);
    // It is not listed any more. A token for full nodes would bring the data key to its host.
    let replaced = second.cli(&["replace", "3", "--yes"]).done();
    assert!(replaced.contains("--witness"), "{replaced}");
    let tokens = second.cli(&["token", "list", "--format", "json"]).json();
    assert_eq!(tokens[0]["witness"], true, "{tokens}");
}
