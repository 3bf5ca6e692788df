//! Sends the [notices of sensitive changes](watchword_core::history::notice) while this node leads.
//!
//! Each recipient gets each notice at least once. Notices that wait together share one message.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use watchword_admin_kit::history::audit;
use watchword_admin_kit::{AdminError, LeaderTask, Replica, Result};
use watchword_api::AuditView;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_base::error_chain::chain;
use watchword_cluster::{Order, off_thread};
use watchword_core::command::SettleAuditNotices;
use watchword_core::history::notice::{AuditNotice, AuditTopic};
use watchword_core::history::record::Record;
use watchword_core::history::visibility::Visibility;
use watchword_core::state::State;
use watchword_core::time::DAY_MS;
use watchword_delivery::{Alert, Deliveries};

use super::recipient::{Envelope, Recipient};

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Pause before a recipient that has failed is tried again.
const RETRY: Duration = Duration::from_secs(300);
/// How long a notice is tried. A former recipient may be gone for good.
const GIVE_UP_MS: u64 = 3 * DAY_MS;
/// Changes that one message lists, and the characters of each.
const LINES_MAX: usize = 20;
const LINE_CHARS_MAX: usize = 600;

pub(super) struct NoticeSender {
    replica: Replica,
    deliveries: Arc<Deliveries>,
    /// The notices that recipients have got, by the number of the notice and the id of the recipient.
    delivered: BTreeSet<(u64, u64)>,
    /// When the recipients that have failed are tried again.
    retries: BTreeMap<u64, tokio::time::Instant>,
}

/// The notices that one recipient still needs.
struct Backlog<'a> {
    recipient: Recipient,
    notices: Vec<(u64, &'a AuditNotice)>,
}

#[compiled_here]
impl LeaderTask for NoticeSender {
    const INTERVAL: Duration = CHECK_INTERVAL;
    const FAILURE: &str = "cannot send notices of changes; will retry";

    async fn step(&mut self) -> Result<()> {
        if self.has_notices() {
            return self.send_all().await;
        }
        self.follow();
        Ok(())
    }

    fn follow(&mut self) {
        if !self.has_notices() {
            self.delivered.clear();
            self.retries.clear();
        }
    }
}

impl NoticeSender {
    pub(super) fn new(replica: Replica, deliveries: Arc<Deliveries>) -> Self {
        Self { replica, deliveries, delivered: BTreeSet::new(), retries: BTreeMap::new() }
    }

    fn has_notices(&self) -> bool {
        self.replica.cluster.look(|state| state.audit_notices().next().is_some())
    }

    async fn send_all(&mut self) -> Result<()> {
        let state = self.replica.cluster.read_archived().await?;
        let now = tokio::time::Instant::now();
        let mut due = self.backlogs(&state);
        due.retain(|id, _| self.retries.get(id).is_none_or(|retry| *retry <= now));
        let results = join_all(due.values().map(|backlog| self.send(&state, backlog))).await;
        for ((id, backlog), result) in due.into_iter().zip(results) {
            match result {
                Ok(()) => {
                    self.delivered.extend(backlog.notices.iter().map(|(number, _)| (*number, id)))
                }
                Err(error) => {
                    tracing::warn!(error, to = %backlog.recipient, "cannot send a notice of changes; will retry");
                    self.retries.insert(id, tokio::time::Instant::now() + RETRY);
                }
            }
        }
        let backlogs = self.backlogs(&state).into_values();
        let open: BTreeSet<_> =
            backlogs.flat_map(|it| it.notices).map(|(number, _)| number).collect();
        let is_settled = |(number, notice): &(u64, &AuditNotice)| {
            !open.contains(number)
                || state.history().measured().ms_since(notice.measured) >= GIVE_UP_MS
        };
        let settled: Vec<_> =
            state.audit_notices().filter(is_settled).map(|(number, _)| number).collect();
        if settled.is_empty() {
            return Ok(());
        }
        self.replica.propose_alone(SettleAuditNotices(settled.clone()).into()).await?;
        self.delivered.retain(|(number, _)| !settled.contains(number));
        Ok(())
    }

