//! Delivery: sends SMS and mails, calls users, and wakes their apps, through the providers that
//! an administrator has added.
//!
//! Before anything is sent, the log records the providers to ask and the node that asks them. So no
//! other node sends it too. This crate does not send an SMS twice, nor call twice: it tries the
//! next provider only if the one before has certainly not accepted the message; see `failover`.
//! The same holds for a mail: the outbox decides whether to repeat one that may have arrived.
//!
//! The node asks a provider itself, or through a delivery host that can reach the internet; see
//! `relay`.

mod apns;
pub mod calendar;
mod connect;
mod failover;
mod failure_cause;
mod fcm;
mod http;
mod http_client;
mod last_provider;
pub mod letter;
mod mail;
mod message;
mod oauth;
mod proxy;
mod redact;
mod relay;
pub mod sip;
mod smpp;
mod sms_report;
mod speech;
#[cfg(test)]
mod tests;
mod url;
mod voice;
mod webhook;
mod webpush;

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

pub use connect::connect;
use failover::{Candidates, Carrier, Sender};
pub use failure_cause::{Fault, ProviderError, ProviderSetting};
pub use http::percent_encoded;
pub use http_client::{HttpClient, HttpConnector, HttpResponse};
use last_provider::LastProviders;
use mail::MailTimeouts;
pub use mail::is_address as is_mail_address;
pub use mail::reply::{Reply as SmtpReply, Step as SmtpStep};
use message::{AnyCarrier, Connectors, ProviderAccess};
pub use message::{Message, RichMail, Sms};
pub use proxy::{Proxy, ProxyError};
use relay::Hosts;
pub use relay::{PROTOCOL as RELAY_PROTOCOL, RelayConfig, RelayError, serve as relay};
pub use sip::g711::mu as in_mu_law;
pub use sip::{CallError, CallEvent};
pub use sms_report::{SmsEvent, SmsReport};
pub use speech::{Sound, twiml};
use tokio::sync::{Semaphore, mpsc};
use tokio_rustls::server::TlsStream;
pub use url::{HttpUrl, UrlError};
pub use voice::sign as sign_form;
use watchword_base::balancer::Connection;
use watchword_base::compiled_here;
use watchword_core::directory::Trust;
use watchword_core::id::ProviderId;
use watchword_core::provider::{Gateway, Provider, ProviderEntry, ProviderFields};
use watchword_core::state::State;
use watchword_core::user::device::Phone;
pub use webhook::{Alert, AlertStatus, Webhook, WebhookError};
pub use webpush::new_key as new_push_key;
pub use webpush::{Subscription, SubscriptionKeys};
use zeroize::Zeroizing;

use watchword_base::connect::{Dial, Wire, over_tcp};
use watchword_base::error_chain::chain;
use watchword_base::log_throttle;
use watchword_keys::tls;
use watchword_keys::{Keyring, Owner};

/// The port of SIP if none is given (RFC 3261 section 19.1.2).
pub const SIP_PORT: u16 = 5060;
/// How many apps are woken at the same time. Each one takes a connection.
const PUSHES_MAX: usize = 256;
/// How many events about SMS may wait.
const NEWS_MAX: usize = 1_024;
/// How long a server may take for each step of a post.
const POST_TIMEOUT: Duration = Duration::from_secs(10);

/// The error for a provider that cannot be asked, with the reason.
fn malformed(reason: &str) -> ProviderError {
    ProviderError::Malformed(reason.to_owned())
}

/// The error for a provider whose requests must be signed, if there is no key.
fn no_key() -> ProviderError {
    malformed("the provider has no signing key")
}

/// Why nothing was delivered.
#[derive(Debug, thiserror::Error)]
pub enum DeliveryError {
    /// No provider can send this.
    #[error("no provider is configured for this message type")]
    NoProvider,
    /// No provider has accepted it. The source is the failure of one of them.
    #[error("delivery through provider {provider:?} failed")]
    NotTaken {
        /// Its name.
        provider: Arc<str>,
        /// Why.
        #[source]
        source: Box<ProviderError>,
    },
}

