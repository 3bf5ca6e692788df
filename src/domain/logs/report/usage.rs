//! The sign-ins and the coverage of a period, and the overview.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use watchword_admin_kit::history::attempt::{
    ShownApplication, find_logged_client, last_client_name,
};
use watchword_admin_kit::history::audit::first_since;
use watchword_admin_kit::{AdminError, Caller, Handler, Result};
use watchword_api::{
    self as api, ApplicationCount, DayCount, MethodCount, MethodCoverage, OverviewReport,
    PeriodReport, ReasonCode, SignInCount, TimeSpan,
};
use watchword_base::clock::rfc3339;
use watchword_base::compiled_here;
use watchword_cluster::{Cluster, HistoryError, off_thread};
use watchword_core::access::permission::Permission;
use watchword_core::access::role::UserScope;
use watchword_core::id::ClientId;
use watchword_core::report::coverage::Coverage;
use watchword_core::report::totals::{Day, Totals};
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, HOUR_MS, Timestamp};
use watchword_delivery::calendar;

use super::now;
use super::period::{Period, date_of, day_start};
use super::tally::Tally;
use crate::Reports;

/// So many records that the leader has not counted yet are read for a report. That takes about 0.2 s.
const UNCOUNTED_MAX: u64 = 300_000;
const WEEK_MS: u64 = 7 * DAY_MS;

/// Totals that reach up to the moment of a request.
pub(super) struct Usage<'a> {
    state: &'a State,
    totals: Totals,
    now: Timestamp,
    /// The times without data.
    gaps: Vec<Range<Timestamp>>,
    /// `None`: reports have no coverage.
    live_coverage: Option<Coverage>,
}

