//! Mail over SMTP. The library lettre builds the messages.

mod ehlo;
mod idle_pool;
pub(super) mod reply;
mod session;
#[cfg(test)]
mod tests;
mod timeouts;

use std::sync::Arc;
use std::time::Duration;

use data_encoding::{BASE64, HEXLOWER};
use lettre::message::header::{ContentType, HeaderName, HeaderValue, MIME_VERSION_1_0};
use lettre::message::{Attachment, Mailbox, MultiPart, SinglePart};
use lettre::{Address, Message};
use rustls::ClientConfig;
use tokio::time::timeout;
use watchword_base::connect::Dial;
use watchword_base::random;
use watchword_core::directory::{Security, Trust};
use watchword_keys::tls::tls_client;

use self::idle_pool::IdlePool;
use self::session::Session;
pub(crate) use self::timeouts::MailTimeouts;
use super::http_client::HttpClient;
use super::message::Connectors;
use super::message::{Account, ProviderAccess, RichMail};
use super::oauth::AccessTokens;
use super::{ProviderError, ProviderSetting, connect, malformed};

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
    dial: Dial,
    server: Server,
    tls: Arc<ClientConfig>,
    login: Login,
    sender: Mailbox,
    /// The name that was set for the greeting, or else this host's full name.
    ehlo_name: Option<String>,
    timeout: Duration,
    idle: IdlePool,
}

/// How the client proves who it is.
enum Login {
    None,
    Password(Account),
    /// As this mailbox.
    OAuth(Arc<str>, Box<AccessTokens>),
}

impl MailCarrier {
    /// Creates a client without connections.
    pub(super) fn new(
        connectors: &Connectors,
        server: Server,
        access: &ProviderAccess,
    ) -> Result<Self, ProviderError> {
        let sender = mailbox(&access.sender);
        let sender = sender.ok_or_else(|| {
            let reason = "the sender is not a valid email address".to_owned();
            ProviderError::InvalidSetting(ProviderSetting::Sender, reason)
        })?;
        let ehlo_name = match &*access.ehlo_name {
            "" => ehlo::host_name(),
            name if ehlo::is_valid(name) => Some(name.to_owned()),
            _ => {
                return Err(ProviderError::InvalidSetting(
                    ProviderSetting::EhloName,
                    "the EHLO name is not a valid domain name".to_owned(),
                ));
            }
        };
        let timeout = access.timeout();
        let login = match (access.oauth.clone(), access.account.clone()) {
            (Some((client, (user, secret))), _) => {
                let http = HttpClient::new(&connectors.http, &server.trust, timeout)?;
                let tokens = AccessTokens::new(http, client, secret, Some(user.clone()), timeout)?;
                Login::OAuth(user, Box::new(tokens))
            }
            (None, Some(account)) => Login::Password(account),
            (None, None) => Login::None,
        };
        let tls = Arc::new(tls_client(&server.trust).map_err(ProviderError::Trust)?);
        let dial = connectors.dial.clone();
        Ok(Self { dial, server, tls, login, sender, ehlo_name, timeout, idle: IdlePool::default() })
    }

    /// Sends a mail. A host without a full name greets with that in `app_url`, or else with the
    /// sender's domain.
    pub(super) async fn mail(
        &self,
        to: &str,
        subject: &str,
        body: (&str, Option<&RichMail>),
        app_url: &str,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        let to =
            mailbox(to).ok_or_else(|| malformed("the recipient is not a valid email address"))?;
        let mail = message(&self.sender, to.clone(), subject, body)?.formatted();
        let mail = String::from_utf8_lossy(&mail);
        let name = self.ehlo_name.clone().or_else(|| ehlo::name_in(app_url));
        let name = name.as_deref().unwrap_or(self.sender.email.domain());
        if let Some(mut session) = self.idle.take()
            && session.responds_within(self.timeout).await
        {
            match self.send_in(session, &to.email, &mail, timeouts).await {
                // The server may have closed it, or take no more mails on one connection.
                Err(ProviderError::Connect(_)) => {}
                sent => return sent,
            }
        }
        let opening = timeout(timeouts.opening(2 * self.timeout), self.open(name));
        let session = opening.await.unwrap_or_else(|_| Err(timed_out()))?;
        self.send_in(session, &to.email, &mail, timeouts).await
    }

