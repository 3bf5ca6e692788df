//! The document that describes the API, and the table of who may do what.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::{PASSWORD, Program, ask, text};
use crate::delivery::app::{address, node};
use crate::harness::{Certificates, KEY, Node, fetch, run};

#[test]
fn the_document_says_what_there_is() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let authority = certificates.authority();
    for (path, version) in [("/openapi.json", "3.1.0"), ("/openapi-3.0.json", "3.0.3")] {
        let (_, document) = ask(&node, path, &["--cacert", &authority]);
        assert_eq!(document["openapi"], version);
        let known = document["components"]["schemas"].as_object().expect("schemas");
        let whole = document.to_string();
        for reference in whole.split("#/components/schemas/").skip(1) {
            let name = reference.split('"').next().unwrap_or_default();
            assert!(known.contains_key(name), "{path}: nothing describes {name}");
        }
        let paths = document["paths"].as_object().expect("paths").values();
        let operations = paths.flat_map(|path| path.as_object().expect("methods").values());
        let names: Vec<_> = operations.map(|one| text(one, "operationId")).collect();
        assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), names.len(), "each has a name");
        assert!(names.len() > 80, "{names:?}");
    }
    let url = format!("{}/MultiFactorAuthWebServiceSdk/v1/", address(&node));
    let page = fetch(&url, &["--cacert", &authority]);
    assert!(page.kind.starts_with("text/html") && page.body.contains("/authentications/{id}"));
    assert!(!page.body.contains("src=") && !page.body.contains("<link"), "it loads nothing");
}

const ROLES: [&str; 4] = ["owner", "administrator", "helpdesk", "auditor"];

/// The operations in the order of the document: method, path and permissions.
fn operations(node: &Node, certificates: &Certificates) -> Vec<(String, String, Vec<String>)> {
    let (_, document) = ask(node, "/openapi.json", &["--cacert", &certificates.authority()]);
    let paths = document["paths"].as_object().expect("paths").iter();
    let operations = paths.flat_map(|(path, methods)| {
        methods.as_object().expect("methods").iter().map(|(method, operation)| {
            // The description names each permission in backticks.
            let named = operation["description"].as_str().unwrap_or_default().split('`');
            let permissions: Vec<_> = named.skip(1).step_by(2).map(str::to_owned).collect();
            assert_eq!(permissions.first().map(String::as_str), operation["x-permission"].as_str());
            (method.to_uppercase(), path.clone(), permissions)
        })
    });
    operations.collect()
}

/// The answers to `caller`, who tries each operation on things that do not exist.
fn statuses(
    node: &Node,
    caller: &Program<'_>,
    operations: &[(String, String, Vec<String>)],
) -> Vec<u16> {
    let key = format!("Authorization: Bearer {}", caller.key);
    let mut curl = Command::new("curl");
    for (at, (method, path, _)) in operations.iter().enumerate() {
        let path = ["{user}", "{name}", "{text}", "{language}", "{prompt}"]
            .iter()
            .fold(path.clone(), |path, name| path.replace(name, "nobody"))
            .replace("{revision}", "9999")
            .replace("{id}", if path.starts_with("/members/{id}") { "99" } else { "0" });
        let url = format!("{}/MultiFactorAuthWebServiceSdk/v1{path}", address(node));
        if at > 0 {
            curl.arg("--next");
        }
        curl.args(["--silent", "--output", "/dev/null", "--write-out", "%{http_code}\n"]);
        curl.args(["--request", method, "--header", &key, &url]);
        curl.args(["--cacert", &caller.certificates.authority()]);
        if !["GET", "DELETE"].contains(&method.as_str()) {
            // No operation takes such a body, so nothing changes.
            curl.args(["--json", "{\"nothing\": 1}"]);
        }
    }
    let answers = run(&mut curl, "").done();
    answers.lines().map(|status| status.parse().expect("a status")).collect()
}

/// Each administrator signs in and tries each operation.
#[test]
fn the_table_shows_who_may_call_what() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let rows = ROLES.map(|role| format!("{role},{PASSWORD},{}\n", KEY.of(role).0)).concat();
    node.import(&format!("username,password,hotp_key\n{rows}"));
    let callers = ROLES.map(|role| {
        node.cli(&["admin", "add", role, "--role", role]).done();
        let typed =
            json!({ "username": role, "password": PASSWORD, "passcode": KEY.of(role).passcode(0) });
        let authority = certificates.authority();
        let sign_in = ["--cacert", &authority, "--json", &typed.to_string()];
        let (status, session) = ask(&node, "/sessions", &sign_in);
        assert_eq!(status, 200, "{role}: {session}");
        Program { certificates: &certificates, key: text(&session, "secret").to_owned() }
    });
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    let roles = node.cli(&["role", "list", "--format", "json"]).json();
    let allows: BTreeMap<&str, BTreeSet<&str>> = roles
        .as_array()
        .expect("a list")
        .iter()
        .map(|role| {
            let permissions = role["permissions"].as_array().expect("a list").iter();
            (text(role, "name"), permissions.filter_map(Value::as_str).collect())
        })
        .collect();
    let mut rows = vec![
        format!("| operation | permission | influences | {} | program |", ROLES.join(" | ")),
        format!("|---|{}", "---|".repeat(ROLES.len() + 3)),
    ];
    // Signing out would end the session that the other requests need.
    let mut operations = operations(&node, &certificates);
    operations.retain(|(_, path, _)| path != "/sessions/current");
    operations.retain(|(method, path, _)| method != "DELETE" || path != "/account/sessions");
    let callers = ROLES.into_iter().zip(&callers).chain([("program", &shop)]);
    let answers: Vec<_> =
        callers.map(|(name, caller)| (name, statuses(&node, caller, &operations))).collect();
    let declarations = watchword_api::declarations();
    for (at, (method, path, permissions)) in operations.iter().enumerate() {
        let declared = declarations.iter().find(|it| it.method == **method && it.path == path);
        let influence = declared.expect("it is declared").influence.map_or("", |it| it.name());
        let mut row = format!("| `{method} {path}` | {} | {influence} |", permissions.join(", "));
        for (name, answers) in &answers {
            let is_allowed = permissions.iter().all(|permission| match *name {
                "program" => permission == "logins.decide",
                role => allows[role].contains(permission.as_str()),
            });
            let status = answers[at];
            assert_eq!(status != 403, is_allowed, "{name}: {method} {path}: {status}");
            assert!(status < 500 || status == 503, "{name}: {method} {path}: {status}");
            row.push_str(if is_allowed { " yes |" } else { " |" });
        }
        rows.push(row);
    }
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/sdk/permissions.txt");
    let page = fs::read_to_string(page).expect("the page");
    let table = rows.join("\n");
    assert!(page.contains(&table), "the page must contain:\n{table}");
}
