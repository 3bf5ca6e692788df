//! What the commands show and ask before they change a source.

use std::process::Command;

use crate::directory::sync::source::{Source, counts, list};
use crate::harness::{Certificates, Node, Process, SYNCREPL, Slapd, program};

/// Runs a command at a terminal, and answers its question. Returns the exit status and the output.
fn at_terminal(node: &Node, arguments: &str, answer: &str) -> (Option<i32>, String) {
    let (program, config) = (program(), node.directory().config());
    let line = format!("'{program}' {arguments} --config '{}'", config.display());
    let mut script =
        Process::spawn("script", Command::new("script").args(["-qec", &line, "/dev/null"]));
    script.write(answer);
    (script.wait().code(), script.output())
}

#[test]
#[ignore = "slow"]
fn a_change_of_the_rules_shows_names_and_is_made_only_after_a_yes() {
    let certificates = Certificates::new();
    let (mut slapd, node) = (Slapd::company(&certificates, 0, SYNCREPL), Node::start());
    let source = Source::openldap(&node, &slapd.ldaps, &certificates);
    let rules = || list(&source.show()["rules"]).len();
    assert!(source.cli("run", &[]).refused().contains("has no sync rules"));
    assert!(source.cli("rule add", &["--group", "vnp"]).refused().contains("vnp"));
    let tried = source.printing("rule add", &["--group", "vpn", "--dry-run"]).done();
    assert!(tried.contains("alice") && tried.contains("2 added") && rules() == 0, "{tried}");

    let add = "sync rule add example.org --group vpn";
    let (status, said) = at_terminal(&node, add, "n\n");
    assert!(status == Some(1) && said.contains("bob") && rules() == 0, "{said}");
    let (status, said) = at_terminal(&node, add, "y\n");
    assert!(status == Some(0) && said.contains("sync run example.org") && rules() == 1, "{said}");
    assert_eq!(counts(&source.run()), [2, 0, 0]);

    // The import says where to correct a user who has a source.
    let file = node.directory().write_file("users.csv", "username,mail\nbob,b@example.org\n");
    let imported = node.cli(&["user", "import", file.to_str().expect("UTF-8")]);
    assert!(imported.stderr.contains("managed by sync source \"example.org\""), "{imported}");

    slapd.kill();
    let refusal = source.cli("rule edit", &["1", "--language", "de"]).refused();
    assert!(refusal.contains("--no-preview"), "{refusal}");
    let tried = source.cli("rule edit", &["1", "--language", "de", "--dry-run"]).refused();
    assert!(tried.contains("preview failed") && !tried.contains("--no-preview"), "{tried}");
    let saved = source.cli("rule edit", &["1", "--language", "de", "--no-preview"]).json();
    assert_eq!(saved["rules"][0]["rule"]["language"], "de");
}
