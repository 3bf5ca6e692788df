//! The life cycle of alerts: which message each recipient is owed, and when.
//!
//! An alert *occurs* when its cause has lasted long enough. Each occurrence is reported, also if it has
//! ended before the recipient could be reached. Occurrences in quick succession form one [`Incident`], and
//! share their messages. Nothing here reads a clock or sends anything.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::json;
use tokio::time::Instant;
use watchword_api::{AlertCode, AlertKind, AlertView};
use watchword_base::clock::rfc3339;
use watchword_core::State;
use watchword_core::command::RecordIncidents;
use watchword_core::incident::{Incident, IncidentDelivery};
use watchword_core::limits::INCIDENTS_MAX;
use watchword_core::mutant::Mutant;
use watchword_core::time::Timestamp;

use super::digest;

/// How long a node must be down. A restart takes less.
const DOWN_MIN: Duration = Duration::from_secs(10);
/// How long a node may be drained or catch up. Planned maintenance takes less.
const MAINTENANCE_MAX: Duration = Duration::from_secs(15 * 60);
/// A cause that is never there long enough occurs when it has come this often. A rolling restart stays below.
const FLAPS_MAX: u32 = 10;
/// An occurrence ends when its cause has been gone this long. A new leader needs a moment to notice all causes.
const GONE_MIN: Duration = Duration::from_secs(30);
/// An alert that returns within this time is flapping. It is then sent at most this often, and resolved
/// only after staying away this long.
const GROUPING: Duration = Duration::from_secs(10 * 60);
/// Pause before another try to send a message.
const RETRY: Duration = Duration::from_secs(60);
/// How long an alert that has ended waits for a recipient.
const UNDELIVERED_MAX: Duration = Duration::from_secs(7 * 24 * 3600);
/// The shortest interval between reminders of an alert that is not critical.
const WARNING_REPEAT_MIN: Duration = Duration::from_secs(24 * 3600);
/// With these two limits, a [`RecordIncidents`] fits into a log entry.
const TEXT_CHARS_MAX: usize = 1_000;
const BATCH_MAX: usize = 12;

/// The incidents that one sender is responsible for, by [`id_of`] their alerts.
#[derive(Default)]
pub(super) struct Outbox {
    incidents: BTreeMap<u64, OpenIncident>,
    pending: BTreeMap<u64, PendingAlert>,
}

/// Both clocks. Only `time` means something at another node.
#[derive(Clone, Copy)]
pub(super) struct Now {
    pub(super) instant: Instant,
    pub(super) time: Timestamp,
}

/// A recipient, as far as the life cycle depends on it.
#[derive(Clone, Copy)]
pub(super) struct Subscriber {
    pub(super) id: u64,
    /// Whether it gets reminders and resolved alerts.
    pub(super) gets_updates: bool,
}

/// A message that is due.
pub(super) struct DueMessage {
    pub(super) stage: Stage,
    /// Its text includes the incident's history.
    pub(super) alert: AlertView,
    incident: u64,
    /// What the recipient will know.
    delivery: IncidentDelivery,
}

/// What a message says about its alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Firing,
    Reminder,
    Resolved,
}

struct OpenIncident {
    record: Incident,
    /// As last seen. Its figures change all the time, so the record does not follow it.
    alert: AlertView,
    seen: Instant,
    /// Whether the latest check has found the cause.
    is_present: bool,
    /// How many occurrences the log is known to have.
    recorded_occurrences: u32,
    /// When each recipient whose last message has failed is tried again.
    retries: BTreeMap<u64, Instant>,
}

/// A cause that has not lasted long enough yet.
struct PendingAlert {
    /// `None`: it has gone again.
    since: Option<Instant>,
    seen: Instant,
    flaps: u32,
}

impl Outbox {
    pub(super) fn is_empty(&self) -> bool {
        self.incidents.is_empty()
    }

    /// Whether the latest occurrence of `alert` still lasts.
    pub(super) fn is_active(&self, alert: &AlertView) -> bool {
        self.incidents.get(&id_of(alert)).is_some_and(|incident| incident.record.is_active)
    }

