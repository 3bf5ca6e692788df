//! Applications that speak OpenID Connect.

use std::sync::Arc;

use super::mapping::check_mapping;
use super::{MappedAttribute, check_list, check_name, check_url, invalid};
use crate::command::Violation;
use crate::limits::{OFFLINE_MS_MAX, REFRESH_REPEAT_SECONDS_MAX, TOKEN_SECONDS};
use crate::time::Timestamp;
use crate::web::TokenDigest;

/// A relying party.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OidcClient {
    /// Its `client_id`. Case matters.
    pub client_id: Arc<str>,
    /// The secret. `None`: a public client, which must use PKCE.
    pub secret: Option<OidcSecret>,
    /// Where browsers may return after a sign-in.
    pub redirect_uris: Arc<[Arc<str>]>,
    /// Where they may return after signing out.
    pub logout_uris: Arc<[Arc<str>]>,
    /// The scopes that it gets without asking.
    pub default_scopes: Arc<[Arc<str>]>,
    /// How long a refresh token with the scope `offline_access` lasts, in milliseconds. Zero: each
    /// ends with its session.
    pub offline_ms: u64,
    /// Whether the ID token has the claims of all granted scopes, and these include `given_name`,
    /// `family_name` and `email_verified`. Applications of earlier releases did not get that.
    pub has_full_claims: bool,
    /// The claims that it gets with any scope. They replace standard claims of the same name.
    pub attributes: Arc<[MappedAttribute]>,
    /// The API that its access tokens are for. They are then JWTs (RFC 9068). Empty: they are opaque.
    pub audience: Arc<str>,
    /// How long an access token lasts. `None`: [`Self::TOKEN_SECONDS`].
    pub access_token_seconds: Option<u32>,
    /// The same for an ID token.
    pub id_token_seconds: Option<u32>,
    /// For how long a refresh may be repeated, and then gets the same tokens.
    pub refresh_repeat_seconds: u32,
    /// Where the nodes tell it that a session has ended (Back-Channel Logout 1.0). May be empty.
    pub backchannel_logout_uri: Arc<str>,
}

/// The secret of a confidential client. The nodes draw it, so it needs no slow hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OidcSecret {
    /// Its digest.
    pub digest: TokenDigest,
    /// Goes up with each replacement. The history shows no digest, so it tells of one by this.
    pub number: u32,
    /// The secret before it.
    pub previous: Option<PreviousOidcSecret>,
}

/// A secret that was replaced, and is valid for a while beside the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PreviousOidcSecret {
    /// Its digest.
    pub digest: TokenDigest,
    /// When it ends.
    pub until: Timestamp,
}

impl OidcSecret {
    /// Whether the secret with this digest is valid at `now`.
    pub fn takes(&self, digest: &TokenDigest, now: Timestamp) -> bool {
        self.digest == *digest
            || self.previous.is_some_and(|it| it.digest == *digest && it.until > now)
    }
}

impl OidcClient {
    /// The scopes that mean something here.
    pub const SCOPES: [&'static str; 5] =
        ["openid", "profile", "email", "groups", "offline_access"];

    /// How long access tokens and ID tokens last by default.
    pub const TOKEN_SECONDS: u32 = 15 * 60;

    /// The claims that describe a token or a sign-in. No mapping may set them.
    const RESERVED_CLAIMS: [&'static str; 24] = [
        "iss",
        "sub",
        "aud",
        "exp",
        "nbf",
        "iat",
        "jti",
        "azp",
        "nonce",
        "auth_time",
        "acr",
        "amr",
        "sid",
        "at_hash",
        "c_hash",
        "scope",
        "client_id",
        "cnf",
        "act",
        "events",
        "active",
        "token_type",
        "email_verified",
        "_claim_sources",
    ];

    /// How long an access token lasts, in milliseconds.
    pub fn access_token_ms(&self) -> u64 {
        u64::from(self.access_token_seconds.unwrap_or(Self::TOKEN_SECONDS)) * 1000
    }

    /// How long an ID token lasts, in milliseconds.
    pub fn id_token_ms(&self) -> u64 {
        u64::from(self.id_token_seconds.unwrap_or(Self::TOKEN_SECONDS)) * 1000
    }

    pub(super) fn check(&self) -> Result<(), Violation> {
        check_name("a client ID", &self.client_id).map_err(Violation::at("client_id"))?;
        // An API only asks about the tokens for its audience.
        let is_api = self.secret.is_some() && !self.audience.is_empty();
        if self.redirect_uris.is_empty() && !is_api {
            return Err(Violation::new(
                "redirect_uris",
                "an OpenID Connect application requires at least one redirect URI",
            ));
        }
        if self.offline_ms > OFFLINE_MS_MAX {
            return Err(Violation::new("offline_seconds", "offline access cannot exceed 365 days"));
        }
        check_list("redirect URIs", &self.redirect_uris, |uri| check_url(uri))
            .map_err(Violation::at("redirect_uris"))?;
        check_list("sign-out URIs", &self.logout_uris, |uri| check_url(uri))
            .map_err(Violation::at("logout_uris"))?;
        check_list("default scopes", &self.default_scopes, |scope| {
            match Self::SCOPES.contains(&&**scope) {
                true => Ok(()),
                false => {
                    invalid(&format!("unknown scope {scope:?}; use {}", Self::SCOPES.join(", ")))
                }
            }
        })
        .map_err(Violation::at("default_scopes"))?;
        self.check_tokens()?;
        self.check_backchannel().map_err(Violation::at("backchannel_logout_uri"))?;
        check_mapping(&self.attributes, |MappedAttribute { name, .. }| {
            if Self::RESERVED_CLAIMS.contains(&&**name) {
                return Err(format!("the claim {name} is reserved; choose another name"));
            }
            Ok(())
        })
    }

    fn check_tokens(&self) -> Result<(), Violation> {
        if !self.audience.is_empty() {
            check_name("an audience", &self.audience).map_err(Violation::at("audience"))?;
        }
        for (field, seconds) in [
            ("access_token_seconds", self.access_token_seconds),
            ("id_token_seconds", self.id_token_seconds),
        ] {
            if seconds.is_some_and(|seconds| !TOKEN_SECONDS.contains(&seconds)) {
                return Err(Violation::new(field, "a token lifetime must be 1 minute to 24 hours"));
            }
        }
        if self.refresh_repeat_seconds > REFRESH_REPEAT_SECONDS_MAX {
            return Err(Violation::new(
                "refresh_repeat_seconds",
                format!(
                    "the refresh grace period cannot exceed {REFRESH_REPEAT_SECONDS_MAX} seconds"
                ),
            ));
        }
        Ok(())
    }

    fn check_backchannel(&self) -> Result<(), String> {
        let uri = &self.backchannel_logout_uri;
        let rest = uri.strip_prefix("https://").or_else(|| uri.strip_prefix("http://"));
        if uri.is_empty() {
            Ok(())
        } else if rest.is_some_and(|rest| !rest.is_empty() && !rest.starts_with(['/', '?', ':'])) {
            check_url(uri)
        } else {
            invalid("the back-channel logout URI must start with https:// or http:// and a host")
        }
    }
}
