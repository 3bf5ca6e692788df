//! Ends a run.

use std::sync::Arc;

use super::put_source::require;
use super::record::{SyncRecorder, field};
use crate::access::actor::Actor;
use crate::command::{Apply, Moment, Refusal};
use crate::history::record::FieldChange;
use crate::id::SourceId;
use crate::limits::{CURSOR_BYTES_MAX, RUN_NOTES_MAX, SOURCE_PROBLEMS_MAX};
use crate::node::NodeId;
use crate::state::State;
use crate::sync::problems::clipped;
use crate::sync::{Linking, RunCounts, RunReport, RunTicket};

/// Ends a run, and records its result. A run without changes writes nothing else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndRun {
    /// The source.
    pub source: SourceId,
    /// The run.
    pub run: RunTicket,
    /// The node that has made it.
    pub node: NodeId,
    /// Its result.
    pub report: RunReport,
    /// Where the next run goes on. A run that has failed leaves the cursor as it is.
    pub cursor: Option<Arc<[u8]>>,
}

impl Apply for EndRun {
    fn apply(&self, state: &mut State, at: Moment) -> Result<(), Refusal> {
        let Self { source: id, run, node, ref report, ref cursor } = *self;
        let status = state.source_status(id).ok_or(Refusal::SourceUnknown)?;
        if !status.admits(&run) {
            return Err(Refusal::RunSuperseded);
        }
        require(cursor.as_ref().is_none_or(|cursor| cursor.len() <= CURSOR_BYTES_MAX), || {
            format!("the sync position cannot exceed {CURSOR_BYTES_MAX} bytes")
        })?;
        // After a wrong filter was corrected, the few who still wait are ordinary leavers. If
        // nobody stays, it was not corrected.
        let releases = status.cursor.is_none()
            && state.linked_count(id) > state.leaver_count(id) + state.waiting_count(id)
            && state.source(id).is_some_and(|source| !state.brake_holds(id, source, 0, at.now))
            && !state.holds_any_departures(id, at.now)
            && !state.awaits_relinking(id);
        let has_people = state.linked_count(id) > 0;
        let report = bounded(report);
        let record = state.sources.record_mut(id).ok_or(Refusal::SourceUnknown)?;
        // Also after a failure: the next run may come long after the preview.
        if record.source.relinking != Linking::Off {
            Arc::make_mut(&mut record.source).relinking = Linking::Off;
        }
        let status = &mut record.status;
        status.note_write(None);
        status.runs_served = status.runs_served.max(run.requests);
        status.ended = Some(at.now);
        if report.failure.is_some() {
            status.failing_since.get_or_insert(at.now);
            status.failures = status.failures.saturating_add(1);
        } else {
            (status.succeeded, status.failing_since, status.failures) = (Some(at.now), None, 0);
            status.cursor = cursor.clone();
            if releases {
                status.approved = status.holds;
            }
            // Only a full run finds the people again who did not fit into the list.
            if status.has_unlisted_problems && record.problems.len() < SOURCE_PROBLEMS_MAX {
                (status.has_unlisted_problems, status.cursor) = (false, None);
            }
            if record.source.directory().is_some() {
                status.restored_from = None;
            }
            if has_people && record.source.directory().is_some() {
                Arc::make_mut(&mut record.source).linking = Linking::Off;
            }
        }
        let fields = fields(&report);
        status.last_run = Some(Arc::new(report));
        SyncRecorder::new(state, &Actor::Node(node), id).source(state, "source.run", fields);
        Ok(())
    }
}

/// The report with texts of bounded length. A server's long complaint must not hide that a run failed.
fn bounded(report: &RunReport) -> RunReport {
    RunReport {
        started: report.started,
        server: clipped(&report.server),
        method: clipped(&report.method),
        full_reason: report.full_reason.as_ref().map(clipped),
        counts: report.counts,
        notes: report.notes.iter().take(RUN_NOTES_MAX).map(clipped).collect(),
        failure: report.failure.as_ref().map(clipped),
    }
}

/// What the history says about a run.
fn fields(report: &RunReport) -> Vec<FieldChange> {
    let RunCounts { read, added, linked, changed, returned, left, waiting, passed_over, groups } =
        report.counts;
    let texts = [
        ("result", Some(if report.failure.is_some() { "failed" } else { "ok" })),
        ("failure", report.failure.as_deref()),
        ("server", Some(&*report.server).filter(|server| !server.is_empty())),
        ("full", report.full_reason.as_deref()),
    ];
    let counts = [
        ("read", read),
        ("added", added),
        ("linked", linked),
        ("changed", changed),
        ("returned", returned),
        ("left", left),
        ("waiting", waiting),
        ("passed_over", passed_over),
        ("groups", groups),
    ];
    let texts = texts.into_iter().filter_map(|(name, text)| Some(field(name, text?)));
    let counts = counts.into_iter().filter(|(_, count)| *count > 0);
    texts.chain(counts.map(|(name, count)| field(name, &count.to_string()))).collect()
}
