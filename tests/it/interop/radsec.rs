//! RADIUS over TLS with radsecproxy and FreeRADIUS. Each is tested as a client of Watchword, and as
//! its server.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use crate::harness::{
    Certificates, Directory, FreeRadius, KEY, Node, Process, SECRET, eapol_test, free_port,
    radclient,
};

/// A node that shows the certificate called `node`, and jo, who has a password and a token.
fn node(certificates: &Certificates) -> Node {
    certificates.issue("node", &["127.0.0.1"]);
    let node = Directory::initialised().with_radsec(certificates, "node").serve();
    node.import(&format!(
        "username,password,hotp_key\njo,correct horse,{}\nalice,,{}\n",
        KEY.0,
        KEY.of("far").0
    ));
    node
}

/// Adds the client whose certificate is for `name`.
fn add_client(node: &Node, certificates: &Certificates, name: &str, policy: &[&str]) {
    let authority = certificates.authority();
    let known =
        ["application", "add", "radsec", name, "--certificate-name", name, "--ca-file", &authority];
    node.cli(&[&known[..], policy].concat()).done();
}

/// Starts a proxy, and returns its address. It accepts UDP from clients that know [`SECRET`], and
/// forwards the requests over TLS.
fn radsecproxy(dir: &Path, certificates: &Certificates, to: SocketAddr) -> (Process, SocketAddr) {
    certificates.issue("proxy", &["proxy.example.org"]);
    let address = free_port();
    let servers = format!(
        "ListenUDP {address}\n\
         client 127.0.0.1 {{\n type udp\n secret {SECRET}\n}}\n\
         server watchword {{\n host 127.0.0.1\n port {}\n type tls\n secret radsec\n}}\n\
         realm * {{\n server watchword\n}}\n",
        to.port(),
    );
    let process = proxy(dir, certificates, &servers);
    process.wait_for_datagrams(address);
    (process, address)
}

/// Starts a proxy for the other direction: it accepts TLS from Watchword, and asks `target` by UDP.
fn radsecproxy_before(
    dir: &Path,
    certificates: &Certificates,
    target: &FreeRadius,
) -> (Process, SocketAddr) {
    certificates.issue("proxy", &["127.0.0.1"]);
    let address = free_port();
    let servers = format!(
        "ListenTLS {address}\n\
         client watchword {{\n host 127.0.0.1\n type tls\n secret radsec\n}}\n\
         server freeradius {{\n host 127.0.0.1\n port {}\n type udp\n secret \"{}\"\n}}\n\
         realm * {{\n server freeradius\n}}\n",
        target.address.port(),
        FreeRadius::SECRET,
    );
    let process = proxy(dir, certificates, &servers);
    process.wait_for_listener(address);
    (process, address)
}

fn proxy(dir: &Path, certificates: &Certificates, servers: &str) -> Process {
    let config = dir.join("radsecproxy.conf");
    let tls = format!(
        "tls default {{\n CACertificateFile {}\n CertificateFile {}\n CertificateKeyFile {}\n}}\n",
        certificates.authority(),
        certificates.path("proxy.pem").display(),
        certificates.path("proxy.key").display(),
    );
    fs::write(&config, format!("LogLevel 2\n{tls}{servers}")).expect("written");
    let mut command = Command::new("radsecproxy");
    Process::spawn("radsecproxy", command.arg("-f").arg("-c").arg(&config))
}

fn ask(server: SocketAddr, secret: &str, pairs: &str) -> String {
    radclient(server, "auth", secret, pairs).stdout
}

#[test]
fn what_a_proxy_brings_over_tls_is_answered() {
    let (certificates, dir) = (Certificates::new(), tempfile::tempdir().expect("a directory"));
    let node = node(&certificates);
    add_client(&node, &certificates, "proxy.example.org", &["--reply", "Filter-Id=vpn"]);
    let radsec = node.radsec.expect("it answers over TLS");
    let (_proxy, address) = radsecproxy(dir.path(), &certificates, radsec);

    let login = |passcode: &str| {
        format!(
            "User-Name=jo,User-Password=\"correct horse,{passcode}\",Message-Authenticator=0x00\n"
        )
    };
    let said = ask(address, SECRET, &login(&KEY.passcode(0)));
    assert!(
        said.contains("Received Access-Accept") && said.contains("Filter-Id = \"vpn\""),
        "{said}"
    );
    let said = ask(address, SECRET, &login(&KEY.passcode(0)));
    assert!(said.contains("Received Access-Reject"), "{said}");
    assert_eq!(node.last_reason(), "passcode used already");

    // The password leads to a challenge, and the passcode answers it.
    let password = "User-Name=jo,User-Password=\"correct horse\",Message-Authenticator=0x00\n";
    let said = ask(address, SECRET, password);
    assert!(said.contains("Received Access-Challenge"), "{said}");
    let (_, state) = said.split_once("State = ").expect("a State");
    let state = state.lines().next().expect("a line");
    let answer = format!(
        "User-Name=jo,User-Password={},State={state},Message-Authenticator=0x00\n",
        KEY.passcode(1)
    );
    let said = ask(address, SECRET, &answer);
    assert!(said.contains("Received Access-Accept"), "{said}");

    // The node closes the connection of a removed client, and does not let it connect again.
    node.cli(&["application", "remove", "proxy.example.org"]).done();
    let dropped = node.dropped("connection");
    let said = ask(address, SECRET, &login(&KEY.passcode(2)));
    assert!(!said.contains("Received"), "{said}");
    assert!(node.dropped("connection") > dropped);
}

