//! The audit and sign-in logs outlive their cluster in its backups.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use watchword_radius::packet::Code;

use crate::harness::{Directory, KEY, Nas, Node, Outcome, may_look_again};

const RESTORE: &[&str] = &["restore", "--lost-nodes", "1"];

/// A folder for backups, with their passphrase.
struct Vault(Directory);

impl Vault {
    fn new() -> Self {
        let directory = Directory::new();
        directory.write_file("passphrase", "correct horse battery");
        Self(directory)
    }

    /// Runs `command` for the backup `file`, with the configuration of `at` if it takes one.
    fn run(&self, at: Option<&Directory>, command: &[&str], file: &str) -> Outcome {
        let [file, passphrase] =
            [file, "passphrase"].map(|it| self.0.path(it).display().to_string());
        let arguments = [command, &[&file, "--passphrase-file", &passphrase]].concat();
        at.map_or_else(|| self.0.plain(&arguments), |at| at.cli(&arguments))
    }
}

/// The entries of `folder` whose names contain `part`, sorted.
fn entries(folder: &Path, part: &str) -> Vec<PathBuf> {
    let all = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry"));
    let named = all.filter(|it| it.file_name().to_string_lossy().contains(part));
    let mut found: Vec<_> = named.map(|it| it.path()).collect();
    found.sort();
    found
}

/// A node that signs its log each second, and at which two users have signed in.
fn busy_node(more: &str) -> Node {
    let directory = Directory::for_peers();
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}compare_every = '1s'\n{more}"));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "none"]);
    for name in ["johanna", "kimberly"] {
        node.import(&format!("username,hotp_key\n{name},{}\n", KEY.of(name).0));
        assert_eq!(Nas::new(&node).login(name, &KEY.of(name).passcode(0)), Code::AccessAccept);
    }
    node
}

fn wait_for_signatures(node: &Node) -> String {
    let begun = Instant::now();
    loop {
        let said = node.cli(&["audit", "verify"]).done();
        if said.contains("signed by") {
            return said;
        }
        assert!(may_look_again(begun), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn a_restore_brings_back_the_logs_up_to_the_backup_without_erased_users() {
    let (node, vault) = (busy_node(""), Vault::new());
    let back_up = |file| vault.run(Some(node.directory()), &["backup"], file).stderr;
    wait_for_signatures(&node);
    assert!(back_up("monday").contains("(1 file updated)"));
    node.cli(&["user", "delete", "--erase", "kimberly"]).done();
    node.add_client("wifi", "127.0.0.2", &[]);
    assert!(back_up("tuesday").contains("(2 files updated)"));
    node.add_client("mail", "127.0.0.3", &[]);
    assert!(back_up("wednesday").contains("(1 file updated)"), "the first segment is complete");
    node.kill().wipe();

    let sign_ins = vault.run(None, &["audit", "read", "--sign-ins"], "monday").done();
    assert!(sign_ins.contains("johanna") && !sign_ins.contains("kimberly"), "{sign_ins}");
    let saved = vault.run(None, &["audit", "read", "--format", "json"], "tuesday").json();
    assert!(
        saved.to_string().contains("wifi") && !saved.to_string().contains("\"about\":\"mail\"")
    );

    fs::remove_file(vault.0.path("wednesday")).expect("removed");
    let new = Directory::for_peers();
    println!("{}", vault.run(Some(&new), RESTORE, "tuesday").done());
    let node = new.serve();
    println!("{}", node.cli(&["audit", "verify"]).done());
    let mut restored = node.cli(&["audit", "--format", "json"]).json();
    let records = restored.as_array_mut().expect("records");
    let last = records.pop().expect("a record");
    assert_eq!(records.pop().expect("a record")["action"], "cluster.gap");
    // Only a running node links an entry to its user or application.
    for record in records {
        record.as_object_mut().expect("an object").remove("target");
    }
    assert_eq!((last["action"].as_str(), restored), (Some("cluster.restore"), saved));
    node.add_client("printer", "127.0.0.4", &[]);
    let node = node.stop().0.serve();
    assert!(node.cli(&["audit", "verify"]).done().contains("records are intact"));
    node.kill().wipe();

    // Only the logs know of the erasure.
    let aside = Directory::new();
    fs::rename(vault.0.path("tuesday"), aside.path("tuesday")).expect("moved");
    let older = Directory::for_peers();
    assert!(vault.run(Some(&older), RESTORE, "monday").done().contains("1 user,"));
    let node = older.serve();
    node.cli(&["audit", "verify"]).done();
    node.kill().wipe();
    fs::rename(aside.path("tuesday"), vault.0.path("tuesday")).expect("moved");

    let first = &entries(&entries(&vault.0.path(""), "watchword-logs")[0], ".log")[0];
    let mut bytes = fs::read(first).expect("a segment");
    *bytes.last_mut().expect("a byte") ^= 1;
    fs::write(first, bytes).expect("written");
    assert!(vault.run(None, &["verify"], "tuesday").stderr.contains("00.log is corrupt"));
    let partial = Directory::for_peers();
    let said = vault.run(Some(&partial), RESTORE, "tuesday").done();
    assert!(said.contains("earlier records were not restored"), "{said}");
    partial.serve().cli(&["audit", "verify"]).done();
}

#[test]
fn the_hook_copies_a_scheduled_backup_with_its_logs_and_its_failure_is_an_alert() {
    let vault = Vault::new();
    let script =
        r#"cp -r "$BACKUP_LOGS" "$0" && cp "$BACKUP_FILE" "$0/latest"; echo no route >&2; false"#;
    let node = busy_node(&format!(
        "[hooks]\nbackup = ['/bin/sh', '-c', '{script}', {:?}]",
        vault.0.path("")
    ));
    let passphrase = vault.0.path("passphrase").display().to_string();
    node.cli(&[
        "backup-schedule",
        "set",
        "--hours",
        "6",
        "--keep",
        "2",
        "--passphrase-file",
        &passphrase,
    ]);
    let begun = Instant::now();
    // The first backup has the generated recovery key.
    while !node.cli(&["alert", "list"]).stdout.contains("no route")
        || !vault
            .run(None, &["verify"], "latest")
            .stdout
            .contains("audit and sign-in logs verified")
    {
        assert!(may_look_again(begun), "{}", node.process());
    }
}

#[test]
fn a_backup_on_standard_output_has_no_logs_and_verify_says_so() {
    let vault = Vault::new();
    let node = busy_node("");
    let passphrase = vault.0.path("passphrase").display().to_string();
    let mut backup = node.directory().command(&["backup", "-", "--passphrase-file", &passphrase]);
    std::fs::write(vault.0.path("piped"), backup.output().expect("it runs").stdout)
        .expect("written");
    assert!(vault.run(None, &["verify"], "piped").stderr.contains("logs are missing"));
    vault.run(None, &["verify", "--without-logs"], "piped").done();
}
