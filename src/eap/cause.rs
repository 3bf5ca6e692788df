//! Why a conversation has failed, in words for the administrator.

/// Why a conversation has ended with an EAP-Failure. It never contains a secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Cause {
    /// The caller has refused the login.
    #[error("the sign-in was denied")]
    Refused,
    /// The named part of a message cannot be read.
    #[error("the device sent a malformed {0}")]
    Malformed(&'static str),
    /// A wrong identifier, or a message that does not belong at this point.
    #[error("the device sent {0} out of order")]
    OutOfOrder(&'static str),
    /// More bytes than were announced, or than we accept.
    #[error("the device sent a message or fragment that is too long")]
    TooLong,
    /// The conversation does not end.
    #[error("the device exceeded the maximum number of EAP round trips")]
    TooManyRounds,
    /// The device wants the named method, or uses it unasked.
    #[error("the device requested {0}, which this application does not allow")]
    NotOffered(String),
    /// The device has given two names for the user.
    #[error("the device changed the username during the sign-in")]
    NameChanged,
    /// The device has ended the handshake with the named alert.
    #[error("the device does not trust the server certificate (TLS alert {0})")]
    CertificateRefused(String),
    /// The device has answered the certificate with an empty packet, as Windows may do.
    #[error("the device aborted the TLS handshake; it may not trust the server certificate")]
    HandshakeBrokenOff,
    /// Any other failure of TLS.
    #[error("TLS failed: {0}")]
    Tls(String),
    /// The tunnel does not end at the device that knows the password.
    #[error("the device's cryptobinding is invalid; this may be a man-in-the-middle attack")]
    WrongBinding,
    /// The device has answered a success with a failure, or has given up.
    #[error("the device aborted the sign-in")]
    BrokenOff,
    /// The caller has a question, but the method or the device cannot carry it.
    #[error("the user must respond to a prompt, but the device cannot display prompts")]
    CannotAsk,
    /// The caller has accepted a login by MS-CHAPv2 without what the device needs.
    #[error("the directory accepted the password but did not return MS-CHAP2-Success or MPPE keys")]
    NoProof,
}
