//! `watchword diagnose` as a process: its text, its JSON and its exit status.

use std::time::Instant;

use crate::harness::{Node, may_look_again};

#[test]
fn names_a_disabled_user_and_succeeds_without_a_quorum() {
    let [node, second, third] = Node::three();
    node.import("username\njo\n");
    let text = node.cli(&["diagnose"]).done();
    assert!(text.starts_with("Nothing stands out") && text.contains("3 of 3 ready"), "{text}");

    node.cli(&["user", "disable", "jo"]).done();
    let diagnosis = node.cli(&["diagnose", "jo", "--format", "json"]).json();
    assert_eq!(diagnosis["causes"][0]["code"], "user_disabled", "{diagnosis}");
    assert_eq!(node.cli(&["diagnose", "--minutes", "0"]).status, Some(2));

    drop((second, third));
    let begun = Instant::now();
    loop {
        let diagnosis = node.cli(&["diagnose", "--format", "json"]).json();
        if diagnosis["causes"][0]["code"] == "no_quorum" {
            break;
        }
        assert!(may_look_again(begun), "{diagnosis}");
    }
    let text = node.cli(&["diagnose"]).done();
    assert!(text.lines().next().is_some_and(|line| line.contains("quorum")), "{text}");
}
