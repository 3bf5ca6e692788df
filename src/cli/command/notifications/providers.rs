//! `provider …`: manages the providers of SMS, calls, pushes and mail.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use serde::Deserialize;
use watchword_api::{
    GatewaySpec, ListProviders, OAuthSpec, PUSH_SERVICES, ProviderSpec, ProviderTest, ProviderView,
    PutProvider, RemoveProvider, TestProvider,
};
use watchword_base::clock;
use watchword_core::directory::Security;
use watchword_core::provider::{Medium, WebhookFormat};

use crate::client::connection::Connection;
use crate::terminal::confirm::YesArgs;
use crate::terminal::input::{read_authorities, read_private_text, read_secret};
use crate::terminal::output::{FormatArgs, Listing, print_line, table};
use crate::terminal::value_parser::words;
use crate::{Done, Failure, ListArgs, NodeArgs};

#[derive(Subcommand)]
pub enum ProviderCommand {
    /// Add an SMS, voice, push or email provider, or a webhook for alerts
    #[command(subcommand)]
    Add(Box<AddProviderCommand>),
    /// List providers in failover order
    #[command(after_help = "Example:\n  watchword provider list --format json")]
    List(ListArgs),
    /// Send a test SMS, voice call, email or alert
    Test(TestProviderArgs),
    /// Remove a provider
    Remove(RemoveProviderArgs),
}

#[derive(Subcommand)]
pub enum AddProviderCommand {
    /// SMS over SMPP 3.4
    Smpp(AddSmppArgs),
    /// SMS through an HTTP API
    Http(AddHttpArgs),
    /// Voice calls over SIP
    Sip(AddSipArgs),
    /// Voice calls through a Twilio-compatible HTTP API
    Voice(AddVoiceArgs),
    /// Push notifications to the Watchword app (Web Push)
    Webpush(AddWebPushArgs),
    /// Push notifications to a custom iOS app (APNs)
    Apns(AddApnsArgs),
    /// Push notifications to a custom Android app (FCM)
    Fcm(AddFcmArgs),
    /// Email over SMTP
    Smtp(AddSmtpArgs),
    /// Alerts to Teams, Slack, PagerDuty or a generic webhook
    Webhook(AddWebhookArgs),
}

/// Where PagerDuty takes events, outside Europe.
const PAGERDUTY_URL: &str = "https://events.pagerduty.com/v2/enqueue";

