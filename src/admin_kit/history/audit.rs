//! The record of changes, as administrators read it.

use std::collections::BTreeMap;
use std::iter::once;
use std::ops::{ControlFlow, Range};

use data_encoding::HEXLOWER;
use watchword_api::{
    self as api, ActorKind, AuditQuery, AuditTarget, AuditTargetKind, AuditView, FieldView,
    Records, page_size,
};
use watchword_base::clock::rfc3339;
use watchword_cluster::{Cluster, HistoryError, HistoryKey, Order};
use watchword_core::access::Holder;
use watchword_core::access::actor::Actor;
use watchword_core::access::role::UserScope;
use watchword_core::format::LoginPreview;
use watchword_core::history::History;
use watchword_core::history::record::{Event, FieldChange, Record};
use watchword_core::history::retention::Log;
use watchword_core::history::secret::without_secret;
use watchword_core::id::{ClientId, DirectoryId, PolicyId};
use watchword_core::revert::RecordKey;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use super::NodeHistory;
use super::attempt::last_client_name;
use super::statistics::change_index::ChangeFilter;
use super::user_records::RecordOwner;
use crate::find::find_user;
use crate::{AdminError, Result};

impl NodeHistory {
    /// One page of the changes that `actor` may see.
    pub async fn audit_page(
        &self,
        actor: Actor,
        state: State,
        query: AuditQuery,
    ) -> Result<Records<AuditView>> {
        let owner =
            query.user.as_deref().map(|name| RecordOwner::called(&state, name)).transpose()?;
        let by_user = query.by.as_deref().and_then(|name| Some(find_user(&state, name).ok()?.0));
        let end = state.history().next().min(query.before.unwrap_or(u64::MAX));
        let last = end_before(state.history(), query.until).min(end);
        let limit = page_size(query.limit);
        let mut since = first_since(state.history(), query.since);
        if query.lost == Some(true) {
            since = since.max(self.replica.cluster.first_lost_record().await?);
        }
        let first = query.from.map_or(since, |from| from.max(since));
        let last = last.max(first.min(end));
        let order = if query.from.is_some() { Order::OldestFirst } else { Order::NewestFirst };
        let complete_since = Some(rfc3339(state.complete_since(Log::Audit)));
        let ticket = query.ticket.as_deref().map(|text| text.trim().to_lowercase());
        let one = self.clone();
        let read = watchword_cluster::off_thread(move || {
            let mut found = Vec::new();
            let is_about = |owner: &RecordOwner, event: &Event| {
                event.user.is_some() && owner.is(&state, event.user, &event.about)
            };
            let wanted = |event: &Event| {
                owner.as_ref().is_none_or(|owner| is_about(owner, event))
                    && query.by.as_deref().is_none_or(|by| {
                        event.is_by(by, by_user) || author(event) == by || is_by_source(event, by)
                    })
                    && query.action.as_deref().is_none_or(|action| event.action.starts_with(action))
                    && ticket.as_deref().is_none_or(|sought| {
                        event.ticket().is_some_and(|it| it.to_lowercase().contains(sought))
                    })
                    && query.since.is_none_or(|since| event.time.0 >= since)
                    && query.until.is_none_or(|until| event.time.0 < until)
                    && state.check_permission(&actor, api::ListChanges::NEEDS, event.user).is_ok()
            };
            let see = |number, record| {
                if let Record::Event(event) = record
                    && wanted(&event)
                {
                    found.push(linked_view(&state, number, &event));
                }
                match found.len() < limit {
                    true => ControlFlow::Continue(()),
                    false => ControlFlow::Break(()),
                }
            };
            let key = owner.as_ref().and_then(RecordOwner::key);
            // The archive's own index finds the few records of one user sooner.
            let is_plain = key.is_none()
                && state.reach(&actor, api::ListChanges::NEEDS) == Ok(UserScope::Everybody);
            let statistics = is_plain.then(|| one.shared_statistics.current()).flatten();
            let sought = ChangeFilter {
                action: query.action.as_deref().unwrap_or_default(),
                by: query.by.as_deref().filter(|by| !may_be_composed(by)),
                by_user,
                about: owner.as_ref().map(RecordOwner::bare_name),
            };
            // Changes about people who were erased are left out, so there must be some to spare.
            // The index knows no tickets, but reading all changes still spares the sign-ins between them.
            let wanted_max = if ticket.is_some() { usize::MAX } else { 2 * limit };
            let known = statistics
                .map(|statistics| statistics.changes(sought, &(first..last), order, wanted_max));
            let places = places(first..last, order, known, wanted_max);
            visit_places(&one.replica.cluster, places, order, key, |_login| false, see)?;
            if order == Order::NewestFirst {
                found.reverse();
            }
            Ok::<_, HistoryError>(found)
        });
        let changes = read.await.map_err(|_| AdminError::UnexpectedResult)??;
        // A full page that was read from the front ends in the middle.
        let full = changes.last().filter(|_| changes.len() == limit && order == Order::OldestFirst);
        let next = full.map(|last| last.number + 1);
        let (end, missing) = (next.unwrap_or(end), self.replica.cluster.missing_history());
        Ok(Records { items: changes, next, end, missing, complete_since })
    }
}

