//! The replies of a mail server, and what a refusal means.

use std::io;

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};

use crate::{Fault, ProviderError, ProviderSetting};

/// The longest reply, in bytes.
const REPLY_BYTES_MAX: u64 = 16 * 1024;

/// One reply (RFC 5321 section 4.2).
pub struct Reply {
    pub(super) code: u16,
    /// Its lines, without the code.
    pub(super) lines: Vec<String>,
}

/// What a server replies to.
#[derive(Clone, Copy)]
pub enum Step {
    /// Anything before the recipient is named: the greeting, TLS, the account or the sender.
    Opening,
    /// The recipient.
    Recipient,
    /// The mail itself.
    Content,
}

impl Reply {
    /// Reads one reply, with all its lines.
    ///
    /// # Errors
    /// When the connection ends, or the reply is malformed or too long.
    pub async fn read(wire: &mut (impl AsyncBufRead + Unpin)) -> io::Result<Self> {
        let (mut limited, mut lines) = (wire.take(REPLY_BYTES_MAX), Vec::new());
        loop {
            let mut line = Vec::new();
            if limited.read_until(b'\n', &mut line).await? == 0 {
                return Err(io::Error::other("the server closed the connection"));
            }
            let line = String::from_utf8_lossy(&line);
            let code = line.get(..3).and_then(|code| code.parse().ok());
            let code = code.ok_or_else(|| {
                io::Error::new(
                    io::ErrorKind::InvalidData,
                    "the server did not respond with SMTP; check the port",
                )
            })?;
            lines.push(line.get(4..).unwrap_or_default().trim().to_owned());
            if line.get(3..4) != Some("-") {
                return Ok(Self { code, lines });
            }
        }
    }

    /// Returns the reply if it means success.
    ///
    /// # Errors
    /// The refusal, with its cause.
    pub fn accepted(self, step: Step) -> Result<Self, ProviderError> {
        if (200..300).contains(&self.code) { Ok(self) } else { Err(self.refusal(step)) }
    }

    /// Finds the cause (RFC 5321 section 4.2, RFC 3463 section 3).
    pub(super) fn refusal(&self, step: Step) -> ProviderError {
        let text = self.lines.join(" ");
        let status = text.split(' ').next().unwrap_or_default();
        let mut said = format!("{} {}", self.code, text.trim_end_matches('.'));
        if status == "5.7.30" {
            said += "; Microsoft 365 requires OAuth: configure the provider with a tenant ID";
        }
        // Postfix and Exim refuse the client, its greeting, the sender and relaying only when the
        // recipient is named.
        let is_about_us =
            ["5.7.", "5.5.", "5.1.7", "5.1.8"].iter().any(|it| status.starts_with(it))
                || matches!(self.code, 530 | 534 | 535 | 538)
                || text.to_ascii_lowercase().contains("relay not permitted");
        let fault = match (self.code, step) {
            // It takes no mail at all now, like a server that is down.
            (400..500, Step::Opening) => return ProviderError::Connect(io::Error::other(said)),
            (400..500, Step::Recipient | Step::Content) => Fault::NOT_NOW,
            (_, Step::Recipient) if !is_about_us => Fault::Recipient,
            (_, Step::Opening | Step::Recipient) => Fault::Ours,
            // Our mails are all alike. Exchange refuses a sender's address or quota here.
            (_, Step::Content) => Fault::Theirs,
        };
        let setting = match (self.code, status) {
            (_, "5.7.30") => Some(ProviderSetting::OAuth),
            (_, "5.1.7" | "5.1.8" | "5.7.60") => Some(ProviderSetting::Sender),
            (530, _) => Some(ProviderSetting::Account),
            (534 | 535, _) => Some(ProviderSetting::Password),
            _ => None,
        };
        ProviderError::Refused { fault, said, setting }
    }
}

#[cfg(test)]
mod tests {
    use futures::executor::block_on;
    use proptest::prelude::*;
    use proptest::test_runner::TestRunner;

    use super::*;

    #[test]
    fn no_reply_makes_the_reader_panic() {
        let almost = "([0-9]{2,3}[ ü-]?(5\\.7\\.30)?.{0,9}\r?\n){0,4}".prop_map(String::into_bytes);
        let inputs = prop_oneof![any::<Vec<u8>>(), almost];
        let done = TestRunner::deterministic().run(&inputs, |bytes| {
            let reply = block_on(Reply::read(&mut bytes.as_slice()));
            drop(reply.map(|reply| reply.refusal(Step::Recipient).redact()));
            Ok(())
        });
        done.expect("no panic");
    }

    #[test]
    fn a_reply_without_an_end_is_not_read_to_its_end() {
        for part in ["250-more\r\n", "250-"] {
            let endless = part.repeat(100_000);
            let mut rest = endless.as_bytes();
            assert!(block_on(Reply::read(&mut rest)).is_err() && !rest.is_empty(), "{part}");
        }
    }
}
