//! Providers: they send texts and mail, make calls, wake apps, and take alerts.

pub mod definition;
mod mail;

use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use watchword_admin_kit::address::host_and_port;
use watchword_admin_kit::caller::read_modify_write::guarded;
use watchword_admin_kit::user::method::parse_id;
use watchword_admin_kit::{AdminError, Caller, Handler, Result, validation_hint};
use watchword_api::{
    self as api, GatewaySpec, PhoneSpec, ProviderReport, ProviderView, parse_phone,
};
use watchword_auth::test_call_url;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::command::{
    AddProvider, EditProvider, NoteMailTest, NoteTest, PutProvider, RecordVersion, RemoveProvider,
};
use watchword_core::directory::{Security, Trust};
use watchword_core::id::ProviderId;
use watchword_core::outbox::limits::SendingLimits;
use watchword_core::provider::{
    Body, Gateway, Medium, PLACEHOLDERS, Provider, ProviderEntry, ProviderFields,
};
use watchword_core::recording::Prompt;
use watchword_core::sealed::Sealed;
use watchword_core::state::State;
use watchword_core::user::device::{Contact, Phone};
use watchword_delivery::{
    Alert, CallError, CallEvent, CallOutcome, DeliveryError, HttpUrl, Message, ProviderError,
    SIP_PORT, Sms, Sound, Webhook, WebhookError, new_push_key,
};
use watchword_keys::Owner;
use watchword_keys::tls::{changed_trust, parse_digests};

use crate::Providers;

/// How long a provider may take to accept a text or a call, unless the administrator sets another
/// time.
const TIMEOUT_MS: u64 = 5_000;
/// The usual port. It counts if an address has none.
const SMPP_PORT: u16 = 2775;
/// The usual ports for mail from programs (RFC 6409), and for the same over TLS (RFC 8314).
const SMTP_PORTS: [u16; 2] = [587, 465];
/// The text of a trial.
const TRIAL: &str = "This is a test message from Watchword.";
/// How long to retry. A trial asks the provider only once, because the administrator wants to see
/// its answer.
const ONCE: Duration = Duration::ZERO;
/// How long the person on the phone may take to press a key in a trial.
const TRIAL_TIMEOUT: Duration = Duration::from_secs(6);

#[compiled_here]
impl Handler<api::PutProvider> for Providers {
    async fn handle(&self, caller: &Caller, op: api::PutProvider) -> Result<ProviderView> {
        let mut spec = op.body;
        let mail = mail::take_options(&mut spec)?;
        if let GatewaySpec::Webhook { url, routing_key, .. } = &spec.gateway {
            if spec.account.is_some() || spec.password.is_some() {
                let reason = "webhooks do not support a separate account; include the credentials in the URL \
                 as user:password@host";
                return Err(AdminError::invalid(reason));
            }
            spec.password = Some(webhook_secret(url, routing_key.as_deref()));
            spec.account = Some("webhook".to_owned());
        }
        let state = caller.state().await?;
        let name: Arc<str> = spec.name.trim().into();
        let old = state.providers().into_iter().find(|(_, old)| old.fields.name == name);
        let old = old.filter(|_| spec.replace);
        let id = old.as_ref().map_or_else(|| caller.draw().map(ProviderId), |(id, _)| Ok(*id))?;
        let is_web_push = matches!(spec.gateway, GatewaySpec::WebPush { .. });
        let account = match (spec.account, spec.password) {
            (None, None) => None,
            (Some(contact), None) if is_web_push => {
                let pushed = |old: &Provider| matches!(old.fields.gateway, Gateway::WebPush { .. });
                let old = old.as_ref().filter(|(_, old)| pushed(old));
                let held = old.and_then(|(_, old)| old.fields.account.as_ref());
                Some((contact.into(), push_key(caller, id, held.map(|(_, key)| key))?))
            }
            (Some(account), password) => {
                let password = password.unwrap_or_default();
                let sealed = caller.keys.seal(Owner::ProviderPassword(id), password.as_bytes())?;
                Some((account.into(), sealed))
            }
            (None, Some(_)) => {
                return Err(AdminError::field(
                    "account",
                    "an account is required when a password is set",
                ));
            }
        };
        let trust = changed_trust(
            &Trust::System,
            spec.authorities.as_deref(),
            spec.fingerprints.as_deref(),
        )?;
        let gets_updates = matches!(spec.gateway, GatewaySpec::Webhook { updates: true, .. });
        let gateway = gateway(spec.gateway, trust)?;
        let trusts = spec.authorities.is_some() || spec.fingerprints.is_some();
        if trusts && !is_protected(&gateway) && mail.oauth.is_none() {
            let reason = "CA certificates and fingerprints require TLS".to_owned();
            return Err(AdminError::field("fingerprints", reason));
        }
        let limits = SendingLimits { per_minute: spec.per_minute, per_day: spec.per_day };
        if limits != SendingLimits::default()
            && !matches!(gateway.medium(), Medium::Mail | Medium::Text)
        {
            return Err(AdminError::invalid("only email and SMS providers have sending limits"));
        }
        let fields = ProviderFields {
            name: name.clone(),
            sender: spec.sender.trim().into(),
            account,
            timeout_ms: spec.timeout_ms.unwrap_or(TIMEOUT_MS),
            through: parse_digests(&spec.through)?,
            gateway,
            mail,
            gets_updates,
            limits,
        };
        let fits = caller.reach.deliveries.check(id, &fields);
        fits.map_err(|error| match error {
            ProviderError::InvalidSetting(setting, _) => {
                AdminError::field(setting.name(), chain(&error))
            }
            _ => AdminError::invalid(chain(&error)),
        })?;
        let needs = fields.gateway.clone();
        let put = PutProvider { id, fields };
        let command = match old {
            Some(_) => EditProvider(put).into(),
            None => AddProvider(put).into(),
        };
        let proposed = caller.propose(guarded(RecordVersion::provider(&state, id), command)).await;
        proposed.map_err(|error| validation_hint::of_provider(error, &needs))?;
        let state = caller.state().await?;
        let (id, provider) = find_provider(&state, &name)?;
        Ok(view(id, &provider))
    }
}

