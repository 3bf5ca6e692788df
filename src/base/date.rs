//! The one reader of dates that users type, and that spreadsheets and PowerShell write, and of the
//! durations that may stand in their place.
//!
//! It never guesses. Where a region's order of day and month would decide, it says so.

use std::ops::RangeInclusive;

use chrono::{Days, Month, NaiveDate};
use watchword_core::time::{DAY_MS, MINUTE_MS, Timestamp};

use crate::clock;

/// The durations that an [`End`] can have. Anything longer is better said by a date.
const DURATION_MS: RangeInclusive<u64> = MINUTE_MS..=3_660 * DAY_MS;

const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday";

/// A day in the calendar, from 1970 to 9999. It is shown as `2027-01-31`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Date(NaiveDate);

/// A date as it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WrittenDate {
    /// The day.
    pub date: Date,
    /// Whether a time after midnight follows it.
    pub has_time: bool,
}

/// When something ends, as it was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// On this day. The caller knows its time zone, and whether the day still counts.
    Day(Date),
    /// At this time, in whole seconds.
    Time(Timestamp),
    /// So many milliseconds from now.
    After(u64),
}

/// Why a text is not a date.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum DateError {
    /// It has no known form, or there is no such day.
    #[error("invalid date {0:?}; use the format YYYY-MM-DD, such as 2027-01-31")]
    Invalid(String),
    /// Regions read it differently.
    #[error("ambiguous date {0:?}, which could be {1} or {2}; use the format YYYY-MM-DD")]
    Ambiguous(String, Date, Date),
    /// It is no date, time or duration.
    #[error(
        "invalid date or duration {0:?}; use the format YYYY-MM-DD, a time such as \
         2027-01-31T18:00:00Z, or a duration such as 2h"
    )]
    InvalidEnd(String),
    /// It is too short or too long.
    #[error("the duration {0:?} must be between 1 minute and 10 years")]
    Duration(String),
}

impl End {
    /// Reads a date, a time in RFC 3339, or a duration such as `2h` or `90 minutes`.
    ///
    /// # Errors
    /// When it is none of them, or ambiguous.
    pub fn parse(text: &str) -> Result<Self, DateError> {
        // Before the dates, which take midnight for no time. An exported end must stay the same moment.
        if let Some(time) = clock::parse_rfc3339(text) {
            return Ok(Self::Time(Timestamp(time.seconds() * 1_000)));
        }
        match Date::parse(text) {
            Err(DateError::Invalid(_)) => {}
            date => return date.map(Self::Day),
        }
        // To the parser, `M` is months. Somebody who types `30M` means minutes.
        let duration = humantime::parse_duration(&text.trim().to_lowercase())
            .map_err(|_| DateError::InvalidEnd(shown(text)))?;
        let ms = clock::in_ms(duration);
        if !DURATION_MS.contains(&ms) {
            return Err(DateError::Duration(shown(text)));
        }
        Ok(Self::After(ms))
    }
}

impl Date {
    /// Reads a date without a time. Midnight counts as none, because spreadsheets add it.
    ///
    /// # Errors
    /// When it is invalid or ambiguous.
    pub fn parse(text: &str) -> Result<Self, DateError> {
        let written = WrittenDate::parse(text)?;
        if written.has_time { Err(invalid(text)) } else { Ok(written.date) }
    }

    /// The day that a spreadsheet stores as `number`. `None`: it is not in this century.
    pub fn of_serial_number(number: u64) -> Option<Self> {
        const OF_1970: u64 = 25_569;
        (36_526..73_051).contains(&number).then(|| Self::of_unix_day(number - OF_1970))?
    }

    /// The day that comes `days` after 1 January 1970.
    pub fn of_unix_day(days: u64) -> Option<Self> {
        NaiveDate::default().checked_add_days(Days::new(days)).and_then(Self::checked)
    }

    /// The day before. 1 January 1970 has none, and stays.
    #[must_use]
    pub fn previous(self) -> Self {
        self.0.pred_opt().and_then(Self::checked).unwrap_or(self)
    }

    /// When it begins in UTC.
    pub fn utc_midnight(self) -> Timestamp {
        Timestamp((self.0 - NaiveDate::default()).num_days().unsigned_abs() * DAY_MS)
    }

    fn new(year: u32, month: u32, day: u32) -> Option<Self> {
        NaiveDate::from_ymd_opt(year.try_into().ok()?, month, day).and_then(Self::checked)
    }

    fn checked(date: NaiveDate) -> Option<Self> {
        (1_970..=9_999).contains(&chrono::Datelike::year(&date)).then_some(Self(date))
    }
}

impl From<Date> for NaiveDate {
    fn from(date: Date) -> Self {
        date.0
    }
}

