//! Reports. Each is a page, and with `csv=yes` in its address a file.

use std::collections::BTreeSet;

use axum::routing::get;
use watchword_api::{
    CountLogins, CountPeople, DeliveryCount, ListAttempts, ListChanges, ListUsers, MoveQuery,
    MoveReport, MoveStatus, MovingUser, PeopleCount, PeriodCount, Permission, ShowMove, UsageQuery,
    UsageReport, UserStatus,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, Cell, Chart, Facts, Field, Form, Table, Text, Tone, View, capital,
};
use crate::console::shared::csv_export;
use crate::console::shared::form_data::parse_number;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::route::Route;
use crate::console::shared::url::address;
use crate::console::{people, sign_ins};

const DAYS: [(&str, &str); 5] = [
    ("7", "Last 7 days"),
    ("30", "Last 30 days"),
    ("90", "Last 90 days"),
    ("365", "Last year"),
    ("3660", "All time"),
];
/// How far somebody has moved, in the words of the page.
const MOVE_STATUSES: [(MoveStatus, &str, Tone); 3] = [
    (MoveStatus::Waiting, "Depends on the old server", Tone::Warn),
    (MoveStatus::Stranded, "Needs an invitation", Tone::Bad),
    (MoveStatus::Moved, "Has moved", Tone::Good),
];
/// Rows of a page. The file has all.
const ROWS_MAX: usize = 100;

