//! The end date of an account. It is the last day that still counts, in the organisation's time zone.

use watchword_api::NO_END_DATE;
use watchword_base::date::Date;
use watchword_core::client::FOR_EVER;
use watchword_core::state::State;
use watchword_core::time::{DAY_MS, Timestamp};
use watchword_delivery::calendar;

use crate::{AdminError, Result};

/// The moment at which the day in the request's `field` is over. `None` for `never`.
///
/// Forms and scripts send back the date that they were shown. That must not move an `old` end that was
/// set in another time zone, or by a directory.
pub fn parse_end_date(
    state: &State,
    field: &str,
    date: &str,
    old: Option<Timestamp>,
) -> Result<Option<Timestamp>> {
    if date.trim().eq_ignore_ascii_case(NO_END_DATE) {
        return Ok(None);
    }
    let date = Date::parse(date)
        .map_err(|error| AdminError::field(field, format!("{error}, or \"{NO_END_DATE}\"")))?;
    if old.is_some_and(|old| last_day(state, old) == date.to_string()) {
        return Ok(old);
    }
    Ok(Some(day_start(state, date, 1)))
}

/// The beginning of the day that is `days_later` than `date`.
pub fn day_start(state: &State, date: Date, days_later: u64) -> Timestamp {
    let day = date.utc_midnight().plus_ms(days_later * DAY_MS);
    calendar::day_start(day, &state.settings().user_time_zone()).min(FOR_EVER)
}

/// The last day before `end`.
pub fn last_day(state: &State, end: Timestamp) -> String {
    calendar::date(Timestamp(end.0.saturating_sub(1)), &state.settings().user_time_zone())
}

/// The inverse of [`parse_end_date`].
pub fn end_date_text(state: &State, end: Option<Timestamp>) -> String {
    end.map_or_else(|| NO_END_DATE.to_owned(), |end| last_day(state, end))
}

#[cfg(test)]
mod tests {
    use watchword_base::clock::rfc3339;

    use super::*;

    fn parsed(date: &str, old: Option<Timestamp>) -> Result<Option<Timestamp>> {
        parse_end_date(&State::default(), "until", date, old)
    }

    #[test]
    fn a_date_counts_to_its_end_and_reads_back_the_same() {
        let end = parsed("2027-01-31", None).expect("a date");
        assert_eq!(end.map(rfc3339).as_deref(), Some("2027-02-01T00:00:00Z"));
        for date in ["2027-01-31", "2028-02-29", "1970-01-01", "9999-12-31", "never"] {
            let end = parsed(date, None).expect("a date");
            assert_eq!(end_date_text(&State::default(), end), date);
        }
        for date in ["", "2027-02-30", "3/4/2027", "1969-12-31", "2027-01-31T10:00:00Z"] {
            assert!(parsed(date, None).is_err(), "{date}");
        }
    }

    #[test]
    fn the_date_that_was_shown_does_not_move_the_end() {
        let noon = Some(Timestamp(DAY_MS / 2));
        assert_eq!(parsed("1970-01-01", noon).expect("a date"), noon);
    }
}
