//! The alerts about fraud reports. A report has no cause that could end, so its alert stays until an
//! administrator dismisses it.

use std::collections::BTreeMap;

use watchword_admin_kit::history::statistics::{FraudReport, FraudSubject, StatisticsCache};
use watchword_api::{AlertCode, AlertView};
use watchword_base::clock::rfc3339;
use watchword_core::access::role::UserScope;
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, Timestamp};

/// How long an alert lasts that nobody dismisses. An upgrade must not bring back a year of reports.
const OPEN_MS_MAX: u64 = 30 * 24 * HOUR_MS;

/// One alert for each user within `reach` who has an open report.
pub(super) fn alerts(
    state: &State,
    statistics: &StatisticsCache,
    reach: &UserScope,
    now: Timestamp,
) -> Vec<AlertView> {
    let recent = statistics.frauds.iter().filter(|report| now.ms_since(report.time) < OPEN_MS_MAX);
    let latest: BTreeMap<_, _> = recent.map(|report| (report.user, report)).collect();
    let open = latest.into_values().filter(|report| {
        statistics.dismissed_frauds.get(&report.user).is_none_or(|time| *time < report.time)
            && state.user(report.user).is_some_and(|user| reach.covers(Some(user)))
    });
    let alert = |report: &FraudReport| {
        let name = state.own_name(report.user);
        let time = rfc3339(report.time);
        let about = described(state, &report.about);
        let is_blocked = state.user(report.user).is_some_and(|it| it.block_at(now).is_some());
        let advice = if is_blocked {
            "The user is blocked. Reset their password before you unblock them."
        } else {
            "The user is not blocked. Their password may be compromised, so reset it."
        };
        let text = format!("{name} reported fraud at {time}{about}. {advice}");
        AlertView { time: Some(time), ..AlertCode::FraudReported.about(name, text) }
    };
    open.map(alert).collect()
}

fn described(state: &State, subject: &FraudSubject) -> String {
    match subject {
        FraudSubject::Prompt(client, address) => {
            let client = client.and_then(|id| state.client(id));
            let to = client.map(|it| format!(" to {}", it.name)).unwrap_or_default();
            let from = if address.is_empty() { String::new() } else { format!(" from {address}") };
            format!(", for a sign-in{to}{from}")
        }
        FraudSubject::Other(Some(reason)) => format!(" ({reason})"),
        FraudSubject::Other(None) => String::new(),
    }
}
