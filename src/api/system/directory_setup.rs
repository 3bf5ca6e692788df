//! Setting up an LDAP directory: finding its servers, connecting it, and browsing it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Advice;
use crate::DirectoryView;
use crate::openapi::schema;
use crate::operation::operations;
use crate::state_word::state_words;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Directories";
    service: Directories;

    /// Find the servers of a domain, and check their certificates.
    DiscoverDirectory: POST "/directory-discoveries" {
        audience: Needs(EditDirectories),
        influence: Nobody,
        slow: true,
        body: Json<DirectoryLocation>,
        answer: Json<DirectoryServers>,
    }

    /// Add an LDAP directory from its domain, an account and its password.
    ConnectDirectory: POST "/directory-connections" {
        audience: Needs(EditDirectories),
        influence: Everybody,
        slow: true,
        body: Json<DirectoryConnectionSpec>,
        answer: Json<ConnectedDirectory>,
    }

    /// Have the portal and the console check passwords in a directory.
    UseDirectoryForSignIn: POST "/directories/{name}/sign-in" {
        service: Overall,
        audience: Needs(EditClients),
        also: EditAdministrators,
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Check the servers of an LDAP directory, in the order in which this node asks them.
    ListDirectoryServers: GET "/directories/{name}/servers" {
        audience: Needs(SeeDirectories),
        slow: true,
        path: { name: String },
        answer: Json<DirectoryServers>,
    }

    /// Search the groups, the units or the accounts of an LDAP directory.
    BrowseDirectory: GET "/directories/{name}/entries" {
        audience: Needs(SeeDirectories),
        slow: true,
        path: { name: String },
        query: DirectoryEntryQuery,
        answer: Items<DirectoryEntry>,
    }
}

/// Where a directory is, and which certificates its servers may show. It needs a domain or servers.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DirectoryLocation {
    /// The domain's name in DNS, such as `corp.example.org`.
    pub domain: String,
    /// Servers to use instead of those in DNS: `HOST`, `ldaps://HOST[:PORT]` or `ldap://HOST[:PORT]`.
    pub servers: Vec<String>,
    /// Whether `ldap://` means no TLS at all.
    pub unprotected: bool,
    /// Certificates of the authorities to trust, in PEM.
    pub authorities: Vec<String>,
    /// SHA-256 digests of the certificates that the administrator has accepted, in hexadecimal.
    /// Without these and without authorities, nodes trust the authorities of their operating system.
    pub fingerprints: Vec<String>,
}

/// The servers of a directory, as one node finds them.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryServers {
    /// The node's Active Directory site, if a trusted controller names one.
    pub site: Option<String>,
    /// The servers, the preferred one first.
    pub servers: Vec<DirectoryServer>,
    /// Why the node uses the servers that were found at the setup, and not those in DNS.
    pub dns_failure: Option<String>,
}

impl DirectoryServers {
    /// Whether any server answers with a certificate that is trusted.
    pub fn has_trusted(&self) -> bool {
        use DirectoryServerState::{Ready, Rejected};
        self.servers.iter().any(|server| matches!(server.state, Ready | Rejected))
    }

    /// The servers whose certificates are not trusted.
    pub fn untrusted(&self) -> impl Iterator<Item = &DirectoryServer> {
        self.servers.iter().filter(|server| server.state == DirectoryServerState::Untrusted)
    }
}

/// One server of a directory.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryServer {
    /// Its URL.
    pub server: String,
    /// `ready`, `untrusted`, `unreachable` or `rejected`.
    pub state: DirectoryServerState,
    /// Whether it serves the node's site.
    pub is_in_site: bool,
    /// Why it is not ready. Empty if it is.
    pub detail: String,
    /// The SHA-256 digest of its certificate in hexadecimal, if the certificate is not trusted.
    pub fingerprint: Option<String>,
}

state_words! {
    /// Whether a node can use a server.
    DirectoryServerState {
        /// It answers, and its certificate is trusted. For a saved directory, the service account
        /// can also search for users there.
        Ready = "ready",
        /// Its certificate is not trusted. It gets no password.
        Untrusted = "untrusted",
        /// It does not answer, or offers no TLS.
        Unreachable = "unreachable",
        /// It answers, but rejects the service account or the search for users.
        Rejected = "rejected",
    }

    /// What to search for in a directory.
    #[derive(Default)]
    DirectoryEntryKind {
        /// A group.
        #[default]
        Group = "group",
        /// An organisational unit, or another container.
        Unit = "unit",
        /// An entry that can bind: a person, or the account of a service.
        Account = "account",
    }
}

/// A directory to connect.
#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectoryConnectionSpec {
    /// Unique name. The default is the domain.
    #[serde(default)]
    #[schemars(transform = schema::name)]
    pub name: Option<String>,
    /// Where it is.
    pub location: DirectoryLocation,
    /// The account that reads: `reader`, `CORP\reader`, `reader@corp.example.org`, or a distinguished
    /// name. Empty: nodes read anonymously.
    #[serde(default)]
    pub account: String,
    /// The password of that account.
    #[serde(default)]
    pub password: String,
    /// The entry below which all people are. The default is what the server says.
    #[serde(default)]
    pub base: Option<String>,
}

/// A directory that was connected, and what the node has found out about it.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ConnectedDirectory {
    /// The directory.
    pub directory: DirectoryView,
    /// Its servers.
    pub found: DirectoryServers,
    /// The rules by which it locks accounts. Empty if it locks none, or does not show its rules.
    pub lockouts: Vec<DirectoryLockout>,
    /// What the administrator should know or change, as sentences.
    pub advice: Vec<String>,
    /// The same, each with its next step as a value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Advice>,
}

/// A rule by which a directory locks accounts.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryLockout {
    /// How many wrong passwords lock an account.
    pub failures: u64,
    /// For how many seconds a wrong password counts. Absent: until the next right one.
    pub seconds: Option<u64>,
}

/// Which entries to list.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DirectoryEntryQuery {
    /// `group` (the default), `unit` or `account`.
    pub kind: DirectoryEntryKind,
    /// Words that the name must contain.
    pub search: String,
    /// Only the entries directly below this distinguished name.
    pub parent: Option<String>,
    /// The most entries to list: 100 by default, 1,000 at most.
    pub limit: Option<u16>,
}

/// A group, a unit or an account of a directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DirectoryEntry {
    /// `group`, `unit` or `account`.
    pub kind: DirectoryEntryKind,
    /// Its UUID, which stays the same when it is renamed or moved.
    pub id: String,
    /// Its distinguished name.
    pub dn: String,
    /// Its own name.
    pub name: String,
    /// Where it is, from the top: `corp.example.org/Staff/Sales`.
    pub path: String,
    /// Its description. Empty if there is none.
    pub description: String,
}
