//! Why an LDAP server has not answered a request.

use std::sync::Arc;

use ldap3::LdapResult;

use super::connection::ConnectError;
use super::result_code::{self, ResultText};
use super::server::ENTRIES_MAX;
use crate::Condition;
use crate::failover::{Fault, HasFault};

/// Why a server has not answered.
#[derive(Debug, thiserror::Error)]
pub enum ServerError {
    /// There is no connection to it.
    #[error("cannot query {server}")]
    Connect {
        /// Which.
        server: String,
        /// Why.
        #[source]
        source: Box<ConnectError>,
    },
    /// It is probably down.
    #[error("{0} timed out")]
    Gone(String),
    /// It is up, but has not answered this request.
    #[error("{0} timed out on this request, but is responding to others")]
    Silent(String),
    /// The same, and it has the password.
    #[error("{0} timed out while verifying the password")]
    Unanswered(String),
    /// The connection has broken. The library says no more than that its relay has ended.
    #[error("{0} closed the connection")]
    Broken(String),
    /// It has failed in this way after it was sent the password, and may have counted that.
    #[error("{0} after the password was sent")]
    PasswordLost(Box<ServerError>),
    /// It lists too many entries.
    #[error("{0} returned more than {ENTRIES_MAX} entries; narrow the search scope")]
    Endless(String),
    /// It refuses the account that searches for users.
    #[error("{server} rejected the service account: {}", ResultText(.result))]
    Account {
        /// Which.
        server: String,
        /// What it says.
        result: Box<LdapResult>,
    },
    /// It has answered, but the answer does not help.
    #[error("{server} rejected the request: {}", ResultText(.result))]
    Unable {
        /// Which.
        server: String,
        /// What it says.
        result: Box<LdapResult>,
    },
    /// Another login has opened the shared connection, and failed.
    #[error(transparent)]
    Shared(Arc<ServerError>),
}

impl ServerError {
    /// What it says about the server. `None`: it may concern only this request.
    pub(crate) fn condition(&self) -> Option<Condition> {
        match self {
            Self::Connect { source, .. } => source.condition(),
            Self::Gone(_) | Self::Broken(_) => Some(Condition::Unreachable),
            Self::Silent(_) | Self::Unanswered(_) => Some(Condition::Busy),
            Self::Account { result, .. } | Self::Unable { result, .. }
                if result_code::is_outage(result) =>
            {
                Some(Condition::Busy)
            }
            Self::Account { .. } | Self::Unable { .. } if self.fault() == Fault::Lasting => {
                Some(Condition::Rejected)
            }
            Self::Account { .. } | Self::Unable { .. } | Self::Endless(_) => None,
            Self::PasswordLost(error) => error.condition(),
            Self::Shared(error) => error.condition(),
        }
    }

    /// Whether the server works, and has rejected the service account or the request.
    pub(crate) fn is_rejection(&self) -> bool {
        match self {
            Self::Account { result, .. } | Self::Unable { result, .. } => {
                !result_code::is_outage(result)
            }
            Self::Shared(error) => error.is_rejection(),
            Self::Connect { .. }
            | Self::Gone(_)
            | Self::Silent(_)
            | Self::Unanswered(_)
            | Self::Broken(_)
            | Self::PasswordLost(_)
            | Self::Endless(_) => false,
        }
    }
}

impl HasFault for ServerError {
    fn fault(&self) -> Fault {
        match self {
            Self::Connect { source, .. } => source.fault(),
            Self::Gone(_) | Self::Broken(_) => Fault::Passing,
            Self::Silent(_) => Fault::Silent,
            Self::Unanswered(_) => Fault::Unanswered,
            Self::Endless(_) => Fault::Request,
            Self::Account { .. } => Fault::Lasting,
            Self::Unable { result, .. } => result_code::fault(result),
            Self::PasswordLost(error) => error.fault(),
            Self::Shared(error) => error.fault(),
        }
    }

    fn has_lost_password(&self) -> bool {
        matches!(self, Self::PasswordLost(_))
    }
}
