//! Lists and shows sign-ins.

use watchword_admin_kit::history::attempt::{AttemptReader, ShownApplication, askers};
use watchword_admin_kit::history::user_records::check_record_owner;
use watchword_admin_kit::history::wait_time;
use watchword_admin_kit::search::by_full_name;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, AttemptQuery, AttemptView, Records};
use watchword_base::compiled_here;
use watchword_core::state::State;

use crate::Logs;

#[compiled_here]
impl Handler<api::ListAttempts> for Logs {
    async fn handle(&self, caller: &Caller, op: api::ListAttempts) -> Result<Records<AttemptView>> {
        let mut query = op.query;
        let wait = wait_time(query.wait_seconds.unwrap_or(0));
        let mut changes = caller.cluster.changes();
        let deadline = tokio::time::Instant::now() + wait;
        let from = query.from;
        loop {
            let state = caller.state_for(api::ListAttempts::NEEDS).await?;
            let mut page = permitted_attempts(caller, &state, &query).await;
            if page.is_err()
                && let Some(name) =
                    by_full_name(caller, &state, api::ListAttempts::NEEDS, query.user.as_deref())
                        .await?
            {
                query.user = Some(name);
                page = permitted_attempts(caller, &state, &query).await;
            }
            let page = page?;
            let waits = from.is_some_and(|from| state.attempts().next() <= from);
            if !page.items.is_empty() || !waits {
                return Ok(page);
            }
            let changed = caller.stop.run_until_cancelled(changes.changed());
            match tokio::time::timeout_at(deadline, changed).await {
                // On a busy cluster a change is always ready, so the timeout never fires.
                Ok(Some(Ok(()))) if tokio::time::Instant::now() < deadline => {}
                // The time is over, or the node stops: the answer is an empty page.
                Ok(_) | Err(_) => return Ok(page),
            }
        }
    }
}

#[compiled_here]
impl Handler<api::ShowAttempt> for Logs {
    async fn handle(&self, caller: &Caller, op: api::ShowAttempt) -> Result<AttemptView> {
        let state = caller.state_for(api::ShowAttempt::NEEDS).await?;
        let reader = AttemptReader::Permitted(caller.context.actor.clone());
        let history = caller.history.clone();
        let reading =
            watchword_cluster::off_thread(move || history.read_attempt(&state, op.number, &reader));
        let found = reading.await.map_err(|_| AdminError::UnexpectedResult)??;
        found.ok_or_else(|| AdminError::NotFound { what: "sign-in", name: op.number.to_string() })
    }
}

#[compiled_here]
impl Handler<api::ListAttemptApplications> for Logs {
    async fn handle(
        &self,
        caller: &Caller,
        _: api::ListAttemptApplications,
    ) -> Result<Vec<String>> {
        let state = caller.state_for(api::ListAttemptApplications::NEEDS).await?;
        let mut names: Vec<_> =
            askers(&state).map(|client| ShownApplication::of(&state, client).application).collect();
        names.sort_by_cached_key(|name| (name.to_lowercase(), name.clone()));
        names.dedup();
        Ok(names)
    }
}

async fn permitted_attempts(
    caller: &Caller,
    state: &State,
    query: &AttemptQuery,
) -> Result<Records<AttemptView>> {
    check_record_owner(caller, state, api::ListAttempts::NEEDS, query.user.as_deref())?;
    let reader = AttemptReader::Permitted(caller.context.actor.clone());
    caller.history.attempts_page(state, query, reader).await
}