#[compiled_here]
impl Handler<api::ShowPeriodReport> for Reports {
    async fn handle(&self, caller: &Caller, op: api::ShowPeriodReport) -> Result<PeriodReport> {
        let state = caller.cluster.read_archived().await?;
        let reach = state.reach(&caller.context.actor, api::ShowPeriodReport::NEEDS)?;
        let period =
            Period::parse(op.query.period.as_deref().unwrap_or("30d"), &state, now(&state))?;
        let client = op.query.application.as_deref().map(|name| find_logged_client(&state, name));
        let client = client.transpose()?;
        let mut scopes: Vec<_> =
            Some(reach).filter(|it| *it != UserScope::Everybody).into_iter().collect();
        if let Some(name) = op.query.group {
            let (_, group) =
                state.group_by_name(&name).ok_or(AdminError::NotFound { what: "group", name })?;
            scopes.push(UserScope::Groups([group.name.clone()].into()));
        }
        let sees_users = caller.is_permitted(&state, Permission::SeeUsers, None);
        let cluster = caller.cluster.clone();
        let reporting = off_thread(move || {
            let usage = if scopes.is_empty() {
                Usage::of_all(&cluster, &state)?.with_coverage(sees_users && client.is_none())
            } else {
                Usage::of_some(&cluster, &state, &scopes, &period)?
            };
            let groups = scopes.iter().flat_map(|scope| match scope {
                UserScope::Groups(groups) => groups.iter().map(ToString::to_string).collect(),
                UserScope::Everybody => Vec::new(),
            });
            Ok(PeriodReport { groups: groups.collect(), ..usage.report(&period, client) })
        });
        reporting.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

#[compiled_here]
impl Handler<api::ShowOverview> for Reports {
    async fn handle(&self, caller: &Caller, _: api::ShowOverview) -> Result<OverviewReport> {
        let state = caller.state().await?;
        state.check_permission(&caller.context.actor, api::ShowOverview::NEEDS, None)?;
        let now = now(&state);
        let today = Period::parse("today", &state, now)?;
        let month = Period::parse("30d", &state, now)?;
        let last_week = |time: Timestamp| time.0.saturating_sub(WEEK_MS) / HOUR_MS;
        let hours = last_week(today.time().start)..last_week(now) + 1;
        let is_known = state.history_since().0 / HOUR_MS <= hours.start;
        let usual = caller.history.with_statistics(move |statistics| {
            let counted = statistics
                .map(|it| &it.hours)
                .filter(|it| it.first().is_some_and(|first| first <= hours.start));
            Ok(counted
                .filter(|_| is_known)
                .map(|it| it.within(hours).map(|(.., count)| count).sum()))
        });
        let usual_by_now = usual.await?;
        let sees_users = caller.is_permitted(&state, Permission::SeeUsers, None);
        let sees_exceptions =
            sees_users && caller.is_permitted(&state, Permission::SeeClients, None);
        let cluster = caller.cluster.clone();
        let reporting = off_thread(move || {
            let usage = Usage::of_all(&cluster, &state)?.with_coverage(sees_users);
            let ends = exemption_ends(&state, now);
            let expiring = ends.iter().flatten().filter(|end| end.ms_since(now) <= WEEK_MS).count();
            Ok(OverviewReport {
                today: usage.report(&today, None),
                month: usage.report(&month, None),
                usual_by_now,
                exceptions: sees_exceptions.then_some(ends.len() as u64),
                expiring_exceptions: sees_exceptions.then_some(expiring as u64),
            })
        });
        reporting.await.map_err(|_| AdminError::UnexpectedResult)?
    }
}

/// When each exception of an application and each exemption of a user ends. These are the lines of
/// [`State::gaps`] that can be found without reading all users.
fn exemption_ends(state: &State, now: Timestamp) -> Vec<Option<Timestamp>> {
    let rules = state.clients_with_portal().flat_map(|(id, it)| state.exceptions_of(id, it, now));
    let personal = state.user_exemptions().filter(|(.., exemption)| exemption.lasts(now));
    rules.map(|(_, end)| end).chain(personal.map(|(.., exemption)| exemption.until)).collect()
}

impl<'a> Usage<'a> {
    /// The state's totals, with the records that the leader has not counted yet. Blocks.
    pub(super) fn of_all(cluster: &Cluster, state: &'a State) -> Result<Self, HistoryError> {
        let mut totals = state.totals().clone();
        let end = state.history().next();
        // A node that still fetches its archive knows only what the leader has counted.
        if !cluster.lacks_history(&(totals.counted()..end.min(cluster.archived()))) {
            Tally::new(cluster, state).catch_up(&mut totals, end, UNCOUNTED_MAX)?;
        }
        Ok(Self::new(state, totals))
    }

    /// Totals of the users within `scopes`, from the sign-in log since the start of `period`. Blocks.
    fn of_some(
        cluster: &Cluster,
        state: &'a State,
        scopes: &[UserScope],
        period: &Period,
    ) -> Result<Self, HistoryError> {
        let first = first_since(state.history(), Some(period.time().start.0));
        let end = state.history().next();
        let mut totals = Totals::beginning_at(first);
        if !cluster.lacks_history(&(first..end)) {
            Tally::new(cluster, state).within(scopes).catch_up(&mut totals, end, u64::MAX)?;
        }
        Ok(Self::new(state, totals))
    }

    fn new(state: &'a State, totals: Totals) -> Self {
        let now = now(state);
        let is_behind = totals.counted() < state.history().next();
        let gaps = totals
            .gaps()
            .chain(is_behind.then(|| totals.counted_until()..now.plus_ms(1)))
            .collect();
        Self { state, totals, now, gaps, live_coverage: None }
    }

    pub(super) fn with_coverage(self, has_coverage: bool) -> Self {
        let live_coverage = has_coverage.then(|| self.state.coverage(self.now));
        Self { live_coverage, ..self }
    }

    /// The report about `period`, and perhaps only about one `client`.
    pub(super) fn report(&self, period: &Period, client: Option<ClientId>) -> PeriodReport {
        let days = period.days.start..period.days.end.min(self.today() + 1);
        let codes: HashMap<_, _> =
            ReasonCode::ALL.iter().map(|code| (code.as_str(), *code)).collect();
        let mut all = SignInCount::default();
        let mut by_day = BTreeMap::<Day, SignInCount>::new();
        let mut by_client = BTreeMap::<ClientId, SignInCount>::new();
        let mut reason_codes = BTreeMap::new();
        for (day, series, count) in self.totals.counts(days.clone()) {
            if client.is_some_and(|client| client != series.client) {
                continue;
            }
            let code = codes.get(series.code.as_str()).copied().unwrap_or(ReasonCode::Other);
            all.add(code, count.into());
            by_day.entry(day).or_default().add(code, count.into());
            by_client.entry(series.client).or_default().add(code, count.into());
            *reason_codes.entry(code).or_default() += u64::from(count);
        }
        let zone = self.state.settings().user_time_zone();
        // Unknown is not zero. But a site may hand in sign-ins from a time without other data.
        let known = |days: Range<Day>, count: SignInCount| {
            let time = day_start(days.start, &zone)..day_start(days.end, &zone);
            let missing = self.missing(&time);
            let is_unknown = missing.first() == Some(&(time.start..time.end.min(self.now)))
                && count.total() == 0;
            let users = client.is_none().then(|| self.totals.distinct_users(days));
            ((!is_unknown).then_some(SignInCount { users, ..count }), missing)
        };
        let day_count = |day| {
            let (sign_ins, missing) =
                known(day..day + 1, by_day.get(&day).copied().unwrap_or_default());
            DayCount { date: date_of(day).to_string(), sign_ins, is_complete: missing.is_empty() }
        };
        let (sign_ins, missing) = known(days.clone(), all);
        let span = |time: Range<Timestamp>| TimeSpan {
            from: rfc3339(time.start),
            until: rfc3339(time.end),
        };
        PeriodReport {
            period: period.view(),
            application: client.map(|id| ShownApplication::of(self.state, id).client),
            groups: Vec::new(),
            missing: missing.into_iter().map(span).collect(),
            sign_ins,
            days: days.clone().map(day_count).collect(),
            applications: self.applications(by_client),
            reason_codes,
            coverage: self.coverage_on(days.end - 1),
            coverage_before: days.start.checked_sub(1).and_then(|day| self.coverage_on(day)),
        }
    }

    fn today(&self) -> Day {
        calendar::day_number(self.now, &self.state.settings().user_time_zone())
    }

    /// The parts of `time` until now that have no data, in order.
    fn missing(&self, time: &Range<Timestamp>) -> Vec<Range<Timestamp>> {
        let parts = self
            .gaps
            .iter()
            .map(|gap| gap.start.max(time.start)..gap.end.min(time.end).min(self.now));
        let mut parts: Vec<_> = parts.filter(|part| !part.is_empty()).collect();
        parts.sort_unstable_by_key(|part| part.start);
        parts.dedup_by(|later, earlier| {
            let touches = later.start <= earlier.end;
            if touches {
                earlier.end = earlier.end.max(later.end);
            }
            touches
        });
        parts
    }

    fn applications(&self, counts: BTreeMap<ClientId, SignInCount>) -> Vec<ApplicationCount> {
        let named = |(id, sign_ins)| {
            let name = last_client_name(self.state, id)
                .or(self.totals.application_name(id).map(|it| &**it));
            let name = name.unwrap_or("Deleted application").to_owned();
            ApplicationCount { name, is_deleted: self.state.client(id).is_none(), sign_ins }
        };
        let mut all: Vec<_> = counts.into_iter().map(named).collect();
        all.sort_by_key(|it| (Reverse(it.sign_ins.total()), it.name.clone()));
        all
    }

    fn coverage_on(&self, day: Day) -> Option<MethodCoverage> {
        let live = self.live_coverage.as_ref()?;
        let coverage = if day >= self.today() { live } else { self.totals.coverage_on(day)? };
        let method = |&(factor, users): &(_, u32)| MethodCount {
            kind: api::DeviceType::from(factor),
            users: users.into(),
        };
        Some(MethodCoverage {
            passkey: coverage.passkey.into(),
            app: coverage.app.into(),
            phone: coverage.phone.into(),
            unenrolled: coverage.unenrolled.into(),
            methods: coverage.methods.iter().map(method).collect(),
        })
    }
}
