//! Writes ID tokens (OpenID Connect Core section 2), and reads those that come back as hints.

use serde_json::Value;
use watchword_base::clock;
use watchword_core::id::{AccessId, UserId};
use watchword_core::web::ClientSession;

use super::assurance::Level;
use super::client::RelyingParty;
use super::refusal::{Refusal, issuer};
use super::{claims, own_token};
use crate::{Sso, jwt};

/// What the authorization request has asked of an ID token. After a refresh, that is nothing.
#[derive(Default)]
pub(super) struct IdToken<'a> {
    pub(super) level: Option<Level>,
    pub(super) nonce: Option<&'a str>,
    /// The scopes whose claims the application wants in it.
    pub(super) scope: &'a str,
}

impl IdToken<'_> {
    /// The signed token. The claims of a scope belong in UserInfo (section 5.4), but many applications
    /// read only the ID token.
    pub(super) fn sign(
        &self,
        sso: &Sso,
        party: &RelyingParty,
        session: &ClientSession,
    ) -> Result<String, Refusal> {
        let scope = format!("{} {}", party.oidc.id_token_scope(&session.scope), self.scope);
        let mut all = claims::about_session(sso, session, &scope, self.level)?;
        let now = clock::now();
        claims::add(
            &mut all,
            [
                ("aud", (*party.oidc.client_id).into()),
                ("iat", now.seconds().into()),
                ("exp", now.plus_ms(party.oidc.id_token_ms()).seconds().into()),
            ],
        );
        claims::add(&mut all, self.nonce.map(|nonce| ("nonce", nonce.into())));
        Ok(jwt::sign(&sso.web, jwt::ID_TOKEN, &Value::Object(all))?)
    }
}

/// An ID token of ours in an `id_token_hint`. It may have expired, so it only names somebody, and
/// proves nothing.
pub(super) struct Hint {
    pub(super) client_id: String,
    pub(super) user: UserId,
    pub(super) sid: AccessId,
}

impl Hint {
    pub(super) fn read(sso: &Sso, text: &str) -> Result<Self, Refusal> {
        let invalid = |why: &str| {
            Refusal::invalid_request("hint", format!("The id_token_hint is invalid: {why}."))
        };
        let claims = own_token::read(sso, text, jwt::ID_TOKEN)?;
        let claims = claims.map_err(|error| invalid(&error.to_string()))?;
        let text = |name: &str| own_token::text(&claims, name);
        // The same key signs for Entra.
        if text("iss") != Some(issuer(sso)?.as_str()) {
            return Err(invalid("its issuer does not match"));
        }
        let hint = || {
            let (user, sid) = (text("sub")?.parse().ok()?, text("sid")?.parse().ok()?);
            Some(Self { client_id: text("aud")?.to_owned(), user, sid })
        };
        hint().ok_or_else(|| invalid("it is not an ID token"))
    }

    /// Whether the token was issued in the session with this `sid`.
    pub(super) fn is_of_session(&self, sid: AccessId) -> bool {
        self.sid == sid
    }
}
