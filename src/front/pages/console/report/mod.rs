//! Reports. Each is a page, and with `csv=yes` in its address a file.

mod evidence;
mod fraud;
mod period;
pub(super) mod usage;

use axum::routing::get;
use watchword_api::{
    CountLogins, CountPeople, DeliveryCount, ListAttempts, ListChanges, ListUsers, MoveQuery,
    MoveReport, MoveStatus, MovingUser, PeopleCount, Permission, ShowEvidence, ShowMove,
    ShowPeriodReport, UsageQuery, UsageReport, UserStatus,
};
use watchword_base::clock::{self, rfc3339};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, CardColumns, Cell, Facts, Field, Form, Table, Text, Tone, View, capital,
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
    (MoveStatus::Waiting, "Using legacy MFA server", Tone::Warn),
    (MoveStatus::Stranded, "Invitation required", Tone::Bad),
    (MoveStatus::Moved, "Migrated", Tone::Good),
];
/// The same in the file, whose values stay as they were released.
const MOVE_STATUSES_IN_FILE: [(MoveStatus, &str, Tone); 3] = [
    (MoveStatus::Waiting, "Depends on the old server", Tone::Warn),
    (MoveStatus::Stranded, "Needs an invitation", Tone::Bad),
    (MoveStatus::Moved, "Has moved", Tone::Good),
];
/// Rows of a page. The file has all.
const ROWS_MAX: usize = 100;

