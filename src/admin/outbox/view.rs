//! What waits in the outbox, and what has failed.

use std::collections::BTreeMap;

use watchword_admin_kit::outbox::{Recipient, done_at, estimate_segments};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, MessageKind, OUTBOX_PAGE_ROWS, OutboxFilter, OutboxMessage, OutboxProvider,
    OutboxStatus, OutboxView,
};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::off_thread;
use watchword_core::access::role::UserScope;
use watchword_core::command::RetryMessages;
use watchword_core::id::UserId;
use watchword_core::outbox::{MessageId, MessageRecord, MessageStatus, Priority, Topic};
use watchword_core::provider::{Medium, ProviderEntry};

use super::scan::Snapshot;
use super::sources;
use crate::Dispatcher;

const MEDIA: [Medium; 2] = [Medium::Mail, Medium::Text];

/// Which messages somebody may see, and asks for.
struct Selection {
    reach: UserScope,
    /// Whether that includes providers, and the messages to administrators.
    sees_providers: bool,
    user: Option<UserId>,
    filter: OutboxFilter,
}

struct Entry<'a> {
    id: MessageId,
    recipient: Recipient,
    status: OutboxStatus,
    record: Option<&'a MessageRecord>,
}

#[compiled_here]
impl Handler<api::ShowOutbox> for Dispatcher {
    async fn handle(&self, caller: &Caller, op: api::ShowOutbox) -> Result<OutboxView> {
        let state = caller.state().await?;
        let actor = &caller.context.actor;
        let reach = state.reach(actor, api::ShowOutbox::NEEDS)?;
        let user = match &op.query.user {
            Some(name) => Some(caller.find_visible(&state, api::ShowOutbox::NEEDS, name)?.0),
            None => None,
        };
        let sees_providers = state.check_some(actor, api::ListProviders::NEEDS).is_ok();
        let selection = Selection { reach, sees_providers, user, filter: op.query };
        let snapshot = Snapshot::new(sources(caller), state, &self.outbox);
        off_thread(move || view(&snapshot, &selection))
            .await
            .map_err(|_| AdminError::UnexpectedResult)
    }
}

#[compiled_here]
impl Handler<api::RetryOutbox> for Dispatcher {
    async fn handle(&self, caller: &Caller, _: api::RetryOutbox) -> Result<()> {
        caller.propose(RetryMessages {}.into()).await.map(drop)
    }
}

/// Blocks.
fn view(snapshot: &Snapshot, selection: &Selection) -> OutboxView {
    let mut entries = entries(snapshot);
    // Messages that the caller does not see take their time, too.
    let ends = MEDIA.map(|medium| {
        let is_waiting =
            |it: &&Entry| it.status == OutboxStatus::Waiting && it.recipient.medium == medium;
        let waiting: Vec<_> = entries.iter().filter(is_waiting).map(|entry| entry.id).collect();
        let is_shown = waiting.iter().any(|&id| selection.has(snapshot, id));
        is_shown.then(|| {
            done_at(&snapshot.state, medium, units(snapshot, medium, &waiting), snapshot.now)
        })
    });
    let ends: Option<Vec<_>> = ends.into_iter().flatten().collect();
    entries.retain(|entry| selection.has(snapshot, entry.id));
    entries.sort_by_key(|entry| (entry.status, entry.recipient.priority, kind_of(entry.id)));
    let count = |status| entries.iter().filter(|entry| entry.status == status).count() as u64;
    let filter = &selection.filter;
    let listed =
        entries.iter().filter(|entry| filter.status.is_none_or(|status| status == entry.status));
    let listed = listed
        .skip(filter.skip.unwrap_or(0))
        .take(filter.limit.map_or(OUTBOX_PAGE_ROWS, |limit| limit as usize));
    let media = MEDIA.into_iter().filter(|_| selection.sees_providers);
    let providers = media.flat_map(|medium| snapshot.state.carriers(medium));
    OutboxView {
        waiting: count(OutboxStatus::Waiting),
        deferred: count(OutboxStatus::Deferred),
        failed: count(OutboxStatus::Failed),
        done: ends.and_then(|ends| ends.into_iter().max()).map(rfc3339),
        providers: providers.map(|provider| provider_view(snapshot, &provider)).collect(),
        messages: listed.map(|entry| message_view(snapshot, entry)).collect(),
    }
}

