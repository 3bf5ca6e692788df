//! Applications, which the rest of the code calls clients: gateways and programs that ask for logins.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::client::{Pace, PasscodeInput, Requirement, Scope};
pub use watchword_core::limits::{
    BROWSER_MS_MAX, BURST_MS_MAX, CLIENT_TIMEOUT_MS, FACTOR_GROUPS_MAX, REMEMBERING_MS,
};

use crate::Advice;
use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Blank, Created, Items, Json, NoContent, Patch, Put};
use crate::{
    AdfsClientChange, AdfsClientView, AllowedMethods, AttributeFilter, EntraClientChange,
    EntraClientView, ExemptUserView, ExemptionExpiry, ForwardAuthChange, ForwardAuthView,
    GroupMethods, OidcClientChange, OidcClientView, OldServerView, PasskeyGrade, PasswordSources,
    PolicyExemptions, Recipe, SamlClientChange, SamlClientView, TextOf, Versioned,
};

/// Length of a shared secret, in bytes. RFC 2865 section 3 recommends at least 16; one that is
/// shorter than 8 can be found within hours.
pub const SHARED_SECRET_BYTES: std::ops::RangeInclusive<usize> = 8..=128;

/// Where plug-ins send the requests of privacyIDEA's protocol, at the HTTPS ports of a node. The key of
/// their client follows.
pub const PRIVACYIDEA_PATH: &str = "/privacyidea";

/// Requests per second that one node takes from a new client of the kind `privacyidea`.
pub const PRIVACYIDEA_RATE_DEFAULT: u32 = 50;

/// What a [`ClientSetup`] has in place of a secret that the nodes no longer know.
pub const HIDDEN_SECRET: &str = "SECRET";

operations! {
    tag: "Applications";
    service: Applications;

    /// List applications and gateways.
    ListApplications: GET "/applications" {
        audience: Needs(SeeClients),
        answer: Items<ClientView>,
    }

    /// Add an application.
    AddApplication: POST "/applications" {
        audience: Needs(EditClients),
        influence: Everybody,
        body: Json<ClientSpec>,
        answer: Created<ClientView>,
    }

    /// Show an application.
    ShowApplication: GET "/applications/{name}" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Versioned<ClientView>,
    }

    /// Show what to enter in an application, and what would keep it from working.
    ShowApplicationSetup: GET "/applications/{name}/setup" {
        audience: Needs(SeeClients),
        path: { name: String },
        answer: Json<ClientSetup>,
    }

    /// Change an application.
    EditApplication: PATCH "/applications/{name}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Patch<ClientEdit>,
        answer: Versioned<ClientView>,
    }

    /// Replace the policy of an application.
    ReplaceApplication: PUT "/applications/{name}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        body: Put<ClientEdit>,
        answer: Versioned<ClientView>,
    }

    /// Remove an application with its keys.
    RemoveApplication: DELETE "/applications/{name}" {
        audience: Needs(EditClients),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }
}

/// A client to add. Absent fields have their defaults.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClientSpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// The protocol that it speaks, and how nodes recognise it.
    pub protocol: ClientProtocol,
    /// How its users are authenticated.
    #[serde(default)]
    pub policy: PolicyChange,
}

impl ClientSpec {
    /// A client that sends RADIUS from `addresses` and knows `secret`.
    pub fn radius(name: String, addresses: Vec<String>, secret: String) -> Self {
        let (addresses, secret) = (Some(addresses), Some(secret));
        let change = RadiusChange { addresses, secret, ..RadiusChange::default() };
        Self { name, protocol: ClientProtocol::Radius(change), policy: PolicyChange::default() }
    }
}

/// Changes to a client. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ClientEdit {
    /// A new name.
    #[schemars(transform = schema::name)]
    pub name: Option<String>,
    /// How nodes recognise it; the protocol stays the same.
    pub protocol: Option<ClientProtocol>,
    /// How its users are authenticated.
    pub policy: PolicyChange,
    /// Claims, SAML attributes or headers to add, as in the protocol's `attributes`. Each replaces the one
    /// of the same name.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub add_attributes: Vec<String>,
    /// The names of those to remove.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub remove_attributes: Vec<String>,
}

impl Blank for ClientEdit {
    /// Goes back to the policy of a new client, but for what decides how safe a login is.
    fn blank() -> Self {
        Self { policy: PolicyChange::blank(), ..Self::default() }
    }
}

