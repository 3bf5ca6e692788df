//! Providers: they send texts and mail, make calls, wake apps, and take alerts.
//!
//! The state has what a node needs to ask them. If several providers do the same, nodes try them in
//! the order in which they were added.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::directory::{Security, Trust};
use crate::id::ProviderId;
use crate::outbox::limits::SendingLimits;
use crate::sealed::Sealed;
use crate::state::State;
use crate::user::device::Contact;

/// One provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Provider {
    /// Log index of the entry that has added it.
    pub added: u64,
    /// Log index of the last change.
    pub revision: u64,
    /// What an administrator has set.
    pub fields: ProviderFields,
}

/// How nodes ask a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProviderFields {
    /// Unique name, for people.
    pub name: Arc<str>,
    /// The sender or caller that users see: a number, or a name if the provider accepts one.
    pub sender: Arc<str>,
    /// The name of the account, and its password, sealed for the provider's id.
    pub account: Option<(Arc<str>, Sealed)>,
    /// How long it may take to accept a text or a call, in milliseconds.
    pub timeout_ms: u64,
    /// The hosts that ask it for the nodes, by the SHA-256 digests of their certificates. Empty:
    /// each node asks it itself.
    pub through: Arc<[[u8; 32]]>,
    /// The protocol.
    pub gateway: Gateway,
    /// What only a mail server has.
    pub mail: MailOptions,
    /// Whether a webhook also gets reminders, and hears when an alert is resolved.
    pub gets_updates: bool,
    /// How much the outbox may send through it.
    pub limits: SendingLimits,
}

/// How nodes introduce themselves to a mail server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MailOptions {
    /// The name in the greeting. Empty: each host finds out its own.
    pub ehlo_name: Arc<str>,
    /// If this is set, the account is a mailbox, and its password is the secret of this client.
    pub oauth: Option<OAuth>,
}

/// A client of OAuth 2.0 that acts by itself, without a user's consent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OAuth {
    /// How it proves who it is.
    pub grant: OAuthGrant,
    /// The address that grants access tokens.
    pub token_url: Arc<str>,
    /// Its id; for a service account, its mail address.
    pub client_id: Arc<str>,
    /// What the tokens are for.
    pub scope: Arc<str>,
}

/// How a client gets access tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OAuthGrant {
    /// By its secret (RFC 6749 section 4.4), as at Microsoft.
    ClientSecret,
    /// By a signature of its key (RFC 7523), as at Google.
    ServiceAccount,
}

/// The protocol of a provider, with its parameters.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Gateway {
    /// SMPP 3.4, for texts.
    Smpp {
        /// Name or address, without brackets.
        host: Arc<str>,
        /// TCP port.
        port: u16,
        /// The certificates to trust; `None`: without TLS.
        trust: Option<Trust>,
    },
    /// HTTP, for texts.
    Http {
        /// The address, with [`PLACEHOLDERS`].
        url: Arc<str>,
        /// The body of the request.
        body: Body,
        /// The certificates to trust, for HTTPS.
        trust: Trust,
    },
    /// SIP (RFC 3261) and RTP, for calls.
    Sip {
        /// Name or address, without brackets.
        host: Arc<str>,
        /// UDP port.
        port: u16,
        /// Whether a node must register there (RFC 3261 section 10) before it can make calls.
        registers: bool,
    },
    /// Calls by HTTP, as Twilio offers them. The provider asks the nodes what to say, and signs
    /// these requests with the account's password.
    Voice {
        /// The address at which nodes ask for calls.
        url: Arc<str>,
        /// The certificates to trust.
        trust: Trust,
    },
    /// Web Push (RFC 8030), for apps. The account has an address at which a push service can
    /// complain, and the key that signs (RFC 8292).
    WebPush {
        /// The services that nodes may ask, each as a scheme and a host; `*.` stands for any name
        /// before the rest. Each app names its own service. Without this list, it could make the
        /// cluster send requests to any host.
        services: Arc<[Arc<str>]>,
        /// The certificates to trust.
        trust: Trust,
    },
    /// SMTP (RFC 5321), for mail.
    Smtp {
        /// Name or address, without brackets.
        host: Arc<str>,
        /// TCP port.
        port: u16,
        /// How the connection is protected.
        security: Security,
        /// The certificates to trust, if the connection is protected.
        trust: Trust,
    },
    /// Apple's push service, for a customer's own app. The account has the team there, and the key
    /// that signs.
    Apns {
        /// The address of the service.
        url: Arc<str>,
        /// The app's bundle ID.
        topic: Arc<str>,
        /// The service's id of the key.
        key_id: Arc<str>,
        /// The certificates to trust.
        trust: Trust,
    },
    /// Google's push service, for a customer's own app. The account is a service account there,
    /// with its key.
    Fcm {
        /// The address that messages go to.
        url: Arc<str>,
        /// The address that grants access tokens.
        tokens: Arc<str>,
        /// The certificates to trust.
        trust: Trust,
    },
    /// HTTP, for texts, with a rule that says which answers mean success.
    HttpSaying {
        /// The address, with [`PLACEHOLDERS`].
        url: Arc<str>,
        /// The body of the request.
        body: Body,
        /// The certificates to trust, for HTTPS.
        trust: Trust,
        /// The provider has taken a text if its answer contains one of these.
        taken: Arc<[Arc<str>]>,
    },
    /// A webhook, for alerts. Its URL is a secret, so that is the account's password.
    Webhook {
        /// The scheme, host and port of the URL.
        origin: Arc<str>,
        /// The form in which it gets alerts.
        format: WebhookFormat,
        /// The certificates to trust, for HTTPS.
        trust: Trust,
    },
}

