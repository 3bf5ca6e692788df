//! Restores from the folder that a node keeps by default.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Node, may_look_again};

/// A node with alice and bob, whose first backup is proved.
fn backed_up_node() -> Node {
    let directory = Directory::for_peers();
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    for name in ["alice", "bob"] {
        node.import(&format!("username,hotp_key\n{name},{}\n", KEY.of(name).0));
    }
    let begun = Instant::now();
    while node.cli(&["backup-schedule", "show", "--format", "json"]).json()["nodes"][0]["file"]
        .is_null()
    {
        assert!(may_look_again(begun), "{}", node.process());
    }
    node
}

fn folder_of(directory: &Directory) -> String {
    directory.path("data-backups").display().to_string()
}

fn sign_in(node: &Node, name: &str, counter: u64) -> Code {
    Nas::new(node).login(name, &KEY.of(name).passcode(counter))
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().expect("cp").success());
}

#[test]
fn restore_on_the_same_host_needs_no_key_and_keeps_the_last_changes() {
    let node = backed_up_node();
    assert_eq!(sign_in(&node, "alice", 0), Code::AccessAccept);
    node.cli(&["user", "block", "bob", "--reason", "left"]).done();
    let cluster = node.cli(&["status", "--format", "json"]).json()["cluster"].clone();
    let (directory, _) = node.stop();
    fs::remove_dir_all(directory.path("data")).expect("removed");
    let folder = folder_of(&directory);

    let refused = directory.cli(&["restore", &folder]).refused();
    assert!(refused.contains("--lost-nodes") && refused.contains("--rehearse"), "{refused}");
    let refused = directory.cli(&["restore", &folder, "--lost-nodes", "2"]).refused();
    assert!(refused.contains("does not name node 1"), "{refused}");
    let said =
        directory.cli(&["restore", &folder, "--lost-nodes", "1", "--stopped-at", "now"]).done();
    assert!(said.contains("The gap is short") && said.contains("node 101"), "{said}");

    let node = directory.serve();
    assert_eq!(node.cli(&["status", "--format", "json"]).json()["cluster"], cluster);
    assert_eq!(sign_in(&node, "alice", 0), Code::AccessReject);
    assert_eq!(sign_in(&node, "alice", 12), Code::AccessAccept);
    assert_eq!(sign_in(&node, "bob", 12), Code::AccessReject);
    assert!(node.cli(&["audit"]).done().contains("user.block"));
    assert!(node.cli(&["audit", "verify"]).done().contains("records are intact"));
}

#[test]
#[ignore = "slow"]
fn restore_refuses_beside_a_running_node_and_stops_it_when_it_returns() {
    let old = backed_up_node();
    let new = Directory::for_peers();
    let key = old.cli(&["recovery-key", "show"]).done();
    let key = new.write_file("recovery.key", &key).display().to_string();
    let folder = folder_of(old.directory());
    let restore = ["restore", &folder, "--lost-nodes", "all", "--passphrase-file", &key];
    let refused = new.cli(&restore).refused();
    assert!(refused.contains("node 1 answers"), "{refused}");

    let old = old.kill();
    assert!(new.cli(&restore).done().contains("The gap is long"));
    let _new = new.serve();
    let old = old.serve();
    let begun = Instant::now();
    while !old.directory().path("data/raft/removed").exists() {
        assert!(may_look_again(begun), "{}", old.process());
    }
}

#[test]
fn directory_that_is_put_back_is_refused_or_opens_a_long_gap() {
    let (directory, _) = backed_up_node().stop();
    let [data, saved, backups] = ["data", "saved", "data-backups"].map(|it| directory.path(it));
    copy(&data, &saved);
    let node = directory.serve();
    node.cli(&["user", "block", "bob", "--reason", "left"]).done();
    let (directory, _) = node.stop();
    let put_back = || {
        fs::remove_dir_all(&data).expect("removed");
        copy(&saved, &data);
    };

    put_back();
    for command in [&["recover", "--yes"][..], &["serve"], &["serve", "--moved"]] {
        let refused = directory.cli(command).refused();
        assert!(refused.contains("watchword restore"), "{command:?}: {refused}");
    }

    put_back();
    fs::remove_dir_all(backups).expect("removed");
    let node = directory.serve();
    let review = node.cli(&["restore-review", "show", "--format", "json"]).json();
    assert!(review.to_string().contains("copied_directory"), "{review}");
}

#[test]
#[ignore = "slow"]
fn later_changes_in_the_saved_logs_make_the_gap_long_and_an_impossible_stop_is_refused() {
    let old = backed_up_node();
    let new = Directory::for_peers();
    let passphrase = new.write_file("passphrase", "correct horse battery").display().to_string();
    let [earlier, later] = ["earlier", "later"].map(|it| new.path(it).display().to_string());
    old.cli(&["backup", &earlier, "--passphrase-file", &passphrase]).done();
    old.cli(&["user", "disable", "bob"]).done();
    old.cli(&["backup", &later, "--passphrase-file", &passphrase]).done();
    fs::remove_file(later).expect("removed");
    drop(old);

    let restore = ["restore", &earlier, "--lost-nodes", "all", "--passphrase-file", &passphrase];
    let stopped_at = |time| new.cli(&[&restore[..], &["--stopped-at", time]].concat());
    let refused = stopped_at("2020-01-01T00:00:00Z").refused();
    assert!(refused.contains("was still running"), "{refused}");
    let said = stopped_at("now").done();
    assert!(said.contains("more changes (1)") && said.contains("The gap is long"), "{said}");
}
