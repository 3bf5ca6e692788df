//! Reports. Each is a page, and with `csv=yes` in its address a file.

use std::collections::BTreeSet;

use watchword_admin::{
    DeliveryCount, PeopleCount, PeopleReport, PeriodCount, UsageReport, UserStatus,
};

use super::desk::{Desk, View, address};
use super::part::{Action, Card, Cell, Chart, Field, Form, Table, Text, Tone, capital};
use super::{download, people};
use crate::nodes::Problem;
use crate::page::Shown;

const DAYS: [(&str, &str); 5] = [
    ("7", "Last 7 days"),
    ("30", "Last 30 days"),
    ("90", "Last 90 days"),
    ("365", "Last year"),
    ("3660", "All time"),
];
/// Rows of a page. The file has all.
const ROWS_MAX: usize = 100;

/// Each report with what it answers, its page, and the permission that it needs.
const REPORTS: [(&str, &str, &str, &str); 11] = [
    (
        "Enrolment",
        "Who has no method yet, and who has only texts or calls, by group",
        "reports/enrolment",
        "users.see",
    ),
    ("Usage", "Sign-ins by day and method", "reports/usage", "logins.see"),
    (
        "Delivery",
        "How many texts and calls reach people, by country",
        "reports/delivery",
        "logins.see",
    ),
    ("Blocked now", "Who is blocked, and why", "people?status=blocked", "users.see"),
    (
        "Bypasses now",
        "Who can sign in once without a second factor",
        "people?status=bypassed",
        "users.see",
    ),
    (
        "Open invitations",
        "Who has a code that was not used yet",
        "people?status=invited",
        "users.see",
    ),
    ("Inactive", "Who has not signed in for 30 days", "people?status=inactive", "users.see"),
    ("Blocks", "Who was blocked, when, and by whom", "audit?action=user.block", "changes.see"),
    ("Bypasses", "Who got a bypass, when, and why", "audit?action=user.bypass", "changes.see"),
    ("Fraud", "Who has reported a fraud, and is still blocked", "people?status=fraud", "users.see"),
    (
        "Fraudulent sign-ins",
        "Sign-ins that people have reported",
        "sign-ins?result=refused&reason=fraud&hours=720",
        "logins.see",
    ),
];

pub(super) async fn list(desk: Desk) -> Shown {
    let open = REPORTS.into_iter().filter(|(.., needs)| desk.may(needs));
    let rows = open.map(|(name, what, to, _)| vec![Cell::text(name).to(to.to_owned()).note(what)]);
    desk.show(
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

fn view(desk: &Desk, title: &str) -> View {
    let file = address(&desk.path, desk.query.only(&["days"]).chain([("csv", "yes")]));
    View::new(title).offering([Action::link("Export", file)])
}

/// Rows of a page, or all of them for a file.
fn rows_max(desk: &Desk) -> usize {
    if desk.query.has("csv") { usize::MAX } else { ROWS_MAX }
}

fn more_in_file(rows: usize) -> Option<Text> {
    (rows > ROWS_MAX).then(|| {
        Text::quiet(format!("These are the first {ROWS_MAX} rows. The export has all {rows}."))
    })
}

pub(super) async fn enrolment(desk: Desk) -> Shown {
    let report: PeopleReport = desk.api().get("/reports/people").await?;
    let row = |(group, count): (&str, &PeopleCount)| {
        let some = |status| {
            Cell::number(count.of(status))
                .to((count.of(status) > 0).then(|| people::page_of(status, group)))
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
    let table = Table::new(&columns, groups.take(rows_max(&desk)).map(row));
    if desk.query.has("csv") {
        return download::table("enrolment", &table);
    }
    let view = view(&desk, "Enrolment").lead(
        "Disabled people are left out. A number opens its list, where you can invite these people.",
    );
    desk.show(view.with(Card::of(table).with_all(more_in_file(report.groups.len() + 1))))
}

/// Rounded down: "100 %" must mean everybody.
fn share(some: u64, all: u64) -> Cell {
    Cell::text((some * 100).checked_div(all).map(|share| format!("{share} %")).unwrap_or_default())
}

/// The logins of the days that the page asks for, and the form that asks.
async fn logins(desk: &Desk) -> Result<(UsageReport, Form), Problem> {
    let days = desk.query.given("days").unwrap_or("30");
    let mut usage: UsageReport =
        desk.api().get(&address("/reports/logins", [("daily", "true"), ("periods", days)])).await?;
    if desk.query.has("csv") && !usage.is_complete {
        return Err(Problem::Refused(
            "This node is still counting. Try again in a moment.".to_owned(),
        ));
    }
    if days == "3660" {
        let before = usage.periods.iter().take_while(|day| day.accepted + day.refused == 0).count();
        usage.periods.drain(..before);
    }
    Ok((usage, Form::filter(desk, [Field::choice("days", "When", DAYS).value(days)])))
}

pub(super) async fn usage(desk: Desk) -> Shown {
    let (usage, filter) = logins(&desk).await?;
    let methods: BTreeSet<_> = usage.periods.iter().flat_map(|day| day.methods.keys()).collect();
    let of = |day: &PeriodCount, method: &String| day.methods.get(method).copied().unwrap_or(0);
    if desk.query.has("csv") {
        let columns: Vec<_> = ["day", "accepted", "refused"]
            .into_iter()
            .chain(methods.iter().map(|method| method.as_str()))
            .collect();
        let row = |day: &PeriodCount| {
            let counts = [day.accepted, day.refused]
                .into_iter()
                .chain(methods.iter().map(|method| of(day, method)));
            [Cell::text(day.since.get(..10).unwrap_or_default())]
                .into_iter()
                .chain(counts.map(Cell::number))
                .collect()
        };
        return download::table("usage", &Table::new(&columns, usage.periods.iter().map(row)));
    }
    let view = view(&desk, "Usage")
        .lead("Days begin at midnight UTC. The export has each method for each day.")
        .with(filter);
    if !usage.is_complete {
        return desk.show(view.with(still_counting()));
    }
    let accepted = usage.periods.iter().map(|day| day.accepted).sum();
    let row = |method: &&String| {
        let count = usage.periods.iter().map(|day| of(day, method)).sum();
        vec![Cell::text(capital(method)), Cell::number(count), share(count, accepted)]
    };
    let by_method = Table::new(&["Method", "Sign-ins", "Share"], methods.iter().map(row))
        .otherwise("Nobody has signed in.");
    desk.show(
        view.with(Card::new("By day").with(Chart::new(&usage.periods, true)))
            .with(Card::new("By method").with(by_method)),
    )
}

pub(super) async fn delivery(desk: Desk) -> Shown {
    let (usage, filter) = logins(&desk).await?;
    if desk.query.has("csv") {
        return download::table("delivery", &countries(&usage));
    }
    let view = view(&desk, "Delivery")
        .lead("Sign-ins that ended with a text or a call, by the country of the telephone.")
        .with(filter);
    desk.show(if usage.is_complete {
        view.with(Card::of(countries(&usage)))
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
