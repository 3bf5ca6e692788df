//! Backups: what a new cluster from a backup accepts, and what it must never accept again.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Node, Question, SECRET, code_of, oathtool};

const PASSPHRASE: &str = "correct horse battery";

/// A single node with alice (HOTP) and bob (TOTP and a password).
pub(crate) fn node_to_back_up() -> Node {
    let directory = Directory::for_peers();
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    node.add_client("wifi", "127.0.0.2", &[]);
    let key = KEY.0;
    let bobs = KEY.of("bob").0;
    node.import(&format!(
        "username,password,hotp_key,totp_key\nalice,,{key},\nbob,swordfish,,{bobs}\n"
    ));
    node
}

/// Makes a backup of `node`, and returns its path.
pub(crate) fn backup(node: &Node) -> String {
    let passphrase = node.directory().write_file("backup.passphrase", PASSPHRASE);
    let file = node.directory().path("backup");
    let (file, passphrase) = (file.to_str().expect("UTF-8"), passphrase.to_str().expect("UTF-8"));
    let said = node.cli(&["backup", file, "--passphrase-file", passphrase]).done();
    assert!(said.contains("2 users, "), "{said}");
    file.to_owned()
}

/// The command that restores `file` in `directory`, right after all nodes were lost.
pub(crate) fn restore(directory: &Directory, file: &str) -> Command {
    let mut command = directory.command(&["restore", file, "--lost-nodes", "all"]);
    command.args(["--stopped-at", "now", "--passphrase-file", &passphrase(directory)]);
    command
}

pub(crate) fn passphrase(directory: &Directory) -> String {
    let file = directory.write_file("backup.passphrase", PASSPHRASE);
    file.to_str().expect("UTF-8").to_owned()
}

#[test]
fn what_the_backup_does_not_know_of_is_not_accepted_again() {
    let node = node_to_back_up();
    let mut nas = Nas::new(&node);
    assert_eq!(nas.login("alice", &KEY.passcode(0)), Code::AccessAccept);
    node.cli(&["user", "bypass", "bob", "--reason", "new phone"]).done();
    let file = backup(&node);
    assert_eq!(nas.login("alice", &KEY.passcode(1)), Code::AccessAccept);
    let mut wifi = Nas::at("127.0.0.2", node.radius, SECRET);
    assert_eq!(wifi.login("bob", "swordfish"), Code::AccessAccept, "by the bypass");
    let totp = oathtool(&["--totp", "-b", KEY.of("bob").0]);
    assert_eq!(nas.login("bob", &totp), Code::AccessAccept);
    let asked = wifi.ask(&Question::login("bob", "swordfish"));
    assert_eq!(asked.code, Code::AccessChallenge);

    let _lost = node.kill();
    let new = Directory::for_peers();
    let restore = |name: &str| {
        let naming =
            ["--lost-nodes", "1", "--stopped-at", "now", "--name", name, "--site", "Dublin"];
        new.cli(
            &[&["restore", &file, "--passphrase-file", &passphrase(&new)][..], &naming].concat(),
        )
    };
    let slip = restore("dub 1").refused();
    assert!(slip.contains("invalid node name"), "{slip}");
    let said = restore("dub-1").done();
    assert!(said.contains("2 users, 2 methods") && said.contains("TOTP passcodes"), "{said}");
    assert!(said.contains("The gap is short"), "{said}");
    let again = new.cli(&["restore", &file, "--passphrase-file", &passphrase(&new)]).refused();
    assert!(again.contains("already"), "{again}");
    let new = new.serve();
    let mut nas = Nas::new(&new);
    for used in 0..10 {
        assert_eq!(nas.login("alice", &KEY.passcode(used)), Code::AccessReject, "{used}");
    }
    assert_eq!(nas.login("alice", &KEY.passcode(12)), Code::AccessAccept, "the device goes on");
    assert_eq!(nas.login("bob", &totp), Code::AccessReject);
    assert_eq!(new.last_reason(), "passcode used already");
    let mut wifi = Nas::at("127.0.0.2", new.radius, SECRET);
    let challenge = wifi.ask(&Question::login("bob", "swordfish"));
    assert_eq!(challenge.code, Code::AccessChallenge, "the bypass is gone, the password works");
    let next = oathtool(&["--totp", "-b", "-N", "now + 30 seconds", KEY.of("bob").0]);
    let answer = Question::login("bob", &next).answering(&asked);
    assert_eq!(code_of(&mut wifi, &answer), Code::AccessReject, "a challenge of before");
    assert_eq!(new.last_reason(), "unknown challenge");
    // Other nodes can join the new cluster.
    let second = Directory::for_peers().join(&new, &new.token(&[]));
    new.wait_for_voters(2);
    let members = second.cli(&["members", "--format", "json"]).json();
    assert_eq!([&members[0]["name"], &members[0]["site"]], ["dub-1", "Dublin"]);
    assert_eq!(Nas::new(&second).login("alice", &KEY.passcode(13)), Code::AccessAccept);
}

