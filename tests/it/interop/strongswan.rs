//! strongSwan's IKEv2 with `eap-radius`, up to an established IKE_SA. The gateway forwards EAP to
//! Watchword, which forwards it to FreeRADIUS.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::harness::{
    Certificates, FreeRadius, KEY, Node, Process, SECRET, in_namespaces, write_secret,
};

const COMMON: &str = "random nonce openssl pem x509 pubkey pkcs1 pkcs8 revocation constraints md5 sha1 sha2 hmac \
                      kdf kernel-netlink socket-default vici eap-identity";

/// One side of the connection: its files, and its daemon.
struct Charon {
    process: Process,
    dir: std::path::PathBuf,
}

impl Charon {
    /// Starts one side with these `settings` and `connections`.
    fn start(dir: &Path, settings: &str, connections: &str) -> Self {
        for name in ["x509", "x509ca", "private"] {
            fs::create_dir_all(dir.join("swanctl").join(name)).expect("a directory");
        }
        let log = "filelog {\nstderr {\ndefault = 1\n}\n}\ninstall_routes = no\n";
        let settings = format!(
            "charon {{\n{log}{settings}\n}}\nswanctl {{\nload = pem pkcs1 x509 openssl\n}}\n"
        );
        fs::write(dir.join("strongswan.conf"), settings).expect("written");
        write_secret(&dir.join("swanctl/swanctl.conf"), connections);
        let mut command = Command::new("unshare");
        // Both daemons use the same path for their socket and process id, so each gets its own
        // `/run`.
        let charon = "mount -t tmpfs tmpfs /run && exec /usr/lib/ipsec/charon";
        command.args(["--mount", "sh", "-c", charon]);
        command.env("STRONGSWAN_CONF", dir.join("strongswan.conf"));
        let process = Process::spawn("charon", &mut command);
        process
            .wait_for_error("that it has started", |line| line.contains("spawning").then_some(()));
        Self { process, dir: dir.to_owned() }
    }

    /// Runs swanctl for this daemon. Returns whether it has succeeded, and its output.
    fn swanctl(&self, arguments: &[&str]) -> (bool, String) {
        let pid = self.process.id().to_string();
        let mut command = Command::new("nsenter");
        command.args(["--target", &pid, "--mount", "swanctl"]).args(arguments);
        command.env("STRONGSWAN_CONF", self.dir.join("strongswan.conf"));
        command.env("SWANCTL_DIR", self.dir.join("swanctl"));
        let done = command.output().expect("nsenter runs");
        let said = [done.stdout, done.stderr].concat();
        (done.status.success(), String::from_utf8_lossy(&said).into_owned())
    }

    fn load(&self) {
        let (done, said) = self.swanctl(&["--load-all"]);
        assert!(done, "{said}");
    }
}

#[test]
fn an_ike_sa_is_established_for_a_right_password_alone() {
    in_namespaces(an_ike_sa_is_established);
}

fn an_ike_sa_is_established() {
    let certificates = Certificates::new();
    let target = FreeRadius::start(&certificates, &["alice"]);
    let node = Node::start();
    let secret = node.directory().write_file("far.secret", FreeRadius::SECRET);
    let (server, secret) = (target.address.to_string(), secret.to_str().expect("UTF-8"));
    let add = ["directory", "add", "radius", "far", "--server", &server, "--secret-file", secret];
    node.cli(&add).done();
    node.add_client("vpn", "127.0.0.1", &["--first-factor", "far", "--second-factor", "none"]);
    node.import(&format!("username,hotp_key\nalice,{}\n", KEY.0));

    let dir = tempfile::tempdir().expect("a directory");
    let (gateway_dir, client_dir) = (dir.path().join("gateway"), dir.path().join("client"));
    let radius = format!(
        "load = {COMMON} eap-radius\nplugins {{\neap-radius {{\nnas_identifier = gateway\nservers {{\nwatchword {{\n\
         address = 127.0.0.1\nauth_port = {}\nsecret = {SECRET}\n}}\n}}\n}}\n}}\n",
        node.radius.port(),
    );
    let gateway = Charon::start(
        &gateway_dir,
        &radius,
        "connections {\ngateway {\nversion = 2\nlocal_addrs = 127.0.0.1\nremote_addrs = 127.0.0.2\n\
         local {\nauth = pubkey\ncerts = server.pem\nid = localhost\n}\nremote {\nauth = eap-radius\neap_id = %any\n}\n\
         children {\nnet {\nlocal_ts = 10.1.0.0/24\n}\n}\n}\n}\n",
    );
    let copy = |from: &str, to: &Path| {
        fs::copy(certificates.path(from), to).expect("copied");
    };
    copy("server.pem", &gateway_dir.join("swanctl/x509/server.pem"));
    copy("server.key", &gateway_dir.join("swanctl/private/server.key"));
    gateway.load();
    // The client needs another port than the gateway, because both use the same loopback device.
    let client = Charon::start(
        &client_dir,
        &format!("load = {COMMON} eap-mschapv2\nport = 0\nport_nat_t = 0\n"),
        &connection("a wrong password"),
    );
    copy("ca.pem", &client_dir.join("swanctl/x509ca/ca.pem"));
    client.load();
    let (done, said) = client.swanctl(&["--initiate", "--ike", "home", "--timeout", "30"]);
    assert!(!done && said.contains("EAP_FAILURE"), "{said}");
    assert_eq!(node.last_reason(), "wrong password");

    write_secret(
        &client_dir.join("swanctl/swanctl.conf"),
        &connection(&FreeRadius::password("alice")),
    );
    client.load();
    let (done, said) = client.swanctl(&["--initiate", "--ike", "home", "--timeout", "30"]);
    assert!(done, "{said}");
    for line in ["EAP method EAP_MSCHAPV2 succeeded, MSK established", "IKE_SA home[2] established"]
    {
        assert!(said.contains(line), "{line}: {said}");
    }
    // The target's Session-Timeout has arrived: the gateway tells the client when to authenticate
    // again.
    assert!(said.contains("received AUTH_LIFETIME"), "{said}");
    let (_, listed) = gateway.swanctl(&["--list-sas"]);
    assert!(listed.contains("ESTABLISHED") && listed.contains("alice"), "{listed}");
    assert_eq!(node.last_reason(), "first factor alone, as the client demands no other");
}

fn connection(password: &str) -> String {
    format!(
        "connections {{\nhome {{\nversion = 2\nlocal_addrs = 127.0.0.2\nremote_addrs = 127.0.0.1\n\
         local {{\nauth = eap-mschapv2\neap_id = alice\nid = alice\n}}\nremote {{\nauth = pubkey\nid = localhost\n}}\n\
         children {{\nnet {{\nremote_ts = 10.1.0.0/24\n}}\n}}\n}}\n}}\n\
         secrets {{\neap-alice {{\nid = alice\nsecret = \"{password}\"\n}}\n}}\n"
    )
}
