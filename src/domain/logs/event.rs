//! Blocks, bypasses and apps of users, as administrators read them.
//!
//! They are a selection of the record of changes. What happened before that record began is in the
//! state, which also came with a restored backup.

use std::ops::ControlFlow;

use watchword_admin_kit::history::audit::{self, first_since};
use watchword_admin_kit::history::user_records::{RecordOwner, check_record_owner};
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, EventQuery, EventView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::{Cluster, Order};
use watchword_core::access::actor::Actor;
use watchword_core::history::event::{UserEvent, UserEventKind};
use watchword_core::history::record::Record;
use watchword_core::history::retention::Log;
use watchword_core::state::State;

use crate::Logs;

#[compiled_here]
impl Handler<api::ListUserEvents> for Logs {
    async fn handle(&self, caller: &Caller, op: api::ListUserEvents) -> Result<Vec<EventView>> {
        let query = op.query;
        let state = caller.state_for(api::ListUserEvents::NEEDS).await?;
        check_record_owner(caller, &state, api::ListUserEvents::NEEDS, query.user.as_deref())?;
        let cluster = caller.cluster.clone();
        let actor = caller.context.actor.clone();
        let reading =
            watchword_cluster::off_thread(move || read_events(&cluster, &actor, &state, &query));
        reading.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

/// Reads the events that `actor` may see. Blocks.
fn read_events(
    cluster: &Cluster,
    actor: &Actor,
    state: &State,
    query: &EventQuery,
) -> Result<Vec<EventView>> {
    let owner = query.user.as_ref().map(|name| RecordOwner::called(state, name)).transpose()?;
    let history = state.history();
    let begun = history.segments().next().map(|(_, segment)| segment.since);
    let is_wanted = |user, username: &str| {
        owner.as_ref().is_none_or(|owner| owner.is(state, Some(user), username))
            && state.check_permission(actor, api::ListUserEvents::NEEDS, Some(user)).is_ok()
    };
    let earlier = state.events().iter().filter(|event| {
        event.time >= state.shown_since(Log::Audit)
            && begun.is_none_or(|begun| event.time < begun)
            && is_wanted(event.user, event.username.as_str())
    });
    let mut events: Vec<_> = earlier.map(|event| (event.time, view(event))).collect();
    // Whether a name was ever anybody's shows only in all records.
    let key = owner.as_ref().map(RecordOwner::key);
    let first = if key == Some(None) { 0 } else { first_since(history, query.since) };
    let see = |number, record| {
        if let Record::Event(event) = record
            && event.user.is_some_and(|user| is_wanted(user, &event.about))
            && let Some(view) = EventView::of(&audit::view(number, &event))
        {
            events.push((event.time, view));
        }
        ControlFlow::Continue(())
    };
    let records = first..history.next();
    let (order, key) = (Order::OldestFirst, key.flatten());
    cluster.visit_some_history(records, order, key, |_login| false, see)?;
    if let Some(owner) = &owner {
        owner.check(|| !events.is_empty())?;
    }
    let since = query.since.unwrap_or(0);
    let recent = events.into_iter().filter(|(time, _)| time.0 >= since);
    Ok(recent.map(|(_, event)| event).collect())
}

/// An event that the state keeps.
fn view(event: &UserEvent) -> EventView {
    let (what, until, detail) = match &event.kind {
        UserEventKind::Blocked { until, reason } => ("blocked", *until, &**reason),
        UserEventKind::Unblocked { reason } => ("unblocked", None, &**reason),
        UserEventKind::Bypassed { until, reason } => ("bypass granted", Some(*until), &**reason),
        UserEventKind::BypassWithdrawn => ("bypass withdrawn", None, ""),
        UserEventKind::BypassUsed => ("bypass used", None, ""),
        UserEventKind::AppInvited => ("app invited", None, ""),
        UserEventKind::AppEnrolled { label } => ("app enrolled", None, &**label),
    };
    EventView {
        time: rfc3339(event.time),
        username: event.username.to_string(),
        event: what.to_owned(),
        until: until.map(rfc3339).unwrap_or_default(),
        by: event.by.to_string(),
        detail: detail.to_owned(),
    }
}