/// Where to look for changes among `records`, in this order. `known` are the first `limit` of them, as far
/// as the cache has read. It spares a search through millions of logins.
fn places(
    records: Range<u64>,
    order: Order,
    known: Option<(Vec<u64>, u64)>,
    limit: usize,
) -> Vec<Range<u64>> {
    let Some((numbers, read)) = known else { return vec![records] };
    let read = read.clamp(records.start.min(records.end), records.end);
    let last = numbers.last().copied().filter(|_| numbers.len() == limit);
    let singles = numbers.into_iter().map(|number| number..number + 1);
    match order {
        Order::OldestFirst => {
            singles.chain(once(last.map_or(read, |last| last + 1)..records.end)).collect()
        }
        Order::NewestFirst => once(read..records.end)
            .chain(singles)
            .chain(last.map(|last| records.start..last))
            .collect(),
    }
}

/// As [`Cluster::visit_some_history`], for several ranges of records, one after the other.
pub(crate) fn visit_places(
    cluster: &Cluster,
    places: Vec<Range<u64>>,
    order: Order,
    key: Option<HistoryKey>,
    wanted: impl Fn(&LoginPreview<'_>) -> bool,
    mut see: impl FnMut(u64, Record) -> ControlFlow<()>,
) -> Result<(), HistoryError> {
    let mut flow = ControlFlow::Continue(());
    for place in places {
        cluster.visit_some_history(place, order, key, &wanted, |number, record| {
            flow = see(number, record);
            flow
        })?;
        if flow.is_break() {
            break;
        }
    }
    Ok(())
}

/// The number of the first record that may be from `since` or later.
pub fn first_since(history: &History, since: Option<u64>) -> u64 {
    let Some(since) = since.map(Timestamp) else { return 0 };
    let before = history.segments().take_while(|(_, segment)| segment.since <= since);
    before.last().map_or(0, |(first, _)| first)
}

/// The number of the first record from which on all are from `until` or later.
pub fn end_before(history: &History, until: Option<u64>) -> u64 {
    let Some(until) = until.map(Timestamp) else { return history.next() };
    // After a clock was put back, a later segment may have an earlier time.
    let end = history
        .segments()
        .fold(None, |end, (first, segment)| (segment.since >= until).then(|| end.unwrap_or(first)));
    end.unwrap_or(history.next())
}

/// Who has made a change, as lists show it.
fn author(event: &Event) -> String {
    match &event.actor {
        Actor::Node(node) => format!("node {node}"),
        Actor::Administrator { through, .. } if !through.is_empty() => {
            format!("{} ({through})", event.by)
        }
        _ => event.by.to_string(),
    }
}

/// Whether [`author`] may have put this name together. The index has only the plain ones.
fn may_be_composed(by: &str) -> bool {
    by.starts_with("node ") || by.starts_with(AuditView::SYNC_SOURCE) || by.ends_with(')')
}

/// Whether `by` is what [`AuditView::initiator`] says of a sync's change.
fn is_by_source(event: &Event, by: &str) -> bool {
    by.strip_prefix(AuditView::SYNC_SOURCE)
        .is_some_and(|name| sync_source(event).as_deref() == Some(name))
}

/// A change as people read it.
pub fn view(number: u64, event: &Event) -> AuditView {
    let actor = match &event.actor {
        Actor::Node(_) => ActorKind::Node,
        Actor::Local { .. } => ActorKind::Local,
        Actor::Administrator { .. } | Actor::Session { .. } => ActorKind::Administrator,
        Actor::User(_) => ActorKind::User,
        Actor::Application { .. } => ActorKind::Application,
    };
    let field = |change: &FieldChange| {
        // The records of earlier releases have secret URLs whole, and cannot be rewritten.
        let text = |value: &str| without_secret(&change.field, value).into_owned();
        let shown = |value: &str| change.time(value).map_or_else(|| text(value), rfc3339);
        FieldView {
            field: change.field.to_string(),
            before: change.before.as_deref().map(shown),
            after: change.after.as_deref().map(shown),
        }
    };
    AuditView {
        number,
        time: rfc3339(event.time),
        by: author(event),
        actor,
        from: event.from.to_string(),
        action: event.action.to_string(),
        about: event.about.to_string(),
        fields: event.changes.iter().map(field).collect(),
        request: event.request.map(|request| request.to_string()).unwrap_or_default(),
        sync_source: sync_source(event),
        target: None,
        names: BTreeMap::new(),
    }
}

/// The same with the record that it is about, as `state` has it.
pub fn linked_view(state: &State, number: u64, event: &Event) -> AuditView {
    let traced = event.trace.as_ref().and_then(|trace| trace.subject.clone());
    let record = event.user.map(RecordKey::User).or(traced);
    let target = record.and_then(|record| target(state, &record));
    AuditView { target, names: names(state, event), ..view(number, event) }
}

fn names(state: &State, event: &Event) -> BTreeMap<String, String> {
    let values = event.changes.iter().flat_map(|change| change.before.iter().chain(&change.after));
    let ids = values.flat_map(|value| value.split(", ")).filter(|id| id.len() == 32);
    ids.filter_map(|id| Some((id.to_owned(), name_of(state, id)?.to_owned()))).collect()
}

fn name_of<'a>(state: &'a State, id: &str) -> Option<&'a str> {
    let id = HEXLOWER.decode(id.as_bytes()).ok()?.try_into().ok()?;
    let policy = state.policy(PolicyId(id)).map(|policy| &*policy.name);
    let directory = state.directory(DirectoryId(id)).map(|directory| &*directory.name);
    policy.or(directory).or_else(|| last_client_name(state, ClientId(id)))
}

