//! The API behind nginx and HAProxy, which end TLS, compress, and give up after 20 s.

use std::{fs, thread};

use serde_json::{Value, json};

use crate::delivery::app::Phone;
use crate::harness::{
    Certificates, Directory, Fetched, KEY, Node, Process, fetch, free_port, script,
};
use crate::sdk::{PASSWORD, Program, text};

const API: &str = "/MultiFactorAuthWebServiceSdk/v1";
/// The proxy connects from 127.0.0.1.
const VISITOR: &str = "127.0.0.9";

/// A proxy before one node.
struct Proxy {
    _process: Process,
    url: String,
    authority: String,
}

impl Proxy {
    fn start(kind: &str, node: &Node, certificates: &Certificates) -> Self {
        let (address, authority) = (free_port(), certificates.authority());
        let ports = node.https.expect("a port").port().to_string();
        let mut command = script("proxy.js");
        command.args([kind, &address.port().to_string()]);
        command.args(["server.pem", "server.key"].map(|name| certificates.path(name)));
        let process = Process::spawn(kind, command.args([&authority, &ports]));
        process.wait_for_output("that it is ready", |line| (line == "ready").then_some(()));
        Self { _process: process, url: format!("https://{address}"), authority }
    }

    fn fetch(&self, path: &str, more: &[&str]) -> Fetched {
        let fixed = ["--cacert", &self.authority, "--interface", VISITOR, "--compressed"];
        fetch(&format!("{}{path}", self.url), &[&fixed[..], more].concat())
    }

    /// Calls an operation that must succeed.
    fn call(&self, path: &str, more: &[&str]) -> Value {
        let said = self.fetch(&format!("{API}{path}"), more);
        assert!(said.status < 300, "{path}: {said:?}");
        serde_json::from_str(&said.body).unwrap_or_else(|_| panic!("{path}: {said:?}"))
    }
}

#[test]
#[ignore = "slow"]
fn programs_work_behind_nginx() {
    work_behind("nginx");
}

#[test]
#[ignore = "slow"]
fn programs_work_behind_haproxy() {
    work_behind("haproxy");
}

fn work_behind(kind: &str) {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}proxies = [\"127.0.0.1\"]\n"));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let rows = ["jo", "mo", "bo", "al"].map(|name| format!("{name},{PASSWORD},\n")).concat();
    node.import(&format!("username,password,hotp_key\nann,{PASSWORD},{}\n{rows}", KEY.0));
    node.cli(&["admin", "add", "ann", "--role", "owner"]).done();
    let program = Program::new(&node, &certificates, &["users.edit", "logins.decide"]);
    let key = format!("Authorization: Bearer {}", program.key);
    let proxy = Proxy::start(kind, &node, &certificates);
    node.cli(&["settings", "set", "app.url", &proxy.url]).done();

    visitors_cannot_name_themselves(&node, &proxy);
    versions_survive_compression(&proxy, &key);
    nothing_waits_too_long(&node, &certificates, &proxy, &key);
}

fn visitors_cannot_name_themselves(node: &Node, proxy: &Proxy) {
    let sign_in = json!({ "username": "ann", "password": PASSWORD, "portal": true }).to_string();
    let status = |header: &str| {
        proxy.call("/sessions", &["--header", header, "--json", &sign_in])["login"]["status"].take()
    };
    node.cli(&["application", "edit", "portal", "--trusted-network", "127.0.0.0/30"]).done();
    for header in ["X-Forwarded-For: 127.0.0.2", "X-Forwarded-For: ø", "Forwarded: for=127.0.0.2"]
    {
        assert_eq!(status(header), "open", "{header}");
    }
    node.cli(&["application", "edit", "portal", "--trusted-network", VISITOR]).done();
    assert_eq!(status("X-Forwarded-For: 203.0.113.9"), "accepted");
}

fn versions_survive_compression(proxy: &Proxy, key: &str) {
    let path = format!("{API}/users/jo");
    let said = proxy.fetch(&path, &["--include", "--header", key]).body;
    assert!(said.contains("content-encoding: gzip") && said.contains("strict-transport"), "{said}");
    let tag = said.lines().find_map(|line| line.strip_prefix("etag: ")).expect("a version");
    assert!(tag.starts_with("W/"), "{said}");
    let seen = format!("If-Match: {}", tag.trim());
    for (mail, expected) in [("jo@example.org", 200), ("joe@example.org", 412)] {
        let body = json!({ "mail": mail }).to_string();
        let edit = ["--request", "PATCH", "--header", key, "--header", &seen, "--json", &body];
        assert_eq!(proxy.fetch(&path, &edit).status, expected, "{mail}");
    }
}

/// Nobody answers on any phone, for longer than the proxy waits.
fn nothing_waits_too_long(node: &Node, certificates: &Certificates, proxy: &Proxy, key: &str) {
    node.cli(&["settings", "set", "invitation.needs_password", "0"]).done();
    let [idle, _, bos_phone, _] =
        ["jo", "mo", "bo", "al"].map(|user| Phone::new(node, certificates, user, user));
    node.add_client("vpn", "127.0.0.1", &[]);
    node.cli(&["settings", "set", "app.seconds", "25"]).done();
    let ann = json!({ "username": "ann", "password": PASSWORD, "passcode": KEY.passcode(0) });
    let session = proxy.call("/sessions", &["--json", &ann.to_string()]);
    let secret = text(&session, "secret");
    // The sign-ins start one after the other, and only wait together. A node rejects a password
    // that has waited two seconds for a free core.
    let login = json!({ "username": "mo", "password": PASSWORD }).to_string();
    let open = proxy.call("/authentications", &["--header", key, "--json", &login]);
    thread::scope(|threads| {
        threads.spawn(|| {
            let wait = ["logins", "--wait", "22s", "--format", "json", "--server", &proxy.url];
            assert_eq!(idle.run(&wait).json(), json!([]));
        });
        threads.spawn(|| {
            let path = format!("/authentications/{}?wait=50", text(&open, "id"));
            proxy.call(&path, &["--header", key]);
        });
        threads.spawn(|| {
            let login = json!({ "username": "bo", "credential": PASSWORD, "client": "vpn" });
            let bearer = format!("Authorization: Bearer {secret}");
            let report = proxy.call("/test", &["--header", &bearer, "--json", &login.to_string()]);
            assert_eq!(report["outcome"], "reject", "{report}");
        });
        assert_eq!(bos_phone.logins(node, "50s").len(), 1);
        let (cookie, form) =
            (format!("watchword={secret}"), format!("username=al&typed={PASSWORD}"));
        let origin = format!("Origin: {}", proxy.url);
        let form = ["--cookie", &cookie, "--header", &origin, "--data", &form];
        let page = proxy.fetch("/admin/applications/named/vpn/test", &form);
        assert!(page.body.starts_with(' ') && page.body.contains("Denied."), "{page:?}");
    });
}
