//! One connection to a mail server (RFC 5321), with STARTTLS (RFC 3207) and AUTH (RFC 4954).
//!
//! lettre's client cannot use our TLS configuration, and does not say which command a server has
//! refused. That decides whether one recipient is the cause, or all mail fails. `mail-send` 0.7 tries
//! the password again after "454 too many login attempts", and calls a closed connection a bad reply.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::BASE64;
use lettre::Address;
use rustls::ClientConfig;
use tokio::io::{AsyncWriteExt, BufReader};
use tokio::time::timeout;
use watchword_base::connect::Wire;
use watchword_base::error_chain::chain;
use zeroize::Zeroizing;

use super::MailTimeouts;
use super::reply::{Reply, Step};
use crate::connect::secure;
use crate::{Fault, ProviderError, ProviderSetting};

/// The code with which a server asks for the next step of AUTH.
const CHALLENGE: u16 = 334;
/// How long a server may take to answer QUIT.
const QUIT_TIMEOUT: Duration = Duration::from_millis(500);

/// A connection on which the server has answered the greeting.
pub(super) struct Session {
    wire: BufReader<Wire>,
    /// The extensions that the server offers, one on each line, in capitals.
    extensions: Vec<String>,
}

impl Session {
    /// Waits for the server's greeting, and greets it as `name`.
    pub(super) async fn open(wire: Wire, name: &str) -> Result<Self, ProviderError> {
        let mut session = Self { wire: BufReader::new(wire), extensions: Vec::new() };
        Reply::read(&mut session.wire)
            .await
            .map_err(ProviderError::Connect)?
            .accepted(Step::Opening)?;
        session.greet(name).await
    }

    async fn greet(mut self, name: &str) -> Result<Self, ProviderError> {
        let reply =
            self.ask(&format!("EHLO {name}")).await.and_then(|it| it.accepted(Step::Opening));
        let advised =
            |why: String| format!("{why} (in response to EHLO {name}); try a different EHLO name");
        let reply = reply.map_err(|error| match error {
            ProviderError::Refused { fault, said, .. } => {
                let setting = Some(ProviderSetting::EhloName);
                ProviderError::Refused { fault, said: advised(said), setting }
            }
            ProviderError::Connect(why) => {
                ProviderError::Connect(io::Error::other(advised(why.to_string())))
            }
            error => error,
        })?;
        self.extensions =
            reply.lines.iter().skip(1).map(|line| line.to_ascii_uppercase()).collect();
        Ok(self)
    }

    /// Goes on over TLS with `host`, and greets it again.
    pub(super) async fn start_tls(
        mut self,
        host: &Arc<str>,
        tls: &Arc<ClientConfig>,
        name: &str,
    ) -> Result<Self, ProviderError> {
        if !self.offers("STARTTLS") {
            return Err(unfit(
                ProviderSetting::Security,
                "the server does not support STARTTLS; check the port and encryption settings",
            ));
        }
        self.ask("STARTTLS").await?.accepted(Step::Opening)?;
        // This drops what was read beyond the reply: anybody on the path could have inserted it.
        let wire =
            secure(self.wire.into_inner(), host, tls).await.map_err(ProviderError::Connect)?;
        Self { wire: BufReader::new(wire), extensions: Vec::new() }.greet(name).await
    }

    /// Logs in by PLAIN (RFC 4616), or by LOGIN, which is all that Exchange offers.
    pub(super) async fn log_in(&mut self, user: &str, password: &str) -> Result<(), ProviderError> {
        let reply = if self.offers_mechanism("PLAIN") {
            self.ask_encoded("AUTH PLAIN ", &["\0", user, "\0", password]).await?
        } else if self.offers_mechanism("LOGIN") {
            let mut reply = self.ask("AUTH LOGIN").await?;
            for answer in [user, password] {
                if reply.code == CHALLENGE {
                    reply = self.ask_encoded("", &[answer]).await?;
                }
            }
            reply
        } else {
            return Err(unfit(
                ProviderSetting::Account,
                "the server does not offer password authentication; it may require TLS, OAuth \
                 or no authentication",
            ));
        };
        reply.accepted(Step::Opening).map(drop)
    }

    /// Logs in with an access token, by the mechanism XOAUTH2 of Google and Microsoft.
    pub(super) async fn present(&mut self, user: &str, token: &str) -> Result<(), ProviderError> {
        if !self.offers_mechanism("XOAUTH2") {
            return Err(unfit(
                ProviderSetting::OAuth,
                "the server does not offer OAuth authentication (XOAUTH2)",
            ));
        }
        let parts = ["user=", user, "\x01auth=Bearer ", token, "\x01\x01"];
        let mut reply = self.ask_encoded("AUTH XOAUTH2 ", &parts).await?;
        // Google refuses with a challenge, and gives the code after an empty answer.
        if reply.code == CHALLENGE {
            reply = self.ask("").await?;
        }
        reply.accepted(Step::Opening).map(drop)
    }

