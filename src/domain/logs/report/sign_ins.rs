//! How many logins there were, how they ended, and how often phones were reached.

use std::ops::Range;

use watchword_admin_kit::history::NodeHistory;
use watchword_admin_kit::history::statistics::by_hour::HourlyCounts;
use watchword_admin_kit::search::covered;
use watchword_admin_kit::search::index::SearchIndex;
use watchword_admin_kit::user::calling_code::country_of;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{self as api, PeriodCount, UsageQuery, UsageReport};
use watchword_base::clock::{self, rfc3339};
use watchword_base::compiled_here;
use watchword_core::access::role::UserScope;
use watchword_core::history::retention::Log;
use watchword_core::login::attempt::Reason;
use watchword_core::state::State;
use watchword_core::time::{HOUR_MS, Timestamp};

use crate::Reports;

/// Periods of one report at most.
const PERIODS_MAX: u32 = 3_660;

#[compiled_here]
impl Handler<api::CountLogins> for Reports {
    async fn handle(&self, caller: &Caller, op: api::CountLogins) -> Result<UsageReport> {
        let state = caller.state_for(api::CountLogins::NEEDS).await?;
        let reach = state.reach(&caller.context.actor, api::CountLogins::NEEDS)?;
        let complete_since = Some(rfc3339(state.complete_since(Log::SignIns)));
        let report = count_logins(&caller.history, state, reach, &caller.index, op.query).await?;
        Ok(UsageReport { complete_since, ..report })
    }
}

/// Counts the logins of the users within `reach`.
async fn count_logins(
    history: &NodeHistory,
    state: State,
    reach: UserScope,
    index: &SearchIndex,
    query: UsageQuery,
) -> Result<UsageReport> {
    let step = if query.daily { 24 } else { 1 };
    let end = (clock::now().max(state.time()).0 / HOUR_MS / step + 1) * step;
    let periods = u64::from(query.periods.unwrap_or(24).clamp(1, PERIODS_MAX));
    let hours = end.saturating_sub(periods * step)..end;
    // The counts of a node that runs for long reach further back than its archive.
    let kept = state.history_since().0 / HOUR_MS;
    if reach == UserScope::Everybody {
        let counted = history.with_statistics(move |statistics| {
            Ok(statistics
                .map(|statistics| report(&statistics.hours, hours, step, kept))
                .unwrap_or_default())
        });
        return counted.await;
    }
    let (one, index) = (history.clone(), index.of(&state));
    let counted = watchword_cluster::off_thread(move || {
        let (users, since) = (covered(&state, index.as_deref(), &reach), hours.start * HOUR_MS);
        let sum_up = |counted: &HourlyCounts| report(counted, hours, step, kept);
        let groups = &one.shared_statistics.of_groups;
        let report =
            groups.look((&one.replica.cluster, &state), (&reach, &users), since, sum_up)?;
        Ok(report.unwrap_or_default())
    });
    counted.await.map_err(|_| AdminError::UnexpectedResult)?
}

/// Sums up `hours` in periods of `step` hours. Those before the hour `kept` are empty.
fn report(counted: &HourlyCounts, hours: Range<u64>, step: u64, kept: u64) -> UsageReport {
    let mut report = UsageReport { is_complete: true, ..UsageReport::default() };
    for first in (hours.start / step..hours.end / step).map(|period| period * step) {
        let mut period =
            PeriodCount { since: rfc3339(Timestamp(first * HOUR_MS)), ..PeriodCount::default() };
        for (_, ending, count) in counted.within(first.max(kept)..first + step) {
            let (all, some) = match ending.verdict {
                Ok(method) => (&mut period.accepted, period.methods.entry(method.to_owned())),
                Err(reason) => (&mut period.refused, report.reasons.entry(reason.to_string())),
            };
            *all += count;
            *some.or_default() += count;
            *report.reason_codes.entry(ending.code).or_default() += count;
            let Some(code) = ending.country else { continue };
            let country = report.countries.entry(country_of(code)).or_default();
            match ending.verdict {
                Ok(_) => country.reached += count,
                Err(Reason::Undelivered | Reason::TextLost) => country.undelivered += count,
                Err(_) => country.unanswered += count,
            }
        }
        report.periods.push(period);
    }
    report
}
