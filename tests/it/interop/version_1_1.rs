//! RADIUS/1.1 with pyrad2, as a client and as the server of Watchword. In these tests pyrad2 uses
//! only this version.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Command;

use crate::harness::{Certificates, Directory, KEY, Node, Outcome, Process, free_port, run};

/// `tests/run setup` puts the library there.
fn pyrad2(arguments: &[&str]) -> Command {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new("/usr/bin/python3");
    python.env("PYTHONPATH", root.join("target/peers/python"));
    python.arg(root.join("tests/it/interop/version_1_1.py")).args(arguments);
    python
}

/// Logs jo in with the text `typed`.
fn ask(server: SocketAddr, certificates: &Certificates, version: &str, more: &[&str]) -> Outcome {
    let (port, dir) = (server.port().to_string(), certificates.path(""));
    let fixed = ["ask", &port, dir.to_str().expect("UTF-8"), "client", version, "jo"];
    run(&mut pyrad2(&[&fixed[..], more].concat()), "")
}

fn node(certificates: &Certificates) -> Node {
    let node = Directory::initialised().with_radsec(certificates, "server").serve();
    node.import(&format!("username,password,hotp_key\njo,correct horse,{}\n", KEY.0));
    node
}

#[test]
fn a_client_is_answered_in_its_version() {
    let certificates = Certificates::new();
    let node = node(&certificates);
    let digest = certificates.issue("client", &["client.example.org"]);
    node.cli(&["application", "add", "radsec", "new", "--fingerprint", &digest]).done();
    let radsec = node.radsec.expect("it answers over TLS");
    for (version, counter) in [("1.1", 0), ("1.0", 1)] {
        let typed = format!("correct horse,{}", KEY.passcode(counter));
        let said = ask(radsec, &certificates, version, &[&typed]).done();
        assert_eq!(said.lines().next(), Some("AccessAccept"), "{version}: {said}");
        // On another connection it is another request, even if every byte is the same.
        let said = ask(radsec, &certificates, version, &[&typed]).done();
        assert_eq!(said.lines().next(), Some("AccessReject"), "{version}: {said}");
        assert_eq!(node.last_reason(), "passcode used already");
    }
    let said = ask(radsec, &certificates, "1.1", &["correct horse"]).done();
    assert_eq!(said.lines().next(), Some("AccessChallenge"), "{said}");
    let state = said.lines().find_map(|line| line.strip_prefix("State ")).expect("a State");
    let said = ask(radsec, &certificates, "1.1", &[&KEY.passcode(2), state]).done();
    assert_eq!(said.lines().next(), Some("AccessAccept"), "{said}");

    // Another certificate of the same authority belongs to no client.
    certificates.issue("client", &["client.example.org"]);
    let refused = ask(radsec, &certificates, "1.1", &["correct horse"]);
    assert_ne!(refused.status, Some(0), "{refused}");
}

#[test]
fn a_server_is_asked_in_its_version() {
    let certificates = Certificates::new();
    certificates.issue("far", &["127.0.0.1"]);
    let (address, dir) = (free_port(), certificates.path(""));
    let (port, dir) = (address.port().to_string(), dir.to_str().expect("UTF-8"));
    let server = Process::spawn("pyrad2", &mut pyrad2(&["answer", &port, dir, "far"]));
    server.wait_for_error("that it listens", |line| line.contains("running on").then_some(()));
    let node = node(&certificates);
    let (server_at, authority) = (format!("radsec://{address}"), certificates.authority());
    let add =
        ["directory", "add", "radius", "far", "--server", &server_at, "--ca-file", &authority];
    node.cli(&add).done();
    let test = |password: &str| {
        node.cli_with(&["directory", "test", "far", "jo"], &format!("{password}\n")).stdout
    };
    assert!(test("the password of jo").contains("the password is correct"), "{server}");
    assert!(test("another").contains("the password is incorrect"), "{server}");
    assert!(server.errors().contains("RADIUS/1.1"), "{server}");
}
