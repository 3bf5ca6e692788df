//! Finds the directory emergencies of a period in the audit log, which outlasts their plans.

use std::ops::{ControlFlow, Range};

use watchword_admin_kit::history::audit::{self, end_before, first_since};
use watchword_api::{AuditView, FieldView, OUTAGE_HOURS, TenureView};
use watchword_base::clock::rfc3339;
use watchword_cluster::{Cluster, HistoryError, Order};
use watchword_core::history::record::Record;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};

/// What an emergency's row says until its end is found.
const OPEN: &str = "No end recorded";

/// One row for each time that an emergency was active during `time`. Blocks.
pub(super) fn emergencies(
    cluster: &Cluster,
    state: &State,
    time: &Range<Timestamp>,
) -> Result<Vec<TenureView>, HistoryError> {
    // An emergency may begin before the period, and end after it.
    let margin = u64::from(*OUTAGE_HOURS.end()) * (DAY_MS / 24) + DAY_MS;
    let history = state.history();
    let first = first_since(history, Some(time.start.0.saturating_sub(margin)));
    let records = first..end_before(history, Some(time.end.0.saturating_add(margin))).max(first);
    let mut rows = Vec::new();
    let see = |number, record| {
        if let Record::Event(event) = record {
            match event.action.as_str() {
                "emergency.start" | "emergency.resume" => {
                    rows.push(open(audit::view(number, &event)))
                }
                "emergency.end" | "emergency.stop" => {
                    close(&mut rows, &audit::view(number, &event))
                }
                _ => {}
            }
        }
        ControlFlow::Continue(())
    };
    cluster.visit_some_history(records, Order::OldestFirst, None, |_login| false, see)?;
    // Times in this form sort as texts.
    let start = Some(rfc3339(time.start));
    let end = Some(rfc3339(time.end));
    rows.retain(|row| row.since < end && row.until >= start);
    Ok(rows)
}

fn open(entry: AuditView) -> TenureView {
    TenureView {
        until: field(&entry, "until").and_then(|until| until.after.clone()),
        by: with_ticket(&entry.by, &entry),
        name: entry.about,
        detail: OPEN.to_owned(),
        since: Some(entry.time),
    }
}

fn close(rows: &mut [TenureView], entry: &AuditView) {
    let planned = field(entry, "until").and_then(|until| until.before.clone());
    // The directory may have been renamed, or the plan shortened.
    let is_meant = |row: &&mut TenureView| row.name == entry.about || row.until == planned;
    let Some(row) = rows.iter_mut().rev().find(is_meant).filter(|row| row.detail == OPEN) else {
        return;
    };
    let cause = field(entry, "cause").and_then(|cause| cause.after.as_deref());
    row.detail = with_ticket(&format!("Ended: {}", cause.unwrap_or("unknown cause")), entry);
    // An expiry is recorded a little after it has happened.
    row.until = planned.into_iter().chain([entry.time.clone()]).min();
}

fn with_ticket(text: &str, entry: &AuditView) -> String {
    match entry.ticket() {
        Some(ticket) => format!("{text} (ticket: {ticket})"),
        None => text.to_owned(),
    }
}

fn field<'a>(entry: &'a AuditView, name: &str) -> Option<&'a FieldView> {
    entry.fields.iter().find(|it| it.field == name)
}
