//! A mirror copies a node's backups over HTTPS, and they restore without the node.

use std::time::Instant;

use crate::harness::{Directory, Process, may_look_again, watchword};

#[test]
#[ignore = "slow"]
fn mirror_directory_restores_the_latest_change() {
    let directory = Directory::for_peers();
    let file = std::fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}\n[https]\nlisten = '127.0.0.1:0'\n"));
    directory.cli(&["init"]).done();
    let node = directory.serve().ready();
    let vault = Directory::new();
    let added = node.cli(&["backup-schedule", "add-mirror", "vault", "--format", "json"]).json();
    vault.write_file("mirror.key", added["key"].as_str().expect("a key"));
    let command = added["command"].as_str().expect("a command");
    let command = command.replace("/var/lib/watchword-mirror", "copies");
    let mut program = watchword();
    program.current_dir(vault.path("")).args(command.split(' ').skip(1));
    let mirror = Process::spawn("the mirror", &mut program);
    mirror.wait_for_errors("the mirror is up to date", 1);

    let recovery_key = node.cli(&["recovery-key", "show"]).stdout;
    node.cli_with(&["recovery-key", "confirm"], &recovery_key).done();
    node.cli(&["user", "add", "johanna"]).done();
    let copies = vault.path("copies").display().to_string();
    let key_file = vault.write_file("recovery.key", &recovery_key).display().to_string();
    let begun = Instant::now();
    while !vault
        .plain(&["verify", &copies, "--passphrase-file", &key_file])
        .stdout
        .contains("1 user")
    {
        assert!(may_look_again(begun), "{mirror}");
    }
    while !node.cli(&["status"]).done().contains("(mirror vault)") {
        assert!(may_look_again(begun), "{mirror}");
    }
    node.kill().wipe();

    let new = Directory::for_peers();
    new.cli(&["restore", &copies, "--lost-nodes", "--passphrase-file", &key_file]).done();
    new.serve().ready().cli(&["user", "show", "johanna"]).done();
}
