//! Active Directory domains with a company in them, on Samba. `company.py`, in
//! `tests/it/harness/domain`, says who is there.
//!
//! This works only in the test's own namespaces: a controller needs its well-known ports, and
//! becomes the host's DNS server.

use std::fs;
use std::net::Ipv4Addr;
use std::process::Command;

use tempfile::TempDir;

use super::{LdapTools, Process, Samba, run, sh};

const RUN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../it/harness/domain/run");

/// The running controller of a domain.
pub struct Domain {
    // This field comes first, so that the process has ended before its directory is removed.
    process: Process,
    dir: TempDir,
    /// Its address.
    pub address: Ipv4Addr,
    /// The SHA-256 digest of its certificate, whose authority no node knows.
    pub fingerprint: String,
    /// Reads and changes the domain as its administrator.
    pub admin: LdapTools,
}

impl Domain {
    /// Starts `lab.test`, which has 2,000 people, and makes it the DNS server.
    pub fn lab() -> Self {
        let lab = Self::start("lab", "lab.test", 11);
        resolve_at(&[&lab]);
        lab
    }

    /// Starts `lab.test` with two controllers that do not replicate, and makes them the DNS
    /// servers. The second is in this host's site, `Branch`.
    pub fn lab_with_branch() -> [Self; 2] {
        let both = [Self::start("main", "lab.test", 11), Self::start("branch", "lab.test", 12)];
        resolve_at(&both.each_ref());
        both
    }

    /// Starts `other.test`. The controller of `lab.test` forwards DNS queries to it.
    pub fn other() -> Self {
        Self::start("other", "other.test", 21)
    }

    fn start(name: &str, domain: &str, host: u8) -> Self {
        let address = Ipv4Addr::new(127, 0, 0, host);
        let dir = tempfile::Builder::new().prefix("domain-").tempdir().expect("a directory");
        // No deadline: the first test provisions the domain, and the others wait for it.
        let copied = Command::new(RUN).args(["copy", name]).arg(dir.path()).output();
        let copied = copied.expect("Python runs");
        assert!(copied.status.success(), "{}", String::from_utf8_lossy(&copied.stderr));
        let output = String::from_utf8_lossy(&copied.stdout);
        let fingerprint = output.lines().find_map(|line| line.strip_prefix("fingerprint "));
        let fingerprint = fingerprint.expect("a fingerprint").to_owned();
        let admin = LdapTools {
            url: format!("ldaps://{address}"),
            account: format!("Administrator@{domain}"),
            password: Samba::password("Administrator"),
        };
        Self { process: serve(&dir, address), dir, address, fingerprint, admin }
    }

    /// Applies one record of LDIF to the controller's database. Only so does Samba turn the recycle
    /// bin on, or add an entry with a given objectGUID.
    pub fn apply_as_system(&self, ldif: &str) {
        run(Command::new(RUN).arg("apply").arg(self.dir.path()), ldif).done();
    }

    /// Returns the path of the certificate of the authority that has issued the controller's.
    pub fn authority(&self) -> String {
        self.dir.path().join("ca.pem").display().to_string()
    }

    /// Kills the controller.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Kills the controller if it runs, and starts it again.
    pub fn restart(&mut self) {
        self.kill();
        self.process = serve(&self.dir, self.address);
    }

    /// Sends the controller a signal. After `STOP` it accepts connections but never answers.
    pub fn signal(&self, signal: &str) {
        self.process.signal(signal);
    }
}

fn resolve_at(controllers: &[&Domain]) {
    let lines = controllers.iter().map(|it| format!("nameserver {}\n", it.address));
    fs::write("/run/resolv.conf", lines.collect::<String>()).expect("written");
    sh("mount --bind /run/resolv.conf /etc/resolv.conf");
}

fn serve(dir: &TempDir, address: Ipv4Addr) -> Process {
    let process = Process::spawn("samba", Command::new(RUN).arg("serve").arg(dir.path()));
    for port in [53, 389, 636] {
        process.wait_for_listener((address, port).into());
    }
    process
}
