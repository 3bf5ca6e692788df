//! Sources, their runs and their users' links, as the API shows them.

use std::sync::Arc;

use watchword_admin_kit::directory::uuid;
use watchword_admin_kit::source::{rule_of, source_type};
use watchword_admin_kit::{AdminError, Result};
use watchword_api::{
    EntryName, RuleSpec, RuleView, RunView, SourceDirectoryView, SourceEdit, SourceLimitsSpec,
    SourceState, SourceView,
};
use watchword_base::clock::rfc3339;
use watchword_core::Refusal;
use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::sync::{
    DirectorySource, Linking, RunReport, SourceLimits, SourceObject, SourceStatus, SyncRule,
    SyncSource,
};
use watchword_core::time::Timestamp;

use super::draft::NO_ATTRIBUTE;
use super::user_attribute::{self, missing_defaults};

/// It counts the people of each rule, so it runs on a thread of its own.
pub(super) async fn source_view(state: &State, id: SourceId) -> Result<SourceView> {
    let state = state.clone();
    let view = watchword_cluster::off_thread(move || describe(&state, id)).await;
    Ok(view.map_err(|_| AdminError::UnexpectedResult)?.ok_or(Refusal::SourceUnknown)?)
}

fn describe(state: &State, id: SourceId) -> Option<SourceView> {
    let (source, status) = (state.source(id)?, state.source_status(id)?);
    let rule_view = |rule| RuleView { rule: rule_spec(rule), people: 0 };
    let mut rules: Vec<_> = source.rules.iter().map(rule_view).collect();
    let links = state.linked_users(id).filter_map(|(_, user)| user.link.as_deref());
    for place in links.filter_map(rule_of) {
        if let Some(rule) = rules.get_mut(place) {
            rule.people += 1;
        }
    }
    let (leavers, waiting) = (state.leaver_count(id), state.waiting_count(id));
    let waiting_memberships = state.waiting_departures(id).count();
    let last_run = status.last_run.as_deref().zip(status.ended);
    Some(SourceView {
        id: id.to_string(),
        name: source.name.to_string(),
        kind: source_type(source),
        state: source_state(source, status, waiting + waiting_memberships),
        paused: source.is_paused,
        rules,
        leaver_limit: source.leaver_limit,
        delete_after_days: source.delete_after_days.unwrap_or(0),
        links_existing: source.linking != Linking::Off,
        country: filled(&source.country),
        directory: source.directory().map(|it| directory_view(state, source, it)),
        people: state.linked_count(id).saturating_sub(leavers),
        leavers,
        waiting,
        passed_over: state.source_problems(id).count(),
        last_run: last_run.map(|(report, ended)| run_view(report, ended)),
        failing_since: status.failing_since.map(rfc3339),
        restored_from: status.restored_from.map(rfc3339),
        limits: (source.limits != SourceLimits::default()).then(|| limits_spec(&source.limits)),
        recreated: Some(state.recreated_count(id)).filter(|count| *count > 0),
        waiting_memberships,
        link_candidates: state.link_candidates(id).count(),
        ignored_groups: ignored_groups(state, id, source),
        user_attributes: user_attribute::view(&source.attributes),
        missing_default_attributes: user_attribute::view(&missing_defaults(source)),
    })
}

/// The edit that gives a source all the settings of `source`.
pub fn source_edit(state: &State, source: &SyncSource) -> SourceEdit {
    let reading = source.directory().map(|it| directory_view(state, source, it));
    let mut user_attributes = user_attribute::view(&source.attributes);
    let removed = missing_defaults(source);
    user_attributes.extend(removed.iter().map(|it| (it.name.to_string(), String::new())));
    SourceEdit {
        name: None,
        rules: Some(source.rules.iter().map(rule_spec).collect()),
        interval_seconds: reading.as_ref().map(|it| it.interval_seconds),
        paused: Some(source.is_paused),
        leaver_limit: Some(source.leaver_limit),
        delete_after_days: Some(source.delete_after_days.unwrap_or(0)),
        // A directory links for one run, so that is no setting of it.
        links_existing: reading.is_none().then_some(source.linking != Linking::Off),
        preset: reading.as_ref().map(|it| it.preset.clone()),
        country: Some(source.country.to_string()),
        person_filter: reading.as_ref().map(|it| it.person_filter.clone()),
        attributes: reading.map(|it| it.attributes),
        user_attributes: Some(user_attributes),
        default_attributes: false,
        limits: Some(limits_spec(&source.limits)),
    }
}