    /// By the ids of their recipients.
    fn backlogs<'a>(&self, state: &'a State) -> BTreeMap<u64, Backlog<'a>> {
        let mut backlogs = BTreeMap::new();
        for (number, notice) in state.audit_notices() {
            for recipient in Recipient::of(&notice.routes) {
                let id = recipient.subscriber().id;
                if !self.delivered.contains(&(number, id)) {
                    let backlog =
                        backlogs.entry(id).or_insert(Backlog { recipient, notices: Vec::new() });
                    backlog.notices.push((number, notice));
                }
            }
        }
        backlogs
    }

    async fn send(&self, state: &State, backlog: &Backlog<'_>) -> Result<(), String> {
        let mut notices = backlog.notices.clone();
        // The gravest are listed, however many others there are.
        notices.sort_by_key(|(number, notice)| (std::cmp::Reverse(notice.topic), *number));
        let Some(&(first, gravest)) = notices.first() else { return Ok(()) };
        let mut lines = Vec::new();
        for (number, notice) in notices.iter().take(LINES_MAX) {
            let entry = self.entry(state, *number).await.map_err(|error| chain(&error))?;
            lines.push(line(*number, notice.topic, entry.as_ref()));
        }
        let more = notices.len() - lines.len();
        lines.extend(
            (more > 0).then(|| format!("The audit log has {more} more sensitive changes.")),
        );
        let changes_retention = notices.iter().any(|(_, it)| it.topic >= AuditTopic::Retention);
        let hold = state.retention_hold().filter(|_| changes_retention);
        lines.extend(
            hold.map(|it| format!("The shorter retention takes effect at {}.", rfc3339(it.until))),
        );
        lines.push(
            "If you did not expect this, review the initiator's activity: watchword audit review NAME"
                .to_owned(),
        );
        let alert = Alert {
            kind: "audit".to_owned(),
            code: "sensitive_change".to_owned(),
            title: title(gravest.topic).to_owned(),
            subject: format!("audit log entry {first}"),
            text: lines.join("\n\n"),
            time: rfc3339(clock::now()),
            source: state.settings().portal_name().to_string(),
            cluster: state.nodes().cluster().to_string(),
            is_critical: false,
            status: None,
        };
        let mut envelope = Envelope::of(state);
        // The change may have redirected the present servers.
        envelope.servers.retain(|server| !gravest.routes.mail_servers.contains(server));
        envelope.servers.splice(..0, gravest.routes.mail_servers.iter().cloned());
        envelope.footer =
            "You are receiving this email because your address received alerts before this change.";
        backlog.recipient.deliver(&self.replica, &self.deliveries, &alert, &envelope).await
    }

    /// `None`: it was erased.
    async fn entry(&self, state: &State, number: u64) -> Result<Option<AuditView>> {
        let cluster = self.replica.cluster.clone();
        let visibility = Visibility::of(state).with_any_time();
        let reading = off_thread(move || {
            let mut found = None;
            let see = |number, record| {
                if let Record::Event(event) = record {
                    found = Some(audit::view(number, &event));
                }
                ControlFlow::Break(())
            };
            let records = number..number + 1;
            cluster.visit_visible_history(
                &visibility,
                records,
                Order::OldestFirst,
                None,
                |_| false,
                see,
            )?;
            Ok(found)
        });
        reading.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

fn title(topic: AuditTopic) -> &'static str {
    match topic {
        AuditTopic::Roles => "Administrator roles changed",
        AuditTopic::Keys => "API key created",
        AuditTopic::Exemptions => "MFA exemption granted",
        AuditTopic::Exports => "Secret keys exported",
        AuditTopic::Recipients => "Alert recipient added",
        AuditTopic::MfaDisabled => "MFA turned off",
        AuditTopic::MailServer => "SMTP server changed",
        AuditTopic::Erasure => "User and log entries erased",
        AuditTopic::Retention => "Log retention changed",
        AuditTopic::Silenced => "Alerts or logs disabled or redirected",
    }
}

fn line(number: u64, topic: AuditTopic, entry: Option<&AuditView>) -> String {
    let title = title(topic);
    let Some(entry) = entry else { return format!("{title}: see audit log entry {number}.") };
    let from = if entry.from.is_empty() { String::new() } else { format!(" from {}", entry.from) };
    let summary: String = entry.summary().chars().take(LINE_CHARS_MAX).collect();
    // It is the last field, and must not be cut off.
    let ticket = entry.ticket().filter(|ticket| !summary.contains(ticket));
    let ticket = ticket.map(|ticket| format!(" (ticket: {ticket})")).unwrap_or_default();
    format!("{title} by {}{from} at {}: {summary}{ticket}", entry.initiator(), entry.time)
}
