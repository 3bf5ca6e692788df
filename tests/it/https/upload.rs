//! Certificates that nodes make themselves, and those that administrators bring.

use std::fs;

use time::OffsetDateTime;

use super::*;
use crate::cluster::backup::passphrase;
use crate::harness::{Certificates, Outcome, free_port, get, write_secret};

/// An authority, an intermediate one, and `mfa.pem` with `mfa.key` from that. The key is RSA with
/// this many bits. `mfa.pfx` has all of them under the password in `password`.
fn company(bits: u32) -> Certificates {
    let files = Certificates::new();
    write_secret(&files.path("password"), "typed\n");
    write_secret(&files.path("between.ext"), "basicConstraints=critical,CA:TRUE\n");
    write_secret(&files.path("mfa.ext"), &format!("subjectAltName=DNS:{NAME}\n"));
    let curve = "ec -pkeyopt ec_paramgen_curve:P-256";
    files.openssl(&format!(
        "req -x509 -newkey {curve} -nodes -keyout root.key -subj /CN=Root -out root.pem"
    ));
    for (name, key, issuer) in
        [("between", curve.to_owned(), "root"), ("mfa", format!("rsa:{bits}"), "between")]
    {
        files.openssl(&format!(
            "req -newkey {key} -nodes -keyout {name}.key -subj /CN={name} -out {name}.csr"
        ));
        files.openssl(&format!(
            "x509 -req -in {name}.csr -CA {issuer}.pem -CAkey {issuer}.key -extfile {name}.ext -out {name}.pem"
        ));
    }
    files.openssl("pkcs12 -export -in mfa.pem -inkey mfa.key -certfile between.pem -passout pass:typed -out mfa.pfx");
    files
}

fn text(files: &Certificates, name: &str) -> String {
    fs::read_to_string(files.path(name)).expect("a file")
}

/// Runs `certificate upload`. Each word that is no option is one of the files.
fn upload(node: &Node, files: &Certificates, line: &str) -> Outcome {
    let path = |word: &str| match word.starts_with("--") {
        true => word.to_owned(),
        false => files.path(word).display().to_string(),
    };
    let words: Vec<_> = line.split(' ').map(path).collect();
    let words = words.iter().map(String::as_str);
    node.cli(&["certificate", "upload"].into_iter().chain(words).collect::<Vec<_>>())
}

#[test]
fn a_browser_that_leaves_out_https_is_told_so() {
    let (status, said) = get(https(&start("")), "/admin");
    assert_eq!(status, 400);
    assert_eq!(said, "This port requires HTTPS. Use a URL that starts with https://\n");
}

#[test]
fn no_mistake_in_an_upload_changes_what_a_node_shows() {
    let (files, node) = (company(2_048), start(""));
    node.cli(&["settings", "set", "app.url", &format!("https://{NAME}")]).done();
    let own = show(&node)["nodes"][0].clone();
    assert_eq!(own["source"], "self-signed");
    let yesterday =
        OffsetDateTime::from_unix_timestamp(watchword_base::clock::now().seconds() as i64 - 86_400);
    files.issue_until("old", &[NAME], yesterday.expect("a time"));
    files.issue("other", &["www.example.org"]);
    write_secret(&files.path("wrong"), "mistyped\n");
    for (line, said) in [
        ("mfa.pfx", "the file is encrypted; enter its password"),
        ("mfa.pfx --password-file wrong", "the password for this file is incorrect"),
        ("mfa.pem", "the private key is missing"),
        ("mfa.key", "no certificate found in the file"),
        ("password", "not in PEM, DER, PFX or P7B format"),
        ("mfa.pem --key-file other.key", "key does not match the certificate"),
        ("old.pem --key-file old.key", "it expired at"),
        ("root.pem --key-file root.key", "it is a CA certificate"),
        (
            "other.pem --key-file other.key",
            "is valid for www.example.org, but the public URL uses mfa.example.org",
        ),
    ] {
        let refused = upload(&node, &files, line).refused();
        assert!(refused.contains(said), "{line}: {refused}");
    }
    let node = node.kill().serve();
    assert!(
        is_pinned(https(&node), &own["certificate"]["fingerprint"]),
        "the same after a restart"
    );
    assert_eq!(audited(&node), [""; 0]);

    let alone = upload(&node, &files, "other.pem --key-file other.key --other-name");
    assert!(alone.stderr.contains("is not valid for mfa.example.org"), "{alone}");
    assert!(alone.stderr.contains("has no intermediate certificates"), "{alone}");
    assert!(alone.stderr.contains("must be updated with the new fingerprint"), "{alone}");
    let backwards = ["root.pem", "mfa.key", "between.pem", "mfa.pem"].map(|it| text(&files, it));
    write_secret(&files.path("backwards.pem"), &backwards.concat());
    upload(&node, &files, "backwards.pem").done();
    let trust = authority(&text(&files, "root.pem"));
    let chain = wait_until_shown(&node, &trust, &show(&node)["certificate"]["fingerprint"]);
    let served: Vec<_> =
        chain.iter().map(|it| watchword_keys::certificate::pem("CERTIFICATE", it)).collect();
    assert_eq!(served, ["mfa.pem", "between.pem", "root.pem"].map(|it| text(&files, it)));
    assert_eq!(audited(&node), ["upload", "upload"]);
}

