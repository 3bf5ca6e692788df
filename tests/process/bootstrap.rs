//! Nodes with the same peers and the same secret form a cluster with `serve` alone.

use std::fs;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Process, run, with_alice};

const SECRET: &str = "3f9a1c07e5b2d8460a7c91e3b5f2d408\n";

/// Three directories with the section `[bootstrap]`. The first is the founder's.
fn three() -> [Directory; 3] {
    let mut all = [(); 3].map(|()| Directory::for_peers());
    all.sort_by_key(Directory::peers);
    let peers = all.each_ref().map(Directory::peers);
    for directory in &all {
        let text = fs::read_to_string(directory.config()).expect("its file");
        let section = format!("[bootstrap]\npeers = {peers:?}\nsecret_file = 'secret'\n");
        directory.write_file("watchword.toml", &(text + &section));
        directory.write_file("secret", SECRET);
    }
    all
}

fn spawn(directory: &Directory) -> Process {
    Process::spawn("the node", &mut directory.command(&["serve"]))
}

#[test]
#[ignore = "slow"]
fn empty_nodes_form_one_cluster_and_a_wiped_one_replaces_its_former_self() {
    let [first, second, third] = three();
    let [one, two, three] = [&first, &second, &third].map(spawn);
    let nodes = [first.started(one), second.started(two), third.started(three)];
    nodes.iter().for_each(|node| node.wait_for_voters(3));
    let [first, second, third] = with_alice(nodes);
    assert_eq!(Nas::new(&third).login("alice", &KEY.passcode(0)), Code::AccessAccept);
    second.cli(&["members", "edit", "1", "--name", "fra-1", "--site", "Frankfurt"]).done();

    let founder = first.kill();
    founder.wipe();
    let first = founder.serve();
    first.wait_for_voters(3);
    let members = second.cli(&["members", "--format", "json"]).json();
    let newest = &members[2];
    assert!(newest["node"] == 4 && newest["name"] == "fra-1", "{members}");
    assert_eq!(newest["site"], "Frankfurt");
    assert_eq!(Nas::new(&first).login("alice", &KEY.passcode(0)), Code::AccessReject);

    // The survivor is silent at first, and then has no quorum.
    let [first, second, third] = [first.kill(), second.kill(), third.kill()];
    first.wipe();
    second.wipe();
    let [one, _two] = [&first, &second].map(spawn);
    one.wait_for_errors(&format!("no answer from {}", third.peers()), 1);
    let _three = spawn(&third);
    one.wait_for_errors(&format!("cannot join through {}", third.peers()), 1);
    assert!(first.cli(&["init"]).refused().contains("could create a second cluster"));
    assert!(!first.path("data/raft").exists());
}

#[test]
fn nodes_that_disagree_say_how_and_found_nothing() {
    let [first, second, third] = three();
    second.write_file("secret", "correct horse");
    assert!(second.cli(&["serve"]).refused().contains("openssl rand -hex 32"));
    second.write_file("secret", &SECRET.replace('3', "4"));
    let [one, _two] = [&first, &second].map(spawn);
    let mut alone = third.command(&["serve"]);
    alone.env("WATCHWORD_BOOTSTRAP__PEERS", format!("{:?}", [first.peers(), third.peers()]));
    let _three = Process::spawn("the node with another list", &mut alone);
    one.wait_for_errors("its bootstrap secret is different", 1);
    one.wait_for_errors(&format!("{} has a different list of peers", third.peers()), 1);
    let mut by_hand = first.command(&["init"]);
    first.write_file("watchword.toml", "data_dir = 'data'\n[key]\nkey_file = 'data.key'\n");
    assert!(run(&mut by_hand, "").refused().contains("a node that waits for its peers"));
    assert!(!first.path("data/raft").exists());
}

#[test]
fn a_restored_node_has_its_configured_name_and_site_unless_a_flag_overrides_them() {
    let old = Directory::for_peers();
    old.cli(&["init"]).done();
    old.write_file("passphrase", SECRET);
    let [file, passphrase] = ["backup", "passphrase"].map(|it| old.path(it).display().to_string());
    let old = old.serve();
    old.cli(&["backup", &file, "--passphrase-file", &passphrase]).done();
    let _stopped = old.kill();

    let [new, ..] = three();
    let text = fs::read_to_string(new.config()).expect("its file");
    new.write_file("watchword.toml", &(text + "name = 'fra-1'\nsite = 'Frankfurt'\n"));
    new.cli(&["restore", &file, "--passphrase-file", &passphrase, "--site", "Berlin"]).done();
    let members = new.serve().cli(&["members", "--format", "json"]).json();
    assert!(members[0]["name"] == "fra-1" && members[0]["site"] == "Berlin", "{members}");
}