/// A client as shown.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClientView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// `radius`, `radsec`, `sdk`, `ldap`, `privacyidea`, `adfs`, `oidc`, `entra`, `saml` or `forward-auth`.
    // The released document has this default, although a node always sends a word.
    #[schemars(extend("default" = ""))]
    pub kind: ClientType,
    /// How nodes recognise it: by addresses or ranges that it sends from, by names or digests of
    /// its certificate, or by the client ID, the entity ID or the sites of a web application.
    pub known_by: Vec<String>,
    /// The systems that check the password.
    pub first_factor: TextOf<PasswordSources>,
    /// Whether unknown users are refused.
    pub require_user_match: bool,
    /// How password and passcode share one field.
    #[schemars(with = "Option<schema::PasscodeInput>")]
    pub passcode_input: Option<PasscodeInput>,
    /// Whether Message-Authenticator is demanded. This field and the next six are for RADIUS over
    /// UDP only.
    #[schemars(with = "Option<schema::Requirement>")]
    pub require_message_authenticator: Option<Requirement>,
    /// Whether Proxy-State without Message-Authenticator is refused.
    #[schemars(with = "Option<schema::Requirement>")]
    pub limit_proxy_state: Option<Requirement>,
    /// Whether an accepted login has shown that it signs its requests.
    pub seen_signing: bool,
    /// The addresses from which it has signed requests. `auto` demands a signature from these;
    /// before feature level 2, from all addresses of the client.
    pub seen_signing_from: Vec<String>,
    /// Whether an accepted login has shown that it sends requests of its own, without Proxy-State.
    pub seen_without_proxy: bool,
    /// From which addresses, in the same way.
    pub seen_without_proxy_from: Vec<String>,
    /// Until when the earlier secret is still valid.
    pub old_secret_until: Option<String>,
    /// Whether other RADIUS clients may send from its addresses, with other secrets.
    #[serde(default)]
    #[schemars(skip_serializing_if = "std::ops::Not::not")]
    pub shared_address: bool,
    /// Its RADIUS requests carry one of these as NAS-Identifier. Empty: any, or none.
    #[serde(default)]
    #[schemars(skip_serializing_if = "Vec::is_empty")]
    pub nas_identifiers: Vec<String>,
    /// The application to which users log in. If it is empty, users see the client's name.
    pub application: String,
    /// The second factor that the client demands.
    pub second_factor: TextOf<AllowedMethods>,
    /// Another second factor for the users of some groups.
    pub second_factor_of: Vec<TextOf<GroupMethods>>,
    /// Whether users who approve in an app must repeat a number that the login shows.
    pub number_matching: bool,
    /// Users who need only the first factor nevertheless.
    pub exempt: TextOf<PolicyExemptions>,
    /// Addresses or ranges whose users are not asked for the second factor.
    pub trusted_networks: Vec<String>,
    /// For how many seconds a login with both factors is remembered; zero: not at all.
    pub remember_seconds: u64,
    /// The clients at which a login is remembered, if it is.
    #[schemars(with = "Option<schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// Whether a passkey that verifies its user signs in without a password.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub passkey_alone: bool,
    /// Which passkeys count: `device-bound` or `attested`. Absent: any.
    #[serde(default, skip_serializing_if = "PasskeyGrade::is_any")]
    pub passkeys: PasskeyGrade,
    /// The AAGUIDs of the allowed models, which must be attested. Absent: any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub passkey_models: Vec<String>,
    /// For how many seconds a browser may replace the second factor; absent: not at all.
    #[serde(default, skip_serializing_if = "crate::common::is_zero")]
    pub remember_browser_seconds: u64,
    /// Milliseconds that the client waits for an answer.
    pub timeout_ms: u64,
    /// Requests per second that one node takes from it; zero: no limit.
    pub rate: u32,
    /// Attributes that an accept carries in addition, as administrators write them; secrets are
    /// left out.
    pub reply: Vec<String>,
    /// The attributes of a RADIUS target that the client gets.
    pub reply_filter: TextOf<AttributeFilter>,
    /// The EAP methods that the nodes offer, the preferred one first. Absent: they pass EAP on to a directory.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub eap: Vec<String>,
    /// The server that checks the logins of users who have never had a method.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub old_server: Option<OldServerView>,
    /// The RADIUS attribute that has the user's address. Absent: Calling-Station-Id.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address_attribute: Option<String>,
    /// How its gateways are asked to end sessions. Absent: they are not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disconnect: Option<crate::DisconnectView>,
    /// The entry of the catalogue from which it was added.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub catalogue_entry: Option<String>,
    /// What only an application that binds by LDAP has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ldap: Option<LdapClientView>,
    /// What only an AD FS farm has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub adfs: Option<AdfsClientView>,
    /// The groups whose users may sign in. Absent: all users may.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allowed_groups: Vec<String>,
    /// Addresses or ranges whose users are denied.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub denied_networks: Vec<String>,
    /// When exemptions expire.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expiries: Vec<ExemptionExpiry>,
    /// The shared policy whose rules it has. Absent: it has its own policy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared_policy: Option<String>,
    /// The users who are exempt from MFA here, as far as the caller may see them. A list of applications
    /// leaves them out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exempt_users: Vec<ExemptUserView>,
    /// The kinds of its ways in without MFA. `GET /security-check` has the details.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exceptions: Vec<crate::MfaExceptionKind>,
    /// The same as `allowed_groups`, for a web application.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// For how many seconds a second factor counts at a web application. Absent: as long as its session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub second_factor_seconds: Option<u64>,
    /// Where users open a web application. Absent: it has no launch URL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub launch_url: Option<String>,
    /// What only an application of OpenID Connect has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oidc: Option<OidcClientView>,
    /// What only Microsoft Entra has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entra: Option<EntraClientView>,
    /// What only a SAML application has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saml: Option<SamlClientView>,
    /// What only sites behind a reverse proxy have.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forward_auth: Option<ForwardAuthView>,
    /// A warning if a value does not fit the cluster's settings, with the command that corrects it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<String>,
    /// The same, each with its next step as a value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Advice>,
}

