//! What only web applications have. The greatest age of a second factor is part of
//! [`PolicyChange`](crate::PolicyChange).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::client::OidcClient;
pub use watchword_core::client::{MappedAttribute, UserAttribute};
use watchword_core::limits::OFFLINE_MS_MAX;
pub use watchword_core::limits::{REFRESH_REPEAT_SECONDS_MAX, TOKEN_SECONDS};

/// As the greatest age of a second factor, in seconds: it counts as long as its session.
pub const WHOLE_SESSION_SECONDS: u64 = 365 * 24 * 3_600;

/// The greatest age of a second factor at a new Entra application, in seconds.
pub const ENTRA_SECOND_FACTOR_SECONDS: u64 = 300;

/// Microsoft's clouds, each with its address. The first is the default.
pub const ENTRA_CLOUDS: [(&str, &str); 3] = [
    ("global", "https://login.microsoftonline.com"),
    ("us-gov", "https://login.microsoftonline.us"),
    ("china", "https://login.partner.microsoftonline.cn"),
];

/// The attributes of a new SAML application.
pub const SAML_ATTRIBUTES_DEFAULT: [&str; 4] =
    ["username=username", "email=mail", "name=full_name", "groups=groups"];

/// The refresh grace period of a new OpenID Connect application, in seconds.
pub const REFRESH_REPEAT_SECONDS_DEFAULT: u32 = 10;

/// An application that signs people in by OpenID Connect.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct OidcClientChange {
    /// Its client ID. Case matters. A new application gets its name.
    pub client_id: Option<String>,
    /// Where browsers may return after a sign-in. These replace all earlier ones.
    pub redirect_uris: Option<Vec<String>>,
    /// Where they may return after signing out. These replace all earlier ones.
    pub logout_uris: Option<Vec<String>>,
    /// The scopes that it gets without asking: `openid`, `profile`, `email`, `groups` or
    /// `offline_access`.
    pub default_scopes: Option<Vec<String>>,
    /// For how many seconds a refresh token with the scope `offline_access` lasts; zero: until its
    /// session ends.
    #[schemars(range(max = OFFLINE_MS_MAX / 1000))]
    pub offline_seconds: Option<u64>,
    /// Whether it cannot keep a secret, like an app on a phone. It must then use PKCE. Any other gets a
    /// secret, which the answer shows once.
    pub public: Option<bool>,
    /// The secret that it gets, in place of a generated one: at least 32 random characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// Whether it gets a new secret.
    pub new_secret: bool,
    /// For how many seconds the earlier secret stays valid beside a new one.
    pub keep_old_secret_seconds: u64,
    /// Whether the ID token has the claims of all granted scopes, including `given_name`, `family_name`
    /// and `email_verified`. A new application has this.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_claims: Option<bool>,
    /// The claims that it gets with any scope: `NAME=VALUE`. A value is `username`, `upn`, `mail`,
    /// `full_name`, `given_name`, `surname`, `groups`, `id`, `directory_id`, `immutable_id`, `sid`,
    /// `attribute:NAME` or `fixed:TEXT`. `string:`, `array:`, `boolean:` or `number:` before the
    /// value declares the claim's type. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Vec<String>>,
    /// The groups that it is told of: names in which `*` stands for any text. Case matters. Empty: all
    /// groups. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_filter: Option<Vec<String>>,
    /// The API that its access tokens are for. They are then JWTs (RFC 9068). Empty: they are opaque. A
    /// confidential application with an audience needs no redirect URI.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// The lifetime of an access token, in seconds: 1 minute to 24 hours. The default is 15 minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub access_token_seconds: Option<u32>,
    /// The same for an ID token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id_token_seconds: Option<u32>,
    /// The refresh grace period: for how many seconds a repeated refresh gets the same tokens. A new
    /// application has 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refresh_repeat_seconds: Option<u32>,
    /// Where the nodes report that a session has ended (Back-Channel Logout 1.0). Empty: nowhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backchannel_logout_uri: Option<String>,
    /// Whether a sign-in with a passkey is reported as phishing-resistant, and requests can ask for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phishing_resistant_signal: Option<bool>,
}

