//! The rows of a job: what is stored for each person, what it replaces, and why somebody was left out.

use watchword_api::{JOB_PAGE_ROWS, JobField, JobOutcome, JobRow, JobRowFilter, JobState, JobView};
use watchword_import::ATTRIBUTE_PREFIX;

use crate::console::component::{
    Action, Actions, Card, Cell, Table, Tone, capital, figure, sentence,
};
use crate::console::people::{job, job_words, person};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;

/// The values that have a column, with its heading.
const COLUMNS: [(&str, &str); 5] = [
    ("full_name", "Full name"),
    ("mail", "Email"),
    ("groups", "Groups"),
    ("phone", "Phone"),
    ("state", "Status"),
];

/// The rows that the address of the page asks for.
pub(super) fn filter(cx: &ConsoleRequest) -> JobRowFilter {
    let outcome = JobOutcome::ALL.into_iter().find(|it| it.as_str() == cx.query.get("outcome"));
    JobRowFilter { outcome, skip: cx.query.get("skip").parse().ok() }
}

pub(super) fn card(cx: &ConsoleRequest, job: &JobView) -> Card {
    let JobRowFilter { outcome, skip } = filter(cx);
    let page = |outcome: Option<JobOutcome>, skip: &str| {
        let outcome = outcome.map_or("", JobOutcome::as_str);
        address(&job::page_of(&job.id), [("outcome", outcome), ("skip", skip)])
    };
    let present: Vec<_> = JobOutcome::ALL.into_iter().filter(|it| job.counts.of(*it) > 0).collect();
    let choices = present.iter().filter(|_| present.len() > 1).map(|&one| {
        let label = format!("{} ({})", capital(word(job, one).1), figure(job.counts.of(one)));
        Action::link(label, page(Some(one), ""))
    });
    let shown = present.iter().filter(|it| outcome.is_none_or(|one| one == **it));
    let total: u64 = shown.map(|it| job.counts.of(*it)).sum();
    let first = skip.unwrap_or_default();
    let end = first.saturating_add(job.rows.len());
    let heading = match total > JOB_PAGE_ROWS as u64 && !job.rows.is_empty() {
        true => {
            format!("{} to {} of {}", figure(first as u64 + 1), figure(end as u64), figure(total))
        }
        false => "Users".to_owned(),
    };
    let next = ((end as u64) < total)
        .then(|| Actions::new([Action::link("Next page", page(outcome, &end.to_string()))]));
    Card::new(heading).offering(choices).with(table(job)).with_all(next)
}

fn table(job: &JobView) -> Table {
    let is_used = |name: &str| job.rows.iter().any(|row| field(row, name).is_some());
    let columns: Vec<_> = COLUMNS.into_iter().filter(|(name, _)| is_used(name)).collect();
    let has_more = job.rows.iter().any(|row| !further(row).is_empty());
    let cells = |row: &JobRow| {
        let line = row.line.map(|line| format!("line {}", figure(line))).unwrap_or_default();
        let is_stored = matches!(row.outcome, JobOutcome::Added | JobOutcome::Changed)
            && job.state != JobState::Ready
            && !job.is_undo;
        let name = match row.username.is_empty() {
            true => Cell::text(capital(&line)),
            false => Cell::text(&row.username).note(line),
        };
        let has_page = is_stored || (job.action.is_some() && row.outcome != JobOutcome::Refused);
        let (tone, result) = word(job, row.outcome);
        let remarks: Vec<_> = job.losses_of(row).into_iter().chain(row.reason.clone()).collect();
        let remarks: Vec<_> = remarks.iter().map(|remark| sentence(remark)).collect();
        let mut cells = vec![
            name.to(has_page.then(|| person::page_of(&row.username))),
            Cell::pill(tone, result).note(remarks.join(" ")),
        ];
        cells.extend(
            columns.iter().map(|(name, _)| field(row, name).map(value).unwrap_or_default()),
        );
        cells.extend(has_more.then(|| Cell::text(further(row))));
        cells
    };
    let headings =
        columns.iter().map(|(_, heading)| *heading).chain(has_more.then_some("Other attributes"));
    let headings: Vec<_> = ["Name", "Result"].into_iter().chain(headings).collect();
    Table::new(&headings, job.rows.iter().map(cells))
}

fn field<'a>(row: &'a JobRow, name: &str) -> Option<&'a JobField> {
    row.fields.iter().find(|field| field.name == name)
}

fn value(field: &JobField) -> Cell {
    let before = field.before.as_deref().map(|before| format!("was: {}", or_none(before)));
    Cell::text(or_none(&field.value)).note(before.unwrap_or_default())
}

fn or_none(text: &str) -> &str {
    if text.is_empty() { "(none)" } else { text }
}

/// The values that few files have, in one cell.
fn further(row: &JobRow) -> String {
    let words = row.fields.iter().filter_map(|JobField { name, value, before }| {
        let before = before.as_deref().map(|before| format!(" (was: {})", or_none(before)));
        Some(match name.as_str() {
            "aliases" => format!("aliases: {value}"),
            "language" => format!("language: {value}{}", before.unwrap_or_default()),
            "valid_until" => format!("end date: {value}{}", before.unwrap_or_default()),
            "password" | "token" => format!("{name} included"),
            other => {
                let attribute = other.strip_prefix(ATTRIBUTE_PREFIX)?;
                format!("{attribute}: {}{}", or_none(value), before.unwrap_or_default())
            }
        })
    });
    words.collect::<Vec<_>>().join("; ")
}

fn word(job: &JobView, outcome: JobOutcome) -> (Tone, &'static str) {
    let is_preview = job.state == JobState::Ready;
    match outcome {
        JobOutcome::Refused => (Tone::Bad, "skipped"),
        JobOutcome::Changed if is_preview => (Tone::Warn, "modified"),
        JobOutcome::Changed if job.is_undo => (Tone::Good, "undone"),
        JobOutcome::Changed if job.action.is_none() => (Tone::Good, "updated"),
        JobOutcome::Changed if job_words::invites(job) => (Tone::Good, "queued"),
        JobOutcome::Changed => (Tone::Good, "completed"),
        JobOutcome::Added if is_preview => (Tone::Good, "new"),
        JobOutcome::Added => (Tone::Good, "added"),
        JobOutcome::Unchanged => (Tone::Plain, "unchanged"),
        JobOutcome::Waiting => (Tone::Plain, "pending"),
    }
}
