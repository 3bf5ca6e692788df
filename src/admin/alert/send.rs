//! Sends alerts by mail and to webhooks. Only the leader does, so that each goes out once. A node that reaches
//! no leader says itself why it is not ready, and says if its site is alone.
//!
//! An alert must go out also when little else works, so it never waits for the log. Afterwards the
//! leader records what it has sent, and the next leader starts from that.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use serde_json::json;
use tokio::time::MissedTickBehavior;
use watchword_api::{self as api, AlertCode, AlertKind, AlertView, ProviderReport};
use watchword_base::clock::rfc3339;
use watchword_base::error_chain::chain;
use watchword_base::{clock, compiled_here};
use watchword_cluster::ReadError;
use watchword_core::command::NoteAlerts;
use watchword_core::history::secret::origin;
use watchword_core::id::ProviderId;
use watchword_core::provider::Medium;
use watchword_core::sha256::sha256;
use watchword_core::state::State;
use watchword_delivery::{Alert, Message, Webhook};

use super::learners::LearnerStatuses;
use super::outbox::Outbox;
use super::readiness;
use crate::{Admin, AdminError, Handler};

/// Pause between two looks.
const LOOK: Duration = Duration::from_secs(5);
/// How long a node must be down. A restart takes less.
const DOWN_MIN: Duration = Duration::from_secs(10);
/// How long a node may be drained or catch up. Planned maintenance takes less.
const MAINTENANCE_MAX: Duration = Duration::from_secs(15 * 60);
/// How long a mail server or a webhook may take, with retries.
const SEND_TIMEOUT: Duration = Duration::from_secs(20);

/// Somebody who gets alerts.
enum Recipient {
    Mail(String),
    /// The URL in the setting `alert.webhook`.
    Webhook(String),
    /// A webhook that is a provider, with its name.
    Provider(ProviderId, String),
}

/// Never shows the secret part of a URL.
impl fmt::Display for Recipient {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail(address) => f.write_str(address),
            Self::Webhook(url) => write!(f, "the webhook at {}", origin(url).unwrap_or_default()),
            Self::Provider(_, name) => write!(f, "webhook {name}"),
        }
    }
}

impl Recipient {
    /// Stands for this alert to this recipient, at any node. It leaves out the text, because figures
    /// in it change all the time.
    fn digest_of(&self, alert: &AlertView) -> u64 {
        let recipient = match self {
            Self::Mail(address) | Self::Webhook(address) => address.clone(),
            Self::Provider(id, _) => id.to_string(),
        };
        // Each new event is sent, also while the alert about an earlier one is open.
        let key = json!([alert.kind, alert.subject, recipient]);
        let time = alert.time.as_deref().unwrap_or_default();
        // The end of a guess budget is news, too, although the guessing has been reported.
        let stage = if alert.code == Some(AlertCode::GuessBudgetSpent) { "spent" } else { "" };
        let digest = sha256(format!("{key}{time}{stage}"));
        digest.iter().take(8).fold(0, |number, byte| (number << 8) | u64::from(*byte))
    }
}

/// What one look has found.
#[derive(Default)]
struct AlertsToSend {
    alerts: Vec<AlertView>,
    /// What the log has as sent. `None`: this node does not lead.
    recorded: Option<Arc<[u64]>>,
}

#[compiled_here]
impl Handler<api::TestAlerts> for Admin {
    async fn handle(&self, _: api::TestAlerts) -> Result<Vec<ProviderReport>, AdminError> {
        let recipients = recipients(&self.state_for(api::TestAlerts::NEEDS).await?);
        if recipients.is_empty() {
            let reason = "no alert recipients are configured; set alert.mail, or add a webhook";
            return Err(AdminError::Conflict(reason.to_owned()));
        }
        let alert = self.test_alert();
        let sent =
            join_all(recipients.iter().map(|to| self.send(&alert, to, Duration::ZERO))).await;
        let report = |(to, sent): (&Recipient, Result<(), String>)| ProviderReport {
            delivered: sent.is_ok(),
            field: None,
            fingerprint: None,
            detail: match sent {
                Ok(()) => format!("sent to {to}"),
                Err(error) => format!("failed to send to {to}: {error}"),
            },
        };
        Ok(recipients.iter().zip(sent).map(report).collect())
    }
}

impl Admin {
    /// An alert that says that it is a test. Each has its own subject, or PagerDuty would merge them.
    pub(crate) fn test_alert(&self) -> Alert {
        let (time, text) = (rfc3339(clock::now()), "This is a test alert from Watchword.");
        let source = self.cluster.look(|state| state.settings().portal_name().to_string());
        let (kind, subject, text) = ("test".to_owned(), time.clone(), text.to_owned());
        let (code, title) = (kind.clone(), "Test alert".to_owned());
        Alert { kind, code, title, subject, text, time, source, is_critical: false }
    }

    fn outgoing(&self, alert: &AlertView) -> Alert {
        let AlertView { kind, code, subject, .. } = alert;
        Alert {
            kind: json!(kind).as_str().unwrap_or_default().to_owned(),
            subject: subject.clone(),
            code: code.unwrap_or(AlertCode::Other).to_string(),
            title: alert.title().to_owned(),
            text: alert.text_with_command(),
            time: rfc3339(clock::now()),
            source: self.cluster.look(|state| state.settings().portal_name().to_string()),
            is_critical: alert.is_critical(),
        }
    }

    /// Sends alerts until the node stops.
    #[compiled_here]
    pub async fn send_alerts(self) {
        let mut look = tokio::time::interval(LOOK);
        look.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let (mut outbox, mut learners) = (Outbox::default(), LearnerStatuses::default());
        let sending = async {
            loop {
                look.tick().await;
                self.announce_alerts();
                self.send_due(&mut outbox, &mut learners).await;
            }
        };
        self.stop.run_until_cancelled(sending).await;
    }

