//! The messages to users, and one client type for all providers.

use std::sync::Arc;
use std::time::Duration;

use rusmpp::extra::encoding::gsm7bit::Gsm7BitUnpacked;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use watchword_core::id::ProviderId;
use watchword_core::provider::{Gateway, OAuth};
use watchword_core::user::device::Phone;
use zeroize::Zeroizing;

use super::http_client::{HttpClient, HttpConnector};
use super::mail::MailTimeouts;
use super::proxy::Proxy;
use super::redact::redact;
use super::sms_report::SmsReport;
use super::webhook::{Alert, Webhook};
use super::{
    Call, CallError, CallOutcome, ProviderError, Subscription, apns, fcm, http, mail, sip, smpp,
    voice, webpush,
};
use watchword_base::connect::Dial;
use watchword_base::output::{plain, plain_lines};

/// The name and password of an account at a provider.
pub(super) type Account = (Arc<str>, Zeroizing<String>);

/// A message to a user.
#[derive(Clone, Serialize, Deserialize)]
pub enum Message {
    /// An SMS.
    Text(Sms),
    /// A push to an app.
    Push {
        /// Where the app receives pushes.
        to: Subscription,
        /// The text for the app.
        text: String,
        /// For how many seconds the push is useful.
        seconds: u64,
    },
    /// A mail.
    Mail {
        /// The address.
        to: Arc<str>,
        /// The subject.
        subject: String,
        /// The text.
        text: String,
        /// The setting `app.url`. A host without a full name greets the mail server with this one.
        #[serde(default)]
        app_url: Arc<str>,
        /// The same in HTML. Delivery hosts of earlier releases send only the text.
        #[serde(default)]
        rich: Option<RichMail>,
    },
    /// An alert to a webhook.
    Alert(Alert),
}

impl Message {
    /// The number or address of the person who gets it.
    pub(super) fn recipient(&self) -> Option<&Arc<str>> {
        match self {
            Self::Text(Sms { number: to, .. }) | Self::Mail { to, .. } => Some(to),
            Self::Push { .. } | Self::Alert(_) => None,
        }
    }

    /// How often it counts against a provider's limits.
    pub fn units(&self) -> u32 {
        match self {
            Self::Text(text) => u32::try_from(text.segments()).unwrap_or(u32::MAX),
            Self::Mail { .. } | Self::Push { .. } | Self::Alert(_) => 1,
        }
    }

    /// The same message without control characters.
    pub(super) fn plain(&self) -> Self {
        let mut message = self.clone();
        match &mut message {
            Self::Text(Sms { text, .. }) => *text = Zeroizing::new(plain_lines(text).into_owned()),
            Self::Mail { subject, text, .. } => {
                *subject = plain(subject).into_owned();
                *text = plain_lines(text).into_owned();
            }
            Self::Alert(alert) => *alert = alert.plain(),
            // Only the app reads this text.
            Self::Push { .. } => {}
        }
        message
    }
}

/// What a letter has besides its text.
#[derive(Clone, Serialize, Deserialize)]
pub struct RichMail {
    /// The document.
    pub html: String,
    /// The PNG picture that it shows, in base64.
    pub logo: Option<String>,
    /// The name of the sender, unless the provider has one.
    pub sender_name: String,
}

impl RichMail {
    /// The Content-ID of the logo (RFC 2392).
    pub(super) const LOGO_ID: &str = "logo@watchword";
}

/// An SMS to a phone.
#[derive(Clone, Serialize, Deserialize)]
pub struct Sms {
    /// The phone's number in E.164 format.
    pub number: Arc<str>,
    /// The text.
    pub text: Zeroizing<String>,
    /// The URL that the provider can request if the text did not arrive. Empty: none.
    pub lost: String,
    /// The URL to which a provider that signs its requests can report what happened to the text.
    /// Empty: none.
    #[serde(default)]
    pub reports: String,
    /// For how many seconds it is of use. A provider that cannot deliver it by then drops it.
    #[serde(default)]
    pub valid_seconds: Option<u64>,
}

impl Sms {
    /// One without reports and without an end.
    pub fn new(number: Arc<str>, text: String) -> Self {
        Self {
            number,
            text: Zeroizing::new(text),
            lost: String::new(),
            reports: String::new(),
            valid_seconds: None,
        }
    }