#[compiled_here]
impl Handler<api::ListProviders> for Providers {
    async fn handle(&self, caller: &Caller, _: api::ListProviders) -> Result<Vec<ProviderView>> {
        let providers = caller.state_for(api::ListProviders::NEEDS).await?.providers();
        Ok(providers.iter().map(|(id, provider)| view(*id, provider)).collect())
    }
}

#[compiled_here]
impl Handler<api::RemoveProvider> for Providers {
    async fn handle(&self, caller: &Caller, op: api::RemoveProvider) -> Result<()> {
        let (provider, _) = find_provider(&caller.state().await?, &op.name)?;
        caller.propose(RemoveProvider { provider }.into()).await
    }
}

#[compiled_here]
impl Handler<api::TestProvider> for Providers {
    async fn handle(&self, caller: &Caller, op: api::TestProvider) -> Result<ProviderReport> {
        let provider = find_provider(&caller.state_for(api::TestProvider::NEEDS).await?, &op.name)?;
        let contact = match provider.1.fields.gateway.medium() {
            Medium::Text | Medium::Call | Medium::Mail if op.body.number.is_empty() => {
                let reason = "specify a phone number or email address for the test";
                return Err(AdminError::invalid(reason));
            }
            Medium::Text => Contact::Text,
            Medium::Call => Contact::Call,
            Medium::Mail => return test_mail(caller, provider, op.body.number).await,
            Medium::Alert => {
                let alert = Message::Alert(test_alert(caller));
                let taken = caller.reach.deliveries.send(&[provider], &alert, ONCE).await;
                return Ok(report(taken_of(taken, "alert")));
            }
            Medium::Push => {
                let reason =
                    "to test push notifications, sign in as a user who has the Watchword app";
                return Err(AdminError::invalid(reason));
            }
        };
        let (extension, label) = (String::new(), String::new());
        let phone =
            parse_phone(&PhoneSpec { number: op.body.number, extension, contact, label }, None)?;
        caller.note_test(NoteTest::Provider(provider.0)).await?;
        Ok(try_phone(caller, vec![provider], phone).await)
    }
}