/// An application that signs people in by OpenID Connect, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OidcClientView {
    /// Its client ID.
    pub client_id: String,
    /// Where browsers may return after a sign-in.
    pub redirect_uris: Vec<String>,
    /// Where they may return after signing out.
    pub logout_uris: Vec<String>,
    /// The scopes that it gets without asking.
    pub default_scopes: Vec<String>,
    /// For how many seconds a refresh token with the scope `offline_access` lasts; zero: until its
    /// session ends.
    pub offline_seconds: u64,
    /// Whether it has no secret.
    pub public: bool,
    /// Its secret. Only the answer to the request that has made the secret shows it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
    /// Whether the ID token has the claims of all granted scopes.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub full_claims: bool,
    /// The claims that it gets with any scope: `NAME=VALUE`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub attributes: Vec<String>,
    /// The patterns for the groups that it is told of. Empty: all groups.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub group_filter: Vec<String>,
    /// The audience of its access tokens. Empty: they are opaque.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub audience: String,
    /// The lifetime of an access token, in seconds.
    #[serde(default = "default_token_seconds")]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub access_token_seconds: u32,
    /// The lifetime of an ID token, in seconds.
    #[serde(default = "default_token_seconds")]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub id_token_seconds: u32,
    /// The refresh grace period, in seconds.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub refresh_repeat_seconds: u32,
    /// Where the nodes report that a session has ended. Empty: nowhere.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub backchannel_logout_uri: String,
    /// Whether a sign-in with a passkey is reported as phishing-resistant, and requests can ask for that.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub phishing_resistant_signal: bool,
}

fn default_token_seconds() -> u32 {
    OidcClient::TOKEN_SECONDS
}

/// Microsoft Entra, which asks for the second factor (External MFA).
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct EntraClientChange {
    /// The client ID that Entra sends. A new application gets its name.
    pub client_id: Option<String>,
    /// The application ID of the app registration in Entra.
    pub app_id: Option<String>,
    /// The IDs of the tenants whose users may sign in. These replace all earlier ones.
    pub tenants: Option<Vec<String>>,
    /// Microsoft's cloud: `global`, `us-gov`, `china`, or the address of another. A new application has
    /// `global`.
    pub cloud: Option<String>,
    /// The root certificates of that cloud, in PEM. Empty: those of the operating system. Absent: as
    /// before, if the cloud is the same.
    pub authorities: Option<Vec<String>>,
}

/// Microsoft Entra, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct EntraClientView {
    /// The client ID that Entra sends.
    pub client_id: String,
    /// The application ID of the app registration in Entra.
    pub app_id: String,
    /// The IDs of the tenants whose users may sign in.
    pub tenants: Vec<String>,
    /// `global`, `us-gov`, `china`, or the address of another cloud.
    pub cloud: String,
    /// Whether the cloud is known by root certificates of its own.
    pub has_own_root: bool,
}