impl ClientView {
    /// Adds a warning to `findings`, and its text to `advice`.
    pub fn warn(&mut self, warning: Advice) {
        self.advice = Some(match self.advice.take() {
            Some(earlier) => format!("{earlier}; also, {warning}"),
            None => warning.to_string(),
        });
        self.findings.push(warning);
    }
}

state_words! {
    /// The protocol of a client.
    #[derive(Default)]
    ClientType {
        /// RADIUS over UDP.
        #[default]
        Radius = "radius",
        /// RADIUS over TLS.
        Radsec = "radsec",
        /// This API.
        Sdk = "sdk",
        /// LDAP.
        Ldap = "ldap",
        /// privacyIDEA's protocol.
        PrivacyIdea = "privacyidea",
        /// This API, from the adapter of an AD FS farm.
        Adfs = "adfs",
        /// OpenID Connect.
        Oidc = "oidc",
        /// Microsoft Entra's External MFA.
        Entra = "entra",
        /// SAML 2.0.
        Saml = "saml",
        /// A reverse proxy asks about each request.
        ForwardAuth = "forward-auth",
    }
}

impl ClientType {
    /// Whether such a client always needs [`ShowApplicationSetup`], also without an entry of the catalogue.
    pub fn has_setup(self) -> bool {
        !matches!(self, Self::Radius | Self::Radsec | Self::Sdk)
    }

    /// Whether it is a web application, whose users sign in at the nodes' own pages.
    pub fn is_web(self) -> bool {
        matches!(self, Self::Oidc | Self::Entra | Self::Saml | Self::ForwardAuth)
    }
}

/// How to attach an application.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ClientSetup {
    /// What to enter in the application.
    pub values: Vec<SetupValue>,
    /// What would keep people from signing in or is unsafe, each with its remedy.
    pub warnings: Vec<String>,
    /// The same, each with its next step as a value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Advice>,
    /// The steps for its product, if the catalogue has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recipe: Option<Recipe>,
}

impl ClientView {
    /// Its warnings, each with the command that fixes it.
    pub fn warnings(&self) -> Vec<String> {
        Advice::sentences(&self.findings)
    }
}

impl ClientSetup {
    /// A set-up without a recipe.
    pub fn new(values: Vec<SetupValue>, findings: impl IntoIterator<Item = Advice>) -> Self {
        let findings = Vec::from_iter(findings);
        Self { values, warnings: Advice::sentences(&findings), findings, recipe: None }
    }

    /// Puts a secret that was just made in place of [`HIDDEN_SECRET`].
    pub fn show_secret(&mut self, secret: &str) {
        for line in self.values.iter_mut().filter(|line| line.value == HIDDEN_SECRET) {
            (line.value, line.note) = (secret.to_owned(), String::new());
        }
    }
}

