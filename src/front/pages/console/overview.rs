//! The first page: is all well, who needs something, and what happens now.

use askama::Template;
use watchword_api::{
    AlertView, CountLogins, CountPeople, ListAlerts, PeopleReport, ReasonCode, ShowStatus,
    StatusView, UsageQuery, UsageReport, UserStatus,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, CardColumns, Cell, Chart, Count, Counters, Live, Table, Text, Tone, View,
    counted, figure,
};
use crate::console::setup::{self, Guidance};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{alerts, node, people, report, sign_ins};

/// Reasons for refusals on this page.
const REASONS: usize = 5;

/// How the cluster is, and what needs attention.
#[derive(Template)]
#[template(path = "console/headline.html")]
pub(super) struct Headline {
    /// The heading of the page, which the script keeps up to date, too.
    title: String,
    lead: String,
    notices: Vec<Text>,
}

pub(super) async fn show(cx: ConsoleRequest) -> PageResult {
    if cx.caller.permissions.is_empty() && !cx.caller.needs_stronger_method {
        let text = "You are signed in, but your account has no administrator role. Ask an owner to assign \
         one under Administrators.";
        return cx.show(View::new("No role assigned").with(Text::new(text)));
    }
    let (guidance, status, alerts, people, usage) = futures::try_join!(
        setup::guidance(&cx),
        cx.call_if_allowed(ShowStatus {}),
        alerts::current(&cx),
        cx.call_if_allowed(CountPeople {}),
        cx.call_if_allowed(CountLogins { query: UsageQuery::default() }),
    )?;
    let reminder = match guidance {
        Guidance::List(list) => {
            return cx.show(setup::view(&cx, &list, notices(&cx, &alerts)));
        }
        Guidance::Reminder(reminder) => reminder,
    };
    let mut columns = CardColumns { wide: Vec::new(), narrow: Vec::new() };
    if status.is_some() {
        let nodes = Live::new("nodes?brief=yes", node::table(&cx).await?);
        columns.wide.push(
            Card::new("Nodes")
                .offering([Action::link("Manage", "nodes").about("nodes")])
                .with(nodes),
        );
    }
    if let Some(usage) = &usage {
        let latest = sign_ins::latest(&cx, &FormData::of([("brief", "yes")])).await?;
        let latest = Live::new("sign-ins?brief=yes", sign_ins::table(&cx, &latest.items, true));
        columns.wide.push(
            Card::new("Recent sign-ins")
                .offering([Action::link("View all", "sign-ins").about("sign-ins")])
                .with(latest),
        );
        let refusals = || Card::new("Top denial reasons").with(reasons(usage));
        columns.narrow.extend(usage.is_complete.then(refusals));
    }
    let chart = usage.map(|usage| match usage.is_complete {
        true => Card::new("Sign-ins, last 24 hours").with(Chart::new(&usage.periods, false)),
        false => Card::of(report::still_counting()),
    });
    let headline = headline(&cx, status.as_ref(), &alerts);
    let view = View::new(headline.title.clone()).with(Live::once("overview", headline));
    let view = view.with_all(reminder);
    cx.show(view.with_all(people.as_ref().map(counts)).with_all(chart).with(columns))
}

pub(super) async fn live_headline(cx: &ConsoleRequest) -> Result<Headline, PageError> {
    let (status, alerts) =
        futures::try_join!(cx.call_if_allowed(ShowStatus {}), alerts::current(cx))?;
    Ok(headline(cx, status.as_ref(), &alerts))
}

/// It claims only what the administrator's role can know.
fn headline(cx: &ConsoleRequest, status: Option<&StatusView>, alerts: &[AlertView]) -> Headline {
    let down = status.map_or(0, |status| status.down.len() as u64);
    let title = match (alerts.len() as u64, status, cx.may::<ListAlerts>()) {
        (count @ 1.., ..) => counted(count, "active alert", "active alerts"),
        _ if cx.visitor.state_age().is_some() => "This node is disconnected".to_owned(),
        _ if down > 0 => counted(down, "node is not responding", "nodes are not responding"),
        (0, Some(_), true) => "The cluster is healthy".to_owned(),
        (0, None, true) => "No issues affecting sign-ins".to_owned(),
        (0, _, false) => "Overview".to_owned(),
    };
    let lead = status.map(node::tolerance).unwrap_or_default();
    Headline { title, lead, notices: notices(cx, alerts) }
}

/// Pages that a session may not open are missing from the navigation, so this one says why.
fn notices(cx: &ConsoleRequest, alerts: &[AlertView]) -> Vec<Text> {
    let limit = cx.caller.needs_stronger_method.then(|| {
        let what = "You signed in with a directory password and an SMS or a voice call. To use all \
                    permissions of your role, sign in with an app, a hardware token or a passkey. \
                    If you have none, ask an owner for an invitation.";
        Text::notice(Tone::Warn, "This session is limited.", what)
    });
    limit.into_iter().chain(alerts::notices(cx, alerts)).collect()
}

fn counts(people: &PeopleReport) -> Counters {
    let all = [
        (UserStatus::Unenrolled, "not enrolled", "no methods registered"),
        (UserStatus::Locked, "locked out", "too many failed attempts"),
        (UserStatus::Fraud, "blocked for fraud", "after their own report"),
        (UserStatus::Bypassed, "with active bypass", "password only"),
        (UserStatus::Inactive, "inactive", "no sign-in for 30 days"),
    ];
    let known = all
        .into_iter()
        .filter(|(status, ..)| people.is_complete || *status != UserStatus::Inactive);
    let count = |(status, label, note)| Count {
        figure: figure(people.all.of(status)),
        label,
        note,
        to: people::list::page_of(status, ""),
    };
    Counters { counts: known.map(count).collect() }
}

fn reasons(usage: &UsageReport) -> Table {
    let denials = usage.reason_codes.iter().filter(|(code, _)| code.failed_at().is_some());
    let mut reasons: Vec<_> = denials.collect();
    reasons.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    let row = |(code, count): (&ReasonCode, &u64)| {
        let to = address("sign-ins", [("code", code.as_str())]);
        vec![Cell::text(code.label()).to(to), Cell::number(*count)]
    };
    Table::new(&["Reason", "Count"], reasons.into_iter().take(REASONS).map(row))
        .otherwise("No denied sign-ins in the last 24 hours.")
}
