//! Lists the audit log.

use watchword_admin_kit::history::user_records::check_record_owner;
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::search::by_full_name;
use watchword_admin_kit::{Caller, Handler, Result};
use watchword_api::{self as api, AuditQuery, AuditView, Records};
use watchword_base::compiled_here;
use watchword_core::state::State;

use crate::Logs;

#[compiled_here]
impl Handler<api::ListChanges> for Logs {
    async fn handle(&self, caller: &Caller, op: api::ListChanges) -> Result<Records<AuditView>> {
        let mut query = op.query;
        let wait = wait_time(query.wait_seconds.unwrap_or(0));
        let mut changes = caller.cluster.changes();
        let deadline = tokio::time::Instant::now() + wait;
        loop {
            let state = caller.state_for(api::ListChanges::NEEDS).await?;
            let mut page = permitted_changes(caller, &state, &query).await;
            if !page.as_ref().is_ok_and(|page| !page.items.is_empty())
                && let Some(name) =
                    by_full_name(caller, &state, api::ListChanges::NEEDS, query.user.as_deref())
                        .await?
            {
                query.user = Some(name);
                page = permitted_changes(caller, &state, &query).await;
            }
            let page = page?;
            if !page.items.is_empty() || query.from.is_none() {
                return Ok(page);
            }
            let changed = caller.stop.run_until_cancelled(changes.changed());
            match tokio::time::timeout_at(deadline, changed).await {
                // On a busy cluster a change is always ready, so the timeout never fires.
                Ok(Some(Ok(()))) if tokio::time::Instant::now() < deadline => {}
                Ok(_) | Err(_) => return Ok(page),
            }
        }
    }
}

async fn permitted_changes(
    caller: &Caller,
    state: &State,
    query: &AuditQuery,
) -> Result<Records<AuditView>> {
    check_record_owner(caller, state, api::ListChanges::NEEDS, query.user.as_deref())?;
    caller.history.audit_page(caller.context.actor.clone(), state.clone(), query.clone()).await
}
