//! The first page: is all well, who needs something, and what happens now.

use watchword_admin::{AlertKind, AlertView, PeopleReport, StatusView, UsageReport, UserStatus};

use super::desk::{Desk, Fields, View, address, segment};
use super::part::{
    Action, Card, Cell, Chart, Columns, Count, Counts, Live, Table, Text, Tone, capital, counted,
    figure,
};
use super::{node, people, person, report, sign_ins};
use crate::nodes::Problem;
use crate::page::Shown;

/// Reasons for refusals on this page.
const REASONS: usize = 5;
/// Alerts of one kind that a page spells out.
const ALIKE_MAX: usize = 3;

pub(super) async fn show(desk: Desk) -> Shown {
    if desk.caller.permissions.is_empty() {
        let text = "You are signed in, but nobody has given you a role. An owner can do that under Administrators.";
        return desk.show(View::new("You have no role here").with(Text::new(text)));
    }
    let (status, alerts, people, usage) = futures::try_join!(
        desk.get_if::<StatusView>("nodes.see", "/status"),
        alerts(&desk),
        desk.get_if::<PeopleReport>("users.see", "/reports/people"),
        desk.get_if::<UsageReport>("logins.see", "/reports/logins"),
    )?;
    let mut columns = Columns { wide: Vec::new(), narrow: Vec::new() };
    if status.is_some() {
        let nodes = Live::new("nodes?brief=yes", node::table(&desk, true).await?);
        columns.wide.push(
            Card::new("Nodes")
                .offering([Action::link("Manage", "nodes").about("nodes")])
                .with(nodes),
        );
    }
    if let Some(usage) = &usage {
        let latest = sign_ins::latest(&desk, &Fields::of([("brief", "yes")])).await?;
        let latest = Live::new("sign-ins?brief=yes", sign_ins::table(&desk, &latest.items, true));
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
    let view = headline(status.as_ref(), &alerts).with_all(notices(&desk, &alerts));
    desk.show(view.with_all(people.as_ref().map(counts)).with_all(chart).with(columns))
}

/// What needs attention, as far as the administrator may know it.
pub(super) async fn alerts(desk: &Desk) -> Result<Vec<AlertView>, Problem> {
    if desk.may("logins.see") { desk.api().list("/alerts").await } else { Ok(Vec::new()) }
}

/// The same, of one kind.
pub(super) async fn alerts_of(desk: &Desk, kind: AlertKind) -> Result<Vec<AlertView>, Problem> {
    Ok(alerts(desk).await?.into_iter().filter(|alert| alert.kind == kind).collect())
}

fn headline(status: Option<&StatusView>, alerts: &[AlertView]) -> View {
    let title = match (alerts.len(), status) {
        (0, Some(_)) => "The cluster is healthy".to_owned(),
        (0, None) => "Nothing keeps people from signing in".to_owned(),
        (count, _) => counted(count as u64, "thing needs attention", "things need attention"),
    };
    View::new(title).lead(status.map(node::tolerance).unwrap_or_default())
}

/// Each alert, with the page on which it can be put right.
pub(super) fn notices(desk: &Desk, alerts: &[AlertView]) -> Vec<Text> {
    let notice = |alert: &AlertView| {
        let (tone, needs, label, to) = match alert.kind {
            AlertKind::Node | AlertKind::Leader | AlertKind::Disk => {
                (Tone::Bad, "nodes.see", "See the nodes", "nodes".to_owned())
            }
            AlertKind::Tolerance | AlertKind::Certificate => {
                (Tone::Warn, "nodes.see", "See the nodes", "nodes".to_owned())
            }
            AlertKind::Syslog => {
                (Tone::Warn, "settings.see", "See the settings", "settings?q=syslog".to_owned())
            }
            AlertKind::Directory => (
                Tone::Bad,
                "directories.see",
                "Test the directory",
                format!("directories/named/{}", segment(&alert.subject)),
            ),
            AlertKind::Provider => {
                (Tone::Bad, "providers.see", "See the providers", "providers".to_owned())
            }
            AlertKind::Gateway => {
                (Tone::Warn, "clients.see", "See the applications", "applications".to_owned())
            }
            AlertKind::Fraud => {
                (Tone::Bad, "users.see", "See the person", person::page_of(&alert.subject))
            }
            AlertKind::Refusals => (
                Tone::Warn,
                "logins.see",
                "See the refusals",
                "sign-ins?result=refused&hours=1".to_owned(),
            ),
        };
        match desk.may(needs) {
            true if desk.path == to => Text::notice(tone, "", &alert.text),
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

fn counts(people: &PeopleReport) -> Counts {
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
        to: people::page_of(status, ""),
    };
    Counts { counts: known.map(count).collect() }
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
