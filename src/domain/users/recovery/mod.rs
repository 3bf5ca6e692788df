//! Account recovery by a help desk. `core` decides who must verify a caller, and refuses the change itself.

mod access_pass;
pub mod approval;
mod help_call;

use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, AccessPassView, PORTAL_PAGE, RecoveryView};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_core::user::UserEntry;
use watchword_core::user::recovery::AccessPass;

use self::help_call::call_view;
use crate::Recovery;

/// Waits while the check of a caller is pending.
#[compiled_here]
impl Handler<api::ShowRecovery> for Recovery {
    async fn handle(&self, caller: &Caller, op: api::ShowRecovery) -> Result<RecoveryView> {
        let state = caller.state().await?;
        let (user, record) = caller.find_visible(&state, api::ShowRecovery::NEEDS, &op.user)?;
        let pending = state.help_call(user, now(&state)).filter(|call| call.cleared.is_none());
        let Some(pending) = pending.filter(|_| op.query.wait > 0) else {
            return Ok(recovery_view(caller, &state, (user, record)));
        };
        let mut changes = caller.cluster.changes();
        let has_moved = |state: &State| state.help_call(user, now(state)) != Some(pending);
        let moved =
            async { while !caller.cluster.look(has_moved) && changes.changed().await.is_ok() {} };
        // Whatever ends the wait, the answer is the state at that time.
        caller
            .stop
            .run_until_cancelled(tokio::time::timeout(wait_time(op.query.wait), moved))
            .await;
        let state = caller.cluster.state();
        let user = caller.find_visible(&state, api::ShowRecovery::NEEDS, &op.user)?;
        Ok(recovery_view(caller, &state, user))
    }
}

fn recovery_view(caller: &Caller, state: &State, (user, record): UserEntry<'_>) -> RecoveryView {
    let now = now(state);
    let used = state.effective_pass(user, now).filter(|pass| pass.uses_left == 0);
    RecoveryView {
        is_available: true,
        must_verify: state.must_verify(&caller.context.actor, user, now),
        call: state.help_call(user, now).map(|call| call_view(caller, state, user, call)),
        access_pass: state.access_pass(user, now).map(pass_view),
        used_access_pass: used.map(pass_view),
        portal_obstacle: state.portal_obstacle(record).map(str::to_owned),
    }
}

pub(crate) fn pass_view(pass: &AccessPass) -> AccessPassView {
    AccessPassView {
        expires: rfc3339(pass.until),
        uses_left: pass.uses_left,
        issued_by: pass.by.to_string(),
        reason: pass.reason.to_string(),
    }
}

fn now(state: &State) -> Timestamp {
    clock::now().max(state.time())
}

/// The address of a page of the portal, if the public URL is set.
fn portal_url(state: &State, page: &str) -> Option<String> {
    let url = state.settings().app_url();
    (!url.is_empty()).then(|| format!("{}{PORTAL_PAGE}{page}", url.trim_end_matches('/')))
}
