//! Two sites and a witness, which a release has left while one site was in offline mode.

use std::fs;
use std::process::Command;
use std::time::Instant;

use super::{Release, clock_after, releases_with};
use crate::cluster::time::set_clock;
use crate::harness::{Directory, Node, Process, in_namespaces, may_look_again, run};

const WITNESS: u32 = 5;
/// For each release, heidi's accepted sign-ins once the journal is reconciled.
const ACCEPTED: [(&str, usize); 3] = [("b681ed8", 3), ("2f9dcf6", 1), ("d1a78b4", 1)];

/// The directory of one node, with the log and the ports that the harness reads.
fn unpack(release: &Release, node: u32) -> Directory {
    let (directory, mut tar) = (Directory::new(), Command::new("tar"));
    tar.args(["--extract", "--no-same-owner", "--strip-components=2"]);
    tar.args(["--file", &release.path("sites.tar.gz")]).arg("--directory").arg(directory.path(""));
    run(tar.arg(format!("sites/node{node}")), "").done();
    let file = fs::read_to_string(directory.config()).expect("its file");
    let file = file.replace(r#"level = "error""#, r#"format = "json""#);
    directory.write_file(
        "watchword.toml",
        &file.replace("accounting = []", r#"accounting = ["127.0.0.1:0"]"#),
    );
    directory
}

fn assert_reconciled(release: &Release, node: &Node) {
    let row = ACCEPTED.iter().find(|(commit, _)| release.folder.ends_with(commit));
    let &(_, expected) = row.expect("the release is in ACCEPTED");
    let accepted = || {
        node.attempts()
            .iter()
            .filter(|(name, is_accepted, _)| name == "heidi" && *is_accepted)
            .count()
    };
    let begun = Instant::now();
    while accepted() != expected {
        assert!(may_look_again(begun), "{:?}", node.attempts());
    }
    println!("accepted sign-ins of heidi: {expected}; {}", node.cli(&["audit", "verify"]).done());
}

#[test]
fn nodes_with_outdated_data_that_start_one_after_another_come_up_by_themselves() {
    in_namespaces(|| {
        let mut releases = releases_with("sites.tar.gz").into_iter();
        let release = releases.find(|it| it.folder.ends_with("2f9dcf6")).expect("1.0.0");
        let log = fs::metadata(unpack(&release, WITNESS).path("data/raft/wal")).expect("its log");
        let clock = clock_after(log.modified().expect("a time"));
        let start = |node| unpack(&release, node).start_by(|command| set_clock(command, &clock));
        let status = |node: &Node| node.cli(&["status", "--format", "json"]);

        let first = start(1);
        let alone: serde_json::Value = serde_json::from_str(&status(&first).stdout).expect("JSON");
        assert_eq!((&alone["feature_level"], &alone["ready"]), (&4.into(), &false.into()));
        for node in &[first, start(2), start(3), start(4)] {
            node.wait_for_status("level 5", |it| it["feature_level"] == 5 && it["ready"] == true);
        }
    });
}

#[test]
fn the_offline_journal_of_a_release_is_reconciled_and_its_witness_follows() {
    in_namespaces(|| {
        for release in releases_with("sites.tar.gz") {
            let witness = unpack(&release, WITNESS);
            // This cluster ran at another time than the node that made the backup.
            let log = fs::metadata(witness.path("data/raft/wal")).expect("its log");
            let clock = clock_after(log.modified().expect("a time"));
            let _witness =
                Process::spawn("the witness", set_clock(&mut witness.command(&["serve"]), &clock));
            let start =
                |node| unpack(&release, node).start_by(|command| set_clock(command, &clock));
            let nodes = [1, 2, 3, 4].map(start).map(Node::ready);
            nodes.iter().for_each(|node| assert_reconciled(&release, node));

            nodes[0].cli(&["upgrade", "--finish"]).done();
            let last = nodes[0].cli(&["status", "--format", "json"]).json()["last_log"].as_u64();
            witness.wait_for_status("the whole log", |status| status["last_log"].as_u64() >= last);
            nodes.iter().for_each(|node| assert_reconciled(&release, node));
        }
    });
}
