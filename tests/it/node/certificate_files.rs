//! A node with a certificate as Windows exports it, and commands that trust it by its fingerprint.

use crate::delivery::app::address;
use crate::harness::{Certificates, Directory, run, watchword};

#[test]
fn a_node_shows_a_pfx_file_and_a_command_trusts_it_by_its_fingerprint() {
    let (certificates, directory) = (Certificates::new(), Directory::new());
    let export = "pkcs12 -export -legacy -in server.pem -inkey server.key -certfile ca.pem";
    certificates.openssl(&format!("{export} -passout pass:typed -out server.pfx"));
    certificates.openssl("x509 -in ca.pem -outform DER -out ca.cer");
    let file = std::fs::read_to_string(directory.config()).expect("its file");
    let pfx = certificates.path("server.pfx");
    let file = format!("{file}\n[https]\nlisten = \"127.0.0.1:0\"\ncertificate_file = {pfx:?}\n");
    directory.write_file("watchword.toml", &file);
    directory.cli(&["init"]).done();
    let checked = directory.cli(&["check"]);
    assert!(checked.stdout.contains("set passphrase_file to that file"), "{checked}");
    directory.write_file("passphrase", "typed\r\n");
    directory.write_file("watchword.toml", &format!("{file}passphrase_file = \"passphrase\"\n"));
    let node = directory.serve();

    node.cli(&["application", "add", "sdk", "shop"]).done();
    let key = node.cli(&["key", "add", "shop"]).done();
    let key = node.directory().write_file("shop.key", &key);
    let log_in = |trust: &[&str]| {
        let mut command = watchword();
        command.args(["login", &address(&node)]).args(trust).arg("--key-file").arg(&key);
        run(command.env("XDG_CONFIG_HOME", certificates.path("home")), "")
    };
    let said = log_in(&[]).refused();
    assert!(said.contains(&certificates.fingerprint) && said.contains("--fingerprint"), "{said}");
    log_in(&["--fingerprint", &certificates.fingerprint]).done();
    log_in(&["--ca-file", &certificates.path("ca.cer").display().to_string()]).done();
}
