//! The first node of a cluster: what happens if `init` or `restore` is interrupted, or if a node
//! has lost its store.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::cluster::backup::{backup, node_to_back_up, passphrase};
use crate::harness::{Directory, Node, fetch, free_port, run};

/// Something that makes a command fail at a certain step, as if it were interrupted there.
pub(crate) enum Obstacle {
    /// Nothing can be renamed to this path.
    Nameless(PathBuf),
    /// Something else is at this path already.
    There(PathBuf),
}

impl Obstacle {
    /// Makes a command fail at this obstacle.
    pub(crate) fn stop(&self, directory: &Directory, arguments: &[&str]) {
        let command = directory.command(arguments);
        let mut command = match self {
            Self::There(_) => command,
            Self::Nameless(path) => without_name(path, &command),
        };
        run(&mut command, "").refused();
    }

    pub(crate) fn clear(self) {
        if let Self::There(path) = self {
            fs::remove_file(path).expect("removed");
        }
    }
}

/// Returns `command`, changed so that nothing can be renamed to `path`.
fn without_name(path: &Path, command: &Command) -> Command {
    let mut traced = Command::new("strace");
    traced.args(["-f", "-o", "/dev/null", "-P"]).arg(path);
    traced.args(["-e", "trace=rename,renameat,renameat2"]);
    traced.args(["-e", "inject=rename,renameat,renameat2:error=EIO"]);
    traced.arg(command.get_program()).args(command.get_args());
    traced.current_dir(command.get_current_dir().expect("a directory of its own"));
    traced.env_remove("WATCHWORD_CONFIG");
    traced
}

/// Makes the data directory, as an operator may do.
pub(crate) fn make_data(directory: &Directory) {
    DirBuilder::new().mode(0o700).create(directory.path("data")).expect("made");
}

/// Puts a file at the place where the command builds the store.
pub(crate) fn obstruct_store(directory: &Directory) -> Obstacle {
    let path = directory.path("data/raft.new");
    fs::write(&path, "in the way").expect("written");
    Obstacle::There(path)
}

/// Returns the obstacles for `init` or `restore`, in the order in which the command reaches them.
fn obstacles(directory: &Directory, store: Obstacle) -> [Obstacle; 2] {
    [Obstacle::Nameless(directory.path("data/identity.json")), store]
}

fn is_being_founded(directory: &Directory) -> bool {
    directory.path("data/founding").exists()
}

/// Checks that other nodes can join with the token that a command has printed.
fn admits(first: &Node, said: &str) {
    let token = said.split("--token ").nth(1).and_then(|rest| rest.split(' ').next());
    let _second = Directory::for_peers().join(first, token.expect("a token"));
    first.wait_for_voters(2);
}

#[test]
fn an_init_that_is_cut_off_anywhere_is_finished_by_the_same_command() {
    let directory = Directory::for_peers();
    make_data(&directory);
    // Without a data key, nothing has begun.
    Obstacle::Nameless(directory.path("data/keyring.json")).stop(&directory, &["init"]);
    assert!(!is_being_founded(&directory));
    // But the command may have been killed directly before it removed this mark.
    directory.write_file("data/founding", "init\n");
    let store = obstruct_store(&directory);
    for obstacle in obstacles(&directory, store) {
        obstacle.stop(&directory, &["init"]);
        assert!(is_being_founded(&directory) && !directory.path("data/raft").exists());
        let cut_off = directory.cli(&["serve"]).refused();
        assert!(cut_off.contains("`watchword init` did not finish"), "{cut_off}");
        obstacle.clear();
    }
    let said = directory.cli(&["init"]).done();
    assert!(!is_being_founded(&directory));
    let first = directory.serve();
    admits(&first, &said);
}

#[test]
fn an_init_that_fails_on_a_store_that_is_there_goes_on_with_it() {
    let directory = Directory::for_peers();
    let file = fs::read_to_string(directory.config()).expect("its file");
    // This address is too long for the state machine.
    let advertise = format!("[peers]\nadvertise = \"{}:7400\"\n", "a".repeat(300));
    directory.write_file("watchword.toml", &file.replacen("[peers]\n", &advertise, 1));
    for _ in 0..2 {
        let refused = directory.cli(&["init"]).refused();
        assert!(refused.contains("address"), "{refused}");
        assert!(is_being_founded(&directory) && directory.path("data/raft").exists());
    }
    directory.write_file("watchword.toml", &file);
    directory.cli(&["init"]).done();
    // Interrupted at the very end, the command only has to make another token.
    directory.write_file("data/founding", "init\n");
    let said = directory.cli(&["init"]).done();
    assert!(!is_being_founded(&directory));
    let again = directory.cli(&["init"]).refused();
    assert!(again.contains("a node already exists in"), "{again}");
    let first = directory.serve();
    admits(&first, &said);
}

