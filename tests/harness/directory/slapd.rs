//! OpenLDAP's server, with some people.

use std::fs;
use std::net::SocketAddr;
use std::process::Command;

use tempfile::TempDir;

use crate::{Certificates, LdapTools, Process, free_port, run};

/// The entry above all people.
pub const PEOPLE: &str = "ou=people,dc=example,dc=org";
/// The account that may search, and its password.
pub const READER: (&str, &str) = ("cn=reader,dc=example,dc=org", "reads the directory");
/// The entry above all groups of a [company](Slapd::company).
pub const GROUPS: &str = "ou=groups,dc=example,dc=org";
/// The configuration that lets the reader use syncrepl (RFC 4533), which has no pages.
pub const SYNCREPL: &str = "limits dn.exact=\"cn=reader,dc=example,dc=org\" size=unlimited\n\
                                   overlay syncprov\nsyncprov-sessionlog 100\n";
/// The account that may change everything, and its password.
const ADMIN: (&str, &str) = ("cn=admin,dc=example,dc=org", "changes the directory");

/// A running server.
pub struct Slapd {
    // This field comes first, so that the process has ended before its directory is removed.
    process: Process,
    /// The `ldap://` address, which supports StartTLS.
    pub ldap: String,
    /// The `ldaps://` address.
    pub ldaps: String,
    /// Reads and changes the directory as its administrator.
    pub admin: LdapTools,
    dir: TempDir,
}

impl Slapd {
    /// Starts a server. Each person's password is `the password of NAME`.
    pub fn start(certificates: &Certificates, people: &[&str]) -> Self {
        let people = people.iter().map(|name| Self::person(name, ""));
        Self::load(certificates, "", &people.collect::<String>())
    }

    /// Starts a server with further lines of configuration, such as [`SYNCREPL`], and with `alice`,
    /// `bob`, `carol`, and `crowd` more: `person0000` and so on. Each has a mail address at
    /// `example.org` and a mobile number.
    ///
    /// The group `vpn` has alice and the group `engineering`, which has bob, the crowd and `vpn`
    /// again. Carol is in no group.
    pub fn company(certificates: &Certificates, crowd: usize, config: &str) -> Self {
        let mut names = ["alice", "carol", "bob"].map(str::to_owned).to_vec();
        names.extend((0..crowd).map(|number| format!("person{number:04}")));
        let mut entries = format!("dn: {GROUPS}\nobjectClass: organizationalUnit\nou: groups\n\n");
        for (number, name) in names.iter().enumerate() {
            let more = format!("mail: {name}@example.org\nmobile: +4915140{number:06}\n");
            entries += &Self::person(name, &more);
        }
        for (group, inner, people) in
            [("vpn", "engineering", &names[..1]), ("engineering", "vpn", &names[2..])]
        {
            entries +=
                &format!("dn: cn={group},{GROUPS}\nobjectClass: groupOfNames\ncn: {group}\n");
            entries.extend(people.iter().map(|name| format!("member: uid={name},{PEOPLE}\n")));
            entries += &format!("member: cn={inner},{GROUPS}\n\n");
        }
        Self::load(certificates, config, &entries)
    }

    /// Returns the LDIF of a person, with `more` lines.
    pub fn person(name: &str, more: &str) -> String {
        format!(
            "dn: uid={name},{PEOPLE}\nobjectClass: inetOrgPerson\nuid: {name}\ncn: {name}\nsn: {name}\n\
             userPassword: {}\n{more}\n",
            Self::password(name)
        )
    }

