//! Finds out what an administrator would otherwise have to type: a directory's servers, its product,
//! its base, and its groups and units.
//!
//! Everything here uses connections of its own, so it neither delays logins nor changes which server
//! they ask.

mod authority;
mod browse;
mod description;
mod survey;

pub use browse::{BrowsedEntry, EntryKind, EntrySearch};
pub use description::Description;
use ldap3::result::SearchResult;
use ldap3::{Ldap, Scope, SearchEntry};
pub use survey::{ServerCheck, ServerTrouble, Survey};
use watchword_keys::tls::TrustError;

use super::failure::ServerError;
use super::locator::DnsError;
use super::server::Server;
use crate::DirectoryError;

/// Why a directory cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    /// The saved settings cannot be used.
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    /// DNS names no server.
    #[error(transparent)]
    Dns(#[from] DnsError),
    /// The certificates to trust cannot be used.
    #[error(transparent)]
    Trust(#[from] TrustError),
    /// A server does not answer.
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The server refuses the account.
    #[error("{server} rejected the account {account}: {reason}")]
    Account {
        /// Which.
        server: String,
        /// The name in the bind.
        account: String,
        /// Why, and what to do.
        reason: String,
    },
    /// The server holds several trees, or shows none.
    #[error("cannot detect the base DN on {server}; specify the base DN{}", one_of(.bases))]
    NoBase {
        /// Which.
        server: String,
        /// The trees that it shows.
        bases: Vec<String>,
    },
    /// The base does not exist, or the account may not see it.
    #[error(
        "{reader} cannot read {base}; check the base DN, and use a service account that can \
         read the users in it"
    )]
    Unreadable {
        /// Who has tried.
        reader: String,
        /// The base.
        base: String,
    },
}

fn one_of(bases: &[String]) -> String {
    if bases.is_empty() { String::new() } else { format!(", one of: {}", bases.join("; ")) }
}

/// A connection to one server, for a few searches in a row.
struct SetupConnection<'a> {
    server: &'a Server,
    ldap: Ldap,
}

impl<'a> SetupConnection<'a> {
    async fn open(server: &'a Server, account: Option<(&str, &str)>) -> Result<Self, ServerError> {
        Ok(Self { server, ldap: server.connect_as(account).await? })
    }

    /// Returns up to `limit` entries. A base that does not exist has none.
    async fn search(
        &mut self,
        (base, scope): (&str, Scope),
        filter: &str,
        attributes: &[&str],
        limit: u16,
    ) -> Result<Vec<SearchEntry>, ServerError> {
        self.ldap.with_search_options(ldap3::SearchOptions::new().sizelimit(limit.into()));
        let search = self.ldap.search(base, scope, filter, attributes);
        let SearchResult(found, result) = self.server.answered(search).await?;
        match result.rc {
            // Success; a limit on the size (4, 11); the base is elsewhere (10), does not exist (32)
            // or is malformed (34).
            0 | 4 | 10 | 11 | 32 | 34 => {
                let found = found.into_iter().filter(|entry| !entry.is_ref());
                Ok(found.take(limit.into()).map(SearchEntry::construct).collect())
            }
            _ => Err(self.server.unable(result)),
        }
    }
}