    /// Sends one mail, whose lines end with CR LF.
    pub(super) async fn send(
        &mut self,
        from: &Address,
        to: &Address,
        mail: &str,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        let mut parameters = String::new();
        if !from.user().is_ascii() || !to.user().is_ascii() {
            // Few servers know this extension (RFC 6531). They accept all other mails.
            if !self.offers("SMTPUTF8") {
                let fault = if from.user().is_ascii() { Fault::Recipient } else { Fault::Ours };
                let said = "the server does not support non-ASCII characters in email addresses (SMTPUTF8)";
                return Err(ProviderError::refused(fault, said.to_owned()));
            }
            parameters += " SMTPUTF8";
        }
        if !mail.is_ascii() && self.offers("8BITMIME") {
            parameters += " BODY=8BITMIME";
        }
        let limit = timeouts.command();
        let sender = format!("MAIL FROM:<{from}>{parameters}");
        self.ask_within(limit, &sender).await?.accepted(Step::Opening)?;
        self.ask_within(limit, &format!("RCPT TO:<{to}>")).await?.accepted(Step::Recipient)?;
        let reply = self.ask_within(limit, "DATA").await?;
        if reply.code != 354 {
            return Err(reply.refusal(Step::Content));
        }
        // A line with only a dot ends the mail, so a dot that begins a line is doubled.
        let content = format!("{}\r\n.", mail.replace("\n.", "\n.."));
        match self.ask_within(timeouts.content(), &content).await {
            Ok(reply) => reply.accepted(Step::Content).map(drop),
            // The server may have the whole mail.
            Err(ProviderError::Connect(error)) => Err(ProviderError::Unknown(chain(&error))),
            Err(error) => Err(error),
        }
    }

    /// Whether an idle connection still works. One that a firewall has dropped would hold a mail for minutes.
    pub(super) async fn responds_within(&mut self, limit: Duration) -> bool {
        self.ask_within(limit, "RSET").await.is_ok_and(|reply| reply.code == 250)
    }

    /// Ends the connection. What was sent counts, whatever happens now.
    pub(super) async fn quit(mut self) {
        drop(self.ask_within(QUIT_TIMEOUT, "QUIT").await);
    }

    fn offers(&self, extension: &str) -> bool {
        self.extensions.iter().any(|line| line.split(' ').next() == Some(extension))
    }

    fn offers_mechanism(&self, mechanism: &str) -> bool {
        let mut lists = self.extensions.iter().filter_map(|line| line.strip_prefix("AUTH"));
        lists.any(|list| list.split([' ', '=']).any(|one| one == mechanism))
    }

    /// Sends `command`, followed by `secret` in base64.
    async fn ask_encoded(
        &mut self,
        command: &str,
        secret: &[&str],
    ) -> Result<Reply, ProviderError> {
        let encoded = Zeroizing::new(BASE64.encode(Zeroizing::new(secret.concat()).as_bytes()));
        let mut reply = self.ask(&Zeroizing::new([command, encoded.as_str()].concat())).await?;
        // A server may repeat a line that it does not understand.
        for line in reply.lines.iter_mut().filter(|_| !encoded.is_empty()) {
            *line = line.replace(encoded.as_str(), "…");
        }
        Ok(reply)
    }

    async fn ask_within(&mut self, limit: Duration, line: &str) -> Result<Reply, ProviderError> {
        timeout(limit, self.ask(line)).await.unwrap_or_else(|_| {
            let reason = format!("no reply within {} seconds", limit.as_secs());
            Err(ProviderError::Connect(io::Error::new(io::ErrorKind::TimedOut, reason)))
        })
    }

    async fn ask(&mut self, line: &str) -> Result<Reply, ProviderError> {
        let line = Zeroizing::new([line, "\r\n"].concat());
        self.wire.write_all(line.as_bytes()).await.map_err(ProviderError::Connect)?;
        self.wire.flush().await.map_err(ProviderError::Connect)?;
        Reply::read(&mut self.wire).await.map_err(ProviderError::Connect)
    }
}

/// The error for a server that cannot do what its settings say.
fn unfit(setting: ProviderSetting, reason: &str) -> ProviderError {
    ProviderError::Refused { fault: Fault::Ours, said: reason.to_owned(), setting: Some(setting) }
}
