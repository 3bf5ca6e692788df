//! The requests that the front refuses itself. No login is decided, so there is no record. The
//! application gets the reason, and the log and a metric get the cause.

use std::net::IpAddr;

use crate::message::response::ResultCode;

/// Why the front refuses a request. The text is the diagnostic message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "each message says what its variant means")]
pub enum Refusal {
    #[error(
        "no LDAP application is configured for IP address {0}; an administrator can add one \
         with `watchword application add ldap`"
    )]
    UnknownClient(IpAddr),
    #[error("this node cannot process sign-ins right now; try again, or use another node")]
    NotReady,
    #[error("the directory is unreachable; try again, or use another node")]
    DirectoryUnreachable,
    #[error(
        "this application exceeded its rate limit for binds per second; to raise the limit, use \
     `watchword application edit --rate`"
    )]
    RateLimited,
    #[error("only LDAPv3 is supported")]
    Version,
    #[error("the name is not valid UTF-8")]
    InvalidName,
    #[error("a bind DN or username is required when a password is specified")]
    EmptyName,
    #[error("unauthenticated binds are not allowed; a password is required")]
    EmptyPassword,
    #[error("this application must use StartTLS or LDAPS before it sends a password")]
    TlsRequired,
    #[error("this bind mechanism does not support MFA; use a simple bind or SASL PLAIN")]
    Mechanism,
    #[error("the SASL PLAIN credentials are malformed")]
    MalformedPlain,
    #[error("proxied authorisation is not allowed because it would bypass MFA")]
    ProxiedAuthorization,
    #[error(
        "compare operations on passwords are not allowed because they would bypass MFA; use a bind"
    )]
    PasswordComparison,
    #[error("the filter in a control is malformed or nested too deeply")]
    MalformedControl,
    #[error("this extended operation is not supported")]
    ExtendedOperation,
    #[error("a successful bind is required to change a password")]
    UnboundPasswordChange,
    #[error(
        "this node has no certificate for StartTLS; specify one in the [ldap] section of its \
     configuration file"
    )]
    NoCertificate,
    #[error("StartTLS is not allowed when TLS is already established or requests are outstanding")]
    StartTlsSequence,
    #[error("a critical control is not supported")]
    CriticalControl,
    #[error("to search for other users, bind with one of this application's service accounts")]
    NotLookupAccount,
    #[error(
        "to list users, bind with one of this application's service accounts; or search for a \
         single user by uid or mail"
    )]
    Listing,
    #[error(
        "listing is turned off for this application; turn it on in Watchword, or search for a \
         single user by uid or mail"
    )]
    ListingOff,
    #[error("the filter has too many terms; split it into several searches")]
    FilterTooLarge,
    #[error("the paged results control or its cookie is malformed; start the search again")]
    MalformedPaging,
    #[error("multiple users match; search for a single user by uid")]
    SeveralUsers,
    #[error("users cannot be modified over LDAP")]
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
            Self::MalformedControl | Self::MalformedPaging => (ProtocolError, "malformed"),
            // RFC 4511 section 4.12.
            Self::ExtendedOperation => (ProtocolError, "unsupported"),
            Self::UnboundPasswordChange => (StrongerAuthRequired, "no_rights"),
            // RFC 4511 section 4.14.1, and RFC 4513 section 3.1.1.
            Self::NoCertificate => (ProtocolError, "start_tls"),
            Self::StartTlsSequence => (OperationsError, "start_tls"),
            Self::CriticalControl => (UnavailableCriticalExtension, "unsupported"),
            Self::NotLookupAccount => (InsufficientAccessRights, "no_rights"),
            Self::Listing | Self::ListingOff => (UnwillingToPerform, "listing"),
            Self::FilterTooLarge => (AdminLimitExceeded, "unsupported"),
            Self::SeveralUsers => (SizeLimitExceeded, "listing"),
            Self::ReadOnly => (UnwillingToPerform, "unsupported"),
        }
    }
}