/// One value to enter in an application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SetupValue {
    /// What applications call it, such as `Server`. Several values may have the same name.
    pub name: String,
    /// The text to enter.
    pub value: String,
    /// An explanation. May be empty.
    pub note: String,
}

/// Changes to the policy of a client. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PolicyChange {
    /// Who checks the password: `none` for the client, or `local` and names of directories, in
    /// order, with commas between.
    pub first_factor: Option<TextOf<PasswordSources>>,
    /// Whether unknown users are refused.
    pub require_user_match: Option<bool>,
    /// How password and passcode share one field.
    #[schemars(with = "Option<schema::PasscodeInput>")]
    pub passcode_input: Option<PasscodeInput>,
    /// The name by which users know what they log in to.
    #[schemars(transform = schema::line)]
    pub application: Option<String>,
    /// The second factors that the client accepts: `none`, `any`, or factors with commas between.
    pub second_factor: Option<TextOf<AllowedMethods>>,
    /// Other second factors for the users of some groups: `GROUP: FACTORS`. This replaces all
    /// earlier ones.
    pub second_factor_of: Option<Vec<TextOf<GroupMethods>>>,
    /// Whether users who approve in an app must repeat a number that the login shows.
    pub number_matching: Option<bool>,
    /// Users who need only the first factor nevertheless: `none`, or any of `disabled`,
    /// `undelivered` and `unenrolled:DATE` with commas between. The date is in the time zone of the
    /// setting `user.time_zone`, or in UTC without one.
    pub exempt: Option<TextOf<PolicyExemptions>>,
    /// Addresses or ranges whose users are not asked for the second factor.
    pub trusted_networks: Option<Vec<String>>,
    /// For how many seconds a login with both factors is remembered; zero: not at all.
    #[schemars(range(max = *REMEMBERING_MS.end() / 1000))]
    pub remember_seconds: Option<u64>,
    /// Where it is remembered.
    #[schemars(with = "Option<schema::Scope>")]
    pub remember_scope: Option<Scope>,
    /// Whether a passkey that verifies its user signs in without a password. Only for `portal`,
    /// `console` and web applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey_alone: Option<bool>,
    /// Which passkeys count: `any`, `device-bound` or `attested`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkeys: Option<PasskeyGrade>,
    /// The AAGUIDs of the allowed models, which must be attested. These replace all earlier ones. Empty: any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub passkey_models: Option<Vec<String>>,
    /// For how many seconds a browser may replace the second factor; zero: not at all. A shorter time
    /// ends all browsers that are remembered. Only for `portal` and web applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = BROWSER_MS_MAX / 1000))]
    pub remember_browser_seconds: Option<u64>,
    /// The groups whose users may sign in. These replace all earlier ones, and each must exist. An empty
    /// list does not remove a limit: that takes `allow_all_users`. Not for `portal` and `console`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allowed_groups: Option<Vec<String>>,
    /// `true` removes the limit to groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_all_users: Option<bool>,
    /// Addresses or ranges whose users are denied. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub denied_networks: Option<Vec<String>>,
    /// When exemptions expire. These replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expiries: Option<Vec<ExemptionExpiry>>,
    /// The shared policy whose rules it uses; these rules can then be changed only there. Empty: it has its
    /// own policy, which starts with the present rules.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared_policy: Option<String>,
    /// The earlier name of `allowed_groups`. For a web application, the names are not checked, and an empty
    /// list allows all users.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups: Option<Vec<String>>,
    /// For how many seconds a second factor that was shown in a session counts; zero: each sign-in asks for
    /// one; a year or more: as long as the session. Only for web applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub second_factor_seconds: Option<u64>,
    /// Where users open it, such as `https://wiki.example.org/`. Empty: the portal does not list it, unless
    /// it uses forward auth. Only for web applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub launch_url: Option<String>,
    /// Milliseconds that the client waits for an answer.
    #[schemars(range(min = *CLIENT_TIMEOUT_MS.start(), max = *CLIENT_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
    /// Requests per second that one node takes from it; zero: no limit.
    pub rate: Option<u32>,
    /// Attributes that an accept carries in addition: `NAME=VALUE`, `GROUP: NAME=VALUE`. These
    /// replace all earlier ones.
    pub reply: Option<Vec<String>>,
    /// The attributes of a RADIUS target that go on to the client: `all`, `only:NAME,…`,
    /// `except:NAME,…`.
    pub reply_filter: Option<TextOf<AttributeFilter>>,
    /// The RADIUS directory that checks both factors of users who have never had a method, or `none`. It
    /// replaces the exemption `unenrolled`. Only for RADIUS and `portal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_server: Option<String>,
    /// The day from which the old server is no longer asked, such as `2027-01-31`. It begins at midnight in
    /// the time zone of the setting `user.time_zone`, or in UTC without one. Or a time in RFC 3339, or a
    /// duration from now, such as `2h`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_server_until: Option<String>,
    /// The name of the attribute that has the user's address. Empty: Calling-Station-Id. Only for RADIUS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address_attribute: Option<String>,
    /// The EAP methods that the nodes offer, the preferred one first: `peap-mschapv2`, `peap-gtc`, `ttls-pap`,
    /// `ttls-mschapv2`, `mschapv2`. Empty: they pass EAP on to a directory. Only for RADIUS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub eap: Option<Vec<String>>,
    /// Ends the sessions of users who lose access (RFC 5176). `none`; a preset: `standard`, `strongswan`,
    /// `hostapd`, `fortigate`, `cisco`; or the attributes of a Disconnect-Request with commas between. Only for
    /// RADIUS over UDP.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disconnect: Option<String>,
    /// Where Disconnect-Requests go: `source` (the default), `nas-ip` or an IP address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disconnect_address: Option<String>,
    /// Their UDP port. The default is that of the preset, or 3799.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub disconnect_port: Option<u16>,
    /// How many users may be disconnected within an hour without an approval. The default is 25.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = watchword_core::limits::DISCONNECT_LIMIT_MAX))]
    pub disconnect_limit: Option<u32>,
}