/// The connections to all providers and delivery hosts. A node has one such object.
pub struct Deliveries {
    keys: Arc<Keyring>,
    known: Mutex<HashMap<ProviderId, (u64, Arc<Carrier>)>>,
    hosts: Arc<Hosts>,
    pushes: Semaphore,
    last_providers: LastProviders,
    connectors: Connectors,
    news: Mutex<Option<mpsc::Receiver<SmsReport>>>,
}

/// The result of a call that a provider has accepted.
pub enum CallOutcome {
    /// The user has answered.
    Answered(Call),
    /// The provider calls by itself, and asks the nodes what to say.
    Placed,
}

/// A call that the user has answered. End it with [`Call::finish`].
pub enum Call {
    /// This node speaks.
    Here(Box<sip::Call>),
    /// A delivery host speaks.
    There(relay::RemoteCall),
}

impl Call {
    /// Plays `sound` until the user presses a key, and returns the keys up to `#`.
    #[compiled_here]
    pub async fn ask(&mut self, sound: Sound, timeout: Duration) -> CallEvent {
        match self {
            Self::Here(call) => call.ask(sound, timeout).await,
            Self::There(call) => call.ask(sound, timeout).await,
        }
    }

    /// Plays `sound` to its end, and ends the call.
    #[compiled_here]
    pub async fn finish(self, sound: Sound) {
        match self {
            Self::Here(call) => call.finish(sound).await,
            Self::There(call) => call.finish(sound).await,
        }
    }
}

impl DeliveryError {
    /// Whether no provider could be reached. A provider that refuses does not count, even if it is
    /// only busy: some clients let users in who cannot be reached, and an attacker can keep a
    /// provider busy.
    pub fn is_unreachable(&self) -> bool {
        match self {
            Self::NoProvider => true,
            Self::NotTaken { source, .. } => matches!(**source, ProviderError::Connect(_)),
        }
    }

    /// Returns the failure that says more: this one, or that of the next provider.
    fn or(self, next: Self) -> Self {
        if self.is_unreachable() { next } else { self }
    }

    /// Whether the app does not accept pushes any more.
    pub fn is_gone(&self) -> bool {
        matches!(self, Self::NotTaken { source, .. } if matches!(**source, ProviderError::Gone))
    }
}

impl Deliveries {
    /// Creates an object without connections.
    pub fn new(keys: Arc<Keyring>) -> Self {
        Self::dialling(keys, over_tcp())
    }

    /// The same, but `dial` opens the connections.
    pub fn dialling(keys: Arc<Keyring>, dial: Dial) -> Self {
        let (incoming, news) = mpsc::channel(NEWS_MAX);
        Self {
            keys,
            known: Mutex::default(),
            hosts: Arc::default(),
            pushes: Semaphore::new(PUSHES_MAX),
            last_providers: LastProviders::default(),
            connectors: Connectors::new(dial, None, incoming),
            news: Mutex::new(Some(news)),
        }
    }

    /// The same, but all HTTP requests go through `proxy`, if there is one.
    #[must_use]
    pub fn with_proxy(mut self, proxy: Option<Proxy>) -> Self {
        self.connectors = Connectors::new(self.connectors.dial, proxy, self.connectors.news);
        self
    }

    /// Returns the queue of events about SMS. Only the first caller gets it.
    pub fn sms_reports(&self) -> Option<mpsc::Receiver<SmsReport>> {
        self.news.lock().unwrap_or_else(PoisonError::into_inner).take()
    }