/// A report or a list: its name, what it answers, its page, and the permission that it needs.
type Entry = (&'static str, &'static str, &'static str, Permission);

const REPORTS: [Entry; 6] = [
    (
        "Evidence",
        "For auditors: coverage, administrators, exemptions, bypasses, passes, drills and log verification",
        "reports/evidence",
        ShowEvidence::NEEDS,
    ),
    (
        "Usage",
        "Sign-ins, users and coverage for any period, application or group",
        "reports/usage",
        ShowPeriodReport::NEEDS,
    ),
    (
        "Fraud reports",
        "Sign-ins and changes that users reported as fraudulent",
        "reports/fraud",
        ListAttempts::NEEDS,
    ),
    (
        "Enrolment",
        "Users who are not enrolled or use only SMS or voice calls, by group",
        "reports/enrolment",
        CountPeople::NEEDS,
    ),
    (
        "Migration",
        "Migrated users and users still on the legacy MFA server",
        "reports/move",
        ShowMove::NEEDS,
    ),
    (
        "Delivery",
        "SMS and voice call delivery rates by country",
        "reports/delivery",
        CountLogins::NEEDS,
    ),
];

/// Filters of the users and the logs.
const LISTS: [Entry; 8] = [
    (
        "Blocked users",
        "Users who are currently blocked, with the reason",
        "people?status=blocked",
        ListUsers::NEEDS,
    ),
    (
        "Active bypasses",
        "Users who can sign in once without a second factor",
        "people?status=bypassed",
        ListUsers::NEEDS,
    ),
    (
        "Pending invitations",
        "Users with an unused invitation",
        "people?status=invited",
        ListUsers::NEEDS,
    ),
    (
        "Inactive users",
        "Users with no sign-in in the last 30 days",
        "people?status=inactive",
        ListUsers::NEEDS,
    ),
    (
        "Block history",
        "User blocks, with time and initiator",
        "audit?action=user.block",
        ListChanges::NEEDS,
    ),
    (
        "Bypass history",
        "One-time bypasses granted, with time and reason",
        "audit?action=user.bypass",
        ListChanges::NEEDS,
    ),
    (
        "Blocked for fraud",
        "Users who reported fraud and are still blocked",
        "people?status=fraud",
        ListUsers::NEEDS,
    ),
    (
        "Offline conflicts",
        "Sign-ins allowed in offline mode that the cluster would have denied",
        sign_ins::OBJECTED,
        ListAttempts::NEEDS,
    ),
];

pub(super) fn routes() -> Vec<Route> {
    vec![
        Route::new("/reports", CountPeople::NEEDS, get(list)),
        Route::new("/reports/enrolment", CountPeople::NEEDS, get(enrolment)),
        Route::new("/reports/move", ShowMove::NEEDS, get(moving)),
        Route::new("/reports/usage", ShowPeriodReport::NEEDS, get(usage::show)),
        Route::new("/reports/evidence", ShowEvidence::NEEDS, get(evidence::show)),
        Route::new("/reports/fraud", ListAttempts::NEEDS, get(fraud::show)),
        Route::new("/reports/delivery", CountLogins::NEEDS, get(delivery)),
    ]
}

async fn list(cx: ConsoleRequest) -> PageResult {
    let table = |heading, entries: &[Entry]| {
        let open = entries.iter().filter(|(.., needs)| cx.caller.has(*needs));
        let row =
            |&(name, what, to, _): &Entry| vec![Cell::text(name).to(to.to_owned()).note(what)];
        Card::of(Table::new(&[heading], open.map(row)))
    };
    let columns = CardColumns {
        wide: vec![table("Report", &REPORTS)],
        narrow: vec![table("Filtered list", &LISTS)],
    };
    cx.show(View::new("Reports").lead("All reports can be exported as CSV files.").with(columns))
}

pub(super) fn still_counting() -> Text {
    Text::notice(
        Tone::Plain,
        "Statistics are still being calculated.",
        "The node processes the sign-in log after startup. Refresh the page in a moment.",
    )
}

/// Every report says this, because it may be read on paper much later.
fn generated() -> String {
    format!("Generated {}.", rfc3339(clock::now()))
}

fn view(cx: &ConsoleRequest, title: &str, lead: &str) -> View {
    let file = address(&cx.path, cx.query.only(&["days", "status"]).chain([("csv", "yes")]));
    View::new(title)
        .lead(format!("{lead} {}", generated()))
        .offering([Action::link("Export", file)])
}

/// Rows of a page, or all of them for a file.
fn rows_max(cx: &ConsoleRequest) -> usize {
    if cx.query.has("csv") { usize::MAX } else { ROWS_MAX }
}

fn more_in_file(rows: usize) -> Option<Text> {
    (rows > ROWS_MAX).then(|| {
        Text::quiet(format!(
            "Showing the first {ROWS_MAX} rows. Export the report to see all {rows}."
        ))
    })
}

async fn enrolment(cx: ConsoleRequest) -> PageResult {
    let report = cx.call(CountPeople {}).await?;
    // The file keeps the words that it was released with.
    let (all, [users, unenrolled, telephone]) = match cx.query.has("csv") {
        true => ("Everybody", ["People", "No method yet", "Texts or calls only"]),
        false => ("All users", ["Users", "Not enrolled", "SMS or voice only"]),
    };
    let row = |(group, count): (&str, &PeopleCount)| {
        let some = |status| Cell::number(count.of(status)).to(people::list::page_of(status, group));
        let active = count.of(UserStatus::NotDisabled);
        let name = Cell::text(if group.is_empty() { all } else { group });
        let share = share(active - count.of(UserStatus::Unenrolled), active);
        vec![
            name,
            some(UserStatus::NotDisabled),
            share,
            some(UserStatus::Unenrolled),
            some(UserStatus::Telephone),
            some(UserStatus::Invited),
        ]
    };
    let groups = [("", &report.all)]
        .into_iter()
        .chain(report.groups.iter().map(|(group, count)| (&**group, count)));
    let columns = ["Group", users, "Enrolled", unenrolled, telephone, "Invited"];
    let table = Table::new(&columns, groups.take(rows_max(&cx)).map(row));
    if cx.query.has("csv") {
        return csv_export::table("enrolment", &table);
    }
    // To sort only the first rows would mislead.
    let table = if report.groups.len() < ROWS_MAX { table.sortable(&cx) } else { table };
    let view = view(
        &cx,
        "Enrolment",
        "Disabled users are excluded. Select a number to view those users and send invitations.",
    );
    cx.show(view.with(Card::of(table).with_all(more_in_file(report.groups.len() + 1))))
}

async fn moving(cx: ConsoleRequest) -> PageResult {
    let chosen = cx.query.get("status");
    let status = MOVE_STATUSES.into_iter().map(|(it, ..)| it).find(|it| it.as_str() == chosen);
    let limit = u32::try_from(rows_max(&cx)).ok();
    let report = cx.call(ShowMove { query: MoveQuery { status, limit } }).await?;
    let (user, statuses) = match cx.query.has("csv") {
        true => ("Person", MOVE_STATUSES_IN_FILE),
        false => ("Username", MOVE_STATUSES),
    };
    let row = |person: &MovingUser| {
        let words = statuses.into_iter().find(|(it, ..)| *it == person.status);
        let status = words.map(|(_, words, tone)| Cell::pill(tone, words)).unwrap_or_default();
        vec![
            Cell::text(&person.username).to(people::person::page_of(&person.username)),
            Cell::text(&person.full_name),
            status.note(capital(&person.detail)),
            person.last_login.as_deref().map(Cell::time).unwrap_or_default(),
        ]
    };
    let table = Table::new(&[user, "Name", "Status", "Last sign-in"], report.users.iter().map(row));
    if cx.query.has("csv") {
        return csv_export::table("moving", &table);
    }
    let MoveReport { moved, waiting, stranded, .. } = report;
    let users_with = |status| match status {
        MoveStatus::Waiting => waiting,
        MoveStatus::Stranded => stranded,
        MoveStatus::Moved => moved,
    };
    let rows = status.map_or(moved + waiting + stranded, users_with);
    let count = |(status, label, _): (MoveStatus, &str, _)| {
        let list = address(&cx.path, [("status", status.as_str())]);
        (label.to_owned(), Cell::number(users_with(status)).to(list))
    };
    let counts = MOVE_STATUSES.map(count);
    let applications = report.applications.iter().map(|one| {
        let (server, period) = (&one.old_server.directory, one.old_server.period());
        vec![Cell::text(&one.name), Cell::text(server), Cell::text(capital(&period))]
    });
    let applications = (!report.applications.is_empty()).then(|| {
        Table::new(&["Application", "Legacy MFA server", "Migration period"], applications)
    });
    let options = MOVE_STATUSES.map(|(status, words, _)| (status.as_str(), words));
    let who = Field::choice("status", "Status", [("", "All")].into_iter().chain(options));
    let people = Card::of(table.otherwise("No users found."))
        .with_all(more_in_file(usize::try_from(rows).unwrap_or(usize::MAX)));
    let view = view(
        &cx,
        "Migration",
        "Users are permanently migrated once their first method is registered. Disabled \
             users are excluded.",
    )
    .with(Card::of(Facts::of_cells(counts)).with_all(applications))
    .with(Form::filter(&cx, [who.value(chosen)]));
    cx.show(if report.is_complete { view } else { view.with(still_counting()) }.with(people))
}

/// Rounded down: "100 %" must mean everybody.
pub(super) fn share(some: u64, all: u64) -> Cell {
    (some * 100).checked_div(all).map(Cell::percent).unwrap_or_default()
}

/// The logins of the days that the page asks for, and the form that asks.
async fn logins(cx: &ConsoleRequest) -> Result<(UsageReport, Form), PageError> {
    let days = cx.query.given("days").unwrap_or("30");
    let query = UsageQuery { daily: true, periods: Some(parse_number(days)?) };
    let mut usage = cx.call(CountLogins { query }).await?;
    if cx.query.has("csv") && !usage.is_complete {
        return Err(PageError::refused(
            "Statistics are still being calculated. Try again in a moment.",
        ));
    }
    // Days before the log begins are unknown, not empty.
    let first_day =
        usage.complete_since.as_deref().and_then(|time| time.get(..10)).unwrap_or_default();
    usage.periods.retain(|day| day.since.as_str() >= first_day);
    if days == "3660" {
        let before = usage.periods.iter().take_while(|day| day.accepted + day.refused == 0).count();
        usage.periods.drain(..before);
    }
    Ok((usage, Form::filter(cx, [Field::choice("days", "Time range", DAYS).value(days)])))
}

async fn delivery(cx: ConsoleRequest) -> PageResult {
    let (usage, filter) = logins(&cx).await?;
    if cx.query.has("csv") {
        return csv_export::table("delivery", &countries(&usage));
    }
    let first_day = usage.periods.iter().filter_map(|day| day.since.get(..10)).min();
    let since = first_day.map(|day| format!(" since {day}")).unwrap_or_default();
    let lead = format!("Sign-ins that used SMS or a voice call{since}, by phone number country.");
    let view = view(&cx, "Delivery", &lead).with(filter);
    cx.show(if usage.is_complete {
        let since = usage
            .complete_since
            .as_ref()
            .map(|time| Text::quiet(format!("The sign-in log has no data before {time}.")));
        view.with(Card::of(countries(&usage).sortable(&cx)).with_all(since))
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
    Table::new(&columns, usage.countries.iter().map(row))
        .otherwise("No SMS messages or voice calls in this period.")
}
