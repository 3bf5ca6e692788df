//! Previews a change of an application or a shared policy on the sign-ins of the last 30 days.
//!
//! A [`scan`] reduces the sign-ins to distinct `cases`. The `report` asks `core` what
//! the change does to each. Nothing here decides access, and nothing is proposed.

mod cases;
mod report;
pub mod scan;

use std::sync::Arc;
use std::time::Duration;

use watchword_admin_kit::caller::entry_size;
use watchword_admin_kit::caller::owner::Transition;
use watchword_admin_kit::history::audit::first_since;
use watchword_admin_kit::{AdminError, Caller, Handler, Repetition, Result};
use watchword_api::{self as api, IMPACT_DAYS, ImpactQuery, ImpactReport, ImpactStatus};
use watchword_auth::look_up_accounts;
use watchword_base::{clock, compiled_here};
use watchword_core::Command;
use watchword_core::access::permission::Permission;
use watchword_core::client::{CONSOLE, Client, PORTAL};
use watchword_core::command::Checkpoint;
use watchword_core::id::ClientId;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, HOUR_MS, Timestamp};

use self::cases::Selection;
use self::report::Comparison;
use self::scan::{Progress, ScanRequest};
use crate::Previews;
use crate::client::client_edit;
use crate::policy::{assignment, edited_policy};

/// How long directories get to look users up, if primary authentication changes.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

#[compiled_here]
impl Handler<api::PreviewApplicationEdit> for Previews {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::PreviewApplicationEdit,
    ) -> Result<ImpactReport> {
        let state = caller.state_for(api::PreviewApplicationEdit::NEEDS).await?;
        let command = client_edit(caller, &state, &op.name, op.body).await?;
        impact(self, caller, state, vec![command], op.query).await
    }

    fn repetition(_: &api::PreviewApplicationEdit) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::PreviewPolicyEdit> for Previews {
    async fn handle(&self, caller: &Caller, op: api::PreviewPolicyEdit) -> Result<ImpactReport> {
        let state = caller.state_for(api::PreviewPolicyEdit::NEEDS).await?;
        let command = edited_policy(&state, &op.name, op.body)?.into();
        impact(self, caller, state, vec![command], op.query).await
    }

    fn repetition(_: &api::PreviewPolicyEdit) -> Repetition {
        Repetition::Anew
    }
}

#[compiled_here]
impl Handler<api::PreviewPolicyAssignment> for Previews {
    async fn handle(
        &self,
        caller: &Caller,
        op: api::PreviewPolicyAssignment,
    ) -> Result<ImpactReport> {
        let state = caller.state_for(api::PreviewPolicyAssignment::NEEDS).await?;
        let commands = assignment(caller, &state, &op.name, &op.body.applications).await?;
        impact(self, caller, state, commands, op.query).await
    }

    fn repetition(_: &api::PreviewPolicyAssignment) -> Repetition {
        Repetition::Anew
    }
}

async fn impact(
    previews: &Previews,
    caller: &Caller,
    state: State,
    commands: Vec<Command>,
    query: ImpactQuery,
) -> Result<ImpactReport> {
    let now = clock::now().max(state.time());
    let change = try_out(caller, &state, commands, now).await?;
    let clients = changed_clients(&change);
    let position = log_position(&state, query)?;
    let blank = report::blank(&change.before, &clients, position);
    if clients.is_empty() {
        return Ok(blank);
    }
    let unfinished =
        |status, percent| ImpactReport { status, percent, effects: Vec::new(), ..blank.clone() };
    // This is no error: the caller may still make the change.
    let Ok(visible) = state.reach(&caller.context.actor, Permission::SeeLogins) else {
        return Ok(unfinished(ImpactStatus::NotPermitted, 0));
    };

    let since = period_start(&state, now);
    let records = first_since(state.history(), Some(since.0)).min(position)..position;
    // The state shows a record a moment before the archive has it.
    caller.cluster.catch_up().await?;
    if caller.cluster.lacks_history(&records) {
        return Ok(unfinished(ImpactStatus::Replicating, 0));
    }
    let selection = Selection::new(&change, clients, since);
    let cases = match previews.scan(caller, ScanRequest { selection, records }).await {
        Some(Progress::Done(cases)) => cases,
        Some(Progress::Reading { percent }) => {
            return Ok(unfinished(ImpactStatus::Running, percent));
        }
        Some(Progress::Failed) => return Ok(unfinished(ImpactStatus::Unreadable, 0)),
        None => return Ok(unfinished(ImpactStatus::Busy, 0)),
    };

    let comparison = Arc::new(Comparison { change, now, visible, cases });
    let listing = comparison.clone();
    let wanted = previews.in_turn(move || listing.accounts_to_look_up()).await?;
    let accounts =
        look_up_accounts(&caller.reach.directories, &state, wanted, LOOKUP_TIMEOUT).await;
    previews.in_turn(move || comparison.report(&accounts, blank)).await
}

/// Applies `commands` to a copy of `state`. Refuses them as saving would.
async fn try_out(
    caller: &Caller,
    state: &State,
    commands: Vec<Command>,
    now: Timestamp,
) -> Result<Transition> {
    // An exemption that has just expired is no effect of this change.
    let before = if state.has_expired_exemptions(now) {
        state.foresee(now, Checkpoint.into())?
    } else {
        state.clone()
    };
    let mut after = before.clone();
    for command in commands {
        let command = caller.context.sign(&caller.cluster, entry_size::fitting(state, command)?)?;
        let step = Transition { after: after.foresee(now, command.clone())?, before: after };
        caller.check_owner_remains(&command, &step).await?;
        after = step.after;
    }
    Ok(Transition { before, after })
}

/// The applications whose policy or allowed groups differ, sorted by id.
fn changed_clients(Transition { before, after }: &Transition) -> Vec<ClientId> {
    let differs = |(old, new): (&Client, &Client)| {
        old.policy != new.policy || old.allowed_groups() != new.allowed_groups()
    };
    let all = before.clients().map(|(id, _)| id).chain([CONSOLE, PORTAL]);
    let mut changed: Vec<_> =
        all.filter(|id| before.client(*id).zip(after.client(*id)).is_some_and(differs)).collect();
    changed.sort_unstable();
    changed.dedup();
    changed
}

/// The first record that the preview leaves out. Records have the same numbers on all nodes.
fn log_position(state: &State, query: ImpactQuery) -> Result<u64> {
    let end = state.history().next();
    match query.log_position {
        Some(position) if position > end => Err(AdminError::invalid(format!(
            "log_position {position} is beyond the end of the log; omit it to start a new preview"
        ))),
        position => Ok(position.unwrap_or(end)),
    }
}

/// It is a full hour, so that the requests of one preview ask for the same scan.
fn period_start(state: &State, now: Timestamp) -> Timestamp {
    let start = now.0.saturating_sub(IMPACT_DAYS * DAY_MS).max(state.history_since().0);
    Timestamp(start.next_multiple_of(HOUR_MS))
}
