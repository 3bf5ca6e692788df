//! Reads `script.txt`, which has a request for each operation.

use std::collections::BTreeMap;

use watchword_api::{Audience, Declaration, Permission, declarations};
use watchword_keys::certificate::ServerCertificate;

use crate::harness::{Call, Reply, Scene};

const SCRIPT: &str = include_str!("script.txt");
const PASSWORD: &str = "correct horse";

/// A line of the script.
pub(crate) struct Line {
    pub(crate) mark: &'static str,
    pub(crate) operation: Declaration,
    route: String,
    body: &'static str,
    results: &'static str,
}

/// What the lines need: keys, and parts of earlier answers.
#[derive(Default)]
pub(crate) struct Script {
    /// For each set of permissions, a key that has no others.
    keys: BTreeMap<Vec<&'static str>, String>,
    values: BTreeMap<String, String>,
    calls: usize,
}

/// The lines of the script. Each GET without parameters comes before the lines about nodes.
pub(crate) fn lines() -> Vec<Line> {
    let written = SCRIPT.lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut lines: Vec<_> = written.map(Line::parse).collect();
    let is_plain = |one: &Declaration| one.is_safe() && !one.path.contains('{');
    // A line with a query shows that the operation needs one.
    let has_query = |one: &Declaration| {
        lines.iter().any(|it| it.route.starts_with(&format!("GET {}?", one.path)))
    };
    let plain: Vec<_> = declarations()
        .into_iter()
        .filter(|one| is_plain(one) && !has_query(one))
        .map(|operation| {
            let route = format!("GET {}", operation.path);
            Line { mark: "", operation, route, body: "", results: "" }
        })
        .collect();
    let at = lines.iter().position(|line| line.route.contains(" /members")).expect("nodes");
    lines.splice(at..at, plain);
    lines
}

impl Line {
    fn parse(line: &'static str) -> Self {
        let (line, results) = line.split_once(" => ").unwrap_or((line, ""));
        let marked = line.split_once(' ').filter(|_| line.starts_with(char::is_lowercase));
        let (mark, line) = marked.unwrap_or(("", line));
        let (method, rest) = line.split_once(' ').expect("a method");
        let (path, body) = rest.split_once(' ').unwrap_or((rest, ""));
        let without_query = path.split_once('?').map_or(path, |(path, _)| path);
        let is_it = |one: &Declaration| {
            let (declared, given) = (one.path.split('/'), without_query.split('/'));
            one.method == method
                && declared.clone().count() == given.clone().count()
                && declared.zip(given).all(|(one, other)| one == other || one.starts_with('{'))
        };
        let fitting = declarations().into_iter().filter(is_it);
        let operation = fitting.min_by_key(|one| one.path.matches('{').count());
        let operation = operation.unwrap_or_else(|| panic!("no operation has {line}"));
        Self { mark, operation, route: format!("{method} {path}"), body, results }
    }

    /// Whether later lines may need its answer.
    pub(crate) fn has_results(&self) -> bool {
        !self.results.is_empty()
    }

    /// Whether its copies get the first answer.
    pub(crate) fn is_kept(&self) -> bool {
        !self.operation.is_safe() && self.mark != "anew"
    }
}

impl Script {
    /// Adds the users, the directory and the providers that the script names.
    pub(crate) async fn set_up(at: &Scene) -> Self {
        at.directory(|_, _| Some(Vec::new())).await;
        at.set("portal.offers", "passkey, authenticator, codes, questions, pin, language, bypass")
            .await;
        let mut values = BTreeMap::new();
        for name in ["bo", "jo", "caller"] {
            let user = at.user(name).with_password(PASSWORD).with_hotp().await;
            values.extend((0..5).map(|it| (format!("{name}{it}"), user.passcode(it))));
        }
        at.company().put(1, "di@staff");
        at.user("payer").await;
        at.app("payer").await;
        let deadline =
            crate::people::campaign::enrolment(at, "", 48).await.deadline.expect("a time");
        values.extend([("pem".to_owned(), certificate()), ("deadline".to_owned(), deadline)]);
        Self { values, ..Self::default() }
    }

    /// The request of a line. Its caller has only the permissions that the operation declares.
    pub(crate) async fn call(&mut self, at: &Scene, line: &Line) -> Call {
        if line.mark == "kill" {
            at.node(2).kill().await;
        }
        let secret = match line.operation.audience {
            Audience::Anybody => "nothing".to_owned(),
            Audience::SignedIn => self.values.get("session").cloned().unwrap_or_default(),
            Audience::Needs(Permission::Provision) => {
                self.values.get("scim").cloned().unwrap_or_default()
            }
            Audience::Needs(_) | Audience::Local(_) => {
                let needs: Vec<_> = line.operation.permissions().map(|one| one.name()).collect();
                if !self.keys.contains_key(&needs) {
                    self.keys.insert(needs.clone(), at.shop_key(&needs).await);
                }
                self.keys[&needs].clone()
            }
        };
        let fill = |text: String, (name, value): (&String, &String)| {
            text.replace(&format!("${name}"), value)
        };
        let route = self.values.iter().fold(line.route.clone(), fill);
        let body = self.values.iter().fold(line.body.to_owned(), fill);
        self.calls += 1;
        Call { secret, key: format!("call {}", self.calls), route, body }
    }

    /// Takes the answer to a line. Returns what is wrong with it.
    pub(crate) fn take(&mut self, line: &Line, reply: &Reply) -> Option<String> {
        let mut is_right = match line.results.parse::<u16>() {
            Ok(status) => reply.status == status,
            Err(_) => reply.status < 300,
        };
        for (name, pointer) in line.results.split(' ').filter_map(|result| result.split_once('=')) {
            let value = reply.body.pointer(pointer).filter(|value| !value.is_null());
            is_right &= value.is_some();
            let value = value.map(|value| value.to_string().replace('"', ""));
            self.values.insert(name.to_owned(), value.unwrap_or_else(|| "missing".to_owned()));
        }
        (!is_right).then(|| format!("{}: {} {}", line.route, reply.status, reply.body))
    }
}

/// A file with a certificate and its key, in base64.
fn certificate() -> String {
    let (dir, names) = (tempfile::tempdir().expect("a directory"), ["mfa.example.org".to_owned()]);
    ServerCertificate::self_signed(dir.path(), &names, &[], watchword_base::clock::now())
        .expect("made");
    data_encoding::BASE64.encode(&std::fs::read(dir.path().join("https.pem")).expect("its file"))
}
