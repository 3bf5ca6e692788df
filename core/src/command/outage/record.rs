//! What the audit log says about outage plans and emergencies.

use crate::command::audit::{Subject, Target, client_name};
use crate::format::Fields;
use crate::history::record::{Event, Record};
use crate::id::DirectoryId;
use crate::node::{FOUNDER, NodeId};
use crate::outage::{Emergency, EmergencyEnd, EndCause, OutageStart};
use crate::state::State;
use crate::time::Timestamp;

pub(super) fn plan_subject(state: &State, directory: DirectoryId) -> Subject {
    Subject::new(name(state, directory), Target::OutagePlan(directory))
}

pub(super) fn emergency_subject(state: &State, directory: DirectoryId) -> Subject {
    Subject::new(name(state, directory), Target::Emergency(directory))
}

pub(in crate::command) fn add_plan(fields: &mut Fields, state: &State, directory: DirectoryId) {
    let Some(plan) = state.outage_plan(directory) else { return };
    let groups = plan.groups.iter().filter_map(|id| state.group(*id));
    fields.add_texts("groups", groups.map(|group| &group.name));
    fields.add_texts("clients", plan.clients.iter().map(|id| client_name(state, *id)));
    let start = match plan.start {
        OutageStart::Manual => "manual",
        OutageStart::Automatic => "automatic",
    };
    fields.add_texts("start", [start]);
    fields.add("hours", &plan.hours);
    fields.add("password_days", &plan.password_days);
}

/// An emergency has either its planned end or its real one, so that each start shows the first.
pub(in crate::command) fn add_emergency(fields: &mut Fields, emergency: &Emergency) {
    let Some(end) = emergency.end else {
        fields.add("until", &emergency.until);
        return;
    };
    let cause = match end.cause {
        EndCause::Returned => "directory returned",
        EndCause::Expired => "expired",
        EndCause::Stopped => "stopped",
    };
    fields.add("ended", &end.time);
    fields.add_texts("cause", [cause]);
}

/// Makes `next` the emergency of `directory`. If that starts or ends it, the audit log says so in the
/// name of `node`.
pub(super) fn change_emergency(
    state: &mut State,
    node: NodeId,
    directory: DirectoryId,
    next: Emergency,
) {
    let subject = emergency_subject(state, directory);
    let before = subject.fields(state);
    let earlier = state.outages.emergencies.insert(directory, next);
    let action = match earlier.filter(|earlier| earlier.since == next.since) {
        None => "emergency.start",
        Some(earlier) if earlier.end == next.end => return,
        Some(_) if next.end.is_none() => "emergency.resume",
        Some(_) => "emergency.end",
    };
    let changes = before.changes(&subject.fields(state));
    let event = Event { about: subject.name, changes, ..Event::by_node(node, action, state.time) };
    state.add_record(Record::Event(Box::new(event)));
}

/// Records the end of an emergency that has none yet, before it is replaced or removed.
pub(in crate::command) fn close_emergency(
    state: &mut State,
    directory: DirectoryId,
    now: Timestamp,
) {
    let Some(latest) = state.emergency(directory).map(|it| it.at(now)) else { return };
    let end = latest.end.unwrap_or(EmergencyEnd { time: now, cause: EndCause::Stopped });
    change_emergency(state, FOUNDER, directory, Emergency { end: Some(end), ..latest });
}

fn name(state: &State, directory: DirectoryId) -> &str {
    state.directory(directory).map_or("", |directory| &directory.name)
}
