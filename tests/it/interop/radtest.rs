//! radtest, FreeRADIUS's program that tries a login with each method. It signs its requests.

use std::net::SocketAddr;
use std::process::Command;

use crate::harness::{Certificates, FreeRadius, KEY, Node, Outcome, SECRET, run};

/// Tries alice's login by `method` with `password`. radtest must find the address of this host by
/// its name.
fn radtest(server: SocketAddr, method: &str, password: &str) -> Outcome {
    let mut radtest = Command::new("radtest");
    radtest.args([
        "-t",
        method,
        "alice",
        password,
        &server.to_string(),
        "0",
        SECRET,
        "0",
        "127.0.0.1",
    ]);
    run(&mut radtest, "")
}

#[test]
fn each_method_is_accepted_with_the_right_password_alone() {
    let target = FreeRadius::start(&Certificates::new(), &["alice"]);
    let node = Node::start();
    let secret = node.directory().write_file("far.secret", FreeRadius::SECRET);
    let (server, secret) = (target.address.to_string(), secret.to_str().expect("UTF-8"));
    let add = ["directory", "add", "radius", "far", "--server", &server, "--secret-file", secret];
    node.cli(&add).done();
    node.add_client("host", "127.0.0.1", &["--first-factor", "far", "--second-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));
    for method in ["pap", "chap", "mschap"] {
        let said = radtest(node.radius, method, &FreeRadius::password("alice")).done();
        assert!(said.contains("Received Access-Accept"), "{method}: {said}");
        assert!(said.contains("Filter-Id = \"staff\""), "{method}: {said}");
        let has_keys =
            said.contains("MS-CHAP-MPPE-Keys") && said.contains("MS-MPPE-Encryption-Policy");
        assert_eq!(has_keys, method == "mschap", "{method}: {said}");
        let said = radtest(node.radius, method, "another password");
        assert!(said.stdout.contains("Received Access-Reject"), "{method}: {said}");
        assert_eq!(node.last_reason(), "wrong password", "{method}");
    }
}

#[test]
fn a_local_password_with_a_passcode_behind_it_is_accepted_once() {
    let node = Node::start();
    node.add_client("host", "127.0.0.1", &[]);
    node.import(&format!("username,password,hotp_key\nalice,correct horse,{}\n", KEY.0));
    let typed = format!("correct horse,{}", KEY.passcode(0));
    let said = radtest(node.radius, "pap", &typed).done();
    assert!(said.contains("Received Access-Accept"), "{said}");
    let said = radtest(node.radius, "pap", &typed);
    assert!(said.stdout.contains("Received Access-Reject"), "{said}");
}
