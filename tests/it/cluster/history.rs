//! The archive's files after an erasure and a restore, and when a node fetches them from others.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::PathBuf;
use std::time::Instant;

use watchword_radius::packet::Code;

use crate::cluster::backup::{backup, node_to_back_up, passphrase};
use crate::harness::{Directory, KEY, Nas, Node, Outcome, may_look_again};

/// Makes the nodes sign each second, and take snapshots as early as they can.
pub(super) fn signing(directory: Directory) -> Directory {
    let file = fs::read_to_string(directory.config()).expect("its file");
    // The last section of the file is [raft].
    let file = format!("{file}compare_every = \"1s\"\nsnapshot_after = 100\n");
    directory.write_file("watchword.toml", &file);
    directory
}

/// Adds a user who logs in once, at the client `vpn`.
pub(super) fn add_and_log_in(node: &Node, name: &str) {
    node.import(&format!("username,hotp_key\n{name},{}\n", KEY.of(name).0));
    assert_eq!(Nas::new(node).login(name, &KEY.of(name).passcode(0)), Code::AccessAccept);
}

/// Logs `name` in until `node` has a snapshot. Its log can then no longer make the earlier records.
pub(super) fn outgrow_the_log(node: &Node, name: &str) {
    let applied = node.cli(&["status", "--format", "json"]).json()["applied"].as_u64();
    let mut nas = Nas::new(node);
    for passcode in KEY.of(name).passcodes(1, 110) {
        assert_eq!(nas.login(name, &passcode), Code::AccessAccept);
    }
    node.wait_for_status("a snapshot", |status| status["snapshot"].as_u64() >= applied);
}

fn position(bytes: &[u8], text: &str) -> Option<usize> {
    bytes.windows(text.len()).position(|part| part == text.as_bytes())
}

/// The oldest file of the archive that contains `text`.
pub(super) fn file_with(node: &Node, text: &str) -> Option<PathBuf> {
    let files = fs::read_dir(node.directory().path("data/archive")).expect("an archive");
    let files = files.map(|file| file.expect("a file").path());
    files.filter(|path| fs::read(path).is_ok_and(|bytes| position(&bytes, text).is_some())).min()
}

pub(super) fn wait_until_overwritten(node: &Node, name: &str) {
    let begun = Instant::now();
    while let Some(file) = file_with(node, name) {
        assert!(may_look_again(begun), "{name} is still in {}\n{}", file.display(), node.process());
    }
}

/// Changes the first letter of `text` in the first record that has it, and corrects its checksum.
pub(super) fn forge(node: &Node, text: &str) {
    let path = file_with(node, text).expect("a record has the text");
    let mut bytes = fs::read(&path).expect("readable");
    let at = position(&bytes, text).expect("it is there");
    bytes[at] = b'X';
    let (mut number, mut start) = (u64::from_le_bytes(bytes[8..16].try_into().expect("8")), 20);
    loop {
        let length = u32::from_le_bytes(bytes[start + 4..start + 8].try_into().expect("4"));
        let end = start + 7 + (length & !(1 << 31)) as usize;
        if at < end {
            let mut checksum = crc32fast::Hasher::new_with_initial(number as u32);
            checksum.update(&bytes[start + 4..end]);
            bytes[start..start + 4].copy_from_slice(&checksum.finalize().to_le_bytes());
            return fs::write(path, bytes).expect("written");
        }
        (number, start) = (number + 1, end);
    }
}

/// Runs `audit verify` when the node has fetched everything.
pub(super) fn verified(node: &Node) -> Outcome {
    let begun = Instant::now();
    loop {
        let said = node.cli(&["audit", "verify"]);
        if !said.stdout.contains("still being fetched") {
            return said;
        }
        assert!(may_look_again(begun), "{said}\n{}", node.process());
    }
}

/// Stops a node, and removes its archive.
pub(super) fn without_archive(node: Node) -> Directory {
    let (directory, _) = node.stop();
    fs::remove_dir_all(directory.path("data/archive")).expect("removed");
    directory
}

/// A backup as earlier releases made it.
fn backup_without_logs(node: &Node) -> String {
    let (file, passphrase) = (node.directory().path("backup"), passphrase(node.directory()));
    let file = file.to_str().expect("UTF-8");
    node.cli(&["backup", file, "--passphrase-file", &passphrase, "--without-logs"]).done();
    file.to_owned()
}

#[test]
fn after_a_restore_without_logs_the_archive_begins_anew_and_former_users_can_be_erased() {
    let node = node_to_back_up();
    add_and_log_in(&node, "johanna");
    node.cli(&["user", "block", "johanna", "--reason", "has left"]).done();
    node.cli(&["user", "delete", "johanna", "--yes"]).done();
    let (file, new) = (backup_without_logs(&node), Directory::for_peers());
    let (_with_the_backup, _) = node.stop();
    crate::harness::run(&mut crate::cluster::backup::restore(&new, &file), "").done();
    let node = new.serve();
    let audit = node.cli(&["audit"]);
    assert_eq!(audit.stderr, "", "nothing is missing");
    assert!(audit.done().contains("cluster.restore"));
    let said = node.cli(&["audit", "verify"]).done();
    assert!(said.starts_with("all 2 records are intact"), "{said}");

    let data = node.cli(&["user", "data", "johanna"]).json();
    assert_eq!(data["logins"][0]["username"], "johanna", "{data}");
    assert_eq!(data["history"][0]["detail"], "has left", "{data}");
    node.cli(&["user", "delete", "johanna", "--erase", "--yes"]).done();
    for listing in [&["sign-ins"][..], &["user", "history"], &["audit"]] {
        let listed = node.cli(listing).done();
        assert!(!listed.contains("johanna"), "{listed}");
    }
    node.cli(&["user", "data", "johanna"]).refused();
    let said = verified(&node).done();
    assert!(said.starts_with("all "), "{said}");
}

