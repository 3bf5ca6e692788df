//! The containers in which Windows exports certificates: PFX (PKCS#12, RFC 7292) with the key, and
//! P7B (RFC 5652 section 5.1) without.
//!
//! `p12-keystore` 0.4 reads only DER: it refuses the files of Java's Bouncy Castle and of NSS.
//!
//! The MAC of a PFX file is not checked. The file's mode protects it, as it protects a PEM file, and
//! a wrong passphrase shows when nothing decrypts.

use rustls::pki_types::CertificateDer;
use yasna::Tag;

use super::asn1::Value;
use super::{Contents, FormatError};

const DATA: &str = "1.2.840.113549.1.7.1";
const SIGNED_DATA: &str = "1.2.840.113549.1.7.2";
const ENCRYPTED_DATA: &str = "1.2.840.113549.1.7.6";
const KEY_BAG: &str = "1.2.840.113549.1.12.10.1.1";
const ENCRYPTED_KEY_BAG: &str = "1.2.840.113549.1.12.10.1.2";
const CERTIFICATE_BAG: &str = "1.2.840.113549.1.12.10.1.3";

/// The parts of a PFX file. `None` if `file` is something else.
pub(super) fn safes(file: &Value) -> Option<Vec<Value>> {
    let (kind, content) = file.items()?.get(1)?.typed()?;
    Value::new(&content.bytes().filter(|_| kind == DATA)?).items()
}

/// The certificates of a P7B file. `None` if `file` is something else.
pub(super) fn bundled(file: &Value) -> Option<Vec<Value>> {
    let (_, content) = file.typed().filter(|(kind, _)| kind == SIGNED_DATA)?;
    content.items()?.get(3)?.tagged()
}

impl Contents {
    /// Adds the keys and certificates in one part of a PFX file.
    pub(super) fn add_safe(&mut self, safe: &Value, passphrase: &str) -> Result<(), FormatError> {
        let (kind, content) = safe.typed().ok_or(FormatError::Damaged)?;
        let bags = match &*kind {
            DATA => Value::new(&content.bytes().ok_or(FormatError::Damaged)?),
            ENCRYPTED_DATA => {
                let (algorithm, data) = encrypted(&content).ok_or(FormatError::Damaged)?;
                self.decrypt(&algorithm, &data, passphrase)?
            }
            _ => return Err(FormatError::Algorithm(kind)),
        };
        for bag in bags.items().ok_or(FormatError::Damaged)? {
            let (kind, content) = bag.typed().ok_or(FormatError::Damaged)?;
            match &*kind {
                KEY_BAG => self.add_key(&content)?,
                ENCRYPTED_KEY_BAG => self.add_encrypted_key(&content, passphrase)?,
                CERTIFICATE_BAG => {
                    let der = content.typed().and_then(|(_, certificate)| certificate.bytes());
                    self.certificates.push(CertificateDer::from(der.ok_or(FormatError::Damaged)?));
                }
                // Revocation lists and other secrets.
                _ => {}
            }
        }
        Ok(())
    }
}

/// The algorithm and the ciphertext of an `EncryptedData` (RFC 5652 section 8).
fn encrypted(content: &Value) -> Option<(Value, Vec<u8>)> {
    let [_, algorithm, data] = <[Value; 3]>::try_from(content.items()?.get(1)?.items()?).ok()?;
    let data =
        data.read(|data| data.read_tagged_implicit(Tag::context(0), |it| it.read_bytes()))?;
    Some((algorithm, data))
}
