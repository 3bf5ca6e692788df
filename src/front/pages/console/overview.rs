//! The first page: is all well, who needs something, and what happens now.

use askama::Template;
use watchword_api::{
    AlertView, CheckSecurity, CountPeople, CoverageFilter, ListAlerts, ListAttempts,
    MethodCoverage, OverviewReport, PeopleReport, ShowOverview, ShowStatus, StatusView, UserStatus,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, CardColumns, Cell, Count, Counters, Live, Table, Text, Tone, View, counted,
    figure, headcount,
};
use crate::console::people::list::coverage_page;
use crate::console::report::usage;
use crate::console::setup::{self, Guidance};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::{alerts, campaign, node, people, restore_review, sign_ins};

/// The busiest applications on this page.
const APPLICATIONS_MAX: usize = 8;
/// In the order of [`MethodCoverage::rows`].
const COVERAGE_PARTS: [CoverageFilter; 4] = [
    CoverageFilter::Passkey,
    CoverageFilter::App,
    CoverageFilter::Phone,
    CoverageFilter::Unenrolled,
];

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
    if cx.caller.roles_on_hold {
        return cx.show(restore_review::held_role());
    }
    if cx.caller.permissions.is_empty() && !cx.caller.needs_stronger_method {
        let text = "You are signed in, but your account has no administrator role. Ask an owner to assign \
         one under Administrators.";
        return cx.show(View::new("No role assigned").with(Text::new(text)));
    }
    let (guidance, status, alerts, people, figures, campaigns) = futures::try_join!(
        setup::guidance(&cx),
        cx.call_if_allowed(ShowStatus {}),
        alerts::current(&cx),
        cx.call_if_allowed(CountPeople {}),
        figures(&cx),
        campaign::overview_card(&cx),
    )?;
    let reminder = match guidance {
        Guidance::List(list) => {
            return cx.show(setup::view(&cx, &list, notices(&cx, &alerts)));
        }
        Guidance::Reminder(reminder) => reminder,
    };
    let mut columns = CardColumns { wide: Vec::new(), narrow: Vec::new() };
    if let Some(coverage) = figures.as_ref().and_then(|it| it.month.coverage.as_ref()) {
        let report = Action::link("Report", "reports/enrolment").about("of the enrolment");
        let shares = usage::coverage(coverage).linking(COVERAGE_PARTS.map(coverage_page));
        columns.wide.push(Card::new("MFA coverage").offering([report]).with(shares));
    }
    if cx.may::<ListAttempts>() {
        let latest = sign_ins::latest(&cx, &FormData::of([("brief", "yes")])).await?;
        let latest = Live::new("sign-ins?brief=yes", sign_ins::table(&cx, &latest.items, true));
        columns.wide.push(
            Card::new("Recent sign-ins")
                .offering([Action::link("View all", "sign-ins").about("sign-ins")])
                .with(latest),
        );
    }
    if status.is_some() {
        let nodes = Live::new("nodes?brief=yes", node::table(&cx).await?);
        columns.wide.push(
            Card::new("Nodes")
                .offering([Action::link("Manage", "nodes").about("nodes")])
                .with(nodes),
        );
    }
    let attention = people.as_ref().map(|people| attention(&cx, people, figures.as_ref()));
    columns.narrow.extend(attention.map(|table| Card::new("Needs attention").with(table)));
    columns.narrow.extend(campaigns);
    if let Some(figures) = &figures {
        let all = &figures.today.applications;
        let busiest = usage::applications(&cx, all.get(..APPLICATIONS_MAX).unwrap_or(all));
        columns
            .narrow
            .push(Card::new("Applications today").with(busiest.otherwise("No sign-ins today.")));
    }
    let headline = headline(&cx, status.as_ref(), &alerts);
    let view = View::new(headline.title.clone()).with(Live::once("overview", headline));
    cx.show(
        view.with_all(reminder)
            .with_all(figures.as_ref().map(|it| counters(&cx, it)))
            .with(columns),
    )
}

