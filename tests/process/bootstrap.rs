//! Nodes with the same peers and the same secret form a cluster with `serve` alone.

use std::fs;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Node, Process, free_port, run, with_alice};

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
    new.cli(&[
        "restore",
        &file,
        "--lost-nodes",
        "1",
        "--passphrase-file",
        &passphrase,
        "--site",
        "Berlin",
    ])
    .done();
    let members = new.serve().cli(&["members", "--format", "json"]).json();
    assert!(members[0]["name"] == "fra-1" && members[0]["site"] == "Berlin", "{members}");
}

fn edit(directory: &Directory, change: impl FnOnce(String) -> String) {
    directory.write_file(
        "watchword.toml",
        &change(fs::read_to_string(directory.config()).expect("its file")),
    );
}

/// Gives `directory` the list `peers`, and these further lines in `[bootstrap]` and after it.
fn set_bootstrap(directory: &Directory, peers: &[String], rest: &str) {
    edit(directory, |text| {
        let start = text.split("[bootstrap]").next().unwrap_or_default();
        format!("{start}[bootstrap]\npeers = {peers:?}\n{rest}")
    });
}

fn advertise(directory: &Directory, address: &str) {
    let listen = format!("listen = \"{}\"\n", directory.peers());
    edit(directory, |text| {
        let others: Vec<_> = text.lines().filter(|line| !line.starts_with("advertise")).collect();
        (others.join("\n") + "\n").replacen(
            &listen,
            &format!("{listen}advertise = \"{address}\"\n"),
            1,
        )
    });
}

#[test]
#[ignore = "slow"]
fn files_and_restarts_move_a_node_add_a_learner_and_a_witness_and_empty_volumes_create_nothing() {
    let all = three();
    let processes = all.each_ref().map(spawn);
    let mut started = all.into_iter().zip(processes).map(|(it, process)| it.started(process));
    let [first, second, third] = with_alice([(); 3].map(|()| started.next().expect("three")));
    first.wait_for_voters(3);
    let id = first.cli(&["status", "--format", "json"]).json()["cluster_id"].clone();
    let [learner, witness] = [(); 2].map(|()| Directory::for_peers());
    let member_at = |members: &serde_json::Value, address: &str| {
        members.as_array().into_iter().flatten().find(|it| it["address"] == address).cloned()
    };
    let full = format!(
        "secret_file = 'secret'\nwitness = '{}'\nwitness_secret_file = 'witness'\n[node]\ncluster = {id}\n",
        witness.peers()
    );
    for directory in [first.directory(), second.directory(), third.directory(), &learner, &witness]
    {
        directory.write_file("witness", &SECRET.replace('3', "5"));
    }

    // The others' lists are stale, and nobody reaches the first new address.
    let third = third.stop().0;
    let (moved, nowhere) = (third.move_peers(), free_port().to_string());
    let mut peers = vec![first.directory().peers(), second.directory().peers(), nowhere.clone()];
    set_bootstrap(&third, &peers, &format!("{full}site = 'Dublin'\n"));
    advertise(&third, &nowhere);
    let third = third.start_by(|command| command);
    third.wait_for_status("the alert", |it| it["alerts"][0]["code"] == "node_config_differs");
    println!("{}", third.cli(&["status", "--format", "json"]).json()["alerts"][0]["text"]);
    let third = third.stop().0;
    peers[2].clone_from(&moved);
    set_bootstrap(&third, &peers, &format!("{full}site = 'Dublin'\n"));
    advertise(&third, &moved);
    let third = third.serve();
    first.wait_for_members("the move", |it| {
        member_at(it, &moved).is_some_and(|it| it["site"] == "Dublin")
    });

    peers.push(learner.peers());
    let [first, second] = [first, second].map(|node| {
        let directory = node.stop().0;
        set_bootstrap(&directory, &peers, &full);
        directory.serve()
    });
    learner.write_file("secret", SECRET);
    set_bootstrap(&learner, &peers, &format!("{full}vote = 'never'\n"));
    let learner = learner.serve();
    assert_eq!(Nas::new(&learner).login("alice", &KEY.passcode(0)), Code::AccessAccept);
    let address = witness.peers();
    witness.write_file("watchword.toml", &format!(
        "data_dir = 'data'\n[peers]\nlisten = \"{address}\"\n[metrics]\nlisten = '127.0.0.1:0'\n"
    ));
    set_bootstrap(
        &witness,
        &peers,
        "witness_secret_file = 'witness'\n[node]\nwitness = true\nsite = 'Oslo'\n",
    );
    let witnessing = spawn(&witness);
    first.wait_for_members("a learner and a witness", |members| {
        member_at(members, &peers[3]).is_some_and(|it| it["vote"] == "never")
            && member_at(members, &address)
                .is_some_and(|it| it["is_witness"] == true && it["state"] == "ready")
    });
    println!("{}", first.cli(&["members"]).done());

    drop(witnessing);
    let stopped = [first, second, third, learner].map(Node::kill);
    let other = full.replace(id.as_str().expect("an ID"), &"0".repeat(32));
    set_bootstrap(&stopped[0], &peers, &other);
    assert!(stopped[0].cli(&["serve"]).refused().contains("but [node] cluster is 000"));
    set_bootstrap(&stopped[0], &peers, &full);
    stopped.iter().for_each(Directory::wipe);
    for (directory, process) in stopped.iter().zip(&stopped.each_ref().map(spawn)) {
        process.wait_for_errors("does not create a cluster because [node] cluster is", 1);
        assert!(!directory.path("data/raft").exists());
    }
}

#[test]
#[ignore = "slow"]
fn a_wiped_node_that_lists_only_itself_creates_no_second_cluster() {
    let [first, _second, _third] = Node::three();
    let first = first.kill();
    first.wipe();
    first.write_file("secret", SECRET);
    set_bootstrap(&first, &[first.peers()], "secret_file = 'secret'\n");
    spawn(&first).wait_for_errors("still connects to this address", 1);
    assert!(!first.path("data/raft").exists());
}
