//! Who calls: a program with its key, or an administrator who has signed in.
//!
//! This is known before the body of a request is read. So nobody else can fill the node's memory.

use axum::extract::Request;
use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, StatusCode};
use data_encoding::BASE64;
use watchword_admin::Admin;
use watchword_core::access::actor::Actor;

use super::super::error::ApiError;
use super::super::server::{ClientCertificate, Source};

/// The caller of a request over the network, as an extension of the request.
#[derive(Clone)]
pub(crate) struct Known(pub(crate) Actor);

/// Finds out who sends a request. Over the node's own socket, nobody needs a key.
pub(super) async fn identify(admin: &Admin, request: &mut Request) -> Result<(), ApiError> {
    if request.extensions().get::<Source>().is_some() {
        let certificate = request.extensions().get::<ClientCertificate>();
        let holder = match (secret(request.headers()), certificate) {
            (Some(secret), _) => admin.holder(&secret).await?,
            (None, Some(ClientCertificate(digest))) => admin.holder_of_certificate(*digest).await?,
            (None, None) => {
                let missing = "show a key: Authorization: Bearer KEY, or HTTP Basic with the key as the password";
                return Err(ApiError::refused(StatusCode::UNAUTHORIZED, missing));
            }
        };
        let Some(actor) = holder else {
            let reason = "the key or sign-in is wrong, was removed, or has ended";
            return Err(ApiError::refused(StatusCode::UNAUTHORIZED, reason));
        };
        request.extensions_mut().insert(Known(actor));
    }
    Ok(())
}

/// The key or the secret of a sign-in. HTTP Basic takes it as the password (RFC 7617).
fn secret(headers: &HeaderMap) -> Option<String> {
    let (scheme, shown) = headers.get(AUTHORIZATION)?.to_str().ok()?.trim().split_once(' ')?;
    let shown = shown.trim();
    if scheme.eq_ignore_ascii_case("bearer") {
        return Some(shown.to_owned());
    }
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let both = String::from_utf8(BASE64.decode(shown.as_bytes()).ok()?).ok()?;
    both.split_once(':').map(|(_, password)| password.to_owned())
}
