//! Finds conflicts in the audit log, for a record that no file has applied since feature level 6.
//!
//! The log does not say which changes came from a file. So a change conflicts if it brings back a value that any
//! earlier change has taken away.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use watchword_admin_kit::{AdminError, Result};
use watchword_api::ConfigurationAction;
use watchword_base::clock::rfc3339;
use watchword_cluster::{Cluster, HistoryError, Order, off_thread};
use watchword_core::history::record::{Event, FieldChange, Record};

use super::what_happened;
use crate::configuration::section::Section;

const KEY_ADDED: &str = "key.add";
const KEY_REVOKED: &str = "access.end";

/// A change that may widen access.
pub(super) struct Suspect {
    /// Its place in the plan.
    pub(super) number: usize,
    pub(super) section: Section,
    pub(super) action: ConfigurationAction,
    /// The fields by which it may do so.
    pub(super) fields: Vec<String>,
    /// Its audit records.
    pub(super) events: Vec<Event>,
}

/// The conflicts of `suspects`, by their numbers.
pub(super) async fn conflicts(
    cluster: &Cluster,
    suspects: Vec<Suspect>,
) -> Result<BTreeMap<usize, String>> {
    if suspects.is_empty() {
        return Ok(BTreeMap::new());
    }
    let records = 0..cluster.read_archived().await?.history().next();
    if cluster.lacks_history(&records) {
        let reason = "this node is still fetching the logs from other nodes; try again later, or use another node";
        return Err(AdminError::Conflict(reason.to_owned()));
    }
    let cluster = cluster.clone();
    let searching = off_thread(move || {
        let mut by_subject = BTreeMap::<String, Vec<(&Suspect, &Event)>>::new();
        for suspect in &suspects {
            for planned in &suspect.events {
                for subject in subjects(planned) {
                    by_subject.entry(subject).or_default().push((suspect, planned));
                }
            }
        }
        let mut found = BTreeMap::new();
        let see = |_, record| {
            let Record::Event(logged) = record else { return ControlFlow::Continue(()) };
            for subject in subjects(&logged) {
                for (suspect, planned) in by_subject.get(&subject).into_iter().flatten() {
                    if suspect.undoes(planned, &logged) {
                        let what = what_happened(suspect.section, suspect.action, &suspect.fields);
                        found.insert(suspect.number, format!("{what} at {}", rfc3339(logged.time)));
                    }
                }
            }
            ControlFlow::Continue(())
        };
        cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
        Ok::<_, HistoryError>(found)
    });
    Ok(searching.await.map_err(|_| AdminError::UnexpectedResult)??)
}

impl Suspect {
    /// Whether its event `planned` undoes `logged`, which is about the same record.
    fn undoes(&self, planned: &Event, logged: &Event) -> bool {
        if [KEY_ADDED, KEY_REVOKED].contains(&planned.action.as_str()) {
            return planned.action == KEY_ADDED && logged.action == KEY_REVOKED;
        }
        let is_creation = logged.changes.iter().all(|it| it.before.is_none());
        let is_in_record = matches!(self.section, Section::Settings | Section::Administrators);
        match self.action {
            ConfigurationAction::Create if !is_in_record => {
                let renames = |it: &FieldChange| it.field == "name" && it.before.is_some();
                logged.changes.iter().any(renames)
                    || logged.action.ends_with(".remove")
                    || logged.action == "site.forbid_alone"
            }
            ConfigurationAction::Update if is_creation && logged.action.ends_with(".add") => false,
            _ => {
                planned.changes.iter().any(|it| logged.changes.iter().any(|old| restores(it, old)))
            }
        }
    }
}

/// The names of the record that `event` is about. They outlast its deletion, and a rename.
fn subjects(event: &Event) -> BTreeSet<String> {
    let field = |name| event.changes.iter().find(|it| it.field == name);
    if [KEY_ADDED, KEY_REVOKED].contains(&event.action.as_str()) {
        let id = field("id").and_then(|it| it.before.as_ref().or(it.after.as_ref()));
        return id.into_iter().map(|id| format!("key {id}")).collect();
    }
    let kind = event.action.split('.').next().unwrap_or_default();
    if let Some(user) = event.user {
        return [format!("{kind} {user}")].into();
    }
    let traced = event.trace.as_ref().and_then(|trace| trace.subject.as_ref());
    traced
        .map(|id| format!("{id:?}"))
        .into_iter()
        .chain([format!("{kind} {}", event.about)])
        .collect()
}

/// Whether `planned` brings back something that `logged` has taken from the same field.
fn restores(planned: &FieldChange, logged: &FieldChange) -> bool {
    let is_role = planned.field.starts_with("roles.") && planned.field != "roles.until";
    if planned.field != logged.field || (is_role && planned.after.is_none()) {
        return false;
    }
    // The log does not show secrets, so any may be the earlier one.
    if planned.field.ends_with("secret.number") || planned.after == logged.before {
        return true;
    }
    let removed = &items(logged.before.as_ref()) - &items(logged.after.as_ref());
    let added = &items(planned.after.as_ref()) - &items(planned.before.as_ref());
    !removed.is_disjoint(&added)
}

fn items(list: Option<&Arc<str>>) -> BTreeSet<&str> {
    list.into_iter().flat_map(|text| text.split(", ")).collect()
}