/// What all providers have.
#[derive(Args)]
struct CommonArgs {
    /// Replace the existing provider with this name; omitted options are reset to their defaults
    #[arg(long)]
    replace: bool,
    /// Sender or caller ID shown to users: a phone number, or a name if the provider supports it
    #[arg(long, default_value = "")]
    sender: String,
    /// Account name or ID at the provider
    #[arg(long)]
    account: Option<String>,
    /// File containing the account password, readable only by its owner
    #[arg(long, value_name = "FILE", requires = "account")]
    password_file: Option<PathBuf>,
    /// Request timeout [default: 5s]
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    timeout: Option<Duration>,
    /// Route requests through this delivery host, identified by the SHA-256 key fingerprint in its
    /// log; may be repeated
    #[arg(long, value_name = "HEX")]
    through: Vec<String>,
    /// Emails or SMS segments that the provider allows a minute, or 0 for no limit [default: its preset]
    #[arg(long, value_name = "COUNT")]
    per_minute: Option<u32>,
    /// The same in 24 hours
    #[arg(long, value_name = "COUNT")]
    per_day: Option<u32>,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

/// Which certificates to trust.
#[derive(Args, Default)]
struct TrustArgs {
    /// CA certificate file for verifying the provider's certificate; may be repeated [default:
    /// system trust store]
    #[arg(long = "ca-file", value_name = "FILE", conflicts_with = "fingerprints")]
    authorities: Option<Vec<PathBuf>>,
    /// SHA-256 fingerprint of the provider's certificate or public key, instead of a CA; may be
    /// repeated
    #[arg(long = "fingerprint", value_name = "HEX")]
    fingerprints: Option<Vec<String>>,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
    watchword provider add smpp carrier --address smsc.example.net:2775 \\\n    \
    --sender Example --account mfa --password-file smpp.secret")]
pub struct AddSmppArgs {
    /// Unique name
    name: String,
    /// SMS centre (SMSC), as HOST or HOST:PORT [default port: 2775]
    #[arg(long, value_name = "HOST")]
    address: String,
    /// Use TLS
    #[arg(long)]
    tls: bool,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                        watchword provider add http twilio --like twilio --sender +15005550006 \\\n    \
                        --account AC0123 --password-file twilio.token\n  \
                        watchword provider add http kannel --like kannel --url \
                        http://sms.example.org:13013 \\\n    \
                        --account mfa --password-file kannel.secret\n  \
                        watchword provider add http other --url https://sms.example.org/send \\\n    \
                        --json '{\"to\":\"{to}\",\"body\":\"{text}\"}'\n\n\
                        {to}, {from}, {text}, {account} and {password} are placeholders. \
                        {coding} is 0 if the message uses only the GSM alphabet, and 2 \
                        otherwise. {lost} is the callback URL for failed delivery reports, and \
                        requires the app.url setting. {validity} is the number of seconds after which \
                        the provider should drop the message. If {password} is not used, the \
                        credentials are sent with HTTP Basic authentication. Anything entered \
                        directly in --url is visible to other administrators.")]
pub struct AddHttpArgs {
    /// Unique name
    name: String,
    /// Use the preset URL and fields for this provider
    #[arg(long, value_enum)]
    like: Option<Preset>,
    /// Request URL for sending an SMS
    #[arg(long, required_unless_present = "like")]
    url: Option<String>,
    /// Form-encoded request body
    #[arg(long, conflicts_with = "json")]
    form: Option<String>,
    /// JSON request body
    #[arg(long)]
    json: Option<String>,
    /// Response text that indicates success; may be repeated to accept any of several values
    /// [default: any non-error response]
    #[arg(long = "success-text", value_name = "TEXT")]
    taken: Vec<String>,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Preset {
    /// Twilio and compatible providers
    Twilio,
    /// Kannel gateway (sendsms service)
    Kannel,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword provider add sip pbx --address pbx.example.org --register \\\n    \
                        --account 4711 --password-file sip.secret\n\n\
                        The PBX must be able to reach the nodes over UDP, and must support \
                        G.711 and RFC 4733 DTMF.")]
pub struct AddSipArgs {
    /// Unique name
    name: String,
    /// PBX or SIP trunk, as HOST or HOST:PORT [default port: 5060]
    #[arg(long, value_name = "HOST")]
    address: String,
    /// Register with the PBX before each call
    #[arg(long)]
    register: bool,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword provider add voice twilio --sender +15005550006 \\\n    \
                        --account AC0123 --password-file twilio.token\n\n\
                        The provider places the calls and fetches the prompts from the nodes. \
                        This requires [https] in each node's configuration file, and the \
                        app.url setting must point to the nodes. The provider signs its \
                        requests with the account password.")]
pub struct AddVoiceArgs {
    /// Unique name
    name: String,
    /// Request URL for placing a call; {account} is replaced with the value of --account
    #[arg(long, default_value = "https://api.twilio.com/2010-04-01/Accounts/{account}/Calls.json")]
    url: String,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
    watchword provider add smtp mail --address mail.example.org \\\n    \
    --account mfa --password-file mail.secret --sender 'Watchword <mfa@example.org>'\n  \
    watchword provider add smtp m365 --address smtp.office365.com --sender mfa@example.org \\\n    \
    --account mfa@example.org --oauth-tenant example.org --oauth-client-id 0a1b2c3d \\\n    \
    --password-file client.secret")]
pub struct AddSmtpArgs {
    /// Unique name
    name: String,
    /// SMTP server, as HOST or HOST:PORT [default port: 587, or 465 with --security tls]
    #[arg(long, value_name = "HOST")]
    address: String,
    /// Connection security: STARTTLS, implicit TLS or none
    #[arg(long, value_name = "starttls|tls|none", default_value = "starttls", value_parser = words::<Security>(&["starttls", "tls", "none"]))]
    security: Security,
    /// EHLO hostname [default: the host's FQDN, or the hostname in app.url]
    #[arg(long, value_name = "NAME")]
    ehlo_name: Option<String>,
    #[command(flatten)]
    oauth: OAuthArgs,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    common: CommonArgs,
}

/// How to log in at a mail server by OAuth. The account is then the mailbox that sends.
#[derive(Args)]
struct OAuthArgs {
    /// OAuth client ID; --password-file must contain the client secret
    #[arg(long, value_name = "ID", requires_all = ["oauth_server", "password_file"])]
    oauth_client_id: Option<String>,
    /// Microsoft 365 tenant ID or domain
    #[arg(long, value_name = "TENANT", group = "oauth_server", requires = "oauth_client_id")]
    oauth_tenant: Option<String>,
    /// OAuth token endpoint, for other providers
    #[arg(long, value_name = "URL", group = "oauth_server", requires_all = ["oauth_client_id", "oauth_scope"])]
    oauth_token_url: Option<String>,
    /// OAuth scope
    #[arg(long, value_name = "SCOPE", requires = "oauth_token_url")]
    oauth_scope: Option<String>,
    /// Google service account key file (JSON) for OAuth, readable only by its owner
    #[arg(long, value_name = "FILE", requires = "account", conflicts_with_all = ["oauth_client_id", "password_file"])]
    service_account: Option<PathBuf>,
}

impl OAuthArgs {
    fn spec(self) -> Option<OAuthSpec> {
        let Some(client_id) = self.oauth_client_id else {
            return self.service_account.map(|_| OAuthSpec::Google {});
        };
        Some(match self.oauth_tenant {
            Some(tenant) => OAuthSpec::Microsoft { tenant, client_id },
            None => OAuthSpec::Other {
                token_url: self.oauth_token_url?,
                client_id,
                scope: self.oauth_scope?,
            },
        })
    }
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                  watchword provider add webpush browsers --contact mailto:mfa@example.org\n\n\
                  The nodes must be able to reach the push services, and phones must be able to \
                  reach the nodes ([https] in the configuration file). A push notification \
                  indicates only that a sign-in is pending. Enrolled phones continue to receive \
                  push notifications after --replace.")]
pub struct AddWebPushArgs {
    /// Unique name
    name: String,
    /// Contact for push service operators: mailto:ADDRESS or https://PAGE
    #[arg(long, value_name = "URL")]
    contact: String,
    /// Allowed push service; may be repeated [default: the Chrome, Firefox, Safari and Edge
    /// services]
    #[arg(long = "service", value_name = "https://HOST")]
    services: Option<Vec<String>>,
    #[command(flatten)]
    push: PushArgs,
}

#[derive(Args)]
#[command(after_help = "Examples:\n  \
                  watchword provider add webhook teams --url-file teams.url\n  \
                  watchword provider add webhook on-call --routing-key-file pagerduty.key\n\n\
                  Every webhook receives all alerts. The URL is stored encrypted and can \
                  include user:password@ before the hostname.")]
pub struct AddWebhookArgs {
    /// Unique name
    name: String,
    /// File containing the webhook URL, readable only by its owner
    #[arg(long, value_name = "FILE", required_unless_present_any = ["url", "routing_key_file"])]
    url_file: Option<PathBuf>,
    /// Webhook URL, if it contains no secret [default with a routing key: the PagerDuty endpoint]
    #[arg(long, conflicts_with = "url_file")]
    url: Option<String>,
    /// Payload format [default: detected from the hostname, otherwise json]
    #[arg(long, value_name = "teams|slack|pagerduty|json", value_parser = words::<WebhookFormat>(&["teams", "slack", "pagerduty", "json"]))]
    like: Option<WebhookFormat>,
    /// File containing the PagerDuty integration key, readable only by its owner
    #[arg(long, value_name = "FILE")]
    routing_key_file: Option<PathBuf>,
    /// Also send reminders, and a message when an alert is resolved (resolves PagerDuty incidents)
    #[arg(long)]
    updates: bool,
    #[command(flatten)]
    push: PushArgs,
}

/// What all push providers and webhooks have.
#[derive(Args)]
struct PushArgs {
    /// Replace the existing provider with this name; omitted options are reset to their defaults
    #[arg(long)]
    replace: bool,
    /// Route requests through this delivery host, identified by the SHA-256 key fingerprint in its
    /// log; may be repeated
    #[arg(long, value_name = "HEX")]
    through: Vec<String>,
    #[command(flatten)]
    trust: TrustArgs,
    #[command(flatten)]
    node: NodeArgs,
    #[command(flatten)]
    format: FormatArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword provider add apns iphones --topic org.example.mfa \\\n    \
                        --team A1B2C3D4E5 --key-id F6G7H8J9K0 --key-file \
                        AuthKey_F6G7H8J9K0.p8\n\n\
                        The app registers its device token with a node as the endpoint \
                        apns:TOKEN. Each push notification identifies the pending sign-in.")]
pub struct AddApnsArgs {
    /// Unique name
    name: String,
    /// App bundle ID
    #[arg(long, value_name = "ID")]
    topic: String,
    /// Apple Developer team ID
    #[arg(long, value_name = "ID")]
    team: String,
    /// APNs key ID
    #[arg(long, value_name = "ID")]
    key_id: String,
    /// APNs key file (.p8), readable only by its owner
    #[arg(long, value_name = "FILE")]
    key_file: PathBuf,
    /// APNs URL; for development builds, use `https://api.sandbox.push.apple.com`
    #[arg(long, default_value = "https://api.push.apple.com")]
    url: String,
    #[command(flatten)]
    push: PushArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  \
                        watchword provider add fcm androids --service-account mfa-12345.json\n\n\
                        The app sends its registration token to a node as the endpoint \
                        fcm:TOKEN. Each push notification identifies the pending sign-in.")]
pub struct AddFcmArgs {
    /// Unique name
    name: String,
    /// Google service account key file (JSON), readable only by its owner
    #[arg(long, value_name = "FILE")]
    service_account: PathBuf,
    /// FCM URL
    #[arg(long, default_value = "https://fcm.googleapis.com")]
    url: String,
    #[command(flatten)]
    push: PushArgs,
}

/// The fields of a service account's file that are needed.
#[derive(Deserialize)]
struct ServiceAccount {
    project_id: String,
    client_email: String,
    private_key: String,
    token_uri: String,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword provider test carrier '+49 170 1234567'")]
pub struct TestProviderArgs {
    /// Provider name
    name: String,
    /// Phone number with country code, or email address; omit for a webhook
    number: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Args)]
#[command(after_help = "Example:\n  watchword provider remove carrier")]
pub struct RemoveProviderArgs {
    /// Provider name
    name: String,
    #[command(flatten)]
    yes: YesArgs,
    #[command(flatten)]
    node: NodeArgs,
}

pub fn run(command: ProviderCommand) -> Done {
    match command {
        ProviderCommand::Add(command) => add_by(*command),
        ProviderCommand::List(args) => {
            let providers = args.node.call(ListProviders {})?;
            args.format.print(&providers, |providers| listing(providers))
        }
        ProviderCommand::Test(args) => {
            let body = ProviderTest { number: args.number.unwrap_or_default() };
            let report = args.node.call(TestProvider { name: args.name, body })?;
            match report.delivered {
                true => print_line(&report.detail),
                false => Err(Failure::new(report.detail)),
            }
        }
        ProviderCommand::Remove(args) => {
            let node = Connection::open(&args.node)?;
            args.yes.confirm(|| Ok(format!("Remove provider {}?", args.name)))?;
            node.call(RemoveProvider { name: args.name.clone() })?;
            print_line(&format!("provider {} removed", args.name))
        }
    }
}

fn add_by(command: AddProviderCommand) -> Done {
    match command {
        AddProviderCommand::Smpp(args) => {
            let AddSmppArgs { name, address, tls, trust, common } = args;
            add(name, GatewaySpec::Smpp { address, tls }, &trust, common)
        }
        AddProviderCommand::Http(args) => {
            if args.like.is_some() && args.common.password_file.is_none() {
                return Err(Failure::new("--like requires --account and --password-file"));
            }
            // The administrator's own form may name a messaging service instead.
            let is_preset = args.form.is_none() && args.json.is_none();
            if matches!(args.like, Some(Preset::Twilio))
                && is_preset
                && args.common.sender.is_empty()
            {
                return Err(Failure::new("Twilio requires a sender number or name; add --sender"));
            }
            let gateway = gateway(args.like, args.url, (args.form, args.json), args.taken);
            add(args.name, gateway, &args.trust, args.common)
        }
        AddProviderCommand::Sip(args) => {
            let AddSipArgs { name, address, register: registers, common } = args;
            add(name, GatewaySpec::Sip { address, registers }, &TrustArgs::default(), common)
        }
        AddProviderCommand::Voice(args) => {
            let AddVoiceArgs { name, url, trust, common } = args;
            if common.password_file.is_none() {
                return Err(Failure::new(
                    "credentials are required to verify the provider's requests; add --account \
                     and --password-file",
                ));
            }
            if common.sender.is_empty() {
                return Err(Failure::new("voice calls require a caller ID; add --sender"));
            }
            add(name, GatewaySpec::Voice { url }, &trust, common)
        }
        AddProviderCommand::Smtp(args) => {
            let AddSmtpArgs { name, address, security, ehlo_name, oauth, trust, common } = args;
            let key = oauth.service_account.as_deref().map(read_private_text).transpose()?;
            let gateway = GatewaySpec::Smtp { address, security, ehlo_name, oauth: oauth.spec() };
            let mut spec = spec(name, gateway, &trust, &common)?;
            spec.password = spec.password.or(key.map(|key| key.to_string()));
            put(spec, &common.node, &common.format)
        }
        AddProviderCommand::Webhook(args) => {
            let AddWebhookArgs { name, url_file, url, like, routing_key_file, updates, push } =
                args;
            let url = url_file.as_deref().map(read_secret).transpose()?.or(url);
            let url = url.unwrap_or_else(|| PAGERDUTY_URL.to_owned());
            let routing_key = routing_key_file.as_deref().map(read_secret).transpose()?;
            let format = like.or(routing_key.is_some().then_some(WebhookFormat::PagerDuty));
            add_push(
                name,
                GatewaySpec::Webhook { url, format, routing_key, updates },
                (None, None),
                push,
            )
        }
        AddProviderCommand::Webpush(args) => {
            let AddWebPushArgs { name, contact, services, push } = args;
            if !contact.starts_with("mailto:") && !contact.starts_with("https://") {
                let reason =
                    format!("invalid contact {contact:?}; use mailto:ADDRESS or https://PAGE");
                return Err(Failure::new(reason));
            }
            let services = services.unwrap_or_else(|| PUSH_SERVICES.map(str::to_owned).to_vec());
            add_push(name, GatewaySpec::WebPush { services }, (Some(contact), None), push)
        }
        AddProviderCommand::Apns(args) => {
            let AddApnsArgs { name, topic, team, key_id, key_file, url, push } = args;
            let key = read_private_text(&key_file)?;
            let gateway = GatewaySpec::Apns { url, topic, key_id };
            add_push(name, gateway, (Some(team), Some(key.to_string())), push)
        }
        AddProviderCommand::Fcm(args) => {
            let AddFcmArgs { name, service_account, url, push } = args;
            let text = read_private_text(&service_account)?;
            let account: ServiceAccount = serde_json::from_str(&text).map_err(|error| {
                let file = service_account.display();
                Failure::new(format!("{file} is not a valid service account key file: {error}"))
            })?;
            let ServiceAccount { project_id, client_email, private_key, token_uri } = account;
            let url =
                format!("{}/v1/projects/{project_id}/messages:send", url.trim_end_matches('/'));
            let gateway = GatewaySpec::Fcm { url, tokens: token_uri };
            add_push(name, gateway, (Some(client_email), Some(private_key)), push)
        }
    }
}

/// Builds the settings of an HTTP provider. Given options replace those of the preset.
fn gateway(
    like: Option<Preset>,
    url: Option<String>,
    (form, json): (Option<String>, Option<String>),
    taken: Vec<String>,
) -> GatewaySpec {
    let form = match (&json, like) {
        (None, Some(Preset::Twilio)) => {
            form.or_else(|| Some("To={to}&From={from}&Body={text}".to_owned()))
        }
        _ => form,
    };
    let url = match (like, url) {
        (Some(Preset::Kannel), url) => {
            let base = url.unwrap_or_else(|| "http://localhost:13013".to_owned());
            let base = base.trim_end_matches('/');
            // 18: report SMS that the phone or the message centre did not accept.
            let query = "username={account}&password={password}&from={from}&to={to}&text={text}&charset=UTF-8&coding={coding}\
                         &dlr-mask=18&dlr-url={lost}";
            format!("{base}/cgi-bin/sendsms?{query}")
        }
        (Some(Preset::Twilio), None) => {
            "https://api.twilio.com/2010-04-01/Accounts/{account}/Messages.json".to_owned()
        }
        (_, url) => url.unwrap_or_default(),
    };
    GatewaySpec::Http { url, form, json, taken }
}

fn add(name: String, gateway: GatewaySpec, trust: &TrustArgs, common: CommonArgs) -> Done {
    put(spec(name, gateway, trust, &common)?, &common.node, &common.format)
}

fn spec(
    name: String,
    gateway: GatewaySpec,
    trust: &TrustArgs,
    common: &CommonArgs,
) -> Result<ProviderSpec, Failure> {
    Ok(ProviderSpec {
        name,
        replace: common.replace,
        sender: common.sender.clone(),
        account: common.account.clone(),
        password: common.password_file.as_deref().map(read_secret).transpose()?,
        timeout_ms: common.timeout.map(clock::in_ms),
        authorities: trust.authorities.as_deref().map(read_authorities).transpose()?,
        fingerprints: trust.fingerprints.clone(),
        through: common.through.clone(),
        per_minute: common.per_minute,
        per_day: common.per_day,
        gateway,
    })
}

/// Adds a provider for pushes, with its account and key, or a webhook.
fn add_push(
    name: String,
    gateway: GatewaySpec,
    (account, password): (Option<String>, Option<String>),
    push: PushArgs,
) -> Done {
    let PushArgs { replace, through, trust, node, format } = push;
    let spec = ProviderSpec {
        name,
        replace,
        sender: String::new(),
        account,
        password,
        timeout_ms: None,
        authorities: trust.authorities.as_deref().map(read_authorities).transpose()?,
        fingerprints: trust.fingerprints,
        through,
        per_minute: None,
        per_day: None,
        gateway,
    };
    put(spec, &node, &format)
}

fn put(spec: ProviderSpec, node: &NodeArgs, format: &FormatArgs) -> Done {
    let provider = node.call(PutProvider { body: spec })?;
    format.print(&provider, |provider| listing(std::slice::from_ref(provider)))
}

fn medium_label(medium: Medium) -> &'static str {
    match medium {
        Medium::Text => "SMS",
        Medium::Call => "voice",
        Medium::Push => "push",
        Medium::Mail => "email",
        Medium::Alert => "webhook",
    }
}

fn listing(providers: &[ProviderView]) -> Listing {
    let mut table = table(&[
        "PROVIDER",
        "TYPE",
        "PROTOCOL",
        "ADDRESS",
        "SENDER",
        "ACCOUNT",
        "TIMEOUT",
        "DELIVERY HOSTS",
    ])
    .sparing(&["DELIVERY HOSTS", "TIMEOUT", "ACCOUNT", "SENDER"]);
    for provider in providers {
        table.add_row([
            provider.name.clone(),
            medium_label(provider.carries).to_owned(),
            format!("{}{}", provider.protocol, if provider.tls { " over TLS" } else { "" }),
            provider.address.clone(),
            provider.sender.clone(),
            provider.account.clone().unwrap_or_default(),
            format!("{} ms", provider.timeout_ms),
            // The first 8 digits are enough to tell the digests apart.
            provider.through.iter().map(|digest| &digest[..8]).collect::<Vec<_>>().join(", "),
        ]);
    }
    table
}