#[test]
fn a_damaged_or_foreign_backup_is_refused_by_the_name_of_the_part() {
    let node = node_to_back_up();
    let file = backup(&node);
    let directory = Directory::for_peers();
    let passphrase = passphrase(&directory);
    let verify = |file: &str| directory.plain(&["verify", file, "--passphrase-file", &passphrase]);
    assert!(verify(&file).done().starts_with("backup verified: 2 users"));
    let whole = fs::read(&file).expect("a backup");
    for secret in [SECRET.as_bytes(), KEY.0.as_bytes(), b"swordfish"] {
        assert!(!whole.windows(secret.len()).any(|part| part == secret));
    }
    let end = whole.len() - 1;
    let cases: [(&str, Vec<u8>, &str); 4] = [
        ("flipped", flip(&whole, end), "backup block 1 is corrupt"),
        ("header", flip(&whole, 40), "the backup header is corrupt"),
        ("short", whole[..end].to_vec(), "backup block 1 is truncated"),
        ("foreign", b"PK\x03\x04".to_vec(), "not a Watchword backup"),
    ];
    for (name, bytes, reason) in cases {
        let path = directory.path(name);
        fs::write(&path, bytes).expect("written");
        let path = path.to_str().expect("UTF-8");
        let refused = verify(path).refused();
        assert!(refused.contains(reason), "{refused}");
        let refused = directory.cli(&[
            "restore",
            path,
            "--lost-nodes",
            "all",
            "--passphrase-file",
            &passphrase,
        ]);
        assert!(refused.refused().contains(reason));
        fs::remove_file(path).expect("removed");
        assert!(!Path::new(&directory.path("data/raft")).exists(), "nothing is half made");
    }
    let other = directory.write_file("other.passphrase", "wrong horse battery");
    let other = other.to_str().expect("UTF-8");
    let refused = directory.plain(&["verify", &file, "--passphrase-file", other]).refused();
    assert!(refused.contains("incorrect recovery key or backup passphrase"), "{refused}");
    // The command never overwrites an existing file.
    let passphrase = node.directory().path("backup.passphrase");
    let passphrase = passphrase.to_str().expect("UTF-8");
    let refused = node.cli(&["backup", &file, "--passphrase-file", passphrase]).refused();
    assert!(refused.contains("already exists"), "{refused}");
}

#[test]
fn files_beside_the_one_that_is_written_stay_as_they_are() {
    let node = node_to_back_up();
    let [passphrase, monday, tokens] = ["backup.passphrase", "monday", "tokens.pskc"].map(|name| {
        let beside = node.directory().path(&format!("{name}.new"));
        fs::write(beside, "somebody's own").expect("written");
        node.directory().path(name).display().to_string()
    });
    node.directory().write_file("backup.passphrase", PASSPHRASE);
    node.cli(&["backup", &monday, "--passphrase-file", &passphrase]).done();
    node.cli(&["method", "export", &tokens, "--password-file", &passphrase]).done();
    for file in [&monday, &tokens] {
        let beside = fs::read_to_string(format!("{file}.new"));
        assert_eq!(beside.expect("it is there"), "somebody's own", "{file}");
        assert_eq!(fs::metadata(file).expect("written").permissions().mode() & 0o777, 0o600);
    }
    let left = fs::read_dir(node.directory().path("")).expect("a directory");
    let left = left.map(|entry| entry.expect("an entry").file_name().into_string().expect("UTF-8"));
    let hidden: Vec<_> = left.filter(|name| name.starts_with('.')).collect();
    assert!(hidden.is_empty(), "{hidden:?}");
}

fn flip(bytes: &[u8], at: usize) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    bytes[at] ^= 1;
    bytes
}

#[test]
fn typed_passphrase_opens_a_backup_whose_file_had_a_byte_order_mark() {
    let node = Node::start();
    let passphrase = "correct horse battery";
    let saved = node.directory().write_file("notepad.txt", &format!("\u{feff}{passphrase}\r\n"));
    let saved = saved.to_str().expect("UTF-8");
    let path = |name: &str| node.directory().path(name).to_str().expect("UTF-8").to_owned();
    node.cli(&["backup", &path("new"), "--passphrase-file", saved]).done();
    let bytes = std::fs::read(path("new")).expect("a backup");
    assert!(watchword_backup::backup_file::read(&bytes, passphrase.as_bytes()).is_ok());

    // Standard input loses only its first mark, so this backup has the passphrase that 1.0 read
    // from that file.
    node.cli_with(&["backup", &path("old")], &format!("\u{feff}\u{feff}{passphrase}\n")).done();
    for name in ["new", "old"] {
        let verify = |more: &[&str], typed: &str| {
            let mut command = Command::new(crate::harness::program());
            crate::harness::run(command.args(["verify", &path(name)]).args(more), typed)
        };
        verify(&["--passphrase-file", saved], "").done();
        verify(&[], passphrase).done();
        assert!(
            verify(&[], "another passphrase")
                .refused()
                .contains("incorrect recovery key or backup passphrase")
        );
    }
}
