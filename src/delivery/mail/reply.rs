//! The replies of a mail server, and what a refusal means.

use std::io;

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};

use crate::{Fault, ProviderError, ProviderSetting};

/// The longest reply, in bytes.
const REPLY_BYTES_MAX: u64 = 16 * 1024;
/// The server closes the connection, whatever it was asked.
const CLOSING: u16 = 421;
/// The sender or its account is refused (RFC 3463, RFC 4954, and Exchange Online).
const SENDER_STATUSES: [&str; 7] =
    ["5.1.7", "5.1.8", "5.2.252", "5.7.8", "5.7.30", "5.7.57", "5.7.60"];
/// Postfix says these only when the recipient is named. Exchange says the others after the mail.
const SENDER_PHRASES: [&str; 6] = [
    "sender address rejected",
    "client host rejected",
    "helo command rejected",
    "sendasdenied",
    "submission.exception:quotaexceeded",
    "send as this sender",
];
/// The sender has used up its day, or is blocked: at Gmail, and then at Exchange Online.
const QUOTA_STATUSES: [&str; 7] =
    ["5.4.5", "5.1.90", "5.7.232", "5.7.233", "5.7.705", "5.7.708", "5.7.750"];
const QUOTA_PHRASES: [&str; 3] = ["quota", "limit", "too many"];
/// With these, the quota or limit is that of the recipient's mailbox, or of one mail.
const MAILBOX_STATUSES: [&str; 5] = ["5.1.1", "5.2.1", "5.2.2", "5.2.3", "5.3.4"];
const MAILBOX_PHRASES: [&str; 4] = ["mailbox", "over quota", "size", "recipient address"];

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
        let fault = match (self.code, step) {
            // It takes no mail at all now, like a server that is down.
            (400..500, Step::Opening) | (CLOSING, _) => {
                return ProviderError::Connect(io::Error::other(said));
            }
            (400..500, Step::Recipient | Step::Content) => Fault::Deferred,
            _ => self.permanent_fault(step, status, &text),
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

    /// Once a recipient is named, a refusal concerns only that one, unless the reply shows otherwise. A relay
    /// may serve its own domains alone, and a filter may dislike one mail.
    fn permanent_fault(&self, step: Step, status: &str, text: &str) -> Fault {
        let words = text.split(' ').filter(|word| !word.contains('@'));
        let words = words.collect::<Vec<_>>().join(" ").to_ascii_lowercase();
        let says = |phrases: &[&str]| phrases.iter().any(|phrase| words.contains(phrase));
        let is_of_mailbox = MAILBOX_STATUSES.contains(&status) || says(&MAILBOX_PHRASES);
        if QUOTA_STATUSES.contains(&status) || (says(&QUOTA_PHRASES) && !is_of_mailbox) {
            return Fault::Theirs;
        }
        let is_about_sender = matches!(step, Step::Opening)
            || matches!(self.code, 530 | 534 | 535 | 538)
            || SENDER_STATUSES.contains(&status)
            || says(&SENDER_PHRASES);
        if is_about_sender { Fault::Ours } else { Fault::Recipient }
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
    fn refusal_names_the_recipient_the_moment_or_the_provider() {
        use Fault::{Deferred, Ours, Recipient, Theirs};
        let rcpt = Step::Recipient;
        let dot = Step::Content;
        for (step, text, expected) in [
            (rcpt, "550 5.7.54 SMTP; Unable to relay recipient in non-accepted domain", Recipient),
            (rcpt, "554 5.7.1 <jo@limit.example>: Relay access denied", Recipient),
            (rcpt, "550 relay not permitted", Recipient),
            (rcpt, "550 5.5.0 Requested action not taken: mailbox unavailable", Recipient),
            (rcpt, "552 5.2.2 The email account that you tried to reach is over quota", Recipient),
            (dot, "550 5.7.1 Message rejected by a transport rule", Recipient),
            (dot, "552 Message size exceeds fixed limit", Recipient),
            (rcpt, "450 4.2.0 Greylisted, try again later", Deferred),
            (rcpt, "454 4.7.1 Relay access denied", Deferred),
            (dot, "451 4.3.0 queue file write error", Deferred),
            (rcpt, "421 4.7.0 too many errors", Fault::NOT_NOW),
            (Step::Opening, "450 4.7.1 Error: too much mail", Fault::NOT_NOW),
            (rcpt, "554 5.7.1 <mfa@example.org>: Sender address rejected: Access denied", Ours),
            (rcpt, "530 5.7.0 Must issue a STARTTLS command first", Ours),
            (dot, "554 5.2.252 SendAsDenied", Ours),
            (
                dot,
                "554 5.2.2 mailbox full; STOREDRV.Submission.Exception:QuotaExceededException",
                Ours,
            ),
            (
                dot,
                "554 5.2.0 STOREDRV.Submission.Exception:SubmissionQuotaExceededException",
                Theirs,
            ),
            (dot, "550 5.4.5 Daily user sending limit exceeded", Theirs),
            (rcpt, "550 5.7.233 Your tenant has exceeded its daily recipients", Theirs),
            (rcpt, "550 Sending quota exceeded", Theirs),
        ] {
            let line = format!("{text}\r\n");
            let reply = block_on(Reply::read(&mut line.as_bytes())).expect("a reply");
            assert_eq!(reply.refusal(step).fault(), expected, "{text}");
        }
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
