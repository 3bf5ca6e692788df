//! Reads a time in the past, as people type it when they search a log.

use chrono::{DateTime, Local, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, TimeZone};
use watchword_base::clock;

/// What was typed, in milliseconds since 1970. `02:10` is that whole minute, and a date the whole day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PastTime {
    pub(crate) start: u64,
    /// The first millisecond after it.
    pub(crate) end: u64,
}

/// The forms of a time of day, and how long each lasts.
const TIMES_OF_DAY: [(&str, TimeDelta); 2] =
    [("%H:%M", TimeDelta::minutes(1)), ("%H:%M:%S", TimeDelta::seconds(1))];

impl PastTime {
    /// A time without a zone is local, like those in tables.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let now = i64::try_from(clock::now().0).ok().and_then(DateTime::from_timestamp_millis);
        now.and_then(|now| Self::read(text.trim(), &now.with_timezone(&Local))).ok_or(
            "expected a duration such as 2h, or a time such as 02:10, \"2027-01-04 02:10\" or \
             2027-01-04T02:10:00Z",
        )
    }

    fn read(text: &str, now: &DateTime<impl TimeZone>) -> Option<Self> {
        if let Ok(duration) = humantime::parse_duration(text) {
            let start = in_ms(now).saturating_sub(clock::in_ms(duration));
            return Some(Self { start, end: start });
        }
        if let Some(time) = clock::parse_rfc3339(text) {
            return Some(Self { start: time.0, end: time.0.saturating_add(1_000) });
        }
        let (first, length) = wall_clock(text, now.naive_local())?;
        let last = first.checked_add_signed(length - TimeDelta::milliseconds(1))?;
        // When clocks go back, an hour comes twice. Both are meant.
        let start = now.timezone().from_local_datetime(&first).earliest()?;
        let end = now.timezone().from_local_datetime(&last).latest()?;
        Some(Self { start: in_ms(&start), end: in_ms(&end) + 1 })
    }
}

/// When `text` begins, and how long it lasts. A time of day alone is the latest that has begun.
fn wall_clock(text: &str, now: NaiveDateTime) -> Option<(NaiveDateTime, TimeDelta)> {
    if let Some((time, length)) = time_of_day(text) {
        let date = if time <= now.time() { now.date() } else { now.date().pred_opt()? };
        return Some((date.and_time(time), length));
    }
    let (date, rest) = NaiveDate::parse_and_remainder(text, "%Y-%m-%d").ok()?;
    if rest.is_empty() {
        return Some((date.and_time(NaiveTime::MIN), TimeDelta::days(1)));
    }
    let (time, length) = time_of_day(rest.strip_prefix([' ', 'T'])?)?;
    Some((date.and_time(time), length))
}

fn time_of_day(text: &str) -> Option<(NaiveTime, TimeDelta)> {
    TIMES_OF_DAY
        .into_iter()
        .find_map(|(form, length)| Some((NaiveTime::parse_from_str(text, form).ok()?, length)))
}

fn in_ms(time: &DateTime<impl TimeZone>) -> u64 {
    u64::try_from(time.timestamp_millis()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_local_and_lasts_as_long_as_its_last_unit() {
        let now = DateTime::parse_from_rfc3339("2027-01-10T09:00:00+01:00").expect("a time");
        for (text, start, seconds) in [
            ("2h", "2027-01-10T06:00:00Z", 0),
            ("02:10", "2027-01-10T01:10:00Z", 60),
            ("23:30:05", "2027-01-09T22:30:05Z", 1),
            ("2027-01-04", "2027-01-03T23:00:00Z", 86_400),
            ("2027-01-04 02:10", "2027-01-04T01:10:00Z", 60),
            ("2027-01-04T02:10:00-05:00", "2027-01-04T07:10:00Z", 1),
        ] {
            let start = clock::parse_rfc3339(start).expect("a time").0;
            let expected = PastTime { start, end: start + seconds * 1_000 };
            assert_eq!(PastTime::read(text, &now), Some(expected), "{text}");
        }
        for text in ["", "25:00", "2027-02-30", "2027-01-04 2", "yesterday"] {
            assert_eq!(PastTime::read(text, &now), None, "{text}");
        }
    }
}
