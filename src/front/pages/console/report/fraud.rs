//! What users have reported as fraud: a prompt, an earlier sign-in, or a change of their account.

use watchword_api::{
    AttemptQuery, AttemptView, AuditQuery, AuditView, ListAttempts, ListChanges, PAGE_MAX,
    ReasonCode, ShowUser,
};
use watchword_sign_in::PageResult;

use super::view;
use crate::console::component::{Card, Cell, Table, Text, capital};
use crate::console::people::person;
use crate::console::shared::csv_export;
use crate::console::shared::request::ConsoleRequest;
use crate::console::sign_ins;

/// One report.
struct Report {
    time: String,
    user: String,
    what: String,
    page: String,
    /// The address of the reported sign-in.
    address: String,
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    let limit = Some(PAGE_MAX);
    let changes = |action: &str| {
        let query = AuditQuery { action: Some(action.to_owned()), limit, ..AuditQuery::default() };
        cx.call_if_allowed(ListChanges { query })
    };
    let query = AttemptQuery {
        reason_code: Some(ReasonCode::FraudReported),
        limit,
        ..AttemptQuery::default()
    };
    let (prompts, sign_ins, disputes) = futures::try_join!(
        cx.call(ListAttempts { query }),
        changes("user.report_fraud"),
        changes("user.object")
    )?;
    let entries = sign_ins.into_iter().chain(disputes).flat_map(|page| page.items);
    let mut reports: Vec<_> =
        prompts.items.iter().map(Report::of_prompt).chain(entries.map(Report::of_entry)).collect();
    reports.sort_by(|one, other| other.time.cmp(&one.time));
    let row = |one: Report| {
        let user = cx.may::<ShowUser>().then(|| person::page_of(&one.user));
        vec![
            Cell::time(&one.time).to(one.page),
            Cell::text(one.user).to(user),
            Cell::text(one.what),
            Cell::text(one.address),
        ]
    };
    let table =
        Table::new(&["Time", "User", "Reported", "IP address"], reports.into_iter().map(row));
    if cx.query.has("csv") {
        return csv_export::table("fraud", &table);
    }
    let since = prompts
        .complete_since
        .map(|time| Text::quiet(format!("The sign-in log has no data before {time}.")));
    cx.show(
        view(&cx, "Fraud reports", "Sign-ins and changes that users reported as fraudulent.")
            .with(Card::of(table.otherwise("No fraud reports found.")).with_all(since)),
    )
}

impl Report {
    fn of_prompt(attempt: &AttemptView) -> Self {
        Self {
            time: attempt.time.clone(),
            user: attempt.user.clone().unwrap_or_else(|| attempt.username.clone()),
            what: format!("Prompt for a sign-in to {}", attempt.with_note(&attempt.application)),
            page: sign_ins::page_of(attempt),
            address: attempt.remote.clone(),
        }
    }

    fn of_entry(entry: AuditView) -> Self {
        let reason = entry
            .fields
            .iter()
            .find(|it| it.field.ends_with("reason"))
            .and_then(|it| it.after.as_deref());
        let what = match reason {
            _ if entry.action == "user.object" => "A change to their account".to_owned(),
            Some(reason) => capital(reason),
            None => "An earlier sign-in".to_owned(),
        };
        let page = format!("audit?change={}", entry.number);
        Self { time: entry.time, user: entry.about, what, page, address: String::new() }
    }
}
