//! The form that gives the cluster a certificate from a file.

use data_encoding::BASE64;
use watchword_api::{CertificateUpload, ShowCertificate, UploadCertificate};
use watchword_sign_in::PageResult;

use super::{PAGE, affected, other_name};
use crate::console::component::{Card, Field, Form, View};
use crate::console::shared::request::ConsoleRequest;

pub(super) async fn upload(cx: ConsoleRequest) -> PageResult {
    let https = cx.call(ShowCertificate {}).await?;
    let fields = file_fields(&cx).into_iter().chain(Field::folded("Advanced", [other_name()]));
    let form = Form::new(&cx, "Upload certificate", fields).back(PAGE);
    let lead = match https.acme {
        Some(_) => "Uploading a certificate disables automatic renewal.",
        None => "The certificate is replicated to all nodes automatically.",
    };
    let view = View::new("Upload certificate").lead(lead);
    cx.ask(view.with(affected(&cx, &https)).with(Card::of(form)), async {
        cx.call(UploadCertificate { body: sent_files(&cx) }).await?;
        cx.done(PAGE, "Certificate uploaded.")
    })
    .await
}

/// The fields for a certificate, its key and their password.
pub(super) fn file_fields(cx: &ConsoleRequest) -> [Field; 3] {
    // A browser forgets a chosen file, and no page may carry a private key.
    let again = if cx.sent.is_some() { " Select the file again." } else { "" };
    [
        Field::file("certificate", "Certificate")
            .hint(format!(
                "A PFX or PEM file that includes the intermediate certificates, in any \
                 order.{again}"
            ))
            .required(),
        Field::file("key", "Private key")
            .hint("Required only if the private key is in a separate file."),
        Field::secret("password", "Password")
            .hint("Required only if the file is password-protected."),
    ]
}

/// What the browser has sent in the form.
pub(super) fn sent_files(cx: &ConsoleRequest) -> CertificateUpload {
    let file = |name| cx.file_named(name).map(|file| BASE64.encode(file));
    CertificateUpload {
        certificate: file("certificate").unwrap_or_default(),
        key: file("key"),
        password: cx.form().secret("password"),
        other_name: cx.form().has("other_name"),
    }
}
