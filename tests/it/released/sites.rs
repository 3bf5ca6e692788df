//! Two sites and a witness, which a release has left while one site was in offline mode.

use std::fs;
use std::process::Command;
use std::time::Instant;

use super::{Release, releases_with};
use crate::cluster::time::set_clock;
use crate::harness::{Directory, Node, Process, in_namespaces, may_look_again, run};

const WITNESS: u32 = 5;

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

fn assert_reconciled(node: &Node) {
    let accepted = || {
        node.attempts()
            .iter()
            .filter(|(name, is_accepted, _)| name == "heidi" && *is_accepted)
            .count()
    };
    let begun = Instant::now();
    while accepted() != 3 {
        assert!(may_look_again(begun), "{:?}", node.attempts());
    }
    println!("heidi has 3 accepted sign-ins; {}", node.cli(&["audit", "verify"]).done());
}

#[test]
fn the_offline_journal_of_a_release_is_reconciled_and_its_witness_follows() {
    in_namespaces(|| {
        for release in releases_with("sites.tar.gz") {
            let (clock, witness) = (release.clock(), unpack(&release, WITNESS));
            let _witness =
                Process::spawn("the witness", set_clock(&mut witness.command(&["serve"]), &clock));
            let start =
                |node| unpack(&release, node).start_by(|command| set_clock(command, &clock));
            let nodes = [1, 2, 3, 4].map(start).map(Node::ready);
            nodes.iter().for_each(assert_reconciled);

            nodes[0].cli(&["upgrade", "--finish"]).done();
            let last = nodes[0].cli(&["status", "--format", "json"]).json()["last_log"].as_u64();
            witness.wait_for_status("the whole log", |status| status["last_log"].as_u64() >= last);
            nodes.iter().for_each(assert_reconciled);
        }
    });
}
