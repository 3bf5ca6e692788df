//! Delivery hosts, which send for the nodes: `watchword delivery`.

use watchword_radius::packet::Code;

use crate::delivery::app::{Phone, node};
use crate::delivery::push::{add_provider, woken_by};
use crate::delivery::sms::passcode;
use crate::harness::{
    Baresip, CalleeBehaviour, Certificates, Nas, Node, PASSWORD, Process, PushService, Question,
    Sipp, Smsc, code_of, in_namespaces, watchword, write_secret,
};

const NUMBER: &str = "+49 30 22730000";

/// Starts a host that connects to `node`. Returns it with the digest of its key, by which the node
/// knows it.
fn host(node: &Node, certificates: &Certificates, name: &str) -> (Process, String) {
    certificates.issue(name, &[name]);
    let process = start(node, certificates, name);
    let stranger = "no provider uses the delivery host with SHA-256 key fingerprint ";
    let digest = process.wait_for_error("what it lacks", |line| {
        line.split_once(stranger).map(|(_, rest)| rest.chars().take(64).collect::<String>())
    });
    (process, digest)
}

/// Starts a host with the certificate `name`.
fn start(node: &Node, certificates: &Certificates, name: &str) -> Process {
    let file = certificates.path(&format!("{name}.toml"));
    let address = node.https.expect("it answers hosts");
    write_secret(
        &file,
        &format!(
            "nodes = [\"{address}\"]\ncertificate_file = \"{name}.pem\"\nkey_file = \"{name}.key\"\nca_file = \"ca.pem\"\n"
        ),
    );
    // If the host wrote any files, they would be in this directory.
    let own = certificates.path(name);
    std::fs::create_dir_all(&own).expect("a directory");
    let mut command = watchword();
    command.current_dir(&own).env("HOME", &own).env("TMPDIR", &own);
    Process::spawn(name, command.arg("delivery").arg("--config").arg(&file))
}

fn attached(node: &Node, digest: &str) {
    node.process().wait_for_error("that it is attached", |line| {
        (line.contains("delivery host connected") && line.contains(digest)).then_some(())
    });
}

/// Adds the centre as a provider. The nodes ask it through the hosts with these digests.
fn add_smsc(node: &Node, smsc: &Smsc, hosts: &[&str]) {
    // Tests count the texts, so their further changes must send none.
    node.cli(&["settings", "set", "notify.changes_by_others", "0"]).done();
    let secret = node.directory().write_file("provider.secret", "secret").display().to_string();
    let address = smsc.address.to_string();
    let add = ["provider", "add", "smpp", "carrier", "--address", &address, "--account", "mfa"];
    let through = hosts.iter().flat_map(|digest| ["--through", digest]).collect::<Vec<_>>();
    node.cli(&[&add[..], &["--replace", "--password-file", &secret], &through].concat()).done();
}

#[test]
fn texts_go_through_whichever_host_is_attached() {
    let (certificates, smsc) = (Certificates::new(), Smsc::start());
    let node = node(&certificates, &[]);
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER]).done();
    let (one, first) = host(&node, &certificates, "one");
    node.process().wait_for_error("that it is nobody's", |line| {
        (line.contains("no provider uses the delivery host") && line.contains(&first)).then_some(())
    });
    let (two, second) = host(&node, &certificates, "two");
    add_smsc(&node, &smsc, &[&first, &second]);
    attached(&node, &first);
    attached(&node, &second);
    let mut nas = Nas::new(&node);
    let mut hosts = vec![one, two];
    for number in 0..2 {
        let challenge = nas.ask(&Question::login("jo", PASSWORD));
        let answer = Question::login("jo", &passcode(&smsc, number)).answering(&challenge);
        assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
        // The next login must find at once that this host is gone.
        drop(hosts.remove(0));
        node.process().wait_for_error("that it has left", |line| {
            (line.matches("has disconnected").count() > 0).then_some(())
        });
    }
    assert_eq!(smsc.texts().len(), 2);
    // The last host is gone. The node may know this already or not, but it cannot accept the login.
    let refused = nas.ask(&Question::login("jo", PASSWORD)).code;
    assert_ne!(refused, Code::AccessAccept);
}

#[test]
fn a_host_whose_certificate_is_renewed_is_known_by_its_key() {
    let (certificates, smsc) = (Certificates::new(), Smsc::start());
    let node = node(&certificates, &[]);
    let (host, key) = host(&node, &certificates, "host");
    add_smsc(&node, &smsc, &[&key]);
    attached(&node, &key);
    drop(host);
    let certificate = certificates.renew("host", &["host"]);
    let renewed = start(&node, &certificates, "host");
    let is_attached = |line: &str| line.contains("connected to the node").then_some(());
    renewed.wait_for_error("that it is attached again", is_attached);
    drop(renewed);
    // If an administrator has entered the digest of the certificate, the node warns before it is
    // renewed.
    add_smsc(&node, &smsc, &[&certificate]);
    let known = start(&node, &certificates, "host");
    known.wait_for_error("that it is attached", is_attached);
    node.process().wait_for_error("a warning", |line| {
        (line.contains("will be refused when its certificate is renewed") && line.contains(&key))
            .then_some(())
    });
}

