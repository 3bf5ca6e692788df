//! The alerts about fraud reports. A report has no cause that could end, so its alert stays until an
//! administrator dismisses it.

use std::collections::BTreeMap;

use watchword_api::{AlertCode, AlertView};
use watchword_base::clock::rfc3339;
use watchword_core::access::role::UserScope;
use watchword_core::state::State;
use watchword_core::time::Timestamp;

use crate::history::statistics::{HOUR_MS, StatisticsCache};

/// How long an alert lasts that nobody dismisses. An upgrade must not bring back a year of reports.
const OPEN_MS_MAX: u64 = 30 * 24 * HOUR_MS;

/// One alert for each user within `reach` who has an open report.
pub(super) fn alerts(
    state: &State,
    statistics: &StatisticsCache,
    reach: &UserScope,
    now: Timestamp,
) -> Vec<AlertView> {
    // At earlier feature levels, nobody can dismiss it.
    let open_ms = if state.rules().keeps_fraud_alerts { OPEN_MS_MAX } else { HOUR_MS };
    let recent = statistics.frauds.iter().filter(|(time, _)| now.ms_since(*time) < open_ms);
    let latest: BTreeMap<_, _> = recent.map(|&(time, user)| (user, time)).collect();
    let open = latest.into_iter().filter(|(user, time)| {
        statistics.dismissed_frauds.get(user).is_none_or(|dismissed| dismissed < time)
            && state.user(*user).is_some_and(|user| reach.covers(Some(user)))
    });
    let alert = |(user, time)| {
        let (name, time) = (state.own_name(user), rfc3339(time));
        let text =
            format!("{name} reported fraud at {time}. The user's password may be compromised.");
        AlertView { time: Some(time), ..AlertCode::FraudReported.about(name, text) }
    };
    open.map(alert).collect()
}
