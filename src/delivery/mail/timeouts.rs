//! How long a mail server may take for its replies.

use std::time::Duration;

use serde::{Deserialize, Serialize};

const MINUTE: Duration = Duration::from_secs(60);

/// How long a mail can wait for its server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum MailTimeouts {
    /// An alert or a test must soon try the next server, or report.
    #[default]
    Short,
    /// As section 4.5.3.2 says. A client that gives up earlier sends mails twice.
    Rfc5321,
}

impl MailTimeouts {
    /// For the greeting, TLS and the login together. `configured` is enough to connect.
    pub(super) fn opening(self, configured: Duration) -> Duration {
        match self {
            Self::Short => configured,
            Self::Rfc5321 => configured + 5 * MINUTE,
        }
    }

    /// For MAIL, RCPT and DATA, each.
    pub(super) fn command(self) -> Duration {
        match self {
            Self::Short => MINUTE,
            Self::Rfc5321 => 5 * MINUTE,
        }
    }

    /// For the mail itself, which servers scan before they reply.
    pub(super) fn content(self) -> Duration {
        match self {
            Self::Short => MINUTE,
            Self::Rfc5321 => 10 * MINUTE,
        }
    }

    /// The longest that a mail can take once it has connected, with a try on an idle connection.
    pub(crate) fn total(self) -> Duration {
        self.opening(Duration::ZERO) + 6 * self.command() + self.content()
    }
}