#[test]
fn a_host_keeps_nothing_on_a_disk() {
    let (certificates, service) = (Certificates::new(), PushService::start());
    let mut smsc = Smsc::start();
    let node = node(&certificates, &[]);
    let (host, digest) = host(&node, &certificates, "host");
    // The first byte that the host writes into a file ends it.
    host.limit_files(0);
    add_smsc(&node, &smsc, &[&digest]);
    add_provider(&node, service.address, &["--through", &digest]);
    attached(&node, &digest);
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER]).done();
    let mut nas = Nas::new(&node);
    let challenge = nas.ask(&Question::login("jo", PASSWORD));
    let answer = Question::login("jo", &passcode(&smsc, 0)).answering(&challenge);
    assert_eq!(code_of(&mut nas, &answer), Code::AccessAccept);
    let phone = Phone::new(&node, &certificates, "jo", "phone.json");
    let made = woken_by(&service, &node, &certificates, &phone);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    service.told(&made, 1);
    phone.run(&["approve"]).done();
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    // A user's answer to a text comes back through the host.
    let number = ["--number", "+49 30 22730001", "--by", "reply"];
    node.cli(&[&["method", "add", "mo", "phone"], &number[..]].concat()).done();
    let sent = nas.sealed(&Question::login("mo", PASSWORD));
    nas.send(&sent.bytes);
    let right = passcode(&smsc, 1);
    smsc.reply("493022730001", &right);
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    let left = std::fs::read_dir(certificates.path("host")).expect("its directory").count();
    assert_eq!(left, 0, "files");
    // A crash must not write the host's memory to a file, because it contains the providers'
    // passwords.
    let limits = std::fs::read_to_string(format!("/proc/{}/limits", host.id())).expect("it runs");
    let core = limits.lines().find_map(|line| line.strip_prefix("Max core file size"));
    let core: Vec<_> = core.expect("a limit").split_whitespace().take(2).collect();
    assert_eq!(core, ["0", "0"], "for now, and at most");
}

#[test]
fn a_call_is_made_by_a_host() {
    in_namespaces(call);
}

fn call() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "call"]).done();
    let (_host, digest) = host(&node, &certificates, "host");
    let mut nas = Nas::new(&node);
    for (manner, code) in [
        (CalleeBehaviour::Presses("#"), Code::AccessAccept),
        (CalleeBehaviour::Says("486 Busy Here"), Code::AccessReject),
        (CalleeBehaviour::HangsUp, Code::AccessReject),
    ] {
        let phone = Sipp::start(&manner);
        let address = phone.address.to_string();
        let add = ["provider", "add", "sip", "pbx", "--address", &address, "--sender", "4711"];
        node.cli(&[&add[..], &["--timeout", "2s", "--replace", "--through", &digest]].concat())
            .done();
        attached(&node, &digest);
        assert_eq!(nas.login("jo", PASSWORD), code, "{}", node.last_reason());
        phone.ended();
    }
    assert_eq!(node.last_reason(), "the call was ended without an answer");
}

#[test]
fn a_call_is_finished_though_its_node_and_its_host_are_to_stop() {
    in_namespaces(last_call);
}

fn last_call() {
    let certificates = Certificates::new();
    let phone = Baresip::start("+493022730000");
    let node = node(&certificates, &[]);
    node.cli(&["method", "add", "jo", "phone", "--number", NUMBER, "--by", "call"]).done();
    let (host, digest) = host(&node, &certificates, "host");
    let address = phone.address.to_string();
    let add = ["provider", "add", "sip", "pbx", "--address", &address, "--sender", "4711"];
    node.cli(&[&add[..], &["--through", &digest]].concat()).done();
    attached(&node, &digest);
    let mut nas = Nas::new(&node);
    let sent = nas.sealed(&Question::login("jo", PASSWORD));
    nas.send(&sent.bytes);
    phone.answers(1);
    for process in [&host, node.process()] {
        process.signal("TERM");
        let stops = |line: &str| line.contains("stopping").then_some(());
        process.wait_for_error("that it is to stop", stops);
    }
    phone.press(1, "#");
    assert_eq!(nas.receive(&sent).code, Code::AccessAccept);
    phone.ends(1);
    node.stop();
}
