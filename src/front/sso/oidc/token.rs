//! Gives tokens for a code or a refresh token (RFC 6749 sections 4.1.3 and 6), and takes the calls that
//! revoke them (RFC 7009) or ask about them.
//!
//! A request that fails a check uses nothing up. Otherwise somebody who has only seen a code could spoil
//! its sign-in, or end the tokens that it has led to. No check can be passed by guessing.

use axum::body::Bytes;
use axum::http::header::WWW_AUTHENTICATE;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde_json::{Value, json};
use watchword_auth::web::{GrantError, IssuedTokens, RefreshRequest, TokenRequest};
use watchword_base::clock;
use watchword_core::id::ClientId;
use watchword_core::sha256::sha256;
use watchword_core::web::claims::has_scope;
use watchword_sign_in::Visitor;

use super::client::{Credentials, RelyingParty, authorization};
use super::id_token::IdToken;
use super::refusal::{Refusal, check_single, required};
use super::request::{CODE_PURPOSE, CodeContent};
use super::{access_token, introspection};
use crate::Sso;
use crate::parameters::Parameters;

pub(super) async fn grant(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (sent, mut client) = (Parameters::parse(&body), None);
    let answer = async {
        let party = authenticate(&sso, &visitor, &headers, &sent, &mut client)?;
        check_single(
            &sent,
            &["grant_type", "code", "redirect_uri", "code_verifier", "refresh_token"],
        )?;
        party.check_resource(&sent)?;
        match required(&sent, "grant_type")? {
            "authorization_code" => redeem(&sso, &party, &sent).await,
            "refresh_token" => refresh(&sso, &party, &sent).await,
            _ => {
                let detail =
                    "Only the authorization_code and refresh_token grant types are supported.";
                Err(Refusal::new("unsupported_grant_type", "grant_type", detail))
            }
        }
    };
    match answer.await {
        Ok(tokens) => Json(tokens).into_response(),
        Err(refusal) => refuse(&sso, &visitor, &headers, client, refusal),
    }
}

pub(super) async fn revoke(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (sent, mut client) = (Parameters::parse(&body), None);
    let answer = async {
        let party = authenticate(&sso, &visitor, &headers, &sent, &mut client)?;
        check_single(&sent, &["token"])?;
        end_tokens(&sso, &party, required(&sent, "token")?).await
    };
    match answer.await {
        Ok(()) => StatusCode::OK.into_response(),
        Err(refusal) => refuse(&sso, &visitor, &headers, client, refusal),
    }
}

pub(super) async fn introspect(
    Extension(sso): Extension<Sso>,
    visitor: Visitor,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let (sent, mut client) = (Parameters::parse(&body), None);
    let answer = async {
        let caller = authenticate(&sso, &visitor, &headers, &sent, &mut client)?;
        check_single(&sent, &["token"])?;
        introspection::answer(&sso, &caller, required(&sent, "token")?).await
    };
    match answer.await {
        Ok(about) => Json(about).into_response(),
        // Here the status is 401 also if the credentials came in the body (RFC 7662 section 2.3).
        Err(refusal) if refusal.error == "invalid_client" && sso.web.decider.is_ready() => {
            refusal.note(&sso, client, visitor.sender());
            unauthorized(refusal)
        }
        Err(refusal) => refuse(&sso, &visitor, &headers, client, refusal),
    }
}

/// The application that calls. `named` gets its id also if its secret is wrong.
fn authenticate(
    sso: &Sso,
    visitor: &Visitor,
    headers: &HeaderMap,
    sent: &Parameters,
    named: &mut Option<ClientId>,
) -> Result<RelyingParty, Refusal> {
    let credentials = Credentials::of(headers, sent)?;
    let party = RelyingParty::named(sso, &credentials.client_id)?;
    *named = Some(party.id);
    party.check_secret(credentials.secret.as_deref())?;
    if let Some(shown) = &credentials.secret {
        party.note_secret(sso, visitor.sender(), shown);
    }
    Ok(party)
}

fn refuse(
    sso: &Sso,
    visitor: &Visitor,
    headers: &HeaderMap,
    client: Option<ClientId>,
    refusal: Refusal,
) -> Response {
    if refusal.is_temporary() {
        return refusal.into_response();
    }
    // A node that is cut off may have missed a new secret, or the key that has sealed a code.
    if !sso.web.decider.is_ready() {
        return Refusal::undecided().into_response();
    }
    refusal.note(sso, client, visitor.sender());
    if refusal.error == "invalid_client" && authorization(headers, "Basic").is_some() {
        return unauthorized(refusal);
    }
    refusal.into_response()
}

fn unauthorized(refusal: Refusal) -> Response {
    let challenge = [(WWW_AUTHENTICATE, "Basic realm=\"Watchword\"")];
    (StatusCode::UNAUTHORIZED, challenge, refusal).into_response()
}