    /// Ends the connections to providers that were removed.
    pub fn forget_all_but(&self, state: &State) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|id, _| state.provider(*id).is_some());
    }

    /// Why this provider, as it is set up now, has not taken the last message. `None`: it has, or this
    /// node has not asked it.
    pub fn failure_of(&self, (id, provider): &ProviderEntry) -> Option<String> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        known.get(id).filter(|(revision, _)| *revision == provider.revision)?.1.failure()
    }

    /// How long ago this node last asked the provider. `None`: it never has.
    pub fn idle_time_of(&self, id: ProviderId) -> Option<Duration> {
        let known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        Some(known.get(&id)?.1.idle_time())
    }

    /// Posts an alert to a webhook that is no provider.
    ///
    /// # Errors
    /// When the server does not take it.
    #[compiled_here]
    pub async fn post(&self, webhook: &Webhook, alert: &Alert) -> Result<(), ProviderError> {
        let advice = "add the webhook as a provider, with this fingerprint or the CA certificate";
        let http = self.webhook_client(advice)?;
        webhook.post(&http, &alert.plain()).await.map_err(ProviderError::redact)
    }

    /// Sends a heartbeat to an external monitor.
    ///
    /// # Errors
    /// When the server does not take it.
    #[compiled_here]
    pub async fn ping(&self, monitor: &Webhook) -> Result<(), ProviderError> {
        let http = self.webhook_client("add its CA certificate to the nodes' operating system")?;
        monitor.ping(&http).await.map_err(ProviderError::redact)
    }

    fn webhook_client(&self, advice: &'static str) -> Result<HttpClient, ProviderError> {
        let tls = tls::client(&Trust::System, None, advice).map_err(ProviderError::Trust)?;
        Ok(HttpClient::with_tls(&self.connectors.http, tls, POST_TIMEOUT))
    }

    /// A client for another server that `trust` accepts. `advice` ends the error for any other.
    ///
    /// # Errors
    /// When an authority's certificate is invalid.
    pub fn http_client(
        &self,
        trust: &Trust,
        advice: &'static str,
    ) -> Result<HttpClient, ProviderError> {
        let tls = tls::client(trust, None, advice).map_err(ProviderError::Trust)?;
        Ok(HttpClient::with_tls(&self.connectors.http, tls, POST_TIMEOUT))
    }

    /// Connects to a server, over TLS if that is given. The caller must limit the time.
    ///
    /// # Errors
    /// When the server does not answer, or its certificate is not accepted.
    #[compiled_here]
    pub async fn open(
        &self,
        host: &str,
        port: u16,
        tls: Option<rustls::ClientConfig>,
    ) -> std::io::Result<Wire> {
        connect(&self.connectors.dial, &host.into(), port, tls.map(Arc::new).as_ref()).await
    }

    /// Accepts a delivery host, and uses it until it disconnects. `is_known` says whether a
    /// provider names this SHA-256 digest of the host's key or certificate.
    ///
    /// # Errors
    /// When no provider names the host, or the connection fails.
    pub async fn attach(
        &self,
        host: TlsStream<Connection>,
        is_known: impl Fn(&[u8; 32]) -> bool,
    ) -> Result<(), RelayError> {
        self.hosts.attach(host, is_known, &self.connectors.news).await
    }

    /// Sends `message` through the first of `carriers` that accepts it. The login waits for
    /// `timeout`; with zero, each provider is asked once. `Some`: a provider may have accepted it;
    /// the text says why that is not certain.
    ///
    /// # Errors
    /// When no provider has accepted it.
    #[compiled_here]
    pub async fn send(
        &self,
        carriers: &[ProviderEntry],
        message: &Message,
        timeout: Duration,
    ) -> Result<Option<String>, DeliveryError> {
        let (mut carriers, message) = (carriers.to_vec(), &message.plain());
        if let Message::Text(text) = message {
            self.last_providers.put_last(&text.number, &mut carriers);
        }
        let (mut turns, mut failure) = self.turns(&carriers, timeout);
        while let Some(turn) = turns.next().await {
            let (provider, name) = (turn.provider, &turn.provider.fields.name);
            // Thousands of logins may start at the same time, so pushes wait for a free place.
            let permit = match message {
                Message::Push { .. } => self.pushes.acquire().await.ok(),
                Message::Text(_) | Message::Mail { .. } | Message::Alert(_) => None,
            };
            let sent = turn.carrier.send(name, message, MailTimeouts::Short).await;
            drop(permit);
            if let (Message::Text(text), Ok(()) | Err(ProviderError::Unknown(_))) = (message, &sent)
            {
                self.last_providers.note(&text.number, turn.id);
            }
            match sent {
                Ok(()) => return Ok(None),
                Err(error @ ProviderError::Unknown(_)) => {
                    let error = chain(&error);
                    tracing::warn!(provider = %name, error, "delivery outcome unknown");
                    return Ok(Some(error));
                }
                Err(source @ ProviderError::Gone) => return Err(not_taken(provider, source)),
                Err(source) => {
                    turns.again(turn, &source);
                    failure = failure.or(not_taken(provider, source));
                }
            }
        }
        Err(failure)
    }

    /// Gives `message` to one provider, once. Nobody waits for it, so a mail server gets all the time that
    /// RFC 5321 asks for.
    ///
    /// # Errors
    /// When the provider is not known to have accepted it.
    #[compiled_here]
    pub async fn send_queued(
        &self,
        provider: &ProviderEntry,
        message: &Message,
    ) -> Result<(), ProviderError> {
        let (id, provider) = provider;
        let carrier = self.carrier(*id, provider)?;
        carrier.send(&provider.fields.name, &message.plain(), MailTimeouts::Rfc5321).await
    }

    /// Notes that the latest SMS to `number` did not arrive. The next one goes to another provider
    /// first.
    pub fn note_lost_sms(&self, number: &Arc<str>) {
        self.last_providers.lose(number);
    }

    /// Calls `phone` through the first of `carriers` that connects the call, and waits until the
    /// user answers. Some providers call by themselves and ask `page` what to say; then this does
    /// not wait. `timeout` is as for [`Deliveries::send`].
    ///
    /// # Errors
    /// When nobody has answered.
    #[compiled_here]
    pub async fn call(
        &self,
        carriers: &[ProviderEntry],
        phone: &Phone,
        page: &str,
        timeout: Duration,
    ) -> Result<CallOutcome, CallError> {
        let (mut turns, mut failure) = self.turns(carriers, timeout);
        while let Some(turn) = turns.next().await {
            let (provider, name) = (turn.provider, &turn.provider.fields.name);
            match turn.carrier.call(name, phone, page).await {
                Ok(called) => return Ok(called),
                Err(CallError::Provider(source)) => {
                    let error = chain(&source);
                    tracing::warn!(provider = %name, error, "call failed");
                    let may_have_rung = matches!(source, ProviderError::Unknown(_));
                    if !may_have_rung {
                        turns.again(turn, &source);
                    }
                    failure = failure.or(not_taken(provider, source));
                    if may_have_rung {
                        break;
                    }
                }
                // The phone has rung, so no other provider may try.
                Err(error) => return Err(error),
            }
        }
        Err(failure.into())
    }

    /// Returns the providers to ask, and the error to return if there is none.
    fn turns<'a>(
        &self,
        carriers: &'a [ProviderEntry],
        timeout: Duration,
    ) -> (Candidates<'a>, DeliveryError) {
        let (mut usable, mut failure) = (Vec::new(), DeliveryError::NoProvider);
        for (id, provider) in carriers {
            match self.carrier(*id, provider) {
                Ok(carrier) => usable.push((*id, &**provider, carrier)),
                Err(source) => failure = failure.or(not_taken(provider, source)),
            }
        }
        (Candidates::new(usable.into_iter(), timeout), failure)
    }

    /// Connects to those of `carriers` that can report the SMS of users.
    #[compiled_here]
    pub async fn listen(&self, carriers: &[ProviderEntry]) {
        for (id, provider) in carriers {
            let listening = match self.carrier(*id, provider) {
                Ok(carrier) => match &carrier.asked {
                    Sender::Here(client) => client.listen().await,
                    Sender::There(host) => {
                        host.listen();
                        Ok(())
                    }
                },
                Err(error) => Err(error),
            };
            if let Err(error) = listening {
                log_throttle::once_a_second("listen", |suppressed| {
                    let (name, error) = (&provider.fields.name, chain(&error));
                    tracing::warn!(provider = %name, error, suppressed, "cannot receive SMS");
                });
            }
        }
    }

    /// Whether one of `carriers` has signed this form for `url`, with its password.
    pub fn is_signed(
        &self,
        carriers: &[ProviderEntry],
        url: &str,
        fields: &[(String, String)],
        signature: &str,
    ) -> bool {
        let by_http = |provider: &Provider| {
            matches!(
                provider.fields.gateway,
                Gateway::Voice { .. } | Gateway::Http { .. } | Gateway::HttpSaying { .. }
            )
        };
        carriers.iter().filter(|(_, provider)| by_http(provider)).any(|(id, provider)| {
            let account = self.access(*id, provider).ok().and_then(|access| access.account);
            account.is_some_and(|(_, password)| {
                !password.is_empty() && voice::is_signed(&password, url, fields, signature)
            })
        })
    }

    /// Returns the public key with which browsers check pushes: that of the first Web Push provider
    /// in `carriers`, if there is one.
    ///
    /// # Errors
    /// When the key cannot be used.
    pub fn push_key(&self, carriers: &[ProviderEntry]) -> Result<Option<String>, ProviderError> {
        let is_web_push = |one: &Provider| matches!(one.fields.gateway, Gateway::WebPush { .. });
        let carrier = carriers.iter().find(|(_, one)| is_web_push(one));
        let Some((id, provider)) = carrier else { return Ok(None) };
        let account = self.access(*id, provider)?.account;
        Ok(account.and_then(|account| webpush::public_key(&account)))
    }

    /// Collects everything that is needed to ask the provider.
    fn access(&self, id: ProviderId, provider: &Provider) -> Result<ProviderAccess, ProviderError> {
        let fields = &provider.fields;
        let account = match &fields.account {
            None => None,
            Some((name, password)) => {
                let password = self.keys.open(Owner::ProviderPassword(id), password);
                let password = password.map_err(ProviderError::Key)?;
                let password = Zeroizing::new(String::from_utf8_lossy(&password).into_owned());
                Some((name.clone(), password))
            }
        };
        // Delivery hosts of the first release do not know `HttpSaying`.
        let (gateway, taken) = match fields.gateway.clone() {
            Gateway::HttpSaying { url, body, trust, taken } => {
                (Gateway::Http { url, body, trust }, taken)
            }
            gateway => (gateway, Arc::default()),
        };
        let (oauth, account) = match fields.mail.oauth.clone() {
            Some(client) => (account.map(|account| (client, account)), None),
            None => (None, account),
        };
        Ok(ProviderAccess {
            oauth,
            ehlo_name: fields.mail.ehlo_name.clone(),
            id,
            revision: provider.revision,
            gateway,
            taken,
            account,
            sender: fields.sender.clone(),
            timeout_ms: fields.timeout_ms,
        })
    }

    /// Checks the settings of a provider without asking it.
    ///
    /// # Errors
    /// The setting that makes no sense.
    pub fn check(&self, id: ProviderId, fields: &ProviderFields) -> Result<(), ProviderError> {
        let provider = Provider { added: 0, revision: 0, fields: fields.clone() };
        if let (Gateway::WebPush { .. }, Some((contact, _))) = (&fields.gateway, &fields.account) {
            webpush::check_contact(contact)?;
        }
        AnyCarrier::new(&self.access(id, &provider)?, &self.connectors).map(drop)
    }

    /// Returns the client for this revision of the provider, a new one if necessary.
    fn carrier(&self, id: ProviderId, provider: &Provider) -> Result<Arc<Carrier>, ProviderError> {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((revision, carrier)) = known.get(&id)
            && *revision == provider.revision
        {
            return Ok(carrier.clone());
        }
        let access = self.access(id, provider)?;
        let timeout = access.timeout();
        let through = &provider.fields.through;
        let asked = match through.is_empty() {
            true => Sender::Here(AnyCarrier::new(&access, &self.connectors)?),
            false => Sender::There(self.hosts.remote(access, through.clone())),
        };
        let carrier = Arc::new(Carrier::new(asked, timeout));
        known.insert(id, (provider.revision, carrier.clone()));
        Ok(carrier)
    }
}

fn not_taken(provider: &Provider, source: ProviderError) -> DeliveryError {
    let provider = provider.fields.name.clone();
    DeliveryError::NotTaken { provider, source: Box::new(source) }
}
