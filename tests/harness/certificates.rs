//! The certificates of the servers in the tests.

use std::path::PathBuf;
use std::process::Command;

use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, PKCS_ECDSA_P256_SHA256,
};
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject;
use tempfile::TempDir;
use time::OffsetDateTime;
use watchword_keys::certificate::pem;

use super::{run, write_secret};

/// An authority, the certificate of a server, and the directory with the files.
pub struct Certificates {
    dir: TempDir,
    issuer: Issuer<'static, KeyPair>,
    /// The SHA-256 digest of the server's certificate.
    pub fingerprint: String,
}

impl Certificates {
    /// Makes new ones, for servers at 127.0.0.1.
    #[expect(clippy::new_without_default, reason = "it creates files")]
    pub fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let authority_key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let mut params = parameters("an authority", &[]);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = params.self_signed(&authority_key).expect("a certificate");
        let issuer = Issuer::new(params, authority_key);
        write_secret(&dir.path().join("ca.pem"), &pem("CERTIFICATE", authority.der()));
        let mut certificates = Self { dir, issuer, fingerprint: String::new() };
        certificates.fingerprint = certificates.issue("server", &["127.0.0.1", "localhost"]);
        certificates
    }

    /// Makes `called.pem` and `called.key`, for `names`. Returns the SHA-256 digest of the
    /// certificate.
    pub fn issue(&self, called: &str, names: &[&str]) -> String {
        self.certify(called, &parameters(&format!("a {called}"), names), &new_key())
    }

    /// The same, but the certificate expires at `end`.
    pub fn issue_until(&self, called: &str, names: &[&str], end: OffsetDateTime) {
        let mut params = parameters(&format!("a {called}"), names);
        params.not_after = end;
        self.certify(called, &params, &new_key());
    }

    /// Runs `openssl` in the directory of the files, and returns its output.
    pub fn openssl(&self, line: &str) -> String {
        run(Command::new("openssl").args(line.split(' ')).current_dir(&self.dir), "").done()
    }

    /// Gives the server a certificate as old appliances have it: self-signed with SHA-1, of version
    /// 1, and so without a name.
    pub fn of_old_appliance() -> Self {
        let mut certificates = Self::new();
        certificates.openssl("req -new -key server.key -subj /CN=appliance -out server.csr");
        certificates.openssl("x509 -req -in server.csr -key server.key -sha1 -out server.pem");
        let printed = certificates.openssl("x509 -in server.pem -noout -fingerprint -sha256");
        let (_, digits) = printed.trim().split_once('=').expect("a label");
        certificates.fingerprint = digits.replace(':', "").to_lowercase();
        certificates
    }

    /// Makes a new `called.pem` for the same key.
    pub fn renew(&self, called: &str, names: &[&str]) -> String {
        let key = self.path(&format!("{called}.key"));
        let key = PrivatePkcs8KeyDer::from_pem_file(key).expect("a key");
        let key = KeyPair::from_pkcs8_der_and_sign_algo(&key, &PKCS_ECDSA_P256_SHA256);
        self.certify(called, &parameters(&format!("a {called}"), names), &key.expect("a key"))
    }

    fn certify(&self, called: &str, params: &CertificateParams, key: &KeyPair) -> String {
        let certificate = params.signed_by(key, &self.issuer).expect("a certificate");
        for (kind, label, der) in [
            ("pem", "CERTIFICATE", certificate.der().as_ref()),
            ("key", "PRIVATE KEY", &key.serialize_der()),
        ] {
            write_secret(&self.path(&format!("{called}.{kind}")), &pem(label, der));
        }
        let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, certificate.der());
        data_encoding::HEXLOWER.encode(digest.as_ref())
    }

    /// Returns the path of the authority's certificate.
    pub fn authority(&self) -> String {
        self.path("ca.pem").display().to_string()
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }
}

fn new_key() -> KeyPair {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key")
}

/// Parameters of a certificate for `names`. Its subject differs from its issuer, because OpenSSL
/// would otherwise take it for self-signed.
fn parameters(called: &str, names: &[&str]) -> CertificateParams {
    let names = names.iter().map(|&name| name.to_owned()).collect::<Vec<_>>();
    let mut params = CertificateParams::new(names).expect("parameters");
    params.distinguished_name.push(DnType::CommonName, called);
    params
}
