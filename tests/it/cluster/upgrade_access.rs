//! Who may use what, through a rolling upgrade. Like `upgrade.rs`, it needs the release's program.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use watchword_api::SDK_PATH;

use super::upgrade::{released_program, replace};
use crate::delivery::app::address;
use crate::harness::{Certificates, KEY, Node, fetch, program};

const LOCAL_USERS: [(&str, &str); 5] = [
    ("ann", "staff;finance"),
    ("bob", "staff"),
    ("robot", "robots"),
    ("sam", "guests"),
    ("mo", ""),
];
const SCIM_USERS: [(&str, &[&str]); 3] =
    [("kim", &["guests", "finance"]), ("lee", &["partners"]), ("max", &[])];
const APPLICATIONS: [&str; 4] = ["vpn", "wiki", "payroll", "extranet"];

#[test]
fn every_user_keeps_their_access_while_nodes_are_upgraded() {
    let Some(released) = released_program() else { return };
    if !Command::new(&released).args(["help", "signing-key"]).output().unwrap().status.success() {
        return println!("{} limits no application to groups", released.display());
    }
    let certificates = Certificates::new();
    let mut nodes =
        Vec::from(Node::three_by(|it| it.with_https(&certificates).with_release(&released)));
    populate(&nodes[0], &certificates);

    let before = access(&nodes[0]);
    let count = |word: &str| before.iter().filter(|line| line.ends_with(word)).count();
    let kinds = ["denied", "password only", "second factor"].map(count);
    assert!(kinds.iter().all(|count| *count > 0), "{before:#?}");
    for place in 0..3 {
        replace(&mut nodes, place, Path::new(program()));
        assert_eq!(access(&nodes[place]), before, "node {} upgraded", place + 1);
    }
    nodes[0].cli(&["upgrade", "--finish"]).done();
    assert_eq!(access(&nodes[0]), before, "finished");
    nodes[0].cli(&["sync", "run", "partner", "--full"]).done();
    assert_eq!(access(&nodes[0]), before, "after a sync");
    println!(
        "{} users at {} applications, as before: {kinds:?} (denied, password only, second factor)",
        LOCAL_USERS.len() + SCIM_USERS.len(),
        APPLICATIONS.len()
    );
}

/// Local and SCIM users, who share two groups, and applications that name these groups.
fn populate(node: &Node, certificates: &Certificates) {
    node.cli(&["settings", "set", "app.url", &address(node)]).done();
    let rows =
        LOCAL_USERS.map(|(name, groups)| format!("{name},correct horse,{groups},{}\n", KEY.0));
    node.import(&format!("username,password,groups,hotp_key\n{}", rows.concat()));

    let partner = node.cli(&["scim", "add", "partner", "--format", "json"]).json();
    let [url, token] = ["url", "token"].map(|field| partner[field].as_str().expect("a text"));
    let (authority, token) = (certificates.authority(), format!("Authorization: Bearer {token}"));
    let create = |path: &str, body: Value| {
        let arguments = ["--cacert", &authority, "--header", &token, "--json", &body.to_string()];
        let created = fetch(&format!("{url}/{path}"), &arguments);
        assert_eq!(created.status, 201, "{}", created.body);
        serde_json::from_str::<Value>(&created.body).expect("JSON")["id"].clone()
    };
    for (name, groups) in SCIM_USERS {
        let id = create("Users", json!({ "userName": name }));
        node.cli_with(&["user", "edit", name, "--password"], "correct horse").done();
        for group in groups {
            create("Groups", json!({ "displayName": group, "members": [{ "value": id }] }));
        }
    }

    let overrides = ["--second-factor-of", "robots: none", "--second-factor-of", "partners: none"];
    node.add_client("vpn", "127.0.0.1", &overrides);
    for (name, group) in [("wiki", "staff"), ("payroll", "finance"), ("extranet", "guests")] {
        let back = format!("https://{name}.example.org/back");
        node.cli(&["application", "add", "oidc", name, "--redirect-uri", &back, "--group", group])
            .done();
    }
    node.cli(&["application", "edit", "extranet", "--second-factor", "none"]).done();
}

/// Each user's groups, and what the password alone leads to at each application.
fn access(node: &Node) -> Vec<String> {
    let users =
        LOCAL_USERS.map(|(name, _)| name).into_iter().chain(SCIM_USERS.map(|(name, _)| name));
    let socket = node.directory().path("data/admin.sock").display().to_string();
    let mut lines = Vec::new();
    for user in users {
        let shown = node.cli(&["user", "show", user, "--format", "json"]).json();
        lines.push(format!("{user}: {}", shown["groups"]));
        for application in APPLICATIONS {
            let body =
                json!({ "username": user, "credential": "correct horse", "client": application });
            let arguments = ["--unix-socket", &socket, "--json", &body.to_string()];
            let answer = fetch(&format!("http://localhost{SDK_PATH}/test"), &arguments);
            let report: Value = serde_json::from_str(&answer.body).expect("JSON");
            let result = match report["outcome"].as_str().expect("an outcome") {
                "accept" => "password only",
                "challenge" => "second factor",
                _ if report["detail"].as_str().expect("a reason").contains("not in a group") => {
                    "denied"
                }
                _ => "no method",
            };
            lines.push(format!("{user} at {application}: {result}"));
        }
    }
    lines
}