#[compiled_here]
impl Handler<api::TestPhone> for Providers {
    async fn handle(&self, caller: &Caller, op: api::TestPhone) -> Result<ProviderReport> {
        let id = op.id.as_str();
        let state = caller.state_for(api::TestPhone::NEEDS).await?;
        let device_id = parse_id(id)?;
        let device = state.device(device_id);
        state.check_permission(
            &caller.context.actor,
            api::TestPhone::NEEDS,
            device.and_then(|one| one.user),
        )?;
        let unknown = || AdminError::NotFound { what: "phone", name: id.to_owned() };
        let phone = device.and_then(|device| device.phone()).ok_or_else(unknown)?;
        // Each costs something, and disturbs the user.
        if !device
            .and_then(|device| device.user)
            .is_some_and(|user| caller.logins.limits.admits_trial(user))
        {
            return Err(AdminError::Conflict(
                "too many test calls or messages for this user; try again in an hour".to_owned(),
            ));
        }
        tracing::info!(by = &*caller.caller_name(&state), method = id, "testing a phone");
        caller.note_test(NoteTest::Phone(device_id)).await?;
        Ok(try_phone(caller, state.carriers(phone.contact.into()), phone.clone()).await)
    }
}

/// Returns the key that signs pushes. An existing key stays, because browsers accept no other
/// one.
fn push_key(caller: &Caller, id: ProviderId, held: Option<&Sealed>) -> Result<Sealed> {
    if let Some(held) = held {
        return Ok(held.clone());
    }
    let key = new_push_key().ok_or(AdminError::UnexpectedResult)?;
    Ok(caller.keys.seal(Owner::ProviderPassword(id), key.as_bytes())?)
}

async fn try_phone(caller: &Caller, providers: Vec<ProviderEntry>, phone: Phone) -> ProviderReport {
    let done = match phone.contact {
        Contact::Text | Contact::Reply => {
            let message = Message::Text(Sms::new(phone.number, TRIAL.to_owned()));
            let taken = caller.reach.deliveries.send(&providers, &message, ONCE).await;
            taken_of(taken, "SMS")
        }
        Contact::Call => {
            let heard = try_call(caller, providers, phone).await;
            heard.map_err(|error| chain(&error)).map(|heard| match heard {
                Some(CallEvent::Keys(keys)) => {
                    format!("the call was answered and {}# was pressed", *keys)
                }
                Some(CallEvent::Nothing) => {
                    "the call was answered, but no key was pressed".to_owned()
                }
                Some(CallEvent::Speech) => "the call was probably answered by voicemail".to_owned(),
                Some(CallEvent::End) => "the call was answered and then disconnected".to_owned(),
                None => "the provider accepted the call; if the provider can reach the nodes, \
                     the call plays the “sign-in denied” message"
                    .to_owned(),
            })
        }
    };
    report(done)
}

/// Calls a phone. Returns which keys were pressed. `None`: the provider itself speaks to
/// the user, and does not report the keys.
async fn try_call(
    caller: &Caller,
    providers: Vec<ProviderEntry>,
    phone: Phone,
) -> Result<Option<CallEvent>, CallError> {
    let (page, [greeting, thanks]) = caller.cluster.look(|state| {
        let language = state.settings().user_language();
        let sounds = [Prompt::Greeting, Prompt::Approved];
        let sounds = sounds.map(|prompt| Sound::of(state, (language, prompt)));
        (test_call_url(state.settings()), sounds)
    });
    let deliveries = caller.reach.deliveries.clone();
    // The call ends properly even if the administrator does not wait for the result.
    let trial = tokio::spawn(async move {
        let CallOutcome::Answered(mut call) =
            deliveries.call(&providers, &phone, &page, ONCE).await?
        else {
            return Ok(None);
        };
        let heard = call.ask(greeting, TRIAL_TIMEOUT).await;
        call.finish(thanks).await;
        Ok(Some(heard))
    });
    trial.await.unwrap_or(Err(CallError::Unanswered))
}

async fn test_mail(caller: &Caller, provider: ProviderEntry, to: String) -> Result<ProviderReport> {
    let (subject, text) = ("Watchword".to_owned(), TRIAL.to_owned());
    let app_url = caller.cluster.look(|state| state.settings().app_url());
    let message = Message::Mail { to: to.into(), subject, text, app_url, rich: None };
    let taken = caller.reach.deliveries.send(&[provider], &message, ONCE).await;
    let report = match &taken {
        // The caller knows which provider this is.
        Err(DeliveryError::NotTaken { source, .. }) => ProviderReport {
            field: source.setting().map(|setting| setting.name().to_owned()),
            fingerprint: source.untrusted_fingerprint(),
            ..report(Err(chain(source)))
        },
        _ => report(taken_of(taken, "email")),
    };
    if report.delivered {
        note_mail_test(caller).await;
    }
    Ok(report)
}

