//! People who share a name: nobody is mistaken for somebody else.

use crate::harness::Node;

#[test]
fn a_command_with_a_domain_never_means_somebody_from_another_one() {
    let node = Node::start();
    node.cli(&["user", "add", "lea"]).done();
    node.cli(&["user", "alias", "add", "lea", "lea@corp.example"]).done();
    node.cli(&["user", "add", "lea@a.example"]).done();
    // Both are listed by names that commands take.
    let listed = node.cli(&["user", "list", "--format", "json"]).done();
    let names = ["lea@a.example", "lea@corp.example"];
    for name in names {
        assert!(listed.contains(&format!("\"username\": \"{name}\"")), "{name} in {listed}");
        assert_eq!(node.user(name)["username"], name);
    }
    let said = node.cli(&["user", "show", "lea"]).refused();
    assert!(names.iter().all(|name| said.contains(name)), "{said}");
    // A script that is run again deletes nobody else.
    let delete = ["user", "delete", "--yes", "lea@a.example"];
    node.cli(&delete).done();
    assert!(node.cli(&delete).refused().contains("not found"));
    let block = ["user", "block", "lea@b.example", "--reason", "test"];
    assert!(node.cli(&block).refused().contains("not found"));
    assert_eq!(node.user("lea")["state"], "enabled");
    // The record still tells who has deleted her.
    let said = node.cli(&["audit", "--user", "lea@a.example", "--csv"]).done();
    assert!(said.contains("user.delete"), "{said}");
}

#[test]
fn an_import_leaves_out_nobody_who_shares_a_name() {
    let node = Node::start();
    node.import("username,full_name\ntom@a.example,Tom Alpha\ntom@b.example,Tom Beta\nbob,Bob\n");
    assert_eq!(node.user("tom@b.example")["full_name"], "Tom Beta");
    let said = node.cli_with(&["user", "import", "-"], "username,aliases\nvic,bob\n");
    assert_eq!(said.status, Some(1), "{said}");
    assert!(said.stderr.contains("\"bob\" already exists"), "{said}");
}
