//! The directory behind the LDAP front: OpenLDAP's server, on the host of the clients.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, anyhow};

use super::{Db, FORM_TIMEOUT};
use crate::lab::{self, Process};
use crate::wait;

const BASE: &str = "dc=example,dc=org";
const PORT: u16 = 389;
/// How long the binds of one user share an answer. It is the longest that the product allows, so that
/// a bind that a fault has delayed still belongs to its burst.
const BURST: &str = "60s";

/// The running directory. Dropping this ends it.
pub struct Directory {
    _process: Process,
}

impl Directory {
    /// The distinguished name of a user.
    pub fn dn(user: &str) -> String {
        format!("uid={user},{BASE}")
    }

    /// The password of a user.
    pub fn password(user: &str) -> String {
        format!("password of {user}!")
    }

    fn start(dir: &Path, address: SocketAddr, users: &[&str]) -> Result<Self> {
        let (config, entries) = (dir.join("slapd.conf"), dir.join("entries.ldif"));
        fs::create_dir_all(dir)?;
        fs::write(
            &config,
            format!(
                "include /etc/ldap/schema/core.schema\ninclude /etc/ldap/schema/cosine.schema\n\
                 include /etc/ldap/schema/inetorgperson.schema\n\
                 modulepath /usr/lib/ldap\nmoduleload back_mdb\n\
                 database mdb\nsuffix \"{BASE}\"\ndirectory {dir:?}\nindex objectClass,uid eq\n\
                 access to attrs=userPassword by anonymous auth\naccess to * by * read\n"
            ),
        )?;
        let entry = |user: &&str| {
            let (dn, password) = (Self::dn(user), Self::password(user));
            format!(
                "\ndn: {dn}\nobjectClass: inetOrgPerson\nuid: {user}\ncn: {user}\nsn: {user}\n\
                 userPassword: {password}\n"
            )
        };
        let people: String = users.iter().map(entry).collect();
        fs::write(&entries, format!("dn: {BASE}\nobjectClass: domain\ndc: example\n{people}"))?;
        let mut load = Command::new("/usr/sbin/slapadd");
        lab::run(load.args(["-q", "-f"]).arg(&config).arg("-l").arg(&entries))
            .context("the LDAP workloads need OpenLDAP (apt-get install slapd)")?;
        let mut slapd = Command::new("/usr/sbin/slapd");
        slapd.args(["-d", "0", "-h", &format!("ldap://{address}"), "-f"]).arg(&config);
        let process = Process::start(slapd, &dir.join("slapd.out"))?;
        wait::until(FORM_TIMEOUT, || TcpStream::connect(address))
            .context("slapd does not answer")?;
        Ok(Self { _process: process })
    }
}

impl Db {
    /// Starts a directory with these users, and makes the harness an LDAP application in front of it.
    ///
    /// # Errors
    /// When the directory does not start, or the cluster refuses.
    pub fn add_directory(&self, users: &[&str]) -> Result<Directory> {
        let address = SocketAddr::new(self.control(), PORT);
        let directory = Directory::start(&self.dir.join("directory"), address, users)?;
        let commands = [
            format!(
                "directory add ldap people --server ldap://{address} --unprotected yes \
                 --base {BASE} --filter (uid={{user}})"
            ),
            format!(
                "application add ldap wiki --address {} --first-factor people --burst {BURST} \
                 --require-tls no",
                self.control()
            ),
        ];
        let admin = self.admin(0)?.without_timeout();
        for command in commands {
            let added = admin.run(&command.split(' ').collect::<Vec<_>>())?;
            added.error().map_or(Ok(()), |error| Err(anyhow!("{command}: {error}")))?;
        }
        Ok(directory)
    }
}
