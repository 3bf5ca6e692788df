//! Sign-ins, live and past.

mod current_rule;
mod detail;
pub(super) mod diagnosis;

use std::ops::Range;

use axum::routing::get;
use futures::FutureExt;
use watchword_api::{
    AttemptQuery, AttemptView, BrowserView, DecidedAloneView, Diagnose, ListAttemptApplications,
    ListAttempts, ListUsers, ReasonCode, Records, ShowUser, SignInResult, WAIT_SECONDS_MAX,
};
use watchword_base::clock;
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Actions, Card, Cell, Field, Form, Live, Mistake, Table, Tabs, Text, Tone, View,
    sentence,
};
use crate::console::people::person;
use crate::console::shared::csv_export::CsvChunk;
use crate::console::shared::form_data::{FormData, parse_number};
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;
use crate::console::shared::{csv_export, days};

const PAGE: &str = "sign-ins";
/// Rows of a page, and of the overview.
pub(super) const ROWS: usize = 50;
const BRIEF_ROWS: usize = 5;
/// The addresses of all sign-ins that sites have decided alone, and of those among them that the
/// cluster would have refused.
pub(super) const DECIDED_ALONE: &str = "sign-ins?result=alone&hours=all";
pub(super) const OBJECTED: &str = "sign-ins?result=objected&hours=all";
/// The parameters that select sign-ins.
const FILTERS: [&str; 12] = [
    "user",
    "client",
    "application",
    "result",
    "code",
    "remote",
    "gateway",
    "hours",
    "day",
    "day-zone",
    "start",
    "end",
];
/// A longer list of applications would make the page too heavy.
const APPLICATIONS_MAX: usize = 200;
const SPANS: [(&str, &str); 6] = [
    ("1", "Last hour"),
    ("24", "Last 24 hours"),
    ("168", "Last 7 days"),
    ("720", "Last 30 days"),
    ("all", "All time"),
    ("day", "Custom range"),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/sign-ins", ListAttempts::NEEDS, get(list)),
        Route::new("/sign-ins/diagnose", Diagnose::NEEDS, get(diagnosis::show)),
        Route::new("/sign-ins/export", ListAttempts::NEEDS, get(export)),
        Route::new("/sign-ins/number/{number}", ListAttempts::NEEDS, get(detail::show)),
    ]
}

/// The title and the tabs, of which one is `open`. The other tab is about the same user.
fn heading(cx: &ConsoleRequest, open: &str) -> View {
    let of_user = |page: &str| address(page, [("user", cx.query.get("user"))]);
    let tabs = [("Sign-ins", of_user(PAGE)), ("Diagnose", of_user(diagnosis::PAGE))];
    View::new("Sign-in log").with(Tabs::new("Sign-in log", tabs.into_iter(), &of_user(open)))
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let (applications, found) =
        futures::join!(cx.call(ListAttemptApplications {}), latest(&cx, &cx.query));
    let mistake = range(&cx.query).err();
    let (attempts, complete_since) = match found {
        Ok(latest) => (latest.items, latest.complete_since),
        // Nobody has this name, or it is somebody else's.
        Err(error @ (PageError::NotFound(_) | PageError::Refused { .. }))
            if ["user", "client", "application"].into_iter().any(|name| cx.query.has(name))
                || mistake.is_some() =>
        {
            let filter = filter(&cx, applications?, &[]).marking(mistake.as_ref());
            let none = mistake.is_none().then(|| match error.into_form_error() {
                // Such as a full name that several users have.
                Ok(reason) => Card::of(Text::new(sentence(&reason))),
                Err(_) => Card::of(table(&cx, &[], false)).with_all(name_hint(&cx)),
            });
            return cx.show(heading(&cx, PAGE).with(filter).with_all(none));
        }
        Err(error) => return Err(error),
    };
    let with = |path| address(path, cx.query.only(&FILTERS));
    let lead = match cx.query.get("result") {
        "objected" => {
            "These sign-ins were allowed in offline mode, but the cluster would have denied \
             them. Watchword cannot end these sessions, so end them on the gateway."
        }
        _ => "",
    };
    let view = heading(&cx, PAGE).lead(lead).with(filter(&cx, applications?, &attempts));
    let rows = table(&cx, &attempts, false);
    let card = if cx.query.has("before") {
        Card::of(rows)
    } else {
        Card::of(Live::new(with("sign-ins"), rows))
    };
    let card = card.with_all(name_hint(&cx).filter(|_| attempts.is_empty()));
    let older = attempts.first().filter(|_| attempts.len() == ROWS).map(|oldest| {
        let before = oldest.number.to_string();
        Actions::new([Action::link(
            "Older sign-ins",
            address("sign-ins", cx.query.only(&FILTERS).chain([("before", &*before)])),
        )])
    });
    let export = Action::link("Export", with("sign-ins/export"));
    let start = complete_since.filter(|_| older.is_none());
    let start =
        start.map(|time| Text::quiet(format!("The sign-in log has no data before {time}.")));
    cx.show(view.offering([export]).with(card.with_all(older).with_all(start)))
}