/// An application that signs people in by SAML 2.0.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SamlClientChange {
    /// The application's metadata, in XML. It gives the next three fields, `logout_url` and `signing_certificates`, where they are
    /// absent. A new application without `attributes` also gets the well-known ones that it requests.
    pub metadata: Option<String>,
    /// Its entity ID.
    pub entity_id: Option<String>,
    /// Its assertion consumer services: `URL`, or `INDEX=URL` if its requests name them by number. The
    /// first is the default. These replace all earlier ones.
    pub consumer_urls: Option<Vec<String>>,
    /// The format of the NameID: `unspecified`, `email`, `persistent`, `transient`, or `auto` for the one
    /// that a request asks for.
    pub name_id_format: Option<String>,
    /// The formats that a request may ask for in place of that one. The metadata of a new application gives
    /// them. A change that has only `name_id_format` clears them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_name_id_formats: Option<Vec<String>>,
    /// The value of the NameID: `username`, `upn`, `mail`, `full_name`, `id`, `directory_id`,
    /// `immutable_id`, `sid`, `attribute:NAME`, or `auto` for the one that fits the format.
    pub name_id: Option<String>,
    /// The attributes of an assertion: `NAME=VALUE`, with the same values, or `given_name`, `surname`,
    /// `groups` or `fixed:TEXT`. These replace all earlier ones. A new application has `username`, `email`,
    /// `name` and `groups`.
    pub attributes: Option<Vec<String>>,
    /// The groups that it is told of: names in which `*` stands for any text. Case matters. Empty: all
    /// groups. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_filter: Option<Vec<String>>,
    /// The NameFormat of the attributes: `basic`, `uri`, `unspecified`, or `auto` for `uri` if a name has
    /// a colon, and none otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_format: Option<String>,
    /// The authentication class of a sign-in with two factors, unless the request asks for another:
    /// `refeds` (the default), `microsoft` or `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mfa_class: Option<String>,
    /// Whether a sign-in with a passkey is reported as phishing-resistant, and requests can ask for that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub phishing_resistant_signal: Option<bool>,
    /// Its single logout service, with the binding HTTP-Redirect. Empty: it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logout_url: Option<String>,
    /// The certificates, in PEM, with one of which each sign-in request must be signed. Empty: none needs a
    /// signature. Metadata gives them if it has `AuthnRequestsSigned`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signing_certificates: Option<String>,
}

/// An application that signs people in by SAML 2.0, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SamlClientView {
    /// Its entity ID.
    pub entity_id: String,
    /// The addresses of its assertion consumer services. The first is the default.
    pub consumer_urls: Vec<String>,
    /// Their numbers, in the same order.
    pub consumer_indexes: Vec<u32>,
    /// `auto`, `unspecified`, `email`, `persistent` or `transient`.
    pub name_id_format: String,
    /// The formats that a request may ask for in place of that one.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub other_name_id_formats: Vec<String>,
    /// `auto`, or a value such as `username`, `upn`, `mail`, `full_name` or `id`.
    pub name_id: String,
    /// The attributes of an assertion: `NAME=VALUE`.
    pub attributes: Vec<String>,
    /// The patterns for the groups that it is told of. Empty: all groups.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub group_filter: Vec<String>,
    /// `auto`, `basic`, `uri` or `unspecified`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub name_format: String,
    /// `refeds`, `microsoft` or `password`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub mfa_class: String,
    /// Whether a sign-in with a passkey is reported as phishing-resistant, and requests can ask for that.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub phishing_resistant_signal: bool,
    /// Its single logout service. Empty: it has none.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub logout_url: String,
    /// The certificates, in PEM, with one of which each sign-in request must be signed. Empty: none needs a
    /// signature.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub signing_certificates: String,
    /// The attributes that its metadata requires, and that it does not get. Only the answer to the request
    /// that has brought the metadata shows them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unmapped_attributes: Vec<String>,
}

/// Sites behind a reverse proxy, which asks the nodes about each request.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ForwardAuthChange {
    /// Their addresses, such as `https://wiki.example.org`. These replace all earlier ones.
    pub sites: Option<Vec<String>>,
    /// Additional headers: `Remote-NAME=VALUE`, with the values of an OpenID Connect claim. These replace
    /// all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<Vec<String>>,
    /// The groups that it is told of: names in which `*` stands for any text. Case matters. Empty: all
    /// groups. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_filter: Option<Vec<String>>,
}

/// Sites behind a reverse proxy, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ForwardAuthView {
    /// Their addresses, as browsers write them.
    pub sites: Vec<String>,
    /// The additional headers: `NAME=VALUE`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub attributes: Vec<String>,
    /// The patterns for the groups that it is told of. Empty: all groups.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub group_filter: Vec<String>,
}