impl std::fmt::Display for Date {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

impl WrittenDate {
    /// Reads a date that a time may follow.
    ///
    /// # Errors
    /// When it is invalid or ambiguous.
    pub fn parse(text: &str) -> Result<Self, DateError> {
        let (day, time) = split_time(text.trim());
        let has_time = !time.is_empty() && !is_midnight(time);
        let mut dates = readings(day).into_iter().flatten();
        match (dates.next(), dates.next()) {
            (Some(one), Some(other)) if one != other => {
                Err(DateError::Ambiguous(shown(text), one.min(other), one.max(other)))
            }
            (Some(date), _) => Ok(Self { date, has_time }),
            (None, _) => Err(invalid(text)),
        }
    }
}

/// The date, and the time from its hour on.
fn split_time(text: &str) -> (&str, &str) {
    let Some((before, _)) = text.split_once(':') else { return (text, "") };
    let day = before.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let (day, time) = text.split_at(day.len());
    (day.strip_suffix('T').unwrap_or(day), time)
}

fn is_midnight(time: &str) -> bool {
    let time = time.to_lowercase();
    let clock = time.split(|letter: char| !letter.is_ascii_digit() && letter != ':').next();
    let mut parts = clock.unwrap_or("").split(':').map(|part| part.parse::<u32>().ok());
    let midnight = if time.contains('a') { 12 } else { 0 };
    parts.next() == Some(Some(midnight)) && parts.all(|part| part == Some(0))
}

/// What `text` can mean, by region.
fn readings(text: &str) -> [Option<Date>; 2] {
    let text = text.to_lowercase();
    let is_weekday =
        |word: &str| WEEKDAYS.split(' ').any(|day| word.len() >= 3 && day.starts_with(word));
    let parts = text.split(|letter: char| "-/.,".contains(letter) || letter.is_whitespace());
    let mut parts: Vec<&str> = parts.filter(|part| !part.is_empty() && !is_weekday(part)).collect();
    if let [digits] = parts[..]
        && let (Some(year), Some(month), Some(day)) =
            (digits.get(..4), digits.get(4..6), digits.get(6..))
        && day.len() == 2
    {
        parts = vec![year, month, day];
    }
    let [first, second, third] = parts[..] else { return [None, None] };
    let is_name = |part: &str| part.starts_with(char::is_alphabetic);
    if first.len() == 4 && !is_name(first) {
        [date(first, second, third), None]
    } else if is_name(first) {
        [date(third, first, second), None]
    } else if is_name(second) || text.contains('.') {
        [date(third, second, first), None]
    } else if third.len() == 2 && text.contains('-') {
        // The year comes first in some regions.
        [date(third, second, first).or(date(third, first, second)), date(first, second, third)]
    } else {
        [date(third, second, first), date(third, first, second)]
    }
}

fn date(year: &str, month: &str, day: &str) -> Option<Date> {
    let number = |text: &str| {
        text.bytes().all(|it| it.is_ascii_digit()).then(|| text.parse::<u32>().ok())?
    };
    let year = match year.len() {
        // Excel reads 50 and above as the last century, and people write 99 for "never".
        2 => number(year).filter(|year| *year < 50)? + 2_000,
        4 => number(year)?,
        _ => return None,
    };
    let month = number(month).or_else(|| Some(month.parse::<Month>().ok()?.number_from_month()))?;
    Date::new(year, month, number(day)?)
}

fn invalid(text: &str) -> DateError {
    DateError::Invalid(shown(text))
}

fn shown(text: &str) -> String {
    text.chars().take(40).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn dates_of_spreadsheets_and_powershell_are_read() {
        for text in [
            "2027-01-31",
            " 2027/1/31 ",
            "20270131",
            "31.01.2027",
            "31.1.27",
            "31/01/2027",
            "1/31/2027",
            "1/31/27",
            "31-01-2027",
            "31-Jan-27",
            "31 January 2027",
            "Sunday, January 31, 2027",
            "1/31/2027 12:00:00 AM",
            "31.01.2027 00:00",
            "2027-01-31T00:00:00Z",
        ] {
            assert_eq!(
                Date::parse(text).map(|it| it.to_string()),
                Ok("2027-01-31".into()),
                "{text}"
            );
        }
        assert_eq!(Date::of_serial_number(46_418), Date::parse("2027-01-31").ok());
        for text in ["1/31/2027 12:00:00 PM", "2027-01-31T00:00:01", "31.01.2027 12:00"] {
            assert!(WrittenDate::parse(text).expect(text).has_time, "{text}");
            assert_eq!(Date::parse(text), Err(invalid(text)));
        }
    }

    #[test]
    fn ambiguous_date_names_both_readings() {
        let error = Date::parse("3/4/2027").expect_err("ambiguous").to_string();
        assert!(error.contains("could be 2027-03-04 or 2027-04-03"), "{error}");
        assert!(matches!(Date::parse("27-01-31"), Err(DateError::Ambiguous(..))));
        assert!(Date::parse("4/4/2027").is_ok());
        for text in [
            "",
            "2027-02-30",
            "13/13/2027",
            "2027-01",
            "1969-12-31",
            "+027-01-31",
            "31.12.99",
            "soon",
        ] {
            assert_eq!(Date::parse(text), Err(invalid(text)), "{text}");
        }
    }

    proptest! {
        #[test]
        fn date_is_read_as_shown(days in 0_u64..2_900_000, noise in "[0-9a-zä./:T -]{0,24}") {
            let date = Date::of_unix_day(days).expect("a date");
            prop_assert_eq!(Date::parse(&date.to_string()), Ok(date));
            prop_assert_eq!(date.utc_midnight(), Timestamp(days * DAY_MS));
            if let Ok(read) = Date::parse(&noise) {
                prop_assert_eq!(Date::parse(&read.to_string()), Ok(read));
            }
        }
    }
}
