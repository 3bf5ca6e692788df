//! Directories: servers that know the users' passwords.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::client::Requirement;
use watchword_core::directory::{Probe, Security};
use watchword_core::limits::{DIRECTORY_TIMEOUT_MS, RADIUS_DIRECTORY_TIMEOUT_MS, WINBIND_HELPERS};

use crate::Advice;
use crate::Versioned;
use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Created, Items, Json, NoContent};

operations! {
    tag: "Directories";
    service: Directories;

    /// List directories.
    ListDirectories: GET "/directories" {
        audience: Needs(SeeDirectories),
        answer: Items<DirectoryView>,
    }

    /// Add a directory.
    AddDirectory: POST "/directories" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        body: Json<DirectorySpec>,
        answer: Created<DirectoryView>,
    }

    /// Show a directory.
    ShowDirectory: GET "/directories/{name}" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Versioned<DirectoryView>,
    }

    /// Change a directory.
    EditDirectory: PATCH "/directories/{name}" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        path: { name: String },
        body: Json<DirectoryEdit>,
        answer: Versioned<DirectoryView>,
    }

    /// Remove a directory.
    RemoveDirectory: DELETE "/directories/{name}" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Try a password at each server of a directory.
    TestDirectory: POST "/directories/{name}/test" {
        audience: Needs(EditDirectories),
        influence: NamedUsers,
        slow: true,
        path: { name: String },
        body: Json<DirectoryTest>,
        answer: Items<DirectoryReport>,
    }

    /// Compare the lockout rules of a directory with the settings.
    AdviseDirectory: GET "/directories/{name}/advice" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Items<String>,
    }

    /// The same, each with its next step as a value.
    ListDirectoryFindings: GET "/directories/{name}/findings" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Items<Advice>,
    }

    /// List the people in a directory.
    ListPeople: GET "/directories/{name}/people" {
        audience: Needs(SeeDirectories),
        path: { name: String },
        answer: Items<Person>,
    }
}

/// A directory to add.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectorySpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// The other fields. They must contain the servers and everything that the protocol needs.
    pub fields: DirectoryFields,
}

/// Changes to a directory. Absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DirectoryEdit {
    /// A new name.
    #[schemars(transform = schema::name)]
    pub name: Option<String>,
    /// The other fields.
    pub fields: Option<DirectoryFields>,
    /// Which failures of a test of the new settings stop the change: `lenient` (the default), `strict`
    /// or `skip`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub connection_test: Option<ConnectionTest>,
}

state_words! {
    /// How new servers, secrets and search settings of a directory are tested before they are saved.
    #[derive(Default)]
    ConnectionTest {
        /// They are not saved if the directory rejects them. An outage does not stop the change.
        #[default]
        Lenient = "lenient",
        /// They are also not saved if they reach no server while the present settings do.
        Strict = "strict",
        /// They are saved without a test.
        Skip = "skip",
    }
}

/// How nodes ask a directory, by its protocol.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum DirectoryFields {
    /// LDAP.
    Ldap(LdapEdit),
    /// RADIUS.
    Radius(RadiusEdit),
    /// Winbind.
    Winbind(WinbindEdit),
}

/// A directory as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// `ldap`, `radius` or `winbind`.
    pub kind: DirectoryType,
    /// Servers, the preferred one first.
    pub servers: Vec<String>,
    /// How long one operation may take, in milliseconds.
    pub timeout_ms: u64,
    /// The clients that ask it.
    pub clients: Vec<String>,
    /// The fields for LDAP.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ldap: Option<LdapView>,
    /// The fields for RADIUS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub radius: Option<RadiusView>,
    /// The fields for winbind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub winbind: Option<WinbindView>,
}

state_words! {
    /// The protocol of a directory.
    DirectoryType {
        /// LDAP.
        Ldap = "ldap",
        /// RADIUS.
        Radius = "radius",
        /// A Windows domain, through winbind.
        Winbind = "winbind",
    }
}

/// How nodes ask a directory by LDAP.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LdapView {
    /// How connections are protected: `tls`, `starttls` or `none`, for each server.
    #[schemars(with = "Vec<schema::Security>")]
    pub security: Vec<Security>,
    /// `system`, `authorities` or `fingerprints`.
    pub trust: String,
    /// The digests, if the directory trusts certificates by these.
    pub fingerprints: Vec<String>,
    /// The name by which a user binds.
    pub template: Option<String>,
    /// The entry below which users are searched.
    pub base: Option<String>,
    /// The filter that finds a user.
    pub filter: Option<String>,
    /// The account that searches.
    pub account: Option<String>,
    /// The domain in whose DNS records nodes find the servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub domain: Option<String>,
    /// The product, as it was recognised: `Active Directory`, `OpenLDAP` or `FreeIPA`. Absent if the
    /// directory was added by hand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<String>,
}

