//! A Windows domain: Samba is its controller, and this host is a member, whose winbind checks
//! logins.
//!
//! This works only in the test's own namespaces: both programs need their well-known ports, and
//! files under `/run` and `/etc`.

use std::fs;

use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

use std::time::Instant;

use tempfile::TempDir;

use crate::{Certificates, FAKETIME, Process, may_look_again, sh};

/// The account that may do everything in the domain.
const ADMINISTRATOR: &str = "Administrator";
const ADMINISTRATOR_PASSWORD: &str = "Adm1n-Passw0rd!";

/// The controller of the domain `LAB`, which is `lab.test` in the DNS.
pub struct Samba {
    // This field comes first, so that the process has ended before its directory is removed.
    process: Process,
    dir: TempDir,
}

/// This host as a member of the domain.
pub struct Member {
    _winbindd: Process,
    /// The command that starts Samba's helper here.
    pub ntlm_auth: String,
}

impl Samba {
    /// Makes a domain and starts its controller.
    pub fn start(certificates: &Certificates) -> Self {
        let dir = tempfile::Builder::new().prefix("samba-").tempdir().expect("a directory");
        let path = dir.path().display().to_string();
        for (name, text) in [
            ("hosts", "127.0.0.1 localhost dc1.lab.test dc1\n"),
            ("resolv.conf", "nameserver 127.0.0.1\n"),
        ] {
            fs::write(dir.path().join(name), text).expect("written");
            sh(&format!("mount --bind {path}/{name} /etc/{name}"));
        }
        sh(&format!(
            "samba-tool domain provision --realm=LAB.TEST --domain=LAB --server-role=dc --use-rfc2307 \
             --dns-backend=SAMBA_INTERNAL --adminpass='{ADMINISTRATOR_PASSWORD}' --host-name=dc1 --host-ip=127.0.0.1 \
             --targetdir={path}/dc --option='interfaces=lo' --option='bind interfaces only=yes'"
        ));
        let key = dir.path().join("server.key");
        fs::copy(certificates.path("server.key"), &key).expect("copied");
        fs::set_permissions(&key, fs::Permissions::from_mode(0o600)).expect("is set");
        let samba = dir.path().join("dc");
        let conf = fs::read_to_string(samba.join("etc/smb.conf")).expect("was provisioned");
        // These lines name the resolver of this host, which cannot be reached here.
        let lines = conf.lines().filter(|line| !line.contains("dns forwarder"));
        let conf: Vec<&str> = lines.collect();
        let ours = format!(
            "[global]\nntlm auth = mschapv2-and-ntlmv2-only\nlog file = {path}/log.%m\npid directory = {path}\n\
             lock directory = {path}\nncalrpc dir = {path}/ncalrpc\nntp signd socket directory = {path}/ntp\n\
             tls certfile = {}\ntls keyfile = {}\ntls cafile = {}",
            certificates.path("server.pem").display(),
            key.display(),
            certificates.authority(),
        );
        let conf = conf.join("\n").replacen("[global]", &ours, 1);
        fs::write(samba.join("etc/smb.conf"), conf).expect("written");
        let mut command = Command::new("unshare");
        // The controller gets its own `/run`, because the member has its sockets at the same path.
        let start =
            "mount -t tmpfs tmpfs /run && mkdir -p /run/samba && exec samba -i --debuglevel=1 -s";
        let conf = samba.join("etc/smb.conf").display().to_string();
        command.args(["--mount", "sh", "-c", &format!("{start} {conf}")]);
        command.env("KRB5_CONFIG", samba.join("private/krb5.conf"));
        let process = Process::spawn("samba", &mut command);
        let samba = Self { process, dir };
        for port in [53, 88, 389, 445, 636] {
            samba.process.wait_for_listener(([127, 0, 0, 1], port).into());
        }
        samba
    }

    fn path(&self, name: &str) -> String {
        self.dir.path().join(name).display().to_string()
    }

