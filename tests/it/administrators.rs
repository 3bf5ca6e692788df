//! What each role may do, and what the record of changes says afterwards.

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::harness::Node;

const ROLES: [&str; 4] = ["owner", "administrator", "helpdesk", "auditor"];

/// A node with a user for each role, who is called like it, and a few things to change.
fn node() -> Node {
    let node = Node::start();
    let mut table = "username\njo\n".to_owned();
    for role in ROLES {
        table.push_str(&format!("{role}\nold-{role}\n"));
    }
    node.import(&table);
    for role in ROLES {
        node.cli(&["admin", "add", role, "--role", role]).done();
        node.cli(&["role", "set", &format!("spare-{role}"), "users.see"]).done();
        node.add_client(role, &format!("192.0.2.{}", role.len()), &[]);
    }
    node
}

/// The commands whose rights are shown in the manual, each as it is tried. `ROLE` stands for who
/// tries it, so that each has something to remove.
pub(crate) const COMMANDS: [(&str, &str); 33] = [
    ("user show", "user show jo"),
    ("user list", "user list"),
    ("user add", "user add new-ROLE"),
    ("user edit", "user edit jo --full-name Jo"),
    ("user alias add", "user alias add jo jo-ROLE"),
    ("user disable", "user disable jo"),
    ("user pin", "user pin jo --generate"),
    ("user delete", "user delete old-ROLE --yes"),
    ("user block", "user block jo --reason test"),
    ("user unblock", "user unblock jo"),
    ("user bypass", "user bypass jo --reason test"),
    ("method invite", "method invite jo"),
    ("method add", "method add jo hotp"),
    ("method export", "method export tokens-ROLE --password-file secret"),
    ("sign-ins", "sign-ins"),
    ("user history", "user history"),
    ("audit", "audit"),
    ("audit verify", "audit verify"),
    ("application list", "application list"),
    ("application remove", "application remove ROLE"),
    ("directory list", "directory list"),
    ("provider list", "provider list"),
    ("settings show", "settings show"),
    ("settings set", "settings set bypass.seconds 60"),
    ("members", "members"),
    ("token create", "token create"),
    ("drain", "drain --undo"),
    ("rekey", "rekey --rotate"),
    ("backup", "backup backup-ROLE --passphrase-file secret"),
    ("role list", "role list"),
    ("role remove", "role remove spare-ROLE"),
    ("admin list", "admin list"),
    ("admin add", "admin add jo --role auditor"),
];

#[test]
fn the_manual_shows_what_each_role_may_do() {
    let node = node();
    node.directory().write_file("secret", "correct horse battery");
    let mut rows = vec![
        format!("| command | {} |", ROLES.join(" | ")),
        format!("|---|{}", "---|".repeat(ROLES.len())),
    ];
    for (name, command) in COMMANDS {
        let mut row = format!("| `{name}` |");
        for role in ROLES {
            let command = command.replace("ROLE", role);
            let arguments: Vec<_> = command.split(' ').chain(["--as", role]).collect();
            let outcome = node.cli(&arguments);
            let is_refused = outcome.stderr.contains("is required; a role or API key");
            // Whatever else fails says nothing about permissions.
            assert!(is_refused || outcome.status == Some(0), "{command}: {outcome}");
            row.push_str(if is_refused { " |" } else { " yes |" });
        }
        rows.push(row);
    }
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/roles.md");
    let page = fs::read_to_string(page).expect("the page");
    let table = rows.join("\n");
    assert!(page.contains(&table), "the page must contain:\n{table}");
}

#[test]
fn each_kind_of_change_is_recorded_with_who_and_the_values() {
    let node = node();
    node.cli(&["user", "edit", "jo", "--mail", "jo@example.org"]).done();
    node.cli(&["user", "block", "jo", "--reason", "lost phone", "--as", "helpdesk"]).done();
    node.cli(&["settings", "set", "bypass.seconds", "77"]).done();
    node.cli(&["method", "add", "jo", "totp"]).done();
    let said = node.cli(&["audit", "--format", "json"]).done();
    let changes: Vec<Value> = serde_json::from_str(&said).expect("JSON");
    let find = |action: &str, about: &str| {
        let found = changes.iter().find(|one| one["action"] == action && one["about"] == about);
        found.unwrap_or_else(|| panic!("no {action} of {about:?} in {said}")).to_string()
    };
    let edit = find("user.edit", "jo");
    assert!(edit.contains("jo@example.org") && edit.contains("local"), "{edit}");
    let block = find("user.block", "jo");
    assert!(block.contains("lost phone") && block.contains("helpdesk"), "{block}");
    assert!(find("settings.set", "").contains("77"));
    assert!(find("device.add", "jo").contains("(secret)"));
    assert!(node.cli(&["audit", "verify"]).done().contains("are intact"));
    // Only what is about jo, and only what the help desk has done.
    let of_jo = node.cli(&["audit", "--user", "jo", "--by", "helpdesk", "--csv"]).done();
    assert_eq!(of_jo.lines().count(), 2, "{of_jo}");
}

#[test]
fn a_request_that_is_sent_again_makes_its_change_once() {
    let node = node();
    let request = "0123456789abcdef0123456789abcdef";
    for _ in 0..2 {
        let block = ["user", "block", "jo", "--reason", "lost", "--request", request];
        node.cli(&block).done();
    }
    let said = node.cli(&["audit", "--action", "user.block", "--csv"]).done();
    assert_eq!(said.lines().count(), 2, "{said}");
    let said = node.cli(&["user", "block", "jo", "--reason", "x", "--request", "7"]).refused();
    assert!(said.contains("32 hexadecimal digits"), "{said}");
}

#[test]
fn an_audit_shows_a_whole_time_and_no_secret_of_a_provider() {
    let node = node();
    let many: String = (0..150).map(|n| format!("many{n}\n")).collect();
    node.import(&format!("username\n{many}"));
    let url = "http://127.0.0.1:9/send?key=SECRET-IN-URL";
    let form = "to={to}&text={text}&password=SECRET-IN-FORM";
    node.cli(&["provider", "add", "http", "sms", "--url", url, "--form", form]).done();
    let said = node.cli(&["audit", "--since", "1h", "--csv"]).done();
    assert_eq!(said.lines().filter(|line| line.contains(",user.add,many")).count(), 150);
    assert!(said.contains("provider.add") && !said.contains("SECRET"), "{said}");
}

#[test]
fn the_number_of_one_request_does_not_keep_another_change_from_being_made() {
    let node = node();
    let request = ["--request", "0123456789abcdef0123456789abcdef"];
    node.cli(&[&["user", "edit", "jo", "--mail", "jo@example.org"], &request[..]].concat()).done();
    node.cli(&[&["user", "delete", "jo", "--yes"], &request[..]].concat()).done();
    node.cli(&["user", "show", "jo"]).refused();
}
