//! OpenLDAP's command-line tools, with which a test reads and changes a directory.

use std::process::Command;

use crate::run;

/// An account at a server.
#[derive(Clone)]
pub struct LdapTools {
    pub url: String,
    pub account: String,
    pub password: String,
}

impl LdapTools {
    /// Applies LDIF (RFC 2849). A record without a `changetype` adds an entry.
    pub fn apply(&self, ldif: &str) {
        run(self.tool("ldapmodify").arg("-a"), ldif).done();
    }

    /// Changes one entry: `verb` is `add`, `delete` or `replace`.
    pub fn modify(&self, dn: &str, verb: &str, attribute: &str, value: &str) {
        self.apply(&format!(
            "dn: {dn}\nchangetype: modify\n{verb}: {attribute}\n{attribute}: {value}\n"
        ));
    }

    /// Renames or moves an entry. Its new first component must contain no comma.
    pub fn rename(&self, dn: &str, new: &str) {
        let (name, parent) = new.split_once(',').expect("a parent");
        self.apply(&format!(
            "dn: {dn}\nchangetype: modrdn\nnewrdn: {name}\ndeleteoldrdn: 1\nnewsuperior: {parent}\n"
        ));
    }

    /// Deletes an entry.
    pub fn delete(&self, dn: &str) {
        self.apply(&format!("dn: {dn}\nchangetype: delete\n"));
    }

    /// Returns the LDIF that `ldapsearch` prints for these arguments, without wrapped lines.
    pub fn search(&self, arguments: &[&str]) -> String {
        run(self.tool("ldapsearch").args(["-LLL", "-o", "ldif-wrap=no"]).args(arguments), "").done()
    }

    fn tool(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        command.args(["-x", "-H", &self.url, "-D", &self.account, "-w", &self.password]);
        command.env("LDAPTLS_REQCERT", "never");
        command
    }
}