    async fn send_in(
        &self,
        mut session: Session,
        to: &Address,
        mail: &str,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        let sent = session.send(&self.sender.email, to, mail, timeouts).await;
        if sent.is_ok() && timeouts == MailTimeouts::Rfc5321 {
            self.idle.keep(session);
        } else {
            session.quit().await;
        }
        sent
    }

    /// Connects, greets as `name`, and logs in.
    async fn open(&self, name: &str) -> Result<Session, ProviderError> {
        let Server { host, port, security, .. } = &self.server;
        let tls = (*security == Security::Tls).then_some(&self.tls);
        let wire = timeout(2 * self.timeout, connect(&self.dial, host, *port, tls)).await;
        let wire = wire.map_err(|_| timed_out())?.map_err(ProviderError::Connect)?;
        let mut session = Session::open(wire, name).await?;
        if *security == Security::StartTls {
            session = session.start_tls(host, &self.tls, name).await?;
        }
        match &self.login {
            Login::None => {}
            Login::Password((user, password)) => session.log_in(user, password).await?,
            Login::OAuth(user, tokens) => {
                let token = tokens.token().await?;
                if let Err(error) = session.present(user, &token).await {
                    // The next token may have a permission that was granted meanwhile.
                    tokens.forget().await;
                    return Err(error);
                }
            }
        }
        Ok(session)
    }
}

fn timed_out() -> ProviderError {
    let reason = "connection timed out; check the port, encryption and timeout settings";
    ProviderError::Connect(std::io::Error::new(std::io::ErrorKind::TimedOut, reason))
}

/// Makes a mail with the headers that other servers expect. Many return or drop a mail without
/// Message-ID (RFC 5322 section 3.6.4) or MIME-Version (RFC 2045 section 4).
fn message(
    sender: &Mailbox,
    to: Mailbox,
    subject: &str,
    (text, rich): (&str, Option<&RichMail>),
) -> Result<Message, ProviderError> {
    let id: [u8; 16] = random::bytes().map_err(|error| malformed(&error.to_string()))?;
    let name = sender.name.clone().or_else(|| rich.map(|rich| rich.sender_name.clone()));
    // No out-of-office reply quotes a link then (RFC 3834 section 5).
    let automatic = HeaderName::new_from_ascii_str("Auto-Submitted");
    let mail = Message::builder()
        .from(Mailbox::new(name, sender.email.clone()))
        .to(to)
        .subject(subject)
        .message_id(Some(format!("<{}@{}>", HEXLOWER.encode(&id), sender.email.domain())))
        .raw_header(HeaderValue::new(automatic, "auto-generated".to_owned()))
        .header(MIME_VERSION_1_0);
    let mail = match rich {
        Some(rich) => mail.multipart(alternatives(text, rich)?),
        None => mail.header(ContentType::TEXT_PLAIN).body(text.to_owned()),
    };
    mail.map_err(|_| malformed("cannot build the email"))
}

/// The text, and then the HTML with its logo. Mail programs show the last part that they understand.
fn alternatives(text: &str, rich: &RichMail) -> Result<MultiPart, ProviderError> {
    let parts = MultiPart::alternative().singlepart(SinglePart::plain(text.to_owned()));
    let html = SinglePart::html(rich.html.clone());
    let Some(logo) = &rich.logo else { return Ok(parts.singlepart(html)) };
    let logo = BASE64.decode(logo.as_bytes()).ok().zip(ContentType::parse("image/png").ok());
    let (bytes, kind) = logo.ok_or_else(|| malformed("cannot attach the logo"))?;
    let logo =
        Attachment::new_inline_with_name(RichMail::LOGO_ID.to_owned(), "logo.png".to_owned());
    Ok(parts.multipart(MultiPart::related().singlepart(html).singlepart(logo.body(bytes, kind))))
}
