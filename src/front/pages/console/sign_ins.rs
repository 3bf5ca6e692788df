//! Sign-ins, live and past.

use axum::routing::get;
use futures::FutureExt;
use watchword_api::{
    AttemptQuery, AttemptView, BrowserView, ListAttempts, Records, ShowUser, WAIT_SECONDS_MAX,
};
use watchword_base::clock;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Live, Table, Tone, View,
};
use crate::console::csv_export;
use crate::console::csv_export::CsvChunk;
use crate::console::form_data::{FormData, parse_number};
use crate::console::people::person;
use crate::console::request::ConsoleRequest;
use crate::console::route::Route;
use crate::console::url::address;

/// Rows of a page, and of the overview.
pub(super) const ROWS: usize = 50;
const BRIEF_ROWS: usize = 5;
/// The parameters that select sign-ins.
const FILTERS: [&str; 5] = ["user", "client", "result", "reason", "hours"];
const SPANS: [(&str, &str); 5] = [
    ("1", "Last hour"),
    ("24", "Last 24 hours"),
    ("168", "Last 7 days"),
    ("720", "Last 30 days"),
    ("all", "All time"),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/sign-ins", ListAttempts::NEEDS, get(list)),
        Route::new("/sign-ins/export", ListAttempts::NEEDS, get(export)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let filter = Form::filter(
        &cx,
        [
            Field::text("user", "Name"),
            Field::text("client", "Application"),
            Field::choice(
                "result",
                "Result",
                [("", "Any"), ("accepted", "Accepted"), ("refused", "Refused")],
            ),
            Field::text("reason", "Reason"),
            Field::choice("hours", "When", SPANS).value(span(&cx.query)),
        ],
    );
    let with = |path| address(path, cx.query.only(&FILTERS));
    let view = View::new("Sign-ins").with(filter);
    let attempts = match latest(&cx, &cx.query).await {
        Ok(latest) => latest.items,
        // Nobody has this name, or it is somebody else's.
        Err(PageError::NotFound(_) | PageError::Refused(_))
            if cx.query.has("user") || cx.query.has("client") =>
        {
            return cx.show(view.with(Card::of(table(&cx, &[], false))));
        }
        Err(error) => return Err(error),
    };
    let rows = table(&cx, &attempts, false);
    let card = if cx.query.has("before") {
        Card::of(rows)
    } else {
        Card::of(Live::new(with("sign-ins"), rows))
    };
    let older = attempts.first().filter(|_| attempts.len() == ROWS).map(|oldest| {
        let before = oldest.number.to_string();
        Actions::new([Action::link(
            "Older sign-ins",
            address("sign-ins", cx.query.only(&FILTERS).chain([("before", &*before)])),
        )])
    });
    let export = Action::link("Export", with("sign-ins/export"));
    cx.show(view.offering([export]).with(card.with_all(older)))
}

/// How far back a page looks. One person's sign-ins are found at once, however old they are.
fn span(query: &FormData) -> &str {
    query.given("hours").unwrap_or(if query.has("user") { "all" } else { "24" })
}

/// The sign-ins that the filters of a page select.
fn selection(filter: &FormData) -> Result<AttemptQuery, PageError> {
    let hours: Option<u64> = match span(filter) {
        "all" => None,
        hours => Some(parse_number(hours)?),
    };
    let since = hours.map(|hours| clock::now().0.saturating_sub(hours.saturating_mul(3_600_000)));
    let accepted = match filter.get("result") {
        "accepted" => Some(true),
        "refused" => Some(false),
        _ => None,
    };
    // Pages show a reason with a capital.
    let mut reason = filter.text("reason");
    if let Some(first) = reason.as_mut().and_then(|reason| reason.get_mut(..1)) {
        first.make_ascii_lowercase();
    }
    let (user, client) = (filter.text("user"), filter.text("client"));
    Ok(AttemptQuery { user, client, reason, accepted, since, ..AttemptQuery::default() })
}

/// The latest sign-ins that `query` selects.
pub(super) async fn latest(
    cx: &ConsoleRequest,
    query: &FormData,
) -> Result<Records<AttemptView>, PageError> {
    let limit = Some(if query.has("brief") { BRIEF_ROWS } else { ROWS });
    let before = query.optional_number("before")?;
    cx.call(ListAttempts { query: AttemptQuery { limit, before, ..selection(query)? } }).await
}

/// Waits until the node has applied another sign-in that the page selects, or is cut off.
pub(super) async fn wait(cx: &ConsoleRequest, mut from: u64) -> Result<(), PageError> {
    loop {
        let (limit, wait_seconds) = (Some(1), Some(WAIT_SECONDS_MAX));
        let query = AttemptQuery { limit, from: Some(from), wait_seconds, ..selection(&cx.query)? };
        let new = cx.call(ListAttempts { query }).await?;
        if !new.items.is_empty() || cx.visitor.state_age().is_some() {
            return Ok(());
        }
        from = new.end;
        // Other people's sign-ins must not keep the node busy with this page.
        tokio::time::sleep(super::live::PAUSE).await;
    }
}

/// The latest first.
pub(super) fn table(cx: &ConsoleRequest, attempts: &[AttemptView], is_brief: bool) -> Table {
    let row = |one: &AttemptView| {
        let is_known = cx.may::<ShowUser>()
            && !one.basis.contains("unknown user")
            && !one.basis.contains("name");
        let name = Cell::text(&one.username).to(is_known.then(|| person::page_of(&one.username)));
        let mut row = vec![Cell::text(&one.time), name, Cell::text(&one.application), result(one)];
        row.extend(
            (!is_brief).then(|| Cell::text(&one.remote).note(browser(one.browser.as_ref()))),
        );
        row
    };
    let columns = ["When", "Name", "Application", "Result", "From"];
    let columns: Vec<_> = columns.into_iter().take(if is_brief { 4 } else { 5 }).collect();
    Table::new(&columns, attempts.iter().rev().map(row)).otherwise("There is no such sign-in.")
}

/// Such as "Firefox on Windows". Empty if it is not known.
pub(super) fn browser(browser: Option<&BrowserView>) -> String {
    browser.map(ToString::to_string).unwrap_or_default()
}

/// How an attempt has ended, in the words that the API and the command line use.
pub(super) fn result(attempt: &AttemptView) -> Cell {
    match (attempt.accepted, attempt.continued) {
        (true, _) => Cell::pill(Tone::Good, "accepted").note(&attempt.basis),
        (false, true) => Cell::pill(Tone::Plain, "went on").note(&attempt.basis),
        (false, false) => Cell::pill(Tone::Bad, &attempt.basis),
    }
}

async fn export(cx: ConsoleRequest) -> PageResult {
    csv_export::list(cx, "sign-ins", |cx, from| chunk(cx, from).boxed()).await
}

async fn chunk(cx: &ConsoleRequest, from: Option<u64>) -> Result<CsvChunk<u64>, PageError> {
    let (from, limit) = (Some(from.unwrap_or(0)), Some(csv_export::ROWS));
    let query = AttemptQuery { from, limit, ..selection(&cx.query)? };
    let page = csv_export::complete(cx.call(ListAttempts { query }).await?)?;
    let row = |one: AttemptView| {
        let result = if one.accepted {
            "accepted"
        } else if one.continued {
            "went on"
        } else {
            "refused"
        };
        let texts = [one.username, one.application, result.to_owned(), one.basis, one.remote];
        [Cell::time(&one.time)].into_iter().chain(texts.map(Cell::text)).collect()
    };
    let table = Table::new(
        &["time", "username", "application", "result", "reason", "remote"],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next))
}