/// `None`: the role covers no sign-ins, or only those of some groups.
async fn figures(cx: &ConsoleRequest) -> Result<Option<OverviewReport>, PageError> {
    if cx.is_limited(ShowOverview::NEEDS) {
        return Ok(None);
    }
    cx.call_if_allowed(ShowOverview {}).await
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

fn counters(cx: &ConsoleRequest, figures: &OverviewReport) -> Counters {
    let OverviewReport { today, month, usual_by_now, exceptions, .. } = figures;
    let coverage = month.coverage.as_ref().filter(|coverage| coverage.users() > 0);
    let covered =
        |label, list, part: fn(&MethodCoverage) -> u64, note: fn(&MethodCoverage) -> String| {
            let percent =
                |coverage: &MethodCoverage| (part(coverage) * 100).checked_div(coverage.users());
            let now = percent(coverage?)?;
            let before = month.coverage_before.as_ref().and_then(percent);
            let trend = before.map(|before| {
                format!(" · {:+} points in 30 days", now.cast_signed() - before.cast_signed())
            });
            let note = format!("{}{}", note(coverage?), trend.unwrap_or_default());
            Some(Count { figure: format!("{now} %"), label, note, to: coverage_page(list) })
        };
    let enrolled =
        covered("MFA coverage", CoverageFilter::Enrolled, MethodCoverage::enrolled, |it| {
            format!("{} of {}", figure(it.enrolled()), headcount(it.users()))
        });
    let passkeys = covered(
        "Phishing-resistant",
        CoverageFilter::Passkey,
        |it| it.passkey,
        |it| format!("{} with a passkey", headcount(it.passkey)),
    );
    let sign_ins = today.sign_ins.map(|all| {
        let allowed =
            (all.allowed * 100).checked_div(all.total()).map(|it| format!("{it} % allowed"));
        let usual = usual_by_now.map(|count| format!("usual by now: {}", figure(count)));
        let note = allowed.into_iter().chain(usual).collect::<Vec<_>>().join(" · ");
        Count {
            figure: figure(all.total()),
            label: "Sign-ins today",
            note,
            to: "reports/usage?period=today".to_owned(),
        }
    });
    let exceptions = exceptions.filter(|_| cx.may::<CheckSecurity>()).map(|count| {
        let uses = month.sign_ins.map_or(0, |all| all.without_mfa);
        let note = format!("{} without MFA in 30 days", counted(uses, "sign-in", "sign-ins"));
        Count {
            figure: figure(count),
            label: "Exemptions from MFA",
            note,
            to: "security?only=exemptions".to_owned(),
        }
    });
    Counters { counts: [enrolled, passkeys, sign_ins, exceptions].into_iter().flatten().collect() }
}

/// What is not an alert, but waits for somebody.
fn attention(
    cx: &ConsoleRequest,
    people: &PeopleReport,
    figures: Option<&OverviewReport>,
) -> Table {
    let statuses = [
        (UserStatus::Fraud, "Blocked for fraud"),
        (UserStatus::Locked, "Locked out"),
        (UserStatus::Bypassed, "Active bypasses"),
        (UserStatus::Unenrolled, "Not enrolled"),
        (UserStatus::Inactive, "Inactive for 30 days"),
    ];
    let users = statuses
        .map(|(status, label)| (label, people.all.of(status), people::list::page_of(status, "")));
    let expiring =
        figures.and_then(|it| it.expiring_exceptions).filter(|_| cx.may::<CheckSecurity>());
    let expiring = expiring.map(|count| {
        ("Exemptions that expire within a week", count, "security?only=expiring".to_owned())
    });
    let items = users.into_iter().chain(expiring).filter(|(_, count, _)| *count > 0);
    let rows = items.map(|(label, count, page)| {
        vec![Cell::text(label).to(page.clone()), Cell::number(count).to(page)]
    });
    Table::new(&["Item", "Count"], rows).otherwise("Nothing needs attention.")
}
