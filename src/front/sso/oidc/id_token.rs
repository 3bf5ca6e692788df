//! Writes ID tokens (OpenID Connect Core section 2), and reads those that come back as hints.

use serde_json::Value;
use watchword_base::clock;
use watchword_core::id::{AccessId, UserId};
use watchword_core::web::{ClientSession, KeyPurpose};

use super::assurance::{Level, methods};
use super::claims;
use super::client::RelyingParty;
use super::refusal::{Refusal, issuer};
use crate::Sso;
use crate::jwt::{self, UnverifiedToken};
use crate::person::Person;

/// How long an ID token and an access token are valid, in seconds.
pub(super) const TOKEN_SECONDS: u64 = 15 * 60;

/// What an ID token says beyond its client session.
pub(super) struct IdToken<'a> {
    pub(super) level: Level,
    pub(super) nonce: Option<&'a str>,
    /// The scopes whose claims the application wants in it.
    pub(super) scope: &'a str,
}

impl IdToken<'_> {
    /// The signed token. The claims of a scope belong in UserInfo (section 5.4). Those of the default
    /// scopes are here, too, for applications that read nothing else.
    pub(super) fn sign(
        &self,
        sso: &Sso,
        party: &RelyingParty,
        session: &ClientSession,
    ) -> Result<String, Refusal> {
        let person = sso.logins.look(|state| Person::of(state, session.user));
        let person =
            person.ok_or_else(|| Refusal::invalid_grant("user", "The user was deleted."))?;
        let default = party.oidc.default_scopes.iter().map(|scope| &**scope);
        let mut all = claims::of(person, &claims::scope_of(self.scope.split(' ').chain(default)));
        let (assurance, now) = (&session.assurance, clock::now().seconds());
        let about_sign_in: [(&str, Value); 8] = [
            ("iss", issuer(sso)?.into()),
            ("aud", party.oidc.client_id.to_string().into()),
            ("iat", now.into()),
            ("exp", (now + TOKEN_SECONDS).into()),
            // The clock of the leader, which has dated the sign-in, may be ahead of this one.
            ("auth_time", assurance.time.seconds().min(now).into()),
            ("acr", self.level.name().into()),
            ("amr", methods(assurance).into()),
            ("sid", assurance.sid.to_string().into()),
        ];
        all.extend(about_sign_in.map(|(name, value)| (name.to_owned(), value)));
        all.extend(self.nonce.map(|nonce| ("nonce".to_owned(), Value::from(nonce))));
        Ok(jwt::sign(&sso.logins, &Value::Object(all))?)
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
        let token = UnverifiedToken::parse(text).map_err(|error| invalid(&error.to_string()))?;
        let keys = sso.logins.published_keys(KeyPurpose::Tokens)?;
        let key = keys.iter().find(|key| token.key_id == Some(jwt::key_id(key)));
        let key = key.ok_or_else(|| invalid("its signing key is unknown or was removed"))?;
        let (modulus, exponent) = key.public_numbers();
        let claims = token.verify(&modulus, &exponent);
        let claims = claims.ok_or_else(|| invalid("its signature is invalid"))?;
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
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
