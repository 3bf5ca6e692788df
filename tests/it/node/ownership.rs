//! Root often runs a command by hand for a node that normally runs as another user.

use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::os::unix::process::CommandExt;
use std::process::Command;

use crate::harness::{Directory, run, watchword};

/// This id belongs neither to root nor to any user of this host.
const USER: u32 = 4_711;

fn as_user(command: &mut Command) -> &mut Command {
    command.uid(USER).gid(USER)
}

#[test]
fn the_nodes_user_goes_on_with_what_root_has_done() {
    let can_run = as_user(&mut watchword()).arg("--version").output().is_ok();
    if !can_run {
        println!(
            "LEFT OUT: only root can run the program as another user, who must have access to it"
        );
        return;
    }
    let directory = Directory::for_peers();
    for path in [directory.path(""), directory.config()] {
        chown(path, Some(USER), Some(USER)).expect("given");
    }
    directory.cli(&["init"]).done();
    let (directory, _) = directory.serve_by(as_user).stop();
    // Once, root runs the node by hand.
    let (directory, _) = directory.serve().stop();
    directory.cli(&["log", "dump"]).done();
    let (directory, _) = directory.serve_by(as_user).stop();

    // The file looks as if root's process was killed before it gave the file to the user.
    let keyring = directory.path("data/keyring.json");
    chown(&keyring, Some(0), Some(0)).expect("taken");
    let refused = run(as_user(&mut directory.command(&["serve"])), "").refused();
    assert!(refused.contains("chown -R 4711 ") && refused.contains("keyring.json"), "{refused}");
    // The next command of root repairs this.
    let (directory, _) = directory.serve().stop();
    assert_eq!(fs::metadata(&keyring).expect("it is there").uid(), USER);
    drop(directory.serve_by(as_user));
}