#[test]
fn a_start_founds_what_an_init_has_left_and_ends_its_making() {
    let directory = Directory::initialised();
    directory.write_file("data/founding", "init\n");
    let node = directory.serve();
    assert!(!is_being_founded(node.directory()));
    node.token(&[]);
    let directory = node.kill();
    // From now on the node has promised something, so it may not start with an empty store.
    fs::remove_dir_all(directory.path("data/raft")).expect("removed");
    for command in [&["init"][..], &["serve"]] {
        let refused = directory.cli(command).refused();
        assert!(refused.contains("the data store of node 1 is missing"), "{refused}");
    }
}

#[test]
fn a_restore_that_is_cut_off_anywhere_is_finished_by_the_same_command() {
    let node = node_to_back_up();
    let file = backup(&node);
    let _lost = node.kill();
    let directory = Directory::for_peers();
    make_data(&directory);
    let passphrase = passphrase(&directory);
    let restore = ["restore", &file, "--lost-nodes", "all", "--passphrase-file", &passphrase];
    directory.write_file("data/founding", "restore\n");
    // If `restore` is interrupted while it fills the store, there is no store yet.
    let store = directory.path("data/raft.restore");
    fs::write(&store, "in the way").expect("written");
    for obstacle in obstacles(&directory, Obstacle::There(store)) {
        obstacle.stop(&directory, &restore);
        assert!(is_being_founded(&directory) && !directory.path("data/raft").exists());
        for command in ["serve", "init"] {
            let cut_off = directory.cli(&[command]).refused();
            assert!(cut_off.contains("`watchword restore` did not finish"), "{cut_off}");
        }
        obstacle.clear();
    }
    fs::create_dir_all(directory.path("data/raft.restore/raft/sled")).expect("half a store");
    directory.cli(&restore).done();
    assert!(!is_being_founded(&directory) && !directory.path("data/raft.restore").exists());
    directory.write_file("data/founding", "restore\n");
    let again = directory.cli(&restore).refused();
    assert!(again.contains("to start it, run: watchword serve"), "{again}");
    let first = directory.serve();
    assert!(!is_being_founded(first.directory()));
    first.user("alice");
}

#[test]
fn restore_refuses_the_remains_of_a_node() {
    let node = node_to_back_up();
    let file = backup(&node);
    let (directory, _) = node.stop();
    let passphrase = passphrase(&directory);
    let restore = ["restore", &file, "--lost-nodes", "all", "--passphrase-file", &passphrase];
    fs::remove_dir_all(directory.path("data/raft")).expect("removed");
    let refused = directory.cli(&restore).refused();
    assert!(refused.contains("the data store of node 1 is missing"), "{refused}");
    assert!(!directory.path("data/raft").exists());
}

#[test]
fn with_the_packages_section_init_prints_a_link_and_the_fingerprint_of_the_node_behind_it() {
    let (directory, https) = (Directory::new(), free_port());
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}\n[https]\nlisten = \"{https}\"\n"));
    let link_in = |said: &str| {
        let link = said.split_whitespace().find(|word| word.starts_with("https://"));
        link.expect("a link").to_owned()
    };
    let said = directory.cli(&["init"]).done();
    let node = directory.serve();
    let own = node.directory().path("data/https.pem").display().to_string();
    let page = |link: &str| fetch(link, &["--cacert", &own]).body;
    assert!(page(&link_in(&said)).contains("Create the first owner"));
    let status = node.cli(&["status", "--format", "json"]).json();
    let fingerprint = status["api"]["fingerprint"].as_str().expect("a fingerprint");
    let again = node.cli(&["owner-link"]).done();
    assert!(said.contains(fingerprint) && again.contains(fingerprint), "{said}\n{again}");
    assert!(page(&link_in(&said)).contains("Invalid or expired link"));
    assert!(page(&link_in(&again)).contains("Create the first owner"));
    assert!(node.cli(&["setup"]).done().contains("certificate"));
}

#[test]
fn a_file_of_an_earlier_release_gets_neither_a_link_nor_https() {
    let directory = Directory::new();
    assert!(!directory.cli(&["init"]).done().contains("owner"));
    let node = directory.serve();
    assert_eq!(node.https, None);
    assert!(node.cli(&["owner-link"]).refused().contains("[https]"));
}

#[test]
fn the_packages_file_serves_https_and_does_for_a_witness_too() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/package/watchword.toml");
    let config = watchword_node::config::Config::read(&file).expect("a valid file");
    assert!(config.https.is_some() && config.fronts().is_empty());
}
