//! Applications that speak OpenID Connect.

use std::sync::Arc;

use super::{check_list, check_name, check_url, invalid};
use crate::command::Violation;
use crate::limits::OFFLINE_MS_MAX;
use crate::time::Timestamp;
use crate::web::TokenDigest;

/// A relying party.
#[derive(Clone, Debug, PartialEq, Eq)]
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

    pub(super) fn check(&self) -> Result<(), Violation> {
        check_name("a client ID", &self.client_id).map_err(Violation::at("client_id"))?;
        if self.redirect_uris.is_empty() {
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
        .map_err(Violation::at("default_scopes"))
    }
}
