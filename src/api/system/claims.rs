//! The preview of what a web application would be told about a user.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::Json;

/// The scopes of a preview that names none.
pub const PREVIEW_SCOPE_DEFAULT: &str = "openid profile email groups";

operations! {
    tag: "Applications";
    service: Overall;

    /// Show what a user's tokens, assertion or headers would contain. Nothing is issued.
    PreviewClaims: GET "/applications/{name}/claims" {
        audience: Needs(SeeClients),
        also: SeeUsers,
        path: { name: String },
        query: ClaimsQuery,
        answer: Json<ClaimsPreview>,
    }
}

/// Who would sign in, and what the application would request.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ClaimsQuery {
    /// The user. Required.
    pub user: Option<String>,
    /// The scopes that an OpenID Connect application requests, separated by spaces. Absent:
    /// `openid profile email groups`.
    pub scope: Option<String>,
}

/// What an application would be told about a user. What describes the sign-in itself, such as its time, is
/// left out.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ClaimsPreview {
    /// Each place in which the application finds claims.
    pub parts: Vec<PreviewPart>,
    /// What may keep the application from working for this user.
    pub notes: Vec<PreviewNote>,
}

/// The claims in one place.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PreviewPart {
    /// `id_token`, `userinfo`, `access_token`, `subject`, `attributes` or `headers`.
    pub kind: PreviewPartKind,
    /// Its claims, attributes or headers.
    pub claims: Vec<PreviewClaim>,
}

/// A claim, a NameID, an attribute or a header.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PreviewClaim {
    /// The name that the application sees.
    pub name: String,
    /// Its values, before any encoding.
    pub values: Vec<String>,
    /// `string`, `array`, `boolean`, `number`, or `random` for a transient NameID, which has no
    /// values here.
    pub value_type: ClaimType,
    /// The format of a NameID, or the NameFormat of an attribute, in the words of the application's
    /// settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<String>,
}

/// Something in a preview that needs attention.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PreviewNote {
    /// `no_access`, `missing_value`, `multiple_values`, `name_id_refused`, `email_unverified`,
    /// `wrong_type` or `too_large`.
    pub code: PreviewNoteCode,
    /// The claim that it is about.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<String>,
    /// The finding, for people.
    pub text: String,
}

state_words! {
    /// Where an application finds claims.
    PreviewPartKind {
        /// The ID token.
        IdToken = "id_token",
        /// The response of the UserInfo endpoint.
        UserInfo = "userinfo",
        /// The access token, if it is a JWT.
        AccessToken = "access_token",
        /// The subject of a SAML assertion.
        Subject = "subject",
        /// The attributes of a SAML assertion.
        Attributes = "attributes",
        /// The headers for a site behind a reverse proxy.
        Headers = "headers",
        /// A place of a later release.
        #[serde(other)]
        Other = "other",
    }

    /// How the values of a claim are sent.
    ClaimType {
        /// As one text.
        Text = "string",
        /// As a list of texts.
        List = "array",
        /// As `true` or `false`.
        Boolean = "boolean",
        /// As a whole number.
        Number = "number",
        /// As a new random text at each sign-in.
        Random = "random",
        /// A type of a later release.
        #[serde(other)]
        Other = "other",
    }

    /// What a note is about. A code never changes, but a release may add new ones.
    PreviewNoteCode {
        /// The user cannot sign in to the application now.
        NoAccess = "no_access",
        /// The user has no value for a claim.
        MissingValue = "missing_value",
        /// The user has several values for a claim other than the groups.
        MultipleValues = "multiple_values",
        /// The user does not have exactly one value for the NameID, so the sign-in would fail.
        NameIdRefused = "name_id_refused",
        /// `email_verified` is false.
        EmailUnverified = "email_unverified",
        /// The user's values do not fit the declared type, so the claim is left out.
        WrongType = "wrong_type",
        /// A token, or the headers, would exceed about 4 KB.
        TooLarge = "too_large",
        /// A note of a later release.
        #[serde(other)]
        Other = "other",
    }
}

impl PreviewPartKind {
    /// What the console and the command line show for it.
    pub fn label(self) -> &'static str {
        match self {
            Self::IdToken => "ID token",
            Self::UserInfo => "UserInfo",
            Self::AccessToken => "Access token",
            Self::Subject => "Subject",
            Self::Attributes => "Attributes",
            Self::Headers => "Headers",
            Self::Other => "Other",
        }
    }
}

impl PreviewClaim {
    /// Its values as the console and the command line show them. The items of a list are quoted, because
    /// they may contain commas.
    pub fn values_text(&self) -> String {
        match self.value_type {
            ClaimType::Random => "(random for each sign-in)".to_owned(),
            ClaimType::List => {
                let quoted = |value: &String| serde_json::Value::from(value.as_str()).to_string();
                format!("[{}]", self.values.iter().map(quoted).collect::<Vec<_>>().join(", "))
            }
            ClaimType::Text if self.values.is_empty() => "(no value)".to_owned(),
            ClaimType::Text | ClaimType::Boolean | ClaimType::Number | ClaimType::Other => {
                self.values.join(", ")
            }
        }
    }
}
