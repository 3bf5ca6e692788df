//! A caller who has lost everything: one administrator requests the recovery, and another approves it.

use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, AlertCode, AlertView, HelpCallView};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_core::Refusal;
use watchword_core::access::role::UserScope;
use watchword_core::command::{ApproveRecovery, RequestRecovery};
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::recovery::CallerCheck;

use super::help_call::{begun_call, call_view, helper_name, id_of};
use super::now;
use crate::Recovery;

#[compiled_here]
impl Handler<api::RequestRecovery> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::RequestRecovery) -> Result<HelpCallView> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::RequestRecovery::NEEDS, &op.user)?;
        caller.propose(RequestRecovery { user, reason: op.body.reason.into() }.into()).await?;
        begun_call(caller, user).await
    }
}

#[compiled_here]
impl Handler<api::ApproveRecovery> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::ApproveRecovery) -> Result<()> {
        let state = caller.state().await?;
        let (user, _) = caller.find_visible(&state, api::ApproveRecovery::NEEDS, &op.user)?;
        let call = state.help_call(user, now(&state));
        let call = call.filter(|call| op.body.id.as_ref().is_none_or(|id| *id == id_of(call)));
        let since = call.ok_or(Refusal::HelpCallUnknown)?.since;
        caller.propose(ApproveRecovery { user, since }.into()).await
    }
}

#[compiled_here]
impl Handler<api::ListRecoveries> for Recovery {
    async fn handle(&self, caller: &Caller, _: api::ListRecoveries) -> Result<Vec<HelpCallView>> {
        let state = caller.state_for(api::ListRecoveries::NEEDS).await?;
        let visible = state.help_calls(now(&state)).filter(|(user, call)| {
            matches!(call.check, CallerCheck::Approval { .. })
                && caller.is_permitted(&state, api::ListRecoveries::NEEDS, Some(*user))
        });
        let mut requests: Vec<_> = visible.collect();
        requests.sort_by_key(|(_, call)| call.since);
        Ok(requests.into_iter().map(|(user, call)| call_view(caller, &state, user, call)).collect())
    }
}

/// One alert for each user within `reach` whose recovery waits for an approval.
pub fn alerts(state: &State, reach: &UserScope, now: Timestamp) -> Vec<AlertView> {
    let mut alerts = Vec::new();
    for (user, call) in state.help_calls(now) {
        if call.awaits_approval() && state.user(user).is_some_and(|user| reach.covers(Some(user))) {
            let (name, helper) = (state.own_name(user), helper_name(state, call.helper));
            let text = format!(
                "{helper} requested account recovery for {name}, who could not be verified. Another \
                 administrator must approve or reject the request before {}.",
                rfc3339(call.until())
            );
            // Other alerts of this kind may be about the same user.
            let alert = AlertCode::RecoveryPending.about(format!("request for {name}"), text);
            alerts.push(AlertView { time: Some(rfc3339(call.since)), ..alert });
        }
    }
    alerts
}
