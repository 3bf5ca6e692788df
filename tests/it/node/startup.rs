//! The checks before a node starts, and the files and logs that it starts with.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::harness::{Directory, KEY, Node, Outcome, Process, node_for_passcodes};

fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("it is there").permissions().mode() & 0o777
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).expect("chmod");
}

#[test]
fn the_admin_socket_is_the_owners_alone() {
    let node = Node::start();
    let data = node.directory().path("data");
    assert_eq!(mode(&data), 0o700);
    assert_eq!(mode(&data.join("admin.sock")), 0o600);
    assert_eq!(mode(&data.join("keyring.json")), 0o600);
    assert_eq!(mode(&node.directory().path("data.key")), 0o600);
    // A killed node leaves its socket behind. The next start must work nevertheless.
    let directory = node.kill();
    assert!(directory.path("data/admin.sock").exists());
    let node = directory.serve();
    assert_eq!(mode(&node.directory().path("data/admin.sock")), 0o600);
    node.cli(&["status"]).done();
}

#[test]
fn a_key_or_a_data_directory_that_others_can_read_keeps_the_node_from_starting() {
    let directory = Directory::initialised();
    for (name, open, closed) in
        [("data.key", 0o644, 0o600), ("data/keyring.json", 0o644, 0o600), ("data", 0o755, 0o700)]
    {
        let path = directory.path(name);
        set_mode(&path, open);
        let said = directory.cli(&["serve"]).refused();
        assert!(said.contains(&format!("chmod {closed:o}")), "{said}");
        set_mode(&path, closed);
    }
    drop(directory.serve());
}

#[test]
fn another_key_does_not_open_the_data() {
    let directory = Directory::initialised();
    directory.write_file("data.key", &format!("{}\n", "0".repeat(64)));
    let said = directory.cli(&["serve"]).refused();
    assert!(said.contains("keyring.json with the configured key"), "{said}");
    directory.write_file("data.key", "no key\n");
    let said = directory.cli(&["serve"]).refused();
    assert!(said.contains("must contain 64 hexadecimal digits"), "{said}");
    fs::remove_file(directory.path("data.key")).expect("the file goes");
    let said = directory.cli(&["serve"]).refused();
    assert!(said.contains("data.key"), "{said}");
}

#[test]
fn a_passphrase_serves_in_place_of_a_key_file() {
    let directory = Directory::new();
    let config = fs::read_to_string(directory.config()).expect("the file is there");
    let config = config.replace("key_file = \"data.key\"", "passphrase_file = \"passphrase\"");
    directory.write_file("watchword.toml", &config);
    directory.cli(&["init"]).refused();
    directory.write_file("passphrase", "correct horse battery staple\n");
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import(&format!("username,hotp_key\njo,{}\n", KEY.0));
    let directory = node.kill();
    directory.write_file("passphrase", "correct horse battery stapler\n");
    directory.cli(&["serve"]).refused();
    directory.write_file("passphrase", "correct horse battery staple\n");
    assert_eq!(directory.serve().user("jo")["state"], "enabled");
}

#[test]
fn a_second_node_on_the_same_data_is_told_so() {
    let node = node_for_passcodes();
    let said = node.cli(&["serve"]).refused();
    assert!(said.contains("is in use by another process"), "{said}");
    // The first node still works, and so does its socket.
    assert_eq!(node.user("alice")["state"], "enabled");
}

#[test]
fn a_second_init_is_refused_and_leaves_the_first_alone() {
    let node = node_for_passcodes();
    let said = node.cli(&["init"]).refused();
    assert!(said.contains("in use") || said.contains("already"), "{said}");
    assert_eq!(node.user("alice")["state"], "enabled");
    let (directory, _) = node.stop();
    let said = directory.cli(&["init"]).refused();
    assert!(said.contains("already"), "{said}");
    assert_eq!(directory.serve().user("alice")["state"], "enabled");
}

#[test]
fn a_node_without_init_and_a_node_whose_port_is_taken_do_not_start() {
    let directory = Directory::new();
    directory.cli(&["serve"]).refused();
    directory.cli(&["init"]).done();
    let other = Node::start();
    let config = fs::read_to_string(directory.config()).expect("the file is there");
    for (free, taken) in [
        ("listen = [\"127.0.0.1:0\"]", format!("listen = [\"{}\"]", other.radius)),
        ("listen = \"127.0.0.1:0\"", format!("listen = \"{}\"", other.metrics)),
    ] {
        directory.write_file("watchword.toml", &config.replace(free, &taken));
        let said = directory.cli(&["serve"]).refused();
        assert!(said.contains("cannot listen for"), "{said}");
        let said = directory.cli(&["check"]);
        assert_eq!(said.status, Some(1), "{said}");
        assert!(said.stdout.contains("FAILED"), "{said}");
    }
    directory.write_file("watchword.toml", &config);
    drop(directory.serve());
}

#[test]
fn a_service_manager_can_ask_whether_there_is_a_node_to_run() {
    let directory = Directory::new();
    let said = directory.cli(&["serve", "--is-made"]).refused();
    assert!(said.contains("no node found in"), "{said}");
    directory.cli(&["init"]).done();
    directory.cli(&["serve", "--is-made"]).done();
    // A file with another error must not count as "no node yet".
    directory.write_file("watchword.toml", "data_dir = ");
    directory.cli(&["serve", "--is-made"]).done();
}

#[test]
fn check_tries_all_that_the_file_names() {
    let directory = Directory::new();
    let ok = |said: Outcome, lines: usize| {
        let text = said.done();
        assert!(
            text.lines().count() == lines && text.lines().all(|line| line.starts_with("ok ")),
            "{text}"
        );
        text
    };
    let said = ok(directory.cli(&["check"]), 8);
    assert!(said.contains("a new node creates it"), "{said}");
    assert!(!directory.path("data").exists(), "a check makes nothing");
    directory.cli(&["init"]).done();
    ok(directory.cli(&["check"]), 8);
    let node = directory.serve();
    assert!(ok(node.cli(&["check"]), 9).contains("ok      ready: "));
    let directory = node.kill();
    set_mode(&directory.path("data.key"), 0o644);
    set_mode(&directory.path("data"), 0o755);
    let said = directory.cli(&["check"]);
    assert_eq!(said.status, Some(1), "{said}");
    assert_eq!(said.stderr, "watchword: 2 of the checks failed", "{said}");
    assert!(said.stdout.contains("FAILED  key: "), "{said}");
    assert!(said.stdout.contains("FAILED  data_dir: "), "{said}");
}

#[test]
fn the_logs_are_lines_for_people_unless_json_is_asked_for() {
    let directory = Directory::initialised();
    let config = fs::read_to_string(directory.config()).expect("the file is there");
    directory.write_file("watchword.toml", &config.replace("format = \"json\"", ""));
    let process = Process::spawn("the node", &mut directory.command(&["serve"]));
    process.wait_for_error("that it has started", |line| {
        (line.contains(" INFO ") && line.contains("node started radius=[127.0.0.1:")).then_some(())
    });
}
