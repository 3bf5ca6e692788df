//! What only web applications have. The greatest age of a second factor is part of
//! [`PolicyChange`](crate::PolicyChange).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::limits::OFFLINE_MS_MAX;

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
    /// Whether it gets a new secret.
    pub new_secret: bool,
    /// For how many seconds the earlier secret stays valid beside a new one.
    pub keep_old_secret_seconds: u64,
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
    /// The application's metadata, in XML. It gives the next three fields, where they are absent.
    pub metadata: Option<String>,
    /// Its entity ID.
    pub entity_id: Option<String>,
    /// Its assertion consumer services: `URL`, or `INDEX=URL` if its requests name them by number. The
    /// first is the default. These replace all earlier ones.
    pub consumer_urls: Option<Vec<String>>,
    /// The format of the NameID: `unspecified`, `email`, `persistent`, `transient`, or `auto` for the one
    /// that a request asks for.
    pub name_id_format: Option<String>,
    /// The value of the NameID: `username`, `upn`, `mail`, `full_name`, `id`, or `auto` for the one that
    /// fits the format.
    pub name_id: Option<String>,
    /// The attributes of an assertion: `NAME=VALUE`, with the same values, or `groups`. These replace all
    /// earlier ones. A new application has `username`, `email`, `name` and `groups`.
    pub attributes: Option<Vec<String>>,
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
    /// `auto`, `username`, `upn`, `mail`, `full_name` or `id`.
    pub name_id: String,
    /// The attributes of an assertion: `NAME=VALUE`.
    pub attributes: Vec<String>,
}

/// Sites behind a reverse proxy, which asks the nodes about each request.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ForwardAuthChange {
    /// Their addresses, such as `https://wiki.example.org`. These replace all earlier ones.
    pub sites: Option<Vec<String>>,
}

/// Sites behind a reverse proxy, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ForwardAuthView {
    /// Their addresses, as browsers write them.
    pub sites: Vec<String>,
}
