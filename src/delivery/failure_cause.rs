//! Finds the cause when a provider does not accept a message. The cause alone decides what happens
//! next; see `failover`.

use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hyper::StatusCode;
use hyper::header::{HeaderMap, RETRY_AFTER};
use serde::{Deserialize, Serialize};
use watchword_base::clock;
use watchword_keys::KeyError;
use watchword_keys::tls::{CertificateProblem, TrustError};

/// The cause of a refusal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fault {
    /// The recipient or the message. The provider may accept the next one.
    Recipient,
    /// The same, but only for now: its server greylists, or its mailbox is full.
    Deferred,
    /// Our settings: the provider's account, password or address is wrong. It accepts nothing until
    /// an administrator corrects that.
    Ours,
    /// The provider, until somebody changes something: for example, there is no credit left.
    Theirs,
    /// The provider, for the moment. A retry can help.
    Moment {
        /// When to retry, in milliseconds, if the provider says so.
        after_ms: Option<u64>,
    },
}

/// Why a provider has not accepted a message or a call.
#[derive(Debug, thiserror::Error)]
pub enum ProviderError {
    /// It cannot be reached.
    #[error("cannot connect to the provider")]
    Connect(#[source] io::Error),
    /// It has refused, perhaps only for now.
    #[error("the provider rejected the request: {said}")]
    Refused {
        /// The cause.
        fault: Fault,
        /// Its reason.
        said: String,
        /// The setting that the answer points to, if it does.
        setting: Option<ProviderSetting>,
    },
    /// It has not answered clearly, and may have accepted the message.
    #[error("the provider did not respond: {0}")]
    Unknown(String),
    /// The app does not accept pushes any more.
    #[error("the app's push subscription has expired")]
    Gone,
    /// The request or the provider's settings make no sense.
    #[error("cannot send the request: {0}")]
    Malformed(String),
    /// This setting of the provider cannot work.
    #[error("{1}")]
    InvalidSetting(ProviderSetting, String),
    /// This node cannot open the provider's sealed password.
    #[error("cannot decrypt the provider password")]
    Key(#[source] KeyError),
    /// The certificates in its settings cannot be used.
    #[error("the provider's TLS settings are invalid")]
    Trust(#[source] TrustError),
}

/// What an administrator enters for a provider, or for its test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProviderSetting {
    /// The server's name or address.
    Host,
    /// The server's port.
    Port,
    /// Whether TLS begins at once, by STARTTLS, or not at all.
    Security,
    /// The certificates that are trusted.
    Fingerprints,
    /// The account that signs in.
    Account,
    /// Its password or client secret.
    Password,
    /// Whether it signs in with OAuth.
    OAuth,
    /// The sender of messages.
    Sender,
    /// The name with which a node greets a mail server.
    EhloName,
    /// The recipient of a test.
    Recipient,
}

impl ProviderSetting {
    /// Its name in the API.
    pub fn name(self) -> &'static str {
        match self {
            Self::Host => "host",
            Self::Port => "port",
            Self::Security => "security",
            Self::Fingerprints => "fingerprints",
            Self::Account => "account",
            Self::Password => "password",
            Self::OAuth => "oauth",
            Self::Sender => "sender",
            Self::EhloName => "ehlo_name",
            Self::Recipient => "recipient",
        }
    }
}

impl Fault {
    /// A retry can help. The provider has not said when.
    pub(super) const NOT_NOW: Self = Self::Moment { after_ms: None };

    /// Whether the provider may accept a message to somebody else.
    pub fn is_about_recipient(self) -> bool {
        matches!(self, Self::Recipient | Self::Deferred)
    }

    /// The cause of an HTTP answer that is no success (RFC 9110 section 15, RFC 6585 section 4). A
    /// recipient can cause some of them, such as 403 for a country that the provider does not
    /// serve. These must not count against the provider.
    pub(super) fn of_http(status: StatusCode, headers: &HeaderMap) -> Self {
        match status {
            StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => {
                Self::Moment { after_ms: retry_after(headers).map(clock::in_ms) }
            }
            StatusCode::UNAUTHORIZED | StatusCode::METHOD_NOT_ALLOWED => Self::Ours,
            StatusCode::PAYMENT_REQUIRED => Self::Theirs,
            status if status.is_server_error() => Self::NOT_NOW,
            _ => Self::Recipient,
        }
    }
}

impl ProviderError {
    /// A refusal that points to no setting.
    pub(super) fn refused(fault: Fault, said: String) -> Self {
        Self::Refused { fault, said, setting: None }
    }

    /// The setting that an administrator should check first.
    pub fn setting(&self) -> Option<ProviderSetting> {
        match self {
            Self::Connect(error) if CertificateProblem::behind(error).is_some() => {
                Some(ProviderSetting::Fingerprints)
            }
            Self::Connect(error) => Some(match error.kind() {
                // Something listens there, but speaks another protocol, or waits for TLS.
                io::ErrorKind::InvalidData | io::ErrorKind::TimedOut => ProviderSetting::Port,
                _ => ProviderSetting::Host,
            }),
            Self::Refused { setting: Some(setting), .. } | Self::InvalidSetting(setting, _) => {
                Some(*setting)
            }
            _ => self.fault().is_about_recipient().then_some(ProviderSetting::Recipient),
        }
    }

    /// The fingerprint of the server's certificate, if that is not trusted.
    pub fn untrusted_fingerprint(&self) -> Option<String> {
        let Self::Connect(error) = self else { return None };
        CertificateProblem::behind(error).map(|problem| problem.fingerprint().to_owned())
    }

    /// The cause.
    pub fn fault(&self) -> Fault {
        match self {
            Self::Connect(_) | Self::Unknown(_) => Fault::NOT_NOW,
            Self::Refused { fault, .. } => *fault,
            // The message is the cause: providers whose settings make no sense cannot be added.
            Self::Gone | Self::Malformed(_) => Fault::Recipient,
            Self::InvalidSetting(..) | Self::Key(_) | Self::Trust(_) => Fault::Ours,
        }
    }
}

/// Reads Retry-After: seconds, or a date (RFC 9110 section 10.2.3).
pub(super) fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let said = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = said.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let now: SystemTime = UNIX_EPOCH + Duration::from_secs(clock::now().seconds());
    Some(httpdate::parse_http_date(said).ok()?.duration_since(now).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn not_now_is_told_from_no() {
        let fault = |status: u16, after: &str| {
            let mut headers = HeaderMap::new();
            if !after.is_empty() {
                headers.insert(RETRY_AFTER, after.parse().expect("a value"));
            }
            Fault::of_http(StatusCode::from_u16(status).expect("a status"), &headers)
        };
        let after = |ms| Fault::Moment { after_ms: Some(ms) };
        for (status, said, expected) in [
            (429, "3", after(3_000)),
            (503, "", Fault::NOT_NOW),
            (503, "soon", Fault::NOT_NOW),
            // A date in the past.
            (503, "Sun, 06 Nov 1994 08:49:37 GMT", after(0)),
            (500, "", Fault::NOT_NOW),
            (401, "", Fault::Ours),
            (402, "", Fault::Theirs),
            (400, "3", Fault::Recipient),
            (403, "", Fault::Recipient),
        ] {
            assert_eq!(fault(status, said), expected, "{status} {said}");
        }
    }
}