fn target(state: &State, record: &RecordKey) -> Option<AuditTarget> {
    use AuditTargetKind as Kind;
    let (kind, name) = match *record {
        RecordKey::User(id) if state.user(id).is_some() => {
            (Kind::User, state.own_name(id).to_string())
        }
        RecordKey::User(id) => {
            (Kind::DeletedUser, state.restorable_user(id)?.user.name.to_string())
        }
        RecordKey::HardwareToken(id) => (Kind::HardwareToken, state.device(id)?.serial.to_string()),
        RecordKey::Client(id) => (Kind::Application, state.client(id)?.name.to_string()),
        RecordKey::Policy(id) => (Kind::Policy, state.policy(id)?.name.to_string()),
        RecordKey::Campaign(id) => (Kind::Campaign, state.campaign(id)?.name.to_string()),
        RecordKey::Group(id) => (Kind::Group, state.group(id)?.name.to_string()),
        RecordKey::Role(ref name) => (Kind::Role, state.role(name).map(|_| name.to_string())?),
        RecordKey::Setting(ref key) => (Kind::Setting, key.to_string()),
        RecordKey::Provider(id) => (Kind::Provider, state.provider(id)?.fields.name.to_string()),
        RecordKey::Directory(id) | RecordKey::OutagePlan(id) => {
            (Kind::Directory, state.directory(id)?.name.to_string())
        }
        RecordKey::Source(id) => (Kind::Source, state.source(id)?.name.to_string()),
        RecordKey::Key(id) => match state.accesses().get(id)?.holder {
            Holder::Application { client, .. } => return target(state, &RecordKey::Client(client)),
            Holder::Person { .. } => return None,
        },
        RecordKey::JoinToken(_) => return None,
    };
    Some(AuditTarget { kind, name })
}

/// A sync runs on a node, but acts for its source.
fn sync_source(event: &Event) -> Option<String> {
    // The `source` of a gap is the folder that was restored.
    if !matches!(event.actor, Actor::Node(_)) || event.action == "cluster.gap" {
        return None;
    }
    if event.action == "source.run" {
        return Some(event.about.to_string());
    }
    let source = event.changes.iter().rfind(|change| change.field == "source")?;
    source.after.as_deref().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_tally_does_not_know_is_searched() {
        let at = |order, numbers: &[u64]| places(10..100, order, Some((numbers.to_vec(), 80)), 2);
        assert_eq!(at(Order::OldestFirst, &[20]), [20..21, 80..100]);
        assert_eq!(at(Order::OldestFirst, &[20, 30]), [20..21, 30..31, 31..100]);
        assert_eq!(at(Order::NewestFirst, &[30]), [80..100, 30..31]);
        assert_eq!(at(Order::NewestFirst, &[30, 20]), [80..100, 30..31, 20..21, 10..20]);
    }
}
