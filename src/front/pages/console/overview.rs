//! The first page: is all well, who needs something, and what happens now.

use askama::Template;
use watchword_api::{
    AlertKind, AlertView, CountLogins, CountPeople, ListAlerts, ListApplications, ListAttempts,
    ListMembers, ListProviders, ListSettings, PeopleReport, ShowDirectory, ShowSource, ShowStatus,
    ShowUser, StatusView, UsageQuery, UsageReport, UserStatus,
};
use watchword_sign_in::{PageError, PageResult};

use crate::console::component::{
    Action, Card, CardColumns, Cell, Chart, Count, Counters, Live, Table, Text, Tone, View,
    capital, counted, figure,
};
use crate::console::people::person;
use crate::console::setup::{self, Guidance};
use crate::console::shared::form_data::FormData;
use crate::console::shared::request::ConsoleRequest;
use crate::console::shared::url::address;
use crate::console::{directory, node, people, report, sign_ins, source};

/// Reasons for refusals on this page.
const REASONS: usize = 5;
/// Alerts of one kind that a page spells out.
const ALIKE_MAX: usize = 3;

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
    if cx.caller.permissions.is_empty() {
        let text = "You are signed in, but nobody has given you a role. An owner can do that under Administrators.";
        return cx.show(View::new("You have no role here").with(Text::new(text)));
    }
    let (guidance, status, alerts, people, usage) = futures::try_join!(
        setup::guidance(&cx),
        cx.call_if_allowed(ShowStatus {}),
        alerts(&cx),
        cx.call_if_allowed(CountPeople {}),
        cx.call_if_allowed(CountLogins { query: UsageQuery::default() }),
    )?;
    let reminder = match guidance {
        Guidance::List(list) => return cx.show(setup::view(&cx, &list, notices(&cx, &alerts))),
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
            Card::new("Latest sign-ins")
                .offering([Action::link("All", "sign-ins").about("sign-ins")])
                .with(latest),
        );
        let refusals = || Card::new("Why sign-ins were refused").with(reasons(usage));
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

/// What needs attention, as far as the administrator may know it.
pub(super) async fn alerts(cx: &ConsoleRequest) -> Result<Vec<AlertView>, PageError> {
    match &cx.alerts {
        Some(alerts) => Ok(alerts.clone()),
        None => Ok(cx.call_if_allowed(ListAlerts {}).await?.unwrap_or_default()),
    }
}

/// The same, of one kind.
pub(super) async fn alerts_of(
    cx: &ConsoleRequest,
    kind: AlertKind,
) -> Result<Vec<AlertView>, PageError> {
    Ok(alerts(cx).await?.into_iter().filter(|alert| alert.kind == kind).collect())
}

pub(super) async fn live_headline(cx: &ConsoleRequest) -> Result<Headline, PageError> {
    let (status, alerts) = futures::try_join!(cx.call_if_allowed(ShowStatus {}), alerts(cx))?;
    Ok(headline(cx, status.as_ref(), &alerts))
}

/// It claims only what the administrator's role can know.
fn headline(cx: &ConsoleRequest, status: Option<&StatusView>, alerts: &[AlertView]) -> Headline {
    let down = status.map_or(0, |status| status.down.len() as u64);
    let title = match (alerts.len() as u64, status, cx.may::<ListAlerts>()) {
        (count @ 1.., ..) => counted(count, "thing needs attention", "things need attention"),
        _ if cx.visitor.state_age().is_some() => "This node is cut off".to_owned(),
        _ if down > 0 => counted(down, "node does not answer", "nodes do not answer"),
        (0, Some(_), true) => "The cluster is healthy".to_owned(),
        (0, None, true) => "Nothing keeps people from signing in".to_owned(),
        (0, _, false) => "Overview".to_owned(),
    };
    let lead = status.map(node::tolerance).unwrap_or_default();
    Headline { title, lead, notices: notices(cx, alerts) }
}