    /// Into how many segments a provider splits it (3GPP TS 23.040 section 9.2.3.24.1).
    fn segments(&self) -> usize {
        let (length, whole, part) = match Gsm7BitUnpacked::new().encode_to_vec(&self.text) {
            Ok(septets) => (septets.len(), 160, 153),
            Err(_) => (self.text.encode_utf16().count(), 70, 67),
        };
        if length <= whole { 1 } else { length.div_ceil(part) }
    }
}

/// How clients open connections, and where they put events about SMS.
#[derive(Clone)]
pub(super) struct Connectors {
    pub(super) dial: Dial,
    pub(super) http: HttpConnector,
    pub(super) news: mpsc::Sender<SmsReport>,
}

impl Connectors {
    pub(super) fn new(dial: Dial, proxy: Option<Proxy>, news: mpsc::Sender<SmsReport>) -> Self {
        Self { http: HttpConnector::new(dial.clone(), proxy), dial, news }
    }
}

/// Everything that is needed to ask a provider, with its password in the clear.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct ProviderAccess {
    pub(super) id: ProviderId,
    pub(super) revision: u64,
    pub(super) gateway: Gateway,
    pub(super) account: Option<Account>,
    pub(super) sender: Arc<str>,
    pub(super) timeout_ms: u64,
    /// If this is not empty, the provider has taken an SMS only if its answer contains one of
    /// these. Delivery hosts of the first release ignore the field.
    #[serde(default)]
    pub(super) taken: Arc<[Arc<str>]>,
    /// The name for greeting a mail server. Empty: the host finds one.
    #[serde(default)]
    pub(super) ehlo_name: Arc<str>,
    /// An OAuth client, with its mailbox and secret. These are not in `account`, because delivery
    /// hosts of earlier releases would send the secret to the mail server as a password.
    #[serde(default)]
    pub(super) oauth: Option<(OAuth, Account)>,
}

/// The client of one provider.
pub(super) enum AnyCarrier {
    Smpp(smpp::SmppCarrier),
    Http(http::HttpCarrier),
    Sip(sip::SipCarrier),
    Voice(voice::VoiceCarrier),
    WebPush(webpush::WebPushCarrier),
    Apns(apns::ApnsCarrier),
    Fcm(fcm::FcmCarrier),
    Smtp(mail::MailCarrier),
    Webhook(Webhook, HttpClient),
}

fn not_carried() -> ProviderError {
    ProviderError::Malformed("the provider does not support this message type".to_owned())
}

impl ProviderAccess {
    pub(super) fn timeout(&self) -> Duration {
        Duration::from_millis(self.timeout_ms)
    }
}

impl AnyCarrier {
    /// Creates a client without connections.
    pub(super) fn new(
        access: &ProviderAccess,
        connectors: &Connectors,
    ) -> Result<Self, ProviderError> {
        let ProviderAccess { gateway, account, sender, taken, .. } = access.clone();
        let timeout = access.timeout();
        Ok(match gateway {
            Gateway::Smpp { host, port, trust } => Self::Smpp(smpp::SmppCarrier::new(
                (host, port),
                trust.as_ref(),
                account,
                sender,
                timeout,
                connectors,
            )?),
            Gateway::Http { url, body, trust } | Gateway::HttpSaying { url, body, trust, .. } => {
                let exchange = HttpClient::new(&connectors.http, &trust, timeout)?;
                let request = (url, body);
                Self::Http(http::HttpCarrier::new(exchange, request, account, sender, taken)?)
            }
            Gateway::Sip { host, port, registers } => {
                Self::Sip(sip::SipCarrier::new((host, port), registers, account, sender, timeout))
            }
            Gateway::Voice { url, trust } => Self::Voice(voice::VoiceCarrier::new(
                &connectors.http,
                url,
                &trust,
                account,
                sender,
                timeout,
            )?),
            Gateway::WebPush { services, trust } => Self::WebPush(webpush::WebPushCarrier::new(
                &connectors.http,
                services,
                &trust,
                account,
                timeout,
            )?),
            Gateway::Apns { url, topic, key_id, trust } => {
                let app = apns::App { url, topic, key_id };
                Self::Apns(apns::ApnsCarrier::new(&connectors.http, app, &trust, account, timeout)?)
            }
            Gateway::Fcm { url, tokens, trust } => Self::Fcm(fcm::FcmCarrier::new(
                &connectors.http,
                (url, tokens),
                &trust,
                account,
                timeout,
            )?),
            Gateway::Smtp { host, port, security, trust } => {
                let server = mail::Server { host, port, security, trust };
                Self::Smtp(mail::MailCarrier::new(connectors, server, access)?)
            }
            Gateway::Webhook { format, trust, .. } => {
                let (_, secret) = account.unwrap_or_default();
                let webhook = Webhook::new(&secret, Some(format));
                let webhook =
                    webhook.map_err(|error| ProviderError::Malformed(error.to_string()))?;
                Self::Webhook(webhook, HttpClient::new(&connectors.http, &trust, timeout)?)
            }
        })
    }

