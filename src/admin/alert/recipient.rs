//! The recipients of alerts, and how a message reaches each: by email, webhook or syslog.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use futures::future::join_all;
use serde_json::json;
use watchword_admin_kit::{AdminError, Caller, Handler, Replica, Result};
use watchword_api::{self as api, AlertCode, ProviderReport};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_core::history::notice::AlertRoutes;
use watchword_core::history::secret::origin;
use watchword_core::language::Language;
use watchword_core::node::NodeId;
use watchword_core::provider::{Medium, ProviderEntry};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::letter::Letter;
use watchword_delivery::{Alert, AlertStatus, Deliveries, Message, Webhook};
use watchword_domain_logs::syslog_server::SyslogServer;
use watchword_domain_operations::provider::test_alert;

use super::digest;
use super::outbox::{DueMessage, Stage, Subscriber};
use crate::outbox::note_alert;
use crate::{Admin, Dispatcher};

/// How long a mail server or a webhook may take, with retries.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);
/// How long the next alert waits for a log that may have no quorum.
const NOTE_TIMEOUT: Duration = Duration::from_secs(1);

/// Somebody who gets alerts.
pub(super) enum Recipient {
    Mail(String),
    /// The URL in the setting `alert.webhook`.
    Webhook(String),
    /// A webhook that is a provider.
    Provider(ProviderEntry),
    Syslog(SyslogServer),
}

/// Never shows the secret part of a URL.
impl fmt::Display for Recipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail(address) => f.write_str(address),
            Self::Webhook(url) => write!(f, "the webhook at {}", origin(url).unwrap_or_default()),
            Self::Provider((_, provider)) => write!(f, "webhook {}", provider.fields.name),
            Self::Syslog(server) => write!(f, "syslog server {}", server.address),
        }
    }
}

impl Recipient {
    pub(super) fn all(state: &State) -> Vec<Self> {
        let mut all = Self::of(&state.alert_routes());
        let settings = state.settings();
        if settings.syslog_alerts() != 0 && !settings.syslog_server().is_empty() {
            all.push(Self::Syslog(SyslogServer::of(settings)));
        }
        all
    }

    pub(super) fn of(routes: &AlertRoutes) -> Vec<Self> {
        let webhook =
            (!routes.webhook.is_empty()).then(|| Self::Webhook(routes.webhook.to_string()));
        let providers = routes.webhooks.iter().cloned().map(Self::Provider);
        let mail = routes.mail.iter().map(|address| Self::Mail(address.to_string()));
        let mut all: Vec<_> = providers.chain(webhook).chain(mail).collect();
        // The same address may be listed twice.
        let mut seen = BTreeSet::new();
        all.retain(|recipient| seen.insert(recipient.subscriber().id));
        all
    }

    pub(super) fn subscriber(&self) -> Subscriber {
        match self {
            Self::Mail(address) => Subscriber { id: digest(address), gets_updates: true },
            // A program that knows only firing alerts would take each update for a new one.
            Self::Webhook(url) => Subscriber { id: digest(url), gets_updates: false },
            Self::Provider((id, provider)) => Subscriber {
                id: digest(&id.to_string()),
                gets_updates: provider.fields.gets_updates,
            },
            Self::Syslog(server) => {
                Subscriber { id: digest(&format!("syslog {}", server.address)), gets_updates: true }
            }
        }
    }
}

#[compiled_here]
impl Handler<api::TestAlerts> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::TestAlerts) -> Result<Vec<ProviderReport>> {
        let admin = &self.admin(caller);
        let state = admin.state_for(api::TestAlerts::NEEDS).await?;
        let alert = test_alert(admin);
        let envelope = Envelope::of(&state);
        let test = async |to: Recipient| {
            (
                to.to_string(),
                to.send(admin.node(), &admin.reach.deliveries, &alert, &envelope, Duration::ZERO)
                    .await,
            )
        };
        let mut results = join_all(Recipient::all(&state).into_iter().map(test)).await;
        let heartbeat = state.settings().alert_heartbeat_url();
        if !heartbeat.is_empty() {
            results.push((
                "the heartbeat URL".to_owned(),
                super::heartbeat::send_heartbeat(admin, &heartbeat).await,
            ));
        }
        if results.is_empty() {
            let reason = "no alert recipients are configured; set alert.mail, or add a webhook";
            return Err(AdminError::Conflict(reason.to_owned()));
        }
        let report = |(to, sent): (String, Result<(), String>)| ProviderReport {
            delivered: sent.is_ok(),
            field: None,
            fingerprint: None,
            detail: match sent {
                Ok(()) => format!("sent to {to}"),
                Err(error) => format!("failed to send to {to}: {error}"),
            },
        };
        Ok(results.into_iter().map(report).collect())
    }
}

