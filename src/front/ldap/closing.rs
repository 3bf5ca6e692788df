//! Why a connection ends, and what the application and the log learn of it.

use std::io::{self, ErrorKind};
use std::net::IpAddr;

use metrics::counter;
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;

use crate::message::response::{self, ResultCode};
use crate::metrics::LDAP_CLOSED;

/// Why a connection ends.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Closing {
    #[error("the application disconnected")]
    Left,
    #[error("no LDAP application is configured for this IP address")]
    Stranger,
    #[error("this node is shutting down")]
    Stopping,
    #[error("this application was modified or removed by an administrator")]
    ClientChanged,
    #[error("the bound user lost access, or was signed out, blocked, disabled or deleted")]
    UserShutOut,
    #[error("too many connections")]
    TooMany,
    #[error("the TLS handshake failed")]
    Handshake(#[source] io::Error),
    #[error(
        "the application sent a TLS handshake to the unencrypted LDAP port; use StartTLS or the \
         LDAPS port"
    )]
    UnexpectedTls,
    #[error("the request is not valid LDAP, or its filter is nested too deeply")]
    Malformed,
    #[error("the request exceeds {0} bytes")]
    TooLong(usize),
    #[error("timed out waiting for the rest of the message")]
    Stalled,
    #[error("the application sent a request while a bind or StartTLS operation was in progress")]
    EarlyRequest,
    #[error("the directory closed the connection")]
    DirectoryClosed,
    #[error("the connection to the directory was lost during a request")]
    DirectoryFailed,
}

impl Closing {
    /// What a failed handshake means. A health check connects, and leaves without a word.
    pub(crate) fn of_handshake(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe => {
                Self::Left
            }
            _ => Self::Handshake(error),
        }
    }

    /// The Notice of Disconnection, if the application can still read one.
    pub(crate) fn notice(&self) -> Option<Vec<u8>> {
        let code = match self {
            Self::Left | Self::Stranger | Self::Handshake(_) | Self::UnexpectedTls => return None,
            // The application must see what it would see without the front. After a notice, libldap
            // reports `unavailable` instead of `server down`, the sign to connect again.
            Self::DirectoryClosed => return None,
            Self::Malformed | Self::TooLong(_) | Self::Stalled | Self::EarlyRequest => {
                ResultCode::ProtocolError
            }
            Self::TooMany => ResultCode::Busy,
            Self::Stopping | Self::ClientChanged | Self::UserShutOut | Self::DirectoryFailed => {
                ResultCode::Unavailable
            }
        };
        Some(response::notice_of_disconnection(code, &self.to_string()))
    }

    /// Counts it, and logs it if something is wrong. Outsiders can cause that, so it logs each
    /// cause at most once a second.
    pub(crate) fn report(&self, source: IpAddr) {
        let (cause, is_usual) = match self {
            Self::Left | Self::Stopping => return,
            Self::Stranger => ("unknown_client", true),
            Self::ClientChanged => ("client_changed", true),
            Self::UserShutOut => ("user_shut_out", true),
            // Directories close idle connections.
            Self::DirectoryClosed => ("directory_closed", true),
            Self::DirectoryFailed => ("directory_failed", false),
            Self::TooMany => ("too_many", false),
            Self::Handshake(_) | Self::UnexpectedTls => ("tls", false),
            Self::Malformed => ("malformed_request", false),
            Self::TooLong(_) => ("too_long", false),
            Self::Stalled => ("stalled", false),
            Self::EarlyRequest => ("early_request", false),
        };
        counter!(LDAP_CLOSED, "cause" => cause).increment(1);
        if is_usual {
            return tracing::debug!(%source, reason = %self, "LDAP connection closed");
        }
        log_throttle::once_a_second(cause, |suppressed| {
            tracing::warn!(%source, reason = chain(self), suppressed, "LDAP connection closed");
        });
    }
}