    /// The alerts whose latest occurrence still lasts.
    pub(super) fn active(&self) -> impl Iterator<Item = &AlertView> {
        self.incidents.values().filter(|it| it.record.is_active).map(|it| &it.alert)
    }

    pub(super) fn records(&self) -> impl Iterator<Item = (u64, &Incident)> {
        self.incidents.iter().map(|(id, incident)| (*id, &incident.record))
    }

    /// Takes over what an earlier leader, or an earlier process, has stored.
    pub(super) fn adopt(&mut self, stored: &BTreeMap<u64, Incident>, now: Now) {
        for (id, record) in stored {
            match self.incidents.get_mut(id).filter(|own| !record.is_ahead_of(&own.record)) {
                Some(own) if own.record.since == record.since => {
                    own.recorded_occurrences = record.occurrences;
                }
                Some(_) => {}
                None => match serde_json::from_str(&record.alert) {
                    Ok(alert) => {
                        let mut adopted = OpenIncident::new(record.clone(), alert, now);
                        adopted.recorded_occurrences = record.occurrences;
                        self.incidents.insert(*id, adopted);
                    }
                    Err(error) => tracing::warn!(%error, "dropping an alert of an unknown kind"),
                },
            }
        }
    }

    /// Drops the incidents about users whom `state` has erased. Recording or resolving one would name the user.
    pub(super) fn forget_erased(&mut self, state: &State) {
        self.incidents.retain(|_, incident| {
            let AlertView { code, subject, .. } = &incident.alert;
            let is_about_user = matches!(
                code,
                Some(
                    AlertCode::FraudReported
                        | AlertCode::PasscodeGuessing
                        | AlertCode::GuessBudgetSpent
                )
            );
            let has_namesake =
                || state.named(subject).is_some_and(|(id, _)| state.own_name(id) == *subject);
            !is_about_user || state.erasure_of_name(subject).is_none() || has_namesake()
        });
    }

    /// Notes the result of a check: these causes exist, and no others.
    pub(super) fn observe(&mut self, alerts: &[AlertView], subscribers: &[Subscriber], now: Now) {
        let present: BTreeSet<u64> = alerts.iter().map(id_of).collect();
        for alert in alerts {
            self.note_present(alert, now);
        }
        self.pending.retain(|id, pending| {
            pending.since.take_if(|_| !present.contains(id));
            now.instant - pending.seen < GROUPING
        });
        self.incidents.retain(|id, incident| {
            incident.is_present = present.contains(id);
            incident.advance(subscribers, now);
            !incident.is_finished(now)
        });
    }

    fn note_present(&mut self, alert: &AlertView, now: Now) {
        let id = id_of(alert);
        if let Some(incident) = self.incidents.get_mut(&id) {
            let is_same = incident.alert.code == alert.code && incident.alert.time == alert.time;
            let lasts = incident.record.is_active || Mutant::MuteReturningAlerts.is_active();
            if is_same && lasts {
                incident.alert = for_sending(alert);
                incident.seen = now.instant;
                return;
            }
        }
        let new = PendingAlert { since: None, seen: now.instant, flaps: 0 };
        if !self.pending.entry(id).or_insert(new).has_occurred(alert, now.instant) {
            return;
        }
        self.pending.remove(&id);
        let alert = for_sending(alert);
        let earlier = self.incidents.remove(&id);
        let recorded_occurrences = earlier.as_ref().map_or(0, |it| it.recorded_occurrences);
        // A budget that runs out is news, not the same warning again.
        let has_escalated = |incident: &OpenIncident| {
            incident.alert.code == Some(AlertCode::PasscodeGuessing)
                && alert.code == Some(AlertCode::GuessBudgetSpent)
        };
        let earlier = earlier.map(|incident| {
            let deliveries =
                if has_escalated(&incident) { Vec::new() } else { incident.record.deliveries };
            Incident { deliveries, ..incident.record }
        });
        let record = Incident {
            alert: json!(alert).to_string().into(),
            since: earlier.as_ref().map_or(now.time, |it| it.since),
            occurrences: earlier.as_ref().map_or(0, |it| it.occurrences).saturating_add(1),
            is_active: true,
            deliveries: earlier.map_or_else(Vec::new, |it| it.deliveries),
        };
        let incident = OpenIncident::new(record, alert, now);
        self.incidents.insert(id, OpenIncident { recorded_occurrences, ..incident });
    }

