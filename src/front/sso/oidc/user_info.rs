//! Tells the holder of an access token about its user (OpenID Connect Core section 5.3).

use axum::body::Bytes;
use axum::http::header::WWW_AUTHENTICATE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};

use super::client::authorization;
use super::refusal::Refusal;
use super::{access_token, claims};
use crate::Sso;
use crate::parameters::Parameters;

/// The token comes in a header or in the body (RFC 6750 section 2). In a query, it would end up in logs.
pub(super) async fn show(
    Extension(sso): Extension<Sso>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Refusal> {
    let sent = Parameters::parse(&body);
    let tokens: Vec<_> =
        sent.all("access_token").chain(authorization(&headers, "Bearer")).collect();
    let token = match *tokens.as_slice() {
        [token] => token,
        [_, _, ..] => {
            let refusal =
                Refusal::invalid_request("request", "The request contains two access tokens.");
            let challenge = "Bearer realm=\"Watchword\", error=\"invalid_request\"";
            return Ok(([(WWW_AUTHENTICATE, challenge)], refusal).into_response());
        }
        [] => {
            let refusal =
                Refusal::invalid_request("request", "The request is missing an access token.");
            return Ok(unauthorized("Bearer realm=\"Watchword\"", refusal));
        }
    };
    let session = access_token::session(&sso, token).await?;
    // The cookie for a site behind a proxy is an access token, too, but has no claims.
    let claims = session.and_then(|session| claims::about_user(&sso, &session, &session.scope));
    Ok(match claims {
        Some(claims) => Json(claims).into_response(),
        None => {
            let detail = "The access token is invalid or expired.";
            let refusal = Refusal::new("invalid_token", "access_token", detail);
            unauthorized("Bearer realm=\"Watchword\", error=\"invalid_token\"", refusal)
        }
    })
}

fn unauthorized(challenge: &'static str, refusal: Refusal) -> Response {
    (StatusCode::UNAUTHORIZED, [(WWW_AUTHENTICATE, challenge)], refusal).into_response()
}
