//! Tells an application or an API whether a token still counts (RFC 7662).
//!
//! A token that is not meant for the caller is inactive, like a made-up one. So an API cannot be tricked
//! into taking a token that was issued for something else. So is a token that the caller's own policy denies.

use serde_json::{Value, json};
use watchword_base::clock;

use super::client::RelyingParty;
use super::refusal::{Refusal, issuer};
use super::{access_token, claims};
use crate::Sso;

pub(super) async fn answer(
    sso: &Sso,
    caller: &RelyingParty,
    token: &str,
) -> Result<Value, Refusal> {
    if caller.oidc.secret.is_none() {
        let detail = "Token introspection requires a client secret, but this is a public client.";
        return Err(Refusal::new("invalid_client", "introspection", detail));
    }
    if let Some(session) = access_token::session(sso, token).await?
        && let Some(holder) = RelyingParty::with_id(sso, session.client)
        && caller.may_ask_about(&holder)
        && (holder.id == caller.id
            || sso
                .web
                .decider
                .look(|state| state.upholds_at_api(caller.id, &session, clock::now())))
    {
        let end = sso.web.end_of_access_token(&session);
        let mut all = access_token::describe(sso, &holder, &session, None, end)?;
        claims::add(&mut all, [("active", true.into()), ("token_type", "Bearer".into())]);
        return Ok(Value::Object(all));
    }
    let session = sso.web.session_of_unused_refresh_token(token).await?;
    Ok(match session.filter(|session| session.client == caller.id) {
        Some(session) => json!({
            "active": true,
            "iss": issuer(sso)?,
            "sub": session.user.to_string(),
            "client_id": &*caller.oidc.client_id,
            "scope": &*session.scope,
            "exp": session.until.seconds(),
        }),
        None => json!({"active": false}),
    })
}
