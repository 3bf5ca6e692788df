//! A directory's outage plan and its emergencies, as administrators set and see them. `core` has the rules.

mod readiness;

use std::collections::BTreeSet;
use std::sync::Arc;

use watchword_admin_kit::find::{find_client, find_directory, find_outage_plan};
use watchword_admin_kit::group::name_check::group_not_found;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, EmergencyEndCause, EmergencyView, OUTAGE_HOURS, OUTAGE_PASSWORD_DAYS,
    OutagePlanSpec, OutagePlanView, OutageTrigger,
};
use watchword_auth::Reach;
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::command::{RemoveOutagePlan, SetOutagePlan, StartEmergency, StopEmergency};
use watchword_core::id::{ClientId, DirectoryId, GroupId};
use watchword_core::outage::{Emergency, EndCause, OutagePlan, OutageStart};
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::Directories;

#[compiled_here]
impl Handler<api::ShowOutagePlan> for Directories {
    async fn handle(&self, caller: &Caller, op: api::ShowOutagePlan) -> Result<OutagePlanView> {
        let state = caller.state_for(api::ShowOutagePlan::NEEDS).await?;
        let (id, directory) = find_directory(&state, &op.name)?;
        Ok(OutagePlanView {
            directory: directory.name.to_string(),
            plan: state.outage_plan(id).map(|plan| spec_of(&state, plan)),
            emergency: state.emergency(id).map(|it| emergency_view(it, now(&state))),
        })
    }
}

#[compiled_here]
impl Handler<api::SetOutagePlan> for Directories {
    async fn handle(&self, caller: &Caller, op: api::SetOutagePlan) -> Result<OutagePlanView> {
        let state = caller.state_for(api::SetOutagePlan::NEEDS).await?;
        let (directory, _) = find_directory(&state, &op.name)?;
        let plan = plan_of(&state, directory, &op.body)?;
        caller.propose(SetOutagePlan { directory, plan }.into()).await?;
        caller.call(self, api::ShowOutagePlan { name: op.name }).await
    }
}

#[compiled_here]
impl Handler<api::RemoveOutagePlan> for Directories {
    async fn handle(&self, caller: &Caller, op: api::RemoveOutagePlan) -> Result<()> {
        let state = caller.state_for(api::RemoveOutagePlan::NEEDS).await?;
        let (directory, _) = find_outage_plan(&state, &op.name)?;
        caller.propose(RemoveOutagePlan { directory }.into()).await
    }

    async fn recall(&self, _: &Caller, _: api::RemoveOutagePlan) -> Result<()> {
        Ok(())
    }
}

#[compiled_here]
impl Handler<api::StartEmergency> for Directories {
    async fn handle(&self, caller: &Caller, op: api::StartEmergency) -> Result<OutagePlanView> {
        let state = caller.state_for(api::StartEmergency::NEEDS).await?;
        let (directory, _) = find_outage_plan(&state, &op.name)?;
        let name = op.name;
        match caller.logins.directories.clone().reach(directory).await {
            Reach::Unreachable => {}
            Reach::Answers(why) => {
                return Err(AdminError::Conflict(format!(
                    "directory {name} is not down ({why}), so no emergency was started; to test the \
                     plan, run a drill"
                )));
            }
            Reach::Unknown => {
                return Err(AdminError::Conflict(format!(
                    "the nodes cannot confirm that directory {name} is down, so no emergency was \
                     started; check the status of each node, and try again"
                )));
            }
        }
        caller.propose(StartEmergency { directory }.into()).await?;
        caller.call(self, api::ShowOutagePlan { name }).await
    }

    async fn recall(&self, caller: &Caller, op: api::StartEmergency) -> Result<OutagePlanView> {
        caller.call(self, api::ShowOutagePlan { name: op.name }).await
    }
}

#[compiled_here]
impl Handler<api::EndEmergency> for Directories {
    async fn handle(&self, caller: &Caller, op: api::EndEmergency) -> Result<()> {
        let state = caller.state_for(api::EndEmergency::NEEDS).await?;
        let (directory, _) = find_directory(&state, &op.name)?;
        caller.propose(StopEmergency { directory }.into()).await
    }
}

