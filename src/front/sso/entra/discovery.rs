//! What Entra's servers fetch: our addresses and our keys. They keep both for a day.

use axum::Extension;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;

use super::claims::POSSESSION;
use super::issuer;
use crate::{Sso, jwt};

pub(super) async fn document(Extension(sso): Extension<Sso>) -> Response {
    let Some(issuer) = issuer(&sso) else {
        return (StatusCode::NOT_FOUND, "The public URL (app.url) is not set.").into_response();
    };
    with_length(&json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize"),
        "jwks_uri": format!("{issuer}/keys"),
        "scopes_supported": ["openid"],
        "response_types_supported": ["id_token"],
        "response_modes_supported": ["form_post"],
        "grant_types_supported": ["implicit"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256"],
        "claim_types_supported": ["normal"],
        "claims_supported": ["iss", "aud", "sub", "iat", "exp", "auth_time", "nonce", "acr", "amr"],
        "claims_parameter_supported": true,
        "acr_values_supported": POSSESSION,
        "request_uri_parameter_supported": false,
    }))
}

pub(super) async fn keys(Extension(sso): Extension<Sso>) -> Response {
    match jwt::key_set(&sso.web) {
        Ok(keys) => with_length(&keys),
        Err(error) => {
            log_throttle::once_a_second("entra keys", |suppressed| {
                tracing::warn!(
                    error = chain(&error),
                    suppressed,
                    "cannot publish the signing keys"
                );
            });
            StatusCode::SERVICE_UNAVAILABLE.into_response()
        }
    }
}

/// Entra refuses a document that comes in chunks.
fn with_length(document: &Value) -> Response {
    let text = document.to_string();
    let headers = [(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-cache")];
    (headers, [(CONTENT_LENGTH, text.len())], text).into_response()
}