/// Returns the result of a trial in words.
fn taken_of(taken: Result<Option<String>, DeliveryError>, what: &str) -> Result<String, String> {
    match taken {
        Ok(None) => Ok(format!("the provider accepted the {what}")),
        Ok(Some(why)) => {
            Err(format!("cannot confirm that the provider accepted the {what}: {why}"))
        }
        Err(error) => Err(chain(&error)),
    }
}

fn report(done: Result<String, String>) -> ProviderReport {
    match done {
        Ok(detail) => ProviderReport { delivered: true, detail, field: None, fingerprint: None },
        Err(detail) => ProviderReport { delivered: false, detail, field: None, fingerprint: None },
    }
}

fn find_provider(state: &State, name: &str) -> Result<ProviderEntry> {
    let mut providers = state.providers().into_iter();
    providers
        .find(|(_, provider)| *provider.fields.name == *name)
        .ok_or_else(|| AdminError::NotFound { what: "provider", name: name.to_owned() })
}

fn gateway(spec: GatewaySpec, trust: Trust) -> Result<Gateway> {
    let invalid = |reason: String| AdminError::invalid(reason);
    let parse = |address: &str, port| {
        let found = host_and_port(address, port);
        let found = found.map(|(host, port)| (Arc::from(host), port));
        found.ok_or_else(|| {
            AdminError::field(
                "address",
                format!("invalid address {address:?}; use HOST or HOST:PORT"),
            )
        })
    };
    Ok(match spec {
        GatewaySpec::Smpp { address, tls } => {
            let (host, port) = parse(&address, SMPP_PORT)?;
            Gateway::Smpp { host, port, trust: tls.then_some(trust) }
        }
        GatewaySpec::Sip { address, registers } => {
            let (host, port) = parse(&address, SIP_PORT)?;
            Gateway::Sip { host, port, registers }
        }
        GatewaySpec::Smtp { address, security, .. } => {
            let [submission, over_tls] = SMTP_PORTS;
            let port = if security == Security::Tls { over_tls } else { submission };
            let (host, port) = parse(&address, port)?;
            Gateway::Smtp { host, port, security, trust }
        }
        GatewaySpec::WebPush { services } => {
            let is_origin = |service: &String| {
                let host = service
                    .split_once("://")
                    .filter(|(scheme, _)| matches!(*scheme, "https" | "http"));
                host.is_some_and(|(_, host)| !host.is_empty() && !host.contains('/'))
            };
            if let Some(wrong) = services.iter().find(|service| !is_origin(service)) {
                return Err(invalid(format!(
                    "invalid push service URL {wrong:?}; use https://HOST"
                )));
            }
            let services = services.into_iter().map(Arc::from).collect();
            Gateway::WebPush { services, trust }
        }
        GatewaySpec::Apns { url, topic, key_id } => {
            check_url(&url)?;
            let (url, topic, key_id) = (url.trim_end_matches('/'), topic.into(), key_id.into());
            Gateway::Apns { url: url.into(), topic, key_id, trust }
        }
        GatewaySpec::Fcm { url, tokens } => {
            check_url(&url)?;
            check_url(&tokens)?;
            Gateway::Fcm { url: url.into(), tokens: tokens.into(), trust }
        }
        GatewaySpec::Webhook { url, format, routing_key, .. } => {
            let webhook = Webhook::new(&webhook_secret(&url, routing_key.as_deref()), format);
            let webhook = webhook.map_err(|error| match error {
                WebhookError::RoutingKey => AdminError::field("routing_key", error.to_string()),
                WebhookError::Url(_) | WebhookError::TooLong => {
                    AdminError::field("url", error.to_string())
                }
            })?;
            Gateway::Webhook { origin: webhook.origin().into(), format: webhook.format(), trust }
        }
        GatewaySpec::Voice { url } => {
            check_url(&url)?;
            Gateway::Voice { url: url.into(), trust }
        }
        GatewaySpec::Http { url, form, json, taken } => {
            check_url(&url)?;
            let body = match (form, json) {
                (None, None) => Body::None,
                (Some(form), None) => Body::Form(form.into()),
                (None, Some(json)) => Body::Json(json.into()),
                (Some(_), Some(_)) => {
                    return Err(invalid(
                        "specify either a form body or a JSON body, not both".to_owned(),
                    ));
                }
            };
            let url = url.into();
            match taken.is_empty() {
                true => Gateway::Http { url, body, trust },
                false => {
                    let taken = taken.iter().map(|words| words.trim().into()).collect();
                    Gateway::HttpSaying { url, body, trust, taken }
                }
            }
        }
    })
}