/// An empty list for a surname must not suggest that the user's request never arrived.
fn name_hint(cx: &ConsoleRequest) -> Option<Text> {
    let name = cx.query.given("user").filter(|_| cx.may::<ListUsers>())?;
    let text = Text::new("The User filter matches only a whole username or full name.");
    Some(text.link("Search users", address("people", [("find", name)])))
}

/// A field for each column.
fn filter(cx: &ConsoleRequest, mut applications: Vec<String>, shown: &[AttemptView]) -> Form {
    // The page of an application links here by its own name, which the column may not show.
    let client = cx.query.given("client");
    let of_client = client.map(|name| shown.first().map_or(name, |one| one.application.as_str()));
    let chosen = cx.query.given("application").or(of_client);
    // Not all removed applications are listed, but their sign-ins are still there.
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
        ("accepted", "Allowed"),
        ("refused", "Denied"),
        ("incomplete", "Incomplete"),
        ("alone", "Offline sign-ins"),
        ("objected", "Offline conflicts"),
        ("emergency", "Emergency sign-ins"),
        ("tests", "Administrators' tests"),
    ];
    let codes = ReasonCode::ALL.iter().filter(|code| **code != ReasonCode::Superseded);
    let mut codes: Vec<_> = codes.map(|code| (code.as_str(), code.label())).collect();
    codes.sort_by_key(|(_, label)| *label);
    let fields = [
        Field::text("user", "User"),
        application.value(chosen.unwrap_or_default()),
        Field::choice("result", "Result", results),
        Field::choice("code", "Reason", [("", "Any")].into_iter().chain(codes)),
        Field::text("remote", "IP address"),
        Field::text("gateway", "Gateway"),
        Field::choice("hours", "Time range", SPANS).value(span(&cx.query)),
        Field::date("day", "Date").only_if("hours", "day"),
        Field::time("start", "Start time").only_if("hours", "day"),
        Field::time("end", "End time").only_if("hours", "day"),
    ];
    Form::filter(cx, fields)
}

/// The custom range that a page asks for, in milliseconds since 1970. `None`: it asks for another span.
fn range(filter: &FormData) -> Result<Option<Range<u64>>, Mistake> {
    if span(filter) != "day" {
        return Ok(None);
    }
    let missing = Mistake { field: "day", text: "select a date" };
    let day = days::beginning(filter, "day")?.ok_or(missing)?;
    let start = days::time_of_day(filter, "start")?.unwrap_or(0);
    // From 09:14 to 09:14 is that whole minute.
    let end = days::time_of_day(filter, "end")?.map_or(days::DAY_MS, |end| end + days::MINUTE_MS);
    if end <= start {
        return Err(Mistake { field: "end", text: "the end time is before the start time" });
    }
    Ok(Some(day + start..day + end))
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
    let result = filter.get("result");
    let (accepted, incomplete) = match result {
        "accepted" => (Some(true), None),
        "refused" => (Some(false), Some(false)),
        "incomplete" => (None, Some(true)),
        _ => (None, None),
    };
    let range = range(filter)?;
    Ok(AttemptQuery {
        user: filter.text("user"),
        client: filter.text("client"),
        application: filter.text("application"),
        reason: None,
        reason_code: filter.has("code").then(|| filter.choice("code")).transpose()?,
        remote: filter.text("remote"),
        gateway: filter.text("gateway"),
        accepted,
        incomplete,
        alone: result == "alone",
        objected: result == "objected",
        emergency: result == "emergency",
        tests: (result == "tests").then_some(true),
        since: since.or(range.as_ref().map(|range| range.start)),
        until: range.map(|range| range.end),
        ..AttemptQuery::default()
    })
}

