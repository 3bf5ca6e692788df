//! The steps of the setup that need real sockets: ports that open, and servers with certificates.

use std::net::TcpStream;

use serde_json::Value;

use super::roles::Desk;
use crate::delivery::app::{address, node};
use crate::harness::{Certificates, Mailbox, READER, Slapd, free_port};

#[test]
fn ldap_ports_follow_the_settings_without_a_restart() {
    let (certificates, [plain, tls]) = (Certificates::new(), [free_port(), free_port()]);
    let node = node(&certificates, &[]);
    let set = |key, port: u16| node.cli(&["settings", "set", key, &port.to_string()]).done();
    let listeners = |status: &Value| status["ldap"].as_array().map_or(0, Vec::len);
    set("ldap.port", plain.port());
    set("ldap.tls_port", tls.port());
    node.wait_for_status("both ports", |status| listeners(status) == 2);
    assert!([plain, tls].iter().all(|port| TcpStream::connect(port).is_ok()));

    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    set("ldap.port", taken.local_addr().expect("its address").port());
    node.wait_for_status("an alert", |it| it["alerts"][0]["code"] == "ldap_port_unavailable");
    assert!(TcpStream::connect(plain).is_err());
    drop(taken);
    node.wait_for_status("both ports again", |status| listeners(status) == 2);
}

#[test]
fn a_public_url_counts_only_if_something_listens_at_its_port() {
    let certificates = Certificates::new();
    let node = node(&certificates, &[]);
    let step = |url: &str| {
        node.cli(&["settings", "set", "app.url", url]).done();
        let steps = node.cli(&["setup", "--format", "json"]).json();
        steps[0]["state"].as_str().expect("a state").to_owned()
    };
    assert_eq!(step(&format!("https://{}", free_port())), "begun");
    let balancer = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    assert_eq!(step(&format!("https://{}", balancer.local_addr().expect("its address"))), "done");
    assert_eq!(step(&address(&node)), "done");
}

#[test]
fn a_button_trusts_the_certificate_of_an_smtp_server() {
    let certificates = Certificates::new();
    let (node, mailbox) = (node(&certificates, &[]), Mailbox::guarded(&certificates, "starttls"));
    let desk = Desk::new(&node, &certificates, "owner", &[]);
    let form = format!(
        "kind=smtp&host=127.0.0.1&port={}&security=starttls&account=mfa&password=secret&timeout=5\
         &sender=mfa@example.org&to=it@example.org",
        mailbox.address.port()
    );
    let asked = desk.send("/mail-server/edit", &form).body;
    let trust = format!("name=\"trust\" value=\"{}\"", certificates.fingerprint);
    assert!(asked.contains(&trust) && asked.contains("Trust certificate and save"), "{asked}");
    desk.send("/mail-server/edit", &format!("{form}&trust={}", certificates.fingerprint));
    mailbox.line("To: it@example.org");
}

#[test]
fn a_button_applies_the_lockout_settings_that_fit_the_directory() {
    let certificates = Certificates::new();
    let (node, slapd) = (node(&certificates, &[]), Slapd::company(&certificates, 0, ""));
    let password = node.directory().write_file("account.password", READER.1);
    let account = ["--account", "reader", "--account-password-file", password.to_str().unwrap()];
    let server = ["--server", &slapd.ldap, "--fingerprint", &certificates.fingerprint];
    node.cli(&[&["directory", "connect", "example.org"], &account[..], &server].concat()).done();
    let desk = Desk::new(&node, &certificates, "owner", &[]);
    let directory_page = || desk.open("/directories/named/example.org/servers").body;
    let field = |page: &str, name: &str| {
        let (_, rest) = page.split_once(&format!("name=\"{name}\" value=\"")).expect(name);
        format!("{name}={}", rest.split('"').next().unwrap().replace("&#34;", "%22"))
    };

    let values = field(&directory_page(), "values");
    let review = desk.send("/settings/apply", &values).body;
    desk.send("/settings/apply", &format!("{values}&{}", field(&review, "revision")));

    // The directory locks after 5 failures, and remembers them for 30 minutes.
    let setting = |key| node.cli(&["settings", "get", key]).done().trim().to_owned();
    let keys = ["lockout.password_failures", "lockout.minutes", "lockout.reset_minutes"];
    assert_eq!(keys.map(setting), ["4", "30", "30"]);
    assert!(!directory_page().contains("Lockout settings"));
}
