//! The command line as scripts use it.

use std::fs;
use std::process::Command;

use crate::harness::{
    Directory, Help, Node, Process, every_command, node_for_passcodes, program, run, watchword,
};

#[test]
fn every_command_explains_itself_with_an_example() {
    let every = every_command();
    for (path, Help { text, commands, .. }) in every {
        assert!(text.contains("Usage: watchword"), "{path:?}\n{text}");
        if commands.is_empty() {
            let example = format!("watchword {}", path.join(" "));
            let after = text.split_once("\nExample").map_or("", |(_, after)| after);
            assert!(after.contains(&example), "the help of {path:?} has no example\n{text}");
        }
    }
    let count = every.values().filter(|help| help.commands.is_empty()).count();
    assert!(count >= 35, "only {count} commands were found");
}

#[test]
fn wrong_usage_ends_with_status_2() {
    for arguments in [
        &[][..],
        &["frobnicate"],
        &["user"],
        &["user", "frobnicate"],
        &["user", "add"],
        &["user", "add", "jo", "--no-such-flag"],
        &["user", "list", "--format", "xml"],
        &["user", "list", "--limit", "many"],
        &["method", "add", "jo", "abacus"],
        &["application", "add", "radius", "vpn"],
        &["settings", "rollback", "now"],
        &["serve", "extra"],
    ] {
        let said = run(watchword().args(arguments), "");
        assert!(said.stdout.is_empty(), "{said}");
        said.misused();
    }
    let version = run(watchword().arg("--version"), "").done();
    assert_eq!(version, format!("watchword {}", env!("CARGO_PKG_VERSION")));
}

#[test]
fn a_failure_is_status_1_and_one_line() {
    let directory = Directory::initialised();
    let every = [
        &["status"][..],
        &["user", "list"],
        &["user", "show", "jo"],
        &["application", "list"],
        &["settings", "show"],
        &["sign-ins"],
        &["test", "jo"],
        &["method", "list", "jo"],
    ];
    for arguments in every {
        let said = directory.cli(arguments).refused();
        assert!(said.contains("check that the node is running"), "{said}");
    }
    for arguments in
        every.into_iter().chain([&["serve"][..], &["init"], &["check"], &["log", "dump"]])
    {
        let said = run(watchword().args(arguments).args(["--config", "/no/such/file.toml"]), "");
        assert!(said.refused().contains("/no/such/file.toml"), "{arguments:?}");
    }
    for (text, reason) in [
        ("", "data_dir"),
        ("data_dir = ", "line 1"),
        ("data_dir = \"data\"\n", "exactly one of key_file, passphrase_file"),
        ("data_dir = \"data\"\n[key]\nkey_file = \"k\"\nkey_fil = \"k\"\n", "line 4"),
        ("data_dir = \"data\"\n[key]\nkey_file = \"k\"\n[radius]\nlisten = [\"here\"]\n", "line 5"),
        ("data_dir = \"data\"\n[key]\nkey_file = \"k\"\n[raft]\nheartbeat = \"1h\"\n", "[raft]"),
        ("data_dir = \"data\"\n[key]\nkey_file = \"k\"\n[log]\nlevel = \"=,loud\"\n", ""),
        (
            "data_dir = \"data\"\n[key]\nkey_file = \"k\"\n[log]\nlevel = \"warning\"\n",
            "error, warn, info",
        ),
    ] {
        directory.write_file("watchword.toml", text);
        for command in ["serve", "init", "check"] {
            let said = directory.cli(&[command]).refused();
            assert!(said.contains(reason), "{text}\n{said}");
        }
    }
}

#[test]
fn every_listing_is_json_on_demand() {
    let node = node_for_passcodes();
    node.cli(&["settings", "set", "block.days", "7"]).done();
    for arguments in [
        &["status"][..],
        &["user", "list"],
        &["user", "show", "alice"],
        &["user", "add", "bob"],
        &["user", "edit", "bob", "--mail", "b@example.org"],
        &["method", "list", "alice"],
        &["method", "add", "alice", "hotp"],
        &["application", "list"],
        &["application", "edit", "vpn", "--rename", "gateway"],
        &["settings", "show"],
        &["settings", "history"],
        &["sign-ins"],
    ] {
        let said = node.cli(&[arguments, &["--format", "json"]].concat());
        assert!(said.stderr.is_empty(), "{said}");
        let value = said.json();
        assert!(value.is_object() || value.is_array(), "{arguments:?}");
        // Without `--format json` the output is for people.
        if !arguments.contains(&"add") {
            let table = node.cli(arguments);
            assert!(table.status == Some(0) || arguments.contains(&"edit"), "{table}");
            assert!(serde_json::from_str::<serde_json::Value>(&table.stdout).is_err(), "{table}");
        }
    }
}

#[test]
fn the_status_tells_how_the_node_is() {
    let node = node_for_passcodes();
    let status = node.cli(&["status", "--format", "json"]).json();
    assert_eq!(status["version"], env!("CARGO_PKG_VERSION"));
    assert_eq!((&status["ready"], &status["role"]), (&true.into(), &"leader".into()));
    assert_eq!((&status["node"], &status["leader"]), (&1.into(), &1.into()));
    assert_eq!(status["voters"], serde_json::json!([1]));
    assert_eq!(status["failure_tolerance"], 0);
    assert!(status["fault"].is_null());
    assert_eq!((&status["users"], &status["clients"]), (&1.into(), &1.into()));
    assert_eq!(status["applied"], status["last_log"]);
    let table = node.cli(&["status"]).done();
    assert!(table.contains("fault tolerance"), "{table}");
}