/// What is sealed of a webhook, as [`Webhook::new`] reads it.
fn webhook_secret(url: &str, routing_key: Option<&str>) -> String {
    format!("{}\n{}", url.trim(), routing_key.unwrap_or_default().trim())
}

/// Whether requests can go to `url`. It is stored as it is, so it must have no password.
fn check_url(url: &str) -> Result<()> {
    let filled = PLACEHOLDERS.iter().fold(url.to_owned(), |url, it| url.replace(it, "x"));
    let reason = match HttpUrl::parse(&filled) {
        Err(error) => error.to_string(),
        Ok(parsed) if parsed.credentials.is_some() => {
            "the URL must not contain credentials; enter the account and password separately"
                .to_owned()
        }
        Ok(_) if url.contains('#') => "the URL must not contain #; encode it as %23".to_owned(),
        Ok(_) if !url.starts_with("https://") && !url.starts_with("http://") => {
            "the URL must start with https:// or http:// in lower case".to_owned()
        }
        Ok(_) => return Ok(()),
    };
    Err(AdminError::field("url", reason))
}

fn is_protected(gateway: &Gateway) -> bool {
    match gateway {
        Gateway::Smpp { trust, .. } => trust.is_some(),
        Gateway::Http { url, .. }
        | Gateway::HttpSaying { url, .. }
        | Gateway::Voice { url, .. }
        | Gateway::Apns { url, .. }
        | Gateway::Webhook { origin: url, .. }
        | Gateway::Fcm { url, .. } => url.starts_with("https://"),
        Gateway::Sip { .. } => false,
        Gateway::WebPush { .. } => true,
        Gateway::Smtp { security, .. } => *security != Security::None,
    }
}

fn view(id: ProviderId, provider: &Provider) -> ProviderView {
    let fields = &provider.fields;
    let account = fields.account.as_ref().filter(|_| fields.gateway.medium() != Medium::Alert);
    ProviderView {
        id: id.to_string(),
        name: fields.name.to_string(),
        carries: fields.gateway.medium(),
        protocol: fields.gateway.protocol().to_owned(),
        address: fields.gateway.to_string(),
        sender: fields.sender.to_string(),
        account: account.map(|(name, _)| name.to_string()),
        timeout_ms: fields.timeout_ms,
        tls: is_protected(&fields.gateway),
        through: fields.through.iter().map(|digest| HEXLOWER.encode(digest)).collect(),
        oauth_client: fields.mail.oauth.as_ref().map(|oauth| oauth.client_id.to_string()),
        mail: mail::view(fields),
        updates: fields.gets_updates,
        per_minute: fields.limits.per_minute,
        per_day: fields.limits.per_day,
    }
}

/// An alert that says that it is a test. Each has its own subject, or PagerDuty would merge them.
pub fn test_alert(caller: &Caller) -> Alert {
    let time = rfc3339(clock::now());
    Alert {
        kind: "test".to_owned(),
        code: "test".to_owned(),
        title: "Test alert".to_owned(),
        subject: time.clone(),
        text: "This is a test alert from Watchword.".to_owned(),
        time,
        source: caller.cluster.look(|state| state.settings().portal_name().to_string()),
        cluster: caller.cluster.look(|state| state.nodes().cluster().to_string()),
        is_critical: false,
        status: None,
    }
}

/// Records that a mail server has accepted a test mail. The test has worked even if this fails.
pub(crate) async fn note_mail_test(caller: &Caller) {
    let command = NoteMailTest.into();
    if caller.cluster.look(|state| state.check_level(&command)).is_ok()
        && let Err(error) = caller.replica.propose_alone(command).await
    {
        tracing::warn!(error = chain(&error), "cannot record that the test mail was accepted");
    }
}
