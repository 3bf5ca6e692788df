//! Programs of others verify our SAML responses. The scripts beside this file have the steps.

use crate::harness::{Certificates, Directory, Process, script, watchword};

/// Runs the script `name` against one node.
fn verify_by(name: &str) {
    let certificates = Certificates::new();
    let directory = Directory::new().with_https(&certificates);
    directory.cli(&["init"]).done();
    let node = directory.serve();
    let url = format!("https://localhost:{}", node.https.expect("it serves pages").port());
    let mut command = script(&format!("../web/saml_verifiers/{name}"));
    command.arg(watchword().get_program()).arg(node.directory().config());
    command.arg(url).arg(certificates.authority());
    let mut process = Process::spawn(name, &mut command);
    assert!(process.wait_while_it_prints().success(), "{process}");
    assert!(process.output().contains("\ndone "), "{process}");
    println!("{}", process.output());
}

#[test]
fn xmlsec1_accepts_names_in_every_script_and_refuses_a_changed_one() {
    verify_by("xmlsec1.js");
}

#[test]
#[ignore = "slow"]
fn python3_saml_signs_people_in_with_names_in_every_script() {
    verify_by("python3_saml.js");
}