    /// Sends a message. Errors get into the log, so this function and the following ones remove
    /// personal data from them.
    pub(super) async fn send(
        &self,
        message: &Message,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        self.try_send(message, timeouts).await.map_err(ProviderError::redact)
    }

    async fn try_send(
        &self,
        message: &Message,
        timeouts: MailTimeouts,
    ) -> Result<(), ProviderError> {
        match (self, message) {
            (Self::Smpp(client), Message::Text(text)) => client.text(text).await,
            (Self::Http(client), Message::Text(text)) => client.text(text).await,
            (Self::WebPush(client), Message::Push { to, text, seconds }) => {
                client.push(to, text.as_bytes(), Duration::from_secs(*seconds)).await
            }
            (Self::Apns(client), Message::Push { to, text, seconds }) => {
                let device = to.device("apns").ok_or_else(not_carried)?;
                client.push(device, text, Duration::from_secs(*seconds)).await
            }
            (Self::Fcm(client), Message::Push { to, text, seconds }) => {
                let device = to.device("fcm").ok_or_else(not_carried)?;
                client.push(device, text, Duration::from_secs(*seconds)).await
            }
            (Self::Smtp(client), Message::Mail { to, subject, text, app_url, rich }) => {
                client.mail(to, subject, (text, rich.as_ref()), app_url, timeouts).await
            }
            (Self::Webhook(webhook, http), Message::Alert(alert)) => {
                webhook.post(http, alert).await
            }
            _ => Err(not_carried()),
        }
    }

    /// Calls `phone`, and waits until the user answers. A provider that calls by itself gets the
    /// URL `page` instead, where a node says what to say.
    pub(super) async fn call(&self, phone: &Phone, page: &str) -> Result<CallOutcome, CallError> {
        self.try_call(phone, page).await.map_err(|error| match error {
            CallError::Provider(error) => CallError::Provider(error.redact()),
            error => error,
        })
    }

    async fn try_call(&self, phone: &Phone, page: &str) -> Result<CallOutcome, CallError> {
        match self {
            Self::Sip(client) => {
                let mut call = client.call(&phone.number).await?;
                call.dial(&phone.extension).await;
                Ok(CallOutcome::Answered(Call::Here(Box::new(call))))
            }
            Self::Voice(client) => match client.call(phone, page).await {
                Ok(()) => Ok(CallOutcome::Placed),
                Err(ProviderError::Unknown(reason)) => {
                    let reason = redact(&reason);
                    tracing::warn!(reason, "call outcome unknown");
                    Ok(CallOutcome::Placed)
                }
                Err(error) => Err(CallError::Provider(error)),
            },
            _ => {
                let reason = "the provider does not support voice calls".to_owned();
                Err(CallError::Provider(ProviderError::Malformed(reason)))
            }
        }
    }

    /// Connects to the provider, if it can report the SMS of users.
    pub(super) async fn listen(&self) -> Result<(), ProviderError> {
        match self {
            Self::Smpp(client) => client.listen().await.map_err(ProviderError::redact),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mail_has_one_line_for_a_subject_and_no_reversed_text() {
        let said = || "a\r\nb\u{202e}\x1b".to_owned();
        let mail = Message::Mail {
            to: "jo@example.org".into(),
            subject: said(),
            text: said(),
            app_url: "".into(),
            rich: None,
        };
        let Message::Mail { subject, text, .. } = mail.plain() else { panic!("a mail") };
        assert_eq!([subject, text], ["a  b", "a\nb"]);
    }
}
