//! Sign-ins, live and past.

use axum::routing::get;
use futures::FutureExt;
use watchword_api::{
    AttemptQuery, AttemptView, BrowserView, DecidedAloneView, ListAttemptApplications,
    ListAttempts, Records, ShowUser, WAIT_SECONDS_MAX,
};
use watchword_base::clock;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Live, Mistake, Table, Tone, View,
};
use crate::console::people::person;
use crate::console::shared::csv_export::CsvChunk;
use crate::console::shared::form_data::{FormData, parse_number};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;
use crate::console::shared::{csv_export, days};

/// Rows of a page, and of the overview.
pub(super) const ROWS: usize = 50;
const BRIEF_ROWS: usize = 5;
/// The addresses of all sign-ins that sites have decided alone, and of those among them that the
/// cluster would have refused.
pub(super) const DECIDED_ALONE: &str = "sign-ins?result=alone&hours=all";
pub(super) const OBJECTED: &str = "sign-ins?result=objected&hours=all";
/// The parameters that select sign-ins.
const FILTERS: [&str; 9] =
    ["user", "client", "application", "result", "reason", "remote", "hours", "day", "day-zone"];
/// A longer list of applications would make the page too heavy.
const APPLICATIONS_MAX: usize = 200;
const SPANS: [(&str, &str); 6] = [
    ("1", "Last hour"),
    ("24", "Last 24 hours"),
    ("168", "Last 7 days"),
    ("720", "Last 30 days"),
    ("all", "All time"),
    ("day", "On one day"),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/sign-ins", ListAttempts::NEEDS, get(list)),
        Route::new("/sign-ins/export", ListAttempts::NEEDS, get(export)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let (applications, found) =
        futures::join!(cx.call(ListAttemptApplications {}), latest(&cx, &cx.query));
    let mistake = day(&cx.query).err();
    let attempts = match found {
        Ok(latest) => latest.items,
        // Nobody has this name, or it is somebody else's.
        Err(PageError::NotFound(_) | PageError::Refused { .. })
            if cx.query.has("user") || cx.query.has("client") || mistake.is_some() =>
        {
            let filter = filter(&cx, applications?, &[]).marking(mistake.as_ref());
            let none = mistake.is_none().then(|| Card::of(table(&cx, &[], false)));
            return cx.show(View::new("Sign-ins").with(filter).with_all(none));
        }
        Err(error) => return Err(error),
    };
    let with = |path| address(path, cx.query.only(&FILTERS));
    let lead = match cx.query.get("result") {
        "objected" => {
            "A site has accepted these while it was alone, and the cluster would have refused them. \
             End these people’s sessions at the gateway: Watchword cannot."
        }
        _ => "",
    };
    let view = View::new("Sign-ins").lead(lead).with(filter(&cx, applications?, &attempts));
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

/// A field for each column.
fn filter(cx: &ConsoleRequest, mut applications: Vec<String>, shown: &[AttemptView]) -> Form {
    // The page of an application links here by its own name, which the column may not show.
    let client = cx.query.given("client");
    let of_client = client.map(|name| shown.first().map_or(name, |one| one.application.as_str()));
    let chosen = cx.query.given("application").or(of_client);
    // Removed applications are not listed, but their sign-ins are still there.
    for name in shown.iter().map(|one| one.application.as_str()).chain(chosen) {
        if applications.iter().all(|listed| listed != name) {
            applications.push(name.to_owned());
        }
    }
    let listed = applications.iter().map(|name| (name.as_str(), name.as_str()));
    let application = match applications.len() {
        ..=APPLICATIONS_MAX => {
            Field::choice("application", "Application", [("", "Any")].into_iter().chain(listed))
        }
        _ => Field::text("application", "Application"),
    };
    let results = [
        ("", "Any"),
        ("accepted", "Accepted"),
        ("refused", "Refused"),
        ("alone", "Decided alone"),
        ("objected", "Objected to"),
    ];
    let fields = [
        Field::text("user", "Name"),
        application.value(chosen.unwrap_or_default()),
        Field::choice("result", "Result", results),
        Field::text("reason", "Reason"),
        Field::text("remote", "From"),
        Field::choice("hours", "When", SPANS).value(span(&cx.query)),
        Field::date("day", "Day").only_if("hours", "day"),
    ];
    Form::filter(cx, fields)
}

/// When the one day begins that a page asks for. `None`: it asks for another span.
fn day(filter: &FormData) -> Result<Option<u64>, Mistake> {
    if span(filter) != "day" {
        return Ok(None);
    }
    let missing = Mistake { field: "day", text: "choose the day" };
    days::beginning(filter, "day")?.ok_or(missing).map(Some)
}

/// How far back a page looks. One person's sign-ins are found at once, however old they are.
fn span(query: &FormData) -> &str {
    query.given("hours").unwrap_or(if query.has("user") { "all" } else { "24" })
}

/// The sign-ins that the filters of a page select.
fn selection(filter: &FormData) -> Result<AttemptQuery, PageError> {
    let hours: Option<u64> = match span(filter) {
        "all" | "day" => None,
        hours => Some(parse_number(hours)?),
    };
    let since = hours.map(|hours| clock::now().0.saturating_sub(hours.saturating_mul(3_600_000)));
    let accepted = match filter.get("result") {
        "accepted" => Some(true),
        "refused" => Some(false),
        _ => None,
    };
    let day = day(filter)?;
    let (since, until) = (since.or(day), day.map(|day| day + days::DAY_MS));
    let [user, client, application, reason, remote] =
        ["user", "client", "application", "reason", "remote"].map(|name| filter.text(name));
    let query = AttemptQuery { user, client, application, reason, remote, ..Default::default() };
    let [alone, objected] = ["alone", "objected"].map(|result| filter.get("result") == result);
    Ok(AttemptQuery { accepted, alone, objected, since, until, ..query })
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
        tokio::time::sleep(super::shared::live::PAUSE).await;
    }
}

/// The latest first.
pub(super) fn table(cx: &ConsoleRequest, attempts: &[AttemptView], is_brief: bool) -> Table {
    let row = |one: &AttemptView| {
        // A node that sends no code does not name the user either.
        let user =
            if one.reason_code.is_some() { one.user.as_deref() } else { Some(&*one.username) };
        let user = user.filter(|_| cx.may::<ShowUser>());
        let name = Cell::text(&one.username).to(user.map(person::page_of));
        let mut row = vec![Cell::text(&one.time), name, Cell::text(&one.application), result(one)];
        row.extend(
            (!is_brief).then(|| Cell::text(&one.remote).note(browser(one.browser.as_ref()))),
        );
        row
    };
    let columns = ["When", "Name", "Application", "Result", "From"];
    let columns: Vec<_> = columns.into_iter().take(if is_brief { 4 } else { 5 }).collect();
    let empty = if is_brief { "There are none yet." } else { "There is no such sign-in." };
    Table::new(&columns, attempts.iter().rev().map(row)).otherwise(empty)
}

/// Such as "Firefox on Windows". Empty if it is not known.
pub(super) fn browser(browser: Option<&BrowserView>) -> String {
    browser.map(ToString::to_string).unwrap_or_default()
}

/// How an attempt has ended, in the words that the API and the command line use.
pub(super) fn result(attempt: &AttemptView) -> Cell {
    let (basis, alone) = (&attempt.basis, attempt.alone.as_ref());
    let mark = alone.map(DecidedAloneView::summary);
    let note = mark.as_ref().map_or_else(|| basis.clone(), |mark| format!("{basis}; {mark}"));
    let is_objected = alone.is_some_and(|alone| alone.objection.is_some());
    match (attempt.accepted, attempt.continued) {
        (true, _) if is_objected => Cell::pill(Tone::Warn, "accepted").note(note),
        (true, _) => Cell::pill(Tone::Good, "accepted").note(note),
        (false, true) => Cell::pill(Tone::Plain, "went on").note(note),
        (false, false) => Cell::pill(Tone::Bad, basis).note(mark.unwrap_or_default()),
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
        let alone = one.alone.map(|alone| (alone.site, alone.objection.unwrap_or_default()));
        let (site, objection) = alone.unwrap_or_default();
        let texts = [
            one.username,
            one.application,
            result.to_owned(),
            one.basis,
            one.remote,
            site,
            objection,
            one.reason_code.map(|code| code.to_string()).unwrap_or_default(),
        ];
        [Cell::time(&one.time)].into_iter().chain(texts.map(Cell::text)).collect()
    };
    let table = Table::new(
        &[
            "time",
            "username",
            "application",
            "result",
            "reason",
            "remote",
            "alone_at",
            "objection",
            "reason_code",
        ],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next))
}