/// The content of each file in a folder, by name.
type SavedFolder = BTreeMap<OsString, Vec<u8>>;

fn save_archive(directory: &Directory) -> SavedFolder {
    let files = fs::read_dir(directory.path("data/archive")).expect("an archive");
    let files = files.map(|file| file.expect("a file"));
    files.map(|file| (file.file_name(), fs::read(file.path()).expect("readable"))).collect()
}

/// Copies `saved` into the archive and starts the node, which must move the records to `aside`.
fn put_back(directory: Directory, saved: &SavedFolder, aside: &str) -> Directory {
    let (archive, aside_path) =
        (directory.path("data/archive"), directory.path("data").join(aside));
    fs::create_dir_all(&archive).expect("a folder");
    for (name, bytes) in saved {
        fs::write(archive.join(name), bytes).expect("written");
    }
    let node = directory.serve();
    let said = verified(&node).done();
    assert!(said.starts_with("all "), "{said}");
    let (directory, log) = node.stop();
    for (name, bytes) in saved {
        if name.to_string_lossy().ends_with(".segment") {
            let kept = fs::read(aside_path.join(name));
            assert!(kept.is_ok_and(|kept| kept == *bytes), "{aside} lacks {name:?}\n{log}");
        }
    }
    assert!(log.contains(aside), "{log}");
    directory
}

#[test]
fn an_archive_that_is_put_back_after_a_restore_is_set_aside() {
    let (old, _) = node_to_back_up().stop();
    let before_backup = save_archive(&old);
    let node = old.serve();
    node.add_client("mail", "127.0.0.3", &[]);
    let (file, new) = (backup_without_logs(&node), Directory::for_peers());
    add_and_log_in(&node, "johanna");
    let (old, _) = node.stop();
    crate::harness::run(&mut crate::cluster::backup::restore(&new, &file), "").done();

    let node = put_back(new, &before_backup, "archive.1").serve();
    add_and_log_in(&node, "kimberly");
    let node = put_back(node.stop().0, &save_archive(&old), "archive.2").serve();
    let audit = node.cli(&["audit"]).done();
    assert!(!audit.contains("johanna"), "{audit}");
    assert!(file_with(&node, "kimberly").is_some());
    assert!(!node.directory().path("data/archive.3").exists(), "a plain restart moves nothing");
}

#[test]
fn restore_says_where_it_moves_an_archive_that_is_there_already() {
    let (node, new) = (node_to_back_up(), Directory::for_peers());
    let mut private = fs::DirBuilder::new();
    private.recursive(true).mode(0o700).create(new.path("data/archive")).expect("a folder");
    new.write_file("data/archive/00000000000000000000.segment", "saved");
    let file = backup(&node);
    let _lost = node.kill();
    let restored = crate::harness::run(&mut crate::cluster::backup::restore(&new, &file), "");
    assert!(restored.stderr.contains("archive.1"), "{}", restored.stderr);
    restored.done();
    assert!(new.path("data/archive.1/00000000000000000000.segment").exists());
}

#[test]
fn the_archive_of_another_cluster_is_set_aside() {
    let saved = save_archive(&node_to_back_up().stop().0);
    let node = put_back(node_to_back_up().stop().0, &saved, "archive.1").serve();
    let alerts = || node.cli(&["alert", "list", "--format", "json"]).done();
    assert!(alerts().contains("archive_set_aside") && alerts().contains("archive.1"));
    fs::remove_dir_all(node.directory().path("data/archive.1")).expect("removed");
    assert!(!alerts().contains("archive_set_aside"));
}

#[test]
#[ignore = "slow"]
fn a_node_fetches_tombstones_but_no_forged_record() {
    let mut nodes = Vec::from(Node::three_by(signing));
    nodes[0].add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    for name in ["kimberly", "johanna"] {
        add_and_log_in(&nodes[0], name);
    }
    nodes[0].cli(&["user", "delete", "johanna", "--erase", "--yes"]).done();
    for node in &nodes {
        // The node has the records when it answers.
        verified(node).done();
        wait_until_overwritten(node, "johanna");
    }
    // A node asks the leader last. So the other follower is forged.
    let status = |node: &Node| node.cli(&["status", "--format", "json"]).json();
    nodes.sort_by_cached_key(|node| status(node)["role"] != "leader");
    outgrow_the_log(&nodes[2], "kimberly");
    forge(&nodes[1], "kimberly");
    let said = verified(&nodes[1]).refused();
    assert!(said.contains(".segment was modified"), "{said}");

    let node = without_archive(nodes.remove(2)).serve();
    let said = verified(&node).done();
    assert!(said.starts_with("all ") && said.contains("erased: "), "{said}");
    assert_eq!(["Ximberly", "johanna"].map(|name| file_with(&node, name)), [None, None]);
}