async fn redeem(sso: &Sso, party: &RelyingParty, sent: &Parameters) -> Result<Value, Refusal> {
    let code = sso.web.open_code::<CodeContent>(CODE_PURPOSE, required(sent, "code")?);
    let code = code.ok_or_else(|| {
        Refusal::invalid_grant(
            "code",
            "The authorization code is invalid or more than one minute old.",
        )
    })?;
    if code.admission.client != party.id {
        return Err(Refusal::invalid_grant(
            "code_client",
            "The authorization code was issued to a different application.",
        ));
    }
    let CodeContent { redirect_uri, grant, level } = &code.request;
    // PKCE protects a code better, so OAuth 2.1 lets its clients leave the address out.
    let named = sent.get("redirect_uri");
    if named.map_or(grant.challenge.is_none(), |named| named != redirect_uri) {
        let detail = format!(
            "The redirect URI does not match the authorization request. Token request: {:?}. \
             Authorization request: {redirect_uri:?}.",
            named.unwrap_or_default()
        );
        return Err(Refusal::invalid_grant("redirect_uri", detail));
    }
    check_verifier(grant.challenge, sent.get("code_verifier"))?;
    let (scope, wants_offline) = (grant.scope.as_str(), has_scope(&grant.scope, "offline_access"));
    let access_ms = party.oidc.access_token_ms();
    let wanted = TokenRequest { scope, access_ms, has_refresh: true, wants_offline };
    let tokens = sso.web.redeem_code(&code, wanted).await?.map_err(|error| match error {
        GrantError::Used => Refusal::invalid_grant(
            "code_used",
            "The authorization code was already redeemed. The tokens issued for it have been \
             revoked.",
        ),
        GrantError::Ended => Refusal::invalid_grant(
            "code",
            "The user's session ended before the authorization code was redeemed.",
        ),
    })?;
    let (nonce, scope) = (grant.nonce.as_deref(), grant.id_token_scope.as_str());
    answer(sso, party, &tokens, &IdToken { level: Some(*level), nonce, scope })
}

/// RFC 7636 section 4.6. A verifier without a challenge means that somebody has removed the challenge
/// on its way (RFC 9700 section 4.8).
fn check_verifier(challenge: Option<[u8; 32]>, verifier: Option<&str>) -> Result<(), Refusal> {
    let detail = match (challenge, verifier) {
        (None, None) => return Ok(()),
        (None, Some(_)) => {
            "The request contains a code_verifier, but the authorization request had no \
             code_challenge."
        }
        (Some(_), None) => {
            "The authorization request had a code_challenge, but this request has no \
             code_verifier."
        }
        (Some(_), Some(verifier)) if !(43..=128).contains(&verifier.len()) => {
            "The code_verifier must be 43 to 128 characters long."
        }
        (Some(challenge), Some(verifier)) => match sha256(verifier) == challenge {
            true => return Ok(()),
            false => "The code_verifier does not match the code_challenge.",
        },
    };
    Err(Refusal::invalid_grant("pkce", detail))
}

/// The new tokens have the scopes of the old ones, whatever the request asks for. The answer says so
/// (RFC 6749 section 3.3).
async fn refresh(sso: &Sso, party: &RelyingParty, sent: &Parameters) -> Result<Value, Refusal> {
    let token = required(sent, "refresh_token")?;
    let wanted = RefreshRequest {
        client: party.id,
        access_ms: party.oidc.access_token_ms(),
        is_repeatable: party.oidc.refresh_repeat_seconds > 0,
    };
    let refreshed = sso.web.refresh_tokens(token, wanted).await?;
    let tokens = refreshed.map_err(|error| match error {
        GrantError::Used => Refusal::invalid_grant(
            "refresh_token_used",
            "The refresh token was already used, so its replacement has been revoked. The \
             application must store the new refresh token from each response.",
        ),
        GrantError::Ended => Refusal::invalid_grant(
            "refresh_token",
            "The refresh token was not issued to this application, or the user's session has \
             ended.",
        ),
    })?;
    answer(sso, party, &tokens, &IdToken::default())
}

fn answer(
    sso: &Sso,
    party: &RelyingParty,
    tokens: &IssuedTokens,
    id_token: &IdToken<'_>,
) -> Result<Value, Refusal> {
    let session = &tokens.session;
    let end = sso.web.end_of_access_token(session);
    Ok(json!({
        "access_token": access_token::issue(sso, party, tokens, id_token.level, end)?,
        "token_type": "Bearer",
        "expires_in": end.ms_since(clock::now()) / 1000,
        "refresh_token": tokens.refresh,
        "scope": &*session.scope,
        "id_token": id_token.sign(sso, party, session)?,
    }))
}

/// Ends both tokens of the sign-in to which `token` belongs. One that is not valid is no error.
async fn end_tokens(sso: &Sso, party: &RelyingParty, token: &str) -> Result<(), Refusal> {
    let session = match sso.web.session_of_refresh_token(token).await? {
        None => access_token::session(sso, token).await?,
        found => found,
    };
    let Some(session) = session else { return Ok(()) };
    if session.client != party.id {
        return Err(Refusal::invalid_grant(
            "revocation",
            "The token was issued to a different application.",
        ));
    }
    Ok(sso.web.end_client_session(session.id).await?)
}