#[test]
fn freeradius_asks_and_is_asked_over_tls() {
    let (certificates, dir) = (Certificates::new(), tempfile::tempdir().expect("a directory"));
    let target = FreeRadius::start(&certificates, &["alice"]);
    let node = node(&certificates);
    let (server, authority) = (format!("radsec://{}", target.radsec), certificates.authority());
    let add = ["directory", "add", "radius", "far", "--server", &server, "--ca-file", &authority];
    node.cli(&add).done();
    let password = FreeRadius::password("alice");
    let said =
        node.cli_with(&["directory", "test", "far", "alice"], &format!("{password}\n")).done();
    assert!(said.contains("the password is correct"), "{said}");

    // A FreeRADIUS asks Watchword, which asks another FreeRADIUS.
    let policy = ["--first-factor", "far", "--second-factor", "none"];
    add_client(&node, &certificates, "front.example.org", &policy);
    let radsec = node.radsec.expect("it answers over TLS");
    let (_front, address) = freeradius_in_front(dir.path(), &certificates, radsec);
    let login =
        format!("User-Name=alice,User-Password=\"{password}\",Message-Authenticator=0x00\n");
    let said = ask(address, SECRET, &login);
    assert!(said.contains("Received Access-Accept"), "{said}");
    assert!(said.contains("Filter-Id = \"staff\"") && said.contains("Tunnel-Password:1"), "{said}");
    // The keys are hidden with another secret on each of three hops. eapol_test compares them with
    // its own.
    let network = format!(
        "key_mgmt=WPA-EAP\neap=PEAP\nidentity=\"alice\"\npassword=\"{password}\"\nphase2=\"auth=MSCHAPV2\"\n\
         ca_cert=\"{authority}\""
    );
    let said = eapol_test(dir.path(), address, SECRET, &network);
    assert!(said.stdout.lines().last() == Some("SUCCESS"), "{said}");

    // Now the node ends EAP itself, and asks about the inner name with MS-CHAPv2.
    let file = |name| certificates.path(name).display().to_string();
    let (certificate, key) = (file("server.pem"), file("server.key"));
    node.cli(&["certificate", "upload", &certificate, "--key-file", &key]).done();
    node.cli(&["application", "edit", "front.example.org", "--eap", "peap-mschapv2"]).done();
    let network = format!("{network}\nanonymous_identity=\"anonymous\"");
    let said = eapol_test(dir.path(), address, SECRET, &network);
    assert!(said.stdout.lines().last() == Some("SUCCESS"), "{said}");
}

/// Starts a FreeRADIUS that asks `to` about every login, over TLS.
fn freeradius_in_front(
    dir: &Path,
    certificates: &Certificates,
    to: SocketAddr,
) -> (Process, SocketAddr) {
    certificates.issue("front", &["front.example.org"]);
    let (path, address) = (dir.display(), free_port());
    let conf = format!(
        "raddbdir = {path}\nlogdir = {path}\nrun_dir = {path}\ndb_dir = {path}\nlibdir = /usr/lib/freeradius\n\
         log {{\n destination = stdout\n}}\nsecurity {{\n allow_vulnerable_openssl = yes\n reject_delay = 0\n}}\n\
         thread pool {{\n start_servers = 2\n max_servers = 2\n}}\n\
         client nas {{\n ipaddr = 127.0.0.1\n secret = \"{SECRET}\"\n}}\nmodules {{\n}}\n\
         home_server watchword {{\n ipaddr = 127.0.0.1\n port = {port}\n type = auth\n proto = tcp\n secret = radsec\n \
         status_check = none\n tls {{\n private_key_file = {key}\n certificate_file = {certificate}\n \
         ca_file = {ca}\n fragment_size = 8192\n tls_min_version = \"1.2\"\n tls_max_version = \"1.2\"\n }}\n}}\n\
         home_server_pool watchword {{\n home_server = watchword\n}}\nrealm watchword {{\n auth_pool = watchword\n}}\n\
         server default {{\n listen {{\n type = auth\n ipaddr = 127.0.0.1\n port = {own}\n }}\n \
         authorize {{\n update control {{\n &Proxy-To-Realm := \"watchword\"\n }}\n }}\n}}\n",
        port = to.port(),
        own = address.port(),
        key = certificates.path("front.key").display(),
        certificate = certificates.path("front.pem").display(),
        ca = certificates.authority(),
    );
    fs::write(dir.join("radiusd.conf"), conf).expect("written");
    let mut command = Command::new("/usr/sbin/freeradius");
    let front = Process::spawn("freeradius", command.args(["-f", "-l", "stdout", "-d"]).arg(dir));
    front.wait_for_output("that it has started", |line| {
        line.contains("Ready to process requests").then_some(())
    });
    (front, address)
}

#[test]
fn a_proxy_is_asked_over_tls() {
    let (certificates, dir) = (Certificates::new(), tempfile::tempdir().expect("a directory"));
    let target = FreeRadius::start(&certificates, &["alice"]);
    let (_proxy, address) = radsecproxy_before(dir.path(), &certificates, &target);
    let node = node(&certificates);
    let server = format!("radsec://{address}");
    // The node recognises the server only by the digest of its certificate.
    let digest = certificates.issue("other", &["127.0.0.1"]);
    let add = ["directory", "add", "radius", "far", "--server", &server, "--fingerprint", &digest];
    node.cli(&add).done();
    let test = || {
        let password = format!("{}\n", FreeRadius::password("alice"));
        node.cli_with(&["directory", "test", "far", "alice"], &password)
    };
    assert!(
        test().stdout.contains("the server certificate does not match any trusted fingerprint")
    );
    let authority = certificates.authority();
    node.cli(&["directory", "edit", "radius", "far", "--ca-file", &authority]).done();
    assert!(test().done().contains("the password is correct"));
}
