//! All data about one person: to hand it out, and to erase it.

use serde_json::json;
use watchword_radius::packet::Code;

use super::{PASSWORD, Program};
use crate::delivery::app::{Phone, nodes};
use crate::harness::{Certificates, Nas, Node};

#[test]
fn a_persons_data_is_handed_out_and_erased_at_every_node() {
    let certificates = Certificates::new();
    let [first, second, third] = nodes(&certificates, &["--second-factor", "none"]);
    let program = Program::new(
        &first,
        &certificates,
        &["users.edit", "logins.see", "changes.see", "administrators.see"],
    );
    Phone::new(&first, &certificates, "jo", "phone.json");
    let mut nas = Nas::new(&second);
    for user in ["jo", "mo"] {
        assert_eq!(nas.login(user, PASSWORD), Code::AccessAccept);
    }
    first.cli(&["user", "edit", "jo", "--mail", "jo@example.org"]).done();
    let (status, data) = program.get(&third, "/users/jo/data");
    assert_eq!((status, &data["user"]["mail"]), (200, &json!("jo@example.org")), "{data}");
    assert_eq!(data["logins"].as_array().map(Vec::len), Some(1), "{data}");
    assert!(data["changes"].to_string().contains("jo@example.org"), "{data}");
    let printed = second.cli(&["user", "data", "jo"]).json();
    assert_eq!(printed["logins"], data["logins"]);

    assert_eq!(program.ask(&second, "DELETE", "/users/jo?erase=true", &[]).0, 204);
    for node in [&first, &second, &third] {
        node.cli(&["user", "show", "jo"]).refused();
        node.cli(&["user", "data", "jo"]).refused();
        let users: Vec<_> = node.attempts().into_iter().map(|(user, ..)| user).collect();
        assert_eq!(users, ["mo"], "others' logins stay");
        let changes = node.cli(&["audit", "--format", "json"]).done();
        assert!(!changes.contains("jo@example.org"), "{changes}");
        let verified = node.cli(&["audit", "verify"]).done();
        assert!(verified.contains("records are intact"), "{verified}");
    }
    assert_eq!(program.ask(&first, "DELETE", "/users/nobody?erase=true", &[]).0, 404);
}

#[test]
fn a_former_user_is_told_from_namesakes_by_the_id() {
    let node = Node::start();
    let add = |full_name: &str| {
        node.cli(&["user", "add", "sam", "--full-name", full_name]).done();
        node.cli(&["user", "data", "sam"]).json()["id"].as_str().expect("an id").to_owned()
    };
    let first = add("Sam First");
    node.cli(&["user", "delete", "sam", "--yes"]).done();
    let second = add("Sam Second");
    let data = node.cli(&["user", "data", "sam"]).json();
    assert_eq!(data["namesakes"][0]["id"], first, "{data}");
    assert!(!data["changes"].to_string().contains("First"), "{data}");
    node.cli(&["user", "delete", "sam", "--yes"]).done();
    let said = node.cli(&["user", "delete", "sam", "--erase", "--yes"]).refused();
    assert!(said.contains(&first) && said.contains(&second), "{said}");
    node.cli(&["user", "delete", &first, "--erase", "--yes"]).done();
    node.cli(&["user", "data", &first]).refused();
    let left = node.cli(&["user", "data", "sam"]).json();
    assert!(left["id"] == second && left["changes"].to_string().contains("Second"), "{left}");
}
