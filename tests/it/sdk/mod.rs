//! The API for programs, as a program and an administrator at another host use it.

mod access;
mod changes;
mod commands;
mod document;
mod logins;
mod people;
mod proxy;
mod sender;

use serde_json::Value;

use crate::delivery::app::address;
use crate::harness::{Certificates, Node, fetch};

const PASSWORD: &str = "correct horse";

/// A program with a key.
pub(crate) struct Program<'a> {
    certificates: &'a Certificates,
    key: String,
}

impl<'a> Program<'a> {
    /// A program that may do what `permissions` allow.
    fn new(node: &Node, certificates: &'a Certificates, permissions: &[&str]) -> Self {
        let name = format!("program {}", permissions.join(" "));
        node.cli(&["application", "add", "sdk", &name]).done();
        let permissions = permissions.iter().flat_map(|one| ["--permission", one]);
        let add: Vec<_> = ["key", "add", &name].into_iter().chain(permissions).collect();
        Self::with_key(certificates, &node.cli(&add).done())
    }

    pub(crate) fn with_key(certificates: &'a Certificates, key: &str) -> Self {
        Self { certificates, key: key.to_owned() }
    }

    /// Sends a request. Returns the status and the body.
    fn ask(&self, node: &Node, method: &str, path: &str, more: &[&str]) -> (u16, Value) {
        let key = format!("Authorization: Bearer {}", self.key);
        let authority = self.certificates.authority();
        let fixed = ["--request", method, "--header", &key, "--cacert", &authority];
        ask(node, path, &[&fixed[..], more].concat())
    }

    pub(crate) fn get(&self, node: &Node, path: &str) -> (u16, Value) {
        self.ask(node, "GET", path, &[])
    }

    pub(crate) fn post(&self, node: &Node, path: &str, body: &Value) -> (u16, Value) {
        self.ask(node, "POST", path, &["--json", &body.to_string()])
    }
}

fn ask(node: &Node, path: &str, arguments: &[&str]) -> (u16, Value) {
    let url = format!("{}/MultiFactorAuthWebServiceSdk/v1{path}", address(node));
    let said = fetch(&url, arguments);
    let is_problem = said.status >= 400;
    assert_eq!(said.kind.contains("problem"), is_problem, "{path}: {said:?}");
    let body = match said.body.as_str() {
        "" => Value::Null,
        body => serde_json::from_str(body).unwrap_or_else(|_| panic!("{path}: {said:?}")),
    };
    (said.status, body)
}

fn text<'a>(body: &'a Value, field: &str) -> &'a str {
    body[field].as_str().unwrap_or_else(|| panic!("no {field} in {body}"))
}
