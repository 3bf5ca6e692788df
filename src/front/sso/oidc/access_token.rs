//! Access tokens: opaque ones, or JWTs for an application that has an audience (RFC 9068).
//!
//! The `jti` of a JWT names the opaque token that it stands for. So both kinds end alike, for all who
//! ask us.

use std::sync::Arc;

use serde_json::Value;
use watchword_auth::web::{IssuedTokens, access_token_id};
use watchword_base::clock;
use watchword_core::time::Timestamp;
use watchword_core::web::ClientSession;

use super::assurance::Level;
use super::claims::{self, Claims};
use super::client::RelyingParty;
use super::own_token;
use super::refusal::Refusal;
use crate::{Sso, jwt};

/// The `typ` of a JWT.
const KIND: &str = "at+jwt";

/// The access token that `party` gets. It expires at `end`.
pub(super) fn issue(
    sso: &Sso,
    party: &RelyingParty,
    tokens: &IssuedTokens,
    level: Option<Level>,
    end: Timestamp,
) -> Result<String, Refusal> {
    if party.oidc.audience.is_empty() {
        return Ok(tokens.access.clone());
    }
    let mut all = describe(sso, party, &tokens.session, level, end)?;
    let id = access_token_id(&tokens.session);
    claims::add(&mut all, [("iat", clock::now().seconds().into()), ("jti", id.into())]);
    Ok(jwt::sign(&sso.web, KIND, &Value::Object(all))?)
}

/// What the access token of `session` says, in a JWT or on introspection.
pub(super) fn describe(
    sso: &Sso,
    party: &RelyingParty,
    session: &ClientSession,
    level: Option<Level>,
    end: Timestamp,
) -> Result<Claims, Refusal> {
    let mut all = claims::about_session(sso, session, &session.scope, level)?;
    let audience = Some(&*party.oidc.audience).filter(|audience| !audience.is_empty());
    claims::add(&mut all, audience.map(|audience| ("aud", audience.into())));
    claims::add(
        &mut all,
        [
            ("client_id", (*party.oidc.client_id).into()),
            ("scope", (*session.scope).into()),
            ("exp", end.seconds().into()),
        ],
    );
    Ok(all)
}

/// The client session that `token` opens.
pub(super) async fn session(sso: &Sso, token: &str) -> Result<Option<Arc<ClientSession>>, Refusal> {
    if !token.contains('.') {
        return Ok(sso.web.session_of_access_token(token).await?);
    }
    let Ok(claims) = own_token::read(sso, token, KIND)? else { return Ok(None) };
    let Some(id) = own_token::text(&claims, "jti") else { return Ok(None) };
    Ok(sso.web.session_of_token_id(id).await?)
}
