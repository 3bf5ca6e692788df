//! Who counts as the sender of a login: what proxies say, and what programs report.

use std::fs;

use serde_json::{Value, json};

use super::{PASSWORD, Program, ask};
use crate::harness::{Certificates, Directory, KEY};

#[test]
fn only_a_sender_who_can_be_read_is_in_a_trusted_network() {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    let file = fs::read_to_string(directory.config()).expect("its file");
    directory.write_file("watchword.toml", &format!("{file}proxies = [\"127.0.0.1\"]\n"));
    directory.cli(&["init"]).done();
    let node = directory.serve();
    node.import(&format!("username,password,hotp_key\njo,{PASSWORD},{}\n", KEY.0));
    let shop = Program::new(&node, &certificates, &["logins.decide"]);
    for client in ["portal", "program logins.decide"] {
        node.cli(&["application", "edit", client, "--trusted-network", "127.0.0.0/8"]).done();
    }

    let authority = certificates.authority();
    let sign_in = json!({ "username": "jo", "password": PASSWORD, "portal": true }).to_string();
    for (header, status) in [
        ("X-Forwarded-For: 203.0.113.9:51234", "open"),
        ("X-Forwarded-For: unknown", "open"),
        ("Via: 1.1 a proxy that names nobody", "open"),
        ("Forwarded: for=203.0.113.9", "open"),
        ("X-Forwarded-For: 127.0.0.9:51234", "accepted"),
        ("Forwarded: for=\"127.0.0.9:51234\"", "accepted"),
    ] {
        let arguments = ["--cacert", &authority, "--header", header, "--json", &sign_in];
        let (_, said) = ask(&node, "/sessions", &arguments);
        assert_eq!(said["login"]["status"], status, "{header}: {said}");
    }

    let login = |remote: &str| -> Value {
        let login = json!({ "username": "jo", "password": PASSWORD, "remote": remote });
        shop.post(&node, "/authentications", &login).1["status"].take()
    };
    assert_eq!(login("127.0.0.9, 203.0.113.9"), "open");
    assert_eq!(login("[::ffff:127.0.0.9]:51234"), "accepted");
}
