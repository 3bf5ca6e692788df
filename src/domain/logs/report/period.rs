//! Periods of whole days in the cluster's time zone, as people write them.

use std::ops::Range;
use std::sync::Arc;

use chrono::{Datelike, Days, Months, NaiveDate};
use watchword_admin_kit::{AdminError, Result};
use watchword_api::PeriodView;
use watchword_core::report::totals::Day;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_delivery::calendar;

/// About ten years.
const DAYS_MAX: u32 = 3_660;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Period {
    name: String,
    pub(super) days: Range<Day>,
    zone: Arc<str>,
}

impl Period {
    /// Reads the field `period` at the time `now`.
    pub(super) fn parse(text: &str, state: &State, now: Timestamp) -> Result<Self> {
        let zone = state.settings().user_time_zone();
        let today = calendar::day_number(now, &zone);
        let invalid = |reason: String| AdminError::field("period", reason);
        let (name, days) = read(&text.trim().to_lowercase(), date_of(today)).ok_or_else(|| {
            invalid(format!(
                "invalid period {text:?}; use a form such as 2027, 2027-Q1, 2027-01, \
                 2027-01-04..2027-02-14, 30d, today or last-quarter"
            ))
        })?;
        if days.is_empty() {
            return Err(invalid(format!("the period {text:?} ends before it starts")));
        }
        if days.start > today {
            return Err(invalid(format!("the period {text:?} has not started yet")));
        }
        if days.end - days.start > DAYS_MAX {
            return Err(invalid(format!("the period {text:?} is longer than {DAYS_MAX} days")));
        }
        Ok(Self { name, days, zone })
    }

    /// From its first moment until the first moment after it.
    pub(super) fn time(&self) -> Range<Timestamp> {
        day_start(self.days.start, &self.zone)..day_start(self.days.end, &self.zone)
    }

    pub(super) fn view(&self) -> PeriodView {
        PeriodView {
            name: self.name.clone(),
            first_day: date_of(self.days.start).to_string(),
            last_day: date_of(self.days.end - 1).to_string(),
            time_zone: if self.zone.is_empty() { "UTC".to_owned() } else { self.zone.to_string() },
        }
    }
}

pub(super) fn day_start(day: Day, zone: &str) -> Timestamp {
    calendar::day_start(Timestamp(u64::from(day) * DAY_MS), zone)
}

pub(super) fn date_of(day: Day) -> NaiveDate {
    NaiveDate::default().checked_add_days(Days::new(day.into())).unwrap_or(NaiveDate::MAX)
}

fn day_of(date: NaiveDate) -> Option<Day> {
    (date - NaiveDate::default()).num_days().try_into().ok()
}

/// The name and the days of a period.
fn read(text: &str, today: NaiveDate) -> Option<(String, Range<Day>)> {
    let date = |text: &str| watchword_base::date::Date::parse(text).ok().map(NaiveDate::from);
    let unit =
        |word| [("month", 1), ("quarter", 3), ("year", 12)].into_iter().find(|(it, _)| *it == word);
    if let Some((first, last)) = text.split_once("..") {
        let first = date(first)?;
        let last = date(last)?;
        return Some((format!("{first} to {last}"), day_of(first)?..day_of(last)? + 1));
    }
    if let Some(day) = date(text).or((text == "today").then_some(today)) {
        return Some((day.to_string(), day_of(day)?..day_of(day)? + 1));
    }
    if let Some(count) = text.strip_suffix('d') {
        let count = count.parse::<u32>().ok()?;
        let end = day_of(today)? + 1;
        let plural = if count == 1 { "" } else { "s" };
        return Some((format!("Last {count} day{plural}"), end.saturating_sub(count)..end));
    }
    let (first, months) = match text.split_once('-') {
        Some((which @ ("this" | "last"), word)) => {
            let (_, months) = unit(word)?;
            let this =
                NaiveDate::from_ymd_opt(today.year(), today.month0() / months * months + 1, 1)?;
            (
                if which == "this" { this } else { this.checked_sub_months(Months::new(months))? },
                months,
            )
        }
        Some((year, part)) => match part.strip_prefix('q') {
            Some(quarter) => {
                let month = quarter.parse::<u32>().ok()?.checked_mul(3)?.checked_sub(2)?;
                (date(&format!("{year}-{month:02}-01"))?, 3)
            }
            None => (date(&format!("{year}-{part}-01"))?, 1),
        },
        None => (date(&format!("{text}-01-01"))?, 12),
    };
    let name = match months {
        1 => format!(
            "{} {}",
            chrono::Month::try_from(u8::try_from(first.month()).ok()?).ok()?.name(),
            first.year()
        ),
        3 => format!("Q{} {}", first.month0() / 3 + 1, first.year()),
        _ => first.year().to_string(),
    };
    Some((name, day_of(first)?..day_of(first.checked_add_months(Months::new(months))?)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> Option<String> {
        let (name, days) = read(text, "2027-02-10".parse().expect("a date"))?;
        Some(format!("{name}: {} {}", date_of(days.start), date_of(days.end - 1)))
    }

    #[test]
    fn each_form_gives_its_days() {
        for (text, wanted) in [
            ("2026", "2026: 2026-01-01 2026-12-31"),
            ("2026-q4", "Q4 2026: 2026-10-01 2026-12-31"),
            ("2024-02", "February 2024: 2024-02-01 2024-02-29"),
            ("2027-01-31", "2027-01-31: 2027-01-31 2027-01-31"),
            ("2026-12-24..2027-01-02", "2026-12-24 to 2027-01-02: 2026-12-24 2027-01-02"),
            ("30d", "Last 30 days: 2027-01-12 2027-02-10"),
            ("today", "2027-02-10: 2027-02-10 2027-02-10"),
            ("this-month", "February 2027: 2027-02-01 2027-02-28"),
            ("last-month", "January 2027: 2027-01-01 2027-01-31"),
            ("this-quarter", "Q1 2027: 2027-01-01 2027-03-31"),
            ("last-quarter", "Q4 2026: 2026-10-01 2026-12-31"),
            ("last-year", "2026: 2026-01-01 2026-12-31"),
        ] {
            assert_eq!(shown(text).as_deref(), Some(wanted), "{text}");
        }
    }

    #[test]
    fn invalid_period_is_rejected() {
        for text in [
            "",
            "d",
            "1969",
            "2027-q0",
            "2027-q5",
            "2027-13",
            "2027-02-30",
            "last-week",
            "..",
            "99999",
        ] {
            assert_eq!(shown(text), None, "{text}");
        }
    }
}
