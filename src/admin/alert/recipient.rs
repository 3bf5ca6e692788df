//! The recipients of alerts, and how a message reaches each: by email or by webhook.

use std::collections::BTreeSet;
use std::fmt;
use std::time::Duration;

use futures::future::join_all;
use serde_json::json;
use watchword_api::{self as api, AlertCode, ProviderReport};
use watchword_base::clock::rfc3339;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_core::history::secret::origin;
use watchword_core::id::ProviderId;
use watchword_core::provider::Medium;
use watchword_core::state::State;
use watchword_delivery::{Alert, AlertStatus, Message, Webhook};

use super::digest;
use super::outbox::{DueMessage, Stage, Subscriber};
use crate::{Admin, AdminError, Handler};

/// How long a mail server or a webhook may take, with retries.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);

/// Somebody who gets alerts.
pub(super) enum Recipient {
    Mail(String),
    /// The URL in the setting `alert.webhook`.
    Webhook(String),
    /// A webhook that is a provider.
    Provider {
        id: ProviderId,
        name: String,
        gets_updates: bool,
    },
}

/// Never shows the secret part of a URL.
impl fmt::Display for Recipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail(address) => f.write_str(address),
            Self::Webhook(url) => write!(f, "the webhook at {}", origin(url).unwrap_or_default()),
            Self::Provider { name, .. } => write!(f, "webhook {name}"),
        }
    }
}

impl Recipient {
    pub(super) fn all(state: &State) -> Vec<Self> {
        let mail = state.settings().alert_mail();
        let mail = mail.split(',').map(str::trim).filter(|one| !one.is_empty());
        let webhook = state.settings().alert_webhook();
        let webhook = (!webhook.is_empty()).then(|| Self::Webhook(webhook.to_string()));
        let providers = state.carriers(Medium::Alert).into_iter().map(|(id, provider)| {
            let name = provider.fields.name.to_string();
            Self::Provider { id, name, gets_updates: provider.fields.gets_updates }
        });
        let mut all: Vec<_> =
            providers.chain(webhook).chain(mail.map(|it| Self::Mail(it.to_owned()))).collect();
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
            Self::Provider { id, gets_updates, .. } => {
                Subscriber { id: digest(&id.to_string()), gets_updates: *gets_updates }
            }
        }
    }
}

#[compiled_here]
impl Handler<api::TestAlerts> for Admin {
    async fn handle(&self, _: api::TestAlerts) -> Result<Vec<ProviderReport>, AdminError> {
        let state = self.state_for(api::TestAlerts::NEEDS).await?;
        let alert = self.test_alert();
        let test =
            async |to: Recipient| (to.to_string(), self.send(&alert, &to, Duration::ZERO).await);
        let mut results = join_all(Recipient::all(&state).into_iter().map(test)).await;
        let heartbeat = state.settings().alert_heartbeat_url();
        if !heartbeat.is_empty() {
            results.push(("the heartbeat URL".to_owned(), self.send_heartbeat(&heartbeat).await));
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
    /// An alert that says that it is a test. Each has its own subject, or PagerDuty would merge them.
    pub(crate) fn test_alert(&self) -> Alert {
        let time = rfc3339(clock::now());
        Alert {
            kind: "test".to_owned(),
            code: "test".to_owned(),
            title: "Test alert".to_owned(),
            subject: time.clone(),
            text: "This is a test alert from Watchword.".to_owned(),
            time,
            source: self.cluster.look(|state| state.settings().portal_name().to_string()),
            is_critical: false,
            status: None,
        }
    }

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
            is_critical: alert.is_critical(),
            status: to.subscriber().gets_updates.then_some(status),
        };
        self.send(&outgoing, to, SEND_TIMEOUT).await
    }

    async fn send(&self, alert: &Alert, to: &Recipient, timeout: Duration) -> Result<(), String> {
        let (Alert { title, subject, text, source, .. }, deliveries) =
            (alert, &self.reach.deliveries);
        let (carriers, message) = match to {
            Recipient::Webhook(url) => {
                let webhook = Webhook::new(url, None).map_err(|error| chain(&error))?;
                return deliveries.post(&webhook, alert).await.map_err(|error| chain(&error));
            }
            Recipient::Provider { id, .. } => {
                let provider = self.cluster.look(|state| Some((*id, state.provider(*id)?.clone())));
                (Vec::from_iter(provider), Message::Alert(alert.clone()))
            }
            Recipient::Mail(to) => {
                let about =
                    if subject.is_empty() { String::new() } else { format!(" ({subject})") };
                let subject = format!("{source}: {title}{about}");
                let text = format!(
                    "{text}\n\nYou are receiving this email because your address is listed in \
                     the alert.mail setting."
                );
                let (carriers, app_url) = self
                    .cluster
                    .look(|state| (state.carriers(Medium::Mail), state.settings().app_url()));
                (
                    carriers,
                    Message::Mail { to: to.as_str().into(), subject, text, app_url, rich: None },
                )
            }
        };
        match deliveries.send(&carriers, &message, timeout).await {
            Ok(None) => Ok(()),
            // It may have arrived, but a second alert is better than none.
            Ok(Some(why)) => Err(why),
            Err(error) => Err(chain(&error)),
        }
    }
}
