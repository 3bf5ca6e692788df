//! The audit log entries of the period that can explain failed sign-ins.

use std::ops::ControlFlow;

use watchword_admin_kit::history::audit::first_since;
use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::format::LoginPreview;
use watchword_core::history::record::{Event, Record};
use watchword_core::id::UserId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// The most entries that are read. An import may have written millions.
const EVENTS_MAX: usize = 50_000;
/// The kinds of record on which many users' sign-ins depend.
const CONFIGURATION: [&str; 14] = [
    "certificate",
    "client",
    "clock",
    "directory",
    "drill",
    "emergency",
    "gateway",
    "group",
    "node",
    "outage_plan",
    "policy",
    "provider",
    "settings",
    "source",
];

/// One entry of the audit log.
pub(super) struct Change {
    pub(super) number: u64,
    pub(super) event: Box<Event>,
}

impl Change {
    /// Whether it has changed a field with one of these words in its name.
    pub(super) fn touches(&self, words: &[&str]) -> bool {
        self.event.changes.iter().any(|it| words.iter().any(|word| it.field.contains(word)))
    }

    /// The new value of a field.
    pub(super) fn value(&self, field: &str) -> Option<&str> {
        self.event.changes.iter().rfind(|it| it.field == field)?.after.as_deref()
    }

    fn is_of_configuration(&self) -> bool {
        match &*self.event.action {
            "provider.test" => false,
            "source.run" => self.touches(&["failure", "left", "waiting", "changed", "groups"]),
            action => action.split_once('.').is_some_and(|(kind, _)| CONFIGURATION.contains(&kind)),
        }
    }
}

/// Each list has the newest first.
#[derive(Default)]
pub(super) struct RecentChanges {
    /// Changes to the configuration, and to the user who was asked about.
    pub(super) listed: Vec<Change>,
    /// Each user whom a sync has disabled.
    pub(super) leavers: Vec<UserId>,
}

impl RecentChanges {
    /// Reads this node's archive. Blocks.
    pub(super) fn read(
        cluster: &Cluster,
        state: &State,
        since: Timestamp,
        user: Option<UserId>,
    ) -> Result<Self, HistoryError> {
        let mut changes = Self::default();
        let mut events = 0;
        let see = |number: u64, record: Record| {
            if events == EVENTS_MAX || record.time().is_some_and(|time| time < since) {
                return ControlFlow::Break(());
            }
            if let Record::Event(event) = record {
                events += 1;
                changes.add(Change { number, event }, user);
            }
            ControlFlow::Continue(())
        };
        let numbers = first_since(state.history(), Some(since.0))..state.history().next();
        // Sign-ins are skipped unread, except the one that ends the search.
        let is_earlier = |login: &LoginPreview<'_>| login.time < since;
        cluster.visit_some_history(numbers, Order::NewestFirst, None, is_earlier, see)?;
        Ok(changes)
    }

    fn add(&mut self, change: Change, user: Option<UserId>) {
        let is_wanted = match change.event.user {
            Some(_) => change.event.user == user && !change.event.is_export(),
            None => change.is_of_configuration(),
        };
        if change.event.action == "user.leave" && change.touches(&["enabled"]) {
            self.leavers.extend(change.event.user);
        }
        if is_wanted {
            self.listed.push(change);
        }
    }

    /// The entries with this action about the record with this name.
    pub(super) fn about<'a>(
        &'a self,
        action: &'a str,
        name: &'a str,
    ) -> impl Iterator<Item = &'a Change> {
        self.listed.iter().filter(move |it| it.event.action == action && it.event.about == name)
    }
}