/// The latest sign-ins that `query` selects.
pub(super) async fn latest(
    cx: &ConsoleRequest,
    query: &FormData,
) -> Result<Records<AttemptView>, PageError> {
    let limit = Some(if query.has("brief") { BRIEF_ROWS } else { ROWS });
    let before = query.optional_number("before")?;
    cx.call(ListAttempts {
        query: AttemptQuery { limit, before, final_only: true, ..selection(query)? },
    })
    .await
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
        let user = Cell::text(&one.username).to(user_link(cx, one));
        let mut row = vec![time(one), user, application(one), result(one), reason(one)];
        row.extend((!is_brief).then(|| Cell::text(origin(one)).aside(origin_note(one))));
        row
    };
    let columns = ["Time", "User", "Application", "Result", "Reason"].into_iter();
    let columns: Vec<_> = columns.chain((!is_brief).then_some("IP address")).collect();
    let empty = if is_brief { "No recent sign-ins." } else { "No sign-ins match these filters." };
    Table::new(&columns, attempts.iter().rev().map(row)).otherwise(empty)
}

/// The same for one user's sign-ins.
pub(super) fn table_of_user(attempts: &[AttemptView]) -> Table {
    let row = |one| vec![time(one), application(one), result(one), reason(one)];
    Table::new(&["Time", "Application", "Result", "Reason"], attempts.iter().rev().map(row))
}

pub(super) fn page_of(attempt: &AttemptView) -> String {
    format!("sign-ins/number/{}", attempt.number)
}

fn time(attempt: &AttemptView) -> Cell {
    Cell::text(&attempt.time).to(page_of(attempt))
}

fn application(attempt: &AttemptView) -> Cell {
    Cell::text(&attempt.application).aside(attempt.application_note())
}

/// A test comes from no address.
fn origin(attempt: &AttemptView) -> &str {
    if attempt.test.is_some() { "" } else { &attempt.remote }
}

/// The gateway, unless its address is shown already. A sign-in at a page has a browser instead.
fn origin_note(attempt: &AttemptView) -> String {
    match attempt.gateway.as_ref().filter(|gateway| gateway.label != attempt.remote) {
        Some(gateway) => format!("Gateway: {}", gateway.label),
        None => browser(attempt.browser.as_ref()),
    }
}

fn user_link(cx: &ConsoleRequest, attempt: &AttemptView) -> Option<String> {
    attempt.user.as_deref().filter(|_| cx.may::<ShowUser>()).map(person::page_of)
}

/// Such as "Firefox on Windows". Empty if it is not known.
pub(super) fn browser(browser: Option<&BrowserView>) -> String {
    browser.map(ToString::to_string).unwrap_or_default()
}

fn result(attempt: &AttemptView) -> Cell {
    let has_conflict = attempt.alone.as_ref().is_some_and(|alone| alone.objection.is_some());
    let tone = match attempt.result() {
        SignInResult::Allowed if !has_conflict => Tone::Good,
        SignInResult::Allowed | SignInResult::Incomplete => Tone::Warn,
        SignInResult::Denied => Tone::Bad,
        SignInResult::Continued => Tone::Plain,
    };
    Cell::pill(tone, attempt.result().label())
}

fn reason(attempt: &AttemptView) -> Cell {
    let offline = attempt.alone.as_ref().map(DecidedAloneView::summary);
    let notes: Vec<_> = attempt.method_name.clone().into_iter().chain(offline).collect();
    Cell::text(attempt.reason_label()).aside(notes.join(" · "))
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
        let label = one.reason_label().to_owned();
        let note = one.application_note();
        let gateway = one.gateway.unwrap_or_default();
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
            label,
            note,
            gateway.name.unwrap_or_default(),
            gateway.address,
            gateway.nas_address.unwrap_or_default(),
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
            "reason_label",
            "application_note",
            "gateway_name",
            "gateway_address",
            "gateway_nas_address",
        ],
        page.items.into_iter().map(row),
    );
    Ok((table, page.next))
}