    async fn send_due(&self, outbox: &mut Outbox, learners: &mut LearnerStatuses) {
        let recipients = self.cluster.look(recipients);
        if recipients.is_empty() && self.cluster.look(State::sent_alerts).is_empty() {
            return outbox.clear();
        }
        let AlertsToSend { alerts, recorded } = match self.alerts_to_send(learners).await {
            Ok(found) => found,
            Err(error) => return tracing::debug!(error = chain(&error), "cannot check for alerts"),
        };
        let now = tokio::time::Instant::now();
        outbox.begin_look(recorded.as_deref(), now);
        for alert in alerts.iter().filter(|alert| !can_be_forged(alert)) {
            let due = now + delay(alert);
            for recipient in &recipients {
                let digest = recipient.digest_of(alert);
                if !outbox.is_due(digest, due, now) {
                    continue;
                }
                let sent = self.send(&self.outgoing(alert), recipient, SEND_TIMEOUT).await;
                if let Err(error) = &sent {
                    tracing::warn!(error, alert = alert.text, "cannot send an alert; will retry");
                }
                outbox.note_try(digest, sent.is_ok(), now);
            }
        }
        let sent = outbox.end_look(now);
        if recorded.is_some_and(|recorded| recorded != sent)
            && self.cluster.look(|state| state.rules().remembers_alerts)
            && let Err(error) = self.replica.propose_alone(NoteAlerts { sent }.into()).await
        {
            tracing::debug!(error = chain(&error), "cannot record the sent alerts; will retry");
        }
    }

    async fn alerts_to_send(
        &self,
        learners: &mut LearnerStatuses,
    ) -> Result<AlertsToSend, AdminError> {
        // A fresh read at each look would be a good part of an idle node's traffic.
        let status = self.cluster.status();
        // A witness sends no alerts.
        let follows = |leader| {
            leader != status.node_id
                && status.up.contains(&leader)
                && !status.witnesses.contains(&leader)
        };
        if status.in_contact && status.leader.is_some_and(follows) {
            return Ok(AlertsToSend::default());
        }
        match self.state().await {
            Ok(state) if self.replica.leads() => {
                let statuses = self.statuses_with_alerts(&state, learners).await;
                let recorded = Some(state.sent_alerts());
                Ok(AlertsToSend { alerts: self.alerts(state, statuses).await?, recorded })
            }
            Ok(_) => Ok(self.own_readiness().unwrap_or_default()),
            Err(AdminError::Read(ReadError::NoLeader | ReadError::NoQuorum)) => {
                Ok(AlertsToSend { alerts: super::of_cut_off(&self.status()), recorded: None })
            }
            Err(error) => self.own_readiness().ok_or(error),
        }
    }

    /// Why this node is not ready, for when no leader is known to report it. A node that was removed
    /// is nobody's concern any more.
    fn own_readiness(&self) -> Option<AlertsToSend> {
        let alert = readiness::of_node(&self.status()).filter(|_| !self.cluster.is_removed())?;
        Some(AlertsToSend { alerts: vec![alert], recorded: None })
    }

    async fn send(&self, alert: &Alert, to: &Recipient, timeout: Duration) -> Result<(), String> {
        let (Alert { title, subject, text, source, .. }, deliveries) =
            (alert, &self.reach.deliveries);
        let (carriers, message) = match to {
            Recipient::Webhook(url) => {
                let webhook = Webhook::new(url, None).map_err(|error| chain(&error))?;
                return deliveries.post(&webhook, alert).await.map_err(|error| chain(&error));
            }
            Recipient::Provider(id, _) => {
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

/// Anybody can send a packet under a gateway's address, and must not fill a mailbox by that.
fn can_be_forged(alert: &AlertView) -> bool {
    let is_own_failure =
        matches!(alert.code, Some(AlertCode::LogoutFailed | AlertCode::LdapPortUnavailable));
    alert.kind == AlertKind::Gateway && !is_own_failure
}

/// How long the cause of an alert must last before the alert is sent.
fn delay(alert: &AlertView) -> Duration {
    use AlertKind::{Alone, Deputy, Leader, Node, Site, Tolerance};
    if alert.is_maintenance() {
        MAINTENANCE_MAX
    } else if matches!(alert.kind, Node | Leader | Tolerance | Site | Alone | Deputy) {
        DOWN_MIN
    } else {
        Duration::ZERO
    }
}

/// Webhooks come first: a mail server that does not answer would delay them.
fn recipients(state: &State) -> Vec<Recipient> {
    let (mail, webhook) = (state.settings().alert_mail(), state.settings().alert_webhook());
    let mail = mail.split(',').map(str::trim).filter(|one| !one.is_empty());
    let webhook = (!webhook.is_empty()).then(|| Recipient::Webhook(webhook.to_string()));
    let providers = state.carriers(Medium::Alert).into_iter();
    let providers = providers.map(|(id, one)| Recipient::Provider(id, one.fields.name.to_string()));
    providers
        .chain(webhook)
        .chain(mail.map(|address| Recipient::Mail(address.to_owned())))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_alert_that_no_stranger_can_cause_is_sent() {
        let is_withheld = |code: AlertCode| can_be_forged(&code.about("1", String::new()));
        assert!(is_withheld(AlertCode::UnknownLdapClient));
        assert!(!is_withheld(AlertCode::LdapPortUnavailable));
        assert!(!is_withheld(AlertCode::LogoutFailed));
    }
}
