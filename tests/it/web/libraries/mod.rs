//! Libraries for OpenID Connect sign people in at a real node, without a browser.

use crate::harness::{Certificates, Directory, Process, program, script};

#[test]
fn openid_client_accepts_what_we_issue_with_names_in_every_script() {
    run_at_node("libraries/openid_client.js");
}

#[test]
#[ignore = "slow"]
fn authlib_accepts_what_we_issue_with_names_in_every_script() {
    run_at_node("libraries/authlib.js");
}

/// Runs the script at this path below `web/` against one node.
pub(super) fn run_at_node(name: &str) {
    let certificates = Certificates::new();
    let node = Directory::initialised().with_https(&certificates).serve();
    let url = format!("https://localhost:{}", node.https.expect("a port").port());
    let mut command = script(&format!("../web/{name}"));
    command.arg(program()).arg(node.directory().config()).arg(url);
    command.env("NODE_EXTRA_CA_CERTS", certificates.authority());
    let mut process = Process::spawn(name, &mut command);
    assert!(process.wait_while_it_prints().success(), "{process}");
    println!("{}", process.output());
}
