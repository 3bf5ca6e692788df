//! Mail over SMTP, with the library lettre.

use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use lettre::message::Mailbox;
use lettre::message::header::{ContentType, MIME_VERSION_1_0};
use lettre::transport::smtp::Error;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::{Address, AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor};
use watchword_core::directory::{Security, Trust};

use super::message::Account;
use super::{Fault, ProviderError};
use watchword_base::random;

/// Whether `text` is a mail address.
pub fn is_address(text: &str) -> bool {
    mailbox(text).is_some()
}

/// Reads a mail address. A domain such as `müller.example` gets its ASCII form (RFC 5890 section
/// 2.3.2.1), which every mail server accepts.
fn mailbox(text: &str) -> Option<Mailbox> {
    let Mailbox { name, email } = text.parse().ok()?;
    let domain = idna::domain_to_ascii(email.domain()).ok()?;
    Some(Mailbox::new(name, Address::new(email.user(), domain).ok()?))
}

/// A mail server.
pub(super) struct Server {
    pub(super) host: Arc<str>,
    pub(super) port: u16,
    pub(super) security: Security,
    pub(super) trust: Trust,
}

/// The client of one mail server.
pub(super) struct MailCarrier {
    transport: AsyncSmtpTransport<Tokio1Executor>,
    sender: Mailbox,
    timeout: Duration,
}

impl MailCarrier {
    /// Creates a client. Each mail has its own connection.
    pub(super) fn new(
        server: &Server,
        account: Option<Account>,
        sender: &str,
        timeout: Duration,
    ) -> Result<Self, ProviderError> {
        let malformed = |what: &str| ProviderError::Malformed(what.to_owned());
        let sender =
            mailbox(sender).ok_or_else(|| malformed("its sender is not a mail address"))?;
        let tls = match server.security {
            Security::None => Tls::None,
            Security::StartTls => Tls::Required(with_trust(server)?),
            Security::Tls => Tls::Wrapper(with_trust(server)?),
        };
        let mut transport = AsyncSmtpTransport::<Tokio1Executor>::builder_dangerous(&*server.host)
            .port(server.port)
            .tls(tls)
            .timeout(Some(timeout));
        if let Some((name, password)) = account {
            let password = password.as_str().to_owned();
            transport = transport.credentials(Credentials::new(name.to_string(), password));
        }
        Ok(Self { transport: transport.build(), sender, timeout })
    }

    /// Sends a mail.
    pub(super) async fn mail(
        &self,
        to: &str,
        subject: &str,
        text: &str,
    ) -> Result<(), ProviderError> {
        let none = || ProviderError::Malformed("the recipient is not a mail address".to_owned());
        let to = mailbox(to).ok_or_else(none)?;
        let is_plain = to.email.user().is_ascii();
        let message = message(&self.sender, to, subject, text)?;
        // lettre's own time-out covers only the connection.
        let sent = tokio::time::timeout(2 * self.timeout, self.transport.send(message)).await;
        match sent.map_err(|late| ProviderError::Connect(late.into()))? {
            Ok(_) => Ok(()),
            // This address needs SMTPUTF8 (RFC 6531), which few servers know. They accept all other
            // mails.
            Err(error) if error.is_client() && !is_plain => {
                let said =
                    "it does not accept non-ASCII letters before the @ (SMTPUTF8)".to_owned();
                Err(ProviderError::Refused { fault: Fault::Recipient, said })
            }
            Err(error) => Err(refused(error)),
        }
    }
}

/// Makes a mail with the headers that other servers expect. Many return or drop a mail without
/// Message-ID (RFC 5322 section 3.6.4) or MIME-Version (RFC 2045 section 4).
fn message(
    sender: &Mailbox,
    to: Mailbox,
    subject: &str,
    text: &str,
) -> Result<Message, ProviderError> {
    let malformed = |what: &str| ProviderError::Malformed(what.to_owned());
    let id: [u8; 16] = random::bytes().map_err(|error| malformed(&error.to_string()))?;
    Message::builder()
        .from(sender.clone())
        .to(to)
        .subject(subject)
        .message_id(Some(format!("<{}@{}>", HEXLOWER.encode(&id), sender.email.domain())))
        .header(MIME_VERSION_1_0)
        .header(ContentType::TEXT_PLAIN)
        .body(text.to_owned())
        .map_err(|_| malformed("cannot build the mail"))
}

/// Finds the cause when a server refuses a mail (RFC 5321 section 4.2, RFC 4954 section 6).
fn refused(error: Error) -> ProviderError {
    let fault = match error.status().map(u16::from) {
        // This may send the mail twice. That does no harm, but a missing mail may.
        None => return ProviderError::Connect(std::io::Error::other(error)),
        Some(530 | 534 | 535 | 538) => Fault::Ours,
        Some(400..500) => Fault::NOT_NOW,
        Some(_) => Fault::Recipient,
    };
    ProviderError::Refused { fault, said: error.to_string() }
}

fn with_trust(server: &Server) -> Result<TlsParameters, ProviderError> {
    let malformed = |what: &str| ProviderError::Malformed(what.to_owned());
    let mut parameters = TlsParameters::builder(server.host.to_string());
    match &server.trust {
        Trust::System => {}
        Trust::Authorities(authorities) => {
            parameters = parameters.certificate_store(CertificateStore::None);
            for authority in authorities.iter() {
                let certificate = Certificate::from_der(authority.to_vec());
                let certificate =
                    certificate.map_err(|_| malformed("a CA certificate is invalid"))?;
                parameters = parameters.add_root_certificate(certificate);
            }
        }
        Trust::Fingerprints(_) => {
            return Err(malformed("fingerprints are not supported for mail servers"));
        }
    }
    parameters.build_rustls().map_err(|_| malformed("TLS cannot be set up"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mail_has_all_headers_that_servers_look_for() {
        let address = |text| mailbox(text).expect("an address");
        let sender = address("Watchword <mfa@example.org>");
        let written = || {
            let to = address("jo@example.org");
            let mail = message(&sender, to, "A subject", "Grüße").expect("a mail");
            String::from_utf8(mail.formatted()).expect("text")
        };
        let mail = written();
        for header in
            ["From", "To", "Subject", "Date", "Message-ID", "MIME-Version", "Content-Type"]
        {
            let lines = mail.lines().filter(|line| line.starts_with(&format!("{header}: ")));
            assert_eq!(lines.count(), 1, "{header} in {mail}");
        }
        let id = |mail: &str| {
            mail.lines().find(|line| line.starts_with("Message-ID")).map(str::to_owned)
        };
        assert!(id(&mail).is_some_and(|id| id.ends_with("@example.org>")), "{mail}");
        assert_ne!(id(&mail), id(&written()));
    }

    #[test]
    fn a_domain_with_an_umlaut_is_written_as_every_server_takes_it() {
        for (typed, sent) in [
            ("jo@müller.example", Some("jo@xn--mller-kva.example")),
            ("Jo <jo@MÜLLER.example>", Some("Jo <jo@xn--mller-kva.example>")),
            ("jo@mail_1.example", Some("jo@mail_1.example")),
            ("jörg@example.org", Some("jörg@example.org")),
            ("jo@", None),
            ("jo@a..example", None),
        ] {
            assert_eq!(mailbox(typed).map(|it| it.to_string()).as_deref(), sent, "{typed}");
        }
    }
}