/// How nodes ask a RADIUS server.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RadiusView {
    /// Whether to ignore an answer without Message-Authenticator.
    #[schemars(with = "schema::Requirement")]
    pub require_message_authenticator: Requirement,
    /// Whether each server has signed an answer. With `auto`, the node demands signatures from
    /// those that have.
    pub signs: Vec<bool>,
    /// How nodes find out that a failed server answers again.
    #[schemars(with = "schema::Probe")]
    pub probe: Probe,
    /// The servers' port for accounting, if they get it.
    pub accounting_port: Option<u16>,
}

/// A password to try at a directory.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectoryTest {
    /// The user name.
    #[schemars(transform = schema::user_name)]
    pub username: String,
    /// The password.
    pub password: String,
}

/// The answer of a server of the directory.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryReport {
    /// The server.
    pub server: String,
    /// Whether it accepted the password.
    pub accepted: bool,
    /// Its answer, or the reason why there is none.
    pub detail: String,
}

/// How nodes ask a directory by LDAP. In an edit, absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct LdapEdit {
    /// Servers, the preferred one first: `ldaps://HOST[:PORT]`, or `ldap://HOST[:PORT]` for
    /// StartTLS.
    pub servers: Option<Vec<String>>,
    /// The domain in whose DNS records nodes find the servers. Empty: they ask only `servers`. A new
    /// list of servers empties it.
    pub domain: Option<String>,
    /// Whether `ldap://` means no TLS at all.
    pub unprotected: Option<bool>,
    /// Certificates of the authorities to trust, in PEM; none: those of the operating system.
    pub authorities: Option<Vec<String>>,
    /// SHA-256 digests of the servers' own certificates to trust, in hexadecimal.
    pub fingerprints: Option<Vec<String>>,
    /// The name by which a user binds, with `{user}` for the user's name.
    pub template: Option<String>,
    /// The entry below which users are searched.
    pub base: Option<String>,
    /// The filter that finds a user, with `{user}` for the user's name.
    pub filter: Option<String>,
    /// The account that searches. Empty: an anonymous search.
    pub account: Option<String>,
    /// The password of that account.
    pub password: Option<String>,
    /// How long one operation may take, in milliseconds.
    #[schemars(range(min = *DIRECTORY_TIMEOUT_MS.start(), max = *DIRECTORY_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
}

/// How nodes ask a RADIUS server. In an edit, absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RadiusEdit {
    /// Servers, the preferred one first: `HOST[:PORT]`, or `radsec://HOST[:PORT]` for all that are
    /// reached over TLS.
    pub servers: Option<Vec<String>>,
    /// The secret that they share with Watchword, over UDP.
    pub secret: Option<String>,
    /// Over TLS: certificates of the authorities to trust, in PEM; none: those of the operating
    /// system.
    pub authorities: Option<Vec<String>>,
    /// Over TLS: SHA-256 digests of the servers' own certificates to trust, in hexadecimal.
    pub fingerprints: Option<Vec<String>>,
    /// Whether to ignore an answer without Message-Authenticator.
    #[schemars(with = "Option<schema::Requirement>")]
    pub require_message_authenticator: Option<Requirement>,
    /// How nodes find out that a failed server answers again.
    #[schemars(with = "Option<schema::Probe>")]
    pub probe: Option<Probe>,
    /// The servers' port for accounting; zero: they get no accounting.
    pub accounting_port: Option<u16>,
    /// How long a node waits for one server, in milliseconds.
    #[schemars(range(min = *RADIUS_DIRECTORY_TIMEOUT_MS.start(), max = *RADIUS_DIRECTORY_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
}

/// How nodes ask winbind. In an edit, absent fields stay as they are.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct WinbindEdit {
    /// Short name of the domain.
    pub domain: Option<String>,
    /// Absolute path of `ntlm_auth`.
    pub program: Option<String>,
    /// How many helpers a node runs.
    #[schemars(range(min = *WINBIND_HELPERS.start(), max = *WINBIND_HELPERS.end()))]
    pub helpers: Option<u8>,
    /// How long one question may take, in milliseconds.
    #[schemars(range(min = *DIRECTORY_TIMEOUT_MS.start(), max = *DIRECTORY_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
}

/// How nodes ask winbind.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct WinbindView {
    /// Short name of the domain.
    pub domain: String,
    /// How many helpers a node runs.
    pub helpers: u8,
}

/// A user of a directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Person {
    /// The name with which the user logs in.
    pub username: String,
    /// Full name; empty if there is none.
    pub full_name: String,
    /// Mail address; empty if there is none.
    pub mail: String,
    /// Names of the groups that the entry lists.
    pub groups: Vec<String>,
    /// The entry's UUID, which stays the same when the entry gets another name.
    pub id: String,
    /// The entry's distinguished name.
    pub entry: String,
    /// Whether the account is disabled or has expired.
    #[serde(default)]
    #[schemars(skip_serializing_if = "crate::common::is_new")]
    pub disabled: bool,
    /// The last day on which an enabled account is valid, as YYYY-MM-DD.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
}
