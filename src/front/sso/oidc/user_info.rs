//! Tells the holder of an access token about its user (OpenID Connect Core section 5.3).

use axum::body::Bytes;
use axum::http::header::WWW_AUTHENTICATE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};

use super::claims;
use super::client::{RelyingParty, authorization};
use super::refusal::Refusal;
use crate::Sso;
use crate::parameters::Parameters;
use crate::person::Person;

/// The token comes in a header or in the body (RFC 6750 section 2). In a query, it would end up in logs.
pub(super) async fn show(
    Extension(sso): Extension<Sso>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Refusal> {
    let sent = Parameters::parse(&body);
    let token = match (authorization(&headers, "Bearer"), sent.get("access_token")) {
        (Some(token), None) | (None, Some(token)) => token,
        (Some(_), Some(_)) => {
            return Err(Refusal::invalid_request(
                "request",
                "The request contains two access tokens.",
            ));
        }
        (None, None) => {
            let refusal =
                Refusal::invalid_request("request", "The request is missing an access token.");
            return Ok(unauthorized("Bearer realm=\"Watchword\"", refusal));
        }
    };
    let session = sso.logins.session_of_access_token(token).await?;
    // The cookie for a site behind a proxy is an access token, too.
    let session = session.filter(|session| RelyingParty::with_id(&sso, session.client).is_some());
    let claims = session.and_then(|session| {
        Some(claims::of(sso.logins.look(|state| Person::of(state, session.user))?, &session.scope))
    });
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