impl Blank for PolicyChange {
    /// Goes back to the policy of a new client, but for what decides how safe a login is.
    fn blank() -> Self {
        Self {
            first_factor: None,
            require_user_match: Some(true),
            passcode_input: None,
            application: Some(String::new()),
            second_factor: None,
            second_factor_of: None,
            number_matching: None,
            exempt: Some(TextOf::new(PolicyExemptions::default())),
            trusted_networks: Some(Vec::new()),
            remember_seconds: Some(0),
            remember_scope: None,
            passkey_alone: Some(false),
            passkeys: None,
            passkey_models: None,
            remember_browser_seconds: Some(0),
            allowed_groups: None,
            allow_all_users: None,
            denied_networks: None,
            expiries: None,
            shared_policy: None,
            groups: None,
            second_factor_seconds: None,
            launch_url: None,
            timeout_ms: Some(Pace::default().timeout_ms),
            rate: Some(0),
            reply: Some(Vec::new()),
            reply_filter: Some(TextOf::new(AttributeFilter::All)),
            old_server: None,
            old_server_until: None,
            address_attribute: None,
            eap: Some(Vec::new()),
            disconnect: None,
            disconnect_address: None,
            disconnect_port: None,
            disconnect_limit: None,
        }
    }
}

/// Changes to how nodes recognise a client. Absent fields stay as they are.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClientProtocol {
    /// RADIUS over UDP.
    Radius(RadiusChange),
    /// RADIUS over TLS.
    Radsec(RadsecChange),
    /// The API for programs. Its keys are made by themselves.
    Sdk(SdkChange),
    /// LDAP.
    Ldap(LdapClientChange),
    /// privacyIDEA's protocol, for Windows logon and other plug-ins. Its keys are made by themselves.
    PrivacyIdea(PrivacyIdeaChange),
    /// The API, from the adapter of an AD FS farm. Its keys are made by themselves.
    Adfs(AdfsClientChange),
    /// OpenID Connect.
    Oidc(OidcClientChange),
    /// Microsoft Entra's External MFA.
    Entra(EntraClientChange),
    /// SAML 2.0.
    Saml(SamlClientChange),
    /// A reverse proxy asks about each request.
    #[serde(rename = "forward-auth")]
    ForwardAuth(ForwardAuthChange),
}

