//! What an application must know of us: the metadata (SAML Metadata, section 2.4.3), or else the
//! certificate alone.

use std::sync::Arc;

use axum::Extension;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64;
use watchword_auth::web::Signer;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_core::web::KeyPurpose;

use super::signature::key_info;
use super::subject::{FORMATS, format_urn};
use super::xml::{MD, SAMLP};
use super::{METADATA_PATH, POST_BINDING, REDIRECT_BINDING, SIGN_IN_PATH, SIGN_OUT_PATH};
use crate::Sso;

/// A line of PEM has 64 characters.
const PEM_LINE_BYTES: usize = 48;

/// Why there is nothing to publish, for an administrator.
type Unpublished = (StatusCode, &'static str);

/// The metadata without the logout service. An application that found one there would begin to use
/// it, and without a registered logout URL it would wait for a response in vain.
pub(super) async fn document(Extension(sso): Extension<Sso>) -> Result<Response, Unpublished> {
    describe(&sso, None).await
}

/// The metadata for applications that have a logout URL.
pub(super) async fn document_with_logout(
    Extension(sso): Extension<Sso>,
) -> Result<Response, Unpublished> {
    describe(&sso, Some(SIGN_OUT_PATH)).await
}

/// The metadata, with all published keys. The one that signs comes first, because some applications
/// read no other.
async fn describe(sso: &Sso, sign_out_path: Option<&str>) -> Result<Response, Unpublished> {
    let unset = "The public URL is not set. Set app.url first.\n";
    let base = sso.base_url().ok_or((StatusCode::NOT_FOUND, unset))?;
    let keys = published_keys(sso).await?;
    let keys = keys
        .iter()
        .map(|key| MD.element("KeyDescriptor").attribute("use", "signing").child(key_info(key)));
    let formats = FORMATS.map(|format| MD.element("NameIDFormat").text(format_urn(format)));
    let services = |name: &'static str, path: &str| {
        [REDIRECT_BINDING, POST_BINDING].map(|binding| {
            let service = MD.element(name).attribute("Binding", binding);
            service.attribute("Location", format!("{base}{path}"))
        })
    };
    let logout = sign_out_path.into_iter().flat_map(|path| services("SingleLogoutService", path));
    let role = MD
        .element("IDPSSODescriptor")
        .attribute("protocolSupportEnumeration", SAMLP.uri)
        .attribute("WantAuthnRequestsSigned", "false")
        .children(keys)
        .children(logout)
        .children(formats)
        .children(services("SingleSignOnService", SIGN_IN_PATH));
    let entity = MD.element("EntityDescriptor");
    let entity = entity.attribute("entityID", format!("{base}{METADATA_PATH}")).child(role);
    let text = format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n{}\n", entity.canonical());
    Ok(file("application/samlmetadata+xml", text))
}

/// The certificate of the key that signs now.
pub(super) async fn certificate(Extension(sso): Extension<Sso>) -> Result<Response, Unpublished> {
    let keys = published_keys(&sso).await?;
    let lines = keys.iter().take(1).flat_map(|key| key.certificate.chunks(PEM_LINE_BYTES));
    let lines: String = lines.map(|line| BASE64.encode(line) + "\n").collect();
    let text = format!("-----BEGIN CERTIFICATE-----\n{lines}-----END CERTIFICATE-----\n");
    Ok(file("application/x-pem-file", text))
}

/// At least one key.
async fn published_keys(sso: &Sso) -> Result<Vec<Arc<Signer>>, Unpublished> {
    sso.web.request_saml_key().await;
    match sso.web.published_keys(KeyPurpose::Saml) {
        Ok(keys) if keys.is_empty() => Err((
            StatusCode::SERVICE_UNAVAILABLE,
            "The SAML certificate could not be created yet. Try again.\n",
        )),
        Ok(keys) => Ok(keys),
        Err(error) => {
            log_throttle::once_a_second("SAML keys", |suppressed| {
                tracing::warn!(error = chain(&error), suppressed, "cannot open the keys for SAML");
            });
            Err((
                StatusCode::SERVICE_UNAVAILABLE,
                "This node cannot decrypt the SAML signing keys.\n",
            ))
        }
    }
}

/// A cache must not hide a new key.
fn file(media_type: &'static str, text: String) -> Response {
    ([(CONTENT_TYPE, media_type), (CACHE_CONTROL, "no-cache")], text).into_response()
}
