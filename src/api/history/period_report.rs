//! Sign-ins and coverage for any period, from the totals that outlive the logs.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use watchword_base::output::csv::Cell;

use crate::operation::operations;
use crate::wire::Json;
use crate::{DeviceType, ReasonCode};

operations! {
    tag: "Reports";
    service: Reports;

    /// Count the sign-ins of a period by day, application and method, with distinct users and coverage.
    ShowPeriodReport: GET "/reports/period" {
        audience: Needs(SeeLogins),
        slow: true,
        query: PeriodQuery,
        answer: Json<PeriodReport>,
    }

    /// Show the figures of the console's overview. The caller's role must cover all users.
    ShowOverview: GET "/reports/overview" {
        audience: Needs(SeeLogins),
        answer: Json<OverviewReport>,
    }
}

/// Which sign-ins to count.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PeriodQuery {
    /// Whole days in the cluster's time zone: `2027`, `2027-Q1`, `2027-01`, `2027-01-31`,
    /// `2027-01-04..2027-02-14`, `30d`, `today`, or `this-` or `last-` with `month`, `quarter` or `year`.
    /// Absent: `30d`.
    pub period: Option<String>,
    /// Only those to this application.
    pub application: Option<String>,
    /// Only those of the present members of this group. These come from the sign-in log, and end with it.
    pub group: Option<String>,
}

/// A period of whole days.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PeriodView {
    /// Such as `January 2027` or `Q1 2027`.
    pub name: String,
    /// Its first day.
    pub first_day: String,
    /// Its last day, which may lie in the future.
    pub last_day: String,
    /// The time zone of its days.
    pub time_zone: String,
}

/// The sign-ins of a period. One that took several requests counts once, and tests do not count.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PeriodReport {
    /// The period.
    pub period: PeriodView,
    /// The application that it is limited to.
    pub application: Option<String>,
    /// The groups whose members it is limited to, by the request or by the caller's role.
    pub groups: Vec<String>,
    /// The parts of it for which there is no data. Empty: the report is complete.
    pub missing: Vec<TimeSpan>,
    /// All sign-ins. `null`: there is no data for any part of the period.
    pub sign_ins: Option<SignInCount>,
    /// Its days until today.
    pub days: Vec<DayCount>,
    /// The sign-ins by application, the busiest first.
    pub applications: Vec<ApplicationCount>,
    /// The sign-ins by their `reason_code`: the method, or why they were denied.
    pub reason_codes: BTreeMap<ReasonCode, u64>,
    /// The coverage at its end. `null`: that is unknown, or the report is only about some users.
    pub coverage: Option<MethodCoverage>,
    /// The same at the end of the day before it.
    pub coverage_before: Option<MethodCoverage>,
}

/// A time from one moment until another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TimeSpan {
    /// Its start.
    pub from: String,
    /// Its end.
    pub until: String,
}

/// A number of sign-ins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SignInCount {
    /// How many were allowed.
    pub allowed: u64,
    /// How many of those had no second factor.
    pub without_mfa: u64,
    /// How many were denied.
    pub denied: u64,
    /// How many different users were allowed. `null` for a single application.
    pub users: Option<u64>,
}

/// The sign-ins of a day.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct DayCount {
    /// The day.
    pub date: String,
    /// Its sign-ins. `null`: there is no data.
    pub sign_ins: Option<SignInCount>,
    /// Whether there is data for all of the day so far.
    pub is_complete: bool,
}

/// The sign-ins to an application.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ApplicationCount {
    /// Its name.
    pub name: String,
    /// Whether it has been deleted.
    pub is_deleted: bool,
    /// Its sign-ins.
    pub sign_ins: SignInCount,
}

/// The enabled users, each counted once by their strongest method.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MethodCoverage {
    /// With a passkey or security key.
    pub passkey: u64,
    /// With push notifications, an authenticator app or a hardware token.
    pub app: u64,
    /// With only SMS or voice calls.
    pub phone: u64,
    /// With none of these.
    pub unenrolled: u64,
    /// How many users have each kind of method.
    pub methods: Vec<MethodCount>,
}

/// The users who have a kind of method.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct MethodCount {
    /// The kind.
    pub kind: DeviceType,
    /// How many they are.
    pub users: u64,
}

