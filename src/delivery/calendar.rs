//! Converts between dates and moments in the organisation's time zone.
//!
//! Without a time zone, a date is in UTC and not in the node's zone: all nodes must agree on it.

use chrono::{DateTime, NaiveDate, TimeDelta, TimeZone, Utc};
use chrono_tz::Tz;
use watchword_core::time::Timestamp;

/// The start of 9999-12-31 in UTC. That date means "no end", so it is the same in every zone.
const NO_END: Timestamp = Timestamp(253_402_214_400_000);

/// When the date that starts at `utc_midnight` in UTC starts in `zone`.
pub fn day_start(utc_midnight: Timestamp, zone: &str) -> Timestamp {
    let (midnight, zone) = (in_utc(utc_midnight).naive_utc(), zone_at(utc_midnight, zone));
    // Daylight saving time skips midnight in some zones, and repeats it in others.
    let start = (0..=24).find_map(|hours| {
        let local = midnight.checked_add_signed(TimeDelta::hours(hours))?;
        zone.from_local_datetime(&local).earliest()
    });
    start.map_or(utc_midnight, |start| Timestamp(start.timestamp_millis().max(0).unsigned_abs()))
}

/// The date of `time` in `zone`, such as `2027-01-31`.
pub fn date(time: Timestamp, zone: &str) -> String {
    in_utc(time.min(NO_END)).with_timezone(&zone_at(time, zone)).date_naive().to_string()
}

/// The same date as days since 1970.
pub fn day_number(time: Timestamp, zone: &str) -> u32 {
    let date = in_utc(time.min(NO_END)).with_timezone(&zone_at(time, zone)).date_naive();
    u32::try_from((date - NaiveDate::default()).num_days()).unwrap_or(0)
}

fn zone_at(time: Timestamp, name: &str) -> Tz {
    if time >= NO_END { Tz::UTC } else { name.parse().unwrap_or(Tz::UTC) }
}

fn in_utc(time: Timestamp) -> DateTime<Utc> {
    i64::try_from(time.0).ok().and_then(DateTime::from_timestamp_millis).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn moment(text: &str) -> Timestamp {
        let time = DateTime::parse_from_rfc3339(text).expect("a time");
        Timestamp(time.timestamp_millis().unsigned_abs())
    }

    #[test]
    fn a_date_starts_at_its_first_moment_in_the_zone() {
        for (zone, day, start) in [
            ("", "2027-01-31", "2027-01-31T00:00:00Z"),
            ("America/Chicago", "2027-01-31", "2027-01-31T06:00:00Z"),
            ("America/Chicago", "2027-07-31", "2027-07-31T05:00:00Z"),
            ("Asia/Tokyo", "2027-01-31", "2027-01-30T15:00:00Z"),
            // Midnight is skipped, and then repeated.
            ("America/Havana", "2023-03-12", "2023-03-12T05:00:00Z"),
            ("America/Havana", "2023-11-05", "2023-11-05T04:00:00Z"),
            ("America/Chicago", "9999-12-31", "9999-12-31T00:00:00Z"),
        ] {
            let found = day_start(moment(&format!("{day}T00:00:00Z")), zone);
            assert_eq!(found, moment(start), "{day} in {zone}");
            assert_eq!(date(found, zone), day, "{zone}");
        }
        assert_eq!(date(moment("9999-12-31T23:59:59Z"), "Asia/Tokyo"), "9999-12-31");
    }
}