#[test]
fn people_see_their_own_time_and_programs_that_of_the_world() {
    let node = node_for_passcodes();
    let shown = |arguments: &[&str]| {
        // This time zone is one hour east of Greenwich.
        let mut command = node.directory().command(arguments);
        run(command.env("TZ", "XXX-1"), "").done()
    };
    let created = node.user("alice")["created"].as_str().expect("a time").to_owned();
    assert!(created.ends_with('Z'), "{created}");
    assert!(shown(&["user", "show", "alice", "--format", "json"]).contains(&created));
    let local = shown(&["user", "show", "alice"]);
    assert!(!local.contains(&created) && local.contains("+01:00"), "{local}");
    assert!(shown(&["user", "bypass", "alice", "--reason", "x"]).contains("+01:00"));
}

#[test]
#[ignore = "slow"]
fn what_cannot_be_undone_is_asked_for_on_a_terminal_and_nowhere_else() {
    let node = node_for_passcodes();
    let on_terminal = |arguments: &[&str], answer: &str| {
        let program = program();
        let config = node.directory().config();
        let line = format!("'{program}' {} --config '{}'", arguments.join(" "), config.display());
        let mut script = std::process::Command::new("script");
        let script = Process::spawn("script", script.args(["-qec", &line, "/dev/null"]));
        answered(script, answer)
    };
    let (kept, said) = on_terminal(&["application", "remove", "vpn"], "n\n");
    assert!(kept == Some(1) && said.contains("Remove application vpn (127.0.0.1"), "{said}");
    node.cli(&["application", "show", "vpn"]).done();
    let (done, said) = on_terminal(&["user", "delete", "alice"], "y\n");
    assert!(done == Some(0) && said.contains("alice and 1 method?"), "{said}");
    node.cli(&["user", "show", "alice"]).refused();
    let told = node.process().wait_for_error("who has done it", |line| {
        line.contains("DELETE /users/{user}").then(|| line.to_owned())
    });
    assert!(told.contains("alice") && told.contains("local uid "), "{told}");
    // Without a terminal there is no question, as in all commands before.
    node.cli(&["application", "remove", "vpn"]).done();
}

/// Answers the question of a command on a terminal. Returns the exit status and the whole output.
fn answered(mut terminal: Process, answer: &str) -> (Option<i32>, String) {
    // The question does not end its line, so the test can read it only after the answer.
    terminal.write(answer);
    let status = terminal.wait().code();
    (status, terminal.output())
}

#[test]
fn flags_that_do_nothing_for_a_command_are_accepted_but_not_shown() {
    let help = Help::read(run(watchword().args(["init", "--help"]), "").done());
    assert!(help.flags.contains("--config"), "{}", help.text);
    for flag in ["--as", "--request", "--last-state"] {
        assert!(!help.flags.contains(flag), "{}", help.text);
    }
    Directory::new().cli(&["init", "--as", "jo", "--request", "7", "--last-state"]).done();
}

#[test]
#[ignore = "slow"]
fn every_command_has_a_manual_page_and_is_completed() {
    let directory = Directory::new();
    let pages = directory.path("pages");
    fs::create_dir(&pages).expect("made");
    let pages = pages.display();
    run(watchword().args(["man", &pages.to_string()]), "").done();
    for (path, Help { flags, .. }) in every_command() {
        let name = [&["watchword".to_owned()][..], path].concat().join("-");
        let page = fs::read_to_string(format!("{pages}/{name}.1")).expect("a page");
        // In the source of a manual page, a hyphen has a backslash.
        let page = page.replace("\\-", "-");
        for flag in flags {
            assert!(page.contains(flag), "{name}: {flag}\n{page}");
        }
    }
    let program = program();
    for (words, expected) in
        [("watchword meth", "method"), ("watchword method add jo --lab", "--label")]
    {
        let line = format!(
            "source <('{program}' completions bash); COMP_WORDS=({words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); \
             _watchword watchword \"${{COMP_WORDS[-1]}}\" x; echo \"${{COMPREPLY[@]}}\""
        );
        let said = run(Command::new("bash").args(["-c", &line]), "").done();
        assert_eq!(said.trim(), expected, "{words}");
    }
}

#[test]
#[ignore = "slow"]
fn a_reader_that_goes_away_is_no_failure() {
    let node = Node::start();
    let names: Vec<String> = (0..3_000).map(|number| format!("user{number:04}")).collect();
    node.import(&format!("username\n{}\n", names.join("\n")));
    let line = format!(
        "'{}' user list --config '{}' | head -1",
        program(),
        node.directory().config().display()
    );
    let said = run(Command::new("bash").args(["-o", "pipefail", "-c", &line]), "");
    assert!(said.stderr.is_empty(), "{said}");
    assert!(said.done().contains("USER"));
}