    /// The next message for `subscriber`. `repeat` is the interval of reminders, or zero.
    pub(super) fn next_message(
        &self,
        subscriber: Subscriber,
        repeat: Duration,
        now: Now,
    ) -> Option<DueMessage> {
        let due = self.incidents.iter().filter_map(|(id, incident)| {
            let retry = incident.retries.get(&subscriber.id).copied();
            let stage = incident.due_stage(subscriber, repeat, now)?;
            retry.is_none_or(|retry| retry <= now.instant).then_some((retry, *id, incident, stage))
        });
        // A message that the recipient always rejects must not hold up the others.
        let (_, id, incident, stage) =
            due.min_by_key(|(retry, _, incident, _)| (*retry, incident.record.since))?;
        let delivery = IncidentDelivery {
            recipient: subscriber.id,
            occurrences: incident.record.occurrences,
            sent: now.time,
            is_resolved: stage == Stage::Resolved,
        };
        let alert = AlertView { text: incident.text(stage), ..incident.alert.clone() };
        Some(DueMessage { stage, alert, incident: id, delivery })
    }

    pub(super) fn note_delivered(&mut self, message: &DueMessage) {
        let Some(incident) = self.incidents.get_mut(&message.incident) else { return };
        let recipient = message.delivery.recipient;
        incident.retries.remove(&recipient);
        let mut deliveries = incident.record.deliveries.iter_mut();
        if let Some(delivery) = deliveries.find(|it| it.recipient == recipient) {
            *delivery = message.delivery;
        }
    }

    pub(super) fn note_failed(&mut self, message: &DueMessage, now: Now) {
        if let Some(incident) = self.incidents.get_mut(&message.incident) {
            incident.retries.insert(message.delivery.recipient, now.instant + RETRY);
        }
    }

    /// The commands that make `stored` equal to this outbox.
    pub(super) fn changes(&self, stored: &BTreeMap<u64, Incident>) -> Vec<RecordIncidents> {
        let removed: Vec<_> =
            stored.keys().copied().filter(|id| !self.incidents.contains_key(id)).collect();
        let room = (INCIDENTS_MAX + removed.len()).saturating_sub(stored.len());
        let changed =
            self.records().filter(|(id, own)| stored.get(id).is_some_and(|it| it != *own));
        let added = self.records().filter(|(id, _)| !stored.contains_key(id)).take(room);
        let removal =
            (!removed.is_empty()).then(|| RecordIncidents { removed, changed: Vec::new() });
        removal.into_iter().chain(in_batches(changed.chain(added))).collect()
    }

    /// Leaves to the next leader what the log has. Returns the commands that record the rest.
    pub(super) fn resign(&mut self) -> Vec<RecordIncidents> {
        self.pending.clear();
        self.incidents.retain(|_, it| it.record.occurrences > it.recorded_occurrences);
        in_batches(self.records())
    }
}

impl OpenIncident {
    fn new(record: Incident, alert: AlertView, now: Now) -> Self {
        Self {
            record,
            alert,
            seen: now.instant,
            is_present: false,
            recorded_occurrences: 0,
            retries: BTreeMap::new(),
        }
    }

    /// Follows the time and the list of recipients.
    fn advance(&mut self, subscribers: &[Subscriber], now: Now) {
        self.record.is_active &= now.instant - self.seen < GONE_MIN;
        let is_over = self.is_over(now);
        let Incident { occurrences, is_active, ref deliveries, .. } = self.record;
        let delivery = |subscriber: &Subscriber| {
            let known = deliveries.iter().find(|it| it.recipient == subscriber.id).copied();
            // A new recipient does not hear of the past.
            let new = IncidentDelivery { recipient: subscriber.id, ..IncidentDelivery::default() };
            let mut delivery = known.or(is_active.then_some(new))?;
            delivery.is_resolved |=
                is_over && !subscriber.gets_updates && delivery.occurrences == occurrences;
            Some(delivery)
        };
        self.record.deliveries = subscribers.iter().filter_map(delivery).collect();
    }

