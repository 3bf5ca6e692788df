//! FreeRADIUS as the server behind Watchword. It knows the passwords, and the attributes of each
//! session.

use std::fs;
use std::net::SocketAddr;
use std::process::Command;

use tempfile::TempDir;

use crate::{Certificates, Process, free_port};

/// A running server.
pub struct FreeRadius {
    // This field comes first, so that the process has ended before its directory is removed.
    process: Process,
    pub address: SocketAddr,
    /// The address for accounting.
    pub accounting: SocketAddr,
    /// The address for RADIUS over TLS. Clients must show a certificate.
    pub radsec: SocketAddr,
    dir: TempDir,
}

impl FreeRadius {
    /// The secret for clients at 127.0.0.1.
    pub const SECRET: &str = "behind the front";
    /// The Filter-Id in every accept.
    pub const FILTER: &str = "staff";
    /// Everybody's passcode, if it asks for one.
    pub const PASSCODE: &str = "424242";

    /// Starts a server. Each person's password is `the password of NAME`. For `staff.NAME` it
    /// answers that the user is NAME.
    pub fn start(certificates: &Certificates, people: &[&str]) -> Self {
        Self::start_at(free_port(), certificates, people)
    }

    /// The same, at a given address.
    pub fn start_at(address: SocketAddr, certificates: &Certificates, people: &[&str]) -> Self {
        Self::start_with(address, certificates, people, "")
    }

    /// An MFA server: it answers a right password with a challenge for [`Self::PASSCODE`].
    pub fn asking_for_passcode(certificates: &Certificates, people: &[&str]) -> Self {
        let rules = format!(
            "if (&State) {{\n update control {{\n &Cleartext-Password := \"{}\"\n }}\n}}\n\
             elsif (&User-Password && (&User-Password == &control:Cleartext-Password)) {{\n\
             update reply {{\n &State := 0x0a0b\n &Reply-Message := \"Your old passcode\"\n }}\n\
             update control {{\n &Response-Packet-Type := Access-Challenge\n }}\n handled\n}}\n",
            Self::PASSCODE
        );
        Self::start_with(free_port(), certificates, people, &rules)
    }

    /// `rules` run when it has looked the user up.
    fn start_with(
        address: SocketAddr,
        certificates: &Certificates,
        people: &[&str],
        rules: &str,
    ) -> Self {
        let (accounting, radsec) = (free_port(), free_port());
        let dir = tempfile::Builder::new().prefix("freeradius-").tempdir().expect("a directory");
        let path = dir.path().display();
        let users: String = people.iter().map(|name| user(name)).collect();
        fs::write(dir.path().join("users"), users).expect("written");
        let conf = format!(
            "raddbdir = {path}\nlogdir = {path}\nrun_dir = {path}\ndb_dir = {path}\nlibdir = /usr/lib/freeradius\n\
             max_request_time = 20\n\
             log {{\n destination = stdout\n auth = yes\n}}\n\
             security {{\n max_attributes = 200\n reject_delay = 0\n status_server = yes\n \
             allow_vulnerable_openssl = yes\n}}\n\
             thread pool {{\n start_servers = 2\n max_servers = 2\n}}\n\
             client front {{\n ipaddr = 127.0.0.1\n secret = \"{secret}\"\n require_message_authenticator = yes\n}}\n\
             modules {{\n always handled {{\n rcode = handled\n }}\n pap {{\n }}\n chap {{\n }}\n mschap {{\n }}\n\
             files {{\n usersfile = {path}/users\n }}\n\
             detail {{\n filename = {path}/detail\n }}\n\
             eap {{\n default_eap_type = md5\n timer_expire = 60\n md5 {{\n }}\n mschapv2 {{\n }}\n gtc {{\n }}\n\
             tls-config common {{\n private_key_file = {key}\n certificate_file = {certificate}\n ca_file = {ca}\n \
             tls_min_version = \"1.2\"\n tls_max_version = \"1.2\"\n }}\n\
             peap {{\n tls = common\n default_eap_type = mschapv2\n virtual_server = inner\n }}\n\
             ttls {{\n tls = common\n default_eap_type = md5\n virtual_server = inner\n }}\n }}\n}}\n\
             server default {{\n listen {{\n type = auth\n ipaddr = {ip}\n port = {port}\n }}\n{sections}}}\n\
             clients radsec {{\n client any {{\n ipaddr = 127.0.0.1\n proto = tls\n secret = radsec\n }}\n}}\n\
             server over_tls {{\n listen {{\n type = auth\n proto = tcp\n ipaddr = {ip}\n port = {radsec}\n \
             clients = radsec\n tls {{\n private_key_file = {key}\n certificate_file = {certificate}\n \
             ca_file = {ca}\n fragment_size = 8192\n require_client_cert = yes\n tls_min_version = \"1.2\"\n tls_max_version = \"1.2\"\n \
             }}\n }}\n{sections}}}\n\
             server accounting {{\n listen {{\n type = acct\n ipaddr = {ip}\n port = {accounting}\n }}\n \
             accounting {{\n detail\n }}\n}}\n\
             server inner {{\n{sections}}}\n",
            secret = Self::SECRET,
            key = certificates.path("server.key").display(),
            certificate = certificates.path("server.pem").display(),
            ca = certificates.authority(),
            ip = address.ip(),
            port = address.port(),
            accounting = accounting.port(),
            radsec = radsec.port(),
            sections = " authorize {\n eap {\n ok = return\n }\n files\n".to_owned()
                + rules
                + " chap\n mschap\n pap\n }\n \
                        authenticate {\n Auth-Type PAP {\n pap\n }\n Auth-Type CHAP {\n chap\n }\n \
                        Auth-Type MS-CHAP {\n mschap\n }\n eap\n }\n",
        );
        fs::write(dir.path().join("radiusd.conf"), conf).expect("written");
        let mut command = Command::new("/usr/sbin/freeradius");
        // It runs in the foreground and logs to standard output.
        command.args(["-f", "-l", "stdout", "-d"]).arg(dir.path());
        let process = Process::spawn("freeradius", &mut command);
        process.wait_for_output("that it has started", |line| {
            line.contains("Ready to process requests").then_some(())
        });
        Self { process, address, accounting, radsec, dir }
    }

    /// Returns the password of a person.
    pub fn password(name: &str) -> String {
        format!("the password of {name}")
    }

    /// Kills it.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Returns the accounting requests that it has got.
    pub fn detail(&self) -> String {
        fs::read_to_string(self.dir.path().join("detail")).unwrap_or_default()
    }

    /// Returns its log so far.
    pub fn log(&self) -> String {
        self.process.output()
    }
}

/// Returns a line of the file of users, with the attributes of the user's sessions.
fn user(name: &str) -> String {
    let (password, filter) = (FreeRadius::password(name), FreeRadius::FILTER);
    let known = name.strip_prefix("staff.");
    let known = known.map(|known| format!("\tUser-Name = \"{known}\",\n")).unwrap_or_default();
    format!(
        "{name} Cleartext-Password := \"{password}\"\n{known}\tFilter-Id = \"{filter}\",\n\tClass = 0x010203,\n\
         \tSession-Timeout = 3600,\n\
         \tTunnel-Password:1 = \"tunnel of {name}\",\n\tReply-Message = \"welcome\"\n"
    )
}
