//! Finds the certificates and keys in a file, whatever its format: PEM, DER, PFX or P7B. The name of
//! the file does not matter.

use data_encoding::BASE64;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use watchword_base::text::certain;
use zeroize::Zeroizing;

use super::asn1::Value;
use super::decrypt::{decrypt, decrypt_pem};
use super::pfx;
use crate::certificate::public_key;

/// How many encrypted parts a file may have. Each is slow to decrypt, and tools write two.
const DECRYPTIONS_MAX: usize = 8;

/// The longest certificate in bare Base64. It is decoded again after each of its lines.
const BARE_BYTES_MAX: usize = 16 * 1024;

/// Why the content of a file cannot be read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FormatError {
    /// It has none of the formats, or is cut off.
    #[error("the file is damaged or not in PEM, DER, PFX or P7B format")]
    Damaged,
    /// It is encrypted with another passphrase.
    #[error("the file is encrypted and the passphrase is incorrect or missing")]
    Passphrase,
    /// It is encrypted in a rare way.
    #[error(
        "the file is encrypted with an unsupported algorithm ({0}); export it again with AES-256"
    )]
    Algorithm(String),
}

/// What a file holds.
#[derive(Default)]
pub(in crate::certificate) struct Contents {
    pub(in crate::certificate) certificates: Vec<CertificateDer<'static>>,
    pub(in crate::certificate) keys: Vec<PrivateKeyDer<'static>>,
    decryptions: usize,
}

/// Returns the certificates in a file, in their order. It needs no passphrase for a PEM file that
/// also holds an encrypted key.
///
/// # Errors
/// When the file is damaged, or its certificates are encrypted.
pub fn certificates_in(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, FormatError> {
    Contents::read(file, None).map(|contents| contents.certificates)
}

impl Contents {
    /// Without a passphrase, this skips the keys in a PEM file.
    pub(in crate::certificate) fn read(
        file: &[u8],
        passphrase: Option<&str>,
    ) -> Result<Self, FormatError> {
        let mut contents = Self::default();
        let binary = Value::new(file);
        if binary.items().is_some() {
            contents.add(&binary, passphrase.unwrap_or_default())?;
            return Ok(contents);
        }
        // PowerShell writes UTF-16, and the comments between the blocks may be in any code page.
        let text =
            Zeroizing::new(certain(file).unwrap_or_else(|| String::from_utf8_lossy(file).into()));
        if !text.contains("-----BEGIN ") {
            contents.certificates = bare_certificates(&text).ok_or(FormatError::Damaged)?;
            return Ok(contents);
        }
        for block in text.split("-----BEGIN ").skip(1) {
            let (label, rest) = block.split_once("-----").ok_or(FormatError::Damaged)?;
            let (body, _) = rest.split_once("-----END ").ok_or(FormatError::Damaged)?;
            let is_wanted = matches!(label, "CERTIFICATE" | "X509 CERTIFICATE" | "PKCS7")
                || label.ends_with("PRIVATE KEY") && passphrase.is_some();
            if is_wanted {
                let passphrase = passphrase.unwrap_or_default();
                contents.add(&decoded(body, passphrase)?, passphrase)?;
            }
        }
        Ok(contents)
    }

    /// Adds a value by what it is. Labels do not help: Windows labels a P7B file as a certificate.
    fn add(&mut self, value: &Value, passphrase: &str) -> Result<(), FormatError> {
        let certificate = |value: &Value| CertificateDer::from(value.0.to_vec());
        if public_key(&certificate(value)).is_some() {
            self.certificates.push(certificate(value));
        } else if let Some(bundled) = pfx::bundled(value) {
            self.certificates.extend(bundled.iter().map(certificate));
        } else if let Some(safes) = pfx::safes(value) {
            safes.iter().try_for_each(|safe| self.add_safe(safe, passphrase))?;
        } else if self.add_key(value).is_err() {
            self.add_encrypted_key(value, passphrase)?;
        }
        Ok(())
    }

    /// Decrypts one part of the file.
    pub(super) fn decrypt(
        &mut self,
        algorithm: &Value,
        data: &[u8],
        passphrase: &str,
    ) -> Result<Value, FormatError> {
        self.decryptions += 1;
        if self.decryptions > DECRYPTIONS_MAX {
            return Err(FormatError::Damaged);
        }
        decrypt(algorithm, data, passphrase)
    }

    /// Adds a key in PKCS#8, PKCS#1 or SEC 1.
    pub(super) fn add_key(&mut self, key: &Value) -> Result<(), FormatError> {
        let key = PrivateKeyDer::try_from(key.0.as_slice()).map_err(|_| FormatError::Damaged)?;
        self.keys.push(key.clone_key());
        Ok(())
    }

    /// Adds an `EncryptedPrivateKeyInfo` (RFC 5958 section 3).
    pub(super) fn add_encrypted_key(
        &mut self,
        key: &Value,
        passphrase: &str,
    ) -> Result<(), FormatError> {
        let items = key.items().ok_or(FormatError::Damaged)?;
        let [algorithm, data] = &*items else { return Err(FormatError::Damaged) };
        let key =
            self.decrypt(algorithm, &data.bytes().ok_or(FormatError::Damaged)?, passphrase)?;
        self.add_key(&key)
    }
}

/// Certificates in Base64 without `BEGIN` and `END`, as FIDO's metadata lists them: each on one or more
/// lines, perhaps in the quotation marks of JSON. `None`: the text is anything else.
fn bare_certificates(text: &str) -> Option<Vec<CertificateDer<'static>>> {
    let mut certificates = Vec::new();
    let mut base64 = String::new();
    for part in text.split(|letter: char| letter.is_whitespace() || "\",[]".contains(letter)) {
        base64.push_str(part);
        if base64.len() > BARE_BYTES_MAX {
            return None;
        }
        if !part.is_empty()
            && let Ok(der) = BASE64.decode(base64.as_bytes()).map(CertificateDer::from)
            && public_key(&der).is_some()
        {
            certificates.push(der);
            base64.clear();
        }
    }
    (base64.is_empty() && !certificates.is_empty()).then_some(certificates)
}

/// Decodes the lines between `BEGIN` and `END` (RFC 7468; with headers, RFC 1421 section 4.6).
fn decoded(body: &str, passphrase: &str) -> Result<Value, FormatError> {
    let lines = body.lines().filter(|line| !line.contains(':'));
    let base64: Zeroizing<String> = Zeroizing::new(lines.flat_map(str::split_whitespace).collect());
    let bytes = Zeroizing::new(BASE64.decode(base64.as_bytes()).map_err(|_| FormatError::Damaged)?);
    match body.lines().find_map(|line| line.trim().strip_prefix("DEK-Info:")) {
        Some(info) => decrypt_pem(info, &bytes, passphrase),
        None => Ok(Value(bytes)),
    }
}