    fn is_over(&self, now: Now) -> bool {
        let is_flapping = self.record.occurrences > 1 && now.instant - self.seen < GROUPING;
        !self.record.is_active && !is_flapping
    }

    fn is_finished(&self, now: Now) -> bool {
        let Incident { occurrences, ref deliveries, .. } = self.record;
        let is_delivered =
            deliveries.iter().all(|it| it.is_resolved && it.occurrences == occurrences);
        now.instant - self.seen >= if is_delivered { GROUPING } else { UNDELIVERED_MAX }
    }

    fn due_stage(&self, subscriber: Subscriber, repeat: Duration, now: Now) -> Option<Stage> {
        let delivery = self.record.deliveries.iter().find(|it| it.recipient == subscriber.id)?;
        // A time in the future comes from a wrong clock, and must not silence the alert.
        let has_passed = |interval: Duration| {
            now.time
                .0
                .checked_sub(delivery.sent.0)
                .is_none_or(|ms| Duration::from_millis(ms) >= interval)
        };
        // Such as a fraud report: each is news, and none gets more urgent by lasting.
        let is_event = self.alert.time.is_some();
        if delivery.occurrences < self.record.occurrences {
            let is_open = delivery.occurrences > 0 && !delivery.is_resolved;
            return (!is_open || is_event || has_passed(GROUPING)).then_some(Stage::Firing);
        }
        if delivery.is_resolved || !subscriber.gets_updates {
            return None;
        }
        if self.is_over(now) {
            return Some(Stage::Resolved);
        }
        let interval =
            if self.alert.is_critical() { repeat } else { repeat.max(WARNING_REPEAT_MIN) };
        let is_repeated = self.is_present && !is_event && !repeat.is_zero();
        (is_repeated && has_passed(interval)).then_some(Stage::Reminder)
    }

    fn text(&self, stage: Stage) -> String {
        let since = rfc3339(self.record.since);
        let text = &self.alert.text;
        let count = match self.record.occurrences {
            2.. if self.alert.time.is_none() => {
                format!(" This has occurred {} times since {since}.", self.record.occurrences)
            }
            _ => String::new(),
        };
        match stage {
            Stage::Firing if self.record.is_active => format!("{text}{count}"),
            Stage::Firing => format!("{text}{count} This was raised at {since}, and has ended."),
            Stage::Reminder => format!("Still active since {since}: {text}"),
            Stage::Resolved => format!("Resolved: {text}{count}"),
        }
    }
}

impl PendingAlert {
    /// Notes that the cause of `alert` is present.
    fn has_occurred(&mut self, alert: &AlertView, now: Instant) -> bool {
        self.flaps += u32::from(self.since.is_none());
        self.seen = now;
        let lasted = now - *self.since.get_or_insert(now);
        lasted >= threshold(alert) || (self.flaps >= FLAPS_MAX && !alert.is_maintenance())
    }
}

/// How long the cause of an alert must last before the alert is sent.
fn threshold(alert: &AlertView) -> Duration {
    use AlertKind::{Alone, Deputy, Leader, Node, Site, Tolerance};
    if alert.is_maintenance() {
        MAINTENANCE_MAX
    } else if matches!(alert.kind, Node | Leader | Tolerance | Site | Alone | Deputy) {
        DOWN_MIN
    } else {
        Duration::ZERO
    }
}

/// Receivers identify an alert by the same two fields.
fn id_of(alert: &AlertView) -> u64 {
    digest(&json!([alert.kind, alert.subject]).to_string())
}

fn for_sending(alert: &AlertView) -> AlertView {
    let text = alert.text_with_command().chars().take(TEXT_CHARS_MAX).collect();
    AlertView { text, remedy: None, ..alert.clone() }
}

fn in_batches<'a>(records: impl Iterator<Item = (u64, &'a Incident)>) -> Vec<RecordIncidents> {
    let records: Vec<_> = records.map(|(id, record)| (id, record.clone())).collect();
    let batch = |changed: &[_]| RecordIncidents { removed: Vec::new(), changed: changed.to_vec() };
    records.chunks(BATCH_MAX).map(batch).collect()
}

#[cfg(test)]
mod tests;