/// The form in which a webhook gets alerts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum WebhookFormat {
    /// The alert's fields.
    Json,
    /// An Adaptive Card, for a workflow of Microsoft Teams.
    Teams,
    /// A message, for Slack and services with its interface.
    Slack,
    /// An event of PagerDuty's Events API v2.
    PagerDuty,
}

/// How a provider reaches users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Medium {
    /// SMS to phones.
    Text,
    /// Calls to phones.
    Call,
    /// Pushes to apps.
    Push,
    /// Mail.
    Mail,
    /// Alerts to a webhook.
    Alert,
}

impl From<Contact> for Medium {
    fn from(contact: Contact) -> Self {
        match contact {
            Contact::Text | Contact::Reply => Self::Text,
            Contact::Call => Self::Call,
        }
    }
}

/// The body of an HTTP request, with [`PLACEHOLDERS`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Body {
    /// No body: the request is a GET.
    None,
    /// Fields of a form, encoded as in an address.
    Form(Arc<str>),
    /// A JSON text.
    Json(Arc<str>),
}

/// Placeholders for the phone's number, the sender, the text, the account's name, its password,
/// the text's alphabet, the address that the provider asks if the text does not arrive, and the
/// seconds for which the text is of use.
/// Alphabets have numbers, as in Kannel: 0 is that of GSM, 2 is UCS-2.
pub const PLACEHOLDERS: [&str; 8] =
    ["{to}", "{from}", "{text}", "{account}", "{password}", "{coding}", "{lost}", "{validity}"];

impl Gateway {
    /// Returns how it reaches users.
    pub fn medium(&self) -> Medium {
        match self {
            Self::Smpp { .. } | Self::Http { .. } | Self::HttpSaying { .. } => Medium::Text,
            Self::Sip { .. } | Self::Voice { .. } => Medium::Call,
            Self::WebPush { .. } | Self::Apns { .. } | Self::Fcm { .. } => Medium::Push,
            Self::Smtp { .. } => Medium::Mail,
            Self::Webhook { .. } => Medium::Alert,
        }
    }

    /// Returns the name of its protocol.
    pub fn protocol(&self) -> &'static str {
        match self {
            Self::Smpp { .. } => "smpp",
            Self::Http { .. } | Self::HttpSaying { .. } => "http",
            Self::Sip { .. } => "sip",
            Self::Voice { .. } => "voice",
            Self::WebPush { .. } => "webpush",
            Self::Apns { .. } => "apns",
            Self::Fcm { .. } => "fcm",
            Self::Smtp { .. } => "smtp",
            Self::Webhook { format: WebhookFormat::Json, .. } => "json",
            Self::Webhook { format: WebhookFormat::Teams, .. } => "teams",
            Self::Webhook { format: WebhookFormat::Slack, .. } => "slack",
            Self::Webhook { format: WebhookFormat::PagerDuty, .. } => "pagerduty",
        }
    }
}

impl fmt::Display for Gateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (host, port) = match self {
            Self::Smpp { host, port, .. }
            | Self::Sip { host, port, .. }
            | Self::Smtp { host, port, .. } => (host, port),
            // The rest of the address may contain a key.
            Self::Http { url, .. } | Self::HttpSaying { url, .. } | Self::Voice { url, .. } => {
                return f.write_str(url.split('?').next().unwrap_or_default());
            }
            Self::Apns { url, .. } | Self::Fcm { url, .. } => return f.write_str(url),
            Self::Webhook { origin, .. } => return f.write_str(origin),
            Self::WebPush { services, .. } => return f.write_str(&services.join(", ")),
        };
        match host.contains(':') {
            true => write!(f, "[{host}]:{port}"),
            false => write!(f, "{host}:{port}"),
        }
    }
}

/// A provider and its id, as look-ups return it.
pub type ProviderEntry = (ProviderId, Arc<Provider>);

impl State {
    /// The provider with this id.
    pub fn provider(&self, id: ProviderId) -> Option<&Arc<Provider>> {
        self.providers.get(&id)
    }

    /// All providers, in the order in which they were added.
    pub fn providers(&self) -> Vec<ProviderEntry> {
        let all = self.providers.iter().map(|(&id, provider)| (id, provider.clone()));
        let mut all: Vec<_> = all.collect();
        all.sort_by_key(|(_, provider)| provider.added);
        all
    }

    /// Returns the providers that reach users by `medium`, in the order in which they were added.
    pub fn carriers(&self, medium: Medium) -> Vec<ProviderEntry> {
        let mut all = self.providers();
        all.retain(|(_, provider)| provider.fields.gateway.medium() == medium);
        all
    }
}
