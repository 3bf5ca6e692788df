//! The requests that the front refuses itself. No login is decided, so there is no record. The
//! application gets the reason, and the log and a metric get the cause.

use std::net::IpAddr;

use crate::message::response::ResultCode;

/// Why the front refuses a request. The text is the diagnostic message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "each message says what its variant means")]
pub enum Refusal {
    #[error(
        "no LDAP application has the address {0}; an administrator can add one with `watchword application add ldap`"
    )]
    UnknownClient(IpAddr),
    #[error("this node cannot decide logins now; try again, or ask another node")]
    NotReady,
    #[error("the directory cannot be reached; try again, or ask another node")]
    DirectoryUnreachable,
    #[error("this application sends more binds per second than `application edit --rate` allows")]
    RateLimited,
    #[error("use version 3 of LDAP")]
    Version,
    #[error("the name is not valid UTF-8 text")]
    InvalidName,
    #[error("a bind with a password needs a name")]
    EmptyName,
    #[error("a bind with a name needs a password")]
    EmptyPassword,
    #[error("this application must use StartTLS or LDAPS before it sends a password")]
    TlsRequired,
    #[error("this kind of bind cannot have a second factor; use a simple bind, or SASL PLAIN")]
    Mechanism,
    #[error("the credentials of SASL PLAIN are malformed")]
    MalformedPlain,
    #[error("nobody may act as another user, because that user has shown no second factor")]
    ProxiedAuthorization,
    #[error("comparing a password would bypass the second factor; use a bind")]
    PasswordComparison,
    #[error("the filter in a control is malformed, or nested too deep")]
    MalformedControl,
    #[error("this extended operation is not supported")]
    ExtendedOperation,
    #[error("bind before you change a password")]
    UnboundPasswordChange,
    #[error("this node has no certificate for StartTLS; name one in [ldap] of its file")]
    NoCertificate,
    #[error("StartTLS needs a connection without TLS, and without requests under way")]
    StartTlsSequence,
    #[error("a critical control is not supported")]
    CriticalControl,
    #[error("bind as a lookup account of this application to find other users")]
    NotLookupAccount,
    #[error("users cannot be listed; search for one user by uid or mail")]
    Listing,
    #[error("several users match; search for one user by uid")]
    SeveralUsers,
    #[error("users cannot be changed over LDAP")]
    ReadOnly,
}

impl Refusal {
    /// The result code, and a stable name for metrics and logs.
    pub(crate) const fn code_and_cause(self) -> (ResultCode, &'static str) {
        use ResultCode::*;
        match self {
            Self::UnknownClient(_) => (InsufficientAccessRights, "unknown_client"),
            Self::NotReady => (Unavailable, "not_ready"),
            Self::DirectoryUnreachable => (Unavailable, "directory_unreachable"),
            Self::RateLimited => (Busy, "too_fast"),
            Self::Version => (ProtocolError, "version"),
            Self::InvalidName => (InvalidDnSyntax, "invalid_name"),
            Self::EmptyName => (InvalidCredentials, "invalid_name"),
            // RFC 4513 section 5.1.2.
            Self::EmptyPassword => (UnwillingToPerform, "empty_password"),
            Self::TlsRequired => (ConfidentialityRequired, "tls_required"),
            Self::Mechanism => (AuthMethodNotSupported, "mechanism"),
            Self::MalformedPlain => (InvalidCredentials, "malformed"),
            Self::ProxiedAuthorization => (AuthorizationDenied, "proxied_authorization"),
            Self::PasswordComparison => (UnwillingToPerform, "password_comparison"),
            Self::MalformedControl => (ProtocolError, "malformed"),
            // RFC 4511 section 4.12.
            Self::ExtendedOperation => (ProtocolError, "unsupported"),
            Self::UnboundPasswordChange => (StrongerAuthRequired, "no_rights"),
            // RFC 4511 section 4.14.1, and RFC 4513 section 3.1.1.
            Self::NoCertificate => (ProtocolError, "start_tls"),
            Self::StartTlsSequence => (OperationsError, "start_tls"),
            Self::CriticalControl => (UnavailableCriticalExtension, "unsupported"),
            Self::NotLookupAccount => (InsufficientAccessRights, "no_rights"),
            Self::Listing => (UnwillingToPerform, "listing"),
            Self::SeveralUsers => (SizeLimitExceeded, "listing"),
            Self::ReadOnly => (UnwillingToPerform, "unsupported"),
        }
    }
}
