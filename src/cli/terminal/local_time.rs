//! Shows times to users in their own time zone (`TZ`, or else the system's). Output for programs
//! stays in UTC.

use chrono::{DateTime, FixedOffset, Local, SecondsFormat};

/// The length of the times that a node sends: RFC 3339, in whole seconds of UTC.
const LENGTH: usize = "2026-12-31T23:59:59Z".len();

/// Converts all times in `text` to the local time zone.
pub(crate) fn localised(text: &str) -> String {
    in_zone(text, |time| time.with_timezone(&Local).fixed_offset())
}

fn in_zone(text: &str, zone: impl Fn(DateTime<FixedOffset>) -> DateTime<FixedOffset>) -> String {
    let mut localised = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, time, behind)) = first_time(rest) {
        localised.push_str(before);
        localised.push_str(&zone(time).to_rfc3339_opts(SecondsFormat::Secs, true));
        rest = behind;
    }
    localised.push_str(rest);
    localised
}

/// Finds the first time in `text`. Returns it with the text before and after it.
fn first_time(text: &str) -> Option<(&str, DateTime<FixedOffset>, &str)> {
    text.match_indices('Z').find_map(|(at, _)| {
        let (upto, behind) = text.split_at_checked(at + 1)?;
        let (before, time) = upto.split_at_checked(upto.len().checked_sub(LENGTH)?)?;
        // It must not be a part of a longer number.
        let is_whole = !before.ends_with(|c: char| c.is_ascii_digit());
        let time = DateTime::parse_from_rfc3339(time).ok().filter(|_| is_whole)?;
        Some((before, time, behind))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_time_in_a_text_is_told_in_the_zone_of_its_reader() {
        let told = |hours: i32, text| {
            let zone = FixedOffset::east_opt(hours * 3600).expect("a zone");
            in_zone(text, |time| time.with_timezone(&zone))
        };
        let text = "blocked from 2026-12-31T23:30:00Z until 2027-01-02T00:00:00Z: Zoë";
        assert_eq!(
            told(1, text),
            "blocked from 2027-01-01T00:30:00+01:00 until 2027-01-02T01:00:00+01:00: Zoë"
        );
        assert_eq!(told(0, text), text);
        for text in
            ["", "Z", "ZZ", "2026-13-31T23:30:00Z", "12026-12-31T23:30:00Z", "é-12-31T23:30:00Z"]
        {
            assert_eq!(told(1, text), text);
        }
    }
}
