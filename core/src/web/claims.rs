//! The claims about a user in OpenID Connect, and the scopes that open them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::Serialize;

use crate::client::{ClaimType, OidcClient, UserAttribute};
use crate::web::Identity;

/// The value of a claim.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum ClaimValue {
    /// A string.
    Text(String),
    /// An array of strings.
    List(Vec<String>),
    /// A boolean.
    Flag(bool),
    /// A whole number.
    Number(i64),
}

impl ClaimValue {
    /// `values` as a claim of the `declared` type. `None`: they do not fit it. Of several values,
    /// any choice might grant the wrong right.
    pub fn of_type(declared: ClaimType, values: Vec<String>) -> Option<Self> {
        match (declared, values.as_slice()) {
            (ClaimType::List, _) => Some(Self::List(values)),
            (ClaimType::Text, [only]) => Some(Self::Text(only.clone())),
            (ClaimType::Boolean, [only]) => crate::yes_no::parse(only).map(Self::Flag),
            (ClaimType::Number, [only]) => only.trim().parse().ok().map(Self::Number),
            (ClaimType::Text | ClaimType::Boolean | ClaimType::Number, _) => None,
        }
    }
}

/// A claim that a scope opens (OpenID Connect Core section 5.4).
pub struct StandardClaim {
    /// Its name.
    pub name: &'static str,
    /// The scope.
    pub scope: &'static str,
    /// Its value.
    pub value: UserAttribute,
}

/// The claim that comes with `email`.
pub const EMAIL_VERIFIED: &str = "email_verified";

/// All claims that scopes open, but [`EMAIL_VERIFIED`].
pub static STANDARD_CLAIMS: [StandardClaim; 6] = [
    StandardClaim { name: "name", scope: "profile", value: UserAttribute::FullName },
    StandardClaim { name: "preferred_username", scope: "profile", value: UserAttribute::Username },
    StandardClaim { name: "given_name", scope: "profile", value: UserAttribute::GivenName },
    StandardClaim { name: "family_name", scope: "profile", value: UserAttribute::Surname },
    StandardClaim { name: "email", scope: "email", value: UserAttribute::Mail },
    StandardClaim { name: "groups", scope: "groups", value: UserAttribute::Groups },
];

/// Whether `scope`, a list with spaces, has `wanted`.
pub fn has_scope(scope: &str, wanted: &str) -> bool {
    scope.split(' ').any(|one| one == wanted)
}

impl OidcClient {
    /// Each claim about users that it gets with `scope`, with its source.
    pub fn claim_sources(&self, scope: &str) -> BTreeMap<&str, &UserAttribute> {
        let is_sent = |claim: &&StandardClaim| {
            let is_further = claim.value.stored_name().is_some();
            has_scope(scope, claim.scope) && (self.has_full_claims || !is_further)
        };
        let standard = STANDARD_CLAIMS.iter().filter(is_sent).map(|it| (it.name, &it.value));
        standard.chain(self.attributes.iter().map(|it| (&*it.name, &it.value))).collect()
    }

    /// The type that its mapping declares for the claim `name`.
    pub fn declared_type(&self, name: &str) -> Option<ClaimType> {
        self.attributes.iter().find(|it| &*it.name == name)?.claim_type
    }

    /// The scopes whose claims are in its ID tokens, if it was granted `scope`.
    pub fn id_token_scope(&self, scope: &str) -> String {
        if self.has_full_claims { scope.to_owned() } else { self.default_scopes.join(" ") }
    }
}

impl Identity<'_> {
    /// The subject, and the claims that `client` gets with `scope`. One that the user lacks is left out
    /// (section 5.3.2), but an array may be empty. So is one whose values do not fit its declared type.
    pub fn claims(&self, client: &OidcClient, scope: &str) -> BTreeMap<String, ClaimValue> {
        let mut claims =
            BTreeMap::from([("sub".to_owned(), ClaimValue::Text(self.id.to_string()))]);
        for (name, source) in client.claim_sources(scope) {
            let values: Vec<_> = self.values(source).into_iter().map(Cow::into_owned).collect();
            let is_list = *source == UserAttribute::Groups || values.len() > 1;
            let usual = if is_list { ClaimType::List } else { ClaimType::Text };
            let declared = client.declared_type(name).unwrap_or(usual);
            let Some(value) = ClaimValue::of_type(declared, values) else { continue };
            if name == "email" && client.has_full_claims {
                let is_verified = *source == UserAttribute::Mail && self.is_mail_verified();
                claims.insert(EMAIL_VERIFIED.to_owned(), ClaimValue::Flag(is_verified));
            }
            claims.insert(name.to_owned(), value);
        }
        claims
    }
}