    /// Runs samba-tool on the controller's database.
    pub fn tool(&self, arguments: &str) -> String {
        let conf = self.path("dc/etc/smb.conf");
        let command = format!("samba-tool {arguments} -s {conf}");
        let done = Command::new("sh").args(["-c", &command]).output().expect("sh runs");
        assert!(done.status.success(), "{command}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8_lossy(&done.stdout).into_owned()
    }

    /// Returns the password of a person in the domain.
    pub fn password(name: &str) -> String {
        format!("The-Passw0rd-of-{name}")
    }

    /// Adds people.
    pub fn add(&self, people: &[&str]) {
        for name in people {
            self.tool(&format!("user create {name} '{}'", Self::password(name)));
        }
    }

    /// Adds `count` people without passwords, `crowd0` and so on, all at once.
    pub fn add_crowd(&self, count: usize) {
        self.add_entries((0..count).map(|number| {
            format!(
                "dn: CN=crowd{number},CN=Users,DC=lab,DC=test\nobjectClass: user\n\
                 sAMAccountName: crowd{number}\n\n"
            )
        }));
    }

    /// Adds people with their passwords, all at once.
    pub fn add_many(&self, names: &[String]) {
        let entry = |name: &String| {
            // The domain takes a password in quotes and in UTF-16 ([MS-ADTS] section 3.1.1.3.1.5.1).
            let quoted = format!("\"{}\"", Self::password(name));
            let password: Vec<u8> = quoted.encode_utf16().flat_map(u16::to_le_bytes).collect();
            format!(
                "dn: CN={name},CN=Users,DC=lab,DC=test\nobjectClass: user\nsAMAccountName: {name}\n\
                 userAccountControl: 512\nunicodePwd:: {}\n\n",
                data_encoding::BASE64.encode(&password)
            )
        };
        self.add_entries(names.iter().map(entry));
    }

    fn add_entries(&self, entries: impl Iterator<Item = String>) {
        // Each password takes a while. The line for each entry shows the progress.
        let add = "domain.transaction_start()\n\
            for entry in sys.stdin.read().split('\\n\\n')[:-1]: \
            domain.add_ldif(entry + '\\n'); print('added', flush=True)\n\
            domain.transaction_commit()";
        self.python(add, &entries.collect::<String>());
    }

    /// Returns how many entries match an LDAP filter.
    pub fn count(&self, filter: &str) -> usize {
        let count = "print(len(domain.search(domain.domain_dn(), expression=sys.stdin.read(), \
                     attrs=['cn'])))";
        self.python(count, filter).trim().parse().expect("a number")
    }

    /// Runs Python `statements`, in which `domain` is the controller's database.
    fn python(&self, statements: &str, input: &str) -> String {
        let program = format!(
            "import sys\n\
             from samba.auth import system_session\n\
             from samba.param import LoadParm\n\
             from samba.samdb import SamDB\n\
             settings = LoadParm()\n\
             settings.load(sys.argv[1])\n\
             domain = SamDB(session_info=system_session(), lp=settings)\n\
             {statements}\n"
        );
        let conf = self.path("dc/etc/smb.conf");
        let mut python = Command::new("/usr/bin/python3");
        let mut process = Process::spawn("Samba's Python", python.args(["-c", &program, &conf]));
        process.write(input);
        process.end_input();
        assert!(process.wait_while_it_prints().success(), "{process}");
        process.output()
    }

    /// Adds a person whose password is older than the domain's 42 days.
    pub fn add_with_expired_password(&self, name: &str) {
        let (conf, password) = (self.path("dc/etc/smb.conf"), Self::password(name));
        sh(&format!(
            "LD_PRELOAD={FAKETIME} FAKETIME=-60d samba-tool user create {name} '{password}' -s {conf}"
        ));
    }

    /// Replaces one attribute of a person's entry, without the checks of samba-tool.
    pub fn modify(&self, name: &str, attribute: &str, value: &str) {
        let ldif = format!(
            "dn: CN={name},CN=Users,DC=lab,DC=test\nchangetype: modify\nreplace: {attribute}\n\
             {attribute}: {value}\n"
        );
        self.python("domain.modify_ldif(sys.stdin.read())", &ldif);
    }

    /// Returns one attribute of a person's entry.
    pub fn attribute(&self, name: &str, attribute: &str) -> Option<String> {
        let shown = self.tool(&format!("user show {name} --attributes={attribute}"));
        let value = shown.lines().find_map(|line| line.strip_prefix(&format!("{attribute}: ")));
        value.map(str::to_owned)
    }

    /// Makes this host a member of the domain.
    pub fn join(&self) -> Member {
        let member = self.dir.path().join("member");
        for name in ["private", "run", "lock", "cache", "state"] {
            fs::create_dir_all(member.join(name)).expect("a directory");
        }
        let (path, conf) = (member.display(), member.join("smb.conf").display().to_string());
        let text = format!(
            "[global]\nworkgroup = LAB\nrealm = LAB.TEST\nsecurity = ads\nnetbios name = MEMBER\ninterfaces = lo\n\
             bind interfaces only = yes\nprivate dir = {path}/private\nlock directory = {path}/lock\n\
             state directory = {path}/state\ncache directory = {path}/cache\npid directory = {path}/run\n\
             ncalrpc dir = {path}/ncalrpc\nlog file = {path}/log.%m\n\
             idmap config * : backend = tdb\nidmap config * : range = 10000-20000\n"
        );
        fs::write(&conf, text).expect("written");
        let kerberos = self.path("dc/private/krb5.conf");
        let who = format!("{ADMINISTRATOR}%{ADMINISTRATOR_PASSWORD}");
        sh(&format!(
            "mkdir -p /run/samba && KRB5_CONFIG={kerberos} \
             net ads join -s {conf} -U '{who}' --no-dns-updates -S dc1.lab.test"
        ));
        let mut winbindd = Command::new("winbindd");
        winbindd.args(["-F", "--no-process-group", "-s", &conf]).env("KRB5_CONFIG", kerberos);
        let winbindd = Process::spawn("winbindd", &mut winbindd);
        let begun = Instant::now();
        while !Command::new("wbinfo").arg("-t").output().expect("wbinfo runs").status.success() {
            assert!(may_look_again(begun), "winbind has no way to the domain\n{winbindd}");
        }
        Member { _winbindd: winbindd, ntlm_auth: helper(&member, &conf) }
    }

    /// Kills the controller. Waits for its child processes, which end after it.
    pub fn kill(&mut self) {
        self.process.kill();
        sh(r#"timeout 60 sh -c 'while pgrep "^(samba|ldap)"; do :; done'"#);
    }
}

/// Makes a program `ntlm_auth`, which runs the real one with the member's settings. Without it, the
/// real one would look for them in `/etc`.
fn helper(dir: &Path, conf: &str) -> String {
    let program = dir.join("ntlm_auth");
    let script = format!("#!/bin/sh\nexec /usr/bin/ntlm_auth --configfile={conf} \"$@\"\n");
    fs::write(&program, script).expect("written");
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).expect("may run");
    program.display().to_string()
}
