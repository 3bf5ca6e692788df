//! The end date of an account or of a user's exemption. It is the last day that still counts, in the
//! organisation's time zone.

use std::time::UNIX_EPOCH;

use watchword_api::NO_END_DATE;
use watchword_base::clock;
use watchword_core::client::FOR_EVER;
use watchword_core::state::State;
use watchword_core::time::Timestamp;
use watchword_delivery::calendar;

use crate::AdminError;

const DAY_MS: u64 = 24 * 3_600 * 1_000;

/// The moment at which the day in the request's `field` is over. `None` for `never`.
///
/// Forms and scripts send back the date that they were shown. That must not move an `old` end that was
/// set in another time zone, or by a directory.
pub(crate) fn parse_end_date(
    state: &State,
    field: &str,
    date: &str,
    old: Option<Timestamp>,
) -> Result<Option<Timestamp>, AdminError> {
    if date == NO_END_DATE {
        return Ok(None);
    }
    if old.is_some_and(|old| last_day(state, old) == date) {
        return Ok(old);
    }
    let Some(end) = day_start(state, date, 1) else {
        let reason = format!(
            "invalid end date {date:?}; use the format YYYY-MM-DD, such as 2027-01-31, or \
             \"{NO_END_DATE}\""
        );
        return Err(AdminError::field(field, reason));
    };
    Ok(Some(end))
}

/// The beginning of the day that is `days_later` than `date`. `None`: that is no date.
pub(crate) fn day_start(state: &State, date: &str, days_later: u64) -> Option<Timestamp> {
    let midnight = humantime::parse_rfc3339(&format!("{date}T00:00:00Z")).ok()?;
    let midnight = clock::in_ms(midnight.duration_since(UNIX_EPOCH).ok()?);
    let day = Timestamp(midnight + days_later * DAY_MS);
    Some(calendar::day_start(day, &state.settings().user_time_zone()).min(FOR_EVER))
}

/// The last day before `end`.
pub(crate) fn last_day(state: &State, end: Timestamp) -> String {
    calendar::date(Timestamp(end.0.saturating_sub(1)), &state.settings().user_time_zone())
}

/// The inverse of [`parse_end_date`].
pub(crate) fn end_date_text(state: &State, end: Option<Timestamp>) -> String {
    end.map_or_else(|| NO_END_DATE.to_owned(), |end| last_day(state, end))
}

#[cfg(test)]
mod tests {
    use watchword_base::clock::rfc3339;

    use super::*;

    fn parsed(date: &str, old: Option<Timestamp>) -> Result<Option<Timestamp>, AdminError> {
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
        for date in ["", "2027-02-30", "31.01.2027", "1969-12-31", "2027-01-31T10:00:00Z"] {
            assert!(parsed(date, None).is_err(), "{date}");
        }
    }

    #[test]
    fn the_date_that_was_shown_does_not_move_the_end() {
        let noon = Some(Timestamp(DAY_MS / 2));
        assert_eq!(parsed("1970-01-01", noon).expect("a date"), noon);
    }
}