impl ClientProtocol {
    /// The kind of client that this is for.
    pub fn kind(&self) -> ClientType {
        match self {
            Self::Radius(_) => ClientType::Radius,
            Self::Radsec(_) => ClientType::Radsec,
            Self::Sdk(_) => ClientType::Sdk,
            Self::Ldap(_) => ClientType::Ldap,
            Self::PrivacyIdea(_) => ClientType::PrivacyIdea,
            Self::Adfs(_) => ClientType::Adfs,
            Self::Oidc(_) => ClientType::Oidc,
            Self::Entra(_) => ClientType::Entra,
            Self::Saml(_) => ClientType::Saml,
            Self::ForwardAuth(_) => ClientType::ForwardAuth,
        }
    }
}

/// A program that shows a key.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct SdkChange {}

/// A client that sends from known addresses and shares a secret.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RadiusChange {
    /// Addresses or ranges that it sends from.
    pub addresses: Option<Vec<String>>,
    /// The shared secret: 8 to 128 characters.
    #[schemars(length(max = *SHARED_SECRET_BYTES.end()))]
    pub secret: Option<String>,
    /// For how many seconds the earlier shared secret stays valid beside a new one.
    pub keep_old_secret_seconds: u64,
    /// Revokes the earlier shared secret now, whatever `keep_old_secret_seconds` says.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub revoke_old_secret: bool,
    /// Whether Message-Authenticator is demanded.
    #[schemars(with = "Option<schema::Requirement>")]
    pub require_message_authenticator: Option<Requirement>,
    /// Whether Proxy-State without Message-Authenticator is refused.
    #[schemars(with = "Option<schema::Requirement>")]
    pub limit_proxy_state: Option<Requirement>,
    /// Whether other clients may send from its addresses, as behind a load balancer. The shared
    /// secret then tells them apart.
    pub shared_address: Option<bool>,
    /// Its requests must carry one of these as NAS-Identifier, and other clients may send from its
    /// addresses. These replace all earlier ones.
    pub nas_identifiers: Option<Vec<String>>,
}

/// A client that shows a certificate: one with a known digest, or one for a known name from a known
/// authority.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RadsecChange {
    /// SHA-256 digests of its certificates, in hexadecimal.
    pub fingerprints: Option<Vec<String>>,
    /// Certificates of the authorities that issue its certificate, in PEM.
    pub authorities: Option<Vec<String>>,
    /// Names or addresses that its certificate is for.
    pub names: Option<Vec<String>>,
}

/// An application that binds by LDAP from known addresses. The policy's `first_factor` names the
/// directory behind the nodes, or is `local`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LdapClientChange {
    /// Addresses or ranges that it connects from.
    pub addresses: Option<Vec<String>>,
    /// The accounts with which it searches, each by any name that it could bind with. They need no
    /// second factor. These replace all earlier ones.
    pub lookup_accounts: Option<Vec<String>>,
    /// For how many milliseconds after a person's answer further binds share that answer. With zero, the
    /// default, only the binds that were waiting for it do. Turning on `burst_passcodes` makes it 5,000.
    #[schemars(range(max = BURST_MS_MAX))]
    pub burst_ms: Option<u64>,
    /// Whether, with a `burst_ms` of zero, binds at the same time each need their own answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prompt_each_bind: Option<bool>,
    /// Whether further binds from the same address may repeat an accepted passcode within `burst_ms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burst_passcodes: Option<bool>,
    /// Whether a password is refused on a connection without TLS, except from loopback. A new application
    /// has this.
    pub require_tls: Option<bool>,
    /// Whether a refusal says why. The reason can show that the password was right.
    pub tell_reasons: Option<bool>,
    /// Without a directory: whether it finds groups, and its service accounts can list users. A new
    /// application does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listing: Option<bool>,
}

/// Plug-ins that speak privacyIDEA's protocol, and have a key in their path.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PrivacyIdeaChange {
    /// Addresses or ranges from which its keys count.
    pub addresses: Option<Vec<String>>,
}

/// An application that binds by LDAP, as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LdapClientView {
    /// The accounts that need no second factor: distinguished names, or names of Watchword's own users.
    pub lookup_accounts: Vec<String>,
    /// For how many milliseconds after a person's answer further binds share that answer.
    pub burst_ms: u64,
    /// Whether, with a `burst_ms` of zero, binds at the same time each need their own answer.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub prompt_each_bind: bool,
    /// Whether further binds from the same address may repeat an accepted passcode within `burst_ms`.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub burst_passcodes: bool,
    /// Whether a password is refused on a connection without TLS.
    pub require_tls: bool,
    /// Whether a refusal says why.
    pub tell_reasons: bool,
    /// Without a directory: whether it finds groups, and its service accounts can list users.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub listing: bool,
}
