//! The metrics of sources, and of the reminders that follow invitations.

use std::sync::Arc;

use metrics::{counter, describe_counter};
use watchword_admin_kit::mail::reminder::REMINDERS;
use watchword_core::sync::{PersonOutcome, RunCounts};

use super::Synchroniser;

/// Runs that have ended, by `source` and `result`.
const RUNS: &str = "watchword_sync_runs_total";
/// Changes of users, by `source` and `effect`.
const PEOPLE: &str = "watchword_sync_people_total";
/// Mails with invitations, by `source` and `result`.
const INVITATIONS: &str = "watchword_sync_invitations_total";

/// Describes the metrics to the recorder of the process.
pub fn describe() {
    describe_counter!(RUNS, "Completed syncs, by source and result.");
    describe_counter!(PEOPLE, "Users changed by sync, by source and effect.");
    describe_counter!(INVITATIONS, "Invitation email attempts, by source and result.");
    describe_counter!(REMINDERS, "Enrolment reminder email attempts, by result.");
}

/// What the state says about a source: its name, and each gauge with its value.
pub type SourceGauges = (Arc<str>, [(&'static str, u64); 7]);

impl Synchroniser {
    /// The gauges of all sources. They are the same at every node.
    pub fn source_gauges(&self) -> Vec<SourceGauges> {
        let state = self.replica.cluster.state();
        let gauges = state.sources().filter_map(|(id, source)| {
            let status = state.source_status(id)?;
            let (all, leavers) = (state.linked_count(id), state.leaver_count(id));
            let gauges = [
                ("watchword_source_people", all.saturating_sub(leavers) as u64),
                ("watchword_source_leavers", leavers as u64),
                ("watchword_source_waiting_leavers", state.waiting_count(id) as u64),
                (
                    "watchword_source_waiting_memberships",
                    state.waiting_departures(id).count() as u64,
                ),
                ("watchword_source_passed_over", state.source_problems(id).count() as u64),
                ("watchword_source_failed_runs", u64::from(status.failures)),
                (
                    "watchword_source_last_success_timestamp_seconds",
                    status.succeeded.map_or(0, |time| time.seconds()),
                ),
            ];
            Some((source.name.clone(), gauges))
        });
        gauges.collect()
    }
}

/// Counts a run that has ended.
pub(super) fn count_run(source: &str, has_failed: bool) {
    let result = if has_failed { "failed" } else { "ok" };
    counter!(RUNS, "source" => source.to_owned(), "result" => result).increment(1);
}

/// Counts what a batch has done.
pub(super) fn count_outcomes(source: &str, outcomes: &[PersonOutcome]) {
    let mut counts = RunCounts::default();
    outcomes.iter().for_each(|outcome| counts.add(outcome.effect));
    let RunCounts { added, linked, changed, returned, left, waiting, .. } = counts;
    for (effect, count) in [
        ("added", added),
        ("linked", linked),
        ("changed", changed),
        ("returned", returned),
        ("left", left),
        ("waiting", waiting),
    ] {
        counter!(PEOPLE, "source" => source.to_owned(), "effect" => effect).increment(count);
    }
}

/// Counts a try to mail an invitation.
pub(super) fn count_invitation(source: &str, is_sent: bool) {
    let result = if is_sent { "sent" } else { "failed" };
    counter!(INVITATIONS, "source" => source.to_owned(), "result" => result).increment(1);
}
