//! Times and dates, in UTC.

use std::ops::Range;
use std::time::Duration;

use watchword_base::clock;
use watchword_core::time::Timestamp;

pub(super) const HOUR_MS: u64 = 60 * 60 * 1000;
pub(super) const DAY_MS: u64 = 24 * HOUR_MS;

/// The start of the day that is so many `days` after today.
pub(super) fn midnight_in(days: u64) -> Timestamp {
    Timestamp((clock::now().0 / DAY_MS + days) * DAY_MS)
}

/// The time until work begins tomorrow.
pub(super) fn until_next_morning() -> Duration {
    Duration::from_millis(midnight_in(1).plus_ms(8 * HOUR_MS + 10_000).ms_since(clock::now()))
}

/// The date of `time`, such as `2027-01-31`.
pub(super) fn date(time: Timestamp) -> String {
    clock::rfc3339(time)[..10].to_owned()
}

/// The date of the day that ends at `midnight`.
pub(super) fn last_day(midnight: Timestamp) -> String {
    date(Timestamp(midnight.0 - 1))
}

/// The name of the quarter of `time`, such as `2027-Q1`, and when it starts and ends.
pub(super) fn quarter(time: Timestamp) -> (String, Range<Timestamp>) {
    let name = |day: u64| {
        let date = date(Timestamp(day * DAY_MS));
        format!("{}-Q{}", &date[..4], date[5..7].parse::<u8>().expect("a month").div_ceil(3))
    };
    let today = time.0 / DAY_MS;
    let is_inside = |day: &u64| name(*day) == name(today);
    let first = (0..=today).rev().take_while(is_inside).last().unwrap_or(today);
    let last = (today..).take_while(is_inside).last().unwrap_or(today);
    (name(today), Timestamp(first * DAY_MS)..Timestamp((last + 1) * DAY_MS))
}

/// Whether there is an `end`, and it is still to come.
pub(super) fn is_ahead(end: Option<Timestamp>) -> bool {
    end.is_some_and(|end| clock::now() < end)
}
