//! Makes the files for tests with the program `openssl`, as administrators do.
//!
//! `cargo test` needs no other program, so the tests that use this are marked as slow.

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;

use super::CertificateFiles;

/// A directory in which `openssl` runs.
pub(crate) struct Openssl(TempDir);

impl Openssl {
    /// Begins with two keys, `ca.key` and `server.key`, the authority `ca.pem`, the request
    /// `server.csr`, and `server.pem` for `localhost`.
    pub(crate) fn new() -> Self {
        let openssl = Self(tempfile::tempdir().expect("a directory"));
        for line in [
            "ecparam -name prime256v1 -genkey -out ca.key",
            "req -x509 -key ca.key -subj /CN=authority -out ca.pem",
            "ecparam -name prime256v1 -genkey -out server.key",
            "req -new -key server.key -subj /CN=server -addext subjectAltName=DNS:localhost -out server.csr",
            "x509 -req -in server.csr -CA ca.pem -CAkey ca.key -copy_extensions copy -out server.pem",
        ] {
            openssl.run(line);
        }
        openssl
    }

    pub(crate) fn run(&self, line: &str) {
        let done = Command::new("openssl").args(line.split(' ')).current_dir(&self.0).output();
        let done = done.expect("openssl is installed");
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> Vec<u8> {
        std::fs::read(self.path(name)).expect(name)
    }

    /// Writes a file that only its owner can read.
    pub(crate) fn write(&self, name: &str, content: &[u8]) {
        crate::replace_private(&self.path(name), content).expect(name);
    }

    pub(crate) fn set_mode(&self, name: &str, mode: u32) {
        let mode = std::fs::Permissions::from_mode(mode);
        std::fs::set_permissions(self.path(name), mode).expect(name);
    }

    pub(crate) fn files(&self, certificate: &str, key: Option<&str>) -> CertificateFiles {
        let key = key.map(|name| self.path(name));
        CertificateFiles { certificate: self.path(certificate), key, passphrase: None }
    }
}
