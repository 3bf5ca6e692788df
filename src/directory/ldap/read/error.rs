//! Why the people of a directory cannot be read.

use std::sync::Arc;

use crate::DirectoryError;
use crate::ldap::ServerError;

/// Why a read is not complete.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The directory's settings cannot be used, or none of its servers answers.
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    /// A server has not answered, or refuses.
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The connection closed during a syncrepl search. The caller must not allow another one.
    #[error(
        "{0} closed the connection during a syncrepl search, so later syncs use modifyTimestamp; \
         check that the server is still running"
    )]
    SyncreplDisconnect(String),
    /// The directory only checks passwords.
    #[error(
        "directory {0:?} cannot list users; it must be an LDAP directory with a base DN and a \
         service account"
    )]
    NoSearch(Arc<str>),
    /// A filter does not parse.
    #[error(
        "{0:?} is not a valid LDAP filter; use a format such as (department=Sales) or \
         (&(l=Bonn)(mobile=*))"
    )]
    Filter(String),
    /// The preset is Active Directory's, but the server is something else.
    #[error("{0} is not a domain controller; choose a different preset for the sync source")]
    NoController(String),
    /// A global catalog has only a part of each entry, and mixes the users of all domains.
    #[error(
        "{0} is a global catalog, which lacks account expiry dates and most group memberships of \
         other domains; use port 389 or 636, and connect each domain as a separate directory"
    )]
    GlobalCatalog(String),
    /// A new domain controller does not have all entries yet.
    #[error("{0} has not completed its initial replication")]
    Unsynchronised(String),
    /// The base of a search does not exist.
    #[error(
        "{base} was not found on {server} or is not visible; check the directory's base DN and \
         service account"
    )]
    NoBase {
        /// Which server.
        server: String,
        /// The base.
        base: String,
    },
    /// The base of a search is on another server.
    #[error("{server} returned a referral to {url} for {base}; add that server as a directory")]
    Referral {
        /// Which server.
        server: String,
        /// The base.
        base: String,
        /// The other server.
        url: String,
    },
    /// The server has stopped in the middle of a list.
    #[error(
        "{0} reached its size limit, so no users were deprovisioned; raise the limit for the \
         service account (OpenLDAP: size.prtotal=unlimited)"
    )]
    SizeLimit(String),
    /// An answer breaks off, never ends, or makes no sense.
    #[error("{server} returned an incomplete list of {what}, so no users were deprovisioned")]
    Incomplete {
        /// Which server.
        server: String,
        /// What it should have listed.
        what: String,
    },
    /// The server shows no person at all.
    #[error(
        "{server} returned no users under {base}, so no users were deprovisioned; check the \
         server and the service account's permissions"
    )]
    Empty {
        /// Which server.
        server: String,
        /// The directory's base.
        base: String,
    },
    /// The group or container of a rule is missing.
    #[error(
        "{name}, used by sync rule {rule}, was deleted or created again on {server}, so no users \
         were deprovisioned; restore it, or select it again in the rule"
    )]
    RuleObject {
        /// Which server.
        server: String,
        /// The number of the rule, from 1.
        rule: usize,
        /// The name that the group or container had.
        name: Arc<str>,
    },
    /// The account sees a group, but may not read its members.
    #[error(
        "{server} does not show the members of {group}, so the sync stopped; grant the service \
         account read access to them"
    )]
    HiddenMembers {
        /// Which server.
        server: String,
        /// The group's distinguished name.
        group: String,
    },
    /// The members of a dynamic group cannot be searched for.
    #[error(
        "the memberURL {url:?} of {group} cannot be used, so the sync stopped; it needs the format \
         ldap:///BASE??sub?(FILTER) and a base DN that the service account can read"
    )]
    MemberUrl {
        /// The group's distinguished name.
        group: String,
        /// The URL.
        url: String,
    },
    /// The caller has asked for a step after the last one.
    #[error("the directory read has already finished")]
    Ended,
}

impl ReadError {
    /// Whether the directory refuses the account. Frequent retries would lock it.
    pub fn is_refused(&self) -> bool {
        matches!(self, Self::Server(ServerError::Account { result, .. })
            if result.rc == crate::ldap::result_code::code::INVALID_CREDENTIALS)
    }
}