/// Each report with what it answers, its page, and the permission that it needs.
const REPORTS: [(&str, &str, &str, Permission); 13] = [
    (
        "Enrolment",
        "Who has no method yet, and who has only texts or calls, by group",
        "reports/enrolment",
        CountPeople::NEEDS,
    ),
    (
        "Moving in",
        "Who has moved, and who still depends on the old MFA server",
        "reports/move",
        ShowMove::NEEDS,
    ),
    ("Usage", "Sign-ins by day and method", "reports/usage", CountLogins::NEEDS),
    (
        "Delivery",
        "How many texts and calls reach people, by country",
        "reports/delivery",
        CountLogins::NEEDS,
    ),
    ("Blocked now", "Who is blocked, and why", "people?status=blocked", ListUsers::NEEDS),
    (
        "Bypasses now",
        "Who can sign in once without a second factor",
        "people?status=bypassed",
        ListUsers::NEEDS,
    ),
    (
        "Open invitations",
        "Who has a code that was not used yet",
        "people?status=invited",
        ListUsers::NEEDS,
    ),
    ("Inactive", "Who has not signed in for 30 days", "people?status=inactive", ListUsers::NEEDS),
    ("Blocks", "Who was blocked, when, and by whom", "audit?action=user.block", ListChanges::NEEDS),
    ("Bypasses", "Who got a bypass, when, and why", "audit?action=user.bypass", ListChanges::NEEDS),
    (
        "Fraud",
        "Who has reported a fraud, and is still blocked",
        "people?status=fraud",
        ListUsers::NEEDS,
    ),
    (
        "Fraudulent sign-ins",
        "Sign-ins that people have reported",
        "sign-ins?result=refused&reason=fraud&hours=720",
        ListAttempts::NEEDS,
    ),
    (
        "Let in while alone",
        "Sign-ins that a site has accepted alone, and that the cluster would have refused",
        sign_ins::OBJECTED,
        ListAttempts::NEEDS,
    ),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/reports", CountPeople::NEEDS, get(list)),
        Route::new("/reports/enrolment", CountPeople::NEEDS, get(enrolment)),
        Route::new("/reports/move", ShowMove::NEEDS, get(moving)),
        Route::new("/reports/usage", CountLogins::NEEDS, get(usage)),
        Route::new("/reports/delivery", CountLogins::NEEDS, get(delivery)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let open = REPORTS.into_iter().filter(|(.., needs)| cx.caller.has(*needs));
    let rows = open.map(|(name, what, to, _)| vec![Cell::text(name).to(to.to_owned()).note(what)]);
    cx.show(
        View::new("Reports")
            .lead("Each can be exported as a CSV file.")
            .with(Card::of(Table::new(&["Report"], rows))),
    )
}

pub(super) fn still_counting() -> Text {
    Text::notice(
        Tone::Plain,
        "This node is still counting.",
        "It reads all sign-ins once after it has started. Look again in a moment.",
    )
}

fn view(cx: &ConsoleRequest, title: &str) -> View {
    let file = address(&cx.path, cx.query.only(&["days", "status"]).chain([("csv", "yes")]));
    View::new(title).offering([Action::link("Export", file)])
}

/// Rows of a page, or all of them for a file.
fn rows_max(cx: &ConsoleRequest) -> usize {
    if cx.query.has("csv") { usize::MAX } else { ROWS_MAX }
}

fn more_in_file(rows: usize) -> Option<Text> {
    (rows > ROWS_MAX).then(|| {
        Text::quiet(format!("These are the first {ROWS_MAX} rows. The export has all {rows}."))
    })
}

async fn enrolment(cx: ConsoleRequest) -> PageResult {
    let report = cx.call(CountPeople {}).await?;
    let row = |(group, count): (&str, &PeopleCount)| {
        let some = |status| {
            Cell::number(count.of(status))
                .to((count.of(status) > 0).then(|| people::list::page_of(status, group)))
        };
        let active = count.total - count.of(UserStatus::Disabled);
        let name = Cell::text(if group.is_empty() { "Everybody" } else { group });
        let share = share(active - count.of(UserStatus::Unenrolled), active);
        vec![
            name,
            Cell::number(active),
            share,
            some(UserStatus::Unenrolled),
            some(UserStatus::Telephone),
            some(UserStatus::Invited),
        ]
    };
    let groups = [("", &report.all)]
        .into_iter()
        .chain(report.groups.iter().map(|(group, count)| (&**group, count)));
    let columns =
        ["Group", "People", "Enrolled", "No method yet", "Texts or calls only", "Invited"];
    let table = Table::new(&columns, groups.take(rows_max(&cx)).map(row));
    if cx.query.has("csv") {
        return csv_export::table("enrolment", &table);
    }
    // To sort only the first rows would mislead.
    let table = if report.groups.len() < ROWS_MAX { table.sortable(&cx) } else { table };
    let view = view(&cx, "Enrolment").lead(
        "Disabled people are left out. A number opens its list, where you can invite these people.",
    );
    cx.show(view.with(Card::of(table).with_all(more_in_file(report.groups.len() + 1))))
}

async fn moving(cx: ConsoleRequest) -> PageResult {
    let chosen = cx.query.get("status");
    let status = MOVE_STATUSES.into_iter().map(|(it, ..)| it).find(|it| it.as_str() == chosen);
    let limit = u32::try_from(rows_max(&cx)).ok();
    let report = cx.call(ShowMove { query: MoveQuery { status, limit } }).await?;
    let row = |person: &MovingUser| {
        let words = MOVE_STATUSES.into_iter().find(|(it, ..)| *it == person.status);
        let status = words.map(|(_, words, tone)| Cell::pill(tone, words)).unwrap_or_default();
        vec![
            Cell::text(&person.username).to(people::person::page_of(&person.username)),
            Cell::text(&person.full_name),
            status.note(capital(&person.detail)),
            person.last_login.as_deref().map(Cell::time).unwrap_or_default(),
        ]
    };
    let table =
        Table::new(&["Person", "Name", "Status", "Last sign-in"], report.users.iter().map(row));
    if cx.query.has("csv") {
        return csv_export::table("moving", &table);
    }
    let MoveReport { moved, waiting, stranded, .. } = report;
    let rows = match status {
        Some(MoveStatus::Waiting) => waiting,
        Some(MoveStatus::Stranded) => stranded,
        Some(MoveStatus::Moved) => moved,
        None => moved + waiting + stranded,
    };
    let counts = [
        ("Have moved", format!("{moved} of {}", moved + waiting + stranded)),
        ("Depend on the old server", waiting.to_string()),
        ("Need an invitation", stranded.to_string()),
    ];
    let applications = report.applications.iter().map(|one| {
        let (server, period) = (&one.old_server.directory, one.old_server.period());
        vec![Cell::text(&one.name), Cell::text(server), Cell::text(capital(&period))]
    });
    let applications = (!report.applications.is_empty())
        .then(|| Table::new(&["Application", "Old server", "Is asked"], applications));
    let options = MOVE_STATUSES.map(|(status, words, _)| (status.as_str(), words));
    let who = Field::choice("status", "Who", [("", "Everybody")].into_iter().chain(options));
    let people = Card::of(table.otherwise("Nobody."))
        .with_all(more_in_file(usize::try_from(rows).unwrap_or(usize::MAX)));
    let view = view(&cx, "Moving in")
        .lead("People move with their first method, and for good. Disabled people are left out.")
        .with(Card::of(Facts::new(counts)).with_all(applications))
        .with(Form::filter(&cx, [who.value(chosen)]));
    cx.show(if report.is_complete { view } else { view.with(still_counting()) }.with(people))
}

/// Rounded down: "100 %" must mean everybody.
fn share(some: u64, all: u64) -> Cell {
    (some * 100).checked_div(all).map(Cell::percent).unwrap_or_default()
}

/// The logins of the days that the page asks for, and the form that asks.
async fn logins(cx: &ConsoleRequest) -> Result<(UsageReport, Form), PageError> {
    let days = cx.query.given("days").unwrap_or("30");
    let query = UsageQuery { daily: true, periods: Some(parse_number(days)?) };
    let mut usage = cx.call(CountLogins { query }).await?;
    if cx.query.has("csv") && !usage.is_complete {
        return Err(PageError::refused("This node is still counting. Try again in a moment."));
    }
    if days == "3660" {
        let before = usage.periods.iter().take_while(|day| day.accepted + day.refused == 0).count();
        usage.periods.drain(..before);
    }
    Ok((usage, Form::filter(cx, [Field::choice("days", "When", DAYS).value(days)])))
}

async fn usage(cx: ConsoleRequest) -> PageResult {
    let (usage, filter) = logins(&cx).await?;
    let methods: BTreeSet<_> = usage.periods.iter().flat_map(|day| day.methods.keys()).collect();
    let of = |day: &PeriodCount, method: &String| day.methods.get(method).copied().unwrap_or(0);
    if cx.query.has("csv") {
        let columns: Vec<_> = ["day", "accepted", "refused"]
            .into_iter()
            .chain(methods.iter().map(|method| method.as_str()))
            .collect();
        let row = |day: &PeriodCount| {
            let counts = [day.accepted, day.refused]
                .into_iter()
                .chain(methods.iter().map(|method| of(day, method)));
            [Cell::time(day.since.get(..10).unwrap_or_default())]
                .into_iter()
                .chain(counts.map(Cell::number))
                .collect()
        };
        return csv_export::table("usage", &Table::new(&columns, usage.periods.iter().map(row)));
    }
    let view = view(&cx, "Usage")
        .lead("Days begin at midnight UTC. The export has each method for each day.")
        .with(filter);
    if !usage.is_complete {
        return cx.show(view.with(still_counting()));
    }
    let accepted = usage.periods.iter().map(|day| day.accepted).sum();
    let allowed = usage.reason_codes.iter().filter(|(code, _)| code.failed_at().is_none());
    let rows = allowed.map(|(code, &count)| {
        vec![Cell::text(code.label()), Cell::number(count), share(count, accepted)]
    });
    let by_method = Table::new(&["Method", "Sign-ins", "Share"], rows)
        .sortable(&cx)
        .otherwise("No sign-ins in this period.");
    cx.show(
        view.with(Card::new("By day").with(Chart::new(&usage.periods, true)))
            .with(Card::new("By method").with(by_method)),
    )
}

async fn delivery(cx: ConsoleRequest) -> PageResult {
    let (usage, filter) = logins(&cx).await?;
    if cx.query.has("csv") {
        return csv_export::table("delivery", &countries(&usage));
    }
    let view = view(&cx, "Delivery")
        .lead("Sign-ins that ended with a text or a call, by the country of the phone number.")
        .with(filter);
    cx.show(if usage.is_complete {
        view.with(Card::of(countries(&usage).sortable(&cx)))
    } else {
        view.with(still_counting())
    })
}

pub(super) fn countries(usage: &UsageReport) -> Table {
    let row = |(country, count): (&String, &DeliveryCount)| {
        let DeliveryCount { reached, undelivered, unanswered } = *count;
        let delivered = share(reached + unanswered, reached + unanswered + undelivered);
        vec![
            Cell::text(country),
            delivered,
            Cell::number(reached),
            Cell::number(unanswered),
            Cell::number(undelivered),
        ]
    };
    let columns = ["Country", "Delivered", "Signed in", "Not answered", "Not delivered"];
    Table::new(&columns, usage.countries.iter().map(row)).otherwise("Nobody was texted or called.")
}