/// Each alert, with the page on which it can be put right.
pub(super) fn notices(cx: &ConsoleRequest, alerts: &[AlertView]) -> Vec<Text> {
    let notice = |alert: &AlertView| {
        let (tone, needs, label, to) = match alert.kind {
            AlertKind::Node | AlertKind::Leader | AlertKind::Disk => {
                (Tone::Bad, ListMembers::NEEDS, "See the nodes", "nodes".to_owned())
            }
            AlertKind::Tolerance | AlertKind::Site | AlertKind::Certificate => {
                (Tone::Warn, ListMembers::NEEDS, "See the nodes", "nodes".to_owned())
            }
            AlertKind::Alone | AlertKind::Deputy | AlertKind::Codes => {
                (Tone::Warn, ListMembers::NEEDS, "See the deputies", node::alone::PAGE.to_owned())
            }
            AlertKind::Objection => {
                (Tone::Bad, ListAttempts::NEEDS, "See them", sign_ins::OBJECTED.to_owned())
            }
            AlertKind::Backup => (
                Tone::Warn,
                watchword_api::ShowBackups::NEEDS,
                "See the backups",
                "backups".to_owned(),
            ),
            AlertKind::Syslog => (
                Tone::Warn,
                ListSettings::NEEDS,
                "See the settings",
                "settings?q=syslog".to_owned(),
            ),
            AlertKind::Directory => (
                Tone::Bad,
                ShowDirectory::NEEDS,
                "Test the directory",
                directory::page_of(&alert.subject),
            ),
            AlertKind::Sync | AlertKind::Leavers | AlertKind::Restore => {
                (Tone::Bad, ShowSource::NEEDS, "See the source", source::page_of(&alert.subject))
            }
            AlertKind::Invitations => {
                (Tone::Warn, ListProviders::NEEDS, "See the providers", "providers".to_owned())
            }
            AlertKind::Provider => {
                (Tone::Bad, ListProviders::NEEDS, "See the providers", "providers".to_owned())
            }
            AlertKind::Gateway => (
                Tone::Warn,
                ListApplications::NEEDS,
                "See the applications",
                "applications".to_owned(),
            ),
            AlertKind::Fraud => {
                (Tone::Bad, ShowUser::NEEDS, "See the person", person::page_of(&alert.subject))
            }
            AlertKind::Refusals => (
                Tone::Warn,
                ListAttempts::NEEDS,
                "See the refusals",
                "sign-ins?result=refused&hours=1".to_owned(),
            ),
        };
        match cx.caller.has(needs) {
            true if cx.path == to => Text::notice(tone, "", &alert.text),
            true => Text::notice(tone, "", &alert.text).link(label, to),
            false => Text::notice(tone, "", format!("{} Tell an administrator.", alert.text)),
        }
    };
    let mut notices = Vec::new();
    for alike in alerts.chunk_by(|one, other| one.kind == other.kind) {
        notices.extend(alike.iter().take(ALIKE_MAX).map(notice));
        let others: Vec<_> = alike.iter().skip(ALIKE_MAX).map(|alert| &*alert.subject).collect();
        notices.extend(
            (!others.is_empty())
                .then(|| Text::quiet(format!("More of this kind: {}.", others.join(", ")))),
        );
    }
    notices
}

fn counts(people: &PeopleReport) -> Counters {
    let all = [
        (UserStatus::Unenrolled, "not enrolled", "have no method yet"),
        (UserStatus::Locked, "locked out", "too many wrong tries"),
        (UserStatus::Fraud, "reported a fraud", "blocked until you act"),
        (UserStatus::Bypassed, "with a bypass", "need only a password"),
        (UserStatus::Inactive, "inactive", "for 30 days"),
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
    let mut reasons: Vec<_> = usage.reasons.iter().collect();
    reasons.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    let row = |(reason, count): (&String, &u64)| {
        let to = address("sign-ins", [("result", "refused"), ("reason", reason)]);
        vec![Cell::text(capital(reason)).to(to), Cell::number(*count)]
    };
    Table::new(&["Reason", "Times"], reasons.into_iter().take(REASONS).map(row))
        .otherwise("None was refused in the last 24 hours.")
}