impl Admin {
    pub(super) async fn deliver(&self, message: &DueMessage, to: &Recipient) -> Result<(), String> {
        let DueMessage { stage, alert, .. } = message;
        let (prefix, status) = match stage {
            Stage::Firing => ("", AlertStatus::Firing),
            Stage::Reminder => ("Reminder: ", AlertStatus::Firing),
            Stage::Resolved => ("Resolved: ", AlertStatus::Resolved),
        };
        let outgoing = Alert {
            kind: json!(alert.kind).as_str().unwrap_or_default().to_owned(),
            subject: alert.subject.clone(),
            code: alert.code.unwrap_or(AlertCode::Other).to_string(),
            title: format!("{prefix}{}", alert.title()),
            text: alert.text.clone(),
            time: rfc3339(clock::now()),
            source: self.cluster.look(|state| state.settings().portal_name().to_string()),
            cluster: self.cluster.look(|state| state.nodes().cluster().to_string()),
            is_critical: alert.is_critical(),
            status: to.subscriber().gets_updates.then_some(status),
        };
        let mut envelope = self.cluster.look(Envelope::of);
        if let Some(time) = &alert.time {
            envelope.local_time = self.cluster.look(|state| local_time(state, time));
        }
        if alert.code == Some(AlertCode::FraudReported) && !self.host.is_console_apart {
            envelope.link_to(&format!("people/named/{}", path_segment(&alert.subject)));
        }
        to.deliver(&self.replica, &self.reach.deliveries, &outgoing, &envelope).await
    }
}

/// What an alert needs to become an email.
pub(super) struct Envelope {
    pub(super) servers: Vec<ProviderEntry>,
    app_url: Arc<str>,
    /// Lines below the text.
    local_time: Option<String>,
    link: Option<String>,
    pub(super) footer: &'static str,
}

impl Envelope {
    pub(super) fn of(state: &State) -> Self {
        Self {
            servers: state.carriers(Medium::Mail),
            app_url: state.settings().app_url(),
            local_time: None,
            link: None,
            footer: if state.settings().alert_mail().is_empty() {
                "You are receiving this email because you are an owner, and the alert.mail setting lists no recipients."
            } else {
                "You are receiving this email because your address is listed in the alert.mail setting."
            },
        }
    }

    /// Adds a link to a page of the console, if its address is known.
    pub(super) fn link_to(&mut self, page: &str) {
        self.link = (!self.app_url.is_empty()).then(|| format!("{}/admin/{page}", self.app_url));
    }

    fn mail(&self, to: &str, alert: &Alert) -> Message {
        let Alert { title, subject, text, source, .. } = alert;
        let about = if subject.is_empty() { String::new() } else { format!(" ({subject})") };
        let time = self.local_time.as_ref().map(|time| format!("Local time: {time}"));
        let link = self.link.as_ref().map(|link| format!("Details: {link}"));
        let paragraphs = [Some(text.clone()), time, link, Some(self.footer.to_owned())];
        Message::Mail {
            to: to.into(),
            subject: format!("{source}: {title}{about}"),
            text: paragraphs.into_iter().flatten().collect::<Vec<_>>().join("\n\n"),
            app_url: self.app_url.clone(),
            rich: None,
        }
    }
}

/// `time`, which is in RFC 3339, as other emails write it.
fn local_time(state: &State, time: &str) -> Option<String> {
    let since_1970 = humantime::parse_rfc3339(time).ok()?.duration_since(UNIX_EPOCH).ok()?;
    let letter = Letter::new(state.settings(), Language::ENGLISH);
    Some(letter.moment(Timestamp(clock::in_ms(since_1970))))
}

fn path_segment(segment: &str) -> String {
    url::form_urlencoded::byte_serialize(segment.as_bytes()).collect::<String>().replace('+', "%20")
}

impl Recipient {
    /// Sends `alert`. An address that does not take it is shown in the outbox.
    pub(super) async fn deliver(
        &self,
        replica: &Replica,
        deliveries: &Deliveries,
        alert: &Alert,
        envelope: &Envelope,
    ) -> Result<(), String> {
        let sent = self.send(replica.node(), deliveries, alert, envelope, SEND_TIMEOUT).await;
        if let Self::Mail(address) = self {
            let noting = note_alert(replica, address, sent.as_ref().err().map(String::as_str));
            if !matches!(tokio::time::timeout(NOTE_TIMEOUT, noting).await, Ok(Ok(()))) {
                tracing::debug!("cannot record the result of an alert in the outbox");
            }
        }
        sent
    }

    async fn send(
        &self,
        node: NodeId,
        deliveries: &Deliveries,
        alert: &Alert,
        envelope: &Envelope,
        timeout: Duration,
    ) -> Result<(), String> {
        let (carriers, message) = match self {
            Self::Webhook(url) => {
                let webhook = Webhook::new(url, None).map_err(|error| chain(&error))?;
                return deliveries.post(&webhook, alert).await.map_err(|error| chain(&error));
            }
            Self::Syslog(server) => return server.send_alert(deliveries, node, alert).await,
            Self::Provider(provider) => {
                (std::slice::from_ref(provider), Message::Alert(alert.clone()))
            }
            Self::Mail(to) => (envelope.servers.as_slice(), envelope.mail(to, alert)),
        };
        match deliveries.send(carriers, &message, timeout).await {
            Ok(None) => Ok(()),
            // It may have arrived. A second email is better than none, and a third is not.
            Ok(Some(_)) if matches!(self, Self::Mail(_)) && !timeout.is_zero() => deliveries
                .send(carriers, &message, timeout)
                .await
                .map(drop)
                .map_err(|error| chain(&error)),
            Ok(Some(why)) => Err(why),
            Err(error) => Err(chain(&error)),
        }
    }
}
