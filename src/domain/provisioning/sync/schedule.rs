//! When the next run of a source is due. The state says it, so a new leader keeps the rhythm.

use watchword_core::id::SourceId;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

/// After a failure, the next run starts this soon even if the interval is longer.
const RETRY_MS: u64 = 5 * 60 * 1000;

/// Whether the leader should start a run of the source at `now`.
pub(super) fn is_due(state: &State, id: SourceId, now: Timestamp) -> bool {
    let Some((source, status)) = state.source(id).zip(state.source_status(id)) else {
        return false;
    };
    if source.is_paused || status.is_run_wanted() {
        return !source.is_paused;
    }
    let interval_ms = u64::from(source.interval_seconds) * 1000;
    let wait_ms = if status.failures > 0 { interval_ms.min(RETRY_MS) } else { interval_ms };
    // A start that lies far ahead was stamped by a wrong clock.
    let is_time =
        status.last_run.as_ref().is_some_and(|last| now.0.abs_diff(last.started.0) >= wait_ms);
    match source.directory() {
        // The first run links existing users, so it waits until somebody asks for it.
        Some(_) => is_time,
        // A SCIM client sends each change once. Only a run finds out that a problem has ended.
        None => is_time && (status.failures > 0 || state.source_problems(id).next().is_some()),
    }
}
