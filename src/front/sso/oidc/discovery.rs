//! What applications read to set themselves up (OpenID Connect Discovery 1.0).

use axum::{Extension, Json};
use serde_json::{Value, json};
use watchword_core::client::OidcClient;
use watchword_core::web::claims::{EMAIL_VERIFIED, STANDARD_CLAIMS};
use watchword_sign_in::Translation;

use super::assurance::Level;
use super::refusal::{Refusal, issuer};
use super::{AUTHORIZE, INTROSPECT, KEYS, LOGOUT, REVOKE, TOKEN, USER_INFO};
use crate::{Sso, jwt};

pub(super) async fn configuration(Extension(sso): Extension<Sso>) -> Result<Json<Value>, Refusal> {
    let issuer = issuer(&sso)?;
    let at = |path: &str| format!("{issuer}{path}");
    let methods = ["client_secret_basic", "client_secret_post", "none"];
    let of_sign_in = ["iss", "sub", "aud", "exp", "iat", "auth_time", "nonce", "acr", "amr", "sid"];
    let of_user = STANDARD_CLAIMS.iter().map(|claim| claim.name).chain([EMAIL_VERIFIED]);
    let all_claims: Vec<_> = of_sign_in.into_iter().chain(of_user).collect();
    let levels: Vec<_> = Level::offered(true).into_iter().map(Level::name).collect();
    let languages: Vec<_> = Translation::all().iter().map(|language| language.code).collect();
    Ok(Json(json!({
        "issuer": issuer,
        "authorization_endpoint": at(AUTHORIZE),
        "token_endpoint": at(TOKEN),
        "userinfo_endpoint": at(USER_INFO),
        "jwks_uri": at(KEYS),
        "end_session_endpoint": at(LOGOUT),
        "revocation_endpoint": at(REVOKE),
        "introspection_endpoint": at(INTROSPECT),
        "response_types_supported": ["code"],
        "response_modes_supported": ["query", "fragment", "form_post"],
        "grant_types_supported": ["authorization_code", "refresh_token"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["RS256"],
        "token_endpoint_auth_methods_supported": methods,
        "revocation_endpoint_auth_methods_supported": methods,
        "introspection_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"],
        "backchannel_logout_supported": true,
        "backchannel_logout_session_supported": true,
        "code_challenge_methods_supported": ["S256"],
        "scopes_supported": OidcClient::SCOPES,
        "claims_supported": all_claims,
        "acr_values_supported": levels,
        "ui_locales_supported": languages,
        "claims_parameter_supported": true,
        "request_parameter_supported": false,
        "request_uri_parameter_supported": false,
        "authorization_response_iss_parameter_supported": true,
    })))
}

pub(super) async fn keys(Extension(sso): Extension<Sso>) -> Result<Json<Value>, Refusal> {
    Ok(Json(jwt::key_set(&sso.web)?))
}
