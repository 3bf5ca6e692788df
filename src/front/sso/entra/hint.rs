//! The token in `id_token_hint`, by which Entra says whose first factor it has checked.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use watchword_auth::web::{MicrosoftKeyError, WebTokens};
use watchword_base::clock;
use watchword_core::client::{EntraClient, is_guid};
use watchword_core::id::ClientId;
use watchword_core::web::EntraAccount;

use crate::jwt::{TokenError, UnverifiedToken};

/// How old `iat` may be, in seconds: Entra backdates it by five minutes, and gives a sign-in up after
/// five more. A hint has expired when it is issued, so `exp` says nothing.
const AGE_SECONDS_MAX: u64 = 600;
/// How far our clock may be from Microsoft's, in seconds.
const SKEW_SECONDS_MAX: u64 = 60;

/// What a verified hint says.
#[derive(Serialize, Deserialize)]
pub(super) struct Hint {
    /// Our token repeats it.
    pub(super) sub: String,
    pub(super) tenant: String,
    pub(super) object: String,
    /// The name of a member. A guest has none: another organisation chooses that name.
    pub(super) upn: Option<String>,
    pub(super) is_guest: bool,
    /// `preferred_username`, which proves nothing. It helps an administrator to recognise the person.
    pub(super) label: String,
}

/// Why a hint does not count, for an administrator.
#[derive(Debug, thiserror::Error)]
pub(super) enum HintError {
    #[error("The id_token_hint from Entra was rejected: {0}.")]
    Token(#[from] TokenError),
    #[error("The id_token_hint from Entra has no valid {0}.")]
    Lacks(&'static str),
    #[error("The id_token_hint from Entra cannot be verified: {0}.")]
    Key(#[from] MicrosoftKeyError),
    #[error("The id_token_hint from Entra has an invalid signature.")]
    Signature,
    #[error(
        "The id_token_hint was issued by {0:?}, but Microsoft's signing key is not valid for \
         that issuer."
    )]
    Issuer(String),
    #[error(
        "The id_token_hint is for app registration {0:?}. If this is your app registration, set \
         it as the application's app ID."
    )]
    Audience(String),
    #[error(
        "The id_token_hint is from tenant {0}. If this is your tenant, add it to the \
         application's tenants."
    )]
    Tenant(String),
    #[error(
        "The id_token_hint timestamp differs from this node's clock by {0} seconds. Either an \
         old request was replayed, or this node's clock is incorrect."
    )]
    Age(u64),
}

impl HintError {
    /// The OAuth error for Entra, and the cause for administrators.
    pub(super) fn codes(&self) -> (&'static str, &'static str) {
        match self {
            Self::Key(MicrosoftKeyError::Unreachable(_)) => {
                ("temporarily_unavailable", "microsoft_keys")
            }
            Self::Token(_) | Self::Lacks(_) => ("access_denied", "hint"),
            Self::Key(MicrosoftKeyError::Unknown) | Self::Signature => {
                ("access_denied", "hint_signature")
            }
            Self::Issuer(_) => ("access_denied", "hint_issuer"),
            Self::Audience(_) => ("access_denied", "hint_audience"),
            Self::Tenant(_) => ("access_denied", "hint_tenant"),
            Self::Age(_) => ("access_denied", "hint_age"),
        }
    }
}

impl Hint {
    /// Checks that Microsoft has just issued `text` for the client `id`.
    pub(super) async fn verify(
        web: &WebTokens,
        (id, entra): (ClientId, &EntraClient),
        text: &str,
    ) -> Result<Self, HintError> {
        let token = UnverifiedToken::parse(text)?;
        let key_id = token.key_id.as_deref().ok_or(HintError::Lacks("kid"))?;
        let key = web.microsoft_key(id, entra, key_id).await?;
        let claims = token.verify(&key.modulus, &key.exponent).ok_or(HintError::Signature)?;
        Self::read(claims, entra, key.issuer.as_deref())
    }

    pub(super) fn account(&self) -> EntraAccount {
        EntraAccount { tenant: self.tenant.as_str().into(), object: self.object.as_str().into() }
    }

    fn read(
        claims: &Map<String, Value>,
        entra: &EntraClient,
        key_issuer: Option<&str>,
    ) -> Result<Self, HintError> {
        let optional = |name: &str| claims.get(name).and_then(Value::as_str);
        let text = |name: &'static str| {
            optional(name).filter(|text| !text.is_empty()).ok_or(HintError::Lacks(name))
        };
        let guid = |name: &'static str| {
            let guid = optional(name).map(str::to_ascii_lowercase);
            guid.filter(|guid| is_guid(guid)).ok_or(HintError::Lacks(name))
        };
        let (issuer, audience, tenant) = (text("iss")?, text("aud")?, guid("tid")?);
        // The keys for personal accounts are in the same set, and must not sign for an organisation.
        let may_sign =
            |home: &&str| key_issuer.is_none_or(|only| only.replace("{tenantid}", home) == issuer);
        let home = tenant_in(issuer, &entra.authority).filter(may_sign);
        let home = home.ok_or_else(|| HintError::Issuer(issuer.to_owned()))?;
        if !audience.eq_ignore_ascii_case(&entra.app_id) {
            return Err(HintError::Audience(audience.to_owned()));
        }
        if !entra.tenants.iter().any(|it| **it == *tenant) {
            return Err(HintError::Tenant(tenant));
        }
        let issued = claims.get("iat").and_then(Value::as_u64).ok_or(HintError::Lacks("iat"))?;
        let now = clock::now().seconds();
        let accepted =
            now.saturating_sub(AGE_SECONDS_MAX + SKEW_SECONDS_MAX)..=now + SKEW_SECONDS_MAX;
        if !accepted.contains(&issued) {
            return Err(HintError::Age(now.abs_diff(issued)));
        }
        // The reference shows the first sign of a guest. Entra's other tokens have the other two.
        let is_guest = home != tenant
            || optional("idp").is_some_and(|idp| !idp.contains(&tenant))
            || optional("upn").is_some_and(|upn| upn.contains("#EXT#"));
        let upn = optional("upn").filter(|_| !is_guest);
        Ok(Self {
            sub: text("sub")?.to_owned(),
            object: guid("oid")?,
            tenant,
            upn: upn.map(str::to_owned),
            is_guest,
            label: optional("preferred_username").unwrap_or_default().to_owned(),
        })
    }
}

/// The tenant at which the user has signed in, if `issuer` belongs to the cloud at `authority`.
fn tenant_in<'a>(issuer: &'a str, authority: &str) -> Option<&'a str> {
    let tenant = issuer.strip_prefix(authority)?.strip_prefix('/')?.strip_suffix("/v2.0")?;
    is_guid(tenant).then_some(tenant)
}
