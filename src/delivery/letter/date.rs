//! Days and moments in words.

use chrono::{DateTime, Datelike, FixedOffset, Local};
use chrono_tz::Tz;
use watchword_base::output::fill;
use watchword_core::language::Language;
use watchword_core::time::Timestamp;

use super::{Phrase, has_phrases};

const DAY: Phrase = Phrase("{day} {month} {year}");
/// Some languages write this day as an ordinal number.
const FIRST_DAY: Phrase = Phrase("1 {month} {year}");
const MONTHS: [Phrase; 12] = [
    Phrase("January"),
    Phrase("February"),
    Phrase("March"),
    Phrase("April"),
    Phrase("May"),
    Phrase("June"),
    Phrase("July"),
    Phrase("August"),
    Phrase("September"),
    Phrase("October"),
    Phrase("November"),
    Phrase("December"),
];

/// Whether `name` is a time zone, such as `Europe/Berlin`.
pub fn is_time_zone(name: &str) -> bool {
    name.parse::<Tz>().is_ok()
}

/// The day of `time` in the time zone `zone`. Empty: in that of this host.
pub(super) fn day(time: Timestamp, zone: &str, language: Language) -> String {
    let time = local(time, zone);
    if !has_phrases(language) {
        return time.format("%Y-%m-%d").to_string();
    }
    let month = MONTHS.get(time.month0() as usize).map_or("", |month| month.in_language(language));
    let phrase = if time.day() == 1 { FIRST_DAY } else { DAY };
    let (day, year) = (time.day().to_string(), time.year().to_string());
    let values = [("{day}", day.as_str()), ("{month}", month), ("{year}", year.as_str())];
    fill(phrase.in_language(language), &values)
}

/// The same with the time of day. It names the zone, because the reader may be elsewhere.
pub(super) fn moment(time: Timestamp, zone: &str, language: Language) -> String {
    let shown = local(time, zone);
    let place = match zone.rsplit_once('/') {
        Some((region, city)) if region != "Etc" => city.replace('_', " "),
        _ if shown.offset().local_minus_utc() == 0 => "UTC".to_owned(),
        _ => shown.format("UTC%:z").to_string(),
    };
    format!("{}, {} ({place})", day(time, zone, language), shown.format("%H:%M"))
}

fn local(time: Timestamp, zone: &str) -> DateTime<FixedOffset> {
    let time = i64::try_from(time.0).ok().and_then(DateTime::from_timestamp_millis);
    let time = time.unwrap_or_default();
    match zone.parse::<Tz>() {
        Ok(zone) => time.with_timezone(&zone).fixed_offset(),
        Err(_) => time.with_timezone(&Local).fixed_offset(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recent_time_zone_is_accepted() {
        assert!(is_time_zone("America/Coyhaique"));
        // In the southern winter, it is an hour ahead of Santiago.
        let july = Timestamp(1_782_907_200_000);
        let shown = moment(july, "America/Coyhaique", Language::ENGLISH);
        assert_eq!(shown, "1 July 2026, 09:00 (Coyhaique)");
    }

    /// A stored setting may name any of them.
    #[test]
    fn time_zones_of_1_0_are_still_accepted() {
        let names: Vec<_> = include_str!("testdata/time_zones_1.0.txt").lines().collect();
        assert_eq!(names.len(), 596);
        for name in names {
            assert!(is_time_zone(name), "{name}");
        }
    }

    #[test]
    fn a_moment_is_written_as_its_reader_would_write_it() {
        let time = Timestamp(1_797_899_795_000);
        let italian = "it".parse().expect("a language");
        for (zone, language, expected) in [
            ("UTC", Language::ENGLISH, "22 December 2026, 00:36 (UTC)"),
            ("America/New_York", Language::ENGLISH, "21 December 2026, 19:36 (New York)"),
            ("Europe/Berlin", Language::GERMAN, "22. Dezember 2026, 01:36 (Berlin)"),
            ("Europe/Madrid", Language::SPANISH, "22 de diciembre de 2026, 01:36 (Madrid)"),
            ("Etc/GMT-1", Language::FRENCH, "22 décembre 2026, 01:36 (UTC+01:00)"),
            ("Europe/Rome", italian, "2026-12-22, 01:36 (Rome)"),
        ] {
            assert_eq!(moment(time, zone, language), expected);
        }
        let new_year = Timestamp(1_798_761_600_000);
        assert_eq!(day(new_year, "UTC", Language::FRENCH), "1er janvier 2027");
        assert_eq!(day(new_year, "UTC", Language::GERMAN), "1. Januar 2027");
    }
}
