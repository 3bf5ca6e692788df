//! Why a packet gets no reply. The cause is a label of the metric, and a word in the log.
//!
//! A client takes a silent node for dead. So a node is silent only if a packet cannot be trusted,
//! or if the node itself cannot decide. It answers whatever people type. See also
//! `reject_cause`.

use std::net::IpAddr;

use watchword_auth::{Misconfiguration, RecentError};
use watchword_base::balancer::HeaderFault;
use watchword_radius::packet::PacketError;

/// Why a packet gets no reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DropCause {
    /// It is no RADIUS packet.
    Malformed(PacketError),
    /// Its PROXY protocol header is missing, malformed, or not a load balancer's.
    ProxyHeader(HeaderFault),
    /// No client sends from this address.
    UnknownClient,
    /// Its client has other NAS-Identifiers.
    UnknownNasIdentifier,
    /// Several clients send from this address, and it could be from more than one of them.
    AmbiguousClient,
    /// It is an Accounting-Request, and its authenticator was not made with the client's secret.
    BadRequestAuthenticator,
    /// Its Message-Authenticator was not made with the client's secret.
    BadMessageAuthenticator,
    /// It has no Message-Authenticator, and must have one.
    NoMessageAuthenticator,
    /// It came through a proxy without a Message-Authenticator.
    ProxyStateUnsigned,
    /// It has been here before: this cluster has passed it to a RADIUS server, which has sent it
    /// back.
    ProxyLoop,
    /// This port does not serve packets with its code.
    UnsupportedCode,
    /// The client sends more than it may.
    RateLimited,
    /// Too many requests are under way, or the duplicate cache is full.
    Overload,
    /// The client asks whether this node can commit, and it cannot.
    NotReady,
    /// Its User-Password was hidden under another secret.
    SecretMismatch,
    /// The login could not be decided.
    Undecided,
    /// The node could not pass on its report about a session.
    NotForwarded,
    /// The reply would not fit into a packet.
    ReplyTooLong,
    /// Its EAP handshake has gone on without it.
    LateRound,
    /// A failover drill has silenced this node.
    Drill,
    /// An administrator has blocked its gateway.
    Blocked,
}

impl DropCause {
    /// A stable name for metrics and logs; never changed once released.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Malformed(error) => error.name(),
            Self::ProxyHeader(fault) => fault.name(),
            Self::UnknownClient => "unknown_client",
            Self::UnknownNasIdentifier => "unknown_nas_identifier",
            Self::AmbiguousClient => "ambiguous_client",
            Self::BadRequestAuthenticator => "bad_request_authenticator",
            Self::BadMessageAuthenticator => "bad_message_authenticator",
            Self::NoMessageAuthenticator => "no_message_authenticator",
            Self::ProxyStateUnsigned => "proxy_state_unsigned",
            Self::ProxyLoop => "goes_round",
            Self::UnsupportedCode => "unsupported_code",
            Self::RateLimited => "too_fast",
            Self::Overload => "overload",
            Self::NotReady => "not_ready",
            Self::SecretMismatch => "secret_mismatch",
            Self::Undecided => "undecided",
            Self::NotForwarded => "not_passed_on",
            Self::LateRound => "late_eap_round",
            Self::Drill => "drill",
            Self::Blocked => "gateway_blocked",
            Self::ReplyTooLong => "reply_too_long",
        }
    }
}

impl DropCause {
    /// What the console shows about the sender at this address, if an administrator can put it right.
    pub(crate) fn recent_error(self, from: IpAddr) -> Option<RecentError> {
        let from = from.to_canonical();
        match (self, self.misconfiguration()) {
            (Self::UnknownClient, _) => Some(RecentError::UnknownClient(from)),
            (Self::AmbiguousClient, _) => Some(RecentError::AmbiguousClient(from)),
            (_, Some(Misconfiguration::WrongSecret)) => Some(RecentError::WrongSecret(from)),
            (_, Some(Misconfiguration::Unsigned)) => Some(RecentError::Unsigned(from)),
            // A NAS-Identifier and a PROXY protocol header are recorded where they are read.
            (_, Some(Misconfiguration::Unmatched) | None) => None,
        }
    }

    /// What is wrong with the sender, if it is at an application's address.
    pub(crate) fn misconfiguration(self) -> Option<Misconfiguration> {
        match self {
            Self::BadRequestAuthenticator
            | Self::BadMessageAuthenticator
            | Self::SecretMismatch => Some(Misconfiguration::WrongSecret),
            Self::NoMessageAuthenticator | Self::ProxyStateUnsigned => {
                Some(Misconfiguration::Unsigned)
            }
            Self::UnknownNasIdentifier | Self::AmbiguousClient => Some(Misconfiguration::Unmatched),
            Self::Malformed(_)
            | Self::ProxyHeader(_)
            | Self::UnknownClient
            | Self::ProxyLoop
            | Self::UnsupportedCode
            | Self::RateLimited
            | Self::Overload
            | Self::NotReady
            | Self::Undecided
            | Self::NotForwarded
            | Self::LateRound
            | Self::Drill
            | Self::Blocked
            | Self::ReplyTooLong => None,
        }
    }

    /// Whether the packets that follow on the same connection cannot be trusted either (RFC 6613
    /// section 2.6.4).
    pub const fn ends_connection(self) -> bool {
        matches!(
            self,
            Self::Malformed(_)
                | Self::BadRequestAuthenticator
                | Self::BadMessageAuthenticator
                | Self::NoMessageAuthenticator
        )
    }
}

impl From<PacketError> for DropCause {
    fn from(error: PacketError) -> Self {
        Self::Malformed(error)
    }
}