/// How many emails or SMS segments these messages take.
fn units(snapshot: &Snapshot, medium: Medium, messages: &[MessageId]) -> u64 {
    if medium == Medium::Mail {
        return messages.len() as u64;
    }
    let segments =
        |id| snapshot.source_of(id).map_or(1, |source| source.units(&snapshot.state, id));
    estimate_segments(messages, segments)
}

fn entries(snapshot: &Snapshot) -> Vec<Entry<'_>> {
    let mut entries = BTreeMap::new();
    for ((id, recipient), record) in snapshot.recorded() {
        let status = match record.status {
            MessageStatus::Sent => continue,
            MessageStatus::Deferred => OutboxStatus::Deferred,
            _ if snapshot.outbox.due(record).is_some() => OutboxStatus::Waiting,
            _ => OutboxStatus::Failed,
        };
        entries.extend(
            recipient.map(|recipient| (id, Entry { id, recipient, status, record: Some(record) })),
        );
    }
    for (id, recipient) in snapshot.sources.iter().flat_map(|source| snapshot.unstarted(&**source))
    {
        let record = snapshot.outbox.get(id);
        entries.extend(
            recipient.map(|recipient| {
                (id, Entry { id, recipient, status: OutboxStatus::Waiting, record })
            }),
        );
    }
    entries.into_values().collect()
}

impl Selection {
    fn has(&self, snapshot: &Snapshot, id: MessageId) -> bool {
        let kind = kind_of(id);
        let is_for_administrator = matches!(kind, MessageKind::Alert | MessageKind::Report);
        let user = id.user.and_then(|user| snapshot.state.user(user));
        self.reach.covers(user.map(|user| &**user))
            && (self.sees_providers || !is_for_administrator)
            && self.filter.kind.is_none_or(|wanted| wanted == kind)
            && self.user.is_none_or(|wanted| id.user == Some(wanted))
    }
}

fn kind_of(id: MessageId) -> MessageKind {
    match id.topic {
        Topic::Invitation | Topic::SyncInvitation => MessageKind::Invitation,
        Topic::Reminder => MessageKind::Reminder,
        Topic::Campaign(_) => MessageKind::Campaign,
        Topic::Notice(..) => MessageKind::Notification,
        Topic::FraudReport(..) | Topic::Alert(_) => MessageKind::Alert,
        Topic::Report { .. } => MessageKind::Report,
    }
}

fn message_view(snapshot: &Snapshot, entry: &Entry) -> OutboxMessage {
    let campaign = match entry.id.topic {
        Topic::Campaign(id) => snapshot.state.campaign(id),
        _ => None,
    };
    let tried = entry.record.filter(|record| !record.reason.is_empty());
    let deferred = tried.filter(|_| entry.status == OutboxStatus::Deferred);
    OutboxMessage {
        kind: kind_of(entry.id),
        campaign: campaign.map(|campaign| campaign.name.to_string()),
        user: entry.id.user.map(|user| snapshot.state.own_name(user).to_string()),
        to: entry.recipient.address.to_string(),
        status: entry.status,
        reason: tried.map(|record| record.reason.to_string()),
        tried: tried.map(|record| rfc3339(record.updated)),
        next_try: deferred.and_then(|record| snapshot.outbox.due(record)).map(rfc3339),
    }
}

fn provider_view(snapshot: &Snapshot, (id, provider): &ProviderEntry) -> OutboxProvider {
    let usage = snapshot.outbox.usage(*id);
    let allowance = provider.fields.allowance();
    OutboxProvider {
        name: provider.fields.name.to_string(),
        carries: provider.fields.gateway.medium(),
        per_minute: allowance.per_minute,
        per_day: allowance.per_day,
        last_day: usage.of_day(snapshot.now),
        capped: usage.room(allowance, Priority::Bulk, snapshot.now) == 0,
        failing_since: usage.failure.as_ref().map(|(since, _)| rfc3339(*since)),
        failure: usage.failure.map(|(_, reason)| reason.to_string()),
    }
}
