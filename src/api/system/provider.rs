//! Providers of SMS, calls, pushes and mail, and recordings for calls.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_core::directory::Security;
pub use watchword_core::limits::PROVIDER_TIMEOUT_MS;
use watchword_core::provider::{Medium, WebhookFormat};
use watchword_core::recording::Prompt;

use crate::openapi::schema;
use crate::operation::operations;
use crate::wire::{Items, Json, NoContent};

operations! {
    tag: "Providers";
    service: Providers;

    /// List providers of SMS, calls, pushes and mail.
    ListProviders: GET "/providers" {
        audience: Needs(SeeProviders),
        answer: Items<ProviderView>,
    }

    /// Add or replace a provider.
    PutProvider: POST "/providers" {
        audience: Needs(EditProviders),
        influence: Everybody,
        body: Json<ProviderSpec>,
        answer: Json<ProviderView>,
    }

    /// Remove a provider.
    RemoveProvider: DELETE "/providers/{name}" {
        audience: Needs(EditProviders),
        influence: Everybody,
        path: { name: String },
        answer: NoContent,
    }

    /// Send an SMS, a call, a mail or an alert.
    TestProvider: POST "/providers/{name}/test" {
        audience: Needs(EditProviders),
        influence: Nobody,
        slow: true,
        path: { name: String },
        body: Json<ProviderTest>,
        answer: Json<ProviderReport>,
    }

    /// List recordings for calls.
    ListRecordings: GET "/recordings" {
        audience: Needs(SeeProviders),
        answer: Items<RecordingView>,
    }

    /// Add or replace a recording.
    PutRecording: POST "/recordings" {
        audience: Needs(EditProviders),
        influence: Everybody,
        body: Json<RecordingSpec>,
        answer: Json<RecordingView>,
    }

    /// Remove a recording.
    RemoveRecording: DELETE "/recordings/{language}/{prompt}" {
        audience: Needs(EditProviders),
        influence: Everybody,
        path: { language: String, prompt: String },
        answer: NoContent,
    }
}

/// A provider to add.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProviderSpec {
    /// Unique name.
    #[schemars(transform = schema::name)]
    pub name: String,
    /// Whether it may replace the provider that has this name.
    #[serde(default)]
    pub replace: bool,
    /// The sender or caller that users see.
    #[serde(default)]
    #[schemars(transform = schema::line)]
    pub sender: String,
    /// The name of the account.
    pub account: Option<String>,
    /// The password of that account.
    pub password: Option<String>,
    /// How long it may take to accept a text or a call, in milliseconds.
    #[schemars(range(min = *PROVIDER_TIMEOUT_MS.start(), max = *PROVIDER_TIMEOUT_MS.end()))]
    pub timeout_ms: Option<u64>,
    /// Certificates of the authorities to trust, in PEM; absent: those of the operating system.
    pub authorities: Option<Vec<String>>,
    /// SHA-256 digests of the certificates to trust, in hexadecimal.
    pub fingerprints: Option<Vec<String>>,
    /// SHA-256 digests of the certificates of the hosts that ask it for the nodes, in hexadecimal;
    /// none: each node asks it itself.
    #[serde(default)]
    pub through: Vec<String>,
    /// The emails or SMS segments that it allows a minute; 0 for no limit. Absent: its preset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_minute: Option<u32>,
    /// The same in 24 hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_day: Option<u32>,
    /// The protocol.
    pub gateway: GatewaySpec,
}

/// The protocol of a provider, with its parameters.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub enum GatewaySpec {
    /// SMPP 3.4.
    Smpp {
        /// `HOST[:PORT]`.
        address: String,
        /// Whether the connection uses TLS.
        tls: bool,
    },
    /// HTTP.
    Http {
        /// The address, with placeholders.
        url: String,
        /// Fields of a form, with placeholders.
        form: Option<String>,
        /// A JSON text, with placeholders.
        json: Option<String>,
        /// Texts that show success: the provider has accepted a text if its answer contains one of
        /// them. None: any answer that cannot be a refusal counts.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        taken: Vec<String>,
    },
    /// SIP.
    Sip {
        /// `HOST[:PORT]`.
        address: String,
        /// Whether a node must register there before it can make calls.
        registers: bool,
    },
    /// Calls by HTTP, as Twilio offers them.
    Voice {
        /// The address at which nodes ask for calls.
        url: String,
    },
    /// SMTP.
    Smtp {
        /// `HOST[:PORT]`.
        address: String,
        /// Whether the connection uses TLS, and from when on.
        #[schemars(with = "schema::Security")]
        security: Security,
        /// The name with which the nodes greet it; absent: the host's full name, else that of the
        /// setting `app.url`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        ehlo_name: Option<String>,
        /// Log in by OAuth 2.0 (XOAUTH2). The account is then the mailbox that sends.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        oauth: Option<OAuthSpec>,
    },
    /// Web Push. The account is an address for complaints, `mailto:` or `https:`. Watchword makes
    /// its key.
    WebPush {
        /// The push services that nodes may ask, each as scheme and host.
        services: Vec<String>,
    },
    /// Apple's push service. The account is a team there. Its password is the key that signs, in
    /// PEM.
    Apns {
        /// The address of the service.
        url: String,
        /// The app's bundle ID.
        topic: String,
        /// The service's id of the key.
        key_id: String,
    },
    /// Google's push service. The account is a service account there. Its password is the key that
    /// signs, in PEM.
    Fcm {
        /// The address that messages go to.
        url: String,
        /// The address that grants access tokens.
        tokens: String,
    },
    /// A webhook that gets alerts. It has no account.
    Webhook {
        /// Its URL, which may have `user:password@` before the host. It is kept as a secret.
        url: String,
        /// The form in which it gets alerts; absent: by the URL's host, else `json`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schemars(with = "Option<schema::WebhookFormat>")]
        format: Option<WebhookFormat>,
        /// The integration key, for PagerDuty.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        routing_key: Option<String>,
        /// Whether it also gets reminders, and a message when an alert is resolved.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        updates: bool,
    },
}

