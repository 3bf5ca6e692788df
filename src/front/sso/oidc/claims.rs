//! The scopes that a request asks for, and the claims that all our tokens share.

use serde_json::{Map, Value, json};
use watchword_base::clock;
use watchword_core::client::OidcClient;
use watchword_core::web::ClientSession;
use watchword_core::web::claims::{EMAIL_VERIFIED, STANDARD_CLAIMS};

use super::assurance::{Level, methods};
use super::refusal::{Refusal, issuer};
use crate::Sso;

/// The claims of a token.
pub(super) type Claims = Map<String, Value>;

/// The scopes that open the claims which are the keys of `wanted`, if `client` can get these at all.
pub(super) fn scopes_for<'a>(
    client: &'a OidcClient,
    wanted: Option<&'a Value>,
) -> impl Iterator<Item = &'a str> {
    let is_wanted = move |name: &str| wanted.is_some_and(|wanted| wanted.get(name).is_some());
    let opened = STANDARD_CLAIMS.iter().filter(move |claim| {
        is_wanted(claim.name) && client.claim_sources(claim.scope).contains_key(claim.name)
    });
    let email = (client.has_full_claims && is_wanted(EMAIL_VERIFIED)).then_some("email");
    opened.map(|claim| claim.scope).chain(email)
}

/// The value for `scope` with those of `wanted` that we know. The others are ignored (OpenID Connect
/// Core section 3.1.2.1).
pub(super) fn scope_of<'a>(wanted: impl Iterator<Item = &'a str>) -> String {
    let wanted: Vec<_> = wanted.collect();
    let known = OidcClient::SCOPES.into_iter().filter(|scope| wanted.contains(scope));
    known.collect::<Vec<_>>().join(" ")
}

/// The subject of `session`, and what `scope` opens. `None`: its user or its application is gone.
pub(super) fn about_user(sso: &Sso, session: &ClientSession, scope: &str) -> Option<Claims> {
    let claims = sso.web.decider.look(|state| {
        let client = state.client(session.client)?.oidc()?;
        let identity = state.identity(session.user, session.client, &sso.web.identifiers)?;
        Some(identity.claims(client, scope))
    })?;
    Some(claims.into_iter().map(|(name, value)| (name, json!(value))).collect())
}

/// The same, with the issuer and the sign-in. Without a `level` that the request has asked for, `acr`
/// is the one that was reached.
pub(super) fn about_session(
    sso: &Sso,
    session: &ClientSession,
    scope: &str,
    level: Option<Level>,
) -> Result<Claims, Refusal> {
    let mut claims = about_user(sso, session, scope)
        .ok_or_else(|| Refusal::invalid_grant("user", "The user was deleted."))?;
    let assurance = &session.assurance;
    let level =
        level.unwrap_or_else(|| Level::reached(sso, session.user, session.client, assurance));
    add(
        &mut claims,
        [
            ("iss", issuer(sso)?.into()),
            // The clock of the leader, which has dated the sign-in, may be ahead of this one.
            ("auth_time", assurance.time.min(clock::now()).seconds().into()),
            ("acr", level.name().into()),
            ("amr", methods(assurance).into()),
            ("sid", assurance.sid.to_string().into()),
        ],
    );
    Ok(claims)
}

pub(super) fn add<'a>(claims: &mut Claims, further: impl IntoIterator<Item = (&'a str, Value)>) {
    claims.extend(further.into_iter().map(|(name, value)| (name.to_owned(), value)));
}