    /// Starts a server with further lines of configuration, and with the entries of this LDIF.
    pub fn load(certificates: &Certificates, config: &str, more_entries: &str) -> Self {
        let dir = tempfile::Builder::new().prefix("slapd-").tempdir().expect("a directory");
        let path = |name: &str| dir.path().join(name).display().to_string();
        fs::create_dir(dir.path().join("db")).expect("a directory");
        let conf = format!(
            "include /etc/ldap/schema/core.schema\n\
             include /etc/ldap/schema/cosine.schema\n\
             include /etc/ldap/schema/inetorgperson.schema\n\
             pidfile {pid}\n\
             modulepath /usr/lib/ldap\nmoduleload back_mdb\nmoduleload ppolicy\nmoduleload syncprov\n\
             TLSCACertificateFile {ca}\nTLSCertificateFile {certificate}\nTLSCertificateKeyFile {key}\n\
             database mdb\nmaxsize 268435456\nsuffix \"dc=example,dc=org\"\ndirectory {db}\n\
             rootdn \"{admin}\"\nrootpw \"{admin_password}\"\ndbnosync\n\
             index objectClass,uid,member,entryUUID,entryCSN,modifyTimestamp eq\n{config}\
             limits dn.exact=\"{reader}\" size.prtotal=unlimited\n\
             access to attrs=userPassword by anonymous auth by * none\n\
             access to * by dn.exact=\"{reader}\" read by anonymous auth by * none\noverlay ppolicy\n",
            pid = path("pid"),
            ca = certificates.authority(),
            certificate = certificates.path("server.pem").display(),
            key = certificates.path("server.key").display(),
            db = path("db"),
            reader = READER.0,
            admin = ADMIN.0,
            admin_password = ADMIN.1,
        );
        fs::write(dir.path().join("slapd.conf"), conf).expect("written");
        let mut entries = format!(
            "dn: dc=example,dc=org\nobjectClass: domain\ndc: example\n\n\
             dn: {PEOPLE}\nobjectClass: organizationalUnit\nou: people\n\n\
             dn: {}\nobjectClass: organizationalRole\nobjectClass: simpleSecurityObject\ncn: reader\nuserPassword: {}\n",
            READER.0, READER.1,
        );
        // Nodes can read this policy, but it applies to nobody.
        entries += "\ndn: cn=policy,dc=example,dc=org\nobjectClass: device\nobjectClass: pwdPolicy\ncn: policy\n\
                    pwdAttribute: userPassword\npwdLockout: TRUE\npwdMaxFailure: 5\npwdFailureCountInterval: 1800\n\n";
        entries += more_entries;
        let mut load = Command::new("/usr/sbin/slapadd");
        run(load.args(["-q", "-w", "-f", &path("slapd.conf")]), &entries).done();
        let [ldap, ldaps] = [free_port(), free_port()];
        let [ldap, ldaps] = [format!("ldap://{ldap}"), format!("ldaps://{ldaps}")];
        let admin =
            LdapTools { url: ldap.clone(), account: ADMIN.0.into(), password: ADMIN.1.into() };
        Self { process: serve(&dir, &ldap, &ldaps), ldap, ldaps, admin, dir }
    }

    /// Returns the socket of the `ldaps://` address.
    pub fn tls_address(&self) -> SocketAddr {
        self.ldaps.trim_start_matches("ldaps://").parse().expect("an address")
    }

    /// Returns the password of a person.
    pub fn password(name: &str) -> String {
        format!("the password of {name}")
    }

    /// Kills it.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// Stops it in the regular way.
    pub fn stop(&mut self) {
        self.process.signal("TERM");
        self.process.wait();
    }

    /// Kills it if it runs, and starts it again.
    pub fn restart(&mut self) {
        self.kill();
        self.process = serve(&self.dir, &self.ldap, &self.ldaps);
    }

    /// Returns its log of the requests so far.
    pub fn log(&self) -> String {
        self.process.errors()
    }
}

fn serve(dir: &TempDir, ldap: &str, ldaps: &str) -> Process {
    let mut command = Command::new("/usr/sbin/slapd");
    command.arg("-f").arg(dir.path().join("slapd.conf"));
    // With these arguments it stays in the foreground, and reports when it has started.
    command.args(["-d", "stats", "-h", &format!("{ldap} {ldaps}")]);
    let process = Process::spawn("slapd", &mut command);
    process.wait_for_error("that it has started", |line| {
        line.contains("slapd starting").then_some(())
    });
    // It says so shortly before it listens, and it opens this port last.
    process.wait_for_listener(ldaps.trim_start_matches("ldaps://").parse().expect("an address"));
    process
}
