//! `user bulk` and `user import --update-only`. tests/flow tests the jobs themselves.

use std::time::Instant;

use crate::harness::{Node, may_look_again};

fn file(node: &Node, name: &str, content: &str) -> String {
    node.directory().write_file(name, content).display().to_string()
}

#[test]
fn a_list_is_applied_to_those_who_need_it_and_is_undone_after_a_crash() {
    let node = Node::start();
    node.import("username,mail\nann,ann@example.org\nbob,\n");
    node.cli(&["user", "disable", "ann"]).done();
    let typo = file(&node, "typo.txt", "bob\nbbo\n");
    let refused = node.cli(&["user", "bulk", "disable", "--file", &typo]);
    assert!(refused.status == Some(1) && refused.stderr.contains("line 2: bbo"), "{refused}");
    node.cli(&["user", "bulk", "disable", "--all", "--dry-run"]).done();
    assert_eq!(node.user("bob")["state"], "enabled");

    let list = file(&node, "hr.txt", "Name\n\nann\nbob\n");
    let job = node.cli(&["user", "bulk", "disable", "--file", &list, "--format", "json"]).json();
    assert_eq!(node.user("bob")["state"], "disabled");

    let update = file(&node, "update.csv", "username,mail\nann,ann@corp.example\n");
    let said = node.cli(&["user", "import", &update, "--update-only"]).done();
    assert!(said.contains(r#"mail: "ann@corp.example" (was "ann@example.org")"#), "{said}");

    let node = node.kill().serve();
    let undo = ["user", "job", "undo", job["id"].as_str().expect("an id")];
    let began = Instant::now();
    while node.cli(&undo).status != Some(0) {
        assert!(may_look_again(began), "the job is lost");
    }
    while node.user("bob")["state"] != "enabled" {
        assert!(may_look_again(began), "the job is not undone");
    }
    assert_eq!(node.user("ann")["state"], "disabled");
}