/// The request that would set `plan` again.
pub fn spec_of(state: &State, plan: &OutagePlan) -> OutagePlanSpec {
    let groups = plan.groups.iter().filter_map(|id| state.group(*id));
    let clients = plan.clients.iter().filter_map(|id| state.client(*id));
    OutagePlanSpec {
        groups: sorted(groups.map(|group| group.name.to_string()).collect()),
        applications: sorted(clients.map(|client| client.name.to_string()).collect()),
        start: trigger(plan.start),
        hours: plan.hours,
        password_days: plan.password_days,
    }
}

/// `core` checks the plan, too, but cannot name the field.
fn plan_of(state: &State, directory: DirectoryId, spec: &OutagePlanSpec) -> Result<OutagePlan> {
    let groups = groups_of(state, &spec.groups)?;
    let clients = clients_of(state, directory, &spec.applications)?;
    for (field, value, range) in [
        ("hours", spec.hours, OUTAGE_HOURS),
        ("password_days", spec.password_days, OUTAGE_PASSWORD_DAYS),
    ] {
        if !range.contains(&value) {
            let unit = field.replace('_', " ");
            let reason =
                format!("{unit} must be from {} to {}, not {value}", range.start(), range.end());
            return Err(AdminError::field(field, reason));
        }
    }
    let start = match spec.start {
        OutageTrigger::Manual => OutageStart::Manual,
        OutageTrigger::Automatic => OutageStart::Automatic,
    };
    Ok(OutagePlan { groups, clients, start, hours: spec.hours, password_days: spec.password_days })
}

fn groups_of(state: &State, names: &[String]) -> Result<Arc<[GroupId]>> {
    if names.is_empty() {
        return Err(AdminError::field("groups", "select at least one group"));
    }
    let mut ids = BTreeSet::new();
    for name in names.iter().map(|name| name.trim()) {
        let Some((id, _)) = state.group_by_name(name) else {
            return Err(AdminError::field("groups", group_not_found(state, name)));
        };
        ids.insert(id);
    }
    Ok(ids.into_iter().collect())
}

fn clients_of(state: &State, directory: DirectoryId, names: &[String]) -> Result<Arc<[ClientId]>> {
    let invalid = |reason: String| AdminError::field("applications", reason);
    if names.is_empty() {
        return Err(invalid("select at least one application".to_owned()));
    }
    let mut ids = BTreeSet::new();
    for name in names.iter().map(|name| name.trim()) {
        let (id, client) = find_client(state, name).map_err(|error| invalid(error.to_string()))?;
        if !OutagePlan::can_cover(client) {
            return Err(invalid(format!(
                "{name} is not a RADIUS application; an outage plan covers only those"
            )));
        }
        // One that the plan has already must not hold up a stricter plan.
        let is_planned = state.outage_plan(directory).is_some_and(|it| it.clients.contains(&id));
        if !is_planned && !client.policy.asks(directory) {
            return Err(invalid(format!(
                "{name} does not use this directory for primary authentication"
            )));
        }
        ids.insert(id);
    }
    Ok(ids.into_iter().collect())
}

fn emergency_view(emergency: &Emergency, now: Timestamp) -> EmergencyView {
    let end_cause = match emergency.end.map(|end| end.cause) {
        None if emergency.is_active(now) => None,
        // The leader records the expiry a few seconds later.
        None | Some(EndCause::Expired) => Some(EmergencyEndCause::Expired),
        Some(EndCause::Returned) => Some(EmergencyEndCause::Returned),
        Some(EndCause::Stopped) => Some(EmergencyEndCause::Stopped),
    };
    EmergencyView {
        since: rfc3339(emergency.since),
        until: rfc3339(emergency.end.map_or(emergency.until, |end| end.time)),
        start: trigger(emergency.start),
        end_cause,
    }
}

fn trigger(start: OutageStart) -> OutageTrigger {
    match start {
        OutageStart::Manual => OutageTrigger::Manual,
        OutageStart::Automatic => OutageTrigger::Automatic,
    }
}

fn sorted(mut names: Vec<String>) -> Vec<String> {
    names.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
    names
}

fn now(state: &State) -> Timestamp {
    clock::now().max(state.time())
}