/// A browser offers no way past such a certificate, so nobody could reach the console to replace it.
#[test]
fn a_certificate_with_which_browsers_cannot_connect_is_refused() {
    let (files, node) = (Certificates::new(), start(""));
    let uploaded = |key: &str| {
        files.openssl(&format!(
            "req -x509 -newkey {key} -nodes -keyout own.key -out own.pem -subj /CN={NAME} \
             -addext subjectAltName=DNS:{NAME} -addext basicConstraints=CA:FALSE"
        ));
        upload(&node, &files, "own.pem --key-file own.key")
    };
    for (key, said) in [
        ("ed25519", "browsers do not support this key type"),
        ("ec -pkeyopt ec_paramgen_curve:P-521", "browsers do not support this key type"),
        ("rsa:2048 -addext keyUsage=keyEncipherment,dataEncipherment", "digital signature"),
    ] {
        let refused = uploaded(key).refused();
        assert!(refused.contains(said), "{key}: {refused}");
    }
    assert_eq!(show(&node)["nodes"][0]["source"], "self-signed");
    uploaded("ec -pkeyopt ec_paramgen_curve:P-384 -addext keyUsage=critical,digitalSignature")
        .done();
}

#[test]
#[ignore = "slow"]
fn all_nodes_show_one_upload_unless_they_have_files() {
    let (files, ldaps) = (company(4_096), free_port());
    let first = start(&format!("[ldap]\nlisten = []\ntls_listen = [\"{ldaps}\"]"));
    let token = first.token(&["--uses", "3"]);
    let second = without_files(Directory::for_peers(), "").join(&first, &token);
    let with_files = Directory::for_peers().with_https(&files).join(&first, &token);
    let trust = authority(&text(&files, "root.pem"));
    assert_eq!(handshake(https(&first), &trust), None);

    upload(&second, &files, "mfa.pfx --password-file password").done();
    let digest = show(&first)["certificate"]["fingerprint"].clone();
    let late = without_files(Directory::for_peers(), "").join(&first, &token);
    for node in [&first, &second, &late] {
        wait_until_shown(node, &trust, &digest);
    }
    assert!(handshake(ldaps, &trust).is_some(), "LDAP has the certificate of HTTPS");
    with_files.wait_for_status("it has followed", |it| it["https"]["revision"] == 1);
    assert!(is_pinned(https(&with_files), &files.fingerprint.as_str().into()));
    // A new node asks only the nodes that it has heard from.
    late.wait_for_status("all nodes are up", |it| it["down"].as_array().is_some_and(Vec::is_empty));
    let shown = show(&late);
    let sources = shown["nodes"].as_array().expect("a list").iter().map(|it| &it["source"]);
    assert_eq!(sources.collect::<Vec<_>>(), ["cluster", "cluster", "files", "cluster"]);
}

#[test]
#[ignore = "slow"]
fn the_certificate_outlasts_a_new_data_key_and_a_restore() {
    let (files, node) = (company(4_096), start(""));
    upload(&node, &files, "mfa.pfx --password-file password").done();
    let digest = show(&node)["certificate"]["fingerprint"].clone();
    let trust = authority(&text(&files, "root.pem"));
    node.cli(&["rekey", "--rotate"]).done();
    node.wait_for_status("the old key is gone", |it| it["data_keys_held"] == 1);
    let node = node.kill().serve();
    assert!(handshake(https(&node), &trust).is_some(), "from the first connection on");

    let file = node.directory().path("backup").display().to_string();
    node.cli(&["backup", &file, "--passphrase-file", &passphrase(node.directory())]).done();
    let _lost = node.kill();
    let new = without_files(Directory::for_peers(), "");
    crate::harness::run(&mut crate::cluster::backup::restore(&new, &file), "").done();
    wait_until_shown(&new.serve(), &trust, &digest);
}
