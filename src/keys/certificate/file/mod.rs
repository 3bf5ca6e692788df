//! Reads a certificate and its key from files, as authorities, Windows and certbot deliver them.

mod asn1;
mod decrypt;
mod format;
mod pfx;
#[cfg(test)]
mod tests;

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

pub(super) use format::Contents;
pub use format::{FormatError, certificates_in};
use rustls::pki_types::CertificateDer;
use rustls::sign::CertifiedKey;
use watchword_base::size_limit;
use zeroize::Zeroizing;

use super::fields::{is_issued_by, parse};
use super::{provider, public_key};
use crate::private_file::FILE_BYTES_MAX;

/// The group `root`. A file that an access control list opens to one user, as systemd does for
/// credentials, looks as if this group could read it.
const ROOT_GROUP: u32 = 0;

/// Where a certificate and its key are.
#[derive(Clone, Debug)]
pub struct CertificateFiles {
    /// The certificate, with those between it and its authority.
    pub certificate: PathBuf,
    /// Its key. `None`: the key is in the same file.
    pub key: Option<PathBuf>,
    /// The first line of this file decrypts the others.
    pub passphrase: Option<PathBuf>,
}

/// A certificate that cannot be shown.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// A file cannot be read.
    #[error("cannot read {0}")]
    Read(PathBuf, #[source] io::Error),
    /// Others can read or change a secret.
    #[error(
        "{0} is accessible to other users (mode {1:03o}); run: chmod 600 {0}, or use 640 if the \
         account that runs Watchword is a member of the file's group"
    )]
    Exposed(PathBuf, u32),
    /// Another group can read a secret.
    #[error(
        "{0} is readable by group {1}, but the account that runs Watchword is not a member; \
         run: chmod 600 {0}, or change the file's group to that account's group"
    )]
    ForeignGroup(PathBuf, u32),
    /// A file holds something else.
    #[error("cannot use {0}")]
    Format(PathBuf, #[source] FormatError),
    /// A file is encrypted, and there is no passphrase.
    #[error("{0} is encrypted; save its passphrase to a file and set passphrase_file to that file")]
    NoPassphrase(PathBuf),
    /// The passphrase has an unknown encoding.
    #[error("{0} is not valid UTF-8; save it as UTF-8")]
    PassphraseEncoding(PathBuf),
    /// A file holds no certificate.
    #[error("no certificate found in {0}")]
    NoCertificate(PathBuf),
    /// A file holds no key.
    #[error(
        "no private key found in {0}; set key_file, or export the certificate with its private \
         key"
    )]
    NoKey(PathBuf),
    /// TLS cannot sign with the key.
    #[error("unsupported private key in {0}; use RSA (2048 bits or more), ECDSA or Ed25519")]
    UnusableKey(PathBuf),
    /// The key is that of another certificate.
    #[error("the certificate in {0} does not match the private key in {1}")]
    Mismatch(PathBuf, PathBuf),
    /// The node cannot make a certificate for itself.
    #[error("cannot create a certificate in {0}")]
    Make(PathBuf, #[source] Box<dyn std::error::Error + Send + Sync>),
}

impl CertificateFiles {
    /// Reads the files. Besides the owner, one of `groups` may be able to read key and passphrase.
    pub(crate) fn read(&self, groups: &[u32]) -> Result<CertifiedKey, CertificateError> {
        let passphrase = self.passphrase.as_deref().map(|path| read_passphrase(path, groups));
        let passphrase = passphrase.transpose()?.unwrap_or_default();
        let contents = |path: &Path| {
            Contents::read(&read_file(path)?, Some(passphrase.as_str())).map_err(
                |error| match error {
                    FormatError::Passphrase if self.passphrase.is_none() => {
                        CertificateError::NoPassphrase(path.to_owned())
                    }
                    error => CertificateError::Format(path.to_owned(), error),
                },
            )
        };
        let Contents { certificates, mut keys, .. } = contents(&self.certificate)?;
        if certificates.is_empty() {
            return Err(CertificateError::NoCertificate(self.certificate.clone()));
        }
        let key_file = self.key.as_ref().unwrap_or(&self.certificate);
        if *key_file != self.certificate {
            keys = contents(key_file)?.keys;
        }
        let key =
            keys.into_iter().next().ok_or_else(|| CertificateError::NoKey(key_file.clone()))?;
        check_mode(key_file, groups)?;
        let key = provider().key_provider.load_private_key(key);
        let key = key.map_err(|_| CertificateError::UnusableKey(key_file.clone()))?;
        let public = key.public_key().map(|public| public.to_vec());
        let own =
            certificates.iter().position(|one| public_key(one).map(|it| it.to_vec()) == public);
        let own = own.ok_or_else(|| {
            CertificateError::Mismatch(self.certificate.clone(), key_file.clone())
        })?;
        Ok(CertifiedKey::new(in_order(certificates, own), key))
    }
}

fn read_file(path: &Path) -> Result<Zeroizing<Vec<u8>>, CertificateError> {
    let bytes = size_limit::read_file(path, FILE_BYTES_MAX).map(Zeroizing::new);
    bytes.map_err(|error| CertificateError::Read(path.to_owned(), error))
}

fn read_passphrase(path: &Path, groups: &[u32]) -> Result<Zeroizing<String>, CertificateError> {
    check_mode(path, groups)?;
    let line = crate::SecretFile::new(path, read_file(path)?).line();
    line.map_err(|_| CertificateError::PassphraseEncoding(path.to_owned()))
}

/// Refuses a secret that others can read. A group of ours may: certbot's keys belong to root, and
/// only their group and mode outlast a renewal.
fn check_mode(path: &Path, groups: &[u32]) -> Result<(), CertificateError> {
    let found = std::fs::metadata(path);
    let found = found.map_err(|error| CertificateError::Read(path.to_owned(), error))?;
    let (mode, group) = (found.mode() & 0o777, found.gid());
    let is_ours = group == ROOT_GROUP || groups.contains(&group);
    // Kubernetes makes each file of a volume writable for the pod's group.
    let forbidden = if groups.contains(&group) { 0o007 } else { 0o027 };
    if mode & forbidden != 0 {
        return Err(CertificateError::Exposed(path.to_owned(), mode));
    }
    if mode & 0o040 != 0 && !is_ours {
        return Err(CertificateError::ForeignGroup(path.to_owned(), group));
    }
    Ok(())
}

/// Puts the certificate at `own` first, and each issuer behind what it has issued, as TLS demands
/// (RFC 5246 section 7.4.2). A PFX file has them in any order.
pub(super) fn in_order(
    mut rest: Vec<CertificateDer<'static>>,
    own: usize,
) -> Vec<CertificateDer<'static>> {
    let (mut chain, mut next) = (Vec::new(), Some(own));
    while let Some(place) = next {
        let certificate = rest.remove(place);
        next = parse(&certificate).and_then(|issued| {
            rest.iter().position(|one| parse(one).is_some_and(|one| is_issued_by(&issued, &one)))
        });
        chain.push(certificate);
    }
    chain.extend(rest);
    chain
}