/// Where the access tokens for a mail server come from.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub enum OAuthSpec {
    /// Microsoft 365. The password is the client secret of an app registration.
    Microsoft {
        /// The id or domain of the tenant.
        tenant: String,
        /// The id of the app registration.
        client_id: String,
    },
    /// Google Workspace. The password is the key of a service account, in JSON, as Google hands it
    /// out.
    Google {},
    /// Any other server with the grant `client_credentials`. The password is the client secret.
    Other {
        /// The address that grants access tokens.
        token_url: String,
        /// The id of the client.
        client_id: String,
        /// What the tokens are for.
        scope: String,
    },
}

/// A provider as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ProviderView {
    /// Id.
    pub id: String,
    /// Name.
    pub name: String,
    /// `text`, `call`, `push`, `mail` or `alert`.
    #[schemars(with = "schema::Medium")]
    pub carries: Medium,
    /// `smpp`, `http`, `sip`, `voice`, `webpush`, `apns`, `fcm` or `smtp`; for a webhook, its format.
    pub protocol: String,
    /// Its address.
    pub address: String,
    /// The sender or caller that users see.
    pub sender: String,
    /// The name of the account.
    pub account: Option<String>,
    /// How long it may take to accept a text or a call, in milliseconds.
    pub timeout_ms: u64,
    /// Whether connections to it use TLS.
    pub tls: bool,
    /// Digests of the certificates of the hosts that ask it in place of the nodes.
    pub through: Vec<String>,
    /// The OAuth client by which the nodes log in at a mail server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub oauth_client: Option<String>,
    /// What only a mail server has.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mail: Option<MailServerView>,
    /// Whether a webhook also gets reminders, and a message when an alert is resolved.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub updates: bool,
    /// The limit for a minute that was set in place of its preset; 0 for none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_minute: Option<u32>,
    /// The same for 24 hours.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_day: Option<u32>,
}

/// How nodes ask a mail server, as it was added. It has no secret.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct MailServerView {
    /// Name or address, without brackets.
    pub host: String,
    /// TCP port.
    pub port: u16,
    /// Whether the connection uses TLS, and from when on.
    #[schemars(with = "schema::Security")]
    pub security: Security,
    /// The name with which the nodes greet it. Empty: each finds out its own.
    pub ehlo_name: String,
    /// Where its access tokens come from, if the nodes log in by OAuth.
    pub oauth: Option<OAuthSpec>,
    /// Certificates of the authorities to trust, in PEM.
    pub authorities: Vec<String>,
    /// SHA-256 digests of the certificates to trust, in hexadecimal.
    pub fingerprints: Vec<String>,
}

/// A phone to try a provider with.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProviderTest {
    /// Its number; an address for mail; empty for a webhook.
    pub number: String,
}

/// The result of a trial.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ProviderReport {
    /// Whether the provider has accepted the text, or somebody has answered the call.
    pub delivered: bool,
    /// What happened.
    pub detail: String,
    /// What to check after a failure: `host`, `port`, `security`, `fingerprints`, `account`,
    /// `password`, `oauth`, `sender`, `ehlo_name` or `recipient`. Absent if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
    /// The SHA-256 fingerprint of the server's certificate, if that is not trusted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fingerprint: Option<String>,
}

/// A recording to add, or to replace the earlier one.
#[derive(Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordingSpec {
    /// The prompt: `greeting`, `greeting_pin`, `again`, `approved`, `refused`, `confirm_fraud`,
    /// `fraud`, `new_pin`, `new_pin_again` or `unfit_pin`.
    #[schemars(extend("enum" = Prompt::ALL.map(Prompt::name)))]
    pub prompt: String,
    /// Its language, by two letters.
    #[schemars(regex(pattern = "^[a-z]{2}$"))]
    pub language: String,
    /// The WAV file in base64: 8,000 samples a second, 16 bits, one channel, twelve seconds at
    /// most.
    pub wav: String,
}

/// A recording as shown.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RecordingView {
    /// The prompt.
    pub prompt: String,
    /// Its language.
    pub language: String,
    /// How long it lasts, in milliseconds.
    pub milliseconds: usize,
}

/// The push services of the browsers on phones: those of Chrome, of Chrome's test versions, of
/// Firefox, Safari and Edge.
pub const PUSH_SERVICES: [&str; 5] = [
    "https://fcm.googleapis.com",
    "https://jmt17.google.com",
    "https://*.push.services.mozilla.com",
    "https://*.push.apple.com",
    "https://*.notify.windows.com",
];
