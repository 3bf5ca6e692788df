//! Requests that are refused because no node could decide them.
//!
//! If every node were silent, the client would take all of them for dead, and nobody could log in.

use std::net::SocketAddr;

use metrics::counter;
use watchword_base::log_throttle;

use crate::metrics::RADIUS_REFUSED;

/// Why no node could decide a request, or send the decision.
#[derive(Clone, Copy, Debug)]
pub(super) enum RejectCause {
    /// The request is unsigned, and has neither a password nor anything in its place.
    NoUserPassword,
    /// A directory cannot be asked about this login, or its answer cannot be read.
    Undecidable,
    /// The reply does not fit into a packet.
    ReplyTooLong,
}

impl RejectCause {
    /// A stable name for metrics and logs; never changed once released.
    const fn name(self) -> &'static str {
        match self {
            Self::NoUserPassword => "no_user_password",
            Self::Undecidable => "undecidable",
            Self::ReplyTooLong => "reply_too_long",
        }
    }

    /// Counts the refusal, and logs it at most once a second.
    pub(super) fn report(self, source: SocketAddr) {
        let cause = self.name();
        counter!(RADIUS_REFUSED, "cause" => cause).increment(1);
        log_throttle::once_a_second(cause, |suppressed| {
            tracing::warn!(%source, cause, suppressed, "RADIUS request refused");
        });
    }
}
