//! The certificate that a node makes for itself, so that it serves HTTPS from its first start.
//!
//! People accept it in their browsers, and programs know it by its fingerprint. So it changes only
//! when it must, and its key never does.

use std::error::Error;
use std::path::Path;

use rcgen::{
    CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, KeyPair,
    SerialNumber,
};
use time::{Duration, OffsetDateTime};
use watchword_base::random;
use watchword_core::time::Timestamp;
use zeroize::Zeroizing;

use super::file::Contents;
use super::{CertificateError, CertificateFiles, ExpiryWarning, ServerCertificate, is_for, pem};
use crate::private_file::own_groups;
use crate::{read_private, replace_private};

/// The file with the certificate and its key, in the data directory.
const FILE: &str = "https.pem";
/// Apple's systems refuse a certificate that is valid for more than 825 days.
const LIFETIME: Duration = Duration::days(820);

impl ServerCertificate {
    /// Reads the node's own certificate in `data_dir`. First makes a new one if there is none, if it
    /// ends soon, or if it lacks one of `names`. A new one is also for `further` names.
    ///
    /// # Errors
    /// When the file cannot be read or written.
    pub fn self_signed(
        data_dir: &Path,
        names: &[String],
        further: &[String],
        now: Timestamp,
    ) -> Result<Self, CertificateError> {
        let certificate = data_dir.join(FILE);
        make_unless_fit(&certificate, names, further, now)
            .map_err(|error| CertificateError::Make(certificate.clone(), error))?;
        let files = CertificateFiles { certificate, key: None, passphrase: None };
        Self::load(&files, &own_groups(), true)
    }
}

fn make_unless_fit(
    path: &Path,
    names: &[String],
    further: &[String],
    now: Timestamp,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let Contents { certificates, keys, .. } = match path.try_exists()? {
        true => Contents::read(&read_private(path)?, Some(""))?,
        false => Contents::default(),
    };
    let is_fit = certificates.first().is_some_and(|own| {
        names.iter().all(|name| is_for(own, name)) && super::validity::flaw(own, now).is_none()
    });
    if is_fit && ExpiryWarning::of(&certificates, now).is_none() {
        return Ok(());
    }
    let key = match keys.first() {
        Some(key) => KeyPair::try_from(key)?,
        None => KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?,
    };
    let mut all: Vec<String> = Vec::new();
    for name in names.iter().chain(further) {
        if !all.contains(name) {
            all.push(name.clone());
        }
    }
    let mut params = CertificateParams::new(all)?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::OrganizationName, "Watchword");
    if let Some(name) = names.first() {
        params.distinguished_name.push(DnType::CommonName, name.as_str());
    }
    // The library would derive it from the key, and Firefox refuses a number that it has seen in
    // another certificate.
    params.serial_number = Some(SerialNumber::from_slice(&random::bytes::<16>()?));
    params.is_ca = IsCa::ExplicitNoCa;
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let now = OffsetDateTime::from_unix_timestamp(now.seconds().try_into()?)?;
    // The clocks of clients may be behind.
    params.not_before = now.saturating_sub(Duration::days(1));
    params.not_after = now.saturating_add(LIFETIME);
    let mut text = Zeroizing::new(pem("CERTIFICATE", params.self_signed(&key)?.der()));
    text.push_str(&Zeroizing::new(pem("PRIVATE KEY", key.serialized_der())));
    Ok(replace_private(path, text.as_bytes())?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificate::key_fingerprint;

    #[test]
    fn it_changes_only_for_a_new_name_or_before_its_end_and_keeps_its_key() {
        let dir = tempfile::tempdir().expect("a directory");
        let made = |name: &str, further: &str, days: u64| {
            let now = Timestamp(1_800_000_000_000).plus_ms(days * 86_400_000);
            let (names, further) = ([name.to_owned()], [further.to_owned()]);
            let made = ServerCertificate::self_signed(dir.path(), &names, &further, now);
            made.expect("made").chain().remove(0)
        };
        let first = made("a.example.org", "192.0.2.1", 0);
        assert!(is_for(&first, "a.example.org") && is_for(&first, "192.0.2.1"));
        assert_eq!(made("a.example.org", "192.0.2.2", 700), first);
        let renewed = made("a.example.org", "192.0.2.1", 800);
        let renamed = made("b.example.org", "192.0.2.1", 800);
        assert!(renewed != first && is_for(&renamed, "b.example.org"));
        assert_eq!(key_fingerprint(&renamed), key_fingerprint(&first));
    }
}