/// The figures of the overview.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OverviewReport {
    /// Today.
    pub today: PeriodReport,
    /// The last 30 days.
    pub month: PeriodReport,
    /// The sign-ins until this hour on the same day of last week, if the node knows them.
    pub usual_by_now: Option<u64>,
    /// How many exemptions of users and exceptions of applications are in effect. `null`: the caller may
    /// not see them.
    pub exceptions: Option<u64>,
    /// How many of those expire within a week.
    pub expiring_exceptions: Option<u64>,
}

impl SignInCount {
    /// Allowed or denied.
    pub fn total(&self) -> u64 {
        self.allowed + self.denied
    }

    /// Adds `count` sign-ins that have ended with `code`.
    pub fn add(&mut self, code: ReasonCode, count: u64) {
        if code.failed_at().is_some() {
            self.denied += count;
            return;
        }
        self.allowed += count;
        if code.is_without_mfa() {
            self.without_mfa += count;
        }
    }
}

impl MethodCoverage {
    /// All enabled users.
    pub fn users(&self) -> u64 {
        self.enrolled() + self.unenrolled
    }

    /// Those who have a method.
    pub fn enrolled(&self) -> u64 {
        self.passkey + self.app + self.phone
    }

    /// The counts by strongest method, each with its label.
    pub fn rows(&self) -> [(&'static str, u64); 4] {
        [
            ("Passkey", self.passkey),
            ("Push, authenticator app or token", self.app),
            ("SMS or voice only", self.phone),
            ("Not enrolled", self.unenrolled),
        ]
    }
}

impl PeriodReport {
    /// The name of the period, and what the report is limited to.
    pub fn title(&self) -> String {
        let application = self.application.iter().map(|name| format!("application {name}"));
        let groups = self.groups.iter().map(|name| format!("group {name}"));
        let parts = [self.period.name.clone()].into_iter().chain(application).chain(groups);
        parts.collect::<Vec<_>>().join(", ")
    }

    /// The headings of [`Self::csv_rows`].
    pub const CSV_HEADINGS: [&str; 7] =
        ["record", "name", "allowed", "without_mfa", "denied", "users", "complete"];

    /// Says for which times there is no data. `None`: the report is complete.
    pub fn missing_note(&self) -> Option<String> {
        if self.sign_ins.is_none() {
            return Some("There is no data for this period.".to_owned());
        }
        let spans = self.missing.iter().map(|it| format!("from {} to {}", it.from, it.until));
        let spans: Vec<_> = spans.collect();
        (!spans.is_empty()).then(|| format!("There is no data {}.", spans.join(", or ")))
    }

    /// The period, its days, its applications and its reason codes. An unknown count is an empty cell.
    pub fn csv_rows(&self) -> Vec<[Cell; 7]> {
        let row = |record: &str, name: Cell, count: Option<SignInCount>, is_complete: bool| {
            let number = |value: Option<u64>| value.map_or(Cell::Text(String::new()), Cell::Number);
            [
                Cell::Text(record.to_owned()),
                name,
                number(count.map(|it| it.allowed)),
                number(count.map(|it| it.without_mfa)),
                number(count.map(|it| it.denied)),
                number(count.and_then(|it| it.users)),
                Cell::Bool(is_complete),
            ]
        };
        let is_complete = self.missing.is_empty();
        let name = format!("{} ({})", self.title(), self.period.time_zone);
        let mut rows = vec![row("period", Cell::Text(name), self.sign_ins, is_complete)];
        for day in &self.days {
            rows.push(row("day", Cell::Time(day.date.clone()), day.sign_ins, day.is_complete));
        }
        for it in &self.applications {
            rows.push(row(
                "application",
                Cell::Text(it.name.clone()),
                Some(it.sign_ins),
                is_complete,
            ));
        }
        for (&code, &count) in &self.reason_codes {
            let mut sign_ins = SignInCount::default();
            sign_ins.add(code, count);
            let record = if sign_ins.allowed > 0 { "method" } else { "denial" };
            rows.push(row(
                record,
                Cell::Text(code.label().to_owned()),
                Some(sign_ins),
                is_complete,
            ));
        }
        rows
    }
}
