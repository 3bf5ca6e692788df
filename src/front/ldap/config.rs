//! The section `[ldap]` of the node's file.

use std::net::SocketAddr;
use std::path::PathBuf;

use serde::Deserialize;
use watchword_base::balancer::BalancerRanges;
use watchword_keys::certificate::CertificateFiles;

/// `[ldap]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct LdapConfig {
    /// Addresses to answer LDAP on. With a certificate, they offer StartTLS.
    pub listen: Vec<SocketAddr>,
    /// Addresses to answer LDAP over TLS on; see [`Self::tls_addresses`].
    pub tls_listen: Option<Vec<SocketAddr>>,
    /// The certificate, with its intermediate certificates: PEM, DER, PFX or P7B.
    pub certificate_file: Option<PathBuf>,
    /// Its private key, unless that is in the same file.
    pub key_file: Option<PathBuf>,
    /// The passphrase of these files, if they are encrypted.
    pub passphrase_file: Option<PathBuf>,
    /// How many connections all applications together may have.
    pub connections_max: usize,
    /// Load balancers that name the sender with the PROXY protocol.
    pub proxy_protocol_from: BalancerRanges,
    /// Whether it shows the certificate of an `[https]` that names no files.
    #[serde(skip)]
    pub shares_certificate: bool,
}

impl Default for LdapConfig {
    fn default() -> Self {
        Self {
            listen: vec![SocketAddr::from(([0, 0, 0, 0], 389))],
            tls_listen: None,
            certificate_file: None,
            key_file: None,
            passphrase_file: None,
            connections_max: 16_384,
            proxy_protocol_from: BalancerRanges::default(),
            shares_certificate: false,
        }
    }
}

impl LdapConfig {
    /// The files of its certificate, if it has one.
    pub fn certificate(&self) -> Option<CertificateFiles> {
        Some(CertificateFiles {
            certificate: self.certificate_file.clone()?,
            key: self.key_file.clone(),
            passphrase: self.passphrase_file.clone(),
        })
    }

    /// Takes the certificate of `[https]`, unless the section names a file of its own.
    pub fn default_to(&mut self, https: Option<CertificateFiles>) {
        if [&self.certificate_file, &self.key_file, &self.passphrase_file] != [&None; 3] {
            return;
        }
        self.shares_certificate = https.is_none();
        if let Some(CertificateFiles { certificate, key, passphrase }) = https {
            (self.certificate_file, self.key_file) = (Some(certificate), key);
            self.passphrase_file = passphrase;
        }
    }

    /// Whether it can offer TLS.
    pub fn has_certificate(&self) -> bool {
        self.certificate_file.is_some() || self.shares_certificate
    }

    /// The addresses for LDAP over TLS. If the file names none and there is a certificate, they are
    /// those of `listen` that have port 389, with port 636. So a node that answers LDAP in one
    /// network does not offer it in all others.
    pub fn tls_addresses(&self) -> Vec<SocketAddr> {
        let usual = self.listen.iter().filter(|address| address.port() == 389);
        match &self.tls_listen {
            Some(addresses) => addresses.clone(),
            None if !self.has_certificate() => Vec::new(),
            None if self.listen.is_empty() => vec![SocketAddr::from(([0, 0, 0, 0], 636))],
            None => usual.map(|address| SocketAddr::new(address.ip(), 636)).collect(),
        }
    }

    /// Checks that the values fit together.
    ///
    /// # Errors
    /// Says which key is wrong, and what to do.
    pub fn check(&self) -> Result<(), &'static str> {
        let has_certificate = self.has_certificate();
        if !has_certificate && (self.key_file.is_some() || self.passphrase_file.is_some()) {
            return Err("[ldap] key_file and passphrase_file require certificate_file");
        }
        if !has_certificate && !self.tls_addresses().is_empty() {
            return Err("[ldap] tls_listen requires certificate_file in [ldap] or [https]");
        }
        if self.listen.is_empty() && self.tls_addresses().is_empty() {
            return Err("[ldap] has no address; set listen or tls_listen");
        }
        if !(1..=1_000_000).contains(&self.connections_max) {
            return Err("[ldap] connections_max must be between 1 and 1000000");
        }
        Ok(())
    }
}
