//! Blocks, bypasses and apps of users, as administrators read them.
//!
//! They are a selection of the record of changes. What happened before that record began is in the
//! state, which also came with a restored backup.

use std::ops::ControlFlow;

use watchword_api::{EventQuery, EventView};
use watchword_cluster::Order;
use watchword_core::access::permission::Permission;
use watchword_core::history::event::{Deed, UserEvent};
use watchword_core::history::record::Record;
use watchword_core::state::State;

use crate::history::audit::{self, first_since};
use crate::history::user_records::Whose;
use crate::{Admin, AdminError, rfc3339};

impl Admin {
    /// Returns the events about users, the oldest first.
    ///
    /// # Errors
    /// When nobody is or was called so, or no fresh state can be read.
    pub async fn events(&self, query: EventQuery) -> Result<Vec<EventView>, AdminError> {
        let (one, state) = (self.clone(), self.see(Permission::SeeChanges).await?);
        self.check_whose(&state, Permission::SeeChanges, query.user.as_deref())?;
        let reading = watchword_cluster::off_thread(move || one.read_events(&state, &query));
        reading.await.map_err(|_| AdminError::UnexpectedResult)?
    }

    /// Reads the events. Blocks.
    fn read_events(&self, state: &State, query: &EventQuery) -> Result<Vec<EventView>, AdminError> {
        let whose = query.user.as_ref().map(|name| Whose::called(state, name)).transpose()?;
        let history = state.history();
        let begun = history.segments().next().map(|(_, segment)| segment.since);
        let is_wanted = |user, username: &str| {
            whose.as_ref().is_none_or(|whose| whose.is(state, Some(user), username))
                && self.sees(state, Permission::SeeChanges, Some(user))
        };
        let earlier = state.events().iter().filter(|event| {
            begun.is_none_or(|begun| event.time < begun)
                && is_wanted(event.user, event.username.as_str())
        });
        let mut events: Vec<_> = earlier.map(|event| (event.time, view(event))).collect();
        // Whether a name was ever anybody's shows only in all records.
        let key = whose.as_ref().map(Whose::key);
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
        self.cluster.visit_some_history(records, order, key, |_login| false, see)?;
        if let Some(whose) = &whose {
            whose.check(|| !events.is_empty())?;
        }
        let since = query.since.unwrap_or(0);
        let recent = events.into_iter().filter(|(time, _)| time.0 >= since);
        Ok(recent.map(|(_, event)| event).collect())
    }
}

/// An event that the state keeps.
fn view(event: &UserEvent) -> EventView {
    let (what, until, detail) = match &event.deed {
        Deed::Blocked { until, reason } => ("blocked", *until, &**reason),
        Deed::Unblocked { reason } => ("unblocked", None, &**reason),
        Deed::Bypassed { until, reason } => ("bypass granted", Some(*until), &**reason),
        Deed::BypassWithdrawn => ("bypass withdrawn", None, ""),
        Deed::BypassUsed => ("bypass used", None, ""),
        Deed::AppInvited => ("app invited", None, ""),
        Deed::AppEnrolled { label } => ("app enrolled", None, &**label),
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