/// The groups of a SCIM client whose members get nothing from them, by name.
fn ignored_groups(state: &State, id: SourceId, source: &SyncSource) -> Vec<String> {
    let ignored = state.scim_groups(id).filter(|(_, sent)| {
        source.limits.group_for(&sent.name).is_none() && state.group_fed_by(source, sent).is_none()
    });
    let mut names: Vec<_> = ignored.map(|(_, sent)| sent.name.to_string()).collect();
    names.sort_unstable();
    names
}

fn limits_spec(SourceLimits { domains, groups }: &SourceLimits) -> SourceLimitsSpec {
    let texts = |names: &[Arc<str>]| names.iter().map(ToString::to_string).collect();
    SourceLimitsSpec { domains: texts(domains), groups: groups.as_deref().map(texts) }
}

fn source_state(source: &SyncSource, status: &SourceStatus, waiting: usize) -> SourceState {
    let is_new = source.directory().is_some() && status.last_run.is_none();
    let states = [
        (source.is_paused, SourceState::Paused),
        (waiting > 0, SourceState::Waiting),
        (status.failing_since.is_some(), SourceState::Failing),
        (status.is_run_wanted() || status.run.is_some(), SourceState::Running),
        (is_new, SourceState::New),
    ];
    states.into_iter().find(|(is_so, _)| *is_so).map_or(SourceState::Ok, |(_, state)| state)
}

fn directory_view(
    state: &State,
    source: &SyncSource,
    reading: &DirectorySource,
) -> SourceDirectoryView {
    let attribute = |(field, name): (&str, &Arc<str>)| {
        (field.to_owned(), filled(name).unwrap_or_else(|| NO_ATTRIBUTE.to_owned()))
    };
    SourceDirectoryView {
        name: state.directory(reading.id).map(|it| it.name.to_string()).unwrap_or_default(),
        interval_seconds: source.interval_seconds,
        preset: reading.preset.name().to_owned(),
        person_filter: reading.person_filter.to_string(),
        attributes: reading.attributes.fields().into_iter().map(attribute).collect(),
    }
}

fn rule_spec(rule: &SyncRule) -> RuleSpec {
    let entry = |object: &SourceObject| EntryName {
        name: object.name.to_string(),
        id: object.id.map(uuid),
    };
    RuleSpec {
        container: rule.container.as_ref().map(entry),
        group: rule.group.as_ref().map(entry),
        nested: rule.is_nested,
        filter: filled(&rule.filter),
        exclude: rule.excludes,
        groups: rule.groups.iter().map(ToString::to_string).collect(),
        phones: rule.phones.iter().map(ToString::to_string).collect(),
        language: rule.language.map(|language| language.to_string()),
        method: rule.method,
        invite: rule.invites,
    }
}

fn run_view(report: &RunReport, ended: Timestamp) -> RunView {
    let number = |count: u64| usize::try_from(count).unwrap_or(usize::MAX);
    RunView {
        started: rfc3339(report.started),
        ended: rfc3339(ended),
        read: how_it_read(report),
        notes: report.notes.iter().map(ToString::to_string).collect(),
        failure: report.failure.as_deref().map(str::to_owned),
        added: number(report.counts.added),
        linked: number(report.counts.linked),
        changed: number(report.counts.changed),
        returned: number(report.counts.returned),
        left: number(report.counts.left),
        waiting: number(report.counts.waiting),
        passed_over: number(report.counts.passed_over),
        changed_groups: number(report.counts.groups),
    }
}

fn how_it_read(RunReport { server, method, full_reason, counts, .. }: &RunReport) -> String {
    let entries = if counts.read == 1 { "entry" } else { "entries" };
    let from = if server.is_empty() { String::new() } else { format!(" from {server}") };
    let how = match full_reason {
        Some(reason) => format!(" (full sync). {reason}"),
        None if method.is_empty() => ".".to_owned(),
        None => format!(" (incremental sync, {method})."),
    };
    format!("Read {} {entries}{from}{how}", counts.read)
}

fn filled(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}
