//! Takes a certificate that an administrator brings.

use data_encoding::BASE64;
use watchword_admin_kit::address::public_host;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, CertificateUpload, HttpsView, listed};
use watchword_base::{clock, compiled_here};
use watchword_cluster::off_thread;
use watchword_core::command::PutCertificate;
use watchword_core::https::HttpsCertificate;
use watchword_keys::Owner;
use watchword_keys::certificate::{FormatError, Summary, UploadError, UploadedCertificate, is_for};
use zeroize::Zeroizing;

use super::view;
use crate::Certificates;

#[compiled_here]
impl Handler<api::UploadCertificate> for Certificates {
    async fn handle(&self, caller: &Caller, op: api::UploadCertificate) -> Result<HttpsView> {
        let state = caller.state_for(api::UploadCertificate::NEEDS).await?;
        let other_name = op.body.other_name;
        // A file with a password is slow to read, on purpose.
        let read = off_thread(move || read(op.body)).await;
        let UploadedCertificate { chain, key } =
            read.map_err(|_| AdminError::UnexpectedResult)??;
        let own = chain.first().ok_or(AdminError::UnexpectedResult)?;
        if let Some(host) = public_host(&state).filter(|host| !other_name && !is_for(own, host)) {
            let names = Summary::of(own).map(|it| it.names).unwrap_or_default();
            let names =
                if names.is_empty() { "no hostname".to_owned() } else { listed(names, "and") };
            let reason = format!(
                "the certificate is valid for {names}, but the public URL uses {host}; upload a \
                 certificate for that hostname, or change the public URL first"
            );
            return Err(AdminError::field("certificate", reason));
        }
        let certificate = HttpsCertificate {
            chain: chain.iter().map(|one| one.as_ref().into()).collect(),
            key: caller.keys.seal(Owner::HttpsKey, &key)?,
        };
        caller.propose(PutCertificate { certificate }.into()).await?;
        Ok(view::of(&caller.state().await?))
    }
}

pub(super) fn read(upload: CertificateUpload) -> Result<UploadedCertificate> {
    let decoded = |name, text: String| {
        let bytes = BASE64.decode(Zeroizing::new(text).as_bytes()).map(Zeroizing::new);
        bytes.map_err(|_| AdminError::field(name, "the file is not Base64-encoded"))
    };
    let file = decoded("certificate", upload.certificate)?;
    let key = upload.key.map(|text| decoded("key", text)).transpose()?;
    let password = Zeroizing::new(upload.password.unwrap_or_default());
    let key = key.as_ref().map(|key| key.as_slice());
    UploadedCertificate::read(&file, key, &password, clock::now()).map_err(|error| match error {
        UploadError::File(FormatError::Passphrase)
        | UploadError::KeyFile(FormatError::Passphrase) => match password.is_empty() {
            true => AdminError::field("password", "the file is encrypted; enter its password"),
            false => AdminError::field("password", "the password for this file is incorrect"),
        },
        UploadError::KeyFile(_) | UploadError::NoKey => AdminError::field("key", error.to_string()),
        UploadError::UnusableKey | UploadError::Mismatch if key.is_some() => {
            AdminError::field("key", error.to_string())
        }
        UploadError::File(_)
        | UploadError::NoCertificate
        | UploadError::UnusableKey
        | UploadError::Mismatch
        | UploadError::NotForSigning
        | UploadError::Defect(_)
        | UploadError::ChainExpired => AdminError::field("certificate", error.to_string()),
    })
}
